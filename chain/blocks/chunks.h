/* The chunks of published data (executor/data.h), kept for good: blobs expire on L1.
 *
 * They lie among the database's payloads, by chunk hash: versioned hash 32 | y 32 | bytes. */
#pragma once

#include "executor/data.h"
#include "storage/chain.h"

/* Between the writer's begin and commit.  TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_chunk_put(struct store_chain *writer,
                                           const struct exec_chunk *chunk);
/* By chunk hash; the bytes are in the arena.  TD_E_NOTFOUND, TD_E_NOSPACE, or as the database. */
TD_MUST_CHECK enum td_error node_chunk_load(struct store_chain_reader *r,
                                            const struct td_hash *hash, struct td_arena *arena,
                                            struct exec_chunk *out);

/* The same in two steps, for who prepares rows on another thread. */
#define NODE_CHUNK_HEAD_BYTES 64u
/* Fills out[NODE_CHUNK_HEAD_BYTES + chunk->bytes.len]. */
void node_chunk_encode(uint8_t *out, const struct exec_chunk *chunk);
void node_chunk_put_row(struct store_chain *writer, const struct td_hash *hash,
                        struct td_bytes row);
