/* What the block layer itself charges.  Native units as in executor/evm/native_costs.h. */
#pragma once

#include "executor/evm/native_costs_v2.h"
#include "executor/tx.h"

/* Decoding, hashing, recovering the sender and validating one transaction, executed or skipped.
 * The dearest is a signature whose key would be infinity: no hint exists, the guest recovers. */
#define EXEC_NATIVE_TX 62000
#define EXEC_NATIVE_TX_BYTE 81    /* two keccaks see each byte; that is exact */
#define EXEC_NATIVE_INBOX_BYTE 41 /* beside it: L1's hash of an inbox entry is a third */
/* Beside it for type 4, whose authorizations have six fields in 27 bytes.  Reserved before it is
 * decoded, out of what the block has left, and returned when it turns out well-formed:
 * EXEC_NATIVE_RECOVER has it then. */
#define EXEC_NATIVE_TX_BYTE_AUTH 18
#define EXEC_NATIVE_BLOCK 33000 /* header, history slot and its path, cursor */
/* Beside it for one that begins or ends a batch or an epoch, or states the next epoch's set. */
#define EXEC_NATIVE_BATCH 77000
/* What is warm for every transaction, and read once: seventeen precompiles' accounts, the fee
 * vault, block hashes. */
#define EXEC_NATIVE_SHARED 50000
/* A proven run beside its blocks: its start, its statement and its last batch of signatures, which
 * is not full.  No block pays for it: a run has room for its blocks' native_used and this. */
#define EXEC_NATIVE_RUN 450000
#define EXEC_NATIVE_RECOVER 61000 /* one authority of an EIP-7702 list, decoded */

/* What looking at one payload entry costs, whatever it turns out to be. */
static inline uint64_t exec_native_entry(struct td_bytes entry)
{
    uint32_t byte = EXEC_NATIVE_TX_BYTE;
    if (entry.len > 0 && entry.ptr[0] == EXEC_TX_DEPOSIT)
        byte += EXEC_NATIVE_INBOX_BYTE;
    return EXEC_NATIVE_TX + (uint64_t)entry.len * byte;
}

/* What decoding a transaction may cost beyond that. */
static inline uint64_t exec_native_lists(struct td_bytes tx)
{
    return tx.len > 0 && tx.ptr[0] == 4 ? (uint64_t)tx.len * EXEC_NATIVE_TX_BYTE_AUTH : 0;
}

/* Version 2, the steps before an entry of `bytes` runs.  A transaction is hashed, decoded and has
 * its signatures recovered; an inbox entry is hashed twice, and a raw one then is a transaction. */
static inline uint64_t exec_native_hashing(uint32_t version, uint64_t bytes)
{
    return EXEC_NATIVE_OF(version, ENTRY) + bytes * EXEC_NATIVE_V2_ENTRY_BYTE;
}

static inline uint64_t exec_native_decoding(uint32_t version, uint64_t bytes)
{
    return EXEC_NATIVE_OF(version, DECODE) + bytes * EXEC_NATIVE_V2_DECODE_BYTE;
}

static inline uint64_t exec_native_signatures(uint32_t version, const struct exec_tx *tx)
{
    return EXEC_NATIVE_OF(version, SENDER) + (uint64_t)tx->auth_count * EXEC_NATIVE_V2_RECOVER;
}

static inline uint64_t exec_native_inbox(uint32_t version, uint64_t bytes)
{
    return EXEC_NATIVE_OF(version, INBOX) + bytes * EXEC_NATIVE_V2_INBOX_BYTE;
}

/* Version 3.  A block that reads the off-chain tree: a second witness, and a climb to its root. */
#define EXEC_NATIVE_OFF_TREE 6000
/* The raising block: the empty off-chain tree, and the factory's account and code. */
#define EXEC_NATIVE_RAISE 15000

/* The mint of a raw inbox entry: an account read and written (EXEC_NATIVE_COLD_ACCOUNT), two
 * transactions of the state. */
#define EXEC_NATIVE_MINT 6500

/* A message: three keccaks of its leaf, two of the tree, a log; a word: hashed three times,
 * copied three times. */
#define EXEC_NATIVE_MESSAGE 41300
#define EXEC_NATIVE_MESSAGE_WORD 3860
#define EXEC_NATIVE_VALIDATORS 4000 /* epoch(), nextSetHash() */

/* Gas of the system contracts.  A withdrawal is a log of three topics (EIP-2929-era 1,875 + 256)
 * and what L1's proof of it costs everybody in published bytes; a message likewise. */
#define EXEC_GAS_WITHDRAW 10000
#define EXEC_GAS_MESSAGE 10000
#define EXEC_GAS_MESSAGE_WORD 600
#define EXEC_GAS_VALIDATORS 2100
