#include "prover/stark/grind.h"

#include <stdatomic.h>

#include "base/core/assert.h"
#include "base/host/poseidon2_vector.h"
#include "prover/stark/keccak.h"

#define CHUNK UINT32_C(2048) /* nonces of a task; divides 2^30 */
#define TASKS 256u           /* before another look at what was found */

struct search {
    const struct prv_transcript *transcript;
    uint32_t bits;
    uint64_t first;
    _Atomic uint64_t best; /* the smallest found, or PRV_NONCE_END */
};

/* Index of the first nonce of nonce .. nonce + CHUNK that is worth the bits; CHUNK: none.  As in
 * prv_transcript_work, of which all but the first element stays the same here. */
static uint32_t search_poseidon2(const struct search *s, uint64_t nonce)
{
    uint32_t drawn[CHUNK], k = 0, mask = (UINT32_C(1) << s->bits) - 1;
    struct td_kb state[TD_P2_WIDTH] = {{0}};
    for (uint32_t i = TD_P2_RATE; i < TD_P2_WIDTH; i++)
        state[i] = s->transcript->s[i];
    state[TD_P2_RATE + 1] = td_kb_add(state[TD_P2_RATE + 1], (struct td_kb){.v = 2});
    state[1].v = (uint32_t)(nonce >> 30);
    td_p2_permute_counting(td_p2_path_best(CHUNK), drawn, state,
                           (uint32_t)nonce & ((UINT32_C(1) << 30) - 1), CHUNK);
    while (k < CHUNK && (drawn[k] & mask) != 0)
        k++;
    return k;
}

static uint32_t search_keccak(const struct search *s, uint64_t nonce)
{
    uint32_t drawn[CHUNK], k = 0;
    prv_keccak_by(prv_path_best())->nonces(drawn, &s->transcript->state, nonce, CHUNK);
    while (k < CHUNK && (uint64_t)drawn[k] >> (32 - s->bits) != 0)
        k++;
    return k;
}

/* A few at a time, since each costs microseconds. */
static uint32_t search_fr(const struct search *s, uint64_t nonce)
{
    enum { FEW = 64 };
    uint32_t drawn[FEW], k = 0;
    for (; k < CHUNK; k++) {
        if (k % FEW == 0)
            prv_fr_try_nonces(drawn, &s->transcript->fr, nonce + k, FEW);
        if (drawn[k % FEW] % (UINT32_C(1) << s->bits) == 0)
            break;
    }
    return k;
}

/* Tasks begin in ascending order, so none before the one that finds something is left out. */
static void search_chunk(void *ctx, size_t index)
{
    struct search *s = ctx;
    uint64_t nonce = s->first + index * CHUNK, best = atomic_load(&s->best);
    if (best < nonce)
        return;
    uint32_t k = s->transcript->hash == PRV_HASH_KECCAK ? search_keccak(s, nonce)
                 : s->transcript->hash == PRV_HASH_FR   ? search_fr(s, nonce)
                                                        : search_poseidon2(s, nonce);
    nonce += k;
    while (k < CHUNK && nonce < best && !atomic_compare_exchange_weak(&s->best, &best, nonce))
        ;
}

uint64_t prv_grind(const struct prv_transcript *t, uint32_t bits, struct td_pool *pool)
{
    struct search s = {.transcript = t, .bits = bits, .best = PRV_NONCE_END};
    search_chunk(&s, 0);
    for (s.first = CHUNK; s.best == PRV_NONCE_END; s.first += (uint64_t)TASKS * CHUNK) {
        TD_ASSERT(s.first < PRV_NONCE_END);
        td_pool_run(pool, search_chunk, &s, TASKS);
    }
    return s.best;
}
