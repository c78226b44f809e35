#!/usr/bin/env python3
"""The build's two steps with a released guest image, which MANIFEST describes (executor/guest/released).

    guest_image.py unpack MANIFEST OUT
    guest_image.py compare MANIFEST COMPILED GCC_VERSION warn|fail STAMP

`compare` says when the image compiled from the sources is another. With `fail` that is an error, if gcc is the pinned
one: then the sources have changed the program."""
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


def compare(manifest: pathlib.Path, compiled: pathlib.Path, gcc: str, strict: bool, stamp: pathlib.Path) -> int:
    release = read(manifest)
    if hashlib.sha256(compiled.read_bytes()).hexdigest() != release["SHA256"]:
        differs = f"{compiled} differs from the guest image of release {release['RELEASE']}, so L1 refuses its proofs."
        if gcc != release["GCC"]:
            print(f"notice: {differs}\nThat is expected of gcc {gcc}, since the release has {release['GCC']}. "
                  "Programs prove with the release's image unless GUEST names another.", file=sys.stderr)
        else:
            print(f"{'error' if strict else 'warning'}: {differs}\nUndo the change in executor/ or base/core (line "
                  "numbers count), or make it a new protocol version and try it with GUEST=compiled.\n"
                  f"If there is none, compare your toolchain with {release['PACKAGES']}.", file=sys.stderr)
            if strict:
                return 1
    stamp.touch()
    return 0


def main(words: list[str]) -> int:
    if len(words) == 3 and words[0] == "unpack":
        return unpack(pathlib.Path(words[1]), pathlib.Path(words[2]))
    if len(words) == 6 and words[0] == "compare" and words[4] in ("warn", "fail"):
        return compare(pathlib.Path(words[1]), pathlib.Path(words[2]), words[3], words[4] == "fail",
                       pathlib.Path(words[5]))
    print(__doc__, file=sys.stderr)
    return 64


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
