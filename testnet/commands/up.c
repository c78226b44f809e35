/* `tandem testnet up`.
 *
 *     options ─▶ ports ─▶ folders ─▶ L1 ─┬─▶ nodes ─▶ blocks ─▶ daemons ─▶ table ─┬─▶ live line …
 * stop ╰─▶ contracts                   --detach ╰─▶ wait, return
 *
 * 1. Whatever ends this process ends the nodes: Ctrl-C and SIGTERM by asking them, a kill by the
 *    kernel's signal to children whose parent died.  Not with --detach.
 * 2. A node that dies is said with the end of its log; the others go on.
 * 3. With --json, standard output gets one object once the network can be used, and nothing else.
 * 4. A terminal gets a summary of the network.  A pipe gets all of it, since scripts read that.
 */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "common/exit_codes.h"
#include "home/home.h"
#include "testnet/commands/commands.h"
#include "testnet/commands/status.h"
#include "testnet/commands/up_internal.h"
#include "testnet/faults/fault.h"
#include "testnet/faults/links.h"
#include "testnet/l1/l1_node.h"
#include "testnet/l1/mock.h"
#include "testnet/l1/resume.h"
#include "testnet/network/folder.h"
#include "testnet/network/make.h"
#include "testnet/network/ports.h"
#include "testnet/network/process.h"
#include "testnet/services/filler.h"
#include "testnet/services/services.h"
#include "testnet/services/signers.h"

/* ---- before anything runs */

static int save(struct up *u)
{
    return testnet_save(&u->net) == 0
               ? NODE_EXIT_OK
               : node_cli_fail(&u->cli, u->err, NODE_EXIT_CANT_CREATE, "%s/testnet.json: %s",
                               u->net.dir, strerror(errno));
}

static int prepare(struct up *u)
{
    struct testnet *t = &u->net;
    int code = up_choose(u);
    if (code != NODE_EXIT_OK)
        return code;
    t->awaited = !t->no_wait && (u->detach || u->cli.json);
    /* Somebody has to end the hurry, and an upgrade of an old folder waits for real time. */
    t->hurries = testnet_l1_can_hurry(t) && !u->existing && (t->mock || !u->detach || t->awaited);
    if (u->picks_ports)
        code = testnet_ports_pick(t, &u->cli, u->out, u->err, testnet_chains_ports(t, &u->chains));
    if (code == NODE_EXIT_OK)
        code = testnet_ports_check(t, &u->cli, u->err);
    if (code == NODE_EXIT_OK)
        code = u->existing ? testnet_configure(t, &u->cli, u->err)
                           : testnet_create(t, &u->cli, u->err, u->fresh);
    if (code == NODE_EXIT_OK)
        code = save(u);
    return code == NODE_EXIT_OK ? up_catch_signals(u) : code;
}

/* ---- start */

static int fail_to_serve(struct up *u)
{
    return node_cli_fail(&u->cli, u->err, NODE_EXIT_IO, "cannot start what serves L1: %s",
                         strerror(errno));
}

static int finish_deployment(struct up *u)
{
    const int code = up_wait_deployment(u, &u->net);
    testnet_l1_end_hurry(&u->net);
    return code;
}

static bool deploys_first(const struct testnet *t)
{
    return t->hurries || testnet_is_large(t);
}

static int spawn_all(struct up *u)
{
    struct td_clock clock = td_clock_system();
    struct testnet_faults none = {.next = 1};
    testnet_process_of(&u->net.supervisor, getpid());
    /* What was done to a network before it stopped is over. */
    if ((u->net.faults || testnet_has_gateway(&u->net)) &&
        testnet_faults_save(&none, u->net.dir) != 0)
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_CANT_CREATE, "%s/faults.json: %s",
                             u->net.dir, strerror(errno));
    if (u->net.faults) {
        int code =
            testnet_links_start(&u->net, &u->cli, u->err, !u->detach, td_clock_mono_ns(&clock));
        if (code != NODE_EXIT_OK)
            return code;
    }
    if (testnet_signers_start(&u->net, !u->detach) != 0)
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_IO, "cannot start a signer: %s",
                             strerror(errno));
    if (testnet_l1_start(&u->net, !u->detach) != 0)
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_IO, "cannot start L1: %s", strerror(errno));
    int code = u->existing ? testnet_l1_check_resumed(&u->net, &u->cli, u->err) : NODE_EXIT_OK;
    if (code != NODE_EXIT_OK)
        return code;
    if (deploys_first(&u->net) && testnet_deploy_start(&u->net, !u->detach) != 0)
        return fail_to_serve(u);
    /* Hundreds of nodes that start keep the machine busy for minutes. */
    code = save(u);
    if (code == NODE_EXIT_OK && testnet_is_large(&u->net))
        code = finish_deployment(u);
    if (code != NODE_EXIT_OK || u->stop)
        return code;
    testnet_l1_finalize(&u->net);
    for (uint32_t i = 0; i < testnet_count(&u->net); i++) {
        if (testnet_spawn(&u->net, i, !u->detach) != 0)
            return node_cli_fail(&u->cli, u->err, NODE_EXIT_IO, "cannot start n%" PRIu32 ": %s", i,
                                 strerror(errno));
        u->living++;
    }
    return save(u);
}

/* The verifier is replaced before any `tandem settle` runs, so that each says so from the start. */
static int start_mock(struct up *u)
{
    int code = save(u);
    if (code == NODE_EXIT_OK)
        code = finish_deployment(u);
    return code == NODE_EXIT_OK && !u->stop ? testnet_mock_install(&u->net, &u->cli, u->err) : code;
}

/* With the first blocks there, the machine has time for L1. */
static int start_services(struct up *u)
{
    struct testnet *t = &u->net;
    if (!deploys_first(t) && testnet_deploy_start(t, !u->detach) != 0)
        return fail_to_serve(u);
    int code = t->mock && t->has_l1 && !testnet_is_second(t) ? start_mock(u) : NODE_EXIT_OK;
    if (code != NODE_EXIT_OK || u->stop)
        return code;
    if (testnet_daemons_start(t, !u->detach) != 0)
        return fail_to_serve(u);
    code = testnet_chains_start(t, &u->cli, u->err, &u->chains, !u->detach);
    if (code == NODE_EXIT_OK && testnet_filler_start(t, !u->detach) != 0)
        return fail_to_serve(u);
    return code == NODE_EXIT_OK ? save(u) : code;
}

static int start(struct up *u, struct testnet_live *live)
{
    int code = spawn_all(u);
    if (code == NODE_EXIT_OK)
        code = up_wait_blocks(u, live);
    if (code == NODE_EXIT_OK && !u->stop)
        code = start_services(u);
    if (code != NODE_EXIT_OK || u->stop)
        return code;
    if (u->brief) {
        testnet_status_print_brief(u->out, &u->net, u->dir);
    } else if (!u->cli.json) {
        fprintf(u->out, "✓ ports free (base %" PRIu32 ")  ", u->net.base_port);
        testnet_status_print(u->out, &u->net);
    }
    if (u->net.hurries || u->net.awaited)
        code = finish_deployment(u);
    if (!u->net.awaited) /* a person is watching, and the chain is of use without contracts */
        return NODE_EXIT_OK;
    return code == NODE_EXIT_OK ? up_wait_features(u) : code;
}

static void stop_all(struct up *u)
{
    u->stop = true;
    up_follow_faults(u);
    uint32_t killed = testnet_stop_nodes(&u->net);
    up_wait_signals(u, 0);
    memset(&u->net.supervisor, 0, sizeof u->net.supervisor);
    memset(&u->net.links, 0, sizeof u->net.links);
    memset(u->net.nodes, 0, sizeof u->net.nodes);
    memset(u->net.services, 0, sizeof u->net.services);
    (void)save(u);
    if (killed > 0)
        fprintf(u->err, "%" PRIu32 " nodes did not end in %u s and were killed\n", killed,
                TESTNET_GRACE_MS * testnet_slowdown(&u->net) / 1000u);
    else
        fprintf(u->out, "stopped\n");
}

static int run(struct up *u, FILE *json)
{
    struct testnet_live live;
    int code = prepare(u);
    if (code != NODE_EXIT_OK)
        return code;
    testnet_live_init(&live, &u->net, UP_RPC_TIMEOUT_MS);
    if (testnet_is_large(&u->net)) /* signals are read between two looks */
        live.look_ns = UP_RPC_TIMEOUT_MS * UINT64_C(1000000);
    code = start(u, &live);
    if (code == NODE_EXIT_OK && !u->stop && u->cli.json)
        code = testnet_status_print_json(json, &u->net, &u->cli, u->err);
    if (code == NODE_EXIT_OK && !u->stop && u->detach) {
        memset(&u->net.supervisor, 0, sizeof u->net.supervisor);
        code = save(u);
        fprintf(u->out, "Running; stop it with: tandem testnet down --dir %s\n", u->net.dir);
    } else {
        live.look_count = 0; /* rates from here on */
        if (code == NODE_EXIT_OK)
            code = up_run_live(u, &live);
        stop_all(u);
    }
    testnet_live_free(&live);
    return code;
}

int testnet_up(FILE *out, FILE *err, int argc, char **argv)
{
    struct up *u = calloc(1, sizeof *u);
    TD_ASSERT(u != NULL);
    const struct node_cli_flag flags[] = {
        {.name = "-n", .value = &u->nodes},
        {.name = "--dir", .value = &u->dir},
        {.name = "--base-port", .value = &u->base},
        {.name = "--block-interval", .value = &u->interval},
        {.name = "--chain-id", .value = &u->chain_id},
        {.name = "--accounts", .value = &u->accounts},
        {.name = "--alloc", .value = &u->inputs.alloc_path},
        {.name = "--genesis", .value = &u->inputs.genesis_path},
        {.name = "--profile", .value = &u->chain_profile},
        {.name = "--ordering", .value = &u->ordering},
        {.name = "--protocol", .value = &u->protocol},
        {.name = "--chains", .value = &u->chains.count},
        {.name = "--second-n", .value = &u->chains.nodes},
        {.name = "--second-profile", .value = &u->chains.profile},
        {.name = "--second-data", .value = &u->chains.data},
        {.name = "--second-ordering", .value = &u->chains.ordering},
        {.name = "--behind", .value = &u->chains.behind},
        {.name = "--audited", .seen = &u->chains.is_audited},
        {.name = "--filler", .value = &u->filler},
        {.name = "--signers", .value = &u->signers},
        {.name = "--restart", .seen = &u->restart},
        {.name = "--follower", .value = &u->followers},
        {.name = "--spare", .value = &u->spares},
        {.name = "--stake", .value = &u->stake},
        {.name = "--epoch-length", .value = &u->epoch},
        {.name = "--gas-limit", .value = &u->gas},
        {.name = "--l1", .value = &u->l1},
        {.name = "--l1-profile", .value = &u->profile},
        {.name = "--l1-key", .value = &u->net.l1_key},
        {.name = "--data", .value = &u->data},
        {.name = "--proofs", .value = &u->proofs},
        {.name = "--prover", .value = &u->prover},
        {.name = "--prover-memory", .value = &u->memory},
        {.name = "--queue", .value = &u->net.queue},
        {.name = "--detach", .seen = &u->detach},
        {.name = "--no-wait", .seen = &u->net.no_wait},
        {.name = "--fresh", .seen = &u->fresh},
        {.name = "--faults", .seen = &u->faults},
    };
    const struct node_cli_spec spec = {
        .command = "testnet up",
        .prints_json = true,
        .usage =
            "usage: tandem testnet up [-n 4] [--dir DIR] [--base-port 8645] [--detach] "
            "[--fresh] [--json]\n\n"
            "Makes keys and genesis, starts the nodes, waits for blocks, and runs until "
            "Ctrl-C.  A network\nthat the folder holds already goes on where it was; one of "
            "release 0.1 is upgraded.\n\n"
            "  -n N                 validators; at most 256 nodes in all\n"
            "  --chain-id ID        271828; a second chain has the next one\n"
            "  --accounts N         development accounts with 10000 ETH on both layers; 10\n"
            "  --alloc FILE         further balances: lines of ADDRESS,AMOUNT, as `genesis "
            "add-account`\n"
            "  --genesis FILE       take parameters and accounts from it, but not validators or "
            "L1\n"
            "  --profile single     one sequencer, with a block every 5 ms under load\n"
            "  --profile fast       a block every 250 ms, in epochs and batches of the usual time\n"
            "  --ordering HOW       tip, or arrival: first come, first served\n"
            "  --chains 2           a second chain behind the same bridge, and a relayer; for it:\n"
            "                       --second-n, --second-profile, --second-data, "
            "--second-ordering\n"
            "  --filler on|off      of fast transfers, when the network is made; on unless it is\n"
            "                       large, or has --no-wait, --faults or an --l1-profile\n"
            "  --follower K         and K nodes that do not sign\n"
            "  --spare K            and K that can: tandem validator join\n"
            "  --signers n0,n2      these keep their keys on a `tandem signer`; when the network "
            "is made\n"
            "  --restart            start a daemon again after a failure, as the systemd units do\n"
            "  --stake N            each founder's, in ether: 1, or with spares 9 together;\n"
            "                       they take the items of a list like 5,2,1 in turn\n"
            "  --epoch-length N     blocks, when the network is made; 600 with an L1, 120 with "
            "/encrypted\n"
            "  --block-interval MS  1000, with mock proofs 250; 0: as fast as possible.\n"
            "                       Longer by default above 64 nodes\n"
            "  --gas-limit GAS      of a block, when the network is made; 30000000\n"
            "  --l1 L1              anvil: one of its own (if npm's packages are there); "
            "hardhat,\n"
            "                       geth: the same with that node; the address of another; off\n"
            "  --l1-profile NAME    of its own L1, when the network is made.  dev: 1 s blocks, no "
            "limits;\n"
            "                       mainnet: 12 s blocks, real finality, pruning, a provider's "
            "limits;\n"
            "                       glamsterdam: the gas prices of EIP-8037 and EIP-7976, on "
            "Hardhat\n"
            "  --l1-key FILE        who deploys there: 64 hex digits; else a development account\n"
            "  --data MODE          rollup; or validium or volition, with a committee of four\n"
            "  --proofs KIND        hash, or pairing with the development set-up\n"
            "  --protocol VERSION   4, or 3 or 2 to stay there; when the network is made\n"
            "  --prover HOW         cuda, cpu or off; of n0, with the time that nodes leave.\n"
            "                       mock: L1 accepts batches without proofs, within seconds\n"
            "  --prover-memory GIB  its prover.mem_limit; less memory means more segments\n"
            "  --prover.KEY VALUE   any other option of it, such as --prover.devices 1\n"
            "  --queue URL          its jobs on PostgreSQL, so that other machines can help\n"
            "  --base-port P        node i: HTTP P+10i, WS P+1+10i, ops P+1000+10i, p2p "
            "P+22000+10i.\n"
            "                       0: free ones, also beside other networks.  Nodes from 64 on "
            "lie between\n"
            "  --detach             return once the contracts are on L1; `tandem testnet down` "
            "stops it\n"
            "  --json               when the network can be used, print what `testnet status "
            "--json` does\n"
            "  -v                   on a terminal, print all that `testnet status` does\n"
            "  --no-wait            longer batches; with --detach, return at the first blocks\n"
            "  --faults             links pass through a proxy, and nodes take faults: `tandem "
            "testnet fault`\n"
            "  --fresh              remove the network that the folder holds first",
        .flags = flags,
        .flag_count = sizeof flags / sizeof flags[0],
    };
    u->err = err;
    u->signals = -1;
    int code = node_cli_parse(&u->cli, &spec, out, err, argc, argv);
    u->chains.restarts = u->restart;
    u->out = u->cli.json ? err : out;
    u->terminal = u->cli.color && !u->cli.json;
    u->brief = isatty(fileno(out)) == 1 && !u->cli.json && !u->cli.verbose;
    if (code == NODE_EXIT_OK && !u->cli.help)
        code = run(u, out);
    if (u->signals >= 0)
        close(u->signals);
    testnet_inputs_free(&u->inputs);
    free(u);
    return code;
}
