/* Keys of secp256k1 in a PKCS#11 token, named by a URI (RFC 7512):
 *
 *     pkcs11:token=tandem;object=validator?module-path=/usr/lib/softhsm/libsofthsm2.so
 *
 * Without `module-path`, the modules that are registered with p11-kit are searched.
 *
 * 1. The URI must match one token, and in it one public key and one private key.
 * 2. A module may block for good, so each use runs on a thread of its own and has a deadline.
 * 3. A PIN that the token has refused is not tried again, and none is tried on the last attempt.
 * 4. A token lives until the process ends, which closes its session.  Any thread may use it.
 *
 * Functions that fail leave the reason in node_token_error. */
#pragma once

#include "base/host/secp.h"

#define NODE_TOKEN_DEADLINE_S 5
#define NODE_TOKEN_SERIAL_BYTES 17u

struct node_token;

/* Returns whether `name` is a URI of this kind, and not a file's path. */
bool node_token_is_uri(const char *name);

/* Sets *out, also after an error, and finds the token.  Its public key is read if it is visible
 * without a PIN.  TD_E_BUSY: the token is absent, fails or hangs, which may pass.  TD_E_MALFORMED:
 * the URI or the key is unusable. */
TD_MUST_CHECK enum td_error node_token_find(struct node_token **out, const char *uri);

/* Fills *out with the key's address.  Returns false if that takes node_token_open first. */
bool node_token_address(const struct node_token *t, struct td_addr *out);

/* Returns the token's serial number as text, once it has been found. */
const char *node_token_serial(const struct node_token *t);

/* Logs in, checks with one signature that the private key is the public one's, and fills *out.
 * The PIN is copied, to renew a lost session.  Errors are those of node_token_find, and
 * TD_E_SIGNATURE if the token has refused the PIN, or TD_E_RANGE if the PIN was not tried. */
TD_MUST_CHECK enum td_error node_token_open(struct node_token *t, struct td_bytes pin,
                                            struct td_secp_key *out);

/* Returns whether the last login may have used up an attempt: it was refused, or not answered. */
bool node_token_is_pin_in_doubt(const struct node_token *t);

/* Has one byte written to that file if the token refuses the PIN when a session is renewed. */
void node_token_mark_refusals(struct node_token *t, const char *path);

/* Returns why the last call has failed.  The text is the token's, and valid until the next call. */
const char *node_token_error(const struct node_token *t);
