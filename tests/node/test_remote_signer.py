#!/usr/bin/env python3
"""`tandem signer` and a node without a key, as processes and as their operator sees them. The chain has two validators,
so every block needs the remote key. Usage: test_remote_signer.py TANDEM

YIELDS=N repeats the loss of all peers so often."""
import contextlib
import json
import os
import random
import re
import signal
import socket
import sys
import threading
import time
import unittest

from tests.lib.counted import run_counted
from tests.lib.home import ADDRESS, GENESIS
from tests.lib.paths import scratch, secret
from tests.lib.simulator import enter_simulator
from tools.lib.ports import flags, free_address, listening, variables
from tools.lib.process import Process, run
from tools.lib.rpc import page
from tools.lib.waiting import until

BINARY = sys.argv[-1]
YIELDS = int(os.environ.get("YIELDS", 2))

SECOND = {"address": "0x2B5AD5c4795c026514f8317c7a215E218DcCD6cF", "stake": 1,
          "key": "0x02c6047f9441ed7d6d3045406e95c07cd85c778e4b8cef3ca7abac09b95c709ee5"}
TWO = {**GENESIS, "blockIntervalMs": 100, "validators": [SECOND, *GENESIS["validators"]]}
REGISTER = ("l1", "register", "--registry", "0x" + "11" * 20, "--owner", SECOND["address"])


class Home:
    """A home with free ports. `options` are given to every command."""

    def __init__(self, case, name, key=None):
        self.case, self.path, self.process = case, case.folder / name, None
        self.options = {"log.file": "logs/t.log", "storage.min_free_bytes": 0}
        self.id = re.search(r"\b[0-9a-f]{64}\b", self.run(0, "init", "--genesis", case.folder / "g.json", bare=True))[0]
        (self.path / "tandem.toml").write_text("")
        self.options |= listening()
        if key:
            password = secret(self.path / "password", "open\n")
            raw = secret(self.path / "raw", f"0x{key:064x}\n")
            self.options["signer.password_file"] = "password"
            self.run(0, "keys", "import", "validator", raw, "--light", "--password-file", password)
            self.run(0, "guard", "new", "--never-signed")

    def run(self, code, *arguments, bare=False):
        done = run(BINARY, *arguments, "--home", self.path, env={} if bare else variables(self.options), code=code)
        return done.stdout if code == 0 else done.stdout + done.stderr

    def start(self, command="start"):
        self.process = self.case.enterContext(Process(BINARY, command, "--home", self.path,
                                                      env=variables(self.options)))

    def stop(self):
        self.case.assertEqual(self.process.stop(), 0)

    def page(self, path):
        return page(f"http://{self.options['ops.listen']}{path}")[1]

    def log(self):
        path = self.path / "logs/t.log"
        return path.read_text() if path.exists() else ""

    def head(self):
        return json.loads(self.page("/status") or '{"latest": 0}')["latest"]

    def duty(self):
        return json.loads(self.page("/status"))["duty"]["state"]

    def grow(self):
        goal = self.head() + 3
        until(f"block {goal} at {self.path.name}", lambda: self.head() >= goal)


class Line:
    """Forwards TCP connections to `target`. While it `is_cut`, it keeps them open and passes nothing."""

    def __init__(self, target, bytes_per_s=None):
        self.bytes_per_s = bytes_per_s
        self.listener, self.target, self.is_cut = socket.create_server(("127.0.0.1", 0)), target.split(":"), False
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            with contextlib.suppress(ConnectionError):
                ends = self.listener.accept()[0], socket.create_connection(self.target)
                for pair in ends, ends[::-1]:
                    threading.Thread(target=self.copy, args=pair, daemon=True).start()

    def copy(self, source, sink):
        with contextlib.suppress(OSError), source:
            while data := source.recv(self.bytes_per_s or 65536):
                if self.bytes_per_s:
                    time.sleep(len(data) / self.bytes_per_s)
                while self.is_cut:
                    time.sleep(0.2)
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class RemoteSigner(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(scratch())
        (self.folder / "g.json").write_text(json.dumps(TWO))
        self.signer, self.node = Home(self, "signer", key=1), Home(self, "node")
        self.signer.options.update({"signer.listen": free_address(), "signer.nodes": self.node.id})
        self.node.options["signer.remote"] = f"{self.signer.id}@{self.signer.options['signer.listen']}"

    def test_the_signer_is_killed_and_the_node_replaced(self):
        signer, node, fresh, other = self.signer, self.node, Home(self, "fresh"), Home(self, "other", key=2)
        signer.options["signer.nodes"] += "," + fresh.id
        fresh.options["signer.remote"] = node.options["signer.remote"].replace("127.0.0.1", "localhost")
        node.options["p2p.seeds"] = fresh.options["p2p.seeds"] = f"{other.id}@{other.options['p2p.listen']}"
        other.start()
        node.start()
        until("a complaint", lambda: "T1120" in node.log())
        signer.start("signer")
        node.grow()
        self.assertIn("\ntandem_remote_signer_attached 1\n", node.page("/metrics"))

        signer.process.kill()
        until("the metric", lambda: "\ntandem_remote_signer_attached 0\n" in node.page("/metrics"))
        self.assertIn("remote signer 127.0.0.1:", node.page("/healthz"))
        signer.process.wait()
        signer.start("signer")
        node.grow()

        signer.process.send_signal(signal.SIGSTOP)  # the connection stays open, and nothing answers
        until("the metric", lambda: "\ntandem_remote_signer_attached 0\n" in node.page("/metrics"))
        signer.process.send_signal(signal.SIGCONT)
        node.grow()

        node.process.kill()
        fresh.start()
        until("the old head", lambda: fresh.head() >= other.head() > 0)
        other.grow()

        fresh.stop()
        del fresh.options["p2p.seeds"]
        fresh.options["p2p.listen"] = free_address()
        fresh.options["p2p.external_address"] = node.options["p2p.listen"]  # nobody listens: only its book helps
        fresh.start()
        fresh.grow()
        other.grow()
        self.assertIn("\ntandem_equivocations_seen_total 0\n", other.page("/metrics"))
        self.assertNotRegex(other.log(), "T2003|T2005|T2009")
        signer.stop()
        self.assertIsNotNone(json.loads(signer.run(0, "guard", "show", "--json"))["vote"])

        fresh.stop()
        exported = secret(self.folder / "guard.json", signer.run(0, "guard", "export"))
        self.assertIn("has been exported", signer.run(80, "signer"))
        signer.run(0, "guard", "import", exported)
        fresh.run(0, "guard", "export")  # only a copy, so its node goes on
        signer.start("signer")
        fresh.start()
        other.grow()

    def share_a_signer(self, genesis):
        """Two nodes that may yield, and whose signer runs."""
        (self.folder / "g.json").write_text(json.dumps(genesis))
        signer, nodes = Home(self, "signer2", key=1), [Home(self, "first"), Home(self, "second")]
        signer.options |= {"signer.listen": free_address(), "signer.nodes": ",".join(node.id for node in nodes)}
        for node in nodes:
            node.options["signer.remote"] = f"{signer.id}@{signer.options['signer.listen']}"
        signer.start("signer")
        self.signer = signer
        return nodes

    def test_a_node_without_peers_yields_to_its_standby(self):
        nodes, other = self.share_a_signer(TWO | {"blockIntervalMs": 1000}), Home(self, "other", key=2)
        lines = [Line(other.options["p2p.listen"]) for _ in nodes]
        for node, line in zip(nodes, lines):
            node.options["p2p.peers"] = f"{other.id}@{line.address}"
        for node in other, *nodes:
            node.options["p2p.external_address"] = free_address()  # nobody listens, so only the lines connect them
            node.start()
        other.grow()
        time.sleep(12 if "TD_SIMULATED" in os.environ else 0)
        self.assertNotIn("yields", nodes[0].log() + nodes[1].log())
        waits = []
        for _ in range(YIELDS):
            head = other.head()
            until("both follow", lambda: min(node.head() for node in nodes) >= head)
            until("one signs, and one stands by", lambda: sorted(map(Home.duty, nodes)) == ["signing", "standby"])
            signing = [node.duty() for node in nodes].index("signing")
            yields = nodes[signing].log().count("yields to a standby")
            time.sleep(random.random())
            lines[signing].is_cut, began = True, time.monotonic()
            goal = other.head() + 2
            until("the standby signs", lambda: other.head() >= goal, every=0.2)
            waits.append(time.monotonic() - began)
            lines[signing].is_cut = False
            self.assertEqual(nodes[signing].log().count("yields to a standby"), yields + 1)
            other.grow()
        self.assertIn("\ntandem_equivocations_seen_total 0\n", other.page("/metrics"))
        print(f"in {YIELDS} losses of all peers, the second block came after at most {max(waits):.1f} s")

    def check_the_first_yields(self, hindered, standby, why="lags"):
        hindered.start()
        until("it has the key", lambda: "remote signer attached" in hindered.log())
        standby.start()
        until("the standby has it", lambda: "remote signer attached" in standby.log())
        self.assertIn(f"{why}, and yields to a standby", hindered.log())

    def test_a_node_that_the_start_check_holds_yields_to_its_standby(self):
        """The key alone is a quorum, so the node lacks no peers."""
        held, standby = self.share_a_signer(GENESIS)
        held.options["sequencer.followers"] = self.node.id  # which never runs
        self.check_the_first_yields(held, standby)
        standby.grow()

    def test_a_node_that_lags_yields_to_its_standby(self):
        """It keeps hearing from a peer that is a quorum alone, but more slowly than that one makes blocks."""
        lagging, standby = self.share_a_signer(TWO | {"validators": [SECOND | {"stake": 9}, *GENESIS["validators"]]})
        other = Home(self, "other", key=2)
        line = Line(other.options["p2p.listen"], bytes_per_s=1000)
        lagging.options["p2p.peers"] = f"{other.id}@{line.address}"
        for node in other, lagging:
            node.options["p2p.external_address"] = free_address()
        other.start()
        until("a lead", lambda: other.head() > 40)
        self.check_the_first_yields(lagging, standby)

    def test_a_node_that_casts_no_votes_yields_to_its_standby(self):
        """It has peers and every block, but by its clock all proposals come from the future."""
        genesis = TWO | {"blockIntervalMs": 1000, "validators": [SECOND | {"stake": 9}, *GENESIS["validators"]]}
        (late, standby), other = self.share_a_signer(genesis), Home(self, "other", key=2)
        late.options["p2p.peers"] = standby.options["p2p.peers"] = f"{other.id}@{other.options['p2p.listen']}"
        late.options["fault.enabled"] = "true"
        (late.path / "fault").mkdir()
        (late.path / "fault/clock").write_text("-3600000\n")
        other.start()
        self.check_the_first_yields(late, standby, "casts no votes")
        until("its votes", lambda: standby.duty() == "signing")

    def test_a_copy_of_the_guard_stands_in_only_for_what_it_knows(self):
        first, second = self.share_a_signer(GENESIS)
        second.options["p2p.peers"] = f"{first.id}@{first.options['p2p.listen']}"
        first.start()
        first.grow()
        second.start()
        second.grow()
        second.stop()
        self.assertIn("has sent no signature", second.run(66, "guard", "export"))
        # The signer's machine is gone, and the operator gives the standby a backup of the key.
        del second.options["signer.remote"]
        second.options["signer.password_file"] = password = secret(second.path / "password", "open\n")
        second.run(0, "keys", "import", "validator", self.signer.path / "raw", "--light", "--password-file", password)
        second.start()
        until("an end or a start", lambda: second.process.poll() is not None or second.page("/status"))
        self.assertEqual(second.process.poll(), 80)
        self.assertIn("copy of a remote signer's", second.process.text())

    def test_the_node_that_signed_last_has_the_whole_history(self):
        """Only the first node times out, since the second takes over within a round."""
        first, second = self.share_a_signer(TWO | {"deltaMs": 2000})
        signer, other = self.signer, Home(self, "other", key=2)
        first.options["p2p.peers"] = second.options["p2p.peers"] = f"{other.id}@{other.options['p2p.listen']}"
        other.start()
        first.start()
        first.grow()
        other.stop()
        until("a timeout", lambda: first.duty() == "not_signing")
        other.start()
        first.grow()
        second.start()
        second.grow()
        first.stop()
        second.grow()
        for home in second, signer:
            home.stop()
        copy, original = (json.loads(home.run(0, "guard", "show", "--json")) for home in (second, signer))
        self.assertIsNotNone(original["timeout"])
        self.assertEqual(copy["timeout"], original["timeout"])

    def test_a_first_start_waits_for_a_signer_that_starts_along(self):
        host, port = self.signer.options["signer.listen"].split(":")
        with socket.create_server((host, int(port))) as early:
            self.node.start()
            early.accept()[0].close()
        self.signer.start("signer")
        until("it has the key", lambda: "remote signer attached" in self.node.log())
        self.assertNotIn("starting again", self.node.log())

    def test_commands_on_a_home_without_the_key(self):
        signer, node = self.signer, self.node
        self.assertIn("`tandem signer` runs there", node.run(69, "validator", "info"))
        signer.start("signer")
        until("the signer", lambda: "signer ready" in signer.log())
        self.assertIn(f"id={signer.id}", signer.log())
        self.assertEqual(node.run(0, *REGISTER), signer.run(0, *REGISTER))
        self.assertIn("registration signed", signer.log())
        self.assertRegex(run(BINARY, "doctor", *flags(node.options), "--home", node.path, code=None).stdout,
                         "✓ remote signer")
        self.assertIn("another process", signer.run(83, "signer"))

        stranger = Home(self, "stranger")
        stranger.options["signer.remote"] = node.options["signer.remote"]
        self.assertIn("not in the signer's signer.nodes", stranger.run(69, *REGISTER))
        self.assertRegex(signer.log(), f"T6001.* node={stranger.id}")

        signer.stop()
        self.assertEqual(json.loads(node.run(0, "validator", "info", "--json"))["address"], ADDRESS)
        self.assertIn("signer's home", node.run(78, "guard", "new"))
        self.assertIn("signer's home", node.run(66, "keys", "export"))

        password = secret(node.path / "password", "open\n")
        raw = secret(node.path / "raw", f"0x{3:064x}\n")
        node.run(0, "keys", "import", "account", raw, "--light", "--password-file", password)
        node.options.update({"l1.endpoints": f"http://{free_address()}", "l1.keystore": "keys/account.json",
                             "l1.password_file": "password", "prover.mode": "off"})
        node.start("settle")
        until("settle at work", (node.path / "data/l1/status.json").exists)

    def test_options_that_cannot_work_are_named(self):
        self.assertIn("home of a node", self.node.run(78, "signer"))
        self.signer.options["signer.nodes"] = ""
        self.assertIn("signer.nodes is empty", self.signer.run(78, "signer"))
        for address in ("0.0.0.0:1", "[::]:1"):
            self.assertIn("no address that peers can dial",
                          self.node.run(78, "config", "check", f"--p2p.external_address={address}"))
        self.assertIn("follower signs nothing", self.node.run(78, "config", "check", "--node.role=follower"))


if __name__ == "__main__":
    enter_simulator(BINARY, "YIELDS")
    sys.exit(run_counted(__name__))
