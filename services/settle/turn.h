/* Whose turn it is.  Anybody may send anything to L1 and prove any batch, but one is enough: the
 * leader of the batch's last block.  When nothing comes of that, the next in the set steps in, and
 * so on; nodes outside the set come last.  Each counts from when it saw that the work could be
 * done, so no clocks are compared.  Pure. */
#pragma once

#include "consensus/validators.h"

/* One kind of work; zeroed: none is due. */
struct node_turn {
    bool due;
    uint64_t number, since_ms;
};

/* How many come before `self`. */
static inline uint32_t node_turn_place(const struct bft_set *set, uint32_t leader,
                                       const struct td_addr *self)
{
    uint32_t index = bft_set_find(set, self);
    return index == BFT_NO_SIGNER ? set->count
                                  : (index + set->count - leader % set->count) % set->count;
}

/* Returns who has that place, which is below set->count. */
static inline struct td_addr node_turn_member(const struct bft_set *set, uint32_t leader,
                                              uint32_t place)
{
    return set->v[(leader + place) % set->count].addr;
}

/* Work `number` is due: has everybody before `place` had `each_ms` for it? */
static inline bool node_turn_is_mine(struct node_turn *t, uint64_t number, uint32_t place,
                                     uint64_t each_ms, uint64_t now_ms)
{
    if (!t->due || t->number != number)
        *t = (struct node_turn){.due = true, .number = number, .since_ms = now_ms};
    return now_ms - t->since_ms >= place * each_ms;
}
