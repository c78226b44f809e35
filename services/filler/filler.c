/* The filler's options, its start, and the loop of L1's thread. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <event2/event.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "common/fault/fault.h"
#include "common/http/client.h"
#include "home/argument.h"
#include "home/home.h"
#include "home/notify.h"
#include "services/filler/filler_internal.h"

#define BUDGET_DEFAULT "0.02ether"
#define BUDGET_MIN_GWEI 1000u
#define BUDGET_MAX_GWEI UINT64_C(1000000000000)
#define GWEI 1000000000u
/* Between two versions of the pages, and the longest that a signal waits. */
#define TICK_MS 1000u
#define DECIMALS_DEFAULT 18u /* as TokenMetadata.sol */

#define FAIL(f, ...) node_cli_fail((f)->base.cli, (f)->base.err, __VA_ARGS__)

static const struct multichain_kind FILLER = {
    .name = "filler",
    .command = "fill",
    .role = L1_ROLE_FILL,
    .starts = "the filler starts",
    .waits = "the filler waits",
    .continues = "the filler continues",
    .waits_code = NODE_T_FILLER_WAITS,
    .waits_hint = "orders that it leaves arrive at the standard time"};

/* ---- options */

static int read_budget(struct filler *f, const char *text)
{
    struct td_wei budget;
    const int code = node_cli_amount(f->base.cli, f->base.err, "--failure-budget",
                                     text != NULL ? text : BUDGET_DEFAULT, &budget);
    if (code != NODE_EXIT_OK)
        return code;
    (void)td_wei_div_u32(&budget, GWEI);
    const uint64_t gwei = l1_abi_u64(budget);
    f->budget_gwei = gwei / 2u;
    return gwei >= BUDGET_MIN_GWEI && gwei <= BUDGET_MAX_GWEI
               ? NODE_EXIT_OK
               : FAIL(f, NODE_EXIT_USAGE, "--failure-budget: 0.000001ether to 1000ether");
}

/* Whole ids, since a proposer can find another operation whose id begins in the same way. */
static int read_accepted(struct filler *f, const char *text)
{
    for (size_t len; text != NULL && *text != '\0'; text += len + strspn(text + len, ", ")) {
        len = strcspn(text, ", ");
        if (len == strlen("pruned") && strncmp(text, "pruned", len) == 0)
            f->accepts_pruned = true;
        else if (f->accepted_count == FILLER_ACCEPTED_MAX ||
                 !filler_id_parse(&f->accepted[f->accepted_count++], text, len))
            return FAIL(
                f, NODE_EXIT_USAGE,
                "--accept-operations: up to %u whole ids from `tandem gov list`, with commas",
                FILLER_ACCEPTED_MAX);
    }
    return NODE_EXIT_OK;
}

/* Another account's fills would look like somebody else's, and be forgotten. */
static int check_account(void *filler, const struct filler_fill *fill,
                         const struct td_addr *account)
{
    const struct filler *f = filler;
    char text[TD_ADDR_TEXT_BYTES];
    (void)fill;
    if (td_addr_eq(account, &f->base.account))
        return NODE_EXIT_OK;
    td_addr_print(text, account);
    return FAIL(f, NODE_EXIT_CONFIG,
                "%s has unrepaid fills of %s\nName that account with --sender, or use another home",
                f->store.folder, text);
}

/* As for a node, the genesis in the home must be one for development. */
static int enable_faults(struct filler *f)
{
    struct node_genesis *genesis = malloc(sizeof *genesis);
    TD_ASSERT(genesis != NULL);
    int code = node_home_genesis(f->base.cli, f->base.err, genesis);
    if (code == NODE_EXIT_OK) {
        if (!genesis->development)
            code =
                FAIL(f, NODE_EXIT_CONFIG, "fault.enabled: this chain is not one for development");
        node_genesis_free(genesis);
    }
    free(genesis);
    if (code != NODE_EXIT_OK)
        return code;
    f->fault_base = event_base_new();
    TD_ASSERT(f->fault_base != NULL);
    f->fault = node_fault_new(f->fault_base, f->base.cli->home);
    return f->fault != NULL
               ? NODE_EXIT_OK
               : FAIL(f, NODE_EXIT_IO, "%s/fault: %s", f->base.cli->home, strerror(errno));
}

static void warn_of_doubts(struct filler *f)
{
    char doubt[FILLER_DOUBT_BYTES];
    for (uint32_t i = 0; i < f->offers.count; i++) {
        if (!filler_offer_doubt(doubt, &f->offers, i))
            continue;
        const struct td_log_field fields[] = {TD_LOG_STR("reason", doubt)};
        td_log_put(&f->base.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                        .mod = "fill",
                                                        .msg = "an offer has an implausible number",
                                                        .code = NODE_T_OFFER_IMPLAUSIBLE,
                                                        .fields = fields,
                                                        .field_count = 1});
    }
}

static int configure(struct filler *f, const struct node_filler_options *o)
{
    const struct node_cli *cli = f->base.cli;
    const struct multichain_pages pages = {
        .ctx = f, .metrics = filler_put_metrics, .json_path = "/offers", .json = filler_put_offers};
    int code = read_budget(f, o->failure_budget);
    if (code == NODE_EXIT_OK)
        code = read_accepted(f, o->accept_operations);
    if (code == NODE_EXIT_OK)
        code = multichain_configure(&f->base, o->l1, o->sender, o->contract);
    for (uint32_t i = 0; code == NODE_EXIT_OK && !o->trust_nodes && i < f->base.count; i++)
        if (!node_http_is_loopback(cli->words[i]))
            code = FAIL(f, NODE_EXIT_USAGE,
                        "a remote node could invent orders, which nobody would repay\nUse nodes on "
                        "loopback, or add --trust-nodes if all are your own");
    if (code == NODE_EXIT_OK)
        code = filler_offers_load(&f->offers, cli, f->base.err, o->offers);
    if (code == NODE_EXIT_OK)
        warn_of_doubts(f);
    for (uint32_t i = 0; code == NODE_EXIT_OK && i < f->base.count; i++)
        code = multichain_connect(&f->base, &f->chains[i].own, i);
    if (code == NODE_EXIT_OK)
        code = filler_store_lock(&f->store, cli, f->base.err);
    if (code == NODE_EXIT_OK)
        code = filler_store_each(&f->store, cli, f->base.err, check_account, f);
    if (code == NODE_EXIT_OK && node_config_boolean(&cli->config, NODE_OPT_FAULT_ENABLED))
        code = enable_faults(f);
    return code == NODE_EXIT_OK && o->listen != NULL
               ? multichain_ops_start(&f->ops, &f->base, o->listen, pages)
               : code;
}

/* ---- offers */

/* For each source of this token, the sum of its limits.  A source that drops blocks takes that. */
static void log_risk(const struct filler *f, const struct td_addr *token, uint32_t decimals,
                     const char *symbol)
{
    char amount[NODE_TOKEN_AMOUNT_TEXT_BYTES], address[TD_ADDR_TEXT_BYTES] = "ether";
    const struct filler_offer_entry *list = f->offers.list, *end = list + f->offers.count;
    for (const struct filler_offer_entry *first = list; first < end; first++) {
        struct td_wei sum = {{0}};
        bool is_first = td_addr_eq(&first->terms.token, token);
        for (const struct filler_offer_entry *e = list; e < end; e++) {
            if (e->terms.source != first->terms.source || !td_addr_eq(&e->terms.token, token))
                continue;
            is_first = is_first && e >= first;
            if (td_wei_add(&sum, &sum, &e->terms.limit) != TD_OK)
                memset(&sum, 0xff, sizeof sum);
        }
        if (!is_first)
            continue;
        if (td_addr_is_zero(token)) {
            node_amount_print(amount, &sum);
        } else {
            node_token_amount_print(amount, &sum, decimals, symbol);
            td_addr_print(address, token);
        }
        TD_LOG(&f->base.log, TD_LOG_INFO, "fill",
               "the filler can lose this if a source drops blocks",
               TD_LOG_U64("source", first->terms.source), TD_LOG_STR("token", address),
               TD_LOG_STR("amount", amount));
    }
}

/* Completes all offers of a token, once L1 has it. */
static int scale_token(struct filler *f, const struct td_addr *token)
{
    struct layer *l1 = &f->base.l1;
    char text[TD_ADDR_TEXT_BYTES], symbol[NODE_TOKEN_SYMBOL_BYTES];
    struct td_hash word;
    struct td_bytes name;
    size_t code_bytes;
    uint8_t decimals;
    bool has_decimals, has_name, has_word = false;
    td_addr_print(text, token);
    if (!filler_read_code(l1, token, &word, &code_bytes) ||
        (code_bytes == 0 && !layer_fail(l1, "it has no token at %s, which an offer names", text)) ||
        !layer_try_read(l1, token, abi_erc20_decimals(&decimals), &has_decimals) ||
        !layer_try_read(l1, token, abi_erc20_symbol(&name, L1_ABI_ROOM(word.b)), &has_name) ||
        (!has_name && !layer_try_read(l1, token, abi_early_token_symbol(&word), &has_word)))
        return NODE_EXIT_OK;
    node_token_symbol(symbol, has_name ? name : td_bytes_of(word.b, has_word ? sizeof word.b : 0));
    decimals = has_decimals ? decimals : DECIMALS_DEFAULT;
    for (uint32_t i = 0; i < f->offers.count; i++) {
        if (!td_addr_eq(&f->offers.list[i].terms.token, token))
            continue;
        const int code =
            filler_offer_scale(&f->offers, f->base.cli, f->base.err, i, decimals, symbol);
        if (code != NODE_EXIT_OK)
            return code;
        atomic_store(&f->routes[i].ready, true);
    }
    log_risk(f, token, decimals, symbol);
    return NODE_EXIT_OK;
}

static int complete_offers(struct filler *f)
{
    int code = NODE_EXIT_OK;
    for (uint32_t i = 0; i < f->offers.count && code == NODE_EXIT_OK; i++) {
        const struct td_addr *token = &f->offers.list[i].terms.token;
        if (td_addr_is_zero(token))
            atomic_store(&f->routes[i].ready, true);
        else if (!atomic_load(&f->routes[i].ready))
            code = scale_token(f, token);
    }
    return code;
}

/* ---- layers */

static int check_fill_chains(void *filler, const struct filler_fill *fill,
                             const struct td_addr *account)
{
    const struct filler *f = filler;
    const struct abi_order *order = &fill->order;
    /* A withdrawal's proof comes from its source.  A transfer is repaid without the filler. */
    const uint64_t id = order->destination == f->l1.id ? order->source : order->destination;
    (void)account;
    return filler_worker_of(f, id) != NULL
               ? NODE_EXIT_OK
               : FAIL(f, NODE_EXIT_CONFIG,
                      "an unrepaid fill needs chain %" PRIu64 ", which no URL serves\nName a node "
                      "of that chain until `tandem fill list` shows none of its fills",
                      id);
}

/* For the moment at which all chains are known. */
static int check_chains(struct filler *f)
{
    for (const struct filler_offer_entry *e = f->offers.list; e < f->offers.list + f->offers.count;
         e++) {
        const struct filler_worker *source = filler_worker_of(f, e->terms.source);
        const bool has_source = source != NULL && source != &f->l1;
        if (!has_source || filler_worker_of(f, e->terms.destination) == NULL)
            return FAIL(f, NODE_EXIT_CONFIG,
                        "%s:%" PRIu32 ": no URL serves chain %" PRIu64
                        "\nName a node of that chain, or remove the offer",
                        f->offers.path, e->line,
                        has_source ? e->terms.destination : e->terms.source);
    }
    return filler_store_each(&f->store, f->base.cli, f->base.err, check_fill_chains, f);
}

static void set_id(struct filler_worker *w, uint64_t id)
{
    pthread_mutex_lock(&w->f->lock);
    w->id = id;
    pthread_mutex_unlock(&w->f->lock);
}

static int identify_l1(struct filler *f)
{
    if (l1_rpc_chain_id(f->base.l1.rpc, &f->network.l1_id) != TD_OK) {
        (void)layer_unreachable(&f->base.l1);
        return NODE_EXIT_OK;
    }
    set_id(&f->l1, f->network.l1_id);
    return filler_offers_set_l1(&f->offers, f->base.cli, f->base.err, f->network.l1_id);
}

static int identify_chains(struct filler *f)
{
    bool news = false, all = true;
    for (struct filler_worker *w = f->chains; w < f->chains + f->base.count; w++) {
        if (w->id != 0)
            continue;
        w->probe.error[0] = '\0';
        const int code = multichain_identify(&f->base, &w->probe);
        if (code != NODE_EXIT_OK)
            return code;
        if (w->probe.id == f->network.l1_id)
            return FAIL(
                f, NODE_EXIT_CONFIG,
                "%s has L1's chain id, so Advance cannot tell the two apart\nLeave out its URL",
                w->probe.name);
        memcpy(w->watch_error, w->probe.error, sizeof w->watch_error);
        memcpy(w->own.name, w->probe.name, sizeof w->own.name);
        w->own.id = w->probe.id;
        set_id(w, w->probe.id);
        news = news || w->id != 0;
        all = all && w->id != 0;
    }
    if (news && td_addr_is_zero(&f->network.advance)) {
        f->network.l2_bridge = f->base.l2_bridge;
        f->network.advance =
            node_pinned_address(NODE_PINNED_ADVANCE, f->network.l1_id, &f->base.bridge);
    }
    return news && all ? check_chains(f) : NODE_EXIT_OK;
}

/* ---- L1's thread */

static int run_round(struct filler *f)
{
    int code = filler_poll(&f->l1);
    if (code == NODE_EXIT_OK && f->base.l1.up && f->l1.id == 0)
        code = identify_l1(f);
    if (code == NODE_EXIT_OK && f->base.l1.up)
        code = identify_chains(f);
    if (code == NODE_EXIT_OK && f->base.l1.up)
        code = complete_offers(f);
    if (code != NODE_EXIT_OK || td_addr_is_zero(&f->network.advance))
        return code;
    for (struct filler_worker *w = f->chains; w < f->chains + f->base.count; w++)
        if (w->id != 0 && f->l1.equipped)
            filler_watch(f, w);
    code = filler_work(&f->l1);
    (void)layer_fail(&f->base.l1, "%s", f->l1.draft.error);
    /* A chain's thread compares its Advance with L1's. */
    for (struct filler_worker *w = f->chains; w < f->chains + f->base.count; w++) {
        if (w->id == 0 || w->started || !f->l1.equipped)
            continue;
        filler_watch(f, w);
        const bool started = pthread_create(&w->thread, NULL, filler_run_chain, w) == 0;
        TD_ASSERT(started);
        w->started = true;
    }
    return code;
}

/* Each chain's `probe` gets the first thing that is wrong with it, for the log and the pages. */
static void report(struct filler *f)
{
    const uint64_t now_ms = layer_now_ms();
    pthread_mutex_lock(&f->lock);
    for (struct filler_worker *w = f->chains; w < f->chains + f->base.count; w++) {
        memcpy(w->probe.error, w->watch_error, sizeof w->probe.error);
        if (!w->started || w->report.made_ms == 0)
            continue;
        const enum filler_stop stop = filler_stop_of(&w->standing, now_ms);
        const bool hangs = now_ms > w->report.made_ms + FILLER_FRESH_MS;
        if (stop == FILLER_OPERATION) {
            char id[TD_HASH_TEXT_BYTES];
            td_hash_print(id, &w->standing.operation);
            (void)layer_fail(&w->probe,
                             "%s; read it in `tandem gov list`, and if it drops no blocks, add "
                             "--accept-operations %s",
                             FILLER_STOP_WORDS[stop].text, id);
        }
        (void)layer_fail(&w->probe, "%s",
                         stop != FILLER_RUNS ? FILLER_STOP_WORDS[stop].text
                         : hangs             ? FILLER_STOP_WORDS[FILLER_UNREACHABLE].text
                                             : w->report.error);
    }
    (void)multichain_report(&f->base);
    /* This is not worth a line of the log, but the filler is not healthy yet. */
    for (struct filler_worker *w = f->chains; w < f->chains + f->base.count; w++)
        if (w->report.made_ms == 0)
            (void)layer_fail(&w->probe, "not checked yet");
    multichain_ops_publish(f->ops);
    pthread_mutex_unlock(&f->lock);
}

static bool has_orders(struct filler_worker *w)
{
    pthread_mutex_lock(&w->f->lock);
    const bool has = w->queued > 0;
    pthread_mutex_unlock(&w->f->lock);
    return has;
}

static int run(struct filler *f)
{
    int code = NODE_EXIT_OK;
    multichain_start(&f->base);
    if (f->offers.count == 0)
        node_cli_warn(f->base.cli, f->base.err, "%s has no offers, so the filler only collects",
                      f->offers.path);
    log_risk(f, &(struct td_addr){{0}}, 0, "");
    while (code == NODE_EXIT_OK && !multichain_stopping()) {
        node_notify_alive();
        if (l1_pace_due(&f->base.l1.pace, layer_now_ms()) || has_orders(&f->l1))
            code = run_round(f);
        if (code != NODE_EXIT_OK)
            return code;
        report(f);
        filler_pause(&f->l1, TICK_MS);
        code = atomic_load(&f->failure);
    }
    node_notify_stopping();
    return code;
}

static void init_worker(struct filler *f, struct filler_worker *w, struct layer *at)
{
    pthread_condattr_t monotonic;
    w->f = f;
    w->at = at;
    const bool initialized = pthread_condattr_init(&monotonic) == 0 &&
                             pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC) == 0 &&
                             pthread_cond_init(&w->wake, &monotonic) == 0;
    TD_ASSERT(initialized);
    pthread_condattr_destroy(&monotonic);
}

static void end_threads(struct filler *f)
{
    atomic_store(&f->ending, true);
    pthread_mutex_lock(&f->lock);
    for (struct filler_worker *w = f->chains; w < f->chains + f->base.count; w++)
        if (w->started) {
            l1_rpc_stop(w->own.rpc);
            filler_wake(w);
        }
    pthread_mutex_unlock(&f->lock);
    for (struct filler_worker *w = f->chains; w < f->chains + f->base.count; w++)
        if (w->started)
            pthread_join(w->thread, NULL);
}

int node_filler_run(const struct node_filler_options *options, const struct node_cli *cli,
                    FILE *err)
{
    /* Most of it is room for fills, whose pages stay untouched until they are needed. */
    struct filler *f = calloc(1, sizeof *f);
    if (f == NULL)
        return node_cli_fail(cli, err, NODE_EXIT_INTERNAL, "out of memory");
    multichain_init(&f->base, &FILLER, cli, err);
    filler_store_init(&f->store, cli);
    const bool initialized = pthread_mutex_init(&f->lock, NULL) == 0;
    TD_ASSERT(initialized);
    init_worker(f, &f->l1, &f->base.l1);
    for (uint32_t i = 0; i < f->base.count; i++) {
        init_worker(f, &f->chains[i], &f->chains[i].own);
        f->base.chains[i] = &f->chains[i].probe;
    }
    int code = configure(f, options);
    if (code == NODE_EXIT_OK)
        code = run(f);
    end_threads(f);
    multichain_ops_stop(f->ops);
    for (uint32_t i = 0; i < f->base.count; i++) {
        layer_close(&f->chains[i].own);
        pthread_cond_destroy(&f->chains[i].wake);
    }
    multichain_reset(&f->base);
    filler_store_reset(&f->store);
    node_fault_free(f->fault);
    if (f->fault_base != NULL)
        event_base_free(f->fault_base);
    pthread_cond_destroy(&f->l1.wake);
    pthread_mutex_destroy(&f->lock);
    free(f);
    return code;
}
