#define _POSIX_C_SOURCE 200809L
#include "l1/era/swap.h"

#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/host/file.h"
#include "base/host/mem.h"
#include "chain/batch/mark.h"
#include "executor/control.h"
#include "l1/era/home.h"
#include "storage/chain_form.h"

#define ARENA_BYTES ((size_t)8 << 20) /* a payload, and small rows */
#define NUMBER_MAX ((uint64_t)INT64_MAX)
#define READER_PAUSES 20u
#define READER_PAUSE_NS 100000000

static const char *beside(char out[PATH_MAX], const char *path, const char *suffix)
{
    (void)snprintf(out, PATH_MAX, "%.4000s%.64s", path, suffix);
    return out;
}

/* ---- the new database */

static enum td_error drop_certificates(struct node_era_database *d, enum node_cert kind,
                                       uint64_t above)
{
    enum td_error err;
    for (uint64_t number = NUMBER_MAX;
         (err = store_chain_cert_last(d->reader, kind, number, &number)) == TD_OK && number > above;
         number--)
        store_chain_drop_cert(d->writer, kind, number);
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

/* It stays good for slashing. */
static void keep_evidence(struct node_era_database *d, struct store_chain_reader *old,
                          struct td_arena *arena)
{
    for (uint64_t number = NUMBER_MAX;
         store_chain_cert_last(old, NODE_CERT_EVIDENCE, number, &number) == TD_OK && number > 0;
         number--) {
        struct td_bytes bytes;
        td_arena_reset(arena);
        if (store_chain_cert(old, NODE_CERT_EVIDENCE, number, arena, &bytes) == TD_OK)
            store_chain_put_cert(d->writer, NODE_CERT_EVIDENCE, number, bytes);
    }
}

static enum td_error forget_consensus(struct node_era_database *d, const struct node_era_tip *tip)
{
    static const enum node_item ITEMS[] = {NODE_ITEM_FINAL_PROOF, NODE_ITEM_EPOCH,
                                           NODE_ITEM_PREV_SET};
    static const enum node_cert BY_HEIGHT[] = {NODE_CERT_ATTEST, NODE_CERT_BATCH, NODE_CERT_PROOF};
    enum td_error err = drop_certificates(d, NODE_CERT_SET, tip->cursor.epoch);
    for (size_t i = 0; i < sizeof BY_HEIGHT / sizeof BY_HEIGHT[0] && err == TD_OK; i++)
        err = drop_certificates(d, BY_HEIGHT[i], tip->cursor.number);
    for (size_t i = 0; i < sizeof ITEMS / sizeof ITEMS[0]; i++)
        store_chain_put_item(d->writer, ITEMS[i], td_bytes_of(NULL, 0));
    store_chain_drop_headers(d->writer, NUMBER_MAX, NUMBER_MAX);
    return err;
}

struct swap {
    struct node_era_copy copy;
    const struct node_era_mark *mark;
    struct node_era_database old; /* open for its lock; without a chain */
    struct node_era_tip tip;      /* of the old one */
    struct node_era_fork fork;
    struct td_arena arena;
    struct store_error *error;
};

static enum td_error open_stores(struct node_era_database *d, const struct swap *s,
                                 const char *path)
{
    const struct store_chain_options options = {.genesis = s->copy.genesis->genesis_hash,
                                                .create = true};
    const enum td_error err = store_chain_open(&d->writer, path, &options, s->error);
    if (err != TD_OK)
        return err == TD_E_BUSY ? TD_E_EXISTS : err;
    return store_chain_reader_open(&d->reader, path, &options.genesis, s->error);
}

static enum td_error put_mark(struct swap *s, struct node_era_database *d)
{
    struct node_era_tip tip;
    enum td_error err = node_era_tip_of(&tip, s->copy.genesis, d->reader, s->error);
    if (err != TD_OK)
        return err;
    err = store_chain_begin(d->writer);
    if (err == TD_OK)
        err = forget_consensus(d, &tip);
    if (err != TD_OK)
        return node_era_fail(s->error, err, "the chain database: %s", td_error_text(err));
    if (d != &s->old)
        keep_evidence(d, s->old.reader, &s->arena);
    node_era_mark_put(d->writer, s->mark);
    return store_chain_commit(d->writer, s->error);
}

/* ---- what is dropped */

/* Without what was sent encrypted: in the public pool it could be front-run.  Errors stay in `out`.
 */
static void put_public_entries(FILE *out, struct td_bytes payload)
{
    struct exec_controls controls = {.closed = false};
    struct td_reader r;
    for (td_reader_init(&r, payload.ptr, payload.len); r.err == TD_OK && td_reader_left(&r) > 0;) {
        const size_t start = r.pos;
        const struct td_bytes entry = td_get_view(&r, td_get_u32(&r));
        if (controls.plaintext_count > 0)
            controls.plaintext_count--;
        else if (entry.len > 0 && entry.ptr[0] != EXEC_TX_DEPOSIT &&
                 !exec_controls_take(&controls, entry))
            (void)fwrite(payload.ptr + start, 1, r.pos - start, out);
    }
}

/* Payloads are framed entries, so one after the other they are one list. */
static enum td_error keep_payloads(struct swap *s)
{
    char path[PATH_MAX];
    FILE *out = fopen(beside(path, s->copy.source, NODE_ERA_RETURNING), "abe");
    for (uint64_t height = s->fork.height + 1u; out != NULL && height <= s->tip.final; height++) {
        struct store_chain_block b;
        struct td_bytes payload;
        td_arena_reset(&s->arena);
        if (store_chain_block(s->old.reader, height, &s->arena, &b) == TD_OK &&
            store_chain_payload(s->old.reader, &b.payload_root, &s->arena, &payload) == TD_OK)
            put_public_entries(out, payload);
    }
    const bool written = out != NULL && !ferror(out);
    if (out == NULL || fclose(out) != 0 || !written)
        return node_era_fail(s->error, TD_E_IO, "%.150s: %s", path, strerror(errno));
    return TD_OK;
}

/* Files whose names end in a number from `first` on. */
static void remove_from(const char *prefix, const char *suffix, uint64_t first)
{
    char pattern[2u * PATH_MAX];
    size_t len = 0;
    glob_t found;
    for (const char *c = prefix; *c != '\0' && len < sizeof pattern - 64u; c++) {
        if (strchr("*?[\\", *c) != NULL)
            pattern[len++] = '\\';
        pattern[len++] = *c;
    }
    (void)snprintf(pattern + len, sizeof pattern - len, "%s*", suffix);
    if (glob(pattern, GLOB_NOSORT, NULL, &found) == 0)
        for (size_t i = 0; i < found.gl_pathc; i++)
            if (strtoull(found.gl_pathv[i] + strlen(prefix) + strlen(suffix), NULL, 10) >= first)
                (void)unlink(found.gl_pathv[i]);
    globfree(&found);
}

/* Otherwise the era's new blocks would count as safe.  A missing file would be made from the
 * daemon's status, which has the old heights too. */
static bool cut_progress(const struct swap *s)
{
    char path[PATH_MAX];
    uint64_t numbers[NODE_PROGRESS_NUMBERS];
    const struct td_addr *contract = &s->copy.genesis->contract;
    if (s->tip.final <= s->fork.height || access(s->copy.archive, F_OK) != 0)
        return true;
    if (!node_mark_read(beside(path, s->copy.archive, "/progress"), contract, numbers,
                        NODE_PROGRESS_NUMBERS))
        memset(numbers, 0, sizeof numbers);
    for (uint32_t i = 0; i < NODE_PROGRESS_NUMBERS; i++) {
        const uint64_t most = i < NODE_PROGRESS_COUNTS ? s->fork.batches : s->fork.height;
        numbers[i] = numbers[i] < most ? numbers[i] : most;
    }
    return node_mark_write(path, contract, numbers, NODE_PROGRESS_NUMBERS);
}

/* Their numbers are given out again.  A closing block's file stays: an interrupted swap may have
 * written it, and one that resumes would not. */
static enum td_error cut_archive(const struct swap *s)
{
    if (node_archive_split(s->copy.archive, s->fork.height) == TD_E_IO || !cut_progress(s))
        return node_era_fail(s->error, TD_E_IO, "%.150s cannot be written", s->copy.archive);
    remove_from(s->copy.archive, "/batches/", s->fork.batches);
    remove_from(s->copy.archive, "/proofs/", s->fork.batches);
    remove_from(s->copy.archive, "/certs/", s->fork.height + 1u);
    remove_from(s->copy.archive, "/blocks/", s->fork.height + 1u + s->fork.needs_closing);
    return TD_OK;
}

/* Closing brings the log into the database, unless somebody still reads it, as the keeper does for
 * moments.  A reader leaves the log behind, so a writer has to close last. */
static enum td_error close_old(struct swap *s)
{
    char path[PATH_MAX];
    enum td_error err = TD_OK;
    node_era_database_close(&s->old);
    (void)beside(path, s->copy.source, "-wal");
    for (uint32_t i = 0; err == TD_OK && i < READER_PAUSES && access(path, F_OK) == 0; i++) {
        err = open_stores(&s->old, s, s->copy.source);
        (void)nanosleep(&(struct timespec){.tv_nsec = READER_PAUSE_NS}, NULL);
        node_era_database_close(&s->old);
    }
    return err;
}

static enum td_error rename_over(struct swap *s, bool loses_off_tree)
{
    char path[PATH_MAX], suffix[48];
    struct store_files files;
    const bool drops = s->tip.final > s->fork.height, keeps = drops || loses_off_tree;
    const enum td_error err = close_old(s);
    if (err != TD_OK)
        return err;
    if (access(beside(path, s->copy.source, "-wal"), F_OK) == 0 ||
        access(beside(path, s->copy.target, "-wal"), F_OK) == 0)
        return node_era_fail(s->error, TD_E_BUSY, "another process has %.150s open", path);
    long long stamp = (long long)time(NULL);
    do
        (void)snprintf(suffix, sizeof suffix, ".dropped-%lld", stamp++);
    while (access(beside(path, s->copy.source, suffix), F_OK) == 0);
    store_chain_own_files(&files, s->copy.source);
    if ((keeps && link(s->copy.source, path) != 0) ||
        td_file_rename(s->copy.target, s->copy.source) != 0)
        return node_era_fail(s->error, TD_E_IO, "%.150s: %s", s->copy.source, strerror(errno));
    /* The era has begun, whatever becomes of them; `tandem doctor` names files that are left. */
    if (files.id != 0)
        (void)(keeps ? store_files_move(&files, path) : store_files_remove(&files));
    if (drops)
        TD_LOG(s->copy.log, TD_LOG_INFO, "era", "dropped blocks are kept aside",
               TD_LOG_U64("from", s->fork.height + 1u), TD_LOG_U64("to", s->tip.final),
               TD_LOG_STR("file", path));
    return TD_OK;
}

static enum td_error replace(struct swap *s)
{
    struct node_era_database next = {.writer = NULL};
    char path[PATH_MAX];
    enum td_error err = node_era_copy_make(&s->copy, s->error);
    if (err == TD_OK)
        err = open_stores(&next, s, s->copy.target);
    if (err == TD_OK)
        err = put_mark(s, &next);
    const bool loses_off_tree = err == TD_OK && s->tip.cursor.off_tree.leaf_count > 1u &&
                                !s->tip.lacks_off_tree && node_chain_lacks_off_tree(next.reader);
    node_era_database_close(&next);
    (void)unlink(beside(path, s->copy.source, ".past"));
    node_chain_remove_past(beside(path, s->copy.source, NODE_PAST_JOURNAL_SUFFIX));
    if (err != TD_OK)
        return err;
    struct stat file;
    const off_t waiting =
        stat(beside(path, s->copy.source, NODE_ERA_RETURNING), &file) == 0 ? file.st_size : 0;
    if (s->tip.final > s->fork.height)
        err = keep_payloads(s);
    if (err == TD_OK)
        err = rename_over(s, loses_off_tree);
    /* The next try appends them again. */
    if (err != TD_OK && access(s->copy.target, F_OK) == 0 && truncate(path, waiting) != 0 &&
        errno != ENOENT)
        return node_era_fail(s->error, TD_E_IO, "%.150s: %s", path, strerror(errno));
    return err;
}

/* For a database that stands at the era's start: no failure of the copy keeps it out of the era. */
static enum td_error add_off_tree(struct swap *s)
{
    enum td_error err = replace(s);
    if (err == TD_OK || err == TD_E_CANCELLED || s->old.writer == NULL)
        return err;
    node_era_warn_no_off_tree(&s->copy, s->error->text);
    err = store_chain_remove(s->copy.target, s->error);
    return err == TD_OK ? put_mark(s, &s->old) : err;
}

enum td_error node_era_swap(const struct node_era_copy *c, const struct node_era_mark *mark,
                            struct store_error *error)
{
    struct swap s = {.copy = *c, .mark = mark, .error = error};
    char target[PATH_MAX];
    s.copy.target = beside(target, c->source, ".next");
    if (td_mem_arena_new(&s.arena, ARENA_BYTES) != TD_OK)
        return node_era_fail(error, TD_E_NOMEM, "out of memory");
    enum td_error err = open_stores(&s.old, &s, c->source);
    if (err == TD_OK)
        err = node_era_tip_of(&s.tip, c->genesis, s.old.reader, error);
    if (err == TD_OK)
        err = node_era_fork_find(&s.fork, c, error);
    if (err == TD_OK)
        err = cut_archive(&s);
    if (err == TD_OK) {
        remove_from(c->source, ".snapshot-", 0); /* no other era can check them */
        const bool there = s.tip.exists && s.fork.batches == c->batches &&
                           s.fork.height == s.tip.final && !s.fork.needs_closing;
        /* Claims must not wait for the committee, so it is asked only when the next era begins. */
        const bool asks_now = s.tip.mark.ended && !mark->ended && s.tip.lacks_off_tree &&
                              node_config_count(c->config, NODE_OPT_DA_MEMBERS) > 0;
        s.copy.without_members = mark->ended;
        s.copy.without_off_chain = c->without_off_chain || (mark->ended && s.tip.lacks_off_tree);
        err = !there ? replace(&s) : asks_now ? add_off_tree(&s) : put_mark(&s, &s.old);
    }
    node_era_database_close(&s.old);
    td_mem_arena_free(&s.arena);
    return err;
}
