/* What the files of the chain database share: tables and their rows, SQLite's answers turned into
 * errors, the schema.
 *
 *     cells ──bind──▶ INSERT ... , sum        sum = checksum(table, key cells, value cell)
 *     cells ◀──read── SELECT ... , sum        any difference: TD_E_CORRUPT
 *
 * 1. Every table is read and written through its descriptor, so no row escapes its checksum.
 * 2. Numbers of tables and kinds of cells go into checksums on disk: never change one. */
#pragma once

#include <sqlite3.h>

#include "storage/chain.h"

#define STORE_CHAIN_APPLICATION 0x54644368 /* "TdCh", shown by file(1) */

/* Readers wait only for what is over in milliseconds: recovery of the log by whoever opens first,
 * its removal by whoever closes last. */
#define STORE_BUSY_TIMEOUT_MS 10000

enum store_table {
    STORE_META = 1, /* number: enum store_meta */
    STORE_ITEMS = 2,
    STORE_HEADERS = 3,
    STORE_PAYLOADS = 4,
    STORE_SEEN = 5, /* payloads to be dropped unless a final block names them, by height */
    STORE_BLOCKS = 6,
    STORE_EXECUTED = 7,
    STORE_RECEIPTS = 8,
    STORE_TXS = 9,
    STORE_LOGS = 10,
    STORE_CERTS = 11,
    STORE_ACCOUNTS = 12,
    STORE_SLOTS = 13,
    STORE_CODES = 14,
    STORE_LEAVES = 15,
    STORE_PAGES = 16, /* level << 32 | page */
    STORE_KEYS = 17,  /* from here on: since version 2 */
    STORE_REDO = 18,
    STORE_HISTORY = 19,
    STORE_POINTS = 20,
    STORE_OFF_ITEMS = 21, /* from here on: once there is an off-chain tree */
    STORE_OFF_PAGES = 22,
    STORE_OFF_KEYS = 23,
    STORE_OFF_REDO = 24,
    STORE_OFF_HISTORY = 25,
    STORE_TABLES_END = 26,
};

/* The table that stands for `table` on a connection: store_chain_select. */
static inline enum store_table store_table_selected(enum store_table table, bool off)
{
    if (off && table >= STORE_PAGES && table <= STORE_HISTORY)
        return (enum store_table)(STORE_OFF_PAGES + (table - STORE_PAGES));
    return off && table == STORE_ITEMS ? STORE_OFF_ITEMS : table;
}

/* The payload root of an empty block, which the index of payload roots leaves out. */
#define STORE_NAMES_PAYLOAD                                                                        \
    "payload_root != x'0000000000000000000000000000000000000000000000000000000000000000'"

enum store_meta {
    STORE_META_GENESIS = 0,
    /* Only in a converted database (chain_list.c). */
    STORE_META_FILES = 1,
    STORE_META_LIST = 2,
    STORE_META_RAISED = 3, /* empty; in rows it would have STORE_CHAIN_VERSION_RAISED */
};

/* Kinds of cells, one letter a column:
 *   i  number up to INT64_MAX, part of the key
 *   u  any u64 in order, part of the key (kept with its top bit flipped)
 *   h  32 bytes of the key         a  20 bytes of the key
 *   b  bytes, their checksum part of the key
 *   v  bytes, the value; last, at most one */
struct store_table_info {
    const char *name, *columns, *kinds;
};
extern const struct store_table_info STORE_TABLES[STORE_TABLES_END];

#define STORE_CELLS_MAX 5u /* of blocks */
struct store_cell {
    uint64_t number;
    struct td_bytes bytes;
    bool packed; /* of a row's first cell: the row's bytes are packed, which its checksum says */
};

static inline struct store_cell store_cell_number(uint64_t v)
{
    return (struct store_cell){.number = v};
}

static inline struct store_cell store_cell_bytes(struct td_bytes b)
{
    return (struct store_cell){.bytes = b};
}

static inline struct store_cell store_cell_hash(const struct td_hash *h)
{
    return store_cell_bytes(td_bytes_of(h->b, TD_HASH_BYTES));
}

static inline struct store_cell store_cell_addr(const struct td_addr *a)
{
    return store_cell_bytes(td_bytes_of(a->b, TD_ADDR_BYTES));
}

/* A block's alias is a row of `txs` with this place.  Its key is the hash with all bits flipped:
 * anybody can have the keccak of a header indexed, by forcing those bytes through L1. */
#define STORE_ALIAS_PLACE UINT32_MAX
static inline struct td_hash store_alias_key(const struct td_hash *hash)
{
    struct td_hash key;
    for (size_t i = 0; i < TD_HASH_BYTES; i++)
        key.b[i] = (uint8_t)~hash->b[i];
    return key;
}

/* ---- chain_row.c */

uint64_t store_row_sum(enum store_table table, const struct store_cell *cells);
/* A row's cells and its sum to parameters 1.. of `q`; views must stay valid until it has run. */
int store_row_bind(sqlite3_stmt *q, enum store_table table, const struct store_cell *cells);
/* Does the same for row number `row`, from 0, of a statement that inserts several. */
int store_row_bind_at(sqlite3_stmt *q, uint32_t row, enum store_table table,
                      const struct store_cell *cells);
/* The other way: column 0.. of the row `q` stands on, as views that the next step ends.
 * TD_E_CORRUPT when a type, a size or the sum is wrong. */
TD_MUST_CHECK enum td_error store_row_read(sqlite3_stmt *q, enum store_table table,
                                           struct store_cell cells[STORE_CELLS_MAX]);
/* Bind one number or bytes as the kind says. */
int store_cell_bind(sqlite3_stmt *q, int parameter, char kind, const struct store_cell *cell);

/* ---- chain_pack.c */

#define STORE_PACK_BYTES 8192u
/* *row becomes a view of `room`.  False, and *row says what it did: packing gains nothing; the
 * bytes are not packed ones. */
bool store_pack(struct td_bytes *row, uint8_t room[STORE_PACK_BYTES]);
bool store_unpack(struct td_bytes *row, uint8_t room[STORE_PACK_BYTES]);

/* ---- chain_sql.c */

/* The last 90 bytes of a path: what fits into a message. */
const char *store_path_tail(const char *path);
/* Fill *error with "database PATH: why" and return err. */
enum td_error store_fail(struct store_error *error, enum td_error err, const char *path,
                         const char *format, ...) __attribute__((format(printf, 4, 5)));
/* What SQLite's answer means. */
enum td_error store_sql_error(int rc);
/* Whether SQLite says that a write, and not a sync, found no space. */
bool store_sql_full(int rc);
/* As both, with the cause in words and what to do; db may be NULL. */
enum td_error store_sql_fail(struct store_error *error, const char *path, sqlite3 *db, int rc);
/* A flag beside SQLite's, for a database's only writer: see store_vfs_rewrite_log. */
#define STORE_SQL_REWRITE_LOG 0x40000000
/* Open a connection with the settings that every connection has.  SQLITE_OPEN_URI among the flags:
 * the file is taken for immutable.  On failure *db is NULL. */
TD_MUST_CHECK enum td_error store_sql_open(sqlite3 **db, const char *path, int flags,
                                           struct store_error *error);
/* Returns the true cause of an SQLITE_CANTOPEN with ENOENT, which is ENOENT only if the database
 * itself is missing.  `otherwise`, which may be NULL, is its path in case it never opened. */
int store_sql_open_errno(sqlite3 *db, const char *otherwise);
int store_sql_run(sqlite3 *db, const char *sql);
/* The first column of the first row; SQLITE_CORRUPT when there is none. */
int store_sql_number(sqlite3 *db, const char *sql, int64_t *out);
/* Step a statement that yields no rows, reset it and clear its parameters. */
int store_sql_finish(sqlite3_stmt *q);
/* "SELECT columns, sum FROM table tail", kept prepared. */
int store_sql_select(sqlite3 *db, sqlite3_stmt **q, enum store_table table, const char *tail);

/* ---- inspect.c */

/* Whether the file has a write-ahead log: it is open, or was not closed. */
bool store_has_log(const char *path);
/* The size of that log; 0: none.  Both follow a symbolic link to the file. */
uint64_t store_log_bytes(const char *path);
/* Whether this user may write the file, its side files and its folder.  TD_E_NOTFOUND: there is no
 * such folder.  TD_E_IO. */
TD_MUST_CHECK enum td_error store_check_access(const char *path, struct store_error *error);
/* That, and a read-only connection that takes no lock from a writer and leaves no file behind. */
TD_MUST_CHECK enum td_error store_sql_inspect(sqlite3 **db, const char *path,
                                              struct store_error *error);

/* ---- chain_log.c */

#define STORE_LOG_BYTES (96 << 10) /* SQLite's file layer takes less than 128 KiB at a time */
struct store_log {
    sqlite3_io_methods methods; /* first: the file's pointer to them leads here */
    const sqlite3_io_methods *below;
    sqlite3_int64 frame_bytes, offset; /* of the log; of `bytes` in it */
    bool gathering;
    int len;
    uint8_t bytes[STORE_LOG_BYTES];
};
/* From now on the connection, which is in WAL mode, writes its log in large pieces.  *log is zeroed
 * and outlives the connection.  An SQLite code. */
int store_log_gather(struct store_log *log, sqlite3 *db);
/* Writes the connection's log onto itself, and returns an SQLite code.  If an earlier writer's sync
 * failed, the system may show frames that it will never write, and a power cut would take back
 * every commit behind them.  After this, the next sync covers them.  Nobody else may write
 * meanwhile. */
int store_log_rewrite(sqlite3 *db);
/* Returns the connection's log, or NULL if that is not open. */
sqlite3_file *store_log_file(sqlite3 *db);
/* Syncs the connection's open log, whatever its setting is, and returns an SQLite code. */
int store_log_sync(sqlite3 *db);

/* ---- chain_schema.c */

/* Step i takes a file from version `from` + i to the next. */
struct store_migration {
    const char *sql;
};
/* Bring the file to version `to` by those steps, all in one transaction; a failure changes nothing.
 * The first step starts at version 0, a file without tables. */
int store_schema_migrate(sqlite3 *db, const struct store_migration *steps, uint32_t to);
/* The tables of the off-chain tree, unless the file has them. */
int store_schema_add_off(sqlite3 *db);
int store_schema_has_off(sqlite3 *db, bool *out);
/* All tables and the genesis in an empty file, in one transaction. */
int store_schema_create(sqlite3 *db, const struct td_hash *genesis);
/* Is it a chain database of this program's version and of this genesis (NULL: any)?  An older one
 * is migrated when `writable`.  *found: its genesis. */
TD_MUST_CHECK enum td_error store_schema_check(sqlite3 *db, const char *path,
                                               const struct td_hash *genesis, bool writable,
                                               struct td_hash *found, struct store_error *error);

/* ---- chain_lock.c */

/* Take PATH.lock for this process until its descriptor is closed.  TD_E_BUSY names the holder. */
TD_MUST_CHECK enum td_error store_lock_take(int *fd, const char *path, struct store_error *error);

/* ---- chain_read.c */

enum store_query {
    STORE_Q_ITEM,
    STORE_Q_HEADER,
    STORE_Q_PAYLOAD,
    STORE_Q_BLOCK,
    STORE_Q_BLOCK_BY_HASH,
    STORE_Q_BLOCK_LAST,
    STORE_Q_EXECUTED,
    STORE_Q_EXECUTED_FIRST,
    STORE_Q_EXECUTED_LAST,
    STORE_Q_RECEIPTS,
    STORE_Q_TX,
    STORE_Q_CERT,
    STORE_Q_CERT_LAST,
    STORE_Q_LOGS,
    STORE_Q_CODE,
    STORE_Q_PAGE,
    STORE_Q_KEYS,
    STORE_Q_HISTORY,
    STORE_Q_POINT,
    STORE_Q_END,
};

struct store_chain_reader {
    sqlite3 *db;
    char *path;
    sqlite3_stmt *begin, *end;
    sqlite3_stmt *q[2][STORE_Q_END]; /* by `off`; NULL: the file has no such table */
    bool off;
    int tables_end; /* of the file's version */
    bool alone;     /* as it was opened */
    bool reading;   /* in a transaction of the caller's or ours */
};

/* As store_chain_reader_open; genesis NULL: any.  alone: nobody writes the file and its log is
 * empty; nothing is made beside it.  *found: the file's genesis. */
TD_MUST_CHECK enum td_error store_reader_open(struct store_chain_reader **out, const char *path,
                                              const struct td_hash *genesis, bool alone,
                                              struct td_hash *found, struct store_error *error);

/* Looks whether the off-chain tree's tables have appeared, and extends r->tables_end.  An SQLite
 * code. */
int store_reader_find_off(struct store_chain_reader *r);
