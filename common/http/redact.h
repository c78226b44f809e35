/* Keeps the credentials of a URL out of foreign text, such as an error in which a service repeats
 * the path that it was asked for.  A credential is whatever td_url_redact hides, except the names
 * of query parameters. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* The credentials of `url`, as written and percent-decoded, for node_http_redact.  The caller frees
 * them.  NULL without memory. */
char *node_http_secrets(const char *url);

/* Copies `text` into out[cap] (cap >= 1) as printable ASCII, cut to fit, with "***" for each
 * credential in either case.  Any eight bytes of one are hidden wherever they stand, since services
 * shorten what they repeat; a shorter credential only as a whole word, so that the path "/eth"
 * spares "method".  `secrets` may be NULL.  True: something was hidden. */
bool node_http_redact(char *out, size_t cap, const char *secrets, const char *text);
