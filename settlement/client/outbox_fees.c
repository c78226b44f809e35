#include "settlement/client/outbox_fees_internal.h"

/* The least first offer for blob gas.  Its price moves by orders of magnitude from a few wei, and a
 * replacement has to double the other fees too. */
#define BLOB_FEE_LEAST UINT64_C(1000000000)

uint64_t l1_gas_limit(uint64_t estimate)
{
    return plus(estimate, estimate / 12);
}

uint64_t outbox_limit_for(const struct l1_outbox *o, uint64_t estimate)
{
    const uint64_t gas = l1_gas_limit(estimate);
    return o->limits.gas != 0 && gas >= o->limits.gas ? estimate : gas;
}

uint64_t outbox_capped_fee(const struct l1_outbox *o, uint64_t gas)
{
    const uint64_t own = o->config.max_cost, learned = o->limits.fee_wei;
    const uint64_t most = own == 0 || learned == 0 ? most_of(own, learned) : least_of(own, learned);
    return most == 0 ? UINT64_MAX : most_of(most / gas, 1);
}

enum l1_verdict l1_outbox_admits(const struct l1_outbox *o, uint64_t estimate, uint64_t bytes)
{
    if (o->limits.bytes != 0 && bytes >= o->limits.bytes)
        return L1_TX_OVERSIZED;
    if (o->limits.gas != 0 && estimate >= o->limits.gas)
        return L1_TX_GAS_HIGH;
    return outbox_capped_fee(o, outbox_limit_for(o, estimate)) < plus(o->look.base_fee, o->look.tip)
               ? L1_TX_FEE_CAP
               : L1_TX_ACCEPTED;
}

uint64_t outbox_replacement(uint64_t fee, bool blobs)
{
    return plus(fee, blobs ? most_of(fee, 1) : fee / 10 + 1);
}

uint64_t l1_next_base_fee_max(uint64_t base_fee)
{
    return plus(base_fee, base_fee / 8 + (base_fee > 0));
}

uint64_t l1_blob_fee_offer(uint64_t blob_fee)
{
    return most_of(times(blob_fee, 2), BLOB_FEE_LEAST);
}

/* What a wallet would offer: twice the next block's base fee outlives five full blocks. */
static struct l1_fees market_fees(const struct l1_outbox *o, bool blobs)
{
    const struct l1_outbox_look *l = &o->look;
    return (struct l1_fees){.cap = plus(plus(l->base_fee, l->base_fee), most_of(l->tip, 1)),
                            .tip = most_of(l->tip, 1),
                            .blob = blobs ? l1_blob_fee_offer(l->blob_fee) : 0};
}

/* Half of what is allowed stays for replacements: with the first variant at the limit, a pool would
 * take no second one, however cheap gas became and however small the missing tip. */
struct l1_fees l1_outbox_first_fees(const struct l1_outbox *o, bool blobs, uint64_t gas)
{
    struct l1_fees f = market_fees(o, blobs);
    uint64_t most = most_of(o->config.max_fee / 2, 1);
    f.cap = least_of(least_of(f.cap, most), outbox_capped_fee(o, gas));
    f.tip = least_of(f.tip, f.cap);
    f.blob = least_of(f.blob, most);
    return f;
}

bool outbox_pays(const struct l1_outbox *o, const struct l1_slot *s)
{
    const struct l1_outbox_look *l = &o->look;
    return s->fees.cap >= plus(l->base_fee, l->tip) && s->fees.tip >= l->tip &&
           (!s->blobs || s->fees.blob >= l->blob_fee);
}

bool l1_outbox_too_dear(const struct l1_outbox *o)
{
    return plus(o->look.base_fee, o->look.tip) > most_of(o->config.max_fee / 2, 1);
}

bool l1_outbox_blobs_too_dear(const struct l1_outbox *o)
{
    return o->look.blob_fee - o->look.blob_spread > most_of(o->config.max_fee / 2, 1);
}

struct l1_fees outbox_highest_fees(struct l1_fees a, struct l1_fees b)
{
    return (struct l1_fees){most_of(a.cap, b.cap), most_of(a.tip, b.tip), most_of(a.blob, b.blob)};
}

bool outbox_precedes_plain(const struct l1_outbox *o, const struct l1_slot *s)
{
    for (uint32_t i = 0; i < o->slot_count; i++)
        if (o->slots[i].nonce > s->nonce && !o->slots[i].blobs)
            return true;
    return false;
}

bool outbox_holds_up_plain(const struct l1_outbox *o, const struct l1_slot *s)
{
    bool waits = (s->offered.blob != 0 && !o->config.blobs_only) || outbox_precedes_plain(o, s);
    for (uint32_t i = 0; i < o->intent_count; i++)
        waits = waits || (!o->intents[i].has_nonce && !o->intents[i].what.blobs);
    return waits && !l1_outbox_too_dear(o);
}

uint64_t outbox_cancel_fee_max(const struct l1_outbox *o, const struct l1_slot *s)
{
    return times(o->config.max_fee,
                 outbox_holds_up_plain(o, s) ? most_of(o->config.cancel_factor, 1) : 1);
}

uint64_t outbox_agreed_blob_fee(const struct l1_outbox *o)
{
    return o->look.blob_fee - o->look.blob_spread;
}

bool outbox_raise_fees(const struct l1_outbox *o, struct l1_slot *s)
{
    struct l1_fees now = s->fees, want = market_fees(o, s->blobs);
    if (s->verdict == L1_TX_UNDERPRICED &&
        outbox_pays(o, s)) /* the pool wants a higher tip than blocks */
        want.tip = plus(now.tip, now.tip);
    const bool empty_blob = s->cancels && s->blobs;
    if (empty_blob)
        want.blob = l1_blob_fee_offer(outbox_agreed_blob_fee(o));
    uint64_t most = least_of(empty_blob ? outbox_cancel_fee_max(o, s) : o->config.max_fee,
                             outbox_capped_fee(o, s->gas)),
             cap = outbox_replacement(now.cap, s->blobs),
             tip = most_of(outbox_replacement(now.tip, s->blobs), want.tip),
             blob = s->blobs ? outbox_replacement(now.blob, true) : 0;
    if (s->variants >= L1_RAISES_MAX || cap > most || blob > most)
        return false;
    cap = most_of(most_of(cap, want.cap), plus(o->look.base_fee, tip));
    cap = least_of(most_of(cap, plus(now.cap, now.cap / 4)), most);
    blob = least_of(most_of(blob, want.blob), most);
    if (outbox_replacement(cap, s->blobs) > most ||
        (s->blobs && outbox_replacement(blob, true) > most)) {
        cap = most;
        blob = s->blobs ? most : 0;
        tip = most_of(tip, times(most_of(o->look.tip, 1), TIP_FACTOR_MAX));
    }
    s->fees = (struct l1_fees){.cap = cap, .tip = least_of(tip, cap), .blob = blob};
    return true;
}

bool l1_outbox_priced_out(const struct l1_outbox *o, const struct l1_slot *s, bool *by_cap)
{
    struct l1_slot trial = *s;
    *by_cap = outbox_capped_fee(o, s->gas) < o->config.max_fee;
    return (s->fees.cap < o->look.base_fee || (s->blobs && s->fees.blob < o->look.blob_fee)) &&
           !outbox_raise_fees(o, &trial);
}

bool outbox_may_cancel_by_blob(const struct l1_outbox *o, const struct l1_slot *s)
{
    return s->offered.blob != 0 && s->variants + 1 < L1_VARIANTS_MAX &&
           outbox_agreed_blob_fee(o) <= outbox_cancel_fee_max(o, s) &&
           outbox_replacement(most_of(s->offered.cap, s->offered.blob), true) <=
               outbox_cancel_fee_max(o, s);
}

struct l1_fees outbox_least_cancel_fees(const struct l1_outbox *o, const struct l1_slot *s,
                                        bool blob)
{
    struct l1_fees fees = l1_outbox_first_fees(o, false, TRANSFER_GAS);
    if (blob || s->accepted)
        fees = outbox_highest_fees(
            fees, (struct l1_fees){.cap = outbox_replacement(s->offered.cap, blob),
                                   .tip = outbox_replacement(s->offered.tip, blob)});
    if (blob)
        fees.blob = most_of(outbox_replacement(s->offered.blob, true),
                            l1_next_base_fee_max(outbox_agreed_blob_fee(o)));
    fees.cap = least_of(fees.cap, outbox_cancel_fee_max(o, s));
    fees.blob = least_of(fees.blob, outbox_cancel_fee_max(o, s));
    return fees;
}

struct l1_fees outbox_with_headroom(const struct l1_outbox *o, const struct l1_slot *s,
                                    struct l1_fees fees)
{
    const struct l1_fees last = {o->config.max_fee, times(o->look.tip, TIP_FACTOR_MAX), 0};
    return fees.blob > outbox_cancel_fee_max(o, s) / 2 ? outbox_highest_fees(fees, last) : fees;
}
