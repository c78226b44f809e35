#!/usr/bin/env python3
"""The features of release 0.3 on one network of four validators, with @tandem/viem from its tarball.

No proof is made. The guest runs all blocks, and L1's own verifier takes a wrap that is forged with the development
set-up's public secret."""
from tests.lib import programs, wraps
from tests.lib.anvil import cast
from tests.lib.balances import check_balances
from tests.lib.bridge import Books, collect, new_user
from tests.lib.committee import attesters, volition
from tests.lib.counted import check, expect, passed
from tests.lib.endpoint import Endpoint
from tests.lib.governance import govern
from tests.lib.network import ALL_SETTLE, EPOCH, FINALITY_S, NODES, PROVER
from tests.lib.package import Project
from tests.lib.paths import scratch
from tests.lib.portal import Portal, build_portal
from tests.lib.proofs import CALLDATA, NO_PROVER, planner
from tests.lib.settlement import PROVEN
from tests.lib.validators import signatures, start_era, validator
from tests.lib.walk import arguments, network, play
from tests.lib.wallet_table import TO, Send, differences
from tools.lib.abi import ETHER, ZERO, address_of, calldata
from tools.lib.rpc import Client
from tools.lib.waiting import wait_for
from tools.lib.wallet import FRIEND, PAYEE, Key, pay

CAPACITY, INTERVAL_MS = 80_000_000, 250
ARB_SYS, ENVELOPES = address_of(0x64), address_of(0x8005)
HALTED_S = 400  # more than a halt takes, and less than a request's deadline


class Walk:
    def __init__(self, net, wrap_vectors):
        self.net, self.wrap_vectors, self.project = net, wrap_vectors, Project(net.enter_context(scratch()))
        build_portal(net.tandem)  # which installs what packing needs
        self.project.install()
        self.counter = programs.build(net.tandem, net.folder / "counter", {})

    def begin(self):
        net = self.net
        net.begin("--data", "volition", "--proofs", "pairing", "--prover", "cpu", "--block-interval", INTERVAL_MS,
                  settle=[NO_PROVER, CALLDATA], without=[PROVER, *ALL_SETTLE])
        self.books, self.user = Books(net), net.accounts[2]
        govern(net, ["set-capacity", CAPACITY])
        net.await_l1("off-chain storage opens", lambda: volition(net).get("open"))
        net.await_l1("the target", lambda: net.protocol("nativeTarget") == CAPACITY * INTERVAL_MS // 2000)
        wait_for("a key list", lambda: not net.l2.refusal("tandem_getEnvelopeKeys"))
        check(net.protocol() == 4 and "takes pairing proofs" in net.run_at(0, "l1", "verify").text(),
              "the chain has raised to version 4, and its target follows the capacity that the timelock set")

    def through_a_remote_node(self, amount: str, quirk=None):
        node = self.net.enter_context(Endpoint(self.net.l2.url, quirk))
        remote = node.url.replace("127.0.0.1", "node.localhost")  # a command does not know it as loopback
        return self.net.start("volition", "in", amount, *self.user.flags(), "--contract", self.net.chain, "--rpc",
                              remote)

    def pretended_twin(self) -> None:
        l2, twin = self.net.l2, self.net.l2("tandem_getTwin", ZERO)["address"]

        def pretends(method, params):
            if method == "eth_estimateGas":
                return {"result": hex(300_000)}
            if method == "eth_call" and twin in str(params).lower():
                return {"result": "0x" + "00" * 32}
        self.through_a_remote_node("1gwei", pretends).result(1)
        check(l2.balance(twin) == 0, "no ether went to a twin that a remote node only pretended")

    def package(self):
        net = self.net
        self.script = net.enter_context(self.project.start("features.mjs", net.folder / "logs", RPC=net.l2, L1=net.l1,
                                                           KEY=new_user(net, "package").key, FRIEND=FRIEND))
        net.await_text(self.script, "waiting for the proof")
        self.books.count(10 * ETHER)
        passed("the package deposited, paid in an envelope, moved ether off chain and back, and withdrew")

    def program(self):
        net, user = self.net, self.user
        self.counter = user.create(net.l2, self.counter)
        self.call = user.send(net.l2, self.counter, "increment()")["transactionHash"]
        user.run("force", "--to", self.counter, "--data", calldata("increment()"))
        check(net.l2.read(self.counter, "number()") == [2], "a program in C counted a call and a forced call")

    def twin(self):
        net, twin = self.net, self.net.l2("tandem_getTwin", ZERO)["address"]
        self.user.run("volition", "in", "2ether")
        self.through_a_remote_node("1ether").result()
        self.user.send(net.l2, twin, "transfer(address,uint256)", PAYEE, ETHER)
        check([net.l2.balance(who, token=twin) for who in (self.user.address, PAYEE)] == [2 * ETHER, ETHER],
              "`tandem volition` moved ether to its twin, which paid off chain")

    def envelopes(self):
        net, payer = self.net, self.net.accounts[3]
        signed = cast("mktx", "--private-key", self.user.key, "--rpc-url", net.l2, self.counter, "increment()")
        sealed = net.run("encrypt", signed, "--sender", payer.file, "--rpc", net.l2).out.read_text().strip()
        assert self.counter[2:] not in sealed, sealed
        net.l2("eth_sendRawTransaction", sealed)
        for tx in (cast("keccak", signed), pay(Client(f"{net.l2}/encrypted"), PAYEE, 5)):
            net.l2.receipt(tx)
        check((net.l2.read(self.counter, "number()"), net.l2.balance(PAYEE)) == ([3], 5),
              "envelopes of `tandem encrypt` and of /encrypted were opened, one with a call of the program")

    def explorer(self):
        l2, script = self.net.l2, "{fault() {}, result(ctx) { return toHex(ctx.to); }}"
        flat, named = (l2("debug_traceTransaction", self.call, {"tracer": one}) for one in ("flatCallTracer", script))
        expect([l2("trace_transaction", self.call)[0]["action"]["to"], flat[0]["action"]["to"], named],
               [self.counter] * 3, "the callee in three traces")
        wait_for("the index", lambda: len(l2("ots_searchTransactionsBefore", self.counter, 0, 25)["txs"]) == 4)
        check(l2("ots_getContractCreator", self.counter)["creator"] == self.user.address,
              "tracers name the program, and the address index has its creator and its four transactions")

    def wallets(self):
        net, twin = self.net, self.net.l2("tandem_getTwin", ZERO)["address"]
        script = net.enter_context(self.project.start("providers.mjs", net.folder / "logs", RPC=net.l2, L1=net.l1,
                                                      KEY=net.accounts[5].key, TOKEN=net.token))
        count, transfer = (Send(to, 0, data, 500_000) for to, data in (
            (self.counter, calldata("increment()")), (twin, calldata("transfer(address,uint256)", TO, 9))))
        cells, wrong = differences(net.l2, Key(net.keys[4]), self.project, {
            "a program": (count, count, count._replace(data="0x00")),
            "a twin": (Send(twin, 9, gas=500_000), transfer, transfer)})
        expect(wrong, {}, "cells that differ from the table")
        net.await_end(script)
        self.books.count(2, net.token)
        passed(f"{cells} cells of the table of wallet behaviour; the package behind a provider that lags")

    def exits(self):
        net, user = self.net, self.user
        assert "lost" in net.l2.refusal("eth_estimateGas", {"from": user.address, "to": ENVELOPES, "value": "0x1"})
        sent = user.send(net.l2, "--value", 2 * ETHER, ARB_SYS, "withdrawEth(address)", PAYEE)
        with Portal(user, "withdrawal") as portal:
            portal.install_wallet()
            portal.fill("recipient", PAYEE)
            portal.press("send", "on its way", "2")
        self.withdrawals = sent["transactionHash"], *portal.sent
        passed("ether that would be lost was refused; Arbitrum's entry point and the portal withdrew")

    def wrap(self):
        net, batches = self.net, self.net.await_commit(self.net.height())
        assert attesters(net) >= 3, "the off-chain data went to L1"
        with planner(net, 0):
            while (proven := net.status()["proven"]) < batches:
                wraps.finish_job(self.wrap_vectors, net.home())
                net.await_l1("the wrap is on L1", lambda: net.status()["proven"] > proven)
        receipt = net.l1.receipt(net.events(PROVEN).popitem()[1]["transactionHash"])
        net.warp(FINALITY_S)
        net.await_end(self.script)
        for tx in self.withdrawals:
            collect(self.user, tx, 2 * ETHER, PAYEE)
        self.books.count(-5 * ETHER)
        last = int(net.l2("tandem_getBatch", hex(batches - 1))["lastBlock"], 16)
        net.await_l1("the tags of a node without `tandem settle`", lambda: last <= min(
            int(net.rpc(1).block(tag)["number"], 16) for tag in ("safe", "finalized")))
        check(receipt["to"] != net.chain and net.l1.balance(FRIEND) == ETHER,
              f"a wrap of {int(receipt['gasUsed'], 16):,} gas finalized {batches} batches; three withdrawals are paid")

    def audit(self):
        """No transaction comes after this."""
        check_balances(self.net.l2, self.net.home() / "genesis.json")
        passed("blocks, receipts and traces explain every balance")

    def restart(self):
        """Two validators stop inside a batch. They come back once the others have left the era."""
        net = self.net
        wait_for("the start of a batch", lambda: 2 < net.height() % EPOCH < EPOCH // 4, every=0.1)
        net.stop_nodes(2, 3)
        net.await_commit(net.height() // EPOCH * EPOCH)
        net.warp(HALTED_S)
        signatures(net, range(2), "endorse", "--yes")
        for node in (2, 3):
            net.restart_node(node)
        wait_for("equal heights", lambda: len({net.height(node) for node in range(NODES)}) == 1)
        last, kept = net.height(), net.l2.block()["hash"]
        validator(net, 0, "endorse", "--send", *signatures(net, range(3), "endorse", "--yes"))
        net.await_commit(last)
        start_era(net, range(3), says="  0 blocks that this node holds")
        net.await_l1("the new era", lambda: net.head() > last + 3)
        check(net.l2.block(last)["hash"] == kept and net.read("chain", "era()") == 1,
              "the chain halted; three validators endorsed its last blocks, and started an era that keeps them")

    def budget(self):
        net = self.net
        net.restart_settle(0, NO_PROVER, CALLDATA, "--l1.daily_budget_gwei=1")
        net.await_l1("the budget is spent", lambda: net.settling().get("budgetUntil"))
        check("spent until" in net.run_at(0, "l1", "status").text(), "`tandem settle` rests when its budget is spent")


def main():
    options = arguments(__doc__, "tandem", "wrap_vectors")
    with network(options, proves=False) as net:
        walk = Walk(net, options.wrap_vectors)
        play(walk.begin, walk.pretended_twin, walk.package, walk.program, walk.twin, walk.envelopes,
             walk.explorer, walk.wallets, walk.exits, walk.wrap, walk.audit, walk.restart, walk.budget,
             after_each=lambda: walk.books.check())


if __name__ == "__main__":
    main()
