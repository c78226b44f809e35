#!/usr/bin/env python3
"""Money gets out, whatever happens: one line for each stage, on a local network with real proofs.

Three proofs serve all stages: one of the first four stages' blocks, one of the escape, and one of the new era. No
prover runs in between. L1's clock is moved instead of waiting for delays. After each stage the bridge must hold exactly
what this script has counted going in and out.
With --no-proof each proof is still planned, which runs the guest."""
from tests.lib.anvil import bytecode
from tools.lib.abi import ETHER, ZERO, address_of, calldata
from tests.lib.bridge import (Books, collect, collect_reward, compile_helpers, deposit_both, failing_deposit, new_user,
                              open_pool, withdraw)
from tests.lib.anvil import cast
from tests.lib.counted import check, expect, passed
from tests.lib.exits import delete_nodes, leave, rebuild_anew
from tests.lib.governance import ADMIN, council_sends, execute, implementation, schedule
from tests.lib.network import NODES, UPGRADE_S
from tests.lib.proofs import NO_PROVER, finalize
from tests.lib.validators import NEWCOMERS, found_era, info, run_newcomers, validator
from tests.lib.walk import arguments, network, play
from tools.lib.waiting import wait_for
from tools.lib.wallet import FRIEND

LONG_FREEZE_S = 300  # on a development chain
CENSORED_BLOCKS = 10


class Walk:
    def __init__(self, net):
        self.net, self.books, self.alice = net, Books(net), new_user(net, "alice")
        self.maker, self.owner, self.censored, self.staker = net.accounts[1:5]

    def collect(self, user, tx, units, token=ZERO, **options):
        collect(user, tx, units, token=token, **options)
        self.books.count(-units, token)

    def rollup(self):
        return self.net.run_at(1, "status", "--json").result()["rollup"]

    def get_censored(self):
        net = self.net
        for node in range(NODES):
            net.fault(net.home(node), "censor", self.censored.address)
        signed = cast("mktx", "--private-key", self.censored.key, "--rpc-url", net.l2, FRIEND, "--value", ETHER)
        for node in range(NODES):
            self.forced = net.rpc(node)("eth_sendRawTransaction", signed)
        height = net.height() + CENSORED_BLOCKS
        wait_for("more blocks", lambda: net.height() >= height)
        expect(net.l2("eth_getTransactionReceipt", self.forced), None, "the censored transaction's receipt")
        self.forcing = self.censored.start("force", signed)

    def in_and_out(self):
        net, alice = self.net, self.alice
        self.depositor, self.failed = failing_deposit(self.owner, 2 * ETHER)
        self.books.count(2 * ETHER)
        deposit_both(self.books, alice, 10, self.maker, 1000)
        expect(self.forcing.result()["status"], "executed", "the forced transfer")
        alice.send(net.l2, open_pool(self.maker, 1000 * ETHER), "swap()", "--value", ETHER)
        expect(net.l2.balance(alice.address, token=net.l2_token), 100 * ETHER, "what the swap bought")
        tokens, ether, self.unclaimed = (withdraw(alice, *words, "--to", FRIEND)
                                         for words in (["60", "--token", net.token], ["2ether"], ["1ether"]))
        finalize(net, net.height(), plans=True)
        self.collect(alice, tokens, 60 * ETHER, net.token)
        self.collect(alice, ether, 2 * ETHER)
        passed("deposited 10 ETH and 1,000 TEST, swapped 1 ETH, withdrew and claimed 2 ETH and 60 TEST")

    def refund(self):
        self.collect(self.owner, self.failed["transactionHash"], 2 * ETHER, to=self.depositor, command="refund")
        passed("a contract's deposit of 2 ETH failed on L2 and was refunded")

    def outlast_censors(self):
        net, receipt = self.net, self.net.l2.receipt(self.forced)
        expect((receipt["status"], net.l2.balance(FRIEND)), ("0x1", ETHER), "the forced transfer")
        batch = net.l2("tandem_getBatch", {"blockNumber": receipt["blockNumber"]})
        check(int(batch["number"], 16) < net.status()["finalized"],
              "all validators censored an account, whose transfer through L1 is final")

    def evict(self):
        net, absent = self.net, info(self.net, 3)["address"]
        net.stop_nodes(3)
        for node in range(3):
            validator(net, node, "evict", absent)
        net.await_l1("an epoch without it",
                     lambda: absent.lower() not in [member["address"] for member in net.l2("tandem_validators")])
        check(net.read("registry", "active()") == 3, "an offline validator was evicted, and the other three go on")

    def freeze(self):
        council_sends(self.owner, "freeze-long")
        waiting = self.alice.run("bridge", "claim", self.unclaimed, "--no-wait")["claims"][0]
        assert "the council's freeze" in waiting.get("waitingFor", ""), waiting
        self.net.await_l1("status shows the freeze", lambda: self.rollup()["council_freeze_until"], every=1)
        self.net.warp(LONG_FREEZE_S)
        self.collect(self.alice, self.unclaimed, ETHER)
        passed("nine council members froze a claim of 1 ETH, which was paid when the freeze had expired")

    def upgrade(self):
        net = self.net
        hub, *rest = (net.read("bridge", name) for name in ("messageHub()", "governor()", "l2Code()"))
        code = self.owner.create(net.l1, bytecode("Bridge"), hub, net.contracts["council"], *rest)
        operation = schedule(net, "call", address_of(net.l1.storage(net.bridge, ADMIN)),
                             calldata("upgradeAndCall(address,address,bytes)", net.bridge, code, b""))
        net.governor.run("gov", "execute", operation, code=1)
        net.await_l1("status shows it", lambda: operation in [one["id"] for one in self.rollup()["upgrades"]], every=1)
        assert implementation(net, net.bridge) != code, "it did not wait"
        net.warp(UPGRADE_S)
        execute(net.governor, operation)
        check(implementation(net, net.bridge) == code,
              "new code for the bridge was refused early, and passed the timelock after its delay")

    def lose_validators(self):
        delete_nodes(self.net)
        rebuild_anew(self.alice)
        check(leave(self.alice, 5 * ETHER, 40 * ETHER) == [5 * ETHER],
              "all validators' homes were deleted; a user rebuilt from L1, escaped, and claimed 5 ETH and 40 TEST")
        self.books.count(-5 * ETHER)
        self.books.count(-40 * ETHER, self.net.token)

    def new_era(self):
        net = self.net
        found_era(self.staker, self.alice.home / "genesis.json", (1, 1, 2, 3, 4))
        run_newcomers(net)
        tx = withdraw(self.maker, "3ether", "--to", FRIEND)
        finalize(net, net.height(), node=NEWCOMERS[0], plans=True)
        self.collect(self.maker, tx, 3 * ETHER)
        check(net.read("chain", "era()") == 1,
              "two new validators started era 1, whose first batch was proven and paid a withdrawal of 3 ETH")

    def reward(self):
        collect_reward(self.alice)


def main():
    with network(arguments(__doc__, "tandem", "folder")) as net:
        compile_helpers()
        net.begin("--prover", "cpu", "--block-interval", 1000 if net.proves else 250, settle=[NO_PROVER])
        net.run_at(1, "l1", "verify")
        walk = Walk(net)
        play(walk.get_censored, walk.in_and_out, walk.refund, walk.outlast_censors, walk.evict, walk.freeze,
             walk.upgrade, walk.lose_validators, walk.new_era, walk.reward, after_each=walk.books.check)


if __name__ == "__main__":
    main()
