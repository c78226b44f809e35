/* The proven program: a run of whole blocks, from input words to nine output words.
 *
 * Little-endian 32-bit words; 64-bit numbers low word first; hashes and addresses as they come.
 *
 *     word 0  EXEC_RUN_MAGIC      statement  W 9, program 9
 *          1  format: 2 to 5      chain      struct exec_chain
 *          2  words in all        cursor     struct exec_cursor; from format 3 with its extension
 *          3  blocks              batch      open?, number, parent, end state; if open the rest
 *          4  ...                 then per block: words of its witness, the witness [witness.h]
 *
 * A run's format is the protocol version of the cursor that it starts from, plus one, also where
 * its blocks raise the version.  Format 2 is what release 0.1 wrote.  With EXEC_RUN_BENEFICIARY
 * added to the format, an address other than zero follows the chain.  With
 * EXEC_RUN_DEPTH_FIRST added, the siblings of all witnesses are in that order (executor/tree.h).
 *
 * The witness's input section holds the block:
 *
 *     a zero and header 395 bytes | entries | per entry: bytes, the bytes padded to words |
 *     a hint for each recovery, in order of execution:
 *         0
 *         1 | key 64 bytes | struct exec_secp_hint | slopes
 *         2 | struct exec_secp_claim
 *
 * Only the guest of version 4 knows hint 2 and that order of siblings.  It takes every kind of hint
 * in every version, and no result depends on the kind.
 *
 * The zero stands first because the header is hashed after a tag of 13 bytes: so each word of it
 * falls into a word of the sponge.
 *
 * A block of version 2 may need more.  That follows its witness and is counted with its words, each
 * part only where it is needed, in this order:
 *
 *     4 | count | so many words                           the witness of the off-chain tree
 *     1 | time, limit                                     an escape block's round
 *     6 | 32 bytes                                        the execution hash, from version 4 on
 *     2 | count | root before them | hashes, 9 words each block hashes that it reads
 *     5 | bytes | the second stream's open chunk          if it closes that
 *     3 | bytes | the open chunk | count | 32 bytes each  versioned hashes of the chunks it closes
 *
 * 1. Nothing here is trusted: cursor and batch are bound by the statement, blocks by their hashes,
 *    state by the witness's proof, keys by exec_secp_verify_hinted or a batch.  Hint 0 makes the
 * guest recover the key itself, which is how an invalid signature is proven invalid.
 * 2. Trailing words and hints nobody asked for are refused.  Only copies of what the run has seen
 *    may hold anything: of a code that several blocks read (evm/run_codes.h), and of an open chunk.
 * 3. A fault means there is nothing to prove: the caller stops without output. */
#pragma once

#include "executor/block.h"
#include "executor/recent.h"
#include "executor/statement.h"
#include "executor/witness.h"

#define EXEC_RUN_MAGIC UINT32_C(0x4E524454) /* "TDRN" */
#define EXEC_RUN_VERSION 2u
#define EXEC_RUN_BENEFICIARY 0x100u
#define EXEC_RUN_DEPTH_FIRST 0x200u
#define EXEC_RUN_BLOCKS_MAX 4096u
#define EXEC_RUN_HEADER_PAD 1u /* bytes before a header */

struct exec_run_start {
    struct td_p2_digest whitelist, program;
    struct exec_chain chain;
    struct exec_cursor cursor;
    struct exec_batch batch;
    struct td_addr beneficiary; /* of the statement's `chain`; zero: none */
    bool depth_first;
};

/* Read where a run begins.  *start_words: how many words stand before its first block.
 * TD_E_CORRUPT: no start of a run, or word 2 is not word_count. */
TD_MUST_CHECK enum td_error exec_run_get_start(struct exec_run_start *out, size_t *start_words,
                                               const uint32_t *words, size_t word_count);

/* Returns the byte at which the header of a run's first block begins. */
static inline size_t exec_run_header_at(size_t start_words)
{
    return 4u * (start_words + 1u + EXEC_WITNESS_HEADER_WORDS) + EXEC_RUN_HEADER_PAD;
}

/* Verify and execute; fill the statement.  Borrows words (word aligned).  memory is reset
 * first.  TD_E_CORRUPT, TD_E_NOSPACE, or as exec_block. */
TD_MUST_CHECK enum td_error exec_run(struct exec_statement *out, const uint32_t *words,
                                     size_t word_count, struct td_arena *memory);

#ifndef TD_CHIPS
/* The same with the caller's batch for the claims of keys (executor/crypto/secp_batch.h). */
struct exec_secp_batch;
TD_MUST_CHECK enum td_error exec_run_with(struct exec_statement *out, const uint32_t *words,
                                          size_t word_count, struct td_arena *memory,
                                          struct exec_secp_batch *claims);
#endif

/* ---- native side: making the input */

/* Words are appended to a caller's buffer; `need` counts on when it is full. */
struct exec_run_writer {
    uint32_t *words;
    size_t cap, need;
    size_t block_at; /* the word that counts those of the block put last */
};

void exec_run_writer_init(struct exec_run_writer *w, uint32_t *words, size_t cap);
/* Where the run begins: before its first block. */
void exec_run_put_start(struct exec_run_writer *w, const struct exec_run_start *start);
/* A block's witness, as exec_witness_build made it. */
void exec_run_put_block(struct exec_run_writer *w, const uint32_t *witness, uint32_t word_count);
/* Then its second witness, if word_count is not 0; it takes two words more. */
void exec_run_put_off_witness(struct exec_run_writer *w, const uint32_t *witness,
                              uint32_t word_count);
/* What the block put last needs beside its witness, if anything.  *recent
 * may have kept it already.  TD_E_NOTFOUND: a hash that it read is not known. */
TD_MUST_CHECK enum td_error exec_run_put_parts(struct exec_run_writer *w,
                                               const struct exec_block *block,
                                               const struct exec_result *result,
                                               const struct exec_recent *recent);
/* At least as many words as that writes. */
size_t exec_run_parts_words(const struct exec_result *result);
/* Fill the totals.  TD_E_NOSPACE: `need` words are needed. */
TD_MUST_CHECK enum td_error exec_run_finish(struct exec_run_writer *w, uint32_t block_count);

/* Writes the run words[word_count] to an empty writer in the form that costs the guest of version 4
 * least: siblings depth first, and signatures as claims if they are enough to pay for a batch, or
 * with `always_batch` however few they are.  The run states the same, and earlier guests refuse it.
 * No block is executed.  TD_E_CORRUPT: these words are no run; TD_E_NOSPACE: w->need words are
 * needed. */
TD_MUST_CHECK enum td_error exec_run_rewrite(struct exec_run_writer *w, const uint32_t *words,
                                             size_t word_count, bool always_batch);

/* Signer keys found while a block ran natively, in order: what its hints are made of. */
struct exec_run_key {
    bool found;
    uint8_t xy[64];
    struct td_hash digest;
    uint8_t r[32], s[32];
    uint32_t parity;
    uint32_t r_y[8]; /* of the nonce point, as a claim has it; zero: the hint's maker finds it */
};

/* Bytes of the witness's input section for a block; arena memory.  slopes: for a guest without
 * chips.  Keys get hint 1, which all guests know, or from version 4 on and without slopes hint 2.
 *  `workers`, which may be NULL, share the keys' hints. */
TD_MUST_CHECK enum td_error
exec_run_block_input(struct td_bytes *out, const struct exec_block *block,
                     const struct exec_run_key *keys, uint32_t key_count, bool slopes,
                     const struct exec_workers *workers, struct td_arena *arena);
