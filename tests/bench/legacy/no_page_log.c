/* Lets scale.py link bench_state with the libraries of release 0.3, whose databases are in rows. */
#include "storage/files.h"
#include "tests/chain/aged_log.h"
#include "tests/chain/to_log.h"

bool store_files_locate(struct store_files *out, const char *path)
{
    return true;
}

int store_files_each(const struct store_files *f,
                     void (*each)(void *ctx, const struct store_files_entry *e), void *ctx)
{
    return 0;
}

enum td_error store_chain_files(struct store_chain_reader *r, struct store_files *out)
{
    return TD_E_NOTFOUND;
}

enum td_error store_chain_list(struct store_chain_reader *r, struct store_list *out)
{
    *out = (struct store_list){0};
    return TD_E_NOTFOUND;
}

enum td_error to_log(struct store_chain *writer, struct store_chain_reader *reader,
                     const char *path, const struct exec_tree_head *head, struct store_error *error)
{
    return TD_E_UNSUPPORTED;
}

enum td_error aged_log_write(struct store_chain *writer, struct td_p2_digest *root,
                             const char *path, const struct node_key_list *keys,
                             uint32_t (*fill)(struct node_leaf *out, uint32_t first),
                             struct store_error *why)
{
    return TD_E_UNSUPPORTED;
}
