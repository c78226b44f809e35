/* What is to happen on L1 and what was signed for it, on disk before any of it is sent.  An SQLite
 * file of one account on one L1; what may be signed is settlement/client/outbox.h's to say.
 *
 *     intents   id, key, after, kind, outcome, where it ended    contents   of open ones
 *     txs       nonce, variant, intent, fees, gas, hash          of nonces that are not final
 *     signatures  hash, signature                                of those; a token's do not repeat
 *     anchor    number, time, hash of one finalized block        tells L1s of one chain id apart
 *
 * 1. Every change is one transaction and on stable storage when the call returns TD_OK.
 *    It fails with TD_E_IO if the file or its log has been removed or replaced since the opening.
 * 2. After TD_E_IO nothing may be assumed of what is on disk: no later call succeeds, the process
 *    must end and open the file anew.
 * 3. One process at a time: two that count the same account's nonces would fight each other.
 * 4. Contents carry a checksum; a transaction's hash is one over all that was signed.
 * 5. The newest STORE_OUTBOX_KEPT finished intents stay, so that they can be told and their keys
 * are not used twice. */
#pragma once

#include <stdbool.h>

#include "base/core/arena.h"
#include "base/core/error.h"
#include "base/core/types.h"
#include "storage/guard.h" /* struct store_error */

#define STORE_OUTBOX_VERSION 2u
#define STORE_OUTBOX_KEY_BYTES 80u            /* NUL included */
#define STORE_OUTBOX_CONTENT_BYTES (2u << 20) /* calldata of a pool's 128 KiB, or six blobs */
#define STORE_OUTBOX_KEPT 4096u

struct store_outbox_owner {
    struct td_addr account;
    uint64_t chain_id;
};

struct store_intent {
    uint64_t id;                      /* ascending */
    uint64_t after;                   /* another's id, or 0 */
    uint32_t kind;                    /* the caller's */
    uint32_t outcome;                 /* the caller's; 0: open */
    char key[STORE_OUTBOX_KEY_BYTES]; /* unique, for people too: "commit 12" */
    struct td_hash tx;                /* that ended it; zero without one */
    uint64_t block, gas;              /* ... its block, and what it used */
};

struct store_outbox_tx {
    uint64_t nonce;
    uint32_t variant;
    uint64_t intent;         /* 0: none */
    uint64_t cap, tip, blob; /* wei per gas */
    uint64_t gas;            /* the limit; 0, from version 1: the one in the intent's content */
    bool cancels; /* an empty transfer in place of that content; with a blob fee, it has one blob of
                     zeros */
    struct td_hash hash;
    struct td_sig signature; /* zero if an earlier release has signed it */
};

struct store_outbox_anchor {
    uint64_t number, time; /* seconds since 1970 */
    struct td_hash hash;   /* zero: there is none */
};

/* What a file says of the L1 that it belongs to. */
struct store_outbox_summary {
    uint32_t version;
    struct store_outbox_owner owner; /* zero in a file that was never written to */
    struct store_outbox_anchor anchor;
    uint64_t nonce;    /* the account's next nonce there is at least this */
    struct td_hash tx; /* the newest that ended an intent; zero without one */
    uint64_t block;    /* ... and its block */
};

/* Read a file of any version without locking or changing it.  Errors as store_outbox_open. */
TD_MUST_CHECK enum td_error store_outbox_summarize(struct store_outbox_summary *out,
                                                   const char *path, struct store_error *error);

/* Whether the key of an intent, or with `open_only` of an open one, begins with `prefix`; without
 * locking, and false if the file cannot be read. */
bool store_outbox_has_prefix(const char *path, const char *prefix, bool open_only);

struct store_outbox;

/* Open and lock the file, made when there is none.  TD_E_BUSY: another process has it.  TD_E_RANGE:
 * another account's, or no outbox.  TD_E_UNSUPPORTED: a newer version's.  TD_E_CORRUPT, TD_E_IO,
 * TD_E_NOMEM.  *out is NULL then and *error says why. */
TD_MUST_CHECK enum td_error store_outbox_open(struct store_outbox **out, const char *path,
                                              const struct store_outbox_owner *owner,
                                              struct store_error *error);
/* The same on a copy in memory, also beside the process that has the file, which stays as it is.
 * TD_E_NOTFOUND: there is none. */
TD_MUST_CHECK enum td_error store_outbox_open_copy(struct store_outbox **out, const char *path,
                                                   const struct store_outbox_owner *owner,
                                                   struct store_error *error);
/* NULL is allowed. */
void store_outbox_close(struct store_outbox *o);

/* Replace the anchor, unless the file has one with a higher number. */
TD_MUST_CHECK enum td_error store_outbox_put_anchor(struct store_outbox *o,
                                                    const struct store_outbox_anchor *anchor,
                                                    struct store_error *error);

/* in->id, ->outcome and where it ended are not looked at.  *id: the new one's, or with TD_E_EXISTS
 * that of the one with this key. */
TD_MUST_CHECK enum td_error store_outbox_add(struct store_outbox *o, const struct store_intent *in,
                                             struct td_bytes content, uint64_t *id,
                                             struct store_error *error);

/* TD_E_NOTFOUND: none. */
TD_MUST_CHECK enum td_error store_outbox_get(struct store_outbox *o, uint64_t id,
                                             struct store_intent *out, struct store_error *error);
TD_MUST_CHECK enum td_error store_outbox_find(struct store_outbox *o, const char *key,
                                              struct store_intent *out, struct store_error *error);
/* Into the arena; TD_E_NOTFOUND when it is finished, TD_E_CORRUPT. */
TD_MUST_CHECK enum td_error store_outbox_content(struct store_outbox *o, uint64_t id,
                                                 struct td_arena *arena, struct td_bytes *out,
                                                 struct store_error *error);

/* Up to cap open intents with an id above `above`, in order. */
TD_MUST_CHECK enum td_error store_outbox_open_intents(struct store_outbox *o, uint64_t above,
                                                      struct store_intent *out, size_t cap,
                                                      size_t *count, struct store_error *error);

TD_MUST_CHECK enum td_error store_outbox_put_tx(struct store_outbox *o,
                                                const struct store_outbox_tx *tx,
                                                struct store_error *error);
/* Up to cap of those at or above (nonce, variant), in that order. */
TD_MUST_CHECK enum td_error store_outbox_txs(struct store_outbox *o, uint64_t nonce,
                                             uint32_t variant, struct store_outbox_tx *out,
                                             size_t cap, size_t *count, struct store_error *error);

/* Drop what was signed for a nonce. */
TD_MUST_CHECK enum td_error store_outbox_free(struct store_outbox *o, uint64_t nonce,
                                              struct store_error *error);
/* The end of in->id, with outcome, tx, block and gas as there; drops its content and, unless NULL,
 * what was signed for *nonce. */
TD_MUST_CHECK enum td_error store_outbox_finish(struct store_outbox *o,
                                                const struct store_intent *in,
                                                const uint64_t *nonce, struct store_error *error);
