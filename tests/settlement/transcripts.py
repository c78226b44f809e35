"""Compares the hashes that the verifier contracts compute on anvil with the transcripts' order in tools/checker."""
from checker.verifiers.hashes import HashLog, plonk_challenges, stark_challenges
from checker.verifiers.order import Shape
from tests.settlement.chain import numbers
from tools.lib.abi import encode
from tools.lib.crypto import keccak

# Collects the input of each KECCAK256 in calls of one depth.
TRACER = """{
    preimages: [],
    step(log) {
        if (log.op.toNumber() != 0x20 || log.getDepth() != %d) return;
        const from = Number(log.stack.peek(0));
        this.preimages.push(toHex(log.memory.slice(from, from + Number(log.stack.peek(1)))));
    },
    fault() {},
    result() { return this.preimages; },
}"""
# Tracing is slow, so a header's call runs out of gas soon after its transcript. Too little gas fails the comparison.
TRANSCRIPT_GAS = 750_000
# Words of an encoded struct Context.
Z, BATCH, ROUNDS_AT, INDICES_AT = 6, slice(7, 15), 23, 25


def hashes(chain, call, depth):
    """Each preimage and its digest."""
    preimages = chain("debug_traceCall", call, "latest", {"tracer": TRACER % depth})
    return [(preimage, keccak(preimage)) for preimage in (bytes.fromhex(text[2:]) for text in preimages)]


def lanes(values, count, bits):
    return [value >> bits * i & (1 << bits) - 1 for value in values for i in range(count)]


def header_challenges(chain, verifier, header, exported_shape):
    """By name, as the order draws them from the hashes of a header's check. It hashes the statement first."""
    data = verifier.selector("proveHeader") + encode(header)
    call = {"to": verifier.address, "data": "0x" + data.hex(), "gas": hex(TRANSCRIPT_GAS)}
    return stark_challenges(HashLog(bytes(32), hashes(chain, call, depth=2)[1:]), Shape.of(exported_shape), header)


def context_challenges(context, queries):
    """Those that the header's check hands to the parts."""
    words = numbers(context[32:], 32)

    def array(at):
        first = words[at] // 32 + 1
        return words[first:first + words[first - 1]]

    return {"z": lanes([words[Z]], 5, 51), "batch": lanes(words[BATCH], 5, 51),
            "beta": lanes(array(ROUNDS_AT)[1::2], 5, 51), "query": lanes(array(INDICES_AT), 8, 32)[:queries]}


def check_wrap(chain, verifier, wrap):
    """The pairing verifier starts from its key's hash, and hashes nothing but what the order says."""
    log = HashLog(keccak(wrap.key), hashes(chain, {"to": verifier, "data": wrap.verify}, depth=1))
    plonk_challenges(log, wrap.statement, wrap.proof)
