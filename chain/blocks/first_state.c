/* Writes the genesis state into an empty chain database. */
#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include <stdlib.h>

#include "chain/blocks/chain_internal.h"
#include "chain/state/build.h"

static enum td_error record_at(struct exec_diff_record **out, struct node_ledger *l,
                               struct node_leaf *leaves, const struct td_p2_digest *key)
{
    const struct exec_tree_store tree = exec_tree_memory_store(&l->tree);
    uint32_t index = 0;
    const enum td_error err = tree.find(tree.self, key, &index);
    *out = &leaves[index].record;
    return err == TD_OK && !td_p2_digest_eq(&leaves[index].key, key) ? TD_E_CORRUPT : err;
}

static enum td_error fill_leaves(struct node_leaf *leaves, struct node_ledger *l)
{
    const struct exec_reader reader = node_ledger_reader(l);
    struct exec_diff_record *record;
    struct td_p2_digest key;
    enum td_error err = TD_OK;
    for (uint32_t i = 0; i < l->tree.leaf_count; i++)
        leaves[i] =
            (struct node_leaf){.key = l->tree.leaves[i].key, .next = l->tree.leaves[i].next};
    for (uint32_t i = 0; i < l->accounts.count && err == TD_OK; i++) {
        const struct node_ledger_account *a = node_ledger_account_at(l, i);
        struct td_bytes code = {.len = 0};
        exec_key_account(&key, &a->key.addr);
        err = record_at(&record, l, leaves, &key);
        *record = (struct exec_diff_record){
            .is_account = true, .account = a->data, .code_digest = EXEC_EMPTY_CODE_DIGEST};
        if (err == TD_OK && a->data.code_bytes > 0)
            err = reader.code(reader.self, &a->data.code_hash, &code);
        if (code.len > 0)
            exec_code_digest(&record->code_digest, code);
    }
    for (uint32_t i = 0; i < l->slots.count && err == TD_OK; i++) {
        const struct node_ledger_slot *s = node_ledger_slot_at(l, i);
        exec_key_slot(&key, &s->key.addr, &s->key.word);
        err = record_at(&record, l, leaves, &key);
        record->value = s->value;
    }
    return err;
}

static void put_codes_and_cursor(struct store_chain *writer, const struct node_ledger *l)
{
    uint8_t cursor[NODE_CURSOR_BYTES_MAX];
    for (uint32_t i = 0; i < l->codes.count; i++) {
        const struct node_ledger_code *code = node_ledger_code_at(l, i);
        struct td_hash hash;
        node_ledger_code_hash(code, &hash);
        store_chain_put_code(writer, &hash, code->bytes);
    }
    node_cursor_encode(cursor, &l->cursor, &l->batch);
    store_chain_put_item(writer, NODE_ITEM_CURSOR,
                         td_bytes_of(cursor, node_cursor_bytes(exec_cursor_version(&l->cursor))));
}

static enum td_error write_state(struct store_chain *writer, struct node_ledger *l,
                                 struct store_error *error)
{
    const struct exec_tree_head head = {l->cursor.tree_root, l->cursor.leaf_count};
    struct node_leaf *leaves = calloc(head.leaf_count, sizeof *leaves);
    struct node_state_build *b = node_state_build_new(writer, error);
    enum td_error err = leaves != NULL && b != NULL ? fill_leaves(leaves, l) : TD_E_NOMEM;
    if (err == TD_OK)
        err = store_chain_begin(writer);
    if (err == TD_OK)
        err = node_state_build_add(b, leaves, head.leaf_count);
    if (err == TD_OK)
        err = node_state_build_end(b, 0, &head);
    if (err == TD_OK) {
        put_codes_and_cursor(writer, l);
        err = store_chain_commit(writer, error);
    }
    node_state_build_free(b);
    free(leaves);
    return err;
}

enum td_error node_chain_first_state(const struct node_genesis *genesis, struct store_chain *writer,
                                     struct store_error *error)
{
    struct node_ledger_limits limits;
    struct node_ledger l;
    node_genesis_limits(genesis, &limits);
    enum td_error err = node_ledger_new(&l, &limits);
    if (err != TD_OK)
        return err;
    err = node_genesis_state(genesis, &l);
    if (err == TD_OK)
        err = write_state(writer, &l, error);
    node_ledger_free(&l);
    return err;
}
