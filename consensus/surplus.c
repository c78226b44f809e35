/* Messages that arrive after their quorum.  [P-13.5] */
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

static bool is_other_member(const struct bft_replica *r, uint64_t epoch, uint16_t signer)
{
    return epoch == r->epoch && signer < r->set_cur->count && signer != r->self &&
           !r->silent[signer];
}

static const struct bft_round *round_of(const struct bft_replica *r, uint64_t round)
{
    const struct bft_round *s = &r->ring[round % BFT_ROUND_RING];
    return round > 0 && s->round == round ? s : NULL;
}

static bool surplus_vote(const struct bft_replica *r, const struct bft_vote *v)
{
    const struct bft_round *s = round_of(r, v->round);
    if (s == NULL || !is_other_member(r, v->epoch, v->signer))
        return false;
    const struct bft_seen *seen = &r->seen[v->signer];
    return s->qc.used && td_hash_eq(&s->qc.qc.hash, &v->hash) && s->qc.qc.height == v->height &&
           !may_conflict(r, &s->votes, v->signer, v->round) && seen->present[BFT_SIGNED_VOTE - 1] &&
           recent(r, seen->vote.epoch, seen->vote.round, v->round);
}

static bool surplus_commit(const struct bft_replica *r, const struct bft_commit *c)
{
    const struct bft_round *s = round_of(r, c->round);
    const struct bft_header *root = &r->tree.node[r->tree.root].header;
    if (s == NULL || !is_other_member(r, c->epoch, c->signer))
        return false;
    const struct bft_seen *seen = &r->seen[c->signer];
    return root->epoch == r->epoch && root->round >= c->round && r->proof_kind != BFT_PROOF_NONE &&
           s->qc.used && td_hash_eq(&s->qc.qc.hash, &c->hash) &&
           !may_conflict(r, &s->commits, c->signer, c->round) &&
           seen->present[BFT_SIGNED_COMMIT - 1] &&
           recent(r, seen->commit.epoch, seen->commit.round, c->round);
}

bool bft_is_surplus(const struct bft_replica *r, const struct bft_msg *m, int64_t now_ns)
{
    if (m->kind == BFT_MSG_VOTE)
        return surplus_vote(r, &m->u.vote);
    if (m->kind == BFT_MSG_COMMIT)
        return surplus_commit(r, &m->u.commit);
    return m->kind == BFT_MSG_ATTEST &&
           is_other_member(r, m->u.attest.fields.epoch, m->u.attest.signer) &&
           m->u.attest.fields.height <= r->attested_height &&
           now_ns - r->attested_at_ns < BFT_ATTEST_FRESH_NS;
}
