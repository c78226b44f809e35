#define _POSIX_C_SOURCE 200809L /* strdup */
#include "storage/outbox.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/checksum.h"
#include "storage/chain_internal.h"
#include "storage/vfs.h"

#define APPLICATION 1415859249 /* "TdL1", shown by file(1) */
#define LOG_FRAMES 1000        /* as in SQLite */
#define TEXT_OF(x) #x
#define TEXT(x) TEXT_OF(x)

static const struct store_migration MIGRATIONS[STORE_OUTBOX_VERSION] = {
    {"PRAGMA application_id = " TEXT(
        APPLICATION) ";"
                     "CREATE TABLE owner(account BLOB NOT NULL, chain INTEGER NOT NULL) STRICT;"
                     "CREATE TABLE intents(id INTEGER PRIMARY KEY AUTOINCREMENT, key TEXT NOT NULL"
                     " UNIQUE, after INTEGER NOT NULL, kind INTEGER NOT NULL, outcome INTEGER NOT"
                     " NULL, tx BLOB NOT NULL, block INTEGER NOT NULL, gas INTEGER NOT NULL) "
                     "STRICT;"
                     "CREATE INDEX intents_open ON intents(outcome, id);"
                     "CREATE TABLE contents(id INTEGER PRIMARY KEY, bytes BLOB NOT NULL, sum "
                     "INTEGER"
                     " NOT NULL) STRICT;"
                     "CREATE TABLE txs(nonce INTEGER NOT NULL, variant INTEGER NOT NULL, intent"
                     " INTEGER NOT NULL, cap INTEGER NOT NULL, tip INTEGER NOT NULL, blob INTEGER"
                     " NOT NULL, hash BLOB NOT NULL, PRIMARY KEY(nonce, variant)) STRICT, WITHOUT"
                     " ROWID;"},
    {"ALTER TABLE txs ADD COLUMN gas INTEGER NOT NULL DEFAULT 0;"
     "ALTER TABLE txs ADD COLUMN cancels INTEGER NOT NULL DEFAULT 0;"
     "CREATE TABLE anchor(id INTEGER PRIMARY KEY, number INTEGER NOT NULL, time INTEGER NOT NULL,"
     " hash BLOB NOT NULL) STRICT;"},
};

struct store_outbox {
    sqlite3 *db;
    char *path;
    int lock;
    bool dead;
};

#define INTENT_COLUMNS "id, after, kind, outcome, key, tx, block, gas"

/* ---- statements */

static bool prepare(struct store_outbox *o, sqlite3_stmt **q, const char *sql, int *rc)
{
    *rc = sqlite3_prepare_v2(o->db, sql, -1, q, NULL);
    return *rc == SQLITE_OK;
}

static void bind_number(sqlite3_stmt *q, int parameter, uint64_t v)
{
    sqlite3_bind_int64(q, parameter, (sqlite3_int64)v);
}

static int run_once(sqlite3_stmt *q)
{
    int rc = sqlite3_step(q), end = sqlite3_finalize(q);
    return rc == SQLITE_DONE ? end : rc == SQLITE_ROW ? SQLITE_MISUSE : rc;
}

static enum td_error begin(struct store_outbox *o, struct store_error *error)
{
    if (o->dead)
        return store_fail(error, TD_E_IO, o->path, "a write failed; start the process anew");
    int rc = store_sql_run(o->db, "BEGIN IMMEDIATE");
    return rc == SQLITE_OK ? TD_OK : store_sql_fail(error, o->path, o->db, rc);
}

/* Ends the transaction as rc says. */
static enum td_error end(struct store_outbox *o, int rc, struct store_error *error)
{
    if (rc == SQLITE_OK)
        rc = store_sql_run(o->db, "COMMIT");
    if (rc == SQLITE_OK)
        rc = store_vfs_check_files(o->db);
    if (rc == SQLITE_OK)
        return TD_OK;
    enum td_error err = store_sql_fail(error, o->path, o->db, rc);
    if (sqlite3_get_autocommit(o->db) == 0)
        (void)store_sql_run(o->db, "ROLLBACK");
    o->dead = true;
    return err;
}

/* Run one statement with up to two numbers. */
static int change(struct store_outbox *o, const char *sql, uint64_t a, uint64_t b)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(o, &q, sql, &rc))
        return rc;
    bind_number(q, 1, a);
    if (sqlite3_bind_parameter_count(q) > 1)
        bind_number(q, 2, b);
    return run_once(q);
}

/* ---- opening */

static int put_owner(struct store_outbox *o, const struct store_outbox_owner *owner)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(o, &q, "INSERT INTO owner VALUES (?1, ?2)", &rc))
        return rc;
    sqlite3_bind_blob(q, 1, owner->account.b, TD_ADDR_BYTES, SQLITE_STATIC);
    bind_number(q, 2, owner->chain_id);
    return run_once(q);
}

/* SQLITE_MISMATCH: another's. */
static int check_owner(struct store_outbox *o, const struct store_outbox_owner *owner)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(o, &q, "SELECT account, chain FROM owner", &rc))
        return rc;
    rc = sqlite3_step(q);
    if (rc == SQLITE_ROW)
        rc = sqlite3_column_bytes(q, 0) == (int)TD_ADDR_BYTES &&
                     memcmp(sqlite3_column_blob(q, 0), owner->account.b, TD_ADDR_BYTES) == 0 &&
                     (uint64_t)sqlite3_column_int64(q, 1) == owner->chain_id
                 ? SQLITE_OK
                 : SQLITE_MISMATCH;
    sqlite3_finalize(q);
    return rc == SQLITE_DONE ? put_owner(o, owner) : rc;
}

static enum td_error identify(struct store_outbox *o, const struct store_outbox_owner *owner,
                              struct store_error *error)
{
    int64_t application = 0, version = 0;
    /* EXTRA counts once, when a new file gets its log: a rollback journal whose deletion a power
     * loss undid would take the file back to before.  In WAL mode it means FULL. */
    int rc = store_sql_run(o->db, "PRAGMA synchronous = EXTRA; PRAGMA journal_mode = WAL;");
    store_vfs_checkpoint_at(o->db, LOG_FRAMES);
    if (rc == SQLITE_OK)
        rc = store_sql_number(o->db, "PRAGMA application_id", &application);
    if (rc == SQLITE_OK)
        rc = store_sql_number(o->db, "PRAGMA user_version", &version);
    if (rc == SQLITE_OK && application != APPLICATION && (application != 0 || version != 0))
        return store_fail(error, TD_E_RANGE, o->path, "this is another kind of database");
    if (rc == SQLITE_OK && version > (int64_t)STORE_OUTBOX_VERSION)
        return store_fail(error, TD_E_UNSUPPORTED, o->path,
                          "made by a newer version; use that one");
    /* What the log holds is sent without another commit.  A copy in memory has none. */
    if (rc == SQLITE_OK && store_log_file(o->db) != NULL)
        rc = store_log_sync(o->db);
    if (rc == SQLITE_OK && version < (int64_t)STORE_OUTBOX_VERSION)
        rc = store_schema_migrate(o->db, MIGRATIONS, STORE_OUTBOX_VERSION);
    /* This is no new version, so that an operator can still go back to a release without it. */
    if (rc == SQLITE_OK)
        rc = store_sql_run(o->db, "CREATE TABLE IF NOT EXISTS signatures(hash BLOB PRIMARY KEY,"
                                  " signature BLOB NOT NULL) STRICT, WITHOUT ROWID");
    if (rc == SQLITE_OK)
        rc = check_owner(o, owner);
    if (rc == SQLITE_MISMATCH)
        return store_fail(error, TD_E_RANGE, o->path,
                          "it is of another account or L1; move it away");
    return rc == SQLITE_OK ? TD_OK : store_sql_fail(error, o->path, o->db, rc);
}

static enum td_error attach_file(struct store_outbox *o, struct store_error *error)
{
    const int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | STORE_SQL_REWRITE_LOG;
    const enum td_error err = store_lock_take(&o->lock, o->path, error);
    return err != TD_OK ? err : store_sql_open(&o->db, o->path, flags, error);
}

static enum td_error attach_copy(struct store_outbox *o, struct store_error *error)
{
    sqlite3 *file;
    enum td_error err = store_sql_inspect(&file, o->path, error);
    if (err == TD_OK)
        err = store_sql_open(&o->db, ":memory:", SQLITE_OPEN_READWRITE, error);
    if (err == TD_OK) {
        sqlite3_backup *copy = sqlite3_backup_init(o->db, "main", file, "main");
        const int rc = copy == NULL ? SQLITE_NOMEM : sqlite3_backup_step(copy, -1);
        (void)sqlite3_backup_finish(copy);
        if (rc != SQLITE_DONE)
            err = store_sql_fail(error, o->path, file, rc);
    }
    sqlite3_close(file);
    return err;
}

static enum td_error open_by(struct store_outbox **out, const char *path,
                             const struct store_outbox_owner *owner,
                             enum td_error (*attach)(struct store_outbox *, struct store_error *),
                             struct store_error *error)
{
    struct store_outbox *o = calloc(1, sizeof *o);
    *out = NULL;
    if (o != NULL)
        o->lock = -1;
    if (o == NULL || (o->path = strdup(path)) == NULL) {
        free(o);
        return store_fail(error, TD_E_NOMEM, path, "out of memory");
    }
    enum td_error err = attach(o, error);
    if (err == TD_OK)
        err = identify(o, owner, error);
    if (err == TD_OK)
        *out = o;
    else
        store_outbox_close(o);
    return err;
}

enum td_error store_outbox_open(struct store_outbox **out, const char *path,
                                const struct store_outbox_owner *owner, struct store_error *error)
{
    return open_by(out, path, owner, attach_file, error);
}

enum td_error store_outbox_open_copy(struct store_outbox **out, const char *path,
                                     const struct store_outbox_owner *owner,
                                     struct store_error *error)
{
    return open_by(out, path, owner, attach_copy, error);
}

void store_outbox_close(struct store_outbox *o)
{
    if (o == NULL)
        return;
    sqlite3_close(o->db);
    if (o->lock >= 0)
        close(o->lock);
    free(o->path);
    free(o);
}

/* ---- which L1 */

enum td_error store_outbox_put_anchor(struct store_outbox *o,
                                      const struct store_outbox_anchor *anchor,
                                      struct store_error *error)
{
    sqlite3_stmt *q;
    int rc;
    enum td_error err = begin(o, error);
    if (err != TD_OK)
        return err;
    if (!prepare(o, &q,
                 "INSERT INTO anchor VALUES (1, ?1, ?2, ?3) ON CONFLICT(id) DO UPDATE"
                 " SET number = ?1, time = ?2, hash = ?3 WHERE number < ?1",
                 &rc))
        return end(o, rc, error);
    bind_number(q, 1, anchor->number);
    bind_number(q, 2, anchor->time);
    sqlite3_bind_blob(q, 3, anchor->hash.b, TD_HASH_BYTES, SQLITE_STATIC);
    return end(o, run_once(q), error);
}

/* A query's first row, if it has one: a blob of `len` bytes and two numbers. */
static int read_row(sqlite3 *db, const char *sql, uint8_t *blob, size_t len, uint64_t *first,
                    uint64_t *second)
{
    sqlite3_stmt *q;
    int rc = sqlite3_prepare_v2(db, sql, -1, &q, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_step(q);
    if (rc == SQLITE_ROW && sqlite3_column_bytes(q, 0) != (int)len)
        rc = SQLITE_CORRUPT;
    if (rc == SQLITE_ROW) {
        memcpy(blob, sqlite3_column_blob(q, 0), len);
        *first = (uint64_t)sqlite3_column_int64(q, 1);
        if (second != NULL)
            *second = (uint64_t)sqlite3_column_int64(q, 2);
    }
    sqlite3_finalize(q);
    return rc == SQLITE_ROW || rc == SQLITE_DONE ? SQLITE_OK : rc;
}

static int read_summary(sqlite3 *db, struct store_outbox_summary *out)
{
    int64_t nonce = 0;
    int rc = read_row(db, "SELECT account, chain FROM owner", out->owner.account.b, TD_ADDR_BYTES,
                      &out->owner.chain_id, NULL);
    if (rc == SQLITE_OK)
        rc = read_row(db, "SELECT tx, block FROM intents WHERE block > 0 ORDER BY block DESC",
                      out->tx.b, TD_HASH_BYTES, &out->block, NULL);
    if (rc == SQLITE_OK)
        rc = store_sql_number(db,
                              "SELECT max(coalesce((SELECT min(nonce) FROM txs), 0),"
                              " (SELECT count(*) FROM intents WHERE block > 0))",
                              &nonce);
    out->nonce = (uint64_t)nonce;
    if (rc == SQLITE_OK && out->version > 1)
        rc = read_row(db, "SELECT hash, number, time FROM anchor", out->anchor.hash.b,
                      TD_HASH_BYTES, &out->anchor.number, &out->anchor.time);
    return rc;
}

enum td_error store_outbox_summarize(struct store_outbox_summary *out, const char *path,
                                     struct store_error *error)
{
    sqlite3 *db;
    int64_t version = 0;
    *out = (struct store_outbox_summary){.version = 0};
    /* Writable without a log, so that SQLite removes the side files that it makes. */
    const int flags = store_has_log(path) ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE;
    enum td_error err = store_sql_open(&db, path, flags, error);
    if (err != TD_OK)
        return err;
    int rc = store_sql_number(db, "PRAGMA user_version", &version);
    out->version = (uint32_t)version;
    if (rc == SQLITE_OK && version > (int64_t)STORE_OUTBOX_VERSION)
        err = store_fail(error, TD_E_UNSUPPORTED, path, "made by a newer version; use that one");
    else if (rc == SQLITE_OK && version > 0)
        rc = read_summary(db, out);
    if (rc != SQLITE_OK)
        err = store_sql_fail(error, path, db, rc);
    sqlite3_close(db);
    return err;
}

bool store_outbox_has_prefix(const char *path, const char *prefix, bool open_only)
{
    struct store_error ignored;
    sqlite3 *db;
    int64_t count = 0;
    char *sql = sqlite3_mprintf("SELECT count(*) FROM intents WHERE instr(key, %Q) = 1%s", prefix,
                                open_only ? " AND outcome = 0" : "");
    if (sql != NULL && store_sql_open(&db, path, SQLITE_OPEN_READWRITE, &ignored) == TD_OK) {
        (void)store_sql_number(db, sql, &count);
        sqlite3_close(db);
    }
    sqlite3_free(sql);
    return count > 0;
}

/* ---- intents */

static int read_intent(sqlite3_stmt *q, struct store_intent *out)
{
    const unsigned char *key = sqlite3_column_text(q, 4);
    *out = (struct store_intent){.id = (uint64_t)sqlite3_column_int64(q, 0),
                                 .after = (uint64_t)sqlite3_column_int64(q, 1),
                                 .kind = (uint32_t)sqlite3_column_int64(q, 2),
                                 .outcome = (uint32_t)sqlite3_column_int64(q, 3),
                                 .block = (uint64_t)sqlite3_column_int64(q, 6),
                                 .gas = (uint64_t)sqlite3_column_int64(q, 7)};
    if (key == NULL || sqlite3_column_bytes(q, 5) != (int)TD_HASH_BYTES)
        return SQLITE_CORRUPT;
    snprintf(out->key, sizeof out->key, "%s", (const char *)key);
    memcpy(out->tx.b, sqlite3_column_blob(q, 5), TD_HASH_BYTES);
    return SQLITE_OK;
}

static enum td_error get(struct store_outbox *o, sqlite3_stmt *q, struct store_intent *out,
                         struct store_error *error)
{
    int rc = sqlite3_step(q);
    if (rc == SQLITE_ROW)
        rc = read_intent(q, out);
    sqlite3_finalize(q);
    if (rc == SQLITE_DONE)
        return store_fail(error, TD_E_NOTFOUND, o->path, "there is no such intent");
    return rc == SQLITE_OK ? TD_OK : store_sql_fail(error, o->path, o->db, rc);
}

enum td_error store_outbox_get(struct store_outbox *o, uint64_t id, struct store_intent *out,
                               struct store_error *error)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(o, &q, "SELECT " INTENT_COLUMNS " FROM intents WHERE id = ?1", &rc))
        return store_sql_fail(error, o->path, o->db, rc);
    bind_number(q, 1, id);
    return get(o, q, out, error);
}

enum td_error store_outbox_find(struct store_outbox *o, const char *key, struct store_intent *out,
                                struct store_error *error)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(o, &q, "SELECT " INTENT_COLUMNS " FROM intents WHERE key = ?1", &rc))
        return store_sql_fail(error, o->path, o->db, rc);
    sqlite3_bind_text(q, 1, key, -1, SQLITE_STATIC);
    return get(o, q, out, error);
}

static int insert_intent(struct store_outbox *o, const struct store_intent *in)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(o, &q,
                 "INSERT INTO intents(key, after, kind, outcome, tx, block, gas)"
                 " VALUES (?1, ?2, ?3, 0, zeroblob(32), 0, 0)",
                 &rc))
        return rc;
    sqlite3_bind_text(q, 1, in->key, -1, SQLITE_STATIC);
    bind_number(q, 2, in->after);
    bind_number(q, 3, in->kind);
    return run_once(q);
}

static int insert_content(struct store_outbox *o, uint64_t id, struct td_bytes content)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(o, &q, "INSERT INTO contents VALUES (?1, ?2, ?3)", &rc))
        return rc;
    bind_number(q, 1, id);
    if (content.len == 0)
        sqlite3_bind_zeroblob(q, 2, 0);
    else
        sqlite3_bind_blob64(q, 2, content.ptr, content.len, SQLITE_STATIC);
    bind_number(q, 3, td_checksum(content));
    return run_once(q);
}

enum td_error store_outbox_add(struct store_outbox *o, const struct store_intent *in,
                               struct td_bytes content, uint64_t *id, struct store_error *error)
{
    struct store_intent there;
    *id = 0;
    if (content.len > STORE_OUTBOX_CONTENT_BYTES)
        return store_fail(error, TD_E_LIMIT, o->path, "more than %u bytes",
                          STORE_OUTBOX_CONTENT_BYTES);
    enum td_error err = store_outbox_find(o, in->key, &there, error);
    if (err == TD_OK) {
        *id = there.id;
        return TD_E_EXISTS;
    }
    if (err == TD_E_NOTFOUND)
        err = begin(o, error);
    if (err != TD_OK)
        return err;
    int rc = insert_intent(o, in);
    *id = (uint64_t)sqlite3_last_insert_rowid(o->db);
    return end(o, rc == SQLITE_OK ? insert_content(o, *id, content) : rc, error);
}

enum td_error store_outbox_content(struct store_outbox *o, uint64_t id, struct td_arena *arena,
                                   struct td_bytes *out, struct store_error *error)
{
    sqlite3_stmt *q;
    int rc;
    enum td_error err = TD_OK;
    *out = (struct td_bytes){.ptr = NULL, .len = 0};
    if (!prepare(o, &q, "SELECT bytes, sum FROM contents WHERE id = ?1", &rc))
        return store_sql_fail(error, o->path, o->db, rc);
    bind_number(q, 1, id);
    rc = sqlite3_step(q);
    if (rc == SQLITE_ROW) {
        size_t len = (size_t)sqlite3_column_bytes(q, 0);
        struct td_bytes found = td_bytes_of(sqlite3_column_blob(q, 0), len);
        uint8_t *copy = td_arena_get(arena, len, 8);
        if (td_checksum(found) != (uint64_t)sqlite3_column_int64(q, 1))
            err = store_fail(error, TD_E_CORRUPT, o->path, "bytes do not match their checksum");
        else if (copy == NULL)
            err = store_fail(error, TD_E_NOMEM, o->path, "no room for %zu bytes", len);
        else if (len > 0)
            memcpy(copy, found.ptr, len);
        if (err == TD_OK)
            *out = td_bytes_of(copy, len);
    } else {
        err = rc == SQLITE_DONE ? store_fail(error, TD_E_NOTFOUND, o->path, "it is finished")
                                : store_sql_fail(error, o->path, o->db, rc);
    }
    sqlite3_finalize(q);
    return err;
}

enum td_error store_outbox_open_intents(struct store_outbox *o, uint64_t above,
                                        struct store_intent *out, size_t cap, size_t *count,
                                        struct store_error *error)
{
    sqlite3_stmt *q;
    int rc;
    *count = 0;
    if (!prepare(o, &q,
                 "SELECT " INTENT_COLUMNS
                 " FROM intents WHERE outcome = 0 AND id > ?1 ORDER BY id LIMIT ?2",
                 &rc))
        return store_sql_fail(error, o->path, o->db, rc);
    bind_number(q, 1, above);
    bind_number(q, 2, cap);
    while ((rc = sqlite3_step(q)) == SQLITE_ROW && (rc = read_intent(q, &out[*count])) == SQLITE_OK)
        ++*count;
    sqlite3_finalize(q);
    return rc == SQLITE_DONE ? TD_OK : store_sql_fail(error, o->path, o->db, rc);
}

/* ---- transactions */

static int put_signature(struct store_outbox *o, const struct store_outbox_tx *tx)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(o, &q, "INSERT OR REPLACE INTO signatures VALUES (?1, ?2)", &rc))
        return rc;
    sqlite3_bind_blob(q, 1, tx->hash.b, TD_HASH_BYTES, SQLITE_STATIC);
    sqlite3_bind_blob(q, 2, tx->signature.b, TD_SIG_BYTES, SQLITE_STATIC);
    return run_once(q);
}

static int drop_txs(struct store_outbox *o, uint64_t nonce)
{
    const int rc = change(o, "DELETE FROM txs WHERE nonce = ?1", nonce, 0);
    return rc != SQLITE_OK
               ? rc
               : store_sql_run(o->db,
                               "DELETE FROM signatures WHERE hash NOT IN (SELECT hash FROM txs)");
}

enum td_error store_outbox_put_tx(struct store_outbox *o, const struct store_outbox_tx *tx,
                                  struct store_error *error)
{
    sqlite3_stmt *q;
    int rc;
    enum td_error err = begin(o, error);
    if (err != TD_OK)
        return err;
    if (!prepare(o, &q, "INSERT INTO txs VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)", &rc))
        return end(o, rc, error);
    const uint64_t numbers[] = {tx->nonce, tx->variant, tx->intent, tx->cap, tx->tip, tx->blob};
    for (int i = 0; i < 6; i++)
        bind_number(q, i + 1, numbers[i]);
    sqlite3_bind_blob(q, 7, tx->hash.b, TD_HASH_BYTES, SQLITE_STATIC);
    bind_number(q, 8, tx->gas);
    bind_number(q, 9, tx->cancels);
    rc = run_once(q);
    return end(o, rc == SQLITE_OK ? put_signature(o, tx) : rc, error);
}

static int read_tx(sqlite3_stmt *q, struct store_outbox_tx *out)
{
    *out = (struct store_outbox_tx){.nonce = (uint64_t)sqlite3_column_int64(q, 0),
                                    .variant = (uint32_t)sqlite3_column_int64(q, 1),
                                    .intent = (uint64_t)sqlite3_column_int64(q, 2),
                                    .cap = (uint64_t)sqlite3_column_int64(q, 3),
                                    .tip = (uint64_t)sqlite3_column_int64(q, 4),
                                    .blob = (uint64_t)sqlite3_column_int64(q, 5),
                                    .gas = (uint64_t)sqlite3_column_int64(q, 7),
                                    .cancels = sqlite3_column_int64(q, 8) != 0};
    if (sqlite3_column_bytes(q, 6) != (int)TD_HASH_BYTES)
        return SQLITE_CORRUPT;
    memcpy(out->hash.b, sqlite3_column_blob(q, 6), TD_HASH_BYTES);
    if (sqlite3_column_bytes(q, 9) == (int)TD_SIG_BYTES)
        memcpy(out->signature.b, sqlite3_column_blob(q, 9), TD_SIG_BYTES);
    return SQLITE_OK;
}

enum td_error store_outbox_txs(struct store_outbox *o, uint64_t nonce, uint32_t variant,
                               struct store_outbox_tx *out, size_t cap, size_t *count,
                               struct store_error *error)
{
    sqlite3_stmt *q;
    int rc;
    *count = 0;
    if (!prepare(o, &q,
                 "SELECT nonce, variant, intent, cap, tip, blob, hash, gas, cancels, signature"
                 " FROM txs LEFT JOIN signatures USING (hash)"
                 " WHERE (nonce, variant) >= (?1, ?2) ORDER BY nonce, variant LIMIT ?3",
                 &rc))
        return store_sql_fail(error, o->path, o->db, rc);
    bind_number(q, 1, nonce);
    bind_number(q, 2, variant);
    bind_number(q, 3, cap);
    while ((rc = sqlite3_step(q)) == SQLITE_ROW && (rc = read_tx(q, &out[*count])) == SQLITE_OK)
        ++*count;
    sqlite3_finalize(q);
    return rc == SQLITE_DONE ? TD_OK : store_sql_fail(error, o->path, o->db, rc);
}

/* ---- ends */

enum td_error store_outbox_free(struct store_outbox *o, uint64_t nonce, struct store_error *error)
{
    enum td_error err = begin(o, error);
    return err != TD_OK ? err : end(o, drop_txs(o, nonce), error);
}

static int put_end(struct store_outbox *o, const struct store_intent *in)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(o, &q,
                 "UPDATE intents SET outcome = ?2, tx = ?3, block = ?4, gas = ?5 WHERE id = ?1",
                 &rc))
        return rc;
    bind_number(q, 1, in->id);
    bind_number(q, 2, in->outcome);
    sqlite3_bind_blob(q, 3, in->tx.b, TD_HASH_BYTES, SQLITE_STATIC);
    bind_number(q, 4, in->block);
    bind_number(q, 5, in->gas);
    return run_once(q);
}

enum td_error store_outbox_finish(struct store_outbox *o, const struct store_intent *in,
                                  const uint64_t *nonce, struct store_error *error)
{
    TD_ASSERT(in->outcome != 0);
    enum td_error err = begin(o, error);
    if (err != TD_OK)
        return err;
    int rc = put_end(o, in);
    if (rc == SQLITE_OK)
        rc = change(o, "DELETE FROM contents WHERE id = ?1", in->id, 0);
    if (rc == SQLITE_OK && nonce != NULL)
        rc = drop_txs(o, *nonce);
    if (rc == SQLITE_OK)
        rc = change(o,
                    "DELETE FROM intents WHERE outcome <> 0 AND id <= (SELECT id FROM intents"
                    " WHERE outcome <> 0 AND ?2 > 0 ORDER BY id DESC LIMIT 1 OFFSET ?1)",
                    STORE_OUTBOX_KEPT, 1);
    return end(o, rc, error);
}
