/* Whom an epoch excluded from leading it, told by who led it.  [P-15.3]
 *
 * With the seed, each choice of excluded signers makes one table of leaders.  Most tables differ
 * nearly everywhere; but without a signer of a thousandth of the stake, which has a slot or two, as
 * few as one slot in a hundred is another's, and some dozen blocks may agree with both tables. */
#pragma once

#include "consensus/leader.h"

/* Who proposed a block of the epoch. */
struct node_led {
    uint64_t round;
    uint16_t proposer;
};

enum node_led_verdict {
    NODE_LED_SO,
    NODE_LED_OTHERWISE, /* some block's proposer has not its place in the table */
    NODE_LED_UNSURE,    /* it may be so; one signer more or less agrees with the blocks as well */
};

/* About as many tables as there are signers are made: 0.3 s with 256. */
enum node_led_verdict node_led_judge(const struct bft_set *set, const struct bft_bitmap *excluded,
                                     const struct td_hash *seed, const struct node_led *led,
                                     uint32_t count);
