/* The execution hash over JSON-RPC.  Method: a chain that is raised to version 3 in block 1 and to
 * version 4 in block 3.  tests/lib/hashes.py has other implementations recompute its like. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/core/trie.h"
#include "node/rpc/rpc_internal.h"
#include "tests/node/rpc_fake.h"

#define RICH "\"0x7e5f4552091a69125d5dfcb7b8c2659029395bdf\"" /* of key 1 */
#define AT "\"0x00000000000000000000000000000000c0de0000\""
#define RETURN_TOP "5f5260205ff3"
#define FILLED 4u /* the block with transactions */

static const struct td_addr CONTRACT = {{0xf2, 0xe2, 0x46, 0xbb, 0x76, 0xdf, 0x87,
                                         0x6c, 0xef, 0x8b, 0x38, 0xae, 0x84, 0x13,
                                         0x0f, 0x4f, 0x55, 0xde, 0x39, 0x5b}};

static struct rpc_world w;
static uint64_t requests;
static struct td_hash logging;

static void keep(struct node_executed *e)
{
    bed_commit(&w.bed, e);
    w.heads.latest = e->height;
    node_executed_free(e);
    node_rpc_block(w.rpc, w.heads.latest);
}

static void block(bool raises)
{
    struct node_executed e;
    w.bed.raise = raises;
    bed_block(&w.bed, true);
    w.bed.header.origin.deposit_count = requests;
    bft_header_hash(&w.bed.hash, &w.bed.header);
    cr_assert_eq(bed_execute(&w.bed, &e), TD_OK, "%s", node_chain_why(w.bed.chain));
    keep(&e);
}

static struct td_bytes request(uint8_t kind, struct exec_u256 value, struct td_bytes data)
{
    struct node_ledger *l = &w.bed.wallet;
    const struct exec_inbox_op op = {.index = requests++,
                                     .kind = kind,
                                     .sender = {{0xa1}},
                                     .to = {{0xa1}},
                                     .gas_limit = 200000,
                                     .value = value,
                                     .data = data};
    cr_assert_eq(node_ledger_add_inbox(l, &op), TD_OK);
    return l->payload[l->payload_count - 1u];
}

static void build(void)
{
    genesis_version = 2;
    rpc_world_open(&w, NULL);
    block(true);
    bed_create(&w.bed, 0, td_bytes_of(RPC_CONTRACT, RPC_CONTRACT_BYTES));
    block(false);
    block(true);
    bed_transfer_at(&w.bed, 1, &CONTRACT, 99); /* skipped */
    logging = bed_call(&w.bed, 0, &CONTRACT, td_bytes_of(NULL, 0));
    block(false);
    block(false);
}

static void drop(void)
{
    rpc_world_close(&w);
    rpc_fake_forget();
}

TestSuite(rpc_hashes, .init = build, .fini = drop);

/* ---- reading answers */

struct text {
    char s[TD_HASH_TEXT_BYTES];
};

static struct text member(const char *answer, const char *name)
{
    char key[40];
    struct text out;
    const int len = snprintf(key, sizeof key, "\"%s\":\"", name);
    const char *at = strstr(answer, key);
    cr_assert_not_null(at, "no %s in %.600s", name, answer);
    (void)snprintf(out.s, sizeof out.s, "%.*s", (int)strcspn(at + len, "\""), at + len);
    return out;
}

static struct text field(uint64_t height, const char *name)
{
    return member(rpc_call(&w, 0, "eth_getBlockByNumber", "\"0x%x\",false", (unsigned)height),
                  name);
}

static struct td_bytes unhex(const char *text)
{
    const size_t digits = strcspn(text, "\"");
    uint8_t *bytes = td_arena_get(&w.bed.arena, digits, 1);
    size_t len;
    cr_assert_eq(td_hex_decode(bytes, digits, &len, TD_HEX_PREFIXED, text, digits), TD_OK, "%s",
                 text);
    return td_bytes_of(bytes, len);
}

static const char *keccak_of(struct td_bytes bytes)
{
    struct td_hash hash;
    td_keccak256(&hash, bytes.ptr, bytes.len);
    return rpc_hex(hash.b, TD_HASH_BYTES);
}

/* The header hashes to `hash`, and the served transactions give its root. */
static void expect_ethereums(unsigned height, unsigned count)
{
    struct td_bytes txs[8];
    struct td_hash root;
    const struct text hash = field(height, "hash");
    cr_expect_str_eq(
        keccak_of(unhex(rpc_call(&w, 0, "debug_getRawHeader", "\"0x%x\"", height) + 1)), hash.s);
    for (unsigned i = 0; i < count; i++)
        txs[i] = unhex(rpc_call(&w, 0, "eth_getRawTransactionByBlockNumberAndIndex",
                                "\"0x%x\",\"0x%x\"", height, i) +
                       1);
    cr_assert_eq(td_trie_list_root(&root, txs, count, &w.bed.arena), TD_OK);
    const struct text served = field(height, "transactionsRoot");
    cr_expect_str_eq(rpc_hex(root.b, TD_HASH_BYTES), served.s);
}

static void expect_chain(void)
{
    for (uint64_t height = 1; height <= w.heads.latest; height++) {
        const struct text named = field(height, "parentHash"), parent = field(height - 1u, "hash");
        cr_expect_str_eq(named.s, parent.s, "block %u", (unsigned)height);
    }
}

/* ---- the tests */

Test(rpc_hashes, blocks_have_ethereums_hash_from_the_raise_on)
{
    expect_chain();
    for (unsigned height = 3; height <= 5; height++)
        expect_ethereums(height, height == FILLED);
    const struct text extra = field(2, "extraData"), root = field(2, "stateRoot"),
                      commitment = field(2, "stateCommitment");
    cr_expect_str_eq(extra.s, "0x");
    cr_expect_str_eq(root.s, commitment.s);
    const struct text own = field(5, "extraData"), parent = field(4, "extraData"),
                      mix = field(5, "mixHash"), signed_state = field(5, "stateCommitment");
    cr_expect_str_eq(own.s, rpc_hex(w.bed.hash.b, TD_HASH_BYTES));
    cr_expect_str_eq(mix.s, keccak_of(unhex(parent.s)));

    const char *proof = rpc_call(&w, 0, "eth_getProof", RICH ",[],\"latest\"");
    const struct text proven[] = {member(proof, "blockHash"), member(proof, "stateRoot"),
                                  member(proof, "executionHash")};
    const struct td_bytes cursor = unhex(strstr(proof, "\"cursor\":") + 10);
    const struct text hash = field(5, "hash"), state = field(5, "stateRoot");
    cr_expect(strcmp(proven[0].s, own.s) == 0 && strcmp(proven[1].s, signed_state.s) == 0 &&
              strcmp(proven[2].s, hash.s) == 0);
    cr_assert_eq(cursor.len, 413);
    cr_expect_str_eq(rpc_hex(cursor.ptr + 381, TD_HASH_BYTES), hash.s);
    memset((uint8_t *)(uintptr_t)cursor.ptr + 381, 0, TD_HASH_BYTES);
    cr_expect_str_eq(keccak_of(cursor), state.s);
}

static const char *ask_about(const char *method, const char *params, const char *hash)
{
    const char *mark = strchr(params, '#');
    return rpc_call(&w, 0, method, "%.*s\"%s\"%s", (int)(mark - params), params, hash, mark + 1);
}

Test(rpc_hashes, methods_take_both_hashes_and_name_the_execution_hash)
{
    static const struct {
        const char *method, *params;
        bool names_it;
    } ROWS[] = {
        {"eth_getBlockByHash", "#,true", true},
        {"eth_getHeaderByHash", "#", true},
        {"eth_getBlockReceipts", "#", true},
        {"eth_getTransactionByBlockHashAndIndex", "#,\"0x0\"", true},
        {"eth_getLogs", "{\"blockHash\":#}", true},
        {"debug_traceBlockByHash", "#,{\"tracer\":\"flatCallTracer\"}", true},
        {"trace_block", "#", true},
        {"tandem_getFinality", "#", true},
        {"eth_simulateV1", "{\"blockStateCalls\":[{}]},#", true},
        {"eth_getBlockTransactionCountByHash", "#", false},
        {"eth_getBalance", RICH ",{\"blockHash\":#}", false},
        {"debug_getRawReceipts", "#", false},
    };
    const struct text hash = field(FILLED, "hash"), consensus = field(FILLED, "extraData");
    for (size_t i = 0; i < sizeof ROWS / sizeof ROWS[0]; i++) {
        char *first = strdup(ask_about(ROWS[i].method, ROWS[i].params, hash.s));
        const char *extra = strstr(first, "\"extraData\":"), *other = strstr(first, consensus.s);
        cr_expect_str_eq(first, ask_about(ROWS[i].method, ROWS[i].params, consensus.s));
        cr_expect(strstr(first, "\"code\"") == NULL && strcmp(first, "null") != 0, "%s", first);
        cr_expect_eq(strstr(first, hash.s) != NULL, ROWS[i].names_it, "%s", first);
        cr_expect(other == NULL ||
                      (extra != NULL && other == extra + 13 && !strstr(other + 1, consensus.s)),
                  "%s", first);
        free(first);
    }
    const struct text in_receipt =
        member(rpc_call(&w, 0, "eth_getTransactionReceipt", "\"%s\"", rpc_hex(logging.b, 32)),
               "blockHash");
    cr_expect_str_eq(in_receipt.s, hash.s);
}

Test(rpc_hashes, what_is_to_come_names_it_too)
{
    char filter[80];
    (void)snprintf(filter, sizeof filter, "%s", rpc_call(&w, 0, "eth_newBlockFilter", " "));
    (void)rpc_call(&w, 1, "eth_subscribe", "\"newHeads\"");
    block(false);
    rpc_world_await(&w, 1);
    const struct text hash = field(6, "hash"), pushed = member(rpc_pushes[0].text, "hash");
    const struct text pending =
        member(rpc_call(&w, 0, "eth_getBlockByNumber", "\"pending\",false"), "parentHash");
    cr_expect_str_eq(pushed.s, hash.s);
    cr_expect_str_eq(pending.s, hash.s);
    cr_expect_not_null(strstr(rpc_call(&w, 0, "eth_getFilterChanges", "%s", filter), hash.s));
}

Test(rpc_hashes, the_evm_sees_what_is_served)
{
    static const char *const TAGS[] = {"0x4", "0x5", "pending"};
    for (unsigned i = 0; i < 3; i++)
        for (unsigned number = 2; number < 4u + i; number++) {
            const struct text hash = field(number, "hash");
            cr_expect_not_null(strstr(rpc_call(&w, 0, "eth_call",
                                               "{\"to\":" AT "},\"%s\",{" AT
                                               ":{\"code\":\"0x60%02x40" RETURN_TOP "\"}}",
                                               TAGS[i], number),
                                      hash.s),
                               "block %u at %s", number, TAGS[i]);
        }
    /* Two blocks are simulated, which return the hash of the real head and that of the first. */
    const struct text head = field(5, "hash");
    json_t *blocks =
        json_loads(rpc_call(&w, 0, "eth_simulateV1",
                            "{\"blockStateCalls\":[{\"stateOverrides\":{" AT
                            ":{\"code\":\"0x6001430340" RETURN_TOP "\"}},\"calls\":[{\"to\":" AT
                            "}]},{\"calls\":[{\"to\":" AT "}]}]}"),
                   0, NULL);
    const char *hash, *parent, *seen[2];
    cr_assert_eq(json_unpack(blocks, "[{s:s,s:[{s:s}]},{s:s,s:[{s:s}]}]", "hash", &hash, "calls",
                             "returnData", &seen[0], "parentHash", &parent, "calls", "returnData",
                             &seen[1]),
                 0);
    cr_expect(strcmp(seen[0], head.s) == 0 && strcmp(seen[1], hash) == 0 &&
              strcmp(parent, hash) == 0);
    json_decref(blocks);

    /* A creation that reverts with the hash of block 4 is run again. */
    static const uint8_t INIT[] = {0x60, 4, 0x40, 0x5f, 0x52, 0x60, 0x20, 0x5f, 0xfd};
    const struct td_hash tx = bed_create(&w.bed, 0, td_bytes_of(INIT, sizeof INIT));
    block(false);
    const struct text served = field(4, "hash");
    const struct text replayed =
        member(rpc_call(&w, 0, "debug_traceTransaction", "\"%s\",{\"tracer\":\"callTracer\"}",
                        rpc_hex(tx.b, 32)),
               "output");
    cr_expect_str_eq(replayed.s, served.s);
}

Test(rpc_hashes, a_deposit_is_served_as_it_was_hashed)
{
    static const struct td_bytes NONE, CALL = {(const uint8_t *)"x", 1};
    static const char *const MINTS[] = {"0x5", "0x0", "0x0"};
    struct exec_u256 all = exec_u256_of(0), one = exec_u256_of(1);
    (void)exec_u256_sub(&all, &all, &one);
    bed_transfer(&w.bed, 2, &(struct td_addr){{0xb0}}, 1);
    const struct td_bytes forced = w.bed.entries[--w.bed.count];
    bed_entry(&w.bed, request(EXEC_INBOX_CALL, exec_u256_of(5), NONE));
    bed_entry(&w.bed, request(EXEC_INBOX_CALL, all, NONE));       /* the balance would overflow */
    bed_entry(&w.bed, request(EXEC_INBOX_REFUNDABLE, one, CALL)); /* it fails */
    bed_entry(&w.bed, request(EXEC_INBOX_RAW, one, CALL));        /* it is skipped */
    bed_entry(&w.bed, request(EXEC_INBOX_RAW, one, forced));
    block(false);
    expect_ethereums(6, 4);
    for (unsigned i = 0; i < 3; i++) {
        const struct text mint = member(
            rpc_call(&w, 0, "eth_getTransactionByBlockNumberAndIndex", "\"0x6\",\"0x%x\"", i),
            "mint");
        cr_expect_str_eq(mint.s, MINTS[i], "deposit %u", i);
    }
}

Test(rpc_hashes, hashes_chain_through_an_escape_block)
{
    struct node_executed e;
    const struct td_bytes entry = request(EXEC_INBOX_CALL, exec_u256_of(5), td_bytes_of(NULL, 0));
    const struct exec_round round = {node_chain_cursor(w.bed.chain)->ts_ms / 1000u + 9u, requests};
    bed_entry(&w.bed, entry);
    bed_block(&w.bed, true); /* for its payload */
    cr_assert_eq(node_chain_escape(w.bed.chain, &round, entry, &w.bed.header, &e), TD_OK);
    bft_header_hash(&w.bed.hash, &w.bed.header);
    keep(&e);
    const struct text hash = field(6, "hash"), extra = field(6, "extraData");
    cr_expect_str_eq(hash.s, rpc_hex(w.bed.hash.b, TD_HASH_BYTES));
    cr_expect_str_eq(extra.s, "0x");
    cr_expect_not_null(strstr(rpc_call(&w, 0, "trace_block", "\"0x6\""), hash.s));
    block(false);
    expect_chain();
    expect_ethereums(7, 0);
}

Test(rpc_hashes, a_pruned_block_loses_both_hashes_and_the_next_still_names_it)
{
    uint32_t pruned;
    const struct text hash = field(FILLED, "hash"), consensus = field(FILLED, "extraData");
    cr_assert_eq(store_chain_begin(w.bed.writer), TD_OK);
    store_chain_prune(w.bed.writer, FILLED + 1u, 100, &pruned);
    cr_assert_eq(store_chain_commit(w.bed.writer, &w.bed.error), TD_OK);
    cr_expect_str_eq(ask_about("eth_getBlockByHash", "#,false", hash.s), "null");
    cr_expect_str_eq(ask_about("eth_getBlockByHash", "#,false", consensus.s), "null");
    const struct text named = field(FILLED + 1u, "parentHash");
    cr_expect_str_eq(named.s, hash.s);
    expect_ethereums(FILLED + 1u, 0);
}

Test(rpc_hashes, a_header_that_is_forced_as_a_transaction_does_not_hide_its_block)
{
    const struct text hash = field(FILLED, "hash");
    const struct td_bytes header = unhex(ask_about("debug_getRawHeader", "#", hash.s) + 1);
    bed_entry(&w.bed, request(EXEC_INBOX_RAW, exec_u256_of(0), header));
    block(false);
    cr_expect_not_null(strstr(ask_about("eth_getBlockByHash", "#,false", hash.s), hash.s));
    struct td_hash key;
    uint64_t height;
    uint32_t place;
    for (size_t i = 0; i < TD_HASH_BYTES; i++)
        key.b[i] = (uint8_t)~unhex(hash.s).ptr[i];
    cr_expect_eq(store_chain_tx(w.bed.reader, &key, &height, &place), TD_E_NOTFOUND);
    cr_expect_eq(store_chain_block_height(w.bed.reader, &logging, &height), TD_E_NOTFOUND);
}

/* ---- plain transfers */

#define TRACERS 10u

/* Traces of three transfers, in a block of that version on a new chain. */
static void trace_transfers(char *out[TRACERS], uint32_t version)
{
    static const char *const OPTIONS[TRACERS] = {
        /* the last two are trace_'s */
        "",
        "\"tracer\":\"callTracer\",\"tracerConfig\":{\"withLog\":true}",
        "\"tracer\":\"prestateTracer\"",
        "\"tracer\":\"prestateTracer\",\"tracerConfig\":{\"diffMode\":true}",
        "\"tracer\":\"4byteTracer\"",
        "\"tracer\":\"erc7562Tracer\"",
        "\"tracer\":\"flatCallTracer\"",
        ("\"timeout\":\"30s\",\"tracer\":\"{fault(){},result(c,db){return [c.type,c.gas,c.gasUsed,"
         "c.gasPrice,c.value,db.getNonce(c.from),db.getBalance(c.from),db.getBalance(c.to),"
         "db.getBalance(c.coinbase)]}}\""),
    };
    drop();
    rpc_world_open(&w, NULL);
    w.rpc->backend.js_program = getenv("TD_JS_PROGRAM");
    block(true);
    block(version == 4);
    bed_create(&w.bed, 0, td_bytes_of(RPC_CONTRACT, RPC_CONTRACT_BYTES));
    bed_call(&w.bed, 0, &CONTRACT, td_bytes_of(NULL, 0)); /* its log is not the next one's */
    bed_transfer(&w.bed, 1, &(struct td_addr){{0xb0}}, 7);
    bed_transfer(&w.bed, 1, &(struct td_addr){{0xb0}}, 0);
    bed_transfer(&w.bed, 2, &w.bed.genesis->params.fee_vault, 9);
    block(false);
    const struct text hash = field(3, "hash");
    for (uint32_t i = 0; i < TRACERS; i++) {
        out[i] =
            strdup(OPTIONS[i] != NULL
                       ? rpc_call(&w, 0, "debug_traceBlockByNumber", "\"0x3\",{%s}", OPTIONS[i])
                       : rpc_call(&w, 0, "trace_replayBlockTransactions", "\"0x3\",[%s]",
                                  i % 2u == 0 ? "\"trace\",\"vmTrace\"" : "\"stateDiff\""));
        cr_expect(out[i][0] == '[' && strstr(out[i], "\"error\"") == NULL, "%.300s", out[i]);
        for (char *at; (at = strstr(out[i], hash.s)) != NULL;)
            memset(at, '#', strlen(hash.s));
    }
}

Test(rpc_hashes, tracers_show_a_plain_transfer_as_the_general_path_does)
{
    char *general[TRACERS], *plain[TRACERS];
    trace_transfers(general, 3);
    trace_transfers(plain, 4);
    for (uint32_t i = 0; i < TRACERS; i++) {
        cr_expect(strcmp(general[i], plain[i]) == 0, "%s\n%s", general[i], plain[i]);
        free(general[i]);
        free(plain[i]);
    }
}
