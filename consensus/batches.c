/* Batch attestations: what L1 checks.  [P-9.6]
 *
 *   executed batch end ──open──▶ tally ──weight Q──▶ BatchCert (effect), kept to answer others
 *
 * The height in these messages is not part of what is signed, so nothing is believed of it: a
 * message counts only for an end that this node has executed with exactly that batch hash. */
#include "consensus/replica_internal.h"

#include "base/core/memory.h"

#define FOLLOWERS_IN_TURN (BFT_OUT_MAX / 4u)

/* The set that signs batches of `epoch`: this one's, or the one before's until its last batch is
 * certified; else NULL. */
static const struct bft_set *batch_set(const struct bft_replica *r, uint64_t epoch)
{
    if (epoch == r->epoch)
        return r->set_cur;
    return epoch + 1u == r->epoch && r->has_prev ? r->set_prev : NULL;
}

/* [P-9.6] One per batch end, also for the last batch of the epoch just left: nothing else may be
 * signed in that epoch any more, but without this its certificate could stay a signer short.  So
 * also by who has left the set since, and follows. */
static void batch_sign(struct bft_replica *r, const struct bft_final_block *b)
{
    const struct bft_set *set = batch_set(r, b->header.epoch);
    uint16_t signer = set != NULL ? bft_set_find(set, &r->cfg.self) : BFT_NO_SIGNER;
    bool may = r->mode == BFT_MODE_ACTIVE || r->mode == BFT_MODE_FOLLOWER;
    if (!may || signer == BFT_NO_SIGNER || !b->executed || !b->header.end_batch ||
        b->header.height <= r->batch_floor || !bft_own_room(r) ||
        bft_own_pending(r, BFT_SIGNED_BATCH, b->header.height))
        return;
    for (uint32_t i = 0; i < BFT_BATCH_ROUNDS; i++)
        if (r->has_own_batch[i] && r->own_batch[i].height == b->header.height)
            return;
    struct bft_signed m = {.kind = BFT_SIGNED_BATCH};
    m.u.batch.epoch = b->header.epoch;
    m.u.batch.set_hash = set->hash;
    m.u.batch.batch_hash = b->exec.batch_hash;
    m.u.batch.height = b->header.height;
    m.u.batch.signer = signer;
    bft_own_sign(r, &m, 0);
}

void bft_batch_sign_missing(struct bft_replica *r)
{
    uint64_t low = r->executed_height > BFT_FINAL_RING ? r->executed_height - BFT_FINAL_RING : 0;
    for (uint64_t h = low + 1u; h <= r->executed_height; h++) {
        const struct bft_final_block *b = bft_final_peek(r, h);
        if (b != NULL)
            batch_sign(r, b);
    }
}

static struct bft_batch_round *batch_find(struct bft_replica *r, uint64_t height)
{
    for (uint32_t i = 0; i < BFT_BATCH_ROUNDS; i++)
        if (height > 0 && r->batch_round[i].height == height)
            return &r->batch_round[i];
    return NULL;
}

bool bft_batch_awaited(const struct bft_replica *r, uint64_t height)
{
    for (uint32_t i = 0; i < BFT_BATCH_ROUNDS; i++) {
        const struct bft_batch_round *s = &r->batch_round[i];
        if (s->height == height)
            return !s->done && bft_epoch_ends(bft_epochs_of(&r->cfg), height) &&
                   batch_set(r, s->epoch) != NULL;
    }
    return false;
}

/* [P-9.7] Only the newest ends hold, which every guard can still repeat after a restart. */
bool bft_batch_holds(const struct bft_replica *r, uint64_t height)
{
    for (uint32_t i = 0; i < BFT_BATCH_ROUNDS && r->cfg.has_l1; i++) {
        const struct bft_batch_round *s = &r->batch_round[i];
        if (s->done || s->height <= r->attested_height || s->height > height)
            continue;
        uint32_t newer = 0;
        for (uint32_t k = 0; k < BFT_BATCH_ROUNDS; k++)
            newer += r->batch_round[k].height > s->height;
        if (newer < BFT_GUARD_BATCHES)
            return true;
    }
    return false;
}

static void open_round(struct bft_replica *r, const struct bft_final_block *b)
{
    const struct bft_set *set = batch_set(r, b->header.epoch);
    struct bft_batch_round *s = NULL;
    if (set == NULL || !b->header.end_batch || b->header.height <= r->batch_floor ||
        batch_find(r, b->header.height) != NULL)
        return;
    for (uint32_t i = 0; i < BFT_BATCH_ROUNDS; i++)
        if ((s == NULL || r->batch_round[i].height < s->height) &&
            !bft_batch_awaited(r, r->batch_round[i].height))
            s = &r->batch_round[i]; /* the oldest end gives way */
    TD_ASSERT(s != NULL);           /* two epochs have two last ends; there are more rooms */
    s->height = b->header.height;
    s->epoch = b->header.epoch;
    s->set_hash = set->hash;
    s->batch_hash = b->exec.batch_hash;
    s->done = false;
    memset(s->answered, 0, sizeof s->answered);
    bft_tally_reset(&s->tally);
}

void bft_batch_open(struct bft_replica *r, const struct bft_final_block *b)
{
    if (!b->header.end_batch)
        return;
    open_round(r, b);
    bft_batch_sign_missing(r); /* in order: the guard admits none below its newest */
    for (uint32_t i = 0; i < BFT_BATCH_ROUNDS; i++) /* signed before a restart */
        if (r->has_own_batch[i] && r->own_batch[i].height == b->header.height)
            (void)bft_on_batch_attest(r, &r->own_batch[i], BFT_NO_PEER);
}

void bft_batch_restore(struct bft_replica *r, uint64_t certified)
{
    /* [P-9.7] Others may wait for an end above the attested height, and need this signature. */
    r->batch_floor =
        r->cfg.has_l1 && r->attested_height < certified ? r->attested_height : certified;
    uint64_t low = r->executed_height > BFT_FINAL_RING ? r->executed_height - BFT_FINAL_RING : 0;
    for (uint64_t h = low + 1u; h <= r->executed_height; h++) {
        const struct bft_final_block *b = bft_final_peek(r, h);
        if (b != NULL && b->executed)
            open_round(r, b);
    }
}

static void make_cert(struct bft_replica *r, const struct bft_batch_round *s, uint32_t group,
                      struct bft_batch_cert *out)
{
    *out = (struct bft_batch_cert){.epoch = s->epoch,
                                   .set_hash = s->set_hash,
                                   .batch_hash = s->batch_hash,
                                   .height = s->height,
                                   .signers = s->tally.group[group].signers,
                                   .sigs = r->scratch_attest.sigs};
    out->sig_count = bft_tally_collect(&s->tally, group, r->scratch_attest.sigs);
}

static bool is_follower(const struct bft_peer *p)
{
    return p->up && p->signer == BFT_NO_SIGNER;
}

/* About the least number of chosen members: 32 with the node's threshold. */
static uint32_t offering_members(const struct bft_replica *r)
{
    return (bft_large_set(r) + 1u) / 2u;
}

/* How many of them get a certificate that was formed here: four with the node's threshold.  If all
 * are faulty or behind, repetitions bring the certificate. */
static uint32_t chosen_told(const struct bft_replica *r)
{
    return (offering_members(r) + 7u) / 8u;
}

/* [P-9.7] In a large set only some members offer a batch's certificate to the others, chosen by its
 * hash. */
static bool is_chosen(const struct bft_replica *r, const struct bft_batch_round *s, uint16_t signer)
{
    const uint32_t members = r->set_cur->count;
    return bft_in_large_set(r) && signer != BFT_NO_SIGNER &&
           (signer + s->batch_hash.b[0]) % (members / offering_members(r)) == 0;
}

/* A member with more followers than a step can send to in turn leaves nothing to the chosen. */
static bool leaves_to_chosen(const struct bft_replica *r, const struct bft_batch_round *s)
{
    uint32_t followers = 0;
    if (!bft_in_large_set(r) || !bft_active(r) || is_chosen(r, s, r->self))
        return false;
    for (uint32_t i = 0; i < r->peer_high; i++)
        followers += is_follower(&r->peer[i]);
    return followers <= FOLLOWERS_IN_TURN;
}

static bool send_cert(struct bft_replica *r, uint32_t peer, const struct bft_batch_cert *copy)
{
    struct bft_msg *m = copy != NULL ? bft_out(r, peer, BFT_MSG_BATCH_CERT) : NULL;
    if (m != NULL)
        m->u.batch_cert = *copy;
    return m != NULL;
}

/* Sends to followers, which have no attestation to repeat, and to up to `chosen` of the chosen. */
static void send_narrowly(struct bft_replica *r, const struct bft_batch_round *s,
                          const struct bft_batch_cert *copy, uint32_t chosen)
{
    uint32_t followers = FOLLOWERS_IN_TURN;
    for (uint32_t k = 0; k < r->peer_high; k++) {
        const uint32_t i = (r->self + k) % r->peer_high; /* so that not all pick the same */
        const struct bft_peer *p = &r->peer[i];
        if (is_follower(p) && followers > 0)
            followers -= send_cert(r, i, copy);
        else if (p->up && is_chosen(r, s, p->signer) && chosen > 0)
            chosen -= send_cert(r, i, copy);
    }
}

/* formed: of single attestations, some of which came too early for slower nodes. */
static void certified(struct bft_replica *r, struct bft_batch_round *s, bool formed)
{
    struct bft_batch_cert cert;
    s->done = true;
    make_cert(r, s, 0, &cert);
    const struct bft_batch_cert *copy = bft_export_batch(r, &cert);
    if (copy != NULL)
        bft_fx(r, BFT_FX_BATCH_CERT)->u.batch = copy;
    if (!r->cfg.has_l1)
        return;
    if (leaves_to_chosen(r, s)) {
        r->batch_certs_to_chosen++;
        memset(s->answered, 0xff, sizeof s->answered); /* until the next resend */
        /* No other member may have been early enough for all attestations. */
        send_narrowly(r, s, copy, formed ? chosen_told(r) : 0);
    } else if (formed || (bft_active(r) && is_chosen(r, s, r->self))) {
        (void)send_cert(r, BFT_NO_PEER, copy);
    } else {
        send_narrowly(r, s, copy, 0);
    }
    bft_attest_sign_missing(r); /* [P-9.7] */
}

/* Somebody still repeats an attestation for a batch that is certified here. */
static void answer(struct bft_replica *r, struct bft_batch_round *s, uint32_t peer)
{
    if (peer >= BFT_PEERS_MAX || (s->answered[peer / 64u] >> (peer % 64u) & 1u) != 0)
        return;
    struct bft_batch_cert cert;
    make_cert(r, s, 0, &cert);
    if (send_cert(r, peer, bft_export_batch(r, &cert)))
        s->answered[peer / 64u] |= UINT64_C(1) << (peer % 64u);
}

/* The open or certified end these fields name, or the verdict that says why not. */
static enum bft_verdict place(struct bft_replica *r, uint64_t epoch, uint64_t height,
                              const struct td_hash *batch_hash, struct bft_batch_round **slot)
{
    if (batch_set(r, epoch) == NULL)
        return epoch < r->epoch ? BFT_STALE : BFT_FAR_FUTURE;
    *slot = batch_find(r, height);
    if (*slot == NULL)
        return height > r->executed_height ? BFT_FAR_FUTURE : BFT_STALE;
    bool same = (*slot)->epoch == epoch && td_hash_eq(&(*slot)->batch_hash, batch_hash);
    return same ? BFT_OK : BFT_BAD_LINK;
}

enum bft_verdict bft_on_batch_attest(struct bft_replica *r, const struct bft_batch_attest *b,
                                     uint32_t peer)
{
    struct bft_batch_round *s;
    if (r->cfg.has_l1 && b->epoch <= r->epoch && b->height <= r->attested_height)
        bft_attest_answer(r, b->epoch, peer); /* [P-9.7] who waits has no Attest to repeat */
    enum bft_verdict at = place(r, b->epoch, b->height, &b->batch_hash, &s);
    if (at != BFT_OK)
        return at;
    const struct bft_set *set = batch_set(r, b->epoch);
    if (b->signer >= set->count)
        return BFT_OUTSIDER;
    if (s->done) {
        answer(r, s, peer);
        return BFT_STALE;
    }
    uint32_t g;
    if (bft_tally_add(&s->tally, set, b->signer, &b->batch_hash, b->height, &b->sig, &g) !=
        BFT_TALLY_NEW)
        return BFT_DUPLICATE;
    if (s->tally.group[g].weight >= set->quorum)
        certified(r, s, true);
    return BFT_OK;
}

enum bft_verdict bft_on_batch_cert(struct bft_replica *r, const struct bft_batch_cert *c)
{
    struct bft_batch_round *s;
    enum bft_verdict at = place(r, c->epoch, c->height, &c->batch_hash, &s);
    if (at != BFT_OK)
        return at;
    if (s->done)
        return BFT_DUPLICATE;
    const struct bft_set *set = batch_set(r, c->epoch);
    uint32_t next = 0, g;
    for (uint16_t i = 0; i < set->count; i++)
        if (bft_bitmap_has(&c->signers, i))
            (void)bft_tally_add(&s->tally, set, i, &c->batch_hash, c->height, &c->sigs[next++], &g);
    if (s->tally.group_count > 0 && s->tally.group[0].weight >= set->quorum)
        certified(r, s, false);
    return BFT_OK;
}

/* With the attestations, every two seconds: own ones for ends that are not certified yet. */
void bft_batch_resend(struct bft_replica *r)
{
    bft_batch_sign_missing(r);
    for (uint32_t i = 0; i < BFT_BATCH_ROUNDS; i++) {
        struct bft_batch_round *s =
            r->has_own_batch[i] ? batch_find(r, r->own_batch[i].height) : NULL;
        if (s == NULL || s->done)
            continue;
        struct bft_msg *m = bft_out(r, BFT_NO_PEER, BFT_MSG_BATCH_ATTEST);
        if (m != NULL)
            m->u.batch_attest = r->own_batch[i];
    }
}
