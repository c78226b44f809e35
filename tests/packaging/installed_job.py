#!/usr/bin/env python3
"""The main job of an installed Tandem, with no checkout in reach: a local network takes a transfer to "on L1".

package  in a clean Debian 12 root from debootstrap, by the Dockerfile's commands, as the package's user.
         Without the package of anvil, so npm fetches that. Needs root.
source   `make install` in a clone of this checkout with its edits, which is then deleted; the prefix is moved.
         Its network has pairing proofs.

Usage: installed_job.py PACKAGE.deb [package|source] [--no-proof]"""
import os
import pathlib
import re
import shutil
import sys
import time
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import ROOT, scratch
from tests.packaging import roots
from tests.packaging.prefix import dockerfile
from tools.lib.ports import free_base
from tools.lib.process import Process, run
from tools.lib.rpc import Client
from tools.lib.waiting import until

PACKAGE = pathlib.Path(sys.argv[1]).resolve()
MOCK = ["--prover", "mock"] * ("--no-proof" in sys.argv)
PARTS = [word for word in sys.argv[2:] if word != "--no-proof"] or ["package", "source"]
PATIENCE_S = 3600


def transactions_end(rpc):
    """The newest block that has a transaction."""
    return next(height for height in range(rpc.height(), 0, -1)
                if int(rpc("eth_getBlockTransactionCountByNumber", hex(height)), 16))


class InstalledJob(unittest.TestCase):
    def setUp(self):
        self.dir = self.enterContext(scratch(prefix="tandem-installed-"))

    def main_job(self, tandem, cwd, *options, **environment):
        port, began = free_base(), time.monotonic()
        up = Process(*tandem, "testnet", "up", "--base-port", port, *MOCK or options, cwd=cwd, env=environment)

        def shown(pattern):
            text = up.text()
            assert up.poll() is None and " ended: " not in text and "no L1" not in text, text[-3000:]
            return re.findall(pattern, text)
        try:
            until("accounts", lambda: shown(r"key 0x\w+"), PATIENCE_S)
            self.assertTrue(shown(r"fetching anvil [\d.]+ with npm into .*/\.cache/tandem/"))
            run(*tandem, "testnet", "load", "--tps", 4, "--seconds", 2, cwd=cwd, env=environment)
            height = transactions_end(Client(f"http://127.0.0.1:{port}"))
            until("on L1", lambda: any(int(block) >= height for block in shown(r"· proven (\d+)")), PATIENCE_S)
            print(f"block {height} on L1 after {time.monotonic() - began:.0f} s", flush=True)
            print(run(*tandem, "l1", "status", "--home", ".testnet/n0", cwd=cwd, env=environment).stdout, flush=True)
        finally:
            up.stop()

    @unittest.skipUnless("package" in PARTS, "not asked for")
    @unittest.skipUnless(os.geteuid() == 0, "debootstrap needs root")
    def test_the_package_in_a_clean_root(self):
        root = self.dir / "root"
        run("cp", "--archive", roots.bare_root("bookworm"), root)
        inside = [*roots.inside(root), "DEBIAN_FRONTEND=noninteractive"]
        # It reaches registries as this machine does.
        shutil.copy("/etc/hosts", root / "etc/hosts")
        shutil.copy(roots.CERTIFICATES, root / "etc/host-certificates.crt")
        network = ["NODE_EXTRA_CA_CERTS=/etc/host-certificates.crt",
                   "npm_config_registry=" + run("npm", "config", "get", "registry").stdout.strip(),
                   *(f"{name}={value}" for name, value in os.environ.items() if name.lower().endswith("_proxy"))]
        inside += network
        (root / "etc/dpkg/dpkg.cfg.d/no-sync").write_text("force-unsafe-io\n")
        image = dockerfile()
        shutil.copy(PACKAGE, root / image["COPY"][0].split()[-1].lstrip("/"))
        for command in image["RUN"]:
            run(*inside, "sh", "-c", command, timeout=PATIENCE_S)
        (user, group), home = image["USER"][0].split(":"), image["WORKDIR"][0]
        tandem = [*inside, "setpriv", f"--reuid={user}", f"--regid={group}", "--clear-groups",
                  "env", "-C", home, f"HOME={home}", *image["ENTRYPOINT"][0]]
        refused = run(*tandem, "testnet", "up", "--l1", "anvil", code=78).stderr
        named = re.search(r"sudo (apt-get install npm)", refused)[1]
        run(*inside, "sh", "-c", f"apt-get update && {named} -y --no-install-recommends", timeout=PATIENCE_S)
        self.main_job(tandem, self.dir)
        run(*inside, "dpkg", "--purge", "tandem")
        self.assertEqual(list((root / "usr").glob("*/tandem*")), [])
        self.assertTrue((root / home.lstrip("/") / ".testnet/n0/guard.db").exists())

    @unittest.skipUnless("source" in PARTS, "not asked for")
    def test_make_install_from_a_clone(self):
        clone, home = self.dir / "clone", self.dir / "user"
        run("git", "clone", "--quiet", f"file://{ROOT}", clone)
        run("git", "apply", "--allow-empty", cwd=clone, input=run("git", "diff", "--binary", "HEAD", cwd=ROOT).stdout)
        # With a base folder, ccache shares objects between checkouts.
        run("make", "install", f"PREFIX={self.dir}/first", cwd=clone, timeout=PATIENCE_S, env={"CCACHE_BASEDIR": clone})
        shutil.rmtree(clone)
        (self.dir / "first").rename(self.dir / "prefix")
        home.mkdir()
        (home / "tandem").symlink_to(self.dir / "prefix/bin/tandem")
        self.main_job([home / "tandem"], home, "--proofs", "pairing", XDG_CACHE_HOME=home / ".cache")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
