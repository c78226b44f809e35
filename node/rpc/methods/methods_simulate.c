/* eth_simulateV1: calls in a chain of made-up blocks on top of a real one.  Arguments, results and
 * error codes are those of ethereum/execution-apis; limits and defaults are go-ethereum's. */
#include <inttypes.h>

#include "base/core/trie.h"
#include "node/rpc/blocks/raw.h"
#include "node/rpc/evm/revert.h"
#include "node/rpc/evm/simulator.h"

#define BLOCKS_MAX 256u
#define BLOCK_CALLS_MAX 5000u
#define CALLS_MAX 10000u
/* Of all calls together, unless one alone may have more: about what 5 s are enough for. */
#define TOTAL_GAS_MAX (UINT64_C(1) << 28)
#define HALTED "vm execution error: " /* how the specification begins such a message */

struct simulation {
    struct node_rpc_call *c;
    struct node_simulator evm;
    bool validation, full, on_pending;
    uint64_t base_number;
    struct exec_cursor cursor; /* after the newest block, real or simulated */
    struct td_addr coinbase;   /* this and the gas limit pass from block to block */
    uint64_t gas_limit;
    uint64_t gas_used; /* by all calls so far */
};

/* One block's calls and what they came to: arrays of `count`. */
struct block {
    uint32_t count;
    struct exec_tx *txs;
    struct td_bytes *raw_txs, *raw_receipts;
    struct node_simulator_result *results;
    struct exec_usage used;
    struct exec_eth_header header;
    struct td_hash hash;
    uint64_t size;
};

static struct node_rpc_place place(const char *name)
{
    return (struct node_rpc_place){.argument = 0, .member = name};
}

/* False: answered, now or before. */
static bool check_result(struct simulation *s, enum td_error err)
{
    if (err != TD_OK && node_rpc_state_late(&s->evm.source))
        node_rpc_fail(s->c, NODE_RPC_SIM_TIMEOUT, "execution aborted (timeout = 5s)");
    node_rpc_fail_error(s->c, err, "simulation");
    return !s->c->done;
}

/* ---- calls */

static enum node_rpc_code code_of(enum exec_tx_verdict v, const struct exec_tx *tx)
{
    static const enum node_rpc_code CODES[EXEC_TX_COUNT] = {
        [EXEC_TX_NONCE_TOO_LOW] = NODE_RPC_SIM_NONCE_LOW,
        [EXEC_TX_NONCE_TOO_HIGH] = NODE_RPC_SIM_NONCE_HIGH,
        [EXEC_TX_FEE_CAP_TOO_LOW] = NODE_RPC_SIM_BASE_FEE,
        [EXEC_TX_INTRINSIC_GAS] = NODE_RPC_SIM_INTRINSIC_GAS,
        [EXEC_TX_INSUFFICIENT_FUNDS] = NODE_RPC_SIM_FUNDS,
        [EXEC_TX_INITCODE_SIZE] = NODE_RPC_SIM_INITCODE,
        [EXEC_TX_TIP_ABOVE_FEE_CAP] = NODE_RPC_PARAMS,
    };
    return CODES[v] == NODE_RPC_OK || node_rpc_is_below_floor(v, tx, tx->gas_limit)
               ? NODE_RPC_INTERNAL
               : CODES[v];
}

/* The call as an unsigned transaction, with what it leaves out filled in.  False: answered. */
static bool read_call(struct simulation *s, struct exec_tx *tx, const json_t *v, uint64_t gas_left)
{
    struct node_rpc_call *c = s->c;
    if (!node_rpc_read_tx(c, 0, v, tx))
        return false;
    if (node_rpc_member(v, "nonce") == NULL)
        tx->nonce = exec_state_get(s->evm.state, &tx->sender)->nonce;
    if (node_rpc_member(v, "gas") == NULL)
        tx->gas_limit = gas_left;
    if (tx->gas_limit > gas_left)
        node_rpc_fail(c, NODE_RPC_SIM_BLOCK_GAS,
                      "block gas limit reached: remaining: %" PRIu64 ", required: %" PRIu64,
                      gas_left, tx->gas_limit);
    if (tx->type < 2u && node_rpc_member(v, "gasPrice") == NULL)
        tx->type = 2;
    tx->has_chain_id = tx->type != 0; /* a legacy transaction has it in its signature */
    tx->chain_id = s->evm.env.chain_id;
    tx->encoded_bytes = exec_tx_longest_bytes(tx);
    return !c->done;
}

/* What exec_tx_call does not look at. */
static enum exec_tx_verdict validate(struct simulation *s, const struct exec_tx *tx)
{
    const uint32_t version = exec_env_version(&s->evm.env);
    struct exec_tx any_nonce = *tx;
    any_nonce.nonce = 0;
    if (!s->validation)
        return exec_tx_check_uncapped(&any_nonce, tx->chain_id, version);
    const uint64_t nonce = exec_state_get(s->evm.state, &tx->sender)->nonce;
    if (tx->nonce != nonce)
        return tx->nonce < nonce ? EXEC_TX_NONCE_TOO_LOW : EXEC_TX_NONCE_TOO_HIGH;
    if (nonce != UINT64_MAX && exec_u256_cmp(&tx->fee_cap, &s->evm.env.base_fee) < 0)
        return EXEC_TX_FEE_CAP_TOO_LOW;
    return exec_tx_check_uncapped(tx, tx->chain_id, version);
}

static bool run_call(struct simulation *s, struct block *b, uint32_t i, const json_t *v)
{
    struct td_arena *arena = &s->c->worker->arena;
    const uint64_t cap = s->c->rpc->backend.gas_cap;
    const uint64_t total = cap > TOTAL_GAS_MAX ? cap : TOTAL_GAS_MAX;
    struct exec_tx *tx = &b->txs[i];
    struct node_simulator_result *r = &b->results[i];
    if (!read_call(s, tx, v, s->evm.env.gas_limit - b->used.gas))
        return false;
    const bool capped = tx->gas_limit > cap;
    if (capped)
        tx->gas_limit = cap;
    r->verdict = validate(s, tx);
    if (!check_result(s, r->verdict == EXEC_TX_OK ? node_simulator_call(&s->evm, r, tx)
                                                  : exec_state_error(s->evm.state)))
        return false;
    if (r->verdict != EXEC_TX_OK) {
        node_rpc_fail(s->c, code_of(r->verdict, tx), "%s (call %u of block %" PRIu64 ")",
                      node_rpc_verdict_text(r->verdict, tx, tx->gas_limit), i, s->evm.env.number);
        return false;
    }
    r->run.capped = capped;
    if (!r->run.receipt.success)
        r->error = node_rpc_run_text(s->c, r->run.receipt.status == EXEC_REVERT ? "" : HALTED,
                                     &r->run, &s->evm.failure);
    s->gas_used += r->run.receipt.gas_used;
    if (s->gas_used > total) {
        node_rpc_fail(s->c, NODE_RPC_SIM_LIMIT, "the calls use more than %" PRIu64 " gas in all",
                      total);
        return false;
    }
    b->used.gas += r->run.receipt.gas_used;
    b->used.native += r->run.receipt.native_used;
    b->used.bytes += r->run.receipt.pubdata_bytes;
    r->receipt.tx_index = i;
    r->receipt.cumulative_gas = b->used.gas;
    b->raw_txs[i] = node_rpc_raw_tx(tx, arena);
    tx->has_chain_id = true; /* for its JSON */
    b->raw_receipts[i] = node_rpc_raw_receipt(&r->receipt, arena);
    if (b->raw_txs[i].ptr == NULL || b->raw_receipts[i].ptr == NULL)
        return check_result(s, TD_E_NOSPACE);
    td_keccak256(&tx->hash, b->raw_txs[i].ptr, b->raw_txs[i].len);
    r->receipt.hash = tx->hash;
    return !s->c->done;
}

/* ---- a block's result */

/* The state root stays zero: the state tree is not copied for a simulation. */
static enum td_error seal(struct simulation *s, struct block *b)
{
    struct td_arena *arena = &s->c->worker->arena;
    const struct exec_block_env *env = &s->evm.env;
    struct exec_eth_header *h = &b->header;
    *h = (struct exec_eth_header){.parent_hash = *exec_cursor_hash(&s->cursor),
                                  .miner = env->coinbase,
                                  .number = env->number,
                                  .gas_limit = env->gas_limit,
                                  .gas_used = b->used.gas,
                                  .timestamp_s = env->timestamp,
                                  .base_fee = env->base_fee};
    exec_u256_to_be(h->mix_hash.b, &env->prev_randao);
    for (uint32_t i = 0; i < b->count; i++)
        for (uint32_t k = 0; k < b->results[i].run.receipt.log_count; k++)
            exec_bloom_add(&h->bloom, &b->results[i].run.receipt.logs[k]);
    enum td_error err = td_trie_list_root(&h->transactions_root, b->raw_txs, b->count, arena);
    if (err == TD_OK)
        err = td_trie_list_root(&h->receipts_root, b->raw_receipts, b->count, arena);
    uint64_t tx_bytes = 0;
    for (uint32_t i = 0; i < b->count; i++)
        tx_bytes += node_rpc_listed_tx_bytes(b->raw_txs[i]);
    b->size = node_rpc_block_size(h, tx_bytes);
    exec_eth_header_hash(&b->hash, h);
    return err;
}

static void put_error(struct node_text *t, const struct node_simulator_result *r)
{
    const struct exec_call_result *run = &r->run;
    const bool reverted = run->receipt.status == EXEC_REVERT;
    node_text_key(t, "error");
    node_text_raw(t, reverted ? "{\"code\":3" : "{\"code\":-32015");
    node_text_key(t, "message");
    node_text_string(t, (const char *)r->error.ptr, r->error.len);
    if (reverted) {
        node_text_key(t, "data");
        node_text_hex(t, run->receipt.output.ptr, run->receipt.output.len);
    }
    node_text_close(t, '}');
}

static void put_call(struct node_text *t, const struct node_rpc_site *site,
                     const struct node_simulator_result *r, uint32_t first_log)
{
    const struct exec_receipt *run = &r->run.receipt;
    struct node_receipt shown = r->receipt;
    shown.first_log = first_log;
    shown.logs = r->shown;
    node_text_open(t, '{');
    node_text_key(t, "status");
    node_text_quantity(t, run->success ? 1u : 0u);
    node_text_key(t, "returnData");
    node_text_hex(t, run->output.ptr, run->success ? run->output.len : 0);
    node_text_key(t, "gasUsed");
    node_text_quantity(t, run->gas_used);
    node_text_key(t, "maxUsedGas");
    node_text_quantity(t, r->gas_peak);
    node_text_key(t, "logs");
    node_text_open(t, '[');
    for (uint32_t i = 0; i < r->shown_count && !t->failed; i++) {
        node_text_item(t);
        node_rpc_put_log(t, site, &shown, i);
    }
    node_text_close(t, ']');
    if (!run->success)
        put_error(t, r);
    node_text_close(t, '}');
}

static void put_block(struct node_text *t, const struct block *b, bool full)
{
    const struct node_rpc_site site = {.block_hash = &b->hash,
                                       .height = b->header.number,
                                       .timestamp_s = b->header.timestamp_s,
                                       .base_fee = &b->header.base_fee};
    node_text_item(t);
    node_text_open(t, '{');
    node_rpc_put_header(t, &b->hash, &b->header);
    node_text_key(t, "size");
    node_text_quantity(t, b->size);
    node_text_raw(t, ",\"uncles\":[],\"transactions\":[");
    for (uint32_t i = 0; i < b->count; i++) {
        node_text_item(t);
        if (full)
            node_rpc_put_tx(t, &b->txs[i], &site, &b->results[i].receipt);
        else
            node_text_hex(t, b->txs[i].hash.b, TD_HASH_BYTES);
    }
    node_text_raw(t, "],\"calls\":[");
    for (uint32_t i = 0, logs = 0; i < b->count; logs += b->results[i++].shown_count) {
        node_text_item(t);
        put_call(t, &site, &b->results[i], logs);
    }
    node_text_raw(t, "]}");
}

/* ---- overrides */

/* Any override makes a precompile's address an ordinary account, for this block. */
static bool read_state_overrides(struct simulation *s, struct node_rpc_overrides *o,
                                 const json_t *v)
{
    const char *key;
    json_t *account;
    json_object_foreach((json_t *)(uintptr_t)v, key, account)
    {
        if (json_is_object(account))
            (void)node_rpc_known(s->c, place(key), account,
                                 "balance nonce code state stateDiff movePrecompileToAddress");
    }
    if (!node_rpc_read_overrides(s->c, 0, v, o))
        return false;
    for (uint32_t i = 0; i < o->count; i++)
        for (uint32_t k = 0; k < i; k++)
            if (td_addr_eq(&o->list[i].addr, &o->list[k].addr))
                node_rpc_bad(s->c, place("stateOverrides"), "an account twice");
    return node_rpc_precompiles_init(&s->evm.precompiles, s->c, o, s->evm.env.upgrades, true);
}

/* The block after the cursor, changed by `overrides` (or NULL), into s->evm.env. */
static bool read_env(struct simulation *s, const json_t *overrides)
{
    const struct node_genesis *g = s->c->rpc->backend.genesis;
    const uint64_t previous_s = s->evm.env.timestamp;
    struct exec_block_env *env = &s->evm.env;
    struct node_rpc_overridden overridden;
    exec_call_env_next(env, &g->params, &s->cursor, 0);
    env->timestamp =
        previous_s + (g->block_interval_ms < 1000u ? 1u : g->block_interval_ms / 1000u);
    env->coinbase = s->coinbase;
    env->prev_randao = exec_u256_of(0);
    if (!s->validation)
        env->base_fee = exec_u256_of(0);
    env->gas_limit = s->gas_limit;
    if (!node_rpc_read_block_overrides(s->c, 0, overrides, env, &overridden) ||
        !node_rpc_known(s->c, place(NULL), overrides,
                        "number difficulty time gasLimit feeRecipient coinbase prevRandao random "
                        "baseFeePerGas baseFee blobBaseFee"))
        return false;
    if (env->gas_limit == 0) /* the next base fee is divided by it */
        node_rpc_bad(s->c, place("gasLimit"), "want 1 or more");
    if (env->timestamp <= previous_s)
        node_rpc_fail(s->c, NODE_RPC_SIM_BLOCK_TIME,
                      "block timestamps must be in order: %" PRIu64 " <= %" PRIu64, env->timestamp,
                      previous_s);
    return !s->c->done;
}

/* ---- blocks */

static void advance(struct simulation *s, const struct block *b)
{
    struct exec_chain params = s->c->rpc->backend.genesis->params;
    params.gas_limit = s->gas_limit = b->header.gas_limit;
    s->coinbase = b->header.miner;
    s->cursor.number = b->header.number;
    s->cursor.block_hash = s->cursor.execution_hash = b->hash;
    s->cursor.base_fee = b->header.base_fee;
    exec_fee_advance(&s->cursor, &params, &b->used);
}

/* `v`: an element of blockStateCalls, or NULL for an empty block. */
static void run_block(struct simulation *s, const json_t *v)
{
    struct td_arena *arena = &s->c->worker->arena;
    const struct td_arena_mark mark = td_arena_mark(arena);
    const json_t *calls = node_rpc_member(v, "calls");
    struct node_rpc_overrides overrides;
    struct block b = {.count = (uint32_t)json_array_size(calls)};
    b.txs = TD_ARENA_NEW(arena, struct exec_tx, b.count);
    b.raw_txs = TD_ARENA_NEW(arena, struct td_bytes, b.count);
    b.raw_receipts = TD_ARENA_NEW(arena, struct td_bytes, b.count);
    b.results = TD_ARENA_NEW(arena, struct node_simulator_result, b.count);
    if (b.txs == NULL || b.raw_txs == NULL || b.raw_receipts == NULL || b.results == NULL) {
        (void)check_result(s, TD_E_NOSPACE);
        return;
    }
    bool good =
        read_env(s, node_rpc_member(v, "blockOverrides")) &&
        read_state_overrides(s, &overrides, node_rpc_member(v, "stateOverrides")) &&
        check_result(s, node_simulator_block(&s->evm, exec_cursor_hash(&s->cursor), &overrides));
    for (uint32_t i = 0; good && i < b.count; i++)
        good = run_call(s, &b, i, json_array_get(calls, i));
    if (good && check_result(s, seal(s, &b))) {
        put_block(&s->c->out, &b, s->full);
        advance(s, &b);
    }
    td_arena_rewind(arena, mark);
}

/* A gap before the block's number is filled with empty blocks. */
static void run_up_to(struct simulation *s, const json_t *v)
{
    const json_t *given = node_rpc_member(node_rpc_member(v, "blockOverrides"), "number");
    uint64_t number = s->cursor.number + 1u;
    if (given != NULL && !node_rpc_read_u64(s->c, place("number"), given, &number))
        return;
    if (number <= s->cursor.number)
        node_rpc_fail(s->c, NODE_RPC_SIM_BLOCK_NUMBER,
                      "block numbers must be in order: %" PRIu64 " <= %" PRIu64, number,
                      s->cursor.number);
    else if (number - s->base_number > BLOCKS_MAX)
        node_rpc_fail(s->c, NODE_RPC_SIM_LIMIT, "too many blocks: at most %u", BLOCKS_MAX);
    while (!s->c->done && s->cursor.number < number)
        run_block(s, s->cursor.number + 1u == number ? v : NULL);
}

/* ---- the method */

static bool check_blocks(struct node_rpc_call *c, const json_t *blocks)
{
    size_t total = 0;
    if (json_array_size(blocks) == 0)
        node_rpc_bad(c, place("blockStateCalls"), "empty input: want an array of blocks");
    else if (json_array_size(blocks) > BLOCKS_MAX)
        node_rpc_fail(c, NODE_RPC_SIM_LIMIT, "too many blocks: at most %u", BLOCKS_MAX);
    for (size_t i = 0; i < json_array_size(blocks) && !c->done; i++) {
        const json_t *block = json_array_get(blocks, i), *calls = node_rpc_member(block, "calls");
        total += json_array_size(calls);
        if (!json_is_object(block) || (calls != NULL && !json_is_array(calls)))
            node_rpc_bad(c, place("blockStateCalls"), "want objects, with calls in an array");
        else if (json_array_size(calls) > BLOCK_CALLS_MAX || total > CALLS_MAX)
            node_rpc_fail(c, NODE_RPC_SIM_LIMIT,
                          "too many calls: at most %u in a block and %u in all", BLOCK_CALLS_MAX,
                          CALLS_MAX);
    }
    return !c->done;
}

static bool begin(struct simulation *s)
{
    const struct node_rpc_backend *b = &s->c->rpc->backend;
    struct node_rpc_block_ref ref;
    struct node_chain_point point;
    if (!node_rpc_param_state_block(s->c, 1, &ref) ||
        !node_rpc_state_number(s->c, &ref, &s->base_number))
        return false;
    enum td_error err = node_rpc_point_at(b, s->base_number, &point);
    if (err == TD_OK) {
        s->cursor = point.cursor;
        err = node_simulator_begin(&s->evm, s->c->worker, s->base_number);
    }
    node_rpc_fail_error(s->c, err, "simulation");
    s->evm.env.timestamp = s->cursor.ts_ms / 1000u;
    s->coinbase = b->genesis->params.fee_vault;
    s->on_pending = ref.pending;
    s->gas_limit = b->genesis->params.gas_limit;
    return !s->c->done;
}

/* The pending block comes first and is not shown.  A client that names numbers or times may count
 * from the latest block, as earlier releases did, so it gets none. */
static void pass_pending(struct simulation *s, const json_t *blocks)
{
    for (size_t i = 0; i < json_array_size(blocks); i++) {
        const json_t *o = node_rpc_member(json_array_get(blocks, i), "blockOverrides");
        if (node_rpc_member(o, "number") != NULL || node_rpc_member(o, "time") != NULL)
            return;
    }
    run_block(s, NULL);
    s->base_number++;
    if (!s->c->done)
        s->c->out.len = 0;
}

static void simulate(struct node_rpc_call *c)
{
    const json_t *options = node_rpc_param(c, 0),
                 *blocks = node_rpc_member(options, "blockStateCalls");
    if (!node_rpc_params(c, 1, 2) || !node_rpc_object(c, place(NULL), options) ||
        !check_blocks(c, blocks))
        return;
    struct simulation s = {.c = c,
                           .validation = node_rpc_flag(c, 0, options, "validation"),
                           .full = node_rpc_flag(c, 0, options, "returnFullTransactions")};
    s.evm.trace_transfers = node_rpc_flag(c, 0, options, "traceTransfers");
    s.evm.metered = s.validation;
    if (begin(&s) && s.on_pending)
        pass_pending(&s, blocks);
    if (c->done)
        return;
    node_text_open(&c->out, '[');
    for (size_t i = 0; i < json_array_size(blocks) && !c->done && !c->out.failed; i++)
        run_up_to(&s, json_array_get(blocks, i));
    if (!c->done)
        node_text_close(&c->out, ']');
    node_rpc_answer(c);
}

const struct node_rpc_method NODE_RPC_SIMULATE[] = {
    {.name = "eth_simulateV1", .prepare = simulate},
    {.name = NULL},
};
