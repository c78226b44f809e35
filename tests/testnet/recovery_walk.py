#!/usr/bin/env python3
"""Two chains of release 0.2 are upgraded, and one goes through overload, a halt, a flawed verifier and a double
certificate. After each stage the bridge holds what it should, and every earlier receipt is still there.
It has six proofs."""
from testnet.l1.geth.control import creation
from tests.lib.anvil import RETURNS_TRUE
from tests.lib.bridge import SUBMIT, Books, backing, claim, force_withdrawal
from tests.lib.counted import check, expect
from tests.lib.exits import escape, rebuild_anew
from tests.lib.governance import as_timelock, council_sends, execute, schedule
from tests.lib.network import EPOCH, PATIENCE_S, PROVER, RELAYER, SEAL_S, SETTLE, UPGRADE_S
from tests.lib.proofs import finalize
from tests.lib.two_chains import Pair
from tests.lib.upgrades import Rehearsal
from tests.lib.validators import info, signatures, validator
from tests.lib.walk import arguments, network, play
from tools.lib.abi import BATCH, BATCH_FIELDS, ETHER, calldata, encode, topic, word
from tools.lib.crypto import keccak
from tools.lib.waiting import wait_for
from tools.lib.wallet import PAYEE, Key, sign_many

# The honest validators' bound on unproven units. Empty blocks take 23 minutes to reach it.
BOUND = 12_000_000
LIAR, REQUEST_GAS, FLAWED_ENTRY = 4, 1 << 24, 1001
SLASHED = 4  # ValidatorState


class Walk(Rehearsal):
    def __init__(self, net, new):
        super().__init__(net, new)
        self.stranger, self.books, self.receipts = net.accounts[7], Books(*net.chains), []
        self.books.count(backing(net.other), chain=net.other)
        self.addresses = [info(net, node)["address"] for node in self.nodes]

    def check_books(self):
        self.books.check()
        for node in range(3):
            for receipt in self.receipts:
                expect(self.receipt(receipt["transactionHash"], node), receipt, f"a receipt on n{node}")

    # ---- processes and commands

    def start(self, node):
        """The daemons plan no proof, so that one can cover all batches. The liar keeps L1's bound of six hours."""
        self.net.restart_node(node, *[f"--prover.max_lag_units={BOUND}"] * (node != LIAR))
        if node > 0:
            self.net.restart_settle(node)

    def receipt(self, tx, node=0):
        return self.net.rpc(node).receipt(tx, seconds=PATIENCE_S, ignore=OSError)

    def pay(self, node=0, count=1):
        """Returns the transactions' hashes."""
        rpc, key = self.net.rpc(node), Key(self.net.keys[5])
        key.nonce = rpc.nonce(key.address, "pending")
        signed = sign_many(rpc, [(key, PAYEE, 1, 100_000, b"")] * count, chain=self.net.chain_id)
        return [rpc("eth_sendRawTransaction", raw) for raw in signed]

    # ---- stages

    def replace_registry(self):
        net = self.net
        self.registry = self.stranger.run("gov", "new-registry", "--admission", net.governor.address)["registry"]
        operation = schedule(net, "replace-registry", self.registry)
        net.warp(UPGRADE_S)
        execute(self.stranger, operation, "SeatsNotStaked")
        for node in self.nodes:
            validator(net, node, "join", "--registry", self.registry, "--stake", "1ether")
        execute(self.stranger, operation)
        for node in self.nodes:
            validator(net, node, "exit", "--registry", net.contracts["registry"])
        wait_for("its set", lambda: net.l1.read(net.chain, "setOf(uint64)", net.status()["epochs"] - 1) == [1])
        check("not slashable" not in net.run_at(0, "l1", "verify").text(), "the validators sign from the new registry")

    def flood(self):
        """Until the surcharge has doubled the fee."""
        net = self.net
        plain = fee = net.read("chain", "requestFee(uint64)", REQUEST_GAS)
        while fee < 2 * plain:
            net.l1.send(self.stranger.address, net.chain, calldata(SUBMIT, 0, PAYEE, 0, REQUEST_GAS, b""), fee, 500_000)
            fee = net.read("chain", "requestFee(uint64)", REQUEST_GAS)
        return net.read("chain", "origin()")

    def is_full(self):
        return self.net.node_status()["backlog"]["units"] > BOUND

    def outrun_the_prover(self):
        net = self.net
        while not self.is_full():
            last = self.pay(LIAR, 40)[-1]
            wait_for("the transfers", lambda: self.is_full() or net.l2("eth_getTransactionReceipt", last))
        height = net.height() + 4  # the rule leaves out the newest three blocks
        wait_for("the bound", lambda: net.height() > height)
        waiting, = self.pay(LIAR)
        requests = self.flood()
        wait_for("the requests are committed", lambda: net.status()["consumed"] >= requests)
        expect(net.l2("eth_getTransactionReceipt", waiting), None, "the receipt of the liar's transaction")
        finalize(net)
        self.receipts.append(self.receipt(waiting))
        check(any(net.l1.reverts(net.chain, calldata("escape()"), why) for why in ("NotOverdue()", "NothingWaiting()")),
              f"over the bound, {requests} requests went on and the liar's transaction waited for a proof")

    def free_old_stake(self):
        old = self.net.contracts["registry"]
        self.net.warp(UPGRADE_S)  # as long as unbonding
        for node in self.nodes:
            validator(self.net, node, "exit", "--registry", old)
        check(self.net.l1.balance(old) == 0, "all stake has left the replaced registry")

    def lose_two(self):
        net = self.net
        wait_for("the start of a batch", lambda: 2 < net.height() % EPOCH < EPOCH // 2)
        self.receipts.append(self.receipt(self.pay()[0]))
        net.stop_nodes(3, 4)
        self.nodes = range(3)
        assert int(self.receipts[-1]["blockNumber"], 16) > net.status()["lastBlock"], "its batch is not open"
        for absent in self.addresses[3:]:
            net.warp(SEAL_S)
            validator(net, 0, "evict", absent, "--send", *signatures(net, self.nodes, "evict", absent), code=None)
            wait_for("a set without it", lambda: net.l1.read(self.registry, "validatorOf(address)", absent)[7]
                     in range(1, net.l1.read(self.registry, "setCount()")[0]))
        last = net.height()
        validator(net, 1, "endorse", "--send", *signatures(net, self.nodes, "endorse", "--yes"))
        finalize(net, last)
        check(net.l1.read(self.registry, "active()")[0] == 3, "three have evicted two, and proven the open batch")

    def restart_during_escapes(self):
        net, files = self.net, []
        rebuild_anew(self.user)
        for _ in range(2):
            force_withdrawal(self.user, "1ether")
            escape(self.user)
            wait_for("its blocks", lambda: {net.head(node) for node in range(3)} == {net.status()["lastBlock"]})
            files = files or signatures(net, self.nodes, "restart", "--yes")
        validator(net, 0, "restart", "--send", *files)
        self.enter_era(4)
        self.books.count(-2 * ETHER)
        check(claim(self.user) == [ETHER] * 2, "an escape after the signatures has not voided them; both are paid")
        self.receipts.append(self.receipt(self.pay()[0]))

    def prove_fault(self):
        """With a verifier that accepts everything, which the timelock is made to list."""
        net = self.net
        net.await_commit(net.height())
        flawed = self.stranger.create(net.l1, creation(RETURNS_TRUE))
        as_timelock(net, "verifierHub", "add(uint64,address,uint32[9],uint32[9])", FLAWED_ENTRY, flawed, *[1] * 18)
        as_timelock(net, "council", "setVersion(uint64,uint64)", 4, FLAWED_ENTRY)
        parent, true = (net.batch(net.status()["proven"] + offset) for offset in (-1, 0))
        false = dict(zip(BATCH_FIELDS, true), postState=0xbad)
        fault = calldata(f"proveFault({BATCH},{BATCH},{BATCH})", *parent, *true, *false.values())
        net.l1.send(self.stranger.address, net.chain, fault)
        return fault

    def repair(self):
        net, fault = self.net, self.prove_fault()
        resume = schedule(net, "resume")
        council_sends(self.stranger, "approve", resume)
        net.warp(UPGRADE_S)
        execute(self.stranger, resume, "FaultStands")
        net.governor.run("gov", "cancel", resume)
        sound = net.l1.address(net.contracts["verifierHub"], "programOf(uint64)", 2)
        repair = net.governor.run("gov", "repair", FLAWED_ENTRY, net.chain, "--verifier", sound)["id"]
        net.warp(UPGRADE_S)
        execute(self.stranger, repair, "NotApproved")
        council_sends(self.stranger, "approve", repair)
        execute(self.stranger, repair)
        assert net.l1.reverts(net.chain, fault, "BadProof()"), "the same proofs freeze it again"
        finalize(net)
        net.other.await_commit(net.other.height())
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
        keys = [Key(net.run_at(node, "keys", "export", "--unsafe-raw").out.read_text()) for node in range(3)]
        signed = (key.signature(0, [], digest) for key in sorted(keys, key=lambda key: key.address))
        return b"".join(encode(r, s | parity << 255) for parity, r, s in signed)

    def slash(self):
        net = self.net
        wait_for("an open epoch", lambda: 8 < net.height() - net.status()["lastBlock"] < EPOCH // 2 and
                 net.status()["epochs"] == net.batch(net.status()["committed"] - 1)[2] + 2)
        for node in (1, 2):
            net.stop("services", SETTLE + node)
        wait_for("a certified batch", lambda: net.height() > net.status()["lastBlock"] + EPOCH + 4)
        true = net.l2("tandem_getBatch", hex(net.status()["committed"]))
        record = (1, "0x" + keccak(b"\x02").hex(), 1, 2)
        false = {field: int(true[field], 16) for field in BATCH_FIELDS} | {"daOn": keccak(encode(0, record)).hex()}
        net.l1.send(self.stranger.address, net.chain, calldata(
            f"commitChunks({BATCH},uint256,bytes,(uint32,bytes32,bytes32,bytes32,bytes,bytes)[])", *false.values(), 7,
            self.certificate(false), [(*record, b"", b"\x02")]), 0, 2_000_000)
        validator(net, 0, "slash")
        states = [net.l1.read(self.registry, "validatorOf(address)", address)[2] for address in self.addresses[:3]]
        penalties = [net.l1.read(self.registry, "penalty(address)", address)[0] for address in self.addresses[:3]]
        check(states == [SLASHED] * 3 and penalties == [ETHER] * 3 and
              net.l1.balance(self.registry) == 5 * ETHER - 3 * ETHER // 500,  # the rest is burnt at their withdrawal
              "a second certificate for one batch has cost its three signers their stake")


def main():
    options = arguments(__doc__, "old", "tandem")
    with network(options, Pair) as net:
        net.begin("-n", 5, "--prover", "cpu", "--second-profile", "single", waits=True, without=[PROVER, RELAYER])
        walk = Walk(net, options.tandem)
        play(walk.separate_provers, walk.list_versions, walk.install, walk.raise_version, walk.replace_registry,
             walk.finalize_other, walk.outrun_the_prover, walk.free_old_stake, walk.lose_two,
             walk.restart_during_escapes, walk.repair, walk.slash, after_each=walk.check_books)


if __name__ == "__main__":
    main()
