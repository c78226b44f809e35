/* JSON-RPC about off-chain storage.  Block 1 creates a counter, 2 opens and counts, 3 counts. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "node/rpc/rpc_internal.h"
#include "tests/chain/off_chain.h"
#include "tests/node/rpc_fake.h"

#define ETHER "0x0000000000000000000000000000000000000000"
#define ONE "0x0000000000000000000000000000000000000001"
#define CALLER "0x00000000000000000000000000000000c0de0000"
#define EXPECT_IN(part, ...) expect_part(rpc_call(&w, 0, __VA_ARGS__), part)

static struct rpc_world w;
static char counter[43];
static struct td_hash counted;

static void build(void)
{
    const struct td_addr to = off_counter();
    (void)snprintf(counter, sizeof counter, "%s", rpc_hex(to.b, sizeof to.b));
    genesis_version = 2;
    rpc_world_open(&w, NULL);
    w.bed.keep_history = true;
    cr_assert_eq(bed_reopen(&w.bed, 4096), TD_OK, "%s", w.bed.error.text);
    w.rpc->backend.chain = w.backend.chain = w.bed.chain;
    w.bed.raise = true;
    (void)bed_call(&w.bed, 0, &EXEC_OFF_FACTORY_ADDRESS, off_counter_creation());
    rpc_world_block(&w);
    bed_entry(&w.bed, OFF_CHAIN_OPENING);
    for (uint32_t i = 0; i < 2; i++) {
        counted = bed_call(&w.bed, 0, &to, td_bytes_of(NULL, 0));
        rpc_world_block(&w);
    }
}

static void drop(void)
{
    rpc_world_close(&w);
    rpc_fake_forget();
}

TestSuite(rpc_volition, .init = build, .fini = drop);

static void expect_part(const char *text, const char *part)
{
    cr_expect(strstr(text, part) != NULL, "no %s in %.600s", part, text);
}

Test(rpc_volition, slots_are_read_proven_and_traced_in_their_tree)
{
    char value[48];
    EXPECT_IN("committee", "tandem_getDataMode", "\"%s\"", counter);
    EXPECT_IN("rollup", "tandem_getDataMode", "\"%s\",\"0x0\"", counter);
    EXPECT_IN("\"volition\":{\"open\":true,\"hasData\":true", "tandem_status", "%s", "");
    for (unsigned block = 1; block <= 3; block++) {
        (void)snprintf(value, sizeof value, "\"value\":\"0x%u\",\"tree\":\"committee\"",
                       block - 1u);
        EXPECT_IN(value, "eth_getProof", "\"%s\",[\"0x0\"],\"0x%u\"", counter, block);
    }
    EXPECT_IN("\"offChain\":true", "eth_getProof", "\"%s\",[]", counter);
    EXPECT_IN("\"offChain\":false", "eth_getProof", "\"%s\",[],\"0x0\"", counter);
    EXPECT_IN("\"failed\":false", "debug_traceTransaction", "\"%s\"",
              rpc_hex(counted.b, sizeof counted.b));
}

Test(rpc_volition, a_call_says_that_it_met_closed_storage)
{
    EXPECT_IN("\"0x\"", "eth_call", "{\"to\":\"%s\"},\"0x2\"", counter);
    for (uint32_t i = 0; i < 4; i++) /* CALLER calls the counter, and reverts */
        EXPECT_IN("off-chain storage is closed", i < 2 ? "eth_call" : "eth_estimateGas",
                  "{\"to\":\"%s\"},\"0x1\",{\"" CALLER
                  "\":{\"code\":\"0x5f5f5f5f5f73%s5af15f5ffd\"}}",
                  i % 2u ? CALLER : counter, counter + 2);
}

static void block_after_a_request(void)
{
    struct node_executed x;
    bed_block(&w.bed, false);
    w.bed.header.origin.deposit_count = 1;
    bft_header_hash(&w.bed.hash, &w.bed.header);
    cr_assert_eq(bed_execute(&w.bed, &x), TD_OK);
    bed_commit(&w.bed, &x);
    node_rpc_block(w.rpc, w.heads.latest = x.height);
    node_executed_free(&x);
}

Test(rpc_volition, only_the_receipt_shows_the_rebate)
{
    const struct exec_chain *params = &w.bed.genesis->params;
    const struct exec_u256 price =
        exec_u256_of(UINT64_C(0x80000000) * params->prices.gas_per_pubdata_byte / 2u);
    const struct td_addr to = off_counter();
    uint8_t data[32];
    exec_u256_to_be(data, &price);
    const struct exec_inbox_op floor = {.kind = EXEC_INBOX_FEE_FLOOR,
                                        .sender = params->contract,
                                        .data = td_bytes_of(data, sizeof data)};
    cr_assert_eq(node_ledger_add_inbox(&w.bed.wallet, &floor), TD_OK);
    bed_entry(&w.bed, w.bed.wallet.payload[0]);
    block_after_a_request();
    counted = bed_call(&w.bed, 0, &to, td_bytes_of(NULL, 0)); /* with a tip of 1 wei */
    block_after_a_request();
    EXPECT_IN("\"effectiveGasPrice\":\"0x10000001\"", "eth_getTransactionReceipt", "\"%s\"",
              rpc_hex(counted.b, sizeof counted.b));
    EXPECT_IN("\"baseFeePerGas\":[\"0x80000000\"", "eth_feeHistory", "\"0x1\",\"latest\",[]");
    EXPECT_IN("\"reward\":[[\"0x1\"]]", "eth_feeHistory", "\"0x1\",\"latest\",[50]");
}

/* Wallets hold money at these addresses. */
Test(rpc_volition, twins_keep_their_addresses)
{
    EXPECT_IN("0xdae3039f386ff158ddad2fe89584563662f3c6f7", "tandem_getTwin", "\"" ETHER "\"");
    EXPECT_IN("0x9b6bf80839ffc40b007d8bc7a43d3479fefb9c74", "tandem_getTwin", "\"" ONE "\"");
    EXPECT_IN("-32602", "tandem_getTwin", "\"USDC\"");
}
