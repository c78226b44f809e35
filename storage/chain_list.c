/* The form of a chain database and the list of its files, which are rows of `meta`.
 *
 *     identifier  8
 *     list        height 8 | pages 4 | for each file: number 8, bytes 4, records 4
 *
 * Numbers are big-endian. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/codec.h"
#include "storage/chain_writer.h"
#include "storage/files_internal.h"
#include "storage/files_leftover.h"

#define LIST_HEAD_BYTES 12u
#define LIST_FILE_BYTES 16u
/* Each further try means that a whole checkpoint ended while a few dozen files were opened. */
#define TRIES_MAX 16u

/* ---- reading */

static enum td_error read_error(int rc)
{
    return store_sql_error(rc) == TD_E_CORRUPT ? TD_E_CORRUPT : TD_E_IO;
}

/* Decodes a row that every converted database has.  TD_E_NOTFOUND: it is in rows. */
static enum td_error read_meta(sqlite3 *db, enum store_meta number,
                               enum td_error (*decode)(void *out, struct td_reader *in), void *out)
{
    char where[32];
    sqlite3_stmt *q = NULL;
    struct store_cell cells[STORE_CELLS_MAX];
    struct td_reader in;
    int64_t version = 0;
    int rc = store_sql_number(db, "PRAGMA user_version", &version);
    if (rc == SQLITE_OK && !store_version_is_log(version))
        return TD_E_NOTFOUND;
    (void)snprintf(where, sizeof where, "WHERE number = %d", (int)number);
    if (rc == SQLITE_OK && (rc = store_sql_select(db, &q, STORE_META, where)) == SQLITE_OK)
        rc = sqlite3_step(q);
    enum td_error err = rc == SQLITE_DONE ? TD_E_CORRUPT : read_error(rc);
    if (rc == SQLITE_ROW && (err = store_row_read(q, STORE_META, cells)) == TD_OK) {
        td_reader_init(&in, cells[1].bytes.ptr, cells[1].bytes.len);
        err = decode(out, &in);
        if (err == TD_OK && td_reader_finish(&in) != TD_OK)
            err = TD_E_CORRUPT;
    }
    sqlite3_finalize(q);
    return err;
}

static enum td_error decode_id(void *out, struct td_reader *in)
{
    struct store_files *f = out;
    f->id = td_get_u64(in);
    return f->id != 0 ? TD_OK : TD_E_CORRUPT;
}

static enum td_error decode_list(void *out, struct td_reader *in)
{
    struct store_list *list = out;
    if (in->len < LIST_HEAD_BYTES + LIST_FILE_BYTES)
        return TD_E_CORRUPT;
    list->count = (uint32_t)((in->len - LIST_HEAD_BYTES) / LIST_FILE_BYTES);
    list->height = td_get_u64(in);
    list->pages = td_get_u32(in);
    list->files = calloc(list->count, sizeof *list->files);
    if (list->files == NULL)
        return TD_E_NOMEM;
    for (struct store_file *f = list->files; f < list->files + list->count; f++) {
        f->number = td_get_u64(in);
        f->bytes = td_get_u32(in);
        f->records = td_get_u32(in);
        if (f->number > INT64_MAX || (f > list->files && f->number <= f[-1].number))
            return TD_E_CORRUPT;
    }
    return TD_OK;
}

static enum td_error read_files(sqlite3 *db, struct store_files *out, const char *path)
{
    out->id = 0;
    struct store_files found;
    const enum td_error err = read_meta(db, STORE_META_FILES, decode_id, &found);
    if (err != TD_OK)
        return err;
    if (!store_files_locate(out, path))
        return TD_E_IO;
    out->id = found.id;
    return TD_OK;
}

static enum td_error read_list(sqlite3 *db, struct store_list *out)
{
    *out = (struct store_list){.files = NULL};
    const enum td_error err = read_meta(db, STORE_META_LIST, decode_list, out);
    if (err != TD_OK) {
        free(out->files);
        *out = (struct store_list){.files = NULL};
    }
    return err;
}

enum td_error store_chain_files(struct store_chain_reader *r, struct store_files *out)
{
    return read_files(r->db, out, r->path);
}

enum td_error store_chain_list(struct store_chain_reader *r, struct store_list *out)
{
    return read_list(r->db, out);
}

struct tally {
    uint64_t id, bytes;
};

static void add_bytes(void *ctx, const struct store_files_entry *e)
{
    struct tally *t = ctx;
    t->bytes += e->id == t->id ? e->bytes : 0;
}

uint64_t store_chain_unlisted_bytes(const char *path)
{
    struct store_files files;
    struct store_list list;
    struct store_error error;
    sqlite3 *db;
    uint64_t listed = 0;
    if (!store_files_locate(&files, path) || access(files.folder, F_OK) != 0 ||
        store_sql_open(&db, path, SQLITE_OPEN_READONLY, &error) != TD_OK)
        return 0;
    const bool read = read_files(db, &files, path) == TD_OK && read_list(db, &list) == TD_OK;
    sqlite3_close(db);
    if (!read)
        return 0;
    struct tally all = {.id = files.id};
    store_files_each(&files, add_bytes, &all);
    for (uint32_t i = 0; i < list.count; i++)
        listed += list.files[i].bytes;
    free(list.files);
    return all.bytes > listed ? all.bytes - listed : 0;
}

bool store_chain_reader_is_off(const struct store_chain_reader *r)
{
    return r->off;
}

/* ---- opening the listed files */

void store_listed_close(struct store_listed *l)
{
    for (uint32_t i = 0; l->fds != NULL && i < l->list.count; i++)
        if (l->fds[i] >= 0)
            (void)close(l->fds[i]);
    free(l->fds);
    free(l->list.files);
    l->fds = NULL;
    l->list = (struct store_list){.files = NULL};
}

/* Whether the newest commit has given the file up, so that a writer may have deleted it. */
static bool is_given_up(const struct store_chain_reader *r, uint64_t number)
{
    struct store_chain_reader *newest;
    struct store_error error;
    struct store_list list;
    if (store_chain_reader_another(&newest, r, &error) != TD_OK)
        return false;
    const enum td_error err = store_chain_list(newest, &list);
    bool given_up = err == TD_OK || err == TD_E_NOTFOUND;
    for (uint32_t i = 0; i < list.count; i++)
        given_up &= list.files[i].number != number;
    free(list.files);
    store_chain_reader_close(newest);
    return given_up;
}

static enum td_error open_file(struct store_listed *l, uint32_t i,
                               const struct store_chain_reader *r, struct store_error *error)
{
    char path[STORE_FILES_PATH_BYTES];
    struct stat st;
    const struct store_file *f = &l->list.files[i];
    store_files_path(&l->files, path, f->number);
    l->fds[i] = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (l->fds[i] < 0 && errno == ENOENT)
        return is_given_up(r, f->number)
                   ? store_fail(error, TD_E_BUSY, path, "the node has just deleted it; try again")
                   : store_fail(error, TD_E_CORRUPT, path,
                                "this file is missing; the folder .pages must move with the "
                                "database, or restore a backup");
    if (l->fds[i] < 0 || fstat(l->fds[i], &st) != 0)
        return store_fail(error, TD_E_IO, path, "cannot open it: %s", strerror(errno));
    if (!S_ISREG(st.st_mode) || st.st_size < (off_t)f->bytes)
        return store_fail(error, TD_E_CORRUPT, path,
                          "this file is shorter than its %u bytes; see "
                          "docs/operate/troubleshooting.md",
                          f->bytes);
    return TD_OK;
}

static enum td_error open_files(struct store_listed *l, struct store_chain_reader *r,
                                struct store_error *error)
{
    enum td_error err = store_chain_files(r, &l->files);
    if (err == TD_E_NOTFOUND)
        return TD_OK;
    if (err == TD_OK && (err = store_chain_list(r, &l->list)) == TD_OK &&
        (l->fds = malloc(l->list.count * sizeof *l->fds)) == NULL)
        err = TD_E_NOMEM;
    if (err != TD_OK)
        return store_fail(error, err, r->path, "the list of its files cannot be read: %s",
                          td_error_text(err));
    for (uint32_t i = 0; i < l->list.count; i++)
        l->fds[i] = -1;
    for (uint32_t i = 0; i < l->list.count && err == TD_OK; i++)
        err = open_file(l, i, r, error);
    return err;
}

enum td_error store_listed_open(struct store_listed *out, struct store_chain_reader *r,
                                struct store_error *error)
{
    const bool begins = !r->reading;
    enum td_error err = TD_E_BUSY;
    *out = (struct store_listed){.fds = NULL};
    for (uint32_t i = 0; i < (begins ? TRIES_MAX : 1u) && err == TD_E_BUSY; i++) {
        error->text[0] = '\0';
        if (begins && (err = store_chain_read_begin(r)) != TD_OK)
            return store_fail(error, err, r->path, "%s", td_error_text(err));
        err = open_files(out, r, error);
        if (err != TD_OK)
            store_listed_close(out);
        if (err != TD_OK && begins)
            store_chain_read_end(r);
    }
    return err;
}

/* ---- writing */

static void set_version(struct store_chain *c, uint32_t version)
{
    char sql[64];
    (void)snprintf(sql, sizeof sql, "DELETE FROM redo; PRAGMA user_version = %u", version);
    store_writer_run(c, sql);
    c->must_sync = true;
}

void store_chain_mark_converted(struct store_chain *c, const struct store_files *files)
{
    uint8_t id[sizeof files->id];
    struct td_writer w;
    const int64_t version = store_writer_number(c, "PRAGMA user_version");
    TD_ASSERT(files->id != 0 && !store_version_is_log(version));
    td_writer_init(&w, id, sizeof id);
    td_put_u64(&w, files->id);
    store_writer_put_meta(c, STORE_META_FILES, td_bytes_of(id, sizeof id));
    if (version == STORE_CHAIN_VERSION_RAISED)
        store_writer_put_meta(c, STORE_META_RAISED, td_bytes_of(NULL, 0));
    set_version(c, version == STORE_CHAIN_VERSION_ALIASES ? STORE_CHAIN_VERSION_LOG_ALIASES
                                                          : STORE_CHAIN_VERSION_LOG);
}

void store_chain_mark_rows(struct store_chain *c)
{
    _Static_assert(STORE_META_FILES == 1 && STORE_META_RAISED == 3, "the numbers in the SQL");
    const bool raised = store_writer_number(c, "SELECT count(*) FROM meta WHERE number = 3") > 0;
    store_writer_run(c, "DELETE FROM meta WHERE number BETWEEN 1 AND 3");
    if (store_writer_number(c, "PRAGMA user_version") == STORE_CHAIN_VERSION_LOG_ALIASES)
        set_version(c, STORE_CHAIN_VERSION_ALIASES);
    else
        set_version(c, raised ? STORE_CHAIN_VERSION_RAISED : STORE_CHAIN_VERSION);
}

void store_chain_put_list(struct store_chain *c, const struct store_list *list)
{
    const size_t len = LIST_HEAD_BYTES + (size_t)list->count * LIST_FILE_BYTES;
    struct td_writer w;
    TD_ASSERT(list->count > 0);
    uint8_t *row = malloc(len);
    if (row == NULL) {
        store_writer_fail(c, SQLITE_NOMEM);
        return;
    }
    td_writer_init(&w, row, len);
    td_put_u64(&w, list->height);
    td_put_u32(&w, list->pages);
    for (uint32_t i = 0; i < list->count; i++) {
        td_put_u64(&w, list->files[i].number);
        td_put_u32(&w, list->files[i].bytes);
        td_put_u32(&w, list->files[i].records);
    }
    store_writer_put_meta(c, STORE_META_LIST, td_bytes_of(row, len));
    free(row);
    c->must_sync = true;
}

uint32_t store_chain_drop_pages(struct store_chain *c, uint32_t rows)
{
    char sql[112];
    (void)snprintf(sql, sizeof sql,
                   "DELETE FROM pages WHERE place IN"
                   " (SELECT place FROM pages ORDER BY place LIMIT %u)",
                   rows);
    store_writer_run(c, sql);
    return going(c) ? (uint32_t)sqlite3_changes(c->db) : 0;
}

/* ---- after opening, and after a commit */

/* A full disk puts this off until after the next commit. */
static int rewrite_log(struct store_chain *c)
{
    if (c->log_rewritten)
        return SQLITE_OK;
    int rc = store_sql_run(c->db, "BEGIN IMMEDIATE"); /* or another program could empty the log */
    if (rc == SQLITE_OK) {
        c->log.gathering = false; /* every piece is written under the lock */
        rc = store_log_rewrite(c->db);
        (void)store_sql_run(c->db, "ROLLBACK");
    }
    c->log_rewritten = rc == SQLITE_OK;
    return store_sql_full(rc) ? SQLITE_OK : rc;
}

/* Makes a synced commit that changes nothing.  Its frame takes the place of any commit that a crash
 * could still find. */
static int commit_nothing(sqlite3 *db)
{
    char sql[48];
    int64_t version = 0;
    int rc = store_sql_number(db, "PRAGMA user_version", &version);
    (void)snprintf(sql, sizeof sql, "PRAGMA user_version = %d", (int)version);
    if (rc == SQLITE_OK)
        rc = store_sql_run(db, sql);
    return rc == SQLITE_OK ? store_log_sync(db) : rc;
}

/* A power cut may have taken one frame of the log and left later ones.  Executing the same block
 * again would write that frame again, and bring back commits whose files are gone by then.  The
 * frame of an empty commit differs from it, which breaks their chain of checksums. */
int store_list_discard_tail(struct store_chain *c)
{
    sqlite3_file *f = store_log_file(c->db);
    sqlite3_int64 size = 0;
    if (c->tail_discarded)
        return SQLITE_OK;
    int rc = f == NULL ? SQLITE_OK : f->pMethods->xFileSize(f, &size);
    if (rc == SQLITE_OK && size > 0)
        rc = commit_nothing(c->db);
    c->log_pages = 0; /* the caller's first commit is still to come */
    c->tail_discarded = rc == SQLITE_OK;
    return rc;
}

static int end_conversion(struct store_chain *c)
{
    struct store_leftover left;
    struct store_files own;
    if (!store_leftover_find(&left, c->path) || (left.undecided && !c->log_rewritten))
        return SQLITE_OK;
    const int rc = left.undecided ? commit_nothing(c->db) : SQLITE_OK;
    if (rc != SQLITE_OK)
        return store_sql_full(rc) ? SQLITE_OK : rc;
    const enum td_error err = read_files(c->db, &own, c->path);
    if (err == TD_OK || err == TD_E_NOTFOUND)
        store_leftover_end(&left.files, own.id == left.files.id);
    return SQLITE_OK;
}

enum td_error store_chain_end_conversion(struct store_chain *c, struct store_error *error)
{
    TD_ASSERT(!c->open);
    const int rc = c->dead ? SQLITE_OK : end_conversion(c);
    if (rc == SQLITE_OK)
        return TD_OK;
    store_writer_fail(c, rc);
    c->dead = true;
    *error = c->why;
    return c->failed;
}

int store_list_opened(struct store_chain *c)
{
    int rc = rewrite_log(c);
    if (rc == SQLITE_OK)
        rc = end_conversion(c);
    c->dead = rc != SQLITE_OK; /* so that closing does not sync again */
    return rc;
}

int store_list_committed(struct store_chain *c)
{
    struct store_files files;
    struct store_list list;
    /* A crash may have come between a list's commit and the deleting. */
    c->must_delete |= c->must_sync || (!c->has_committed && c->log_pages > 0 && !c->unsynced);
    c->has_committed |= c->log_pages > 0;
    if (!c->must_delete && c->log_rewritten)
        return SQLITE_OK;
    const bool synced = c->log_rewritten && !c->unsynced;
    int rc = rewrite_log(c);
    if (rc == SQLITE_OK && !synced)
        rc = store_log_sync(c->db);
    if (rc != SQLITE_OK || !c->must_delete || !c->log_rewritten)
        return rc;
    c->must_delete = false;
    if (read_files(c->db, &files, c->path) == TD_OK && read_list(c->db, &list) == TD_OK) {
        store_files_remove_unlisted(&files, &list);
        free(list.files);
    }
    return rc;
}
