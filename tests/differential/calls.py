"""Questions to the methods that run an unsigned call, each as (name, method, *params)."""
from tests.differential.accounts import ETHER, FRESH, alice, dave, nobody, poor
from tests.differential.assembler import code_of, deploying, refusing, returning, word
from tests.differential.contracts import ALLOC, BURN, ECHO, ENV, HASHES, LOGS, REFUSE, SCENES, STORE, WEALTH
from tools.lib import abi
from tools.lib.wallet import CHAIN_ID

RUNNERS = "eth_call", "eth_estimateGas", "eth_createAccessList"
CALL_TRACER = {"tracer": "callTracer"}
A_CALL = {"from": alice.address, "to": STORE}
IDENTITY, MOVED = abi.address_of(4), "0x" + "77" * 20
ACCESS = [{"address": STORE, "storageKeys": [word(1)]}]
UNSIGNED = {"chainId": hex(CHAIN_ID), "address": STORE, "nonce": "0x0", "yParity": "0x0", "r": "0x0", "s": "0x0"}
SIGNED = UNSIGNED | dict(zip(("yParity", "r", "s"), map(hex, nobody.authorize(STORE)[3:])))

CALLS = {
    "empty": {},
    "no from": {"to": ENV},
    "null members": {"to": ECHO, "from": None, "gas": None, "value": None, "data": None},
    "data": {"to": ECHO, "data": "0x12"},
    "input": {"to": ECHO, "input": "0x12"},
    "odd data": {"to": ECHO, "data": "0x1"},
    "empty data": {"to": ECHO, "data": ""},
    "data and input": {"to": ECHO, "input": "0x12", "data": "0x12"},
    "data and other input": {"to": ECHO, "input": "0x12", "data": "0x34"},
    "empty input beside data": {"to": ECHO, "input": "0x", "data": "0x34"},
    "empty to": {"to": "", "data": "0x00"},
    "creation": {"data": "0x" + deploying(b"\1").hex()},
    "creation reverts": {"data": code_of(refusing(b"no"))},
    "creation cannot pay": {"data": code_of("24000 0 RETURN"), "gas": hex(500000)},
    "creation too large": {"data": code_of("24577 0 RETURN")},
    "large init code": {"data": "0x" + "00" * 49153},
    "transfer": {"from": alice.address, "to": FRESH, "value": "0x1"},
    "value without from": {"to": FRESH, "value": hex(ETHER)},
    "from a contract": {"from": STORE, "to": ENV},
    "value above balance": {"from": poor.address, "to": ECHO, "value": hex(ETHER)},
    "transfer above balance": {"from": poor.address, "to": FRESH, "value": hex(ETHER)},
    "priced transfer above balance": {"from": poor.address, "to": FRESH, "value": hex(ETHER), "gasPrice": "0x800"},
    "price above balance": {"from": poor.address, "to": ECHO, "gasPrice": hex(10**9)},
    "price without funds": {"from": nobody.address, "to": ECHO, "gasPrice": "0x800"},
    "price for 100,000 gas": {"from": poor.address, "to": STORE, "gasPrice": hex(10**4)},
    "price and gas above balance": {"from": poor.address, "to": ECHO, "gasPrice": hex(10**9), "gas": "0x10000"},
    "balance during a call": {"from": alice.address, "to": WEALTH, "gasPrice": "0x800", "gas": "0x10000"},
    "to a precompile": {"to": abi.address_of(2), "data": "0x12"},
    "to a failing precompile": {"to": abi.address_of(9), "gas": "0x10000"},
    "to a delegated account": {"to": dave.address},
    "block hashes": {"to": HASHES},
    "burns all": {"to": BURN},
}
# Of a call from alice to ENV.
MEMBERS = {
    **{f"{member} {value!r}": {member: value} for member, values in {
        "gas": ["0x0", "0x1", "0x5208", hex(2**25), hex(2**40), 100000],
        "gasLimit": ["0x1"],
        "gasPrice": ["0x800", "0x0", "0x1"],
        "maxFeePerGas": ["0x800", "0x1"],
        "maxPriorityFeePerGas": ["0x5"],
        "nonce": ["0x0", "0x99", ""],
        "chainId": [hex(CHAIN_ID), "0x1"],
        "type": ["0x0", "0x2", "0x02", 2, "0x5", "legacy"],
        "value": ["0x00", "0x", "", "0X1"],
        "accessList": [[]],
        "authorizationList": [[]],
        "blobVersionedHashes": [[]],
    }.items() for value in values},
    "gas below the floor": {"gas": hex(30000), "data": "0x" + "01" * 400},
    "cap and tip": {"maxFeePerGas": "0x800", "maxPriorityFeePerGas": "0x5"},
    "cap and tip 0": {"maxFeePerGas": "0x0", "maxPriorityFeePerGas": "0x0"},
    "tip above cap": {"maxFeePerGas": "0x800", "maxPriorityFeePerGas": "0x801"},
    "price and cap": {"gasPrice": "0x800", "maxFeePerGas": "0x800"},
    "access list": {"accessList": ACCESS},
    "access list and price": {"accessList": ACCESS, "gasPrice": "0x800"},
    "access list without keys": {"accessList": [{"address": STORE}]},
    "authorization": {"to": nobody.address, "authorizationList": [SIGNED]},
    "authorization in a creation": {"to": None, "authorizationList": [SIGNED]},
    "unsigned authorization": {"authorizationList": [UNSIGNED]},
    "blob": {"blobVersionedHashes": ["0x01" + "00" * 31]},
    "creation with a nonce": {"to": None, "nonce": "0x99", "data": code_of(returning("ADDRESS"))},
}
# The recipient, and the state overrides.
STATES = {
    "none": (STORE, {}),
    "balance": (ENV, {ENV: {"balance": "0x5"}}),
    "code": (FRESH, {FRESH: {"code": ALLOC[ENV]["code"]}}),
    "no code": (STORE, {STORE: {"code": "0x"}}),
    "nonce": (SCENES["create"], {SCENES["create"]: {"nonce": "0x9"}}),
    "state": (STORE, {STORE: {"state": {word(1): word(5)}}}),
    "empty state": (STORE, {STORE: {"state": {}}}),
    "stateDiff": (STORE, {STORE: {"stateDiff": {word(1): word(5)}}}),
    "short slot": (STORE, {STORE: {"stateDiff": {"0x1": "0x5"}}}),
    "state and stateDiff": (STORE, {STORE: {"state": {}, "stateDiff": {}}}),
    "empty account": (STORE, {STORE: {}}),
    "null account": (STORE, {STORE: None}),
    "null members": (STORE, {STORE: {"code": None, "state": None}}),
    "unknown member": (STORE, {STORE: {"other": 1}}),
    "delegation": (FRESH, {FRESH: {"code": "0xef0100" + STORE[2:]}}),
    "precompile's code": (IDENTITY, {IDENTITY: {"code": ALLOC[ENV]["code"]}}),
    "moved precompile": (MOVED, {IDENTITY: {"movePrecompileToAddress": MOVED}}),
    "precompile's old place": (IDENTITY, {IDENTITY: {"movePrecompileToAddress": MOVED}}),
    "precompile's balance": (IDENTITY, {IDENTITY: {"balance": "0x1"}}),
    "moved contract": (MOVED, {STORE: {"movePrecompileToAddress": MOVED}}),
}


def simulation(call, **overrides):
    return {"blockStateCalls": [{"calls": [call], **overrides}]}


def scenes(_):
    for name, at in SCENES.items():
        call = {"from": alice.address, "to": at, "gas": hex(500000), "input": "0x11223344"}
        for method in RUNNERS:
            yield name, method, call, "latest"
        for tracer, option in ("callTracer", "withLog"), ("prestateTracer", "diffMode"):
            yield name, "debug_traceCall", call, "latest", {"tracer": tracer, "tracerConfig": {option: True}}
        yield name, "eth_simulateV1", simulation(call) | {"traceTransfers": True}, "latest"


def members(_):
    to_env = {name: {"from": alice.address, "to": ENV} | more for name, more in MEMBERS.items()}
    for name, call in (CALLS | to_env).items():
        for method in RUNNERS:
            yield name, method, call, "latest"
        yield name, "debug_traceCall", call, "latest", CALL_TRACER
        yield name, "eth_simulateV1", simulation(call), "latest"


def state_overrides(_):
    for title, (to, state) in STATES.items():
        name, call = f"state: {title}", {"from": alice.address, "to": to, "data": "0x1234", "gas": hex(500000)}
        for method in RUNNERS:
            yield name, method, call, "latest", state
        for tracer in "callTracer", "prestateTracer":
            yield name, "debug_traceCall", call, "latest", {"tracer": tracer, "stateOverrides": state}
        yield name, "eth_simulateV1", simulation(call, stateOverrides=state), "latest"
    recover = abi.address_of(1)
    yield "state: a dear precompile's nonce", "eth_estimateGas", {"to": recover}, "latest", {recover: {"nonce": "0x1"}}
    yield ("state: a precompile as the sender", "eth_call", {"from": IDENTITY, "to": IDENTITY, "data": "0x12"},
           "latest", STATES["precompile's balance"][1])
    yield "state: moved onto an override", "eth_call", A_CALL, "latest", STATES["moved precompile"][1] | {MOVED: {}}


def block_overrides(chains):
    calls = {"to": ENV, "gas": "0x20000"}, {"to": ENV, "from": alice.address, "maxFeePerGas": "0x800"}, {"to": HASHES}
    for block in [{}, {"number": hex(chains.head + 1)}, {"number": hex(chains.head + 3)}, {"number": "0x1"},
                  {"time": "0xffffffff"}, {"time": "0x1"}, {"gasLimit": "0x100000"}, {"gasLimit": "0x1000"},
                  {"feeRecipient": FRESH}, {"prevRandao": word(5)}, {"baseFeePerGas": "0x9"}, {"blobBaseFee": "0x9"},
                  {"difficulty": "0x9"}, {"withdrawals": []}, {"beaconRoot": word(1)}, {"other": 1}]:
        name = "override: " + "".join(block)
        for call in calls:
            yield name, "eth_call", call, "latest", None, block
            yield name, "eth_estimateGas", call, "latest", None, block
            yield name, "debug_traceCall", call, "latest", CALL_TRACER | {"blockOverrides": block}
            yield name, "eth_simulateV1", simulation(call, blockOverrides=block), "latest"


def simulations(chains):
    paid = A_CALL | {"maxFeePerGas": "0x800", "gas": "0x20000"}
    for name, blocks in {
        "no blocks": [],
        "empty block": [{}],
        "null calls": [{"calls": None, "other": 1}],
        "257 blocks": [{}] * 257,
        "two blocks": [{"calls": [paid, paid | {"to": LOGS}]},
                       {"calls": [paid, paid | {"to": SCENES["value calls"], "value": "0x5"}]}],
        "gap": [{"blockOverrides": {"number": hex(chains.head + 3)}, "calls": [paid]}],
        "no fee": [{"calls": [A_CALL]}],
        "no gas": [{"calls": [A_CALL | {"maxFeePerGas": "0x800"}] * 2}],
        "legacy price": [{"calls": [A_CALL | {"gasPrice": "0x800", "gas": "0x20000"}]}],
        "nonce too low": [{"calls": [paid | {"nonce": "0x0"}]}],
        "nonce too high": [{"calls": [paid | {"nonce": "0x99"}]}],
        "no funds": [{"calls": [paid | {"from": nobody.address}]}],
        "intrinsic gas": [{"calls": [paid | {"gas": "0x1"}]}],
        "from a contract": [{"calls": [paid | {"from": STORE}]}],
        "revert, then logs": [{"calls": [paid | {"to": REFUSE}, paid | {"to": LOGS}]}],
        "block is full": [{"blockOverrides": {"gasLimit": "0x20001"}, "calls": [paid, paid]}],
        "same time": [{"blockOverrides": {"time": "0xffffffff"}}] * 2,
        "creations": [{"calls": [paid | {"to": None, "data": "0x00"}] * 2}],
    }.items():
        for options in {}, {"validation": True}, {"traceTransfers": True, "returnFullTransactions": True}:
            yield f"simulation: {name}", "eth_simulateV1", {"blockStateCalls": blocks, **options}, "latest"


def refused_by_precompiles(_):
    """Each gets a wrong length, and in the right one numbers that are too large, and points off the curve."""
    lengths = {6: 128, 7: 96, 8: 192, 9: 213, 10: 192, 11: 256, 12: 160, 13: 512, 14: 288, 15: 384, 16: 64, 17: 128}
    for number, length in lengths.items():
        elements = bytes(4) + b"\xff" * 60, bytes(16) + b"\xff" * 48, (1).to_bytes(64)
        outside_the_subgroup = (2).to_bytes(128).ljust(length, b"\0")[:length]  # of BLS12-381's G1
        for data in b"\1" * (length + 1), outside_the_subgroup, *((element * 8)[:length] for element in elements):
            yield f"precompile {number}", "eth_call", {"to": abi.address_of(number), "data": "0x" + data.hex()}
    # MODEXP's price, here 33,282 or 254,208, is checked before its sizes.
    for sizes in (1025, 0, 1), (1, 32, 1025), (1, 1025, 1), (1, 1024, 1), (0, 1 << 64, 0), (1 << 255, 1, 1):
        for gas in 54_000, 55_000, 275_000, 276_000:
            call = {"to": abi.address_of(5), "data": "0x" + abi.encode(*sizes).hex(), "gas": hex(gas)}
            yield from ((f"MODEXP of {sizes}", method, call) for method in ("eth_call", "eth_estimateGas"))
