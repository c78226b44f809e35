#include "tests/chain/aged_log.h"

#include <stdlib.h>

#include "base/core/assert.h"
#include "chain/state/change_rows.h"
#include "chain/state/page_log_internal.h"
#include "executor/tree/chunk.h"

#define CHUNK_PAGES (EXEC_CHUNK_LEAVES / NODE_PAGE_WIDTH)
#define COMMIT_KEYS (UINT32_C(1) << 18)
#define ONE_OVER_E 0.36788

/* Cleaning begins when random blocks have appended as many records as there are pages.  1/e of the
 * converted records are live then, and that share rises to 1 in the later files.  Writing the page
 * at the fraction x of the state 1 / max(x, 1/e) times gives each file the same share. */
static uint32_t copies(uint32_t number, uint32_t pages)
{
    static double owed;
    const double x = (double)number / pages;
    owed += 1 / (x > ONE_OVER_E ? x : ONE_OVER_E);
    const uint32_t whole = (uint32_t)owed;
    owed -= whole;
    return whole;
}

static void make_pages(struct node_changed_page *out, const struct node_leaf *leaves,
                       uint32_t count)
{
    static uint8_t rows[CHUNK_PAGES][NODE_PAGE_BYTES_MAX];
    for (uint32_t i = 0; i < count; i++) {
        struct node_changed_page *page = &out[i / NODE_PAGE_WIDTH];
        if (i % NODE_PAGE_WIDTH == 0)
            *page = (struct node_changed_page){
                .row = rows[i / NODE_PAGE_WIDTH], .len = NODE_PAGE_HEAD_BYTES, .quarters = 0xF};
        page->len += (uint32_t)node_leaf_write(page->row + page->len, &leaves[i]);
    }
    TD_ASSERT(node_changed_pages_hash(out, node_page_count(count)));
}

static enum td_error append_pages(struct node_page_log *log, struct td_p2_digest *roots,
                                  uint32_t (*fill)(struct node_leaf *out, uint32_t first),
                                  struct store_error *why)
{
    static struct node_leaf leaves[EXEC_CHUNK_LEAVES];
    struct node_changed_page pages[CHUNK_PAGES];
    struct node_page_batch batch = {0};
    enum td_error err = TD_OK;
    for (uint32_t number = 0; number < log->pages && err == TD_OK;) {
        const uint32_t count = fill(leaves, number * NODE_PAGE_WIDTH);
        make_pages(pages, leaves, count);
        batch.len = batch.count = 0;
        for (uint32_t i = 0; i < node_page_count(count); i++, number++) {
            const struct td_bytes row = td_bytes_of(pages[i].row, pages[i].len);
            node_page_root(&roots[number], row.ptr);
            for (uint32_t left = copies(number, log->pages); left > 0; left--)
                TD_ASSERT(node_page_batch_add(&batch, number, row, &roots[number]));
        }
        node_page_batch_seal(&batch);
        err = node_page_log_append(log, &batch, why);
    }
    node_page_batch_free(&batch);
    return err;
}

static enum td_error put_keys(struct store_chain *writer, const struct node_key_list *keys,
                              struct store_error *why)
{
    uint8_t item[NODE_ITEM_STATE_BYTES];
    enum td_error err = TD_OK;
    node_state_item_encode(item, 0, keys->count);
    store_chain_put_item(writer, NODE_ITEM_STATE, td_bytes_of(item, sizeof item));
    for (uint32_t i = 0; i < keys->count && err == TD_OK; i++) {
        store_chain_put_key(writer, node_key_entry_prefix(&keys->at[i]), keys->at[i].index);
        if (i % COMMIT_KEYS == 0 && (err = store_chain_commit(writer, why)) == TD_OK)
            err = store_chain_begin(writer);
    }
    return err;
}

enum td_error aged_log_write(struct store_chain *writer, struct td_p2_digest *root,
                             const char *path, const struct node_key_list *keys,
                             uint32_t (*fill)(struct node_leaf *out, uint32_t first),
                             struct store_error *why)
{
    struct store_listed empty = {0};
    struct store_list list = {0};
    if (!store_files_locate(&empty.files, path) || store_files_create(&empty.files, why) != TD_OK)
        return TD_E_IO;
    size_t count = node_page_count(keys->count);
    struct td_p2_digest *nodes = calloc(count, sizeof *nodes);
    struct node_page_log *log = node_page_log_new(&empty);
    TD_ASSERT(nodes != NULL && log != NULL);
    enum td_error err = put_keys(writer, keys, why);
    if (err == TD_OK)
        err = node_page_log_grow(log, (uint32_t)count, why);
    if (err == TD_OK)
        err = append_pages(log, nodes, fill, why);
    if (err == TD_OK && (err = node_page_log_sync(log, &list, why)) == TD_OK) {
        store_chain_mark_converted(writer, &empty.files);
        store_chain_put_list(writer, &list);
        for (uint32_t level = NODE_PAGE_LEVELS; level < EXEC_TREE_DEPTH; level++)
            count = node_tree_fold(nodes, nodes, count, level);
        *root = nodes[0];
    }
    node_page_log_free(log);
    free(list.files);
    free(nodes);
    return err;
}
