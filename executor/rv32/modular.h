/* The arithmetic of the modular calls (calls.h), with the quotient that their proof needs. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define RV32_MODULAR_WORDS_MAX 12u

enum rv32_modular_kind { RV32_MODULAR_SET, RV32_MODULAR_ADD, RV32_MODULAR_SUB, RV32_MODULAR_DIV };

/* Numbers have `words` words, the lowest first; the quotient has twice as many. */
struct rv32_modular {
    uint32_t words;
    enum rv32_modular_kind kind;
};

/* False when `number` is no modular call. */
bool rv32_modular_of_call(struct rv32_modular *out, uint32_t number);

/* Whether the call is performed: old < m for a subtraction.  Here and below, an m of 0
 * stands for 2^(32 words). */
bool rv32_modular_accepts(struct rv32_modular op, const uint32_t *old, const uint32_t *m);

/* For operands that are accepted, r < m and
 *     set, div: a b = q m + r      add: a b + old = q m + r      sub: a b + r = q m + old
 * r and q overlap no operand.  A division gives the lower half of q, the other calls r. */
void rv32_modular_divide(struct rv32_modular op, uint32_t *r, uint32_t *q, const uint32_t *a,
                         const uint32_t *b, const uint32_t *old, const uint32_t *m);
