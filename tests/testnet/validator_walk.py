#!/usr/bin/env python3
"""An operator types docs/operate/run-a-validator.md, on a chain that release 0.5 has founded on geth.

    node   standby   signer   relay0   relay1 ── bridge ── four founders, geth, Prometheus

Each machine is a network namespace. No proof is made: L1's verifier is replaced for the batches that pay rewards."""
import argparse
import json
import os
import pathlib
import re
import shutil
import sys
import time

from testnet.l1.geth.geth import GETH, NO_GETH
from tests.lib import machines, prometheus
from tests.lib.anvil import build_contracts
from tests.lib.counted import check, expect, passed, skip_unless
from tests.lib.founded import Chain
from tests.lib.geth_l1 import GethL1
from tests.lib.haproxy import LIBRARIES, UNPACKED, Haproxy
from tests.lib.paths import ROOT, scratch
from tests.lib.safe import Safe
from tests.lib.settlement import Settlement
from tests.lib.softhsm import PIN, SoftHsm
from tests.lib.walk import play
from tools.lib.abi import ETHER
from tools.lib.process import Process, enter_namespaces, run
from tools.lib.waiting import until
from tools.lib.wallet import DEV_KEYS, PAYEE, Key, pay

PAGE = "run-a-validator.md"
GATEWAY, FOUNDERS = "10.0.0.254", "203.0.113.10"
PRIVATE = {"node": "10.0.0.1", "relay0": "10.0.0.2", "relay1": "10.0.0.3", "standby": "10.0.0.4", "signer": "10.0.0.5"}
PUBLIC = {"relay0": "203.0.113.2", "relay1": "203.0.113.3"}
L1 = f"http://{GATEWAY}:8545"
FOUNDER_ETHER, STAKE = 64, 32 * ETHER  # more than a tenth, so that it joins in two parts
GENESIS = {"epochLength": 64, "blockIntervalMs": 500, "batch.blocksMin": 16, "batch.blocksMax": 64}
# These are about the machine that runs the test.
UNCHECKED = {"DiskFillsUp", "FsyncSlow", "CommitsSlow"}


def block(page, language):
    return re.search(rf"```{language}\n(.*?)```", (ROOT / "docs/operate" / page).read_text(), re.S)[1]


def wait_for(what, look):
    return until(what, look, machines.PATIENCE_S, 1)


class Machine(machines.Machine):
    def types(self, heading):
        return self.follow(*machines.commands(PAGE, heading))

    def duty(self):
        return self.ask("status").get("duty", {}).get("state")


class Walk(Settlement):
    def __init__(self, options, folder, chain):
        self.options, self.folder, self.founded, self.l1 = options, folder, chain, chain.l1
        self.m = {name: Machine(folder, name, L1) for name in PRIVATE}
        self.node, self.standby, self.signer = (self.m[name] for name in ("node", "standby", "signer"))
        for name, machine in self.m.items():
            machine.connect(PRIVATE[name])
            machine.shell(f"ip route add default via {GATEWAY}")
            machine.fund = lambda account, ether: self.l1.set_balance(account, ether * ETHER)
            machine.env["PATH"] += f":{UNPACKED}/sbin"
        for name, address in PUBLIC.items():
            self.m[name].shell(f"ip addr add {address} dev lo")
            self.m[name].env |= LIBRARIES
            run("ip", "route", "add", address, "via", PRIVATE[name])
        run("ip", "addr", "add", FOUNDERS, "dev", "lo")

    def execute(self):
        """The Safe makes the calls that the node has written, if there are any. Returns their number."""
        file = self.node.folder / "calls.json"
        calls = json.loads(file.read_text())["transactions"] if file.exists() else []
        for call in calls:
            self.safe.execute(self.safe.owners[:2], call["to"], call["data"], int(call["value"]))
        return len(calls)

    def start_relay(self, name, standby=True):
        configuration = block("peers.md", "haproxy")
        second = configuration[configuration.index("listen "):].replace("validator", "standby")
        second = second.replace("bind :30645", "bind :30647").replace(PRIVATE["node"], PRIVATE["standby"])
        (self.m[name].folder / "haproxy.cfg").write_text(configuration + standby * second)
        self.m[name].types("Start the relays")

    def kill(self, name):
        self.m[name].daemon.kill()
        self.m[name].daemon.wait()

    def signs(self, machine):
        """Until the founders have two more blocks of the operator's key."""
        def proposed():
            members = self.founded.nodes[0].status()["validators"]
            return sum(one["blocks_proposed"] for one in members if one["address"].lower() == self.validator)
        wait_for(f"{machine.name} signs", lambda: machine.duty() == "signing")
        before = proposed()
        wait_for("its blocks", lambda: proposed() >= before + 2)

    def alerts(self, state="firing"):
        names = {f"{address}:9645": name for name, address in PRIVATE.items()}
        labels = (one["metric"] for one in prometheus.query("127.0.0.1:9090", f'ALERTS{{alertstate=~"{state}"}}'))
        found = {(one["alertname"].removeprefix("Tandem"), names.get(one.get("instance"))) for one in labels}
        return {pair for pair in found if pair[0] not in UNCHECKED}

    def only(self, alert, *names):
        """It fires, and no other does for longer than most rules wait."""
        wanted, seen = {(alert, name) for name in names}, set()
        wait_for(alert, lambda: seen.update(self.alerts()) or wanted <= seen)
        for _ in range(35 if self.options.short else 330):
            time.sleep(1)
            seen |= self.alerts()
        expect((seen, self.alerts()), (wanted, wanted), "the alerts so far, and now")

    def calm(self):
        """No other alert may fire while the fault passes."""
        before, seen = self.alerts(), set()
        wait_for("no alert is left", lambda: seen.update(self.alerts()) or not self.alerts("firing|pending"))
        expect(seen - before, set(), "the alerts of the recovery")

    def settle(self, height):
        self.await_commit(height)
        self.mock_prove()
        self.await_finality(self.status()["proven"])

    # ---- stages

    def release_0_5_founds_the_chain(self):
        chain = self.founded
        nodes = [chain.add(8645, peer_host=FOUNDERS) for _ in range(4)]
        chain.found(dict.fromkeys(nodes, FOUNDER_ETHER), [], GENESIS, "--back")
        for node in nodes:
            node.options["upgrade.version"] = 3
            node.start("start")
            node.start("settle")
        self.chain = json.loads((chain.folder / "genesis.json").read_text())["l1"]["contract"]
        self.contracts = {"council": self.l1.address(self.chain, "council()")}
        self.safe = Safe(self.l1, sorted(Key(key).address.lower() for key in DEV_KEYS[1:4]), 2)
        self.l1.set_balance(self.safe.address, STAKE)
        for machine in self.m.values():
            shutil.copy(chain.folder / "genesis.json", machine.folder)
            machine.env["SAFE"] = self.safe.address
        wait_for("a key list", lambda: nodes[0].rpc.head() > 0 and not nodes[0].rpc.refusal("tandem_getEnvelopeKeys"))
        passed("four validators of release 0.5 make blocks, and offer encryption")

    def the_operator_sets_up(self):
        node, signer = self.node, self.signer
        self.hsm = SoftHsm(self.folder / "hsm", self.options.module)
        signer.env |= {name: value for name, value in os.environ.items() if re.match("SOFTHSM|TOKEN_", name)}
        signer.env |= {"MODULE": str(self.options.module), "PIN": PIN, "SO_PIN": "13579135",
                       "NODE_ID": re.search(r"(\w{64})@", node.types("Prepare the node"))[1]}
        made = signer.types("Make the key")
        node.env["SIGNER_ID"] = self.standby.env["SIGNER_ID"] = re.search(r"(\w{64})@", made)[1]
        node.types("Start the node")
        for name in PUBLIC:
            self.start_relay(name, standby=False)
        wait_for("it has caught up", lambda: node.shell("tandem status --ready", required=False))
        self.validator = node.ask("validator info")["address"].lower()
        check(self.validator in made.lower() and not list(self.folder.glob("[ns]*/.tandem/keys/*.json")),
              "the validator's key is in no machine's files")
        passed("the node follows the chain behind two relays, with its key in a token")

    def the_safe_joins(self):
        node, parts = self.node, 0
        lines, = machines.commands(PAGE, "Join")
        node.follow(lines)
        while self.l1.balance(self.safe.address) > 0:
            parts += wait_for("a call to sign", lambda: self.execute() or not node.shell(lines[-1]))
            check(node.follow(lines[-1:]), "join goes on")
        expect((parts, self.execute()), (2, 0), "the payments, and the calls that are left")
        self.signs(node)
        said = node.types("See that it signs")
        check("signing" in said and self.safe.address.lower() in said.lower(), "the commands show duty and owner")
        passed("a Safe has staked in two parts, and its validator signs")

    def a_standby_and_prometheus(self):
        node, standby, signer = self.node, self.standby, self.signer
        signer.env["STANDBY_ID"] = re.search(r"(\w{64})@", standby.types("Prepare a standby"))[1]
        shutil.copy(node.folder / ".tandem/keys/envelope.key", standby.folder / ".tandem/keys")
        for name in PUBLIC:
            self.kill(name)
            self.start_relay(name)
        signer.stop()
        signer.types("Admit the standby")
        self.signs(node)
        standby.follow(["tandem start --settle"])
        wait_for("the standby waits", lambda: standby.duty() == "standby" and standby.height() + 5 > node.height())
        check(standby.shell("tandem doctor"), "doctor passes on the standby")
        monitor, rules = self.folder / "monitor", (ROOT / "docs/monitoring/alerts.yml").read_text()
        monitor.mkdir()
        (monitor / "prometheus.yml").write_text(block(PAGE, "yaml"))
        (monitor / "alerts.yml").write_text(prometheus.shortened(rules) if self.options.short else rules)
        checks, serves = machines.commands(PAGE, "Monitor it")[0]
        run(*checks.split(), cwd=monitor)
        self.founded.nodes[0].processes["prometheus"] = Process(*serves.split(), cwd=monitor)
        until("two targets", lambda: len(prometheus.query("127.0.0.1:9090", "up == 1")) == 2, ignore=OSError)
        time.sleep(20)
        self.calm()
        passed("a node and its standby have no alert")

    def a_relay_dies(self):
        self.kill("relay0")
        self.only("RelayDown", "node", "standby")
        self.signs(self.node)
        self.start_relay("relay0")
        self.calm()
        passed("a dead relay fires its alert and no other, and the node signs on")

    def the_node_loses_its_peers(self):
        """Its signer, L1 and the relays' health checks still reach it."""
        rules = ["from", FOUNDERS, "to", PRIVATE["node"]], *(
            ["to", address, "ipproto", "tcp", "dport", 30645] for address in PUBLIC.values())
        for rule in rules:
            run("ip", "rule", "add", *rule, "blackhole")
        self.signs(self.standby)
        self.only("NoPeers", "node")
        for rule in rules:
            run("ip", "rule", "del", *rule, "blackhole")
        self.calm()
        expect((self.node.duty(), self.standby.duty()), ("standby", "signing"), "the duties")
        passed("a node without peers fires its alert and no other, and the standby signs")

    def the_token_is_pulled(self):
        self.hsm.fault("removed")
        expect(self.signer.daemon.wait(60), 74, "the signer's exit code")
        self.only("SignerAway", "node", "standby")
        self.hsm.fault()
        self.signer.follow(["tandem signer"])
        self.calm()
        self.signs(next(one for one in (self.node, self.standby) if one.duty() != "standby"))
        passed("a pulled token fires its alert and no other")

    def the_founders_upgrade(self):
        self.founded.tandem = self.options.tandem
        for node in self.founded.nodes:
            for line in machines.commands(PAGE, "Upgrade")[0]:
                run(*line.split(), env={"TANDEM_HOME": node.home, "TANDEM_OPS_LISTEN": node.ops})
            for daemon in "settle", "start":
                node.stop(daemon)
                node.start(daemon)
            until(f"{node.name} signs", lambda: node.status()["duty"]["state"] == "signing", ignore=OSError)
        check(not any(one["evidence"] for one in self.founded.nodes[0].status()["validators"]), "nobody signed twice")
        passed("each founder has gone from release 0.5 to this one, in turn")

    def the_safe_claims(self):
        node, rpc = self.node, self.founded.nodes[0].rpc
        self.mock_verifier()
        self.settle(rpc.height())
        self.settle(int(rpc.receipt(pay(rpc, PAYEE, ETHER))["blockNumber"], 16))
        earned = wait_for("earnings", lambda: int(node.ask("validator report")["earned"]))
        print(node.types("Read the report"))
        self.execute()
        expect(self.l1.balance(self.safe.address), earned, "what the Safe has received")
        passed("the Safe has claimed what the report shows, to the wei")

    def the_safe_leaves(self):
        node, before = self.node, self.l1.balance(self.safe.address)
        node.types("Leave")
        expect(self.execute(), 1, "the calls of the exit")
        wait_for("it has left", lambda: "has left" in node.ask("validator info").get("outlook", ""))
        self.settle(node.height() + GENESIS["epochLength"])
        line = machines.commands(PAGE, "Leave")[0][0]
        wait_for("the payout", lambda: node.shell(line, required=False) and self.execute())
        expect(self.l1.balance(self.safe.address) - before, STAKE, "the stake that came back")
        passed("the validator has left, and the Safe has its stake")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in "old", "tandem", "module":
        parser.add_argument(name, type=lambda path: pathlib.Path(path).resolve())
    parser.add_argument("--short", action="store_true", help="with a tenth of each rule's durations")
    parser.add_argument("--keep", type=pathlib.Path, help="a new folder for the machines' files and logs")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_intermixed_args()
    skip_unless(GETH, NO_GETH)
    skip_unless(prometheus.HAS_PROMETHEUS, prometheus.NO_PROMETHEUS)
    enter_namespaces(options.inside, options.tandem.parent)
    build_contracts(options.tandem)
    with scratch() as temporary:
        folder = options.keep or temporary
        folder.mkdir(exist_ok=True)
        machines.make_bridge(folder, GATEWAY, "".join(f"{address} validator.example\n" for address in PUBLIC.values()))
        with GethL1() as l1, Chain(options.old, folder / "founders", l1) as chain, Haproxy(
                folder / "l1.cfg", f"listen l1\n bind {GATEWAY}:8545\n server geth {l1.url.removeprefix('http://')}\n"):
            walk = Walk(options, folder, chain)
            try:
                play(walk.release_0_5_founds_the_chain, walk.the_operator_sets_up, walk.the_safe_joins,
                     walk.a_standby_and_prometheus, walk.a_relay_dies, walk.the_node_loses_its_peers,
                     walk.the_token_is_pulled, walk.the_founders_upgrade, walk.the_safe_claims, walk.the_safe_leaves)
            except (SystemExit, AssertionError):
                for log in sorted(folder.glob("*/log")):
                    print(f"--- {log.parent.name}", *log.read_text().splitlines()[-12:], sep="\n")
                raise


if __name__ == "__main__":
    sys.exit(main())
