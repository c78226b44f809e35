/* Reads bytes as JSON-RPC carries them between nodes and committee members. */
#pragma once

#include <jansson.h>

#include "base/core/types.h"

/* The caller frees out->ptr.  False, and *out is empty: no such string, or no memory. */
bool node_da_bytes(struct td_bytes *out, const json_t *hex);
/* Exactly `len` bytes. */
bool node_da_fixed(void *out, size_t len, const json_t *hex);
