"""The code of tools/checker/manuals, run on integers, agrees with other people's implementations and vectors.

So a specification cannot repeat a table's mistake. The two interpreters here join the manuals' functions as the
specifications do. Usage: test_manuals.py VECTORS_FOLDER
"""
import collections
import hashlib
import itertools
import json
import random
import re
import shutil
import subprocess
import sys
import tarfile
import unittest
from pathlib import Path

from checker.bounds import P
from checker.engine.poly import Poly
from checker.manuals import evm, keccak, poseidon2, program, riscv, secp256k1
from tests.lib.anvil import ETHEREUM, NO_ANVIL, Anvil
from tests.lib.counted import run_counted
from tests.lib.paths import ANVIL, scratch
from tools.lib.waiting import scaled

VECTORS = Path(sys.argv[1])
STATE_TESTS, POSEIDON2 = VECTORS / "eest_osaka.tar.xz", VECTORS / "poseidon2_koalabear.json"
GCC, OBJDUMP, QEMU = "riscv64-unknown-elf-gcc", "riscv64-unknown-elf-objdump", "qemu-riscv32"


def needs(*commands):
    return unittest.skipUnless(all(map(shutil.which, commands)), f"needs {' and '.join(commands)} (tools/deps.sh)")


def output(*command, given=b""):
    return subprocess.run(command, input=given, stdout=subprocess.PIPE, check=True, timeout=scaled(60)).stdout


def edges(bits):
    """Returns the words around 0, the middle bit and the sign, and the shift amounts around the width."""
    return [(x + step) % 2**bits for x in (0, bits, 2**(bits // 2), 2**(bits - 1)) for step in (-1, 0, 1)]


def operand_pairs(rng, bits):
    """Returns all pairs of edges, random pairs, and bits' positions as shift amounts and as the only difference."""
    pairs = list(itertools.product(edges(bits), repeat=2))
    for position in range(0, bits, 1 if bits == 32 else 7):
        x = rng.getrandbits(bits)
        pairs += [(x, rng.getrandbits(bits)), (x, x ^ 1 << position), (x, position), (position, x)]
    return pairs


# ---- RISC-V

TEXT, RECORDS, RECORD_BYTES = 0x1_0000, 0x4000_0000, 8
# The test has its own lists, so that it misses an instruction which the manual loses.
R_TYPE = "add sub slt sltu and or xor sll srl sra mul mulh mulhsu mulhu".split()
I_TYPE, SHIFTS = "addi slti sltiu andi ori xori".split(), "slli srli srai".split()
B_TYPE = "beq bne blt bge bltu bgeu".split()
ACCESSES = {"lb": 1, "lbu": 1, "lh": 2, "lhu": 2, "lw": 4, "sb": 1, "sh": 2, "sw": 4}
MNEMONICS = {*R_TYPE, *I_TYPE, *SHIFTS, *B_TYPE, *ACCESSES, "lui", "auipc", "jal", "jalr"}


def immediates(rng, bits):
    """Returns signed numbers: the extremes, each bit alone, and random ones."""
    top = 2**(bits - 1)
    return [0, -1, -top, top - 1, *(2**k for k in range(bits - 1)), *(rng.randrange(-top, top) for _ in range(8))]


def offsets(rng, bits):
    """Returns even distances that leave room for the instructions of `leap`."""
    return [2 * x if abs(x) >= 6 else 2 * x + 32 for x in immediates(rng, bits - 1)] + [-12]


def leap(instruction, offset):
    """Returns code whose instruction goes to a label at this distance. The record shows whether it arrived."""
    arrive = "1: sw {record}, 4({record})"
    if offset > 0:
        return f"{instruction} 1f; jump 2f, {{spare}}; .fill {offset - 12}; {arrive}; 2:"
    return f"jump 3f, {{spare}}; {arrive}; jump 2f, {{spare}}; .fill {-offset - 12}; 3: {instruction} 1b; 2:"


def riscv_cases(rng):
    """Yields assembly with the registers left open. `base` is not x0, and `spare` is free for any use."""
    for a, b in operand_pairs(rng, 32):
        given = f"li {{rs1}}, {a}; li {{rs2}}, {b}; "
        yield from (given + name + " {rd}, {rs1}, {rs2}" for name in R_TYPE)
        yield from (given + leap(name + " {rs1}, {rs2},", 12) for name in B_TYPE)
    for a in edges(32) + [rng.getrandbits(32) for _ in range(2)]:
        for name, x in [*itertools.product(I_TYPE, immediates(rng, 12)), *itertools.product(SHIFTS, range(32))]:
            yield f"li {{rs1}}, {a}; {name} {{rd}}, {{rs1}}, {x}"
    for name, x in itertools.product(("lui", "auipc"), immediates(rng, 20)):
        yield f"{name} {{rd}}, {x % 2**20}"
    for name, offset in itertools.product(B_TYPE, offsets(rng, 13)):
        yield from (f"li {{base}}, {a}; " + leap(name + " x0, {base},", offset) for a in (0, 1))
    yield from (leap("jal {rd},", offset) for offset in offsets(rng, 21))
    for x, odd in itertools.product(immediates(rng, 12), (0, 1)):
        yield f"la {{base}}, 1f + {odd - x}; jalr {{rd}}, {x}({{base}}); .skip 4; 1:"
    for name, size in ACCESSES.items():
        for place, x in itertools.product(range(0, 4, size), immediates(rng, 12)):
            word = rng.choice((rng.getrandbits(32), rng.choice((0x7F7F7F7F, 0x80808080, 0x7FFF8000, 0x80007FFF))))
            yield (f"li {{spare}}, {word}; sw {{spare}}, 4({{record}}); li {{rd}}, {rng.getrandbits(32)}; "
                   f"li {{base}}, {4 + place - x}; add {{base}}, {{base}}, {{record}}; {name} {{rd}}, {x}({{base}})")


def with_registers(rng, case, address):
    """Returns a case that leaves rd in the first word of its record. Operands may be x0, and may be one register."""
    record, spare, base, *others = rng.sample(range(1, 32), 31)
    rd, rs1, rs2 = rng.choices([0, base, *others], k=3)
    names = {"record": record, "spare": spare, "base": base, "rd": rd, "rs1": rs1, "rs2": rs2}
    code = f"li {{record}}, {address}; {case}; sw {{rd}}, 0({{record}})"
    return code.format_map({name: f"x{number}" for name, number in names.items()})


def assemble(folder, lines):
    """Returns an ELF file whose first byte is loaded at TEXT."""
    output(GCC, "-march=rv32im", "-mabi=ilp32", "-mno-relax", "-nostdlib", f"-Wl,-Ttext-segment={TEXT:#x}",
           f"-Wl,-Tbss={RECORDS:#x}", "-x", "assembler", "-", "-o", folder / "program",
           given="\n".join([".globl _start; _start:", *lines, ""]).encode())
    return folder / "program"


def execute(operation, pc, x, memory):
    """Changes the registers `x` and the memory's words, and returns the next pc."""
    name, rd, rs1, rs2, immediate, offset = operation
    if name in riscv.BRANCHES:
        return pc + 4 + (offset if riscv.BRANCHES[name](x[rs1], x[rs2]) else 0)
    if name == "jump":
        target, x[rd] = riscv.jump_target(x[rs1], offset), immediate
        return target
    index, place = divmod((x[rs1] + offset) % riscv.WORD, 4)
    if name in riscv.LOADS:
        x[rd] = riscv.load(name, memory[index], place)
    elif name in riscv.STORES:
        memory[index] = riscv.store(name, memory[index], place, x[rd])
    else:
        x[rd] = riscv.compute(name, x[rs1], immediate if name in riscv.WITH_IMMEDIATE else x[rs2])
    return pc + 4


def run_riscv(image):
    """Returns the memory at the first ecall, and the mnemonics that ran. No instruction may run twice."""
    x, memory, ran = [0] * (program.SINK + 1), collections.defaultdict(int), {}
    pc = int.from_bytes(image[24:28], "little")  # e_entry
    while (word := int.from_bytes(image[pc - TEXT:pc - TEXT + 4], "little")) != program.ECALL_WORD:
        instruction = riscv.decode(word)
        assert instruction and pc not in ran, f"the manual goes astray at {pc:#x}"
        ran[pc] = instruction.mnemonic
        pc = execute(program.operation(instruction, pc), pc, x, memory)
    return memory, set(ran.values())


class Riscv(unittest.TestCase):
    @needs(GCC, QEMU)
    def test_every_instruction_does_what_it_does_in_qemu(self):
        rng = random.Random(1)
        cases = [with_registers(rng, case, RECORDS + RECORD_BYTES * i) for i, case in enumerate(riscv_cases(rng))]
        size = RECORD_BYTES * len(cases)
        clear = [f"li x{number}, 0" for number in range(1, 32)]
        write_and_exit = f"li a0, 1; li a1, {RECORDS}; li a2, {size}; li a7, 64; ecall; li a0, 0; li a7, 93; ecall"
        with scratch() as folder:
            path = assemble(folder, [*clear, *cases, write_and_exit, f".bss; .skip {size}"])
            records = memoryview(output(QEMU, path)).cast("I")
            memory, ran = run_riscv(path.read_bytes())
        self.assertEqual(records.nbytes, size)
        for i, word in enumerate(records):
            self.assertEqual(memory[RECORDS // 4 + i], word, cases[4 * i // RECORD_BYTES])
        self.assertEqual(ran, MNEMONICS)

    @needs(GCC, OBJDUMP)
    def test_no_other_word_is_decoded(self):
        opcodes = [opcode for opcode in range(3, 128, 4) if opcode % 32 != 31]  # the others begin longer instructions
        words = [funct7 << 25 | 3 << 20 | 2 << 15 | funct3 << 12 | 1 << 7 | opcode
                 for opcode in opcodes for funct3 in range(8) for funct7 in range(128)]
        with scratch() as folder:
            listing = output(OBJDUMP, "-d", "-M", "no-aliases", assemble(folder, [f".insn 4, {w}" for w in words]))
        names = re.findall(r"^ +\w+:\t\w{8} +\t(\S+)", listing.decode(), re.M)
        for word, name in zip(words, names, strict=True):
            # objdump also shows shifts by 32 or more, which only RV64 has.
            is_legal = name in MNEMONICS and not (name in SHIFTS and word >> 25 & 1)
            instruction = riscv.decode(word)
            self.assertEqual(instruction and instruction.mnemonic, name if is_legal else None, hex(word))
            self.assertEqual([riscv.decode(word - low) for low in (1, 2, 3)], [None] * 3, "a compressed instruction")


# ---- EVM

STOP, POP, MSTORE, SSTORE, JUMP, JUMPI, JUMPDEST, PUSH1, PUSH32 = 0x00, 0x50, 0x52, 0x55, 0x56, 0x57, 0x5B, 0x60, 0x7F
STEPS_MAX = 2000


class Unsupported(Exception):
    """The code needs more than the manual's opcodes, STOP and one SSTORE to each slot, or is a long loop."""


class ExceptionalHalt(Exception):
    """The call fails, and uses all its gas."""


def halt_unless(condition):
    if not condition:
        raise ExceptionalHalt


def data_bytes(code):
    return code - PUSH1 + 1 if PUSH1 <= code <= PUSH32 else 0


class Frame:
    """One call. It adds what the manual leaves to the guest: the growth of memory, padding, and storage."""

    def __init__(self, code, data, gas, storage):
        self.code, self.data, self.gas, self.storage = code, data, gas, storage
        self.pc, self.stack, self.memory, self.written, self.refund = 0, [], bytearray(), {}, 0
        self.trace = []

    def run(self):
        """Returns whether the call succeeds. The trace has the state before each of the manual's opcodes, and STOP."""
        try:
            for _ in range(STEPS_MAX):
                code = self.code[self.pc] if self.pc < len(self.code) else STOP
                if code == STOP:
                    self.trace.append((self.pc, "STOP", self.gas, self.stack))
                    return True
                if code == SSTORE:
                    self.store(*self.take(2))
                elif code in evm.OPCODES:
                    self.step(code)
                else:
                    break
        except ExceptionalHalt:
            self.gas, self.written, self.refund = 0, {}, 0
            return False
        raise Unsupported

    def step(self, code):
        name, removed, added, gas = evm.OPCODES[code]
        self.trace.append((self.pc, name, self.gas, self.stack))
        self.pay(gas)
        results = self.results(code, name, self.take(removed))
        assert len(results) == added, f"{name} adds {len(results)} items"
        self.stack = results + self.stack
        halt_unless(len(self.stack) <= 1024)

    def take(self, count):
        """Moves past the opcode, and returns its operands. The top of the stack is the first item."""
        halt_unless(len(self.stack) >= count)
        operands, self.stack, self.pc = self.stack[:count], self.stack[count:], self.pc + 1
        return operands

    def pay(self, gas):
        self.gas -= gas
        halt_unless(self.gas >= 0)

    def results(self, code, name, operands):
        if name in evm.COMPUTED:
            return [evm.compute(name, operands)]
        if name.startswith("PUSH"):
            start, self.pc = self.pc, self.pc + code - evm.PUSH0
            return [evm.big_endian(self.code[start:self.pc].ljust(self.pc - start, b"\0"))]
        if name.startswith("DUP"):
            return [operands[-1], *operands]
        if name.startswith("SWAP"):
            return [operands[-1], *operands[1:-1], operands[0]]
        if name == "CALLDATALOAD":
            return [evm.big_endian(self.data[operands[0]:operands[0] + 32].ljust(32, b"\0"))]
        if name == "MLOAD":
            return [evm.big_endian(self.memory[self.grown(operands[0])])]
        if name == "MSTORE":
            self.memory[self.grown(operands[0])] = operands[1].to_bytes(32, "big")
        elif name == "JUMP" or name == "JUMPI" and operands[1]:
            self.jump(operands[0])
        return []

    def grown(self, offset):
        """Pays for the memory up to an item, and returns the item's place."""
        old = len(self.memory) // 32
        new = max(old, (offset + 63) // 32)
        self.pay(3 * (new - old) + new**2 // 512 - old**2 // 512)
        self.memory += bytes(32 * (new - old))
        return slice(offset, offset + 32)

    def jump(self, target):
        self.pc = 0
        while self.pc < min(target, len(self.code)):
            self.pc += 1 + data_bytes(self.code[self.pc])
        halt_unless(self.pc == target < len(self.code) and self.code[target] == evm.JUMPDEST)

    def store(self, slot, value):
        """The first write to a cold slot, by EIP-2200, EIP-2929 and EIP-3529."""
        if slot in self.written:
            raise Unsupported
        old = self.storage.get(slot, 0)
        halt_unless(self.gas > 2300)
        self.pay(2100 + (100 if value == old else 2900 if old else 20_000))
        self.refund += 4800 if old and not value else 0
        self.written[slot] = value


def state_cases():
    """Yields the valid legacy transactions that call a contract, each with its name and the states around it."""
    with tarfile.open(STATE_TESTS, "r|xz") as archive:
        for member in archive:
            for name, test in json.load(archive.extractfile(member)).items() if member.name.endswith(".json") else ():
                tx, pre = test["transaction"], test["pre"]
                if "gasPrice" not in tx or "accessLists" in tx or pre.get(tx["to"], {}).get("code", "0x") == "0x":
                    continue
                for post in test["post"]["Osaka"]:
                    if "expectException" not in post and tx["sender"] != test["env"]["currentCoinbase"]:
                        at = post["indexes"]
                        chosen = {"data": tx["data"][at["data"]], "gasLimit": tx["gasLimit"][at["gas"]],
                                  "value": tx["value"][at["value"]]}
                        yield name, tx | chosen, pre, post["state"]


def storage_of(account):
    return {int(slot, 16): int(value, 16) for slot, value in account["storage"].items() if int(value, 16)}


def transact(tx, account):
    """Returns the frame after a transaction, and what its sender pays. The price of data is that of EIP-7623."""
    data, limit = bytes.fromhex(tx["data"][2:]), int(tx["gasLimit"], 16)
    tokens = 4 * len(data) - 3 * data.count(0)
    frame = Frame(bytes.fromhex(account["code"][2:]), data, limit - 21_000 - 4 * tokens, storage_of(account))
    value = int(tx["value"], 16) if frame.run() else 0
    used = limit - frame.gas
    return frame, value + int(tx["gasPrice"], 16) * max(used - min(frame.refund, used // 5), 21_000 + 10 * tokens)


def push(*items):
    """Returns code that leaves the first item on top."""
    return b"".join(bytes([PUSH32]) + item.to_bytes(32, "big") for item in reversed(items))


def evm_programs(rng):
    """Yields code that runs each opcode on just enough items, on one too few, and on edge operands."""
    for code, (name, removed, _, _) in evm.OPCODES.items():
        data = rng.randbytes(data_bytes(code))
        for count in {removed, max(removed - 1, 0)}:
            yield push(*rng.sample(range(1, 64), count)) + bytes([code]) + data
        if name in evm.COMPUTED:
            operands = sorted({pair[:removed] for pair in operand_pairs(rng, 256)})
            yield b"".join(push(*items) + bytes([code, POP]) for items in operands)
        elif name in ("MLOAD", "CALLDATALOAD"):
            for offset in edges(256) + [31, 32, 33, 63, 64]:
                yield push(7, rng.getrandbits(256)) + bytes([MSTORE]) + push(offset) + bytes([code])
    # The bytes from 66 on are the jump, PUSH1 with a JUMPDEST as its data, a JUMPDEST, and the end.
    for code, target, condition in itertools.product((JUMP, JUMPI), (66, 68, 69, 70, 2**32 + 69), (0, 1, 2**255)):
        yield push(target, condition) + bytes([code, PUSH1, JUMPDEST, JUMPDEST])


class Evm(unittest.TestCase):
    @unittest.skipUnless(STATE_TESTS.is_file(), f"{STATE_TESTS.name} not found in the vectors folder")
    def test_storage_and_gas_are_those_of_the_execution_specs(self):
        cases, stores = 0, 0
        for name, tx, pre, post in state_cases():
            try:
                frame, paid = transact(tx, pre[tx["to"]])
            except Unsupported:
                continue
            storage = {slot: value for slot, value in (frame.storage | frame.written).items() if value}
            self.assertEqual(storage, storage_of(post[tx["to"]]), name)
            self.assertEqual(paid, int(pre[tx["sender"]]["balance"], 16) - int(post[tx["sender"]]["balance"], 16), name)
            cases, stores = cases + 1, stores + bool(frame.written)
        # A mistake must not hide by making its cases unsupported.
        self.assertGreaterEqual(cases, 235)
        self.assertGreaterEqual(stores, 171)

    @unittest.skipUnless(ANVIL, NO_ANVIL)
    def test_every_opcode_steps_as_in_anvil(self):
        rng, contract, gas, completed = random.Random(1), "0x" + "c0" * 20, 1_000_000, set()
        programs, data = [code + bytes([STOP]) for code in evm_programs(rng)], rng.randbytes(64)
        call = {"to": contract, "data": "0x" + data.hex(), "gas": hex(gas)}
        with Anvil(*ETHEREUM) as anvil:
            answers = anvil.many("debug_traceCall", [
                (call, "latest", {"stateOverrides": {contract: {"code": "0x" + code.hex()}}}) for code in programs])
        for code, answer in zip(programs, answers, strict=True):
            steps = [(step["pc"], step["op"], step["gas"], [int(item, 16) for item in reversed(step["stack"])])
                     for step in answer["structLogs"]]
            frame = Frame(code, data, answer["structLogs"][0]["gas"], {})
            succeeds = frame.run()
            for i, (ours, theirs) in enumerate(itertools.zip_longest(frame.trace, steps)):
                self.assertEqual(ours, theirs, f"after {steps[i - 1:i]}")
            self.assertEqual(succeeds, not answer["failed"], code.hex())
            completed |= {name for _, name, _, _ in steps[:-1]}
        self.assertEqual(completed, {opcode.name for opcode in evm.OPCODES.values()})


# ---- Hashes and the curve

def sha3_256(message, rounds=keccak.ROUNDS):
    """The sponge of FIPS 202, whose rate is 136 bytes, around the manual's step mappings."""
    padded = bytearray(message + b"\x06" + bytes(-(len(message) + 1) % 136))
    padded[-1] |= 0x80
    state = [0] * 1600
    for at in range(0, len(padded), 136):
        block = int.from_bytes(padded[at:at + 136], "little")
        state = [bit ^ block >> i & 1 for i, bit in enumerate(state)]
        for number in range(rounds):
            moved = [Poly.of(bit) for bit in keccak.pi(keccak.rho(keccak.theta(state)))]
            state = [bit.constant for bit in keccak.iota(keccak.chi(moved), number)]
    return sum(bit << i for i, bit in enumerate(state[:256])).to_bytes(32, "little")


class Keccak(unittest.TestCase):
    def test_sha3_is_that_of_hashlib(self):
        message = random.Random(1).randbytes(200)  # with two blocks, every bit of the first permutation counts
        self.assertEqual(sha3_256(message), hashlib.sha3_256(message).digest())

    def test_a_round_fewer_gives_another_digest(self):
        self.assertNotEqual(sha3_256(b"", keccak.ROUNDS - 1), hashlib.sha3_256(b"").digest())


@unittest.skipUnless(POSEIDON2.is_file(), f"{POSEIDON2.name} not found in the vectors folder")
class Poseidon2(unittest.TestCase):
    def matches(self, **options):
        """Returns for each known answer whether the manual gives it."""
        return [[x.constant % P for x in poseidon2.permute([Poly.of(x) for x in kat["in"]], **options)] == kat["out"]
                for kat in json.loads(POSEIDON2.read_text())["width_24"]["kat"]]

    def test_the_known_answers(self):
        self.assertEqual(self.matches(), [True] * 4)

    def test_another_s_box_gives_none_of_them(self):
        self.assertEqual(self.matches(cube=lambda x: (x * x).mod()), [False] * 4)


def multiple(k):
    """Returns k times the generator: the public key that OpenSSL derives from an ECPrivateKey of SEC 1."""
    private = bytes.fromhex(f"302e 020101 0420 {k:064x} a007 0605 2b8104000a")
    public = output("openssl", "pkey", "-inform", "DER", "-pubout", "-outform", "DER", given=private)
    return int.from_bytes(public[-64:-32], "big"), int.from_bytes(public[-32:], "big")


@needs("openssl")
class Secp256k1(unittest.TestCase):
    def assert_only_sum(self, result, first, second, line):
        (x, y), (rise, run) = result, line
        slope = rise * pow(run, -1, secp256k1.PRIME) % secp256k1.PRIME
        self.assertTrue(secp256k1.is_congruent(slope * run, rise))
        self.assertTrue(secp256k1.is_sum(result, first, second, slope))
        self.assertFalse(secp256k1.is_congruent((slope + 1) * run, rise))
        # The last lies on the line, so that only the equation for x refuses it.
        for wrong in ((x + 1, y), (x, y + 1), (x, -y), (y, x), first, (x + 1, y - slope)):
            self.assertFalse(secp256k1.is_sum(wrong, first, second, slope), wrong)

    def test_sums_and_doubles_are_those_of_openssl_and_no_others(self):
        rng = random.Random(1)
        for j, k in [(1, 2), (3, 1), *((rng.getrandbits(254), rng.getrandbits(254)) for _ in range(3))]:
            first, second = multiple(j), multiple(k)
            self.assert_only_sum(multiple(j + k), first, second, secp256k1.chord(first, second))
            self.assert_only_sum(multiple(2 * j), first, first, secp256k1.tangent(first))


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
