/* SQL on a chain database, for the tests of other modules. */
#pragma once

#include "storage/chain.h"

/* Returns the first column of the query's first row, which must exist. */
int64_t chain_query(struct store_chain_reader *r, const char *sql);
