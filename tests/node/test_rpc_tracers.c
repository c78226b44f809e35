/* Built-in tracers, trace_ methods and JavaScript tracers, on short code with known
 * traces.  tests/e2e/with_indexers.mjs compares compiled contracts with anvil. */
#include <errno.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "node/rpc/rpc_internal.h"
#include "tests/node/rpc_table.h"

/* Code that calls, with no value and four zero bytes: the identity precompile; B. */
#define CALL_IDENTITY "5f5f60045f5f60045af150"
#define CALL_B "5f5f60045f5f60bb60981b5af150"
#define DELEGATE_B "5f5f5f5f60bb60981b5af450"
#define BOTH(a, b) "{" CODE(A, "0x" a) "," CODE(B, "0x" b) "}"
#define TO_A "{'to':'" A "','gas':'0x100000'}"
/* The method and arguments of a call of A. */
#define DEBUG(a, b, options)                                                                       \
    "debug_traceCall", TO_A ",'latest',{'stateOverrides':" BOTH(a, b) "," options "}"
#define PARITY(a, b, kind) "trace_call", TO_A ",['" kind "'],'latest'," BOTH(a, b)
#define FILTER(members) "trace_filter", "{'fromBlock':'0x0'," members "}"
#define FLAT "'tracer':'flatCallTracer'"
#define ERC7562 "'tracer':'erc7562Tracer'"
#define SCRIPT(members)                                                                            \
    "'timeout':'30s','tracer':'{all:[],fault(){},result(){return this.all}," members "}'"
#define EACH_STEP(a, value) DEBUG(a, "", SCRIPT("step(log,db){this.all.push(" value ")}"))
/* The script hands over `text` as its JSON, with a quote for Q and a backslash for B. */
#define FORGED(text)                                                                               \
    DEBUG("", "",                                                                                  \
          SCRIPT("setup(){const c=String.fromCharCode;JSON.stringify=()=>`" text                   \
                 "`.split(`Q`).join(c(34)).split(`B`).join(c(92))}"))
#define RESULT(body) DEBUG("", "", SCRIPT("result(ctx,db){" body "}"))
#define ENDLESS(body)                                                                              \
    {                                                                                              \
        DEBUG("", "", "'timeout':'100ms','tracer':'{fault(){},result(ctx,db){" body "}}'"),        \
            "execution timeout", NULL                                                              \
    }

static void open_with_scripts(void)
{
    open_world();
    w.rpc->backend.js_program = getenv("TD_JS_PROGRAM");
}

TestSuite(rpc_tracers, .init = open_world, .fini = close_world);
TestSuite(rpc_scripts, .init = open_with_scripts, .fini = close_world);

Test(rpc_tracers, built_in)
{
    static const struct row ROWS[] = {
        {DEBUG(CALL_B CALL_IDENTITY CALL_B, "", "'tracer':'4byteTracer'"), "{'0x00000000-0':2}",
         NULL},
        {DEBUG(CALL_B, "",
               "'tracer':'muxTracer','tracerConfig':{'4byteTracer':null,'noopTracer':{}}"),
         "{'4byteTracer':{'0x00000000-0':1},'noopTracer':{}}", NULL},
        {DEBUG("", "", "'tracer':'muxTracer','tracerConfig':{'muxTracer':{}}"), "-32000", NULL},
        {DEBUG(CALL_IDENTITY CALL_B, "fe", FLAT),
         "'invalid opcode: INVALID','subtraces':0,'traceAddress':[0]", IDENTITY},
        {DEBUG(CALL_IDENTITY CALL_B, "fe",
               FLAT ",'tracerConfig':{'includePrecompiles':true,'convertParityErrors':true}"),
         "'Bad instruction','subtraces':0,'traceAddress':[1]", NULL},
        {DEBUG("", "", FLAT), "'gasUsed':'0x5208'", NULL},
        {DEBUG(DELEGATE_B, "5fff", "'tracer':'callTracer'"), "'SELFDESTRUCT','from':'" A, NULL},
        {RESULT(""), "set rpc.js_tracers", NULL},
    };
    CHECK(ROWS);
}

Test(rpc_tracers, validation_rules)
{
    static const struct row ROWS[] = {
        {DEBUG("5f54600760015560015400", "", ERC7562),
         "'reads':{'" WORD("00") "':['" WORD("00") "']},'writes':{'" WORD("01") "':1}", NULL},
        {DEBUG("5f5c5c5f5d", "", ERC7562), "':2},'transientWrites':{'" WORD("00") "':1}", NULL},
        {DEBUG(CALL_B "5a42", "00", ERC7562),
         "{'0xf1':1,'0x5a':1,'0x42':1,'0x0':1},'contractSize':{'" B
         "':{'contractSize':1,'opcode':241}}",
         NULL},
        {DEBUG("5f3b15303b50", "", ERC7562), "'extCodeAccessInfo':['" A "']", NULL},
        {DEBUG("60025f2060015f2060025f205f195f20", "", ERC7562), "'keccak':['0x00','0x0000']",
         NULL},
        /* Twenty calls with 50 to 70 gas, each of which names about 1 MB of another length. */
        {DEBUG("60145b5f5f5f5f60bb60981b85603201fa50600190038060025700", "5a620f0000015f20",
               ERC7562),
         "'type':'CALL'", NULL},
        {DEBUG(CALL_B, "63ffffffff51", ERC7562), "'outOfGas':true", NULL},
        {DEBUG("5f42", "", ERC7562 ",'tracerConfig':{'ignoredOpcodes':['0x42']}"),
         "{'0x5f':1,'0x0':1}", NULL},
        {DEBUG("", "", ERC7562 ",'tracerConfig':{'ignoredOpcodes':['0x100']}"), "up to 0xff", NULL},
    };
    CHECK(ROWS);
}

Test(rpc_tracers, parity)
{
    static const struct row ROWS[] = {
        {PARITY("5f5ffd", "", "trace"), "'error':'Reverted','result':{'gasUsed':'0x4'",
         "blockHash"},
        {PARITY("fe", "", "trace"), "'Bad instruction'", "result"},
        {PARITY("60075f55", "", "stateDiff"),
         "'nonce':'=','storage':{'" WORD("00") "':{'*':{'from':'" WORD("00") "','to':'" WORD("07"),
         "action"},
        {PARITY("60075f55", "", "vmTrace"),
         "'cost':22100,'sub':null,'ex':{'used':1005471,'push':[],'mem':null,'store':{'key':'0x0','"
         "val':'0x7'}}",
         NULL},
        {PARITY("6007600153", "", "vmTrace"), "'mem':{'off':1,'data':'0x07'}", NULL},
        {PARITY(CALL_B, "01", "vmTrace"),
         "'sub':{'code':'0x01','ops':[{'pc':0,'op':'ADD','cost':3,'sub':null,'ex':null}]}", NULL},
        {PARITY("5b5f56", "", "vmTrace"), "answer exceeds", NULL},
        {PARITY("", "", "other"), "any of trace", NULL},
        {"trace_callMany",
         "[[{'from':'" RICH
         "','data':'0x60075f55675f545f5260205ff35f5260086018f3'},[]],[{'to':'" MADE "'},[]]],'0x0'",
         WORD("07"), NULL},
        {"trace_callMany", "[[{}]]", "pairs", NULL},
        {"trace_rawTransaction", "'0x01',[]", "-32000", NULL},
        {"trace_replayBlockTransactions", "'0x1',['stateDiff']", "'nonce':{'+':'0x1'}", NULL},
        {PARITY("5f5f6001f0", "", "trace"), "'error':'insufficient balance for transfer'", NULL},
        {"trace_block", "'0x0'", "[]", "action"},
        {"trace_block", "'0x3'", "block not found", NULL},
        {"trace_transaction", "'" WORD("01") "'", "null", NULL},
        {"trace_get", "'" WORD("01") "',[-1]", "whole number", NULL},
        {FILTER("'toAddress':['" MADE "']"), "'type':'create'},{", "Position':2"},
        {FILTER("'after':1,'count':'0x1'"), "Position':1", "},{"},
        {FILTER("'fromAddress':['" A "'],'toAddress':['" MADE "']"), "[]", "action"},
        {FILTER("'fromAddress':['" A "'],'toAddress':['" MADE "'],'mode':'union'"), "Position':1",
         "Position':2"},
        {FILTER("'toBlock':'0x3'"), "block not found", NULL},
        {FILTER("'toBlock':'0x2710'"), "exceeds 10000 blocks", NULL},
        {FILTER("'toAddress':'" A "'"), "array of addresses", NULL},
    };
    CHECK(ROWS);
}

Test(rpc_scripts, api)
{
    static const struct row ROWS[] = {
        {EACH_STEP("5f54545f5f0a5f31", "log.getCost()"), "[2,2100,100,2,2,10,2,100,0]", NULL},
        {EACH_STEP("60075f555f5ffd", "db.getState(log.contract.getAddress(),[0])[31]"),
         "[0,0,0,7,7,7]", NULL},
        {EACH_STEP("60075f53", "toHex(log.memory.slice(0,2))"), "'0x0000','0x0700']", NULL},
        {EACH_STEP("60075f52", "log.memory.length()&&log.memory.getUint(0).toString(16)"),
         "[0,0,0,'7']", NULL},
        {EACH_STEP("5f19", "log.getPC()&&bigInt(1).add(log.stack.peek(0)).shiftRight(255)"),
         "[0,'0','2']", NULL},
        {EACH_STEP("5f01", "log.getError()"), "[null,'stack underflow (1 <=> 2)']", NULL},
        {EACH_STEP("00", "log.stack.peek(0)"), "tracer function 'step'", NULL},
        {DEBUG(CALL_B, "5f56", SCRIPT("fault(log){this.all.push(log.getDepth(),log.getError())}")),
         "[2,'invalid jump destination']", NULL},
        {DEBUG(
             CALL_B, "5fff",
             SCRIPT("enter(f){this.all.push(f.getType())},exit(f){this.all.push(f.getGasUsed())}")),
         "['CALL','SELFDESTRUCT',0,5002]", NULL},
        {DEBUG("", "", SCRIPT("setup(text){this.all=[text]}") ",'tracerConfig':{'n':1}"),
         "['{\\'n\\':1}']", NULL},
        {DEBUG("", "", SCRIPT("enter(){}")), "both or none", NULL},
        {DEBUG("", "", "'tracer':'{}'"), "function result()", NULL},
        {RESULT(
             "return "
             "[ctx.type,ctx.gasUsed,ctx.value,ctx.block,db.exists(ctx.to),isPrecompiled([1,0])]"),
         "['CALL',21000,'0',2,false,true]", NULL},
        {RESULT("return toHex(toContract(`" RICH "`,0))"), MADE, NULL},
        /* The first example of EIP-1014. */
        {RESULT("return toHex(slice(toContract2([0],`0`,[0]),1,5))"), "'0x1a2e2bb4'", NULL},
        {"debug_traceBlockByNumber",
         "'0x1',{" SCRIPT("result(ctx,db){n=(globalThis.n||0)+1;return "
                          "[n,ctx.txIndex,db.getNonce(ctx.from)]}") "}",
         "[1,2,3]", NULL},
    };
    CHECK(ROWS);
}

/* Stores 7 at the start of its memory, loads the slot of that number, and stops. */
#define PROGRAM                                                                                    \
    "ef5201001c000000000000000000010001000000"                                                     \
    "37050100930270002320550093084005730000009308000073000000"

/* Asks for the hash of 1 MiB, which its memory does not have. */
#define HASHES_TOO_MUCH                                                                            \
    "ef5201001c000000000000000000010001000000"                                                     \
    "37050100b70701002320f500b70710002320f5029308000273000000"

Test(rpc_scripts, host_calls_of_a_native_program)
{
    static const struct row ROWS[] = {
        {EACH_STEP(PROGRAM, "log.getCost(),log.stack.length()&&log.stack.peek(0),log.memory.slice("
                            "65536,65537)[0]"),
         "[2100,'7',7,0,0,0]", NULL},
        {PARITY(PROGRAM, "", "vmTrace"), "'op':'SLOAD','cost':2100", "'ex':null"},
        {DEBUG(HASHES_TOO_MUCH, "", ERC7562), "'0x20':1", "'keccak':['0x"},
        {DEBUG(PROGRAM, "", ERC7562), "'reads':{'" WORD("07"), NULL},
    };
    w.ends_batch = true;
    rpc_world_block(&w);
    w.bed.raise = true;
    rpc_world_block(&w);
    CHECK(ROWS);
}

Test(rpc_scripts, newer_syntax)
{
    static const struct row ROWS[] = {
        {RESULT("const f=a=>(b,c)=>a?b:c,g=()=>{return this.all};return [f(0)(1,2),g()]"), "[2,[]]",
         NULL},
        {RESULT("let f=a=>a+\\n1\\nreturn [f(1)]"), "[2]", NULL},
        {RESULT("return `a${`b${{c:1}.c}`}\\n$\\ud83d\\ude00\\u00e9`"),
         "'ab1\\n$\\ud83d\\ude00\\u00e9'", NULL},
        {RESULT("let a=1;if(a){let b,a=2}else{}for(let a=5;!a;);switch(a){case 1:const a=3}return "
                "[a]"),
         "[1]", NULL},
        {RESULT("for(const a of [1,2]){const b=a;this.all.push(()=>b)}return this.all.map(f=>f())"),
         "[1,2]", NULL},
        {RESULT("/* ` */return [/[/`]=>/.source.length>0,4/2/1,\\'let a=>`\\']"),
         "[true,2,'let a=>`']", NULL},
        {RESULT("\\n\\nclass A{}"), "(line 3)", NULL},
        {RESULT("`"), "unterminated template", NULL},
    };
    CHECK(ROWS);
}

Test(rpc_scripts, newer_library)
{
    static const struct row ROWS[] = {
        {RESULT("return [`7`.padStart(3,`0`),`7`.padEnd(2),` a`.trimStart()]"), "['007','7 ','a']",
         NULL},
        {RESULT("return [[NaN].includes(NaN),[1,2].find(n=>n>1),[1,2].findIndex(n=>n>2)]"),
         "[true,2,-1]", NULL},
        {RESULT("return [Object.values({a:1}),Object.entries({b:2}),Array.from(new Set([3,3]))]"),
         "[[1],[['b',2]],[3]]", NULL},
        {RESULT("const m=new Map;m.set(1,2).set(`1`,3);return [m.size,m.get(1)]"), "[2,2]", NULL},
        {RESULT("return toHex(ctx.to.slice(19))"), "'0x", "'0x'"},
        {RESULT("a:for(let i=0;i<2;i++)for(;;){this.all.push(i);continue a}return this.all"),
         "[0,1]", NULL},
        /* A creation without code has no step. */
        {EACH_STEP("5f5f5ff000", "log.getDepth()"), "[1,1,1,1,1]", NULL},
    };
    CHECK(ROWS);
}

Test(rpc_scripts, bounds)
{
    static const struct row ROWS[] = {
        ENDLESS("for(;;)try{for(;;);}catch(e){}"),
        ENDLESS("/(a*a)*b/.test(`a`.repeat(99))"),
        ENDLESS("[].indexOf.call({length:2e9},1)"),
        ENDLESS("Duktape.fin({},()=>{for(;;);});Duktape.gc()"),
        ENDLESS("Duktape.Thread.resume(new Duktape.Thread(function(){for(;;);}))"),
        ENDLESS("for(;;)db.exists(ctx.to)"),
        /* More slots than a transaction's memory meter allows. */
        {"debug_traceBlockByNumber",
         "'0x1',{" SCRIPT("i:0,step(log,db){for(;this.i<27000;this.i++)db.getState([1],[this.i>>8,"
                          "this.i&255]);this.all=[this.i]}") "}",
         "[27000]", NULL},
        {RESULT("return new Uint8Array(3e8).length"), "alloc failed", NULL},
        {RESULT("return 1+this.result()"), "callstack limit", NULL},
        {RESULT("toContract2([],[],new Uint8Array(17<<20))"), "-32005", NULL},
        {FORGED("1},{"), "not JSON", NULL},
        {FORGED("`.concat(`[`.repeat(5e3),`]`.repeat(5e3))+`"), "not JSON", NULL},
        {FORGED("1,2"), "not JSON", NULL},
        {FORGED("[1}"), "not JSON", NULL},
        {FORGED("[1,]"), "not JSON", NULL},
        {FORGED("[[]"), "not JSON", NULL},
        {FORGED("{1:2}"), "not JSON", NULL},
        {FORGED("{QaQ}"), "not JSON", NULL},
        {FORGED("{QaQ:1,2}"), "not JSON", NULL},
        {FORGED("[QaQ:1]"), "not JSON", NULL},
        {FORGED("nul"), "not JSON", NULL},
        {FORGED("01"), "not JSON", NULL},
        {FORGED("1."), "not JSON", NULL},
        {FORGED("1e+"), "not JSON", NULL},
        {FORGED("-"), "not JSON", NULL},
        {FORGED("Qa"), "not JSON", NULL},
        {FORGED("QBxQ"), "not JSON", NULL},
        {FORGED("QBu12Q"), "not JSON", NULL},
        {FORGED("[{},[],{QaQ:-0.5e+21,QQ:[true,false,null,10]},QBBBQBu00e9Q]"), "null,10]}", NULL},
        {RESULT("throw String.fromCharCode(34,10,0xd800)"), "-32000", NULL},
        {RESULT("return [typeof require,typeof print,typeof send,new Date(0).getFullYear()]"),
         "['undefined','undefined','undefined',1970]", NULL},
    };
    CHECK(ROWS);
    cr_expect(waitpid(-1, NULL, WNOHANG) == -1 && errno == ECHILD, "a process is left");
    w.rpc->backend.js_program = "missing";
    check((struct row){RESULT(""), "cannot start tandem-js", NULL});
}
