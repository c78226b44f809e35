/* The relayer's options, its layers, and its loop. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/host/list.h"
#include "home/argument.h"
#include "home/notify.h"
#include "l1/calls/pinned.h"
#include "services/relayer/relayer_internal.h"

#define MAX_GAS_DEFAULT 2000000u
#define MAX_GAS_MIN 300000u
#define MAX_GAS_MAX (1u << 24)
#define MAX_FEE_DEFAULT "0.05ether"
/* Some 100 relays, with gas at 10 gwei on L1 and at 1 gwei on the chain. */
#define DAILY_BUDGET_DEFAULT "0.5ether"
/* Between rounds while deliveries are under way; otherwise a block of L1, within bounds. */
#define HURRY_NS 250000000L
#define PAUSE_MAX_S 12u
#define GATHER_MAX_S 86400u

#define FAIL(r, ...) node_cli_fail((r)->base.cli, (r)->base.err, __VA_ARGS__)

static const struct multichain_kind RELAYER = {.name = "relayer",
                                               .command = "relay",
                                               .role = L1_ROLE_RELAY,
                                               .starts = "the relayer starts",
                                               .waits = "the relayer waits",
                                               .continues = "the relayer continues",
                                               .waits_code = NODE_T_RELAYER_WAITS,
                                               .waits_hint =
                                                   "nothing is lost; it continues when that ends"};

/* ---- options */

static int read_tokens(struct relayer *r, const char *list)
{
    char word[2u * TD_ADDR_TEXT_BYTES];
    for (; td_list_next(word, sizeof word, &list, TD_LIST_WORDS); r->token_count++) {
        if (r->token_count == RELAYER_TOKENS_MAX)
            return FAIL(r, NODE_EXIT_USAGE, "--tokens: at most %u", RELAYER_TOKENS_MAX);
        const int code = strcmp(word, "ether") == 0
                             ? NODE_EXIT_OK
                             : node_cli_address(r->base.cli, r->base.err, "--tokens", word,
                                                &r->tokens[r->token_count]);
        if (code != NODE_EXIT_OK)
            return code;
    }
    /* An empty filter would stand for all tokens. */
    return list == NULL || r->token_count > 0 ? NODE_EXIT_OK
                                              : FAIL(r, NODE_EXIT_USAGE, "--tokens: none is named");
}

static int configure(struct relayer *r, const struct node_relayer_options *o)
{
    uint64_t gather_s = 0;
    if (o->gather != NULL &&
        !node_cli_duration(&gather_s, o->gather, NODE_CLI_SECOND_NS, 0, GATHER_MAX_S))
        return FAIL(r, NODE_EXIT_USAGE, "--gather: a duration of up to a day, such as 2h");
    if (gather_s != 0 && o->once)
        return FAIL(r, NODE_EXIT_USAGE, "--gather waits for more transfers, which --once does not");
    r->gather_ms = gather_s * 1000u;
    r->max_gas = MAX_GAS_DEFAULT;
    if (o->max_gas != NULL && !node_cli_number(&r->max_gas, o->max_gas, MAX_GAS_MIN, MAX_GAS_MAX))
        return FAIL(r, NODE_EXIT_USAGE, "--max-gas: %u to %u", MAX_GAS_MIN, MAX_GAS_MAX);
    int code = node_cli_amount(r->base.cli, r->base.err, "--max-fee",
                               o->max_fee != NULL ? o->max_fee : MAX_FEE_DEFAULT, &r->max_fee);
    r->base.remote_max_cost = td_wei_is_zero(&r->max_fee) ? 1 : l1_abi_u64(r->max_fee);
    if (code == NODE_EXIT_OK)
        code = node_cli_amount(r->base.cli, r->base.err, "--daily-budget",
                               o->daily_budget != NULL ? o->daily_budget : DAILY_BUDGET_DEFAULT,
                               &r->daily_budget);
    if (code == NODE_EXIT_OK && td_wei_is_zero(&r->daily_budget))
        return FAIL(r, NODE_EXIT_USAGE, "--daily-budget: with 0 it could send nothing");
    if (code == NODE_EXIT_OK)
        code = read_tokens(r, o->tokens);
    if (code == NODE_EXIT_OK)
        code = multichain_configure(&r->base, o->l1, o->sender, o->contract);
    const struct multichain_pages pages = {.ctx = r, .metrics = relayer_put_metrics};
    return code == NODE_EXIT_OK && o->listen != NULL
               ? multichain_ops_start(&r->ops, &r->base, o->listen, pages)
               : code;
}

/* ---- rounds.  Each function returns an exit code: what cannot pass by itself ends the process. */

static bool find_contracts(struct relayer *r)
{
    uint64_t l1_chain_id;
    if (l1_rpc_chain_id(r->base.l1.rpc, &l1_chain_id) != TD_OK)
        return layer_unreachable(&r->base.l1);
    r->contracts = (struct node_l1_contracts){
        .l2_bridge = r->base.l2_bridge,
        .advance = node_pinned_address(NODE_PINNED_ADVANCE, l1_chain_id, &r->base.bridge),
        .lockbox = node_pinned_address(NODE_PINNED_LOCKBOX, l1_chain_id, &r->base.bridge)};
    return true;
}

static int identify(struct relayer *r, struct relayer_chain *chain)
{
    const int code = multichain_identify(&r->base, &chain->at);
    if (chain->at.id != 0 && !find_contracts(r))
        chain->at.id = 0; /* the next round asks again */
    /* The scans have skipped transfers to this chain. */
    for (uint32_t i = 0; chain->at.id != 0 && i < r->base.count; i++)
        r->chains[i].scanning = false;
    return code;
}

static int poll_layer(struct relayer *r, struct layer *at, struct relayer_sending *sending)
{
    const int code = multichain_open(&r->base, at);
    if (at->txmgr.sender != NULL)
        relayer_poll(r, at, sending);
    return code;
}

/* A new era may drop deliveries, so the scans begin anew.  The node's era counts, since it shows
 * dropped blocks until it enters the new one.  L1's bounds it, since a new scan forgets how long
 * repeated requests have to wait. */
static void follow_era(struct relayer *r, struct relayer_chain *chain)
{
    struct abi_era latest;
    json_t *status;
    uint64_t era;
    if (!layer_ask(&chain->at, &status, "tandem_status", "[]"))
        return;
    const bool good = session_get_number(&era, status, "era");
    json_decref(status);
    if (good && era == chain->era)
        return;
    if (!good) {
        (void)layer_fail(&chain->at, "the answer to tandem_status makes no sense");
    } else if (era < chain->era) {
        chain->at.up = layer_fail(&chain->at, "its node has gone back to era %" PRIu64, era);
    } else if (!layer_read(&r->base.l1, &chain->at.contract, abi_chain_current_era(&latest))) {
        return;
    } else if (era > latest.number) {
        (void)layer_fail(&chain->at, "its node is in era %" PRIu64 ", which L1 has not begun", era);
    } else {
        chain->era = era;
        chain->barrier = UINT64_MAX; /* it consumes the requests of dropped blocks again */
        for (uint32_t i = 0; i < r->base.count; i++)
            r->chains[i].scanning = r->chains[i].scanning && &r->chains[i] == chain;
    }
}

static int poll_all(struct relayer *r)
{
    r->base.l1.error[0] = '\0';
    int code = poll_layer(r, &r->base.l1, &r->l1);
    for (uint32_t i = 0; i < r->base.count && code == NODE_EXIT_OK; i++) {
        struct relayer_chain *chain = &r->chains[i];
        chain->at.error[0] = '\0';
        if (chain->at.id == 0 && r->base.l1.up)
            code = identify(r, chain);
        if (code == NODE_EXIT_OK && chain->at.id != 0)
            code = poll_layer(r, &chain->at, &chain->sending);
        if (code == NODE_EXIT_OK && chain->at.id != 0)
            follow_era(r, chain);
    }
    return code;
}

/* *blocked: the first layer on which something stops work, or NULL. */
static int run_round(struct relayer *r, const struct layer **blocked)
{
    r->busy = r->hurry = false;
    const int code = poll_all(r);
    if (code != NODE_EXIT_OK)
        return code;
    for (uint32_t i = 0; i < r->base.count; i++)
        if (r->chains[i].at.id != 0)
            relayer_scan(r, &r->chains[i]);
    for (uint32_t i = 0; i < r->base.count; i++)
        relayer_deliver(r, i);
    relayer_work_on_l1(r);
    for (uint32_t i = 0; i <= r->base.count; i++) {
        struct layer *at = i < r->base.count ? &r->chains[i].at : &r->base.l1;
        (void)l1_pace_seen(&at->pace, layer_now_ms(), at->up ? &at->head : NULL);
    }
    *blocked = multichain_report(&r->base);
    multichain_ops_publish(r->ops);
    return NODE_EXIT_OK;
}

static void pause_round(const struct relayer *r)
{
    const struct l1_sender_state s = r->base.l1.txmgr.state;
    uint64_t seconds = 1;
    if (s.looked && s.head.number > s.final.number && s.head.time > s.final.time)
        seconds = (s.head.time - s.final.time) / (s.head.number - s.final.number);
    seconds = seconds < 1u ? 1u : seconds > PAUSE_MAX_S ? PAUSE_MAX_S : seconds;
    nanosleep(r->hurry ? &(struct timespec){.tv_nsec = HURRY_NS}
                       : &(struct timespec){.tv_sec = (time_t)seconds},
              NULL);
}

static int run(struct relayer *r, bool once)
{
    multichain_start(&r->base);
    while (!multichain_stopping()) {
        node_notify_alive();
        const struct layer *blocked;
        const int code = run_round(r, &blocked);
        if (code != NODE_EXIT_OK)
            return code;
        if (once && !r->busy && blocked != NULL)
            return FAIL(r, blocked->up ? NODE_EXIT_CHECK_FAILED : NODE_EXIT_UNAVAILABLE,
                        "%s: %s\nRun this again: it continues", blocked->name, blocked->error);
        if (once && !r->busy)
            break;
        pause_round(r);
    }
    node_notify_stopping();
    return NODE_EXIT_OK;
}

int node_relayer_run(const struct node_relayer_options *options, const struct node_cli *cli,
                     FILE *err)
{
    struct relayer *r = calloc(1, sizeof *r);
    if (r == NULL)
        return node_cli_fail(cli, err, NODE_EXIT_INTERNAL, "out of memory");
    multichain_init(&r->base, &RELAYER, cli, err);
    for (uint32_t i = 0; i < r->base.count; i++) {
        r->base.chains[i] = &r->chains[i].at;
        r->chains[i].barrier = UINT64_MAX;
    }
    int code = configure(r, options);
    if (code == NODE_EXIT_OK)
        code = run(r, options->once);
    multichain_ops_stop(r->ops);
    multichain_reset(&r->base);
    free(r);
    return code;
}
