#include "settlement/client/account.h"

#define CROWDED_SLOTS (L1_SLOTS_MAX - 2u * L1_OPEN_MAX)
/* Wei per gas, until fee history has told a tip: one that all clients' pools take. */
#define FALLBACK_TIP UINT64_C(1000000000)
#define PRICE_ATTEMPTS 3u

static void raise_to(uint64_t *value, uint64_t to)
{
    *value = to > *value ? to : *value;
}

bool l1_account_awaits_prices(const struct l1_account *a)
{
    return a->price_attempts < PRICE_ATTEMPTS;
}

static void read_prices(struct l1_account *a)
{
    struct l1_prices prices;
    if (td_hash_eq(&a->priced, &a->head.hash) && !l1_account_awaits_prices(a))
        return;
    a->priced = a->head.hash;
    if (l1_rpc_prices(a->rpc, &a->head, &prices) == TD_OK) {
        a->look.base_fee = prices.base_fee;
        a->look.tip = prices.tip;
        a->look.blob_fee = prices.blob_fee;
        a->look.blob_spread = prices.blob_spread;
        a->price_attempts = PRICE_ATTEMPTS;
    } else {
        const enum l1_cause cause = l1_rpc_cause(a->rpc);
        a->look.base_fee = l1_next_base_fee_max(a->head.base_fee);
        a->look.tip = a->look.tip == 0 ? FALLBACK_TIP : a->look.tip;
        a->price_attempts = cause == L1_CAUSE_UNSUPPORTED || !l1_account_awaits_prices(a)
                                ? PRICE_ATTEMPTS
                                : a->price_attempts + 1u;
    }
    raise_to(&a->look.tip, a->min_tip);
}

static void read_final(struct l1_account *a)
{
    struct l1_head final = a->head;
    if (td_hash_eq(&a->final_for, &a->head.hash) ||
        (a->tag != L1_LATEST && l1_rpc_head(a->rpc, a->tag, &final) != TD_OK))
        return;
    a->final_for = a->head.hash;
    a->final = final;
}

static void read_final_nonce(struct l1_account *a, bool crowded)
{
    struct l1_checkpoint seen;
    uint64_t nonce;
    raise_to(&a->settled, a->final.number);
    if (crowded && a->head.number > L1_PRESUMED_DEPTH)
        raise_to(&a->settled, a->head.number - L1_PRESUMED_DEPTH);
    if (td_hash_eq(&a->final.hash, &a->head.hash)) {
        a->look.nonce_final = a->look.nonce;
    } else if (!td_hash_is_zero(&a->final.hash) && !td_hash_eq(&a->final_read, &a->final.hash)) {
        a->final_read = a->final.hash;
        if (l1_rpc_nonce(a->rpc, &a->address, &a->final, &nonce) == TD_OK)
            raise_to(&a->look.nonce_final, nonce);
    }
    if (a->look.nonce_final < a->look.nonce &&
        l1_checkpoints_take(&a->nonces, &seen, a->rpc, a->settled) == TD_OK)
        raise_to(&a->look.nonce_final, seen.values[0]);
}

enum td_error l1_account_update(struct l1_account *a, const struct l1_head *head,
                                const struct l1_outbox *o)
{
    const uint64_t before = a->look.nonce;
    const bool slow =
        td_hash_is_zero(&a->head.hash) || head->number - a->slow_block >= L1_SLOW_BLOCKS;
    uint64_t nonce = before;
    if (!td_hash_eq(&a->head.hash, &head->hash)) {
        enum td_error err = l1_rpc_nonce(a->rpc, &a->address, head, &nonce);
        if (err != TD_OK)
            return err;
    }
    if (nonce < a->look.nonce_final || head->number < a->settled) { /* L1 went back */
        a->look.nonce_final = nonce < a->look.nonce_final ? nonce : a->look.nonce_final;
        a->settled = 0;
        a->final = (struct l1_head){.number = 0};
        a->final_read = (struct td_hash){{0}};
    }
    if (nonce > before && !td_hash_is_zero(&a->head.hash))
        l1_inclusions_put(&a->inclusions, &a->head, before, head, nonce);
    a->head = *head;
    a->look.block = head->number;
    a->look.nonce = nonce;
    l1_checkpoints_put(&a->nonces, head, nonce, 0);

    const bool mined = o->slot_count > 0 && o->slots[0].nonce < nonce;
    if (slow || l1_account_awaits_prices(a) || l1_outbox_is_sending(o, nonce))
        read_prices(a);
    if (slow || mined)
        read_final(a);
    if (mined)
        read_final_nonce(a, o->slot_count >= CROWDED_SLOTS);
    struct td_wei balance;
    if ((slow || nonce != before) && l1_rpc_balance(a->rpc, &a->address, head, &balance) == TD_OK) {
        a->has_balance = true;
        a->balance = balance;
    }
    if (slow)
        a->slow_block = head->number;
    return TD_OK;
}
