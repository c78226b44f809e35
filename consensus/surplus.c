/* Messages that arrive after their quorum, and certificates that arrive again.  [P-13.5] */
#include "consensus/replica_internal.h"

/* The signer's newest counted message of a kind is recent, so Status lists a recent one. */
static bool recent(const struct bft_replica *r, uint64_t epoch, uint64_t seen_round, uint64_t round)
{
    return epoch == r->epoch && seen_round + BFT_ROUNDS_BACK > round;
}

/* Whether a vote or commit vote could be half of a piece of evidence with what is held. */
static bool may_conflict(const struct bft_replica *r, const struct bft_tally *tally,
                         uint16_t signer, uint64_t round)
{
    const struct bft_seen *seen = &r->seen[signer];
    return bft_bitmap_has(&tally->seen, signer) ||
           (seen->present[BFT_SIGNED_TIMEOUT - 1] && seen->timeout.epoch == r->epoch &&
            seen->timeout.round >= round);
}

static bool is_other_member(const struct bft_replica *r, uint64_t epoch, uint16_t signer,
                            int64_t now_ns)
{
    return epoch == r->epoch && signer < r->set_cur->count && signer != r->self &&
           bft_heard_lately(r, signer, now_ns);
}

static const struct bft_round *round_of(const struct bft_replica *r, uint64_t round)
{
    const struct bft_round *s = &r->ring[round % BFT_ROUND_RING];
    return round > 0 && s->round == round ? s : NULL;
}

static bool surplus_vote(const struct bft_replica *r, const struct bft_vote *v, int64_t now_ns)
{
    const struct bft_round *s = round_of(r, v->round);
    if (s == NULL || !is_other_member(r, v->epoch, v->signer, now_ns))
        return false;
    const struct bft_seen *seen = &r->seen[v->signer];
    return s->qc.used && td_hash_eq(&s->qc.qc.hash, &v->hash) && s->qc.qc.height == v->height &&
           !may_conflict(r, &s->votes, v->signer, v->round) && seen->present[BFT_SIGNED_VOTE - 1] &&
           recent(r, seen->vote.epoch, seen->vote.round, v->round);
}

static bool surplus_commit(const struct bft_replica *r, const struct bft_commit *c, int64_t now_ns)
{
    const struct bft_round *s = round_of(r, c->round);
    const struct bft_header *root = &r->tree.node[r->tree.root].header;
    if (s == NULL || !is_other_member(r, c->epoch, c->signer, now_ns))
        return false;
    const struct bft_seen *seen = &r->seen[c->signer];
    return root->epoch == r->epoch && root->round >= c->round && r->proof_kind != BFT_PROOF_NONE &&
           s->qc.used && td_hash_eq(&s->qc.qc.hash, &c->hash) &&
           !may_conflict(r, &s->commits, c->signer, c->round) &&
           seen->present[BFT_SIGNED_COMMIT - 1] &&
           recent(r, seen->commit.epoch, seen->commit.round, c->round);
}

static bool holds_qc(const struct bft_replica *r, const struct bft_qc *qc)
{
    if (qc == NULL || qc->epoch != r->epoch || qc->round == 0)
        return false;
    const struct bft_qc *held = bft_qc_held(r, qc->round);
    return held != NULL && !bft_qc_contradicts(r, qc);
}

static bool has_passed_tc(const struct bft_replica *r, const struct bft_tc *tc)
{
    const uint64_t end = r->round + (BFT_PLANT(BFT_PLANT_STRIP_CURRENT_TC) ? 1u : 0u);
    return tc->epoch == r->epoch && tc->round < end &&
           (tc->high_qc.round == 0 || holds_qc(r, &tc->high_qc));
}

static void strip(const struct bft_replica *r, const struct bft_qc **qc, struct bft_entry *entry)
{
    if (holds_qc(r, *qc))
        *qc = NULL;
    if ((entry->kind == BFT_ENTRY_QC && holds_qc(r, entry->qc)) ||
        (entry->kind == BFT_ENTRY_TC && has_passed_tc(r, entry->tc)))
        *entry = (struct bft_entry){.kind = BFT_ENTRY_NONE};
}

bool bft_strip_processed(const struct bft_replica *r, struct bft_msg *m)
{
    if (m->kind == BFT_MSG_STATUS)
        strip(r, &m->u.status.high_qc, &m->u.status.entry);
    if (m->kind == BFT_MSG_TIMEOUT)
        strip(r, &m->u.timeout.lock_qc, &m->u.timeout.entry);
    if (m->kind != BFT_MSG_CERTIFICATE)
        return true;
    const struct bft_certificate *c = &m->u.certificate;
    return !(c->kind == BFT_CERTIFICATE_QC && holds_qc(r, c->qc)) &&
           !(c->kind == BFT_CERTIFICATE_TC && has_passed_tc(r, c->tc));
}

bool bft_is_surplus(const struct bft_replica *r, const struct bft_msg *m, int64_t now_ns)
{
    if (m->kind == BFT_MSG_VOTE)
        return surplus_vote(r, &m->u.vote, now_ns);
    if (m->kind == BFT_MSG_COMMIT)
        return surplus_commit(r, &m->u.commit, now_ns);
    return m->kind == BFT_MSG_ATTEST &&
           is_other_member(r, m->u.attest.fields.epoch, m->u.attest.signer, now_ns) &&
           m->u.attest.fields.height <= r->attested_height &&
           now_ns - r->attested_at_ns < bft_stretched_ns(r, BFT_ATTEST_FRESH_NS);
}
