/* What `tandem testnet up` waits for: blocks, contracts, the protocol version, and transfers. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "common/exit_codes.h"
#include "testnet/commands/up_internal.h"
#include "testnet/network/process.h"
#include "testnet/services/filler.h"
#include "testnet/services/services.h"

/* The first blocks come within ten seconds on an idle machine; a loaded one gets six times that. */
#define FIRST_BLOCK_MS 60000u
#define WAIT_STEP_MS 50
#define TRANSFERS_STEP_MS 500
/* Compiling the contracts takes minutes.  Another's L1 may make blocks only when it is told to. */
#define CONTRACTS_MS 900000u
#define FEATURE_MS 180000u /* a leader tries an activation again after two minutes  [P-16.4] */
#define PROGRESS_NS UINT64_C(2000000000)

static bool all_above(const struct testnet_live *l, uint64_t height)
{
    bool good = true;
    for (uint32_t i = 0; i < testnet_count(l->t); i++)
        good = good && l->answers[i] && l->heights[i] > height;
    return good;
}

int up_wait_blocks(struct up *u, struct testnet_live *l)
{
    uint64_t begin = td_clock_mono_ns(&l->clock), printed = begin, before = UINT64_MAX;
    const uint32_t all = testnet_count(&u->net), slowdown = testnet_slowdown(&u->net);
    const uint32_t patience_ms = FIRST_BLOCK_MS * slowdown;
    char text[80];
    bool late = false;
    while (!u->stop && u->living == all && !late) {
        up_wait_signals(u, WAIT_STEP_MS * (int)slowdown);
        testnet_live_look(l);
        if (l->faults == 0 && before == UINT64_MAX)
            before = u->existing ? l->final : 0;
        if (before != UINT64_MAX && all_above(l, before))
            break;
        uint64_t now = td_clock_mono_ns(&l->clock);
        late = now - begin > patience_ms * UINT64_C(1000000);
        if (now - printed >= PROGRESS_NS) {
            printed = now;
            snprintf(text, sizeof text,
                     "… %" PRIu32 " of %" PRIu32 " nodes answer, height %" PRIu64, all - l->faults,
                     all, l->final);
            up_progress(u, text);
        }
    }
    up_progress_clear(u);
    if (late)
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_UNAVAILABLE,
                             "no block on every node after %u s; %" PRIu32 " of %" PRIu32
                             " nodes answer\nTheir logs: %s/nK/log",
                             patience_ms / 1000u, all - l->faults, all, u->net.dir);
    return u->stop || u->living == all ? NODE_EXIT_OK : NODE_EXIT_UNAVAILABLE;
}

/* Whether L1 takes requests for the chain.  Its deployment then still waits for L1's finality. */
static bool is_started(const struct testnet *t)
{
    char url[TESTNET_URL_BYTES];
    struct node_l1_addresses contracts;
    uint64_t epochs = 0;
    testnet_l1_url(url, t);
    testnet_contracts(&contracts, t);
    return testnet_rpc_view(url, &contracts.chain, abi_chain_epochs(&epochs)) && epochs > 0;
}

static void show_deployment(struct up *u, const char *log)
{
    char *text = NULL;
    size_t len;
    FILE *f = open_memstream(&text, &len);
    TD_ASSERT(f != NULL);
    fputs("… contracts: ", f);
    testnet_last_line(f, log);
    const bool closed = fclose(f) == 0;
    TD_ASSERT(closed); /* memory only */
    up_progress(u, text);
    free(text);
}

/* A chain of release 0.1 has a bridge only when its upgrade has ended. */
int up_wait_deployment(struct up *u, const struct testnet *t)
{
    const struct td_clock clock = td_clock_system();
    const uint64_t begin = td_clock_mono_ns(&clock);
    char log[NODE_PATH_BYTES];
    testnet_service_log(log, t, TESTNET_DEPLOY);
    for (uint64_t printed = begin; !u->stop && testnet_alive(&t->services[TESTNET_DEPLOY]);) {
        const uint64_t now = td_clock_mono_ns(&clock);
        if (u->service_reaped[TESTNET_L1]) {
            up_progress_clear(u);
            return node_cli_fail(&u->cli, u->err, NODE_EXIT_UNAVAILABLE,
                                 "L1 ended before the contracts were there");
        }
        if (now - begin > CONTRACTS_MS * UINT64_C(1000000)) {
            up_progress_clear(u);
            node_cli_warn(&u->cli, u->err, "the contracts are not on L1 yet; progress is in %s",
                          log);
            break;
        }
        if (now - printed >= PROGRESS_NS) {
            printed = now;
            if (!t->upgrades && !t->hurries && is_started(t))
                break;
            show_deployment(u, log);
        }
        up_wait_signals(u, WAIT_STEP_MS);
    }
    up_progress_clear(u);
    up_wait_signals(u, 0);
    /* A network that has run before may well have its contracts. */
    return u->deploy_failed && !u->existing
               ? node_cli_fail(&u->cli, u->err, NODE_EXIT_UNAVAILABLE,
                               "the contracts did not get to L1; %s says why", log)
               : NODE_EXIT_OK;
}

/* What the first node of `t` answers to a call, or NULL.  The caller frees it. */
static json_t *ask(const struct testnet *t, const char *method)
{
    struct node_http_client rpc;
    testnet_rpc_init(&rpc, t, 0, UP_RPC_TIMEOUT_MS);
    json_t *answer = testnet_rpc_call(&rpc, method, "[]");
    node_http_client_free(&rpc);
    return answer;
}

static bool is_activated(const struct testnet *t)
{
    uint64_t version;
    json_t *protocol = ask(t, "tandem_getProtocol");
    const bool is = testnet_quantity(&version, json_object_get(protocol, "protocolVersion")) &&
                    version >= t->protocol;
    json_decref(protocol);
    return is;
}

static bool has_off_chain(const struct testnet *t)
{
    json_t *status = ask(t, "tandem_status");
    const bool has = json_is_true(json_object_get(json_object_get(status, "volition"), "open"));
    json_decref(status);
    return has;
}

/* False when its time is over. */
static bool wait_until(struct up *u, bool (*holds)(const struct testnet *), const struct testnet *t,
                       int step_ms)
{
    const struct td_clock clock = td_clock_system();
    const uint64_t end =
        td_clock_mono_ns(&clock) + FEATURE_MS * UINT64_C(1000000) * testnet_slowdown(&u->net);
    while (!u->stop && !holds(t)) {
        if (td_clock_mono_ns(&clock) > end)
            return false;
        up_wait_signals(u, step_ms);
    }
    return true;
}

/* Validators activate it once L1 has finalized the contracts, which is too long to wait for with
 * checkpoints. */
static void wait_activation(struct up *u, const struct testnet *t)
{
    if (testnet_raises(t) && !testnet_profile(u->net.l1_profile)->checkpoints &&
        !wait_until(u, is_activated, t, WAIT_STEP_MS))
        node_cli_warn(&u->cli, u->err,
                      "the version is not activated yet; `protocol` in `tandem status --json "
                      "--home %s/n0` says why",
                      t->dir);
}

/* With real proofs they open after minutes, which nobody wants to wait for. */
static void wait_transfers(struct up *u)
{
    if (!u->net.mock || !u->net.has_l1 || testnet_profile(u->net.l1_profile)->checkpoints)
        return;
    up_progress(u, "… transfers between the chains open when each has a settled batch");
    const bool connected = wait_until(u, testnet_chains_connected, &u->net, TRANSFERS_STEP_MS);
    up_progress_clear(u);
    if (!connected)
        node_cli_warn(&u->cli, u->err,
                      "transfers between the chains are not open yet; see %s/l1/relay.log",
                      u->net.dir);
}

int up_wait_features(struct up *u)
{
    struct testnet second;
    const bool has_second = u->net.two_chains && testnet_chains_load(&second, &u->net) == TD_OK;
    const int code = has_second ? up_wait_deployment(u, &second) : NODE_EXIT_OK;
    if (code != NODE_EXIT_OK)
        return code;
    wait_activation(u, &u->net);
    if (u->net.volition && !wait_until(u, has_off_chain, &u->net, WAIT_STEP_MS))
        node_cli_warn(&u->cli, u->err,
                      "off-chain storage is not open yet; see docs/operate/volition.md");
    if (has_second) {
        wait_activation(u, &second);
        wait_transfers(u);
    }
    /* By default it comes up in the background, since it would double the time of a start. */
    if (u->filler != NULL && testnet_runs_filler(&u->net) &&
        !wait_until(u, testnet_filler_is_ready, &u->net, TRANSFERS_STEP_MS))
        node_cli_warn(&u->cli, u->err, "the filler is not ready yet; see %s/l1/fill.log",
                      u->net.dir);
    return NODE_EXIT_OK;
}
