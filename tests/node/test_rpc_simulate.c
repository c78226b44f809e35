/* eth_simulateV1 and prestateTracer on small contracts that the overrides bring along. */
#include <criterion/criterion.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/node/rpc_fake.h"

#define RICH "0x7e5f4552091a69125d5dfcb7b8c2659029395bdf"
#define A "0xaa00000000000000000000000000000000000000"
#define B "0xbb00000000000000000000000000000000000000"
#define IDENTITY "0x0000000000000000000000000000000000000004"
#define SHA256 "0x0000000000000000000000000000000000000002"
#define WORD(two_digits)                                                                           \
    "0x00000000000000000000000000000000000000000000000000000000000000" two_digits
/* Adds 1 to slot 0 and returns it. */
#define COUNTER "0x5f54600101805f555f5260205ff3"
/* Returns what the one instruction pushes. */
#define RETURNS(code) "0x" code "5f5260205ff3"

static struct rpc_world w;
static json_t *answer;

static void open_world(void)
{
    genesis_version = 2;
    rpc_world_open(&w, NULL);
    rpc_world_block(&w);
}

static void close_world(void)
{
    json_decref(answer);
    rpc_world_close(&w);
    rpc_fake_forget();
}

TestSuite(rpc_simulate, .init = open_world, .fini = close_world);

/* `params` has ' for ". */
static void ask(const char *method, const char *params)
{
    static char text[8192];
    (void)snprintf(text, sizeof text, "%s", params);
    for (char *at = text; (at = strchr(at, '\'')) != NULL;)
        *at = '"';
    json_decref(answer);
    const char *got = rpc_call(&w, 0, method, "%s", text);
    answer = json_loads(got, JSON_REJECT_DUPLICATES, NULL);
    cr_assert_not_null(answer, "%s", got);
}

/* The part of the answer at "0/calls/1/status"; NULL: there is none. */
static const json_t *part(const char *path)
{
    const json_t *v = answer;
    while (*path != '\0') {
        const size_t len = strcspn(path, "/");
        v = json_is_array(v) ? json_array_get(v, strtoul(path, NULL, 10))
                             : json_object_getn(v, path, len);
        path += len + (path[len] == '/');
    }
    return v;
}

/* A string's content, or the JSON of anything else with ' for " and sorted keys. */
static void expect(const char *path, const char *want)
{
    const json_t *v = part(path);
    char *text =
        json_dumps(v == NULL ? answer : v, JSON_COMPACT | JSON_ENCODE_ANY | JSON_SORT_KEYS);
    for (char *at = text; (at = strchr(at, '"')) != NULL;)
        *at = '\'';
    cr_expect(v != NULL && strcmp(json_is_string(v) ? json_string_value(v) : text, want) == 0,
              "%s: %.900s, not %s", path, text, want);
    free(text);
}

Test(rpc_simulate, state_lives_through_calls_and_blocks_and_not_beyond)
{
    ask("eth_simulateV1",
        "{'returnFullTransactions':true,'blockStateCalls':["
        "{'stateOverrides':{'" A "':{'code':'" COUNTER "'}},'calls':[{'to':'" A "'},{'to':'" A
        "'}]},"
        "{'blockOverrides':{'number':'0x4'},'calls':[{'to':'" A "'}]},"
        "{'stateOverrides':{'" A "':{'stateDiff':{'0x1':'0x9'}}},'calls':[{'to':'" A "'}]},"
        "{'stateOverrides':{'" A "':{'state':{'0x1':'0x9'}}},'calls':[{'to':'" A "'}]}]}");
    expect("0/calls/1/returnData", WORD("02"));
    expect("0/parentHash", rpc_hex(w.bed.hash.b, 32));
    expect("1/number", "0x3");
    expect("1/calls", "[]");
    expect("2/parentHash", json_string_value(part("1/hash")));
    expect("2/calls/0/returnData", WORD("03"));
    expect("2/transactions/0/nonce", "0x2");
    expect("2/transactions/0/blockHash", json_string_value(part("2/hash")));
    expect("3/calls/0/returnData", WORD("04"));
    expect("4/calls/0/returnData", WORD("01"));
    cr_expect_str_eq(rpc_call(&w, 0, "eth_getCode", "\"" A "\""), "\"0x\"");
}

Test(rpc_simulate, contracts_see_the_simulated_blocks)
{
    ask("eth_simulateV1",
        "{'blockStateCalls':[{'blockOverrides':{'baseFeePerGas':'0x2a','feeRecipient':'" IDENTITY
        "'},"
        "'stateOverrides':{'" A "':{'code':'" RETURNS("48") "'},'" B "':{'code':'" RETURNS(
            "4131") "'}},"
                    "'calls':[{'to':'" A "'},{'to':'" B "'}]},"
                    "{'stateOverrides':{'" B
                    "':{'code':'" RETURNS("600240") "'}},'calls':[{'to':'" A "'},{'to':'" B
                                                    "'}]}]}");
    expect("0/calls/0/returnData", WORD("2a"));
    expect("0/calls/1/returnData", WORD("00")); /* a call without a price tips nothing */
    expect("1/calls/0/returnData", WORD("00"));
    expect("1/calls/1/returnData", json_string_value(part("0/hash")));
    expect("1/miner", IDENTITY);
}

/* A: LOG0, send 1 wei to 0xcc, send 2 wei to B, which reverts, LOG0, leave the rest to 0xdd. */
Test(rpc_simulate, transfers_stand_among_the_logs_unless_they_are_undone)
{
    static const char BLOCKS[] =
        "'blockStateCalls':[{'stateOverrides':{'" B "':{'code':'0x5f5ffd'},'" A
        "':{'code':'0x5f5fa0"
        "5f5f5f5f600160cc5af1"
        "5f5f5f5f600260bb60981b5af1"
        "5f5fa0"
        "60ddff'}},"
        "'calls':[{'from':'" RICH "','to':'" A "','value':'0x9'},{'from':'" RICH "','to':'" B
        "','value':'0x9'}]}]}";
    char params[1024];
    (void)snprintf(params, sizeof params, "{'traceTransfers':true,%s", BLOCKS);
    ask("eth_simulateV1", params);
    cr_expect_eq(json_array_size(part("0/calls/0/logs")), 5);
    expect("0/calls/0/logs/0/address", "0xeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee");
    expect("0/calls/0/logs/0/topics/0",
           "0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef");
    expect("0/calls/0/logs/0/data", WORD("09"));
    expect("0/calls/0/logs/1/address", A);
    expect("0/calls/0/logs/2/topics/2", WORD("cc"));
    expect("0/calls/0/logs/3/address", A);
    expect("0/calls/0/logs/4/data", WORD("08"));
    expect("0/calls/0/logs/4/logIndex", "0x4");
    expect("0/calls/1/logs", "[]");
    expect("0/calls/1/error", "{'code':3,'data':'0x','message':'execution reverted'}");
    (void)snprintf(params, sizeof params, "{%s", BLOCKS);
    ask("eth_simulateV1", params);
    cr_expect_eq(json_array_size(part("0/calls/0/logs")), 2);
}

/* B passes the word 5 to 0x04 and returns the answer. */
Test(rpc_simulate, a_precompile_is_replaced_and_moved_for_one_block)
{
    ask("eth_simulateV1",
        "{'blockStateCalls':[{'stateOverrides':{'" IDENTITY
        "':{'code':'" RETURNS("6007") "','movePrecompileToAddress':'" A "'},"
                                      "'" B "':{'code':'0x60055f5260205f60205f60045afa60205ff3'}},"
                                      "'calls':[{'to':'" IDENTITY "','input':'0x01'},{'to':'" A
                                      "','input':'0x01'},{'to':'" B "'}]},"
                                      "{'calls':[{'to':'" A "','input':'0x01'},{'to':'" B "'}]}]}");
    expect("0/calls/0/returnData", WORD("07"));
    expect("0/calls/1/returnData", "0x01");
    expect("0/calls/2/returnData", WORD("07"));
    expect("1/calls/0/returnData", "0x");
    expect("1/calls/1/returnData", WORD("05"));
}

Test(rpc_simulate, validation_charges_what_a_transaction_pays)
{
    char next_fee[32];
    (void)snprintf(next_fee, sizeof next_fee, "%s", rpc_call(&w, 0, "eth_baseFee", " ") + 1);
    next_fee[strlen(next_fee) - 1u] = '\0';
    ask("eth_simulateV1",
        "{'validation':true,'blockStateCalls':[{},{'blockOverrides':{'baseFeePerGas':'0x1'},"
        "'stateOverrides':{'" A "':{'balance':'0x5232'},'" B
        "':{'code':'" RETURNS("60aa60981b31") "'}},"
                                              "'calls':[{'from':'" A "','to':'" RICH
                                              "','gas':'0x5208','maxFeePerGas':'0x1'},"
                                              "{'from':'" RICH "','to':'" B
                                              "','maxFeePerGas':'0x1'}]}]}");
    expect("0/baseFeePerGas", next_fee);
    expect("1/calls/0/gasUsed", "0x5208");
    expect("1/calls/1/returnData", WORD("2a"));
}

Test(rpc_simulate, errors_have_the_specifications_codes)
{
    static const struct {
        const char *validation, *blocks, *code;
    } CASES[] = {
        {"false", "", "-32602"},
        {"false", "{'calls':7}", "-32602"},
        {"false", "{'blockOverrides':{'withdrawals':[{}]}}", "-32000"},
        {"true",
         "{'stateOverrides':{'" A "':{'nonce':'0x1'}},'calls':[{'from':'" A "','nonce':'0x0'}]}",
         "-38010"},
        {"true", "{'calls':[{'nonce':'0x1'}]}", "-38011"},
        {"true", "{'calls':[{'from':'" RICH "'}]}", "-38012"},
        {"false", "{'calls':[{'gas':'0x0'}]}", "-38013"},
        {"false", "{'calls':[{'from':'" A "','value':'0x1'}]}", "-38014"},
        {"false",
         "{'blockOverrides':{'gasLimit':'0x6000'},'calls':[{'to':'" A "'},{'gas':'0x5208'}]}",
         "-38015"},
        {"false", "{'blockOverrides':{'number':'0x1'}}", "-38020"},
        {"false", "{'blockOverrides':{'time':'0x1'}}", "-38021"},
        {"false", "{'blockOverrides':{'time':'0xffffffffffffffff'}},{}", "-38021"},
        {"false", "{'stateOverrides':{'" SHA256 "':{'movePrecompileToAddress':'" SHA256 "'}}}",
         "-38022"},
        {"false",
         "{'stateOverrides':{'" SHA256 "':{'movePrecompileToAddress':'" A "'},'" IDENTITY
         "':{'movePrecompileToAddress':'" A "'}}}",
         "-38023"},
        {"false", "{'stateOverrides':{'" A "':{'movePrecompileToAddress':'" B "'}}}", "-32000"},
        {"false", "{'blockOverrides':{'number':'0x102'}}", "-38026"},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        char params[1024];
        (void)snprintf(params, sizeof params, "{'validation':%s,'blockStateCalls':[%s]}",
                       CASES[i].validation, CASES[i].blocks);
        ask("eth_simulateV1", params);
        expect("code", CASES[i].code);
    }
    ask("eth_simulateV1",
        "{'blockStateCalls':[{'blockOverrides':{'number':'0x101'},'calls':[{'input':'0xfe'}]}]}");
    expect("255/calls/0/error",
           "{'code':-32015,'message':'vm execution error: invalid opcode: INVALID'}");
}

/* ---- prestateTracer */

Test(rpc_simulate, the_prestate_of_a_call_has_its_overrides)
{
    ask("debug_traceCall",
        "{'from':'" B "','to':'" A "'},'latest',{'tracer':'prestateTracer','stateOverrides':{'" A
        "':{'code':'" COUNTER "','state':{'0x0':'0x4'}}}}");
    cr_expect_eq(json_object_size(answer), 1); /* the empty sender is left out */
    expect(A "/code", COUNTER);
    expect(A "/storage", "{'" WORD("00") "':'" WORD("04") "'}");
}

Test(rpc_simulate, each_transaction_of_a_block_has_its_own_prestate)
{
    static const struct td_addr CREATED = {{0xf2, 0xe2, 0x46, 0xbb, 0x76, 0xdf, 0x87,
                                            0x6c, 0xef, 0x8b, 0x38, 0xae, 0x84, 0x13,
                                            0x0f, 0x4f, 0x55, 0xde, 0x39, 0x5b}};
#define MADE "0xf2e246bb76df876cef8b38ae84130f4f55de395b"
    bed_create(&w.bed, 0, td_bytes_of(RPC_CONTRACT, RPC_CONTRACT_BYTES));
    bed_call(&w.bed, 0, &CREATED, td_bytes_of(NULL, 0)); /* slot 1 = 5 */
    bed_call(&w.bed, 0, &CREATED, td_bytes_of(NULL, 0));
    rpc_world_block(&w);
    ask("debug_traceBlockByNumber",
        "'0x2',{'tracer':'prestateTracer','tracerConfig':{'disableCode':true}}");
    cr_expect_null(part("0/result/" MADE));
    cr_expect_null(part("1/result/" MADE "/code"));
    expect("1/result/" MADE "/storage/" WORD("01"), WORD("00"));
    expect("2/result/" MADE "/storage/" WORD("01"), WORD("05"));
    expect("2/result/" RICH "/nonce", "2");
    ask("debug_traceBlockByNumber",
        "'0x2',{'tracer':'prestateTracer','tracerConfig':{'diffMode':true}}");
    expect("0/result/post/" MADE "/code", rpc_hex(RPC_CONTRACT + 12, RPC_CONTRACT_BYTES - 12u));
    expect("1/result/post/" MADE, "{'storage':{'" WORD("01") "':'" WORD("05") "'}}");
    expect("1/result/pre/" RICH "/balance",
           json_string_value(part("0/result/post/" RICH "/balance")));
    cr_expect_null(part("2/result/pre/" MADE));
    expect("2/result/post/" RICH "/nonce", "3");
}
