#define _POSIX_C_SOURCE 200809L
#include "storage/chain_form.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/host/file.h"
#include "base/host/folder.h"
#include "storage/chain_writer.h"
#include "storage/files.h"

#define SAMPLE_SHARE 4096u /* hashes are uniform, and this share of them is below 0x0010 */

bool store_chain_is_reading(const struct store_chain_reader *r)
{
    return r->reading;
}

void store_chain_own_files(struct store_files *out, const char *path)
{
    struct store_chain_reader *r = NULL;
    struct store_error ignored;
    struct td_hash genesis;
    struct stat st;
    if (lstat(path, &st) != 0 || S_ISLNK(st.st_mode) || !store_files_locate(out, path) ||
        access(out->folder, F_OK) != 0 ||
        store_reader_open(&r, path, NULL, !store_has_log(path), &genesis, &ignored) != TD_OK ||
        store_chain_files(r, out) != TD_OK)
        out->id = 0;
    store_chain_reader_close(r);
}

struct move {
    const struct store_files *from;
    struct store_files to;
    int error;
};

static void move_file(void *ctx, const struct store_files_entry *e)
{
    struct move *m = ctx;
    char from[STORE_FILES_PATH_BYTES], to[STORE_FILES_PATH_BYTES];
    if (e->id != m->from->id)
        return;
    store_files_path(m->from, from, e->number);
    store_files_path(&m->to, to, e->number);
    if (td_file_rename(from, to) != 0)
        m->error = errno;
}

bool store_files_move(const struct store_files *f, const char *path)
{
    struct move m = {.from = f};
    if (f->id == 0)
        return true;
    errno = ENAMETOOLONG;
    if (!store_files_locate(&m.to, path) || td_folder_make(m.to.folder, NULL) != 0)
        return false;
    m.to.id = f->id;
    const int cause = store_files_each(f, move_file, &m);
    (void)rmdir(f->folder); /* unless it has files of another database */
    errno = cause != 0 ? cause : m.error;
    return errno == 0;
}

enum td_error store_chain_estimate_txs(struct store_chain_reader *r, uint64_t *out, uint64_t most)
{
    char sql[160];
    int64_t count = 0;
    (void)snprintf(sql, sizeof sql,
                   "SELECT count(*) FROM (SELECT 1 FROM txs WHERE hash < x'0010' AND place != %u"
                   " LIMIT %" PRIu64 ")",
                   STORE_ALIAS_PLACE, most / SAMPLE_SHARE + 1u);
    const enum td_error err = store_sql_error(store_sql_number(r->db, sql, &count));
    *out = (uint64_t)count * SAMPLE_SHARE;
    return err == TD_OK || err == TD_E_CORRUPT ? err : TD_E_IO;
}

void store_chain_mark_raised(struct store_chain *c)
{
    char sql[64];
    const int64_t version = store_writer_number(c, "PRAGMA user_version");
    if (version == STORE_CHAIN_VERSION_LOG) {
        (void)snprintf(sql, sizeof sql, "SELECT count(*) FROM meta WHERE number = %d",
                       STORE_META_RAISED);
        if (store_writer_number(c, sql) == 0)
            store_writer_put_meta(c, STORE_META_RAISED, td_bytes_of(NULL, 0));
    } else if (version < STORE_CHAIN_VERSION_RAISED) {
        (void)snprintf(sql, sizeof sql, "PRAGMA user_version = %u", STORE_CHAIN_VERSION_RAISED);
        store_writer_run(c, sql);
    }
}

void store_chain_mark_aliases(struct store_chain *c)
{
    char sql[64];
    const int64_t version = store_writer_number(c, "PRAGMA user_version");
    if (version >= STORE_CHAIN_VERSION_ALIASES)
        return;
    (void)snprintf(sql, sizeof sql, "PRAGMA user_version = %u",
                   store_version_is_log(version) ? STORE_CHAIN_VERSION_LOG_ALIASES
                                                 : STORE_CHAIN_VERSION_ALIASES);
    store_writer_run(c, sql);
}
