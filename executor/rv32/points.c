#include "executor/rv32/points.h"

#include "base/core/memory.h"
#include "executor/crypto/words.h"

#define WORDS 8u

static bool is_canonical(const uint32_t point[2 * WORDS])
{
    /* 2^256 - 2^32 - 977 (SEC 2, secp256k1) */
    static const uint32_t PRIME[WORDS] = {0xFFFFFC2F, 0xFFFFFFFE, ~0u, ~0u, ~0u, ~0u, ~0u, ~0u};
    uint32_t unused[WORDS];
    return exec_words_subtract(unused, point, PRIME, WORDS) &&
           exec_words_subtract(unused, point + WORDS, PRIME, WORDS);
}

enum rv32_points_fault rv32_points_refused(uint32_t number, const uint32_t p[16],
                                           const uint32_t q[16])
{
    if (!is_canonical(p))
        return RV32_POINTS_FIRST;
    if (number == TD_CHIP_SECP_DOUBLE)
        return exec_words_length(p + WORDS, WORDS) > 0 ? RV32_POINTS_NONE : RV32_POINTS_FIRST;
    return is_canonical(q) && memcmp(p, q, WORDS * sizeof *p) != 0 ? RV32_POINTS_NONE
                                                                   : RV32_POINTS_SECOND;
}
