#!/usr/bin/env python3
"""PTX as C for machine.h: translate.py IN.ptx OUT.c. The input is taken to be valid, as ptxas has accepted it; what is
not known here is an error that names it. Compile the output with -fno-strict-aliasing.

An entry becomes a function that runs one thread, a register a variable, an instruction a line (instructions.py).
To wait for other threads, the function saves its live registers and returns; the next call resumes there."""
import pathlib
import re
import sys

sys.dont_write_bytecode = True

from instructions import Unsupported, c_type, handler_of  # noqa: E402

# Comments, and what -lineinfo adds.
IGNORED = re.compile(r"//.*|\.(?:loc|file)\s.*|\.section\s+\.debug_str\s*\{[^}]*\}")
MODULE_ITEM = re.compile(r"""\.version\ [\d.]+ | \.target\ sm_\d+ | \.address_size\ 64
    | \.extern\ \.shared\ \.align\ \d+\ \.b8\ (?P<shared>\w+)\[\];
    | \.global\ \.align\ (?P<align>\d+)\ \.b8\ (?P<table>[$\w]+)\[(?P<size>\d+)\]\ =\ \{(?P<values>[\d,\ ]+)\};
    | \.const\ \.align\ 4\ \.u32\ (?P<word>\w+)\ =\ (?P<value>-?\d+);
    | \.visible\ \.entry\ (?P<entry>\w+)\(\s*\.param\ \.align\ \d+\ \.b8\ (?P<param>\w+)\[(?P<bytes>\d+)\]\s*\)
      \s*\.maxntid\ (?P<threads>\d+)(,\ 1,\ 1)? \s*(\.minnctapersm\ \d+\s*)? \{""", re.X)
BODY_ITEM = re.compile(r"""[{}] | \.pragma\ "[^"]*"; | (?P<label>[$\w]+):
    | \.reg\s*\.(?P<kind>pred|[bsu](8|16|32|64))\s+(?P<names>[^;]+);
    | (@(?P<guard>\S+)\s+)? (?P<opcode>[a-z][\w.:]*) (?P<operands>[^;]*);""", re.X)
SPACE = re.compile(r"\s*")
NUMBER = re.compile(r"(-?(?:0|[1-9]\d*|0[xX][\da-fA-F]+))U?")
SPECIAL = {"%tid.x": "t->id", "%laneid": "(t->id % 32)", "%ctaid.x": "t->x", "%ctaid.y": "t->y",
           "%ntid.x": "t->launch->threads", "%nctaid.x": "t->launch->grid_x", "%nctaid.y": "t->launch->grid_y"}
WAIT = "<wait>"  # in a statement's code, until the live registers are known


class Source:
    """`line` and `rest` are those of the item that was taken last, or could not be."""

    def __init__(self, text):
        self.text = IGNORED.sub("", text).rstrip()
        self.start, self.end, self.line = 0, 0, 1

    def take(self, pattern):
        start = SPACE.match(self.text, self.end).end()
        self.line += self.text.count("\n", self.start, start)
        self.start = start
        if not (match := pattern.match(self.text, start)):
            raise Unsupported("unknown directive")
        self.end = match.end()
        return match

    def rest(self):
        return " ".join(self.text[self.start:].partition("\n")[0].split())


class Statement:
    """An instruction. Its handler reaches operands and control through these methods, which note the data flow."""

    def __init__(self, kernel, item, line):
        self.kernel, self.line = kernel, line
        self.reads, self.writes, self.live = set(), set(), set()  # variables; live: before it
        self.target, self.state, self.continues = None, None, True
        self.words = re.findall(r"\{[^}]*\}|[^,]+", "".join(item["operands"].split()))
        self.guard = item["guard"] and self.read(item["guard"], "pred")
        self.code = handler_of(item["opcode"])(self)

    def operands(self, count):
        if len(self.words) != count:
            raise Unsupported(f"{len(self.words)} operands instead of {count}")
        return self.words

    def read(self, operand, kind):
        if operand.startswith("!"):
            return "!" + self.read(operand[1:], kind)
        if number := NUMBER.fullmatch(operand):
            value = f"{int(number[1], 0) % 2**64:#x}u"
        elif not (value := self.kernel.symbols.get(operand)):
            value = self.kernel.variable(operand)
            self.reads.add(value)
        return f"({c_type(kind)}){value}"

    def write(self, operand, kind, value):
        """A wider register gets the value extended as `kind` says."""
        if operand == "_":
            return ""
        variable = self.kernel.variable(operand)
        self.writes.add(variable)
        return f"{variable} = ({c_type(kind)})({value});"

    def address(self, operand):
        """The sum wraps at the width of its register."""
        base, _, offset = operand.strip("[]").partition("+")
        kind = "b64" if base in self.kernel.symbols else self.kernel.kinds[self.kernel.variable(base)]
        return f"{self.read(base, kind)} + {self.read(offset or '0', kind)}"

    def jump(self, label):
        self.target, self.continues = label, False
        return f"goto {c_name(label)};"

    def wait(self, state):
        self.state = state
        return WAIT


def c_name(name):
    return re.sub(r"\W", "_", name)


class Kernel:
    def __init__(self, head, symbols, source):
        self.head = head
        self.symbols = {**symbols, head["param"]: "PTX_PARAM_BASE"}
        self.scopes = [{}]  # register: variable
        self.kinds = {}  # variable: type
        self.labels = {}  # label: index of a statement
        self.statements = []
        self.carry_sign = None  # of the last instruction that set the flag
        self.declare("CC.CF", "pred")
        while self.scopes:
            self.add(source.take(BODY_ITEM), source.line)

    def add(self, item, line):
        if item[0] == "{":
            self.scopes.append({})
        elif item[0] == "}":
            self.scopes.pop()
        elif item["label"]:
            if item["label"] in self.labels:
                raise Unsupported("one label in two scopes")
            self.labels[item["label"]] = len(self.statements)
        elif item["names"]:
            for name, count in re.findall(r"([%$\w]+)(?:<(\d+)>)?", item["names"]):
                for suffix in range(int(count)) if count else [""]:
                    self.declare(f"{name}{suffix}", item["kind"])
        elif item["opcode"]:
            self.statements.append(Statement(self, item, line))

    def declare(self, register, kind):
        variable = self.scopes[-1][register] = f"v{len(self.kinds)}{c_name(register)}"
        self.kinds[variable] = kind.replace("s", "b")

    def variable(self, register):
        for scope in reversed(self.scopes):
            if register in scope:
                return scope[register]
        raise Unsupported(f"unknown operand {register}")

    def live_at(self, index):
        return self.statements[index].live if index < len(self.statements) else set()

    def find_live(self):
        """Backward data flow, to its fixed point."""
        changed = True
        while changed:
            changed = False
            for index, s in reversed(list(enumerate(self.statements))):
                after = self.live_at(index + 1) if s.continues or s.guard else set()
                if s.target:
                    after = after | self.live_at(self.labels[s.target])
                live = s.reads | (after if s.guard else after - s.writes)
                changed |= live != s.live
                s.live = live

    def lines(self):
        self.find_live()
        yield f"static enum ptx_state run_{self.head['entry']}(struct ptx_thread *t)\n{{"
        for variable in sorted(set().union(*(s.reads | s.writes for s in self.statements))):
            garbage = " = 0xA5A5A5A5A5A5A5A5" if variable in self.live_at(0) else ""
            yield f"{c_type(self.kinds[variable])} {variable}{garbage};"
        yield from (f"if (t->resume == {i}) goto resume{i};" for i, s in enumerate(self.statements, 1) if s.state)
        for index, s in enumerate([*self.statements, None]):
            yield from (f"{c_name(label)}:" for label, at in self.labels.items() if at == index)
            if s:
                code = s.code.replace(WAIT, waiting(s, index + 1)) if s.state else s.code
                yield f"/* {s.line} */ {f'if ({s.guard}) ' if s.guard else ''}{{ {code} }}"
        yield "return PTX_EXITED;\n}"


def waiting(s, number):
    saved = list(enumerate(sorted(s.live)))
    return (f'_Static_assert({len(saved)} <= PTX_SAVED_MAX, "live registers");'
            + "".join(f"t->saved[{i}] = {variable};" for i, variable in saved)
            + f"t->resume = {number}; t->line = {s.line}; return {s.state}; resume{number}:;"
            + "".join(f"{variable} = t->saved[{i}];" for i, variable in saved))


def table_of(item, address):
    """Zeros at the end are left out of an initialiser."""
    data = ((int(item["value"]) % 2**32).to_bytes(4, "little") if item["word"] else
            bytes(map(int, item["values"].split(","))).ljust(int(item["size"]), b"\0"))
    words = ", ".join(hex(int.from_bytes(data[i:i + 8], "little")) for i in range(0, len(data), 8))
    return f"{{{address}, {len(data)}, (const uint64_t[]){{{words}}}}},"


def translate(text):
    source, symbols, tables, kernels = Source(text), dict(SPECIAL), [], []
    try:
        while source.end < len(source.text):
            item = source.take(MODULE_ITEM)
            if item["shared"]:
                symbols[item["shared"]] = "PTX_SHARED_BASE"
            elif name := item["table"] or item["word"]:  # far apart, and no better aligned than promised
                symbols[name] = f"(PTX_TABLES_BASE + {len(tables) << 32} + {item['align'] or 4})"
                tables.append(table_of(item, symbols[name]))
            elif item["entry"]:
                kernels.append(Kernel(item, symbols, source))
    except Unsupported as error:
        raise Unsupported(f"{source.line}: {error}, in `{source.rest()}`") from None
    return "\n".join([
        "/* Generated by tests/prover/cuda/ptx/translate.py. */",
        '#include "tests/prover/cuda/ptx/integers.h"',
        *(line for kernel in kernels for line in kernel.lines()),
        "const struct ptx_table PTX_TABLES[] = {", *tables, "{0}};",
        "const struct ptx_kernel PTX_KERNELS[] = {",
        *('{{"{entry}", run_{entry}, {bytes}, {threads}}},'.format_map(kernel.head) for kernel in kernels),
        "{0}};\n"])


def main():
    ptx, out = map(pathlib.Path, sys.argv[1:])
    try:
        out.write_text(translate(ptx.read_text("utf-8")), "utf-8")
    except Unsupported as error:
        sys.exit(f"{ptx}:{error}\nAdd it to tests/prover/cuda/ptx, with a case in test_ptx.py.")


if __name__ == "__main__":
    main()
