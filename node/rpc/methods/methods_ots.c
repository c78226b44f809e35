/* Otterscan's methods, at API level 8.  Spec: the Otterscan book, "ots API", and Erigon's answers.
 */
#include <inttypes.h>

#include "executor/evm/opcodes.h"
#include "node/rpc/blocks/format.h"
#include "node/rpc/blocks/load.h"
#include "node/rpc/index/index_keys.h"
#include "node/rpc/index/indexer.h"
#include "node/rpc/tracers/call_trace.h"

#define API_LEVEL 8u
#define SEARCH_PAGE_MAX                                                                            \
    100u /* each transaction may be in a block of its own, which is read whole */
#define EXACT_MAX (UINT64_C(1) << 53) /* of a JSON number */
#define SELECTOR_BYTES 4u

/* ---- arguments: Otterscan sends JSON numbers where eth_ has quantities */

static bool param_number(struct node_rpc_call *c, size_t i, uint64_t max, uint64_t *out)
{
    const json_t *v = node_rpc_param(c, i);
    const double number = json_number_value(v);
    *out = number >= 0 && number <= (double)max ? (uint64_t)number : 0;
    if (json_is_string(v) ? !node_rpc_param_u64(c, i, out) || *out > max
                          : !json_is_number(v) || (double)*out != number)
        node_rpc_fail(c, NODE_RPC_PARAMS,
                      "invalid argument %zu: want an integer from 0 to %" PRIu64, i, max);
    return !c->done;
}

static bool param_block(struct node_rpc_call *c, size_t i, struct node_rpc_block_ref *out)
{
    *out = (struct node_rpc_block_ref){.number = 0};
    return json_is_number(node_rpc_param(c, i)) ? param_number(c, i, EXACT_MAX, &out->number)
                                                : node_rpc_param_state_block(c, i, out);
}

static bool load_account(struct node_rpc_call *c, struct exec_account *out,
                         const struct td_addr *addr, const struct node_rpc_block_ref *ref)
{
    uint64_t number;
    if (!node_rpc_state_number(c, ref, &number))
        return false;
    const enum td_error err = node_rpc_account_at(&c->rpc->backend, number, addr, out);
    node_rpc_fail_error(c, err, "state");
    return err == TD_OK;
}

static void begin(struct node_text *t, const char *name, char bracket)
{
    node_text_key(t, name);
    node_text_open(t, bracket);
}

static void put_decimal(struct node_text *t, const char *name, uint64_t v)
{
    node_text_key(t, name);
    node_text_decimal(t, v);
}

static void get_api_level(struct node_rpc_call *c)
{
    if (node_rpc_params(c, 0, 0))
        node_text_decimal(&c->out, API_LEVEL);
    node_rpc_answer(c);
}

static void has_code(struct node_rpc_call *c)
{
    struct td_addr addr;
    struct node_rpc_block_ref ref;
    struct exec_account account;
    if (node_rpc_params(c, 1, 2) && node_rpc_param_addr(c, 0, &addr) && param_block(c, 1, &ref) &&
        load_account(c, &account, &addr, &ref))
        node_rpc_answer_bool(c, account.code_bytes > 0);
}

/* ---- lists of transactions and their receipts */

static bool decode(struct node_rpc_call *c, struct exec_tx *out, const struct node_block *block,
                   uint32_t index)
{
    const enum td_error err = index >= block->receipt_count
                                  ? TD_E_CORRUPT
                                  : node_rpc_block_tx(out, c->rpc->backend.genesis, block,
                                                      &block->receipts[index], &c->worker->arena);
    node_rpc_fail_error(c, err, "transaction");
    return err == TD_OK;
}

static struct node_text receipts_begin(const struct node_rpc_call *c)
{
    struct node_text t;
    node_text_init(&t, c->out.max);
    node_text_open(&t, '[');
    return t;
}

/* The transaction goes to the answer.  `brief`: of its input only the selector, and no logs. */
static void put_pair(struct node_rpc_call *c, struct node_text *receipts,
                     const struct node_block *block, uint32_t index, bool brief)
{
    const struct node_rpc_site site = node_rpc_site_of(block);
    struct exec_tx tx;
    if (c->done || !decode(c, &tx, block, index))
        return;
    if (brief && tx.data.len > SELECTOR_BYTES)
        tx.data.len = SELECTOR_BYTES;
    node_text_item(&c->out);
    node_rpc_put_tx(&c->out, &tx, &site, &block->receipts[index]);
    node_text_item(receipts);
    node_text_open(receipts, '{');
    node_rpc_put_receipt_members(receipts, &c->rpc->backend, block, &tx, &block->receipts[index],
                                 brief ? NODE_RPC_LOGS_NULL : NODE_RPC_LOGS_FULL);
    put_decimal(receipts, "timestamp", site.timestamp_s);
    node_text_close(receipts, '}');
}

/* `closing`: the brackets that end the transactions.  Frees *receipts. */
static void answer_pairs(struct node_rpc_call *c, struct node_text *receipts, const char *closing)
{
    if (!c->done) {
        c->out.failed |= receipts->failed;
        node_text_raw(&c->out, closing);
        node_text_key(&c->out, "receipts");
        node_text_put(&c->out, receipts->ptr, receipts->len);
        node_text_raw(&c->out, "]}");
    }
    node_text_free(receipts);
    node_rpc_answer(c);
}

/* ---- blocks */

/* Of argument 0.  False: answered, with null if there is no such block. */
static bool load_block(struct node_rpc_call *c, struct node_block *out, bool payload)
{
    struct node_rpc_block_ref ref;
    if (!param_block(c, 0, &ref))
        return false;
    const enum td_error err = node_rpc_load_ref(c, &ref, payload, true, out);
    if (err == TD_E_NOTFOUND)
        node_rpc_answer_null(c);
    return err == TD_OK;
}

static void get_header(struct node_rpc_call *c)
{
    struct node_block block;
    if (node_rpc_params(c, 1, 1) && load_block(c, &block, false))
        node_rpc_put_head(&c->out, &c->rpc->backend, &block);
    node_rpc_answer(c);
}

/* Leaves the answer's object and the block's open. */
static void begin_block(struct node_rpc_call *c, const char *name, const struct node_block *block)
{
    node_text_open(&c->out, '{');
    begin(&c->out, name, '{');
    node_rpc_put_block_members(&c->out, &c->rpc->backend, block, NULL);
    put_decimal(&c->out, "transactionCount", block->receipt_count);
    begin(&c->out, "uncles", '[');
    node_text_close(&c->out, ']');
}

static void get_block_details(struct node_rpc_call *c)
{
    struct node_block block;
    struct exec_u256 fees = exec_u256_of(0);
    if (!node_rpc_params(c, 1, 1) || !load_block(c, &block, true))
        return;
    for (uint32_t i = 0; i < block.receipt_count; i++) {
        const struct exec_u256 gas = exec_u256_of(block.receipts[i].gas_used);
        struct exec_u256 price, fee;
        struct exec_tx tx;
        if (!decode(c, &tx, &block, i))
            return;
        node_rpc_gas_price(&price, &tx, &block.base_fee);
        (void)exec_u256_sub(&price, &price, &block.receipts[i].rebate);
        exec_u256_mul(&fee, &price, &gas);
        (void)exec_u256_add(&fees, &fees, &fee);
    }
    begin_block(c, "block", &block);
    node_text_close(&c->out, '}');
    begin(&c->out, "issuance", '{'); /* blocks mint nothing */
    node_text_put_quantity(&c->out, "blockReward", 0);
    node_text_put_quantity(&c->out, "uncleReward", 0);
    node_text_put_quantity(&c->out, "issuance", 0);
    node_text_close(&c->out, '}');
    node_text_key(&c->out, "totalFees");
    node_text_u256(&c->out, &fees);
    node_text_close(&c->out, '}');
    node_rpc_answer(c);
}

/* Page 0 is the end of the block; within a page they ascend. */
static void get_block_transactions(struct node_rpc_call *c)
{
    struct node_block block;
    uint64_t page, size;
    if (!node_rpc_params(c, 3, 3) || !param_number(c, 1, TD_TXS_PER_BLOCK_MAX, &page) ||
        !param_number(c, 2, TD_TXS_PER_BLOCK_MAX, &size) || !load_block(c, &block, true))
        return;
    const uint64_t end = block.receipt_count > page * size ? block.receipt_count - page * size : 0;
    struct node_text receipts = receipts_begin(c);
    begin_block(c, "fullblock", &block);
    begin(&c->out, "transactions", '[');
    for (uint64_t i = end > size ? end - size : 0; i < end; i++)
        put_pair(c, &receipts, &block, (uint32_t)i, true);
    answer_pairs(c, &receipts, "]}");
}

/* ---- traces */

enum operation { TRANSFER, SELF_DESTRUCT, CREATE, CREATE2, NO_OPERATION };

/* Of the only argument.  NULL: answered. */
static const struct node_receipt *find_tx(struct node_rpc_call *c, struct node_block *block)
{
    const struct node_receipt *receipt = NULL;
    struct td_hash hash;
    if (node_rpc_params(c, 1, 1) && node_rpc_param_hash(c, 0, &hash) &&
        node_rpc_find_tx(c, &hash, block, &receipt) == TD_OK)
        return receipt;
    node_rpc_fail(c, NODE_RPC_SERVER, "transaction not found");
    return NULL;
}

/* Leaves the object open. */
static void begin_frame(struct node_text *t, const struct node_call_frame *f)
{
    node_text_item(t);
    node_text_open(t, '{');
    node_text_put_hex(t, "from", f->from.b, TD_ADDR_BYTES);
    node_text_put_hex(t, "to", f->to.b, TD_ADDR_BYTES);
    node_text_key(t, "value");
    if (f->opcode == EXEC_OP_STATICCALL || f->opcode == EXEC_OP_DELEGATECALL)
        node_text_null(t);
    else
        node_text_u256(t, &f->value);
}

static void put_call(struct node_text *t, const struct node_call_frame *f)
{
    begin_frame(t, f);
    node_text_put_string(t, "type", f->type);
    put_decimal(t, "depth", f->depth);
    node_text_put_hex(t, "input", f->input.ptr, f->input.len);
    node_text_put_hex(t, "output", f->output.ptr, f->output.len);
    node_text_close(t, '}');
}

static enum operation operation_of(const struct node_call_frame *f)
{
    if (f->creation)
        return f->opcode == EXEC_OP_CREATE2 ? CREATE2 : CREATE;
    if (f->opcode == EXEC_OP_SELFDESTRUCT)
        return SELF_DESTRUCT;
    return f->opcode == EXEC_OP_CALL && !exec_u256_is_zero(&f->value) ? TRANSFER : NO_OPERATION;
}

/* Unlike Erigon, without reverted ones: Otterscan would show them as payments. */
static void put_operation(struct node_text *t, const struct node_call_frame *f)
{
    if (f->parent == NULL || operation_of(f) == NO_OPERATION)
        return;
    for (const struct node_call_frame *above = f; above != NULL; above = above->parent)
        if (above->status != EXEC_SUCCESS)
            return;
    begin_frame(t, f);
    put_decimal(t, "type", operation_of(f));
    node_text_close(t, '}');
}

static void answer_frames(struct node_rpc_call *c, enum node_call_bytes bytes,
                          void (*put)(struct node_text *t, const struct node_call_frame *f))
{
    struct node_block block;
    const struct node_receipt *receipt = find_tx(c, &block);
    const struct node_call_frame *f =
        receipt == NULL ? NULL : node_rpc_call_tree(c, &block, receipt, bytes);
    if (f == NULL)
        return;
    node_text_open(&c->out, '[');
    for (; f != NULL; f = node_call_frame_next(f))
        put(&c->out, f);
    node_text_close(&c->out, ']');
    node_rpc_answer(c);
}

static void trace_transaction(struct node_rpc_call *c)
{
    answer_frames(c, NODE_CALL_BYTES_ALL, put_call);
}

static void get_internal_operations(struct node_rpc_call *c)
{
    answer_frames(c, NODE_CALL_BYTES_NONE, put_operation);
}

static void get_transaction_error(struct node_rpc_call *c)
{
    struct node_block block;
    const struct node_receipt *receipt = find_tx(c, &block);
    const bool reverted = receipt != NULL && receipt->status == EXEC_REVERT;
    const struct node_call_frame *top =
        reverted ? node_rpc_call_tree(c, &block, receipt, NODE_CALL_BYTES_TOP) : NULL;
    const struct td_bytes data = top == NULL ? td_bytes_of(NULL, 0) : top->output;
    if (!c->done)
        node_text_hex(&c->out, data.ptr, data.len);
    node_rpc_answer(c);
}

/* ---- searches in the index */

static void fail_not_indexed(struct node_rpc_call *c, uint64_t first)
{
    node_rpc_fail(c, NODE_RPC_PRUNED,
                  "pruned history unavailable: the address index begins at block %" PRIu64, first);
}

/* The newest block without its callees among those that `done` went through; 0: none, or failed. */
static uint64_t find_incomplete(struct node_rpc_call *c, const struct node_index_query *done)
{
    struct node_index_hit hit = {0};
    struct node_index_query q = {.key.kind = NODE_INDEX_INCOMPLETE,
                                 .first = done->first,
                                 .last = done->last,
                                 .descending = true,
                                 .want = 1,
                                 .cap = 1,
                                 .hits = &hit};
    if (done->more && done->count > 0)
        *(done->descending ? &q.first : &q.last) = done->hits[done->count - 1u].height;
    return !c->done && node_indexer_find(c, &q) ? hit.height : 0;
}

static bool load_hit(struct node_rpc_call *c, struct node_block *out,
                     const struct node_index_hit *hit, bool payload)
{
    const enum td_error err = node_rpc_load(c, hit->height, payload, true, out);
    node_rpc_fail_error(c, err == TD_OK && hit->data >= out->receipt_count ? TD_E_CORRUPT : err,
                        "address index");
    return !c->done;
}

/* Ends the answer with the hits, newest first. */
static void answer_hits(struct node_rpc_call *c, const struct node_index_query *q)
{
    const struct td_arena_mark mark = td_arena_mark(&c->worker->arena);
    struct node_text receipts = receipts_begin(c);
    struct node_block block = {.payload = NULL};
    begin(&c->out, "txs", '[');
    const uint64_t deadline_ns = td_clock_mono_ns(&c->rpc->backend.clock) + NODE_RPC_CALL_NS;
    for (uint32_t i = 0; i < q->count && !c->done && !c->out.failed && !receipts.failed; i++) {
        if (td_clock_mono_ns(&c->rpc->backend.clock) > deadline_ns)
            node_rpc_fail(c, NODE_RPC_LIMIT, "the search takes too long: ask for a smaller page");
        const struct node_index_hit *hit = &q->hits[q->descending ? i : q->count - 1u - i];
        if (hit->height != block.header.height) {
            td_arena_rewind(&c->worker->arena, mark);
            (void)load_hit(c, &block, hit, true);
        }
        put_pair(c, &receipts, &block, hit->data, false);
    }
    answer_pairs(c, &receipts, "]");
}

/* Block 0 stands for the end at which the search begins.  A page never splits a block.  The first
 * page is the newest, and only one that reaches back to genesis is the last. */
static void search(struct node_rpc_call *c, bool before)
{
    struct node_index_query q = {.key.kind = NODE_INDEX_TOUCHED, .descending = before};
    uint64_t block, size;
    if (!node_rpc_params(c, 3, 3) || !node_rpc_param_addr(c, 0, &q.key.addr) ||
        !param_number(c, 1, EXACT_MAX, &block) || !param_number(c, 2, SEARCH_PAGE_MAX, &size))
        return;
    const uint64_t first = q.first = before ? 1u : block + 1u;
    q.last = before && block > 0 ? block - 1u : UINT64_MAX;
    q.want = (uint32_t)size;
    q.cap = q.want + TD_TXS_PER_BLOCK_MAX;
    q.hits = TD_ARENA_NEW(&c->worker->arena, struct node_index_hit, q.cap);
    node_rpc_fail_error(c, q.hits == NULL ? TD_E_NOSPACE : TD_OK, "search");
    if (q.hits == NULL || !node_indexer_find(c, &q))
        return;
    const bool cut = q.first > first;
    if (cut && ((q.count == 0 && !q.more) || (!before && block > 0)))
        fail_not_indexed(c, q.first);
    const uint64_t incomplete = find_incomplete(c, &q);
    if (c->done)
        return;
    node_text_open(&c->out, '{');
    node_text_key(&c->out, "firstPage");
    node_text_bool(&c->out, before ? block == 0 : !q.more);
    node_text_key(&c->out, "lastPage");
    node_text_bool(&c->out, !cut && (before ? !q.more : block == 0));
    if (cut || incomplete > 0) {
        begin(&c->out, "tandem", '{');
        if (cut)
            node_text_put_quantity(&c->out, "indexedFrom", q.first);
        if (incomplete > 0)
            node_text_put_quantity(&c->out, "incompleteBlock", incomplete);
        node_text_close(&c->out, '}');
    }
    answer_hits(c, &q);
}

static void search_before(struct node_rpc_call *c)
{
    search(c, true);
}

static void search_after(struct node_rpc_call *c)
{
    search(c, false);
}

/* The newest occurrence in these blocks.  False: answered, with null if there surely is none. */
static bool find_one(struct node_rpc_call *c, struct node_index_hit *out, struct node_index_key key,
                     uint64_t first, uint64_t last)
{
    struct node_index_query q = {.key = key,
                                 .first = first,
                                 .last = last,
                                 .descending = true,
                                 .want = 1,
                                 .cap = 1,
                                 .hits = out};
    if (node_indexer_find(c, &q) && q.count > 0)
        return true;
    if (q.first > first)
        fail_not_indexed(c, q.first);
    const uint64_t incomplete = key.kind == NODE_INDEX_CREATED ? find_incomplete(c, &q) : 0;
    if (incomplete > 0)
        node_rpc_fail(c, NODE_RPC_SERVER, "the address index lacks the calls of block %" PRIu64,
                      incomplete);
    node_rpc_answer_null(c);
    return false;
}

static const struct node_rpc_block_ref LATEST = {.latest = true};

static void get_by_sender_and_nonce(struct node_rpc_call *c)
{
    struct node_index_key key = {.kind = NODE_INDEX_NONCE};
    struct node_index_hit hit = {0};
    struct exec_account account;
    struct node_block block;
    if (!node_rpc_params(c, 2, 2) || !node_rpc_param_addr(c, 0, &key.addr) ||
        !param_number(c, 1, EXACT_MAX, &key.number) ||
        !load_account(c, &account, &key.addr, &LATEST))
        return;
    if (key.number >= account.nonce)
        node_text_null(&c->out);
    else if (find_one(c, &hit, key, 1, UINT64_MAX) && load_hit(c, &block, &hit, false))
        node_text_hex(&c->out, block.receipts[hit.data].hash.b, TD_HASH_BYTES);
    node_rpc_answer(c);
}

static void get_contract_creator(struct node_rpc_call *c)
{
    struct node_index_key key = {.kind = NODE_INDEX_CREATED};
    struct node_index_hit hit = {0}, part = {0};
    struct exec_account account;
    struct node_block block;
    struct td_addr creator;
    if (!node_rpc_params(c, 1, 1) || !node_rpc_param_addr(c, 0, &key.addr) ||
        !load_account(c, &account, &key.addr, &LATEST))
        return;
    if (account.code_bytes == 0)
        node_rpc_answer_null(c);
    if (c->done || !find_one(c, &hit, key, 1, UINT64_MAX) || !load_hit(c, &block, &hit, false))
        return;
    for (key.kind = NODE_INDEX_CREATOR; key.number < TD_ADDR_BYTES; key.number += 2u) {
        if (!find_one(c, &part, key, hit.height, hit.height))
            return;
        creator.b[key.number] = (uint8_t)(part.data >> 8u);
        creator.b[key.number + 1u] = (uint8_t)part.data;
    }
    node_text_open(&c->out, '{');
    node_text_put_hex(&c->out, "hash", block.receipts[hit.data].hash.b, TD_HASH_BYTES);
    node_text_put_hex(&c->out, "creator", creator.b, TD_ADDR_BYTES);
    node_text_close(&c->out, '}');
    node_rpc_answer(c);
}

const struct node_rpc_method NODE_RPC_OTTERSCAN[] = {
    {.name = "erigon_getHeaderByNumber", .prepare = get_header},
    {.name = "ots_getApiLevel", .prepare = get_api_level},
    {.name = "ots_hasCode", .prepare = has_code},
    {.name = "ots_getBlockDetails", .prepare = get_block_details},
    {.name = "ots_getBlockDetailsByHash", .prepare = get_block_details},
    {.name = "ots_getBlockTransactions", .prepare = get_block_transactions},
    {.name = "ots_traceTransaction", .prepare = trace_transaction},
    {.name = "ots_getInternalOperations", .prepare = get_internal_operations},
    {.name = "ots_getTransactionError", .prepare = get_transaction_error},
    {.name = "ots_searchTransactionsBefore", .prepare = search_before},
    {.name = "ots_searchTransactionsAfter", .prepare = search_after},
    {.name = "ots_getTransactionBySenderAndNonce", .prepare = get_by_sender_and_nonce},
    {.name = "ots_getContractCreator", .prepare = get_contract_creator},
    {.name = NULL},
};
