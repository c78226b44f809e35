#include "node/shell/intake.h"

#include "chain/envelope/enclose.h"
#include "node/shell/backlog.h"
#include "node/shell/key_list.h"

/* An envelope's life in blocks: a minute at the usual interval, and some seconds at the fastest. */
#define LIFE_BLOCKS 64u
#define LIFE_BLOCKS_UNPACED 1024u

const char *node_shell_offer(struct node_shell *s, struct envelope_offer *out)
{
    const enum node_offer offer = shell_opening_offer(s);
    if (offer != NODE_OFFER_OPEN)
        return node_offer_text(offer);
    node_chain_lock(s->chain);
    const struct exec_cursor *cursor = node_chain_cursor(s->chain);
    *out = (struct envelope_offer){
        .list = s->key_list,
        .gas_max = envelope_gas_max(&s->o.genesis->params, cursor),
        .base_fee = exec_u256_u64_or_max(&cursor->base_fee),
        .tip = shell_backlog_tip_asked(s),
        .last_height = s->final + (s->config.block_interval_ns > 0
                                       ? LIFE_BLOCKS * node_profile_scale(s->o.genesis)
                                       : LIFE_BLOCKS_UNPACED)};
    node_chain_unlock(s->chain);
    return NULL;
}

struct shell_intake shell_intake_of(struct node_shell *s, const struct bft_effect *make,
                                    const struct exec_cursor *cursor, bool pause)
{
    const struct exec_chain *params = &s->o.genesis->params;
    struct shell_intake in = {
        .height = make->u.make.height,
        .gas_max = envelope_gas_max(params, cursor),
        .base_fee = exec_u256_of(envelope_fee_bound(exec_u256_u64_or_max(&cursor->base_fee)))};
    struct node_chain_point after;
    in.known = shell_key_list_of(s, make->u.make.epoch, &in.list);
    /* A block with plaintexts has no room for its leader's key. */
    if (pause || shell_opening_offer(s) != NODE_OFFER_OPEN ||
        shell_key_awaited(s, make->u.make.round + 1u))
        return in;
    node_chain_lock(s->chain);
    const enum td_error err =
        node_chain_point_at(s->chain, node_chain_cursor(s->chain)->number, &after);
    node_chain_unlock(s->chain);
    after.cursor = *cursor;
    after.cursor.number = in.height;
    if (err == TD_OK)
        in.quota =
            envelope_quota(&s->config, params, in.list, &after, make->u.make.origin_age_ms, 0);
    return in;
}

/* What can never become due is an ordinary transaction: it pays, and frees its payer's nonce. */
bool shell_intake_admits(void *intake, struct td_bytes raw)
{
    struct shell_intake *in = intake;
    struct bft_envelope facts;
    struct envelope e; /* not checked, so its payer does not matter */
    if (in->list == NULL)
        return in->known || !envelope_is_mentioned(raw);
    const enum td_error err =
        envelope_of_tx(&e, &facts, in->list, raw, &(struct td_addr){{0}}, &in->base_fee);
    if (err != TD_OK)
        return err == TD_E_NOTFOUND;
    const bool covers_fee = facts.paid;
    facts.paid = true;
    if (!bft_envelope_is_candidate(&facts, in->height))
        return true;
    if (facts.declared_gas <= in->gas_max)
        return covers_fee && bft_quota_take(&in->quota, &facts);
    in->quota.count = 0; /* none behind it is due */
    return true;
}
