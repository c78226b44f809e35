#!/usr/bin/env python3
"""A real Prometheus on two chains: each panel has data, and each alert of five minutes or less fires under its fault,
names its node, stays while the fault does, and ends with it."""
import json
import re
import time

from tests.lib.counted import expect, passed, skip_unless
from tests.lib.governance import as_timelock, council_sends, govern, schedule
from tests.lib.network import SETTLE
from tests.lib.paths import ROOT
from tests.lib.prometheus import HAS_PROMETHEUS, NO_PROMETHEUS, UNITS_S, Prometheus, shortened
from tests.lib.two_chains import Pair
from tests.lib.walk import SWITCH, arguments, network, play
from tools.lib import ports
from tools.lib.abi import ETHER, calldata
from tools.lib.process import Process
from tools.lib.waiting import until

OPTIONS = arguments(__doc__, short=SWITCH | {"help": "with a tenth of each rule's durations"},
                    only={"help": "the stages to play, with commas"})
MONITORING = ROOT / "docs/monitoring"
RULES = (MONITORING / "alerts.yml").read_text()
# Those of five minutes or less.
QUICK = {name for name, number, unit
         in re.findall(r"alert: Tandem(\w+)(?:(?!alert:|for:).)*(?:for: (\d+)(\w))?", RULES, re.S)
         if int(number or 0) * UNITS_S[unit or "s"] <= 300}
# These are about an event, and so outlast it.
EVENTS = {"LeaderSlotsMissed", "Equivocation", "NodeUnlisted", "NodeFlaps", "L1EndpointLies"}
# test_alerts.py makes these fire on a node's series. The fault itself is not one that a local network can have.
ELSEWHERE = {
    "SignatureRefused": "needs a node whose copy of its remote signer's guard is wrong",
    "ExecutionBehind": "needs a machine that orders blocks faster than it executes them",
    "RelayDown": "needs relays, which tests/testnet/validator_walk.py has",
    "FramesRejected": "needs a peer that speaks another protocol",
    "BacklogBlocked": "needs hours of unproven work", "BatchUnprovable": "needs a guest with a flaw"}
# With a copy of the database on a small disk, which only this process sees.
ON_SMALL_DISK = ('mount -t tmpfs -o size=3g small "$0" && cp -a "$1"/. "$0" && mount --bind "$0" "$1" '
                 '&& shift && exec "$@"')


def ops_of(chain, node):
    return ports.listening(ports.of_node(chain.base, node))["ops.listen"]


class Walk:
    def __init__(self, pair):
        self.a, self.b = a, b = pair.chains
        a.up("--prover", "mock", "--second-n", 1, "--second-profile", "single", "--faults", "--filler", "off",
             "--signers", "n2")
        for chain in a, b:
            chain.await_contracts()
        self.names = {ops_of(a, node): f"n{node}" for node in range(4)} | {ops_of(b, 0): "second"}
        self.fired = set()
        (a.folder / "alerts.yml").write_text(shortened(RULES) if OPTIONS.short else RULES)
        self.prometheus = a.enter_context(Prometheus(a.folder, a.folder / "alerts.yml", self.names))

    def firing(self, state="firing"):
        labels = (series["metric"] for series in self.prometheus.query(f'ALERTS{{alertstate=~"{state}"}}'))
        return {(one["alertname"].removeprefix("Tandem"), self.names.get(one.get("instance"), "")) for one in labels}

    def fire(self, **alerts):
        """Each keyword has the nodes that the alert must name, and it must name no others."""
        wanted = {(alert, node) for alert, nodes in alerts.items() for node in nodes.split(" ")}

        def named():
            self.seen = {pair for pair in self.firing() if pair[0] in alerts}
            return self.seen == wanted
        try:
            self.a.await_l1("the alerts", named, 120 if OPTIONS.short else 720, every=1)
        except AssertionError:
            expect(self.seen, wanted, "these fire")
        time.sleep(6)  # three more scrapes
        named()
        expect(self.seen, wanted, "these stay")
        self.fired |= alerts.keys()

    def end(self):
        self.a.testnet("fault", "clear", "--all")

        def others():
            return {pair for pair in self.firing("firing|pending") if pair[0] in QUICK - EVENTS}
        try:
            self.a.await_l1("no alert is left", lambda: not others(), 120 if OPTIONS.short else 720, every=1)
        except AssertionError:
            expect(others(), set(), "these are left")

    def fault(self, words):
        self.a.testnet("fault", *words.split())

    # ---- stages

    def every_panel_has_data(self):
        self.a.l2.reply("eth_sendRawTransaction", "0x00")
        for panel in json.loads((MONITORING / "grafana.json").read_text())["panels"]:
            for asked in panel.get("targets", []):
                text = asked["expr"].replace("$node", ".*").replace("$__rate_interval", "1m")
                until(f"data for {text}", lambda: self.a.height() and self.prometheus.query(text))
        self.end()
        expect(self.firing(), set(), "the alerts of two sound chains")
        passed("every panel has data, and two sound chains have no alert")

    def nodes_go_down(self):
        self.fault("kill n3")
        self.fire(NodeDown="n3", QuorumThin="n0 n1 n2")
        self.fault("kill n2")
        self.fire(NodeDown="n2 n3", QuorumLost="n0 n1", BlocksStopped="n0 n1")
        self.end()
        for _ in range(3):
            self.fault("kill n1")
            until("a scrape has failed", lambda: self.prometheus.query("up == 0"))
            self.a.testnet("fault", "clear", "--all")
            until("all answer", lambda: not self.prometheus.query("up == 0"))
        self.fire(NodeFlaps="n1")
        self.end()
        passed("dead nodes are named, and only their own chain's blocks stop")

    def a_node_is_cut_off(self):
        self.fault("partition n0,n1,n2 / n3")
        self.fire(NoPeers="n3")
        expect([pair for pair in self.firing() if pair[0] == "BlocksStopped"], [], "the chain goes on")
        self.end()
        self.fault("disk n3 full")
        self.fire(NodeBehind="n3", NodeSyncing="n3", HeightsDiffer="n3")
        self.end()
        passed("a node that is cut off or stuck is named, and its chain is not")

    def validators_misbehave(self):
        self.fault("clock n1 --skew +5s")
        self.fire(ClockOff="n1")
        self.end()
        self.fault("link n3->n0,n1,n2 --delay 3s")
        self.fire(LeaderSlotsMissed="n3", RoundsTimeOut="n0 n1 n2 n3")
        self.end()
        self.fault("clock n2 --skew -1m")  # it takes every proposal for one from the future
        self.fire(NotSigning="n2")
        self.end()
        self.fault("byz n3 equivocate")
        until("a node has seen it", lambda: any(alert == "Equivocation" for alert, _ in self.firing()), 120)
        self.fired.add("Equivocation")
        self.end()
        passed("a wrong clock, a slow leader and a double signature")

    def l1_fails(self):
        a = self.a
        a.restart_node(1, "--l1.max_lag_blocks=64")
        self.fault("l1 outage")
        self.fire(L1Unreadable="n0 n1 n2 n3", L1Silent="n0 n1 n2 n3", MempoolPaused="n1")
        self.end()
        a.stop("services", SETTLE + 1)
        self.fire(SettlementBlocked="n1")
        a.restart_settle(1)
        account = a.run_at(2, "l1", "status", "--json").result()["account"]
        a.l1.set_balance(account, ETHER // 10)
        self.fire(L1BalanceLow="n2")
        a.l1.set_balance(account, 10 * ETHER)
        self.end()
        passed("an outage of L1, a dead `tandem settle` and an empty account")

    def machines_fail(self):
        a = self.a
        self.fault("kill signer2")
        self.fire(SignerAway="n2")
        self.end()
        a.stop("processes", 1)
        (a.folder / "small").mkdir()
        with Process("unshare", "--map-root-user", "--mount", "sh", "-c", ON_SMALL_DISK, a.folder / "small",
                     a.home(1) / "data", a.tandem, "start", "--home", a.home(1)) as node:
            self.fire(DiskLow="n1")
            node.stop()
        a.restart_node(1)
        self.end()
        passed("a dead signer and a small disk")

    def l1_misleads(self):
        a = self.a
        endpoints = (f"http://127.0.0.1:{a.base + 10 * node + 8}" for node in (3, 0, 2))
        a.restart_settle(1, "--l1.endpoints=" + ",".join(endpoints))
        self.fault("l1 lag 20 n3")
        self.fire(L1EndpointLies="n1")
        self.end()
        passed("an endpoint that is outvoted")

    def l1_does_not_finalize(self):
        """It is not undone, since the chain's time cannot go back."""
        a = self.a
        self.fault("l1 stall-finality")
        for minutes, alert in (35, "L1OriginOld"), (125, "L1OriginExpiring"):  # time passes on every node
            time.sleep(5)
            for node in range(4):
                a.fault(a.home(node), "clock", minutes * 60_000)
            self.fire(**{alert: "n0 n1 n2 n3"})
        passed("an L1 that does not finalize")

    def a_verifier_is_flawed(self):
        a, entry = self.a, self.a.read("council", "entryOf(uint64)", 3)
        a.l1.send(self.b.chain, a.contracts["council"],
                  calldata("recordFault(uint64,uint64,uint64)", self.b.chain_id, entry, entry))
        self.fire(FaultStands="n0 n1 n2 n3 second")
        as_timelock(a, "verifierHub", "disable(uint64)", entry)
        a.await_l1("its end", lambda: not any(alert == "FaultStands" for alert, _ in self.firing()), every=1)
        passed("a fault of the verifier")

    def governance_acts(self):
        a, everyone = self.a, "n0 n1 n2 n3 second"
        operation = schedule(a, "resume")
        council_sends(a.accounts[1], "freeze-long")
        self.fire(UpgradePending=everyone, Frozen=everyone)
        a.governor.run("gov", "cancel", operation)
        council_sends(a.accounts[1], "unfreeze")
        self.end()
        govern(a, ["close-era"])
        self.fire(Escape="n0 n1 n2 n3")
        passed("a pending operation, a freeze and a closed era")

    def targets_are_removed(self):
        self.prometheus.scrape([])
        self.fire(NodeUnlisted="n0 n1 n2 n3 second", NotScraped="")
        passed("a Prometheus that scrapes nothing says so")

    def all_have_fired(self):
        expect(self.fired | ELSEWHERE.keys(), QUICK, "the alerts")


if __name__ == "__main__":
    skip_unless(HAS_PROMETHEUS, NO_PROMETHEUS)
    with network(OPTIONS, Pair, proves=False) as local:
        walk = Walk(local)
        stages = (walk.every_panel_has_data, walk.nodes_go_down, walk.a_node_is_cut_off, walk.validators_misbehave,
                  walk.l1_fails, walk.machines_fail, walk.l1_misleads, walk.governance_acts, walk.a_verifier_is_flawed,
                  walk.l1_does_not_finalize, walk.targets_are_removed, walk.all_have_fired)
        play(*(stage for stage in stages if not OPTIONS.only or stage.__name__ in OPTIONS.only.split(",")))
