/* What the outbox's transactions offer.  Fees are in wei per gas, and their arithmetic saturates.
 */
#pragma once

#include "settlement/client/outbox.h"

/* A transaction that pays the market and is not taken is raised, but only while its tip is below so
 * many times the usual one: then it is not the fee that keeps it out. */
#define TIP_FACTOR_MAX 8u
/* Of an empty transfer, which is signed without an estimate; a rejection corrects it. */
#define TRANSFER_GAS 21000u

static inline uint64_t plus(uint64_t a, uint64_t b)
{
    return a > UINT64_MAX - b ? UINT64_MAX : a + b;
}

static inline uint64_t least_of(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline uint64_t most_of(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static inline uint64_t times(uint64_t a, uint64_t b)
{
    return b != 0 && a > UINT64_MAX / b ? UINT64_MAX : a * b;
}

/* Returns the gas limit for an estimate, without the margin where that is known to be too much. */
uint64_t outbox_limit_for(const struct l1_outbox *o, uint64_t estimate);
/* Returns the highest fee per gas that the endpoints' cap leaves to this gas limit. */
uint64_t outbox_capped_fee(const struct l1_outbox *o, uint64_t gas);
/* Returns the least that a pool takes in place of `fee`: a tenth more, with blobs twice as much. */
uint64_t outbox_replacement(uint64_t fee, bool blobs);
/* Returns whether the next block would take it. */
bool outbox_pays(const struct l1_outbox *o, const struct l1_slot *s);
/* Returns the higher of each of the three fees. */
struct l1_fees outbox_highest_fees(struct l1_fees a, struct l1_fees b);
/* Returns whether a later nonce has a transaction without blobs. */
bool outbox_precedes_plain(const struct l1_outbox *o, const struct l1_slot *s);
/* Returns whether a call without blobs could go to L1 but for this slot.  Its own data as calldata
 * counts: a batch that is not committed cannot be proven. */
bool outbox_holds_up_plain(const struct l1_outbox *o, const struct l1_slot *s);
/* Returns the most that the slot's cancellation may offer for gas of either kind. */
uint64_t outbox_cancel_fee_max(const struct l1_outbox *o, const struct l1_slot *s);
/* Returns the price of blob gas that one endpoint of two cannot raise. */
uint64_t outbox_agreed_blob_fee(const struct l1_outbox *o);
/* Raises the slot's fees; false when the limit leaves no room for a replacement.  The last possible
 * one takes all of the limit, and a tip that will do later too. */
bool outbox_raise_fees(const struct l1_outbox *o, struct l1_slot *s);
/* Returns whether an empty blob can replace the call.  The last variant is left to a plain
 * transfer, which passes once the pools drop the blobs. */
bool outbox_may_cancel_by_blob(const struct l1_outbox *o, const struct l1_slot *s);
/* Returns the least that replaces the call in a pool, and that the next block takes. */
struct l1_fees outbox_least_cancel_fees(const struct l1_outbox *o, const struct l1_slot *s,
                                        bool blob);
/* Returns `fees`, with enough for gas if the blob fee is too high for a further variant. */
struct l1_fees outbox_with_headroom(const struct l1_outbox *o, const struct l1_slot *s,
                                    struct l1_fees fees);
