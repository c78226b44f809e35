#!/usr/bin/env python3
"""Install a built tree into a prefix, or remove it from there. `make install` and `make uninstall` call this."""
import argparse
import contextlib
import os
import pathlib
import sys

sys.dont_write_bytecode = True

import layout  # noqa: E402

# One path a line, below the prefix: what the last installation wrote.
MANIFEST = "share/tandem/manifest"


def installed(base: pathlib.Path) -> set[str]:
    manifest = base / MANIFEST
    return set(manifest.read_text(encoding="utf-8").splitlines()) if manifest.exists() else set()


def remove(base: pathlib.Path, names: set[str]) -> None:
    """The files, and Tandem's own folders once they are empty. Folders that others share stay."""
    for name in sorted(names, key=lambda name: name == MANIFEST):
        (base / name).unlink(missing_ok=True)
        for folder in pathlib.PurePath(name).parents:
            if "tandem" in folder.parts:
                with contextlib.suppress(OSError):
                    (base / folder).rmdir()


def install(base: pathlib.Path, content: dict[str, layout.File]) -> None:
    def record(names: set[str]) -> None:
        layout.write(base, {MANIFEST: layout.File("".join(f"{name}\n" for name in sorted(names)).encode())})

    old, new = installed(base), {*content, MANIFEST}
    record(old | new)  # so that an interrupted installation can be removed
    layout.write(base, content)
    remove(base, old - new)
    record(new)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=["install", "uninstall"])
    parser.add_argument("--prefix", default=os.environ.get("MESON_INSTALL_PREFIX", "/usr/local"))
    parser.add_argument("--destdir", default=os.environ.get("DESTDIR", ""), help="a staging folder above the prefix")
    parser.add_argument("--build", type=pathlib.Path, default=os.environ.get("MESON_BUILD_ROOT", "build"))
    parser.add_argument("--manual", type=pathlib.Path, help="the output of `make docs`; BUILD/manual")
    options = parser.parse_args()
    prefix = os.path.abspath(os.path.expanduser(options.prefix or "/"))
    base = pathlib.Path(os.path.expanduser(options.destdir) + prefix).absolute()
    try:
        if options.action == "install":
            manual = options.manual or options.build / "manual"
            install(base, layout.files(options.build, prefix, manual))
            print(f"installed in {base}")
            if not options.destdir and str(base / "bin") not in os.get_exec_path():
                print(f"{base / 'bin'} is not in PATH; add it, or link to {base / 'bin/tandem'}")
        else:
            names = installed(base)
            remove(base, names)
            print(f"removed from {base}; home folders are kept" if names else f"nothing is installed in {base}")
    except layout.Missing as missing:
        print(f"{options.action}: {missing}", file=sys.stderr)
        return 66
    except OSError as error:
        hint = "\nRun it with sudo, or name a folder of your own: PREFIX=~/.local"
        print(f"{options.action}: {error}{hint if isinstance(error, PermissionError) else ''}", file=sys.stderr)
        return 73
    return 0


if __name__ == "__main__":
    sys.exit(main())
