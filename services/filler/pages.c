/* The filler's /offers and /metrics. */
#include <inttypes.h>

#include "services/filler/filler_internal.h"

static struct td_wei available_of(const struct filler *f, uint32_t offer)
{
    return filler_offer_stop(f, &f->offers.list[offer].terms) == FILLER_RUNS
               ? f->routes[offer].room.available
               : td_wei_of_u64(0);
}

void filler_put_offers(FILE *out, const void *ctx)
{
    const struct filler *f = ctx;
    json_t *page = json_object(), *list = json_array();
    session_put_address(page, "filler", &f->base.account);
    for (uint32_t i = 0; i < f->offers.count; i++) {
        if (!atomic_load(&f->routes[i].ready))
            continue;
        const struct filler_offer *terms = &f->offers.list[i].terms;
        const struct td_wei available = available_of(f, i);
        const struct filler_worker *to = filler_worker_of(f, terms->destination);
        const struct td_wei flat_fee =
            to != NULL ? filler_quoted_fee(terms, &to->report.prices) : terms->flat_fee;
        json_t *offer = json_object();
        session_put_number(offer, "source", terms->source);
        session_put_number(offer, "destination", terms->destination);
        if (td_addr_is_zero(&terms->token))
            (void)json_object_set_new(offer, "token", json_null());
        else
            session_put_address(offer, "token", &terms->token);
        session_put_amount(offer, "flatFee", &flat_fee);
        session_put_number(offer, "ratePpm", terms->rate_ppm);
        session_put_amount(offer, "limit", &terms->limit);
        session_put_amount(offer, "available", &available);
        (void)json_array_append_new(list, offer);
    }
    (void)json_object_set_new(page, "offers", list);
    (void)json_dumpf(page, out, JSON_COMPACT);
    fputc('\n', out);
    json_decref(page);
}

/* ---- metrics */

enum offer_metric { LIMIT, UNREPAID, AVAILABLE, STOPPED, OFFER_METRICS };
enum layer_metric { FILLS, AGE, BALANCE, CHARGE, FAILURES, TRANSACTIONS, LAYER_METRICS };

struct family {
    const char *name, *type, *help;
};

static const struct family OFFER_FAMILIES[OFFER_METRICS] = {
    {"limit", "gauge", "An offer's limit, in its token's smallest unit."},
    {"unrepaid", "gauge", "The amounts of an offer's unrepaid fills, in that unit."},
    {"available", "gauge", "The largest amount that an offer would fill now, in that unit."},
    {"stopped", "gauge", "1, with the reason, while an offer is stopped."}};

static const struct family LAYER_FAMILIES[LAYER_METRICS] = {
    {"unrepaid_fills", "gauge", "Unrepaid fills on a layer."},
    {"oldest_unrepaid_seconds", "gauge", "The age of the oldest of them, or 0."},
    {"balance_wei", "gauge", "The account's ether at a destination, as last seen."},
    {"failure_budget_used_ratio", "gauge", "What the last day's failed fills used of the budget."},
    {"failures_total", "counter", "Fills that reverted in a block."},
    {"transactions_total", "counter", "Transactions that this process has sent."}};

static void put_offer(FILE *out, const struct filler *f, uint32_t index, enum offer_metric metric)
{
    const struct filler_offer *terms = &f->offers.list[index].terms;
    const enum filler_stop stop = filler_offer_stop(f, terms);
    const struct td_wei values[OFFER_METRICS] = {terms->limit, f->routes[index].room.unrepaid,
                                                 available_of(f, index),
                                                 td_wei_of_u64(stop != FILLER_RUNS)};
    char token[TD_ADDR_TEXT_BYTES] = "ether", value[TD_WEI_TEXT_BYTES];
    if (!td_addr_is_zero(&terms->token))
        td_addr_print(token, &terms->token);
    td_wei_print(value, &values[metric]);
    fprintf(out, "tandem_filler_%s{source=\"%" PRIu64 "\",destination=\"%" PRIu64 "\",token=\"%s\"",
            OFFER_FAMILIES[metric].name, terms->source, terms->destination, token);
    if (metric == STOPPED)
        fprintf(out, ",reason=\"%s\"", FILLER_STOP_WORDS[stop].label);
    fprintf(out, "} %s\n", value);
}

static void put_layer(FILE *out, const struct filler *f, const char *layer,
                      const struct filler_report *r, enum layer_metric metric)
{
    char head[128], wei[TD_WEI_TEXT_BYTES];
    const uint64_t now_s = filler_wall_s();
    snprintf(head, sizeof head, "tandem_filler_%s{layer=\"%s\"", LAYER_FAMILIES[metric].name,
             layer);
    td_wei_print(wei, &r->ether);
    if (metric == FILLS)
        fprintf(out, "%s} %" PRIu32 "\n", head, r->unrepaid);
    else if (metric == AGE)
        fprintf(out, "%s} %" PRIu64 "\n", head, now_s > r->oldest_s ? now_s - r->oldest_s : 0);
    else if (metric == BALANCE && r->has_balance)
        fprintf(out, "%s} %s\n", head, wei);
    else if (metric == FAILURES)
        fprintf(out, "%s} %" PRIu64 "\n", head, r->failures);
    for (size_t i = 0; metric == CHARGE && i < 2; i++)
        fprintf(out, "%s,recipient=\"%s\"} %g\n", head, i == 0 ? "account" : "contract",
                (double)r->failure_gwei[i] / (double)f->budget_gwei);
    for (size_t i = 0; metric == TRANSACTIONS && i < FILLER_ACTS; i++)
        fprintf(out, "%s,kind=\"%s\"} %" PRIu64 "\n", head, FILLER_ACT_NAMES[i], r->acts[i]);
}

void filler_put_metrics(FILE *out, const void *ctx)
{
    const struct filler *f = ctx;
    const struct multichain *m = &f->base;
    multichain_put_blocked(out, m);
    multichain_put_family(out, m, "orders_total", "counter", "Orders that it has judged.");
    for (size_t i = 0; i < FILLER_VERDICTS; i++)
        fprintf(out, "tandem_filler_orders_total{verdict=\"%s\"} %" PRIu64 "\n",
                FILLER_VERDICT_WORDS[i].label, (uint64_t)atomic_load(&f->verdicts[i]));
    for (enum offer_metric k = LIMIT; k < OFFER_METRICS; k++) {
        const struct family *family = &OFFER_FAMILIES[k];
        multichain_put_family(out, m, family->name, family->type, family->help);
        for (uint32_t i = 0; i < f->offers.count; i++)
            if (atomic_load(&f->routes[i].ready))
                put_offer(out, f, i, k);
    }
    for (enum layer_metric k = FILLS; k < LAYER_METRICS; k++) {
        const struct family *family = &LAYER_FAMILIES[k];
        multichain_put_family(out, m, family->name, family->type, family->help);
        for (uint32_t i = 0; i <= m->count; i++) {
            const struct filler_worker *w = i == 0 ? &f->l1 : &f->chains[i - 1u];
            if (w->report.made_ms != 0)
                put_layer(out, f, i == 0 ? m->l1.name : w->probe.name, &w->report, k);
        }
    }
}
