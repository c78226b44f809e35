/* A block while it runs.  block.c does what all versions share; how entries fill a block is the
 * version's own: ../legacy/entries_v1.c, which is frozen, and entries_v2.c. */
#pragma once

#include "executor/block.h"
#include "executor/control.h"
#include "executor/evm/code.h"
#include "executor/inbox.h"

struct run {
    const struct exec_chain *chain;
    const struct exec_block *block;
    const struct exec_ports *ports;
    const struct exec_reader *reader;
    struct td_arena *arena;
    struct exec_cursor *cursor;
    struct exec_batch *batch;
    struct exec_result *out;
    struct exec_header header;
    struct exec_vm vm;
    struct exec_code_cache codes;
    struct td_arena vm_arena;   /* frames and output of one transaction */
    uint64_t gas_left, seconds; /* the block's time */
    uint64_t native_left;       /* version 1 */
    uint32_t inbox_taken;
    bool inbox_over; /* a transaction came: inbox entries stand first or nowhere */
    /* Version 2. */
    uint64_t gas_paid;    /* by signed transactions */
    uint64_t gas_rebated; /* of that */
    struct exec_state_history history;
    struct td_writer
        data; /* the block's part of the batch's, with room for the cursor and data_off */
    struct exec_controls controls; /* version 3 */
};

static inline bool is_inbox(struct td_bytes entry)
{
    return entry.len > 0 && entry.ptr[0] == EXEC_TX_DEPOSIT;
}

/* Decode payload entry `index`, an inbox entry, and give it its hash.  False: it is not the next in
 * line, and is not consumed. */
bool exec_block_inbox_next(struct run *r, uint32_t index, struct exec_inbox_op *op);
/* The entry with this hash is consumed. */
void exec_block_inbox_take(struct run *r, const struct td_hash *hash);

static inline bool exec_block_mints(const struct exec_inbox_op *op)
{
    return op->kind == EXEC_INBOX_RAW && !exec_u256_is_zero(&op->value);
}

/* What a raw transaction's entry carries, at its L1 sender: it stays whatever becomes of the
 * transaction, for which it may pay.  False, nothing changed: there is nothing to mint. */
bool exec_block_mint(struct run *r, const struct exec_inbox_op *op);
/* For an entry that is not consumed after all. */
void exec_block_unmint(struct run *r, const struct exec_inbox_op *op);

/* begin: before the first entry; `within`: the block neither begins nor ends a batch, nor states a
 * set.  entry: runs payload entry `index` and counts its native units.  end: after the last. */
void exec_block_v1_begin(struct run *r, bool within);
enum exec_tx_verdict exec_block_v1_entry(struct run *r, uint32_t index);
void exec_block_v1_end(struct run *r);
void exec_block_v2_begin(struct run *r, bool within);
enum exec_tx_verdict exec_block_v2_entry(struct run *r, uint32_t index);
void exec_block_v2_end(struct run *r);
/* After exec_block_v2_begin.  `raises`: the block before was of version 2. */
void exec_block_v3_begin(struct run *r, bool raises);

/* Version 2's data.  frame: before the base fee moves, which sees its cost; publish: after. */
TD_MUST_CHECK enum td_error exec_block_v2_frame(struct run *r, const struct exec_published *diff);
TD_MUST_CHECK enum td_error exec_block_v2_publish(struct run *r);

/* Version 2's block hashes.  `forget`: all but the parent's read as zero from now on. */
void exec_block_history_begin(struct run *r, bool forget);
void exec_block_history_end(struct run *r);

/* Fills out->eth but for its parent's hash and its bloom, once the cursor has advanced and the
 * receipts are hashed.  It is not in the guest.  Errors: TD_E_NOSPACE. */
TD_MUST_CHECK enum td_error exec_block_eth_header(struct run *r);

/* Is the block the one that its round and its entry give? */
bool exec_block_escape_derived(const struct run *r);
