#!/usr/bin/env python3
"""Types docs/operate/found.md on five Debian hosts with systemd and at a founder's computer, with geth as L1 and
production's delays. Two validators begin with release 0.5. One updates before the first proof, and one after it. The
prover's validator is restored from a backup. A withdrawal is proven and paid, and L1's gas is compared with the bill.

With --no-proof the chain is one for development, on which no proof waits, and the prover stays idle. Needs root."""
import argparse
import json
import os
import pathlib
import re
import sys

from testnet.l1.geth.geth import GETH, NO_GETH
from tests.lib import machines
from tests.lib.counted import check, passed, say, skip_unless
from tests.lib.geth_l1 import GethL1
from tests.lib.machines import PASSWORD, commands
from tests.lib.paths import ROOT, scratch, secret
from tests.lib.settlement import PROVEN, Settlement, receipts
from tests.lib.walk import play
from tests.packaging import podman
from tests.packaging.hosts import HOME, Host, server_root, set_up
from tests.packaging.prefix import stand_ins
from tools.lib import abi
from tools.lib.abi import ETHER
from tools.lib.process import enter_namespaces, run
from tools.lib.waiting import wait_for
from tools.lib.wallet import Key

NETWORK, L1 = "10.77.0.", "http://l1.test:8545"
ADDRESSES = {name: f"{NETWORK}{number}"
             for number, name in enumerate(("l1", "founder", "v1", "v2", "v3", "v4", "prover"), 1)}
USER, OWNER_KEY, PAYEE = Key(0xa11ce), Key(0xb0b), Key(0xca7).address
OWNER = OWNER_KEY.address
VARIABLES = {"OWNER": OWNER, "FEE_VAULT": OWNER, "TREASURY": USER.address, "GOVERNOR": OWNER, "GATEKEEPER": OWNER,
             "MEMBERS": ",".join(f"0x{256 + member:040x}" for member in range(12)), "CAPACITY": "640000", "LOAD": "1",
             "PROVER": ADDRESSES["prover"], "VALIDATOR": ADDRESSES["v1"], "PASSWORD": PASSWORD}
UNITS = "tandem tandem-settle"
HOUR_S, PROOF_S = 3600, 7200


def blocks(heading):
    return commands("found.md", heading)


def until(what, condition, *patience):
    found = wait_for(what, condition, *patience, every=3)
    passed(what)
    return found


class Walk(Settlement):
    def __init__(self, folder, l1, root, packages, proves):
        self.folder, self.l1, self.proves, (self.old, self.new) = folder, l1, proves, packages
        self.hosts = [Host(folder, name, L1, address, root) for name, address in ADDRESSES.items() if name != "l1"]
        self.founder, *self.validators, self.prover = self.hosts
        self.v1, _, self.v3, self.v4 = self.validators
        self.accounts = set()
        for host in self.hosts:
            host.env |= VARIABLES
            host.fund = self.fund

    def fund(self, account, _):
        if account.lower() not in self.accounts:
            self.accounts.add(account.lower())
            self.l1.set_balance(account, 4 * ETHER)

    def install(self):
        for host in self.hosts:
            host.install(self.old if host in (self.v3, self.v4) else self.new)
        for host in self.v3, self.v4:
            host.env["TANDEM_HOME"] = HOME  # which that release does not find by itself
        check(self.v4.ask("version")["version"].startswith("0.5"), "the packages are installed, on two hosts of 0.5")

    def follow_with_genesis(self, host, heading):
        host.receive(self.founder.home / "genesis.json")
        return host.follow(*blocks(heading))

    def found(self):
        founder = self.founder
        (draft,), ((add, deploy),) = blocks("1. Make the draft"), blocks("3. Finish the file and deploy")
        if not self.proves:  # release 0.5 refuses a development chain's file that names the time
            draft[0] = draft[0].replace("--proven-within 1h", "--profile development")
        deployer = re.search(r"^deployer +(0x\w+)", founder.follow(draft), re.M)[1]
        self.l1.set_balance(deployer, (4 * 32 + 10 + 1 if self.proves else 10**7) * ETHER)
        founder.shell("mkdir registrations")
        for host in self.validators:
            with host.as_tandem():
                self.follow_with_genesis(host, "2. Register each validator")
                founder.receive(host.home / "registration.json", f"registrations/{host.name}.json")

        founder.follow([add])
        founder.shell(f'{deploy} --dry-run --load "$LOAD" --json >plan.json')
        plan = json.loads((founder.home / "plan.json").read_text())
        self.bill = plan["bill"]["hash"]
        founder.follow([deploy])
        paid = sum(int(receipt["gasUsed"], 16) for receipt in receipts(self.l1, {deployer.lower()}))
        told = int(re.search(r"about (\d+) million gas", (ROOT / "docs/operate/found.md").read_text())[1]) * 10**6
        check(all(abs(gas - paid) <= paid / 10 for gas in (plan["gas"], told)),
              f"the deployment takes {paid:,} gas; the dry run says {plan['gas']:,}, and the manual {told:,}")
        self.hash = re.search(r"^hash +(0x\w+)", founder.shell("tandem genesis check genesis.json"), re.M)[1]
        self.chain = json.loads((founder.home / "genesis.json").read_text())["l1"]["contract"]
        if not self.proves:  # at the driver's port, since geth itself cannot replace code
            run("tandem", "testnet", "mock", "--genesis", founder.home / "genesis.json", "--l1", self.l1.control.url)
        passed("the contracts are deployed")

    def daemon_says(self, key):
        return (self.v1.ask("l1 status").get("here") or {}).get(key)

    def await_signing(self, host):
        until(f"{host.name} signs", lambda: host.ask("status").get("duty", {}).get("state") == "signing")

    def start(self):
        for host in self.validators:
            with host.as_tandem():
                printed = self.follow_with_genesis(host, "4. Start each validator")
            check(self.hash in printed and OWNER in printed.lower(), f"{host.name} prints the hash and its owner")
        for host in self.validators:
            self.await_signing(host)

    def start_prover(self):
        on_prover, on_validator = blocks("5. Start the prover")
        self.prover.follow(on_prover[:-1])
        check(self.prover.shell(on_prover[-1], required=False) is None, "without a card the worker does not start")
        check("GPU" in self.prover.journal("--unit=tandem-prover"), "and says why")
        self.prover.follow([line.replace("cuda", "cpu") for line in on_prover[-2:]])
        self.v1.follow(on_validator)

    def hand_over(self):
        for host in self.validators:
            host.stop()
            host.follow(*blocks("6. Hand over to systemd"))
            self.await_signing(host)
        confined = self.v1.shell(f"sudo findmnt --task {self.v1.unit('tandem', 'MainPID')} -no VFS-OPTIONS /")
        check(confined.startswith("ro,"), "the node runs in its unit's sandbox")
        until("v1 hears from the worker", lambda: self.daemon_says("workers") == 1)
        check("✓ workers" in self.doctor(self.v1), "and so does its doctor, though only the unit knows the job store")
        with self.v1.as_tandem():
            self.v1.follow(["tandem db backup chain.db.copy"])
        for host in self.validators[:2]:
            self.name_committer(host)

    def name_committer(self, host):
        self.l1.set_balance(OWNER, ETHER)
        with host.as_tandem():
            self.give_key(host, OWNER_KEY)
            host.follow(["tandem validator name-committer --sender key"])
        check(host.ask("validator report")["committer"].lower() in self.accounts, f"{host.name}'s commits are refunded")

    def give_key(self, host, key):
        host.receive(secret(self.folder / "key", f"{key.key:064x}"))
        host.shell("chmod 600 key")

    def doctor(self, host):
        with host.as_tandem():
            printed = host.shell("tandem doctor --no-color" + ("" if self.proves else " || true"))
        check(all("mock proofs" in line for line in re.findall("✗.*", printed)), f"{host.name} passes its doctor")
        return printed

    def update(self, host):
        """By "Update a node" in upgrade.md."""
        with host.as_tandem():
            host.follow(["tandem db backup chain-before.db"])
        host.follow([f"sudo systemctl stop {UNITS}"])
        host.install(self.new)
        del host.env["TANDEM_HOME"]
        self.doctor(host)
        host.follow([f"sudo systemctl start {UNITS}"])
        with host.as_tandem():
            until(f"{host.name} is ready", lambda: re.search("health +ready", host.shell("tandem status | cat")))
        check(host.ask("version") == self.v1.ask("version"), "with the new release")
        self.await_signing(host)
        self.name_committer(host)

    def await_reason(self, reason):
        return until(f"the next proof's reason is `{reason}`",
                     lambda: (lag := self.daemon_says("lag") or {}).get("reason") == reason and lag)

    def stay_idle(self):
        until("the activation of the protocol's versions has ended two batches, which L1 has",
              lambda: self.status()["committed"] >= 2)
        if self.proves:
            lag = self.await_reason("transaction")  # by which each validator registers its envelope key
            check(lag["dueAt"] > lag["endedAt"] + HOUR_S // 2, "it can wait for half an hour")
            check(self.daemon_says("proving") is None, "and has not begun")

    def restore(self):
        """By "Restore" in move.md. The copy lacks blocks of the proof."""
        host, height = self.v1, self.v1.height()
        host.follow([f"sudo systemctl stop {UNITS}"])
        with host.as_tandem():
            host.follow([line.replace("~/.tandem", HOME) for line in commands("move.md", "Restore")[0][:-1]])
        host.follow([f"sudo systemctl start {UNITS}"])
        self.await_signing(host)
        check(host.height() >= height, "it has fetched the newer blocks")

    def bridge(self, words):
        with self.v1.as_tandem():
            self.v1.shell(f"tandem bridge {words} --sender key --json >sent.json")
            return json.loads((self.v1.home / "sent.json").read_text())

    def withdraw(self):
        self.l1.set_balance(USER.address, 2 * ETHER)
        with self.v1.as_tandem():
            self.give_key(self.v1, USER)
        self.bridge("deposit 1ether")
        self.withdrawal = self.bridge(f"withdraw 10.5ether --to {PAYEE}")["l2Transaction"]
        passed("the treasury withdraws its balance from the genesis, and half of a deposit")
        batches = self.await_commit(self.v1.height() - 1)
        if self.proves:
            self.await_reason("message")
            until("v1 begins the proof", lambda: self.daemon_says("proving"), PROOF_S)
        until("L1 has the proof", lambda: self.status()["proven"] >= batches, PROOF_S)
        until("v4 has seen it with release 0.5", lambda: self.v4.ask("l1 status").get("proven", 0) >= batches)

    def claim(self):
        for host in self.validators:
            check(host.unit(UNITS, "NRestarts").split() == ["0", "0"], f"no unit of {host.name} has failed")
        self.prover.follow(["sudo systemctl stop tandem-prover"])  # after the leap, another proof is due
        check(self.prover.unit("tandem-prover", "Result") == "success", "the worker stops")
        if self.proves:
            check(self.l1.balance(PAYEE) == 0 == self.status()["finalized"], "nothing is settled before the delay")
            self.l1.pass_time(12 * HOUR_S)
        self.bridge(f"claim {self.withdrawal}")
        check(self.l1.balance(PAYEE) == 21 * ETHER // 2, "the withdrawal is paid on L1")

    def compare_bill(self):
        """All gas of the validators' accounts is either a batch's or a proof's."""
        commits = self.events(f"Committed(uint64,bytes32,{abi.BATCH})")
        sent = receipts(self.l1, self.accounts)
        gas = {receipt["transactionHash"]: int(receipt["gasUsed"], 16) for receipt in sent}
        of_commits = {log["transactionHash"] for log in commits.values()}
        forwarded = sum(one["transactionHash"] in of_commits and one["to"] != self.chain.lower() for one in sent)
        of_batches = sum(map(gas.pop, of_commits))
        proofs = len({log["transactionHash"] for log in self.events(PROVEN).values()})
        batch, proof = of_batches / len(commits), sum(gas.values()) / proofs
        say(f"{len(commits)} batches of {batch:,.0f} gas, {forwarded} of them through the forwarder, "
            f"and {proofs} proofs of {proof:,.0f}")
        for name in ("idle", "busy") if self.proves else ():
            day = self.bill[name]
            told, paid = int(day["gas"]), day["batches"] * batch + day["proofs"] * proof
            check(abs(told - paid) <= paid / 5, f"the {name} day takes {paid:,.0f} gas; the bill says {told:,}")


def old_package(binary, folder):
    """Made by the release's own script, without its manual."""
    build = binary.parent
    run(sys.executable, build.parent / "packaging/deb.py", "--build", build, "--out", folder,
        *stand_ins(folder / "manual"))
    return podman.package_in(folder)


def walk(folder, options, root):
    names = "".join(f"{address} {name} {name}.test\n" for name, address in ADDRESSES.items())
    machines.make_bridge(folder, ADDRESSES["l1"], names)
    set_up(folder)
    packages = old_package(options.old, folder / "old"), podman.package_in(options.build / "deb")
    with GethL1("--http.addr=0.0.0.0", "--ws.addr=0.0.0.0", "--http.vhosts=l1.test", folder=folder / "geth", port=8545,
                period=2) as l1:
        w = Walk(folder, l1, root, packages, not options.no_proof)
        try:
            play(w.install, w.found, w.start, w.start_prover, w.hand_over, lambda: w.update(w.v3), w.stay_idle,
                 w.restore, w.withdraw, lambda: w.update(w.v4), w.claim, w.compare_bill)
        except (SystemExit, AssertionError):
            for host in w.hosts:
                print(f"--- {host.name}", host.journal("--unit='tandem*' --lines=12"), sep="\n")
            raise


def main():
    def path(name):
        return pathlib.Path(name).resolve()
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=path, help="a build with the packages of `make deb`")
    parser.add_argument("old", type=path, help="what tools/old_release.sh 0.5 prints")
    parser.add_argument("--no-proof", action="store_true", help="the run shows nothing about proofs or the bill")
    parser.add_argument("--keep", type=path, help="a new folder for the hosts' logs")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    skip_unless(os.geteuid() == 0, "debootstrap and podman need root")
    skip_unless(GETH, NO_GETH)
    root = server_root(podman.needs_of(podman.package_in(options.build / "deb")))
    enter_namespaces(options.inside, options.build)
    with scratch(ignore_cleanup_errors=True) as temporary:
        (folder := options.keep or temporary / "hosts").mkdir()
        try:
            walk(folder, options, root)
        finally:
            podman.podman("rm", "--all", "--force", "--time=0")


if __name__ == "__main__":
    main()
