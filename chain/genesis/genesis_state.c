#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/host/mem.h"
#include "chain/genesis/genesis_internal.h"
#include "consensus/digest.h"
#include "consensus/header.h"
#include "executor/system.h"
#include "executor/tree/hash_queue.h"

/* ---- hashes */

static void to_keccak(void *self, const char *text, size_t len)
{
    td_keccak_update(self, text, len);
}

void node_genesis_hash(struct node_genesis *g)
{
    struct td_keccak k;
    struct td_hash hash;
    const struct node_genesis_sink sink = {&k, to_keccak};
    td_keccak_init(&k);
    node_genesis_emit(g, true, &sink);
    td_keccak_final(&k, &hash);
    node_genesis_set_config_hash(g, &hash);
}

/* Genesis' block and the result every header up to height 3 carries.  [P-2.7, P-2.4] */
void node_genesis_set_config_hash(struct node_genesis *g, const struct td_hash *hash)
{
    g->config_hash = *hash;
    g->params.chain_id = g->chain_id;
    g->params.l1_chain_id = g->l1_chain_id;
    g->params.contract = g->contract;
    g->params.config_hash = g->config_hash;
    g->header = (struct bft_header){.ts_ms = g->timestamp_ms, .payload_root = g->config_hash};
    bft_header_set_version(&g->header, g->version);
    bft_header_hash(&g->genesis_hash, &g->header);
}

/* ---- state
 *
 * The state is what one block would leave that writes all accounts into an empty tree: the
 * sentinel, then a leaf for each in order of key (executor/tree.h, 4).  The leaves are written
 * directly, as a block's working memory is ten times that of the state it leaves. */

/* An empty one in its place, where the queue can write it later; null if the tree is full. */
static struct exec_tree_leaf *add_leaf(struct node_ledger *l)
{
    const uint32_t index = l->cursor.leaf_count++;
    return node_ledger_load_leaf(l, index, &(struct exec_tree_leaf){}) == TD_OK
               ? &l->tree.leaves[index]
               : nullptr;
}

static enum td_error put_slots(struct node_ledger *l, struct exec_hash_queue *q,
                               const struct node_genesis_account *a)
{
    enum td_error err = TD_OK;
    for (uint32_t i = 0; i < a->slot_count && err == TD_OK; i++) {
        if (exec_u256_is_zero(&a->slots[i].value))
            continue;
        struct exec_tree_leaf *leaf = add_leaf(l);
        if (leaf == nullptr)
            return TD_E_LIMIT;
        exec_key_slot_by(q, &leaf->key, &a->addr, &a->slots[i].slot);
        exec_slot_value(&leaf->value, &a->slots[i].value);
        err = node_ledger_put_slot(l, &a->addr, &a->slots[i].slot, &a->slots[i].value);
    }
    return err;
}

static enum td_error put_account(struct node_ledger *l, struct exec_hash_queue *q,
                                 const struct node_genesis_account *a)
{
    struct exec_account account = {.nonce = a->nonce,
                                   .balance = a->balance,
                                   .code_hash = EXEC_EMPTY_CODE_HASH,
                                   .code_bytes = (uint32_t)a->code.len};
    struct td_p2_digest code_digest = EXEC_EMPTY_CODE_DIGEST;
    enum td_error err = put_slots(l, q, a);
    if (err == TD_OK && a->code.len > 0) {
        td_keccak256(&account.code_hash, a->code.ptr, a->code.len);
        exec_code_digest(&code_digest, a->code);
        err = node_ledger_put_code(l, a->code);
    }
    /* An empty account has no leaf. */
    if (err != TD_OK || (a->nonce == 0 && a->code.len == 0 && exec_u256_is_zero(&a->balance)))
        return err;
    struct exec_tree_leaf *leaf = add_leaf(l);
    if (leaf == nullptr)
        return TD_E_LIMIT;
    exec_key_account_by(q, &leaf->key, &a->addr);
    err = exec_account_value_by(q, &leaf->value, &account, &code_digest);
    return err == TD_OK ? node_ledger_put_account(l, &a->addr, &account) : err;
}

/* The executor writes them into a state of its own; they are copied from there. */
static enum td_error put_system(struct node_ledger *l, struct exec_hash_queue *q)
{
    enum td_error err = node_ledger_genesis_begin(l);
    struct exec_state *s = l->genesis;
    l->genesis = NULL;
    for (uint32_t i = 0; err == TD_OK && i < exec_state_account_count(s); i++) {
        const struct exec_state_account *from = exec_state_account_at(s, i);
        const struct node_genesis_account a = {.addr = from->addr,
                                               .nonce = from->now.nonce,
                                               .balance = from->now.balance,
                                               .code = exec_state_code(s, &from->addr)};
        err = put_account(l, q, &a);
    }
    return err;
}

static int by_key(const void *a, const void *b)
{
    const struct exec_tree_leaf *x = a, *y = b;
    return exec_key_cmp(&x->key, &y->key);
}

static enum td_error close_tree(struct node_ledger *l)
{
    struct exec_tree_leaf *leaves = l->tree.leaves;
    const uint32_t count = l->cursor.leaf_count;
    qsort(leaves + 1, count - 1u, sizeof *leaves, by_key);
    leaves[count - 1u].next = leaves[0].next; /* the sentinel's is the maximum */
    for (uint32_t i = 0; i + 1u < count; i++)
        leaves[i].next = leaves[i + 1u].key;
    const enum td_error err = exec_tree_memory_load(&l->tree, count, &l->hasher);
    if (err != TD_OK)
        return err;
    l->cursor.tree_root = *exec_tree_memory_root(&l->tree);
    exec_batch_init(&l->batch, &l->cursor);
    return TD_OK;
}

enum td_error node_genesis_state(const struct node_genesis *g, struct node_ledger *l)
{
    l->params = g->params;
    l->cursor.ts_ms = g->timestamp_ms;
    l->cursor.block_hash = g->genesis_hash;
    l->cursor.base_fee = g->base_fee;
    if (g->version != 1u)
        exec_cursor_start_v2(&l->cursor, g->native_target, g->data_target);
    struct exec_hash_queue queue = {.hasher = &l->hasher};
    enum td_error err = put_system(l, &queue);
    for (uint32_t i = 0; i < g->account_count && err == TD_OK; i++)
        err = put_account(l, &queue, &g->accounts[i]);
    exec_hash_flush(&queue);
    return err == TD_OK ? close_tree(l) : err;
}

uint64_t node_genesis_leaves(const struct node_genesis *g)
{
    uint64_t leaves = NODE_GENESIS_LEAVES_OWN;
    for (uint32_t i = 0; i < g->account_count; i++)
        leaves += 1u + (uint64_t)g->accounts[i].slot_count;
    return leaves;
}

void node_genesis_limits(const struct node_genesis *g, struct node_ledger_limits *out)
{
    const uint64_t leaves = node_genesis_leaves(g);
    uint64_t code = 0;
    for (uint32_t i = 0; i < g->account_count; i++)
        code += g->accounts[i].code.len + 4u; /* and its alignment */
    /* A leaf takes 205 bytes in the tree.  Only the system's accounts need working memory. */
    out->leaves = (uint32_t)leaves;
    out->kept_bytes = (size_t)(256u * leaves + code + (2u << 20));
    out->work_bytes = 32u << 20;
}

void node_genesis_set_commitment(struct node_genesis *g, const struct td_hash *commitment)
{
    const struct bft_result result = {.block_hash = g->genesis_hash,
                                      .state_commitment = *commitment};
    g->state_commitment = *commitment;
    bft_result_digest(&g->genesis_result, &result);
}

enum td_error node_genesis_derive(struct node_genesis *g, enum exec_genesis *verdict)
{
    struct node_ledger_limits limits;
    struct node_ledger l;
    *verdict = EXEC_GENESIS_OK;
    node_genesis_limits(g, &limits);
    enum td_error err = node_ledger_new(&l, &limits);
    if (err != TD_OK)
        return err;
    err = node_genesis_state(g, &l);
    if (err == TD_OK) {
        const struct exec_reader reader = node_ledger_reader(&l);
        *verdict = exec_genesis_check(&l.params, &l.cursor, &reader);
        struct td_hash commitment;
        exec_cursor_commit(&commitment, &l.cursor);
        node_genesis_set_commitment(g, &commitment);
    }
    node_ledger_free(&l);
    return err;
}

/* ---- consensus */

void node_genesis_bft(const struct node_genesis *g, struct bft_config *out,
                      const struct td_addr *self)
{
    *out = (struct bft_config){
        .genesis = g->header,
        .genesis_hash = g->genesis_hash,
        .genesis_result = g->genesis_result,
        .schedule = &g->set,
        .schedule_count = 1,
        .has_l1 = !td_addr_is_zero(&g->contract),
        .epoch_length = g->epoch_length,
        .validators_max = g->validators_max,
        .payload_bytes_max = g->payload_bytes_max,
        .txs_max = g->txs_max,
        .batch_blocks_min = g->batch_blocks_min,
        .batch_blocks_max = g->batch_blocks_max,
        .batch_ms_max = g->batch_ms_max,
        .batch_native_max = g->batch_native_max,
        .batch_bytes_max = g->batch_bytes_max,
        .block_interval_ns = (int64_t)g->block_interval_ms * 1000000,
        .delta_ns = (int64_t)g->delta_ms * 1000000,
    };
    if (self != NULL)
        out->self = *self;
    if (node_era_is_later(&g->era))
        bft_era_configure(out, &g->era.start);
    const struct bft_chain_id id = node_genesis_id(g);
    bft_domain_of_era(&out->domain, &id, g->era.start.number);
}
