/* The part that does the main job: a local network under load, whose prover has the card, until L1
 * has accepted proofs of all loaded blocks. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/core/hex.h"
#include "chain/batch/settling.h"
#include "cli/prover/check/check_internal.h"
#include "home/l1_client.h"
#include "l1/calls/calls.h"

#define RATE 1000u
#define LOAD_SECONDS 20u
#define ACCOUNTS 400u
/* The base fee rises above half of it, which is 7,000 transfers a block.  The other targets grow
 * along, and a development chain declares no proving capacity. */
#define GAS_LIMIT "300000000"
#define LOOK_NS 100000000L
#define BLOCKS_MAX 4096u /* whose lag is known; more than the longest load has */

struct network {
    const struct check *k;
    struct check_child up;
    FILE *prover_log; /* NULL until it is there */
    struct node_l1_at l1, l2;
    struct td_addr chain;
    struct check_busy busy;
    uint64_t first, last; /* the loaded blocks, so far */
    uint64_t proven;      /* the last block that L1 has a proof of */
    /* From `first` on: when a block was seen, and once it is proven, how long that took. */
    double seconds[BLOCKS_MAX];
};

/* Fails if the network has ended or its prover had trouble.  Returns the description that `testnet
 * up` prints once it is ready, if that is new. */
static json_t *watch(struct network *n)
{
    char line[CHECK_LINE_BYTES], path[NODE_PATH_BYTES], *text = NULL;
    json_t *description = NULL;
    nanosleep(&(struct timespec){.tv_nsec = LOOK_NS}, NULL);
    check_path(path, n->k, "net/l1/prover.log");
    if (n->prover_log == NULL)
        n->prover_log = fopen(path, "re");
    while (n->prover_log != NULL && check_line(line, n->prover_log))
        check_heed(n->k, line);
    if (check_has_ended(&n->up)) {
        check_finish(n->k, &n->up, "the network");
        check_fail(n->k, "the network was stopped");
    }
    while ((text = check_whole_line(n->up.unread)) != NULL) {
        if (text[0] == '{')
            description = json_loads(text, 0, NULL);
        else if (strstr(text, " ended: ") != NULL)
            check_fail(n->k, "in the network, %s", text);
        free(text);
    }
    return description;
}

static void connect_to(struct node_l1_at *out, const struct check *k, const char *url)
{
    char why[160];
    if (node_l1_rpc_new(&out->rpc, NULL, url, why) != TD_OK)
        check_fail(k, "%s: %s", url, why);
}

static void start(struct network *n)
{
    const struct check *k = n->k;
    struct check_words w = {.count = 0};
    const char *l1, *l2, *chain;
    json_t *description;
    check_words_tandem(&w, k,
                       "testnet up -n 4 --l1 anvil --prover cuda --filler off --base-port 0 --json "
                       "--gas-limit " GAS_LIMIT);
    check_word(&w, "--dir=%s/net", k->folder);
    check_words_options(&w, k);
    check_start(&n->up, k, &w, "network");
    while ((description = watch(n)) == NULL) {
    }
    if (json_unpack(description, "{ss s{ss} s{ss}}", "rpc", &l2, "l1", "rpc", &l1, "contracts",
                    "chain", &chain) != 0 ||
        td_hex_decode_fixed(n->chain.b, sizeof n->chain.b, TD_HEX_PREFIXED, chain, strlen(chain)) !=
            TD_OK)
        check_fail(k, "the network names no chain on L1");
    connect_to(&n->l1, k, l1);
    connect_to(&n->l2, k, l2);
    json_decref(description);
}

static uint64_t newest_block(const struct check *k, struct node_l1_at *at)
{
    if (l1_rpc_head(at->rpc, L1_LATEST, &at->head) != TD_OK)
        check_fail(k, "a node does not answer: %s", l1_rpc_why(at->rpc));
    return at->head.number;
}

/* What L1 itself says. */
static uint64_t proofs_accepted(struct network *n)
{
    struct abi_chain_proofs_result proofs;
    (void)newest_block(n->k, &n->l1);
    if (node_l1_view(&n->l1, &n->chain, abi_chain_proofs(&proofs)) != TD_OK)
        check_fail(n->k, "L1 does not count its proofs: %s", l1_rpc_why(n->l1.rpc));
    return proofs.count;
}

static void look(struct network *n, bool is_loaded)
{
    char path[NODE_PATH_BYTES];
    struct node_settling settling;
    json_decref(watch(n));
    check_busy_sample(&n->busy);
    const uint64_t newest = is_loaded ? newest_block(n->k, &n->l2) : n->last;
    for (; n->last < newest && n->last + 1u - n->first < BLOCKS_MAX; n->last++)
        n->seconds[n->last + 1u - n->first] = check_seconds();
    check_path(path, n->k, "net/n0/data/l1/" NODE_SETTLING_FILE);
    if (node_settling_read(&settling, path) != TD_OK)
        return;
    if (settling.unprovable[0] != '\0')
        check_fail(n->k, "a batch cannot be proven: %s", settling.unprovable);
    for (; n->proven < settling.last_block.proven && n->proven < n->last; n->proven++) {
        double *seconds = &n->seconds[n->proven + 1u - n->first];
        *seconds = check_seconds() - *seconds;
    }
}

/* Returns what `testnet load` says. */
static json_t *load(struct network *n, uint64_t rate, uint64_t seconds)
{
    const struct check *k = n->k;
    struct check_words w = {.count = 0};
    struct check_child sender;
    check_words_tandem(&w, k, "testnet load --json");
    check_word(&w, "--dir=%s/net", k->folder);
    check_word(&w, "--tps=%" PRIu64, rate);
    check_word(&w, "--seconds=%" PRIu64, seconds);
    check_word(&w, "--accounts=%" PRIu64, rate < ACCOUNTS ? rate : ACCOUNTS);
    n->proven = n->last = newest_block(k, &n->l2);
    n->first = n->last + 1u;
    check_start(&sender, k, &w, "load");
    for (bool has_ended = false; !has_ended; look(n, true))
        has_ended = check_has_ended(&sender);
    check_finish(k, &sender, "the load");
    return json_loadf(sender.unread, 0, NULL);
}

static uint64_t proofs_of_card(const struct check *k)
{
    char path[NODE_PATH_BYTES];
    struct store_jobs *jobs;
    struct store_error error;
    check_path(path, k, "net/n0/data/jobs.db");
    if (store_jobs_open(&jobs, path, false, &error) != TD_OK)
        check_fail(k, "%s: %s", path, error.text);
    const uint64_t proofs = check_fleet(k, jobs);
    store_jobs_close(jobs);
    if (proofs == 0)
        check_fail(k, "no figures: the card made none of the proofs");
    return proofs;
}

static void demand_newest_version(struct network *n)
{
    uint64_t version = 0;
    if (node_l1_view(&n->l1, &n->chain, abi_chain_proven_version(&version)) != TD_OK ||
        version != EXEC_VERSION_MAX)
        check_fail(n->k, "the load was not proven in protocol version %u", EXEC_VERSION_MAX);
}

static void report(struct network *n, json_t *sent, uint64_t accepted_before)
{
    const struct check *k = n->k;
    const uint64_t accepted = proofs_accepted(n) - accepted_before, proofs = proofs_of_card(k);
    const size_t blocks = n->last + 1u - n->first;
    const double busy = check_busy_percent(&n->busy);
    json_int_t included;
    double rate;
    demand_newest_version(n);
    if (json_unpack(sent, "{sI sF}", "included", &included, "acceptedPerSecond", &rate) != 0 ||
        blocks == 0 || accepted == 0)
        check_fail(k, "L1 has accepted no proof of the load");
    const double lag = check_median(n->seconds, blocks), longest = n->seconds[blocks - 1u];
    check_say(k, "load        %.0f transfers a second, in blocks %" PRIu64 " to %" PRIu64, rate,
              n->first, n->last);
    check_say(k, "on L1       all %" PRId64 " transfers are proven; it accepted %" PRIu64 " proofs",
              (int64_t)included, accepted);
    check_say(k, "lag         %.1f s from a final block to its proof on L1; at most %.1f s", lag,
              longest);
    check_say(k, "proofs      %" PRIu64 " without a retry or fallback", proofs);
    if (busy >= 0)
        check_say(k, "card busy   %.0f %%", busy);
    check_record(k, json_pack("{sf sI sI sI sf sf so}", "perSecond", rate, "transfersProven",
                              included, "proofsAccepted", (json_int_t)accepted, "proofs",
                              (json_int_t)proofs, "lagSeconds", lag, "longestLagSeconds", longest,
                              "busyPercent", busy >= 0 ? json_real(busy) : json_null()));
}

void check_network(const struct check *k)
{
    const uint64_t rate = k->scale < 1 ? check_scaled(k, RATE) : RATE;
    const uint64_t seconds = check_scaled(k, LOAD_SECONDS);
    const double begun = check_seconds();
    struct network *n = calloc(1, sizeof *n);
    if (n == NULL)
        check_fail(k, "out of memory");
    n->k = k;
    start(n);
    check_say(k,
              "four validators and L1 are up after %.1f s; now %" PRIu64
              " transfers a second for %" PRIu64 " s",
              check_seconds() - begun, rate, seconds);
    const uint64_t accepted_before = proofs_accepted(n);
    check_busy_open(&n->busy, k->bus_id);
    json_t *sent = load(n, rate, seconds);
    while (n->proven < n->last)
        look(n, false);
    report(n, sent, accepted_before);
    free(n);
}
