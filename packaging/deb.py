#!/usr/bin/env python3
"""Make Debian packages of a built tree and of anvil, as any user. `make deb` calls this."""
import argparse
import gzip
import hashlib
import os
import pathlib
import sys
import tempfile

sys.dont_write_bytecode = True

import layout  # noqa: E402

DEBIAN = layout.HERE / "debian"


def libraries(programs: list[pathlib.Path]) -> str:
    """The packages whose shared libraries the programs load."""
    with tempfile.TemporaryDirectory() as name:
        scratch = pathlib.Path(name)
        layout.write(scratch, {"debian/control": layout.File(b"")})  # dpkg-shlibdeps wants one
        return layout.output("dpkg-shlibdeps", "-O", "--ignore-missing-info", *programs, cwd=scratch).partition("=")[2]


def payload(build: pathlib.Path, site: pathlib.Path) -> dict[str, layout.File]:
    content = layout.files(build, "/usr", site)
    manual = content.pop("share/man/man1/tandem.1")
    content["share/man/man1/tandem.1.gz"] = layout.File(gzip.compress(manual.content, mtime=0))
    return content


def package(folder: pathlib.Path, template: str, content: dict[str, layout.File], fields: dict[str, str],
            scripts: tuple[str, ...] = ()) -> pathlib.Path:
    """Makes one package of files that are named below /usr."""
    control = (DEBIAN / template).read_text(encoding="utf-8")
    size = sum((len(file.content) + 1023) // 1024 for file in content.values())
    for name, value in (fields | {"SIZE": str(size)}).items():
        control = control.replace(f"@{name}@", value)
    sums = "".join(f"{hashlib.md5(file.content, usedforsecurity=False).hexdigest()}  usr/{name}\n"
                   for name, file in sorted(content.items()))
    result = folder / f"{control.split()[1]}_{fields['VERSION']}_{fields['ARCHITECTURE']}.deb"
    with tempfile.TemporaryDirectory() as scratch:
        root = pathlib.Path(scratch, "root")
        layout.write(root / "usr", content)
        layout.write(root / "DEBIAN", {"control": layout.File(control.encode()), "md5sums": layout.File(sums.encode()),
                                       **{name: layout.built(DEBIAN / name, 0o755) for name in scripts}})
        layout.output("dpkg-deb", "--root-owner-group", "-Zgzip", "--build", root, result)
    return result


def make(build: pathlib.Path, manual: pathlib.Path, anvil: pathlib.Path, folder: pathlib.Path) -> list[pathlib.Path]:
    content, l1 = payload(build, manual), layout.anvil(anvil)
    fields = {
        # With a tilde, dpkg sorts a development build before its release.
        "VERSION": layout.version(build).replace("-", "~"),
        "ARCHITECTURE": layout.output("dpkg", "--print-architecture"),
        "MAINTAINER": f"{os.environ.get('DEBFULLNAME', 'Local build')} "
                      f"<{os.environ.get('DEBEMAIL', 'root@localhost')}>",
        "LIBRARIES": libraries([build / program for program in layout.PROGRAMS]),
    }
    folder.mkdir(parents=True, exist_ok=True)
    for older in (*folder.glob("tandem_*.deb"), *folder.glob("tandem-anvil_*.deb")):  # the Dockerfile takes them all
        older.unlink()
    return [package(folder, "control.in", content, fields, ("postinst", "prerm", "postrm")),
            package(folder, "control-anvil.in", l1, fields)]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=pathlib.Path, default=pathlib.Path("build"))
    parser.add_argument("--out", type=pathlib.Path, help="the packages' folder; BUILD/deb")
    parser.add_argument("--manual", type=pathlib.Path, help="the output of `make docs`; BUILD/manual")
    parser.add_argument("--anvil", type=pathlib.Path, default=layout.ANVIL_PROGRAM)
    options = parser.parse_args()
    try:
        print(*make(options.build.absolute(), options.manual or options.build / "manual", options.anvil,
                    options.out or options.build / "deb"), sep="\n")
    except (layout.Missing, OSError) as error:
        print(f"deb: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
