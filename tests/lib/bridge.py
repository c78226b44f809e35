"""Money goes in and out with `tandem bridge`. A `user` is an Account, and an amount is written as for the command."""
import collections
import functools

from tests.lib.anvil import compile_contract
from tests.lib.commands import Account
from tests.lib.counted import check, expect
from tools.lib.abi import ETHER, ZERO, calldata, topic
from tools.lib.wallet import FRIEND

SUBMIT = "submit(uint8,address,uint256,uint64,bytes)"


@functools.cache
def compile_helpers() -> dict[str, str]:
    """Call it before the network is up, if all its blocks have to be proven."""
    return {name: compile_contract(f"tests/settlement/bridge/{source}.sol", name)
            for source, name in (("Mocks", "Caller"), ("Market", "Market"))}


def new_user(net, name) -> Account:
    """With 20 ether on L1, and nothing on L2."""
    user = Account(net, name, topic(name))
    net.accounts[1].send(net.l1, user.address, "--value", 20 * ETHER)
    return user


def deposit(user, amount, *options):
    """Until L2 has executed it. Returns the command's result."""
    done = user.run("bridge", "deposit", amount, *options)
    expect(done["status"], "executed", "the deposit")
    return done


def deposit_both(books, saver, ether, holder, tokens):
    """At once, and counted: whole numbers of ether from one user and of the test token from another."""
    commands = [saver.start("bridge", "deposit", f"{ether}ether"),
                holder.start("bridge", "deposit", tokens, "--token", holder.net.token)]
    expect([command.result()["status"] for command in commands], ["executed"] * 2, "the deposits")
    books.count(ether * ETHER)
    books.count(tokens * ETHER, holder.net.token)


def submit(user, kind, to=ZERO, wei=0, gas=200_000, data=b"") -> int:
    """Any request to the inbox, which returns what the fee leaves of an ether. Returns its index."""
    call = calldata(SUBMIT, kind, to, wei, gas, data)
    sent = user.send(user.net.l1, "--gas-limit", 500_000, "--value", wei + ETHER, user.net.chain, call)
    return int(sent["logs"][0]["topics"][1], 16)


def await_request(net, index):
    """What tandem_getRequest says once a block has consumed it."""
    net.await_l1(f"L2 takes request {index}", lambda: "blockNumber" in (net.l2("tandem_getRequest", hex(index)) or {}))
    return net.l2("tandem_getRequest", hex(index))


def failing_deposit(user, wei):
    """A new contract's, which calls an address without code. Returns the contract and the receipt on L1."""
    net = user.net
    depositor = user.create(net.l1, compile_helpers()["Caller"])
    call = calldata(SUBMIT, 0, FRIEND, wei, 50000, b"\x01")
    # Another request in its block changes its gas and its fee. The contract gets back what the fee leaves.
    return depositor, user.send(net.l1, "--gas-limit", 500_000, "--value", wei + ETHER, depositor, "run(address,bytes)",
                                net.chain, call)


def open_pool(user, units) -> str:
    """On L2, with 9 ether and so much of the test token: `swap()` buys a tenth of that for one ether."""
    net = user.net
    pool = user.create(net.l2, compile_helpers()["Market"], net.l2_token, value=9 * ETHER)
    user.send(net.l2, net.l2_token, "transfer(address,uint256)", pool, units)
    return pool


def withdraw(user, amount, *options) -> str:
    """Returns the transaction on L2."""
    return user.run("bridge", "withdraw", amount, *options)["l2Transaction"]


def force_withdrawal(user, amount, *options):
    """Until L1 has the request."""
    user.run("bridge", "withdraw", amount, *options, "--force", "--no-wait")


def claim(user, *words, command="claim") -> list[int]:
    """Or "refund". All that it finds must be paid now; returns the amounts, or 0 where the command names none."""
    claims = user.run("bridge", command, *words)["claims"]
    expect({one["status"] for one in claims}, {"claimed"}, "the claims")
    return [int(one.get("amount", 0)) for one in claims]


def collect(user, tx, units, to=FRIEND, token=ZERO, command="claim"):
    """Claims one payment, which must bring its recipient exactly so much."""
    before = user.net.l1.balance(to, token=token)
    expect(len(claim(user, tx, command=command)), 1, "payments")
    expect(user.net.l1.balance(to, token=token) - before, units, f"what {to} received")


def backing(net, token=ZERO, block="latest") -> int:
    return net.read("bridge", "balance(uint64,address)", net.chain_id, token, block=block)


def fees_paid(net, block="latest") -> int:
    """The base fees that have left the bridge as rewards."""
    return net.read("rewards", "burned(uint64)", net.chain_id, block=block)


def collect_reward(escaped):
    """The prover's. Proofs are paid in order, and only the home of the user who `escaped` can show that batch's end."""
    net, to = escaped.net, "0x" + "f2" * 20
    escaped.run("rewards", "claim")
    claimed = int(net.accounts[8].run("rewards", "claim", "--to", to)["claimed"])
    check(net.l1.balance(to) == claimed > 0 and fees_paid(net) > 0, f"the prover collected {claimed:,} wei")


class Books:
    """What a walk has counted going in and out of the chains of one bridge, from the first one's genesis ether on."""

    def __init__(self, *chains):
        self.net, self.chains, self.held = chains[0], chains, collections.Counter()
        self.count(self.net.read("bridge", "genesisEther(uint64)", self.net.chain_id))

    def count(self, units, token=ZERO, chain=None):
        self.held[chain or self.net, token] += units

    def check(self):
        net, block = self.net, self.net.l1("eth_blockNumber")
        for token in (ZERO, net.token):
            owed = [self.held[one, token] - (fees_paid(one, block) if token == ZERO else 0) for one in self.chains]
            expect([backing(one, token, block) for one in self.chains], owed, f"the chains' balances of {token}")
            expect(net.l1.balance(net.bridge, block, token=token), sum(owed), f"what the bridge holds of {token}")
