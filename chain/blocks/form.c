#define _POSIX_C_SOURCE 200809L
#include "chain/blocks/form.h"

#include "chain/blocks/chain_internal.h"
#include "chain/blocks/lookup_mark.h"
#include "chain/state/damage.h"
#include "storage/chain_form.h"

enum td_error node_form_read(struct node_form *out, struct store_chain_reader *r, const char *path)
{
    struct node_chain_point at;
    uint64_t txs = 0;
    *out = (struct node_form){.leaves = 0};
    enum td_error err = node_chain_read_point(&at, r);
    if (err == TD_OK)
        out->leaves = at.cursor.leaf_count;
    if (err == TD_OK || err == TD_E_NOTFOUND)
        err = store_chain_files(r, &out->files);
    if (err != TD_E_NOTFOUND)
        return err;
    err = store_files_locate(&out->files, path) ? store_chain_estimate_txs(r, &txs, NODE_FORM_LARGE)
                                                : TD_E_IO;
    out->should_convert = out->leaves >= NODE_FORM_LARGE || txs >= NODE_FORM_LARGE;
    return err;
}

static void add_bytes(void *sum, const struct store_files_entry *e)
{
    *(uint64_t *)sum += e->bytes;
}

uint64_t node_form_bytes(const char *path)
{
    struct store_files files;
    uint64_t sum = store_chain_file_bytes(path);
    if (store_files_locate(&files, path))
        store_files_each(&files, add_bytes, &sum);
    (void)snprintf(files.folder, sizeof files.folder, "%s" NODE_LOOKUP_SUFFIX, path);
    store_files_each(&files, add_bytes, &sum);
    return sum;
}

const char *node_form_failure(const struct node_chain *c)
{
    return node_state_why(c->state);
}

uint64_t node_form_new_damage(struct node_chain *c, struct store_error *why)
{
    return node_state_new_damage(c->state, why);
}
