#!/usr/bin/env python3
"""Native programs beside their Solidity twins, and the dearest programs beside their price: `make bench-programs`."""
import argparse
import itertools
import json
import pathlib
import random
import re
import resource
import time
import types

from tests.bench.figures import row, started
from tests.bench.sequencer import Pool, batch
from tests.lib.paths import scratch
from tests.lib.programs import ORDERS, SIGNED, VERIFY, assemble, build, examples, orders
from tools.lib.abi import address_of, calldata, encode
from tools.lib.crypto import keccak, rlp
from tools.lib.process import run
from tools.lib.waiting import until
from tools.lib.wallet import FIRST_KEY, Key, sign_many

ME, TRADERS = Key(FIRST_KEY), [address_of(0x7000 + i) for i in range(1000)]
AGGREGATION, UNIT = 138e6, 100  # cells
THRESHOLD, UNITS_PER_GAS = 160 * 10**6, 32  # a default chain's, in native units
TABLES = {"alu": "add t0, t0, s0", "bitwise": "xor t0, t0, s0", "compare": "slt t0, t0, s0", "shift": "sra t0, s0, s0",
          "jump": "j .+4", "word": "sw s0, 0(a0)", "subword": "sb s0, 1(a0)", "addi": "addi t0, t0, 1",
          "branch": "beq t0, s0, .+4", "mul": "mulh t0, s0, s0"}
SORT = """#include "tandem.h"
unsigned a[1500], seed;
void tandem_main(bool constructor) {
    for (int i = 0, k; i < 1500 && !constructor; a[k] = seed, i++)
        for (k = i, seed = seed * 1664525 + 1; k > 0 && a[k - 1] > seed; k--) a[k] = a[k - 1];
}"""


def loop(rounds, body, times=1):
    return f"li s0, {rounds}; 1: li a0, 0x10000\n.rept {times}\n{body}\n.endr\naddi s0, s0, -1; bnez s0, 1b"


def sweep(stride):
    """A store every so many bytes of 256 pages."""
    stores = "".join(f"sw s0, {at - 2048}(a0);" for at in range(0, 4096, stride))
    return f"li a0, 0x10800; li t0, 4096; li t1, 0x110800; 2: {stores} add a0, a0, t0; bne a0, t1, 2b"


def children_seconds():
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


class Chain:
    """Calls are (to, data, gas). Each run is one block, after blocks with those of `setup`."""

    def __init__(self, build, folder):
        self.build, self.folder, self.setup = build, folder, []
        self.start, self.controls, self.tip = {"baseFee": "0x3e8"}, [], 1  # controls: entries of the first block
        self.pre = {ME.address: {"nonce": "0x0", "balance": hex(10**27), "code": "0x", "storage": {}}}

    def create(self, code, *arguments):
        self.setup.append((None, code + encode(*arguments).hex(), 2**24))
        return "0x" + keccak(rlp([bytes.fromhex(ME.address[2:]), len(self.setup) - 1]))[12:].hex()

    def execute(self, name, last, succeeds=True):
        nonces, file, blocks = itertools.count(), self.folder / f"{name}.json", [[]]
        for call in self.setup:
            blocks += [[]] * (sum(gas for *_, gas in blocks[-1]) > 5 * 10**7)
            blocks[-1].append(call)
        document = {
            "chain": {"chainId": "0x1092", "gasLimit": hex(10**8), "version": "0x2"}, "pre": self.pre,
            "start": {"timestampMs": "0x18bcfe56800", **self.start},
            "blocks": [{"header": {"version": "0x3"}, "transactions": [
                {"nonce": hex(next(nonces)), "gasLimit": hex(gas), "maxFeePerGas": hex(10**12), "value": "0x0",
                 "maxPriorityFeePerGas": hex(self.tip), "data": data, "secretKey": FIRST_KEY,
                 **({"to": to} if to else {})}
                for to, data, gas in calls]} for calls in (*blocks, last)]}
        document["blocks"][0]["transactions"][:0] = self.controls
        file.write_text(json.dumps(document))
        began = children_seconds()
        said = run(self.build / "tandem", "exec", "block", file, "--json").stdout
        seconds, lines = children_seconds() - began, [json.loads(line) for line in said.splitlines()]
        receipts = [receipt for line in lines for receipt in line.get("transactions", [])][len(self.controls):]
        assert all(receipt["status"] != "skipped" for receipt in receipts), (name, receipts[-1])
        wanted = [True] * len(self.setup) + [succeeds] * len(last)
        assert [receipt["status"] == "success" for receipt in receipts] == wanted, (name, receipts[-1])
        gas, units = (sum(int(str(receipt[key]), 0) for receipt in receipts[len(self.setup):])
                      for key in ("gasUsed", "nativeUsed"))
        return types.SimpleNamespace(gas=gas, units=units, seconds=seconds, file=file, number=len(blocks) + 1,
                                     block=lines[len(blocks)])

    def witness(self, name, calls):
        with scratch(dir=self.folder) as each:
            out = self.execute(name, calls)
            run(self.build / "tandem", "exec", "block", out.file, "--each", "--witness", each / "block")
            out.witness = (each / f"block.{out.number}").replace(self.folder / f"{name}.witness")
        return out

    def plan(self, name, calls):
        """With its used cells, all cells at 3 GiB, and the instructions of its programs."""
        out = self.witness(name, calls)
        said = run(self.build / "tests/prover/segment/show_plans", self.build / "executor/guest/tandem-guest.elf",
                   out.witness).stdout.splitlines()[-1]
        (segments, padded, _), (*_, used, out.instructions) = (map(float, re.findall(r"[\d.]+", part))
                                                               for part in said.split("|")[2:])
        out.cells, out.all = 1e6 * used, 1e6 * padded + segments * AGGREGATION
        return out

    def seconds(self, calls, runs, succeeds=True):
        whole, setup = (min(self.execute("time", some, succeeds).seconds for _ in range(runs)) for some in (calls, []))
        return whole - setup


def open_book(chain, code, name):
    asset = chain.create(code["Preset"], b"T", b"T", 10**18, ME.address)
    book = chain.create(code[name], asset, asset)
    chain.setup.append((asset, calldata("approve(address,uint256)", book, 10**18), 10**5))
    chain.setup += [(book, calldata("deposit(uint256,uint64,address)", side, 10**9, trader), 10**6)
                    for trader in TRADERS for side in (0, 1)]
    return book


def submissions(book, count):
    draw = random.Random(1)
    return [(book, calldata("submit(bytes)", orders(draw, TRADERS)), 4 * 10**6) for _ in range(count)]


def twins(chain, code):
    runs = {}
    for case in (str.lower, str.title):
        token, verifier = chain.create(code[case("token")], 10**9), chain.create(code[case("signature")])
        runs[case("token")] = [(token, calldata("transfer(address,uint256)", to, 5), 10**5) for to in TRADERS[:400]]
        runs[case("book")] = submissions(open_book(chain, code, case("book")), 10)
        runs[case("signature")] = [(verifier, calldata(VERIFY, *SIGNED), 10**6)] * 8
    return runs


def dearest(chain, program):
    """Runs in which a program chooses what fills."""
    texts = {name: loop(16000, word, 256) for name, word in TABLES.items()}
    texts["division"] = loop(200, "divu t0, a0, s0", 256)
    texts["host"] = "li a7, 0x5a;" + loop(200, "ecall", 256)
    texts["lines"], texts["sparse"] = loop(60, sweep(16)), loop(900, sweep(256))
    texts["lines_mul"] = loop(30, sweep(16).replace("(a0);", "(a0); mulh t2, s0, s0;"))
    texts["lines_division"] = loop(30, sweep(32) + "; divu t2, a0, s0" * 2000)
    # Host calls that end a segment soon, so that the next opens the lines again. BLAKE2f has 4,608 rounds.
    for name, opcode, times, words in (
            ("blake2f", 0xfa, 1, {0: -1, 32: 9, 64: 0x10100, 96: 213, 256: 0x120000}),
            ("sha256", 0xfa, 1, {0: -1, 32: 2, 64: 0x10100, 96: 1 << 15}),
            ("keccak", 0x20, 8, {0: 0x10100, 32: 1 << 14}),
            ("mulmod", 0x09, 1000, {0: -1, 32: -1, 64: -3, 92: -1}),
            ("bn254", 0xfa, 8, {0: -1, 32: 7, 64: 0x100c0, 96: 96, 220: 1 << 24, 252: 2 << 24, 256: -1})):
        operands = "".join(f"li t0, {words.get(at, 0)}; sw t0, {at}(a0);" for at in range(0, 288, 4))
        again = "" if name == "mulmod" else operands  # a result replaces the first operand
        texts[f"lines_{name}"] = loop(30, f"{sweep(32)}; li a0, 0x10000; {operands} li a7, {opcode};" +
                                      times * f"ecall; {again}")
    runs = {name: [(chain.create(program(name, text, 256 if "0x110800" in text else 1)), "0x", 2**24)]
            for name, text in texts.items()}
    straight = program("straight", ".rept 16000; mulh t0, s0, s0; .endr; lui t0, 0xabcde")
    copies = [chain.create(straight.replace("b7e2cdab", f"b7e2cd{i:02x}")) for i in range(24)]
    calls = "".join(f"5f5f5f5f5f73{to[2:]}5af150" for to in copies) * 8
    chain.pre[TRADERS[0]] = {"nonce": "0x1", "balance": "0x0", "code": "0x" + calls, "storage": {}}
    return {**runs, "straight": [(TRADERS[0], "0x", 2**24)]}


def measure_twins(chain, code):
    runs = twins(chain, code)
    plans = {name: chain.plan(name, calls) for name, calls in runs.items()}
    for name, what, each, bounds in (("token", "ERC-20 transfer", 1, (1.1, 1.1)),
                                     ("book", "an order", ORDERS, (0.7, 0.35)), ("signature", "Ed25519", 1, (1, 1))):
        for figure, bound in zip(("gas", "cells"), bounds):
            own, twin = (getattr(plans[kind], figure) / each / len(runs[name]) for kind in (name, name.title()))
            row(f"{what}: {own:,.0f} {figure} over Solidity's {twin:,.0f}", f"{own / twin:.2f}", f"<= {bound}",
                own / twin <= bound)
    cells = plans["signature"].cells / plans["signature"].instructions
    row("cells an instruction of Ed25519, all of its run included", f"{cells:.1f}", "<= 75", cells <= 75)


def measure_speed(chain, code):
    sort = build(chain.build / "tandem", chain.folder / "sort", {"main.c": SORT})
    for name, program, count in (("Ed25519", code["signature"], 24), ("insertion sort", sort, 10)):
        calls = [(chain.create(program), calldata(VERIFY, *SIGNED), 10**6)]
        rate = count * chain.plan("speed", calls).instructions / chain.seconds(count * calls, 15) / 1e6
        row(f"{name}: instructions a second in the node", f"{rate:.0f} M", ">= 300 M", rate >= 300)


def measure_prices(chain, runs):
    for name, calls in runs.items():
        plan = chain.plan(name, calls)
        used, paid = (cells / UNIT / plan.units for cells in (plan.cells, plan.all))
        row(f"{name}: used cells; all at 3 GiB, over the price", f"{used:.2f}; {paid:.2f}", "<= 1; 4",
            used <= 1 and paid <= 4)


def unpredictable():
    """Endless programs, by name. x5 to x15 hold noise."""
    draw = random.Random(2)

    def noise():
        return f"x{draw.randrange(5, 16)}"

    def operation():
        name = draw.choice("add sub xor or and sll srl sra slt sltu mul mulh mulhu mulhsu addi xori ori".split())
        return f"{name} x{draw.randrange(16, 24)}, {noise()}, {7 if name.endswith('i') else noise()}"

    def branch():
        return f"{draw.choice(('blt', 'bge', 'bltu', 'bgeu'))} {noise()}, {noise()}, .+8"

    def access():
        return f"and t3, {noise()}, t4; add t3, t3, t5; {draw.choice(('lw', 'sw', 'lb', 'sh'))} a6, 0(t3)"

    def text(kinds, count):
        seeds = "".join(f"li x{r}, {draw.getrandbits(31)};" for r in range(5, 16))
        body = (f"add x{5 + i // 8 % 11}, x{5 + i // 8 % 11}, {noise()}" if i % 8 == 0 else draw.choice(kinds)()
                for i in range(count))
        stir = "".join(f"mulhu t3, x{r}, t6; add x{r}, t3, t6; add t6, t6, x{r};" for r in range(5, 16))
        return f"{seeds} li t4, 0xffffc; li t5, 0x10000; li t6, 0x9e3779b1; 1: {stir} {';'.join(body)}; nop; j 1b"

    return {"random opcodes": text([operation], 16000), "random branches": text([branch], 16000),
            "opcodes and accesses": text([operation] * 4 + [access], 11000),
            "accesses alone": text([lambda: f"{draw.choice(('lw', 'lh', 'sw', 'sb', 'lbu'))} a6, 0(t5)"], 16000),
            "opcodes and branches": text([operation, branch], 16000),
            "branches and jumps": text([operation, branch, branch, lambda: "j .+4"], 16000)}


def hashing_first(chain, program):
    """A contract that spends on Keccak the units that the cap on instructions leaves, and then calls `program`."""
    hashes = "5b610fa060012050622dc6c05a115f57"  # of 4,000 bytes, while 3 M gas are left
    address = "0x" + keccak(program.encode())[12:].hex()
    chain.pre[address] = {"nonce": "0x1", "balance": "0x0", "storage": {},
                          "code": f"0x{hashes}5f5f5f5f5f73{program[2:]}5af1"}
    return address


def measure_blocks(chain, program):
    """Transactions that end just below the default threshold, and then one with all its gas."""
    programs = {name: chain.create(program(f"slow{i}", text, 256)) for i, (name, text) in
                enumerate(unpredictable().items())}
    for name, to in programs.items():
        calls = [(to, "0x", THRESHOLD // UNITS_PER_GAS // 5)] * 5 + [(hashing_first(chain, to), "0x", 2**24)]
        units, seconds = chain.execute("slow", calls, succeeds=False).units, chain.seconds(calls, 3, False)
        row(f"a full block of {name}, {units / 1e6:.0f} M units", f"{seconds:.2f} s", "<= 1 s", seconds <= 1)


def measure_sequencer(chain, code):
    book = open_book(chain, code, "book")
    with started(types.SimpleNamespace(tandem=chain.build / "tandem", folder="."), "--profile", "single", "--protocol",
                 3, "--gas-limit", 2 * 10**9, "--prover", "off", "--data", "validium", nodes=1, l1="anvil") as net:
        until("version 3", lambda: net.l2("tandem_getProtocol")["protocolVersion"] == "0x3", 120)
        for calls in (chain.setup, submissions(book, 1000)):
            sent = [(ME, to, 0, gas, bytes.fromhex(data[2:])) for to, data, gas in calls]
            bodies = [batch([raw.encode() for raw in sign_many(net.l2, sent[i:i + 25])])
                      for i in range(0, len(sent), 25)]
            began = time.monotonic()
            with Pool(net.base) as client:
                for body in bodies:
                    client.send(body, None)
                    until("a receipt", lambda: client.answered(1), 60, 0)
        rate = int(ORDERS * len(sent) / (time.monotonic() - began))
    row("orders a second on one sequencer, until their receipts", f"{rate:,}", ">= 30,000", rate >= 30000)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=lambda path: pathlib.Path(path).resolve())
    parser.add_argument("--only", default="twins,speed,prices,blocks,sequencer")
    parser.add_argument("--corpus", type=pathlib.Path, help="only write witnesses there, for show_plans")
    args = parser.parse_args()
    with scratch() as folder:
        def program(name, *rest):
            return assemble(args.build / "tandem", folder / name, *rest)

        if args.corpus:
            chain = Chain(args.build, args.corpus)
            runs = twins(chain, examples(args.build / "tandem", folder))
            for name in ("token", "book", "signature"):
                print(chain.witness(name, runs[name]).witness)
            return
        code = examples(args.build / "tandem", folder) if re.search("twins|speed|sequencer", args.only) else None
        parts = {"twins": lambda chain: measure_twins(chain, code),
                 "speed": lambda chain: measure_speed(chain, code),
                 "prices": lambda chain: measure_prices(chain, dearest(chain, program)),
                 "blocks": lambda chain: measure_blocks(chain, program),
                 "sequencer": lambda chain: measure_sequencer(chain, code)}
        for name in args.only.split(","):
            parts[name](Chain(args.build, folder))


if __name__ == "__main__":
    main()
