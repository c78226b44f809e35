#include "node/shell/yield.h"

#define PATIENCE_NS INT64_C(10000000000)
#define DOUBLINGS_MAX 3u
/* A standby asks its signer once a second. */
#define BARRED_NS INT64_C(2000000000)

void shell_yield_attached(struct shell_yield *y, int64_t now_ns)
{
    y->spoke = (struct bft_bitmap){{0}};
    y->weight = 0;
    y->quorum_ns = now_ns;
}

/* A node without peers may be in an epoch before its own, and must yield then too. */
static uint64_t stake_of(const struct bft_set *set, uint16_t self)
{
    return self != BFT_NO_SIGNER ? set->v[self].stake : 0;
}

void shell_yield_frame(struct shell_yield *y, const struct bft_set *set, uint16_t self,
                       uint16_t member, int64_t now_ns)
{
    if (set->epoch != y->epoch) /* which only a quorum can have ended */
        shell_yield_attached(y, now_ns);
    y->epoch = set->epoch;
    if (member == BFT_NO_SIGNER || member == self || bft_bitmap_has(&y->spoke, member))
        return;
    bft_bitmap_add(&y->spoke, member);
    y->weight += set->v[member].stake;
    if (y->weight + stake_of(set, self) >= set->quorum)
        shell_yield_attached(y, now_ns);
}

bool shell_yield_decide(struct shell_yield *y, const struct bft_set *set, uint16_t self,
                        uint64_t final_height, int64_t status_interval_ns, int64_t now_ns)
{
    if (final_height != y->final_height)
        y->doublings = 0;
    y->final_height = final_height;
    if (stake_of(set, self) >= set->quorum) /* it needs nobody */
        shell_yield_attached(y, now_ns);
    const int64_t waited_ns = now_ns - y->quorum_ns;
    if (waited_ns < PATIENCE_NS << y->doublings || waited_ns < 2 * status_interval_ns)
        return false;
    y->doublings += y->doublings < DOUBLINGS_MAX;
    y->barred_until_ns = now_ns + BARRED_NS;
    return true;
}
