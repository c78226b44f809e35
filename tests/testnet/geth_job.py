#!/usr/bin/env python3
"""`make geth-job`: four validators settle on a real geth. Third-party contracts, a deposit and a withdrawal are
committed in blobs through a reorg and a killed geth, proven and claimed. Then a node is rebuilt from L1."""
import json

from testnet.l1.geth.geth import GETH, NO_GETH
from tests.lib.bridge import collect, deposit, new_user, withdraw
from tests.lib.counted import check, expect, passed, skip_unless
from tests.lib.exits import delete_nodes, rebuild, serve
from tests.lib.network import EPOCH, NODES, PROVER, SETTLE
from tests.lib.paths import WALLETS
from tests.lib.proofs import NO_PROVER, finalize
from tests.lib.walk import arguments, network, play
from tools.lib.abi import BATCH, ETHER
from tools.lib.process import run
from tools.lib.waiting import PATIENCE_S, wait_for
from tools.lib.wallet import FRIEND

WORKLOADS = "^(ERC-20|Uniswap V2 (?!addLiquidityETH)|WETH)"
COMMITTED = f"Committed(uint64,bytes32,{BATCH})"


class Job:
    def __init__(self, net):
        self.net, self.l1 = net, net.l1

    def blob_commits(self):
        """Their logs, by batch number."""
        return {number: log for number, log in self.net.events(COMMITTED).items()
                if self.l1.receipt(log["transactionHash"])["type"] == "0x3"}

    def use_contracts(self):
        net, report = self.net, self.net.folder / "dapps.json"
        run("node", WALLETS / "dapps/dapps.mjs", net.l2, "--only", WORKLOADS, "--json", report, "--timeout", PATIENCE_S)
        cases = {case["name"]: case for case in json.loads(report.read_text())}
        self.token = net.l2.receipt(*cases["ERC-20 deploy"]["transactions"])["contractAddress"]
        check(cases["Uniswap V2 swap"]["ok"], "OpenZeppelin's tokens were deployed, and swapped on Uniswap")

    def deposit_and_withdraw(self):
        net = self.net
        net.await_contracts()
        self.alice = new_user(net, "alice")
        deposit(self.alice, "5ether")
        self.withdrawal, self.height = withdraw(self.alice, "2ether", "--to", FRIEND), net.height()
        passed(f"a user deposited 5 ETH on {self.l1('web3_clientVersion')}, and withdrew 2")

    def commit_through_a_reorg(self):
        l1 = self.l1
        l1.set(stall=True)
        # A blob costs seconds, so the short run has them only where they are cheaper: for the contracts' code.
        self.daemon = self.net.restart_settle(0, NO_PROVER, *["--l1.data=blobs"] * self.net.proves)
        number, log = min(wait_for("a commit with a blob", self.blob_commits).items())
        with l1.paused():
            depth = l1.height() + 1 - int(log["blockNumber"], 16)
            l1.reorg(depth, "pool")
            expect(self.net.status()["committed"] <= number, True, "the reorg undid the commit")
        wait_for("it is committed again", lambda: self.net.status()["committed"] > number)
        l1.set(stall=False)
        check(number in self.blob_commits(), f"a reorg of depth {depth} undid batch {number}, whose blob came back")

    def outlast_a_killed_geth(self):
        net, l1 = self.net, self.l1
        l1.hurry()
        final, said = int(l1.block("finalized")["number"], 16), len(self.daemon.text())
        l1.stop(kill=True)
        l1.start(feed=False)
        expect(l1.height() < final, True, "geth is back behind its finalized block")
        self.daemon.until("the daemon names the cause", lambda: "behind" in self.daemon.text()[said:], PATIENCE_S)
        lost = l1.feed()
        deposit(self.alice, "1ether")
        net.await_commit(max(self.height, net.status()["lastBlock"] + 1))
        passed(f"geth was killed and lost {lost} blocks; once it had them again, deposits and commits went on")

    def prove_and_claim(self):
        net = self.net
        net.stop_nodes(*range(1, NODES))  # no more blocks, so the prover has the machine
        self.batches = finalize(net)
        collect(self.alice, self.withdrawal, 2 * ETHER)
        blocks = self.l1.many("eth_getBlockReceipts", [[hex(number)] for number in range(self.l1.height() + 1)])
        expect([one for block in blocks for one in block if one["status"] != "0x1"], [], "reverted transactions")
        passed(f"L1 finalized {self.batches} batches and paid the withdrawal; no transaction has reverted there")

    def rebuild_from_blobs(self):
        net, home = self.net, self.net.folder / "rebuilt"
        last = net.l2("tandem_getBatch", hex(self.batches - 1))["lastBlock"]

        def facts(block):
            return (net.l2("eth_getCode", self.token, block), net.l2.balance(self.alice.address, block),
                    net.l2.balance(net.accounts[0].address, block, self.token))
        known = facts(last)
        delete_nodes(net)
        refused = rebuild(net, home, "--batches", self.batches, "--l1.beacon=", code=66)
        refused.says("l1.beacon names no source")
        rebuild(net, home, "--batches", self.batches)
        serve(net, home)
        expect((hex(net.height()), facts("latest")), (last, known), "the height, a token's code, and two balances")
        passed(f"all homes were deleted; a node rebuilt block {int(last, 16)} from L1, but only with its blobs")


def main():
    options = arguments(__doc__)
    options.l1 = "geth"
    skip_unless(GETH, NO_GETH)
    with network(options) as net:
        # Without faults there is no gateway, so every process talks to geth itself.
        net.up("--epoch-length", EPOCH, "--prover", "cpu", "--block-interval", 500 if net.proves else 250)
        for service in (PROVER, *range(SETTLE, SETTLE + NODES)):
            net.stop("services", service)
        job = Job(net)
        play(job.use_contracts, job.deposit_and_withdraw, job.commit_through_a_reorg, job.outlast_a_killed_geth,
             job.prove_and_claim, job.rebuild_from_blobs)


if __name__ == "__main__":
    main()
