#include "tests/chain/to_log.h"

#include "chain/state/page_log_build.h"
#include "chain/state/view.h"

static enum td_error copy(struct node_page_log_build *b, uint64_t *height,
                          struct store_chain_reader *reader, uint32_t pages,
                          struct store_error *error)
{
    struct node_state_view *v;
    struct td_bytes page;
    enum td_error err = node_state_view_open(&v, reader, error);
    if (err != TD_OK)
        return err;
    err = node_state_view_height(v, height);
    for (uint32_t i = 0; i < pages && err == TD_OK; i++)
        if ((err = node_state_view_page(v, &page, i)) == TD_OK)
            err = node_page_log_build_add(b, page);
    node_state_view_close(v);
    store_chain_read_end(reader);
    return err == TD_OK ? node_page_log_build_end(b) : err;
}

enum td_error to_log(struct store_chain *writer, struct store_chain_reader *reader,
                     const char *path, const struct exec_tree_head *head, struct store_error *error)
{
    struct store_files files;
    uint64_t height;
    if (!store_files_locate(&files, path) || store_files_create(&files, error) != TD_OK)
        return TD_E_IO;
    struct node_page_log_build *b = node_page_log_build_new(&files, head, error);
    enum td_error err =
        b == NULL ? TD_E_NOMEM : copy(b, &height, reader, node_page_count(head->leaf_count), error);
    if (err == TD_OK && (err = store_chain_begin(writer)) == TD_OK) {
        node_page_log_build_put(b, writer, height);
        (void)store_chain_drop_pages(writer, UINT32_MAX);
        err = store_chain_commit(writer, error);
    }
    node_page_log_build_free(b);
    return err;
}
