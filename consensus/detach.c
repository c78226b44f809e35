/* A key that is held by a remote signer, which may be away or serve another node.  [P-10.8]
 *
 * While the core is detached it asks for no signature and cannot know what its key signs.  It notes
 * the newest own-key messages that it sees, and judges them by the guard that it is given next. */
#include "consensus/replica_internal.h"

/* What was asked for and not answered may or may not be signed: the next guard tells. */
static void drop_unanswered(struct bft_replica *r)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < r->own_count; i++) {
        const struct bft_own o = r->own[(r->own_head + i) % BFT_OWN_MAX];
        const struct bft_slot slot = bft_signed_slot(&o.msg);
        if (o.state == BFT_OWN_WAITS) {
            r->own[(r->own_head + kept++) % BFT_OWN_MAX] = o;
        } else if (o.msg.kind == BFT_SIGNED_ATTEST) {
            const uint32_t at = (uint32_t)(slot.round % TD_ATTEST_SLOTS);
            if (r->own_attest[at].fields.height == slot.round)
                r->has_own_attest[at] = false;
        } else if (o.msg.kind == BFT_SIGNED_TIMEOUT && slot.epoch == r->epoch &&
                   slot.round == r->round) {
            r->timed_out = false;
        }
    }
    r->own_count = kept;
}

static void detach(struct bft_replica *r)
{
    r->detached = true;
    if (r->mode == BFT_MODE_ACTIVE)
        r->mode = BFT_MODE_STARTING;
    drop_unanswered(r);
}

void bft_detach_note(struct bft_replica *r, const struct bft_signed *m)
{
    struct bft_signed *noted = &r->noted[m->kind - 1];
    if (noted->kind != m->kind || bft_slot_cmp(bft_signed_slot(m), bft_signed_slot(noted)) >= 0)
        *noted = *m;
    if (r->mode == BFT_MODE_ACTIVE)
        r->noted_while_active = true;
    detach(r);
}

/* [P-10.4, P-10.6] What the signer's own guard does not know was signed somewhere else. */
static void check_noted(struct bft_replica *r)
{
    for (uint32_t i = 0; i < BFT_SIGNED_KINDS; i++) {
        const struct bft_signed m = r->noted[i];
        r->noted[i] = (struct bft_signed){0};
        if (m.kind == 0 || bft_guard_compare(&r->guard, &m) == BFT_GUARD_KNOWN)
            continue;
        if (r->noted_while_active)
            bft_halt(r, BFT_HALT_DOPPELGANGER);
        else if (bft_signed_slot(&m).epoch == r->epoch)
            r->dirty_start = true;
    }
    r->noted_while_active = false;
}

void bft_on_signer(struct bft_replica *r, const struct bft_guard *guard)
{
    detach(r);
    if (guard == NULL)
        return;
    r->detached = false;
    r->guard = *guard;
    bft_own_bind(r);
    /* [P-10.2] A standing timeout may be another node's: keep the lock that it names. */
    const struct bft_qc *named =
        r->last_timeout == r->round ? bft_qc_held(r, guard->timeout.lock_round) : NULL;
    if (named != NULL)
        bft_qc_put(r, &r->timeout_qc, named);
    else
        r->timeout_qc.used = false;
    check_noted(r);
}
