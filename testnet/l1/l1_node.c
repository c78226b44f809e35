#define _POSIX_C_SOURCE 200809L
#include "testnet/l1/l1_node.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/clock.h"
#include "home/npm.h"

/* Of a block, as on mainnet. */
#define GAS_LIMIT "60000000"
#define LOOK_NS 20000000L
#define LOOKS 3000u

enum { PORT, CONTROL_PORT, BLOCK_SECONDS, EPOCH_SLOTS, FIRST_BLOCK, FIRST_TIME, ACCOUNTS };

bool testnet_l1_can_hurry(const struct testnet *t)
{
    return t->has_l1 && testnet_l1_is(t, TESTNET_ANVIL) && t->l1_profile == TESTNET_PROFILE_DEV;
}

/* Faults have reorgs, which need blocks that are not finalized. */
static bool stays_quick(const struct testnet *t)
{
    return t->mock && !t->faults && testnet_l1_can_hurry(t);
}

static uint32_t epoch_slots(const struct testnet *t)
{
    return stays_quick(t) ? 1u : testnet_profile(t->l1_profile)->epoch_slots;
}

static void begin_command(struct testnet_l1_command *c, const struct testnet *t)
{
    const struct testnet_profile *p = testnet_profile(t->l1_profile);
    struct td_clock clock = td_clock_system();
    const uint64_t values[] = {[PORT] = testnet_l1_port(t),
                               [CONTROL_PORT] = testnet_l1_control_port(t),
                               [BLOCK_SECONDS] = p->block_seconds,
                               [EPOCH_SLOTS] = epoch_slots(t),
                               [ACCOUNTS] = t->accounts,
                               [FIRST_BLOCK] = p->first_block,
                               [FIRST_TIME] = td_clock_wall_ms(&clock) / 1000u -
                                              (uint64_t)p->backlog * p->block_seconds};
    memset(c, 0, sizeof *c);
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++)
        snprintf(c->numbers[i], sizeof c->numbers[i], "%" PRIu64, values[i]);
}

/* Append an argument, and another unless that is NULL. */
static void add(struct testnet_l1_command *c, const char *word, const char *value)
{
    size_t count = 0;
    while (c->argv[count] != NULL)
        count++;
    TD_ASSERT(count + 2u <= TESTNET_L1_ARGS_MAX);
    c->argv[count] = (char *)word;
    c->argv[count + 1u] = (char *)value;
}

/* Whether the file exists. */
static bool join(char out[NODE_PATH_BYTES], const char *folder, const char *name)
{
    int len = snprintf(out, NODE_PATH_BYTES, "%s/%s", folder, name);
    return len > 0 && (size_t)len < NODE_PATH_BYTES && access(out, R_OK) == 0;
}

void testnet_l1_anvil_command(struct testnet_l1_command *out, const struct testnet *t,
                              const char *anvil)
{
    const struct testnet_profile *p = testnet_profile(t->l1_profile);
    begin_command(out, t);
    snprintf(out->program, sizeof out->program, "%s", anvil);
    (void)join(out->paths[0], t->dir, "l1/cache");
    const bool resumes = join(out->paths[1], t->dir, "l1/state.json");
    add(out, "anvil", "--quiet");
    add(out, "--port", out->numbers[PORT]);
    add(out, "--hardfork", p->hardfork);
    add(out, "--block-time", out->numbers[BLOCK_SECONDS]);
    add(out, "--slots-in-an-epoch", out->numbers[EPOCH_SLOTS]);
    add(out, "--gas-limit", GAS_LIMIT);
    add(out, "--enable-tx-gas-limit", "--no-request-size-limit");
    add(out, "--cache-path", out->paths[0]);
    /* The state is written when anvil ends, and once a minute: after a day it has 150 MB. */
    add(out, "--state", out->paths[1]);
    add(out, "--state-interval", "60");
    if (t->accounts != 0)
        add(out, "--accounts", out->numbers[ACCOUNTS]);
    if (t->hurries || stays_quick(t))
        add(out, "--mixed-mining", NULL);
    if (p->first_block > 0)
        add(out, "--number", out->numbers[FIRST_BLOCK]);
    if (p->backlog > 0 && !resumes)
        add(out, "--timestamp", out->numbers[FIRST_TIME]);
}

bool testnet_l1_hardhat_command(struct testnet_l1_command *out, const struct testnet *t)
{
    char root[NODE_PATH_BYTES];
    begin_command(out, t);
    if (!node_npm_root(root) ||
        !join(out->paths[0], root, "testnet/l1/hardhat/node_modules/hardhat") ||
        !join(out->paths[0], root, "testnet/l1/hardhat/serve.mjs"))
        return false;
    /* tools/toolchain.sh puts a Node.js there when the system's is too old. */
    if (!join(out->program, root, "build-tools/toolchain/bin/node")) {
        snprintf(out->program, sizeof out->program, "/usr/bin/env");
        add(out, "env", NULL);
    }
    add(out, "node", out->paths[0]);
    add(out, "--port", out->numbers[PORT]);
    add(out, "--hardfork", testnet_profile(t->l1_profile)->hardfork);
    add(out, "--block-time", out->numbers[BLOCK_SECONDS]);
    add(out, "--gas-limit", GAS_LIMIT);
    return true;
}

bool testnet_l1_geth_command(struct testnet_l1_command *out, const struct testnet *t)
{
    char root[NODE_PATH_BYTES], path[NODE_PATH_BYTES];
    const char *named = getenv("GETH");
    begin_command(out, t);
    if (!node_npm_root(root) || !join(path, root, "testnet/l1/geth/control.py") ||
        !(named != NULL && named[0] != '\0' ? access(named, X_OK) == 0
                                            : join(path, root, "build-tools/bin/geth")))
        return false;
    snprintf(out->program, sizeof out->program, "/usr/bin/env");
    snprintf(out->paths[0], sizeof out->paths[0], "PYTHONPATH=%.4080s", root);
    (void)join(out->paths[1], t->dir, "l1/geth");
    add(out, "env", out->paths[0]);
    add(out, "python3", "-Pm"); /* -P: no module comes from the current folder */
    add(out, "testnet.l1.geth.control", out->paths[1]);
    add(out, out->numbers[PORT], out->numbers[CONTROL_PORT]);
    return true;
}

bool testnet_l1_await(const struct testnet *t, struct node_http_client *l1)
{
    uint64_t head;
    for (uint32_t i = 0; i < LOOKS && testnet_alive(&t->services[TESTNET_L1]); i++) {
        if (testnet_rpc_number(&head, l1, "eth_blockNumber", "[]"))
            return true;
        nanosleep(&(struct timespec){.tv_nsec = LOOK_NS}, NULL);
    }
    return false;
}

bool testnet_l1_mine(struct node_http_client *l1, uint32_t blocks, uint32_t seconds)
{
    /* anvil has this method under Hardhat's name too. */
    return testnet_rpc_do(l1, "hardhat_mine", "[\"0x%" PRIx32 "\",\"0x%" PRIx32 "\"]", blocks,
                          seconds);
}

/* Neither of these two can fail in a way that matters: L1 goes on making a block a second. */
void testnet_l1_finalize(const struct testnet *t)
{
    struct node_http_client l1;
    if (!t->hurries)
        return;
    testnet_rpc_init_l1(&l1, t);
    (void)testnet_l1_mine(&l1, 2u * epoch_slots(t) + 1u, 0);
    node_http_client_free(&l1);
}

void testnet_l1_end_hurry(struct testnet *t)
{
    struct node_http_client l1;
    testnet_l1_finalize(t);
    testnet_rpc_init_l1(&l1, t);
    /* Every node reads every block of L1. */
    const uint32_t seconds = testnet_profile(t->l1_profile)->block_seconds;
    const uint32_t least = testnet_is_large(t) ? 2u * testnet_slowdown(t) : 0;
    if ((t->hurries && !stays_quick(t)) || (testnet_is_large(t) && testnet_owns_l1(t)))
        (void)testnet_rpc_do(&l1, "evm_setIntervalMining", "[%" PRIu32 "]",
                             seconds > least ? seconds : least);
    node_http_client_free(&l1);
    t->hurries = false;
}

bool testnet_l1_prepare(const struct testnet *t, struct node_http_client *l1)
{
    const struct testnet_profile *p = testnet_profile(t->l1_profile);
    uint64_t head;
    if (!testnet_rpc_number(&head, l1, "eth_blockNumber", "[]"))
        return false;
    return head >= p->first_block + p->backlog || testnet_l1_mine(l1, p->backlog, p->block_seconds);
}
