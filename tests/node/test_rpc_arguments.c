/* Each argument and option has its effect, or is refused or skipped as in go-ethereum.  Method: a
 * table of calls, each with a part that its answer must have and one that it must not. */
#include "node/rpc/filters/filters.h"
#include "tests/node/rpc_table.h"

/* Code: returns what an instruction pushes; 26 gas a round; calls B and reverts. */
#define RETURNS(code) "0x" code "5f5260205ff3"
#define LOOP(six_digits) "0x62" six_digits "5b600190038060045700"
#define GAS_42M LOOP("186a00")
#define GAS_52M LOOP("1e8480")
#define PROXY "0x5f5f5f5f5f60bb60981b5af15f5ffd"

/* Arguments of a call of A with that code, and with more members. */
#define RUN(code, more) "{'to':'" A "'" more "},'latest',{" CODE(A, code) "}"
#define SIMULATE(code, block, call)                                                                \
    "{'blockStateCalls':[{'blockOverrides':{" block                                                \
    "},'stateOverrides':{" CODE(A, code) "},'calls':[{'to':'" A "'" call "}]}]}"
#define CALLS "'tracer':'callTracer'"
#define READ_AT(index) "{'to':'" MADE "','data':'0x01'},'0x1',{" CALLS ",'txIndex':'" index "'}"

TestSuite(rpc_arguments, .init = open_world, .fini = close_world);

Test(rpc_arguments, no_method_takes_surplus_arguments)
{
    static struct node_rpc_method_stats methods[256];
    const uint32_t count = node_rpc_stats(w.rpc, methods, 256);
    cr_assert(count > 70 && count < 256, "%u", count);
    for (uint32_t i = 0; i < count; i++)
        check((struct row){methods[i].name, "'0x1','0x1','0x1','0x1','0x1'", "too many arguments",
                           NULL});
}

Test(rpc_arguments, gas_is_bounded_by_the_cap_and_not_by_the_block)
{
    static const struct row ROWS[] = {
        {"eth_call", RUN(GAS_42M, ",'gas':'0x2faf080'"), "'0x'", NULL},
        {"eth_call", RUN(RETURNS("5a"), ""), "02fa9e76'", NULL}, /* 50 M less 21,002 */
        {"eth_call", RUN(RETURNS("5a"), ",'gas':'0xffffffffffffffff'"), "02fa9e76'", NULL},
        {"eth_call", RUN(RETURNS("45"), ""), "01c9c380'", NULL}, /* GASLIMIT stays the block's */
        {"eth_call", RUN(RETURNS("45"), "") ",{'gasLimit':'0x40000000'}", "0040000000'", NULL},
        {"eth_call", RUN(GAS_52M, ""), "out of gas (used 50000000 of the 50000000 gas that rpc",
         NULL},
        {"eth_call", RUN(GAS_52M, ",'gas':'0x2faf080'"), "'out of gas'", NULL},
        {"eth_call", RUN(GAS_52M, ",'gas':'0x2faf081'"), "rpc.gas_cap", "out of gas"},
        {"eth_call", "{'to':'" A "'},'latest',{" CODE(A, PROXY) "," CODE(B, GAS_52M) "}",
         "rpc.gas_cap", NULL},
        {"eth_call", RUN(PROXY, ""), "'execution reverted'", NULL},
        /* 2^25 wei buy more gas than a block has, and less than the cap. */
        {"eth_call",
         "{'from':'" B "','to':'" A "','gasPrice':'0x1'},'latest',{'" B
         "':{'balance':'0x2000000'}},{'baseFeePerGas':'0x1'}",
         "'0x'", NULL},
        {"eth_estimateGas", RUN(GAS_42M, ",'gas':'0x2faf080'"), "allowance (16777216)", NULL},
        {"eth_createAccessList", RUN("0x620c35005b6001900380600457600754", ""), WORD("07"),
         "error"},
        /* Slots that are named by the gas left: one a run, and ten, whose list outgrows the gas. */
        {"eth_createAccessList", RUN("0x5a54", ""), "incomplete", NULL},
        {"eth_createAccessList",
         RUN("0x5a545a545a545a545a545a545a545a545a545a54", ",'gas':'0x186a0'"), "'storageKeys'",
         NULL},
        {"eth_simulateV1", SIMULATE(GAS_42M, "'gasLimit':'0x40000000'", ""), "'status':'0x1'",
         NULL},
        {"eth_simulateV1", SIMULATE(GAS_52M, "'gasLimit':'0x40000000'", ""), "rpc.gas_cap", NULL},
        {"debug_traceCall", TRACE("0x00", "", CALLS), "'gas':'0x2faf080'", NULL},
    };
    CHECK(ROWS);
}

Test(rpc_arguments, a_lower_cap_binds_every_method_and_is_named)
{
    static const struct row ROWS[] = {
        {"eth_call", RUN(GAS_42M, ""), "100000 gas that rpc.gas_cap", NULL},
        {"eth_estimateGas", RUN(GAS_42M, ""), "(100000): exceeds this node's rpc.gas_cap", NULL},
        {"eth_estimateGas", RUN(GAS_42M, ",'gas':'0x10000'"), "(65536)", "gas_cap"},
        {"tandem_estimateFee", RUN(GAS_42M, ""), "rpc.gas_cap", NULL},
        {"eth_createAccessList", RUN(GAS_42M, ""), "rpc.gas_cap", NULL},
        {"eth_simulateV1", SIMULATE(GAS_42M, "", ""), "rpc.gas_cap", NULL},
        {"debug_traceCall", TRACE(GAS_42M, ",'gas':'0x100000'", CALLS), "rpc.gas_cap", NULL},
    };
    w.rpc->backend.gas_cap = 100000;
    CHECK(ROWS);
}

Test(rpc_arguments, calls_and_their_overrides)
{
    static const struct row ROWS[] = {
        {"eth_call", "{'To':'" IDENTITY "','DATA':'0x07'}", "'0x07'", NULL},
        {"eth_call", RUN("0x", ",'hash':'0x1','v':'0x1','type':'0x2','nonce':'0x9'"), "'0x'", NULL},
        {"eth_call", RUN("0x", ",'blobs':[],'maxFeePerBlobGas':'0x1','type':'0x7e'"), "'0x'", NULL},
        {"eth_call", RUN("0x", ",'type':'0x3'"), "'0x'", NULL},
        {"eth_call", RUN("0x", ",'type':'0x71'"), "'0x'", NULL},
        {"eth_call", RUN("0x", ",'blobVersionedHashes':['0x01']"), "no blobs", NULL},
        {"eth_call", RUN("0x", ",'blobs':['0x01']"), "no blobs", NULL},
        {"eth_call", RUN("0x", ",'commitments':['0x01']"), "no blobs", NULL},
        {"eth_call", RUN("0x", ",'proofs':['0x01']"), "no blobs", NULL},
        {"eth_call", RUN("0x", ",'maxFeePerBlobGas':1"), "maxFeePerBlobGas: want", NULL},
        {"eth_call", RUN("0x", ",'chainId':'0x1'"), "chainId does not match", NULL},
        {"eth_call", "{'to':'" IDENTITY "','data':'0x01','Input':'0x02'}", "'0x02'", NULL},
        {"eth_call", RUN("0x", ",'gasPrice':'0x1','maxPriorityFeePerGas':'0x1'"), "both", NULL},
        {"eth_estimateGas", RUN("0x", ",'accessList':[{'Address':'" B "'}]"), "'0x5b68'", NULL},

        {"eth_call", "{'to':'" IDENTITY "'},'latest',{" CODE(IDENTITY, RETURNS("6007")) "}",
         WORD("07"), NULL},
        {"eth_estimateGas", "{'to':'" IDENTITY "'},'latest',{" CODE(IDENTITY, "0xfe") "}",
         "invalid opcode", NULL},
        {"debug_traceCall",
         "{'to':'" IDENTITY "'},'latest',{" CALLS ",'stateOverrides':{" CODE(IDENTITY, "0xfe") "}}",
         "invalid opcode", "73696d75"},
        {"eth_call",
         "{'to':'" A "','data':'0x07'},'latest',{'" IDENTITY "':{'movePrecompileToAddress':'" A
         "'}}",
         "'0x07'", NULL},
        {"eth_call",
         "{'to':'" IDENTITY "','data':'0x07'},'latest',{'" IDENTITY "':{'nonce':'0x1'}}", "'0x07'",
         NULL},
        {"eth_createAccessList", "{},'latest',{" CODE(IDENTITY, "0x00") "}", "'accessList':[]",
         NULL},
        {"eth_call", "{},'latest',{" CODE(BRIDGE, "0x00") "}", "a system contract", NULL},
        {"eth_call", "{},'latest',{'" A "':{'storage':{'0x1':'0x1'}}}", "'0x'", NULL},

        {"eth_call", RUN(RETURNS("42"), "") ",{'Time':'0x9','BeaconRoot':null}", WORD("09"), NULL},
        {"eth_call", RUN(RETURNS("44"), "") ",{'random':'" WORD("09") "'}", WORD("09"), NULL},
        {"eth_call", RUN(RETURNS("4a"), "") ",{'blobBaseFee':'0x9'}", WORD("09"), NULL},
        {"eth_call", "{},'latest',{},{'beaconRoot':'" WORD("01") "'}", "has none", NULL},
        {"eth_call", "{},'latest',{},{'withdrawals':[{}]}", "has none", NULL},
        {"eth_call", "{},'latest',{},{'coinbase':'" A "','feeRecipient':'" B "'}", "differ", NULL},
        {"tandem_estimateFee", "{'to':'" A "'},'latest',{},{'baseFeePerGas':'0x1'}",
         "'fee':'0x5208'", NULL},

        {"eth_simulateV1", "{'BlockStateCalls':[{'Calls':[{}]}],'Validation':true}", "-38012",
         NULL},
        {"eth_simulateV1", "{'blockStateCalls':[{}],'validate':true}", "'calls':[]", NULL},
        {"eth_simulateV1", "{'blockStateCalls':[{'stateOverride':{'" A "':{}}}]}", "'calls':[]",
         NULL},
    };
    CHECK(ROWS);
}

Test(rpc_arguments, traces)
{
    static const struct row ROWS[] = {
        {"debug_traceCall", READ_AT("0x0"), "'gasUsed'", "output"},
        {"debug_traceCall", READ_AT("0x1"), WORD("00"), NULL},
        {"debug_traceCall", READ_AT("0x2"), WORD("05"), NULL},
        {"debug_traceCall", READ_AT("0x3"), "index 3 out of range", NULL},
        {"debug_traceCall", "{'from':'" RICH "'},'0x1',{'tracer':'prestateTracer','txIndex':'0x2'}",
         "'nonce':2", NULL},
        {"debug_traceCall", "{'to':'" MADE "','data':'0x01'},'0x2',{" CALLS ",'txIndex':'0x0'}",
         WORD("05"), NULL},
        {"debug_traceCall", "{},'pending',{'txIndex':'0x0'}", "txIndex", NULL},
        {"debug_traceCall", "{},'0x0',{'txIndex':'0x0'}", "txIndex", NULL},
        {"debug_traceBlockByNumber", "'0x1',{'txIndex':'0x1'}", "structLogs", NULL},
        {"debug_traceBlockByNumber", "'0x1',{'stateOverrides':{'" A "':{}}}", "structLogs", NULL},
        {"debug_traceBlockByNumber", "'0x1',{'overrides':{'osakaTime':0}}", "cannot be changed",
         NULL},
        {"debug_traceBlockByNumber", "'0x1',{" CALLS ",'onlyTopCall':true}", "CREATE", NULL},
        {"debug_traceBlockByNumber", "'0x1',{" CALLS ",'tracerConfig':{'withLogs':true}}", "CREATE",
         "'logs'"},
        {"debug_traceBlockByNumber", "'0x1',{" CALLS ",'tracerConfig':'{}'}", "an object", NULL},
        {"debug_traceBlockByNumber", "'0x1',{'tracerConfig':{'withLog':true}}", "structLogs", NULL},
        /* As a Go program writes go-ethereum's own structure. */
        {"debug_traceBlockByNumber",
         "'0x1',{'EnableMemory':false,'Debug':false,'Limit':0,'Tracer':'callTracer','Reexec':128,"
         "'Timeout':'1m30.5s','TracerConfig':{'withLog':true,'diffMode':false}}",
         "'logs'", NULL},
        {"debug_traceCall", TRACE("0x5f51", "", "'disableMemory':false"), "'memory'", NULL},
        {"debug_traceCall", TRACE("0x5f51", "", "'disableMemory':true"), "STOP", "'memory'"},
        {"debug_traceCall", TRACE("0x00", "", "'timeout':'0s'"), "execution timeout", NULL},
        {"debug_traceBlockByNumber", "'0x1',{'timeout':'0s'}", "execution timeout", NULL},
        {"debug_traceBlockByNumber", "'0x1',{'timeout':'5'}", "invalid duration", NULL},
        {"debug_traceBlockByNumber", "'0x1',{'timeout':'-1s'}", "invalid duration", NULL},
        {"debug_traceBlockByNumber", "'0x1',{'timeout':'1sx'}", "invalid duration", NULL},
    };
    CHECK(ROWS);
}

static uint64_t half_a_second_later(void *ctx)
{
    static _Atomic uint64_t now_ns;
    (void)ctx;
    now_ns += UINT64_C(500000000);
    return now_ns;
}

Test(rpc_arguments, a_timeout_gives_a_trace_more_time)
{
#define TEN_READS "0x600a5b805450600190038060025700"
    w.rpc->backend.clock.mono_ns = half_a_second_later;
    check((struct row){"debug_traceCall", TRACE(TEN_READS, "", CALLS), "execution timeout", NULL});
    check((struct row){"debug_traceCall", TRACE(TEN_READS, "", CALLS ",'timeout':'25s'"),
                       "'gasUsed'", NULL});
}

Test(rpc_arguments, blocks_logs_and_lists)
{
    static const struct row ROWS[] = {
        {"eth_getCode", "'" MADE "',{'BlockNumber':'0x0','blockHash':null}", "'0x'", NULL},
        {"eth_getCode", "'" MADE "',{'blockNumber':'0x1','requireCanonical':true}", "'0x36", NULL},
        {"eth_getCode", "'" MADE "',{'blockNumber':'0x1','txIndex':'0x0'}", "'0x36", NULL},
        {"eth_getLogs", "{'FromBlock':'0x1'}", MADE, NULL},
        {"eth_getLogs", "{'fromBlock':'0x1','addresses':['" A "']}", MADE, NULL},
        {"eth_newFilter", "{'limit':1}", "'0x", NULL},
        {"eth_subscribe", "'logs',{'fromBlock':'0x0','toBlock':'latest','filter':{}}", "'0x", NULL},
        {"eth_subscribe", "'logs',{'blockHash':'" WORD("01") "'}", "use eth_getLogs", NULL},
        {"eth_subscribe", "'newHeads',{}", "'0x", NULL},
        {"eth_subscribe", "'newHeads',true", "too many arguments", NULL},
        {"eth_subscribe", "'transactionReceipts',{'from':'" A "'}", "'0x", NULL},
        {"eth_sendRawTransactionSync", "'0x00',-1", "whole milliseconds", NULL},
        {"tandem_getWithdrawals", "{'from':'" A "'}", "member from", NULL},
        {"tandem_getTransfers", "{'token':'" A "'}", "member token", NULL},
        {"tandem_getWithdrawal", "{'batch':'0x0','index':'0x0','to':'" A "'}", "member to", NULL},
    };
    CHECK(ROWS);
}

Test(rpc_arguments, a_filter_of_one_block_has_no_changes)
{
    char id[64];
    (void)snprintf(id, sizeof id, "%s",
                   rpc_call(&w, 0, "eth_newFilter", "{\"blockHash\":\"%s\"}",
                            rpc_hex(w.bed.hash.b, TD_HASH_BYTES)));
    bed_create(&w.bed, 0, td_bytes_of("\x5f\x5f\xa0", 3)); /* LOG0 */
    rpc_world_block(&w);
    check((struct row){"eth_getLogs", "{}", "'logIndex'", NULL});
    check((struct row){"eth_getFilterChanges", id, "[]", "logIndex"});
}

Test(rpc_arguments, a_pending_filter_tells_what_it_missed)
{
    char id[64];
    (void)snprintf(id, sizeof id, "%s", rpc_call(&w, 0, "eth_newPendingTransactionFilter", " "));
    for (uint32_t i = 0; i <= NODE_RPC_PENDING_MAX; i++)
        node_rpc_pending(w.rpc, &w.bed.hash);
    check((struct row){"eth_getFilterChanges", id, "missed 4097 transactions", NULL});
    node_rpc_pending(w.rpc, &w.bed.hash);
    check((struct row){"eth_getFilterChanges", id, "['0x", NULL});
}

Test(rpc_arguments, a_long_reason_is_whole)
{
    /* Error(string) of 512 bytes, of which the first 416 are 0x61. */
    check((struct row){"eth_call",
                       RUN("0x6308c379a05f5260206020526102006040526101ff5b60618153600190038060"
                           "5f1060155750610244601cfd",
                           ""),
                       "aaa", "..."});
}
