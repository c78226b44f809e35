/* The relayer's /metrics. */
#include <inttypes.h>

#include "services/relayer/relayer_internal.h"

static const struct layer *layer_of(const struct relayer *r, uint32_t index)
{
    return index == 0 ? &r->base.l1 : &r->chains[index - 1u].at;
}

static const char *const STAGES[] = {"relaying", "delivering", "failing"};

static size_t stage_of(const struct relayer_item *item)
{
    return item->stage != RELAYER_ARRIVED ? 0 : item->sent || item->tries == 0 ? 1 : 2;
}

static void put_chains(FILE *f, const struct relayer *r)
{
    multichain_put_family(f, &r->base, "transfers", "gauge",
                          "Settled transfers from a chain that are not finished.");
    for (uint32_t i = 0; i < r->base.count; i++) {
        const struct relayer_chain *chain = &r->chains[i];
        uint32_t counts[3] = {0};
        for (uint32_t k = 0; k < chain->count; k++)
            if (chain->items[k].stage != RELAYER_FINISHED)
                counts[stage_of(&chain->items[k])]++;
        for (uint32_t k = 0; k < 3; k++)
            fprintf(f, "tandem_relayer_transfers{layer=\"%s\",stage=\"%s\"} %" PRIu32 "\n",
                    chain->at.name, STAGES[k], counts[k]);
    }
    multichain_put_family(f, &r->base, "destinations", "gauge",
                          "Chains of this relayer to which a chain can send.");
    for (uint32_t i = 0; i < r->base.count; i++)
        fprintf(f, "tandem_relayer_destinations{layer=\"%s\"} %d\n", r->chains[i].at.name,
                __builtin_popcount(r->chains[i].announced));
}

void relayer_put_metrics(FILE *f, const void *ctx)
{
    const struct relayer *r = ctx;
    multichain_put_family(f, &r->base, "transactions_total", "counter",
                          "Transactions that this process has sent.");
    for (size_t i = 0; i < RELAYER_ACTS; i++)
        fprintf(f, "tandem_relayer_transactions_total{kind=\"%s\"} %" PRIu64 "\n",
                RELAYER_ACT_NAMES[i], r->acts[i]);
    multichain_put_family(f, &r->base, "failures_total", "counter",
                          "Deliveries that would have failed.");
    fprintf(f, "tandem_relayer_failures_total %" PRIu64 "\n", r->failures);
    multichain_put_blocked(f, &r->base);
    multichain_put_family(f, &r->base, "balance_wei", "gauge",
                          "The account's ether, as last seen.");
    for (uint32_t i = 0; i <= r->base.count; i++) {
        struct l1_sender_state state = {.has_balance = false};
        char wei[TD_WEI_TEXT_BYTES];
        if (layer_of(r, i)->txmgr.sender != NULL)
            l1_sender_state(layer_of(r, i)->txmgr.sender, &state);
        td_wei_print(wei, &state.balance);
        if (state.has_balance)
            fprintf(f, "tandem_relayer_balance_wei{layer=\"%s\"} %s\n", layer_of(r, i)->name, wei);
    }
    put_chains(f, r);
}
