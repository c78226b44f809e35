/* An address's last 25 transactions among ten million: bench_address_index
 *
 * The worst order: each is in a full block of its own, and these are spread over all segments. They
 * are executed.  The other blocks are empty in the database, and in the index have the keys of as
 * many transfers between new accounts.  Writes 500 MB to /tmp; the files are cached. */
#define _POSIX_C_SOURCE 200809L
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "node/rpc/index/index_keys.h"
#include "node/rpc/index/indexer.h"
#include "tests/bench/timing.h"
#include "tests/chain/chain_bed.h"
#include "tests/node/rpc_inline.h"

#define PAGE 25u
#define BLOCK_TXS 1428u /* 30 M gas */
#define STRIDE 281u     /* blocks: PAGE * STRIDE * BLOCK_TXS is ten million */

static struct bed bed;

static struct node_rpc_heads heads(void *self)
{
    (void)self;
    return (struct node_rpc_heads){.latest = bed.header.height};
}

static void add_block(struct node_index *index, struct node_rpc_worker *worker, uint32_t height)
{
    const bool real = height % STRIDE == 1u;
    struct node_executed e;
    enum node_index_source source;
    for (uint32_t i = 0; i < BLOCK_TXS; i++) {
        if (real) {
            struct exec_tx tx = {
                .nonce = bed.nonces[0]++, .gas_limit = 21000, .to = {{i == 0 ? 0xaa : 0xbb}}};
            (void)bed_send(&bed, 0, &tx);
        }
        for (uint32_t kind = 0; !real && kind < 3u; kind++)
            node_index_add(
                index, &(struct node_index_key){.kind = kind, .number = height * BLOCK_TXS + i}, i);
    }
    bed_block(&bed, real);
    TD_ASSERT(bed_execute(&bed, &e) == TD_OK && e.tx_count == (real ? BLOCK_TXS : 0));
    bed_commit(&bed, &e);
    node_executed_free(&e);
    TD_ASSERT(node_rpc_index_block(index, &source, worker, height) == TD_OK);
    TD_ASSERT(node_index_flush(index, false) == TD_OK);
}

static uint64_t find(void *index, uint64_t rounds)
{
    struct node_index_hit hits[PAGE];
    struct node_index_query q = {
        .key.addr = {{0xaa}}, .last = bed.header.height, .want = PAGE, .cap = PAGE, .hits = hits};
    const uint64_t began = bench_now_ns(BENCH_CPU);
    while (rounds-- > 0)
        TD_ASSERT(node_index_find(index, &q) == TD_OK && q.count == PAGE);
    return bench_now_ns(BENCH_CPU) - began;
}

static uint64_t search(void *client, uint64_t rounds)
{
    static const char CALL[] =
        "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"ots_searchTransactionsBefore\","
        "\"params\":[\"0xaa00000000000000000000000000000000000000\",0,25]}";
    const uint64_t began = bench_now_ns(BENCH_CPU);
    while (rounds-- > 0) {
        size_t len, receipts = 0;
        char *answer = rpc_inline_ask(client, td_bytes_of_text(CALL), 0, &len);
        for (size_t i = 0; i + 8u < len; i++)
            receipts += memcmp(answer + i, "\"status\"", 8) == 0;
        TD_ASSERT(receipts == PAGE);
        free(answer);
    }
    return bench_now_ns(BENCH_CPU) - began;
}

int main(void)
{
    static const char *const NAMES[] = {"ots"};
    static const struct td_log QUIET = {.level = TD_LOG_ERROR};
    char folder[64], why[160];
    struct node_rpc *rpc;
    struct node_rpc_worker worker;
    genesis_version = 2;
    bed_init(&bed, 0);
    const struct node_rpc_backend backend = {.genesis = bed.genesis,
                                             .chain = bed.chain,
                                             .database = bed.path,
                                             .clock = td_clock_system(),
                                             .heads = heads};
    const struct node_rpc_options options = {.backend = &backend,
                                             .base = event_base_new(),
                                             .namespaces = NAMES,
                                             .namespace_count = 1,
                                             .log = &QUIET};
    TD_ASSERT(node_rpc_new(&rpc, &options, why) == TD_OK &&
              node_rpc_worker_init(&worker, rpc) == TD_OK);
    (void)snprintf(folder, sizeof folder, "%s.addresses", bed.path);
    struct node_index *index = node_index_new(folder);
    TD_ASSERT(index != NULL && node_index_load(index) == TD_OK);
    for (uint32_t height = 1; height <= PAGE * STRIDE; height++)
        add_block(index, &worker, height);

    bench_head();
    bench_group("an address's last 25 transactions among 10 million");
    bench_time_row("their positions, with the buffer two thirds full", BENCH_US,
                   &(struct bench_work){find, index, 1}, 0);
    TD_ASSERT(node_index_flush(index, true) == TD_OK && node_indexer_start(rpc) == TD_OK);
    struct rpc_inline *client = rpc_inline_new(rpc);
    bench_time_row("ots_searchTransactionsBefore", BENCH_US,
                   &(struct bench_work){search, client, 1}, 20000);
    bench_note("%.0f MB of index", (double)node_index_range(index).bytes / 1e6);
    bench_foot();

    rpc_inline_free(client);
    node_rpc_worker_reset(&worker);
    node_rpc_free(rpc);
    event_base_free(options.base);
    node_index_drop_from(index, 0);
    node_index_free(index);
    (void)rmdir(folder);
    bed_free(&bed);
    return 0;
}
