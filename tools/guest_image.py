#!/usr/bin/env python3
"""Unpack and check the released guest image that MANIFEST describes.  Usage: guest_image.py MANIFEST OUT"""
import hashlib
import lzma
import pathlib
import sys


def read(manifest: pathlib.Path) -> dict[str, str]:
    lines = manifest.read_text(encoding="utf-8").splitlines()
    return dict(line.split("=", 1) for line in lines if not line.startswith("#"))


def unpack(manifest: pathlib.Path, out: pathlib.Path) -> int:
    packed = manifest.with_suffix(".elf.xz")
    try:
        image = lzma.decompress(packed.read_bytes())
    except (OSError, lzma.LZMAError):
        image = b""
    if hashlib.sha256(image).hexdigest() != read(manifest)["SHA256"]:
        print(f"error: {packed} is missing or damaged; restore it with `git checkout`", file=sys.stderr)
        return 1
    out.write_bytes(image)
    return 0


def main(words: list[str]) -> int:
    if len(words) == 2:
        return unpack(pathlib.Path(words[0]), pathlib.Path(words[1]))
    print(__doc__, file=sys.stderr)
    return 64


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
