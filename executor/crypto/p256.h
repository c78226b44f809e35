/* ECDSA over P-256: precompile 0x100 (EIP-7951). */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define EXEC_P256_INPUT_BYTES 160u

/* in: digest, r, s, and the key's x and y, 32 big-endian bytes each.  Takes any bytes, and a high
 * s.
 */
bool exec_p256_verify(const uint8_t in[EXEC_P256_INPUT_BYTES]);
