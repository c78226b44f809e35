/* Follows L1: its newest final block, and the events of one contract up to there, in order, each
 * once.
 *
 *     blocks   ... 118 119 │ 120 121 122 123 │ 124 125 126 ...
 *              taken       │ this page       │ not final yet
 *                    ▲     ╰── take(events, position) ──▶ next = 124, last = hash of 123
 *                    ╰ `last`: it must still be there
 *
 * 1. Only final blocks are read, so that nothing taken has to be given back.
 * 2. The position is the owner's to keep, together with what came of the events: whoever stores
 * both in one transaction misses none and has none twice.
 * 3. Where L1's nodes agree on another block in place of the last one read, nothing more is read:
 * TD_E_CORRUPT, for a person to look at.  Either L1 undid what was final or the quorum lies.  A
 * block that they do not have contradicts nothing.
 * 4. Anybody can fill a block with more events than an answer holds.  Of such a block only the
 * `numbered` ones are read, in parts; the position moves with the last part. */
#pragma once

#include "settlement/client/range.h"
#include "settlement/client/rpc.h"

/* Where reading goes on. */
struct l1_position {
    uint64_t next;       /* number of the first block not read */
    struct td_hash last; /* of the one before; zero: nothing is known of it */
};

struct l1_inputs_config {
    struct l1_rpc *rpc; /* borrowed */
    enum l1_tag final;
    struct td_addr contract;
    struct l1_log_filter filter;
    struct l1_position position; /* as taken last; at first, the block that made the contract */
    /* Events of the blocks up to `after`, and the position to keep with them.  False when some are
     * missing, which a contract's own numbering tells: they are asked for again. */
    bool (*take)(void *ctx, struct l1_logs *events, const struct l1_position *after);
    /* First topic of the events whose second one counts up, and the number that the owner needs
     * next.  NULL: a block that is too much for one answer is never passed. */
    struct td_hash numbered;
    uint64_t (*next_number)(void *ctx);
    void *ctx;
};

struct l1_inputs {
    struct l1_inputs_config config;
    struct l1_range range;
    uint32_t part;       /* numbered events of one request, 1 .. L1_NUMBERED_LOGS */
    uint32_t unchecked;  /* times in a row that the block to compare with was not served */
    struct l1_head head; /* the newest final block; number 0 before the first step */
    uint64_t incomplete; /* pages that were not taken */
    bool contradicted;   /* invariant 3 */
    bool in_parts;       /* invariant 4, of the next block */
};

void l1_inputs_init(struct l1_inputs *in, const struct l1_inputs_config *config);

/* Errors of both: TD_E_BUSY, TD_E_IO: no answer, or no agreement; later again.  TD_E_CORRUPT:
 * invariant 3, from now on.  TD_E_CANCELLED.  l1_rpc_why has the words. */

/* Ask for L1's newest final block; in->head never moves back. */
TD_MUST_CHECK enum td_error l1_inputs_look(struct l1_inputs *in);
/* Read at most one page, up to in->head; a refused range is narrowed, which is no error.  *more:
 * blocks are left. */
TD_MUST_CHECK enum td_error l1_inputs_read(struct l1_inputs *in, bool *more);
