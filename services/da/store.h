/* What a committee member keeps for good.  A rewind removes nothing here, because L1 may take a
 * dropped batch back with the signatures that it had.
 *
 *     DIR/chunks/HASH      a chunk, by its keccak
 *     DIR/records/HASH     the records of a batch's chunks, by batch hash, 128 bytes each
 *
 * 1. A file is there whole or not at all, and a put returns when it is on the disk.
 * 2. A damaged chunk counts as missing, and is replaced by the next put. */
#pragma once

#include "l1/data/fetch.h"

/* Make the folders.  TD_E_IO with errno, as for the puts. */
TD_MUST_CHECK enum td_error node_da_store_open(const char *dir);

TD_MUST_CHECK enum td_error node_da_store_put_chunk(const char *dir, struct td_bytes chunk);
/* A batch's records and, unless batch->data is NULL, its chunks.  TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_da_store_put(const char *dir, const struct node_l1_fetched *batch);

/* The caller frees the bytes; NULL and 0 if there are none. */
struct td_bytes node_da_store_chunk(const char *dir, const struct td_hash *hash);
struct td_bytes node_da_store_records(const char *dir, const struct td_hash *batch_hash);

/* Adds the data to a batch, and the records if it has none.  False: something is missing. */
bool node_da_store_get(const char *dir, struct node_l1_fetched *batch);
