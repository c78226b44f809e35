#!/usr/bin/env python3
"""Two chains of release 0.5 are upgraded. The first succeeds its registry and rewards, and the second keeps both.
A Safe opens a pool with three delegators, commits are refunded, and a founder signs twice. Then all claim and leave,
and every wei is accounted for. No proof is made."""
import collections
import itertools
import json
import os

from testnet.l1.geth.geth import GETH
from tests.lib.bridge import await_request, backing, submit
from tests.lib.counted import check, expect, passed
from tests.lib.governance import execute, govern, schedule, upgrade_contracts
from tests.lib.network import FINALITY_S, RELAYER, UPGRADE_S
from tests.lib.portal import Portal
from tests.lib.safe import Safe
from tests.lib.two_chains import Pair
from tests.lib.upgrades import Rehearsal
from tests.lib.validators import REFILL_S, info, validator
from tests.lib.walk import arguments, network, play
from tools.lib.abi import BATCH, ETHER, ZERO, address_of, topic, words
from tools.lib.process import Process
from tools.lib.wallet import PAYEE

FOUNDERS, LIAR, OPERATOR = range(4), 2, 4  # nodes
STAKE, OWN = 9 * ETHER, 2 * ETHER  # of a founder, and of the pool's operator
DEPOSITS, REDEEMED = (3 * ETHER, 5 * ETHER // 2, ETHER // 2), 2 * ETHER
COMMISSION, FUND = 10, ETHER  # percent; of the refunds
UNBOND_S = 60
DISTRIBUTED = "Distributed(uint64,uint64,address,uint256,uint256,uint256)"
COVERED = "CommitsCovered(uint64,uint64,uint256)"


class Walk(Rehearsal):
    def __init__(self, net, new):
        super().__init__(net, new)
        self.l1, self.old, self.payer, self.delegators = net.l1, dict(net.contracts), net.accounts[0], net.accounts[4:7]
        self.stranger, self.burned = net.accounts[7], collections.Counter()
        self.keys = [info(net, node)["address"].lower() for node in self.nodes]
        self.payees = ["0x" + f"{0xd0 + number:x}" * 20 for number in range(len(DEPOSITS))]  # who pay no gas

    def logged(self, contract, signature, *topics):
        """For each event, its indexed and its other words."""
        return [[int(one, 16) for one in log["topics"][1:]] + words(log["data"])
                for log in self.l1.logs(contract, topic(signature), *topics)]

    def total(self, contract, signature) -> int:
        """Of the events' last words."""
        return sum(event[-1] for event in self.logged(contract, signature))

    def prove(self, chain):
        """All that is committed, until its fees are shared out."""
        if chain.status()["proven"] < chain.status()["committed"]:
            chain.mock_prove()
        self.net.warp(FINALITY_S)
        rewards, proofs = self.l1.address(chain.chain, "rewards()"), self.l1.read(chain.chain, "proofs()")[1]
        chain.await_l1("its fees are shared out", lambda: self.l1.read(rewards, "nextProof(uint64)", chain.chain_id)
                       == [proofs])

    def earn(self, chain):
        """The fees of a request, which exceed what commits cost, and of a transfer, until they are shared out."""
        self.request_fees[chain] -= self.l1.balance(chain.chain)
        request = submit(chain.accounts[0], 0, PAYEE)
        self.request_fees[chain] += self.l1.balance(chain.chain)
        await_request(chain, request)
        receipt = self.payer.send(chain.l2, PAYEE, "--value", 1)
        block = chain.l2.block(receipt["blockNumber"])
        self.burned[chain] += int(receipt["gasUsed"], 16) * int(block["baseFeePerGas"], 16)
        chain.await_commit(int(block["number"], 16))
        self.prove(chain)

    def weights(self):
        """Of the set that signs, by node."""
        stakes = {one["address"].lower(): one["stake"] for one in self.net.node_status()["validators"]}
        return [stakes.get(key, 0) for key in self.keys]

    def await_weights(self, *weights):
        """Until L1 has settled a batch of that set, which retires all earlier ones."""
        self.net.await_l1(f"the weights {weights}", lambda: self.weights() == list(weights))
        self.earn(self.net)

    def as_safe(self, *command):
        """In the operator's home. The Safe makes the calls that it writes."""
        file = self.net.folder / "calls.json"
        self.net.run_at(OPERATOR, *command, "--unsigned", file, "--from", self.safe.address)
        for call in json.loads(file.read_text())["transactions"] if file.exists() else []:
            self.safe.execute(self.safe.owners[:2], call["to"], call["data"], int(call["value"]))

    def position(self, account):
        """What waits, is staked, is being redeemed, and can be claimed."""
        return self.l1.read(self.pool, "positionOf(address)", account)

    # ---- stages

    def release_0_5_earns(self):
        self.pay_backing()
        for chain in self.net.chains:
            chain.await_l1("the payer's ether", lambda: chain.l2.balance(self.payer.address))
            chain.await_l1("the raise", lambda: chain.protocol() == 4)
        self.request_fees = {chain: self.l1.balance(chain.chain) for chain in self.net.chains}
        self.backings = list(map(backing, self.net.chains))
        with self.net.mocked():
            self.earn(self.net)
        check(self.l1.balance(self.old["rewards"]) > 0, "release 0.5's Rewards owes the first fees")

    def upgrade(self):
        net = self.net
        self.update()
        upgrade_contracts(net)
        self.rewards = net.contracts["rewards"]
        self.refunds = self.l1.address(self.rewards, "refunds()")
        expect((self.rewards == self.old["rewards"], self.l1.address(net.other.chain, "rewards()")),
               (False, self.old["rewards"]), "whether the first chain has the old rewards, and the second one's")
        net.other.await_commit(net.other.height())
        passed("one operation has switched the first chain's rewards, and release 0.5 commits on the second")

    def succeed_the_registry(self):
        net = self.net
        self.registry = self.stranger.run("gov", "new-registry")["registry"].lower()
        operation = schedule(net, "replace-registry", self.registry)
        for node in FOUNDERS:
            validator(net, node, "join", "--registry", self.registry, "--stake", STAKE)
        net.warp(UPGRADE_S)
        execute(self.stranger, operation)
        for node in FOUNDERS:
            validator(net, node, "exit", "--registry", self.old["registry"])
            validator(net, node, "name-committer")
        self.stranger.run("rewards", "fund", FUND)
        first = self.l1.read(self.registry, "previousSets()")
        net.await_l1("its set", lambda: self.l1.read(net.chain, "setOf(uint64)", net.status()["epochs"] - 1) >= first)
        said = [net.run("l1", "verify", "--home", chain.home()).text() for chain in net.chains]
        expect([text.count("an earlier release's") for text in said], [0, 2], "the old registries and rewards")
        net.mock_verifier()
        passed("the founders sign from the new registry, and both chains verify")

    def open_a_pool(self):
        net = self.net
        self.safe = Safe(self.l1, sorted(account.address.lower() for account in net.accounts[1:4]), 2)
        self.payer.send(self.l1, self.safe.address, "--value", OWN)
        self.as_safe("pool", "create", "--stake", OWN, "--commission", f"{COMMISSION}%")
        self.pool = self.l1.address(self.registry, "ownerOf(address)", self.keys[OPERATOR])
        expect(self.l1.address(self.pool, "operator()"), self.safe.address, "the pool's operator")
        self.as_safe("validator", "name-committer")
        net.warp(REFILL_S)
        for user, amount in zip(self.delegators[:2], DEPOSITS):
            user.run("pool", "deposit", self.pool, amount)
        with Portal(self.delegators[2], "delegate") as portal:
            portal.install_wallet()
            portal.delegate(self.pool, str(DEPOSITS[2] / ETHER))
        expect([self.position(user.address)[1] for user in self.delegators], list(DEPOSITS), "what is staked")
        self.await_weights(9, 9, 9, 9, 8)
        passed("a Safe's pool signs with the stake of three delegators, one of them from the portal")

    def redeem(self):
        net, user, payee = self.net, self.delegators[0], self.payees[0]
        user.run("pool", "redeem", self.pool, REDEEMED)
        self.await_weights(9, 9, 9, 9, 6)
        net.warp(UNBOND_S)
        self.earn(net)
        user.run("pool", "claim", self.pool, "--all", "--to", payee)
        expect(self.position(user.address)[:3], [0, DEPOSITS[0] - REDEEMED, 0], "its position")
        check(self.l1.balance(payee) >= REDEEMED, "a delegator has redeemed a part while the chain runs")

    def sign_twice(self):
        net = self.net
        net.stop("processes", LIAR)
        liar = net.enter_context(Process(f"{net.tandem}-byz", "equivocate", "--home", net.home(LIAR)))
        net.await_l1("evidence", lambda: any(one["evidence"] for one in net.node_status()["validators"]))
        liar.stop()
        net.stop_nodes(LIAR)
        validator(net, 0, "slash")
        share = -(-9 * ETHER // 42)  # of its only set that has not unbonded, in 10^-18
        self.penalty = STAKE * 3 * share // ETHER
        expect(self.l1.read(self.registry, "penalty(address)", self.keys[LIAR]), [self.penalty], "its penalty")
        self.await_weights(9, 9, 0, 9, 6)
        passed(f"a founder with 9 of 42 has signed twice, and will lose {self.penalty / STAKE:.1%}")

    def the_other_goes_on(self):
        other = self.net.other
        other.tandem = self.net.tandem
        other.restart_node(0)
        other.restart_settle(0)
        other.await_l1("it is back", lambda: other.head() > 0)
        self.earn(other)
        check(self.l1.read(self.old["rewards"], "burned(uint64)", other.chain_id) != [0],
              "the second chain earns in release 0.5's registry and rewards, with this release's programs")

    def leave(self):
        """A closed era retires the last set."""
        net = self.net
        govern(net, ["close-era"])
        self.prove(net)
        net.stop_nodes(*self.nodes[1:])
        for node in FOUNDERS:
            validator(net, node, "exit", "--registry", self.old["registry"])
        self.as_safe("pool", "end", self.pool)
        for node in set(FOUNDERS) - {LIAR}:
            validator(net, node, "exit")
        net.warp(UNBOND_S)
        self.burnt = -self.l1.balance(ZERO)
        for node in FOUNDERS:
            validator(net, node, "exit")
        for node in self.nodes:
            net.run_at(node, "rewards", "claim")
        self.burnt += self.l1.balance(ZERO)
        net.other.run_at(0, "rewards", "claim")
        net.accounts[8].run("rewards", "claim")
        self.stranger.run("pool", "claim", self.pool, "--all")
        net.warp(UNBOND_S)  # the pool releases its last pay
        for user, payee in zip(self.delegators, self.payees):
            user.run("pool", "claim", self.pool, "--all", "--to", payee)
        self.as_safe("pool", "claim", self.pool, "--all")
        passed("all have claimed and left")

    def check_stakes(self):
        registries, reward = (self.old["registry"], self.registry), STAKE // 500
        paid = [collections.Counter() for _ in registries]
        for registry, by_key in zip(registries, paid):
            for key, amount in self.logged(registry, "Withdrawn(address,uint256)"):
                by_key[self.keys.index(address_of(key))] += amount
        # The culprit's first stake was still bonded in release 0.5's registry, which takes all of it.
        expect(self.logged(self.old["registry"], "Slashed(address,uint256,address)")[0][:2],
               [int(self.keys[LIAR], 16), STAKE], "what the old registry has taken")
        stakes = dict.fromkeys(set(FOUNDERS) - {LIAR}, STAKE)
        expect(paid, [stakes, stakes | {LIAR: STAKE - self.penalty, OPERATOR: OWN + sum(DEPOSITS)}], "the payouts")
        expect(self.burnt, self.penalty - reward, "what is burnt beside the reporter's part")
        check(not any(map(self.l1.balance, registries)), "both registries are empty, and have paid each stake as due")

    def check_fees(self):
        """What rounding leaves of a set's pay stays in its contract."""
        for chain, backed in zip(self.net.chains, self.backings):
            expect(backed - backing(chain), self.burned[chain], "the fees that have left the bridge")
            shared = sum(event[3] + event[5] for rewards in (self.old["rewards"], self.rewards)
                         for event in self.logged(rewards, DISTRIBUTED, f"0x{chain.chain_id:064x}"))
            covered = self.total(self.rewards, COVERED) if chain is self.net else 0
            expect(shared + covered, backed - backing(chain) + self.request_fees[chain], "the fees that are shared out")
        expect(self.l1.balance(self.net.bridge), sum(map(backing, self.net.chains)), "what the bridge holds")
        for rewards in self.old["rewards"], self.rewards:
            pots, due = collections.Counter(), collections.Counter()
            for chain_id, _, prover, proving, number, validating in self.logged(rewards, DISTRIBUTED):
                due[prover] += proving
                pots[chain_id, number] += validating
            for (chain_id, number), pot in pots.items():
                for owner, weight, total in self.members(chain_id, number):
                    due[owner] += pot * weight // total
            claimed = collections.Counter()
            for account, _, amount in self.logged(rewards, "Claimed(address,address,uint256)"):
                claimed[account] += amount
            expect(claimed, due, "the claims")
            left = sum(event[3] + event[5] for event in self.logged(rewards, DISTRIBUTED)) - due.total()
            expect(self.l1.balance(rewards), left, "what stays")
            passed(f"a Rewards has paid {due.total():,} wei by proofs and weights, and keeps {left} of rounding")

    def members(self, chain_id, number):
        """Owner, weight and total weight of each in a set."""
        chain, = (one for one in self.net.chains if one.chain_id == chain_id)
        registry = self.l1.address(chain.chain, "registry()")
        code, total = self.l1.read(registry, "sets(uint256)", number)
        for entry in itertools.batched(bytes.fromhex(self.l1("eth_getCode", address_of(code), "latest")[6:]), 61):
            owner, = self.l1.read(registry, "ownerOf(address)", "0x" + bytes(entry[:20]).hex())
            yield owner, int.from_bytes(bytes(entry[-8:])), total

    def check_refunds(self):
        """Against the receipts of the commits that went through the forwarder."""
        spent, refunded = collections.Counter(), collections.Counter()
        for log in self.net.events(f"Committed(uint64,bytes32,{BATCH})").values():
            receipt = self.l1.receipt(log["transactionHash"])
            if receipt["to"] == self.refunds:
                gas, blob_gas, blob_fee = (int(receipt.get(name) or "0", 16)
                                           for name in ("gasUsed", "blobGasUsed", "blobGasPrice"))
                base_fee = int(self.l1.block(receipt["blockNumber"])["baseFeePerGas"], 16)
                spent[int(receipt["from"], 16)] += gas * base_fee + blob_gas * blob_fee
        for _, account, amount in self.logged(self.refunds, "Refunded(uint64,address,uint256)"):
            refunded[account] += amount
        assert len(spent) > 1 and all(0.9 * spent[one] <= refunded[one] <= spent[one] for one in spent | refunded), (
            spent, refunded)
        left = FUND + self.total(self.rewards, COVERED) - refunded.total()
        expect([self.l1.balance(self.refunds), *self.l1.read(self.refunds, "fundOf(uint64)", self.net.chain_id)],
               [left, left], "the forwarder's balance, and its fund")
        passed(f"{len(spent)} accounts got back {refunded.total() / spent.total():.1%} of their commits' base fees")

    def check_pool(self):
        payments = self.logged(self.pool, "Paid(uint256,uint256)")
        expect([cut for _, cut in payments], [pay * COMMISSION // 100 for pay, _ in payments], "the commissions")
        pay, commission = map(sum, zip(*payments))
        gains = [self.l1.balance(who) - put for who, put in zip((self.safe.address, *self.payees), (OWN, *DEPOSITS))]
        left = self.l1.balance(self.pool)
        expect(sum(gains) + left, pay, "the gains of operator and delegators, and what stays")
        assert min(gains) > 0 and left <= len(gains) * len(payments) * 4, (gains, left)
        # Only these three have had the same stake whenever there was pay.
        parts = [(gain, stake) for gain, stake in zip((gains[0] - commission, *gains[2:]), (OWN, *DEPOSITS[1:]))]
        rates = [gain / stake for gain, stake in parts]
        assert max(rates) / min(rates) < 1.001, parts
        passed(f"the pool has returned all stake, and shared {pay:,} wei by stake but for {left} of rounding")


def main():
    options = arguments(__doc__, "old", "tandem", starts_geth=True)
    if options.l1 == "geth":  # of which release 0.5 has none in its own tree
        os.environ["GETH"] = str(GETH)
    with network(options, Pair, proves=False) as net:
        net.begin("--prover", "off", "--second-profile", "single", "--filler", "off", "--block-interval", 250,
                  "--stake", STAKE // ETHER, "--spare", 1, waits=True, without=[RELAYER])
        walk = Walk(net, options.tandem)
        play(walk.release_0_5_earns, walk.upgrade, walk.succeed_the_registry, walk.open_a_pool, walk.redeem,
             walk.sign_twice, walk.the_other_goes_on, walk.leave, walk.check_stakes, walk.check_fees,
             walk.check_refunds, walk.check_pool)


if __name__ == "__main__":
    main()
