"""Which folder may include which, and which library's headers belong where (docs/style.md)."""
import re

from tree import line_of, without_comments

TITLE = "folders include only what the layer table grants"

# `base` and `executor` are split: core is freestanding, and the prover sees the executor's witness,
# guest and emulator only.
MAY = {
    "base/core": {"base/core"},
    "base/host": {"base/core", "base/host"},
    "consensus": {"base/core", "consensus"},
    "executor": {"base/core", "executor", "executor/shared"},
    "storage": {"base/core", "base/host", "storage"},
    "p2p": {"base/core", "base/host", "p2p"},
    "settlement": {"base/core", "base/host", "storage", "settlement"},
    "prover": {"base/core", "base/host", "prover", "executor/shared"},
    "node": {"base/core", "base/host", "consensus", "executor", "executor/shared", "storage", "p2p",
             "settlement", "prover", "node", "testnet", "sim"},
    "testnet": {"base/core", "base/host", "executor", "node", "testnet"},
    "sim": {"base/core", "base/host", "consensus", "node", "sim"},
}
# A validator that lies forges what every layer makes.
ANYTHING = {"tests", "testnet/byz"}
EXECUTOR_SHARED = re.compile(r"executor/(witness|guest|rv32|chips|statement)[/_.]")

# Inside node/, low to high: a folder includes only folders of earlier rows.  The order is that of node/meson.build.
NODE_ORDER = re.compile(r"^foreach folder : \[\n(.*?)^\]", re.M | re.S)
# Headers alone, and so without a line in the build.
NODE_LOWEST = {"ports"}

# Pattern of the header, who may include it. Tests may include any.
LIBRARIES = [
    (re.compile(r"event2?/|event\.h$|evhttp\.h$"), {"p2p", "node", "testnet"}),
    (re.compile(r"sqlite3(ext)?\.h$"), {"storage"}),
    (re.compile(r"libpq-fe\.h$|postgresql/"), {"storage"}),
    (re.compile(r"curl/"), {"settlement", "node/http"}),
    (re.compile(r"c_?-?kzg|eip7594/|common/"), {"settlement"}),
    (re.compile(r"secp256k1"), {"base/host"}),
    (re.compile(r"sodium(\.h$|/)"), {"base/host", "p2p"}),
    (re.compile(r"openssl/"), {"node"}),
    (re.compile(r"isa-l(/|\.h$)"), {"node"}),
    (re.compile(r"cuda|nvrtc|cublas"), {"prover/cuda"}),
]
GENERATED = {"td_version.h"}
INCLUDE = re.compile(r'^[ \t]*#[ \t]*(include|include_next|import)\b[ \t]*(?:"([^"\n]*)"|<([^>\n]*)>|(.*))', re.M)


def unit_of(path):
    """The row of the table a path belongs to, or None for a path outside every module."""
    parts = path.split("/")
    if len(parts) < 2:
        return None
    if parts[0] == "base":
        return "base/host" if parts[1] == "host" else "base/core"
    if parts[0] == "executor" and EXECUTOR_SHARED.match(path):
        return "executor/shared"
    if parts[0] == "tests":
        return "tests"
    if parts[:2] == ["testnet", "byz"]:
        return "testnet/byz"
    return parts[0] if parts[0] in MAY else None


def module_of(path):
    """The folder an `_internal.h` may not leave; tests/<module> and tests/fuzz/<module> count as
    part of <module>, and testnet/byz, which is compiled into the shell, as part of node."""
    parts = path.split("/")
    if parts[:2] == ["testnet", "byz"]:
        return "node"
    if parts[:2] == ["tests", "fuzz"] and len(parts) > 3:
        return parts[2]
    return parts[1] if parts[0] == "tests" and len(parts) > 2 else parts[0]


def node_layers(tree):
    """Folder of node/ to its row."""
    order = NODE_ORDER.search(tree.text("node/meson.build"))
    rows = order[1].splitlines() if order else []
    layers = {folder: row for row, line in enumerate(rows) for folder in re.findall(r"'(\w+)'", line)}
    return {**dict.fromkeys(NODE_LOWEST, 0), **layers}


def _node_fault(path, header, layers):
    """Files directly in node/ are main.c, above all folders, and headers of codes, below all."""
    own, other = path.split("/")[1:-1], (header or "").split("/")[1:-1]
    if not path.startswith("node/") or path == "node/main.c" or header is None:
        return None
    if own and own[0] not in layers:
        return f"node/{own[0]} has no layer in node/meson.build"
    if header.startswith(("testnet/", "sim/")):
        return f'"{header}": of node, only main.c links it'
    if not header.startswith("node/") or not other or own[:1] == other[:1]:
        return None
    if not own or layers.get(other[0], len(layers)) >= layers[own[0]]:
        return f'node/{own[0] if own else ""} must not include node/{other[0]}, which is not below it ("{header}")'
    return f'"{header}" is internal to node/{other[0]}' if header.endswith("_internal.h") else None


def _library_fault(unit, path, header):
    for pattern, owners in LIBRARIES:
        if pattern.match(header):
            if unit not in owners and not any(path.startswith(owner + "/") for owner in owners if "/" in owner):
                return f"<{header}> belongs to {', '.join(sorted(owners))}"
    return None


def _include_fault(path, unit, kind, quoted, angled, computed):
    if kind != "include":
        return f"#{kind} is not used here"
    if computed is not None:
        return "a computed #include hides what it includes"
    header = quoted if quoted is not None else angled
    target = unit_of(header)
    if ".." in header.split("/"):
        return f'"{header}": includes start at the root, without ".."'
    if target is None:
        if quoted is not None and header not in GENERATED:
            return f'"{header}": project headers are named from the root ("module/file.h")'
        return None if unit in ANYTHING else _library_fault(unit, path, header)
    if header.endswith("_internal.h") and module_of(header) != module_of(path):
        return f'"{header}" is internal to {module_of(header)}'
    if unit in ANYTHING:
        return None
    if target == "sim" and unit == "node" and header != "sim/sim.h":
        return f'"{header}": node links the simulator by sim/sim.h alone'
    if target == "node" and unit == "sim" and header != "node/exit_codes.h":
        return f'"{header}": the simulator takes nothing from node but node/exit_codes.h'
    if target == "testnet" and unit == "node" and header != "testnet/testnet.h":
        return f'"{header}": node links the local network by testnet/testnet.h alone'
    return None if target in MAY["executor" if unit == "executor/shared" else unit] \
        else f'{unit} must not include {target} ("{header}")'


def check(tree):
    faults = []
    layers = node_layers(tree)
    for path in tree.c_files():
        unit = unit_of(path)
        text = without_comments(tree.text(path))
        if unit is None:
            if not path.startswith(("docs/", "tools/")):
                faults.append(f"{path}:1: C outside every module of the layer table")
            continue
        for match in INCLUDE.finditer(text):
            fault = _include_fault(path, unit, *match.groups()) or _node_fault(path, match[2] or match[3], layers)
            if fault:
                faults.append(f"{path}:{line_of(text, match.start())}: {fault}")
    return faults
