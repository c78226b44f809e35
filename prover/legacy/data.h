/* release-0.1.bin, as embed.py compiles it in. */
#pragma once

#include <stddef.h>
#include <stdint.h>

extern const uint8_t prv_legacy_data[];
extern const size_t prv_legacy_data_bytes;
