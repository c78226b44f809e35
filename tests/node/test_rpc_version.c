/* JSON-RPC in protocol version 2.  Method: a chain that is raised to it in block 3, so that the
 * same question can be put to blocks of both versions; code comes by state overrides. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "chain/snapshot/prune.h"
#include "tests/node/rpc_fake.h"

#define AT "0x00000000000000000000000000000000c0de0000"
#define RICH "0x7e5f4552091a69125d5dfcb7b8c2659029395bdf" /* of key 1 */
/* Counts down from n, six hex digits: 26 gas a round. */
#define LOOP(n) "62" n "5b600190038060045700"

static struct rpc_world w;
static const struct td_addr TARGET = {{0x77, [19] = 1}};
static struct td_hash paid[2]; /* transfers with 21,000 gas in blocks 1 and 4 */

static struct td_hash pay(uint32_t from, uint64_t gas, struct td_bytes data)
{
    struct exec_tx tx = {.nonce = w.bed.nonces[from]++,
                         .gas_limit = gas,
                         .to = TARGET,
                         .value = exec_u256_of(1),
                         .data = data};
    return bed_send(&w.bed, from, &tx);
}

static void build(void)
{
    rpc_world_open(&w, NULL);
    paid[0] = pay(0, 21000, td_bytes_of(NULL, 0));
    rpc_world_block(&w);
    w.ends_batch = true;
    rpc_world_block(&w);
    w.ends_batch = false;
    w.bed.raise = true;
    rpc_world_block(&w);
    paid[1] = pay(0, 21000, td_bytes_of(NULL, 0));
    rpc_world_block(&w);
}

static void drop(void)
{
    rpc_world_close(&w);
    rpc_fake_forget();
}

TestSuite(rpc_version, .init = build, .fini = drop);

static void expect_part(const char *text, const char *part)
{
    cr_expect(strstr(text, part) != NULL, "no %s in %.600s", part, text);
}

static const char *run(const char *method, const char *code)
{
    return rpc_call(&w, 0, method,
                    "{\"from\":\"" RICH "\",\"to\":\"" AT "\"},\"latest\",{\"" AT
                    "\":{\"code\":\"0x%s\"}}",
                    code);
}

static uint64_t number_after(const char *text, const char *key)
{
    const char *at = strstr(text, key);
    cr_assert_not_null(at, "no %s in %.600s", key, text);
    return strtoull(at + strlen(key), NULL, 16);
}

Test(rpc_version, blocks_and_rules_name_their_version)
{
    expect_part(rpc_call(&w, 0, "eth_getBlockByNumber", "\"0x2\",false"),
                "\"protocolVersion\":\"0x1\"");
    expect_part(rpc_call(&w, 0, "eth_getBlockByNumber", "\"0x3\",false"),
                "\"protocolVersion\":\"0x2\"");
    const char *p = rpc_call(&w, 0, "tandem_getProtocol", "\"0x2\"");
    expect_part(p, "{\"blockNumber\":\"0x2\",\"protocolVersion\":\"0x1\",\"baseFeeNext\"");
    expect_part(p, "\"txGasMax\":\"0x1c9c380\",\"txNativeMax\":\"0x2932e0\"");
    p = rpc_call(&w, 0, "tandem_getProtocol", "%s", "");
    /* nativeLimit and 32 KiB */
    expect_part(p, "\"protocolVersion\":\"0x2\",\"nativeTarget\":\"0x6422c40\","
                   "\"dataTarget\":\"0x8000\",\"nativeExcess\":\"0x0\",\"dataExcess\":\"0x0\"");
    expect_part(p, "\"txGasMax\":\"0x1000000\",\"txNativeMax\":\"0x10000000\"");
    expect_part(rpc_call(&w, 0, "eth_getProof", "\"" RICH "\",[],\"latest\""),
                "\"protocolVersion\":\"0x2\",\"nativeTarget\"");
    w.ends_batch = true;
    rpc_world_block(&w);
    expect_part(rpc_call(&w, 0, "tandem_getBatch", "\"0x0\""), "\"version\":\"0x1\"");
    expect_part(rpc_call(&w, 0, "tandem_getBatch", "\"0x1\""), "\"version\":\"0x2\"");
}

Test(rpc_version, old_blocks_are_traced_and_estimated_by_their_own_version)
{
    static const char TRANSFER[] = "{\"from\":\"" RICH "\",\"to\":\"" AT "\",\"value\":\"0x1\"}";
    for (uint32_t i = 0; i < 2; i++) {
        const char *p = rpc_call(&w, 0, "debug_traceTransaction",
                                 "\"%s\",{\"tracer\":\"callTracer\"}", rpc_hex(paid[i].b, 32));
        expect_part(p, "\"gasUsed\":\"0x5208\"");
        cr_expect_eq(strstr(p, "\"error\"") != NULL, i == 0, "%s", p);
    }
    cr_expect_gt(number_after(rpc_call(&w, 0, "eth_estimateGas", "%s,\"0x2\"", TRANSFER), "\"0x"),
                 21000);
    cr_expect_str_eq(rpc_call(&w, 0, "eth_estimateGas", "%s", TRANSFER), "\"0x5208\"");
    cr_expect_str_eq(rpc_call(&w, 0, "eth_estimateGas", "%s,\"pending\"", TRANSFER), "\"0x5208\"");
}

Test(rpc_version, a_call_is_bounded_by_gas_and_an_estimate_names_the_cap)
{
    /* 400,000 rounds, and 1,000,000: more than a transaction may have. */
    cr_expect_eq(number_after(run("eth_estimateGas", LOOP("061a80")), "\"0x"),
                 21000u + 3u + 26u * 400000u);
    cr_expect_str_eq(run("eth_call", LOOP("0f4240")), "\"0x\"");
    expect_part(run("eth_estimateGas", LOOP("0f4240")),
                "gas required exceeds allowance (16777216): exceeds the cap of 16777216 gas");
    expect_part(run("eth_call", LOOP("1e8480")), "\"out of gas (");
    /* 3,000 hashes of 16 KiB: 9 M gas, 330 M units. */
    static const char HASHES[] = "610bb85b6140005f2050600190038060035700";
    cr_expect_str_eq(run("eth_call", HASHES), "\"0x\"");
    expect_part(run("eth_estimateGas", HASHES), "exceeds the cap of 268435456 native units");
}

Test(rpc_version, a_halt_keeps_its_reason)
{
    static const char *const CASES[][2] = {
        {"fe", "\"invalid opcode: INVALID\""},
        {"5f56", "\"invalid jump destination\""},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        expect_part(run("eth_call", CASES[i][0]), CASES[i][1]);
        expect_part(run("eth_estimateGas", CASES[i][0]), CASES[i][1]);
    }
}

static const char *hand_in(uint32_t from, uint64_t gas, size_t data_bytes)
{
    static const uint8_t zeros[TD_TX_BYTES_MAX_V2];
    static char body[2u * TD_TX_BYTES_MAX_V2 + 1024u];
    struct exec_tx tx = {.gas_limit = gas, .to = TARGET, .data = td_bytes_of(zeros, data_bytes)};
    (void)bed_send(&w.bed, from, &tx);
    const struct td_bytes raw = w.bed.entries[--w.bed.count];
    size_t len = (size_t)snprintf(
        body, sizeof body,
        "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"eth_sendRawTransaction\",\"params\":[\"0x");
    for (size_t i = 0; i < raw.len; i++)
        len += (size_t)snprintf(body + len, sizeof body - len, "%02x", raw.ptr[i]);
    snprintf(body + len, sizeof body - len, "\"]}");
    return rpc_ask(&w, body);
}

Test(rpc_version, a_transaction_over_a_cap_is_refused_with_its_name)
{
    expect_part(hand_in(1, EXEC_TX_GAS_MAX + 1u, 0), "gas limit too high (cap: 16777216)");
    expect_part(hand_in(1, 2000000, TD_TX_DATA_BYTES_MAX + 1u), "cap of 131072 bytes");
    expect_part(hand_in(1, 2000000, TD_TX_BYTES_MAX_V2), "limit 135168");
    expect_part(hand_in(1, EXEC_TX_GAS_MAX, 0), "\"result\":\"0x");
    expect_part(hand_in(2, 2000000, TD_TX_DATA_BYTES_MAX), "\"result\":\"0x");
}

static uint64_t gas_price_percent(uint64_t base_fee)
{
    return 100u * number_after(rpc_call(&w, 0, "eth_gasPrice", "%s", ""), "\"0x") / base_fee;
}

Test(rpc_version, the_gas_price_of_an_idle_chain_survives_two_rises)
{
    rpc_world_block(&w);
    cr_expect_eq(gas_price_percent(number_after(rpc_call(&w, 0, "eth_baseFee", "%s", ""), "\"0x")),
                 126);
}

/* 700 new accounts are 15 M gas, EIP-1559's target, and more than twice the target of bytes. */
Test(rpc_version, fees_are_those_of_the_new_rule)
{
    char want[96];
    for (uint32_t i = 0; i < 700; i++) {
        const struct td_addr to = {{0x55, (uint8_t)(i >> 8), (uint8_t)i}};
        (void)bed_transfer(&w.bed, 1, &to, 1);
    }
    rpc_world_block(&w);
    const char *p = rpc_call(&w, 0, "eth_getBlockByNumber", "\"latest\",false");
    const uint64_t fee = number_after(p, "\"baseFeePerGas\":\"0x");
    cr_assert_lt(number_after(p, "\"gasUsed\":\"0x"), 15000000, "by gas alone it would fall");
    const uint64_t next = number_after(rpc_call(&w, 0, "eth_getBlockByNumber", "\"pending\",false"),
                                       "\"baseFeePerGas\":\"0x");
    cr_expect_gt(next, fee);
    cr_expect_eq(gas_price_percent(next), 160, "four rises of an eighth");
    snprintf(want, sizeof want, "\"baseFeePerGas\":[\"0x%llx\",\"0x%llx\"]",
             (unsigned long long)fee, (unsigned long long)next);
    expect_part(rpc_call(&w, 0, "eth_feeHistory", "\"0x1\",\"latest\""), want);
    rpc_world_block(&w);
    cr_expect_eq(number_after(rpc_call(&w, 0, "eth_getBlockByNumber", "\"latest\",false"),
                              "\"baseFeePerGas\":\"0x"),
                 next);
    expect_part(rpc_call(&w, 0, "eth_feeHistory", "\"0x1\",\"0x5\""), want);
}

Test(rpc_version, the_configuration_names_the_time_of_the_upgrade)
{
    char part[64];
    snprintf(part, sizeof part, "{\"current\":{\"activationTime\":%llu,",
             (unsigned long long)w.bed.genesis->timestamp_ms / 1000u + 3u);
    cr_expect_not_null(strstr(rpc_call(&w, 0, "eth_config", " "), part));
    expect_part(rpc_call(&w, 0, "eth_config", " "),
                "\"P256VERIFY\":\"0x0000000000000000000000000000000000000100\"");
    w.heads.latest = 2;
    cr_expect_null(strstr(rpc_call(&w, 0, "eth_config", " "), "KZG"));
    cr_expect_not_null(strstr(rpc_call(&w, 0, "eth_config", " "), "\"activationTime\":0,"));
}

Test(rpc_version, the_configuration_outlasts_the_block_of_the_upgrade)
{
    struct node_pruning p = {.genesis = w.bed.genesis, .reader = w.bed.reader};
    char before[2048];
    rpc_world_block(&w);
    snprintf(before, sizeof before, "%s", rpc_call(&w, 0, "eth_config", " "));
    expect_part(before, "\"forkId\"");
    for (uint64_t from = 1; from < 5; from++) {
        const struct node_prune_range range = {.from = from, .end = from + 1u, .base = 5};
        struct node_prune_step step;
        cr_assert_eq(node_prune_plan(&step, &p, &range), TD_OK);
        cr_assert_eq(step.end, range.end);
        cr_assert_eq(store_chain_begin(w.bed.writer), TD_OK);
        node_prune_put(&step, w.bed.writer);
        cr_assert_eq(store_chain_commit(w.bed.writer, &w.bed.error), TD_OK);
        node_blob_drop(step.rows);
        cr_expect_str_eq(rpc_call(&w, 0, "eth_config", " "), before, "block %u", (unsigned)from);
    }
}
