"""The light client of @tandem/viem, bundled from its sources, and its checks on a running network."""
import functools
import json
import pathlib
import time
from collections.abc import Sequence
from typing import Any

from tests.lib.counted import skip_unless
from tests.lib.network import PATIENCE_S, Network
from tests.lib.package import PACKAGE
from tests.lib.paths import ROOT
from tools.lib.process import run

SCRIPTS = PACKAGE / "tests/light"
NO_NPM = 77  # tools/npm.sh's exit status


@functools.cache
def _prepare() -> None:
    """Under the lock that tools/portal.sh takes for the same folder."""
    installed = run("flock", PACKAGE, ROOT / "tools/npm.sh", "light client", PACKAGE, code=None,
                    env={"npm_config_ignore_scripts": "true"})
    skip_unless(installed.returncode != NO_NPM, "the light client: npm or its registry is missing")
    assert installed.returncode == 0, installed.text()
    run("flock", PACKAGE, "node", PACKAGE / "generate.mjs")


def bundle(source: str, out: pathlib.Path, *flags: str, platform: str = "node") -> pathlib.Path:
    """Writes that JavaScript with all that it imports, as if it lay in SCRIPTS. `flags` are esbuild's."""
    _prepare()
    run(PACKAGE / "node_modules/.bin/esbuild", "--bundle", "--format=esm", f"--platform={platform}", "--target=es2025",
        f"--outfile={out}", *flags, input=source, cwd=SCRIPTS)
    return out


def script(name: str, folder: pathlib.Path) -> pathlib.Path:
    """One of SCRIPTS, ready for Node.js."""
    return bundle((SCRIPTS / name).read_text(), folder / f"light-{name}")


def check_light_client(net: Network, accounts: Sequence[str], tokens: Sequence[str] = (), node: int = 0,
                       lies: bool = True, transactions: Sequence[str] = ()) -> str:
    """Verified reads of these accounts, and of their balances in `tokens` (bridged ones or twins, by their addresses on
    L2), must equal that node's answers, and so must the blocks of `transactions`. With `lies`, a proxy then falsifies
    each field of the answers about state and the first transaction, and each lie must be refused. The chain must run,
    and those accounts and tokens must not change. Returns a sentence to log."""
    rpc, genesis = net.rpc(node), json.loads((net.home(node) / "genesis.json").read_text())
    settings: dict[str, Any] = {"rpc": str(rpc), "accounts": accounts, "tokens": tokens, "lies": lies,
                                "transactions": transactions,
                                "aheadMs": 1000 * max(rpc.time() - int(time.time()), 0)}  # after net.warp()
    if rpc("tandem_l1Contracts"):
        settings |= {"l1": str(net.l1), "contract": net.chain}
    else:
        settings["validators"] = genesis["validators"]
    program = script("node.mjs", net.folder)
    said = run("node", program, env={"SETTINGS": json.dumps(settings)}, timeout=PATIENCE_S).json()
    return (f"the light client agreed with the node in {said['reads']} reads and {len(transactions)} blocks, "
            f"and refused {said['lies']} lies")
