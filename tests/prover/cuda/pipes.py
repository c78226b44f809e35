#!/usr/bin/env python3
"""What the machine code allows at best, without a device: for how long a kernel keeps each unit of a multiprocessor busy.
From that follow the ceilings of whole cards, and the least number of cards for a gas rate.  Part of `make bench`.

A quarter of a multiprocessor issues one instruction a cycle for a warp.  Its adder (ALU) and its multiplier (FMA) each take two
cycles for one, and a product with an upper word takes four: the stall counts that ptxas itself puts between such instructions.
Waiting for memory or for results is not counted, so a device can only be slower."""
import argparse
import collections
import json
import math
import operator
import os
import re
import shutil
import subprocess
import sys

ADDER = re.compile(r"IADD3|V?I(ADD)?MNMX|P?LOP3|SHF|LEA|ISETP|SEL|MOV|PRMT|SGXT")
ARGUMENTS_AT = {"sm_80": 0x160, "sm_90": 0x210}  # in constant bank 0
STEPS_MAX = 10**6

# From NVIDIA's data sheets: architecture, multiprocessors, boost clock in Hz, bytes a second of the memory.
CARDS = {"H200": ("sm_90", 132, 1.98e9, 4.8e12), "H100 SXM": ("sm_90", 132, 1.98e9, 3.35e12),
         "A100 SXM 80 GB": ("sm_80", 108, 1.41e9, 2.039e12)}
THREADS = 4 * 32  # that a multiprocessor serves at once: a warp in each quarter
PERMUTATION, NTT_ELEMENT = "Poseidon2, a permutation", "NTT of 2^21, an element"
# At rate 1/2 a cell is transformed three times, each in two passes that read and write it, and hashed on two cosets.
CELL_TRANSFORMS, NTT_BYTES, CELL_PERMUTATIONS = 3, 16, 2 / 15
TRANSFER_GAS = 21_000

# As gpu_measure launches them: a kernel, the words of its arguments that branches depend on by their offsets (kernels.h), and
# how much of the work a thread does.
LEAVES, NTT = {24: 60, 32: 0, 40: 0}, {48: 21}
WORK = {"a product": [("products", {}, 1024)],
        "a sum": [("additions", {}, 1024)],
        PERMUTATION: [("p2_leaves", LEAVES, 4)],
        NTT_ELEMENT: [("ntt_low", NTT, 16), ("ntt_high", NTT, 32)]}

# What counters of loops are made with, by opcode without the U of the uniform unit.
WORDS = [(r"MOV|LDC|R2UR", lambda a: a), (r"IADD3|VIADD", lambda *terms: sum(terms)),
         (r"IMAD(\.MOV|\.IADD|\.SHL)?(\.U32)?", lambda a, b, c: a * b + c), (r"SHF\.L\.U32", lambda a, n, _: a << n)]


class Thread:
    """The first of a launch.  Of its registers it knows only what follows from the arguments; None is unknown."""

    def __init__(self, arguments):
        self.known = {"RZ": 0, "URZ": 0, "SRZ": 0, "PT": 1, "UPT": 1, "SR_TID.X": 0, **arguments}

    def read(self, operand):
        if re.fullmatch(r"-?0x\w+", operand):
            return int(operand, 16) % 2**32
        value = self.known.get(operand.lstrip("!-").removesuffix(".reuse"))
        return value if value is None else {"!": 1 - value, "-": -value % 2**32}.get(operand[0], value)

    def results(self, opcode, sources):
        values = list(map(self.read, sources))
        if opcode in ("CS2R", "S2R", "S2UR"):
            return values * (2 if opcode == "CS2R" else 1)
        if opcode == "HFMA2.MMA" and sources == ["-RZ", "RZ", "0", "0"]:
            return [0]
        if opcode == "LDC.64":
            return [*values, self.read(re.sub(r"0x\w+(?=]$)", lambda at: hex(int(at[0], 16) + 4), sources[0]))]
        if opcode == "PLOP3.LUT" and None not in values:
            return [values[4] >> (4 * values[1] + 2 * values[2] + values[3]) & 1]
        if (test := re.fullmatch(r"ISETP\.(\w\w)(?:\.U32)?\.(AND|OR)", opcode)) and None not in values:
            held = getattr(operator, test[1].lower())(values[1], values[2])  # all are small, so signs do not matter
            return [held & values[3] if test[2] == "AND" else held | values[3]]
        for pattern, function in WORDS:
            if re.fullmatch(pattern, opcode) and None not in values:
                return [function(*values) % 2**32]
        return [None] * (4 if ".128" in opcode else 2 if re.search(r"\.(64|WIDE)", opcode) else 1)

    def execute(self, opcode, operands, surely):
        if target := re.fullmatch(r"(U?[RP])(\d+)", operands[0]):
            for i, value in enumerate(self.results(opcode.removeprefix("U"), operands[1:])):
                self.known[f"{target[1]}{int(target[2]) + i}"] = value if surely else None
            for carry in operands[1:3] if "IADD3" in opcode or "LEA" in opcode else []:
                if re.fullmatch(r"U?P\d", carry):
                    self.known[carry] = None


def cycles_of(sass, arguments):
    """A branch that depends on anything else skips work at the edge of a matrix, and is not taken."""
    code = re.findall(r"/\*[0-9a-f]+\*/\s+(?:@(\S+) )?([\w.]+) *(.*?) ?;", sass)
    thread, cycles, at = Thread(arguments), collections.Counter(), 0
    while cycles["issue"] < STEPS_MAX:
        guard, opcode, operands = code[at]
        runs, operands, at = thread.read(guard or "PT"), operands.split(", "), at + 1
        cycles["issue"] += 1
        if opcode.startswith("IMAD") or opcode == "VIADD":
            cycles["multiplier"] += 4 if ".WIDE" in opcode or ".HI" in opcode else 2
        elif ADDER.match(opcode):
            cycles["adder"] += 2
        if opcode == "EXIT" and runs:
            return cycles
        if opcode.startswith(("BRA", "CALL.REL.NOINC")):
            to = int(operands[-1], 16) // 16
            runs = runs and (len(operands) == 1 or thread.read(operands[0]))
            if runs is None and to < at:
                break
            at = to if runs else at
        elif runs != 0:
            thread.execute(opcode, operands, runs)
    return sys.exit(f"the end of a loop near {16 * at:#x} does not follow from what WORDS knows")


def show(cuobjdump, fatbin, architecture):
    """Returns the least cycles of each piece of work."""
    least = {}
    print(f"{architecture + ', cycles of a warp':28}{'issue':>10}{'adder':>10}{'multiplier':>12}{'at least':>10}")
    for work, kernels in WORK.items():
        total = collections.Counter()
        for kernel, arguments, each in kernels:
            sass = subprocess.check_output([cuobjdump, "-sass", "-arch", architecture, "-fun", f"td_{kernel}", fatbin], text=True)
            cycles = cycles_of(sass, {f"c[0x0][{ARGUMENTS_AT[architecture] + at:#x}]": word for at, word in arguments.items()})
            total.update({unit: count / each for unit, count in (*cycles.items(), ("least", max(cycles.values())))})
        print(f"  {work:26}{total['issue']:10.1f}{total['adder']:10.1f}{total['multiplier']:12.1f}{total['least']:10.1f}")
        least[work] = total["least"]
    return least


def show_cards(least, transfer_cells, gas_rate):
    """Only hashing and transforms count, so a card can only be slower.  transfer_cells may be None."""
    print("\nceilings, not measurements: nothing has run on a device")
    print(f"{'a second':16}{'G permutations':>16}{'G NTT elements':>16}{'G cells':>9}"
          + (f"{'transfers':>11}{'M gas':>7}   cards for {gas_rate:,} gas a second" if transfer_cells else ""))
    for name, (architecture, multiprocessors, clock, bandwidth) in CARDS.items():
        cycles = multiprocessors * THREADS * clock
        permutations = cycles / least[architecture][PERMUTATION]
        elements = min(cycles / least[architecture][NTT_ELEMENT], bandwidth / NTT_BYTES)
        cells = 1 / (CELL_PERMUTATIONS / permutations + CELL_TRANSFORMS / elements)
        line = f"  {name:14}{permutations / 1e9:16.2f}{elements / 1e9:16.0f}{cells / 1e9:9.1f}"
        if transfer_cells:
            transfers = cells / transfer_cells
            gas = transfers * TRANSFER_GAS
            line += f"{transfers:11,.0f}{gas / 1e6:7.0f}   at least {math.ceil(gas_rate / gas)}"
        print(line)
    if transfer_cells:
        print(f"an ether transfer has {transfer_cells / 1e6:.2f} M cells, with padding and aggregation")


def cells_of_transfer(program, guest):
    block = json.loads(subprocess.check_output([program, "transfers", guest]))["ether"]
    return (block["cells"] + block["aggregation_cells"]) / block["transfers"]


def toolkit_of(nvcc):
    """What is on the path may be a link or a wrapper; nvcc itself knows where its toolkit is."""
    steps = subprocess.run([nvcc, "--dryrun", "-E", "-x", "cu", os.devnull], capture_output=True, text=True, check=False)
    top = re.search(r"#\$ TOP=(.*)", steps.stderr)
    return os.path.join(top[1], "bin") if top else os.path.dirname(nvcc)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("fatbin", nargs="?", help="prover/cuda/kernels.fatbin of a build with CUDA")
    parser.add_argument("folder", nargs="?", help="of cuobjdump and nvdisasm, if they are not on the path")
    parser.add_argument("--nvcc", help="look for those two in this compiler's toolkit")
    parser.add_argument("--transfers", nargs=2, metavar=("BENCH_PROVER_MACHINE", "GUEST"),
                        help="count a transfer's cells with these, for the ceilings in gas")
    parser.add_argument("--gas-rate", type=int, default=100_000_000, help="gas a second (%(default)s)")
    args = parser.parse_args()
    if args.gas_rate < 1:
        parser.error("--gas-rate is 1 or more")
    if args.fatbin is None:
        print("SKIP: this build has no machine code for GPUs; it needs nvcc")
        return 77
    for folder in filter(None, [args.folder, args.nvcc and toolkit_of(args.nvcc)]):
        os.environ["PATH"] += f":{folder}"
    cuobjdump = shutil.which("cuobjdump")
    if cuobjdump is None or shutil.which("nvdisasm") is None:
        print("SKIP: cuobjdump and nvdisasm are neither beside nvcc nor on the path; they are the CUDA toolkit's packages "
              "cuda-cuobjdump and cuda-nvdisasm")
        return 77
    least = {architecture: show(cuobjdump, args.fatbin, architecture) for architecture in ("sm_90", "sm_80")}
    show_cards(least, args.transfers and cells_of_transfer(*args.transfers), args.gas_rate)
    return 0


if __name__ == "__main__":
    sys.exit(main())
