#!/usr/bin/env python3
"""C bindings of the contracts (docs/adr/0050-contract-bindings.md).

    bindings.py update       rewrite settlement/abi/contracts.abi from the Solidity sources; needs solc (`make npm`)
    bindings.py generate OUT write OUT/bindings.{h,c,d}; fails if the sources have changed since the last update

settlement/client/abi.h describes the generated C."""
import argparse
import dataclasses
import hashlib
import json
import pathlib
import re
import subprocess
import sys
from typing import Any

ABI = "settlement/abi/contracts.abi"
EXTERNAL = "settlement/abi/external.abi"
SOURCES = "settlement/contracts"
LIBRARY = "node_modules/@openzeppelin/contracts"
# The contracts that get bindings, and what C calls them.
CONTRACTS = {
    "Advance": "Advance", "Bridge": "Bridge", "Chain": "Chain", "ChainExtension": "Chain",
    "L2Token": "L2Token", "Lockbox": "Lockbox", "Mirror": "Mirror",
    "ChainFactory": "Factory", "Council": "Council", "Scheduler": "Scheduler", "FinalVerifier": "Verifier",
    "GenesisFiles": "Files", "IERC20Metadata": "Erc20", "L2Bridge": "L2Bridge", "MessageHub": "MessageHub",
    "ProxyAdmin": "ProxyAdmin", "Registry": "Registry", "Rewards": "Rewards", "TeeFactor": "Tee",
    "TestToken": "TestToken", "Timelock": "Timelock", "TransparentUpgradeableProxy": "Proxy",
    "Penalties": "Penalties", "Pool": "Pool", "Pools": "Pools", "Refunds": "Refunds",
    "VerifierHub": "VerifierHub", "DevelopmentWrapVerifier": "Wrap",
}
# Only the events of these count. Linked libraries emit them, so the contracts' own ABIs lack them.
EVENTS = {"IChain": "Chain"}
PROXY = f"{LIBRARY}/proxy/transparent/TransparentUpgradeableProxy.sol"
VIEW_WORDS_MAX = 6  # of a view's arguments: struct l1_view
LINE = re.compile(r"(struct|function|view|event|error) (\w+(?:\.\w+)?)(?:@(\d+))?\((.*?)\)(?: returns \((.*)\))?")


@dataclasses.dataclass(frozen=True)
class Line:
    """A line of an ABI file. Parameters are "TYPE [indexed] NAME", and a struct's TYPE includes its revision."""
    kind: str
    name: str
    inputs: tuple[str, ...]
    outputs: tuple[str, ...] = ()
    revision: int = dataclasses.field(default=1, compare=False)

    @property
    def label(self) -> str:
        return self.name + (f"@{self.revision}" if self.revision > 1 else "")

    @property
    def key(self) -> tuple[str, str]:
        return "function" if self.kind == "view" else self.kind, self.name

    def __str__(self) -> str:
        returns = f" returns ({', '.join(self.outputs)})" if self.outputs else ""
        return f"{self.kind} {self.label}({', '.join(self.inputs)}){returns}"


def read(path: pathlib.Path) -> list[Line]:
    lines = []
    for number, text in enumerate(path.read_text().splitlines(), 1):
        if text and not text.startswith("#"):
            match = LINE.fullmatch(text) or sys.exit(f"{path}:{number}: not a signature")
            inputs, outputs = (tuple(part.split(", ")) if part else () for part in match.group(4, 5))
            lines.append(Line(match[1], match[2], inputs, outputs, int(match[3] or 1)))
    return lines


def sources(root: pathlib.Path) -> list[pathlib.Path]:
    return sorted((root / SOURCES).rglob("*.sol"))


def digest_line(root: pathlib.Path, lines: list[Line]) -> str:
    """Ties the signatures to all that they follow from, except comments and layout."""
    token = re.compile(r"""("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*')|//.*|/\*(?s:.*?)\*/|(\w+|\S)""")
    words = [text or word for path in sources(root) for text, word in token.findall(path.read_text()) if text or word]
    library = json.loads((root / "package.json").read_text())["devDependencies"]["@openzeppelin/contracts"]
    return "# digest " + hashlib.sha256(repr((words, library, CONTRACTS, [*map(str, lines)])).encode()).hexdigest()


# ---- from Solidity to the ABI file

def compile_abis(root: pathlib.Path) -> dict[str, list[Any]]:
    """By contract. `solc.mjs` is not used: it compiles each file apart, which only bytecode needs."""
    if not (root / "node_modules/solc").is_dir():
        sys.exit("bindings: solc is not installed; run `make npm`")
    files = [*(str(path.relative_to(root)) for path in sources(root)), PROXY]
    request = {"language": "Solidity", "sources": {file: {"content": (root / file).read_text()} for file in files},
               "settings": {"remappings": [f"@openzeppelin/contracts/={LIBRARY}/"],
                            "outputSelection": {"*": {"*": ["abi"]}}}}
    script = """const read = (file) => require("fs").readFileSync(file, "utf8");
                console.log(require("solc").compile(read(0), { import: (file) => ({ contents: read(file) }) }))"""
    output = json.loads(subprocess.run(["node", "-e", script], input=json.dumps(request), text=True, cwd=root,
                                       check=True, stdout=subprocess.PIPE).stdout)
    errors = [error["formattedMessage"] for error in output.get("errors", []) if error["severity"] == "error"]
    if errors:
        sys.exit("".join(errors))
    return {name: contract["abi"] for file, contracts in output["contracts"].items()
            for name, contract in contracts.items() if file in files or name in CONTRACTS}


def revise(abis: dict[str, list[Any]], before: list[Line]) -> list[Line]:
    """The lines of `abis`. One that differs from its line in `before` gets the next revision."""
    old = {line.key: line for line in before}
    new: dict[tuple[str, str], Line] = {}

    def add(line: Line) -> str:
        was = old.get(line.key, line)
        line = dataclasses.replace(line, revision=was.revision + (was != line))
        if new.setdefault(line.key, line) != line:
            sys.exit(f"bindings: C has no overloading; rename one of\n  {line}\n  {new[line.key]}")
        return line.label

    def parameters(items: list[Any], named: bool = True) -> tuple[str, ...]:
        words = []
        for item in items:
            kind = item["type"]
            if "components" in item:
                name = re.sub(r"^struct |\.|\[.*", "", item["internalType"])
                kind = add(Line("struct", name, parameters(item["components"]))) + kind.removeprefix("tuple")
            words.append(f"{kind}{' indexed' if item.get('indexed') else ''} {item['name'] if named else ''}".strip())
        return tuple(words)

    for contract, abi in sorted(abis.items()):
        for item in abi:
            bound = CONTRACTS | EVENTS if item["type"] == "event" else CONTRACTS
            kind, name = item["type"], f"{bound.get(contract)}.{item.get('name', 'constructor')}"
            if kind == "error":
                add(Line(kind, item["name"], parameters(item["inputs"], named=False)))
            elif contract in bound and kind in ("function", "constructor", "event"):
                kind = "event" if kind == "event" else "view" if item["stateMutability"] in ("view", "pure") \
                    else "function"
                add(Line(kind, name, parameters(item["inputs"]), parameters(item.get("outputs", []))))
    return sorted(new.values(), key=lambda line: (line.kind != "struct", line.kind == "error", line.name, line.kind))


def update(root: pathlib.Path) -> None:
    before = read(root / ABI)
    lines = revise(compile_abis(root), before)
    old, new = [*map(str, before)], [*map(str, lines)]
    print(*(f"- {line}\n" for line in old if line not in new), *(f"+ {line}\n" for line in new if line not in old),
          sep="", end="")
    head = f"# Generated by tools/bindings.py update, from {SOURCES}. Do not edit."
    (root / ABI).write_text("\n".join([head, digest_line(root, lines), *new]) + "\n")


# ---- from the ABI files to C

def snake(name: str) -> str:
    name = re.sub(r"(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])|\.", "_", name.strip("_"))
    return name.replace("@", "_v").lower()


@dataclasses.dataclass(frozen=True)
class Type:
    name: str  # in C identifiers
    c: str
    canonical: str
    words: int  # of its encoding; 0: dynamic
    needs_room: bool = False  # to be decoded
    item: Type | None = None  # of a list


class Generator:
    def __init__(self, lines: list[Line]) -> None:
        self.structs = {line.label: line for line in lines if line.kind == "struct"}
        self.types: dict[str, Type] = {}
        self.header = ["#pragma once", '#include "settlement/client/abi.h"']
        self.source = ['#include "settlement/bindings.h"']
        table = [f'{{"{" ".join(line.key)}", {self.entry(line)}}}' for line in lines
                 if line.kind in ("function", "view", "event")]
        self.source.append(f"const struct l1_abi_binding ABI_BINDINGS[] = {{{', '.join(table)}, {{NULL, NULL}}}};")
        errors = [line for line in lines if line.kind == "error"]
        for line in errors:
            types = ",".join(self.type_of(parameter.split()[0]).canonical for parameter in line.inputs)
            self.header.append(f'#define ABI_ERROR_{line.label.replace("@", "_v")} "{line.name}({types})"')
        self.header.append(f"#define ABI_ERROR_COUNT {len(errors)}u")

    def define(self, prototype: str, body: str) -> None:
        self.header.append(prototype + ";")
        self.source.append(f"{prototype}\n{{\n    {body}\n}}")

    def describe(self, t: Type, kind: str, count: int, fields: list[str]) -> Type:
        table = f"(const struct l1_abi_field[]){{{', '.join(fields)}}}" if fields else "NULL"
        self.source.append(f"static const struct l1_abi_type T_{t.name} = "
                           f"{{L1_ABI_{kind}, sizeof({t.c}), _Alignof({t.c}), {t.words}, {count}, {table}}};")
        return t

    def type_of(self, text: str) -> Type:
        if text not in self.types:
            self.types[text] = self.new_type(text)
        return self.types[text]

    def new_type(self, text: str) -> Type:
        if array := re.fullmatch(r"(.*)\[(\d*)\]", text):
            item, count = self.type_of(array[1]), int(array[2] or 0)
            name = f"{item.name}_x{count}" if count else f"{item.name}_list"
            members = f"{item.c} items[{count}];" if count else f"const {item.c} *items; size_t count;"
            self.header.append(f"struct abi_{name} {{ {members} }};")
            t = Type(name, f"struct abi_{name}", f"{item.canonical}[{array[2]}]", count * item.words,
                     item.needs_room or not count, None if count else item)
            return self.describe(t, "ARRAY" if count else "LIST", count, [f"{{&T_{item.name}, 0, false}}"])
        if text in self.structs:
            t = self.record(snake(text), self.structs[text].inputs)
            if t.words:
                self.define(f"void abi_{t.name}_encode(struct td_writer *w, {t.c} value)",
                            f"l1_abi_encode(w, &T_{t.name}, &value);")
                self.define(f"bool abi_{t.name}_decode({t.c} *out, struct td_bytes words)",
                            f"return l1_abi_decode(&T_{t.name}, out, words, L1_ABI_NO_ROOM) == TD_OK;")
            return t
        if text in ("bytes", "string"):
            return self.describe(Type(text, "struct td_bytes", text, 0), "BYTES", 0, [])
        if number := re.fullmatch(r"uint(\d+)", text):
            bits = int(number[1])
            c, kind = (f"{text}_t", "UINT") if bits in (8, 16, 32, 64) else ("struct td_wei", "WIDE")
            return self.describe(Type(text, c, text, 1), kind, bits // 8, [])
        if fixed := re.fullmatch(r"bytes(\d+)", text):
            c = "struct td_hash" if text == "bytes32" else f"struct abi_{text}"
            self.header += [] if text == "bytes32" else [f"{c} {{ uint8_t b[{fixed[1]}]; }};"]
            return self.describe(Type(text, c, text, 1), "FIXED", int(fixed[1]), [])
        c, size = {"bool": ("bool", 1), "address": ("struct td_addr", 20)}.get(text) or \
            sys.exit(f"bindings: the type {text} is not supported; add it here and to settlement/client/abi.c")
        return self.describe(Type(text, c, text, 1), text.upper(), size, [])

    def members(self, parameters: tuple[str, ...]) -> list[tuple[Type, str, bool]]:
        """Type, name, and whether it is indexed. The topic of all but a value type is a hash."""
        members = []
        for i, (text, *rest) in enumerate(parameter.split() for parameter in parameters):
            indexed = rest[:1] == ["indexed"]
            hashed = indexed and not re.fullmatch(r"uint\d+|bytes\d+|bool|address", text)
            name = snake(rest[-1]) if len(rest) > indexed else f"value{i}"
            members.append((self.type_of("bytes32" if hashed else text), name, indexed))
        return members

    def record(self, name: str, parameters: tuple[str, ...]) -> Type:
        members = self.members(parameters)
        c = f"struct abi_{name}"
        self.header.append(f"{c} {{ {' '.join(f'{t.c} {member};' for t, member, _ in members)} }};")
        words = [t.words for t, _, _ in members]
        canonical = ",".join(self.type_of(parameter.split()[0]).canonical for parameter in parameters)
        whole = Type(name, c, f"({canonical})", sum(words) if all(words) else 0,
                     any(t.needs_room for t, _, _ in members))
        return self.describe(whole, "TUPLE", len(members), [
            f"{{&T_{t.name}, offsetof({c}, {member}), {str(indexed).lower()}}}" for t, member, indexed in members])

    def entry(self, line: Line) -> str:
        """Returns its address in C."""
        name = snake(line.label) + ("_event" if line.kind == "event" else "")
        own = line.name.split(".")[1]
        inputs = self.record(name if line.kind == "event" else f"{name}_args", line.inputs) if line.inputs else None
        signature = "NULL" if own == "constructor" else f'"{own}{inputs.canonical if inputs else "()"}"'
        entry = f"&ABI_{name.upper()}"
        self.header += [f"/* {line} */", f"extern const struct l1_abi_entry {entry[1:]};"]
        self.source.append(f"const struct l1_abi_entry {entry[1:]} = "
                           f"{{{signature}, {f'&T_{inputs.name}' if inputs else 'NULL'}}};")
        room, given = (", struct l1_abi_room room", "room") if inputs and inputs.needs_room else ("", "L1_ABI_NO_ROOM")
        if line.kind == "event":
            if inputs:
                self.define(f"bool abi_{name}({inputs.c} *out, const struct l1_log *log{room})",
                            f"return l1_abi_decode_event({entry}, out, log, {given});")
            return entry
        members = self.members(line.inputs)
        formals = [f"const {t.item.c} *{member}, size_t {member}_count" if t.item else f"{t.c} {member}"
                   for t, member, _ in members]
        values = ", ".join(f"{{{member}, {member}_count}}" if t.item else member for t, member, _ in members)
        arguments = f"&({inputs.c}){{{values}}}" if inputs else "NULL"
        if line.kind == "view" and line.outputs and (not inputs or 0 < inputs.words <= VIEW_WORDS_MAX):
            self.view(name, line.outputs, formals, f"{entry}, {arguments}")
            return entry
        self.define(f"void abi_{name}({', '.join(['struct td_writer *w', *formals])})",
                    f"l1_abi_encode_call(w, {entry}, {arguments});")
        if inputs and own != "constructor":
            self.define(f"bool abi_{name}_decode({inputs.c} *out, struct td_bytes calldata{room})",
                        f"return l1_abi_decode_call({entry}, out, calldata, {given});")
        return entry

    def view(self, name: str, outputs: tuple[str, ...], formals: list[str], call: str) -> None:
        several = len(outputs) > 1
        result = self.record(f"{name}_result", outputs) if several else self.type_of(outputs[0].split()[0])
        forms = {name: result} | ({f"{name}_u64": self.type_of("uint64")} if result.name == "uint256" else {})
        for function, t in forms.items():
            room = [] if t.words else ["struct l1_abi_room room"]
            self.define(f"struct l1_view abi_{function}({', '.join([*formals, f'{t.c} *out', *room])})",
                        f"return l1_view_of({call}, &T_{t.name}, {str(several).lower()}, out, "
                        f"{'room' if room else 'L1_ABI_NO_ROOM'});")


def generate(root: pathlib.Path, out: pathlib.Path) -> None:
    lines = read(root / ABI)
    inputs = [root / ABI, root / EXTERNAL, root / "package.json", *sources(root),
              *{path.parent for path in sources(root)}]  # a folder changes when a file is added
    if digest_line(root, lines) not in (root / ABI).read_text().splitlines():
        sys.exit(f"bindings: {ABI} does not match the Solidity sources in {SOURCES}\n"
                 "Run `tools/bindings.py update`, and adapt the callers of each signature that it lists")
    generator = Generator(lines + read(root / EXTERNAL))
    for name, parts in (("bindings.h", generator.header), ("bindings.c", generator.source)):
        text = "\n".join(["/* Generated by tools/bindings.py; see settlement/client/abi.h. */", *parts]) + "\n"
        if not (out / name).exists() or (out / name).read_text() != text:  # or all callers are compiled again
            (out / name).write_text(text)
    names = [str(path).replace(" ", "\\ ") for path in [out / "bindings.h", *sorted(inputs)]]
    (out / "bindings.d").write_text(f"{names[0]}: {' '.join(names[1:])}\n")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--root", type=pathlib.Path, default=pathlib.Path(__file__).resolve().parents[1])
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("update")
    commands.add_parser("generate").add_argument("out", type=pathlib.Path)
    options = parser.parse_args()
    if options.command == "update":
        update(options.root)
    else:
        generate(options.root, options.out)


if __name__ == "__main__":
    main()
