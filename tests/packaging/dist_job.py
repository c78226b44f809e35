#!/usr/bin/env python3
"""Start, deposit, withdraw and claim, from what a user downloads. Needs root; ROOTS names a folder that keeps the
bare systems between runs.

debian12, debian13   the tarball in BUILD/dist, on a system without compiler, Python or Node.js
image                the Dockerfile's image of the packages in BUILD/deb, built and run by buildah
source               the same image, built from a clone
kit                  instead, `tandem prover check` from the kit in BUILD/kit, on a stand-in for the driver

Usage: dist_job.py BUILD [debian12] [debian13] [image] [source] [kit]"""
import json
import os
import pathlib
import shutil
import sys
import time
import unittest

from tests.lib.counted import run_counted, say, skip_unless
from tests.lib.paths import ROOT, scratch
from tests.packaging.roots import CERTIFICATES, PATIENCE_S, bare_root, inside
from tools.lib.abi import ETHER
from tools.lib.process import Process, run
from tools.lib.rpc import Client, page

BUILD = pathlib.Path(sys.argv[1]).resolve()
PARTS = sys.argv[2:] or ["debian12", "debian13", "image", "kit"]
UP = "--prover", "mock", "--base-port", 0, "--json"
NOBODY = 65534
RECIPIENT = "0x" + "d1" * 20


class DistJob(unittest.TestCase):
    def setUp(self):
        self.dir = self.enterContext(scratch(prefix="tandem-dist-"))

    def round_trip(self, there, tandem):
        """`there` are the words before a command on that system, which runs in a folder that it may write."""
        def command(*words):
            return run(*there, *tandem, *words).stdout

        began = time.monotonic()
        up = self.enterContext(Process(*there, *tandem, "testnet", "up", *UP))
        self.addCleanup(run, *there, *tandem, "testnet", "down", code=None)
        net = json.loads(up.says(r'(?m)^\{.*"accounts".*\}$', 600)[0])
        say(f"{self.id()}: four validators, L1 and contracts after {time.monotonic() - began:.1f} s")
        l1, l2 = Client(net["l1"]["rpc"]), Client(net["rpc"])
        run(*there, "sh", "-c", 'umask 077; echo "$0" >key', net["accounts"][1]["privateKey"])
        user = "--sender", "key", "--home", "user", "--l1", l1, "--rpc", l2, "--json"

        command("bridge", "deposit", "2ether", "--to", RECIPIENT, *user)
        self.assertEqual(l2.balance(RECIPIENT), 2 * ETHER)
        began = time.monotonic()
        withdrawal = json.loads(command("bridge", "withdraw", "1ether", "--to", RECIPIENT, *user))
        command("bridge", "claim", withdrawal["l2Transaction"], *user)
        self.assertEqual(l1.balance(RECIPIENT), ETHER)
        say(f"{self.id()}: from the withdrawal to its claim in {time.monotonic() - began:.1f} s")
        self.assertIn("</html>", page(net["portal"])[1].lower())

    def tarball(self, suite):
        """Root unpacks it. Another user runs it through a link, on a file system that cannot be written."""
        root, (archive,) = bare_root(suite), (BUILD / "dist").glob("*.tar.gz")
        run("sha256sum", "--check", f"{archive.name}.sha256", cwd=archive.parent)
        opt, home, temporary = self.dir / "opt", self.dir / "home", self.dir / "tmp"
        for folder in (opt, opt / "my tools", home, temporary):
            folder.mkdir()
            folder.chmod(0o755)
        for folder in (home, temporary):
            os.chown(folder, NOBODY, NOBODY)
        run(*inside(root, (opt, "/opt", "rw"), (archive.parent, "/mnt", "ro")),
            "tar", "-xf", f"/mnt/{archive.name}", "-C", "/opt/my tools")
        (top,) = os.listdir(opt / "my tools")
        (home / "tandem").symlink_to(f"/opt/my tools/{top}/bin/tandem")
        there = [*inside(root, (opt, "/opt", "ro"), (home, "/home", "rw"), (temporary, "/tmp", "rw")),
                 "setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups",
                 "env", "-C", "/home", "HOME=/home"]
        found = run(*there, "sh", "-c", "for name in cc python3 node npm; do command -v $name; done", code=None)
        self.assertEqual(found.text(), "")
        self.assertIn("JavaScript tracers", run(*there, f"/opt/my tools/{top}/bin/tandem-js", code=None).stderr)
        run(*there, "./tandem", "program", "new", "counter")
        self.assertTrue((home / "counter/Makefile").exists())
        self.round_trip(there, ["./tandem"])

    @unittest.skipUnless("debian12" in PARTS, "not asked for")
    def test_the_tarball_on_debian_12(self):
        self.tarball("bookworm")

    @unittest.skipUnless("debian13" in PARTS, "not asked for")
    def test_the_tarball_on_debian_13(self):
        self.tarball("trixie")

    @unittest.skipUnless("kit" in PARTS, "not asked for")
    def test_the_gpu_kit_on_debian_12(self) -> None:
        """A whole proof would take minutes, so the card is too small for one. The parts that prove must get as far
        as the first, which needs their workloads, the guests and, in the network, anvil and the contracts."""
        root, opt, temporary = bare_root("bookworm"), self.dir / "opt", self.dir / "tmp"
        for folder in (opt, opt / "driver", temporary):
            folder.mkdir()
            folder.chmod(0o755)
        os.chown(temporary, NOBODY, NOBODY)
        run("tar", "-xf", BUILD / "kit/tandem-gpu-kit.tar.xz", "-C", opt)
        shutil.copy(BUILD / "tests/prover/cuda/libcuda.so.1", opt / "driver")
        said = run(*inside(root, (opt, "/opt", "ro"), (temporary, "/tmp", "rw"), ("/dev/shm", "/dev/shm", "rw")),
                   "setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups",
                   "env", "-C", "/tmp", "HOME=/nowhere", "LD_LIBRARY_PATH=/opt/driver",
                   "/opt/tandem-gpu-kit/bin/tandem", "prover", "check", "self-check", "kernels", "erc20", "swaps",
                   "network", "--scale", "0.0001", "--limit", "30m", "--prover.device_memory=16MiB", "--json",
                   "--out", "report", code=1, timeout=PATIENCE_S)
        say(said.stderr)
        parts = {part["part"]: part.get("why", "passed") for part in said.json()["parts"]}
        for name in ("erc20", "swaps", "network"):
            self.assertRegex(parts.pop(name), "the card did not do all the work: .*this proof needs")
        self.assertEqual(parts, dict.fromkeys(["card", "self-check", "kernels"], "passed"))
        self.assertEqual(os.listdir(temporary), ["report"])

    @unittest.skipUnless("image" in PARTS, "not asked for")
    def test_the_image_of_the_packages(self):
        self.image(BUILD / "deb")

    @unittest.skipUnless("source" in PARTS, "not asked for")
    def test_the_image_of_the_sources(self):
        run("git", "clone", "--quiet", ROOT, self.dir / "clone")
        self.image(self.dir / "clone")

    def image(self, context):
        """With chroot isolation a container has the host's network, as with `docker run --network host`."""
        def buildah(*words):
            return run(*program, *words, timeout=PATIENCE_S).stdout.strip()

        program = "buildah", "--root", self.dir / "store", "--runroot", self.dir / "run", "--storage-driver", "vfs"
        base = buildah("from", "scratch")
        buildah("add", base, bare_root("bookworm"), "/")
        # It reaches registries as this machine does.
        buildah("add", base, CERTIFICATES, "/etc/host-certificates.crt")
        for name in ("NODE_EXTRA_CA_CERTS", "MAMBA_SSL_VERIFY", "SSL_CERT_FILE"):
            buildah("config", "--env", f"{name}=/etc/host-certificates.crt", base)
        buildah("commit", "--rm", base, "localhost/base")
        # This machine's micromamba stands in for the image that has it.
        (self.dir / "micromamba/bin").mkdir(parents=True)
        shutil.copy(shutil.which("micromamba"), self.dir / "micromamba/bin")
        buildah("build", "--isolation", "chroot", "--pull-never", "--from", "localhost/base", "--tag", "tandem",
                "--build-context", f"mambaorg/micromamba:2={self.dir / 'micromamba'}",
                "--file", ROOT / "packaging/docker/Dockerfile", context)
        config = json.loads(buildah("inspect", "--type", "image", "tandem"))["OCIv1"]["config"]
        there = [*program, "run", "--isolation", "chroot", buildah("from", "--pull-never", "tandem"), "--"]
        self.assertEqual((run(*there, "id", "-un").stdout, config["User"]), ("tandem\n", "999:999"))
        self.round_trip(there, config["Entrypoint"])


if __name__ == "__main__":
    skip_unless(os.geteuid() == 0, "debootstrap and chroot need root")
    sys.exit(run_counted(__name__))
