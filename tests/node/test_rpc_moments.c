/* Logs, filters, subscriptions and lookups at their bounds, and at the moments between a block's
 * execution, its commit and its announcement.  Expected answers are go-ethereum's. */
#include <criterion/criterion.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "executor/inbox.h"
#include "node/mempool/arrival.h"
#include "tests/node/rpc_fake.h"

#define ERROR(code, message) "{\"code\":" code ",\"message\":\"" message "\"}"
#define BEYOND ERROR("-32602", "block range extends beyond current head block")
#define REVERSED ERROR("-32602", "invalid block range params")
#define ID_BYTES 40u

static struct rpc_world w;

static void open_world(void)
{
    genesis_version = 2;
    rpc_world_open(&w, NULL);
}

static void close_world(void)
{
    rpc_world_close(&w);
    rpc_fake_forget();
}

TestSuite(rpc_moments, .init = open_world, .fini = close_world);

static void expect(const char *got, const char *answer)
{
    cr_expect(strcmp(got, answer) == 0, "%.500s, not %s", got, answer);
}

static void expect_part(const char *text, const char *part)
{
    cr_expect(strstr(text, part) != NULL, "no %s in %.2000s", part, text);
}

static size_t length_of(const char *array)
{
    json_t *v = json_loads(array, 0, NULL);
    cr_assert(json_is_array(v), "%.300s", array);
    const size_t length = json_array_size(v);
    json_decref(v);
    return length;
}

/* A block with one creation that logs `count` times. */
static struct td_hash logging_block(uint16_t count)
{
    /* PUSH2 count; again: LOG0(0, 0); subtract 1; jump while it is not 0 */
    const uint8_t code[] = {0x61,
                            (uint8_t)(count >> 8),
                            (uint8_t)count,
                            0x5b,
                            0x5f,
                            0x5f,
                            0xa0,
                            0x60,
                            0x01,
                            0x90,
                            0x03,
                            0x80,
                            0x60,
                            0x03,
                            0x57};
    struct exec_tx tx = {.nonce = w.bed.nonces[0]++,
                         .gas_limit = 16000000,
                         .is_create = true,
                         .data = td_bytes_of(code, sizeof code)};
    const struct td_hash hash = bed_send(&w.bed, 0, &tx);
    rpc_world_block(&w);
    return hash;
}

static void keep_id(char id[ID_BYTES], const char *answer)
{
    cr_assert_eq(strlen(answer), 36, "%s", answer);
    (void)snprintf(id, ID_BYTES, "%s", answer);
}

static size_t changes(const char *id)
{
    return length_of(rpc_call(&w, 0, "eth_getFilterChanges", "%s", id));
}

static const char *logs(const char *from, const char *to)
{
    return rpc_call(&w, 0, "eth_getLogs", "{\"fromBlock\":\"%s\",\"toBlock\":\"%s\"}", from, to);
}

/* A transfer in the bed's next block, and its bytes as a quoted string. */
static const char *next_transfer(struct td_hash *hash)
{
    static char text[1024];
    *hash = bed_transfer(&w.bed, 1, &(struct td_addr){{7}}, 1);
    const struct td_bytes raw = w.bed.entries[w.bed.count - 1u];
    (void)snprintf(text, sizeof text, "\"%s\"", rpc_hex(raw.ptr, raw.len));
    return text;
}

/* Of the two side by side, the first that is finished may have overtaken the other. */
Test(rpc_moments, a_senders_limit_is_loose_while_another_request_sends)
{
    struct node_mempool_stats stats;
    struct td_hash hash;
    w.bed.nonces[1] = 1;
    for (uint32_t i = 0; i < 16; i++)
        expect_part(rpc_call(&w, 0, "eth_sendRawTransaction", "%s", next_transfer(&hash)), "0x");
    expect_part(rpc_call(&w, 0, "eth_sendRawTransaction", "%s", next_transfer(&hash)),
                "account limit exceeded");
    struct node_http_request *both[2];
    for (uint32_t i = 0; i < 2; i++)
        both[i] = rpc_begin(&w, "eth_sendRawTransaction", "%s", next_transfer(&hash));
    for (uint32_t i = 0; i < 2; i++)
        (void)rpc_end(&w, both[i]);
    node_mempool_stats(w.pool, &stats);
    cr_expect_eq(stats.queued, 17);
}

/* ---- ranges */

Test(rpc_moments, ranges_of_logs)
{
    for (uint16_t i = 1; i <= 3; i++)
        logging_block(i);
    w.heads.safe = 2;
    w.heads.finalized = 1;
    cr_expect_eq(length_of(logs("0x3", "0x3")), 3);
    cr_expect_eq(length_of(logs("earliest", "safe")), 3);
    cr_expect_eq(length_of(logs("finalized", "latest")), 6);
    expect(logs("0x3", "0x4"), BEYOND);
    expect(logs("0x4", "0x4"), BEYOND);
    expect(logs("0x0", "0xffffffffffffffff"), BEYOND);
    expect(logs("0x4", "latest"), REVERSED);
    expect(logs("latest", "0x2"), REVERSED);
    expect(logs("safe", "finalized"), REVERSED);
    expect(logs("0x1", "earliest"), REVERSED);
}

Test(rpc_moments, filters_and_subscriptions_keep_to_their_range)
{
    char filter[ID_BYTES], until_safe[ID_BYTES];
    keep_id(filter,
            rpc_call(&w, 0, "eth_newFilter", "{\"fromBlock\":\"0x2\",\"toBlock\":\"0x3\"}"));
    keep_id(until_safe,
            rpc_call(&w, 0, "eth_newFilter", "{\"fromBlock\":\"0x0\",\"toBlock\":\"safe\"}"));
    rpc_call(&w, 5, "eth_subscribe", "\"logs\",{\"fromBlock\":\"0x2\",\"toBlock\":\"0x2\"}");
    rpc_call(&w, 6, "eth_subscribe", "\"logs\",{\"fromBlock\":\"0x4\"}");
    logging_block(1);
    cr_expect_eq(changes(filter), 0);
    expect(rpc_call(&w, 0, "eth_getFilterLogs", "%s", filter), BEYOND);
    logging_block(2);
    logging_block(4);
    logging_block(8);
    cr_expect_eq(changes(filter), 6);
    cr_expect_eq(changes(filter), 0);
    cr_expect_eq(changes(until_safe), 0);
    w.heads.safe = 2;
    cr_expect_eq(changes(until_safe), 3);
    cr_expect_eq(length_of(rpc_call(&w, 0, "eth_getFilterLogs", "%s", until_safe)), 3);
    rpc_world_await(&w, 10);
    for (uint32_t i = 0; i < 10; i++)
        cr_expect_eq(rpc_pushes[i].conn, i < 2 ? 5 : 6);
    expect(rpc_call(&w, 5, "eth_subscribe", "\"logs\",{\"fromBlock\":\"0x2\",\"toBlock\":\"0x1\"}"),
           REVERSED);
    expect(rpc_call(&w, 0, "eth_getFilterChanges", "\"0x0123\""),
           ERROR("-32000", "filter not found"));
    expect(rpc_call(&w, 0, "eth_uninstallFilter", "\"none\""), "false");
}

Test(rpc_moments, a_filter_loses_no_logs_at_the_limit_of_an_answer)
{
    char filter[ID_BYTES];
    keep_id(filter, rpc_call(&w, 0, "eth_newFilter", "{}"));
    for (uint32_t i = 0; i < 3; i++)
        logging_block(11000);
    expect_part(logs("0x1", "0x2"), "-32005");
    cr_expect_eq(changes(filter), 22000);
    cr_expect_eq(changes(filter), 11000);
    cr_expect_eq(changes(filter), 0);
}

Test(rpc_moments, a_query_of_one_block_may_exceed_the_count_of_logs)
{
    logging_block(20001);
    logging_block(1);
    cr_expect_eq(length_of(logs("0x1", "0x1")), 20001);
    expect_part(logs("0x1", "0x2"), "ask for fewer blocks");
}

Test(rpc_moments, a_filter_that_pruning_overtook_fails_once)
{
    char filters[2][ID_BYTES];
    keep_id(filters[0], rpc_call(&w, 0, "eth_newFilter", "{}"));
    keep_id(filters[1], rpc_call(&w, 0, "eth_newBlockFilter", "%s", ""));
    for (uint64_t head = 4; head <= 8; head += 4) {
        for (uint32_t i = 0; i < 4; i++)
            logging_block(1);
        w.heads.earliest = head - 2u;
        for (uint32_t i = 0; i < 2; i++)
            expect_part(rpc_call(&w, 0, "eth_getFilterChanges", "%s", filters[i]), "is pruned");
        w.heads.earliest++;
        for (uint32_t i = 0; i < 2; i++)
            cr_expect_eq(changes(filters[i]), 2);
    }
}

Test(rpc_moments, a_filters_earliest_moves_with_pruning)
{
    char filter[ID_BYTES];
    keep_id(filter, rpc_call(&w, 0, "eth_newFilter", "{\"fromBlock\":\"earliest\"}"));
    logging_block(1);
    logging_block(2);
    w.heads.earliest = 2;
    cr_expect_eq(length_of(rpc_call(&w, 0, "eth_getFilterLogs", "%s", filter)), 2);
}

/* Together far more than the 16 MiB of an answer. */
Test(rpc_moments, every_subscriber_gets_every_log_of_a_large_block)
{
    for (uint64_t conn = 1; conn <= 8; conn++)
        rpc_call(&w, conn, "eth_subscribe", "\"logs\",{}");
    rpc_call(&w, 9, "eth_subscribe", "\"newHeads\"");
    rpc_pushes_counted_only = true;
    logging_block(6000);
    rpc_world_block(&w);
    rpc_world_await(&w, 8u * 6000u + 2u);
    cr_expect_eq(rpc_push_count, 8u * 6000u + 2u);
    rpc_push_count = 0;
}

Test(rpc_moments, a_subscription_begins_after_the_head)
{
    rpc_call(&w, 5, "eth_subscribe", "\"newHeads\"");
    for (uint32_t i = 0; i < 8; i++)
        rpc_world_block(&w); /* not pushed yet: the loop has not turned */
    rpc_call(&w, 6, "eth_subscribe", "\"newHeads\"");
    rpc_world_block(&w);
    rpc_world_await(&w, 10);
    for (uint32_t i = 0; i < 10; i++)
        cr_expect_eq(rpc_pushes[i].conn, i < 9 ? 5 : 6);
    expect_part(rpc_pushes[9].text, "\"number\":\"0x9\"");
}

Test(rpc_moments, whole_pending_transactions_and_receipts)
{
    char filter[ID_BYTES];
    struct td_hash hash;
    const char *raw = next_transfer(&hash);
    bed_transfer(&w.bed, 2, &(struct td_addr){{8}}, 1);
    keep_id(filter, rpc_call(&w, 0, "eth_newPendingTransactionFilter", "true"));
    rpc_call(&w, 5, "eth_subscribe", "\"newPendingTransactions\",true");
    rpc_call(&w, 6, "eth_subscribe", "\"transactionReceipts\",{\"transactionHashes\":[\"%s\"]}",
             rpc_hex(hash.b, 32));
    rpc_call(&w, 0, "eth_sendRawTransaction", "%s", raw);
    rpc_world_block(&w);
    rpc_world_await(&w, 2);
    expect_part(rpc_pushes[0].text, "\"result\":{\"blockHash\":null");
    expect_part(rpc_pushes[1].text,
                rpc_call(&w, 0, "eth_getTransactionReceipt", "\"%s\"", rpc_hex(hash.b, 32)));
    cr_expect(strstr(rpc_pushes[1].text, "\"to\":\"0x08") == NULL);
    expect_part(rpc_call(&w, 0, "eth_getFilterChanges", "%s", filter),
                "\"to\":\"0x07"); /* though it has left the pool */
    cr_expect_eq(changes(filter), 0);
}

/* ---- waiting */

/* More calls than there are workers: once they have their answers, earlier ones are past theirs. */
static void let_workers_run(void)
{
    for (uint32_t i = 0; i < 16; i++)
        expect(rpc_call(&w, 0, "net_listening", " "), "true");
}

static void execute_without_commit(struct node_executed *e)
{
    bed_block(&w.bed, false);
    cr_assert_eq(bed_execute(&w.bed, e), TD_OK);
    node_mempool_settle(w.pool, &w.bed.hash, e->hashes, e->hash_count, e->changed, e->changed_count,
                        0);
}

static void commit(struct node_executed *e)
{
    bed_commit(&w.bed, e);
    w.heads.latest = e->height;
    node_executed_free(e);
    node_rpc_block(w.rpc, w.heads.latest);
}

Test(rpc_moments, a_transaction_is_never_unknown_between_pool_and_disk)
{
    struct td_hash hash;
    struct node_executed e;
    const char *raw = next_transfer(&hash);
    rpc_call(&w, 0, "eth_sendRawTransaction", "%s", raw);
    expect(rpc_call(&w, 0, "debug_getRawTransaction", "\"%s\"", rpc_hex(hash.b, 32)), raw);
    execute_without_commit(&e);
    struct node_http_request *q =
        rpc_begin(&w, "eth_getTransactionByHash", "\"%s\"", rpc_hex(hash.b, 32));
    let_workers_run();
    commit(&e);
    expect_part(rpc_end(&w, q), "\"blockNumber\":\"0x1\"");
    expect(rpc_call(&w, 0, "debug_getRawTransaction", "\"%s\"", rpc_hex(hash.b, 32)), raw);
}

Test(rpc_moments, synchronous_sends_hold_no_worker_and_end_with_their_block)
{
    struct node_http_request *q[5];
    struct td_hash hash[5];
    struct node_mempool_stats pool = {.txs = 0};
    struct node_executed e;
    for (uint32_t i = 0; i < 5; i++)
        q[i] = rpc_begin(&w, "eth_sendRawTransactionSync", "%s", next_transfer(&hash[i]));
    for (; pool.txs < 5; node_mempool_stats(w.pool, &pool))
        let_workers_run();
    execute_without_commit(&e);
    node_rpc_block(w.rpc, 0);
    let_workers_run();
    commit(&e);
    for (uint32_t i = 0; i < 5; i++) {
        const char *answer = rpc_end(&w, q[i]);
        expect_part(answer, "\"status\":\"0x1\"");
        expect_part(answer, rpc_hex(hash[i].b, 32));
    }
}

Test(rpc_moments, a_synchronous_send_times_out_with_the_hash)
{
    struct td_hash hash;
    const char *raw = next_transfer(&hash);
    const char *answer = rpc_call(&w, 0, "eth_sendRawTransactionSync", "%s,5", raw);
    expect_part(answer, "{\"code\":4,");
    expect_part(answer, rpc_hex(hash.b, 32));
    expect(rpc_call(&w, 0, "eth_sendRawTransactionSync", "%s,\"0x5\"", raw),
           ERROR("-32000", "already known"));
    expect_part(rpc_call(&w, 0, "eth_sendRawTransactionSync", "%s,true", raw), "-32602");
}

Test(rpc_moments, a_synchronous_send_says_when_the_node_takes_nothing)
{
    struct td_hash hash;
    const char *raw = next_transfer(&hash);
    node_mempool_pause(w.pool, true);
    expect_part(rpc_call(&w, 0, "eth_sendRawTransactionSync", "%s", raw), "{\"code\":5,");
    expect_part(rpc_call(&w, 0, "eth_sendRawTransaction", "%s", raw), "{\"code\":-32000,");
}

/* ---- arrival order */

static void open_by_arrival(void)
{
    rpc_world_by_arrival = true;
    open_world();
}

TestSuite(rpc_arrival, .init = open_by_arrival, .fini = close_world);

Test(rpc_arrival, a_transaction_has_its_stamp_before_a_worker_sees_it)
{
    struct td_hash hash;
    struct node_mempool_tx tx;
    struct node_http_request *q =
        rpc_begin(&w, "eth_sendRawTransaction", "%s", next_transfer(&hash));
    cr_expect(node_mempool_expects(w.pool, w.clock.mono_ns));
    const uint64_t later = node_mempool_reserve(w.pool, 1, w.clock.mono_ns);
    node_mempool_admitted(w.pool, later);
    (void)rpc_end(&w, q);
    cr_assert(node_mempool_find(w.pool, &hash, &tx));
    cr_expect_lt(tx.arrival, later);
    expect_part(rpc_call(&w, 0, "eth_sendRawTransaction", "\"0x01\""), "-32000");
    cr_expect(!node_mempool_expects(w.pool, w.clock.mono_ns), "a refused one holds nobody back");
}

Test(rpc_arrival, a_request_that_only_mentions_the_method_holds_nobody_back_while_it_runs)
{
    struct node_http_request *q = rpc_begin(&w, "eth_call", "{\"eth_sendRawTransaction\":0}");
    while (node_mempool_expects(w.pool, w.clock.mono_ns))
        cr_assert_eq(event_base_loop(w.base, EVLOOP_ONCE), 0);
    cr_expect(!rpc_is_answered(q));
    expect_part(rpc_end(&w, q), "\"result\":\"0x\"");
}

Test(rpc_arrival, a_transaction_among_other_calls_is_stamped_when_it_is_admitted)
{
    struct td_hash hash;
    struct node_mempool_tx tx;
    char body[1000];
    (void)snprintf(body, sizeof body,
                   "[{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"eth_sendRawTransaction\","
                   "\"params\":[%s]},"
                   "{\"jsonrpc\":\"2.0\",\"id\":2,\"method\":\"eth_call\",\"params\":[{}]}]",
                   next_transfer(&hash));
    struct node_http_request *q = rpc_begin_text(&w, body);
    const uint64_t later = node_mempool_reserve(w.pool, 1, w.clock.mono_ns);
    node_mempool_admitted(w.pool, later);
    expect_part(rpc_end(&w, q), "\"id\":2,\"result\":\"0x\"");
    cr_assert(node_mempool_find(w.pool, &hash, &tx));
    cr_expect_gt(tx.arrival, later);
}

Test(rpc_arrival, no_tip_is_suggested)
{
    expect(rpc_call(&w, 0, "eth_maxPriorityFeePerGas", " "), "\"0x0\"");
    expect_part(rpc_call(&w, 0, "tandem_status", " "),
                "\"singleKeyQuorum\":false,\"ordering\":\"arrival\"");
}

/* ---- forms */

Test(rpc_moments, a_deposit_has_a_source_hash_and_the_chains_id)
{
    const uint8_t entry[EXEC_INBOX_HEADER_BYTES] = {
        EXEC_TX_DEPOSIT, [10] = 0xaa, [30] = 0xbb, [81] = 9, [87] = 1};
    struct node_executed e;
    struct exec_inbox_op op;
    struct td_hash hash;
    char part[96];
    cr_assert_eq(exec_inbox_decode(&op, td_bytes_of(entry, sizeof entry)), TD_OK);
    exec_inbox_hash(&hash, &op, w.bed.genesis->chain_id);
    bed_entry(&w.bed, td_bytes_of(entry, sizeof entry));
    bed_block(&w.bed, false);
    w.bed.header.origin.deposit_count = 1;
    bft_header_hash(&w.bed.hash, &w.bed.header);
    cr_assert_eq(bed_execute(&w.bed, &e), TD_OK);
    commit(&e);
    const char *tx = rpc_call(&w, 0, "eth_getTransactionByBlockNumberAndIndex", "\"0x1\",\"0x0\"");
    (void)snprintf(part, sizeof part, "\"sourceHash\":\"%s\"", rpc_hex(hash.b, 32));
    expect_part(tx, part);
    (void)snprintf(part, sizeof part, "\"chainId\":\"0x%llx\"",
                   (unsigned long long)w.bed.genesis->chain_id);
    expect_part(tx, part);
    cr_expect_null(strstr(tx, "isSystemTx"), "anvil cannot fork at a deposit that has it");
    const char *raw = rpc_call(&w, 0, "debug_getRawTransaction", "\"%s\"", rpc_hex(hash.b, 32));
    (void)snprintf(part, sizeof part, "\"0x7ef853a0%s94aa", rpc_hex(hash.b, 32) + 2);
    expect_part(raw, part);
    expect_part(raw, "0909830100008080\""); /* mint, value, gas, isSystemTx, data */
}

Test(rpc_moments, a_failed_creation_has_its_address)
{
    const struct td_hash hash = bed_create(&w.bed, 0, td_bytes_of("\xfe", 1));
    rpc_world_block(&w);
    const char *receipt =
        rpc_call(&w, 0, "eth_getTransactionReceipt", "\"%s\"", rpc_hex(hash.b, 32));
    expect_part(receipt, "\"status\":\"0x0\"");
    expect_part(receipt, "\"contractAddress\":\"0xf2e246bb76df876cef8b38ae84130f4f55de395b\"");
}

Test(rpc_moments, lookups_of_what_is_not_there)
{
    static const char NONE[] =
        "\"0x0100000000000000000000000000000000000000000000000000000000000000\"";
    static const struct {
        const char *method, *params, *answer;
    } CASES[] = {
        {"eth_getHeaderByNumber", "\"0x2\"", "null"},
        {"eth_getHeaderByHash", NONE, "null"},
        {"eth_getBlockReceipts", "\"0x2\"", "null"},
        {"eth_getBlockReceipts", "\"pending\"", "[]"},
        {"eth_getTransactionByBlockNumberAndIndex", "\"0x1\",\"0x1\"", "null"},
        {"eth_getRawTransactionByBlockNumberAndIndex", "\"0x1\",\"0x1\"", "\"0x\""},
        {"debug_getRawTransaction", NONE, "\"0x\""},
        {"debug_getRawHeader", "\"0x2\"", "\"0x\""},
        {"debug_getRawBlock", NONE,
         ERROR(
             "-32000",
             "block #[1 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0] not found")},
        {"debug_getRawReceipts", "\"0x0\"", "[]"},
        {"debug_getRawReceipts", "\"0x2\"", "null"},
        {"eth_getStorageValues", "{}", ERROR("-32602", "invalid argument 0: empty request")},
    };
    logging_block(1);
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++)
        expect(rpc_call(&w, 0, CASES[i].method, "%s", CASES[i].params), CASES[i].answer);
}
