#include "consensus/absence.h"

#include "base/core/memory.h"
#include "consensus/verify.h"

/* The index of an address, or a->count. */
static uint32_t find(const struct bft_absence *a, const struct td_addr *addr)
{
    uint32_t low = 0, high = a->count;
    while (low < high) {
        const uint32_t middle = (low + high) / 2u;
        const int order = memcmp(a->member[middle].addr.b, addr->b, sizeof addr->b);
        if (order == 0)
            return middle;
        if (order < 0)
            low = middle + 1u;
        else
            high = middle;
    }
    return a->count;
}

void bft_absence_members(struct bft_absence *a, const struct bft_set *set)
{
    uint32_t stay = 0;
    for (uint32_t i = 0; i < a->count; i++)
        if (bft_set_find(set, &a->member[i].addr) != BFT_NO_SIGNER)
            a->member[stay++] = a->member[i];
    /* Both lists are sorted, so from the top down nobody is overwritten before being moved. */
    for (uint32_t i = set->count; i-- > 0;) {
        if (stay > 0 && td_addr_eq(&a->member[stay - 1u].addr, &set->v[i].addr))
            a->member[i] = a->member[--stay];
        else
            a->member[i] = (struct bft_absence_member){.addr = set->v[i].addr};
    }
    a->count = set->count;
}

/* A vote in `slot`, or with round 0 an attestation of `height`. */
static void signed_by(struct bft_absence *a, const struct bft_sets *sets, uint32_t signer,
                      struct bft_slot slot, uint64_t height)
{
    const struct bft_set *set = bft_sets_find(sets, slot.epoch);
    const uint32_t i =
        set != NULL && signer < set->count ? find(a, &set->v[signer].addr) : a->count;
    if (i == a->count)
        return;
    struct bft_absence_member *m = &a->member[i];
    if (slot.round > 0 && bft_slot_cmp(slot, m->voted) > 0) {
        m->voted = slot;
        m->absent_ms = 0;
    } else if (height > m->attested) {
        m->attested = height;
        m->absent_ms = 0;
    }
}

static void signed_by_all(struct bft_absence *a, const struct bft_sets *sets,
                          const struct bft_bitmap *signers, struct bft_slot slot, uint64_t height)
{
    for (uint32_t i = 0; i < BFT_SIGNERS_MAX; i++)
        if (bft_bitmap_has(signers, i))
            signed_by(a, sets, i, slot, height);
}

/* Its certificates show members to whom this node has no connection. */
static void proposal(struct bft_absence *a, const struct bft_sets *sets,
                     const struct bft_proposal *p)
{
    const struct bft_attest_cert *c = p->attest_cert;
    signed_by_all(a, sets, &p->qc.signers, (struct bft_slot){p->qc.epoch, p->qc.round}, 0);
    if (c != NULL)
        signed_by_all(a, sets, &c->signers, (struct bft_slot){c->fields.epoch, 0},
                      c->fields.height);
}

void bft_absence_message(struct bft_absence *a, const struct bft_sets *sets,
                         const struct bft_msg *m)
{
    const struct bft_vote *vote = &m->u.vote;
    const struct bft_commit *commit = &m->u.commit;
    const struct bft_attest *attest = &m->u.attest;
    if (m->kind == BFT_MSG_VOTE)
        signed_by(a, sets, vote->signer, (struct bft_slot){vote->epoch, vote->round}, 0);
    else if (m->kind == BFT_MSG_COMMIT)
        signed_by(a, sets, commit->signer, (struct bft_slot){commit->epoch, commit->round}, 0);
    else if (m->kind == BFT_MSG_ATTEST)
        signed_by(a, sets, attest->signer, (struct bft_slot){attest->fields.epoch, 0},
                  attest->fields.height);
    else if (m->kind == BFT_MSG_PROPOSAL)
        proposal(a, sets, &m->u.proposal);
}

void bft_absence_block(struct bft_absence *a, uint64_t ts_ms, uint64_t interval_ms, bool live)
{
    const uint64_t most = interval_ms + BFT_ABSENCE_STEP_MS;
    const uint64_t passed = a->ts_ms != 0 && ts_ms > a->ts_ms ? ts_ms - a->ts_ms : 0;
    a->ts_ms = ts_ms;
    for (uint32_t i = 0; live && i < a->count; i++)
        a->member[i].absent_ms += passed < most ? passed : most;
}

uint64_t bft_absence_ms(const struct bft_absence *a, const struct td_addr *validator)
{
    const uint32_t i = find(a, validator);
    return i < a->count ? a->member[i].absent_ms : 0;
}
