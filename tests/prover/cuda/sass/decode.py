"""Turns the machine code of a fatbin into files for the interpreter (module.h), one for each architecture."""
import dataclasses
import os
import pathlib
import re
import shutil
import struct
import subprocess

from tests.lib.paths import ROOT

HEADER = pathlib.Path(__file__).with_name("module.h").read_text()
CUOBJDUMP = pathlib.Path(shutil.which("cuobjdump", path=f"{ROOT}/build-tools/conda/bin:/usr/local/cuda/bin")
                         or shutil.which("cuobjdump") or "/usr/local/cuda/bin/cuobjdump")


class Unsupported(Exception):
    """The interpreter does not know this instruction."""


def enum(name: str) -> dict[str, int]:
    """Returns the members of one of module.h's enums, without their prefix."""
    members: dict[str, int] = {}
    body = re.sub(r"/\*.*?\*/", "", HEADER.split(f"enum sass_{name} {{")[1].split("}")[0])
    for member, value, shift in re.findall(r"SASS_(\w+)(?: = (\d+)(?: << (\d+))?)?", body):
        members[member] = int(value) << int(shift or 0) if value else len(members)
    return members


OPS, FLAGS, PIPES, KINDS, REGISTERS, PREDICATES = map(enum, ("op", "flag", "pipe", "kind", "register", "predicate"))
ZERO, TRUE, NOT = REGISTERS["ZERO"], PREDICATES["TRUE"], PREDICATES["NOT"]
TABLES_ADDRESS = 0x1000
SPECIAL = {"SR_TID.X": "THREAD", "SR_LANEID": "LANE", "SR_CTAID.X": "BLOCK_X", "SR_CTAID.Y": "BLOCK_Y",
           "SR_CgaCtaId": "ZERO", "SRZ": "ZERO", "RZ": "ZERO", "URZ": "ZERO"}
SIZE = r"(\.(64|128|[SU]8|[SU]16))?"
ORDER = r"(\.CONSTANT)?(\.SYS)?"
# Each opcode with all modifiers that are understood. A leading U, for the uniform datapath, is left out.
OPCODES = {
    r"MOV|S2U?R|CS2U?R\.32|HFMA2(\.MMA)?": "MOVE", r"MOV\.64|CS2U?R": "MOVE_64",
    r"IADD3?(\.X)?|VIADD": "ADD", r"IADD3?\.64": "ADD_64",
    r"IMAD(\.(IADD|MOV|SHL|X))?(\.U32)?": "MAD", r"IMAD\.WIDE(\.U32)?(\.X)?": "MAD_WIDE",
    r"IMAD\.HI(\.U32)?": "MAD_HIGH", r"LEA(\.HI(\.X)?(\.SX32)?)?": "LEA",
    r"SHF\.[LR](\.W)?\.[SU](32|64)(\.HI)?": "SHIFT",
    r"ISETP\.(LT|EQ|LE|GT|NE|GE)(\.U32|\.[SU]64)?\.(AND|OR|XOR)(\.EX)?": "COMPARE",
    r"LOP3\.LUT": "LOGIC", r"PLOP3\.LUT": "PREDICATE_LOGIC", r"V?IMNMX(\.U32)?": "MIN_MAX",
    r"VIADDMNMX(\.U32)?": "ADD_MIN_MAX", r"SEL": "SELECT", r"SEL\.64": "SELECT_64", r"PRMT": "PERMUTE",
    r"SGXT(\.U32)?": "EXTEND", r"BREV": "REVERSE", r"FLO\.U32(\.SH)?": "FIND_LEADING", r"POPC": "COUNT_BITS",
    r"I2F\.U32\.RP": "TO_FLOAT", r"MUFU\.RCP": "RECIPROCAL", r"F2I\.FTZ\.U32\.TRUNC\.NTZ": "TO_INTEGER",
    r"P2R": "PACK_PREDICATES", r"R2P": "UNPACK_PREDICATES", r"MATCH\.ANY\.U64": "MATCH",
    r"C?REDUX\.MIN": "REDUCE_MIN", r"VOTEU?\.ANY": "VOTE", r"SHFL\.BFLY": "BUTTERFLY", r"R2UR": "TO_UNIFORM",
    rf"LDCU?{SIZE}": "LOAD_CONSTANT", rf"(LDG?\.E|LDS(\.U)?){SIZE}{ORDER}": "LOAD",
    rf"(STG?\.E|STS){SIZE}(\.SYS)?": "STORE", r"REDG?\.E\.ADD(\.64)?\.STRONG\.GPU": "ATOMIC_ADD",
    r"REDG?\.E\.MIN\.STRONG\.GPU": "ATOMIC_MIN", r"NOP|YIELD|WARPSYNC|BMOV\.32\.CLEAR": "NOTHING",
    r"BRA(\.U(\.ANY)?)?|CALL\.REL\.NOINC": "BRANCH", r"BRA\.CONV": "BRANCH_IF_CONVERGED",
    r"BRXU?|RET\.REL\.NODEC": "BRANCH_INDIRECT", r"BSSY(\.RECONVERGENT|\.RELIABLE)?": "DIVERGE",
    r"BREAK(\.RELIABLE)?": "LEAVE", r"BSYNC(\.RECONVERGENT|\.RELIABLE)?": "RECONVERGE",
    r"BAR\.SYNC(\.DEFER_BLOCKING)?": "BARRIER", r"EXIT": "EXIT",
}
COMPARISONS = {"LT": ["LESS"], "EQ": ["EQUAL"], "LE": ["LESS", "EQUAL"], "GT": ["GREATER"],
               "NE": ["LESS", "GREATER"], "GE": ["GREATER", "EQUAL"]}
SIZES = {"64": 8, "128": 16, "U8": 1, "S8": 1, "U16": 2, "S16": 2}
ADDER = r"IADD3?|V?I(ADD)?MNMX|P?LOP3|SHF|LEA|ISETP|SEL|MOV|PRMT|SGXT|P2R|R2P|CS2R"
LINE = re.compile(r"/\*([0-9a-f]{4,})\*/\s+(?:@(\S+) )?([\w.]+) *(.*?) ?;.*\n\s+/\* (\w+)")


# ---- operands

def register(text: str) -> int:
    if text in SPECIAL:
        return REGISTERS[SPECIAL[text]]
    if not (match := re.fullmatch(r"(U?)R(\d+)", text)):
        raise Unsupported(f"operand {text}")
    return int(match[2]) + (REGISTERS["FIRST_UNIFORM"] if match[1] else 0)


def is_predicate(text: str) -> bool:
    return re.fullmatch(r"!?U?P[0-6T]", text) is not None


def predicate(text: str) -> int:
    number = TRUE if text[-1] == "T" else int(text[-1]) + (PREDICATES["UNIFORM_PREDICATES"] if "U" in text else 0)
    return number + (NOT if text[0] == "!" else 0)


def operand(text: str, is_global: bool = False) -> bytes:
    """Returns a struct sass_operand."""
    kind, bank, scale, registers, value, modifier = "REGISTER", 0, 0 if is_global else 1, [], 0, 0
    if re.fullmatch(r"-?0x[0-9a-f]+", text):
        kind, value = "IMMEDIATE", int(text, 16)
    else:
        modifier = " -~".find(text[0]) if text[0] in "-~" else 0
        text = text.lstrip("-~")
        if place := re.fullmatch(r"(?:c\[0x([0234])\]|desc\[UR\d+\])?\[([^]]*)\]", text):
            kind, bank = "BANK" if place[1] else "ADDRESS", int(place[1] or 0)
            for term in place[2].split("+"):
                if scaled := re.fullmatch(r"(U?R\w+)(?:\.64|\.(U32)|\.X(\d+))?", term):
                    registers.append(register(scaled[1]))
                    scale = 1 if scaled[2] else int(scaled[3] or scale)
                else:
                    value += int(term, 16)
        else:
            registers = [register(text)]
    return struct.pack("<4B2HQ", KINDS[kind], modifier, bank, scale, *(registers + [ZERO, ZERO])[:2], value % 2**64)


# ---- instructions

@dataclasses.dataclass
class Instruction:
    name: str
    op: str
    modifiers: list[str]
    words: list[str]
    is_uniform: bool
    size: int = 0
    target: int = ZERO
    outputs: list[str] = dataclasses.field(default_factory=list)

    def normalize(self, address: int) -> None:
        """Gives the irregular instructions the operands that the interpreter expects."""
        if self.name == "HFMA2":  # ptxas loads a constant as two halves, 0 * 0 + c
            if self.words[1:3] != ["-RZ", "RZ"]:
                raise Unsupported("a product of halves")
            halves = struct.pack("<2e", float(self.words[4]), float(self.words[3]))
            self.words = [self.words[0], hex(int.from_bytes(halves, "little"))]
        elif self.op == "NOTHING":
            self.words = []
        elif self.op in ("DIVERGE", "LEAVE", "RECONVERGE"):
            self.size = next(int(word[1:]) for word in self.words if word[0] == "B")
            self.words = list(filter(is_predicate, self.words))
        elif self.op == "UNPACK_PREDICATES":
            source, _, byte = self.words[1].partition(".B")
            self.size, self.words = int(byte or 0), ["RZ", source, self.words[2]]
        elif self.op == "PACK_PREDICATES":
            self.words.remove("PR")
        elif self.op == "BRANCH_IF_CONVERGED" and len(self.words) == 1:
            self.words.insert(0, "0xffffffff")
        elif self.name in ("BRX", "BRXU"):  # relative to the next instruction
            self.words[1] = hex(int(self.words[1], 16) + address + 16)
        elif OPS["LOAD_CONSTANT"] <= OPS[self.op] < OPS["NOTHING"]:
            self.size = next((SIZES[one] for one in self.modifiers if one in SIZES), 4)

    def take_results(self) -> None:
        """Predicates that are written stand first, or right after the register that is."""
        if self.op in ("COMPARE", "PREDICATE_LOGIC"):
            self.outputs, self.words = self.words[:2], self.words[2:]
        elif self.op == "VOTE":
            self.target = ZERO if is_predicate(self.words[0]) else register(self.words.pop(0))
            self.outputs = [self.words.pop(0)]
        elif OPS[self.op] <= OPS["LOAD"]:
            while is_predicate(self.words[0]):
                self.outputs.append(self.words.pop(0))
            self.target = register(self.words.pop(0))
            while is_predicate(self.words[0]):
                self.outputs.append(self.words.pop(0))
        writes = any(predicate(output) != TRUE for output in self.outputs)
        if writes and self.op not in ("ADD", "LEA", "MAD_WIDE", "MAD_HIGH", "LOGIC", "COMPARE", "PREDICATE_LOGIC",
                                      "VOTE"):
            raise Unsupported("its predicate")
        if self.op == "LEA" and "HI" in self.modifiers and any(word[0] in "-~" for word in self.words[::2]):
            raise Unsupported("a negated pair")

    def flags(self) -> int:
        names = {name for one in self.modifiers for name in COMPARISONS.get(one, [one])} & FLAGS.keys()
        if self.is_uniform:
            names.add("UNIFORM")
        if {"U64", "S64"} & set(self.modifiers):
            names.add("BITS_64")
        if self.name in ("LDS", "STS"):
            names.add("SHARED")
        if {"S8", "S16"} & set(self.modifiers) or (not self.size and not {"U32", "U64"} & set(self.modifiers)):
            names.add("SIGNED")
        return sum(FLAGS[name] for name in names)

    def pipe(self) -> int:
        if self.is_uniform:
            return PIPES["OTHER"]
        if self.name in ("IMAD", "VIADD", "HFMA2"):
            return PIPES["WIDE_MULTIPLIER" if self.op in ("MAD_WIDE", "MAD_HIGH") else "MULTIPLIER"]
        return PIPES["ADDER" if re.fullmatch(ADDER, self.name) else "OTHER"]


def instruction(address: str, guard: str, opcode: str, arguments: str, upper_word: str) -> bytes:
    """Returns a struct sass_instruction."""
    plain = opcode.removeprefix("U")
    op = next((op for pattern, op in OPCODES.items() if re.fullmatch(pattern, plain)), None)
    if op is None:
        raise Unsupported("unknown opcode")
    name, *modifiers = plain.split(".")
    is_uniform = plain != opcode or name in ("S2UR", "CS2UR", "R2UR", "VOTEU", "REDUX", "CREDUX", "LDCU")
    one = Instruction(name, op, modifiers, re.findall(r"[^, ]+", arguments.replace(".reuse", "")), is_uniform)
    one.normalize(int(address, 16))
    one.take_results()
    inputs = [predicate(word) for word in one.words if is_predicate(word)]
    absent = TRUE if OPS[op] > OPS["NOTHING"] else TRUE + NOT  # a condition holds, and a carry is zero
    operands = [word for word in one.words if not is_predicate(word)] + ["RZ"] * 4
    schedule = int(upper_word, 16) >> 41
    return struct.pack("<13BxHI4x", OPS[op], one.pipe(), one.size, predicate(guard or "PT"),
                       *map(predicate, (one.outputs + ["PT", "PT"])[:2]), *(inputs + [absent] * 3)[:3],
                       schedule & 15, schedule >> 5 & 7, schedule >> 8 & 7, schedule >> 11 & 63, one.target,
                       one.flags()) + b"".join(operand(word, "E" in modifiers) for word in operands[:4])


# ---- the module

def sections_of(elf: bytes) -> dict[str, bytes]:
    (table,), (count, names) = struct.unpack_from("<Q", elf, 40), struct.unpack_from("<HH", elf, 60)
    headers = [struct.unpack_from("<I20xQQ", elf, table + 64 * index) for index in range(count)]
    strings = elf[headers[names][1]:]
    return {strings[name:strings.index(0, name)].decode(): elf[at:at + size] for name, at, size in headers}


def addresses_of(sections: dict[str, bytes]) -> bytes:
    """Returns bank 4, which the driver fills with the addresses of the module's arrays."""
    bank = bytearray(sections.get(".nv.constant4", b""))
    for name, layout in (".rel.nv.constant4", "<Q4xI"), (".rela.nv.constant4", "<Q4xI8x"):
        for at, symbol in struct.iter_unpack(layout, sections.get(name, b"")):
            offset = struct.unpack_from("<Q", sections[".symtab"], 24 * symbol + 8)[0]
            struct.pack_into("<Q", bank, at, TABLES_ADDRESS + offset)
    return bytes(bank)


def number(value: int) -> bytes:
    return struct.pack("<Q", value)


def part(content: bytes) -> bytes:
    return number(len(content)) + content + bytes(-len(content) % 8)


def module(cubin: bytes, listing: str, usage: str, architecture: int) -> bytes:
    sections = sections_of(cubin)
    out = [number(0x160 if architecture < 90 else 0x210 if architecture == 90 else 0x380),
           number(0 if architecture < 90 else 0x400), part(sections.get(".nv.constant3", b"")),
           part(addresses_of(sections)), part(sections.get(".nv.global.init", b""))]
    registers = dict(re.findall(r"Function (\w+):\s+REG:(\d+)", usage))
    for text in listing.split("Function : ")[1:]:
        symbol, code = text.split()[0], []
        for line in LINE.finditer(text):
            try:
                code.append(instruction(*line.groups()))
            except Unsupported as error:
                place = f"sm_{architecture}, {symbol} at /*{line[1]}*/"
                raise Unsupported(f"{place}: {line[3]} {line[4]}: {error}") from None
        assert 16 * len(code) == len(sections[f".text.{symbol}"]), f"lines of {symbol} were not read"
        out += [part(symbol.encode() + b"\0"), number(int(registers[symbol])),
                part(sections.get(f".nv.constant2.{symbol}", b"")), part(b"".join(code))]
    return b"".join(out)


def decode(fatbin: pathlib.Path, folder: pathlib.Path, wanted: list[str]) -> dict[str, pathlib.Path]:
    """Returns the files by architecture: of those that are wanted, or else of all in the fatbin."""
    def dump(*words: object) -> str:
        return subprocess.run([CUOBJDUMP, *map(str, words)], cwd=folder, check=True, stdout=subprocess.PIPE, text=True,
                              env={"PATH": f"{CUOBJDUMP.parent}:{os.environ['PATH']}"}).stdout  # for nvdisasm
    folder.mkdir(parents=True, exist_ok=True)
    files = {}
    for name, architecture in re.findall(r"(\S+\.(sm_\d+)\.cubin)", dump("-xelf", "all", fatbin.resolve())):
        if architecture in wanted or not wanted:
            files[architecture] = folder / f"{architecture}.sass"
            files[architecture].write_bytes(module((folder / name).read_bytes(), dump("-sass", name),
                                                   dump("-res-usage", name), int(architecture[3:])))
    return files
