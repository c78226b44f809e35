/* An endpoint of the gateway in front of a made-up development node: each rule at its boundary, and
 * the prices of EIP-8037 and EIP-7976 against what Hardhat 3.18 charges under Amsterdam. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/secp.h"
#include "settlement/client/tx.h"
#include "testnet/gateway/gateway_endpoint.h"
#include "testnet/network/accounts.h"
#include "testnet/network/rpc.h"

#define HEAD 1000u
#define GWEI UINT64_C(1000000000)
#define HASH_OF_800 "0x0000000000000000000000000000000000000000000000000000000000000320"

static struct gateway_endpoint endpoint;
static struct testnet_faults faults;
static json_t *forwarded, *answer; /* the last request that reached the node; the last body */
static const char *node_says;      /* "result":… or "error":… of eth_sendRawTransaction */
static int status;

/* A block's hash is its number; every block has one log; a receipt is in block 999. */
static json_t *node(void *ctx, const json_t *request)
{
    const char *method = gateway_text(request, "method");
    const json_t *first = json_array_get(json_object_get(request, "params"), 0);
    const char *text = json_string_value(first);
    json_t *result;
    char body[200];
    (void)ctx;
    json_decref(forwarded);
    forwarded = json_deep_copy(request);
    if (strcmp(method, "eth_sendRawTransaction") == 0) {
        snprintf(body, sizeof body, "{%s}", node_says);
        return json_loads(body, 0, NULL);
    }
    if (strncmp(method, "eth_getBlockBy", 14) == 0 && text != NULL) {
        result = json_pack("{s:o,s:s}", "number",
                           gateway_quantity(text[0] == '0' ? strtoull(text, NULL, 16) : HEAD),
                           "baseFeePerGas", "0x7");
    } else if (strcmp(method, "eth_getLogs") == 0) {
        result = json_array();
        for (uint64_t n = strtoull(gateway_text(first, "fromBlock"), NULL, 16);
             n <= strtoull(gateway_text(first, "toBlock"), NULL, 16); n++)
            json_array_append_new(result, json_pack("{s:o}", "blockNumber", gateway_quantity(n)));
    } else if (strcmp(method, "eth_getTransactionReceipt") == 0) {
        result = json_pack("{s:o}", "blockNumber", gateway_quantity(HEAD - 1u));
    } else if (strcmp(method, "debug_traceCall") == 0) { /* one slot is new, one overwritten */
        result =
            json_loads("{\"pre\":{\"0xc\":{\"nonce\":1,\"storage\":{\"0x1\":\"0x05\"}}},\"post\":"
                       "{\"0xc\":{\"storage\":{\"0x1\":\"0x06\",\"0x2\":\"0x01\"}}}}",
                       0, NULL);
    } else {
        result = gateway_quantity(strcmp(method, "eth_estimateGas") == 0 ? 50000u : HEAD);
    }
    return json_pack("{s:O?,s:o}", "id", json_object_get(request, "id"), "result", result);
}

static void setup(void)
{
    endpoint = (struct gateway_endpoint){.forward = node, .head = HEAD};
    node_says = "\"result\":\"taken\"";
    gateway_rules_init(&endpoint.rules, testnet_profile(TESTNET_PROFILE_DEV), &faults,
                       GATEWAY_GETH);
}

static void teardown(void)
{
    json_decref(forwarded);
    json_decref(answer);
}

TestSuite(gateway, .init = setup, .fini = teardown);

static void fault(const char *text)
{
    struct testnet_fault f = {.kind = TESTNET_FAULT_L1};
    cr_assert(testnet_service_fault_parse(&f, text) && testnet_faults_add(&faults, &f), "%s", text);
    gateway_rules_init(&endpoint.rules, endpoint.rules.profile, &faults, GATEWAY_GETH);
}

static void post(const char *body, uint64_t now_ms)
{
    json_t *request = json_loads(body, 0, NULL);
    cr_assert_not_null(request, "%s", body);
    json_decref(answer);
    json_decref(forwarded);
    forwarded = NULL;
    status = gateway_endpoint_answer(&endpoint, &answer, request, now_ms);
    json_decref(request);
    cr_assert_not_null(answer, "%s", body);
}

/* The error's message; "" when there is a result. */
static const char *ask(const char *method, const char *params)
{
    char body[4096];
    snprintf(body, sizeof body, "{\"id\":7,\"method\":\"%s\",\"params\":%s}", method, params);
    post(body, 0);
    return json_is_string(answer) ? json_string_value(answer)
                                  : gateway_text(json_object_get(answer, "error"), "message");
}

static const json_t *result(void)
{
    return json_object_get(answer, "result");
}

static uint64_t block(const char *tag)
{
    char params[96];
    uint64_t number = UINT64_MAX;
    snprintf(params, sizeof params, "[\"%s\",false]", tag);
    ask("eth_getBlockByNumber", params);
    (void)testnet_quantity(&number, json_object_get(result(), "number"));
    return number;
}

static const char *logs(unsigned from, unsigned to)
{
    char params[96];
    snprintf(params, sizeof params, "[{\"fromBlock\":\"0x%x\",\"toBlock\":\"0x%x\"}]", from, to);
    return ask("eth_getLogs", params);
}

static const char *send(uint64_t gas_limit, uint64_t fee_cap, size_t data_bytes)
{
    static const uint8_t ZEROS[1000];
    uint8_t bytes[1600];
    char params[2u * sizeof bytes + 8u], hex[2u * sizeof bytes + 3u];
    struct td_secp *secp = td_secp_new();
    struct td_secp_key key;
    struct td_addr from;
    struct td_hash hash;
    struct td_writer w;
    testnet_dev_key(secp, &key, &from, 0);
    td_writer_init(&w, bytes, sizeof bytes);
    const struct l1_call call = {.gas_limit = gas_limit, .data = td_bytes_of(ZEROS, data_bytes)};
    cr_assert_eq(l1_tx_sign(&w, &hash, &(struct l1_signer){secp, &key, 1}, 0,
                            &(struct l1_fees){.cap = fee_cap}, &call),
                 TD_OK);
    td_secp_free(secp);
    cr_assert_eq(td_hex_encode(hex, sizeof hex, TD_HEX_PREFIXED, bytes, w.len), TD_OK);
    snprintf(params, sizeof params, "[\"%s\"]", hex);
    return ask("eth_sendRawTransaction", params);
}

Test(gateway, log_range_is_refused_in_each_endpoints_words)
{
    static const struct {
        const char *fault, *says;
        int status, code;
    } CASES[] = {
        {"as-alchemy",
         "a 10 block range. Based on your parameters, this block range should work: [0x64, 0x6d].",
         400, -32600},
        {"as-quicknode", "eth_getLogs is limited to a 10 range", 413, -32614},
        {"as-infura", "range 11 exceeds limit of 10", 200, -32602},
        {"as-reth", "query exceeds max block range 10", 200, -32602},
        {"as-besu", "Requested range exceeds maximum RPC range limit", 200, -32005},
        {"as-erigon", "narrow your filter: 10", 200, -32602},
    };
    fault("log-range 10");
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        fault(CASES[i].fault);
        cr_expect_str_empty(logs(100, 109));
        cr_expect_eq(json_array_size(result()), 10);
        cr_expect_not_null(strstr(logs(100, 110), CASES[i].says), "%s", logs(100, 110));
        cr_expect_eq(status, CASES[i].status);
        cr_expect_eq(json_integer_value(json_object_get(json_object_get(answer, "error"), "code")),
                     CASES[i].code);
        cr_expect_eq(json_integer_value(json_object_get(answer, "id")), 7);
    }
}

Test(gateway, too_many_logs_name_the_range_that_fits)
{
    fault("log-results 5");
    fault("as-reth");
    cr_expect_str_empty(logs(100, 104));
    cr_expect_str_eq(logs(100, 105), "query exceeds max results 5, retry with the range 100-104");
}

Test(gateway, every_refusal_has_words_in_every_client)
{
    struct gateway_figures most = {UINT64_MAX, UINT64_MAX, UINT64_MAX, UINT64_MAX,
                                   UINT64_MAX, {{0}},      ""};
    struct gateway_error e;
    memset(&most.fee, 0xff, sizeof most.fee);
    memset(most.detail, '9', sizeof most.detail - 1u);
    for (uint32_t client = 0; client < GATEWAY_CLIENTS; client++) {
        for (uint32_t refusal = 0; refusal < GATEWAY_REFUSALS; refusal++) {
            gateway_error_of(&e, (enum gateway_client)client, (enum gateway_refusal)refusal, &most);
            cr_expect(e.status >= 200 && e.message[0] != '\0' && strchr(e.message, '$') == NULL &&
                          strlen(e.message) + 1u < sizeof e.message,
                      "%u %u: %s", client, refusal, e.message);
        }
    }
}

Test(gateway, rate_limit_counts_members_of_a_batch_and_refills)
{
#define ONE "{\"id\":1,\"method\":\"eth_chainId\"}"
    fault("rate-limit 4");
    post("[" ONE "," ONE "," ONE "]", 5000);
    cr_expect(status == 200 && json_array_size(answer) == 3);
    post(ONE, 5000);
    cr_expect_eq(status, 200);
    post(ONE, 5249);
    cr_expect(status == 429 && forwarded == NULL);
    post(ONE, 5250);
    cr_expect_eq(status, 200);
    cr_expect_eq(endpoint.refused, 1);
}

Test(gateway, pruned_history_hides_blocks_logs_and_receipts)
{
    fault("pruned-history 201");
    cr_expect_eq(block("0x320"), 800);
    cr_expect_str_empty(logs(800, 801));
    fault("pruned-history 200");
    cr_expect_str_eq(ask("eth_getBlockByNumber", "[\"0x320\",false]"),
                     "pruned history unavailable");
    cr_expect_str_eq(ask("eth_getBlockByHash", "[\"" HASH_OF_800 "\",false]"),
                     "pruned history unavailable");
    cr_expect_str_eq(logs(800, 801), "pruned history unavailable");
    ask("eth_getTransactionReceipt", "[\"0x1\"]");
    cr_expect(json_is_object(result()));
    fault("pruned-history 1");
    ask("eth_getTransactionReceipt", "[\"0x1\"]");
    cr_expect(json_is_null(result()));
}

Test(gateway, pruned_state_is_refused_however_the_block_is_named)
{
    static const char *const ASKED[][2] = {
        {"eth_call", "[{},\"0x320\"]"},
        {"eth_call", "[{},{\"blockHash\":\"" HASH_OF_800 "\"}]"},
        {"eth_estimateGas", "[{},\"0x320\"]"},
        {"eth_getTransactionCount", "[\"0xa\",{\"blockNumber\":\"0x320\"}]"},
        {"eth_getStorageAt", "[\"0xa\",\"0x0\",\"0x320\"]"},
    };
    fault("as-reth");
    for (size_t i = 0; i < sizeof ASKED / sizeof ASKED[0]; i++) {
        fault("pruned-state 201");
        cr_expect_str_empty(ask(ASKED[i][0], ASKED[i][1]), "%s", ASKED[i][1]);
        fault("pruned-state 200");
        cr_expect_str_eq(ask(ASKED[i][0], ASKED[i][1]), "state at block #800 is pruned");
    }
    cr_expect_eq(block("0x320"), 800);
}

Test(gateway, only_block_zero_loses_its_base_fee)
{
    fault("no-base-fee");
    cr_expect(block("0x0") == 0 && json_object_get(result(), "baseFeePerGas") == NULL);
    cr_expect(block("0x1") == 1 && json_object_get(result(), "baseFeePerGas") != NULL);
}

Test(gateway, lagging_backend_knows_nothing_after_its_head)
{
    fault("lag 2");
    cr_expect(block("latest") == 998 && block("safe") == 994 && block("finalized") == 990);
    cr_expect(block("0x3e7") == UINT64_MAX && json_is_null(result()));
    ask("eth_blockNumber", "[]");
    cr_expect_str_eq(json_string_value(result()), "0x3e6");
    ask("eth_getTransactionReceipt", "[\"0x1\"]");
    cr_expect(json_is_null(result()));
    cr_expect_str_eq(ask("eth_call", "[{},\"0x3e7\"]"), "header not found");
    cr_expect_str_eq(logs(990, 999), "block range extends beyond current head block");
    cr_expect_str_empty(ask("eth_call", "[{}]"));
    cr_expect_str_eq(json_string_value(json_array_get(json_object_get(forwarded, "params"), 1)),
                     "0x3e6");
}

Test(gateway, load_balancer_answers_from_three_heads)
{
    uint32_t seen[5] = {0};
    fault("balanced 4");
    for (uint32_t i = 0; i < 90; i++) {
        const uint64_t lag = HEAD - block("latest");
        cr_assert_leq(lag, 4);
        seen[lag]++;
    }
    cr_expect(seen[0] > 15 && seen[2] > 15 && seen[4] > 15 && seen[1] + seen[3] == 0);
}

Test(gateway, busy_endpoint_may_have_sent_what_it_failed_to_confirm)
{
    uint32_t failed = 0, sent_anyway = 0;
    fault("busy 50");
    for (uint32_t i = 0; i < 200; i++) {
        const bool fails = ask("eth_sendRawTransaction", "[\"0x\"]")[0] != '\0';
        failed += fails;
        sent_anyway += fails && forwarded != NULL;
    }
    cr_expect(failed > 70 && failed < 130 && sent_anyway > 0 && sent_anyway < failed);
}

Test(gateway, stalled_finality_outlives_the_state_of_its_block)
{
    fault("pruned-state 128");
    fault("stall-finality");
    endpoint.stalled_head = HEAD;
    endpoint.head = HEAD + 119u;
    cr_expect_str_empty(ask("eth_getBalance", "[\"0xa\",\"finalized\"]"));
    endpoint.head++;
    cr_expect(block("finalized") == 992 && block("safe") == 996);
    cr_expect_not_null(
        strstr(ask("eth_getBalance", "[\"0xa\",\"finalized\"]"), "is not available"));
}

Test(gateway, mainnet_finalizes_by_epochs_and_has_no_block_zero)
{
    const struct testnet_profile *p = testnet_profile(TESTNET_PROFILE_MAINNET);
    gateway_rules_init(&endpoint.rules, p, &faults, GATEWAY_GETH);
    endpoint.head = p->first_block + 191u;
    cr_expect(block("finalized") == endpoint.head - 95u && block("safe") == endpoint.head - 63u);
    endpoint.head++;
    cr_expect_eq(block("finalized"), endpoint.head - 64u);
    cr_expect_str_eq(ask("eth_getBlockByNumber", "[\"0x0\",false]"), "pruned history unavailable");
    cr_expect(p->block_seconds == 12 && endpoint.rules.fee_cap &&
              endpoint.rules.state_blocks == 129 && endpoint.rules.log_range_blocks == 10 &&
              endpoint.rules.rate_per_second == 25);
}

Test(gateway, fault_of_one_node_spares_the_others)
{
    struct gateway_rules rules;
    fault("outage");
    faults.list[0].a = 2;
    gateway_rules_init(&rules, endpoint.rules.profile, &faults, 0);
    cr_expect(!rules.any && rules.client == GATEWAY_ALCHEMY);
    gateway_rules_init(&endpoint.rules, rules.profile, &faults, 1);
    ask("eth_chainId", "[]");
    cr_expect(status == 503 && forwarded == NULL);
}

Test(gateway, fee_cap_is_one_ether)
{
    fault("fee-cap");
    cr_expect_str_empty(send(10000000, 100 * GWEI, 0));
    cr_expect_str_eq(send(10000000, 100 * GWEI + 1u, 0),
                     "tx fee (1.00 ether) exceeds the configured cap (1.00 ether)");
    cr_expect_null(forwarded);
    cr_expect_str_eq(send(1u << 24, 2000 * GWEI, 0),
                     "tx fee (33.55 ether) exceeds the configured cap (1.00 ether)");
    fault("as-reth");
    cr_expect_str_eq(
        send(16600000, 100 * GWEI, 0),
        "tx fee (1660000000000000000 wei) exceeds the configured cap (1000000000000000000 wei)");
}

Test(gateway, lost_transaction_is_confirmed_and_not_passed_on)
{
    fault("drop-tx");
    cr_expect_str_empty(send(21000, GWEI, 0));
    cr_expect(forwarded == NULL && json_string_length(result()) == 66);
}

Test(gateway, pool_errors_are_translated_and_others_kept)
{
    fault("as-nethermind");
    node_says = "\"error\":{\"message\":\"transaction already imported\"}";
    cr_expect_str_eq(send(21000, GWEI, 0), "AlreadyKnown");
    node_says = "\"error\":{\"message\":\"Nonce too low. Expected nonce to be 1 but got 0.\"}";
    cr_expect_str_eq(send(21000, GWEI, 0), "OldNonce");
    node_says = "\"error\":{\"message\":\"invalid chain id\"}";
    cr_expect_str_eq(send(21000, GWEI, 0), "invalid chain id");
}

Test(gateway, prices_are_those_that_hardhat_charges)
{
    static const struct {
        uint64_t osaka, calldata;
        struct gateway_growth growth;
        uint64_t amsterdam;
    } CASES[] = {
        {21000, 0, {0}, 21000},
        {121000, 10000, {0}, 661000},
        {53006, 1, {.contracts = 1}, 213606},
        {75171, 4, {.contracts = 1, .slots = 1}, 316591},
        {253185, 5, {.contracts = 1, .code_bytes = 1000, .code_words = 32}, 1743977},
        {4971543, 5, {.contracts = 1, .code_bytes = 24575, .code_words = 768}, 37821501},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++)
        cr_expect_eq(gateway_repriced_gas(CASES[i].osaka, CASES[i].calldata, &CASES[i].growth),
                     CASES[i].amsterdam, "case %zu", i);
}

Test(gateway, repricing_raises_estimates_and_refuses_old_limits)
{
    fault("reprice");
    ask("eth_estimateGas", "[{\"to\":\"0xc\"}]");
    cr_expect_eq(strtoull(json_string_value(result()), NULL, 16), 130820);
    cr_expect_str_eq(send(84999, GWEI, 1000),
                     "insufficient gas for floor data gas cost: gas 84999, minimum needed 85000");
    cr_expect_str_eq(send(130819, GWEI, 0),
                     "intrinsic gas too low: gas 130819, minimum needed 130820");
    cr_expect_str_empty(send(130820, GWEI, 0));
    cr_expect_str_eq(json_string_value(result()), "taken");
}

Test(gateway, malformed_requests_are_the_nodes_to_refuse)
{
    static const char *const METHODS[] = {"eth_getBlockByNumber",
                                          "eth_getLogs",
                                          "eth_call",
                                          "eth_getStorageAt",
                                          "eth_estimateGas",
                                          "eth_feeHistory",
                                          "eth_sendRawTransaction",
                                          "eth_getTransactionReceipt"};
    static const char *const PARAMS[] = {
        "null",
        "{}",
        "[]",
        "[1,2,3]",
        "[[],{},{}]",
        "[\"\",\"0x\",\"x\"]",
        "[{\"fromBlock\":\"0x5\",\"toBlock\":\"0x1\",\"blockHash\":7}]",
        "[\"0x02c0\",\"0xfffffffffffffffff\"]"};
    fault("log-range 2");
    fault("fee-cap");
    for (size_t m = 0; m < sizeof METHODS / sizeof METHODS[0]; m++) {
        for (size_t p = 0; p < sizeof PARAMS / sizeof PARAMS[0]; p++) {
            ask(METHODS[m], PARAMS[p]);
            cr_expect(status == 200 && forwarded != NULL, "%s %s", METHODS[m], PARAMS[p]);
        }
    }
    post("[]", 0);
    cr_expect_str_eq(gateway_text(json_object_get(answer, "error"), "message"), "empty batch");
}

Test(gateway, faults_with_wrong_amounts_or_names_are_refused)
{
    static const char *const BAD[] = {"log-range", "log-range 0", "busy 101", "fee-cap 1",
                                      "as-",       "as-parity",   "as-geth 1"};
    for (size_t i = 0; i < sizeof BAD / sizeof BAD[0]; i++)
        cr_expect_not(
            testnet_service_fault_parse(&(struct testnet_fault){.kind = TESTNET_FAULT_L1}, BAD[i]),
            "%s", BAD[i]);
}
