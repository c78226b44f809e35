/* Encrypted key files: Web3 Secret Storage, version 3, as geth, cast and wallets write and read it.
 *
 *     password ──scrypt or PBKDF2(salt)──▶ derived key, 32 bytes
 *     derived[0..15]  ── AES-128-CTR(iv) ──▶ ciphertext = secret
 *     derived[16..31] ‖ ciphertext ── Keccak-256 ──▶ mac
 *
 * 1. Written files use scrypt; PBKDF2-HMAC-SHA256 is read too.  A wrong password and a damaged file
 *    look the same: the mac differs.  It does not cover the iv: a file damaged there opens to some
 *    other key, which only the address in the file tells.
 * 2. The secret leaves this module only through `secret`; every other copy is wiped.
 * 3. What a file asks of the machine is bounded before it is done: NODE_SCRYPT_BYTES_MAX of memory,
 *    NODE_KDF_WORK_MAX of work.  A file beyond is refused, not tried.
 * 4. A secret is read from a regular file that the caller or root owns and that group and others
 *    cannot access, or from a pipe; symbolic links are followed.  Under $CREDENTIALS_DIRECTORY the
 *    group may read.  New files never replace one, and are on disk when the call returns.
 * 5. Tools disagree on which bytes of a password count, so decoding tries each of their readings
 *    (common/keys/password_forms.h).  Encoding takes the bytes as given. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/core/error.h"
#include "base/core/types.h"
#include "base/host/secp.h"

#define NODE_SECRET_BYTES 32u
#define NODE_KEYSTORE_BYTES_MAX 4096u /* written ones have about 500 */
#define NODE_PASSWORD_BYTES_MAX 1024u
#define NODE_PIPE_WAIT_MS 10000

/* geth's standard costs 256 MiB and about a second; its light form 4 MiB. */
#define NODE_SCRYPT_LOG_N 18u
#define NODE_SCRYPT_LOG_N_LIGHT 12u
#define NODE_SCRYPT_BYTES_MAX ((uint64_t)512u << 20) /* 128 * n * r */
#define NODE_KDF_WORK_MAX ((uint64_t)1u << 26)       /* n * r * p; PBKDF2: rounds */

/* Why a key was not opened or written, for people. */
struct node_keystore_error {
    char text[240];
};

/* Decrypt `json`.  Fills secret and *addr (as the file names it, or zero where it does not; the
 * caller compares it with the key's own).  TD_E_MALFORMED: not such a file.  TD_E_UNSUPPORTED: a
 * version, cipher or kdf that is not among those above.  TD_E_LIMIT: asks for too much.
 * TD_E_SIGNATURE: wrong password, or the file is damaged.  TD_E_NOMEM.  On any error secret is zero
 * and *error says what it was.  Takes about a second by design. */
TD_MUST_CHECK enum td_error node_keystore_decode(uint8_t secret[NODE_SECRET_BYTES],
                                                 struct td_addr *addr,
                                                 struct node_keystore_error *error,
                                                 struct td_bytes json, struct td_bytes password);

/* The address that the keystore `json` names, without its password.  TD_E_NOTFOUND: a valid
 * keystore that names none, as Foundry's do.  Otherwise the errors of node_keystore_decode. */
TD_MUST_CHECK enum td_error node_keystore_address(struct td_addr *addr,
                                                  struct node_keystore_error *error,
                                                  struct td_bytes json);

/* Whether a key file holds JSON, and so is meant as a keystore rather than as a key in hex. */
bool node_keystore_is_json(struct td_bytes text);

/* Read a key of 64 hex digits.  0x, quotes, a byte order mark and white space may surround it.
 * TD_E_MALFORMED: secret is zero, and *error names the cause without repeating the text. */
TD_MUST_CHECK enum td_error node_key_hex_decode(uint8_t secret[NODE_SECRET_BYTES],
                                                struct node_keystore_error *error,
                                                struct td_bytes text);

/* The address of `secret` and, unless NULL, its public key.  False: no key of secp256k1. */
bool node_key_address(struct td_addr *addr, struct td_pubkey *pub,
                      const uint8_t secret[NODE_SECRET_BYTES]);

/* Returns the address of a valid key, which may be in a token. */
struct td_addr node_key_account(const struct td_secp_key *key);

/* Encrypt into out[NODE_KEYSTORE_BYTES_MAX], NUL-terminated; fills *len.  Salt, iv and id are drawn
 * from the operating system.  log_n is 1 .. 20.  TD_E_NOMEM when scrypt's memory cannot be had. */
TD_MUST_CHECK enum td_error node_keystore_encode(char out[NODE_KEYSTORE_BYTES_MAX], size_t *len,
                                                 const uint8_t secret[NODE_SECRET_BYTES],
                                                 const struct td_addr *addr,
                                                 struct td_bytes password, uint32_t log_n);

/* Read a file that holds a secret (invariant 4) into out[NODE_KEYSTORE_BYTES_MAX]; fills *len.
 * "-" is standard input.  A pipe gives its content only once, so the process keeps a copy until it
 * exits and later calls return that.  TD_E_NOTFOUND.  TD_E_RANGE: wrong kind of file, owner or mode
 * (exit code 77); *error says which and how to fix it.  TD_E_LIMIT: larger than a key file.
 * TD_E_IO, also for a named pipe that nobody opens for writing within NODE_PIPE_WAIT_MS. */
TD_MUST_CHECK enum td_error node_keystore_read(char out[NODE_KEYSTORE_BYTES_MAX], size_t *len,
                                               struct node_keystore_error *error, const char *path);

/* Create `path` with mode 0600, write, and sync file and folder.  TD_E_EXISTS: there is one
 * already, and it is untouched.  TD_E_IO: nothing is left behind; *error says why. */
TD_MUST_CHECK enum td_error node_keystore_write(const char *path, const char *json, size_t len,
                                                struct node_keystore_error *error);
