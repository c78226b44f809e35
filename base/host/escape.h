/* Text of unknown origin inside a quoted string. */
#pragma once

#include <stddef.h>

#include "base/core/types.h"

/* Length of the UTF-8 sequence at the start of `text` (Unicode 15, table 3-7); 0 when it is
 * ill-formed or `text` is empty. */
size_t td_utf8_length(struct td_bytes text);

/* Receives the output piece by piece; `bytes` is valid during the call. */
typedef void (*td_text_sink)(void *ctx, const char *bytes, size_t len);

/* How a quote and a backslash are written.  The genesis hash is taken over the second form. */
enum td_escape { TD_ESCAPE_SHORT /* \" */, TD_ESCAPE_NUMERIC /* \u0022 */ };

/* The contents of a JSON string (RFC 8259), without the quotes; TOML's basic strings read the same.
 * Well-formed UTF-8 passes, each ill-formed byte becomes \ufffd.  Control characters are escaped,
 * DEL and U+0080 to U+009F too, so that a terminal can show the result. */
void td_json_escape(td_text_sink sink, void *ctx, struct td_bytes text, enum td_escape form);
