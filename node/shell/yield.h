/* When a node without peers leaves its remote signer to a standby.  [P-10.11]
 * It has no clock and does no I/O; times are monotonic nanoseconds. */
#pragma once

#include "consensus/validators.h"

/* Zeroed at the start. */
struct shell_yield {
    struct bft_bitmap spoke; /* the members that have sent a frame since `quorum_ns` */
    uint64_t weight;         /* theirs */
    int64_t quorum_ns;       /* it attached, or last completed a quorum of such members */
    int64_t barred_until_ns;
    uint64_t epoch, final_height;
    uint32_t doublings;
};

/* Begins the wait anew. */
void shell_yield_attached(struct shell_yield *y, int64_t now_ns);
/* Notes a frame from `member` of the set, which may be BFT_NO_SIGNER, as may `self`. */
void shell_yield_frame(struct shell_yield *y, const struct bft_set *set, uint16_t self,
                       uint16_t member, int64_t now_ns);
/* Returns whether an attached node must yield now, and then bars it from attaching for a while. */
bool shell_yield_decide(struct shell_yield *y, const struct bft_set *set, uint16_t self,
                        uint64_t final_height, int64_t status_interval_ns, int64_t now_ns);
