"""Questions to the tracers, each as (name, method, *params)."""
from tests.differential.accounts import FRESH, alice
from tests.differential.assembler import call, code_of
from tests.differential.calls import A_CALL, CALL_TRACER
from tests.differential.contracts import ECHO, SCENES


def tracer(name, *flags, **config):
    return {"tracer": f"{name}Tracer", "tracerConfig": dict.fromkeys(flags, True) | config}


SCRIPT = {"tracer": """{
    steps: [],
    step: function(log) {
        this.steps.push([log.op.toNumber(), log.getGas(), log.getCost(), log.getDepth(), log.getRefund(),
                         log.getError()]);
    },
    fault: function(log) { this.steps.push({fault: log.getPC(), error: log.getError()}); },
    result: function(ctx) { return {steps: this.steps, gasUsed: ctx.gasUsed, error: ctx.error}; }
}"""}
WITH_STACKS = [{}, {"enableMemory": True, "enableReturnData": True}]
BRIEF = [
    {"disableStack": True, "disableStorage": True},
    tracer("call"), tracer("call", "withLog"), tracer("call", "onlyTopCall", "withLog"),
    tracer("prestate"), tracer("prestate", "diffMode"), tracer("prestate", "includeEmpty"),
    tracer("prestate", "diffMode", "disableCode", "disableStorage"),
    tracer("flatCall"), tracer("flatCall", "convertParityErrors", "includePrecompiles"),
    tracer("4byte"), tracer("erc7562"), tracer("erc7562", "withLog"),
    tracer("mux", **{"4byteTracer": {}}, noopTracer={}, keccak256PreimageTracer={}, callTracer={"onlyTopCall": True}),
]
TRACERS = [*WITH_STACKS, *BRIEF, SCRIPT]
OPTIONS = [
    {"limit": 3}, {"limit": 500}, {"reexec": 128},
    {"disableMemory": False}, {"disableReturnData": False}, {"other": 1},
    *({"timeout": timeout} for timeout in ("10s", "1m30s", "soon", 10)),
    *({"tracer": name} for name in ("", None, 5, "noTracer", "keccak256PreimageTracer", "muxTracer")),
    CALL_TRACER | {"tracerConfig": None}, CALL_TRACER | {"enableMemory": True, "disableStack": True},
    tracer("call", "diffMode", "other"), tracer("call", withLog="yes"), tracer("flatCall", "onlyTopCall"),
    tracer("prestate", "diffMode", "includeEmpty"),
    tracer("erc7562", ignoredOpcodes=["0x54"]), tracer("erc7562", stackTopItemsSize=3),
]
PRICED_BY_OPERANDS = """EXP KECCAK BALANCE CALLDATACOPY CODECOPY EXTCODESIZE EXTCODECOPY RETURNDATACOPY EXTCODEHASH
    MLOAD MSTORE MSTORE8 SLOAD SSTORE TSTORE MCOPY LOG0 LOG4 CREATE CALL CALLCODE RETURN DELEGATECALL CREATE2
    STATICCALL REVERT SELFDESTRUCT""".split()


def transactions(chains):
    for name, tx in chains.sent.items():
        for options in BRIEF if name == "overflow" else TRACERS:
            yield name, "debug_traceTransaction", tx, options
    for options in *BRIEF, SCRIPT:
        yield "block", "debug_traceBlockByNumber", chains.full_blocks[0]["number"], options
    for options in None, *OPTIONS:
        yield "options: " + " ".join(options or ()), "debug_traceTransaction", chains.sent["nested"], options


def calls(chains):
    for index in "0x0", "0x2", "0xfff", 2:
        yield "txIndex", "debug_traceCall", A_CALL, chains.full_blocks[0]["number"], CALL_TRACER | {"txIndex": index}
    deep = A_CALL | {"to": SCENES["three deep"], "gas": hex(900000)}
    for options in TRACERS:
        yield "three deep", "debug_traceCall", deep, "latest", options
        yield "with a price", "debug_traceCall", A_CALL | {"gas": hex(90000), "gasPrice": "0x800"}, "latest", options


def opcodes(_):
    """Every byte runs without operands. Where they set the price, it also runs with ever larger ones, each with too
    little gas, with enough, and in a static call."""
    outer = {"from": alice.address, "to": FRESH, "gas": hex(500000)}
    for byte in range(256):
        state = {FRESH: {"code": f"0x{byte:02x}"}}
        yield f"opcode {byte:#x}", "debug_traceCall", outer, "latest", {"stateOverrides": state}
    tries = code_of("".join(call(ECHO, op, gas=gas, data=b"") for op, gas in [
        ("CALL", 22), ("CALL", 1000), ("CALL", 6000), ("STATICCALL", 90000), ("CALL", 90000)]))
    for name in PRICED_BY_OPERANDS:
        for operand in 33, 2**20, 2**33, 2**40, 2**255:
            state = {FRESH: {"code": tries}, ECHO: {"code": code_of(f"{operand} " * 7 + name)}}
            for options in {"disableStack": True}, CALL_TRACER:
                yield f"{name} of {operand:#x}", "debug_traceCall", outer, "latest", options | {"stateOverrides": state}
