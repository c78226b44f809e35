#!/usr/bin/env python3
"""Money gets out, whatever happens: one line for each stage, on a local network with real proofs.

Three proofs serve all stages: one of the first three stages' blocks, one of the escape, and one of the new era. No
prover runs in between. L1's clock is moved instead of waiting for delays. After each stage the bridge must hold exactly
what this script has counted going in and out. Each command's output stays in FOLDER/logs.

Usage: exit_walk.py [--no-proof] TANDEM FOLDER
--no-proof, or --mock-verifier, is for debugging. Each proof is only planned, which runs the guest, and then the walk's
own anvil gets a verifier that accepts everything."""
import contextlib
import itertools
import pathlib
import shutil
import sys
import time

from tests.lib.abi import ETHER, ZERO, address_of, topic
from tests.lib.anvil import NO_FOUNDRY, compile_contract
from tests.lib.counted import expect
from tests.lib.network import (ESCAPE_FINALITY_S, FINALITY_S, OVERDUE_S, PATIENCE_S, PROOF_S, PROVER, SEAL_S, SETTLE,
                               UPGRADE_S, Account, Network)
from tests.lib.paths import CAST, FORGE
from tests.lib.waiting import until
from tests.lib.wallet import cast

MOCK_FLAGS = {"--mock-verifier", "--no-proof"}
MOCK = bool(MOCK_FLAGS & set(sys.argv))
# The development delays that `tandem testnet up` prints.
REFILL_S, LONG_FREEZE_S = 10, 300
# ERC-1967.
IMPLEMENTATION = "0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc"
ADMIN = "0xb53127684a568b3173ae13b9f8a6016e243e63b6e8ee1178d6a717850b5d6103"
SOURCES = {"Bridge": "settlement/contracts/bridge/Bridge.sol", "Caller": "tests/settlement/bridge/Mocks.sol",
           "Pool": "tests/settlement/bridge/Pool.sol"}
CENSORED_BLOCKS = 10
FRIEND = "0x" + "f1" * 20


def ether(wei):
    return f"{wei / ETHER:,.6f}".rstrip("0").rstrip(".")


class Walk:

    def __init__(self, net, code):
        self.net, self.code, self.began, self.stages = net, code, time.monotonic(), 0
        self.maker, self.owner, self.censored, self.prover, self.staker = net.accounts[1:6]
        # Alice has nothing on L2 but what she deposits.
        self.alice = Account(net, "alice", topic("exit walk"))
        self.governor = Account(net, "governor", net.keys[9])
        self.held = {ZERO: 0, net.token: 0}

    def go(self, *stages):
        for stage in stages:
            stage()
        print(f"{self.stages} passed, 0 failed, 0 skipped" + (" (MOCK VERIFIER)" if MOCK else ""))

    # ---- the books

    def count(self, token, amount):
        self.held[token] += amount

    def passed(self, text):
        """Base fees that went to the rewards contract have left the bridge too."""
        net, block = self.net, self.net.l1("eth_blockNumber")
        fees = net.l1.read(net.contracts["rewards"], "burned(uint64)", net.chain_id, block=block)[0]
        wanted = {ZERO: self.held[ZERO] - fees, net.token: self.held[net.token]}
        for token, amount in wanted.items():
            expect(net.l1.balance(net.bridge, block, token=token), amount, f"what the bridge holds of {token}")
            expect(net.l1.read(net.bridge, "balance(uint64,address)", net.chain_id, token, block=block)[0], amount,
                   f"the chain's balance of {token}")
        self.stages += 1
        print(f"ok {self.stages} {time.monotonic() - self.began:5.0f} s  {text}; "
              f"the bridge holds {ether(wanted[ZERO])} ETH and {ether(wanted[net.token])} TEST", flush=True)

    def collect(self, payer, recipient, token, amount, *words):
        before = self.net.l1.balance(recipient, token=token)
        claims = payer.run("bridge", *words)["claims"]
        expect([claim["status"] for claim in claims], ["claimed"], "claims")
        expect(self.net.l1.balance(recipient, token=token) - before, amount, f"what {recipient} received")
        self.count(token, -amount)

    # ---- proofs

    @contextlib.contextmanager
    def mocked(self):
        verifier, code = self.net.mock_verifier()
        yield
        self.net.l1("anvil_setCode", verifier, code)

    def prove(self, home, height):
        """Prove and finalize all blocks up to `height` with one proof, by a daemon and a worker beside that node."""
        net, options = self.net, ("--home", home, "--prover.mode", "cpu")
        batches = net.await_commit(height)
        daemon = net.start("settle", *options, "--prover.takeover_after", "0s", "--prover.batch_blocks", 100_000,
                           "--l1.beneficiary", self.prover.address)

        def planned():
            proof = net.settling(home).get("proving")
            return proof and proof["stages"] and proof["segments"]["total"] and proof
        proof = daemon.until("the proof is planned", planned, PATIENCE_S, 1)
        print("# a proof of batches {} to {} has {total} segments".format(*proof["batches"], **proof["segments"]),
              flush=True)
        if MOCK:
            daemon.stop()
            with self.mocked():
                net.mock_prove(self.prover)
            net.await_commit(net.status()["lastBlock"] + 1)  # as after a real proof, some batch is left unproven
        else:
            net.await_proof(batches, daemon, net.start("prover", "work", *options))
        net.warp(FINALITY_S)
        net.await_finality(batches)

    # ---- stages 1 to 3, whose blocks share a proof

    def prepare(self):
        net = self.net
        net.stop("services", PROVER)
        net.stop("services", SETTLE)
        net.await_contracts()
        net.run("l1", "verify", "--home", net.home(1))
        if MOCK:
            print("MOCK VERIFIER: this run makes and checks no proof", flush=True)
        self.count(ZERO, net.l1.read(net.bridge, "genesisEther(uint64)", net.chain_id)[0])
        self.maker.send(net.l1, self.alice.address, "--value", 20 * ETHER)

    def deposit(self):
        net = self.net
        commands = [self.alice.start("bridge", "deposit", "10ether"),
                    self.maker.start("bridge", "deposit", "1000", "--token", net.token)]
        self.count(ZERO, 10 * ETHER)
        self.count(net.token, 1000 * ETHER)
        return commands

    def deposit_from_contract(self):
        """It calls an address without code."""
        net = self.net
        self.depositor = self.owner.create(net.l1, self.code["Caller"])
        call = cast("calldata", "submit(uint8,address,uint256,uint64,bytes)", 0, FRIEND, 2 * ETHER, 50000, "0x01")
        self.failed = self.owner.send(net.l1, "--value", 3 * ETHER, self.depositor, "run(address,bytes)", net.chain,
                                      call)
        self.count(ZERO, 2 * ETHER)

    def get_censored(self):
        net = self.net
        for node in range(4):
            net.fault(net.home(node), "censor", self.censored.address)
        self.signed = cast("mktx", "--private-key", self.censored.key, "--rpc-url", net.l2, FRIEND, "--value", ETHER)
        for node in range(4):
            self.forced = net.rpc(node)("eth_sendRawTransaction", self.signed)
        height = net.height() + CENSORED_BLOCKS
        until("more blocks", lambda: net.height() >= height)
        expect(net.l2("eth_getTransactionReceipt", self.forced), None, "the censored transaction's receipt")

    def swap_and_withdraw(self, l2_token):
        net, alice = self.net, self.alice
        pool = self.maker.create(net.l2, self.code["Pool"], l2_token, value=9 * ETHER)
        self.maker.send(net.l2, l2_token, "transfer(address,uint256)", pool, 1000 * ETHER)
        alice.send(net.l2, pool, "swap()", "--value", ETHER)
        expect(net.l2.balance(alice.address, token=l2_token), 100 * ETHER, "what the swap bought")
        self.withdrawals = [alice.run("bridge", "withdraw", *words, "--to", FRIEND)["l2Transaction"]
                            for words in (["60", "--token", net.token], ["2ether"], ["1ether"])]

    def in_and_out(self):
        net = self.net
        deposits = self.deposit()
        self.deposit_from_contract()
        self.get_censored()
        force = self.censored.start("force", self.signed)
        results = [command.result() for command in (*deposits, force)]
        expect([result["status"] for result in results], ["executed"] * 3, "requests")
        self.swap_and_withdraw(results[1]["l2Token"])
        self.prove(net.home(0), net.height())
        self.collect(self.alice, FRIEND, net.token, 60 * ETHER, "claim", self.withdrawals[0])
        self.collect(self.alice, FRIEND, ZERO, 2 * ETHER, "claim", self.withdrawals[1])
        self.passed("deposited 10 ETH and 1,000 TEST, swapped 1 ETH, withdrew and claimed 2 ETH and 60 TEST")

    def refund(self):
        self.collect(self.owner, self.depositor, ZERO, 2 * ETHER, "refund", self.failed["transactionHash"])
        self.passed("a contract's deposit of 2 ETH failed on L2 and was refunded")

    def force(self):
        net = self.net
        receipt = net.l2("eth_getTransactionReceipt", self.forced)
        expect((receipt["status"], net.l2.balance(FRIEND)), ("0x1", ETHER), "the forced transfer")
        batch = net.l2("tandem_getBatch", {"blockNumber": receipt["blockNumber"]})
        assert int(batch["number"], 16) < net.status()["finalized"], "its batch is not final"
        self.passed("all validators censored an account, which forced its transfer through L1")

    # ---- stages 4 to 6

    def evict(self):
        net = self.net
        absent = net.start("validator", "info", "--json", "--home", net.home(3)).result()["address"]
        net.stop("processes", 3)
        net.stop("services", SETTLE + 3)
        for node in range(3):
            net.run("validator", "evict", absent, "--home", net.home(node))

        def gone():
            return absent.lower() not in [member["address"] for member in net.l2("tandem_validators")]
        until("an epoch without it", gone, PATIENCE_S, 1)
        expect(net.l1.read(net.contracts["registry"], "active()")[0], 3, "active validators")
        self.passed("an offline validator was evicted, and the other three go on")

    def freeze(self):
        net = self.net
        net.council_sends(self.owner, "freeze-long")
        waiting = self.alice.run("bridge", "claim", self.withdrawals[2], "--no-wait")["claims"][0]
        assert "the council's freeze" in waiting.get("waitingFor", ""), waiting
        until("status shows the freeze", lambda: self.rollup()["council_freeze_until"], PATIENCE_S, 1)
        net.warp(LONG_FREEZE_S)
        self.collect(self.alice, FRIEND, ZERO, ETHER, "claim", self.withdrawals[2])
        self.passed("nine council members froze a claim of 1 ETH, which was paid when the freeze had expired")

    def rollup(self):
        self.net.l1.hurry()
        return self.net.start("status", "--json", "--home", self.net.home(1)).result()["rollup"]

    def upgrade(self):
        net = self.net

        def slot(number):
            return address_of(int(net.l1("eth_getStorageAt", net.bridge, number, "latest"), 16))
        hub, *rest = (net.l1.read(net.bridge, name)[0] for name in ("messageHub()", "governor()", "l2Code()"))
        code = self.owner.create(net.l1, self.code["Bridge"], hub, net.contracts["council"], *rest)
        call = cast("calldata", "upgradeAndCall(address,address,bytes)", net.bridge, code, "0x")
        operation = self.governor.run("gov", "schedule", "call", slot(ADMIN), call)["id"]
        self.governor.run("gov", "execute", operation, code=1)
        until("status shows it", lambda: operation in [one["id"] for one in self.rollup()["upgrades"]], PATIENCE_S, 1)
        assert slot(IMPLEMENTATION) != code, "it did not wait"
        net.warp(UPGRADE_S)
        self.governor.run("gov", "execute", operation)
        expect(slot(IMPLEMENTATION), code, "the bridge's code")
        self.passed("new code for the bridge was refused early, and passed the timelock after its delay")

    # ---- stages 7 to 9

    def rebuild(self, home, *options) -> str:
        net = self.net
        return net.run("rebuild", "--from-l1", "--home", home, "--l1", net.l1, "--contract", net.chain, *options).text()

    def lose_validators(self) -> str:
        """Returns what Alice's rebuild says."""
        net, alice = self.net, self.alice
        for node in range(4):
            net.stop("processes", node)
            net.stop("services", SETTLE + node)
            shutil.rmtree(net.home(node))
        shutil.rmtree(alice.home)
        return self.rebuild(alice.home)

    def escape(self, while_serving=lambda: None):
        net, alice = self.net, self.alice
        for words in (["5ether"], ["40", "--token", net.token]):
            alice.run("bridge", "withdraw", *words, "--force", "--no-wait")
        proven = net.status()["proven"]
        net.warp(OVERDUE_S)
        escape = net.start("escape", "--home", alice.home, "--sender", alice.file,
                           *(["--no-worker"] if MOCK else []))
        escape.says("jobs are proven", PATIENCE_S)
        with self.mocked() if MOCK else contextlib.nullcontext():
            escape.says("is proven, and can be finalized", PROOF_S)
        net.warp(ESCAPE_FINALITY_S)
        escape.finish()
        expect(net.status()["finalized"], proven + 1, "finalized batches")
        node = net.start("start", "--home", alice.home, *net.listening(0))
        node.says("node ready")
        before = net.l1.balance(alice.address)
        self.collect(alice, alice.address, net.token, 40 * ETHER, "claim", "--token", net.token)
        expect([claim["amount"] for claim in alice.run("bridge", "claim")["claims"]], [str(5 * ETHER)], "her claims")
        assert net.l1.balance(alice.address) > before + 499 * ETHER // 100, "5 ETH less gas did not arrive"
        self.count(ZERO, -5 * ETHER)
        while_serving()
        node.stop()
        self.passed("all validators and their homes were deleted; a user rebuilt from L1, escaped, "
                    "and claimed 5 ETH and 40 TEST")

    def join(self, homes, stakes):
        """Nobody admits them: step by step, the allowance lets them outweigh those who are gone."""
        net = self.net
        for home, stake in zip(itertools.cycle(homes), stakes):
            net.warp(REFILL_S if stake < stakes[-1] else SEAL_S)
            net.run("validator", "join", "--stake", f"{stake}ether", "--sender", self.staker.file, "--home", home)

    def found_era(self, stakes):
        """Returns the homes of two new validators, which do not run yet."""
        net = self.net
        homes = [net.dir / f"n{place}" for place in (4, 5)]
        peers = []
        for place, home in enumerate(homes):
            made = net.start("init", "--validator", "--light", "--json", "--home", home,
                             "--genesis", self.alice.home / "genesis.json", "--l1", net.l1,
                             "--l1.resubmit_after", "5s", "--fault.enabled", "true", *net.listening(place),
                             *(f"--p2p.peers={peer}" for peer in peers)).result()
            peers.append(f"{made['transport']}@127.0.0.1:{net.base + 10 * place + 22000}")
            self.staker.send(net.l1, made["l1Account"], "--value", 10 * ETHER)
        self.join(homes, stakes)
        files = [home / "restart.sig" for home in homes]
        for home, file in zip(homes, files):
            net.run("validator", "restart", "--yes", "--out", file, "--home", home)
        net.run("validator", "restart", "--send", *files, "--home", homes[0])
        return homes

    def run_validators(self, homes, *settle_options):
        """Returns their processes."""
        net, base = self.net, self.net.status()["lastBlock"]
        for home in homes:
            net.set_clock(home)
        running = [net.start("start", "--home", home, "--prover.mode", "cpu") for home in homes]
        running.append(net.start("settle", "--home", homes[1], "--prover.mode", "off", *settle_options))
        until("blocks of the new era", lambda: net.head() > base, PATIENCE_S)
        return running

    def new_era(self):
        net, homes = self.net, self.found_era((1, 1, 2, 3, 4))
        self.run_validators(homes)
        tx = self.maker.run("bridge", "withdraw", "3ether", "--to", FRIEND)["l2Transaction"]
        self.prove(homes[0], net.height())
        self.collect(self.maker, FRIEND, ZERO, 3 * ETHER, "claim", tx)
        expect(net.l1.read(net.chain, "era()")[0], 1, "the era")
        self.passed("two new validators started era 1, whose first batch was proven and paid a withdrawal of 3 ETH")

    def reward(self):
        net, to = self.net, "0x" + "f2" * 20
        # Proofs are paid in order, and only a home that has executed the escape batch can show how it ends.
        self.alice.run("rewards", "claim")
        claimed = int(self.prover.run("rewards", "claim", "--to", to)["claimed"])
        assert claimed > 0, "the prover earned nothing"
        expect(net.l1.balance(to), claimed, "the reward")
        assert net.l1.read(net.contracts["rewards"], "burned(uint64)", net.chain_id)[0] > 0, "no base fee was paid out"
        self.passed(f"the prover collected its reward of {claimed:,} wei")


def arguments():
    """The program, and the folder, which is emptied."""
    tandem, folder = (pathlib.Path(word).resolve() for word in sys.argv[1:] if word not in MOCK_FLAGS)
    if CAST is None or FORGE is None:
        sys.exit(NO_FOUNDRY)
    if folder.exists() and any(folder.iterdir()) and not (folder / "logs").is_dir():
        sys.exit(f"{folder} is not the folder of an earlier walk, which would be replaced")
    shutil.rmtree(folder, ignore_errors=True)
    return tandem, folder


def main(tandem, folder):
    code = {name: compile_contract(source, name) for name, source in SOURCES.items()}
    with Network(tandem, folder) as net:
        net.up_with_l1("--prover", "cpu", *(["--block-interval", 250] if MOCK else []))
        walk = Walk(net, code)
        walk.prepare()
        walk.go(walk.in_and_out, walk.refund, walk.force, walk.evict, walk.freeze, walk.upgrade, walk.lose_validators,
                walk.escape, walk.new_era, walk.reward)


if __name__ == "__main__":
    main(*arguments())
