/* Data URLs (RFC 2397), which carry a small file inside a page or a JSON text. */
#pragma once

#include "base/core/types.h"

/* Returns "data:TYPE;base64,…", which the caller frees, or NULL without memory.  `content` has less
 * than 1 GiB. */
char *node_data_url(const char *type, struct td_bytes content);
