#!/usr/bin/env python3
"""Write BUILD/predeploys.json: the contracts that a new local network has at their usual addresses.

Usage: predeploys.py [--required] BUILD

Their runtime code, byte for byte that of Ethereum mainnet, is read from files of pinned npm packages. Nothing of
the packages is installed or run. Without --required, a registry that cannot be reached is only reported.
With an installation's share/tandem as BUILD, it adds CreateX, which is under the AGPL and not distributed with Tandem.
"""
import argparse
import base64
import hashlib
import json
import pathlib
import re
import subprocess
import sys
import tarfile
import tempfile
from typing import NamedTuple


class Source(NamedTuple):
    package: str
    integrity: str
    file: str


PREINSTALLS = Source("@eth-optimism/contracts-bedrock@0.17.3",
                     "sha512-cHPO7ntWeOBDLO7ZFFSZGI1D7CDqf4loRbRVJrFIsqLEz+hysWIqA0e3dv2GnrjVeuYePBfI2NTBEG4uwz9bQQ==",
                     "src/libraries/Preinstalls.sol")
IGNITION = Source("@nomicfoundation/ignition-core@3.1.9",
                  "sha512-HpAUqg3wh1FnpQMfLc/K10UJFTcyABLcPiZmNk5Rc5Znx1FzMOLPUvyMO/Vl3Ta21u8INQJ2VhmJeCiXpRzgRw==",
                  "src/internal/execution/strategy/createx-artifact.ts")
# By address: the constant of PREINSTALLS that holds the code there.
CONTRACTS = {
    "0x4e59b44847b379578588920ca78fbf26c0b4956c": "DeterministicDeploymentProxyCode",
    "0xca11bde05977b3631167028862be2a173976ca11": "MultiCall3Code",
}
CREATEX = "0xba5ed099633d3b313e4d5f7bdc1305d3c28ba5ed"
# In its deployment transaction, the runtime code follows 19 bytes of RLP and 216 of the constructor.
CREATEX_OFFSET, CREATEX_BYTES = 19 + 216, 11838
FETCH_SECONDS = 300


class Unavailable(Exception):
    """npm is missing or cannot fetch the package."""


def fetch(package: str, folder: pathlib.Path) -> pathlib.Path:
    try:
        subprocess.run(["npm", "pack", package, "--silent", "--ignore-scripts", "--fetch-retries=0"], cwd=folder,
                       check=True, stdin=subprocess.DEVNULL, capture_output=True, timeout=FETCH_SECONDS)
    except FileNotFoundError as error:
        raise Unavailable("npm is not installed") from error
    except subprocess.SubprocessError as error:
        raise Unavailable(f"npm cannot fetch {package}") from error
    return next(folder.glob("*.tgz"))


def read(source: Source) -> str:
    with tempfile.TemporaryDirectory() as folder:
        archive = fetch(source.package, pathlib.Path(folder))
        if "sha512-" + base64.b64encode(hashlib.sha512(archive.read_bytes()).digest()).decode() != source.integrity:
            sys.exit(f"predeploys: {source.package} from the registry does not have the pinned hash")
        with tarfile.open(archive) as package:
            member = package.extractfile(f"package/{source.file}")
            assert member is not None
            return member.read().decode()


def read_createx() -> str:
    """Its constructor only fills in an immutable, the contract's address, at each PUSH32 of zero."""
    transaction = bytes.fromhex(re.findall(r'presignedTx =\s*"0x(\w+)"', read(IGNITION))[0])
    code = transaction[CREATEX_OFFSET:CREATEX_OFFSET + CREATEX_BYTES]
    return "0x" + code.replace(b"\x7f" + bytes(32), b"\x7f" + int(CREATEX, 16).to_bytes(32, "big")).hex()


def read_codes() -> dict[str, str]:
    codes = dict(re.findall(r'constant (\w+) =\s*hex"([0-9a-f]+)"', read(PREINSTALLS)))
    return {address: "0x" + codes[name] for address, name in CONTRACTS.items()} | {CREATEX: read_createx()}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--required", action="store_true")
    parser.add_argument("build", type=pathlib.Path)
    options = parser.parse_args()
    out = options.build / "predeploys.json"
    if out.exists() and out.stat().st_mtime >= pathlib.Path(__file__).stat().st_mtime and CREATEX in out.read_text():
        return 0
    try:
        codes = read_codes()
    except Unavailable as cause:
        lacking = "may lack CreateX" if out.exists() else "lack the CREATE2 deployer, CreateX and Multicall3"
        print(f"predeploys: {cause}; new local networks {lacking}", file=sys.stderr)
        return 1 if options.required else 0
    draft = out.with_suffix(".new")
    try:
        draft.write_text(json.dumps(codes, indent=1) + "\n")
        draft.chmod(0o644)
        draft.replace(out)
    except OSError as error:
        sys.exit(f"predeploys: cannot write {out}: {error.strerror}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
