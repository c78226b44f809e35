/* The errors that Tandem's contracts and tokens revert with: their names, what they mean and what
 * to do.  reverts.def is the table; the build fails unless it is complete. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define L1_REVERT_TEXT_BYTES 176u
/* A reason is the beginning of what a call reverted with, padded with zeros: a selector and six
 * words, which hold 128 characters of an Error(string). */
#define L1_REVERT_BYTES 196u

bool l1_revert_has_reason(const uint8_t selector[4]);
/* "BadProof"; static.  NULL for a selector that is not in the table. */
const char *l1_revert_name(const uint8_t selector[4]);
/* Whether the selector is that of one of `names`, which are separated by '|'. */
bool l1_revert_is(const uint8_t selector[4], const char *names);
/* "BadProof: what it means; what to do", for people, without a full stop.  Any bytes get a
 * text of printable ASCII; zeros stand for a revert without a reason.  Returns `out`. */
const char *l1_revert_text(char out[L1_REVERT_TEXT_BYTES], const uint8_t reason[L1_REVERT_BYTES]);
