#!/usr/bin/env python3
"""Two chains behind one bridge: one line for each stage, on a local network with real proofs.

The first chain is a rollup of four validators, the second a validium with one sequencer. Four proofs serve all stages:
of the validium's L2 bridge, of the transfer, of the withdrawal, and of the escape. One worker beside the first chain
makes the first three. L1's clock is moved instead of waiting for delays. After each stage the bridge must hold for each
chain exactly what this script has counted. Each command's output stays in FOLDER/logs and FOLDER/second/logs.

Usage: chains_walk.py [--no-proof] TANDEM FOLDER
--no-proof is for debugging, and shows nothing about proofs: the walk's own anvil gets a verifier that accepts
everything."""
import pathlib
import shutil
import sys
import time

from tests.lib.abi import ETHER, ZERO
from tests.lib.anvil import NO_FOUNDRY, bytecode
from tests.lib.counted import expect
from tests.lib.network import FINALITY_S, PROVER, SETTLE, Account
from tests.lib.paths import CAST, FORGE
from tests.testnet import factor_stages
from tests.testnet.two_chains import DELIVERED, two_chains

MOCK = "--no-proof" in sys.argv
FRIEND = "0x" + "f1" * 20
MESSAGE = "hello from the rollup"
# What `tandem testnet up` deposits on the second chain: for ten accounts and the relayer.
DEPOSITS = 11 * 10_000 * ETHER


def whole(units):
    return f"{units / ETHER:,.4f}".rstrip("0").rstrip(".")


class Walk:
    def __init__(self, a, b):
        self.a, self.b, self.began, self.stages = a, b, time.monotonic(), 0
        self.governor = Account(b, "governor", a.keys[9])
        self.held = {(chain, token): 0 for chain in (a, b) for token in (ZERO, a.token)}
        self.daemons = {}

    def passed(self, text):
        """Base fees that went to the rewards contract have left the bridge too."""
        a, b, block = self.a, self.b, self.a.l1("eth_blockNumber")
        wanted = dict(self.held)
        for chain in (a, b):
            (fees,) = a.l1.read(a.contracts["rewards"], "burned(uint64)", chain.chain_id, block=block)
            wanted[chain, ZERO] -= fees
        for (chain, token), amount in wanted.items():
            expect(chain.backing(token, block), amount, f"chain {chain.chain_id}'s balance of {token}")
        for token in (ZERO, a.token):
            expect(a.l1.balance(a.bridge, block, token=token), wanted[a, token] + wanted[b, token],
                   f"the bridge's {token}")
        self.stages += 1
        print(f"ok {self.stages} {time.monotonic() - self.began:5.0f} s  {text}; the bridge holds "
              + " and ".join(f"{whole(wanted[chain, ZERO])} ETH, {whole(wanted[chain, a.token])} TEST ({name})"
                             for chain, name in ((a, "rollup"), (b, "validium"))), flush=True)

    # ---- proofs

    def settle(self, chain, *options):
        """Replace node 0's `tandem settle`. Without options it proves nothing."""
        if chain in self.daemons:
            self.daemons[chain].stop()
        self.daemons[chain] = chain.start("settle", "--home", chain.home(0), *(options or ("--prover.mode", "off")))
        return self.daemons[chain]

    def prove(self, chain):
        """All blocks so far, with one proof. Node 0's daemon has ended afterwards."""
        batches = chain.await_commit(chain.height())
        if MOCK:
            chain.mock_prove(chain.accounts[8])
            self.daemons[chain].stop()
            return
        daemon = self.settle(chain, "--prover.mode", "cpu", "--prover.takeover_after", "0s")
        worker = self.a.start("prover", "work", "--home", self.a.home(0), "--prover.mode", "cpu")
        chain.await_proof(batches, daemon, worker)

    def finalize(self, chain):
        self.prove(chain)
        self.settle(chain)
        chain.warp(FINALITY_S)
        chain.await_finality(chain.status()["proven"])

    # ---- stages

    def create(self):
        a, b = self.a, self.b
        a.stop("services", PROVER)
        for chain in (a, b):
            chain.stop("services", SETTLE)
            self.settle(chain)
        for chain in (a, b):
            chain.await_contracts()
            chain.run("l1", "verify", "--home", chain.home(0))
        if MOCK:
            print("MOCK VERIFIER: this run makes and checks no proof", flush=True)
            a.mock_verifier()
        self.held[a, ZERO] = a.l1.read(a.bridge, "genesisEther(uint64)", a.chain_id)[0]
        self.held[b, ZERO] = DEPOSITS
        expect([len(chain.l2("tandem_validators")) for chain in (a, b)], [4, 1], "validators")
        expect([a.l1.read(chain.chain, "committee()")[0] for chain in (a, b)], [0, 1], "committees")
        self.passed("a stranger created a validium with one sequencer behind the bridge of a rollup of four validators")

    def deposit(self):
        a, b = self.a, self.b
        a.await_l1("the relayer creates both L2 bridges", lambda: a.has_l2_bridge() and b.has_l2_bridge())
        expect(a.accounts[1].run("bridge", "deposit", "100", "--token", a.token)["status"], "executed", "the deposit")
        self.held[a, a.token] += 100 * ETHER
        self.finalize(b)
        a.await_l1("the relayer announces the validium", a.reaches_other)
        self.passed("100 TEST were deposited on the rollup, to which the relayer announced the validium")

    def transfer(self):
        a, b, user = self.a, self.b, self.a.accounts[1]
        receiver = b.accounts[2].create(b.l2, bytecode("TestReceiver"), b.gateway, a.chain_id,
                                        user.address)
        sent = user.run("bridge", "transfer", "60", "--token", a.token, "--chain", b.chain_id, "--to", receiver,
                        "--message", MESSAGE)
        expect(sent["dataMode"], "validium", "the mode that the sender saw")
        self.finalize(a)
        a.await_l1("the delivery", lambda: b.outcome(sent) == DELIVERED)
        expect((a.owns(a.token, user.address), b.owns(a.token, user.address)), (40 * ETHER, 60 * ETHER), "her tokens")
        kept = b.l2.read(receiver, "lastMessage()")[2].to_bytes(32, "big")
        expect(kept.rstrip(b"\0").decode(), MESSAGE, "the message")
        self.held[a, a.token] -= 60 * ETHER
        self.held[b, a.token] += 60 * ETHER
        self.passed("60 TEST went with a message to a contract on the validium, which passed them to the sender")

    def committee(self):
        b = self.b
        self.withdrawal = b.accounts[1].run("bridge", "withdraw", "25", "--token", b.token, "--to", FRIEND)
        self.passed(factor_stages.committee_stops(b))

    def attest(self):
        b = self.b
        factor_stages.switch_tee_on(b, self.governor)
        text, self.daemons[b] = factor_stages.attested(b, self.governor, lambda: self.prove(b))
        self.passed(text)

    def withdraw(self):
        b = self.b
        claims = b.accounts[1].run("bridge", "claim", self.withdrawal["l2Transaction"])["claims"]
        expect([claim["status"] for claim in claims], ["claimed"], "claims")
        expect(b.l1.balance(FRIEND, token=b.token), 25 * ETHER, "what the recipient has")
        self.held[b, b.token] -= 25 * ETHER
        self.passed("25 of those TEST were withdrawn from the validium to L1")

    def escape(self):
        b = self.b
        text = factor_stages.escape(b, b.accounts[3], ETHER, mock=MOCK, daemon=self.daemons[b])
        self.held[b, ZERO] -= ETHER
        self.passed(text)


def main(tandem, folder):
    if CAST is None or FORGE is None:
        sys.exit(f"chains walk: {NO_FOUNDRY}")
    if folder.exists() and any(folder.iterdir()) and not (folder / "logs").is_dir():
        sys.exit(f"chains walk: {folder} is not the folder of an earlier walk, which would be replaced")
    shutil.rmtree(folder, ignore_errors=True)
    with two_chains(tandem, folder, "--prover", "cpu", "--second-data", "validium", "--second-profile", "single",
                    *(["--block-interval", "500"] if MOCK else [])) as (a, b):
        walk = Walk(a, b)
        for stage in (walk.create, walk.deposit, walk.transfer, walk.committee, walk.attest, walk.withdraw,
                      walk.escape):
            stage()
    print(f"{walk.stages} passed, 0 failed, 0 skipped" + (" (MOCK VERIFIER)" if MOCK else ""))


if __name__ == "__main__":
    main(*(pathlib.Path(word).resolve() for word in sys.argv[1:] if word != "--no-proof"))
