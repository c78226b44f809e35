/* The writer's insides, shared by chain.c (opening, transactions), chain_write.c (puts) and
 * chain_copy.c (drafts). */
#pragma once

#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>

#include "base/core/assert.h"
#include "base/host/draft.h"
#include "storage/chain_internal.h"

enum store_statement {
    STORE_W_BEGIN,
    STORE_W_COMMIT,
    STORE_W_DROP_ITEM,
    STORE_W_DROP_HEADERS,
    STORE_W_DROP_PAYLOADS,
    STORE_W_DROP_SEEN,
    STORE_W_DROP_BLOCK,
    STORE_W_DROP_CERT,
    STORE_W_DROP_REDO,
    STORE_W_FIND_BLOCK,
    STORE_W_PRUNE_NEXT,
    STORE_W_PRUNE_PAYLOAD,
    STORE_W_PRUNE_EXECUTED,
    STORE_W_PRUNE_RECEIPTS,
    STORE_W_PRUNE_TXS,
    STORE_W_PRUNE_LOGS,
    STORE_W_MANY_TXS,
    STORE_W_MANY_LOGS,
    STORE_W_PUT, /* + table: its INSERT */
    STORE_W_END = STORE_W_PUT + STORE_TABLES_END,
};

/* Rows of `txs` or `logs` that wait to be inserted by one statement. */
#define STORE_HELD_ROWS 64u
struct store_held {
    enum store_table table;
    uint32_t count;
    struct store_cell rows[STORE_HELD_ROWS][STORE_CELLS_MAX];
    struct td_hash hashes[STORE_HELD_ROWS]; /* what the rows of `txs` point to */
};

struct store_chain {
    sqlite3 *db;
    char *path;
    int lock_fd, target_lock_fd;
    sqlite3_stmt *statements[STORE_W_END];
    int log_pages, log_checkpointed; /* frames of the log; those the last checkpoint saw */
    int checkpoint_pages;            /* tests make it small */
    bool background;                 /* chain_sweep.c */
    bool sweeping;                   /* there is a thread to join */
    pthread_t sweeper;
    atomic_bool swept; /* it is done, and sweep_rc is set */
    int sweep_rc;
    bool open; /* between begin and commit */
    bool full; /* what failed first was a write without space; until the next begin */
    bool dead;
    bool normal;          /* the option */
    bool unsynced;        /* SQLite does not sync commits now */
    bool tail_discarded;  /* no lost commit of an earlier writer can come back: chain_list.c */
    bool log_rewritten;   /* a sync covers an earlier writer's frames too: chain_list.c */
    bool has_committed;   /* something, since it was opened */
    bool must_sync;       /* this commit has a list, or changes the form */
    bool must_delete;     /* the unlisted files, once the log is rewritten */
    bool off;             /* store_chain_select */
    enum td_error failed; /* the first error since begin; stays once dead */
    struct store_error why;
    struct store_held held;
    struct store_log log;
};

static inline bool going(const struct store_chain *c)
{
    TD_ASSERT(c->open || c->dead);
    return c->failed == TD_OK && !c->dead;
}

/* Remember the first failure. */
void store_writer_fail(struct store_chain *c, int rc);
int store_writer_prepare(struct store_chain *c);
void store_writer_finalize(struct store_chain *c);
/* Inserts the held rows.  It must precede the commit, and every statement that could see them. */
void store_writer_flush(struct store_chain *c);
/* Between begin and commit.  The number is the first column of the first row, or 0 after an error.
 */
void store_writer_run(struct store_chain *c, const char *sql);
int64_t store_writer_number(struct store_chain *c, const char *sql);
void store_writer_put_meta(struct store_chain *c, enum store_meta number, struct td_bytes bytes);

/* ---- chain_lock.c */
/* If `path` is a symbolic link, takes its target's lock as store_lock_take does.  The only error is
 * TD_E_BUSY: *fd is -1 if there is no target, or no lock file can be made beside it. */
TD_MUST_CHECK enum td_error store_lock_target(int *fd, const char *path, struct store_error *error);

/* ---- chain_list.c */
/* After opening: writes the log that it finds again, and ends an interrupted conversion.  A SQLite
 * code. */
int store_list_opened(struct store_chain *c);
/* Makes sure, before the first transaction, that no commit which a power cut took can come back.
 * Returns SQLite's code; after a full disk it may be called again. */
int store_list_discard_tail(struct store_chain *c);
/* After a commit: syncs it if it must be, and then deletes the unlisted files.  A SQLite code. */
int store_list_committed(struct store_chain *c);

/* ---- chain_sweep.c */
/* After a commit: see to it that the log does not grow for ever.  A SQLite code. */
int store_sweep_next(struct store_chain *c);
void store_sweep_stop(struct store_chain *c);

/* ---- drafts: a database is made as a draft and gets its name when it is whole */

/* Makes an empty draft that only its owner may read, for store_draft_end.  TD_E_EXISTS: `path` or
 * its log is there.  TD_E_IO. */
TD_MUST_CHECK enum td_error store_draft_make(struct td_draft *draft, const char *path,
                                             struct store_error *error);
/* The draft under its name if err is TD_OK; gone in any case.  Returns err or what failed here. */
TD_MUST_CHECK enum td_error store_draft_end(struct td_draft *draft, const char *path,
                                            enum td_error err, struct store_error *error);
