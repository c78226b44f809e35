/* Keeps the credentials of a URL out of foreign text, such as an error in which a service repeats
 * the path that it was asked for.  A credential is whatever td_url_redact hides, except the names
 * of query parameters. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* The credentials of `url` for node_http_redact: as written, percent-decoded, and user and password
 * as the Authorization header has them.  The caller frees them.  NULL without memory. */
char *node_http_secrets(const char *url);

/* Removes the credentials that this program's own text may have by chance: those of fewer than six
 * bytes, and numbers and lower-case words of up to 15. */
void node_http_secrets_drop_plain(char *secrets);

/* Copies `text` into out[cap] (cap >= 1) as printable ASCII, cut to fit, with "***" for each
 * credential, in either case and also with the escapes of URLs, JSON and HTML.  Since services
 * shorten what they repeat, any eight bytes of one are hidden, and four beside an ellipsis.  One of
 * fewer than six bytes is hidden only as a whole word, so that the path "/eth" spares "method".
 * One byte or two digits are hidden only where they stand as in a URL: "/1", "chain=1", "1@".
 * `secrets` may be NULL.  True: something was hidden. */
bool node_http_redact(char *out, size_t cap, const char *secrets, const char *text);
