#!/usr/bin/env python3
"""Make a Debian package of a built tree, as any user. `make deb` calls this."""
import argparse
import gzip
import hashlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True

import layout  # noqa: E402

DEBIAN = layout.HERE / "debian"


def output(*words: str | pathlib.Path, cwd: pathlib.Path | None = None) -> str:
    done = subprocess.run(words, cwd=cwd, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise OSError(f"{words[0]}: {done.stderr.strip()}")
    return done.stdout.strip()


def libraries(scratch: pathlib.Path, programs: list[pathlib.Path]) -> str:
    """The packages whose shared libraries the programs load."""
    layout.write(scratch, {"debian/control": layout.File(b"")})  # dpkg-shlibdeps wants one
    return output("dpkg-shlibdeps", "-O", "--ignore-missing-info", *programs, cwd=scratch).partition("=")[2]


def payload(build: pathlib.Path, site: pathlib.Path) -> dict[str, layout.File]:
    content = layout.files(build, "/usr", site)
    manual = content.pop("share/man/man1/tandem.1")
    content["share/man/man1/tandem.1.gz"] = layout.File(gzip.compress(manual.content, mtime=0))
    return {f"usr/{name}": file for name, file in content.items()}


def control_files(content: dict[str, layout.File], fields: dict[str, str]) -> dict[str, layout.File]:
    control = (DEBIAN / "control.in").read_text(encoding="utf-8")
    for name, value in fields.items():
        control = control.replace(f"@{name}@", value)
    sums = "".join(f"{hashlib.md5(file.content, usedforsecurity=False).hexdigest()}  {name}\n"
                   for name, file in sorted(content.items()))
    return {"control": layout.File(control.encode()), "md5sums": layout.File(sums.encode()),
            **{name: layout.built(DEBIAN / name, 0o755) for name in ("postinst", "prerm", "postrm")}}


def make(build: pathlib.Path, manual: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    content = payload(build, manual)
    with tempfile.TemporaryDirectory() as name:
        scratch = pathlib.Path(name)
        root = scratch / "root"
        layout.write(root, content)
        fields = {
            # With a tilde, dpkg sorts a development build before its release.
            "VERSION": json.loads(output(build / "tandem", "version", "--json"))["version"].replace("-", "~"),
            "ARCHITECTURE": output("dpkg", "--print-architecture"),
            "MAINTAINER": f"{os.environ.get('DEBFULLNAME', 'Local build')} "
                          f"<{os.environ.get('DEBEMAIL', 'root@localhost')}>",
            "SIZE": str(sum((len(file.content) + 1023) // 1024 for file in content.values())),
            "LIBRARIES": libraries(scratch, [root / "usr/bin" / program for program in layout.PROGRAMS]),
        }
        layout.write(root / "DEBIAN", control_files(content, fields))
        folder.mkdir(parents=True, exist_ok=True)
        for older in folder.glob("tandem_*.deb"):  # the Dockerfile takes all that are there
            older.unlink()
        package = folder / f"tandem_{fields['VERSION']}_{fields['ARCHITECTURE']}.deb"
        output("dpkg-deb", "--root-owner-group", "-Zgzip", "--build", root, package)
    return package


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=pathlib.Path, default=pathlib.Path("build"))
    parser.add_argument("--out", type=pathlib.Path, help="the package's folder; BUILD/deb")
    parser.add_argument("--manual", type=pathlib.Path, help="the output of `make docs`; BUILD/manual")
    options = parser.parse_args()
    try:
        print(make(options.build.absolute(), options.manual or options.build / "manual",
                   options.out or options.build / "deb"))
    except (layout.Missing, OSError) as error:
        print(f"deb: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
