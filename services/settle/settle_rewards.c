/* Shows Rewards the cursor of each finalized proof, so that its fees are shared out. */
#include <inttypes.h>
#include <string.h>

#include "services/settle/settle_internal.h"

/* Payments that wait never hold up settlement; status shows the freeze or the missing backing. */
#define PAYOUTS_WAIT "PayoutsFrozen|Unbacked|InsufficientBacking"

/* *end: the number behind the last batch of the proof that is paid next; 0 if none is final. */
static enum td_error read_next(struct settle *s, struct settle_rewards *r, uint64_t *end)
{
    const struct td_addr *chain = &s->config.genesis->contract;
    struct abi_chain_proofs_result proofs;
    struct abi_proof proof;
    enum td_error err = TD_OK;
    *end = 0;
    if (td_addr_is_zero(&r->contract))
        err = node_l1_view(&s->l1, chain, abi_chain_rewards(&r->contract));
    if (err == TD_OK)
        err = node_l1_view(&s->l1, &r->contract,
                           abi_rewards_next_proof(s->config.genesis->chain_id, &r->proof));
    if (err == TD_OK)
        err = node_l1_view(&s->l1, chain, abi_chain_proofs(&proofs));
    if (err != TD_OK || r->proof >= proofs.count)
        return err;
    err = node_l1_view(&s->l1, chain, abi_chain_proof_of(r->proof, &proof));
    if (err == TD_OK && proof.finalized)
        *end = proof.end;
    return err;
}

/* From the archive, or from the batch's data on L1 where that was pruned or never here. */
static void find_cursor(struct settle *s, struct settle_rewards *r, uint64_t number)
{
    struct node_l1_fetched fetched = {.escape = false};
    struct node_l1_fetch *fetch = NULL;
    if (node_archive_batch(s->config.archive, number, &r->last) == TD_OK &&
        node_archive_cursor(s->config.archive, &r->last, r->cursor, &r->cursor_len) == TD_OK)
        return;
    r->cursor_len = 0;
    if (number >= s->told.batches.finalized || settle_fetch_new(s, &fetch) != TD_OK)
        return; /* the node has not executed it yet */
    if (node_l1_fetch_commit(fetch, number, &fetched) == TD_OK &&
        node_l1_fetch_cursor(fetch, &fetched) == TD_OK) {
        r->last = fetched.batch;
        r->cursor_len = fetched.cursor_len;
        memcpy(r->cursor, fetched.cursor, sizeof r->cursor);
    } else {
        settle_warn(s, NODE_T_REWARD_WAITS, "a proof's fees cannot be shared out from here",
                    node_l1_fetch_why(fetch));
        r->given_up = true;
    }
    node_l1_fetched_free(&fetched);
    node_l1_fetch_free(fetch);
}

static void look(struct settle *s, struct settle_rewards *r)
{
    const uint64_t before = r->proof;
    uint64_t end;
    r->read_block = s->l1.head.number;
    if (!settle_answered(s, read_next(s, r, &end)))
        return;
    if (r->proof != before || end == 0) {
        r->cursor_len = 0;
        r->given_up = false;
    }
    if (end != 0 && r->cursor_len == 0 && !r->given_up)
        find_cursor(s, r, end - 1u);
    if (end == 0 || r->given_up)
        r->settled = s->now.finalized;
}

void settle_reward(struct settle *s)
{
    struct settle_rewards *r = &s->rewards;
    if (r->settled == s->now.finalized)
        return;
    if (s->hurry || settle_is_stale(s, r->read_block))
        look(s, r);
    struct settle_offer o = {.kind = NODE_L1_REWARD, .batch = r->last, .call.to = r->contract};
    snprintf(o.name, sizeof o.name, "%s %" PRIu64, node_l1_call_name(o.kind), r->proof);
    if (r->cursor_len == 0 || !l1_sender_may_try(s->txmgr.sender, o.name))
        return;
    td_writer_init(&o.data, s->calldata, sizeof s->calldata);
    abi_rewards_distribute(&o.data, s->config.genesis->chain_id,
                           td_bytes_of(r->cursor, r->cursor_len));
    /* The last two: somebody else was first. */
    settle_offer_if(s, &o, settle_goes_through(s, &o, PAYOUTS_WAIT "|NoFinalProof|BadCursor"));
}
