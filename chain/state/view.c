#include <stdio.h>
#include <stdlib.h>

#include "chain/state/state_internal.h"
#include "chain/state/view_internal.h"

enum td_error node_state_view_open(struct node_state_view **out, struct store_chain_reader *r,
                                   struct store_error *error)
{
    struct node_state_view *v = *out = calloc(1, sizeof *v);
    if (v == NULL) {
        (void)snprintf(error->text, sizeof error->text, "no memory for a view of the state");
        return TD_E_NOMEM;
    }
    v->reader = r;
    const enum td_error err = store_listed_open(&v->listed, r, error);
    if (err != TD_OK) {
        node_state_view_close(v);
        *out = NULL;
    }
    return err;
}

void node_state_view_close(struct node_state_view *v)
{
    if (v == NULL)
        return;
    store_listed_close(&v->listed);
    node_page_log_free(v->log);
    node_change_rows_free(&v->changes);
    free(v->roots);
    free(v);
}

const char *node_state_view_why(const struct node_state_view *v)
{
    return v->why.text;
}

enum td_error node_state_view_height(struct node_state_view *v, uint64_t *out)
{
    uint32_t indexed;
    return node_state_item_read(v->reader, out, &indexed);
}

/* ---- loading */

static enum td_error add_row(void *changes, struct td_bytes key, struct td_bytes row)
{
    struct td_reader in;
    td_reader_init(&in, key.ptr, key.len);
    return node_change_rows_add(changes, td_get_u64(&in), row);
}

static enum td_error load_changes(struct node_state_view *v)
{
    const bool off = store_chain_reader_is_off(v->reader);
    uint64_t height = 0;
    v->changes.height = v->listed.list.height;
    store_chain_reader_select(v->reader, false);
    enum td_error err = node_state_view_height(v, &height);
    if (err == TD_OK)
        err = store_chain_scan(v->reader, STORE_CHAIN_REDO, add_row, &v->changes);
    store_chain_reader_select(v->reader, off);
    if (err == TD_E_NOTFOUND || (err == TD_OK && v->changes.height != height))
        err = TD_E_CORRUPT;
    if (err == TD_OK)
        node_change_rows_sort(&v->changes);
    else
        (void)snprintf(v->why.text, sizeof v->why.text, "the state's changes after block %llu %s",
                       (unsigned long long)v->changes.height,
                       err == TD_E_CORRUPT
                           ? "are missing or damaged; see docs/operate/troubleshooting.md"
                           : "cannot be read; check the disk and the free memory");
    return err;
}

enum td_error node_state_view_load(struct node_state_view *v)
{
    if (v->listed.files.id == 0 || v->tried)
        return v->loaded;
    v->tried = true;
    v->log = node_page_log_new(&v->listed);
    v->loaded = v->log == NULL ? TD_E_NOMEM : load_changes(v);
    if (v->loaded == TD_OK)
        v->loaded = node_page_log_load(v->log, &v->roots, v->listed.list.pages, &v->why);
    return v->loaded;
}

/* ---- reading */

static bool reads_rows(const struct node_state_view *v)
{
    return v->listed.files.id == 0 || store_chain_reader_is_off(v->reader);
}

static enum td_error refuse(struct node_state_view *v, uint32_t number, const char *text)
{
    (void)snprintf(v->why.text, sizeof v->why.text,
                   "page %u of the state %s; see docs/operate/troubleshooting.md", number, text);
    return TD_E_CORRUPT;
}

enum td_error node_view_read(struct node_state_view *v, struct node_changed_page *changed,
                             struct td_bytes *page, uint32_t number)
{
    struct td_p2_digest root;
    enum td_error err = node_state_view_load(v);
    *page = td_bytes_of(NULL, 0);
    if (err == TD_OK && number < v->listed.list.pages)
        err = node_page_log_read(v->log, page, v->record, number, &v->why);
    if (err != TD_OK)
        return err;
    if (page->len > 0) {
        node_page_root(&root, page->ptr);
        if (!td_p2_digest_eq(&root, &v->roots[number]))
            return refuse(v, number, "is not the version that its file's directory names");
    }
    changed->row = v->changed;
    return node_change_rows_apply(&v->changes, changed, *page, number)
               ? TD_OK
               : refuse(v, number, "is missing, or does not fit its changes");
}

static enum td_error read_logged(struct node_state_view *v, struct td_bytes *out, uint32_t number)
{
    struct node_changed_page changed;
    const enum td_error err = node_view_read(v, &changed, out, number);
    if (err != TD_OK || changed.quarters == 0)
        return err;
    *out = td_bytes_of(changed.row, changed.len);
    return node_changed_pages_hash(&changed, 1) ? TD_OK : refuse(v, number, "has a malformed leaf");
}

enum td_error node_state_view_page(struct node_state_view *v, struct td_bytes *out, uint32_t number)
{
    struct td_arena arena;
    if (!reads_rows(v))
        return read_logged(v, out, number);
    td_arena_init(&arena, v->changed, sizeof v->changed);
    const enum td_error err = store_chain_page(v->reader, 0, number, &arena, out);
    return err == TD_OK || err == TD_E_IO ? err : TD_E_CORRUPT;
}

enum td_error node_state_view_leaves(struct node_state_view *v, struct node_leaf *out,
                                     uint32_t first, uint32_t count)
{
    const uint32_t number = first / NODE_PAGE_WIDTH, pages = node_page_count(count);
    enum td_error err = reads_rows(v) ? TD_OK : node_state_view_load(v);
    for (uint32_t i = 1; i < pages && err == TD_OK && !reads_rows(v); i++)
        node_page_log_announce(v->log, number + i);
    for (uint32_t i = 0; i < pages && err == TD_OK; i++) {
        const uint32_t done = i * NODE_PAGE_WIDTH, left = count - done;
        struct td_bytes page;
        err = node_state_view_page(v, &page, number + i);
        if (err == TD_OK &&
            !node_page_leaves(out + done, page, left < NODE_PAGE_WIDTH ? left : NODE_PAGE_WIDTH))
            err = TD_E_CORRUPT;
    }
    return err;
}
