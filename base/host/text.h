/* Text that people saved or typed: its encoding on the way in, and its way out to a terminal. */
#pragma once

#include <stddef.h>
#include <stdio.h>

#include "base/core/types.h"

/* Call this first on the content of any text file that a user supplies.  Moves *text past a UTF-8
 * byte order mark and returns NULL.  For UTF-16, UTF-32 and compressed files it returns a static
 * sentence that names the cause and the remedy, to be printed after "FILE: ".  It looks at the
 * first bytes only; the parser still has to validate the rest. */
const char *td_text_begin(struct td_bytes *text);

/* `text` without the white space at both ends: ASCII's, no-break and zero-width spaces, and stray
 * byte order marks. */
struct td_bytes td_text_trim(struct td_bytes text);

/* Copy `text` into out[size], NUL-terminated, so that a terminal shows it as one line of text.
 * Well-formed UTF-8 passes.  Control characters, line separators and bidirectional overrides become
 * \n, \r, \t or \uXXXX, ill-formed bytes \xXX.  What does not fit is left off at a character's
 * boundary.  `size` is at least 1.  Returns `out`. */
const char *td_text_printable(char *out, size_t size, const char *text);

/* The same to a stream, at any length. */
void td_text_print(FILE *out, struct td_bytes text);
