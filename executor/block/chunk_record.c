/* The record of a chunk: executor/data.h. */
#include "executor/block/abi.h"
#include "executor/chips.h"
#include "executor/data.h"
#include "executor/evm/u256_inline.h"

/* The BLS12-381 scalar order (EIP-4844's BLS_MODULUS), low word first. */
static const uint32_t ORDER[8] = {0x00000001, 0xffffffff, 0xfffe5bfe, 0x53bda402,
                                  0x09a1d805, 0x3339d808, 0x299d7d48, 0x73eda753};
static const uint32_t ONE[8] = {1};

static uint32_t word_at(const uint8_t *p)
{
    return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
}

static void to_bytes(uint8_t out[32], const uint32_t words[8])
{
    for (uint32_t i = 0; i < 32; i++)
        out[31u - i] = (uint8_t)(words[i / 4u] >> (8u * (i % 4u)));
}

static void point(uint32_t z[8], const struct td_hash *versioned_hash,
                  const struct td_hash *chunk_hash)
{
    struct td_hash both[2] = {*versioned_hash, *chunk_hash}, hash;
    uint32_t words[8];
    td_keccak256(&hash, both, sizeof both);
    for (size_t i = 0; i < 8; i++)
        words[i] = word_at(hash.b + 28u - 4u * i);
    td_chip_u256_mulmod(z, words, ONE, ORDER);
}

void exec_chunk_point(uint8_t z[32], const struct td_hash *versioned_hash,
                      const struct td_hash *chunk_hash)
{
    uint32_t words[8];
    point(words, versioned_hash, chunk_hash);
    to_bytes(z, words);
}

#ifdef TD_CHIPS

/* Sets *out to the coefficient at p, plus sum z. */
static inline void horner_step(uint32_t out[8], const uint32_t sum[8], const uint32_t z[8],
                               const uint8_t *p)
{
    out[7] = 0;
    exec_reverse_bytes(out, p, EXEC_CHUNK_COEFFICIENT_BYTES);
    td_chip_call(TD_CHIP_U256_MULADD, (uintptr_t)out, (uintptr_t)sum, (uintptr_t)z,
                 (uintptr_t)ORDER);
}

#else

/* sum = a + the coefficient at p.  a < 2^255 and the coefficient < 2^248: nothing is lost. */
static inline void add_coefficient(uint32_t sum[8], const uint32_t a[8], const uint8_t *p)
{
    uint64_t carry = 0;
#pragma GCC unroll 7
    for (size_t i = 0; i < 7; i++) {
        carry += (uint64_t)a[i] + word_at(p + 27u - 4u * i);
        sum[i] = (uint32_t)carry;
        carry >>= 32;
    }
    sum[7] = a[7] + ((uint32_t)p[0] << 16 | (uint32_t)p[1] << 8 | p[2]) + (uint32_t)carry;
}

static inline void horner_step(uint32_t out[8], const uint32_t sum[8], const uint32_t z[8],
                               const uint8_t *p)
{
    uint32_t product[8];
    td_chip_u256_mulmod(product, sum, z, ORDER);
    add_coefficient(out, product, p);
}

#endif

/* Horner's rule, from the last coefficient down. */
void exec_chunk_evaluate(struct exec_chunk_record *record, struct td_bytes chunk)
{
    const uint32_t len = (uint32_t)chunk.len, rest = len % EXEC_CHUNK_COEFFICIENT_BYTES;
    uint8_t last[EXEC_CHUNK_COEFFICIENT_BYTES] = {0};
    uint32_t z[8], room[2][8] = {{0}}, *sum = room[0], *next = room[1];
    point(z, &record->versioned_hash, &record->hash);
    if (rest > 0)
        memcpy(last, chunk.ptr + len - rest, rest);
    horner_step(sum, next, z, last);
    for (uint32_t at = len - rest; at > 0;) {
        uint32_t *const before = sum;
        at -= EXEC_CHUNK_COEFFICIENT_BYTES;
        horner_step(sum = next, before, z, chunk.ptr + at);
        next = before;
    }
    td_chip_u256_mulmod(next, sum, ONE, ORDER);
    to_bytes(record->y, next);
}

void exec_chunk_record_of(struct exec_chunk_record *out, struct td_bytes chunk,
                          const struct td_hash *versioned_hash)
{
    out->length = (uint32_t)chunk.len;
    out->versioned_hash = *versioned_hash;
    td_keccak256(&out->hash, chunk.ptr, chunk.len);
    exec_chunk_evaluate(out, chunk);
}

void exec_chunk_record_add(struct td_hash *da_on, const struct exec_chunk_record *record)
{
    struct td_keccak k;
    td_keccak_init(&k);
    abi_hash(&k, da_on);
    abi_u64(&k, record->length);
    abi_hash(&k, &record->hash);
    abi_hash(&k, &record->versioned_hash);
    td_keccak_update(&k, record->y, sizeof record->y);
    td_keccak_final(&k, da_on);
}
