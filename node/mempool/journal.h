/* The mempool in a file, for the time that the node is stopped.  The file is text:
 *
 *     tandem-mempool 1 COUNT
 *     HASH RAW                   COUNT lines in order of arrival, but a sender's in order of
 * nonces; hex, HASH = keccak256(RAW)
 *
 * Each line checks itself, so damage costs only the lines that it touches.  The file holds what the
 * pool held, so it is smaller than twice the pool's max_bytes.  Nothing in it is trusted: the
 * reader's caller validates each transaction again. */
#pragma once

#include "node/mempool/mempool.h"

/* Replaces `path` atomically, or removes it if the pool is empty.  0, or -1 with errno. */
int node_mempool_journal_write(const struct node_mempool *m, const char *path);

/* Calls `each` with the bytes of every intact line; they are valid during the call.  *damaged is
 * the number of lines that are broken or missing.  A file that does not exist is an empty one.
 * Memory: one transaction.  0, or -1 with errno after the lines read so far. */
int node_mempool_journal_read(const char *path, uint64_t *damaged,
                              void (*each)(void *ctx, struct td_bytes raw), void *ctx);
