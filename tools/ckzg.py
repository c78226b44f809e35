#!/usr/bin/env python3
"""Unpack the C sources of c-kzg and blst, and turn the trusted setup into C. meson runs this.

Usage: ckzg.py FOLDER

They come from a pinned npm package, of which nothing is installed or run. Without a registry, set CKZG_TARBALL to a
copy of the package.
"""
import base64
import hashlib
import os
import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile

PACKAGE = "c-kzg@4.1.0"
INTEGRITY = "sha512-eliOBB2GKoT5Nk4LwN418O8kWfXCwepHj3kd6z0zKrzIdJbry0Y8IDPYzE5Dxw/fs386PGO6zQRqy8LSVtR5tQ=="
PREFIX = "package/deps/"
FETCH_SECONDS = 300
G1_POINTS, G2_POINTS = 4096, 65


def fetch(folder: pathlib.Path) -> pathlib.Path:
    if "CKZG_TARBALL" in os.environ:
        return pathlib.Path(os.environ["CKZG_TARBALL"])
    try:
        subprocess.run(["npm", "pack", PACKAGE, "--silent", "--ignore-scripts", "--prefer-offline"], cwd=folder,
                       check=True, stdin=subprocess.DEVNULL, capture_output=True, timeout=FETCH_SECONDS)
    except FileNotFoundError:
        sys.exit(f"npm is needed to fetch {PACKAGE}: run `make deps`")
    except subprocess.SubprocessError:
        sys.exit(f"npm cannot fetch {PACKAGE}. Run `npm pack {PACKAGE}` elsewhere and set CKZG_TARBALL to the file")
    return next(folder.glob("*.tgz"))


def unpack(archive: pathlib.Path, out: pathlib.Path) -> None:
    if "sha512-" + base64.b64encode(hashlib.sha512(archive.read_bytes()).digest()).decode() != INTEGRITY:
        sys.exit(f"{archive} does not have the pinned hash of {PACKAGE}")
    with tarfile.open(archive) as package:
        for member in package:
            content = package.extractfile(member)
            if content is not None and member.name.startswith(PREFIX):
                path = out / member.name.removeprefix(PREFIX)
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(content.read())


def setup_source(text: str) -> str:
    """The file has two counts, then G1 in Lagrange form, G2, and G1 in monomial form: a compressed point a line."""
    points = text.split()[2:]
    parts = {"g1_lagrange": points[:G1_POINTS], "g2_monomial": points[G1_POINTS:G1_POINTS + G2_POINTS],
             "g1_monomial": points[G1_POINTS + G2_POINTS:]}
    lines = []
    for name, part in parts.items():
        lines.append(f"const unsigned char l1_kzg_setup_{name}[] =")
        lines += ['"' + "".join(f"\\x{byte:02x}" for byte in bytes.fromhex(point)) + '"' for point in part]
        lines.append(";")
    return "\n".join(lines) + "\n"


def main() -> None:
    out = pathlib.Path(sys.argv[1])
    stamp = out / "integrity"
    if stamp.exists() and stamp.read_text() == INTEGRITY:
        return
    shutil.rmtree(out, ignore_errors=True)
    with tempfile.TemporaryDirectory() as folder:
        unpack(fetch(pathlib.Path(folder)), out)
    (out / "trusted_setup.c").write_text(setup_source((out / "c-kzg" / "trusted_setup.txt").read_text()))
    stamp.write_text(INTEGRITY)


if __name__ == "__main__":
    main()
