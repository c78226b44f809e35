/* Transactions from peers: recovered on threads, judged by the pool, passed on when new.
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
#include "base/host/keccak_batch.h"
#include "base/host/pool.h"
#include "chain/blocks/admission.h"
#include "executor/call.h"
#include "node/mempool/arrival.h"
#include "node/shell/gossip.h"
#include "node/shell/pacing.h"

/* Transactions that one thread takes at a time: they fill the vector lanes of recovery twice, and
 * take about a millisecond, which is worth waking a thread for. */
#define GROUP_TXS 16u
_Static_assert(GROUP_TXS <= NODE_RECOVER_AHEAD_MAX, "a group is recovered together");

struct tx_item {
    struct td_bytes raw; /* in the job's frame */
    struct td_hash hash;
    void *lists;          /* EXEC_TX_ARENA_BYTES of the job's memory */
    struct tx_item *next; /* in its group, which may span frames */
    struct exec_tx tx;
    bool good, hostile;
    enum node_mempool_verdict funds;   /* of a good one */
    struct node_mempool_sender sender; /* likewise */
};

/* The transactions of one frame that were new here. */
struct tx_job {
    struct node_job job; /* first */
    struct node_shell *s;
    uint32_t peer;
    uint64_t serial;
    uint8_t *frame;
    size_t len;
    void *memory;   /* the lists of all items */
    bool known;     /* a validator sent it, and to everybody else, too */
    uint64_t stamp; /* of the first item; 0: the pool orders by tip */
    uint32_t count;
    struct tx_item items[];
};

/* ---- on the tx thread and its pool */

/* All but its signatures. */
static bool well_formed(const struct node_shell *s, struct tx_item *t)
{
    const struct exec_chain *params = &s->o.genesis->params;
    struct td_arena arena;
    td_arena_init(&arena, t->lists, EXEC_TX_ARENA_BYTES(t->raw.len));
    if (exec_tx_decode_hashed(&t->tx, &arena, t->raw, params->chain_id) != EXEC_TX_OK ||
        t->tx.gas_limit > params->gas_limit)
        return false;
    t->tx.hash = t->hash;
    /* A version's caps are the pool's: the peer may be at another. */
    return exec_tx_check_uncapped(&t->tx, params->chain_id, EXEC_VERSION_MAX) == EXEC_TX_OK;
}

/* Can the sender pay for this one alone?  The account is read here and not on the loop, and senders
 * without funds never get that far. */
static enum node_mempool_verdict check_funds(struct node_shell *s, struct tx_item *t)
{
    const struct exec_tx *tx = &t->tx;
    const struct exec_u256 gas = exec_u256_of(tx->gas_limit);
    struct exec_u256 cost;
    struct exec_account a;
    uint64_t height;
    if (node_chain_admission_account(s->chain, &a, &height, &tx->sender) != TD_OK)
        return NODE_MEMPOOL_UNREADABLE;
    t->sender = (struct node_mempool_sender){height, a.nonce, a.balance};
    if (exec_u256_mul_checked(&cost, &gas, &tx->fee_cap) || exec_u256_add(&cost, &cost, &tx->value))
        return NODE_MEMPOOL_FUNDS;
    return exec_u256_cmp(&cost, &a.balance) <= 0 ? NODE_MEMPOOL_OK : NODE_MEMPOOL_FUNDS;
}

/* All that the tx thread has at once. */
struct tx_groups {
    struct node_shell *s;
    uint32_t txs;
    struct tx_item *last;
    struct tx_item *first[NODE_TX_MAX / GROUP_TXS];
};

static void check_group(void *groups, size_t index)
{
    const struct tx_groups *g = groups;
    struct node_shell *s = g->s;
    const struct exec_recoverer by = node_chain_recoverer(s->chain); /* its block will ask again */
    const struct exec_tx *txs[GROUP_TXS];
    uint32_t count = 0;
    for (struct tx_item *t = g->first[index]; t != NULL; t = t->next) {
        t->hostile = !well_formed(s, t); /* no honest node passes it on */
        if (!t->hostile)
            txs[count++] = &t->tx;
    }
    node_chain_recover_ahead(s->chain, txs, count);
    for (struct tx_item *t = g->first[index]; t != NULL; t = t->next) {
        t->hostile = t->hostile || exec_tx_recover_by(&t->tx, &by) != EXEC_TX_OK;
        t->good = !t->hostile;
        if (t->good)
            t->funds = check_funds(s, t);
    }
}

/* Without memory the frame's transactions stay neither good nor hostile, and are lost. */
static void add_to_groups(struct tx_groups *g, struct tx_job *job)
{
    size_t room = EXEC_TX_ARENA_BYTES(0);
    for (uint32_t i = 0; i < job->count; i++)
        room += EXEC_TX_ARENA_BYTES(job->items[i].raw.len);
    uint8_t *lists = job->memory = malloc(room);
    if (lists == NULL)
        return;
    TD_ASSERT(g->txs + job->count <= NODE_TX_MAX);
    for (struct tx_item *t = job->items; t < job->items + job->count; t++, g->txs++) {
        t->lists = lists;
        lists += EXEC_TX_ARENA_BYTES(t->raw.len);
        if (g->txs % GROUP_TXS == 0)
            g->first[g->txs / GROUP_TXS] = t;
        else
            g->last->next = t;
        g->last = t;
    }
}

/* Groups end in any order, but the jobs return to the loop in theirs. */
void shell_tx_run(void *ctx, struct node_job *jobs)
{
    struct tx_groups g = {.s = ctx};
    for (struct node_job *j = jobs; j != NULL; j = j->next)
        add_to_groups(&g, (struct tx_job *)j);
    td_pool_run(g.s->o.admission_pool, check_group, &g, (g.txs + GROUP_TXS - 1u) / GROUP_TXS);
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
            shell_gossip_put(s, P2P_NO_PEER, tx.raw);
            e->used += (int64_t)(tx.raw.len * (s->stats.tx_copies - copies));
        }
        remember(s, &hash);
    }
}

/* `known`: to everybody, so that nothing is left to do. */
static enum node_mempool_verdict add(struct node_shell *s, uint32_t from, bool known,
                                     const struct exec_tx *tx, struct td_bytes raw, uint64_t stamp)
{
    enum node_mempool_verdict v =
        node_mempool_add_stamped(s->mempool, tx, raw, stamp, (uint64_t)shell_mono(s));
    if (v != NODE_MEMPOOL_OK && v != NODE_MEMPOOL_QUEUED)
        return v;
    shell_tx_arrived(s, &tx->hash, raw);
    if (!known) {
        shell_gossip_put(s, from, raw);
        remember(s, &tx->hash);
    }
    shell_make_wake(s, SHELL_LATE_ENTRIES);
    shell_pacer_wake(s);
    if (s->o.on_pending != NULL)
        s->o.on_pending(s->o.ctx, &tx->hash);
    return v;
}

enum node_mempool_verdict node_shell_submit(struct node_shell *s, const struct exec_tx *tx,
                                            struct td_bytes raw)
{
    return add(s, P2P_NO_PEER, false, tx, raw, 0);
}

enum node_mempool_verdict node_shell_submit_stamped(struct node_shell *s, const struct exec_tx *tx,
                                                    struct td_bytes raw, uint64_t stamp)
{
    return add(s, P2P_NO_PEER, false, tx, raw, stamp);
}

void node_shell_announce(struct node_shell *s, struct td_bytes raw)
{
    shell_gossip_put(s, P2P_NO_PEER, raw);
    shell_make_wake(s, SHELL_LATE_ENTRIES);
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
    s->tx_waiting -= t->count;
    s->tx_bytes -= t->len;
    struct shell_peer *p = &s->peers[t->peer];
    bool there = p->up && p->serial == t->serial;
    if (there) {
        p->tx_count -= t->count;
        p->tx_bytes -= t->len;
    }
    node_mempool_allow_slack(s->mempool, true);
    for (uint32_t i = 0; i < t->count; i++) {
        const struct tx_item *item = &t->items[i];
        node_mempool_offer_sender(s->mempool, &item->sender, node_chain_executed(s->chain));
        if (item->good && item->funds != NODE_MEMPOOL_OK)
            node_mempool_count_refused(s->mempool, item->funds);
        else if (item->good)
            add(s, there ? t->peer : P2P_NO_PEER, t->known, &item->tx, item->raw,
                t->stamp == 0 ? 0 : t->stamp + i);
        else if (item->hostile && there)
            p2p_penalize(s->net, t->peer, 10, "invalid transaction");
    }
    node_mempool_offer_sender(s->mempool, NULL, 0);
    node_mempool_allow_slack(s->mempool, false);
    node_mempool_admitted(s->mempool, t->stamp);
    tx_drop(job);
}

void shell_tx_release(struct node_shell *s)
{
    struct node_job *jobs = s->tx_first;
    if (jobs == NULL)
        return;
    s->tx_first = NULL;
    s->tx_collected = 0;
    s->tx_released_ns = shell_mono(s);
    event_del(s->tx_timer);
    node_thread_put_all(s->tx, jobs);
}

void shell_tx_tick(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    shell_tx_release(arg);
}

/* A few senders together cost what one does.  Who leads the next round needs them soon; to the
 * others a sixteenth of the block interval makes no difference. */
static void release_or_arm(struct node_shell *s)
{
    const int64_t share = s->config.block_interval_ns / 16;
    const int64_t pause = s->view.leader == s->view.signer ? shell_gossip_pause(s)
                          : share < NODE_TX_PAUSE_NS       ? share
                                                           : NODE_TX_PAUSE_NS;
    const int64_t wait = s->tx_released_ns + pause - shell_mono(s);
    if (wait <= 0 || s->tx_collected >= NODE_RECOVER_AHEAD_MAX)
        event_active(s->tx_timer, EV_TIMEOUT, 0);
    else if (!evtimer_pending(s->tx_timer, NULL))
        event_add(s->tx_timer, &(struct timeval){.tv_usec = wait / 1000});
}

/* Takes `frame`, of which `raws` are views. */
static void recover_later(struct node_shell *s, uint32_t peer, uint8_t *frame, size_t len,
                          const struct td_bytes *raws, const struct td_hash *hashes, uint32_t count)
{
    struct shell_peer *p = &s->peers[peer];
    struct tx_job *t = count == 0 ? NULL : calloc(1, sizeof *t + count * sizeof t->items[0]);
    if (t == NULL) {
        free(frame);
        return;
    }
    t->job.done = tx_done;
    t->job.drop = tx_drop;
    t->s = s;
    t->peer = peer;
    t->serial = p->serial;
    t->known = shell_is_validator(s, &p->addr);
    t->frame = frame;
    t->len = len;
    t->count = count;
    t->stamp = node_mempool_reserve(s->mempool, count, (uint64_t)shell_mono(s));
    for (uint32_t i = 0; i < count; i++) {
        t->items[i].raw = raws[i];
        t->items[i].hash = hashes[i];
    }
    s->tx_waiting += count;
    s->tx_bytes += len;
    p->tx_count += count;
    p->tx_bytes += len;
    if (s->tx_first == NULL)
        s->tx_end = &s->tx_first;
    *s->tx_end = &t->job;
    s->tx_end = &t->job.next;
    s->tx_collected += count;
    release_or_arm(s);
}

void shell_tx_frame(struct node_shell *s, uint32_t peer, uint8_t *frame, size_t len)
{
    struct td_bytes raws[NODE_BUNDLE_TXS_MAX];
    struct td_hash hashes[NODE_BUNDLE_TXS_MAX];
    const struct shell_peer *p = &s->peers[peer];
    const uint32_t count = shell_gossip_decode(raws, td_bytes_of(frame, len));
    if (count == 0 && frame[0] == NODE_BUNDLE_KIND)
        p2p_penalize(s->net, peer, 50, "malformed bundle of transactions");
    if (s->tx_waiting + count > NODE_TX_MAX || s->tx_bytes + len > NODE_TX_BYTES ||
        p->tx_count + count > NODE_TX_PEER_MAX || p->tx_bytes + len > NODE_TX_PEER_BYTES) {
        free(frame);
        return;
    }
    td_keccak256_batch(hashes, raws, count);
    uint32_t fresh = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct node_mempool_tx known;
        shell_tx_arrived(s, &hashes[i], raws[i]); /* a payload needs no sender */
        if (s->o.source == NULL && !node_mempool_find(s->mempool, &hashes[i], &known)) {
            raws[fresh] = raws[i];
            hashes[fresh++] = hashes[i];
        }
    }
    if (s->o.source != NULL) {
        s->o.source->add(s->o.source->ctx, hashes, raws, count);
        shell_make_wake(s, SHELL_LATE_ENTRIES);
    }
    recover_later(s, peer, frame, len, raws, hashes, fresh);
}
