#include "chain/state/page_log_build.h"

#include <stdio.h>
#include <stdlib.h>

#include "chain/state/page_log_internal.h"

struct node_page_log_build {
    struct exec_tree_head head;
    struct store_error *error;
    struct node_page_log *log;
    struct node_page_batch batch;
    struct td_p2_digest *roots; /* [log->pages] */
    uint32_t count;
    struct store_list list;
};

struct node_page_log_build *node_page_log_build_new(const struct store_files *files,
                                                    const struct exec_tree_head *head,
                                                    struct store_error *error)
{
    const uint32_t pages = node_page_count(head->leaf_count);
    struct node_page_log_build *b = calloc(1, sizeof *b);
    if (b == NULL)
        return NULL;
    b->head = *head;
    b->error = error;
    b->log = node_page_log_new(&(struct store_listed){.files = *files});
    b->roots = malloc((pages + 1u) * sizeof *b->roots);
    if (b->log != NULL && b->roots != NULL && node_page_log_grow(b->log, pages, error) == TD_OK)
        return b;
    node_page_log_build_free(b);
    return NULL;
}

void node_page_log_build_free(struct node_page_log_build *b)
{
    if (b == NULL)
        return;
    node_page_log_free(b->log);
    node_page_batch_free(&b->batch);
    free(b->roots);
    free(b->list.files);
    free(b);
}

static enum td_error fail(const struct node_page_log_build *b, enum td_error err, const char *text)
{
    (void)snprintf(b->error->text, sizeof b->error->text, "the stored state, at page %u: %s",
                   b->count, text);
    return err;
}

static enum td_error flush(struct node_page_log_build *b)
{
    node_page_batch_seal(&b->batch);
    const enum td_error err = node_page_log_append(b->log, &b->batch, b->error);
    b->batch.len = 0;
    b->batch.count = 0;
    return err;
}

enum td_error node_page_log_build_add(struct node_page_log_build *b, struct td_bytes page)
{
    struct node_leaf leaves[NODE_PAGE_WIDTH];
    const uint32_t left = b->head.leaf_count - b->count * NODE_PAGE_WIDTH;
    if (b->count == b->log->pages ||
        !node_page_leaves(leaves, page, left < NODE_PAGE_WIDTH ? left : NODE_PAGE_WIDTH))
        return fail(b, TD_E_CORRUPT, "it is damaged; see docs/operate/troubleshooting.md");
    node_page_root(&b->roots[b->count], page.ptr);
    if (!node_page_batch_add(&b->batch, b->count, page, &b->roots[b->count]))
        return fail(b, TD_E_NOMEM, "out of memory");
    b->count++;
    return b->batch.len < NODE_PAGE_PIECE_BYTES ? TD_OK : flush(b);
}

enum td_error node_page_log_build_end(struct node_page_log_build *b)
{
    size_t count = b->count;
    for (uint32_t level = NODE_PAGE_LEVELS; level < EXEC_TREE_DEPTH; level++)
        count = node_tree_fold(b->roots, b->roots, count, level);
    if (count == 0 || b->count != b->log->pages || !td_p2_digest_eq(b->roots, &b->head.root))
        return fail(b, TD_E_CORRUPT,
                    "its pages do not hash to its root; see docs/operate/troubleshooting.md");
    const enum td_error err = flush(b);
    return err == TD_OK ? node_page_log_sync(b->log, &b->list, b->error) : err;
}

void node_page_log_build_put(const struct node_page_log_build *b, struct store_chain *writer,
                             uint64_t height)
{
    struct store_list list = b->list;
    list.height = height;
    store_chain_mark_converted(writer, &b->log->folder);
    store_chain_put_list(writer, &list);
}
