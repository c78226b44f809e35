/* Escape blocks: what anybody may prove while L1 has a round open.  The prover has no choice.
 *
 * A block takes the next inbox entry and nothing else.  Its header has the escape flag, the next
 * height, the parent's hash and epoch, the parent's version but at least 2, a deposit count that
 * includes the entry, and the round's time, at least a millisecond after the parent's; all other
 * fields of consensus are zero.  It ends the batch if it takes the round's last entry, or if the
 * message tree might lack room for another after it.
 *
 * Such a batch holds no other blocks and publishes nothing: daOn and daOff are zero. */
#pragma once

#include "executor/batch.h"

struct exec_round {
    uint64_t time;  /* L1's when the round opened, seconds */
    uint64_t limit; /* entries with a lower index are taken */
};

/* The batch's `inputs`: keccak("escape" | time 8 | limit 8), big-endian. */
void exec_escape_inputs(struct td_hash *out, const struct exec_round *round);

/* The header of the block that takes `entry`, in its payload form (executor/inbox.h).
 * TD_E_MALFORMED: no entry; TD_E_RANGE: it is not the next one, or not below the limit, or the time
 * is none that L1 can have; TD_E_CORRUPT: the open batch is not this round's. */
TD_MUST_CHECK enum td_error exec_escape_header(uint8_t out[EXEC_HEADER_BYTES],
                                               const struct exec_cursor *cursor,
                                               const struct exec_batch *batch,
                                               const struct exec_round *round,
                                               struct td_bytes entry);
