/* Numbers of any length in 32-bit words, the lowest first. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Words up to the highest that is not zero. */
uint32_t exec_words_length(const uint32_t *a, uint32_t count);

/* out = a - b; returns the borrow.  out may be a or b. */
bool exec_words_subtract(uint32_t *out, const uint32_t *a, const uint32_t *b, uint32_t count);

/* sum += k a; returns the word that is carried out. */
uint32_t exec_words_add_multiple(uint32_t *sum, const uint32_t *a, uint32_t k, uint32_t count);

/* Divides u, of `count` words, by m, of n <= count words with m[n - 1] != 0 (Knuth's algorithm D).
 * The remainder replaces u, with zeros up to u[count], which must exist.  q gets count - n + 1
 * words; `scratch` has n. */
void exec_words_divide(uint32_t *q, uint32_t *u, uint32_t count, const uint32_t *m, uint32_t n,
                       uint32_t *scratch);
