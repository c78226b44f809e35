"""The genesis accounts of both chains. Each of the SCENES is a contract that shows one behaviour of the EVM."""
import random

from tests.differential.accounts import BALANCES, CENT, ETHER, FRESH, nobody
from tests.differential.assembler import (assemble, call, code_of, create, deploying, refusing, returning, reverting,
                                          word)

ALLOC = {at: {"balance": hex(wei), "nonce": 0, "code": "0x", "storage": {}} for at, wei in BALANCES.items()}
SCENES: dict[str, str] = {}


def account(code) -> str:
    at = f"0xc0de{len(ALLOC):036x}"
    ALLOC[at] = {"balance": hex(ETHER), "nonce": 1, "code": code, "storage": {word(1): word(11), word(2): word(22)}}
    return at


def scene(name, text) -> str:
    SCENES[name] = account(code_of(text))
    return SCENES[name]


ENV_WORDS = ["ORIGIN", "CALLER", "CALLVALUE", "GASPRICE", "COINBASE", "TIMESTAMP", "NUMBER", "PREVRANDAO", "GASLIMIT",
             "CHAINID", "SELFBALANCE", "BASEFEE", "BLOBBASEFEE", "GAS", "0 BLOBHASH"]
ECHO = scene("echo", "CALLDATASIZE 0 0 CALLDATACOPY CALLDATASIZE 0 RETURN")
STORE = scene("store", "1 SLOAD 1 ADD 1 SSTORE CALLER 3 SSTORE " + returning("1 SLOAD", "2 SLOAD"))
LOGS = scene("logs", "7 0 MSTORE 0 0 LOG0 1 32 0 LOG1 2 1 5 30 LOG2 3 2 1 64 0 LOG3 4 3 2 9 0 0 LOG4")
REFUSE = scene("reason", refusing(b"not today"))
INVALID = scene("invalid", "INVALID")
BURN = scene("burn", ":again 5000000 0 KECCAK @again JUMP")
ENV = scene("env", returning(*ENV_WORDS))
BOMB = scene("selfdestruct", f"{FRESH} SELFDESTRUCT")
DELEGATED = account("0xef0100" + STORE[2:])
HASHES = account(code_of(returning(*(f"{back} NUMBER SUB BLOCKHASH" for back in range(3)))))
WEALTH = account(code_of(returning("ORIGIN BALANCE")))

# ---- ways to end
scene("stop", "STOP")
scene("runs off its end", "1 POP")
scene("empty revert", "0 0 REVERT")
scene("panic", reverting("Panic(uint256)", 0x11))
scene("unknown panic", reverting("Panic(uint256)", 0x99 << 100))
scene("custom error", reverting("Custom(uint256)", 5))
scene("empty reason", refusing(b""))
scene("odd reason", refusing('a"\n<é>'.encode()))
scene("long reason", refusing(b"long " * 120))
scene("reason with NUL", refusing(b"short\0\0tail"))
scene("reason not UTF-8", refusing(b"a\xff\xfeb"))
scene("undefined opcode", "UNDEFINED")
scene("underflow", "1 ADD")
scene("overflow", ":again 0 0 0 0 0 0 0 0 @again JUMP")
scene("bad jump", "3 JUMP")
scene("bad jumpi", "1 9 JUMPI")
scene("return data overrun", "1 0 0 RETURNDATACOPY")
scene("memory overflow", f"1 {2**64} MSTORE")
scene("memory out of gas", "1 50000000 MSTORE")
scene("call out of gas", f"0 0 50000000 0 0 {ECHO} GAS CALL")

# ---- state
scene("refund", "0 1 SSTORE 0 2 SSTORE 22 2 SSTORE 5 9 SSTORE 0 9 SSTORE")
scene("transient", "5 1 TSTORE 1 TLOAD 0 MSTORE 32 0 40 MCOPY 1 CLZ 3 200 EXP 64 0 KECCAK")
scene("inspect", "".join(f"{at} BALANCE {at} EXTCODESIZE {at} EXTCODEHASH 8 0 0 {at} EXTCODECOPY "
                         for at in (ECHO, nobody.address, DELEGATED, 1)) + f"{STORE} EXTCODESIZE ISZERO")
scene("warm anyway", "CALLER BALANCE COINBASE EXTCODESIZE 0 0 0 CREATE EXTCODESIZE")
scene("reads more when warm", f"GAS {ECHO} BALANCE POP GAS SWAP1 SUB 1000 GT @warm JUMPI STOP :warm {LOGS} BALANCE")

# ---- calls
NESTED = scene("nested", call(STORE) + call(LOGS) + call(REFUSE) + call(ECHO, "STATICCALL") + call(INVALID, gas=9000)
               + "1 0 0 LOG1")
scene("delegatecall", "".join(call(at, "DELEGATECALL") for at in (STORE, LOGS, REFUSE)))
scene("callcode", call(STORE, "CALLCODE", CENT) + call(ECHO, "CALLCODE"))
scene("static write", "".join(call(at, "STATICCALL", gas=40000) for at in (STORE, LOGS, BOMB)))
scene("value calls", "".join(call(at, value=CENT) for at in (FRESH, ECHO, REFUSE)) + call("ADDRESS", gas=0))
scene("no balance for a call", call(ECHO, value=100 * ETHER) + call(ECHO) + create(b"\0", 100 * ETHER)
      + create(b"\0", 100 * ETHER, salt=1) + call(ECHO, "CALLCODE", 100 * ETHER))
scene("logs then revert", call(LOGS) + call(STORE) + refusing(b"undone"))
scene("stipend", call(STORE, gas=2300) + call(STORE, gas=4400) + call(BURN, gas=5000))
scene("to a delegated account", call(DELEGATED) + call(DELEGATED, "DELEGATECALL") + call(nobody.address))
scene("precompiles", "".join(call(at, op, gas=60000, data=bytes(128)) for at in (1, 2, 3, 4, 5, 6, 7, 256)
                             for op in ("CALL", "STATICCALL")) + call(4, value=CENT) + call(4, "DELEGATECALL"))
scene("failing precompiles", "".join(call(at, gas=55000, data=b"\1" * 65) for at in (6, 8, 9, 10, 11, 16))
      + call(1, gas=5))
scene("receiver", "0 0 LOG0")
scene("proxy", f"1 SLOAD POP 0 0 0 0 {SCENES['receiver']} GAS DELEGATECALL @done JUMPI 0 0 REVERT :done")
scene("transfer() to a proxy", f"0 0 0 0 1 {SCENES['proxy']} 0 CALL @done JUMPI 0 0 REVERT :done")
scene("three deep", call(NESTED, value=CENT) + call(SCENES["logs then revert"]) + call(SCENES["delegatecall"]))

# ---- creations
scene("create", create(deploying(b"\0", "4 4 SSTORE 0 0 LOG0"), CENT) + create(deploying(b"\1"), salt=1))
scene("create of nothing", create(b"") + create(b"", salt=2))
scene("create reverts", create(assemble(refusing(b"no birth"))) + "RETURNDATASIZE")
scene("create collides", create(b"\0", salt=3) * 2)
scene("create of 0xef", create(deploying(b"\xef")))
scene("create too large", create(assemble("24577 0 RETURN")))
scene("create cannot pay", create(assemble("24000 0 RETURN")))
scene("init code too large", "49153 0 0 CREATE")
scene("create and destroy", create(assemble(f"1 1 SSTORE {FRESH} SELFDESTRUCT"), CENT))
scene("create, call, destroy", "0 0 0 0 0 " + create(deploying(assemble("ADDRESS SELFDESTRUCT")), CENT) + "GAS CALL")
scene("destroy to itself", "ADDRESS SELFDESTRUCT")
scene("delegated destroy", call(BOMB, "DELEGATECALL"))


def random_statement(dice, number) -> str:
    callees = [at for name, at in SCENES.items() if name not in ("overflow", "env", "long reason")]
    other = dice.choice([*dice.choice([callees, callees[-12:]]), DELEGATED, 4, FRESH])
    if dice.random() < 0.45:
        return call(other, dice.choice(["CALL", "CALL", "STATICCALL", "DELEGATECALL", "CALLCODE"]),
                    dice.choice([0, 0, CENT]), dice.choice([3000, 30000, 120000]))
    return dice.choice([
        f"{dice.choice([0, 11, 7])} {dice.randrange(4)} SSTORE",
        f"{dice.randrange(4)} SLOAD POP",
        f"{number} {dice.randrange(40)} 3 LOG1",
        f"{other} {dice.choice(['BALANCE', 'EXTCODEHASH'])} POP",
        create(deploying(b"\0", dice.choice(["", "1 1 SSTORE", "0 0 REVERT"])), salt=dice.choice([None, number]))])


def add_random_scenes(dice, count):
    for number in range(count):
        statements = [random_statement(dice, number) for _ in range(dice.randrange(2, 7))]
        scene(f"random {number}", " ".join([*statements, dice.choice(["STOP"] * 4 + ["32 0 RETURN", "32 0 REVERT"])]))


add_random_scenes(random.Random(1), 40)
