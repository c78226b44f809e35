/* Opened leaves of a tree: deduplicated, checked against the root.  Verifier's side.  [prover]
 *
 * For each spot from left to right its row, then what its way up needs, as far as it goes:
 *     siblings   that no spot lies under, so that a stretch of the way is one piece
 *     rows       of lower tables, hashed into the node of their size
 * It ends where a spot to the right lies under the sibling: that one's way takes both on.  The last
 * spot's ends at the root.
 *
 * A spot is a position that some query falls on; each is there once, however many do. */
#pragma once

#include "prover/stark/ahead.h"

struct prv_spots {
    uint32_t log; /* of the word's or level's size */
    uint32_t count;
    uint32_t at[PRV_QUERIES_MAX]; /* strictly increasing */
};

/* Sort and deduplicate `count` positions. */
void prv_spots_init(struct prv_spots *out, const uint32_t *indices, uint32_t count, uint32_t log);

/* The spots' ancestors `up` levels higher; `out` may be `from`. */
void prv_spots_shift(struct prv_spots *out, const struct prv_spots *from, uint32_t up);

/* Index of the spot at `position`, which is there. */
uint32_t prv_spots_find(const struct prv_spots *spots, uint32_t position);

struct prv_row {
    const struct td_kb *words; /* as the wire had them */
    uint32_t count;
    enum td_p2_tag tag;
    const struct td_p2_sponge *begun; /* NULL, or what the row's hash goes on from */
};

/* Reads the next row of a size that has rows: each spot's in turn. */
struct prv_rows {
    void *self;
    struct prv_row (*read)(void *self, uint32_t log);
    uint32_t sizes; /* bit log: there are rows for 2^log nodes; the leaves' among them */
};

/* Levels that a spot climbs alone until its sibling lies over the next one. */
uint32_t prv_spots_apart(const struct prv_spots *spots, uint32_t k);

TD_MUST_CHECK bool prv_tree_check(struct prv_wire *wire, enum prv_hash hash,
                                  const struct prv_spots *spots, const struct prv_digest *root,
                                  const struct prv_rows *rows, struct prv_ahead *ahead);

void prv_wire_digest(struct prv_wire *wire, enum prv_hash hash, struct prv_digest *out);
