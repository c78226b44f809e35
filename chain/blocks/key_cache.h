/* Public keys that were recovered lately, so that a block need not repeat the work of admission.
 *
 * 1. Any thread may call find and put.  The cache has 16 parts, each with its own lock.
 * 2. A full part forgets its oldest key, whose transaction is the least likely to be waiting.
 * 3. A key takes 208 bytes.  The system provides most of that memory only as the cache fills. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/core/limits.h"
#include "base/core/types.h"

#define NODE_KEY_CACHE_MAX (UINT32_C(1) << 20)

/* A signature, and what recovery gives for it. */
struct node_key {
    struct td_hash digest;
    uint8_t r[32], s[32];
    uint32_t parity;
    bool found; /* false: the signature has no key */
    uint8_t xy[64];
    uint32_t nonce_y[8]; /* as in struct td_secp_signer */
};

struct node_key_cache;

/* Gives the keys of a mempool of that many transactions, and of the three blocks by which ordering
 * may be ahead of execution; at most NODE_KEY_CACHE_MAX. */
static inline uint32_t node_key_cache_capacity(uint32_t mempool_txs)
{
    const uint64_t keys = mempool_txs + UINT64_C(3) * TD_TXS_PER_BLOCK_MAX;
    return keys < NODE_KEY_CACHE_MAX ? (uint32_t)keys : NODE_KEY_CACHE_MAX;
}

/* Tells whether both have the same digest and signature. */
bool node_key_same_signature(const struct node_key *a, const struct node_key *b);

/* Makes an empty cache for `capacity` >= 1 keys, which the caller owns; NULL without memory. */
struct node_key_cache *node_key_cache_new(uint32_t capacity);
/* Frees the cache; NULL is allowed. */
void node_key_cache_free(struct node_key_cache *c);
/* Fills `found` and `xy` for the key's signature.  False: it is unknown, and *key is unchanged. */
bool node_key_cache_find(struct node_key_cache *c, struct node_key *key);
/* Remembers a copy of the key. */
void node_key_cache_put(struct node_key_cache *c, const struct node_key *key);
