/* What `tandem testnet up` is asked for, and whether the folder's network is that. */
#include <inttypes.h>
#include <string.h>

#include "base/host/list.h"
#include "cli/found/check.h"
#include "common/exit_codes.h"
#include "home/argument.h"
#include "testnet/commands/up_internal.h"
#include "testnet/faults/fault.h"
#include "testnet/l1/mock.h"
#include "testnet/network/accounts.h"
#include "testnet/network/folder.h"
#include "testnet/network/make.h"
#include "testnet/services/committee.h"
#include "testnet/services/filler.h"
#include "testnet/services/services.h"

#define FOUNDER_STAKE_MAX 9u /* ether, of the ten that each validator gets on L1 */
#define NODES_DEFAULT 4u
#define INTERVAL_MS_MAX 3600000u
/* A block of one transfer's worth would do; the genesis refuses what its prices cannot fill. */
#define GAS_LIMIT_MIN 10000000u
#define GAS_LIMIT_MAX 2000000000u
#define EPOCH_LENGTH_MAX 1000000u
/* The least under which every run has a plan. */
#define MEMORY_GIB_MIN 3u
#define MEMORY_GIB_MAX 1024u
/* EIP-2294's bound, less one for a second chain. */
#define CHAIN_ID_MAX ((uint64_t)INT64_MAX - 37u)

#define FAIL(u, ...) node_cli_fail(&(u)->cli, (u)->err, __VA_ARGS__)

/* ---- what is wanted */

static bool option(uint32_t *out, const char *text, uint32_t initial, uint64_t least, uint64_t most)
{
    uint64_t v = initial;
    if (text != NULL && !node_cli_number(&v, text, least, most))
        return false;
    *out = (uint32_t)v;
    return true;
}

/* Validators take the items of the list in turn. */
static bool read_stakes(struct testnet *t, const char *list)
{
    char item[8];
    uint32_t count = 0, stake;
    while (td_list_next(item, sizeof item, &list, TD_LIST_WORDS)) {
        if (count == t->validators || !option(&stake, item, 0, 1, FOUNDER_STAKE_MAX))
            return false;
        t->stakes[count++] = (uint8_t)stake;
    }
    for (uint32_t i = count; count > 0 && i < t->validators; i++)
        t->stakes[i] = t->stakes[i - count];
    return count > 0;
}

static int read_nodes(struct up *u)
{
    struct testnet *t = &u->net;
    const uint32_t nodes = t->profile == NODE_PROFILE_SINGLE ? 1u : NODES_DEFAULT;
    if (!option(&t->validators, u->nodes, nodes, 1, TESTNET_NODES_MAX) ||
        !option(&t->followers, u->followers, 0, 0, TESTNET_NODES_MAX - t->validators) ||
        !option(&t->spares, u->spares, 0, 0, TESTNET_NODES_MAX - t->validators - t->followers))
        return FAIL(u, NODE_EXIT_USAGE, "-n, --spare and --follower: 1 to %u nodes together",
                    TESTNET_NODES_MAX);
    /* A newcomer has no envelope key yet, so its one unit must be at most a tenth of the set. */
    const uint32_t stake = t->spares > 0 && t->validators > 1 ? 8u / t->validators + 1u : 1u;
    memset(t->stakes, (int)stake, t->validators);
    if (u->stake != NULL && !read_stakes(t, u->stake))
        return FAIL(u, NODE_EXIT_USAGE,
                    "--stake: 1 to %u ether, or a list like 5,2,1 that is no longer than -n",
                    FOUNDER_STAKE_MAX);
    if (u->interval == NULL && testnet_inputs_file(&u->inputs) == NULL)
        t->interval_ms *= testnet_slowdown(t);
    if (!option(&t->base_port, u->base, TESTNET_BASE_PORT, 0, TESTNET_BASE_PORT_MAX))
        return FAIL(u, NODE_EXIT_USAGE,
                    "--base-port: 1 to %u, or 0 for free ones; nodes use it and ports 22000 above",
                    TESTNET_BASE_PORT_MAX);
    u->picks_ports = t->free_ports = t->base_port == 0;
    t->faults = u->faults;
    if (u->signers != NULL &&
        (testnet_is_large(t) || !testnet_nodes_parse(&t->signers, u->signers, testnet_keyed(t))))
        return FAIL(u, NODE_EXIT_USAGE,
                    "--signers: validators or spares like n0,n2, of at most %u nodes",
                    TESTNET_FIRST_NODES);
    if (u->restart && u->detach)
        return FAIL(u, NODE_EXIT_USAGE,
                    "--restart needs this command to keep running: leave --detach out");
    if (u->profile != NULL && !testnet_profile_find(&t->l1_profile, u->profile))
        return FAIL(u, NODE_EXIT_USAGE, "--l1-profile: " TESTNET_PROFILE_NAMES);
    if (u->memory != NULL &&
        !node_cli_size(&t->mem_limit, u->memory, INT64_C(1) << 30, MEMORY_GIB_MIN, MEMORY_GIB_MAX))
        return FAIL(u, NODE_EXIT_USAGE, "--prover-memory: %u to %u GiB", MEMORY_GIB_MIN,
                    MEMORY_GIB_MAX);
    t->mem_limit <<= 30;
    return NODE_EXIT_OK;
}

/* A flag goes before the file of --genesis. */
static int read_blocks(struct up *u)
{
    struct testnet *t = &u->net;
    const struct node_genesis *file = testnet_inputs_file(&u->inputs);
    t->profile = file != NULL ? file->profile : NODE_PROFILE_NONE;
    t->ordering = file != NULL ? file->ordering : NODE_ORDERING_TIP;
    if (u->chain_profile != NULL && !node_profile_parse(&t->profile, u->chain_profile))
        return FAIL(u, NODE_EXIT_USAGE, "--profile: single, fast or none");
    if (u->ordering != NULL && !node_ordering_parse(&t->ordering, u->ordering))
        return FAIL(u, NODE_EXIT_USAGE, "--ordering: tip or arrival");
    const bool single = t->profile == NODE_PROFILE_SINGLE;
    const bool is_made_fast =
        t->profile == NODE_PROFILE_FAST && (file == NULL || file->profile != t->profile);
    t->interval_ms = single         ? 0
                     : is_made_fast ? NODE_FAST_INTERVAL_MS
                     : file != NULL ? file->block_interval_ms
                     : t->mock      ? TESTNET_MOCK_BLOCK_MS
                                    : TD_BLOCK_INTERVAL_MS_DEFAULT;
    if ((single || is_made_fast) && u->interval != NULL)
        return FAIL(u, NODE_EXIT_USAGE, "--profile %s has no --block-interval",
                    node_profile_name(t->profile));
    if (u->interval != NULL && !node_cli_duration(&t->interval_ms, u->interval,
                                                  NODE_CLI_SECOND_NS / 1000, 0, INTERVAL_MS_MAX))
        return FAIL(u, NODE_EXIT_USAGE, "--block-interval: 0 to %u milliseconds", INTERVAL_MS_MAX);
    if (u->gas != NULL && !node_cli_number(&t->gas_limit, u->gas, GAS_LIMIT_MIN, GAS_LIMIT_MAX))
        return FAIL(u, NODE_EXIT_USAGE, "--gas-limit: %u to %u", GAS_LIMIT_MIN, GAS_LIMIT_MAX);
    if (u->epoch != NULL &&
        !node_cli_number(&t->epoch_length, u->epoch, TD_EPOCH_BLOCKS_MIN, EPOCH_LENGTH_MAX))
        return FAIL(u, NODE_EXIT_USAGE, "--epoch-length: %u to %u blocks", TD_EPOCH_BLOCKS_MIN,
                    EPOCH_LENGTH_MAX);
    return NODE_EXIT_OK;
}

static int read_chain(struct up *u)
{
    struct testnet *t = &u->net;
    const struct node_genesis *file = testnet_inputs_file(&u->inputs);
    if (!option(&t->protocol, u->protocol, EXEC_VERSION_MAX, TD_PROTOCOL_CHUNKS, EXEC_VERSION_MAX))
        return FAIL(u, NODE_EXIT_USAGE, "--protocol: 2 to %u", EXEC_VERSION_MAX);
    t->chain_id = file != NULL ? file->chain_id : 0;
    if (u->chain_id != NULL && !node_cli_number(&t->chain_id, u->chain_id, 1, CHAIN_ID_MAX))
        return FAIL(u, NODE_EXIT_USAGE, "--chain-id: 1 to %" PRIu64 ", in decimal", CHAIN_ID_MAX);
    if (!option(&t->accounts, u->accounts, TESTNET_DEV_ACCOUNTS, TESTNET_DEV_ACCOUNTS,
                TESTNET_ACCOUNTS_MAX))
        return FAIL(u, NODE_EXIT_USAGE,
                    "--accounts: %u to %u; a file of addresses and balances is for --alloc",
                    TESTNET_DEV_ACCOUNTS, TESTNET_ACCOUNTS_MAX);
    t->inputs = &u->inputs;
    t->inputs_hash = u->inputs.hash;
    return NODE_EXIT_OK;
}

static int choose_proofs(struct up *u)
{
    const bool pairing = strcmp(u->proofs, "pairing") == 0;
    if (pairing ? !u->net.has_l1 : strcmp(u->proofs, "hash") != 0)
        return FAIL(u, NODE_EXIT_USAGE, "--proofs: hash, or with an L1 pairing");
    if (pairing && u->net.mock)
        return FAIL(u, NODE_EXIT_USAGE, "--prover mock makes no proofs: leave --proofs out");
    if (u->existing && pairing != u->net.pairing)
        return FAIL(u, NODE_EXIT_CONFIG,
                    "%s was made with the other kind of proof\nStart anew: --fresh", u->net.dir);
    u->net.pairing = pairing;
    return NODE_EXIT_OK;
}

/* ---- what the folder has */

static bool has_stakes(const struct node_genesis *g, const struct testnet *t)
{
    for (uint32_t i = 0; i < g->validator_count; i++) {
        uint64_t node;
        if (!node_cli_number(&node, g->validators[i].name + 1, 0, t->validators - 1u) ||
            g->validators[i].member.stake != t->stakes[node])
            return false;
    }
    return true;
}

/* The options that only the folder's genesis remembers. */
static int compare_genesis(struct up *u, const struct testnet *old)
{
    struct testnet *t = &u->net;
    char path[NODE_PATH_BYTES];
    if (u->chain_id == NULL && u->gas == NULL && u->epoch == NULL && u->stake == NULL)
        return NODE_EXIT_OK;
    t->validators = old->validators; /* who take the stakes in turn */
    const bool stakes_fit = u->stake == NULL || read_stakes(t, u->stake);
    testnet_path(path, old, 0, "genesis.json");
    struct node_checked *c = node_checked_read(path, NODE_GENESIS_NO_STATE);
    const struct node_genesis *g = &c->genesis;
    const char *other = NULL;
    int code = NODE_EXIT_OK;
    if (c->report.err != TD_OK)
        code = node_checked_print(c, u->err, path, NODE_FINDING_INVALID);
    else if (u->chain_id != NULL && g->chain_id != t->chain_id)
        code = FAIL(u, NODE_EXIT_CONFIG,
                    "%s holds a network with the chain id %" PRIu64
                    "\nStart anew: --fresh; or in another folder: --dir",
                    old->dir, g->chain_id);
    else if (u->gas != NULL && g->params.gas_limit != t->gas_limit)
        other = "--gas-limit";
    else if (u->epoch != NULL && g->epoch_length != t->epoch_length)
        other = "--epoch-length";
    else if (u->stake != NULL && !(stakes_fit && has_stakes(g, t)))
        other = "--stake";
    node_checked_free(c);
    return other == NULL ? code
                         : FAIL(u, NODE_EXIT_CONFIG,
                                "%s holds a network with another %s\n"
                                "Start anew: --fresh; or in another folder: --dir",
                                old->dir, other);
}

/* An option that is left out means what the folder has. */
static int compare(struct up *u, struct testnet *old)
{
    const struct testnet *t = &u->net;
    if (u->prover != NULL && old->mock != t->mock)
        return FAIL(u, NODE_EXIT_CONFIG,
                    "%s holds a network with %s proofs\n"
                    "Start anew: --fresh; or in another folder: --dir",
                    old->dir, old->mock ? "mock" : "real");
    if ((u->nodes != NULL && old->validators != t->validators) ||
        (u->followers != NULL && old->followers != t->followers) ||
        (u->spares != NULL && old->spares != t->spares) ||
        (u->interval != NULL && old->interval_ms != t->interval_ms))
        return FAIL(u, NODE_EXIT_CONFIG,
                    "%s holds a network of %" PRIu32 " + %" PRIu32 " nodes, %" PRIu64
                    " ms a block\n"
                    "Start anew: --fresh; or in another folder: --dir",
                    old->dir, old->validators, old->spares + old->followers, old->interval_ms);
    if (u->profile != NULL && old->l1_profile != t->l1_profile)
        return FAIL(u, NODE_EXIT_CONFIG,
                    "%s holds a network with the L1 profile %s\n"
                    "Start anew: --fresh; or in another folder: --dir",
                    old->dir, testnet_profile(old->l1_profile)->name);
    if ((u->chain_profile != NULL && old->profile != t->profile) ||
        (u->ordering != NULL && old->ordering != t->ordering))
        return FAIL(u, NODE_EXIT_CONFIG,
                    "%s holds a network with another profile or ordering\n"
                    "Start anew: --fresh; or in another folder: --dir",
                    old->dir);
    if (u->signers != NULL && old->signers != t->signers)
        return FAIL(u, NODE_EXIT_CONFIG,
                    "%s holds a network with other remote signers\n"
                    "Start anew: --fresh; or in another folder: --dir",
                    old->dir);
    if (u->protocol != NULL && old->protocol != t->protocol)
        return FAIL(u, NODE_EXIT_CONFIG,
                    "%s holds a network of another protocol version\n"
                    "Start anew: --fresh; or in another folder: --dir",
                    old->dir);
    if (u->accounts != NULL && old->accounts != t->accounts)
        return FAIL(u, NODE_EXIT_CONFIG,
                    "%s holds a network with %" PRIu32 " accounts\n"
                    "Start anew: --fresh; or in another folder: --dir",
                    old->dir, old->accounts);
    if (!td_hash_is_zero(&t->inputs_hash) && !td_hash_eq(&old->inputs_hash, &t->inputs_hash))
        return FAIL(u, NODE_EXIT_CONFIG,
                    "%s holds a network that was not made from this --genesis and --alloc\n"
                    "Start anew: --fresh; or in another folder: --dir",
                    old->dir);
    return compare_genesis(u, old);
}

static void adopt(struct up *u, const struct testnet *old)
{
    struct testnet *t = &u->net;
    t->protocol = old->protocol;
    t->validium = old->validium;
    t->volition = old->volition;
    t->pairing = old->pairing;
    t->two_chains = old->two_chains;
    t->has_filler = old->has_filler;
    t->first_deployer = old->first_deployer;
    t->profile = old->profile;
    t->ordering = old->ordering;
    t->l1_profile = old->l1_profile;
    t->validators = old->validators;
    t->followers = old->followers;
    t->spares = old->spares;
    t->signers = old->signers;
    t->interval_ms = old->interval_ms;
    t->deployer = old->deployer;
    memcpy(t->l1, old->l1, sizeof old->l1);
    t->mock = old->mock;
    t->accounts = old->accounts;
    t->inputs_hash = old->inputs_hash;
    if (u->base == NULL)
        u->picks_ports = t->free_ports = old->free_ports;
    if (u->base == NULL || u->picks_ports)
        t->base_port = old->base_port;
    u->existing = true;
}

/* A network that is there already goes on, if it is the one that is asked for. */
static int resume(struct up *u)
{
    struct testnet old;
    memset(&old, 0, sizeof old);
    memcpy(old.dir, u->net.dir, sizeof old.dir);
    enum td_error e = testnet_load(&old);
    if (e == TD_OK && testnet_any_alive(&old))
        return FAIL(u, NODE_EXIT_RUNNING,
                    "the network in %s runs already\nStop it: tandem testnet down --dir %s",
                    old.dir, old.dir);
    if (u->fresh || e == TD_E_NOTFOUND)
        return NODE_EXIT_OK;
    if (e != TD_OK)
        return FAIL(
            u, NODE_EXIT_CONFIG,
            "%s/testnet.json cannot be read\nStart anew: tandem testnet up --fresh --dir %s",
            old.dir, old.dir);
    const int code = compare(u, &old);
    if (code == NODE_EXIT_OK)
        adopt(u, &old);
    return code;
}

/* Of a new network or a stored one. */
static int check_large(struct up *u)
{
    const struct testnet *t = &u->net;
    const uint32_t base_max = UINT16_MAX - TESTNET_P2P_OFFSET - testnet_port_span(testnet_count(t));
    if (t->faults)
        return FAIL(u, NODE_EXIT_USAGE, "--faults: at most %u nodes, since it proxies every link",
                    TESTNET_FIRST_NODES);
    if (t->base_port > base_max)
        return FAIL(u, NODE_EXIT_USAGE, "--base-port: at most %" PRIu32 " with so many nodes",
                    base_max);
    return NODE_EXIT_OK;
}

/* Returns a flag that was given, and means nothing without an L1; or NULL. */
static const char *flag_for_l1(const struct up *u)
{
    return u->prover != NULL && strcmp(u->prover, "off") != 0 ? "--prover"
           : u->memory != NULL                                ? "--prover-memory"
           : u->net.queue != NULL                             ? "--queue"
           : u->net.l1_key != NULL                            ? "--l1-key"
           : u->cli.setting_count > 0                         ? "--prover.KEY"
                                                              : NULL;
}

int up_choose(struct up *u)
{
    struct testnet *t = &u->net;
    t->mock = u->prover != NULL && strcmp(u->prover, TESTNET_MOCK) == 0;
    t->up_cli = &u->cli;
    int code = testnet_dir(t->dir, &u->cli, u->err, u->dir);
    if (code == NODE_EXIT_OK)
        code = testnet_inputs_read(&u->inputs, &u->cli, u->err);
    if (code == NODE_EXIT_OK)
        code = read_blocks(u);
    if (code == NODE_EXIT_OK)
        code = read_nodes(u);
    if (code == NODE_EXIT_OK)
        code = read_chain(u);
    if (code == NODE_EXIT_OK)
        code = resume(u);
    if (code == NODE_EXIT_OK && testnet_is_large(t))
        code = check_large(u);
    /* Mock proofs are no use without an L1, so its absence is an error. */
    const char *l1 =
        u->l1 == NULL && t->mock && !u->existing && testnet_profile(t->l1_profile)->node == NULL
            ? TESTNET_ANVIL
            : u->l1;
    if (code == NODE_EXIT_OK && t->mock && u->chains.behind == NULL)
        code = testnet_mock_check(t, &u->cli, u->err, l1, u->existing);
    if (code == NODE_EXIT_OK)
        code = testnet_services_choose(t, &u->cli, u->out, u->err, l1, t->mock ? "off" : u->prover,
                                       u->existing);
    if (code == NODE_EXIT_OK && !t->has_l1 && !u->existing && flag_for_l1(u) != NULL)
        code = FAIL(u, NODE_EXIT_USAGE, "%s needs an L1", flag_for_l1(u));
    if (code == NODE_EXIT_OK)
        code = testnet_committee_choose(t, &u->cli, u->err, u->data, u->existing);
    if (code == NODE_EXIT_OK && u->proofs != NULL)
        code = choose_proofs(u);
    if (code == NODE_EXIT_OK)
        code = testnet_chains_choose(t, &u->cli, u->err, &u->chains, u->existing);
    if (code == NODE_EXIT_OK)
        code = testnet_filler_choose(t, &u->cli, u->err, u->filler, u->existing);
    return code;
}
