#!/usr/bin/env python3
"""Transfers between two chains by `tandem relay` and by `tandem bridge deliver`, with real nodes and contracts.
NO PROOFS: the network's own L1 gets a verifier that accepts everything."""
import json
import random
import signal
import sys
import unittest

from tests.lib.anvil import build_contracts, bytecode, cast
from tests.lib.bridge import SUBMIT, backing, deposit, withdraw
from tests.lib.counted import run_counted
from tests.lib.network import RELAYER, Network
from tests.lib.paths import ROOT
from tests.lib.proofs import CALLDATA, end_epoch, finalize
from tests.lib.two_chains import DELIVERED, RETURNED, Pair
from tests.lib.walk import SWITCH, arguments, network
from tools.lib.abi import ETHER, ZERO, calldata, encode, topic
from tools.lib.process import run
from tools.lib.rpc import Refused, page
from tools.lib.waiting import until
from tools.lib.wallet import DEV_KEYS, FRIEND, Key

OPTIONS = arguments(__doc__, quick=SWITCH | {"help": "make two transfers, and kill no relayer"})
# Creation code of a recipient that asks the precompile blake2f for 2^23 rounds, more than any gas limit pays for.
EXHAUSTING = "0x60158060095f395ff3" "630080000060e01b5f525f5f60d55f60095afa0000"


def nonces(account, *clients):
    return [rpc.nonce(account) for rpc in clients]


class Transfers(unittest.TestCase):
    def setUp(self):
        self.a, self.b = self.enterContext(network(OPTIONS, Pair, proves=False)).chains
        self.a.begin("--prover", "off", "--profile", "single", "--second-profile", "single", settle=[CALLDATA],
                     without=[RELAYER])
        self.relayer, self.ops = None, f"127.0.0.1:{self.a.base + 7}"
        self.account = Key((self.a.dir / "l1/relayer").read_text()).address
        self.random = random.Random(1)
        self.a.mock_verifier()

    def despite_kills(self, what, condition):
        """Each relayer is killed within two seconds of its first round."""
        def look():
            if self.relayer is None:
                self.relayer, self.rounds = self.a.relay("--listen", self.ops), self.random.randrange(1, 6)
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

    def transfer(self, amount, *more, code=0):
        return self.a.accounts[1].run("bridge", "transfer", amount, "--chain", self.b.chain_id, *more, code=code)

    def connect(self):
        a, b, user = self.a, self.b, self.a.accounts[1]
        self.assertEqual(self.transfer("1ether", code=1)["revert"], "UnknownDestination")
        self.assertIn("not behind this bridge", user.run("bridge", "transfer", "1ether", "--chain", 5, code=1)["error"])
        self.assertIn("not on L1 yet", self.transfer("1ether", "--contract", FRIEND, code=1)["error"])
        self.assertIn("1 to 1024 bytes", self.transfer("0", "--message", "x" * 1025, code=64)["error"])
        self.assertIn("two URLs serve chain", self.a.relay(urls=(a.l2, a.l2)).finish(64).text())
        self.despite_kills("both L2 bridges", lambda: a.has_l2_bridge() and b.has_l2_bridge())
        deposit(user, "100", "--token", a.token)
        finalize(a, end_epoch(a))
        finalize(b, end_epoch(b))
        self.despite_kills("announcements", lambda: a.reaches_other() and b.reaches_other())

    def test_one_arrives_and_one_for_a_twin_returns(self):
        a, b = self.a, self.b
        # Nothing listens at the third URL, a port of this network.
        relayer = self.a.relay("--l1.confirmations", "latest", urls=(a.l2, b.l2, f"http://127.0.0.1:{a.base + 6}"))
        a.await_l1("both L2 bridges", lambda: a.has_l2_bridge() and b.has_l2_bridge())
        finalize(b, end_epoch(b))
        a.await_l1("the announcement", a.reaches_other)
        lost = self.send_to_twin()
        sent = self.transfer("1ether", "--to", FRIEND)
        finalize(a, end_epoch(a))
        a.await_l1("the delivery", lambda: b.outcome(sent) == DELIVERED)
        self.assertEqual(b.owns(ZERO, FRIEND), ETHER)
        self.assertEqual(a.l1.read(a.bridge, "relayed(uint64,uint64,address)", a.chain_id, b.chain_id, 0), [3 * ETHER])
        relayer.says("T4051.*would be lost")
        self.assertIn("off-chain twin", self.deliver(a.accounts[1], lost["transactionHash"], code=1)["error"])
        a.warp(300)
        place = {name: int(lost[name], 16) for name in ("batch", "index")}
        a.await_l1("the return", lambda: b.outcome(place) == RETURNED)
        relayer.check_alive()

    def send_to_twin(self):
        """Commands and node refuse that, so it goes through L1's inbox. Returns the transfer."""
        a, user = self.a, self.a.accounts[1]
        ether, token = (a.l2("tandem_getTwin", asset)["address"] for asset in (ZERO, a.l2_token))
        for words in (("transfer", "--chain", self.b.chain_id), ("deposit",), ("withdraw",)):
            for more in (("--to", ether), ("--token", a.token, "--to", token), ("--token", a.token, "--to", ether)):
                self.assertIn("off-chain twin", user.run("bridge", *words, "1", *more, code=1)["error"])
        send = calldata("send(uint64,address,address,uint256,bytes,uint64)", self.b.chain_id, ZERO, ether, 2 * ETHER,
                        b"", a.l1.time() + 300)
        data = encode(2 * ETHER) + b"\0" + bytes.fromhex(send[2:])
        a.l1.send(user.address, a.chain, calldata(SUBMIT, 2, a.l2_bridge, 0, 1_000_000, data), ETHER // 10, 500_000)
        sent = topic("TransferSent(uint64,address,address,address,uint256,uint256,uint64)")
        a.await_l1("the request", lambda: a.l2.logs(a.l2_bridge, sent))
        tx = a.l2.logs(a.l2_bridge, sent)[0]["transactionHash"]
        return a.l2("tandem_getTransfer", tx) | {"transactionHash": tx}

    def test_transfers_arrive_once_although_the_relayer_is_killed(self):
        a, b, user = self.a, self.b, self.a.accounts[1]
        self.connect()
        self.assertGreater(b.owns(ZERO, b.accounts[7].address), 9999 * ETHER, "funded by a deposit")
        receiver = b.accounts[2].create(b.l2, bytecode("TestReceiver"), b.gateway, a.chain_id, user.address)
        # The node answers its estimate with an error. It must not hold up those behind it.
        self.transfer("0", "--to", b.accounts[2].create(b.l2, EXHAUSTING), "--message", "0x01")
        sent = [self.transfer(f"{i}ether", "--to", FRIEND) for i in (1, 2)]
        sent.append(self.transfer("30", "--token", a.token, "--to", receiver, "--message", "hello"))
        # An account without code takes no message.
        late = self.transfer("4ether", "--to", FRIEND, "--message", "0x01", "--valid-for", 300)
        shown = a.l2("tandem_getTransfer", sent[1]["l2Transaction"])
        self.assertEqual([shown[name] for name in ("type", "destination", "token", "amount", "total", "from", "to")],
                         ["transfer", hex(b.chain_id), None, hex(2 * ETHER), hex(3 * ETHER), user.address, FRIEND])
        with self.assertRaisesRegex(Refused, "no transfer"):
            a.l2("tandem_getTransfer", withdraw(user, "1wei"))
        before = backing(b, ZERO)
        finalize(a, end_epoch(a))
        self.despite_kills("deliveries", lambda: all(b.outcome(one) == DELIVERED for one in sent))
        self.assertEqual((b.owns(ZERO, FRIEND), b.owns(a.token, user.address)), (3 * ETHER, 30 * ETHER))
        self.assertEqual(b.l2.read(receiver, "lastMessage()")[2], int.from_bytes(b"hello".ljust(32, b"\0"), "big"))
        self.assertEqual((backing(a, a.token), backing(b, a.token)), (70 * ETHER, 30 * ETHER))
        self.assertAlmostEqual(backing(b, ZERO) - before, 7 * ETHER, delta=ETHER // 100)  # less rewards

        relayer = self.a.relay("--listen", self.ops)
        a.await_l1("the failure is logged", lambda: "MessageRefused" in relayer.text())
        relayer.says("T4051.*too much gas")
        a.await_l1("and counted", lambda: 'stage="failing"} 2' in page(f"http://{self.ops}/metrics")[1])
        relayer.stop()
        self.assertEqual(relayer.returncode, 0)
        a.warp(300)
        self.despite_kills("the return", lambda: b.outcome(late) == RETURNED)
        finalize(b, end_epoch(b))
        (back,) = b.l2("tandem_getTransfers", {"batch": "0x0", "to": user.address})["transfers"]
        self.assertEqual([back[name] for name in ("amount", "deadline", "message")], [hex(4 * ETHER), "0x0", "0x"])
        back = {name: int(back[name], 16) for name in ("batch", "index")}
        self.despite_kills("its delivery", lambda: a.outcome(back) == DELIVERED)
        self.a.relay("--once").finish()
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
        withdrawal = withdraw(payer, "1wei")
        for words, code, text in ((["0x12"], 64, "no transaction hash"), (["0x" + "12" * 32], 1, "has no transaction"),
                                  ([withdrawal], 1, "sent no transfer"), ([plain, "--to", heir], 1, "only a return")):
            self.assertIn(text, self.deliver(payer, *words, code=code)["error"])
        self.assertIn("--destination-rpc", payer.run("bridge", "deliver", plain, code=64)["error"])
        self.assertIn(f"names chain {b.chain_id}",
                      payer.run("bridge", "deliver", plain, "--destination-rpc", a.l2, code=1)["error"])
        self.assertIn("to be settled", self.deliver(payer, plain, "--no-wait")["transfers"][0]["waitingFor"])

        finalize(a, end_epoch(a))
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
        on_b_only, on_l1_only = payer.create(b.l2, "0x60016000f3"), "0x" + "c1" * 20
        a.l1.set_code(on_l1_only, "0x00")
        for contract in on_b_only, on_l1_only:
            self.assertIn("no code where it arrives", self.deliver(owner, late, "--to", contract, code=1)["error"])
        self.assertEqual(self.deliver(payer, late, "--no-wait")["status"], "waiting")
        self.assertEqual(returning.result(1)["status"], "returned")
        finalize(b, end_epoch(b))
        done = self.deliver(owner, late, "--to", heir)
        self.assertEqual([done["status"], *(one["status"] for one in done["transfers"])],
                         ["returned", "returned", "delivered"])
        self.assertEqual(a.owns(ZERO, heir), 6 * ETHER)

    def check_health(self):
        relayer = self.a.relay("--listen", self.ops)
        until("it is healthy", lambda: page(f"http://{self.ops}/healthz") == (200, "ok\n"))
        self.b.stop("processes", 0)
        until("health shows the silent chain", lambda: page(f"http://{self.ops}/healthz")[0] == 503)
        relayer.says(f"T4050.*chain {self.b.chain_id}")
        self.assertIn(f'tandem_relayer_blocked{{layer="chain {self.b.chain_id}"}} 1',
                      page(f"http://{self.ops}/metrics")[1])


class Extremes(unittest.TestCase):
    """The bridge's requests on a chain with the dearest prices that the factory allows. An account stands in for the
    bridge's alias."""
    KEY = DEV_KEYS[1]

    def start_node(self):
        net = self.enterContext(Network(OPTIONS.tandem, name=""))
        home, self.rpc = net.home(), net.l2
        for words in (["genesis", "new", "--profile", "development", "--no-l1", "profile=single", "gasLimit=10000000",
                       "nativePerGas=20", "gasPerPubdataByte=100", "nativeTarget=131072", "dataTarget=1024"],
                      ["init", "--validator", "--light", "--home", home],
                      ["genesis", "add-validator", home / "registration.json"],
                      ["init", "--home", home]):
            run(OPTIONS.tandem, *words, "--genesis", net.folder / "genesis.json")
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
        build_contracts(OPTIONS.tandem)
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
    if OPTIONS.quick:
        del Transfers.test_transfers_arrive_once_although_the_relayer_is_killed
    sys.exit(run_counted(__name__))
