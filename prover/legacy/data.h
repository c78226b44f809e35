/* The bytes of release-0.1.bin. */
#pragma once

#include <stddef.h>
#include <stdint.h>

extern const uint8_t prv_legacy_data[];
extern const size_t prv_legacy_data_bytes;
