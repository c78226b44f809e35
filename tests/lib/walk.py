"""What every walk has: its command line, its network, and stages that are played in order."""
import argparse
import contextlib
import pathlib
import shutil
import sys
import tempfile

from testnet.l1.geth.geth import GETH, NO_GETH
from tests.lib.anvil import NO_FOUNDRY, build_contracts
from tests.lib.counted import say, skip_unless
from tests.lib.network import Network
from tests.lib.paths import ANVIL, CAST, FORGE

SWITCH = {"action": "store_true"}
PATHS = {"tandem": "the program", "old": "the program of the release that makes the network",
         "folder": "where the network and each command's output stay", "wrap_vectors": "the tests' forger of wraps"}


def arguments(description, *paths, starts_geth=False, stored=False, **flags) -> argparse.Namespace:
    """`paths` name the positional arguments, by default only "tandem". `flags` are add_argument()'s options for each
    further flag. The walk is skipped if a tool is missing. One that `starts_geth` itself can have it with "old". One
    on a `stored` network cannot."""
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in paths or ["tandem"]:
        parser.add_argument(name, type=lambda path: pathlib.Path(path).resolve(), help=PATHS.get(name))
    parser.add_argument("--l1", choices=("anvil", "geth"), default="anvil")
    parser.add_argument("--no-proof", "--mock-verifier", action="store_true",
                        help="make no proof: the run shows nothing about the prover or the verifier")
    for name, settings in flags.items():
        parser.add_argument(name if "nargs" in settings else f"--{name}", **settings)
    options = parser.parse_intermixed_args()
    if (stored or "old" in paths) and options.l1 != "anvil" and not starts_geth:
        parser.error("an earlier release makes this network, and cannot start geth; leave out --l1")
    skip_unless(ANVIL and FORGE and CAST, NO_FOUNDRY)
    skip_unless(GETH or options.l1 != "geth", NO_GETH)
    return options


@contextlib.contextmanager
def network(options, kind=Network, proves=True):
    """It is not up yet. A folder that the options name is emptied; any other stays only after a failure. A walk that
    never `proves` needs no --no-proof."""
    folder = options.folder if "folder" in options else pathlib.Path(tempfile.mkdtemp(prefix="tandem-walk-"))
    if any(folder.glob("*")) and not (folder / "logs").is_dir():
        sys.exit(f"{folder} is not the folder of an earlier walk, which would be replaced")
    if "folder" in options:
        shutil.rmtree(folder, ignore_errors=True)
    proves = proves and not options.no_proof
    say(f"on {options.l1}, {'with' if proves else 'WITHOUT'} proofs; the network and its logs are in {folder}")
    build_contracts(options.tandem)
    with kind(getattr(options, "old", options.tandem), folder, l1=options.l1, proves=proves) as net:
        yield net
    if "folder" not in options:
        shutil.rmtree(folder)


def play(*stages, after_each=lambda: None):
    """Ends at the first failure, or with the line that tools/check counts."""
    for stage in stages:
        stage()
        after_each()
    print(f"{len(stages)} passed, 0 failed, 0 skipped", flush=True)
