#!/usr/bin/env python3
"""Transfers between two chains by `tandem relay` and by `tandem bridge deliver`, with real nodes and contracts.
NO PROOFS: the network's own anvil gets a verifier that accepts everything.

Usage: chains.py [--quick] TANDEM
--quick makes one transfer, and kills no relayer."""
import json
import random
import signal
import sys
import unittest

from tests.lib.abi import ETHER, ZERO, calldata, encode, topic
from tests.lib.anvil import NO_FOUNDRY, build_contracts, bytecode
from tests.lib.counted import run_counted, skip_unless
from tests.lib.network import FINALITY_S, RELAYER, SETTLE, Network
from tests.lib.paths import CAST, FORGE, ROOT
from tests.lib.process import run
from tests.lib.rpc import Refused, page
from tests.lib.waiting import until
from tests.lib.wallet import Key, cast
from tests.testnet.two_chains import DELIVERED, RETURNED, two_chains

TANDEM = sys.argv.pop()
QUICK = "--quick" in sys.argv
FRIEND = "0x" + "f1" * 20
EPOCH = 64
# Creation code of a recipient that asks the precompile blake2f for 2^23 rounds, and runs out of native units.
EXHAUSTING = "0x60158060095f395ff3" "630080000060e01b5f525f5f60d55f60095afa0000"


def nonces(account, *clients):
    return [rpc.nonce(account) for rpc in clients]


class Transfers(unittest.TestCase):
    def setUp(self):
        self.a, self.b = self.enterContext(two_chains(TANDEM, None, "--prover", "off", "--profile", "single",
                                                      "--second-profile", "single"))
        self.a.stop("services", RELAYER)
        self.relayer, self.ops = None, f"127.0.0.1:{self.a.base + 7}"
        self.account = Key((self.a.dir / "l1/relayer").read_text()).address
        self.random = random.Random(1)
        for chain in (self.a, self.b):  # a blob takes anvil and the sender many seconds
            chain.stop("services", SETTLE)
            chain.start("settle", "--home", chain.home(0), "--l1.data", "calldata")
        for chain in (self.a, self.b):
            chain.await_contracts()
        self.a.mock_verifier()

    def relay(self, *more, urls=None):
        a = self.a
        return a.start("relay", *(urls or (a.l2, self.b.l2)), "--l1", a.l1, "--sender", a.dir / "l1/relayer",
                       "--home", a.dir / "l1/relay", "--l1.resubmit_after", "5s", *more)

    def despite_kills(self, what, condition):
        """Each relayer is killed within two seconds of its first round."""
        def look():
            if self.relayer is None:
                self.relayer, self.rounds = self.relay("--listen", self.ops), self.random.randrange(1, 6)
                until("a round", lambda: page(f"http://{self.ops}/healthz")[1] not in ("", "L1: not asked yet\n"))
            self.rounds -= 1
            if self.rounds == 0:
                self.kill()
            return condition()
        self.a.await_l1(what, look)
        self.kill()

    def kill(self):
        if self.relayer is not None:
            self.relayer.check_alive()
            self.relayer.stop(signal.SIGKILL)
        self.relayer = None

    def finalize(self, *chains):
        """Everything so far. An idle sequencer would take a minute to end its epoch."""
        for chain in chains:
            height = chain.height()
            while chain.height() // EPOCH == (height - 1) // EPOCH:
                chain.start("testnet", "load", "--tps", 100, "--seconds", 1, "--dir", chain.dir).wait()
            chain.await_l1("a commit", lambda: chain.status()["lastBlock"] >= height)
            chain.mock_prove(chain.accounts[8])
        self.a.warp(FINALITY_S)
        for chain in chains:
            chain.await_l1("finality", lambda: chain.status()["finalized"] == chain.status()["proven"])

    def transfer(self, amount, *more, code=0):
        return self.a.accounts[1].run("bridge", "transfer", amount, "--chain", self.b.chain_id, *more, code=code)

    def connect(self):
        a, b, user = self.a, self.b, self.a.accounts[1]
        self.assertEqual(self.transfer("1ether", code=1)["revert"], "UnknownDestination")
        self.assertIn("not behind this bridge", user.run("bridge", "transfer", "1ether", "--chain", 5, code=1)["error"])
        self.assertIn("not on L1 yet", self.transfer("1ether", "--contract", FRIEND, code=1)["error"])
        self.assertIn("1 to 1024 bytes", self.transfer("0", "--message", "x" * 1025, code=64)["error"])
        self.assertIn("two URLs serve chain", self.relay(urls=(a.l2, a.l2)).finish(64).text())
        self.despite_kills("both L2 bridges", lambda: a.has_l2_bridge() and b.has_l2_bridge())
        deposit = user.start("bridge", "deposit", "100", "--token", a.token)
        deposit.finish()
        self.finalize(a, b)
        self.despite_kills("announcements", lambda: a.reaches_other() and b.reaches_other())

    def arrives(self):
        a, b = self.a, self.b
        # Nothing listens at the third URL, a port of this network.
        relayer = self.relay("--l1.confirmations", "latest", urls=(a.l2, b.l2, f"http://127.0.0.1:{a.base + 6}"))
        a.await_l1("both L2 bridges", lambda: a.has_l2_bridge() and b.has_l2_bridge())
        self.finalize(b)
        a.await_l1("the announcement", a.reaches_other)
        sent = self.transfer("1ether", "--to", FRIEND)
        self.finalize(a)
        a.await_l1("the delivery", lambda: b.outcome(sent) == DELIVERED)
        self.assertEqual(b.owns(ZERO, FRIEND), ETHER)
        self.assertEqual(a.l1.read(a.bridge, "relayed(uint64,uint64,address)", a.chain_id, b.chain_id, 0), [ETHER])
        relayer.check_alive()

    def test_transfers(self):
        (self.arrives if QUICK else self.arrive_once_although_the_relayer_is_killed)()

    def arrive_once_although_the_relayer_is_killed(self):
        a, b, user = self.a, self.b, self.a.accounts[1]
        self.connect()
        self.assertGreater(b.owns(ZERO, b.accounts[7].address), 9999 * ETHER, "funded by a deposit")
        receiver = b.accounts[2].create(b.l2, bytecode("TestReceiver"), b.gateway, a.chain_id,
                                        user.address)
        # The node answers its estimate with an error that Ethereum lacks. It must not hold up those behind it.
        self.transfer("0", "--to", b.accounts[2].create(b.l2, EXHAUSTING), "--message", "0x01")
        sent = [self.transfer(f"{i}ether", "--to", FRIEND) for i in (1, 2)]
        sent.append(self.transfer("30", "--token", a.token, "--to", receiver, "--message", "hello"))
        # An account without code takes no message.
        late = self.transfer("4ether", "--to", FRIEND, "--message", "0x01", "--valid-for", 300)
        shown = a.l2("tandem_getTransfer", sent[1]["l2Transaction"])
        self.assertEqual([shown[name] for name in ("type", "destination", "token", "amount", "total", "from", "to")],
                         ["transfer", hex(b.chain_id), None, hex(2 * ETHER), hex(3 * ETHER), user.address, FRIEND])
        with self.assertRaisesRegex(Refused, "no transfer"):
            a.l2("tandem_getTransfer", user.run("bridge", "withdraw", "1wei")["l2Transaction"])
        before = b.backing(ZERO)
        self.finalize(a)
        self.despite_kills("deliveries", lambda: all(b.outcome(one) == DELIVERED for one in sent))
        self.assertEqual((b.owns(ZERO, FRIEND), b.owns(a.token, user.address)), (3 * ETHER, 30 * ETHER))
        self.assertEqual(b.l2.read(receiver, "lastMessage()")[2], int.from_bytes(b"hello".ljust(32, b"\0"), "big"))
        self.assertEqual((a.backing(a.token), b.backing(a.token)), (70 * ETHER, 30 * ETHER))
        self.assertAlmostEqual(b.backing(ZERO) - before, 7 * ETHER, delta=ETHER // 100)  # less rewards

        relayer = self.relay("--listen", self.ops)
        a.await_l1("the failure is logged", lambda: "MessageRefused" in relayer.text())
        relayer.says("T4051.*native")
        a.await_l1("and counted", lambda: 'stage="failing"} 2' in page(f"http://{self.ops}/metrics")[1])
        relayer.stop()
        self.assertEqual(relayer.returncode, 0)
        a.warp(300)
        self.despite_kills("the return", lambda: b.outcome(late) == RETURNED)
        self.finalize(b)
        (back,) = b.l2("tandem_getTransfers", {"batch": "0x0", "to": user.address})["transfers"]
        self.assertEqual([back[name] for name in ("amount", "deadline", "message")], [hex(4 * ETHER), "0x0", "0x"])
        back = {name: int(back[name], 16) for name in ("batch", "index")}
        self.despite_kills("its delivery", lambda: a.outcome(back) == DELIVERED)
        self.relay("--once").finish()
        self.check_nothing_was_done_twice()
        self.arrive_without_a_relayer()
        self.check_health()

    def check_nothing_was_done_twice(self):
        """On L1 two each of creations, introductions and announcements, and a relay for each of three routes."""
        a, b = self.a, self.b
        self.assertEqual(len(a.l1.logs(a.bridge, topic("Relayed(uint64,uint64,address,uint256,uint256,uint64)"))), 3)
        self.assertEqual(nonces(self.account, a.l1, a.l2, b.l2), [9, 1, 4])
        self.assertEqual(b.l2.balance(b.l2_bridge), 0)

    def watch(self, account, *words):
        """A transfer whose command waits for the outcome, and its transaction."""
        command = account.start("bridge", "transfer", *words, "--chain", self.b.chain_id,
                                "--destination-rpc", self.b.l2)
        return command, command.says(r"of L2, transaction (0x\w{64})")[1]

    def deliver(self, account, tx, *more, code=0):
        return account.run("bridge", "deliver", tx, "--destination-rpc", self.b.l2, *more, code=code)

    def arrive_without_a_relayer(self):
        a, b, (_, user, _, owner, payer, *_) = self.a, self.b, self.a.accounts
        heir = "0x" + "e1" * 20
        self.assertIn(f"serves chain {a.chain_id}",
                      self.transfer("1ether", "--destination-rpc", a.l2, code=78)["error"])
        returning, late = self.watch(owner, "6ether", "--to", FRIEND, "--message", "0x01", "--valid-for", 600)
        arriving, plain = self.watch(user, "5ether", "--to", FRIEND)
        withdrawal = payer.run("bridge", "withdraw", "1wei")["l2Transaction"]
        for words, code, text in ((["0x12"], 64, "no transaction hash"), (["0x" + "12" * 32], 1, "has no transaction"),
                                  ([withdrawal], 1, "sent no transfer"), ([plain, "--to", heir], 1, "only a return")):
            self.assertIn(text, self.deliver(payer, *words, code=code)["error"])
        self.assertIn("--destination-rpc", payer.run("bridge", "deliver", plain, code=64)["error"])
        self.assertIn(f"names chain {b.chain_id}",
                      payer.run("bridge", "deliver", plain, "--destination-rpc", a.l2, code=1)["error"])
        self.assertIn("to be finalized", self.deliver(payer, plain, "--no-wait")["transfers"][0]["waitingFor"])

        self.finalize(a)
        a.await_l1("the node knows it", lambda: a.l2("tandem_getTransfer", plain)["stage"] == "finalized")
        on_l1, on_b = nonces(payer.address, a.l1, b.l2)
        self.assertIn("l1Transaction", self.deliver(payer, plain, "--no-wait")["transfers"][0])
        for _ in range(2):  # continues, then finds nothing to do
            self.assertEqual(self.deliver(payer, plain)["status"], "delivered")
        self.assertEqual(nonces(payer.address, a.l1, b.l2), [on_l1 + 1, on_b + 1])
        self.assertEqual((arriving.result()["status"], b.owns(ZERO, FRIEND)), ("delivered", 8 * ETHER))
        self.assertEqual(self.deliver(payer, late, code=1)["revert"], "MessageRefused")

        a.warp(600)
        now = a.l1.time()
        until("the deadline passes", lambda: b.l2.time() > now)
        self.assertIn("can redirect it", self.deliver(payer, late, "--to", heir, code=1)["error"])
        self.assertEqual(self.deliver(payer, late, "--no-wait")["status"], "waiting")
        self.assertEqual(returning.result(1)["status"], "returned")
        self.finalize(b)
        done = self.deliver(owner, late, "--to", heir)
        self.assertEqual([done["status"], *(one["status"] for one in done["transfers"])],
                         ["returned", "returned", "delivered"])
        self.assertEqual(a.owns(ZERO, heir), 6 * ETHER)

    def check_health(self):
        relayer = self.relay("--listen", self.ops)
        until("it is healthy", lambda: page(f"http://{self.ops}/healthz") == (200, "ok\n"))
        self.b.stop("processes", 0)
        until("health shows the silent chain", lambda: page(f"http://{self.ops}/healthz")[0] == 503)
        relayer.says(f"T4050.*chain {self.b.chain_id}")
        self.assertIn(f'tandem_relayer_blocked{{layer="chain {self.b.chain_id}"}} 1',
                      page(f"http://{self.ops}/metrics")[1])


class Extremes(unittest.TestCase):
    """The bridge's requests on a chain with the dearest prices that the factory allows. An account stands in for the
    bridge's alias."""
    KEY = "0x59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d"  # anvil's second

    def start_node(self):
        net = self.enterContext(Network(TANDEM, name=""))
        home, self.rpc = net.home(), net.l2
        for words in (["genesis", "new", "--profile", "development", "--no-l1", "profile=single", "gasLimit=10000000",
                       "nativePerGas=20", "gasPerPubdataByte=100", "nativeTarget=131072", "dataTarget=1024"],
                      ["init", "--validator", "--light", "--home", home],
                      ["genesis", "add-validator", home / "registration.json"],
                      ["init", "--home", home]):
            run(TANDEM, *words, "--genesis", net.folder / "genesis.json")
        node = net.start_node(0, *net.listening(0), "--storage.min_free_bytes=268435456")
        node.until("the node answers", lambda: net.head() >= 0)

    def fits(self, limit, *words):
        """With a quarter of the limit to spare, for later prices."""
        receipt = json.loads(cast("send", "--private-key", self.KEY, "--rpc-url", self.rpc, "--json",
                                  "--gas-limit", limit, "--gas-price", "1000gwei", *words))
        self.assertEqual(receipt["status"], "0x1")
        self.assertLess(int(receipt["gasUsed"], 16), limit * 3 // 4)
        return receipt["contractAddress"]

    def test_the_fixed_gas_limits_suffice(self):
        build_contracts(TANDEM)
        source = (ROOT / "settlement/contracts/bridge/Bridge.sol").read_text()
        creation, relay = (int(source.split(f"{name}_GAS = ")[1].split(";")[0]) for name in ("CREATION", "RELAY"))
        self.start_node()
        alias = Key(self.KEY).address
        proxy = cast("compute-address", "--nonce", 1, alias).split()[-1]
        template = cast("compute-address", "--nonce", 1, proxy).split()[-1]
        self.fits(creation, "--create", bytecode("L2Bridge") + encode(alias, template).hex())
        self.assertEqual(self.fits(creation, "--create", bytecode("L2Bridge", "L2BridgeProxy")), proxy.lower())
        full = 2**256 - 1
        records = "".join(f"{batch:016x}" + random.Random(batch).randbytes(32).hex() for batch in range(64))
        self.fits(relay, proxy, calldata("finalizeRelay(uint64,address,uint256,(bytes32,bytes32,uint8),bytes)")
                  + encode(7, FRIEND, full, full, full, 18, 7 * 32, 64 * 40).hex() + records)
        token = self.rpc.address(proxy, "l2Token(address)", FRIEND)
        self.assertEqual(self.rpc.read(token, "decimals()"), [18])


if __name__ == "__main__":
    skip_unless(CAST and FORGE, NO_FOUNDRY)
    sys.exit(run_counted(__name__))
