/* JSON-RPC over a chain whose first blocks have their rows in `txs` and `logs`, and whose later
 * ones are in the lookup index. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <sqlite3.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chain/blocks/convert.h"
#include "node/index/lookup.h"
#include "tests/node/rpc_fake.h"

#define BLOCKS 7u
#define MARKED 4u /* the first block after the conversion */
#define ALL_LOGS                                                                                   \
    "{\"fromBlock\":\"0x1\",\"address\":\"0xf2e246bb76df876cef8b38ae84130f4f55de395b\"}"
#define INDEXING "-32000,\"message\":\"transaction indexing is in progress: "

static const struct td_addr CONTRACT = {{0xf2, 0xe2, 0x46, 0xbb, 0x76, 0xdf, 0x87,
                                         0x6c, 0xef, 0x8b, 0x38, 0xae, 0x84, 0x13,
                                         0x0f, 0x4f, 0x55, 0xde, 0x39, 0x5b}};
static struct rpc_world w;
static struct td_hash sent[BLOCKS + 2u]; /* by height; the last is unknown */

static void stop(void)
{
    node_rpc_free(w.rpc);
    w.rpc = NULL;
}

static void start(void)
{
    static const char *const NAMES[] = {"eth", "tandem"};
    static const struct td_log QUIET = {.level = TD_LOG_ERROR};
    const struct node_rpc_options o = {.backend = &w.backend,
                                       .base = w.base,
                                       .namespaces = NAMES,
                                       .namespace_count = 2,
                                       .log = &QUIET};
    char why[160];
    cr_assert_eq(bed_reopen(&w.bed, 4096), TD_OK);
    w.backend.chain = w.bed.chain;
    cr_assert_eq(node_rpc_new(&w.rpc, &o, why), TD_OK, "%s", why);
    w.port.rpc = w.rpc;
}

static void convert(enum td_error (*to)(const struct node_conversion *))
{
    const struct node_conversion c = {
        .path = w.bed.path, .writer = w.bed.writer, .reader = w.bed.reader, .error = &w.bed.error};
    node_chain_close(w.bed.chain);
    w.bed.chain = NULL;
    cr_assert_eq(to(&c), TD_OK, "%s", w.bed.error.text);
}

/* Each block but the first has a log. */
static void begin(void)
{
    rpc_world_open(&w, NULL);
    for (uint32_t h = 1; h <= BLOCKS; h++) {
        if (h == MARKED) {
            stop();
            convert(node_convert_to_log);
            start();
        }
        sent[h] = h == 1 ? bed_create(&w.bed, 0, td_bytes_of(RPC_CONTRACT, RPC_CONTRACT_BYTES))
                         : bed_call(&w.bed, 0, &CONTRACT, td_bytes_of(NULL, 0));
        rpc_world_block(&w);
    }
}

static void end(void)
{
    rpc_fake_forget();
    rpc_world_close(&w);
}

TestSuite(rpc_lookup, .init = begin, .fini = end);

static const char *ask(const char *method, uint32_t height)
{
    return rpc_call(&w, 0, method, "\"%s\"", rpc_hex(sent[height].b, TD_HASH_BYTES));
}

static void expect_all(bool rows)
{
    uint32_t logs = 0, place;
    uint64_t height;
    for (uint32_t h = 1; h <= BLOCKS; h++) {
        cr_expect_not_null(strstr(ask("eth_getTransactionReceipt", h), "\"status\":\"0x1\""));
        cr_expect_eq(store_chain_tx(w.bed.reader, &sent[h], &height, &place),
                     rows || h < MARKED ? TD_OK : TD_E_NOTFOUND);
    }
    cr_expect_str_eq(ask("eth_getTransactionReceipt", BLOCKS + 1u), "null");
    for (const char *at = rpc_call(&w, 0, "eth_getLogs", ALL_LOGS);
         (at = strstr(at + 1, "logIndex")) != NULL;)
        logs++;
    cr_expect_eq(logs, BLOCKS - 1u);
}

Test(rpc_lookup, answers_are_the_same_across_the_mark_and_back_in_rows)
{
    expect_all(false);
    stop();
    start();
    expect_all(false);
    stop();
    cr_assert_eq(mkdir("memory" NODE_LOOKUP_SUFFIX, 0700), 0);
    convert(node_convert_to_rows);
    start();
    expect_all(true);
    cr_expect_neq(access("memory" NODE_LOOKUP_SUFFIX, F_OK), 0);
}

Test(rpc_lookup, a_miss_is_an_error_while_a_block_is_not_covered)
{
    static const char *const METHODS[] = {"eth_getTransactionReceipt", "eth_getTransactionByHash",
                                          "tandem_getWithdrawal"};
    sqlite3 *db;
    stop();
    cr_assert_eq(sqlite3_open("memory", &db), SQLITE_OK);
    cr_assert_eq(
        sqlite3_exec(db, "UPDATE receipts SET sum = ~sum WHERE height = 5", NULL, NULL, NULL),
        SQLITE_OK);
    sqlite3_close(db);
    start();
    for (size_t i = 0; i < sizeof METHODS / sizeof METHODS[0]; i++)
        cr_expect_not_null(strstr(ask(METHODS[i], 5), INDEXING), "%s", METHODS[i]);
    cr_expect_not_null(strstr(rpc_call(&w, 0, "eth_getLogs", ALL_LOGS), INDEXING));
    cr_expect_not_null(strstr(ask("eth_getTransactionReceipt", 1), "blockHash"));
    cr_expect_not_null(strstr(ask("eth_getTransactionReceipt", BLOCKS), "blockHash"));
}
