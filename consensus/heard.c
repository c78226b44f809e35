/* Which members are heard, and whose rounds are skipped.  [P-3.7, P-3.8] */
#include "consensus/replica_internal.h"

/* Rounds without a QC after which every leader gets its timer again. */
#define SKIPS_MAX 16u

static int64_t window_ns(const struct bft_replica *r)
{
    return 2 * (r->cfg.block_interval_ns + 4 * r->cfg.delta_ns);
}

void bft_heard_start(struct bft_replica *r)
{
    for (uint32_t i = 0; i < r->set_cur->count; i++)
        r->seen[i].heard.at_ns = r->now_ns;
    for (uint32_t i = 0; i < BFT_HEARD_ROUNDS; i++)
        r->entered_ns[i] = r->now_ns;
}

/* A node that has just started knows no member's newest message, so any old one would be news.
 * Where rounds are short, a distant member's messages are many rounds old when they arrive. */
static bool is_recent(const struct bft_replica *r, enum bft_signed_kind kind, struct bft_slot slot)
{
    uint64_t back = BFT_ROUNDS_BACK;
    for (uint32_t i = 0; i < 2; i++)
        back = r->window_rounds[i] > back ? r->window_rounds[i] : back;
    if (kind == BFT_SIGNED_ATTEST)
        return slot.round >= r->attested_height || r->attested_height - slot.round <= back;
    const uint64_t round = slot.epoch < r->epoch ? 0 : slot.round;
    return slot.epoch > r->epoch || round >= r->round || r->round - round <= back;
}

void bft_heard_message(struct bft_replica *r, const struct bft_signed *m)
{
    const struct bft_slot slot = bft_signed_slot(m);
    struct bft_sets sets;
    bft_sets_get(r, &sets);
    const struct bft_set *set = bft_sets_find(&sets, slot.epoch);
    uint16_t member = bft_signed_signer(m);
    if (set == NULL || member >= set->count || !is_recent(r, m->kind, slot))
        return;
    if (set != r->set_cur)
        member = bft_set_find(r->set_cur, &set->v[member].addr);
    if (member == BFT_NO_SIGNER)
        return;
    struct bft_heard *heard = &r->seen[member].heard;
    if (bft_slot_cmp(slot, heard->newest[m->kind - 1]) <= 0) /* anybody could have replayed it */
        return;
    heard->newest[m->kind - 1] = slot;
    heard->at_ns = r->now_ns;
    heard->has_left = false;
}

void bft_heard_connections(struct bft_replica *r, uint16_t member)
{
    if (member == BFT_NO_SIGNER)
        return;
    bool is_connected = false;
    for (uint32_t i = 0; i < r->peer_high; i++)
        is_connected |= r->peer[i].up && r->peer[i].signer == member;
    r->seen[member].heard.has_left = !is_connected;
}

bool bft_heard_lately(const struct bft_replica *r, uint16_t member, int64_t now_ns)
{
    const struct bft_heard *heard = &r->seen[member].heard;
    return !heard->has_left && now_ns - heard->at_ns <= window_ns(r) / 2 &&
           heard->at_ns >= r->entered_ns[1];
}

static bool is_heard(const struct bft_replica *r, uint32_t member)
{
    const struct bft_heard *heard = &r->seen[member].heard;
    const bool in_rounds = heard->at_ns >= r->entered_ns[BFT_HEARD_ROUNDS - 1u] &&
                           !BFT_PLANT(BFT_PLANT_HEARD_BY_TIME_ONLY);
    return member == r->self ||
           (!heard->has_left && (in_rounds || r->now_ns - heard->at_ns <= window_ns(r)));
}

static bool may_skip(const struct bft_replica *r)
{
    return r->round - r->high_qc.qc.round <= SKIPS_MAX;
}

static bool skips(const struct bft_replica *r)
{
    uint64_t unheard = 0;
    if (!may_skip(r) || is_heard(r, bft_leaders_at(&r->leaders, r->round)))
        return false;
    for (uint32_t i = 0; i < r->set_cur->count; i++)
        unheard += is_heard(r, i) ? 0 : r->set_cur->v[i].stake;
    return unheard < r->set_cur->weak || BFT_PLANT(BFT_PLANT_SKIP_WHEN_CUT_OFF);
}

bool bft_skip_decide(struct bft_replica *r, uint64_t left)
{
    TD_ASSERT(left < r->round);
    const bool is_skipped = skips(r);
    r->skipped = left == 0 || r->round - left > SKIPS_MAX ? 0 : r->skipped << (r->round - left);
    r->skipped |= is_skipped;
    r->rounds_skipped += is_skipped;
    for (uint32_t i = BFT_HEARD_ROUNDS - 1u; i > 0; i--)
        r->entered_ns[i] = r->entered_ns[i - 1u];
    r->entered_ns[0] = r->now_ns;
    if (r->now_ns - r->window_began_ns >= window_ns(r)) {
        r->window_began_ns = r->now_ns;
        r->window_rounds[1] = r->window_rounds[0];
        r->window_rounds[0] = 0;
    }
    r->window_rounds[0]++;
    return is_skipped;
}

uint64_t bft_failed_rounds(const struct bft_replica *r)
{
    const uint64_t since_lock = r->round - 1u - r->high_qc.qc.round;
    uint64_t failed = since_lock;
    for (uint64_t back = 1; may_skip(r) && back <= since_lock; back++)
        failed -= r->skipped >> back & 1u;
    return failed;
}
