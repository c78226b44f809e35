"""@tandem/viem, packed and installed in an empty project."""
import json
import pathlib
import re
import shutil
from typing import Any

from tests.lib.anvil import artifact
from tests.lib.counted import check
from tests.lib.network import PATIENCE_S
from tests.lib.paths import FORGE, ROOT
from tools.lib.process import Process, run

PACKAGE = ROOT / "sdk/viem"
COMPILED = {"advance": ["Advance"], "lockbox": ["Lockbox"], "mirror": ["Mirror"],
            "bridge": ["Bridge"], "chain": ["Chain", "ChainExtension", "IChain"], "council": ["Council"],
            "gateway": ["Gateway"], "genesisFiles": ["GenesisFiles"], "l2Bridge": ["L2Bridge"],
            "messageHub": ["MessageHub"], "pool": ["Pool"], "pools": ["Pools"], "rewards": ["Rewards"],
            "testToken": ["TestToken"]}


def shape(item: dict[str, Any]) -> list[Any]:
    """What encoding depends on."""
    parts = [[shape(one) for one in item.get(key, [])] for key in ("inputs", "outputs", "components")]
    return [item["type"], "inputs" in item and item.get("name"), item.get("indexed", False),
            item.get("stateMutability") == "payable", parts]


class Project:
    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder

    def run(self, *words: Any) -> str:
        return run(*words, cwd=self.folder, timeout=PATIENCE_S).stdout

    def install(self, *packages: str) -> None:
        """With these others, and its examples and tests in src/. Without others viem is only linked, which is quick."""
        pins = json.loads((PACKAGE / "package.json").read_text())["devDependencies"]
        run("flock", PACKAGE, "npm", "pack", "--ignore-scripts=false", "--pack-destination", self.folder, cwd=PACKAGE,
            timeout=PATIENCE_S)
        (self.folder / "package.json").write_text('{"type": "module"}')
        self.run("npm", "install", "--ignore-scripts", "--prefer-offline", "--no-audit", *self.folder.glob("*.tgz"),
                 *[f"{name}@{pins[name]}" for name in packages] or ["--legacy-peer-deps"])
        if not packages:
            (self.folder / "node_modules/viem").symlink_to(PACKAGE / "node_modules/viem")
        for sources in (self.folder / "node_modules/@tandem/viem/examples", PACKAGE / "tests"):
            shutil.copytree(sources, self.folder / "src", dirs_exist_ok=True)

    def verify(self) -> None:
        """Needs the packages viem, typescript and @types/node, and compiles the scripts."""
        self.run("node_modules/.bin/tsc", "--strict", "--skipLibCheck", "--module", "nodenext", "--types", "node",
                 "src/swap.ts", "src/actions.ts", "src/fast.ts")
        (self.folder / "remappings.txt").write_text("@tandem/viem/=node_modules/@tandem/viem/\n")
        (self.folder / "src/Imports.sol").write_text('import "@tandem/viem/contracts/bridge/IL2Bridge.sol";')
        self.run(FORGE, "build", "--root", ".", "--offline", "--use", ROOT / "tools/solc.mjs")
        lines = len((self.folder / "src/swap.ts").read_text().splitlines())
        check(lines <= 30, f"tsc and forge accept the installed package, whose example has {lines} lines")
        check(self.run("node", "src/envelope_vectors.mjs") == (ROOT / "tests/chain/envelopes.json").read_text(),
              "its cipher gives the node's test vectors")
        exports, actions = json.loads(self.run("node", "-e", 'import("@tandem/viem").then((all) => console.log('
                                               'JSON.stringify([all, Object.keys(all.tandemActions({})({}))])))'))
        for name, sources in COMPILED.items():
            compiled = [shape(item) for source in sources for item in artifact(source)["abi"]]
            wrong = [item["name"] for item in exports[name + "Abi"] if shape(item) not in compiled]
            assert exports[name + "Abi"] and not wrong, (name, wrong)
        used = re.findall(r"\.(\w+)", "".join(path.read_text() for path in self.folder.glob("src/*.ts")))
        check(set(actions) <= set(used), "its ABIs are the compiler's, and the scripts call each of its actions")

    def bytecode(self, name: str) -> str:
        return json.loads((self.folder / f"out/{name}.sol/{name}.json").read_text())["bytecode"]["object"]

    def start(self, script: str, logs: pathlib.Path, *words: str, **variables: Any) -> Process:
        return Process("node", f"src/{script}", *words, env=variables, cwd=self.folder,
                       log=logs / f"{'-'.join([script, *words])}.log")
