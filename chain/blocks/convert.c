#define _POSIX_C_SOURCE 200809L
#include "chain/blocks/convert.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#include "chain/blocks/chain_internal.h"
#include "chain/blocks/lookup_mark.h"
#include "chain/state/build.h"
#include "chain/state/page_log_build.h"
#include "chain/state/view.h"
#include "storage/chain_form.h"
#include "storage/files_leftover.h"

/* Disk space for a leaf with its share of the nodes: 2 KiB hold a page of them in SQLite, and the
 * page log needs less. */
#define LOG_LEAF_BYTES 128u
#define ROWS_LEAF_BYTES 144u
#define DROP_ROWS 8192u /* 16 MiB in one commit */
#define STEP_LEAVES 4096u

static __attribute__((format(printf, 3, 4))) enum td_error
fail(const struct node_conversion *c, enum td_error err, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(c->error->text, sizeof c->error->text, format, args);
    va_end(args);
    return err;
}

/* Gives a text to an error that has none. */
static enum td_error explain(const struct node_conversion *c, const struct node_state_view *v,
                             enum td_error err)
{
    if (err == TD_OK || c->error->text[0] != '\0')
        return err;
    if (v != NULL && node_state_view_why(v)[0] != '\0')
        return fail(c, err, "%s", node_state_view_why(v));
    return err == TD_E_CORRUPT
               ? fail(c, err,
                      "the stored state is damaged.\n"
                      "See docs/operate/troubleshooting.md, \"Damaged database\".")
               : fail(c, err, "the state cannot be converted: %s", td_error_text(err));
}

static void report(const struct node_conversion *c, uint64_t done, uint64_t all)
{
    if (c->progress != NULL)
        c->progress(c->ctx, done, all);
}

static enum td_error check_space(const struct node_conversion *c, uint64_t left, uint64_t bytes,
                                 uint64_t reused)
{
    const uint64_t needed = bytes > reused ? bytes - reused : 0;
    return left >= needed ? TD_OK
                          : fail(c, TD_E_IO,
                                 "converting the state needs %" PRIu64
                                 " MiB of disk space, and %" PRIu64 " MiB are free; make room",
                                 (needed >> 20) + 1u, left >> 20);
}

static bool is_being_rebuilt(struct store_chain_reader *r)
{
    struct td_arena none;
    struct td_bytes row;
    uint8_t byte;
    td_arena_init(&none, &byte, sizeof byte);
    return store_chain_item(r, NODE_ITEM_REBUILD, &none, &row) == TD_E_NOSPACE;
}

/* The cursor, which must be that of the stored state. */
static enum td_error read_cursor(const struct node_conversion *c, struct exec_cursor *out)
{
    struct node_chain_point at;
    if (is_being_rebuilt(c->reader))
        return fail(c, TD_E_UNSUPPORTED, "%s", NODE_REBUILD_UNFINISHED);
    enum td_error err = node_chain_read_point(&at, c->reader);
    if (err == TD_E_NOTFOUND && c->genesis == NULL)
        return fail(c, TD_E_UNSUPPORTED, "the database has no state yet; start its node once");
    if (err == TD_E_NOTFOUND &&
        (err = node_chain_first_state(c->genesis, c->writer, c->error)) == TD_OK)
        err = node_chain_read_point(&at, c->reader);
    if (err == TD_OK)
        *out = at.cursor;
    return err;
}

/* A converted database never reads these rows, so on a full disk they can wait. */
static enum td_error drop_rows(const struct node_conversion *c)
{
    enum td_error err = TD_OK;
    for (uint32_t dropped = DROP_ROWS; dropped == DROP_ROWS && err == TD_OK;) {
        err = store_chain_begin(c->writer);
        if (err != TD_OK)
            return err;
        dropped = store_chain_drop_pages(c->writer, DROP_ROWS);
        err = store_chain_commit(c->writer, c->error);
    }
    return store_chain_full(c->writer) ? TD_OK : err;
}

/* After the commit that changes the form, whose result is `err`. */
static enum td_error end_conversion(const struct node_conversion *c, enum td_error err)
{
    struct store_error later;
    const enum td_error ended =
        store_chain_end_conversion(c->writer, err == TD_OK ? c->error : &later);
    return err == TD_OK ? ended : err;
}

/* ---- to the log */

static enum td_error migrate(const struct node_conversion *c, const struct exec_cursor *cursor)
{
    const struct node_chain_options options = {.progress = c->progress, .progress_ctx = c->ctx};
    uint8_t memory[NODE_ITEM_STATE_BYTES];
    struct td_arena arena;
    struct td_bytes row;
    td_arena_init(&arena, memory, sizeof memory);
    const enum td_error err = store_chain_item(c->reader, NODE_ITEM_STATE, &arena, &row);
    return err == TD_E_NOTFOUND
               ? node_chain_migrate(&options, cursor, c->writer, c->reader, c->error)
               : err;
}

static enum td_error append_pages(const struct node_conversion *c, struct node_page_log_build *b,
                                  uint32_t leaf_count, uint64_t *height)
{
    const uint32_t pages = node_page_count(leaf_count);
    struct node_state_view *v;
    enum td_error err = node_state_view_open(&v, c->reader, c->error);
    if (err != TD_OK)
        return err;
    err = node_state_view_height(v, height);
    for (uint32_t number = 0; number < pages && err == TD_OK; number++) {
        struct td_bytes page;
        if (number % (STEP_LEAVES / NODE_PAGE_WIDTH) == 0)
            report(c, (uint64_t)number * NODE_PAGE_WIDTH, leaf_count);
        err = node_state_view_page(v, &page, number);
        if (err == TD_OK)
            err = node_page_log_build_add(b, page);
    }
    node_state_view_close(v);
    store_chain_read_end(c->reader);
    return err == TD_OK ? node_page_log_build_end(b) : err;
}

static enum td_error write_log(const struct node_conversion *c, const struct exec_tree_head *head)
{
    struct node_page_log_build *b = NULL;
    struct store_files files;
    uint64_t height = 0;
    if (!store_files_locate(&files, c->path))
        return fail(c, TD_E_IO, "the database's path is too long");
    enum td_error err = check_space(c, store_chain_space(c->path).pages_bytes,
                                    (uint64_t)head->leaf_count * LOG_LEAF_BYTES, 0);
    if (err == TD_OK)
        err = store_files_create(&files, c->error);
    if (err == TD_OK)
        err = store_leftover_note(&files, NULL, c->error);
    if (err == TD_OK && (b = node_page_log_build_new(&files, head, c->error)) == NULL)
        err = TD_E_NOMEM;
    if (err == TD_OK)
        err = append_pages(c, b, head->leaf_count, &height);
    if (err == TD_OK)
        err = store_leftover_note(&files, c->path, c->error);
    if (err == TD_OK)
        err = store_chain_begin(c->writer);
    if (err == TD_OK) {
        node_page_log_build_put(b, c->writer, height);
        err = end_conversion(c, store_chain_commit(c->writer, c->error));
    } else if (files.id != 0) {
        store_leftover_end(&files, false);
    }
    node_page_log_build_free(b);
    if (err == TD_OK)
        report(c, head->leaf_count, head->leaf_count);
    return err;
}

enum td_error node_convert_to_log(const struct node_conversion *c)
{
    struct store_files files;
    struct exec_cursor cursor = {.number = 0};
    c->error->text[0] = '\0';
    enum td_error err = store_chain_files(c->reader, &files);
    if (err == TD_E_NOTFOUND) {
        err = read_cursor(c, &cursor);
        if (err == TD_OK)
            err = migrate(c, &cursor);
        if (err == TD_OK)
            err = write_log(c, &(struct exec_tree_head){cursor.tree_root, cursor.leaf_count});
    }
    return explain(c, NULL, err == TD_OK ? drop_rows(c) : err);
}

/* ---- to rows */

/* Hashes every leaf on the way, since nothing else checks the change rows against the root. */
static enum td_error write_pages(const struct node_conversion *c, struct node_state_view *v,
                                 const struct exec_tree_head *head)
{
    struct node_leaf *leaves = malloc(STEP_LEAVES * sizeof *leaves);
    struct node_state_build *b = node_state_build_new(c->writer, c->error);
    enum td_error err = leaves == NULL || b == NULL ? TD_E_NOMEM : store_chain_begin(c->writer);
    if (err == TD_OK)
        node_state_build_only_pages(b);
    for (uint32_t first = 0; first < head->leaf_count && err == TD_OK;) {
        const uint32_t left = head->leaf_count - first;
        const uint32_t count = left < STEP_LEAVES ? left : STEP_LEAVES;
        report(c, first, head->leaf_count);
        err = node_state_view_leaves(v, leaves, first, count);
        if (err == TD_OK)
            err = node_state_build_add(b, leaves, count);
        first += count;
    }
    if (err == TD_OK)
        err = node_state_build_end(b, 0, head);
    if (err == TD_OK)
        err = store_chain_commit(c->writer, c->error);
    node_state_build_free(b);
    free(leaves);
    if (err == TD_OK)
        report(c, head->leaf_count, head->leaf_count);
    return err;
}

/* The view is loaded, and shows the state of c's database or of its original. */
static enum td_error write_rows(const struct node_conversion *c, struct node_state_view *v)
{
    struct exec_cursor cursor = {.number = 0};
    uint64_t lookup_bytes = 0;
    enum td_error err = read_cursor(c, &cursor);
    if (err == TD_OK) /* what an interrupted attempt wrote then counts as free space */
        err = drop_rows(c);
    if (err == TD_OK)
        err = node_lookup_missing_bytes(&lookup_bytes, c->reader, c->error);
    if (err == TD_OK)
        err = check_space(c, store_chain_space(c->path).database_bytes,
                          (uint64_t)cursor.leaf_count * ROWS_LEAF_BYTES + lookup_bytes,
                          store_chain_free_bytes(c->writer));
    if (err == TD_OK)
        err = write_pages(c, v, &(struct exec_tree_head){cursor.tree_root, cursor.leaf_count});
    return err == TD_OK ? node_lookup_restore_rows(c->writer, c->reader, c->error) : err;
}

static enum td_error commit_rows(const struct node_conversion *c)
{
    const enum td_error err = store_chain_begin(c->writer);
    if (err != TD_OK)
        return err;
    store_chain_mark_rows(c->writer);
    return store_chain_commit(c->writer, c->error);
}

enum td_error node_convert_to_rows(const struct node_conversion *c)
{
    struct node_state_view *v = NULL;
    struct store_files files;
    c->error->text[0] = '\0';
    enum td_error err = store_chain_files(c->reader, &files);
    if (err == TD_E_NOTFOUND)
        return TD_OK;
    if (err == TD_OK && (err = node_state_view_open(&v, c->reader, c->error)) == TD_OK) {
        err = node_state_view_load(v);
        store_chain_read_end(c->reader); /* or the write-ahead log would grow to hold every row */
    }
    if (err == TD_OK)
        err = write_rows(c, v);
    if (err == TD_OK)
        err = store_leftover_note(&files, c->path, c->error);
    if (err == TD_OK)
        err = end_conversion(c, commit_rows(c));
    err = explain(c, v, err);
    node_state_view_close(v);
    return err;
}

/* ---- backups */

struct backup {
    struct store_chain_reader *original;
    bool own_transaction;
    struct node_state_view *view;
    struct store_error *error;
};

static enum td_error convert_copy(void *ctx, const char *copy)
{
    struct backup *b = ctx;
    struct node_conversion c = {.path = copy, .error = b->error};
    /* Only the last commit has to be synced, and a change of form always is. */
    struct store_chain_options options = {.normal = true};
    enum td_error err = node_state_view_load(b->view);
    if (b->own_transaction) /* the node's write-ahead log grows for as long as it lasts */
        store_chain_read_end(b->original);
    if (err == TD_OK)
        err = store_chain_identity(copy, &options.genesis, b->error);
    if (err == TD_OK)
        err = store_chain_open(&c.writer, copy, &options, b->error);
    if (err == TD_OK)
        err = store_chain_reader_open(&c.reader, copy, &options.genesis, b->error);
    if (err == TD_OK)
        err = write_rows(&c, b->view);
    err = explain(&c, b->view, err == TD_OK ? commit_rows(&c) : err);
    store_chain_reader_close(c.reader);
    store_chain_close(c.writer);
    return err;
}

enum td_error node_chain_backup(struct store_chain_reader *r, const char *to,
                                struct store_error *error)
{
    struct backup b = {
        .original = r, .own_transaction = !store_chain_is_reading(r), .error = error};
    struct store_files files;
    if (store_chain_files(r, &files) == TD_OK && is_being_rebuilt(r)) /* before the long copy */
        return fail(&(struct node_conversion){.error = error}, TD_E_UNSUPPORTED, "%s",
                    NODE_REBUILD_UNFINISHED);
    enum td_error err = node_state_view_open(&b.view, r, error);
    if (err == TD_OK)
        err = store_chain_backup_converted(r, to, convert_copy, &b, error);
    node_state_view_close(b.view);
    if (b.own_transaction && store_chain_is_reading(r))
        store_chain_read_end(r);
    return err;
}
