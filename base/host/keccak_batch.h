/* Keccak-256 of many messages, several at a time in the lanes of AVX2 or AVX-512 vectors.  The
 * digests are those of base/core/keccak.h on every path.  Any thread; nothing is allocated. */
#pragma once

#include <stddef.h>

#include "base/core/types.h"

enum td_keccak_path { TD_KECCAK_PLAIN, TD_KECCAK_AVX2, TD_KECCAK_AVX512, TD_KECCAK_PATHS };

/* Whether this processor has the path. */
bool td_keccak_path_usable(enum td_keccak_path path);

/* out[i] = keccak256(messages[i]) for i < count, on the fastest usable path.  Lengths may differ.
 * `out` must not overlap a message. */
void td_keccak256_batch(struct td_hash *out, const struct td_bytes *messages, size_t count);
/* The same on a given path, which must be usable. */
void td_keccak256_batch_on(enum td_keccak_path path, struct td_hash *out,
                           const struct td_bytes *messages, size_t count);

/* td_payload_root (base/core/payload.h) with each level of the tree hashed as a batch.  `scratch`
 * has room for `count` hashes and may be `hashes`. */
void td_payload_root_batch(struct td_hash *out, struct td_hash *scratch,
                           const struct td_hash *hashes, uint32_t count, uint32_t version);

/* The vector paths, from keccak_batch_vector.c; x86-64 only. */
void td_keccak256_batch_avx2(struct td_hash *out, const struct td_bytes *messages, size_t count);
void td_keccak256_batch_avx512(struct td_hash *out, const struct td_bytes *messages, size_t count);
