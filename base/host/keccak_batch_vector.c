/* The vector paths of keccak_batch.h; compiled once for each instruction set.  Every lane absorbs
 * a message of its own and takes the next one when it is done, so lengths may differ. */
#include "base/host/keccak_batch.h"
#include "base/host/keccak_vector_kernel.h"

#if defined(__AVX512F__)
#define NAME td_keccak256_batch_avx512
#else
#define NAME td_keccak256_batch_avx2
#endif

union states {
    vec vectors[25];
    uint64_t words[25][LANES];
};

struct lane {
    struct td_hash *out; /* NULL: idle */
    struct td_bytes rest;
    bool padded; /* its last block is absorbed */
};

static void absorb(union states *s, unsigned k, struct lane *lane)
{
    const size_t len =
        lane->rest.len < TD_KECCAK_RATE_BYTES ? lane->rest.len : TD_KECCAK_RATE_BYTES;
    for (size_t i = 0; i < len / 8; i++) {
        uint64_t word;
        memcpy(&word, lane->rest.ptr + 8 * i, sizeof word);
        s->words[i][k] ^= word;
    }
    lane->padded = len < TD_KECCAK_RATE_BYTES;
    if (!lane->padded) {
        lane->rest = td_bytes_of(lane->rest.ptr + len, lane->rest.len - len);
        return;
    }
    uint64_t tail = 0x01;
    for (size_t i = len; i % 8 != 0; i--)
        tail = tail << 8 | lane->rest.ptr[i - 1];
    s->words[len / 8][k] ^= tail;
    s->words[BLOCK_LANES - 1][k] ^= LAST_BIT;
}

/* Writes the digests that are complete and clears their states; returns how many there were. */
static size_t squeeze(union states *s, struct lane lanes[LANES])
{
    union states mask;
    size_t done = 0;
    for (unsigned k = 0; k < LANES; k++) {
        const bool ends = lanes[k].out != NULL && lanes[k].padded;
        mask.words[0][k] = ends ? 0 : UINT64_MAX;
        if (!ends)
            continue;
        for (size_t i = 0; i < TD_HASH_BYTES / 8; i++)
            memcpy(lanes[k].out->b + 8 * i, &s->words[i][k], 8);
        lanes[k].out = NULL;
        done++;
    }
    for (unsigned i = 0; i < 25 && done > 0; i++)
        s->vectors[i] &= mask.vectors[0];
    return done;
}

void NAME(struct td_hash *out, const struct td_bytes *messages, size_t count)
{
    union states s;
    struct lane lanes[LANES] = {{0}};
    memset(&s, 0, sizeof s);
    for (size_t next = 0, done = 0; done < count; done += squeeze(&s, lanes)) {
        for (unsigned k = 0; k < LANES; k++) {
            if (lanes[k].out == NULL && next < count) {
                lanes[k] = (struct lane){.out = &out[next], .rest = messages[next]};
                next++;
            }
            if (lanes[k].out != NULL)
                absorb(&s, k, &lanes[k]);
        }
        permute(s.vectors);
    }
}
