/* Big proposals as shards (node/shards/relay.h), between the core and the sockets.
 *
 *     send_proposal ─▶ worth it? ─▶ [relay: cut, sign] ─▶ shard i to validator i
 *     shard ─▶ whose, of whom? ─▶ [relay: check, keep] ─┬─▶ own one to everybody else
 *                                                       ╰─▶ whole: as if the leader had sent it
 *
 *     content    0  u32 length of the proposal's frame    4  that frame    ..  transactions
 *
 * 1. Transactions travel along when they came here less than two round trips to the farthest peer
 *    ago, and at most delta: others may not have them yet.  They are framed as in a payload and
 *    stand in its order.
 * 2. A shard comes from the one peer that may send it: its holder, or the leader for the own one.
 *    So there is one per peer and round to look at.
 * 3. Followers hold no shard.  Validators pass theirs on to them, too, so they need a connection to
 *    `needed` validators; else they get blocks by sync, as a follower without the leader always
 * has.
 * 4. While shards of a round still come, its payload is not asked for (shell_relay_waits); that is
 *    over NODE_RELAY_QUIET_NS after the last one and NODE_RELAY_WAIT_NS after the first.
 * 5. After a block in shards that did not become final all transactions travel along for a while:
 *    whoever sends some to one leader alone makes everybody ask that leader for them, and its line
 *    carries no n payloads in a round.  Fails such a one, too, the next goes in copies. */
#include <stdlib.h>

#include "base/core/assert.h"
#include "node/shell/gossip.h"
#include "node/shell/pool.h"
#include "node/shell/relaying.h"
#include "node/shell/remote.h"

/* Own proposals in shards that have all transactions, after a failure: what such an attack costs is
 * the fees of a full block for one round of so many. */
#define COMPLETE_TURNS 16u

struct shell_relay {
    struct node_shell *s;
    struct node_thread *thread;
    void *region;
    struct node_relay *core;       /* relay thread, as the next */
    const struct td_secp_pub *pub; /* of the leader whose shard is being judged */
    size_t waiting;                /* bytes on their way to the thread */
    struct shell_dispersal seen[NODE_RELAY_ROUNDS];
    struct bft_slot cut;     /* newest round of which this node sent shards */
    struct td_hash cut_hash; /* its block */
    bool cut_final;
    uint32_t complete; /* turns left in which all transactions travel along */
};

struct relay_job {
    struct node_job job; /* first */
    struct shell_relay *r;
    struct node_relay_plan plan;
    /* a shard */
    uint8_t *frame;
    size_t len;
    uint32_t peer;
    uint64_t serial;
    struct td_secp_pub pub;
    uint32_t self, index;
    uint64_t epoch, round; /* this node's */
    enum node_relay_verdict verdict;
    struct p2p_body *pass;
    uint8_t *proposal;
    size_t proposal_len;
    struct node_blob *txs;
    /* or a content to cut */
    struct node_blob *content;
    uint8_t *shards; /* their frames, one behind the other, until they are signed */
    struct td_hash root;
    struct p2p_body *body[NODE_RELAY_SHARDS_MAX];
};

static void job_free(struct relay_job *j)
{
    for (uint32_t i = 0; i < NODE_RELAY_SHARDS_MAX; i++)
        p2p_body_drop(j->body[i]);
    p2p_body_drop(j->pass);
    node_blob_drop(j->txs);
    node_blob_drop(j->content);
    free(j->shards);
    free(j->proposal);
    free(j->frame);
    free(j);
}

static void job_drop(struct node_job *job)
{
    job_free((struct relay_job *)job);
}

/* ---- on the relay thread */

static bool signed_by(void *ctx, const struct node_relay_plan *plan, const struct td_hash *digest,
                      const struct td_sig *sig)
{
    const struct shell_relay *r = ctx;
    (void)plan; /* the loop has found whose turn it was */
    return td_secp_verify_either(r->s->o.secp, r->pub, digest, sig);
}

/* False: the leader cut something that is no proposal. */
static bool content_open(struct relay_job *j, struct td_bytes content)
{
    struct td_reader rd;
    td_reader_init(&rd, content.ptr, content.len);
    struct td_bytes proposal = td_get_view(&rd, td_get_u32(&rd));
    struct td_bytes txs = td_get_view(&rd, rd.len - rd.pos);
    if (rd.err != TD_OK || proposal.len == 0 || proposal.len > TD_PROPOSAL_BYTES_MAX ||
        txs.len > TD_PAYLOAD_BYTES_MAX || proposal.ptr[0] != BFT_MSG_PROPOSAL)
        return false;
    j->proposal = malloc(proposal.len);
    j->txs = txs.len == 0 ? NULL : node_blob_copy(txs);
    if (j->proposal == NULL)
        return true; /* lost */
    memcpy(j->proposal, proposal.ptr, proposal.len);
    j->proposal_len = proposal.len;
    return true;
}

static void take(struct shell_relay *r, struct relay_job *j)
{
    struct node_relay_shard shard;
    struct node_relay_out out;
    node_relay_advance(r->core, j->epoch, j->round);
    r->pub = &j->pub;
    enum td_error err = node_relay_decode(&shard, td_bytes_of(j->frame, j->len));
    TD_ASSERT(err == TD_OK); /* the loop has decoded it */
    j->verdict = node_relay_take(r->core, &shard, j->self, &out);
    if (out.pass.len > 0)
        j->pass = p2p_body_new(out.pass);
    if (j->verdict == NODE_RELAY_WHOLE && !content_open(j, out.content))
        j->verdict = NODE_RELAY_UNSOUND;
}

static void frames_of(const struct relay_job *j, uint8_t *frame[NODE_RELAY_SHARDS_MAX])
{
    for (uint32_t i = 0; i < j->plan.count; i++)
        frame[i] = j->shards + i * node_relay_frame_bytes(&j->plan);
}

/* Also on the loop, with a remote signer's signature. */
static void seal(struct relay_job *j, const struct td_sig *sig)
{
    uint8_t *frame[NODE_RELAY_SHARDS_MAX];
    frames_of(j, frame);
    node_relay_seal(&j->plan, frame, sig);
    for (uint32_t i = 0; i < j->plan.count; i++)
        j->body[i] = p2p_body_new(td_bytes_of(frame[i], node_relay_frame_bytes(&j->plan)));
}

static void cut(struct shell_relay *r, struct relay_job *j)
{
    const struct node_shell *s = r->s;
    uint8_t *frame[NODE_RELAY_SHARDS_MAX];
    struct td_hash digest;
    struct td_sig sig;
    j->shards = malloc(node_relay_frame_bytes(&j->plan) * j->plan.count);
    if (j->shards == NULL)
        return;
    frames_of(j, frame);
    if (node_relay_split(&j->plan, node_blob_view(j->content), frame, &j->root)) {
        if (s->o.key == NULL)
            return; /* cut_done asks the remote signer */
        node_relay_digest(&digest, &s->config.domain.separator, &j->plan, &j->root);
        if (td_secp_sign(s->o.secp, s->o.key, &digest, &sig) == TD_OK)
            seal(j, &sig);
    }
    free(j->shards);
    j->shards = NULL;
}

static void run(void *ctx, struct node_job *jobs)
{
    for (struct node_job *job = jobs; job != NULL; job = job->next) {
        struct relay_job *j = (struct relay_job *)job;
        if (j->content != NULL)
            cut(ctx, j);
        else
            take(ctx, j);
    }
}

/* ---- who is who */

/* The shard that a validator holds; NODE_RELAY_NO_INDEX: none. */
static uint32_t index_of(uint16_t leader, uint16_t signer)
{
    if (signer == BFT_NO_SIGNER || signer == leader)
        return NODE_RELAY_NO_INDEX;
    return signer < leader ? signer : signer - 1u;
}

static uint32_t peer_of(const struct node_shell *s, const struct td_addr *addr)
{
    for (uint32_t i = 0; i < BFT_PEERS_MAX; i++)
        if (s->peers[i].up && td_addr_eq(&s->peers[i].addr, addr))
            return i;
    return BFT_NO_PEER;
}

static const struct bft_set *set_of(const struct node_shell *s, uint64_t epoch)
{
    const struct bft_set *set = s->verify_ctx.sets.cur;
    return set != NULL && set->epoch == epoch ? set : NULL;
}

/* ---- shards that arrive */

struct shell_dispersal *shell_relay_seen(struct node_shell *s, uint64_t round)
{
    return &s->relay->seen[round % NODE_RELAY_ROUNDS];
}

static struct shell_dispersal *dispersal_of(struct shell_relay *r, uint64_t epoch, uint64_t round)
{
    struct shell_dispersal *d = shell_relay_seen(r->s, round);
    if (d->epoch != epoch || d->round != round)
        *d = (struct shell_dispersal){.epoch = epoch, .round = round};
    return d;
}

static void count(struct node_shell *s, enum node_relay_verdict v)
{
    s->stats.relay.shards[v]++;
}

/* What can be said without a hash: NODE_RELAY_KEPT if the thread is to look at it. */
static enum node_relay_verdict sort_out(struct shell_relay *r, uint32_t peer,
                                        const struct node_relay_shard *shard, int32_t *points)
{
    struct node_shell *s = r->s;
    const struct node_relay_plan *p = &shard->plan;
    const struct bft_set *set = set_of(s, p->epoch);
    *points = 0;
    enum node_relay_verdict v = node_relay_window(s->view.epoch, s->view.round, p);
    if (v != NODE_RELAY_KEPT || set == NULL)
        return v == NODE_RELAY_KEPT ? NODE_RELAY_STALE : v;
    uint16_t from = bft_set_find(set, &s->peers[peer].addr);
    uint16_t leader = bft_leader_of(s->replica, p->epoch, p->round);
    bool its_own = shard->index == index_of(leader, from);
    bool mine = from == leader && shard->index == index_of(leader, s->view.signer);
    if (p->signer != leader || p->count + 1u != set->count || (!its_own && !mine)) {
        *points = 25;
        return NODE_RELAY_MISPLACED;
    }
    struct shell_dispersal *d = dispersal_of(r, p->epoch, p->round);
    if (d->whole)
        return NODE_RELAY_LATE;
    if (bft_bitmap_has(&d->came, shard->index))
        return NODE_RELAY_DUPLICATE;
    if (r->waiting + shard->frame.len > NODE_RELAY_WAITING_BYTES)
        return NODE_RELAY_NO_MEMORY;
    bft_bitmap_add(&d->came, shard->index);
    return NODE_RELAY_KEPT;
}

/* It searches all peers, so it is not for every shard. */
static uint32_t leader_peer(const struct node_shell *s, const struct node_relay_plan *plan)
{
    const struct bft_set *set = set_of(s, plan->epoch);
    return set == NULL ? BFT_NO_PEER : peer_of(s, &set->v[plan->signer].addr);
}

static void pass_on(struct shell_relay *r, struct relay_job *j)
{
    if (j->pass == NULL)
        return;
    p2p_broadcast(r->s->net, leader_peer(r->s, &j->plan), P2P_CONSENSUS, 0, j->pass);
    r->s->stats.relay.passed++;
}

static void whole(struct shell_relay *r, struct relay_job *j)
{
    struct node_shell *s = r->s;
    s->stats.relay.whole++;
    if (j->proposal == NULL)
        return;
    const uint32_t leader = leader_peer(s, &j->plan);
    /* Whoever brought the last shard is not to blame for what the leader says. */
    const struct shell_relayed from = {
        .peer = leader != BFT_NO_PEER ? leader : j->peer, .blame = leader, .txs = j->txs};
    uint8_t *proposal = j->proposal;
    j->proposal = NULL;
    shell_frame_relayed(s, &from, proposal, j->proposal_len);
}

static void take_done(struct node_job *job)
{
    struct relay_job *j = (struct relay_job *)job;
    struct shell_relay *r = j->r;
    struct node_shell *s = r->s;
    enum node_relay_verdict v = j->verdict;
    r->waiting -= j->len;
    count(s, v);
    if (v == NODE_RELAY_KEPT || v == NODE_RELAY_WHOLE) {
        struct shell_dispersal *d = dispersal_of(r, j->plan.epoch, j->plan.round);
        d->last_ns = shell_mono(s);
        d->first_ns = d->first_ns == 0 ? d->last_ns : d->first_ns;
        d->whole = v == NODE_RELAY_WHOLE;
    }
    if (v == NODE_RELAY_BAD_SIGNATURE || v == NODE_RELAY_BAD_BRANCH) {
        if (s->peers[j->peer].up && s->peers[j->peer].serial == j->serial)
            p2p_penalize(s->net, j->peer, 50, node_relay_text(v));
    } else if (v == NODE_RELAY_UNSOUND || v == NODE_RELAY_CONFLICT) {
        p2p_penalize(s->net, leader_peer(s, &j->plan), 50, node_relay_text(v));
    }
    pass_on(r, j);
    if (v == NODE_RELAY_WHOLE)
        whole(r, j);
    job_free(j);
}

static bool hand_over(struct shell_relay *r, uint32_t peer, const struct node_relay_shard *shard,
                      uint8_t *frame, size_t len)
{
    struct node_shell *s = r->s;
    const struct td_secp_pub *pub = shell_key_of(s, shard->plan.epoch, shard->plan.signer);
    struct relay_job *j = pub == NULL ? NULL : calloc(1, sizeof *j);
    if (j == NULL)
        return false;
    j->job.done = take_done;
    j->job.drop = job_drop;
    j->r = r;
    j->plan = shard->plan;
    j->frame = frame;
    j->len = len;
    j->peer = peer;
    j->serial = s->peers[peer].serial;
    j->pub = *pub;
    j->self = s->relay_mute ? NODE_RELAY_NO_INDEX : index_of(shard->plan.signer, s->view.signer);
    j->epoch = s->view.epoch;
    j->round = s->view.round;
    r->waiting += len;
    node_thread_put(r->thread, &j->job);
    return true;
}

void shell_relay_frame(struct node_shell *s, uint32_t peer, uint8_t *frame, size_t len)
{
    struct node_relay_shard shard;
    int32_t points = 50;
    enum node_relay_verdict v = NODE_RELAY_MISPLACED;
    if (node_relay_decode(&shard, td_bytes_of(frame, len)) == TD_OK)
        v = sort_out(s->relay, peer, &shard, &points);
    if (v == NODE_RELAY_KEPT && hand_over(s->relay, peer, &shard, frame, len))
        return;
    free(frame);
    count(s, v == NODE_RELAY_KEPT ? NODE_RELAY_NO_MEMORY : v);
    if (points > 0)
        p2p_penalize(s->net, peer, points, "a shard that is not this peer's to send");
}

bool shell_relay_waits(const struct node_shell *s, uint64_t epoch, uint64_t round)
{
    const struct shell_dispersal *d = &s->relay->seen[round % NODE_RELAY_ROUNDS];
    int64_t now = shell_mono(s);
    return d->epoch == epoch && d->round == round && !d->whole && d->first_ns != 0 &&
           now - d->last_ns < NODE_RELAY_QUIET_NS && now - d->first_ns < NODE_RELAY_WAIT_NS;
}

/* ---- own proposals */

static void send_shards(struct relay_job *j)
{
    struct node_shell *s = j->r->s;
    const struct bft_set *set = set_of(s, j->plan.epoch);
    for (uint16_t v = 0; set != NULL && v < set->count; v++) {
        uint32_t i = index_of(j->plan.signer, v);
        uint32_t peer = i == NODE_RELAY_NO_INDEX ? BFT_NO_PEER : peer_of(s, &set->v[v].addr);
        if (peer != BFT_NO_PEER && j->body[i] != NULL)
            p2p_send(s->net, peer, P2P_CONSENSUS, 0, j->body[i]);
    }
    job_free(j);
}

static void on_signed(void *ctx, const struct node_signer_answer *answer)
{
    struct relay_job *j = ctx;
    if (answer == NULL || answer->kind != NODE_SIGNER_SIGNATURE) {
        job_free(j); /* the signer is gone, or the round is over */
        return;
    }
    seal(j, &answer->signature);
    send_shards(j);
}

static void cut_done(struct node_job *job)
{
    struct relay_job *j = (struct relay_job *)job;
    if (j->shards == NULL)
        send_shards(j);
    else if (!shell_remote_disperse(j->r->s, &j->plan, &j->root, on_signed, j))
        job_free(j);
}

/* How many validators hold shards, and how many shards are to be needed. */
static uint32_t plan_make(const struct node_shell *s, struct node_relay_plan *plan)
{
    const struct bft_set *set = set_of(s, plan->epoch);
    uint64_t stake[BFT_SIGNERS_MAX], total = 0;
    uint32_t up = 0, n = 0;
    if (set == NULL || s->view.signer >= set->count)
        return 0;
    for (uint16_t v = 0; v < set->count; v++) {
        total += set->v[v].stake;
        if (v == s->view.signer)
            continue;
        stake[n++] = set->v[v].stake;
        up += peer_of(s, &set->v[v].addr) != BFT_NO_PEER ? 1u : 0u;
    }
    plan->signer = s->view.signer;
    plan->count = (uint8_t)n; /* < 256 */
    plan->needed = node_relay_needed(n, up, node_relay_faulty_max(stake, n, total));
    return plan->needed == 0 ? 0 : up;
}

/* How long after its arrival here a transaction may still be on its way to others. */
static uint64_t spread_ns(const struct node_shell *s)
{
    const uint64_t delta_ns = s->o.genesis->delta_ms * 1000000u;
    uint64_t spread = 0;
    for (uint32_t i = 0; i < BFT_PEERS_MAX && spread < delta_ns; i++) {
        struct p2p_peer_info info;
        if (!s->peers[i].up || !p2p_peer_info(s->net, i, &info))
            continue;
        const uint64_t bound =
            info.rtt_ns == 0 ? delta_ns : 2u * info.rtt_ns + (uint64_t)shell_gossip_pause(s);
        spread = bound > spread ? bound : spread;
    }
    return spread < delta_ns ? spread : delta_ns;
}

/* Entries of the payload that others may lack, or all, go to the front of s->built_entries. */
static uint32_t along_of(struct node_shell *s, const struct shell_payload *p, bool all)
{
    const uint64_t young_ns = spread_ns(s), now = (uint64_t)shell_mono(s);
    uint32_t n = 0, count = 0;
    if (p == NULL || p->bytes == NULL || p->hashes == NULL ||
        node_payload_decode(node_blob_view(p->bytes), s->built_entries, &count) != TD_OK ||
        count != p->count)
        return 0;
    for (uint32_t i = 0; i < count; i++) {
        struct node_mempool_tx tx;
        if (all || !shell_pool_find(s, &p->hashes[i], &tx) || now < tx.since_ns + young_ns)
            s->built_entries[n++] = s->built_entries[i];
    }
    return n;
}

static struct node_blob *content_make(struct node_shell *s, const struct bft_msg *m, uint32_t along)
{
    const size_t proposal = bft_msg_size(m), txs = node_payload_bytes(s->built_entries, along);
    struct node_blob *content = node_blob_new(4u + proposal + txs);
    struct td_writer w;
    if (content == NULL)
        return NULL;
    td_writer_init(&w, content->bytes, 4u + proposal);
    td_put_u32(&w, (uint32_t)proposal);
    bft_msg_encode(&w, m);
    TD_ASSERT(w.err == TD_OK && w.len == 4u + proposal);
    node_payload_encode(content->bytes + w.len, s->built_entries, along);
    return content;
}

void shell_relay_final(struct node_shell *s, const struct td_hash *hash)
{
    s->relay->cut_final |= td_hash_eq(hash, &s->relay->cut_hash);
}

/* Validators may lack transactions, or reach the leader and not each other, or more of them be
 * silent than stake says.  A block is final two rounds later. */
static bool had_no_luck(struct shell_relay *r, struct bft_slot now)
{
    bool failed = r->cut.epoch == now.epoch && now.round > r->cut.round + 2u && !r->cut_final;
    if (failed)
        r->cut_final = true; /* once */
    return failed;
}

bool shell_relay_proposal(struct node_shell *s, const struct bft_msg *m,
                          const struct shell_payload *payload)
{
    struct shell_relay *r = s->relay;
    const struct bft_header *h = &m->u.proposal.header;
    const struct bft_slot slot = {h->epoch, h->round};
    struct node_relay_plan plan = {.epoch = h->epoch, .round = h->round};
    /* Who has not entered the epoch does not know that its first leader is one. */
    if (h->round <= 1 || s->view.detached || bft_slot_cmp(slot, r->cut) <= 0)
        return false;
    uint32_t up = plan_make(s, &plan);
    if (up == 0)
        return false;
    if (r->complete == 0 && had_no_luck(r, slot))
        r->complete = COMPLETE_TURNS;
    uint32_t along = along_of(s, payload, r->complete > 0);
    size_t bytes = 4u + bft_msg_size(m) + node_payload_bytes(s->built_entries, along);
    plan.bytes = (uint32_t)bytes; /* a proposal and a payload at most */
    size_t frame = node_relay_frame_bytes(&plan);
    size_t least = s->o.relay_saved_min == 0 ? NODE_RELAY_SAVED_MIN : s->o.relay_saved_min;
    if (bytes <= frame || (bytes - frame) * up < least || had_no_luck(r, slot))
        return false;
    struct relay_job *j = calloc(1, sizeof *j);
    struct node_blob *content = j == NULL ? NULL : content_make(s, m, along);
    if (content == NULL) {
        free(j);
        return false;
    }
    j->job.done = cut_done;
    j->job.drop = job_drop;
    j->r = r;
    j->plan = plan;
    j->content = content;
    r->cut = slot;
    r->cut_hash = m->u.proposal.hash;
    r->cut_final = false;
    s->stats.relay.made++;
    if (r->complete > 0) {
        r->complete--;
        s->stats.relay.complete++;
    }
    node_thread_put(r->thread, &j->job);
    return true;
}

/* ---- life */

bool shell_relay_start(struct node_shell *s)
{
    struct shell_relay *r = calloc(1, sizeof *r);
    s->relay = r;
    if (r == NULL)
        return false;
    r->s = s;
    r->cut_final = true; /* nothing cut yet */
    r->region = aligned_alloc(64, (node_relay_footprint() + 63u) / 64u * 64u);
    if (r->region == NULL)
        return false;
    const struct node_relay_options o = {s->config.domain.separator, r, signed_by};
    r->core = node_relay_init(r->region, &o);
    r->thread = node_thread_new(s->mailbox, "relay", r, run);
    return r->thread != NULL;
}

void shell_relay_stop(struct node_shell *s)
{
    if (s->relay != NULL)
        node_thread_stop(s->relay->thread, 0);
}

void shell_relay_free(struct node_shell *s)
{
    if (s->relay != NULL)
        free(s->relay->region);
    free(s->relay);
    s->relay = NULL;
}
