"""`tandem dev`, with the controls of an anvil."""
import json
import subprocess

from tests.lib.anvil import L1
from tools.lib.process import Process


class Dev(L1):
    """Runs on a free port until its context ends, and must then end well."""

    def __init__(self, tandem, *options):
        self.process = Process(tandem, "dev", "--port", 0, "--json", *options, stdout=subprocess.PIPE)
        line = self.process.stdout.readline()
        assert line, self.process.report()
        self.described = json.loads(line)
        super().__init__(self.described["rpc"])
        self.socket = "127.0.0.1", int(self.url.rsplit(":", 1)[1])

    def __enter__(self):
        return self

    def __exit__(self, *_):
        with self.process:
            assert self.process.stop() == 0, self.process.report()
