"""Transactions by name: those that the blocks get, and those for a mempool that no block empties."""
from tests.differential.accounts import (CENT, ETHER, FRESH, POOL, alice, bob, carol, dave, erin, newcomer, nobody,
                                         poor, raw)
from tests.differential.assembler import assemble, deploying, refusing
from tests.differential.contracts import ECHO, LOGS, SCENES, STORE
from tools.lib import abi
from tools.lib.crypto import N
from tools.lib.wallet import CHAIN_ID

replacer, skipper, careless, unprotected, generous, stingy, tipless, spender = POOL
REPLACED = replacer.tx(FRESH, CENT, nonce=0)
REPLACEMENT = replacer.tx(STORE, CENT, nonce=0, kind=0, fee=2420)


def of_each_kind():
    for kind in 0, 1, 2:
        yield f"transfer of type {kind}", alice.tx(bob.address, CENT, gas=21000, kind=kind)
        yield f"call of type {kind}", alice.tx(STORE, kind=kind, access=[(STORE, [1, 2, 7]), (FRESH, [])])
    yield "transfer to a new account", alice.tx("0x" + "f2" * 20, CENT)
    yield "nothing to a new account", alice.tx("0x" + "f3" * 20)
    yield "transfer to itself", alice.tx(alice.address, CENT)
    yield "tip above what the cap leaves", alice.tx(bob.address, fee=1600, tip=1600)
    yield "calldata floor", bob.tx(carol.address, data=b"\1" * 500)
    yield "delegation", bob.tx(dave.address, kind=4, auth=[dave.authorize(STORE)])
    yield "delegations, some void", bob.tx(ECHO, kind=4, auth=[
        erin.authorize(STORE, 5), erin.authorize(STORE, chain=1), erin.authorize(LOGS, chain=0),
        erin.authorize(abi.ZERO, 1), newcomer.authorize(ECHO), [CHAIN_ID, raw(ECHO), 0, 0, 0, 0]])
    yield "deploy", bob.tx(None, CENT, deploying(assemble("1 SLOAD"), "5 5 SSTORE 0 0 LOG0"))
    yield "deploy 0xef", bob.tx(None, CENT, deploying(b"\xef"))
    for name, init in {"nothing": "", "reverts": refusing(b"no birth"), "cannot pay": "24000 0 RETURN",
                       "too large": "24577 0 RETURN", "and destroy": f"{FRESH} SELFDESTRUCT",
                       "invalid": "INVALID"}.items():
        yield f"deploy {name}", bob.tx(None, CENT, assemble(init))
    for number in 1, 2, 4, 9:
        yield f"straight to precompile {number}", bob.tx(abi.address_of(number), data=b"\1" * 40)


def to_each_scene():
    for i, (name, at) in enumerate(SCENES.items()):
        yield name, carol.tx(at, CENT * (i % 3 == 0), b"\x11\x22\x33\x44" + bytes(i % 2 * 32), gas=500000)
    yield "call of a delegated sender", dave.tx(dave.address, nonce=1)


def replacements():
    yield "first", REPLACED
    yield "already known", REPLACED
    yield "same price", replacer.tx(FRESH, 2, nonce=0)
    yield "9 % more", replacer.tx(FRESH, nonce=0, fee=2180, tip=1090)
    yield "only the cap", replacer.tx(FRESH, nonce=0, fee=4000)
    yield "only the tip", replacer.tx(FRESH, nonce=0, tip=2000)
    yield "10 % more", replacer.tx(FRESH, CENT, nonce=0, fee=2200, tip=1100)
    yield "the replaced one again", REPLACED
    yield "replaced by type 0", REPLACEMENT


def behind_a_gap():
    for nonce in 2, 3:
        yield "behind a gap", skipper.tx(None, nonce=nonce, data=b"\0", kind=1)
    yield "replacement behind a gap", skipper.tx(FRESH, nonce=3)


def filling_the_gap():
    for nonce in 0, 1:
        yield "fills the gap", skipper.tx(FRESH, nonce=nonce)


def invalid():
    yield "nonce too low", alice.tx(FRESH, nonce=0)
    yield "mined already", alice.tx(bob.address, CENT, gas=21000, kind=0, nonce=0)
    yield "no account", nobody.tx(FRESH, nonce=0)
    yield "value above balance", poor.tx(FRESH, ETHER, nonce=0)
    yield "fee above balance", poor.tx(FRESH, nonce=0)
    for name, fields in {
        "nonce 2^64-1": {"nonce": 2**64 - 1},
        "intrinsic gas": {"gas": 20999},
        "gas 0": {"gas": 0},
        "floor": {"data": b"\1" * 400, "gas": 30000},
        "gas above 2^24": {"gas": 2**24 + 1},
        "gas above a block": {"gas": 10**8},
        "tip above cap": {"tip": 2001},
        "other chain": {"chain": 1},
        "other chain, type 0": {"chain": 1, "kind": 0},
        "oversized": {"data": bytes(140000), "gas": 3 * 10**6},
        "large init code": {"to": None, "data": bytes(49153), "gas": 10**6},
        "high s": {"spoil": lambda y, r, s: (y ^ 1, r, N - s)},
        "r 0": {"spoil": lambda y, r, s: (y, 0, s)},
        "parity 27": {"spoil": lambda y, r, s: (27, r, s)},
        "blob": {"kind": 3},
        "no authorizations": {"kind": 4},
    }.items():
        yield name, careless.tx(**{"to": FRESH, "nonce": 0} | fields)
    yield from {"type 5": "0x05c0", "deposit": "0x7ec0", "no bytes": "0x", "one byte": "0x02", "cut": REPLACED[:-2],
                "trailing byte": REPLACED + "00", "not hex": "0xzz"}.items()


def up_to_the_node():
    """These are valid, but a node need not take them."""
    yield "unprotected", unprotected.tx(FRESH, kind=0, chain=0)
    yield "fee above 1 ether", generous.tx(FRESH, gas=21000, fee=CENT, tip=CENT, nonce=0)
    yield "only the fee cap above 1 ether", generous.tx(FRESH, gas=21000, fee=CENT, nonce=0)
    yield "cap below the base fee", stingy.tx(FRESH, fee=8, tip=1)
    yield "cap below the least base fee", stingy.tx(FRESH, fee=3, tip=1)
    yield "far nonce", stingy.tx(FRESH, nonce=10**6)
    yield "authority with waiting transactions", bob.tx(ECHO, kind=4, auth=[skipper.authorize(STORE, 4)])
    yield "tip 0", tipless.tx(FRESH, tip=0)
    yield "price 0", tipless.tx(FRESH, kind=0, fee=0)
    yield "most of the balance", spender.tx(FRESH, 600 * ETHER)
    yield "overdraft", spender.tx(FRESH, 600 * ETHER)
    yield "delegated sender", dave.tx(FRESH, nonce=2)
    yield "delegated sender's second", dave.tx(FRESH, nonce=3)
