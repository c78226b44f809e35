#!/usr/bin/env python3
"""An installation has everything, works from wherever it is moved to, fetches its anvil, and can be removed.
npm is a stand-in here; `make installed-job` uses the real one. Usage: test_install.py TANDEM"""
import json
import os
import pathlib
import re
import shutil
import stat
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import COMPILED, ROOT, scratch
from tests.packaging.prefix import install, stand_ins
from tools.lib.ports import free_base
from tools.lib.process import run

BUILD = pathlib.Path(sys.argv.pop()).resolve().parent
LOCKED = json.loads((ROOT / "package-lock.json").read_text())["packages"]
VERSION = LOCKED["node_modules/@foundry-rs/anvil"]["version"]
EXPECTED = ["bin/tandem", "bin/tandem-byz", "bin/tandem-js",
            *(f"lib/tandem/tandem-guest{name}.elf" for name in ("", "-0.3", "-0.2", "-soft")),
            *["lib/tandem/libtandem-sim.so"] * (os.uname().machine == "x86_64"),
            "lib/systemd/system/tandem.service", "lib/systemd/system/tandem-settle.service",
            "lib/systemd/system/tandem-prover.service", "share/tandem/contracts/Chain.sol/Chain.json",
            *(f"lib/systemd/system/tandem-{name}.service" for name in ("signer", "da", "relay", "fill", "attest")),
            "share/tandem/contracts/TransparentUpgradeableProxy.sol/TransparentUpgradeableProxy.json",
            "share/tandem/scenarios/kill_all.toml", "share/tandem/monitoring/alerts.yml",
            "share/tandem/examples/payroll/payroll.toml",
            "share/bash-completion/completions/tandem", "share/fish/vendor_completions.d/tandem.fish",
            "share/doc/tandem/docs/operate/troubleshooting.md", "share/doc/tandem/docs/reference/commands.md",
            "share/doc/tandem/copyright", "share/tandem/predeploys.py", "share/tandem/apparmor.in",
            "share/doc/tandem/html/index.html", "share/doc/tandem/html/search/index.js"]
# Leaves a note of its call, and an anvil that only says who ran.
NPM = """#!/bin/sh
PATH=/usr/bin:/bin
echo "$@" >>"$HOME/npm-calls"
for machine in amd64 arm64; do
    bin=node_modules/@foundry-rs/anvil-linux-$machine/bin
    mkdir -p $bin
    printf '#!/bin/sh\\necho "$0" >"$HOME/anvil-ran"\\n' >$bin/anvil
    chmod +x $bin/anvil
done
exit %d
"""


def files_below(folder):
    return sorted(str(path.relative_to(folder)) for path in folder.rglob("*") if not path.is_dir())


class Layout(unittest.TestCase):
    def setUp(self):
        self.dir = self.enterContext(scratch())

    def pack(self, script, *more, code=0):
        """With an anvil that only says who ran."""
        (self.dir / "anvil").write_text('#!/bin/sh\necho "$0" >"$HOME/anvil-ran"\n')
        return run(sys.executable, ROOT / "packaging" / script, "--build", BUILD, "--out", self.dir,
                   "--anvil", self.dir / "anvil", *stand_ins(self.dir / "built"), *more, code=code)

    def test_a_staged_installation_is_whole_and_uninstall_takes_only_its_own(self):
        where = ("--prefix", "/opt/t", "--destdir", self.dir / "stage")
        base = self.dir / "stage/opt/t"
        before = {"bin/other": "", "share/tandem/stale": "", "share/tandem/manifest": "share/tandem/stale\n"}
        for name, text in before.items():
            (base / name).parent.mkdir(parents=True, exist_ok=True)
            (base / name).write_text(text)
        self.addCleanup(os.umask, os.umask(0o077))
        install(BUILD, self.dir, *where)
        found = files_below(base)
        self.assertEqual([name for name in [*EXPECTED, "share/man/man1/tandem.1", "share/zsh/site-functions/_tandem"]
                          if name not in found], [])
        self.assertEqual([name for name in found if name.endswith("/stale") or ".t.sol" in name], [])
        names = ("bin/tandem", "lib/tandem", "lib/tandem/tandem-guest.elf")
        modes = [stat.S_IMODE((base / name).stat().st_mode) for name in names]
        self.assertEqual(modes, [0o755, 0o755, 0o644])
        self.assertIn("ExecStart=/opt/t/bin/tandem start", (base / "lib/systemd/system/tandem.service").read_text())
        install(BUILD, self.dir, *where, action="uninstall")
        self.assertEqual(files_below(base), ["bin/other"])
        self.assertEqual(list(base.rglob("tandem*")), [])

    def test_released_artifacts_lie_below_the_current_ones(self):
        install(BUILD, self.dir, "--prefix", self.dir / "p")
        installed, pinned = self.dir / "p/share/tandem/contracts", ROOT / "settlement/released"
        names = [name for name in files_below(pinned) if name.endswith(".json")]
        current = [name for name in files_below(COMPILED) if name.endswith(".json")]
        self.assertEqual(files_below(installed / "released"), names)
        self.assertEqual([name for name in files_below(installed) if not name.startswith("released/")], current)
        for name, source in (("Chain.sol/Chain.json", COMPILED),
                             ("released/0.1/Chain.sol/Chain.json", pinned.parent)):
            self.assertEqual((installed / name).read_text(), (source / name).read_text(), name)

    @unittest.skipUnless((BUILD / "predeploys.json").exists(), "no predeploys.json (make programs)")
    def test_only_credited_contracts_are_installed(self):
        install(BUILD, self.dir, "--prefix", self.dir / "p")
        share = self.dir / "p/share"
        addresses = json.loads((share / "tandem/predeploys.json").read_text())
        self.assertLessEqual({"0x4e59", "0xca11"}, {address[:6] for address in addresses})
        self.assertLessEqual({address[:6] for address in addresses}, {"0x4e59", "0xca11", "0x914d", "0x1820", "0xce00"})
        for address in addresses:
            self.assertIn(address, (share / "doc/tandem/copyright").read_text())
        done = run(sys.executable, share / "tandem/predeploys.py", "--required", share / "tandem",
                   env={"PATH": self.dir}, code=1)
        self.assertIn("npm is not installed", done.stderr)  # so it tried to add CreateX

    def test_an_incomplete_build_installs_nothing(self):
        done = install(self.dir, self.dir, "--prefix", self.dir / "p", code=66)
        self.assertIn("is not built", done.stderr)
        self.assertFalse((self.dir / "p").exists())

    def test_set_up_names_a_library_that_is_too_old(self):
        (self.dir / "libcurl.pc").write_text("Name: libcurl\nDescription: as on Ubuntu 22.04\nVersion: 7.81.0\n")
        said = run(ROOT / "tools/deps.sh", "run", env=os.environ | {"PKG_CONFIG_PATH": self.dir}, code=69).stderr
        self.assertEqual(re.findall(r"deps: (.* too old.*)", said), ["libcurl 7.81.0 is too old: Tandem needs 7.85"])

    @unittest.skipUnless(shutil.which("dpkg-shlibdeps"), "no dpkg-shlibdeps here (Debian: dpkg-dev)")
    def test_the_package_has_the_files_and_names_its_libraries(self):
        package, anvil = self.pack("deb.py").stdout.splitlines()
        self.assertRegex(run("dpkg-deb", "--contents", anvil).stdout, r"-rwxr-xr-x .* \./usr/lib/tandem/anvil\n")
        listing = run("dpkg-deb", "--contents", package).stdout
        for name in [*EXPECTED, "share/man/man1/tandem.1.gz", "share/zsh/vendor-completions/_tandem"]:
            self.assertRegex(listing, rf"root/root .* \./usr/{name}\n")
        self.assertRegex(run("dpkg-deb", "--field", package, "Depends").stdout, "libc6.*libsecp256k1")
        # dpkg takes a hyphen for the start of a revision, and would sort 0.3.0-dev after 0.3.0.
        self.assertRegex(run("dpkg-deb", "--field", package, "Version").stdout, r"^\d+\.\d+\.\d+(~dev)?$")

    @unittest.skipUnless(shutil.which("patchelf") and shutil.which("dpkg-query"), "no patchelf here (make deps)")
    def test_the_tarball_has_its_own_libraries_and_anvil(self):
        """`make dist-job` runs it on systems that have no others."""
        has_kernels = "kernels.fatbin" in (BUILD / "build.ninja").read_text()
        if not has_kernels:
            self.assertIn("has no CUDA kernels", self.pack("dist.py", code=1).stderr)
        archive = pathlib.Path(self.pack("dist.py", *["--without-kernels"] * (not has_kernels)).stdout.strip())
        self.assertEqual("-nocuda" in archive.name, not has_kernels)
        run("sha256sum", "--check", f"{archive.name}.sha256", cwd=self.dir)
        (top := self.dir / "some where").mkdir()
        run("tar", "-xf", archive, "--strip-components=1", "-C", top)
        found = files_below(top)
        self.assertEqual([name for name in [*EXPECTED, "share/doc/tandem-anvil/copyright"] if name not in found], [])
        self.assertEqual([name for name in found if "sdk/viem" in name or "/libc.so" in name], [])

        loaded = dict(re.findall(r"^\t(\S+) => (.*) \(", run("ldd", *(top / "bin").iterdir()).stdout, re.M))
        foreign = {name.split(".")[0] for name, path in loaded.items() if not path.startswith(str(top))}
        self.assertLessEqual(foreign, {"libc", "libm", "libresolv", "libgcc_s"})
        binaries = *(top / "bin").iterdir(), *(top / "lib/tandem/libraries").iterdir()
        if "bookworm" in pathlib.Path("/etc/os-release").read_text():
            needed = re.findall(r"GLIBC_2\.(\d+)", run("objdump", "-p", *binaries).stdout)
            self.assertLessEqual(max(map(int, needed)), 35)
        notices = top / "share/doc/tandem/libraries"
        packages = dict(re.findall(r"^(\S+\.so\S*) +(\S+)", (notices / "README").read_text(), re.M))
        self.assertCountEqual(packages, os.listdir(top / "lib/tandem/libraries"))
        self.assertIn("MIT", (notices / f"{packages['libjansson.so.4']}.copyright").read_text().replace("Expat", "MIT"))

        tandem, environment = (top / "bin/tandem", "testnet"), {"HOME": self.dir, "PATH": self.dir}
        self.addCleanup(run, *tandem, "down", cwd=self.dir, code=None)
        run(*tandem, "up", "--base-port", free_base(), "--detach", cwd=self.dir, env=environment, code=None)
        self.assertEqual((self.dir / "anvil-ran").read_text(), f"{top}/lib/tandem/anvil\n")


class Moved(unittest.TestCase):
    """Installed, moved to a folder with a space in its name, and called through two links."""

    @classmethod
    def setUpClass(cls):
        top = cls.enterClassContext(scratch())
        install(BUILD, top, "--prefix", top / "first")
        cls.prefix = (top / "first").rename(top / "some where")
        (top / "current").symlink_to(cls.prefix)
        cls.program = top / "links/tandem"
        cls.program.parent.mkdir()
        cls.program.symlink_to("../current/bin/tandem")

    def setUp(self):
        self.home = self.enterContext(scratch())
        (self.home / "bin").mkdir()

    def tandem(self, *words, code=0, cwd=None, **environment):
        return run(self.program, *words, cwd=cwd or self.home, code=code,
                   env={"HOME": self.home, "PATH": self.home / "bin", **environment})

    def npm(self, code):
        (self.home / "bin/npm").write_text(NPM % code)
        (self.home / "bin/npm").chmod(0o755)

    def up(self, *more, **how):
        network = ("--dir", self.home / "net")
        try:
            return self.tandem("testnet", "up", *network, "--base-port", free_base(), "--prover", "off", "--detach",
                               "--fresh", *more, **how)
        finally:
            self.tandem("testnet", "down", *network, code=None)

    def test_guest_images_are_found_by_default_and_by_name(self):
        for name, more, image in (("w", [], []), ("soft", ["--soft"], ["--elf", "tandem-guest-soft.elf"])):
            self.tandem("exec", "block", "--witness", name, *more, ROOT / "tests/cli/block.json")
            self.assertIn("instructions", self.tandem("guest", "run", name, *image).stdout)

    def test_contracts_are_the_installed_ones_even_inside_a_checkout(self):
        self.assertIn(f"{self.prefix}/share/tandem/contracts", self.tandem("l1", "build", cwd=ROOT).stdout)

    def test_a_program_is_started_from_the_installed_files(self):
        folder = self.enterContext(scratch()) / "counter"
        self.tandem("program", "new", folder, "--rust")
        self.assertLessEqual({"Makefile", "main.rs", "program.ld"}, {path.name for path in folder.iterdir()})

    def test_scenarios_are_found_by_name(self):
        (self.prefix / "share/tandem/scenarios/broken.toml").write_text("[")
        self.assertIn(f"{self.prefix}/share/tandem/scenarios/broken.toml:1:",
                      self.tandem("testnet", "run", "broken", code=78).stderr)
        self.assertIn("absent: No such file", self.tandem("testnet", "run", "absent", code=66).stderr)

    def test_the_pin_is_the_checkouts(self):
        pinned = json.loads((self.prefix / "share/tandem/anvil/package-lock.json").read_text())["packages"]
        name = "node_modules/@foundry-rs/anvil-linux-amd64"
        self.assertEqual(pinned[name]["integrity"], LOCKED[name]["integrity"])
        self.assertNotIn("engines", pinned[name], "Debian 12's Node.js would not get it")
        self.assertEqual([name for name in pinned if "anvil" not in name], [""])

    def test_without_npm_it_names_the_command_and_takes_no_anvil_from_the_current_folder(self):
        self.assertIn("sudo apt-get install npm", self.up("--l1", "anvil", code=78, cwd=ROOT).stderr)

    def test_a_failed_fetch_leaves_nothing(self):
        self.npm(1)
        self.assertIn("npm could not fetch anvil", self.up("--l1", "anvil", code=78).stderr)
        self.assertEqual(list((self.home / ".cache/tandem").iterdir()), [])

    def test_anvil_is_fetched_once_into_the_cache(self):
        self.npm(0)
        cache = self.home / f"cache/tandem/anvil-{VERSION}"
        (cache / "damaged").mkdir(parents=True)
        first, second = (self.up(code=None, XDG_CACHE_HOME=self.home / "cache").stdout for _ in range(2))
        self.assertIn(f"fetching anvil {VERSION} with npm into {cache}", first)
        self.assertNotIn("fetching", second)
        self.assertRegex((self.home / "npm-calls").read_text(), r"^ci --ignore-scripts [^\n]*\n\Z")
        self.assertTrue((self.home / "anvil-ran").read_text().startswith(f"{cache}/node_modules/"))
        self.assertEqual(list(cache.parent.iterdir()), [cache])


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
