/* Converts a database that has a state, but perhaps no chain, to the page log. */
#pragma once

#include "chain/state/page.h"

/* `head` is its tree.  Neither connection is in a transaction. */
enum td_error to_log(struct store_chain *writer, struct store_chain_reader *reader,
                     const char *path, const struct exec_tree_head *head,
                     struct store_error *error);
