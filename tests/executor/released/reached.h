/* What a fuzzing run has reached, in each protocol version.  A generator that no longer reaches
 * something would pass for ever, so every count that a version can have must be above zero. */
#pragma once

#include "tests/executor/block/guest.h"

/* Name, the first version that must have it, and its text. */
#define REACHED_LIST(X)                                                                            \
    X(TX, 1, "a transaction succeeds")                                                             \
    X(TX_FAILED, 1, "a transaction fails")                                                         \
    X(TX_SKIPPED, 1, "a transaction is skipped")                                                   \
    X(CREATION, 1, "a contract is created")                                                        \
    X(DELEGATION, 2, "an account delegates (EIP-7702)")                                            \
    X(EVM_CODE, 2, "random EVM code succeeds")                                                     \
    X(HISTORY, 2, "an old block hash is read")                                                     \
    X(MESSAGE, 2, "a message goes to L1")                                                          \
    X(REFUND, 2, "a request is refunded")                                                          \
    X(CHUNK, 2, "a batch's end closes a chunk")                                                    \
    X(FULL_CHUNK, 2, "a chunk is full")                                                            \
    X(REOPENED_CHUNK, 2, "a chunk spans blocks")                                                   \
    X(RAISE, 2, "validators raise the chain to this version")                                      \
    X(ESCAPE_RAISE, 2, "an escape raises the chain from version 1")                                \
    X(ERA, 2, "an era starts")                                                                     \
    X(EPOCH, 2, "an epoch starts")                                                                 \
    X(BENEFICIARY, 2, "a run names a beneficiary")                                                 \
    X(DAMAGE_REFUSED, 2, "a damaged run has no output")                                            \
    X(DAMAGE_ACCEPTED, 2, "a damaged run has another output, in every guest")                      \
    X(REWRITTEN_REFUSED, 2, "a damaged rewritten run has no output")                               \
    X(REWRITTEN_ACCEPTED, 2, "a damaged rewritten run has another output")                         \
    X(JOINED_RUN, 2, "several runs are proven as one")                                             \
    X(TRANSFER, 2, "ether goes to an account without code")                                        \
    X(VAULT_SENDS, 2, "the fee vault sends ether")                                                 \
    X(VAULT_RECEIVES, 2, "the fee vault receives ether")                                           \
    X(BAD_SIGNATURE, 2, "a signature in range has no key")                                         \
    X(PROGRAM, 3, "a native program runs in user mode")                                            \
    X(ENVELOPE, 3, "an envelope is posted")                                                        \
    X(ENVELOPE_KEY, 3, "an envelope key is registered")                                            \
    X(PLAINTEXT, 3, "a plaintext runs")                                                            \
    X(ETHER_TWIN, 3, "ether's twin moves a balance")                                               \
    X(TOKEN_TWIN, 3, "a token's twin moves a balance")                                             \
    X(REBATE, 3, "a transaction is rebated")                                                       \
    X(CLOSED_STORAGE, 3, "off-chain storage is closed to a transaction")                           \
    X(OFF_CHUNK, 3, "a chunk of the off-chain stream is closed")                                   \
    X(REOPENED_OFF_CHUNK, 3, "such a chunk spans blocks")

#define REACHED_PRECOMPILES 18u /* 1 to 0x11, and 0x100 */
#define REACHED_REQUEST_KINDS (EXEC_INBOX_FEE_FLOOR + 1u)

/* The same for the meters of thresholds.h. */
#define REACHED_METER_LIST(X)                                                                      \
    X(GAS, 1, "gas")                                                                               \
    X(UNITS, 1, "native units")                                                                    \
    X(TIME, 3, "time units")                                                                       \
    X(MEMORY, 2, "memory")                                                                         \
    X(MESSAGES, 2, "messages")                                                                     \
    X(FULL_TREE, 2, "leaves for transactions")                                                     \
    X(LAST_LEAVES, 2, "leaves for mints")
#define REACHED_OFFSETS 3u /* one below the threshold, at it, and one above */

#define METER_ENUM(name, version, text) METER_##name,
enum meter { REACHED_METER_LIST(METER_ENUM) METER_COUNT };
#undef METER_ENUM

#define REACHED_ENUM(name, version, text) REACHED_##name,
enum reached {
    REACHED_LIST(REACHED_ENUM)
    /* The first of several each.  Precompiles and requests count only where they succeed. */
    REACHED_PRECOMPILE,
    REACHED_REQUEST = REACHED_PRECOMPILE + REACHED_PRECOMPILES,
    REACHED_ESCAPED_REQUEST = REACHED_REQUEST + REACHED_REQUEST_KINDS,
    REACHED_LINK = REACHED_ESCAPED_REQUEST + REACHED_REQUEST_KINDS, /* by enum rv32_link_kind */
    REACHED_THRESHOLD = REACHED_LINK + RV32_LINK_KINDS,             /* by meter, then by offset */
    REACHED_COUNT = REACHED_THRESHOLD + METER_COUNT * REACHED_OFFSETS
};
#undef REACHED_ENUM

/* Count one in the chain's present version, if it `happened`. */
void reached(const struct chain *c, uint32_t what, bool happened);
/* Count what the latest block's results show.  It began at the cursor `before`. */
void reached_by_block(const struct chain *c, const struct exec_cursor *before);
void reached_by_guest(const struct chain *c, const struct guest_outcome *o);
/* Print the counts; false if one is missing. */
bool reached_everything(void);
