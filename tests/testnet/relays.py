#!/usr/bin/env python3
"""Validators run behind two HAProxy relays each, configured as docs/operate/peers.md says. Their names are in an
/etc/hosts of this test's own namespaces, where only the loopback interface exists.
Usage: relays.py TANDEM"""
import json
import operator
import re
import signal
import sys
import tomllib
import unittest

from tests.lib.counted import run_counted
from tests.lib.haproxy import Haproxy
from tests.lib.network import Network
from tests.lib.paths import ROOT
from tools.lib import ports
from tools.lib.process import Process, enter_namespaces, run
from tools.lib.waiting import wait_for

MANUAL = (ROOT / "docs/operate/peers.md").read_text().split("## Behind relays")[1]
OPTIONS, HAPROXY = re.findall(r"```\w+\n(.*?)```", MANUAL, re.S)[:2]
VALIDATORS, STRANGER, PORT = range(4), 4, 30645
BANNED, INNOCENT = "127.3.0.1", "127.3.0.2"
STEADY_MS = 10_000  # The end of a younger connection counts as one more failed attempt, and lengthens the backoff.


def public(node, relay):
    return f"127.1.{node}.{relay + 1}"


def private(node, relay):
    return f"127.2.{node}.{relay + 1}"


class Relays(unittest.TestCase):
    def make(self, count):
        """With --faults, the genesis file has no addresses."""
        self.net = net = self.enterContext(Network(sys.argv[1]))
        net.make_homes("-n", count, "--faults", "--block-interval", 250)
        hosts = net.folder / "hosts"
        hosts.write_text("".join(f"{public(node, relay)} v{node}.test\n" for node in VALIDATORS for relay in (0, 1)))
        run("mount", "--bind", hosts, "/etc/hosts")
        self.addCleanup(run, "umount", "/etc/hosts")
        for book in net.dir.glob("n*/data/peers.txt"):
            book.unlink()
        self.ids = [one["transport"] for one in json.loads((net.home() / "genesis.json").read_text())["validators"]]

    def proxy(self, name, configuration):
        return self.enterContext(Haproxy(self.net.folder / f"{name}.cfg", configuration))

    def start_relay(self, node, relay, configuration=HAPROXY):
        listen = ports.listening(ports.of_node(self.net.base, node))["p2p.listen"]
        configuration = configuration.replace(f"bind :{PORT}", f"bind {public(node, relay)}:{PORT}").replace(
            tomllib.loads(OPTIONS)["p2p"]["listen"], f"{listen} source {private(node, relay)}")
        return self.proxy(f"relay-{node}-{relay}", configuration)

    def start_validator(self, node, relays=(0, 1)):
        options = {"listen": ports.listening(ports.of_node(self.net.base, node))["p2p.listen"],
                   "external_address": f"v{node}.test:{PORT}",
                   "relays": ",".join(private(node, relay) for relay in relays)}
        self.assertEqual(options.keys(), tomllib.loads(OPTIONS)["p2p"].keys())
        options["peers"] = ",".join(f"{self.ids[other]}@v{other}.test:{PORT}" for other in VALIDATORS)
        return self.net.start_node(node, *(f"--p2p.{name}={value}" for name, value in options.items()),
                                   "--log.level=debug", env={"RESOLV_MULTI": "on"})

    def start_all(self):
        for node in VALIDATORS:
            self.start_validator(node)
        wait_for("all listen", lambda: all(map(self.net.node_status, VALIDATORS)))
        self.first_relays = [self.start_relay(node, 0) for node in VALIDATORS]
        self.await_blocks()  # before the second relays run, so that all connections go through the first
        for node in VALIDATORS:
            self.start_relay(node, 1)

    def peers(self, node):
        return self.net.node_status(node).get("peers", [])

    def await_blocks(self):
        """Until each validator has all others as peers, and two more blocks for each."""
        wait_for("all are connected", lambda: all(len(self.peers(node)) >= len(VALIDATORS) - 1 for node in VALIDATORS))
        height = max(map(self.net.head, VALIDATORS)) + 2 * len(VALIDATORS)
        wait_for("blocks", lambda: min(map(self.net.head, VALIDATORS)) >= height)

    def connections(self):
        return {(node, peer["host"], peer["port"]) for node in VALIDATORS for peer in self.peers(node)}

    def count(self, text):
        return sum(self.net.log(node).count(text) for node in VALIDATORS)

    def losses(self, node):
        """Returns that node's counts of failed rounds, of skipped rounds and of its own missed turns."""
        status = self.net.node_status(node)
        skipped = re.search(r"^tandem_rounds_skipped_total (\d+)", self.net.page("/metrics", node)[1], re.M)[1]
        return status["rounds_by_timeout"], int(skipped), status["duty"]["missed_slots"]

    def test_killing_a_relay_costs_one_timer_at_most_and_no_other_validator_a_turn(self):
        """Until its peers are back, each turn of the validator behind the relay is skipped, which takes no timer.
        The leader table is shuffled, so chance decides how many turns those are."""
        self.make(len(VALIDATORS))
        self.start_all()
        downs = self.count("peer down")
        for cut_off, relay in enumerate(self.first_relays):
            wait_for("steady connections",
                     lambda: all(peer["up_ms"] >= STEADY_MS for one in VALIDATORS for peer in self.peers(one)))
            before = {node: self.losses(node) for node in VALIDATORS if node != cut_off}
            relay.stop(signal.SIGKILL)
            self.await_blocks()
            added = [map(operator.sub, self.losses(node), then) for node, then in before.items()]
            failed, skipped, missed = zip(*added)
            self.assertLessEqual(max(failed) - max(skipped), 1, "rounds that waited for a timer")
            self.assertEqual(sum(missed), 0, "turns that the other validators missed")
        self.assertGreater(self.count("peer down"), downs)
        self.assertEqual(self.count("T2014") + self.count("T2015"), 0)

    def source_nat(self, source):
        """Returns a p2p.peers whose connections reach the first relays from that address."""
        self.proxy(source, HAPROXY.split("listen ")[0] + "".join(
            f"listen to{node}\n bind {source}:{PORT + node}\n server relay {public(node, 0)}:{PORT} source {source}\n"
            for node in VALIDATORS))
        return {"TANDEM_P2P_PEERS": ",".join(f"{self.ids[node]}@{source}:{PORT + node}" for node in VALIDATORS)}

    def test_a_ban_cuts_nobody_else_off_and_outlasts_a_new_id(self):
        """The stranger is a fifth validator, which nobody lists as a peer, and which forges certificates."""
        self.make(len(VALIDATORS) + 1)
        self.start_all()
        net, home, from_banned = self.net, self.net.home(STRANGER), self.source_nat(BANNED)
        before = self.connections()
        with Process(net.tandem.with_name("tandem-byz"), "bad-qc", "--home", home, env=from_banned):
            wait_for("the ban", lambda: re.search(f"(?=.*T2005).*host={BANNED} ", net.log()))

        (home / "keys/transport.key").unlink()
        run(net.tandem, "init", "--home", home)
        begin = len(net.log())
        with net.start_node(STRANGER, env=from_banned):
            refused = f"host={BANNED} .*address is banned"
            wait_for("the new id is refused", lambda: len(re.findall(refused, net.log()[begin:])) >= 3)
        self.assertNotRegex(net.log()[begin:], f"peer up.*host={BANNED} ")

        net.start_node(STRANGER, env=self.source_nat(INNOCENT))
        wait_for("the same relay lets another address in", lambda: INNOCENT in [p["host"] for p in self.peers(0)])
        self.await_blocks()
        self.assertLessEqual(before, self.connections())

    def test_a_wrong_configuration_shows_in_the_log(self):
        self.make(len(VALIDATORS))
        node = self.start_validator(0, relays=[0])
        wait_for("it listens", self.net.node_status)
        self.start_relay(0, 0, HAPROXY.replace(" send-proxy-v2", ""))
        self.start_relay(0, 1)
        self.start_validator(1)
        node.says(f"(?=.*T2014)(?=.*send-proxy-v2).*host={private(0, 0)} ")
        node.says(f"(?=.*T2015)(?=.*p2p.relays).*host={private(0, 1)} ")
        many = ",".join(private(0, relay) for relay in range(17))
        refused = run(self.net.tandem, "start", "--home", self.net.home(2), f"--p2p.relays={many}", code=78)
        self.assertIn("p2p.relays has more than 16 addresses", refused.text())


if __name__ == "__main__":
    enter_namespaces(sys.argv[-1] == "--inside")
    run("ip", "link", "set", "lo", "up")
    sys.exit(run_counted(__name__))
