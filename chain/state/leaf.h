/* A leaf of the state tree (executor/tree.h) with what its value is the hash of, and no address:
 * the form in which the database and snapshots hold the state.
 *
 *     kind 1 | key 36 | next 36 | a slot      kind 0 .. 32: that many bytes of its value
 *                                 an account  kind 0x80, + 1 with code, + 2 with da_off:
 *                                             nonce and balance as numbers; with code also its
 *                                             keccak 32, digest 36 and length 4
 *     number: length 1, that many bytes
 *
 * Everything is little-endian, and the last byte of a value or number is not zero.  The sentinel is
 * a slot with key 0 and value 0. */
#pragma once

#include "base/core/codec.h"
#include "executor/tree/diff.h"

#define NODE_LEAF_BYTES_MIN 73u
#define NODE_LEAF_BYTES_MAX (NODE_LEAF_BYTES_MIN + 9u + 33u + 72u)
#define NODE_LEAF_KEY_AT 1u
#define NODE_LEAF_NEXT_AT 37u

struct node_leaf {
    struct td_p2_digest key, next;
    struct exec_diff_record record;
};

/* Fills at most NODE_LEAF_BYTES_MAX bytes; returns how many. */
size_t node_leaf_write(uint8_t *out, const struct node_leaf *leaf);
/* Returns the bytes read of bytes[len]; 0: they begin with no leaf.  out NULL: only the length is
 * worked out, and the contents are not checked. */
size_t node_leaf_read(struct node_leaf *out, const uint8_t *bytes, size_t len);

/* The leaves as the tree has them, and their hashes; through the vector units. */
void node_leaves_value(struct exec_tree_leaf *out, const struct node_leaf *leaves, size_t count);
void node_leaves_hash(struct td_p2_digest *out, const struct node_leaf *leaves, size_t count);

/* The parents of nodes[0 .. count) of `level`, whose right neighbours are empty; returns how many.
 * `out` may be `nodes`. */
size_t node_tree_fold(struct td_p2_digest *out, const struct td_p2_digest *nodes, size_t count,
                      uint32_t level);

/* The root of a subtree of that many levels whose first leaves these are; scratch[count]. */
void node_leaves_root(struct td_p2_digest *root, struct td_p2_digest *scratch,
                      const struct node_leaf *leaves, size_t count, uint32_t levels);

/* 62 bits that order keys as exec_key_cmp does, as far as they go. */
static inline uint64_t node_key_prefix(const struct td_p2_digest *key)
{
    return (uint64_t)key->e[0].v << 31 | key->e[1].v;
}
