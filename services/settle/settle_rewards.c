/* Shows Rewards the cursor of each finalized proof, so that its fees are shared out. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "services/settle/settle_internal.h"

/* Payments that wait never hold up settlement; status shows the freeze or the missing backing. */
#define PAYOUTS_WAIT "PayoutsFrozen|Unbacked|InsufficientBacking"
#define AGAIN_MS 30000u /* after a source has not answered */
/* Leaves a log line room for its escapes. */
#define WHY_SHOWN_BYTES 1500u

/* Reads a cursor from L1's data.  Sources of blobs and members may take minutes, which a round must
 * not, so this has a thread and connections of its own. */
struct settle_cursor_search {
    pthread_t thread;
    atomic_bool ended;
    uint64_t number; /* of the batch */
    struct l1_rpc *rpc;
    struct node_l1_fetch *fetch;
    struct node_l1_fetched fetched; /* the thread's until it has ended, as is `err` */
    enum td_error err;
};

/* *next: the proof that is paid next.  *end: the number behind its last batch; 0 unless it is
 * final. */
static enum td_error read_next(struct settle *s, struct settle_rewards *r, uint64_t *next,
                               uint64_t *end)
{
    const struct td_addr *chain = &s->config.genesis->contract;
    struct abi_chain_proofs_result proofs;
    struct abi_proof proof;
    *end = 0;
    /* The governor may switch it. */
    enum td_error err = node_l1_view(&s->l1, chain, abi_chain_rewards(&r->contract));
    if (err == TD_OK)
        err = node_l1_view(&s->l1, &r->contract,
                           abi_rewards_next_proof(s->config.genesis->chain_id, next));
    if (err == TD_OK)
        err = node_l1_view(&s->l1, chain, abi_chain_proofs(&proofs));
    if (err != TD_OK || *next >= proofs.count)
        return err;
    err = node_l1_view(&s->l1, chain, abi_chain_proof_of(*next, &proof));
    /* The two answers may be of different blocks, from an endpoint that is asked by number or is
     * mining.  Believing this one would leave the proof unpaid until the next one is final. */
    if (err == TD_OK && !proof.finalized && proof.end <= s->now.finalized)
        return TD_E_MALFORMED;
    if (err == TD_OK && proof.finalized)
        *end = proof.end;
    /* Until the node has followed an escape, its archive has another batch under that number. */
    if (err == TD_OK && !td_hash_eq(&proof.state, &r->last.closed.post_state))
        r->cursor_len = 0;
    return err;
}

static void *search(void *self)
{
    struct settle_cursor_search *c = self;
    c->err = node_l1_fetch_commit(c->fetch, c->number, &c->fetched);
    if (c->err == TD_OK)
        c->err = node_l1_fetch_cursor(c->fetch, &c->fetched);
    c->ended = true;
    return NULL;
}

static void free_search(struct settle_cursor_search *c)
{
    node_l1_fetched_free(&c->fetched);
    node_l1_fetch_free(c->fetch);
    l1_rpc_free(c->rpc);
    free(c);
}

/* Without memory or a thread, the next look tries again. */
static void begin_search(struct settle *s, uint64_t number)
{
    struct settle_cursor_search *c = calloc(1, sizeof *c);
    char why[160];
    if (c == NULL)
        return;
    c->number = number;
    if (node_l1_rpc_new(&c->rpc, s->config.options, NULL, why) == TD_OK &&
        settle_fetch_new(s, &c->fetch, c->rpc) == TD_OK &&
        pthread_create(&c->thread, NULL, search, c) == 0)
        s->rewards.search = c;
    else
        free_search(c);
}

void settle_reward_close(struct settle *s)
{
    struct settle_cursor_search *c = s->rewards.search;
    if (c == NULL)
        return;
    l1_rpc_stop(c->rpc);
    node_l1_fetch_stop(c->fetch);
    pthread_join(c->thread, NULL);
    free_search(c);
    s->rewards.search = NULL;
}

/* Only a "no" from every source is final. */
static void end_search(struct settle *s, struct settle_rewards *r)
{
    const struct settle_cursor_search *c = r->search;
    char why[WHY_SHOWN_BYTES + 1u];
    if (c->err == TD_OK) {
        r->last = c->fetched.batch;
        r->cursor_len = c->fetched.cursor_len;
        memcpy(r->cursor, c->fetched.cursor, sizeof r->cursor);
    } else {
        r->given_up = c->err == TD_E_NOTFOUND;
        snprintf(why, sizeof why, "%.*s", (int)WHY_SHOWN_BYTES, node_l1_fetch_why(c->fetch));
        if (r->again_ms == 0 || r->given_up)
            settle_warn(s, NODE_T_REWARD_WAITS, "a proof's fees cannot be shared out from here",
                        why);
        r->again_ms = settle_now_ms() + AGAIN_MS;
    }
    settle_reward_close(s);
}

/* From the archive, or from the batch's data on L1 where that was pruned or never here. */
static void find_cursor(struct settle *s, struct settle_rewards *r, uint64_t number)
{
    if (node_archive_batch(s->config.archive, number, &r->last) == TD_OK &&
        node_archive_cursor(s->config.archive, &r->last, r->cursor, &r->cursor_len) == TD_OK)
        return;
    r->cursor_len = 0;
    /* Else the node has not executed it yet. */
    if (number < s->told.batches.finalized && settle_now_ms() >= r->again_ms)
        begin_search(s, number);
}

static void poll_rewards(struct settle *s, struct settle_rewards *r)
{
    uint64_t next = 0, end;
    r->read_block = s->l1.head.number;
    if (!settle_answered(s, read_next(s, r, &next, &end)))
        return;
    if (next != r->proof || end == 0) {
        r->proof = next;
        r->cursor_len = 0;
        r->given_up = false;
        r->again_ms = 0;
        settle_reward_close(s);
    }
    if (end != 0 && r->cursor_len == 0 && !r->given_up && r->search == NULL)
        find_cursor(s, r, end - 1u);
    if (end == 0 || r->given_up)
        r->settled = s->now.finalized;
}

void settle_reward(struct settle *s)
{
    struct settle_rewards *r = &s->rewards;
    if (r->settled == s->now.finalized)
        return;
    if (r->search != NULL && r->search->ended)
        end_search(s, r);
    if (s->hurry || settle_is_stale(s, r->read_block))
        poll_rewards(s, r);
    struct settle_offer o = {.kind = NODE_L1_REWARD, .batch = r->last, .call.to = r->contract};
    snprintf(o.name, sizeof o.name, "%s %" PRIu64, node_l1_call_name(o.kind), r->proof);
    if (r->cursor_len == 0 || !l1_sender_may_try(s->txmgr.sender, o.name))
        return;
    o.call.needs_reserve = true; /* a commit ahead of it gives it a refund to cover */
    td_writer_init(&o.data, s->calldata, sizeof s->calldata);
    abi_rewards_distribute(&o.data, s->config.genesis->chain_id,
                           td_bytes_of(r->cursor, r->cursor_len));
    /* The last two: somebody else was first. */
    settle_offer_if(s, &o, settle_goes_through(s, &o, PAYOUTS_WAIT "|NoFinalProof|BadCursor"));
}
