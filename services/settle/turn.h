/* Whose turn it is.  Anybody may send anything to L1 and prove any batch, but one is enough: the
 * leader of the batch's last block.  When nothing comes of that, the next in the set steps in, and
 * so on; nodes outside the set come last.  Each counts from when it saw that the work could be
 * done, so no clocks are compared.  Pure.
 *
 * For a proof, the members in `first`, which have workers, go ahead of the others.  Each group
 * keeps its order, so nobody in `first` waits longer than without it, whoever else is there. */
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

/* The same if the members in `first` go ahead. */
static inline uint32_t node_turn_place_among(const struct bft_set *set, uint32_t leader,
                                             const struct bft_bitmap *first,
                                             const struct td_addr *self)
{
    const uint32_t plain = node_turn_place(set, leader, self);
    if (plain == set->count)
        return plain;
    const bool is_first = bft_bitmap_has(first, (leader + plain) % set->count);
    uint32_t place = 0;
    for (uint32_t i = 0; i < set->count; i++) {
        const bool other = bft_bitmap_has(first, (leader + i) % set->count);
        place += other == is_first ? i < plain : other;
    }
    return place;
}

/* Returns who has that place, which is below set->count. */
static inline struct td_addr node_turn_member(const struct bft_set *set, uint32_t leader,
                                              const struct bft_bitmap *first, uint32_t place)
{
    /* Twice round: those in `first`, then the others. */
    for (uint32_t i = 0; i < 2u * set->count; i++) {
        const uint32_t member = (leader + i) % set->count;
        if (bft_bitmap_has(first, member) == (i < set->count) && place-- == 0)
            return set->v[member].addr;
    }
    return (struct td_addr){};
}

/* Work `number` is due: has everybody before `place` had `each_ms` for it? */
static inline bool node_turn_is_mine(struct node_turn *t, uint64_t number, uint32_t place,
                                     uint64_t each_ms, uint64_t now_ms)
{
    if (!t->due || t->number != number)
        *t = (struct node_turn){.due = true, .number = number, .since_ms = now_ms};
    return now_ms - t->since_ms >= place * each_ms;
}
