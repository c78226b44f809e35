#!/usr/bin/env python3
"""Two chains of release 0.2 are upgraded, and one goes through overload, a halt, a flawed verifier and a double
certificate. After each stage the bridge holds what it should, and every earlier receipt is still there.
--no-proof: a verifier that accepts everything stands in for the six proofs."""
import time

from tests.lib.abi import BATCH, BATCH_FIELDS, ETHER, ZERO, calldata, encode, topic, word
from tests.lib.anvil import RETURNS_TRUE
from tests.lib.counted import check, expect
from tests.lib.crypto import keccak
from tests.lib.network import OVERDUE_S, PATIENCE_S, RELAYER, SEAL_S, UPGRADE_S, Account
from tests.lib.rpc import Refused
from tests.lib.wallet import Key, sign_many
from tests.testnet.upgrade_0_2 import PAYEE, Rehearsal, main

# The honest validators' bound on unproven units. Empty blocks take 23 minutes to reach it.
BOUND = 12_000_000
LIAR, REQUEST_GAS, EPOCH = 4, 1 << 24, 64
FLAWED, FLAWED_ENTRY = "0x" + "f1" * 20, 1001
SLASHED = 4  # ValidatorRegistry.State


class Walk(Rehearsal):
    nodes = 5

    def run(self):
        net, began = self.net, time.monotonic()
        self.governor, self.stranger = Account(net, "governor", net.keys[9]), net.accounts[7]
        self.receipts, self.addresses = [], [self.info(node)["address"] for node in range(self.nodes)]
        self.owed = {chain: chain.backing(ZERO) for chain in (net, self.other)}
        net.stop("services", RELAYER)
        self.separate_provers()
        for stage in (self.upgrade_contracts, self.install, self.raise_version, self.replace_registry, self.prove_other,
                      self.outrun_the_prover, self.free_old_stake, self.lose_two, self.restart_during_escapes,
                      self.repair, self.slash):
            stage()
            self.check_books()
            print(f"{time.monotonic() - began:5.0f} s  {stage.__name__}: the bridge's balance and "
                  f"{len(self.receipts)} receipts are right", flush=True)

    def check_books(self):
        l1 = self.net.l1
        block, total = l1("eth_blockNumber"), 0
        for chain, owed in self.owed.items():
            owed -= l1.read(self.net.contracts["rewards"], "burned(uint64)", chain.chain_id, block=block)[0]
            expect(chain.backing(ZERO, block), owed, f"the balance of chain {chain.chain_id}")
            total += owed
        expect(l1.balance(self.net.bridge, block), total, "the bridge's ether")
        for node in range(3):
            for receipt in self.receipts:
                expect(self.receipt(receipt["transactionHash"], node), receipt, f"a receipt on n{node}")

    # ---- processes and commands

    def start(self, node):
        """The daemons plan no proof, so that one can cover all batches. The liar keeps L1's bound of six hours."""
        home = "--home", self.net.home(node)
        self.daemons[node] = [self.net.start("start", *home, *[f"--prover.max_lag_units={BOUND}"] * (node != LIAR))]
        if node > 0:
            self.daemons[node].append(self.net.start("settle", *home))

    def prove(self, chain):
        if not self.proves or chain is self.other:
            return super().prove(chain)
        batches, home = chain.status()["committed"], ("--home", chain.home())
        chain.await_proof(batches, chain.start("settle", *home, "--prover.batch_blocks", 100 * EPOCH,
                                               "--prover.takeover_after", "0s"), chain.start("prover", "work", *home))
        chain.await_finality(batches)

    def info(self, node):
        return self.tandem("validator", "info", "--json", node=node).result()

    def receipt(self, tx, node=0):
        return self.net.rpc(node).receipt(tx, seconds=PATIENCE_S, ignore=OSError)

    def pay(self, node=0, count=1):
        """Returns the transactions' hashes."""
        rpc, key = self.net.rpc(node), Key(self.net.keys[5])
        key.nonce = rpc.nonce(key.address, "pending")
        signed = sign_many(rpc, [(key, PAYEE, 1, 100_000, b"")] * count, chain=self.net.chain_id)
        return [rpc("eth_sendRawTransaction", raw) for raw in signed]

    def refuses(self, data, error):
        try:
            self.net.l1("eth_call", {"from": self.stranger.address, "to": self.net.chain, "data": data}, "latest")
        except Refused as refusal:
            return calldata(error) in str(refusal)
        return False

    def execute(self, operation, refusal=None):
        said = self.stranger.start("gov", "execute", operation).finish(1 if refusal else 0).text()
        assert (refusal or "l1Transaction") in said, said

    # ---- stages

    def replace_registry(self):
        net = self.net
        self.registry = self.stranger.run("gov", "new-registry", "--admission", self.governor.address)["registry"]
        operation = self.governor.run("gov", "schedule", "replace-registry", self.registry)["id"]
        net.warp(UPGRADE_S)
        self.execute(operation, "SeatsNotStaked")
        for node in range(self.nodes):
            self.tandem("validator", "join", "--registry", self.registry, "--stake", "1ether", node=node)
        self.execute(operation)
        for node in range(self.nodes):
            self.tandem("validator", "exit", "--registry", net.contracts["registry"], node=node)
        self.wait("its set", lambda: net.l1.read(net.chain, "setOf(uint64)", net.status()["epochs"] - 1) == [1])
        check("not slashable" not in self.tandem("l1", "verify").text(), "the validators sign from a Registry3")

    def flood(self):
        """Until the surcharge has doubled the fee."""
        net = self.net
        plain = fee = net.l1.read(net.chain, "requestFee(uint64)", REQUEST_GAS)[0]
        while fee < 2 * plain:
            net.l1.send(self.stranger.address, net.chain, calldata("submit(uint8,address,uint256,uint64,bytes)", 0,
                                                                   PAYEE, 0, REQUEST_GAS, b""), fee, 500_000)
            fee = net.l1.read(net.chain, "requestFee(uint64)", REQUEST_GAS)[0]
        return net.l1.read(net.chain, "origin()")[0]

    def is_full(self):
        return self.net.node_status()["backlog"]["units"] > BOUND

    def outrun_the_prover(self):
        net = self.net
        while not self.is_full():
            last = self.pay(LIAR, 40)[-1]
            self.wait("the transfers", lambda: self.is_full() or net.l2("eth_getTransactionReceipt", last))
        height = net.height() + 4  # the rule leaves out the newest three blocks
        self.wait("the bound", lambda: net.height() > height)
        waiting, = self.pay(LIAR)
        requests = self.flood()
        self.wait("the requests are committed", lambda: net.status()["consumed"] >= requests)
        expect(net.l2("eth_getTransactionReceipt", waiting), None, "the receipt of the liar's transaction")
        self.prove(net)
        self.receipts.append(self.receipt(waiting))
        check(any(self.refuses(calldata("escape()"), error) for error in ("NotOverdue()", "NothingWaiting()")),
              f"over the bound, {requests} requests went on and the liar's transaction waited for a proof")

    def free_old_stake(self):
        old = self.net.contracts["registry"]
        self.net.warp(UPGRADE_S)  # as long as unbonding
        for node in range(self.nodes):
            self.tandem("validator", "exit", "--registry", old, node=node)
        check(self.net.l1.balance(old) == 0, "all stake has left the replaced registry")

    def lose_two(self):
        net = self.net
        self.wait("the start of a batch", lambda: 2 < net.height() % EPOCH < EPOCH // 2)
        self.receipts.append(self.receipt(self.pay()[0]))
        for node in (3, 4):
            self.stop(node)
        self.nodes = 3
        assert int(self.receipts[-1]["blockNumber"], 16) > net.status()["lastBlock"], "its batch is not open"
        for absent in self.addresses[3:]:
            net.warp(SEAL_S)
            self.tandem("validator", "evict", absent, "--send", *self.signatures("evict", absent), code=None)
            self.wait("a set without it", lambda: net.l1.read(self.registry, "validatorOf(address)", absent)[7]
                      in range(1, net.l1.read(self.registry, "setCount()")[0]))
        last = net.height()
        self.tandem("validator", "endorse", "--send", *self.signatures("endorse", "--yes"), node=1)
        net.await_commit(last)
        self.prove(net)
        check(net.l1.read(self.registry, "active()")[0] == 3, "three have evicted two, and proven the open batch")

    def restart_during_escapes(self):
        net, home, files = self.net, self.rebuild("escaping"), None
        for _ in range(2):
            self.net.run("bridge", "withdraw", "1ether", "--force", "--no-wait", "--sender", self.user.file,
                         "--home", home)
            net.warp(OVERDUE_S)
            self.settle_escape(home)
            self.wait("its blocks", lambda: {net.head(node) for node in range(3)} == {net.status()["lastBlock"]})
            files = files or self.signatures("restart", "--yes")
        self.restart(3, files)
        self.owed[net] -= 2 * ETHER
        check([claim["status"] for claim in self.user.run("bridge", "claim")["claims"]] == ["claimed"] * 2,
              "an escape after the signatures has not voided them, and both are paid")
        self.receipts.append(self.receipt(self.pay()[0]))

    def prove_fault(self):
        """With a verifier that accepts everything, which the timelock is made to list."""
        net, at = self.net, self.net.contracts
        net.await_commit(net.height())
        net.l1("anvil_setCode", FLAWED, RETURNS_TRUE)
        net.l1.send(at["timelock"], at["verifierHub"],
                    calldata("add(uint64,address,uint32[9],uint32[9])", FLAWED_ENTRY, FLAWED, *[1] * 18))
        net.l1.send(at["timelock"], at["council"], calldata("setVersion(uint64,uint64)", 3, FLAWED_ENTRY))
        parent, true = (net.batch(net.status()["proven"] + offset) for offset in (-1, 0))
        false = dict(zip(BATCH_FIELDS, true), postState=0xbad)
        fault = calldata(f"proveFault({BATCH},{BATCH},{BATCH})", *parent, *true, *false.values())
        net.l1.send(self.stranger.address, net.chain, fault)
        return fault

    def repair(self):
        net, fault = self.net, self.prove_fault()
        resume = self.governor.run("gov", "schedule", "resume")["id"]
        net.council_sends(self.stranger, "approve", resume)
        net.warp(UPGRADE_S)
        self.execute(resume, "FaultStands")
        self.governor.run("gov", "cancel", resume)
        sound = net.l1.address(net.contracts["verifierHub"], "programOf(uint64)", 2)
        repair = self.governor.run("gov", "repair", FLAWED_ENTRY, net.chain, "--verifier", sound)["id"]
        net.warp(UPGRADE_S)
        self.execute(repair, "NotApproved")
        net.council_sends(self.stranger, "approve", repair)
        self.execute(repair)
        assert self.refuses(fault, "BadProof()"), "the same proofs freeze it again"
        self.prove(net)
        self.other.await_commit(self.other.height())
        check(not self.stranger.run("council", "status")["emergency"],
              "`resume` alone was refused; nine members have approved the repair, and both chains commit")

    def certificate(self, batch):
        """By the three validators' keys, past their sign guards."""
        net, l1 = self.net, self.net.l1
        members = l1("eth_getCode", l1.address(self.registry, "sets(uint256)",
                                               l1.read(net.chain, "setOf(uint64)", batch["epoch"])[0]), "latest")
        batch_hash = keccak(encode(topic("TandemBatch1"), l1("eth_chainId"), net.chain, net.chain_id, *batch.values()))
        message = (encode(topic("BatchAttest(uint64 epoch,bytes32 setHash,bytes32 batchHash)"), batch["epoch"]) +
                   keccak(batch["epoch"].to_bytes(8) + bytes.fromhex(members[6:])) + batch_hash)
        digest = keccak(b"\x19\x01" + word(l1.read(net.chain, "domainSeparator()")[0]) + keccak(message)).hex()
        keys = [Key(self.tandem("keys", "export", "--unsafe-raw", node=node).out.read_text()) for node in range(3)]
        signatures = (key.signature(0, [], digest) for key in sorted(keys, key=lambda key: key.address))
        return b"".join(encode(r, s | parity << 255) for parity, r, s in signatures)

    def slash(self):
        net = self.net
        self.wait("an open epoch", lambda: 8 < net.height() - net.status()["lastBlock"] < EPOCH // 2 and
                  net.status()["epochs"] == net.batch(net.status()["committed"] - 1)[2] + 2)
        for node in (1, 2):
            self.daemons[node].pop().stop()
        self.wait("a certified batch", lambda: net.height() > net.status()["lastBlock"] + EPOCH + 4)
        true = net.l2("tandem_getBatch", hex(net.status()["committed"]))
        record = (1, "0x" + keccak(b"\x02").hex(), 1, 2)
        false = {field: int(true[field], 16) for field in BATCH_FIELDS} | {"daOn": keccak(encode(0, record)).hex()}
        net.l1.send(self.stranger.address, net.chain, calldata(
            f"commitChunks({BATCH},uint256,bytes,(uint32,bytes32,bytes32,bytes32,bytes,bytes)[])", *false.values(), 7,
            self.certificate(false), [(*record, b"", b"\x02")]), 0, 2_000_000)
        self.tandem("validator", "slash")
        states = [net.l1.read(self.registry, "validatorOf(address)", address)[2] for address in self.addresses[:3]]
        check(states == [SLASHED] * 3 and net.l1.balance(self.registry) == 2 * ETHER,
              "a second certificate for one batch has cost its three signers their stake")


if __name__ == "__main__":
    main(Walk, __doc__)
