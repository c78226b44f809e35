"""Bare Debian systems from debootstrap, and commands in them. All of it needs root."""
import os
import pathlib
import zlib

from tests.lib.paths import ROOT
from tools.lib.process import run

# They are made once, and no test changes them.
ROOTS = pathlib.Path(os.environ.get("ROOTS") or ROOT / "build/roots").absolute()
CERTIFICATES = "/etc/ssl/certs/ca-certificates.crt"
PATIENCE_S = 3600
# Whatever is mounted in a root is so in a namespace of that command alone.
PRIVATE = "unshare", "--mount"


def bare_root(suite, *packages) -> pathlib.Path:
    name = f"{suite}-{zlib.crc32(repr(packages).encode()):x}" if packages else suite
    root, draft = ROOTS / name, ROOTS / f"{name}.new"
    more = [f"--include={','.join(packages)}"] if packages else []
    if not root.exists():
        ROOTS.mkdir(parents=True, exist_ok=True)
        run("rm", "-rf", "--one-file-system", draft)
        run(*PRIVATE, "debootstrap", "--variant=minbase", *more, suite, draft, timeout=PATIENCE_S)
        draft.rename(root)
    return root


def inside(root, *mounts) -> list:
    """The words before a command that runs there. A mount is (folder, its place in the root, "ro" or "rw")."""
    script = ('mount -t proc proc "$0/proc" && while [ "$1" != -- ]; do mount --bind -o "$3" "$1" "$0$2" || exit; '
              'shift 3; done && shift && exec chroot "$0" "$@"')
    return [*PRIVATE, "sh", "-c", script, root, *(word for mount in mounts for word in mount), "--",
            "env", "-i", "PATH=/usr/sbin:/usr/bin"]
