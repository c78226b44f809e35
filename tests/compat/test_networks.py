#!/usr/bin/env python3
"""A release's stored network opens whole, answers as it did and goes on, until its withdrawals are claimed and
its first chain is at protocol version 4.
The contracts are upgraded while batches are unproven, and the validium's at the end.
The verifier is a mock, so this shows nothing about proofs; go_on.py does.
Usage: test_networks.py RELEASE NAME TANDEM"""
import lzma
import sys
import unittest

from tests.compat import upgrade
from tests.lib.anvil import NO_FOUNDRY, build_contracts
from tests.lib.bridge import claim, collect
from tests.lib.committee import ATTESTED, OFF_CHAIN, member_rpc
from tests.lib.counted import run_counted, skip_unless
from tests.lib.dev import Dev
from tests.lib.governance import govern, implementation
from tests.lib.network import ESCAPE_FINALITY_S, PATIENCE_S
from tests.lib.orders import FILLED, FILL_S, SETTLED
from tests.lib.paths import ANVIL, CAST, FIXTURES, FORGE
from tests.lib.stored import GUESTS, Stored
from tools.lib import abi
from tools.lib.process import run
from tools.lib.rpc import Client
from tools.lib.waiting import until
from tools.lib.wallet import FRIEND, PAYEE, pay

RELEASE, NAME, TANDEM = sys.argv[1:]


def as_far_as(got, stored):
    """Without the members that later releases add."""
    if isinstance(got, dict) and isinstance(stored, dict):
        return {name: as_far_as(got[name], stored[name]) for name in stored if name in got}
    if isinstance(got, list) and isinstance(stored, list) and len(got) == len(stored):
        return list(map(as_far_as, got, stored))
    return got


def fills(net):
    """Those of the network's filler that are not repaid."""
    return run(TANDEM, "fill", "list", "--home", net.dir / "l1/fill", "--json").json()


class Network(unittest.TestCase):
    maxDiff = None

    def test_it_goes_on(self):
        build_contracts(TANDEM)
        net = self.enterContext(Stored(TANDEM, NAME, release=RELEASE))
        jobs = net.jobs()
        for chain in net.chains:
            self.check_files(chain)
        net.resume()
        for check in (self.check_answers, self.check_blocks, self.check_version_3, self.check_commits):
            for chain in net.chains:
                check(chain)
        self.check_the_interrupted_deposit(net)
        self.check_jobs(net, jobs)
        self.assertEqual(upgrade.risks(net.chains[1]), upgrade.RISKS[RELEASE])
        self.assertEqual(net.chains[1].accounts[8].run("gov", "tee")["on"], NAME == "rollup")
        if NAME == "rollup":
            old = implementation(net, net.chain)
            upgrade.upgrade(net, *net.chains)
            self.assertTrue(net.chains[1].accounts[8].run("gov", "tee")["on"])
            self.check_the_change_of_guest(net, jobs)
            upgrade.check_forged_history(net, old)
        if NAME == "volition":
            upgrade.upgrade_running(net)
        if NAME == "volition" and RELEASE < "0.5":
            self.check_the_faster_guest(net, jobs)
        verifier = net.mock_verifier()
        for chain in net.chains:
            chain.mock_prove()
        net.l1.pass_time(ESCAPE_FINALITY_S)  # which the TEE factor takes without an attester
        for chain in net.chains:
            chain.await_finality(chain.status()["proven"])
            collect(chain.accounts[1], chain.expected["withdrawal"], 2 * abi.ETHER)
        if "mirror" in net.expected:
            self.check_orders_and_the_mirror(net)
            self.check_the_dump_of_dev()
        net.l1.set_code(*verifier)
        if NAME == "validium":
            third = upgrade.create_chain(net, 77)
            upgrade.upgrade(net, *reversed(net.chains))
            for chain, old in ((third, True), (upgrade.create_chain(net, 78), False)):
                said = upgrade.tandem(net, "l1", "verify", *chain).stdout
                self.assertEqual(("capacity undeclared" in said, "not slashable" in said), (old, old))
        if RELEASE < "0.5":
            upgrade.activate(net)
        self.assertEqual(net.protocol(), 4)

    def check_files(self, chain):
        for home in chain.dir.glob("n[0-9]"):
            run(TANDEM, "db", "check", "--home", home)
        if "filled" in chain.expected:
            self.assertEqual(len(fills(chain)), 1)
            self.assertIn(chain.expected["filled"], str(fills(chain)))
        self.assertIn("for L1", run(TANDEM, "prover", "list", "--home", chain.home()).stdout)
        for number, snapshot in enumerate([chain.dir / "state.snap", *chain.dir.glob("n*/data/*.snapshot-[1-9]*")]):
            home = chain.folder / f"new{number}"
            run(TANDEM, "init", "--home", home, "--genesis", chain.home() / "genesis.json")
            run(TANDEM, "snapshot", "load", "--home", home, snapshot)

    def check_answers(self, chain):
        if "mirror" in chain.expected:  # without which the node knows no token's withdrawal
            until("the contracts' addresses", lambda: chain.l2("tandem_l1Contracts").get("l2Bridge"), PATIENCE_S)
        for method, params, stored in chain.expected["answers"]:
            # A node shows a batch as committed once `tandem settle` has read L1.
            if method in ("tandem_getBatch", "tandem_getWithdrawal"):
                until("settle has read L1", lambda: chain.l2(method, *params)["stage"] == stored["stage"], PATIENCE_S)
            if method == "eth_getBlockByNumber":  # releases up to 0.3 gave the size of another encoding than geth
                stored = {name: value for name, value in stored.items() if name != "size"}
            if method == "eth_getTransactionReceipt" and stored["type"] == "0x7e" and stored["contractAddress"]:
                # They also derived the address of a creation through L1 from nonce 0.
                stored = stored | {"contractAddress": chain.l2(method, *params)["contractAddress"]}
                self.assertNotEqual(chain.l2("eth_getCode", stored["contractAddress"], "latest"), "0x")
            self.assertEqual(as_far_as(chain.l2(method, *params), stored), stored, (method, params))

    def check_blocks(self, chain):
        """The stored mempool has a transaction that waits for its predecessor."""
        chain.l2("eth_sendRawTransaction", chain.expected["missing"])
        receipt = chain.l2.receipt(chain.expected["waiting"], seconds=PATIENCE_S)
        self.assertEqual(receipt["status"], "0x1")
        self.assertGreater(int(receipt["blockNumber"], 16), chain.expected["head"])

    def check_version_3(self, chain):
        user = chain.accounts[7]
        if program := chain.expected.get("program"):
            user.send(chain.l2, program, "increment()")
            self.assertEqual(chain.l2.read(program, "number()"), [2])
        if twin := chain.expected.get("twin"):
            sent = user.send(chain.l2, twin, "transfer(address,uint256)", FRIEND, 2 * abi.ETHER)
            self.assertEqual(chain.l2.balance(FRIEND, token=twin), 3 * abi.ETHER)
            until("the index has it", lambda: chain.l2(
                "ots_searchTransactionsBefore", twin, 0, 1)["txs"][0]["hash"] == sent["transactionHash"])
        if keys := chain.expected.get("envelopeKeys"):
            self.assertEqual(chain.l2("tandem_getEnvelopeKeys")["hash"], keys)
            self.assertEqual(chain.l2.receipt(pay(Client(f"{chain.l2}/encrypted"), FRIEND, 1))["status"], "0x1")

    def check_commits(self, chain):
        committed = chain.await_commit(chain.expected["l1"]["lastBlock"] + 1)
        if "member" in chain.expected:
            self.assertEqual(member_rpc(chain, 0)("tandem_dataStatus")["address"], chain.expected["member"]["address"])
        if "twin" in chain.expected:
            signers = until("the transfer's commit", lambda: [
                abi.words(log["data"])[0] for batch, log in chain.events(OFF_CHAIN).items()
                if batch >= chain.expected["l1"]["committed"]], PATIENCE_S)
            self.assertGreaterEqual(signers[0].bit_count(), 3)
        elif "member" in chain.expected:
            until("the committee signs", lambda: max(chain.events(ATTESTED), default=-1) >= committed - 1, PATIENCE_S)

    def check_jobs(self, net, stored):
        self.assertLessEqual(stored.items(), net.jobs().items())
        guest = max(release for release in GUESTS if release <= RELEASE)
        self.assertEqual({*stored.values()} | {*net.jobs().values()}, {guest})

    def check_the_change_of_guest(self, net, stored):
        """`tandem settle` chooses at its start and at each commit."""
        self.assertEqual(net.restart_settle(0).says(r"guest chosen.* release=(\S+)")[1], "0.2")
        govern(net, ["set-version", 2, 3], ["disable-verifier", 2], meanwhile=lambda: self.check_jobs(net, stored))
        until("a chain plans for the new guest", lambda: "0.5" in net.jobs().values(), PATIENCE_S, 0.5)
        self.assertTrue(stored.keys() - net.jobs().keys(), "its old jobs are dropped")
        self.assertNotIn("two guests", upgrade.tandem(net, "l1", "verify").stdout)

    def check_the_faster_guest(self, net, stored):
        """Only the option changes it, and only a validator's option raises the version."""
        self.assertEqual(net.restart_settle(0).says(r"guest chosen.* release=(\S+)")[1], "0.3")
        self.check_jobs(net, stored)
        net.restart_settle(0, "--upgrade.version=4")
        until("a chain plans for the new guest", lambda: "0.5" in net.jobs().values(), PATIENCE_S, 0.5)
        self.assertEqual((net.protocol(), net.node_status()["protocol"]["waits"]), (3, None))
        self.assertIn("two guests prove version 2, in entries 2 and 3", upgrade.tandem(net, "l1", "verify").stdout)

    def check_orders_and_the_mirror(self, net):
        """The filler knows of its fill from its store, and collects it."""
        user, stored = net.accounts[5], net.expected
        paid = net.l1.balance(PAYEE)
        net.await_l1("the filler is repaid", lambda: not fills(net))
        advance = net.l2("tandem_l1Contracts")["advance"]
        (filled,), (settled,) = (net.l1.logs(advance, abi.topic(event)) for event in (FILLED, SETTLED))
        self.assertEqual(settled["topics"][1:3], filled["topics"][1:3], "the order and its filler")
        self.assertEqual(claim(user, stored["mirrored"]), [20 * abi.ETHER])
        self.assertEqual(net.l1.balance(user.address, token=stored["mirror"]), 20 * abi.ETHER)
        before = net.l2.balance(user.address, token=stored["token"])
        user.run("bridge", "unwrap", "280", "--token", stored["token"])
        self.assertEqual(net.l2.balance(user.address, token=stored["token"]), before + 280 * abi.ETHER)
        net.l1.pass_time(FILL_S)
        self.assertEqual(claim(user, stored["unfilled"]), [4 * abi.ETHER])
        self.assertEqual(net.l1.balance(PAYEE), paid + 4 * abi.ETHER)

    def check_the_dump_of_dev(self):
        with Dev(TANDEM) as dev, lzma.open(FIXTURES / f"release-{RELEASE}/dev-state.xz", "rt") as dump:
            dev("anvil_loadState", dump.read())
            self.assertEqual([dev.balance(FRIEND), dev("eth_getCode", PAYEE, "latest"),
                              dev("eth_getStorageAt", PAYEE, "0x0", "latest")], [abi.ETHER, "0x5f54", "0x" + "5a" * 32])

    def check_the_interrupted_deposit(self, net):
        """Its transaction is in the outbox alone."""
        user = net.accounts[4]
        self.assertIsNone(net.l1("eth_getTransactionByHash", net.deposit))
        sent = user.run("bridge", "deposit", "3ether", "--to", FRIEND, "--no-wait")
        self.assertEqual((sent["l1Transaction"], net.l1.nonce(user.address)), (net.deposit, 1))


if __name__ == "__main__":
    skip_unless(ANVIL and FORGE and CAST, NO_FOUNDRY)
    sys.exit(run_counted(__name__))
