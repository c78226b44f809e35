/* The writer of the file that chain/blocks/past_file.c reads, as releases up to 0.3 had it. */
#pragma once

#include "chain/blocks/chain.h"

/* Writes the window of `c` to `path`.  TD_E_IO. */
enum td_error past_file_save(const struct node_chain *c, const char *path);
