"""What the runners of Slither and halmos share: their tools, the contracts' sources, and faults planted in those."""
import dataclasses
import json
import os
import re
import tomllib

from tests.lib.anvil import NO_FOUNDRY
from tests.lib.counted import skip_unless
from tests.lib.paths import FORGE, ROOT
from tools.lib.process import run

CONTRACTS = "settlement/contracts"


def install(tool, requirements):
    """Returns a PATH that has the tool and forge. Ends the program as skipped if one of them cannot be had."""
    skip_unless(FORGE, NO_FOUNDRY)
    done = run(ROOT / "tools/venv.sh", tool, requirements, code=None)
    skip_unless(done.returncode != 77, done.stdout.removeprefix("SKIP ").strip())
    assert done.returncode == 0, done.text()
    return os.pathsep.join([str(ROOT / "build-tools" / tool / "bin"), str(FORGE.parent), os.environ["PATH"]])


def read_sources(paths):
    """The text of these files and of all that they import, by their paths from the root."""
    sources, wanted = {}, list(paths)
    while wanted:
        if (path := wanted.pop()) in sources:
            continue
        sources[path] = (ROOT / path).read_text()
        for name in re.findall(r'^import [^";]*"([^"]+)"', sources[path], re.M):
            folder = os.path.dirname(path) if name.startswith(".") else "node_modules"
            wanted.append(os.path.normpath(os.path.join(folder, name)))
    return sources


def solc(sources, selection):
    """The compiler's input and output, in its standard JSON, with the settings of foundry.toml."""
    profile = tomllib.loads((ROOT / "foundry.toml").read_text())["profile"]["default"]
    settings = {"remappings": profile["remappings"], "evmVersion": profile["evm_version"],
                "viaIR": profile["via_ir"], "optimizer": {"enabled": True, "runs": profile["optimizer_runs"]},
                "outputSelection": selection}
    request = {"language": "Solidity", "sources": {path: {"content": text} for path, text in sources.items()},
               "settings": settings}
    output = run(ROOT / "tools/solc.mjs", "--standard-json", input=json.dumps(request)).json()
    errors = [error["formattedMessage"] for error in output["errors"] if error["severity"] == "error"]
    assert not errors, "\n".join(errors)
    return request, output


@dataclasses.dataclass(frozen=True)
class Fault:
    """A change of one source file, and the finding or check that must expose it."""
    name: str
    path: str  # below CONTRACTS
    right: str
    wrong: str
    exposed_by: str

    def plant(self, sources):
        """A copy of the sources with this fault."""
        path = f"{CONTRACTS}/{self.path}"
        assert sources[path].count(self.right) == 1, f"to plant '{self.name}', {path} must have once: {self.right}"
        return sources | {path: sources[path].replace(self.right, self.wrong)}
