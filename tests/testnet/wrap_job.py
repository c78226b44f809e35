#!/usr/bin/env python3
"""A network of release 0.2 changes to pairing proofs, falls back to a hash proof, escapes, and changes back.
With --no-proof there is no wrap and no fallback: it shows the two changes, and that a forged wrap settles no escape."""
from tests.lib import wraps
from tests.lib.bridge import claim, force_withdrawal
from tests.lib.counted import check, say
from tests.lib.exits import escape, false_escape_batch, rebuild_anew
from tests.lib.governance import upgrade_contracts
from tests.lib.load import swaps
from tests.lib.network import OVERDUE_S, PROVER, SETTLE
from tests.lib.proofs import finalize
from tests.lib.settlement import PROVEN
from tests.lib.upgrades import Rehearsal
from tests.lib.validators import start_era
from tests.lib.walk import arguments, network, play
from tools.lib.abi import BATCH, ETHER, calldata, topic
from tools.lib.process import run
from tools.lib.waiting import wait_for

BYTES_MAX, GAS_MAX = 2600, 1_000_000


class Walk(Rehearsal):
    def change_proofs(self, kind):
        verified = upgrade_contracts(self.net, "--proofs", kind)
        check(("takes pairing proofs" in str(verified)) == (kind == "pairing"), f"L1 lists {kind} proofs")

    def start(self, node):
        """n0's daemon runs only for a proof, which then has all committed batches."""
        self.net.restart_node(node)
        if node > 0:
            self.net.restart_settle(node)

    def settle_at_rest(self, worker=(), settle=()):
        """The nodes stop, and the prover has the machine. Returns the proof's transaction and the daemon."""
        net = self.net
        net.stop_nodes(*self.nodes)
        # With the new guest: L1 asks its entry first, so the old one's proofs pay for two digests.
        daemon = net.restart_settle(0, "--upgrade.version=3", *settle)
        finalize(net, worker=("--home", net.home(), *worker))
        net.stop("services", SETTLE)
        return net.l1.receipt(net.events(PROVEN).popitem()[1]["transactionHash"]), daemon

    def change_to_pairings(self):
        net = self.net
        for file in (*net.home().glob("data/jobs.db*"), net.home() / "data/l1/proving"):  # a hash proof, if begun
            file.unlink(missing_ok=True)
        net.await_commit(swaps(net, 1, 3)[1])
        net.stop_nodes(*self.nodes)
        self.change_proofs("pairing")

    def by_a_wrap(self):
        receipt, _ = self.settle_at_rest(["--setup", self.net.folder / "setup"])
        proof = self.net.home() / "wrap"
        with wraps.job_store(self.net.home()) as db:
            job, ms = db.execute("SELECT id, changed - taken FROM jobs WHERE kind & 255 = ? AND state = 2",
                                 [wraps.WRAP_JOB]).fetchone()
        self.net.run_at(0, "prover", "get", job, "--out", proof)
        self.net.run_at(0, "prover", "verify", proof, "--onchain", "--verifier", receipt["to"])
        size, gas = proof.stat().st_size, int(receipt["gasUsed"], 16)
        check(receipt["to"] == self.net.contracts["verifier"] and size <= BYTES_MAX and gas <= GAS_MAX,
              f"Uniswap swaps are finalized by a wrap, in one transaction of {gas:,} gas")
        say(f"{size:,} bytes, {gas:,} gas, {ms / 1000:.0f} s from the last STARK to the wrap")

    def without_a_wrap_worker(self):
        self.start_all()
        wait_for("the nodes", self.net.height)
        self.transfer()
        receipt, daemon = self.settle_at_rest(["--prover.wrap=false"], ["--prover.wrap_wait=10s"])
        check(receipt["to"] == self.net.chain and "T4005" in daemon.text() and self.net.settling()["wrapFallbacks"] > 0,
              "without a worker for wraps, a hash proof finalizes the next batch")

    def forge_escape(self, vectors):
        net, thief, verifier = self.net, self.user.address, self.net.contracts["verifier"]
        self.start(0)
        wait_for("n0", net.height)
        force_withdrawal(self.user, "1ether")
        net.stop_nodes(0)
        net.warp(OVERDUE_S)
        batch = false_escape_batch(self.user)
        number, fields = batch["number"], tuple(batch.values())
        digest = wraps.hash_of(topic("TandemBatch1"), net.l1("eth_chainId"), net.chain, net.chain_id, fields)
        wrap = wraps.forge(vectors, net.l1.read(net.contracts["verifierHub"], "programOf(uint64)", 2)[2:],
                           wraps.chain_digest(net.l1, net.chain, thief),
                           wraps.point(number, batch["parent"], batch["preState"]),
                           wraps.point(number + 1, digest, batch["postState"]))
        self.user.send(net.l1, verifier, wrap.verify)
        settle = calldata(f"settleEscape({BATCH},address)", fields, thief)
        wrapped = calldata(wraps.PROVE_WRAPPED, net.chain_id, number, tuple(net.batch(number - 1)), fields, thief,
                           wrap.statement, wrap.proof)
        check(net.l1.reverts(net.chain, settle, "BadProof()") and net.l1.reverts(verifier, wrapped, "NotCommitted()"),
              "a forged wrap passes `verifyWrapped`, and settles no escape")

    def change_back(self):
        rebuild_anew(self.user)
        escape(self.user, after_s=0)
        self.change_proofs("hash")
        start_era(self.net, range(3))
        self.enter_era(2)
        check(claim(self.user) == [ETHER], "an honest escape's withdrawal is paid")
        self.transfer()
        receipt, daemon = self.settle_at_rest()
        check(receipt["to"] == self.net.chain and "T4005" not in daemon.text(), "the chain is back at hash proofs")


def main():
    options = arguments(__doc__, "old", "tandem", "wrap_vectors")
    with network(options) as net:
        if net.proves:
            run(options.tandem, "prover", "setup", "make", net.folder / "setup", timeout=None)
        net.begin("--prover", "cpu", waits=True, without=[PROVER, SETTLE])
        walk = Walk(net, options.tandem)
        proofs = [walk.by_a_wrap, walk.without_a_wrap_worker] if net.proves else [walk.settle_at_rest]
        play(walk.change_to_pairings, *proofs, lambda: walk.forge_escape(options.wrap_vectors), walk.change_back)


if __name__ == "__main__":
    main()
