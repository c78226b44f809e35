/* The chain database: final blocks with their payloads, certificates and receipts, the state as of
 * the last executed block, and what the node needs to go on after a crash.  SQLite in WAL mode.  It
 * keeps bytes and knows nothing of what they mean.
 *
 *     writer thread:   begin ─▶ put.. ─▶ commit (one fsync) ─▶ begin ...      store_chain
 *     other threads:   each its own connection, never blocked by it           store_chain_reader
 *
 * 1. One process at a time: the writer's lock is exclusive from open to close (a lock file beside
 *    the database, so that readers of the same process get in); the kernel drops it when the
 * process dies.
 * 2. commit is atomic and on stable storage when it returns TD_OK (synchronous "full").  With
 *    "normal" a power loss may take back the newest commits, whole, never a part of one.
 * 3. After a failed put or commit the writer is dead: every later call fails.  A failed fsync is
 *    never repeated; the process must end.  One exception: a write that found the disk full comes
 *    before any sync, so the transaction is undone and may be tried again (store_chain_full).
 * 4. Every row carries a checksum over its table, key and bytes, since SQLite has none: a row that
 *    does not match is TD_E_CORRUPT, never data.
 * 5. The file names its schema version and genesis; the writer migrates an older version at open,
 *    readers take it as it is; a newer one is refused (TD_E_UNSUPPORTED), as is another genesis
 *    (TD_E_RANGE).
 * 6. Readers see whole commits only, and what they return is copied into the caller's arena. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/core/arena.h"
#include "base/core/error.h"
#include "base/core/types.h"
#include "storage/guard.h" /* struct store_error */

#define STORE_CHAIN_VERSION 2u
#define STORE_CHAIN_VERSION_RAISED 3u  /* the same schema, with blocks of protocol version 3 */
#define STORE_CHAIN_VERSION_ALIASES 5u /* and with blocks that have two hashes; 4 is in files.h */
/* The largest row: the receipts of a block, whose logs count towards the 192 MiB of its memory
 * meter whatever the gas limit, and 107 bytes for each of 16,384 transactions. */
#define STORE_CHAIN_BYTES_MAX (256u << 20)

struct store_chain;
struct store_chain_reader;

struct store_chain_options {
    struct td_hash genesis;
    bool create;     /* make the file, and its folder's entry durable, where there is none */
    bool normal;     /* synchronous=NORMAL instead of FULL */
    bool background; /* a thread copies the log into the database, not a commit now and then */
};

/* TD_E_NOTFOUND (no file, create false), TD_E_BUSY (another process has it), TD_E_CORRUPT,
 * TD_E_RANGE, TD_E_UNSUPPORTED, TD_E_NOMEM, TD_E_IO; *out is NULL then and *error says why. */
TD_MUST_CHECK enum td_error store_chain_open(struct store_chain **out, const char *path,
                                             const struct store_chain_options *options,
                                             struct store_error *error);
/* Rolls back what was not committed.  NULL is allowed. */
void store_chain_close(struct store_chain *c);

/* ---- writing: between begin and commit; errors are sticky and come out of commit */

TD_MUST_CHECK enum td_error store_chain_begin(struct store_chain *c);
TD_MUST_CHECK enum td_error store_chain_commit(struct store_chain *c, struct store_error *error);
/* Whether the last commit failed for want of space and nothing else: nothing of it is to be relied
 * on, the writer lives, and the same puts may be begun again.  A crash before that may find the
 * whole transaction there after all, as with any commit that nobody was told of. */
bool store_chain_full(const struct store_chain *c);
/* Gives the bytes of the file that hold no rows and are used before it grows, or 0 after an error.
 * Between commits only. */
uint64_t store_chain_free_bytes(struct store_chain *c);

/* A singleton by number (the caller's enum), replaced by every put; empty bytes remove it. */
#define STORE_CHAIN_ITEMS 64u
void store_chain_put_item(struct store_chain *c, uint32_t item, struct td_bytes bytes);

/* A header that is not final yet, kept because something was signed about it.  Putting the same
 * hash again does nothing. */
void store_chain_put_header(struct store_chain *c, const struct td_hash *hash, uint64_t epoch,
                            uint64_t round, struct td_bytes header);
/* Forget every unfinal header at or below (epoch, round). */
void store_chain_drop_headers(struct store_chain *c, uint64_t epoch, uint64_t round);

/* A payload by its root.  height: of the block it was seen in, for drop_payloads. */
void store_chain_put_payload(struct store_chain *c, const struct td_hash *root, uint64_t height,
                             struct td_bytes payload);
/* Forget payloads seen at heights up to `height` that no final block names. */
void store_chain_drop_payloads(struct store_chain *c, uint64_t height);

/* A final block.  `state`: what the core keeps beside the header.  The same height again with
 * another hash is TD_E_CORRUPT: final is final. */
void store_chain_put_block(struct store_chain *c, uint64_t height, const struct td_hash *hash,
                           const struct td_hash *payload_root, struct td_bytes header,
                           struct td_bytes state);
/* What execution of that block yielded. */
void store_chain_put_executed(struct store_chain *c, uint64_t height, struct td_bytes record,
                              struct td_bytes receipts);
/* A second hash by which store_chain_block_height finds the block, until that is pruned. */
void store_chain_put_alias(struct store_chain *c, const struct td_hash *hash, uint64_t height);
/* Where a transaction is: the newest put of a hash wins. */
void store_chain_put_tx(struct store_chain *c, const struct td_hash *hash, uint64_t height,
                        uint32_t index);
/* This height has a log of this key (8 bytes of a hash of address or topic). */
void store_chain_put_log(struct store_chain *c, uint64_t key, uint64_t height);

/* Certificates, proofs and evidence by kind (the caller's enum) and number, replaced by a put. */
void store_chain_put_cert(struct store_chain *c, uint32_t kind, uint64_t number,
                          struct td_bytes bytes);

/* Damaged rows, so that whole ones can take their place. */
void store_chain_drop_block(struct store_chain *c, uint64_t height);
void store_chain_drop_cert(struct store_chain *c, uint32_t kind, uint64_t number);

/* State, as of the block whose put_executed is in the same commit (chain/state/state.h). */
void store_chain_put_code(struct store_chain *c, const struct td_hash *hash, struct td_bytes code);
/* Leaves or nodes of the state tree, many to a page; what a page holds is the caller's. */
void store_chain_put_page(struct store_chain *c, uint32_t level, uint32_t page,
                          struct td_bytes bytes);
/* The key of leaf `index` begins with `prefix`, which is below 2^63.  Again does nothing. */
void store_chain_put_key(struct store_chain *c, uint64_t prefix, uint32_t index);
/* What a block changed in pages that are written later; and forgetting that up to `height`. */
void store_chain_put_redo(struct store_chain *c, uint64_t height, struct td_bytes bytes);
void store_chain_drop_redo(struct store_chain *c, uint64_t height);
/* State history: what `place` held before block `height` changed it; where a block ended. */
void store_chain_put_history(struct store_chain *c, uint64_t place, uint64_t height,
                             struct td_bytes bytes);
void store_chain_put_point(struct store_chain *c, uint64_t height, struct td_bytes bytes);
void store_chain_drop_history(struct store_chain *c);

/* The state of version 1, by address.  A node only reads it, to convert it, and then drops it. */
void store_chain_put_account(struct store_chain *c, const struct td_addr *addr,
                             struct td_bytes account);
void store_chain_put_slot(struct store_chain *c, const struct td_addr *addr,
                          const struct td_hash *slot, const struct td_hash *value);
void store_chain_put_leaf(struct store_chain *c, uint32_t index, struct td_bytes leaf);
void store_chain_drop_old_state(struct store_chain *c);

/* Drop the blocks below `height` with their records, payloads, receipts, transaction and log index
 * (certificates stay), at most `rows` blocks a call.  Returns blocks pruned through *pruned. */
void store_chain_prune(struct store_chain *c, uint64_t height, uint32_t rows, uint32_t *pruned);

/* ---- reading */

/* A connection of the calling thread's own; the file must be open for writing in this process, or
 * closed by all.  Errors as open. */
TD_MUST_CHECK enum td_error store_chain_reader_open(struct store_chain_reader **out,
                                                    const char *path, const struct td_hash *genesis,
                                                    struct store_error *error);
/* A reader, if store_chain_open would take the file but for its lock; else that function's error.
 * Changes and leaves nothing on disk.  genesis NULL: any.  TD_E_NOTFOUND: it would be made. */
TD_MUST_CHECK enum td_error store_chain_inspect(struct store_chain_reader **out, const char *path,
                                                const struct td_hash *genesis,
                                                struct store_error *error);
/* Another connection to the file of `like`. */
TD_MUST_CHECK enum td_error store_chain_reader_another(struct store_chain_reader **out,
                                                       const struct store_chain_reader *like,
                                                       struct store_error *error);
/* Tunes a connection that looks up many rows of the state: SQLite caches at most `cache_kib`, and
 * does not check the cells of a page that are not read.  Rows keep their checksums. */
TD_MUST_CHECK enum td_error store_chain_reader_tune(struct store_chain_reader *r,
                                                    uint32_t cache_kib);
void store_chain_reader_close(struct store_chain_reader *r);

/* Several reads of one state of the database; optional. */
TD_MUST_CHECK enum td_error store_chain_read_begin(struct store_chain_reader *r);
void store_chain_read_end(struct store_chain_reader *r);

/* All of the following: TD_E_NOTFOUND, TD_E_CORRUPT, TD_E_NOSPACE (arena), TD_E_IO. */
TD_MUST_CHECK enum td_error store_chain_item(struct store_chain_reader *r, uint32_t item,
                                             struct td_arena *arena, struct td_bytes *out);
TD_MUST_CHECK enum td_error store_chain_header(struct store_chain_reader *r,
                                               const struct td_hash *hash, struct td_arena *arena,
                                               struct td_bytes *header);
TD_MUST_CHECK enum td_error store_chain_payload(struct store_chain_reader *r,
                                                const struct td_hash *root, struct td_arena *arena,
                                                struct td_bytes *payload);

struct store_chain_block {
    uint64_t height;
    struct td_hash hash, payload_root;
    struct td_bytes header, state;
    bool executed;
    struct td_bytes record; /* empty unless executed */
};
TD_MUST_CHECK enum td_error store_chain_block(struct store_chain_reader *r, uint64_t height,
                                              struct td_arena *arena,
                                              struct store_chain_block *out);
TD_MUST_CHECK enum td_error store_chain_block_height(struct store_chain_reader *r,
                                                     const struct td_hash *hash, uint64_t *height);
/* Greatest final and greatest executed height; 0 = none. */
TD_MUST_CHECK enum td_error store_chain_heights(struct store_chain_reader *r, uint64_t *final,
                                                uint64_t *executed);
/* Gives the least executed height that is not pruned, or 0 if there is none. */
TD_MUST_CHECK enum td_error store_chain_oldest(struct store_chain_reader *r, uint64_t *executed);
TD_MUST_CHECK enum td_error store_chain_receipts(struct store_chain_reader *r, uint64_t height,
                                                 struct td_arena *arena, struct td_bytes *out);
TD_MUST_CHECK enum td_error store_chain_tx(struct store_chain_reader *r, const struct td_hash *hash,
                                           uint64_t *height, uint32_t *index);
TD_MUST_CHECK enum td_error store_chain_cert(struct store_chain_reader *r, uint32_t kind,
                                             uint64_t number, struct td_arena *arena,
                                             struct td_bytes *out);
/* The greatest number of a kind at or below `most`; TD_E_NOTFOUND. */
TD_MUST_CHECK enum td_error store_chain_cert_last(struct store_chain_reader *r, uint32_t kind,
                                                  uint64_t most, uint64_t *number);
/* Heights in [from, to] that have a log of this key, ascending, at most `cap`; *count of them. */
TD_MUST_CHECK enum td_error store_chain_logs(struct store_chain_reader *r, uint64_t key,
                                             uint64_t from, uint64_t to, uint64_t *heights,
                                             uint32_t cap, uint32_t *count);

TD_MUST_CHECK enum td_error store_chain_code(struct store_chain_reader *r,
                                             const struct td_hash *hash, struct td_arena *arena,
                                             struct td_bytes *out);
TD_MUST_CHECK enum td_error store_chain_page(struct store_chain_reader *r, uint32_t level,
                                             uint32_t page, struct td_arena *arena,
                                             struct td_bytes *out);
TD_MUST_CHECK enum td_error store_chain_point(struct store_chain_reader *r, uint64_t height,
                                              struct td_arena *arena, struct td_bytes *out);
/* The oldest history of `place` that a block above `height` put. */
TD_MUST_CHECK enum td_error store_chain_history(struct store_chain_reader *r, uint64_t place,
                                                uint64_t height, struct td_arena *arena,
                                                struct td_bytes *out);
/* Keys with a prefix up to `most` and an index below `end`, the greatest prefix first, while `each`
 * returns TD_E_NOTFOUND; returns what it returned last.  `each` may read other tables. */
TD_MUST_CHECK enum td_error
store_chain_keys(struct store_chain_reader *r, uint64_t most, uint32_t end,
                 enum td_error (*each)(void *ctx, uint64_t prefix, uint32_t index), void *ctx);

/* Every row of a table, in order of key, until `each` returns other than TD_OK, which is returned.
 * Views are valid during the call.  Keys: HEADER hash 32 (ordered by epoch, round); ACCOUNT address
 * 20; SLOT address 20 ‖ slot 32; CODE hash 32; LEAF u32 big-endian; PAGE level u32 ‖ page u32;
 * REDO height u64.  KEPT has the roots of the payloads that were put at height INT64_MAX, in no
 * order, without values and without damaged rows. */
enum store_chain_table {
    STORE_CHAIN_HEADERS,
    STORE_CHAIN_ACCOUNTS,
    STORE_CHAIN_SLOTS,
    STORE_CHAIN_CODES,
    STORE_CHAIN_LEAVES,
    STORE_CHAIN_PAGES,
    STORE_CHAIN_REDO,
    STORE_CHAIN_KEPT,
};
TD_MUST_CHECK enum td_error
store_chain_scan(struct store_chain_reader *r, enum store_chain_table table,
                 enum td_error (*each)(void *ctx, struct td_bytes key, struct td_bytes value),
                 void *ctx);

/* ---- care */

/* Every row's checksum and SQLite's own integrity check.  `progress` (or NULL) is called with rows
 * done and in all, at most ten times a second or so.  TD_E_CORRUPT: *error names the first row. */
TD_MUST_CHECK enum td_error store_chain_check(struct store_chain_reader *r,
                                              void (*progress)(void *ctx, uint64_t done,
                                                               uint64_t all),
                                              void *ctx, struct store_error *error);
/* A consistent copy while the node runs (SQLite's backup API); appears under `to` whole or not at
 * all.  TD_E_EXISTS, TD_E_IO. */
TD_MUST_CHECK enum td_error store_chain_backup(struct store_chain_reader *r, const char *to,
                                               struct store_error *error);
/* The other way: copy the backup `from` beside `to`, check the copy as above, give it its name. The
 * node must not run, and `to` must not be there.  genesis NULL: any.  TD_E_NOTFOUND (from),
 * TD_E_EXISTS, TD_E_BUSY, TD_E_CORRUPT, TD_E_RANGE, TD_E_UNSUPPORTED, TD_E_NOMEM, TD_E_IO. */
TD_MUST_CHECK enum td_error store_chain_restore(const char *from, const char *to,
                                                const struct td_hash *genesis,
                                                struct store_error *error);
/* Remove a database and its log; its lock file stays.  TD_OK also where there is none; TD_E_BUSY:
 * somebody has it open; TD_E_IO. */
TD_MUST_CHECK enum td_error store_chain_remove(const char *path, struct store_error *error);
/* `with`, a database that was closed whole, takes the place of `path`, which goes.  After a crash
 * either is there, and the same call finishes.  TD_E_NOTFOUND (with); TD_E_EXISTS: `path` is of
 * another chain or has executed as much, and stays; TD_E_BUSY; TD_E_IO, also when `with` has a log
 * beside it: then it was not closed whole. */
TD_MUST_CHECK enum td_error store_chain_replace(const char *path, const char *with,
                                                struct store_error *error);
/* What that would return, but for TD_E_BUSY, without doing it. */
TD_MUST_CHECK enum td_error store_chain_may_replace(const char *path, const char *with,
                                                    struct store_error *error);
/* Which genesis a file is of; errors as store_chain_reader_open. */
TD_MUST_CHECK enum td_error store_chain_identity(const char *path, struct td_hash *genesis,
                                                 struct store_error *error);
/* Bytes of the database and its log on disk. */
uint64_t store_chain_bytes(const struct store_chain *c);
uint64_t store_chain_file_bytes(const char *path);
/* The checksum column, exposed for tests: SipHash-2-4 under a fixed key. */
uint64_t store_chain_checksum(uint32_t table, struct td_bytes key, struct td_bytes value);

/* The off-chain tree has a second set of the tables of items, pages, keys, redo and history.  While
 * `off` is set, a connection's calls on these go to that set; store_chain_reader_another inherits
 * it.  The writer, between begin and commit, makes the set when it first selects it.  Until then it
 * reads as empty. */
void store_chain_select(struct store_chain *c, bool off);
void store_chain_reader_select(struct store_chain_reader *r, bool off);
/* Empties that set, between begin and commit. */
void store_chain_clear_off(struct store_chain *c);

/* Sets STORE_CHAIN_VERSION_RAISED, so that release 0.2 refuses the file. */
void store_chain_mark_raised(struct store_chain *c);
/* Sets STORE_CHAIN_VERSION_ALIASES or its converted form, so that release 0.4 refuses the file. */
void store_chain_mark_aliases(struct store_chain *c);
