/* For how long each member of the current set has been absent.  [P-19.1]
 *
 * Time is that of final blocks which this node saw being made, so neither a halt nor this node's
 * own downtime counts against anybody.  A signature counts however late it arrives, but only if it
 * is newer than the member's last one: replaying old messages keeps nobody present. */
#pragma once

#include "consensus/message.h"
#include "consensus/validators.h"

/* The most that one block adds beyond the block interval. */
#define BFT_ABSENCE_STEP_MS 60000u

struct bft_absence_member {
    struct td_addr addr;
    struct bft_slot voted; /* its newest vote or commit vote */
    uint64_t attested;     /* its newest attested height */
    uint64_t absent_ms;
};

/* Zeroed, it has no members. */
struct bft_absence {
    uint64_t ts_ms; /* of the last block; 0: none yet */
    uint32_t count;
    struct bft_absence_member member[BFT_SIGNERS_MAX]; /* in the order of the set */
};

/* `set` is the current one from now on; those who stay keep their times.  O(n log n). */
void bft_absence_members(struct bft_absence *a, const struct bft_set *set);

/* A message whose signatures were verified with `sets`. */
struct bft_sets;
void bft_absence_message(struct bft_absence *a, const struct bft_sets *sets,
                         const struct bft_msg *m);

/* A block became final.  `live`: this node took part in making it, and did not sync it. */
void bft_absence_block(struct bft_absence *a, uint64_t ts_ms, uint64_t interval_ms, bool live);

/* 0 for an address that is no member. */
uint64_t bft_absence_ms(const struct bft_absence *a, const struct td_addr *validator);
