#!/usr/bin/env python3
"""The command lines of the installed units and of the container files run as written, with the test as their service
manager. Only /var/lib/tandem, /run/secrets and the listening addresses are replaced. Usage: test_services.py TANDEM"""
import contextlib
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import sys
import tempfile
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import ROOT, scratch
from tests.packaging.prefix import dockerfile, install
from tools.lib.ports import free_address
from tools.lib.process import Process, run
from tools.lib.waiting import DEADLINE_S, until

BUILD = pathlib.Path(sys.argv.pop()).resolve().parent
HOME = "/var/lib/tandem"
PASSWORDS = {"password": "of the validator\n",
             **{f"{name}-password": "of the account\n" for name in ("l1", "da", "relay", "fill")}}
SILENCE_S = 2.5  # more than two turns of any loop that feeds a watchdog


class Service:
    """A process, and the socket on which it notifies."""

    def __init__(self, test, command, address=None, **environment):
        address = address or str(test.dir / f"notify-{len(list(test.dir.glob('notify-*')))}")
        self.socket = test.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        self.socket.bind(re.sub("^@", "\0", address))
        environment |= {"HOME": test.home, "NOTIFY_SOCKET": address, "WATCHDOG_USEC": 400000}
        self.process = test.enterContext(Process(*command, cwd="/", env=environment))

    def next(self, seconds):
        self.socket.settimeout(seconds)
        with contextlib.suppress(TimeoutError):
            return self.socket.recv(256).decode()
        return None

    def expect(self, message):
        def heard():
            ended = self.process.poll() is not None
            while (told := self.next(0.1)) not in (None, message):
                pass
            assert told or not ended, self.process.text()
            return told
        until(message, heard)

    def stop(self):
        while self.next(0.01):  # a full queue would drop its last message
            pass
        self.process.terminate()
        self.expect("STOPPING=1")
        assert self.process.wait(DEADLINE_S) == 0, self.process.text()


class Services(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        top = cls.enterClassContext(scratch())
        cls.prefix, cls.template = top / "a prefix", top / "home"
        install(BUILD, top, "--prefix", cls.prefix)
        cls.program, cls.units = cls.prefix / "bin/tandem", cls.prefix / "lib/systemd/system"
        cls.store = top / "credstore"
        cls.store.mkdir()
        for name, text in {**PASSWORDS, "raw": f"{1:064x}\n"}.items():
            (cls.store / f"tandem.{name}").write_text(text)
            (cls.store / f"tandem.{name}").chmod(0o400)
        home = ("--home", cls.template)
        run(cls.program, "init", "--genesis", ROOT / "tests/packaging/genesis.json", *home)
        run(cls.program, "keys", "import", "validator", cls.store / "tandem.raw", "--light", "--new-guard",
            "--password-file", cls.store / "tandem.password", *home)
        run(cls.program, "keys", "new", "account", "--light", "--no-guard",
            "--password-file", cls.store / "tandem.l1-password", *home)

    def setUp(self):
        self.dir = self.enterContext(scratch())
        self.home = shutil.copytree(self.template, self.dir / "home")
        self.configure()

    def configure(self, l1=None, signer=""):
        """No password is named, and by default nothing listens at L1's address."""
        (self.home / "tandem.toml").write_text(
            f'[p2p]\nlisten = "{free_address()}"\n[rpc]\nhttp = "{free_address()}"\nws = "{free_address()}"\n'
            f'[ops]\nlisten = "{free_address()}"\n[storage]\nmin_free_bytes = 0\n[log]\nfile = "logs/t.log"\n'
            f'[l1]\nendpoints = ["http://{l1 or free_address()}"]\nkeystore = "keys/account.json"\n'
            f'[signer]\nkeystore = "keys/validator.json"\n{signer}')

    def start(self, unit, *arguments, **more):
        settings = re.findall(r"^(\w+)=(.*)", (self.units / unit).read_text(), re.M)
        self.assertEqual(dict(settings)["Type"], "notify")
        self.assertIn("WatchdogSec", dict(settings))
        credentials = pathlib.Path(tempfile.mkdtemp(dir=self.dir))
        for name, source in (value.split(":") for key, value in settings if key == "LoadCredential"):
            if (self.store / source).exists():
                shutil.copy(self.store / source, credentials / name)
        words = shlex.split(dict(settings)["ExecStart"].replace("$ARGS", shlex.join(arguments)))
        command = [word.replace(HOME, str(self.home)) for word in words]
        service = Service(self, command, CREDENTIALS_DIRECTORY=credentials, **more)
        self.assertEqual(service.next(DEADLINE_S), "READY=1", service.process.text())
        return service

    def height(self):
        return json.loads(run(self.program, "status", "--json", "--home", self.home).stdout)["latest"]

    def assert_falls_silent(self, service):
        until("a watchdog that is not fed", lambda: service.next(SILENCE_S) is None)
        self.assertIsNone(service.process.poll())

    def test_units_get_ready_feed_the_watchdog_and_stop_in_order(self):
        node = self.start("tandem.service")
        self.assertGreaterEqual(self.height(), 0, "ready means that it answers")
        services = [node, self.start("tandem-settle.service"),
                    self.start("tandem-prover.service", address=f"@{self.dir}")]
        for service in services * 2:
            service.expect("WATCHDOG=1")
        until("a block", self.height)
        for service in services:
            service.stop()

    def test_the_signer_unit_does_too(self):
        self.configure(signer=f'listen = "{free_address()}"\nnodes = ["{"ab" * 32}"]\n')
        signer = self.start("tandem-signer.service")
        signer.expect("WATCHDOG=1")
        signer.stop()

    def test_member_relayer_filler_and_attester_do_too(self):
        genesis = json.loads((self.home / "genesis.json").read_text())
        genesis["l1"]["contract"] = "0x" + "c0" * 20
        (self.home / "genesis.json").write_text(json.dumps(genesis))
        for name in ("relay.json", "fill.json"):
            shutil.copy(self.home / "keys/account.json", self.home / name)
        (self.home / "offers.toml").write_text("# none")
        shutil.copytree(self.home, f"{self.home}-attest")
        member, attester = free_address(), free_address()
        services = [self.start("tandem-da.service", "--da.listen", member),
                    self.start("tandem-relay.service", f"http://{free_address()}", f"http://{free_address()}"),
                    self.start("tandem-fill.service", f"http://{free_address()}"),
                    self.start("tandem-attest.service", "--software", "--tee.listen", attester)]
        taken = Service(self, [self.program, "da", "serve", "--home", f"{self.home}-attest", "--da.listen", member,
                               "--l1.password_file", self.store / "tandem.da-password"])
        self.assertEqual(taken.process.wait(DEADLINE_S), 78, taken.process.text())
        self.assertIsNone(taken.next(0.01), "ready means that it listens")
        for service in services:
            service.expect("WATCHDOG=1")
            service.stop()

    def test_a_node_whose_loop_hangs_does_not_feed_the_watchdog(self):
        node, log = self.start("tandem.service"), self.home / "logs/t.log"
        node.expect("WATCHDOG=1")
        log.unlink()
        os.mkfifo(log)  # opening it waits for a reader
        node.process.send_signal(signal.SIGHUP)
        self.assert_falls_silent(node)
        self.addCleanup(os.close, os.open(log, os.O_RDONLY | os.O_NONBLOCK))
        node.expect("WATCHDOG=1")

    def test_settle_does_not_feed_the_watchdog_while_a_round_hangs(self):
        with socket.create_server(("127.0.0.1", 0)) as mute:
            self.configure(l1=f"127.0.0.1:{mute.getsockname()[1]}")
            settle = self.start("tandem-settle.service")
            self.assert_falls_silent(settle)
        settle.expect("WATCHDOG=1")

    def test_a_service_that_cannot_start_is_never_ready(self):
        for command in ("start", "settle"):
            service = Service(self, [self.program, command, "--home", self.home])
            self.assertNotEqual(service.process.wait(DEADLINE_S), 0)
            self.assertIn("password", service.process.text())
            self.assertIsNone(service.next(0.01))

    def test_credentials_override_the_file_and_yield_to_flags(self):
        (self.dir / "queue").write_text("\ufeff postgresql://prover:hush@db.example/jobs \r\n")
        (self.dir / "password").touch()
        (self.home / "tandem.toml").write_text('[signer]\npassword_file = "mine"\n')

        def shown(*flags):
            done = run(self.program, "config", "show", "--home", self.home, *flags,
                       env={"CREDENTIALS_DIRECTORY": self.dir})
            self.assertNotIn("hush", done.stdout + done.stderr)
            return done.stdout + done.stderr
        self.assertIn('"postgresql://***@db.example/jobs"', shown())
        self.assertIn(f'password_file = "{self.dir}/password"', shown())
        self.assertIn('password_file = "flag"', shown("--signer.password_file=flag"))

    def test_the_command_line_of_the_unit_of_release_0_1_finds_its_home(self):
        def keys():
            return run(self.program, "keys", "list", "--config", self.home / "tandem.toml",
                       env={"HOME": self.home}).stdout
        self.assertIn("validator", keys())
        run(self.program, "init", env={"HOME": self.home})
        self.assertNotIn("validator", keys(), "a ~/.tandem that exists stays the home")

    @unittest.skipUnless(shutil.which("systemd-analyze"), "no systemd-analyze here")
    def test_systemd_accepts_the_units(self):
        units = sorted(self.units.iterdir())
        said = run("systemd-analyze", "verify", "--man=no", *units).stderr
        self.assertEqual([line for line in said.splitlines() if "tandem" in line], [])

    def test_the_commands_of_the_container_files(self):
        image, compose = dockerfile(), (ROOT / "packaging/docker/compose.yaml").read_text()
        environment = dict(pair.split("=") for line in image["ENV"] for pair in line.split())
        ports = {value.split(":")[1]: free_address() for value in environment.values() if value.startswith("0.0.0.0:")}
        self.assertEqual(sorted(ports), sorted(image["EXPOSE"][0].split()))
        self.assertEqual(sorted(ports), sorted(re.findall(r':(\d+)"', re.search(r"ports: (.*)", compose)[1])))
        self.assertIn(f':{environment["TANDEM_HOME"]}"', compose)
        environment.update(re.findall(r"^    ([A-Z_]+): (.*)", compose, re.M))

        def here(text):
            text = re.sub(r"(?:0\.0\.0\.0|127\.0\.0\.1):(\d+)", lambda match: ports[match[1]], text)
            return text.replace(HOME, str(self.home)).replace("/run/secrets", str(self.dir))
        environment = {name: here(value) for name, value in environment.items()}
        environment.update(PATH=self.program.parent, TANDEM_L1_KEYSTORE="keys/validator.json")
        shutil.copy(self.store / "tandem.password", self.dir / re.search(r"^secrets:\n  (\w+):", compose, re.M)[1])
        commands = [json.loads(line) for line in re.findall(r"command: (.*)", compose)]
        self.assertEqual(commands, [image["CMD"][0], ["settle"], ["prover", "work"]])
        check = [here(word) for word in json.loads(re.search(r"test: (.*)", compose)[1])[1:]]
        self.assertNotEqual(run(*check, code=None, env=environment).returncode, 0)
        services = [Service(self, image["ENTRYPOINT"][0] + command, **environment) for command in commands]
        for service in services:
            service.expect("READY=1")
        until("a healthy node", lambda: run(*check, code=None, env=environment).returncode == 0)
        for service in services:
            service.stop()


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
