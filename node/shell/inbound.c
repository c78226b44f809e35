/* Frames from peers: decode, judge structure, have signatures checked, hand to the core in order.
 */
#include "node/shell/absence.h"
#include "node/shell/gossip.h"
#include "node/shell/opening.h"
#include "node/shell/prune.h"
#include "node/shell/relaying.h"
#include "node/shell/remote.h"
#include "node/shell/snapshot.h"

#include <malloc.h>
#include <stdlib.h>

#include "base/core/assert.h"
#ifdef TD_BYZ
#include "node/shell/byz.h"
#endif

/* Whoever sends what no honest node sends.  100 points end a connection; 1 comes back a second. */
static int32_t points_of(enum bft_verdict v)
{
    switch (v) {
    case BFT_MALFORMED:
    case BFT_BAD_SIGNATURE:
        return 50;
    case BFT_BAD_CERT:
    case BFT_OUTSIDER:
    case BFT_WRONG_LEADER:
    case BFT_BAD_LINK:
        return 25;
    case BFT_BAD_HEADER:
    case BFT_BAD_ORIGIN:
        return 10;
    case BFT_UNSOLICITED:
        return 2; /* an answer that came after its question was given up looks the same */
    case BFT_OK:
    case BFT_DUPLICATE:
    case BFT_STALE:
    case BFT_FAR_FUTURE:
    case BFT_UNKNOWN_EPOCH:
    case BFT_BAD_TIME:
    case BFT_EQUIVOCATION:
    case BFT_OVERFLOW:
    case BFT_UNKNOWN_PARENT:
    case BFT_VERDICT_COUNT:
        break;
    }
    return 0;
}

static void refused(struct node_shell *s, uint32_t peer, enum bft_verdict v)
{
    s->stats.refused++;
    int32_t points = points_of(v);
    if (points > 0 && s->net != NULL)
        p2p_penalize(s->net, peer, points, bft_verdict_text(v));
}

static void inbound_free(struct shell_inbound *in)
{
    if (in == NULL)
        return;
    node_blob_drop(in->txs);
    free(in->frame);
    free(in->memory);
    free(in->checks);
    free(in->items);
    free(in->pubs);
    for (uint32_t i = 0; in->tables != NULL && i < in->check_count; i++)
        node_blob_drop(in->tables[i]);
    free(in->tables);
    free(in->ok);
    free(in);
}

void shell_inbound_clear(struct node_shell *s)
{
    while (s->in_first != NULL) {
        struct shell_inbound *in = s->in_first;
        s->in_first = in->next;
        inbound_free(in);
    }
    for (uint32_t i = 0; i < BFT_PEERS_MAX; i++)
        for (size_t k = 0; k < 2; k++) {
            inbound_free(s->peers[i].surplus[k]);
            s->peers[i].surplus[k] = NULL;
        }
    for (uint32_t i = 0; i < BFT_SIGNERS_MAX; i++) {
        node_blob_drop(s->key_tables[i].memory);
        s->key_tables[i] = (struct shell_key_table){0};
    }
    s->in_end = &s->in_first;
    s->in_count = s->in_checks = 0;
    s->in_bytes = 0;
}

/* ---- public keys of the sets in use, parsed once per epoch */

static void keys_fill(struct node_shell *s, struct shell_keys *k, const struct bft_set *set)
{
    if (set == NULL) {
        k->known = false;
        return;
    }
    if (k->known && k->epoch == set->epoch)
        return;
    k->epoch = set->epoch;
    k->count = set->count;
    k->known = true;
    for (uint32_t i = 0; i < set->count; i++)
        if (td_secp_pub_decode(s->o.secp, &k->pub[i], &set->v[i].key) != TD_OK)
            k->known = false; /* genesis was checked; a set from L1 is checked where it arrives */
}

/* A table takes about a millisecond, so the loop makes a few at a time.  One at a time would take
 * minutes where the loop is busy, which is where they are needed. */
static const struct timeval TABLE_PAUSE = {.tv_usec = 200000};
#define TABLES_A_TICK 8u

static bool is_table_of(const struct shell_key_table *t, const struct td_secp_pub *pub)
{
    return t->memory != NULL && memcmp(&t->pub, pub, sizeof *pub) == 0;
}

void shell_table_tick(evutil_socket_t fd, short what, void *arg)
{
    struct node_shell *s = arg;
    const struct shell_keys *members = &s->keys[1];
    (void)fd;
    (void)what;
    for (uint32_t made = 0; members->known && s->tabled < members->count; s->tabled++) {
        struct shell_key_table *t = &s->key_tables[s->tabled];
        if (is_table_of(t, &members->pub[s->tabled]))
            continue;
        if (made++ == TABLES_A_TICK) {
            event_add(s->table_timer, &TABLE_PAUSE);
            return;
        }
        node_blob_drop(t->memory);
        *t = (struct shell_key_table){members->pub[s->tabled], node_blob_new(TD_SECP_TABLE_BYTES),
                                      NULL};
        if (t->memory != NULL) /* else the library verifies in this epoch */
            t->table = td_secp_table_init(s->o.secp, t->memory->bytes, &t->pub);
    }
}

/* A member who joins or leaves changes the index of all who follow it. */
static void move_tables(struct node_shell *s)
{
    const struct shell_keys *members = &s->keys[1];
    struct shell_key_table *tables = s->key_tables;
    for (uint32_t i = 0; members->known && i < members->count; i++)
        for (uint32_t k = 0; k < BFT_SIGNERS_MAX && !is_table_of(&tables[i], &members->pub[i]);
             k++) {
            if (!is_table_of(&tables[k], &members->pub[i]))
                continue;
            const struct shell_key_table found = tables[k];
            tables[k] = tables[i];
            tables[i] = found;
        }
}

void shell_epoch_keys(struct node_shell *s)
{
    bft_sets_get(s->replica, &s->verify_ctx.sets);
    keys_fill(s, &s->keys[0], s->verify_ctx.sets.prev);
    keys_fill(s, &s->keys[1], s->verify_ctx.sets.cur);
    keys_fill(s, &s->keys[2], s->verify_ctx.sets.next);
    move_tables(s);
    s->tabled = 0;
    if (s->table_timer != NULL)
        event_add(s->table_timer, &TABLE_PAUSE);
}

const struct td_secp_pub *shell_key_of(const struct node_shell *s, uint64_t epoch, uint16_t signer)
{
    for (uint32_t i = 0; i < 3; i++)
        if (s->keys[i].known && s->keys[i].epoch == epoch && signer < s->keys[i].count)
            return &s->keys[i].pub[signer];
    return NULL;
}

/* ---- to the core */

static void payloads_of_blocks(struct node_shell *s, const struct bft_blocks *b)
{
    for (uint32_t i = 0; i < b->payload_count && i < b->header_count; i++) {
        const struct bft_header *h = &b->headers[i];
        if (h->tx_count == 0 || h->height <= s->executed)
            continue;
        struct shell_payload *p = shell_payload_of(s, &h->payload_root);
        if (p == NULL || p->bytes != NULL)
            continue;
        if (h->height > p->height)
            p->height = h->height;
        struct node_blob *bytes = node_blob_copy(b->payloads[i]);
        if (bytes != NULL)
            shell_payload_arrived(s, p, bytes);
        node_blob_drop(bytes);
    }
}

static void note_peer(struct node_shell *s, uint32_t peer, const struct bft_msg *m)
{
    struct shell_peer *p = &s->peers[peer];
    bft_wire_peer_note(&p->wire, m);
    if (m->kind == BFT_MSG_STATUS) {
        p->final_height = m->u.status.final_height;
        p->has_status = true;
        p->status_ns = shell_mono(s);
        shell_fetch_status(s, peer);
    }
    if (m->kind == BFT_MSG_VOTE)
        p->last_vote_round = m->u.vote.round;
}

/* Sync must not fill the memory with what the disk and execution have yet to do. */
static bool far_behind(const struct node_shell *s)
{
    return s->final >= s->executed + NODE_BLOCKS_MAX / 2u ||
           node_thread_waiting(s->writer) > NODE_BLOCKS_MAX ||
           s->write_bytes > NODE_WRITE_BYTES / 2u;
}

static void deliver(struct node_shell *s, struct shell_inbound *in)
{
    const struct bft_msg *m = &in->msg;
    if (!s->peers[in->peer].up || s->peers[in->peer].serial != in->peer_serial || s->halted)
        return;
    if (in->failed) {
        refused(s, in->blame, BFT_BAD_SIGNATURE);
        return;
    }
#ifdef TD_BYZ
    if (byz_receive(s, &in->msg))
        return;
#endif
    note_peer(s, in->peer, m);
    shell_absence_message(s, m);
    if ((shell_disk_full(s) || shell_disk_behind(s)) && m->kind != BFT_MSG_GET_BLOCKS &&
        m->kind != BFT_MSG_GET_BY_HASH)
        return; /* nothing could come of it: peers get answers, the core rests (space.c) */
    if (m->kind == BFT_MSG_BLOCKS && shell_mend_arrived(s, in->peer, &m->u.blocks, true))
        return;
    if (m->kind == BFT_MSG_BLOCKS && (far_behind(s) || shell_fetching(s)))
        return; /* the core asks again in a second */
    if (m->kind == BFT_MSG_BLOCKS) {
        shell_history_answered(s, in->peer, &m->u.blocks);
        payloads_of_blocks(s, &m->u.blocks);
    }
    if (shell_serve(s, in->peer, m))
        return;
    struct bft_event ev = {.kind = BFT_EV_MESSAGE, .peer = in->peer, .u.msg = m};
    enum bft_verdict v = shell_step(s, &ev);
    if (v != BFT_OK)
        refused(s, in->blame, v);
    if (m->kind == BFT_MSG_PROPOSAL && !s->halted && (v == BFT_OK || v == BFT_UNKNOWN_PARENT))
        shell_proposal_seen(s, in->peer, &m->u.proposal, in->txs);
}

static void verify_next(struct node_shell *s);
static bool verify_here(struct node_shell *s);
static void verify_now(struct node_shell *s, struct shell_inbound *in);

static void count_in(struct node_shell *s, const struct shell_inbound *in)
{
    struct shell_peer *p = &s->peers[in->peer];
    s->in_count++;
    s->in_bytes += in->len;
    s->in_checks += in->check_count;
    p->in_count++;
    p->in_bytes += in->len;
    p->in_checks += in->check_count;
    p->checked += in->check_count;
}

static void count_out(struct node_shell *s, const struct shell_inbound *in)
{
    struct shell_peer *p = &s->peers[in->peer];
    s->in_count--;
    s->in_bytes -= in->len;
    s->in_checks -= in->check_count;
    if (p->serial != in->peer_serial)
        return; /* another connection's counts */
    p->in_count--;
    p->in_bytes -= in->len;
    p->in_checks -= in->check_count;
}

/* ---- votes that came after their quorum  [P-13.5] */

/* Where a message waits if it is surplus; NULL: it is no vote or commit vote. */
static struct shell_inbound **surplus_slot(struct node_shell *s, const struct shell_inbound *in)
{
    struct shell_inbound **slots = s->peers[in->peer].surplus;
    return in->msg.kind == BFT_MSG_VOTE ? slots : in->msg.kind == BFT_MSG_COMMIT ? slots + 1 : NULL;
}

static uint64_t round_of(const struct bft_msg *m)
{
    return m->kind == BFT_MSG_VOTE ? m->u.vote.round : m->u.commit.round;
}

static bool from_its_signer(const struct node_shell *s, const struct shell_inbound *in)
{
    const struct bft_set *set = s->verify_ctx.sets.cur;
    const struct shell_peer *p = &s->peers[in->peer];
    const uint16_t signer =
        in->msg.kind == BFT_MSG_VOTE ? in->msg.u.vote.signer : in->msg.u.commit.signer;
    return p->up && p->serial == in->peer_serial && signer < set->count &&
           td_addr_eq(&set->v[signer].addr, &p->addr);
}

static void slot_deliver(struct node_shell *s, struct shell_inbound **slot)
{
    struct shell_inbound *in = *slot;
    if (in == NULL)
        return;
    *slot = NULL;
    verify_now(s, in);
    deliver(s, in);
    inbound_free(in);
}

void shell_surplus_deliver(struct node_shell *s, uint32_t peer)
{
    slot_deliver(s, &s->peers[peer].surplus[0]);
    slot_deliver(s, &s->peers[peer].surplus[1]);
}

/* What waits gives way to a later message of its signer, or is counted before one that may
 * conflict with it. */
static void make_way(struct node_shell *s, const struct shell_inbound *next)
{
    struct shell_inbound **slot = surplus_slot(s, next);
    if (next->msg.kind == BFT_MSG_TIMEOUT)
        shell_surplus_deliver(s, next->peer);
    if (slot == NULL || *slot == NULL)
        return;
    if (from_its_signer(s, next) && round_of(&(*slot)->msg) < round_of(&next->msg) &&
        bft_is_surplus(s->replica, &(*slot)->msg, shell_mono(s))) {
        inbound_free(*slot);
        *slot = NULL;
    }
    slot_deliver(s, slot);
}

static bool may_stay_unverified(struct node_shell *s, const struct shell_inbound *in)
{
    return !s->verifying && bft_is_surplus(s->replica, &in->msg, shell_mono(s)) &&
           (in->msg.kind == BFT_MSG_ATTEST || from_its_signer(s, in));
}

/* Hundreds of certificates at once, or a thousand messages of 3 KiB, leave megabytes behind, which
 * malloc would keep for good.  A round of 256 members has 765 votes and attestations. */
#define BURST_CHECKS 4096u
#define BURST_MESSAGES 1024u

static void return_memory(struct node_shell *s)
{
    s->in_burst |= s->in_checks >= BURST_CHECKS || s->in_count >= BURST_MESSAGES;
    if (s->in_burst && s->in_count == 0) {
        s->in_burst = false;
        (void)malloc_trim(0);
    }
}

/* Everything at the head of the queue that is verified, or need not be. */
static void drain(struct node_shell *s)
{
    for (struct shell_inbound *in; (in = s->in_first) != NULL;) {
        if (!in->verified && !may_stay_unverified(s, in) && !verify_here(s))
            break;
        s->in_first = in->next;
        if (s->in_first == NULL)
            s->in_end = &s->in_first;
        count_out(s, in);
        make_way(s, in);
        struct shell_inbound **slot = surplus_slot(s, in);
        if (in->verified) {
            deliver(s, in);
        } else if (slot != NULL) {
            note_peer(s, in->peer, &in->msg);
            *slot = in;
            continue;
        }
        inbound_free(in);
    }
    return_memory(s);
    verify_next(s);
}

/* ---- the verify thread's batch */

/* A batch has all messages that wait, but ends with so many members' votes and attestations: they
 * may complete a quorum, which makes those behind them surplus. */
#define BATCH_VOTES 24u
/* It also ends with so many signatures in members' messages, since those behind them often repeat
 * the same certificate. */
#define BATCH_CHECKS 64u

struct verify_job {
    struct node_job job; /* first */
    struct node_shell *s;
    struct shell_inbound **list;
    struct shell_inbound *votes[BATCH_VOTES]; /* of the list; each has one signature */
    uint32_t count, vote_count;
};

/* Signatures are looked at in pieces, and none after a piece with a bad one. */
#define PIECE 16u

static bool all_good(const struct node_shell *s, struct shell_inbound *in)
{
    for (uint32_t at = 0; at < in->needed; at += PIECE) {
        uint32_t n = in->needed - at < PIECE ? in->needed - at : PIECE;
        in->checked = at + n;
        if (td_secp_verify_many(s->o.secp, NULL, in->ok + at, in->items + at, n) != n)
            return false;
    }
    return true;
}

/* Whether an earlier message that this one's sender answers for has failed already.  A proposal in
 * shards whose leader is not connected came by way of somebody who has not made it. */
static bool known_bad(const struct verify_job *v, uint32_t end)
{
    const struct shell_inbound *in = v->list[end];
    for (uint32_t i = 0; i < end && in->blame != BFT_NO_PEER; i++)
        if (v->list[i]->failed && v->list[i]->blame == in->blame &&
            v->list[i]->peer_serial == in->peer_serial)
            return true;
    return false;
}

/* Side by side, signatures take less time each. */
static void verify_votes(const struct node_shell *s, const struct verify_job *v)
{
    struct td_secp_item items[BATCH_VOTES];
    bool ok[BATCH_VOTES];
    for (uint32_t i = 0; i < v->vote_count; i++)
        items[i] = v->votes[i]->items[0];
    if (v->vote_count > 0)
        (void)td_secp_verify_many(s->o.secp, NULL, ok, items, v->vote_count);
    for (uint32_t i = 0; i < v->vote_count; i++) {
        v->votes[i]->ok[0] = ok[i];
        v->votes[i]->checked = 1;
    }
}

/* A message with a bad signature costs a piece, and its sender's other messages of the batch
 * nothing: else a stranger's queue of them would be what honest votes wait behind. */
void shell_verify_run(void *ctx, struct node_job *jobs)
{
    const struct node_shell *s = ctx;
    for (struct node_job *j = jobs; j != NULL; j = j->next) {
        struct verify_job *v = (struct verify_job *)j;
        bool any = false;
        verify_votes(s, v);
        for (uint32_t i = 0; i < v->count; i++) {
            struct shell_inbound *in = v->list[i];
            in->failed =
                in->checked > 0 ? !in->ok[0] : (any && known_bad(v, i)) || !all_good(s, in);
            any |= in->failed;
        }
    }
}

static void verify_drop(struct node_job *job)
{
    struct verify_job *v = (struct verify_job *)job;
    free(v->list);
    free(v);
}

static void judged(struct node_shell *s, struct shell_inbound *in)
{
    s->stats.verified += in->checked;
    for (uint32_t k = 0; k < in->checked; k++)
        if (in->ok[k])
            bft_sigcache_add(&s->cache, &in->checks[k]);
    in->verified = true;
}

static void verify_done(struct node_job *job)
{
    struct verify_job *v = (struct verify_job *)job;
    struct node_shell *s = v->s;
    s->verifying = false;
    s->stats.verify_batches++;
    for (uint32_t i = 0; i < v->count; i++)
        judged(s, v->list[i]);
    verify_drop(job);
    drain(s);
}

static void verify_now(struct node_shell *s, struct shell_inbound *in)
{
    in->failed = !all_good(s, in);
    judged(s, in);
}

/* Two hand-overs between threads cost about what one signature does, and come on top of a vote's
 * way.  So the loop looks at a few signatures itself: in a small set at anybody's, in a middling
 * one at those that members send.  In a large one it would keep the other cores from helping. */
#define HERE_CHECKS 4u
#define HERE_VALIDATORS 16u
#define HERE_VALIDATORS_FROM_MEMBERS 64u

static bool verify_here(struct node_shell *s)
{
    struct shell_inbound *in = s->in_first;
    const struct bft_set *set = s->verify_ctx.sets.cur;
    if (s->verifying || s->in_checks > HERE_CHECKS || set == NULL ||
        set->count > HERE_VALIDATORS_FROM_MEMBERS ||
        (set->count > HERE_VALIDATORS && !shell_is_validator(s, &s->peers[in->peer].addr)))
        return false;
    verify_now(s, in);
    return true;
}

static bool is_vote(enum bft_msg_kind kind)
{
    return kind == BFT_MSG_VOTE || kind == BFT_MSG_COMMIT || kind == BFT_MSG_ATTEST;
}

/* Takes off the checks that were made for other messages while this one waited. */
static void drop_cached_checks(struct node_shell *s, struct shell_inbound *in)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < in->needed; i++) {
        if (bft_sigcache_has(&s->cache, &in->checks[i]))
            continue;
        in->checks[kept] = in->checks[i];
        in->items[kept++] = in->items[i];
    }
    in->needed = kept;
}

static void verify_next(struct node_shell *s)
{
    if (s->verifying || s->in_first == NULL)
        return;
    struct verify_job *v = calloc(1, sizeof *v);
    struct shell_inbound **list = calloc(s->in_count, sizeof(struct shell_inbound *));
    if (v == NULL || list == NULL) {
        free(v);
        free(list);
        shell_no_memory(s);
        return;
    }
    uint32_t checks = 0;
    for (struct shell_inbound *in = s->in_first;
         in != NULL && v->vote_count < BATCH_VOTES && checks < BATCH_CHECKS; in = in->next) {
        if (in->verified || (in != s->in_first && may_stay_unverified(s, in)))
            continue;
        list[v->count++] = in;
        /* What a peer leaves behind when it is banned goes the way of a stranger's messages. */
        const struct shell_peer *p = &s->peers[in->peer];
        if (!p->up || p->serial != in->peer_serial || !shell_is_validator(s, &p->addr))
            continue;
        if (is_vote(in->msg.kind))
            v->votes[v->vote_count++] = in;
        else
            drop_cached_checks(s, in);
        checks += in->needed;
    }
    v->job.done = verify_done;
    v->job.drop = verify_drop;
    v->s = s;
    v->list = list;
    s->verifying = true;
    node_thread_put(s->verify, &v->job);
}

/* ---- arrival */

static bool may_check(struct node_shell *s, uint32_t peer, uint32_t count)
{
    struct shell_peer *p = &s->peers[peer];
    shell_forgive(&p->checked, &p->checked_ns, NODE_VERIFY_RATE, shell_mono(s));
    return s->in_checks + count <= NODE_INBOUND_CHECKS &&
           p->in_checks + count <= NODE_INBOUND_PEER_CHECKS && p->checked < NODE_VERIFY_BURST;
}

/* Fill the checks that the cache cannot answer.  False: no room or memory, or a key nobody parsed.
 */
static bool plan_checks(struct node_shell *s, struct shell_inbound *in, uint32_t count)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++)
        if (!bft_sigcache_has(&s->cache, &s->scratch[i]))
            s->scratch[kept++] = s->scratch[i];
    in->check_count = in->needed = kept;
    in->verified = kept == 0;
    if (kept == 0)
        return true;
    if (!may_check(s, in->peer, kept))
        return false;
    in->checks = malloc(kept * sizeof *in->checks);
    in->items = calloc(kept, sizeof *in->items);
    in->pubs = malloc(kept * sizeof *in->pubs);
    in->ok = calloc(kept, sizeof *in->ok);
    in->tables = calloc(kept, sizeof(struct node_blob *));
    if (in->tables == NULL || in->checks == NULL || in->items == NULL || in->pubs == NULL ||
        in->ok == NULL)
        return false;
    memcpy(in->checks, s->scratch, kept * sizeof *in->checks);
    for (uint32_t i = 0; i < kept; i++) {
        const struct bft_sig_check *k = &in->checks[i];
        const struct td_secp_pub *pub = shell_key_of(s, k->epoch, k->signer);
        if (pub == NULL)
            return false;
        in->pubs[i] = *pub;
        in->items[i] = (struct td_secp_item){
            .pub = &in->pubs[i], .digest = k->digest, .sig = k->sig, .exact = k->exact};
        const struct shell_key_table *t = &s->key_tables[k->signer];
        if (is_table_of(t, pub)) {
            in->tables[i] = node_blob_ref(t->memory);
            in->items[i].table = t->table;
        }
    }
    return true;
}

/* Enough for all but a TC and answers.  Hundreds of messages may wait, each with its arena. */
#define SMALL_ARENA_BYTES 2048u

static enum bft_verdict decode(struct shell_inbound *in, size_t arena_bytes)
{
    free(in->memory);
    in->memory = malloc(arena_bytes);
    if (in->memory == NULL)
        return BFT_OVERFLOW;
    td_arena_init(&in->arena, in->memory, arena_bytes);
    return bft_msg_decode(&in->msg, &in->arena, in->frame, in->len) == TD_OK ? BFT_OK
                                                                             : BFT_MALFORMED;
}

/* Frees frame and arena if the message points into neither.  After a failed round every member's
 * timeout may bring 23 KB of certificates, of which nothing is left once they are stripped. */
static void free_unused_bytes(struct shell_inbound *in)
{
    const struct bft_msg *m = &in->msg;
    const bool unused = is_vote(m->kind) ||
                        (m->kind == BFT_MSG_TIMEOUT && m->u.timeout.lock_qc == NULL &&
                         m->u.timeout.entry.kind == BFT_ENTRY_NONE) ||
                        (m->kind == BFT_MSG_STATUS && m->u.status.high_qc == NULL &&
                         m->u.status.entry.kind == BFT_ENTRY_NONE);
    if (!unused)
        return;
    free(in->frame);
    free(in->memory);
    in->frame = in->memory = NULL;
}

static enum bft_verdict admit(struct node_shell *s, struct shell_inbound *in)
{
    enum bft_verdict v = decode(in, SMALL_ARENA_BYTES);
    if (v == BFT_MALFORMED)
        v = decode(in, BFT_DECODE_ARENA_BYTES);
    if (v != BFT_OK)
        return v;
    if (!bft_strip_processed(s->replica, &in->msg))
        return BFT_DUPLICATE;
    free_unused_bytes(in);
    uint32_t count = 0;
    v = bft_verify_collect(&s->verify_ctx, &in->msg, s->scratch, &count);
    if (v != BFT_OK)
        return v;
    return plan_checks(s, in, count) ? BFT_OK : BFT_OVERFLOW;
}

static bool has_room(const struct node_shell *s, uint32_t peer, size_t len)
{
    const struct shell_peer *p = &s->peers[peer];
    return s->in_count < NODE_INBOUND_MAX && s->in_bytes + len <= NODE_INBOUND_BYTES &&
           p->in_count < NODE_INBOUND_PEER_MAX && p->in_bytes + len <= NODE_INBOUND_PEER_BYTES;
}

/* Takes `frame`, a reference to from->txs. */
static void enqueue(struct node_shell *s, const struct shell_relayed *from, uint8_t *frame,
                    size_t len)
{
    const uint32_t peer = from->peer;
    struct shell_inbound *in = has_room(s, peer, len) ? calloc(1, sizeof *in) : NULL;
    if (in == NULL) {
        free(frame);
        refused(s, from->blame, BFT_OVERFLOW);
        return;
    }
    in->peer = peer;
    in->peer_serial = s->peers[peer].serial;
    in->blame = from->blame;
    in->txs = node_blob_ref(from->txs);
    in->frame = frame;
    in->len = len;
    enum bft_verdict v = admit(s, in);
    if (v == BFT_UNKNOWN_EPOCH && in->msg.kind == BFT_MSG_BLOCKS)
        (void)shell_mend_arrived(s, peer, &in->msg.u.blocks, false);
    if (v != BFT_OK) {
        refused(s, in->blame, v);
        inbound_free(in);
        return;
    }
    s->stats.proposals_received += in->msg.kind == BFT_MSG_PROPOSAL ? 1u : 0u;
    s->stats.votes_received += in->msg.kind == BFT_MSG_VOTE ? 1u : 0u;
    *s->in_end = in;
    s->in_end = &in->next;
    count_in(s, in);
    drain(s);
}

void shell_frame(void *ctx, uint32_t peer, uint8_t *body, size_t len)
{
    struct node_shell *s = ctx;
    s->stats.messages++;
    if (s->halted || peer >= BFT_PEERS_MAX || !s->peers[peer].up || len == 0) {
        free(body);
        return;
    }
    shell_remote_frame(s, peer);
    if (body[0] == BFT_MSG_TX || body[0] == NODE_BUNDLE_KIND) {
        shell_tx_frame(s, peer, body, len);
        return;
    }
    if (shell_snapshot_frame(s, peer, body, len))
        return;
    if (body[0] == SHELL_ABSENT_KIND) {
        shell_absence_frame(s, peer, body, len);
        return;
    }
    if (body[0] == BFT_SHARES_KIND) {
        shell_opening_frame(s, peer, td_bytes_of(body, len));
        free(body);
        return;
    }
    if (body[0] == NODE_RELAY_KIND) {
        shell_relay_frame(s, peer, body, len);
        return;
    }
    enqueue(s, &(struct shell_relayed){.peer = peer, .blame = peer}, body, len);
}

void shell_frame_relayed(struct node_shell *s, const struct shell_relayed *from, uint8_t *proposal,
                         size_t len)
{
    if (s->halted || !s->peers[from->peer].up)
        free(proposal);
    else
        enqueue(s, from, proposal, len);
}
