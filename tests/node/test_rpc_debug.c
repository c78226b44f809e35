/* debug_trace*: the tree of calls, every instruction, blocks and transactions run again.  Method:
 * one contract of all cases here, whole answers; every kind of call is compared with anvil in
 * tests/e2e/with_traces.mjs. */
#define _POSIX_C_SOURCE 200809L
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "node/rpc/rpc_internal.h"
#include "tests/node/rpc_fake.h"

#define CALLS "{\"tracer\":\"callTracer\"}"
#define LOGS "{\"tracer\":\"callTracer\",\"tracerConfig\":{\"withLog\":true}}"
#define SECOND "0x2b5ad5c4795c026514f8317c7a215e218dccd6cf" /* of key 2 */
#define ERROR(code, message) "{\"code\":" code ",\"message\":\"" message "\"}"

static struct rpc_world w;
static struct td_hash creation, logging, failing, skipped;
static char CONTRACT[43];

/* Block 1: the contract, and an entry that is invalid; block 2: a log, and a run that reverts. */
static void build(void)
{
    static const uint8_t reverts[] = {2};
    struct td_addr contract;
    rpc_world_open(&w, NULL);
    skipped = bed_transfer_at(&w.bed, 1, &(struct td_addr){{1}}, 99);
    creation = bed_create(&w.bed, 0, td_bytes_of(RPC_CONTRACT, RPC_CONTRACT_BYTES));
    rpc_world_block(&w);
    const char *receipt =
        rpc_call(&w, 0, "eth_getTransactionReceipt", "\"%s\"", rpc_hex(creation.b, 32));
    snprintf(CONTRACT, sizeof CONTRACT, "%s",
             strstr(receipt, "\"contractAddress\":\"") + strlen("\"contractAddress\":\""));
    for (size_t i = 0; i < sizeof contract.b; i++) {
        unsigned v;
        sscanf(CONTRACT + 2u + 2u * i, "%2x", &v);
        contract.b[i] = (uint8_t)v;
    }
    logging = bed_call(&w.bed, 1, &contract, td_bytes_of(NULL, 0));
    failing = bed_call(&w.bed, 1, &contract, td_bytes_of(reverts, sizeof reverts));
    rpc_world_block(&w);
}

static void drop(void)
{
    rpc_world_close(&w);
    rpc_fake_forget();
}

TestSuite(rpc_debug, .init = build, .fini = drop);

static void expect(const char *got, const char *answer)
{
    /* Criterion hangs on a message above 1 MiB. */
    cr_expect(strcmp(got, answer) == 0, "%.500s (%zu bytes), not %.500s", got, strlen(got), answer);
}

static void expect_part(const char *text, const char *part)
{
    cr_expect(strstr(text, part) != NULL, "no %s in %.5000s", part, text);
}

Test(rpc_debug, a_creation_returns_its_code)
{
    char part[128];
    const char *t =
        rpc_call(&w, 0, "debug_traceTransaction", "\"%s\"," CALLS, rpc_hex(creation.b, 32));
    expect_part(t, "{\"type\":\"CREATE\",\"from\":\"0x7e5f4552091a69125d5dfcb7b8c2659029395bdf\"");
    snprintf(part, sizeof part, "\"to\":\"%s\",\"gas\":\"0x", CONTRACT);
    expect_part(t, part);
    expect_part(t, "\"output\":\"0x3660135760056001556008600960006000a200");
}

Test(rpc_debug, logs_and_failures_of_a_block)
{
    char want[2048];
    const char *receipt =
        rpc_call(&w, 0, "eth_getTransactionReceipt", "\"%s\"", rpc_hex(failing.b, 32));
    char used[32];
    sscanf(strstr(receipt, "\"gasUsed\":"), "\"gasUsed\":\"%31[0-9a-fx]", used);
    const char *t = rpc_call(&w, 0, "debug_traceBlockByNumber", "\"0x2\"," LOGS);
    snprintf(want, sizeof want, "[{\"txHash\":\"%s\",\"result\":{\"type\":\"CALL\",\"from\":\"%s\"",
             rpc_hex(logging.b, 32), SECOND);
    expect_part(t, want);
    snprintf(want, sizeof want,
             "\"input\":\"0x\",\"value\":\"0x0\",\"logs\":[{\"index\":\"0x0\",\"address\":\"%s\","
             "\"topics\":["
             "\"0x0000000000000000000000000000000000000000000000000000000000000009\","
             "\"0x0000000000000000000000000000000000000000000000000000000000000008\"],"
             "\"data\":\"0x\",\"position\":\"0x0\"}]}},",
             CONTRACT);
    expect_part(t, want);
    snprintf(want, sizeof want,
             "{\"txHash\":\"%s\",\"result\":{\"type\":\"CALL\",\"from\":\"%s\",\"to\":\"%s\","
             "\"gas\":\"0xf4240\",\"gasUsed\":\"%s\",\"input\":\"0x02\",\"value\":\"0x0\","
             "\"error\":\"execution reverted\",\"output\":\"0x08c379a0"
             "0000000000000000000000000000000000000000000000000000000000000020"
             "0000000000000000000000000000000000000000000000000000000000000006"
             "6e6f207961ff0000000000000000000000000000000000000000000000000000\","
             "\"revertReason\":\"no ya\\ufffd\"}}]",
             rpc_hex(failing.b, 32), SECOND, CONTRACT, used);
    expect_part(t, want);
    /* by hash, the same */
    char copy[8192];
    snprintf(copy, sizeof copy, "%s", t);
    expect(rpc_call(&w, 0, "debug_traceBlockByHash", "\"%s\"," LOGS, rpc_hex(w.bed.hash.b, 32)),
           copy);
}

/* What nobody executed has no trace, and those that follow it keep their own. */
Test(rpc_debug, invalid_entries_are_left_out)
{
    char want[128];
    snprintf(want, sizeof want, "[{\"txHash\":\"%s\",\"result\":{\"type\":\"CREATE\"",
             rpc_hex(creation.b, 32));
    const char *t = rpc_call(&w, 0, "debug_traceBlockByNumber", "\"0x1\"," CALLS);
    cr_expect(strncmp(t, want, strlen(want)) == 0, "%s", t);
    expect(rpc_call(&w, 0, "debug_traceTransaction", "\"%s\"," CALLS, rpc_hex(skipped.b, 32)),
           ERROR("-32000", "transaction not found"));
}

Test(rpc_debug, every_instruction)
{
    const char *t = rpc_call(&w, 0, "debug_traceTransaction", "\"%s\"", rpc_hex(logging.b, 32));
    expect_part(t, "{\"structLogs\":[{\"pc\":0,\"op\":\"CALLDATASIZE\",\"gas\":");
    expect_part(t, "\"op\":\"SSTORE\",");
    expect_part(t, "\"gasCost\":22100,\"depth\":1,\"stack\":[\"0x5\",\"0x1\"],"
                   "\"storage\":{"
                   "\"0x0000000000000000000000000000000000000000000000000000000000000001\":"
                   "\"0x0000000000000000000000000000000000000000000000000000000000000005\"}}");
    expect_part(t, "\"failed\":false,\"returnValue\":\"0x\"}");
    t = rpc_call(&w, 0, "debug_traceTransaction",
                 "\"%s\",{\"limit\":1,\"disableStack\":true,\"enableMemory\":true}",
                 rpc_hex(logging.b, 32));
    expect_part(t, "\"depth\":1}],\"gas\":");
}

Test(rpc_debug, calls_with_overrides)
{
    const char *t = rpc_call(&w, 0, "debug_traceCall",
                             "{\"to\":\"%s\",\"data\":\"0x01\",\"gas\":\"0x10000\"},\"latest\","
                             "{\"tracer\":\"callTracer\",\"stateOverrides\":{\"%s\":"
                             "{\"stateDiff\":{\"0x1\":\"0x7\"}}}}",
                             CONTRACT, CONTRACT);
    expect_part(t, "\"gas\":\"0x10000\"");
    expect_part(t, "\"output\":\"0x00000000000000000000000000000000000000000000000000000000000000"
                   "07\"}");
    /* the contract is not there before block 1 */
    t = rpc_call(&w, 0, "debug_traceCall", "{\"to\":\"%s\",\"data\":\"0x01\"},\"0x0\"," CALLS,
                 CONTRACT);
    cr_expect(strstr(t, "output") == NULL, "%s", t);
}

Test(rpc_debug, what_is_refused)
{
    expect(rpc_call(&w, 0, "debug_traceBlockByNumber", "\"0x0\""), "[]");
    expect(rpc_call(&w, 0, "debug_traceBlockByNumber", "\"0x3\""),
           ERROR("-32000", "block #3 not found"));
    expect_part(rpc_call(&w, 0, "debug_traceBlockByNumber", "\"0x1\",{\"tracer\":\"5byteTracer\"}"),
                "5byteTracer is not defined: want callTracer, flatCallTracer");
    expect(rpc_call(&w, 0, "debug_traceBlockByNumber",
                    "\"0x1\",{\"tracer\":\"callTracer\",\"tracerConfig\":{\"withLog\":1}}"),
           ERROR("-32000", "invalid argument 1: withLog: want true or false, a json boolean"));
    /* 16 KiB of memory at each step of a loop: far more than an answer may have */
    expect(rpc_call(&w, 0, "debug_traceCall",
                    "{\"to\":\"%s\"},\"latest\",{\"enableMemory\":true,\"stateOverrides\":"
                    "{\"%s\":{\"code\":\"0x6001614000525b600656\"}}}",
                    CONTRACT, CONTRACT),
           ERROR("-32005", "answer exceeds 16777216 bytes: ask for less, or raise the node's "
                           "rpc.max_answer_bytes"));
    /* the same input again and again */
    expect(rpc_call(&w, 0, "debug_traceCall",
                    "{\"to\":\"%s\"},\"latest\",{\"tracer\":\"callTracer\",\"stateOverrides\":"
                    "{\"%s\":{\"code\":\"0x5b5f5f6180005f5f61beef5af1505f56\"}}}",
                    CONTRACT, CONTRACT),
           ERROR("-32005", "answer exceeds 16777216 bytes: ask for less, or raise the node's "
                           "rpc.max_answer_bytes"));
}

/* A node that was started again has no state before that. */
Test(rpc_debug, blocks_from_before_the_start)
{
    cr_assert_eq(bed_reopen(&w.bed, 4096), TD_OK, "%s", w.bed.error.text);
    w.rpc->backend.chain = w.bed.chain;
    expect(rpc_call(&w, 0, "debug_traceBlockByNumber", "\"0x2\""),
           ERROR("-32000", "block 2 cannot be run again: this node keeps no archive, only what "
                           "stood after block 2 and newer ones"));
    rpc_world_block(&w);
    expect(rpc_call(&w, 0, "debug_traceBlockByNumber", "\"0x3\""), "[]");
}
