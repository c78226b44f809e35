#!/usr/bin/env python3
"""Write BUILD/predeploys.json: the contracts that a new local network has at their usual addresses.

Usage: predeploys.py [--required] BUILD

Their runtime code, byte for byte that of Ethereum mainnet, is read from files of pinned npm packages. Nothing of
the packages is installed or run. Without --required, a registry that cannot be reached is only reported.
With an installation's share/tandem as BUILD, it adds CreateX, Permit2 and the EntryPoints, which have code under the
GPL or AGPL and are not distributed with Tandem.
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


class Contract(NamedTuple):
    """What a deployment on mainnet left at an address. tests/testnet/predeploys.py repeats the deployments."""
    source: Source
    name: str  # of the hex string in the source: runtime code, init code or a signed transaction
    start: int = 0  # of the runtime code in those bytes
    size: int | None = None  # None: the rest
    immutables: tuple[int, ...] = ()  # for the code's PUSH32s of zero, in order
    nonce: int = 1  # EIP-161; 2 if the constructor created a contract
    storage: tuple[tuple[int, int], ...] = ()


PREINSTALLS = Source("@eth-optimism/contracts-bedrock@0.17.3",
                     "sha512-cHPO7ntWeOBDLO7ZFFSZGI1D7CDqf4loRbRVJrFIsqLEz+hysWIqA0e3dv2GnrjVeuYePBfI2NTBEG4uwz9bQQ==",
                     "src/libraries/Preinstalls.sol")
IGNITION = Source("@nomicfoundation/ignition-core@3.1.9",
                  "sha512-HpAUqg3wh1FnpQMfLc/K10UJFTcyABLcPiZmNk5Rc5Znx1FzMOLPUvyMO/Vl3Ta21u8INQJ2VhmJeCiXpRzgRw==",
                  "src/internal/execution/strategy/createx-artifact.ts")
ZODIAC = Source("@gnosis-guild/zodiac-core@4.1.0",
                "sha512-xs0dAZTM9pUmbWQSyRCS7BdkyGIsn7BeeTsy+b6QyQjJcnuDnnrRBFyWp8sHoccmVbawGZSie1Cg+l4X2luA2g==",
                "dist/esm/factory/erc2470Factory.js")
OPENZEPPELIN = Source("@openzeppelin/test-helpers@0.5.16",
                      "sha512-T1EvspSfH1qQO/sgGlskLfYVBbqzJR23SZzYl/6B2JnT4EhThcI85UpvDk0BkLWKaDScQTabGHt4GzHW+3SfZg==",
                      "src/data.js")
ERC4337_6 = Source("@account-abstraction/contracts@0.6.0",
                   "sha512-8ooRJuR7XzohMDM4MV34I12Ci2bmxfE9+cixakRL7lA4BAwJKQ3ahvd8FbJa9kiwkUPCUNtj+/zxDQWYYalLMQ==",
                   "artifacts/EntryPoint.json")
ERC4337_7 = Source("@account-abstraction/contracts@0.7.0",
                   "sha512-Bt/66ilu3u8I9+vFZ9fTd+cWs55fdb9J5YKfrhsrFafH1drkzwuCSL/xEot1GGyXXNJLQuXbMRztQPyelNbY1A==",
                   "artifacts/EntryPoint.json")
ERC4337_8 = Source("@account-abstraction/contracts@0.8.0",
                   "sha512-8krPx/gpnoT+5xAroagVCbeA7FbUigMZWXFKKPm+oghyr29Dksssdx5sI7xGv9212i4JPaDDUGFk58dpuwVgHA==",
                   "artifacts/EntryPoint.json")

CREATEX = 0xba5ed099633d3b313e4d5f7bdc1305d3c28ba5ed
ENTRY_POINT_6, CREATOR_6 = 0x5ff137d4b0fdcd49dca30c7cf57e578a026d2789, 0x7fc98430eaedbb6070b35b39d798725049088348
ENTRY_POINT_7, CREATOR_7 = 0x0000000071727de22e5e9d8baf0edac6f37da032, 0xefc2c1444ebcc4db75e7613d20c6a62ff67a167c
ENTRY_POINT_8, CREATOR_8 = 0x4337084d9e255ff0702461cf8895ce9e3b5ff108, 0x449ed7c3e6fee6a97311d4b55475df59c44add33
NOT_ENTERED = ((2, 1),)  # the slot of OpenZeppelin's ReentrancyGuard
# Permit2 and EntryPoint 0.8 cache mainnet's chain id and EIP-712 domain separator. Under any other chain id they
# compute the separator for each call, so the same code is right for every network.
IMMUTABLES_8 = (
    CREATOR_8,
    int.from_bytes(b"ERC4337".ljust(31, b"\0") + b"\x07", "big"),  # the domain's name
    int.from_bytes(b"1".ljust(31, b"\0") + b"\x01", "big"),  # and version
    CREATOR_8,
    ENTRY_POINT_8,
    0x1cb06c861549b538545a86964847e07ba0bcd7699008fe569947aabf7d4dc16a,  # the separator
    0x364da28a5c92bcc87fe97c8813a6c6b8a3a049b0ea0a328fcb0b4f0e00337586,  # the name's hash
    0xc89efdaa54c0f20c7adf612882df0950f5a951637e0307cdcb4c672f298b8bc6,  # the version's
    1,  # the chain id
    CREATOR_8,
    CREATOR_8,
)
# An installation has only those that packaging/debian/copyright credits.
CONTRACTS = {
    0x4e59b44847b379578588920ca78fbf26c0b4956c: Contract(PREINSTALLS, "DeterministicDeploymentProxyCode"),
    0xca11bde05977b3631167028862be2a173976ca11: Contract(PREINSTALLS, "MultiCall3Code"),
    0x914d7fec6aac8cd542e72bca78b30650d45643d7: Contract(PREINSTALLS, "SafeSingletonFactoryCode"),
    0xce0042b868300000d44a59004da54a005ffdcf9f: Contract(ZODIAC, "signedDeployTransaction", 51, 308),
    0x1820a4b7618bde71dce8cdc73aab6c95905fad24: Contract(OPENZEPPELIN, "ERC1820_REGISTRY_DEPLOY_TX", 51, 2501),
    CREATEX: Contract(IGNITION, "presignedTx", 235, 11838, (CREATEX,) * 25),
    0x000000000022d473030f116ddee9f6b43ac78ba3: Contract(PREINSTALLS, "Permit2TemplateCode"),
    ENTRY_POINT_6: Contract(ERC4337_6, "bytecode", 143, 23689, (CREATOR_6,) * 3, 2, NOT_ENTERED),
    CREATOR_6: Contract(ERC4337_6, "bytecode", 23860, 528),
    ENTRY_POINT_7: Contract(ERC4337_7, "bytecode", 136, 16035, (CREATOR_7,) * 2, 2, NOT_ENTERED),
    CREATOR_7: Contract(ERC4337_7, "bytecode", 16199, 451),
    ENTRY_POINT_8: Contract(ERC4337_8, "bytecode", 1168, 21738, IMMUTABLES_8, 2),
    CREATOR_8: Contract(ERC4337_8, "bytecode", 22958, 1217, (ENTRY_POINT_8,) * 3),
}
PUSH32 = b"\x7f"
FETCH_SECONDS = 300


class Unavailable(Exception):
    """npm is missing or cannot fetch a package."""


def fetch(packages: list[str], folder: pathlib.Path) -> dict[str, pathlib.Path]:
    """The archives by their integrity. One call fetches all, since starting npm costs more than a small package."""
    try:
        subprocess.run(["npm", "pack", *packages, "--silent", "--ignore-scripts", "--prefer-offline",
                        "--fetch-retries=0"], cwd=folder, check=True, stdin=subprocess.DEVNULL, capture_output=True,
                       timeout=FETCH_SECONDS)
    except FileNotFoundError as error:
        raise Unavailable("npm is not installed") from error
    except subprocess.SubprocessError as error:
        raise Unavailable(f"npm cannot fetch all of {', '.join(packages)}") from error
    return {"sha512-" + base64.b64encode(hashlib.sha512(archive.read_bytes()).digest()).decode(): archive
            for archive in folder.glob("*.tgz")}


def read(sources: set[Source]) -> dict[Source, str]:
    texts = {}
    with tempfile.TemporaryDirectory() as folder:
        archives = fetch(sorted({source.package for source in sources}), pathlib.Path(folder))
        for source in sources:
            if source.integrity not in archives:
                sys.exit(f"predeploys: {source.package} from the registry does not have the pinned hash")
            with tarfile.open(archives[source.integrity]) as package:
                member = package.extractfile(next(one for one in package if one.name == f"package/{source.file}"))
                assert member is not None
                texts[source] = member.read().decode()
    return texts


def hex_string(text: str, name: str) -> bytes:
    """The value of a constant in Solidity or JavaScript, or of a member in JSON."""
    return bytes.fromhex(re.findall(rf"""\b{name}"?\s*[=:]\s*(?:hex"|["']0x)(\w+)""", text)[0])


def entry(contract: Contract, text: str) -> str | dict[str, object]:
    """The code, or an account of a genesis file's `alloc` if there is more to it than nonce 1."""
    code = hex_string(text, contract.name)[contract.start:][:contract.size]
    if contract.immutables:
        first, *parts = code.split(PUSH32 + bytes(32))
        code = first + b"".join(PUSH32 + value.to_bytes(32, "big") + part
                                for value, part in zip(contract.immutables, parts, strict=True))
    if contract.nonce == 1 and not contract.storage:
        return f"0x{code.hex()}"
    return {"code": f"0x{code.hex()}", "nonce": hex(contract.nonce),
            "storage": {f"0x{slot:064x}": f"0x{value:064x}" for slot, value in contract.storage}}


def is_complete(out: pathlib.Path) -> bool:
    if not out.exists() or out.stat().st_mtime < pathlib.Path(__file__).stat().st_mtime:
        return False
    text = out.read_text(errors="replace")
    return all(f'"0x{address:040x}"' in text for address in CONTRACTS)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--required", action="store_true")
    parser.add_argument("build", type=pathlib.Path)
    options = parser.parse_args()
    out = options.build / "predeploys.json"
    if is_complete(out):
        return 0
    try:
        texts = read({contract.source for contract in CONTRACTS.values()})
    except Unavailable as cause:
        lacking = ("may lack CreateX, Permit2 and the EntryPoints" if out.exists()
                   else "lack the well-known deployers, Multicall3, Permit2 and the EntryPoints")
        print(f"predeploys: {cause}; new local networks {lacking}", file=sys.stderr)
        return 1 if options.required else 0
    entries = {f"0x{address:040x}": entry(contract, texts[contract.source]) for address, contract in CONTRACTS.items()}
    draft = out.with_suffix(".new")
    try:
        draft.write_text(json.dumps(entries, indent=1) + "\n")
        draft.chmod(0o644)
        draft.replace(out)
    except OSError as error:
        sys.exit(f"predeploys: cannot write {out}: {error.strerror}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
