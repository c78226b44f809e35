"""Where things are: the checkout, the programs that npm installs, and scratch folders."""
import contextlib
import hashlib
import os
import pathlib
import re
import sys
import tarfile
import tempfile
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
COMPILED, FORGE_OUT = ROOT / "settlement/compiled", ROOT / "build/forge/out"
FIXTURES = ROOT / "tests/fixtures"
WALLETS = ROOT / "tests/e2e"


def _is_fresh():
    with contextlib.suppress(FileNotFoundError):
        lines = (line.split("  ") for line in (COMPILED / "sources.sha256").read_text().splitlines())
        return all(hashlib.sha256((ROOT / name).read_bytes()).hexdigest() == digest for digest, name in lines)
    return False


# What tandem deploys by default. After an edit of a contract, anvil.build_contracts() fills it.
CONTRACTS = COMPILED if _is_fresh() else FORGE_OUT


def _foundry(project, name):
    """The program itself, since npm's wrapper hides its exit status; None where it is not installed."""
    machine = {"x86_64": "amd64", "aarch64": "arm64"}.get(os.uname().machine, "other")
    path = project / f"node_modules/@foundry-rs/{name}-{sys.platform}-{machine}/bin/{name}"
    return path if os.access(path, os.X_OK) else None


ANVIL, FORGE, CAST = _foundry(ROOT, "anvil"), _foundry(ROOT, "forge"), _foundry(WALLETS, "cast")


@contextlib.contextmanager
def scratch(**options) -> Iterator[pathlib.Path]:
    with tempfile.TemporaryDirectory(**options) as folder:
        yield pathlib.Path(folder).resolve()


def secret(path, content, mode=0o600) -> pathlib.Path:
    """Writes a file with permissions that tandem accepts for keys and passwords."""
    path.write_bytes(content.encode() if isinstance(content, str) else content)
    path.chmod(mode)
    return path


def unpack(folder, release, name, only=""):
    """Extracts an archive that a release stored: the members whose paths begin with the pattern `only`."""
    with tarfile.open(FIXTURES / f"release-{release}/{name}.tar.xz") as archive:
        archive.extractall(folder, (one for one in archive if re.match(only, one.name)))


def unpack_network(folder, release="0.1") -> pathlib.Path:
    """The local network that a release left behind, as folder/testnet."""
    unpack(folder, release, "network/network")
    return folder / "testnet"
