/* Keccak in vectors of 64-bit lanes; compiled once for each instruction set.
 *
 *     columns ──sixteen rows──▶ words of a block [34][16] ──widened──▶ lanes [17] ──▶ states
 *
 * Sixteen rows are a cache line of a column, so they go together, in as many states as that takes;
 * what a block lacks is its padding.  Sources as in base/core/keccak.c. */
#include "base/host/keccak_vector_kernel.h"
#include "prover/stark/keccak.h"

#if defined(__AVX512F__)
#define NAME prv_keccak_avx512
#else
#define NAME prv_keccak_avx2
#endif

#define GROUP 16u
#define TILE 4u /* groups */
#define PARTS (GROUP / LANES)
#define BLOCK_WORDS (TD_KECCAK_RATE_BYTES / 4)

/* ---- a group of messages: a byte, then words */

struct group {
    vec s[PARTS][25];
    vec carry[PARTS]; /* the byte that each block begins with */
    uint32_t words[BLOCK_WORDS][GROUP];
};

INLINE void begin(struct group *g, uint8_t first)
{
    memset(g->s, 0, sizeof g->s);
    for (unsigned p = 0; p < PARTS; p++)
        g->carry[p] = v_set(first);
}

static void absorb(struct group *g, bool last)
{
    for (unsigned p = 0; p < PARTS; p++) {
        vec *s = g->s[p], carry = g->carry[p];
        for (unsigned i = 0; i < BLOCK_LANES; i++) {
            vec low = v_widen(g->words[2 * i] + p * LANES);
            vec high = v_widen(g->words[2 * i + 1] + p * LANES);
            s[i] = v_xor3(s[i], v_or(v_shl(low, 8), carry), v_shl(high, 40));
            carry = v_shr(high, 24);
        }
        g->carry[p] = carry;
        if (last)
            s[BLOCK_LANES - 1] = v_xor(s[BLOCK_LANES - 1], v_set(LAST_BIT));
        permute(s);
    }
}

static void put_digests(struct prv_digest *out, const struct group *g, uint32_t count)
{
    uint64_t lanes[PARTS][4][LANES];
    for (unsigned p = 0; p < PARTS; p++)
        for (unsigned i = 0; i < 4; i++)
            v_store(lanes[p][i], g->s[p][i]);
    for (uint32_t k = 0; k < count; k++) {
        for (unsigned i = 0; i < 4; i++)
            memcpy(out[k].w + 2 * i, &lanes[k / LANES][i][k % LANES], 8);
        out[k].w[8] = 0;
    }
}

INLINE uint32_t group_of(uint32_t count)
{
    return count < GROUP ? count : GROUP;
}

/* ---- rows */

/* Word `index` of `count` rows, most significant byte first; behind a row comes its padding. */
INLINE void get_word(uint32_t out[GROUP], const struct td_rows *rows, const uint32_t *at,
                     uint32_t index, uint32_t count)
{
    if (index >= rows->width) {
        for (uint32_t k = 0; k < GROUP; k++)
            out[k] = index == rows->width;
    } else if (rows->row_step == 1 && count == GROUP) {
        const __m256i order = _mm256_broadcastsi128_si256(
            _mm_setr_epi8(3, 2, 1, 0, 7, 6, 5, 4, 11, 10, 9, 8, 15, 14, 13, 12));
        for (uint32_t k = 0; k < GROUP; k += 8) {
            const void *from = at + index * rows->word_step + k;
            _mm256_storeu_si256((void *)(out + k),
                                _mm256_shuffle_epi8(_mm256_loadu_si256(from), order));
        }
    } else {
        for (uint32_t k = 0; k < count; k++)
            out[k] = __builtin_bswap32(at[index * rows->word_step + k * rows->row_step]);
    }
}

/* Up to TILE groups side by side, so that several lines of a column are read together. */
static void hash_tile(struct prv_digest *out, struct group g[TILE], const struct td_rows *rows,
                      const uint32_t *at, uint32_t count)
{
    const uint32_t groups = (count + GROUP - 1) / GROUP;
    bool last = false;

    for (uint32_t k = 0; k < groups; k++)
        begin(&g[k], 0x00);
    for (uint32_t word = 0; !last; word += BLOCK_WORDS) {
        last = word + BLOCK_WORDS > rows->width;
        for (uint32_t i = 0; i < BLOCK_WORDS; i++) {
            for (uint32_t k = 0; k < groups; k++)
                get_word(g[k].words[i], rows, at + k * GROUP * rows->row_step, word + i,
                         group_of(count - k * GROUP));
        }
        for (uint32_t k = 0; k < groups; k++)
            absorb(&g[k], last);
    }
    for (uint32_t k = 0; k < groups; k++)
        put_digests(out + k * GROUP, &g[k], group_of(count - k * GROUP));
}

static void hash_rows(struct prv_digest *out, const struct td_rows *rows, uint32_t count)
{
    struct group g[TILE];
    for (uint32_t k = 0; k < TILE && count % GROUP != 0; k++)
        memset(g[k].words, 0, sizeof g[k].words);
    for (uint32_t done = 0; done < count; done += TILE * GROUP)
        hash_tile(out + done, g, rows, rows->at + done * rows->row_step,
                  count - done < TILE * GROUP ? count - done : TILE * GROUP);
}

/* ---- nodes */

static void hash_nodes(struct prv_digest *out, const struct prv_digest *left,
                       const struct prv_digest *right, size_t step, uint32_t count)
{
    struct group g = {.words = {{0}}};
    for (uint32_t k = 0; k < GROUP; k++)
        g.words[16][k] = 1;
    for (uint32_t done = 0; done < count; done += GROUP) {
        uint32_t many = group_of(count - done);
        for (uint32_t k = 0; k < many; k++) {
            const uint32_t *l = left[(done + k) * step].w, *r = right[(done + k) * step].w;
            for (unsigned i = 0; i < 8; i++) {
                g.words[i][k] = l[i];
                g.words[8 + i][k] = r[i];
            }
        }
        begin(&g, 0x01);
        absorb(&g, true);
        put_digests(out + done, &g, many);
    }
}

/* ---- nonces */

static void hash_nonces(uint32_t *out, const struct td_hash *state, uint64_t nonce, uint32_t count)
{
    uint64_t words[4], lanes[LANES];
    memcpy(words, state->b, sizeof words);
    for (uint32_t done = 0; done < count; done += LANES) {
        uint32_t low[LANES], high[LANES];
        for (uint32_t k = 0; k < LANES; k++) {
            high[k] = __builtin_bswap32((uint32_t)((nonce + done + k) >> 32));
            low[k] = __builtin_bswap32((uint32_t)(nonce + done + k));
        }
        vec s[25];
        memset(s, 0, sizeof s);
        for (unsigned i = 0; i < 4; i++)
            s[i] = v_set(words[i]);
        s[4] = v_or(v_widen(high), v_shl(v_widen(low), 32));
        s[5] = v_set(1);
        s[BLOCK_LANES - 1] = v_set(LAST_BIT);
        permute(s);
        v_store(lanes, s[0]);
        for (uint32_t k = 0; k < LANES && done + k < count; k++)
            out[done + k] = __builtin_bswap32((uint32_t)lanes[k]);
    }
}

const struct prv_keccak_path NAME = {hash_rows, hash_nodes, hash_nonces};
