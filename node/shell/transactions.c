/* Transactions from peers: recovered on a thread, judged by the pool, passed on when new.
 *
 *     wallet ─▶ validator ─▶ every peer            n copies in all, not n from each of n
 *     wallet ─▶ follower ─▶ ENTRIES validators ─▶ every peer
 *
 * Validators are connected to all others: what one of them sends has reached the rest the same way,
 * and whoever lacks a link fetches what a block has.  Flooding would cost every validator n copies
 * of all transactions, as much as leading in copies all the time.
 *
 * What entered here and is in no block a while later is sent again: nobody may have been connected,
 * others may have had no room or not yet the block that pays for it, and those who were to make it
 * known may have kept it. */
#include <stdlib.h>

#include "base/core/assert.h"
#include "base/core/rng.h"
#include "base/host/secret.h"
#include "executor/call.h"
#include "node/shell/shell_internal.h"

struct tx_job {
    struct node_job job; /* first */
    struct node_shell *s;
    uint32_t peer;
    uint64_t serial;
    uint8_t *frame; /* kind byte, raw */
    size_t len;
    struct exec_tx tx;
    void *memory;
    bool good, hostile;
    bool known; /* a validator sent it, and to everybody else, too */
};

static struct td_bytes raw_of(const struct tx_job *t)
{
    return td_bytes_of(t->frame + 1, t->len - 1u);
}

/* ---- on the tx thread */

static void judge(struct node_shell *s, struct tx_job *t)
{
    const struct exec_chain *params = &s->o.genesis->params;
    struct td_bytes raw = raw_of(t);
    size_t room = EXEC_TX_ARENA_BYTES(raw.len);
    struct td_arena arena;
    t->memory = malloc(room);
    if (t->memory == NULL)
        return;
    td_arena_init(&arena, t->memory, room);
    t->hostile = true; /* an honest node passes on nothing that fails from here on */
    if (exec_tx_decode(&t->tx, &arena, raw, params->chain_id) != EXEC_TX_OK ||
        t->tx.gas_limit > params->gas_limit)
        return;
    /* By what all versions share.  A version's caps are the pool's: the peer may be at another. */
    struct exec_block_env env = {.chain_id = params->chain_id, .gas_limit = params->gas_limit};
    if (exec_tx_check(&t->tx, &env) != EXEC_TX_OK)
        return;
    const struct exec_recoverer by = node_chain_recoverer(s->chain); /* its block will ask again */
    if (exec_tx_recover_by(&t->tx, &by) != EXEC_TX_OK)
        return;
    t->hostile = false;
    t->good = true;
}

void shell_tx_run(void *ctx, struct node_job *jobs)
{
    for (struct node_job *j = jobs; j != NULL; j = j->next)
        judge(ctx, (struct tx_job *)j);
}

/* ---- on the loop */

static bool is_validator(const struct node_shell *s, const struct td_addr *addr)
{
    const struct bft_set *set = s->verify_ctx.sets.cur;
    return set != NULL && bft_set_find(set, addr) != BFT_NO_SIGNER;
}

uint32_t shell_tx_entries(const struct node_shell *s, uint32_t except, uint64_t seed,
                          uint32_t out[SHELL_TX_ENTRIES])
{
    uint32_t left[BFT_PEERS_MAX], count = 0, n = 0;
    struct td_rng rng;
    td_rng_init(&rng, seed);
    for (uint32_t i = 0; i < BFT_PEERS_MAX; i++)
        if (i != except && s->peers[i].up)
            left[count++] = i;
    while (count > 0 && n < SHELL_TX_ENTRIES) {
        uint32_t at = (uint32_t)td_rng_below(&rng, count), peer = left[at];
        left[at] = left[--count];
        if (is_validator(s, &s->peers[peer].addr))
            out[n++] = peer;
    }
    return n;
}

/* To validators that make it known; false: none is connected. */
static bool hand_in(struct node_shell *s, uint32_t except, struct p2p_body *body)
{
    uint32_t entry[SHELL_TX_ENTRIES];
    uint64_t seed;
    td_secret_random(&seed, sizeof seed);
    uint32_t count = shell_tx_entries(s, except, seed, entry);
    for (uint32_t i = 0; i < count; i++)
        p2p_send(s->net, entry[i], P2P_TX, 0, body);
    s->stats.tx_copies += count;
    return count > 0;
}

static void gossip(struct node_shell *s, uint32_t except, struct td_bytes raw)
{
    uint8_t *frame = malloc(raw.len + 1u);
    if (frame == NULL)
        return;
    frame[0] = BFT_MSG_TX;
    memcpy(frame + 1, raw.ptr, raw.len);
    struct p2p_body *body = p2p_body_new(td_bytes_of(frame, raw.len + 1u));
    free(frame);
    if (body == NULL)
        return;
    if (is_validator(s, &s->self) || !hand_in(s, except, body)) {
        p2p_broadcast(s->net, except, P2P_TX, 0, body);
        s->stats.tx_copies += p2p_peer_count(s->net) - (except == P2P_NO_PEER ? 0u : 1u);
    }
    p2p_body_drop(body);
}

/* ---- once more */

/* At the bound the one sent longest ago is forgotten. */
static void remember(struct node_shell *s, const struct td_hash *hash)
{
    struct shell_entered *e = &s->entered;
    if (e->count == NODE_ENTERED_MAX) {
        e->first = (e->first + 1u) % NODE_ENTERED_MAX;
        e->count--;
    }
    uint32_t at = (e->first + e->count++) % NODE_ENTERED_MAX;
    e->hash[at] = *hash;
    e->sent_ns[at] = shell_mono(s);
}

void shell_tx_again(struct node_shell *s)
{
    struct shell_entered *e = &s->entered;
    const int64_t now = shell_mono(s);
    shell_forgive(&e->used, &e->used_ns, NODE_AGAIN_RATE, now);
    while (e->count > 0 && now - e->sent_ns[e->first] >= NODE_AGAIN_NS &&
           e->used < NODE_AGAIN_RATE) {
        const struct td_hash hash = e->hash[e->first];
        struct node_mempool_tx tx;
        e->first = (e->first + 1u) % NODE_ENTERED_MAX;
        e->count--;
        if (!node_mempool_find(s->mempool, &hash, &tx))
            continue; /* executed, or given up */
        if (!tx.held) {
            const uint64_t copies = s->stats.tx_copies;
            gossip(s, P2P_NO_PEER, tx.raw);
            e->used += (int64_t)(tx.raw.len * (s->stats.tx_copies - copies));
        }
        remember(s, &hash);
    }
}

/* `known`: to everybody, so that nothing is left to do. */
static enum node_mempool_verdict add(struct node_shell *s, uint32_t from, bool known,
                                     const struct exec_tx *tx, struct td_bytes raw)
{
    enum node_mempool_verdict v = node_mempool_add(s->mempool, tx, raw, (uint64_t)shell_mono(s));
    if (v != NODE_MEMPOOL_OK && v != NODE_MEMPOOL_QUEUED)
        return v;
    shell_tx_arrived(s, &tx->hash, raw);
    if (!known) {
        gossip(s, from, raw);
        remember(s, &tx->hash);
    }
    shell_make_wake(s);
    if (s->o.on_pending != NULL)
        s->o.on_pending(s->o.ctx, &tx->hash);
    return v;
}

enum node_mempool_verdict node_shell_submit(struct node_shell *s, const struct exec_tx *tx,
                                            struct td_bytes raw)
{
    return add(s, P2P_NO_PEER, false, tx, raw);
}

static void tx_drop(struct node_job *job)
{
    struct tx_job *t = (struct tx_job *)job;
    free(t->frame);
    free(t->memory);
    free(t);
}

static void tx_done(struct node_job *job)
{
    struct tx_job *t = (struct tx_job *)job;
    struct node_shell *s = t->s;
    s->tx_waiting--;
    s->tx_bytes -= t->len;
    struct shell_peer *p = &s->peers[t->peer];
    bool there = p->up && p->serial == t->serial;
    if (there) {
        p->tx_count--;
        p->tx_bytes -= t->len;
    }
    if (t->good)
        add(s, there ? t->peer : P2P_NO_PEER, t->known, &t->tx, raw_of(t));
    else if (t->hostile && there)
        p2p_penalize(s->net, t->peer, 10, "invalid transaction");
    tx_drop(job);
}

void shell_tx_frame(struct node_shell *s, uint32_t peer, uint8_t *frame, size_t len)
{
    struct td_hash hash;
    struct node_mempool_tx known;
    struct shell_peer *p = &s->peers[peer];
    if (len < 2u || len > 1u + TD_TX_BYTES_MAX_V2 || s->tx_waiting >= NODE_TX_MAX ||
        s->tx_bytes + len > NODE_TX_BYTES || p->tx_count >= NODE_TX_PEER_MAX ||
        p->tx_bytes + len > NODE_TX_PEER_BYTES) {
        free(frame);
        return;
    }
    td_keccak256(&hash, frame + 1, len - 1u);
    struct tx_job *t = NULL;
    if (!node_mempool_find(s->mempool, &hash, &known))
        t = calloc(1, sizeof *t);
    if (t == NULL) {
        free(frame);
        return;
    }
    t->job.done = tx_done;
    t->job.drop = tx_drop;
    t->s = s;
    t->peer = peer;
    t->serial = p->serial;
    t->known = is_validator(s, &p->addr);
    t->frame = frame;
    t->len = len;
    s->tx_waiting++;
    s->tx_bytes += len;
    p->tx_count++;
    p->tx_bytes += len;
    node_thread_put(s->tx, &t->job);
}
