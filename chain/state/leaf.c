#include "chain/state/leaf.h"

#include <string.h>

#include "base/host/poseidon2_vector.h"
#include "chain/state/leaf_kind.h"

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "words are stored as they lie in memory");

#define KIND_ACCOUNT 0x80u
#define KIND_CODE 1u
#define KIND_OFF 2u
#define CODE_PART_BYTES 72u
#define LIMB_BITS 30u
#define LIMB_MASK ((1u << LIMB_BITS) - 1u)
#define LEAF_ELEMENTS 27u
#define RECORD_ELEMENTS 30u
#define AT_ONCE 64u

/* ---- encoding */

static uint8_t significant(const void *number, size_t bytes)
{
    while (bytes > 0 && ((const uint8_t *)number)[bytes - 1u] == 0)
        bytes--;
    return (uint8_t)bytes;
}

static uint8_t *put(uint8_t *at, const void *bytes, size_t len)
{
    memcpy(at, bytes, len);
    return at + len;
}

static uint8_t *put_number(uint8_t *at, const void *number, size_t bytes)
{
    *at = significant(number, bytes);
    return put(at + 1, number, *at);
}

size_t node_leaf_write(uint8_t *out, const struct node_leaf *leaf)
{
    const struct exec_diff_record *r = &leaf->record;
    uint8_t *at = put(out + NODE_LEAF_KEY_AT, &leaf->key, sizeof leaf->key);
    at = put(at, &leaf->next, sizeof leaf->next);
    if (!r->is_account) {
        out[0] = significant(r->value.w, sizeof r->value.w);
        return (size_t)(put(at, r->value.w, out[0]) - out);
    }
    const struct exec_account *a = &r->account;
    out[0] = (uint8_t)(KIND_ACCOUNT | (a->code_bytes > 0 ? KIND_CODE : 0u) |
                       (a->da_off ? KIND_OFF : 0u));
    at = put_number(at, &a->nonce, sizeof a->nonce);
    at = put_number(at, a->balance.w, sizeof a->balance.w);
    if (a->code_bytes > 0) {
        at = put(at, a->code_hash.b, sizeof a->code_hash.b);
        at = put(at, &r->code_digest, sizeof r->code_digest);
        at = put(at, &a->code_bytes, sizeof a->code_bytes);
    }
    return (size_t)(at - out);
}

static size_t length_of(const uint8_t *bytes, size_t len)
{
    size_t at = NODE_LEAF_BYTES_MIN;
    if (len < at)
        return 0;
    if (bytes[0] <= sizeof(struct exec_u256))
        return at + bytes[0] <= len ? at + bytes[0] : 0;
    if ((bytes[0] & ~(KIND_CODE | KIND_OFF)) != KIND_ACCOUNT || at == len ||
        bytes[at] > sizeof(uint64_t))
        return 0;
    at += 1u + bytes[at];
    if (at >= len || bytes[at] > sizeof(struct exec_u256))
        return 0;
    at += 1u + bytes[at] + ((bytes[0] & KIND_CODE) != 0 ? CODE_PART_BYTES : 0u);
    return at <= len ? at : 0;
}

static bool get_number(void *out, const uint8_t *bytes, size_t len)
{
    memcpy(out, bytes, len);
    return len == 0 || bytes[len - 1u] != 0;
}

static bool get_digest(struct td_p2_digest *out, const uint8_t *bytes)
{
    bool elements = true;
    memcpy(out, bytes, sizeof *out);
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        elements &= out->e[i].v < TD_KB_P;
    return elements;
}

static bool get_account(struct exec_diff_record *r, uint8_t kind, const uint8_t *nonce)
{
    struct exec_account *a = &r->account;
    const uint8_t *balance = nonce + 1 + *nonce, *code = balance + 1 + *balance;
    r->is_account = true;
    r->code_digest = EXEC_EMPTY_CODE_DIGEST;
    a->code_hash = EXEC_EMPTY_CODE_HASH;
    a->da_off = (kind & KIND_OFF) != 0;
    if (!get_number(&a->nonce, nonce + 1, *nonce) ||
        !get_number(a->balance.w, balance + 1, *balance))
        return false;
    if ((kind & KIND_CODE) == 0)
        return true;
    memcpy(a->code_hash.b, code, TD_HASH_BYTES);
    memcpy(&a->code_bytes, code + TD_HASH_BYTES + sizeof r->code_digest, sizeof a->code_bytes);
    return get_digest(&r->code_digest, code + TD_HASH_BYTES) && a->code_bytes > 0 &&
           a->code_bytes <= EXEC_TREE_CODE_BYTES_MAX;
}

size_t node_leaf_read(struct node_leaf *out, const uint8_t *bytes, size_t len)
{
    const size_t used = length_of(bytes, len);
    if (used == 0 || out == NULL)
        return used;
    const uint8_t *rest = bytes + NODE_LEAF_BYTES_MIN;
    memset(out, 0, sizeof *out);
    const bool good = get_digest(&out->key, bytes + NODE_LEAF_KEY_AT) &&
                      get_digest(&out->next, bytes + NODE_LEAF_NEXT_AT) &&
                      (bytes[0] >= KIND_ACCOUNT ? get_account(&out->record, bytes[0], rest)
                                                : get_number(out->record.value.w, rest, bytes[0]));
    return good ? used : 0;
}

/* ---- hashing: the layouts are those of executor/tree.h */

/* Hashes `count` rows of `elements` words. */
static void hash_rows(struct td_p2_digest *out, const void *rows, size_t count, enum td_p2_tag tag,
                      uint32_t elements)
{
    td_p2_hash_rows(td_p2_path_best(count), (uint32_t *)(void *)out, tag,
                    &(struct td_rows){rows, 1, elements, elements}, count);
}

struct record_words {
    struct td_kb head[3];
    struct td_p2_digest balance, code_hash, code_digest;
};
_Static_assert(sizeof(struct record_words) == RECORD_ELEMENTS * sizeof(struct td_kb), "no padding");

static void words_of(struct record_words *out, const struct exec_diff_record *r)
{
    const struct exec_account *a = &r->account;
    struct exec_u256 hash;
    memcpy(hash.w, a->code_hash.b, sizeof hash.w);
    out->head[0].v = (uint32_t)a->nonce & LIMB_MASK;
    out->head[1].v = (uint32_t)(a->nonce >> 30) & LIMB_MASK;
    out->head[2].v = (uint32_t)(a->nonce >> 60) | (a->da_off ? 1u << 4 : 0u) | a->code_bytes << 5;
    exec_slot_value(&out->balance, &a->balance);
    exec_slot_value(&out->code_hash, &hash);
    out->code_digest = r->code_digest;
}

static void value_some(struct exec_tree_leaf *out, const struct node_leaf *leaves, size_t count)
{
    struct td_p2_digest values[AT_ONCE];
    struct record_words words[AT_ONCE];
    size_t accounts = 0, where[AT_ONCE];
    for (size_t i = 0; i < count; i++) {
        out[i].key = leaves[i].key;
        out[i].next = leaves[i].next;
        if (leaves[i].record.is_account) {
            words_of(&words[accounts], &leaves[i].record);
            where[accounts++] = i;
        } else {
            exec_slot_value(&out[i].value, &leaves[i].record.value);
        }
    }
    if (accounts > 0)
        hash_rows(values, words, accounts, TD_P2_RECORD, RECORD_ELEMENTS);
    for (size_t i = 0; i < accounts; i++)
        out[where[i]].value = values[i];
}

void node_leaves_value(struct exec_tree_leaf *out, const struct node_leaf *leaves, size_t count)
{
    for (size_t at = 0; at < count; at += AT_ONCE)
        value_some(out + at, leaves + at, count - at < AT_ONCE ? count - at : AT_ONCE);
}

bool node_leaf_as_slot(struct exec_u256 *out, const struct node_leaf *leaf)
{
    struct exec_tree_leaf plain;
    struct td_p2_digest packed;
    value_some(&plain, leaf, 1);
    *out = exec_u256_of(0);
    for (uint32_t bit = 0; bit < 8u * sizeof out->w; bit++)
        out->w[bit / 64u] |= (uint64_t)(plain.value.e[bit / LIMB_BITS].v >> bit % LIMB_BITS & 1u)
                             << bit % 64u;
    exec_slot_value(&packed, out);
    return td_p2_digest_eq(&packed, &plain.value);
}

void node_leaves_hash(struct td_p2_digest *out, const struct node_leaf *leaves, size_t count)
{
    struct exec_tree_leaf plain[AT_ONCE];
    for (size_t at = 0; at < count; at += AT_ONCE) {
        const size_t n = count - at < AT_ONCE ? count - at : AT_ONCE;
        value_some(plain, leaves + at, n);
        hash_rows(out + at, plain, n, TD_P2_STATE_LEAF, LEAF_ELEMENTS);
    }
}

size_t node_tree_fold(struct td_p2_digest *out, const struct td_p2_digest *nodes, size_t count,
                      uint32_t level)
{
    const uint32_t *words = (const void *)nodes;
    const size_t pairs = count / 2u;
    if (pairs > 0)
        td_p2_hash_nodes(td_p2_path_best(pairs), (uint32_t *)(void *)out, TD_P2_STATE_NODE, words,
                         words + TD_P2_DIGEST, (size_t)2 * TD_P2_DIGEST, pairs);
    if (count % 2u != 0)
        td_p2_node(&out[pairs], TD_P2_STATE_NODE, &nodes[count - 1u], exec_tree_empty(level));
    return pairs + count % 2u;
}

void node_leaves_root(struct td_p2_digest *root, struct td_p2_digest *scratch,
                      const struct node_leaf *leaves, size_t count, uint32_t levels)
{
    node_leaves_hash(scratch, leaves, count);
    for (uint32_t level = 0; level < levels; level++)
        count = node_tree_fold(scratch, scratch, count, level);
    *root = scratch[0];
}
