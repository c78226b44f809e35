#!/usr/bin/env python3
"""A network of release 0.2 changes to pairing proofs, falls back to a hash proof, escapes, and changes back.

    wrap_job.py OLD_TANDEM TANDEM WRAP_VECTORS"""
import pathlib
import shutil
import sys
import tempfile

from tests.lib import wraps
from tests.lib.abi import BATCH, BATCH_FIELDS, calldata, topic
from tests.lib.anvil import build_contracts
from tests.lib.counted import check, expect
from tests.lib.network import OVERDUE_S, PROOF_S, PROVER, SETTLE, UPGRADE_S, Network
from tests.lib.process import run
from tests.lib.rpc import Refused
from tests.testnet.throughput import swaps
from tests.testnet.upgrade_0_2 import Rehearsal

OLD, NEW, VECTORS = (pathlib.Path(path).resolve() for path in sys.argv[1:])
BYTES_MAX, GAS_MAX = 2600, 1_000_000


class WrapJob(Rehearsal):
    def change_proofs(self, kind):
        upgrade = "l1", "upgrade", "--proofs", kind, "--sender", self.net.dir / "l1/deployer", "--json"
        expect(self.tandem(*upgrade).result()["next"], "timelock", "the next step")
        self.net.warp(UPGRADE_S)
        done = self.tandem(*upgrade).result()
        expect(done["next"], "nothing", "the next step after the delay")
        self.net.contracts["verifier"] = done["verifier"].lower()
        verified = self.tandem("l1", "verify", "--json").result()
        self.net.contracts.update({name: address.lower() for name, address in verified["contracts"].items()})
        check(("takes pairing proofs" in str(verified)) == (kind == "pairing"), f"L1 lists {kind} proofs")

    def start(self, node):
        """n0's daemon runs only for a proof, which then has all committed batches."""
        daemons = ("start", "settle") if node else ("start",)
        self.daemons[node] = [self.net.start(daemon, "--home", self.net.home(node)) for daemon in daemons]

    def switch_nodes(self, action):
        for node in range(self.nodes):
            action(node)

    def finalize(self, worker_options=(), daemon_options=()):
        """The nodes rest meanwhile, and the prover has the machine. Returns the proof's transaction and the daemon."""
        net, home = self.net, ("--home", self.net.home())
        self.switch_nodes(self.stop)
        batches = net.status()["committed"]
        # With the new guest: L1 asks its entry first, so the old one's proofs pay for two digests.
        daemon = net.start("settle", *home, "--upgrade.version=3", *daemon_options)
        worker = net.start("prover", "work", *home, *worker_options)
        daemon.until("the proof", lambda: worker.check_alive() or net.status()["proven"] >= batches, PROOF_S, 1)
        worker.stop()
        net.await_finality(batches)
        daemon.stop()
        event = net.l1.logs(net.chain, topic("Proven(uint64,bytes32)"))[-1]
        return net.l1.receipt(event["transactionHash"]), daemon

    def resume(self):
        self.switch_nodes(self.start)
        self.wait("the nodes", lambda: self.net.head() > 0)

    def by_a_wrap(self, setup):
        receipt, _ = self.finalize(["--setup", setup])
        proof = self.net.home() / "wrap"
        with wraps.job_store(self.net.home()) as db:
            job, ms = db.execute("SELECT id, changed - taken FROM jobs WHERE kind & 255 = ? AND state = 2",
                                 [wraps.WRAP_JOB]).fetchone()
        self.tandem("prover", "get", job, "--out", proof)
        self.tandem("prover", "verify", proof, "--onchain", "--verifier", receipt["to"])
        size, gas = proof.stat().st_size, int(receipt["gasUsed"], 16)
        check(receipt["to"] == self.net.contracts["verifier"] and size <= BYTES_MAX and gas <= GAS_MAX,
              f"Uniswap swaps are finalized by a wrap, in one transaction of {gas:,} gas")
        return f"{size:,} bytes, {gas:,} gas, {ms / 1000:.0f} s from the last STARK to the wrap"

    def without_a_wrap_worker(self):
        self.resume()
        self.transfer()
        receipt, daemon = self.finalize(["--prover.wrap=false"], ["--prover.wrap_wait=10s"])
        check(receipt["to"] == self.net.chain and "T4005" in daemon.text() and self.net.settling()["wrapFallbacks"] > 0,
              "without a worker for wraps, a hash proof finalizes the next batch")

    def refusal(self, contract, data):
        try:
            return self.net.l1("eth_call", {"to": contract, "data": data}, "latest")
        except Refused as refused:
            return str(refused)

    def forge_escape(self):
        net, thief, verifier = self.net, self.user.address, self.net.contracts["verifier"]
        number, (time, limit, *_) = net.status()["proven"], net.l1.read(net.chain, "round()")
        last = dict(zip(BATCH_FIELDS, net.batch(number - 1)))
        batch = dict.fromkeys(BATCH_FIELDS, 0) | {
            "number": number, "version": 2, "epoch": last["epoch"], "firstBlock": last["lastBlock"] + 1,
            "lastBlock": last["lastBlock"] + limit - last["inboxTo"], "firstTime": time, "lastTime": time,
            "inboxFrom": last["inboxTo"], "inboxTo": limit, "preState": last["postState"], "postState": topic("stolen"),
            "parent": net.l1.read(net.chain, "batchHash(uint64)", number - 1)[0],
            "inboxAcc": net.l1.read(net.chain, "accumulator(uint64)", limit)[0],
            "inputs": net.l1("web3_sha3", f"0x{b'escape'.hex()}{time:016x}{limit:016x}")}
        fields = tuple(batch.values())
        digest = wraps.hash_of(topic("TandemBatch1"), net.l1("eth_chainId"), net.chain, net.chain_id, fields)
        wrap = wraps.forge(VECTORS, net.l1.read(net.contracts["verifierHub"], "programOf(uint64)", 2)[2:],
                           wraps.chain_digest(net.l1, net.chain, thief),
                           wraps.point(number, batch["parent"], batch["preState"]),
                           wraps.point(number + 1, digest, batch["postState"]))
        self.user.send(net.l1, verifier, wrap.verify)
        settle = calldata(f"settleEscape({BATCH},address)", fields, thief)
        prove = calldata(wraps.PROVE_WRAPPED, net.chain_id, number, tuple(last.values()), fields, thief, wrap.statement,
                         wrap.proof)
        check(calldata("BadProof()") in self.refusal(net.chain, settle) and
              calldata("NotCommitted()") in self.refusal(verifier, prove),
              "a forged wrap passes `verifyWrapped`, and settles no escape")

    def escape(self):
        self.start(0)
        self.wait("n0", lambda: self.net.head() > 0)
        self.user.run("bridge", "withdraw", "1ether", "--force", "--no-wait")
        self.stop(0)
        self.net.warp(OVERDUE_S)
        self.user.send(self.net.l1, self.net.chain, calldata("escape()"))
        self.forge_escape()
        self.settle_escape(self.rebuild("escaping"))

    def run(self, setup):
        height = swaps(self.net, 1, 3)[1]
        self.net.await_commit(height)
        self.switch_nodes(self.stop)
        self.change_proofs("pairing")
        figures = self.by_a_wrap(setup)
        self.without_a_wrap_worker()
        self.escape()
        self.change_proofs("hash")
        self.restart(2)
        check([claim["status"] for claim in self.user.run("bridge", "claim")["claims"]] == ["claimed"],
              "a real escape's withdrawal is paid")
        self.transfer()
        receipt, daemon = self.finalize()
        check(receipt["to"] == self.net.chain and "T4005" not in daemon.text(), "the chain is back at hash proofs")
        return figures


def main():
    folder = pathlib.Path(tempfile.mkdtemp(prefix="tandem-wrap-"))
    print(f"the network and its logs are in {folder}, which stays after a failure", flush=True)
    build_contracts(NEW)
    run(NEW, "prover", "setup", "make", folder / "setup", timeout=None)
    with Network(OLD, folder) as net:
        net.up_with_l1("--prover", "cpu", waits=True)
        for service in (PROVER, SETTLE):
            net.stop("services", service)
        net.await_contracts()
        for file in (*net.home().glob("data/jobs.db*"), net.home() / "data/l1/proving"):  # a hash proof, if begun
            file.unlink(missing_ok=True)
        figures = WrapJob(net, None, NEW, True).run(folder / "setup")
    shutil.rmtree(folder)
    print(f"passed: {figures}")


if __name__ == "__main__":
    main()
