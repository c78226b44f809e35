/* Otterscan's searches over a chain that restarts, is pruned and is replaced.  The formats of all
 * its methods are compared with anvil's in tests/e2e/with_otterscan.mjs. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "chain/state/callees.h"
#include "node/rpc/index/indexer.h"
#include "node/rpc/rpc_internal.h"
#include "tests/node/rpc_fake.h"

#define FOLDER "memory.addresses"
#define SENDER "\"0x7e5f4552091a69125d5dfcb7b8c2659029395bdf\""
#define CONTRACT "\"0xf2e246bb76df876cef8b38ae84130f4f55de395b\"" /* its first */
#define CALLEE "\"0x000000000000000000000000000000000000beef\""
#define HEIR "\"0x000000000000000000000000000000000000dead\""
#define BEGINS_AT(n)                                                                               \
    "4444,\"message\":\"pruned history unavailable: the address index begins at block " #n "\""

/* Init codes.  The first pays 0 to CALLEE and leaves a byte of code. */
static const uint8_t CALLS[] = {0x5f, 0x5f, 0x5f, 0x5f, 0x5f, 0x61,
                                0xbe, 0xef, 0x5a, 0xf1, 0x5f, 0xf3};
static const uint8_t DESTROYS[] = {0x61, 0xde, 0xad, 0xff};
static const struct td_addr CALLEE_ADDR = {{[18] = 0xbe, 0xef}};

static struct rpc_world w;
static struct td_hash creation;

static void stop(void)
{
    node_rpc_free(w.rpc);
    w.rpc = NULL;
}

static void start(void)
{
    static const char *const NAMES[] = {"ots"};
    static const struct td_log QUIET = {.level = TD_LOG_ERROR};
    const struct node_rpc_options o = {.backend = &w.backend,
                                       .base = w.base,
                                       .namespaces = NAMES,
                                       .namespace_count = 1,
                                       .log = &QUIET};
    char why[160];
    stop();
    w.backend.address_index = true;
    cr_assert(node_rpc_new(&w.rpc, &o, why) == TD_OK);
    w.port.rpc = w.rpc;
}

/* Earlier states are gone afterwards, as after a crash. */
static void reopen(bool keep_callees)
{
    stop();
    w.bed.keep_callees = keep_callees;
    cr_assert(bed_reopen(&w.bed, 4096) == TD_OK);
    w.backend.chain = w.bed.chain;
}

static void block(void)
{
    struct node_executed e;
    stop();
    bed_block(&w.bed, false);
    cr_assert(bed_execute(&w.bed, &e) == TD_OK);
    bed_commit(&w.bed, &e);
    w.heads.latest = e.height;
    node_executed_free(&e);
}

static void pay(uint32_t times)
{
    while (times-- > 0)
        (void)bed_transfer(&w.bed, 0, &CALLEE_ADDR, 1);
    block();
}

static void four_blocks(void)
{
    (void)bed_transfer_at(&w.bed, 1, &CALLEE_ADDR, 99); /* gets no receipt */
    (void)bed_create(&w.bed, 1, td_bytes_of(DESTROYS, sizeof DESTROYS));
    creation = bed_create(&w.bed, 0, td_bytes_of(CALLS, sizeof CALLS));
    block();
    pay(3);
    pay(0);
    pay(1);
}

static void build(void)
{
    genesis_version = 2;
    rpc_world_open(&w, NULL);
}

static void drop(void)
{
    rpc_world_close(&w);
    rpc_fake_forget();
}

TestSuite(rpc_ots, .init = build, .fini = drop);

static void expect(const char *method, const char *params, const char *part)
{
    const char *got = rpc_call(&w, 0, method, "%s", params);
    cr_expect(strstr(got, part) != NULL, "%s(%s): no %s in %.900s", method, params, part, got);
}

#define BEFORE "ots_searchTransactionsBefore"
#define AFTER "ots_searchTransactionsAfter"

/* `want`: "[" on the first page, BLOCK.INDEX of each transaction, and "]" on the last page. */
static void expect_page(const char *method, const char *params, const char *want)
{
    static const char BLOCK[] = "\"blockNumber\":\"0x", INDEX[] = "\"transactionIndex\":\"0x";
    const char *got = rpc_call(&w, 0, method, "%s", params), *end = strstr(got, "\"receipts\"");
    char page[128];
    cr_assert_not_null(end, "%s", got);
    int len = snprintf(page, 3, "%s ", strstr(got, "\"firstPage\":true") ? "[" : "");
    for (const char *at = got; (at = strstr(at + 1, BLOCK)) != NULL && at < end;)
        len +=
            snprintf(page + len, 5, "%c.%c ", at[strlen(BLOCK)], strstr(at, INDEX)[strlen(INDEX)]);
    (void)snprintf(page + len, 2, "%s", strstr(got, "\"lastPage\":true") ? "]" : "");
    cr_expect(strcmp(page, want) == 0, "%s(%s): %s, not %s", method, params, page, want);
}

static void expect_all(void)
{
    expect_page(BEFORE, CALLEE ",0,25", "[ 4.0 2.2 2.1 2.0 1.1 ]");
    expect_page(BEFORE, HEIR ",0,25", "[ 1.0 ]");
    expect_page(BEFORE, CONTRACT ",0,25", "[ 1.1 ]");
    expect("ots_getContractCreator", CONTRACT, "\"creator\":" SENDER);
    expect("ots_getContractCreator", CONTRACT, rpc_hex(creation.b, 32));
    expect("ots_getTransactionBySenderAndNonce", SENDER ",0", rpc_hex(creation.b, 32));
}

Test(rpc_ots, pages_keep_blocks_whole)
{
    four_blocks();
    start();
    expect_page(BEFORE, CALLEE ",0,1", "[ 4.0 ");
    expect_page(BEFORE, CALLEE ",4,1", " 2.2 2.1 2.0 ");
    expect_page(BEFORE, CALLEE ",\"0x2\",1", " 1.1 ]");
    expect_page(BEFORE, CALLEE ",1,1", " ]");
    expect_page(AFTER, CALLEE ",0,2", " 2.2 2.1 2.0 1.1 ]");
    expect_page(AFTER, CALLEE ",2,1", "[ 4.0 ");
    expect_page(AFTER, CALLEE ",9007199254740992,1", "[ ");
    expect_page("ots_getBlockTransactions", "2,0,2", " 2.1 2.2 ");
    expect_page("ots_getBlockTransactions", "2,1,2", " 2.0 ");
    expect_page("ots_getBlockTransactions", "2,2,2", " ");
    expect(BEFORE, CALLEE ",0,101", "argument 2: want an integer from 0 to 100");
    expect(BEFORE, CALLEE ",-1,1", "argument 1");
    expect(BEFORE, CALLEE ",1.5,1", "argument 1");
    expect(BEFORE, CALLEE ",1e99,1", "argument 1");
    expect(BEFORE, CALLEE ",null,1", "argument 1");
}

static uint64_t two_seconds_later(void *self)
{
    static _Atomic uint64_t now_ns;
    (void)self;
    return atomic_fetch_add(&now_ns, UINT64_C(2000000000));
}

Test(rpc_ots, a_search_has_a_deadline)
{
    four_blocks();
    start();
    w.rpc->backend.clock.mono_ns = two_seconds_later;
    expect_page(BEFORE, CALLEE ",0,1", "[ 4.0 ");
    expect(BEFORE, CALLEE ",0,25", "ask for a smaller page");
}

Test(rpc_ots, a_reverted_payment_is_found_but_is_no_operation)
{
    static const uint8_t PAYS_AND_REVERTS[] = {0x5f, 0x5f, 0x5f, 0x5f, 0x34, 0x61,
                                               0xbe, 0xef, 0x5a, 0xf1, 0x5f, 0xfd};
    struct exec_tx tx = {.gas_limit = 1000000,
                         .is_create = true,
                         .value = exec_u256_of(1),
                         .data = {PAYS_AND_REVERTS, sizeof PAYS_AND_REVERTS}};
    const struct td_hash hash = bed_send(&w.bed, 0, &tx);
    char params[72];
    (void)snprintf(params, sizeof params, "\"%s\"", rpc_hex(hash.b, 32));
    block();
    start();
    expect_page(BEFORE, CALLEE ",0,25", "[ 1.0 ]");
    expect("ots_traceTransaction", params, CALLEE ",\"value\":\"0x1\"");
    expect("ots_getInternalOperations", params, "[]");
    expect("ots_getTransactionError", params, "\"0x00\"");
}

Test(rpc_ots, callees_count_once_and_a_revert_takes_back_creations)
{
    struct node_callees c = {.items = NULL};
    const struct exec_tracer *t = node_callees_trace(&c, 0);
    const struct exec_message call = {.kind = EXEC_CALL, .depth = 1, .code_addr = {{9}}};
    for (uint8_t i = 0; i < 3u; i++) {
        const struct exec_message create = {
            .kind = EXEC_CREATE, .depth = 2, .sender = {{9}}, .to = {{i}}};
        t->enter(t->self, &call);
        t->enter(t->self, &create);
        t->leave(t->self, &create, &(struct exec_outcome){.status = EXEC_SUCCESS});
        t->leave(t->self, &call,
                 &(struct exec_outcome){.status = i == 1u ? EXEC_REVERT : EXEC_SUCCESS});
    }
    cr_assert(node_callees_finish(&c).len == 4u * sizeof *c.items);
    for (uint32_t i = 0; i < 4u; i++)
        cr_expect(td_addr_is_zero(&c.items[i].creator) == (i % 2u == 1u));
    free(c.items);
}

Test(rpc_ots, after_a_crash_the_database_is_enough)
{
    reopen(true);
    four_blocks();
    reopen(true);
    start();
    expect_all();
}

static void damage_callees(uint32_t height)
{
    sqlite3 *db;
    char sql[96];
    (void)snprintf(sql, sizeof sql, "UPDATE certs SET sum = ~sum WHERE kind = %d AND number = %u",
                   NODE_CERT_CALLEES, height);
    cr_assert(sqlite3_open(w.bed.path, &db) == SQLITE_OK);
    cr_assert(sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_OK && sqlite3_changes(db) == 1);
    sqlite3_close(db);
}

Test(rpc_ots, a_damaged_row_costs_no_other_block)
{
    reopen(true);
    four_blocks();
    damage_callees(2);
    reopen(true);
    for (uint32_t i = 0; i < 2u; i++) { /* from the buffer, then from a segment */
        start();
        expect_all();
        expect(BEFORE, HEIR ",0,25", "\"incompleteBlock\":\"0x2\"");
        cr_expect_null(strstr(rpc_call(&w, 0, BEFORE, CALLEE ",0,1"), "incomplete"));
        cr_expect_null(strstr(rpc_call(&w, 0, AFTER, CALLEE ",0,1"), "incomplete"));
    }
}

Test(rpc_ots, a_creator_lost_with_its_row_is_an_error)
{
    reopen(true);
    four_blocks();
    damage_callees(1);
    reopen(true);
    start();
    expect("ots_getContractCreator", CONTRACT, "lacks the calls of block 1");
}

Test(rpc_ots, switched_on_later_it_runs_blocks_again_once)
{
    four_blocks();
    start();
    expect_all();
    reopen(true);
    start();
    expect_all();
}

static void expect_from_three(void)
{
    expect_page(BEFORE, CALLEE ",0,25", "[ 4.0 ");
    expect_page(AFTER, CALLEE ",0,25", "[ 4.0 ");
    expect_page(AFTER, CALLEE ",2,25", "[ 4.0 ");
    expect(BEFORE, CALLEE ",0,25", "\"indexedFrom\":\"0x3\"");
    expect(BEFORE, CALLEE ",4,25", BEGINS_AT(3));
    expect(AFTER, CALLEE ",1,25", BEGINS_AT(3));
    expect(BEFORE, HEIR ",0,25", BEGINS_AT(3));
    expect("ots_getTransactionBySenderAndNonce", SENDER ",0", BEGINS_AT(3));
    expect("ots_getTransactionBySenderAndNonce", SENDER ",9", "null");
}

Test(rpc_ots, blocks_that_cannot_run_again_are_not_passed_over_in_silence)
{
    pay(1);
    pay(1);
    pay(0);
    reopen(true);
    pay(1);
    start();
    expect_from_three();
}

Test(rpc_ots, nor_are_pruned_ones)
{
    four_blocks();
    start();
    expect_all();
    stop();
    w.heads.earliest = 3;
    start();
    expect_from_three();
    expect("ots_getContractCreator", CONTRACT, BEGINS_AT(3));
}

/* As in a new era: the same first block, and others after it. */
Test(rpc_ots, dropped_blocks_leave_the_index)
{
    pay(1);
    start();
    expect_page(BEFORE, CALLEE ",0,25", "[ 1.0 ]");
    for (uint32_t i = 0; i < 2u; i++) {
        pay(1);
        start();
        expect(BEFORE, CALLEE ",0,25", "\"blockNumber\":\"0x2\"");
    }
    stop();
    bed_close(&w.bed);
    cr_assert(store_chain_remove(w.bed.path, &w.bed.error) == TD_OK);
    reopen(false);
    w.bed.nonces[0] = 0;
    pay(1);
    reopen(true); /* so that only its segment knows block 1 */
    pay(2);
    start();
    expect_page(BEFORE, CALLEE ",0,25", "[ 2.1 2.0 1.0 ]");
}

Test(rpc_ots, a_failure_is_named)
{
    struct node_indexer_status status;
    pay(1);
    cr_assert(fclose(fopen(FOLDER, "w")) == 0);
    start();
    expect(BEFORE, CALLEE ",0,25", "the address index is not current: cannot use its folder");
    cr_expect(node_indexer_status(w.rpc, &status) &&
              strstr(status.problem, "Not a directory") != NULL);
    node_indexer_stop(w.rpc);
    expect(BEFORE, CALLEE ",0,25", "storage.address_index");
    cr_assert(unlink(FOLDER) == 0);
}
