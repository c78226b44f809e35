"""Debian's HAProxy, installed or unpacked by the set-up `haproxy` of tests/checks.toml."""
import shutil

from tests.lib.paths import ROOT
from tools.lib.process import Process

UNPACKED = ROOT / "build-tools/haproxy/usr"
LIBRARIES = {"LD_LIBRARY_PATH": ":".join(map(str, UNPACKED.glob("lib/*-linux-gnu")))}


class Haproxy(Process):
    """Runs that configuration, which it keeps in the file `path`. It listens from now until its context ends."""

    def __init__(self, path, configuration):
        path.write_text(configuration)
        super().__init__(shutil.which("haproxy") or UNPACKED / "sbin/haproxy", "-db", "-V", "-f", path,
                         env=LIBRARIES)
        self.says("as the polling mechanism")
