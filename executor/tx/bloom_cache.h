/* Encoding many receipts. */
#pragma once

#include "executor/receipt.h"

#define EXEC_BLOOM_CACHE_NAMES 256u

/* The bits of recent addresses and topics, most of which recur within a block.  Starts as zeros. */
struct exec_bloom_cache {
    struct exec_bloom_name {
        uint8_t len, bytes[TD_HASH_BYTES];
        uint32_t bit[3];
    } names[EXEC_BLOOM_CACHE_NAMES];
    struct exec_bloom all; /* of every receipt that was encoded with this cache */
};

/* The same bytes as exec_receipt_encode, with fewer keccaks.  `cache` may be NULL. */
void exec_receipt_encode_cached(struct td_writer *w, struct exec_bloom_cache *cache,
                                const struct exec_receipt *r);
