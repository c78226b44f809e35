#include "consensus/wire.h"

#include "consensus/plant.h"

void bft_wire_peer_note(struct bft_wire_peer *p, const struct bft_msg *m)
{
    if (m->kind == BFT_MSG_STATUS)
        p->slot = (struct bft_slot){m->u.status.epoch, m->u.status.round};
    if (m->kind == BFT_MSG_COMMIT)
        p->committed = m->u.commit;
    if (m->kind == BFT_MSG_TIMEOUT) {
        p->slot = (struct bft_slot){m->u.timeout.t.epoch, m->u.timeout.t.round};
        p->lock = (struct bft_slot){m->u.timeout.t.epoch, m->u.timeout.t.lock_round};
    }
}

static bool has_committed(const struct bft_wire_peer *p, const struct bft_qc *qc)
{
    return qc->round > 0 && qc->epoch == p->committed.epoch && qc->round == p->committed.round &&
           td_hash_eq(&qc->hash, &p->committed.hash);
}

/* A commit vote or a timeout shows that its sender has processed that QC. */
static bool has_processed(const struct bft_wire_peer *p, const struct bft_qc *qc)
{
    if (BFT_PLANT(BFT_PLANT_STATUS_OLD_LOCK) && qc->epoch == p->lock.epoch && p->lock.round > 0)
        return true;
    return has_committed(p, qc) ||
           (qc->round > 0 && qc->epoch == p->lock.epoch && qc->round == p->lock.round);
}

static bool has_reached(const struct bft_wire_peer *p, uint64_t epoch, uint64_t round)
{
    return bft_slot_cmp(p->slot, (struct bft_slot){epoch, round}) >= 0;
}

/* The QC that proves the timeout's lock, wherever it travels; NULL if it carries none. */
static const struct bft_qc *lock_of(const struct bft_timeout_msg *t)
{
    const struct bft_qc *qc = t->lock_qc != NULL              ? t->lock_qc
                              : t->entry.kind == BFT_ENTRY_TC ? &t->entry.tc->high_qc
                                                              : t->entry.qc;
    return qc != NULL && qc->round == t->t.lock_round ? qc : NULL;
}

bool bft_wire_timeout_may_shorten(const struct bft_wire_peer *p, const struct bft_timeout_msg *t)
{
    const struct bft_qc *lock = lock_of(t);
    if (lock == NULL || (!has_committed(p, lock) && !BFT_PLANT(BFT_PLANT_SHORT_WITHOUT_LOCK)))
        return false;
    if (BFT_PLANT(BFT_PLANT_SHORT_WITHOUT_ENTRY))
        return true;
    /* The QC of the round before has itself led the peer into this one. */
    return lock->round + 1u == t->t.round || has_reached(p, t->t.epoch, t->t.round);
}

struct bft_msg bft_wire_timeout_shorten(const struct bft_timeout_msg *t)
{
    return (struct bft_msg){.kind = BFT_MSG_TIMEOUT, .u.timeout.t = t->t};
}

void bft_wire_status_shorten(const struct bft_wire_peer *p, struct bft_status *status)
{
    const struct bft_qc *high = status->high_qc;
    const bool repeats_high = status->entry.kind == BFT_ENTRY_QC && high != NULL &&
                              status->entry.qc->round == high->round;
    if (repeats_high || has_reached(p, status->epoch, status->round))
        status->entry = (struct bft_entry){.kind = BFT_ENTRY_NONE};
    if (high != NULL && has_processed(p, high))
        status->high_qc = NULL;
}
