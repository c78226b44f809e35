/* A block as Ethereum encodes it (docs/adr/0098-execution-hash.md).  These encodings are consensus
 * rules from version 4 on, where a block's execution hash is the keccak of its header.  Only nodes
 * compute it: the guest takes it as a hint, which the batch's `inputs` binds.
 *
 * Both tries hold the entries that have a receipt, under rlp(transactionIndex).  A signed
 * transaction stands there as its bytes, a forced one as the signed bytes inside its entry, and a
 * deposit in the OP Stack's form:
 *
 *     0x7e | rlp([sourceHash, from, to, mint, value, gas, false, input]) */
#pragma once

#include "executor/inbox.h"
#include "executor/receipt.h"

/* The bloom, eight hashes, a fee of 32 bytes, and short fields. */
#define EXEC_ETH_HEADER_BYTES_MAX 768u
/* What a deposit's encoding has beside its data, at most. */
#define EXEC_ETH_DEPOSIT_EXTRA_BYTES 176u

/* The keccak of the empty list. */
extern const struct td_hash EXEC_ETH_NO_UNCLES;

/* London's 16 fields, without the constants: uncles, difficulty and nonce. */
struct exec_eth_header {
    struct td_hash parent_hash, state_root, transactions_root, receipts_root, mix_hash;
    struct td_addr miner;
    struct exec_bloom bloom;
    uint64_t number, gas_limit, gas_used, timestamp_s;
    struct exec_u256 base_fee;
    struct td_hash consensus_hash; /* extraData; where it is zero, extraData is empty */
};

/* Appends the header's RLP list, of at most EXEC_ETH_HEADER_BYTES_MAX bytes. */
void exec_eth_header_encode(struct td_writer *w, const struct exec_eth_header *h);
/* Sets *out to the keccak of that list. */
void exec_eth_header_hash(struct td_hash *out, const struct exec_eth_header *h);
/* Sets *out to the `stateRoot` of the block that ends in this cursor, of version 4 or later: the
 * cursor's commitment with a zero for the execution hash, which depends on it. */
void exec_eth_state_root(struct td_hash *out, const struct exec_cursor *after);

/* Appends a deposit of exec_inbox_tx, whose mint the caller has zeroed if nothing was minted. */
void exec_eth_deposit_encode(struct td_writer *w, const struct exec_tx *deposit);
