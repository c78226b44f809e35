/* Faults of what runs beside the nodes.  Those of L1 that last are the gateway's to carry out. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/exit_codes.h"
#include "testnet/faults/fault.h"
#include "testnet/l1/l1_node.h"
#include "testnet/network/process.h"
#include "testnet/network/rpc.h"
#include "testnet/services/services.h"

#define STAKE "1000000000000000000" /* one unit of the registry */
#define FORGE_LINES 16u

static bool is(const struct testnet_fault *f, const char *word)
{
    return strcmp(f->word, word) == 0;
}

static void signal_service(const struct testnet *t, uint32_t service, int number)
{
    if (testnet_alive(&t->services[service]))
        kill(t->services[service].pid, number);
}

static void kill_service(struct testnet *t, uint32_t service)
{
    signal_service(t, service, SIGKILL);
    (void)testnet_stop(&t->services[service], 1, TESTNET_GRACE_MS);
    t->services[service] = (struct testnet_process){0};
}

/* `failed`: of starting processes, with errno. */
static int saved(const struct testnet *t, int failed, const struct node_cli *cli, FILE *err)
{
    return failed == 0 && testnet_save(t) == 0
               ? NODE_EXIT_OK
               : node_cli_fail(cli, err, NODE_EXIT_IO, "%s: %s", t->dir, strerror(errno));
}

/* ---- L1 */

/* What the lost blocks had is in no pool either: its senders have to notice.  anvil's clock goes
 * back with the blocks; a real one would not. */
static int reorg(const struct testnet *t, uint32_t depth, const struct node_cli *cli, FILE *err)
{
    struct node_http_client l1;
    testnet_rpc_init_l1(&l1, t);
    bool good = testnet_rpc_do(&l1, "anvil_reorg", "[%" PRIu32 ",[]]", depth) &&
                (testnet_l1_is(t, TESTNET_GETH) ||
                 testnet_rpc_do(&l1, "evm_increaseTime", "[%" PRIu32 "]", depth)) &&
                testnet_rpc_do(&l1, "anvil_dropAllTransactions", "[]");
    int code =
        good ? NODE_EXIT_OK : node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE, "L1: %s", l1.why);
    node_http_client_free(&l1);
    return code;
}

static int mine(const struct testnet *t, uint32_t blocks, const struct node_cli *cli, FILE *err)
{
    struct node_http_client l1;
    testnet_rpc_init_l1(&l1, t);
    int code = testnet_l1_mine(&l1, blocks, 0)
                   ? NODE_EXIT_OK
                   : node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE, "L1: %s", l1.why);
    node_http_client_free(&l1);
    return code;
}

/* Honest submitters would take the forger's places on L1: they stand still meanwhile. */
static int forge(struct testnet *t, const char *word, const struct node_cli *cli, FILE *err)
{
    char program[NODE_PATH_BYTES], log[NODE_PATH_BYTES];
    char *const argv[] = {"tandem-byz", "forge", (char *)word, t->dir, NULL};
    const struct testnet_program p = {.path = program, .argv = argv, .log = log, .bound = true};
    struct testnet_process forger;
    int status = -1;
    snprintf(log, sizeof log, "%.4000s/l1/forge.log", t->dir);
    (void)unlink(log);
    for (uint32_t i = 0; i < testnet_count(t); i++)
        signal_service(t, testnet_settle_service(i), SIGSTOP);
    if (testnet_own_program(program, "-byz") == 0 && testnet_run_program(&forger, &p) == 0)
        (void)waitpid(forger.pid, &status, 0);
    for (uint32_t i = 0; i < testnet_count(t); i++)
        signal_service(t, testnet_settle_service(i), SIGCONT);
    testnet_tail(err, log, FORGE_LINES, "            ");
    return status == 0 ? NODE_EXIT_OK
                       : node_cli_fail(cli, err, NODE_EXIT_CHECK_FAILED,
                                       "the forgery did not end as it must: %s", log);
}

/* The command goes on by itself until L1 has it, and writes to DIR/nK/validator.log. */
static int change_set(const struct testnet *t, const struct testnet_fault *f, bool bound)
{
    char program[NODE_PATH_BYTES], home[NODE_PATH_BYTES], log[NODE_PATH_BYTES];
    char *const argv[] = {"tandem", "validator", (char *)f->word,
                          "--home", home,        is(f, "join") ? "--stake" : NULL,
                          STAKE,    NULL};
    const struct testnet_program p = {.path = program, .argv = argv, .log = log, .bound = bound};
    struct testnet_process command;
    int failed = testnet_own_program(program, "");
    for (uint32_t i = 0; i < testnet_count(t) && failed == 0; i++) {
        testnet_path(home, t, i, NULL);
        testnet_path(log, t, i, "validator.log");
        if (testnet_fault_hits(f, i))
            failed = testnet_run_program(&command, &p);
    }
    return failed;
}

/* ---- the prover */

static int replace_prover(struct testnet *t, enum testnet_prover how, bool bound)
{
    (void)testnet_stop(&t->services[TESTNET_PROVER], 1, TESTNET_GRACE_MS);
    return testnet_prover_start(t, how, bound);
}

static int harm_prover(struct testnet *t, const struct testnet_fault *f, bool bound)
{
    if (is(f, "crash")) {
        kill_service(t, TESTNET_PROVER);
        return 0;
    }
    if (!is(f, "hang"))
        return replace_prover(t, is(f, "oom") ? TESTNET_PROVER_STARVED : TESTNET_PROVER_LIES,
                              bound);
    kill_service(t, TESTNET_HUNG);
    signal_service(t, TESTNET_PROVER, SIGSTOP);
    t->services[TESTNET_HUNG] = t->services[TESTNET_PROVER];
    return testnet_prover_start(t, TESTNET_PROVER_HONEST, bound);
}

/* ---- begin and end */

int testnet_service_fault_begin(struct testnet *t, const struct testnet_fault *f,
                                const struct node_cli *cli, FILE *err, bool bound)
{
    if ((is(f, "reorg") || f->kind == TESTNET_FAULT_FORGE) && testnet_l1_is(t, TESTNET_HARDHAT))
        return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE,
                             "%s needs a reorg, and Hardhat's node has none\nUse anvil: tandem "
                             "testnet up --fresh --faults --l1 anvil --dir %s",
                             f->word, t->dir);
    if (is(f, "reprice") && t->l1_profile == TESTNET_PROFILE_GLAMSTERDAM)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "this L1 has those prices already");
    if (is(f, "reprice") && testnet_l1_is(t, TESTNET_HARDHAT))
        return node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE,
                             "reprice needs anvil's tracer\nHardhat has the prices itself: tandem "
                             "testnet up --fresh --l1-profile glamsterdam --dir %s",
                             t->dir);
    if (is(f, "mine"))
        return mine(t, f->amount, cli, err);
    if (f->kind == TESTNET_FAULT_L1)
        return is(f, "reorg") ? reorg(t, f->amount, cli, err) : NODE_EXIT_OK;
    if (f->kind == TESTNET_FAULT_FORGE)
        return forge(t, f->word, cli, err);
    if (f->kind == TESTNET_FAULT_VALIDATOR)
        return saved(t, change_set(t, f, bound), cli, err);
    if (f->kind == TESTNET_FAULT_PROVER)
        return testnet_alive(&t->services[TESTNET_PROVER])
                   ? saved(t, harm_prover(t, f, bound), cli, err)
                   : node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE, "no prover runs");
    for (uint32_t i = 0; i < testnet_count(t); i++)
        if (testnet_fault_hits(f, i))
            kill_service(t, testnet_settle_service(i));
    return saved(t, 0, cli, err);
}

int testnet_service_fault_end(struct testnet *t, const struct testnet_fault *f,
                              const struct node_cli *cli, FILE *err, bool bound)
{
    int failed = 0;
    if (is(f, "hang"))
        kill_service(t, TESTNET_HUNG);
    else if (f->kind == TESTNET_FAULT_PROVER)
        failed = replace_prover(t, TESTNET_PROVER_HONEST, bound);
    return saved(t, failed, cli, err);
}
