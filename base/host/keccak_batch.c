#include "base/host/keccak_batch.h"

#include "base/core/assert.h"
#include "base/core/codec.h"
#include "base/core/keccak.h"
#include "base/core/payload.h"
#include "base/core/versions.h"

/* A vector permutation costs about two scalar ones. */
#define VECTOR_MIN 3u
/* Tree nodes that are laid out and hashed together. */
#define GROUP 64u

bool td_keccak_path_usable(enum td_keccak_path path)
{
#if defined(__x86_64__)
    if (path == TD_KECCAK_AVX2)
        return __builtin_cpu_supports("avx2") != 0;
    if (path == TD_KECCAK_AVX512)
        return __builtin_cpu_supports("avx512f") != 0;
#endif
    return path == TD_KECCAK_PLAIN;
}

void td_keccak256_batch_on(enum td_keccak_path path, struct td_hash *out,
                           const struct td_bytes *messages, size_t count)
{
    TD_ASSERT(td_keccak_path_usable(path));
#if defined(__x86_64__)
    if (path != TD_KECCAK_PLAIN) {
        (path == TD_KECCAK_AVX2 ? td_keccak256_batch_avx2
                                : td_keccak256_batch_avx512)(out, messages, count);
        return;
    }
#endif
    for (size_t i = 0; i < count; i++)
        td_keccak256(&out[i], messages[i].ptr, messages[i].len);
}

void td_keccak256_batch(struct td_hash *out, const struct td_bytes *messages, size_t count)
{
    enum td_keccak_path path = TD_KECCAK_PLAIN;
    if (count >= VECTOR_MIN && td_keccak_path_usable(TD_KECCAK_AVX512))
        path = TD_KECCAK_AVX512;
    else if (count >= VECTOR_MIN && td_keccak_path_usable(TD_KECCAK_AVX2))
        path = TD_KECCAK_AVX2;
    td_keccak256_batch_on(path, out, messages, count);
}

/* out[i] = keccak(prefix | the next `arity` hashes of `in`); `out` may be `in`. */
static void hash_level(struct td_hash *out, const struct td_hash *in, size_t count, uint8_t prefix,
                       size_t arity)
{
    uint8_t nodes[GROUP][1 + 2 * TD_HASH_BYTES];
    struct td_bytes messages[GROUP];
    for (size_t done = 0; done < count; done += GROUP) {
        const size_t n = count - done < GROUP ? count - done : GROUP;
        for (size_t i = 0; i < n; i++) {
            nodes[i][0] = prefix;
            for (size_t k = 0; k < arity; k++)
                memcpy(&nodes[i][1 + k * TD_HASH_BYTES], in[(done + i) * arity + k].b,
                       TD_HASH_BYTES);
            messages[i] = td_bytes_of(nodes[i], 1 + arity * TD_HASH_BYTES);
        }
        td_keccak256_batch(out + done, messages, n);
    }
}

/* [P-2.3] */
void td_payload_root_batch(struct td_hash *out, struct td_hash *scratch,
                           const struct td_hash *hashes, uint32_t count, uint32_t version)
{
    uint8_t top[1 + 4 + TD_HASH_BYTES];
    struct td_writer w;
    if (count == 0 || td_protocol_has_flat_payload_root(version)) {
        td_payload_root(out, scratch, hashes, count, version);
        return;
    }
    hash_level(scratch, hashes, count, 0x00, 1);
    for (uint32_t width = count; width > 1; width = width / 2 + width % 2) {
        hash_level(scratch, scratch, width / 2, 0x01, 2);
        if (width % 2 != 0)
            scratch[width / 2] = scratch[width - 1];
    }
    td_writer_init(&w, top, sizeof top);
    td_put_u8(&w, 0x02);
    td_put_u32(&w, count);
    td_put_hash(&w, &scratch[0]);
    td_keccak256(out, top, w.len);
}
