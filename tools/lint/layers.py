"""Which folder may include which, and which library's headers belong where (docs/internals/style.md)."""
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
    "settlement": {"base/core", "base/host", "storage", "common", "settlement"},
    "prover": {"base/core", "base/host", "prover", "executor/shared"},
    "sim": {"base/core", "base/host", "consensus", "common", "sim"},
    "testnet/virtual": {"base/core", "base/host", "common", "testnet/virtual"},  # its kernel and supervisor
}
# Above the libraries, low to high.  Each layer may include the libraries and the layers before it.
LAYERS = ["common", "chain", "home", "l1", "node", "services", "cli"]
LIBRARY_UNITS = {*MAY, "executor/shared"} - {"sim", "testnet/virtual"}
MAY.update({layer: LIBRARY_UNITS | set(LAYERS[:row + 1]) for row, layer in enumerate(LAYERS)})
# It knows no chain, and settlement takes its HTTP client from there.  Faults are injected into storage.
MAY["common"] = {"base/core", "base/host", "storage", "common"}
MAY["testnet"] = {"base/core", "base/host", "executor", "testnet", *LAYERS}
MAY["sdk"] = {"sdk"}
# The one file that links the local network and the simulator, and the headers by which it does.
MAIN = "cli/main.c"
MAIN_MAY = {"testnet/testnet.h", "testnet/dev/dev.h", "sim/sim.h"}
# Every client of an endpoint reads its errors in the same way.
CAUSES = "settlement/client/cause.h"
# Scenarios run in the simulator of processes, and inject its faults.
SIMULATOR = ("testnet/virtual/supervisor/supervisor.h", "testnet/virtual/kernel/control.h")
# A validator that lies forges what every layer makes.
ANYTHING = {"tests", "testnet/byz"}
EXECUTOR_SHARED = re.compile(r"executor/(witness|guest|rv32|chips|statement)[/_.]")

# Inside a layer, a folder includes only folders of earlier rows of the list in the layer's meson.build.
FOLDER_ORDER = re.compile(r"^foreach folder : \[\n(.*?)^\]", re.M | re.S)

# c-kzg has a folder of the same name as the layer.
CKZG_COMMON = r"common/(lincomb|utils)\.h$"
# Pattern of the header, who may include it. Tests may include any.
LIBRARIES = [
    (re.compile(r"event2?/|event\.h$|evhttp\.h$"), {"p2p", "common", "node", "services", "cli", "testnet"}),
    (re.compile(r"sqlite3(ext)?\.h$"), {"storage"}),
    (re.compile(r"libpq-fe\.h$|postgresql/"), {"storage"}),
    (re.compile(r"curl/"), {"common/http"}),
    (re.compile(rf"c_?-?kzg|eip7594/|{CKZG_COMMON}"), {"settlement"}),
    (re.compile(r"secp256k1"), {"base/host", "executor/crypto"}),
    (re.compile(r"sodium(\.h$|/)"), {"base/host", "p2p", "chain/envelope"}),
    (re.compile(r"p11-kit/"), {"common/keys"}),
    (re.compile(r"openssl/"), {"common", "executor/crypto", "services/attest"}),
    (re.compile(r"duktape\.h$"), {"node/js"}),
    (re.compile(r"isa-l(/|\.h$)"), {"node/shards", "chain/state"}),
    (re.compile(r"cuda|nvrtc|cublas"), {"prover/cuda"}),
]
# l1 is a library: its callers choose the exit code, and print the error.
COMMAND_ONLY = re.compile(r"\b(NODE_EXIT_\w+|node_cli_fail|std(?:err|out))\b|\bFILE\b[^;(){}]*\*err\b")
GENERATED = {"td_version.h"}
INCLUDE = re.compile(r'^[ \t]*#[ \t]*(include|include_next|import)\b[ \t]*(?:"([^"\n]*)"|<([^>\n]*)>|(.*))', re.M)


def unit_of(path):
    """The row of the table a path belongs to, or None for a path outside every module."""
    parts = path.split("/")
    if len(parts) < 2 or re.match(CKZG_COMMON, path):
        return None
    if parts[0] == "base":
        return "base/host" if parts[1] == "host" else "base/core"
    if parts[0] == "executor" and EXECUTOR_SHARED.match(path):
        return "executor/shared"
    if parts[0] == "tests":
        return "tests"
    if parts[:2] == ["testnet", "byz"]:
        return "testnet/byz"
    if re.match("testnet/virtual/(kernel|supervisor)/", path):
        return "testnet/virtual"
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


def folder_rows(tree):
    """By folder, such as "node/shell", its row."""
    rows = {}
    for layer in LAYERS:
        build = f"{layer}/meson.build"
        order = FOLDER_ORDER.search(tree.text(build)) if build in tree.paths else None
        for row, line in enumerate(order[1].splitlines() if order else []):
            rows.update({f"{layer}/{folder}": row for folder in re.findall(r"'(\w+)'", line)})
    return rows


def _folder_of(path, rows):
    """A folder `legacy` counts as the one that it lies in, unless it has a row of its own."""
    folder = "/".join(path.split("/")[:-1][:2])
    return folder if folder in rows else folder.removesuffix("/legacy")


def _folder_fault(path, header, rows):
    """Files directly in cli/ are the commands, above its folders; in the other layers they are below them."""
    layer = path.split("/")[0]
    if layer not in LAYERS or header is None:
        return None
    own, other = _folder_of(path, rows), _folder_of(header, rows)
    if own != layer and own not in rows:
        return f"{own} is not in the list of {layer}/meson.build"
    if other == own or other.split("/")[0] != layer:
        return None
    rows = {**rows, layer: len(rows) if layer == "cli" else -1}
    if rows.get(other, len(rows)) >= rows[own]:
        return f'{own} must not include {other}, which is not below it ("{header}")'
    return f'"{header}" is internal to {other}' if header.endswith("_internal.h") else None


def _library_fault(unit, path, header):
    for pattern, owners in LIBRARIES:
        if pattern.match(header):
            if unit not in owners and not any(path.startswith(owner + "/") for owner in owners if "/" in owner):
                return f"<{header}> belongs to {', '.join(sorted(owners))}"
    return None


def _include_fault(path, unit, kind, quoted, angled, computed):
    if unit == "sdk" and re.fullmatch(r"tandem\.h|generated/\w+\.h", quoted or ""):  # as in a user's folder
        return None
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
    tests_a_layer = unit == "tests" and module_of(path) in LAYERS and target in MAY[module_of(path)] & set(LAYERS)
    if header.endswith("_internal.h") and module_of(header) != module_of(path) and not tests_a_layer:
        return f'"{header}" is internal to {module_of(header)}'
    if unit == "testnet" and header in (CAUSES, *SIMULATOR):
        return None
    if unit in ANYTHING or (path == MAIN and header in MAIN_MAY):
        return None
    if target == "common" and unit in ("sim", "testnet/virtual") and header != "common/exit_codes.h":
        return f'"{header}": the simulator takes nothing from common but common/exit_codes.h'
    if target == "common" and unit == "settlement" and not header.startswith("common/http/"):
        return f'"{header}": settlement takes nothing from common but common/http'
    return None if target in MAY["executor" if unit == "executor/shared" else unit] \
        else f'{unit} must not include {target} ("{header}")'


def check(tree):
    faults = []
    rows = folder_rows(tree)
    for path in tree.c_files():
        unit = unit_of(path)
        text = without_comments(tree.text(path))
        if unit is None:
            if not path.startswith(("docs/", "tools/")):
                faults.append(f"{path}:1: C outside every module of the layer table")
            continue
        if unit == "l1":
            faults += [f"{path}:{line_of(text, match.start())}: l1 is a library; leave `{match[0]}` to cli or services"
                       for match in COMMAND_ONLY.finditer(text)]
        for match in INCLUDE.finditer(text):
            fault = _include_fault(path, unit, *match.groups()) or _folder_fault(path, match[2] or match[3], rows)
            if fault:
                faults.append(f"{path}:{line_of(text, match.start())}: {fault}")
    return faults
