/* Modular exponentiation by the proof machine's modular calls, for the sizes that Osaka allows.
 * Only a guest with chips has it; modexp.c hands over. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define EXEC_MODEXP_CHIPS_WORDS 256u /* of a base or modulus, at most */

/* base = base^e mod m.  base has `count` words, at least n, and room for one more; m has n, and its
 * highest is not zero.  e is `have` big-endian bytes and then `zeros` zero bytes; its first byte is
 * not zero.  Needs 32 KiB of stack. */
void exec_modexp_chips(uint32_t *base, uint32_t count, const uint32_t *m, uint32_t n,
                       const uint8_t *e, size_t have, size_t zeros);
