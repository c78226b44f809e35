/* What a batch publishes from version 2 on, and how L1 is bound to it (docs/internals/data.md).
 *
 *     data    version | a frame for each block | the cursor after the last (exec_cursor_encode)
 *     frame   varint 2 * bytes of the diff + (1 with messages) | diff (executor/tree/diff.h) |
 *             with messages: varint count | each: sender 20, varint bytes, payload
 *
 * A diff that changes nothing is left out, so an empty block is the byte 0.  Varints are LEB128 in
 * the shortest form.  The data is cut into chunks of EXEC_CHUNK_BYTES; the last may be shorter.
 *
 *     p(X)  = sum of c_i X^i modulo the BLS12-381 scalar order; c_i is bytes 31 i .. 31 i + 30 of
 *             the chunk, big-endian, the last filled with zeros on the right
 *     y     = p(z),  z = keccak(versioned hash | chunk hash) modulo that order
 *     daOn' = keccak(abi.encode(daOn, length, chunk hash, versioned hash, y)), from zero
 *
 * A blob holds the evaluations of p (EIP-4844).  z is fixed only after both hashes are, so a blob
 * that opens to y at z holds the chunk.
 *
 * From version 3 on, frames omit a diff's first and last byte, and a batch that changes the
 * off-chain tree has a second stream, which is cut and hashed in the same way, into daOff:
 *
 *     a frame without messages for each block that changes it | 0 | exec_tree_head_encode */
#pragma once

#include "base/core/codec.h"
#include "executor/chain.h"

#define EXEC_DATA_VERSION 1u /* first byte of a batch's data in protocol version 1 */

#define EXEC_CHUNK_COEFFICIENT_BYTES 31u
#define EXEC_CHUNK_BYTES 126976u /* 4,096 coefficients */

struct exec_chunk_record {
    uint32_t length;     /* bytes, 1 .. EXEC_CHUNK_BYTES */
    struct td_hash hash; /* keccak of the bytes */
    struct td_hash versioned_hash;
    uint8_t y[32]; /* big-endian */
};

struct exec_chunk {
    struct exec_chunk_record record;
    struct td_bytes bytes; /* a view */
};

/* A stream between two blocks. */
struct exec_stream {
    struct td_keccak sponge; /* of the open chunk; of all bytes, where a version has no chunks */
    uint32_t chunk_bytes;    /* of the open chunk, < EXEC_CHUNK_BYTES */
    struct td_hash records;  /* running hash of the closed chunks */
};

/* Returns a view of the part of a block's `data` that ends the open chunk of its stream `after`. */
static inline struct td_bytes exec_stream_appended(const struct exec_stream *after,
                                                   struct td_bytes data)
{
    const size_t len = data.len < after->chunk_bytes ? data.len : after->chunk_bytes;
    return td_bytes_of(len > 0 ? data.ptr + data.len - len : NULL, len);
}

/* Where versioned hashes come from: KZG commitments in a node, hints in the guest.  All nodes sign
 * a batch's hash, so theirs must be a function of the chunk alone.  An error ends the block. */
struct exec_kzg {
    void *self;
    enum td_error (*versioned_hash)(void *self, struct td_bytes chunk, struct td_hash *out);
};

/* z, big-endian. */
void exec_chunk_point(uint8_t z[32], const struct td_hash *versioned_hash,
                      const struct td_hash *chunk_hash);
/* Fill record->y from the record's two hashes and the bytes.  One multiplication per 31 bytes. */
void exec_chunk_evaluate(struct exec_chunk_record *record, struct td_bytes chunk);
/* The whole record of a chunk. */
void exec_chunk_record_of(struct exec_chunk_record *out, struct td_bytes chunk,
                          const struct td_hash *versioned_hash);
void exec_chunk_record_add(struct td_hash *da_on, const struct exec_chunk_record *record);

/* ---- reading a batch's data, of either version; not in the guest */

/* One block's part, as views. */
struct exec_frame_view {
    struct td_bytes diff; /* as exec_diff_apply takes it; from version 3 on, as published */
    uint32_t message_count;
    struct td_bytes messages; /* for exec_data_message */
};

/* The next frame.  Bytes that are none leave an error in the reader. */
void exec_data_frame(struct td_reader *r, uint32_t version, struct exec_frame_view *out);
/* The next message of a frame's `messages`; its payload is a view. */
void exec_data_message(struct td_reader *r, uint32_t version, struct exec_l1_message *out);
