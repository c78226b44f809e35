#!/usr/bin/env python3
"""The encrypted mempool from outside: /encrypted, `tandem encrypt`, and a lost key. Usage: encrypted.py TANDEM"""
import re
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.endpoint import Endpoint
from tests.lib.network import Network
from tests.lib.simulator import enter_simulator
from tools.lib.abi import ZERO
from tools.lib.process import run
from tools.lib.rpc import Client, Refused, request, websocket
from tools.lib.waiting import until
from tools.lib.wallet import FEE_CAP, Key, unsigned

BINARY = sys.argv.pop()
PAYEE, ENVELOPES = "0x" + "d1" * 20, f"0x{0x8005:040x}"
RETURNS_TIME = bytes.fromhex("425f5260205ff3")  # as init code


class Encrypted(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.net = net = cls.enterClassContext(Network(BINARY))
        screen = net.up("--l1", "off", "--block-interval", 20, "--epoch-length", 64)
        cls.rpc = Client(re.search(r"http\S+/encrypted", screen)[0])
        until("a key list", lambda: cls.state(0)["offered"])

    @classmethod
    def state(cls, node):
        return cls.net.node_status(node).get("envelopes", {})

    def signed(self, account, nonce, to=PAYEE, value=1, **fields):
        return Key(self.net.keys[account]).signed(unsigned(nonce, to, value, **fields))

    def enclosing(self, receipt):
        """The one transaction of the block before."""
        (tx,) = self.rpc.block(int(receipt["blockNumber"], 16) - 1, True)["transactions"]
        self.assertEqual((receipt["status"], tx["to"]), ("0x1", ENVELOPES))
        return tx

    def test_a_transaction_is_pending_only_on_its_path(self):
        clear, sender = self.net.l2, self.net.accounts[0].address
        second = self.rpc("eth_sendRawTransaction", self.signed(0, 1))
        self.assertEqual(self.rpc("eth_getTransactionByHash", second)["from"].lower(), sender)
        self.assertIsNone(clear("eth_getTransactionByHash", second))
        self.assertEqual(clear("txpool_content"), {"pending": {}, "queued": {}})
        Client(f"{clear}/?key=a//Encrypted&b=1")("eth_sendRawTransaction", first := self.signed(0, 0))
        self.assertEqual(self.rpc.nonce(sender, "pending"), 2)
        for tx in (clear("web3_sha3", first), second):
            self.assertEqual(self.enclosing(clear.receipt(tx))["from"].lower(), self.state(0)["payer"]["address"])
        self.assertRegex(self.net.page("/metrics")[1], r'tandem_envelopes_total{outcome="opened"} [1-9]')
        for command in ("status", "doctor"):
            self.assertRegex(run(BINARY, command, "--home", self.net.home(), code=None).stdout,
                             r"(?s)encryption is on.*[1-9]\d* opened, 0 void, 0 lapsed")

    def test_it_replaces_none_that_would_run_first(self):
        self.net.l2("eth_sendRawTransaction", self.signed(8, 1))
        self.assertIn("replacement refused",
                      self.rpc.refusal("eth_sendRawTransaction", self.signed(8, 1, tip=9, cap=2 * FEE_CAP)))
        self.rpc("eth_sendRawTransaction", self.signed(8, 0))
        self.assertEqual(self.rpc.nonce(self.net.accounts[8].address, "pending"), 2)
        until("both have run", lambda: self.rpc.nonce(self.net.accounts[8].address) == 2)

    def test_doctor_misses_the_payers_key(self):
        said = run(BINARY, "doctor", "--home", self.net.home(), "--rpc.envelope_payer=left-behind", code=1).stdout
        self.assertRegex(said, "✗ envelope payer .*left-behind")

    def test_a_websocket_encrypts_too(self):
        call = request("eth_sendRawTransaction", self.signed(1, 0))
        with websocket(("127.0.0.1", self.net.base + 1), call, "/?key=a/encrypted") as (_, messages):
            self.enclosing(self.rpc.receipt(next(messages)["result"]))

    def test_a_trace_has_the_time_at_which_it_ran(self):
        raw = self.signed(2, 0, None, gas=10**5, data=RETURNS_TIME, cap=int(self.rpc("eth_gasPrice"), 16))
        receipt = self.rpc("eth_sendRawTransactionSync", raw)
        trace = self.rpc("debug_traceTransaction", receipt["transactionHash"], {"tracer": "callTracer"})
        before = self.rpc.block(self.enclosing(receipt)["blockNumber"])
        self.assertEqual(hex(int(trace["output"], 16)), before["timestamp"])

    def test_what_is_refused_is_not_sent_in_the_clear(self):
        for rpc, fields, why in ((Client(f"{self.net.rpc(1)}/encrypted"), {}, "no rpc.envelope_payer"),
                                 (Client(f"{self.net.l2}/?key=a%2Fencrypted"), {}, "end it in /encrypted"),
                                 (self.rpc, {"gas": 4 * 10**6}, "gas limit of at most"),
                                 (self.rpc, {"gas": 10**6, "data": bytes(8192)}, "at most 8190"),
                                 (self.rpc, {"cap": 1}, "max fee per gas"),
                                 (self.rpc, {"value": 10**30}, "insufficient funds")):
            with self.assertRaisesRegex(Refused, why):
                rpc("eth_sendRawTransaction", self.signed(3, 0, **fields))
            for node in (self.rpc, self.net.rpc(1)):
                self.assertEqual(node.nonce(self.net.accounts[3].address, "pending"), 0)

    def test_without_a_payer_a_similar_path_is_an_ordinary_one(self):
        rpc = Client(f"{self.net.rpc(1)}/encrypted-link/key")
        self.assertEqual(rpc.receipt(rpc("eth_sendRawTransaction", self.signed(7, 0)))["status"], "0x1")

    def test_the_command_encrypts_for_any_node(self):
        def encrypt(*words, code=0, **options):
            return run(BINARY, "encrypt", *words, "--sender", self.net.accounts[4].file, "--rpc", self.net.l2,
                       "--home", self.net.folder / "none", code=code, **options)
        self.assertIn("no valid transaction", encrypt("0x02c0", code=64).stderr)
        self.assertIn("takes nonce 0", encrypt(self.signed(4, 0), code=1).stderr)
        self.assertIn("is a precompile", encrypt(self.signed(5, 0, to=f"0x{4:040x}"), code=1).stderr)
        self.assertIn("another key list", encrypt(self.signed(5, 0), "--keys", "0x" + "00" * 32, code=1).stderr)
        made = encrypt("-", "--json", "--keys", self.rpc("tandem_getEnvelopeKeys")["hash"], "--last-height", 0xabcdef,
                       input=self.signed(5, 0) + "\r\n").json()
        self.assertIn("0000000000abcdef", made["raw"])
        sent = self.net.rpc(1)("eth_sendRawTransaction", made["raw"])
        self.assertEqual(self.enclosing(self.rpc.receipt(made["transactionHash"]))["hash"], sent)

    def test_the_command_refuses_a_loss_and_shows_the_node_no_recipient(self) -> None:
        passer = "0x42" + "00" * 18 + "16"
        asked: list[list[object]] = []

        def without_code(method: str, params: list[object]) -> object:
            asked[-1].append((method, params))
            return {"eth_getCode": {"result": "0x"}, "tandem_l1Contracts": {"result": {"bridge": PAYEE}}}.get(method)

        def encrypt(to: str, url: object, code: int) -> str:
            asked.append([])
            return run(BINARY, "encrypt", self.signed(5, 0, to), "--sender", self.net.accounts[4].file, "--rpc", url,
                       "--home", self.net.folder / "none", code=code).stderr
        with Endpoint(self.net.l2.url, without_code) as node:
            for to in self.net.l2("tandem_getTwin", ZERO)["address"], passer, PAYEE:
                self.assertIn("would be lost", encrypt(to, node.url, 1))
            encrypt("0x" + "d2" * 20, node.url, 0)
        self.assertEqual(asked, asked[:1] * 4)

    def test_a_remote_node_does_not_choose_the_chain_of_an_envelope(self) -> None:
        creation = "0xf8518085174876e800830186a08080801b" + ("a0" + "22" * 32) * 2  # without a chain id
        with Endpoint(self.net.l2.url, lambda method, _: {"eth_chainId": {"result": "0x1"}}.get(method)) as node:
            remote = node.url.replace("127.0.0.1", "0.0.0.0")  # no loopback address, and yet this machine
            for raw, why in (self.signed(5, 0), "invalid chain id"), (creation, "signed for another chain"):
                self.assertIn(why, run(BINARY, "encrypt", raw, "--sender", self.net.accounts[4].file, "--rpc", remote,
                                       "--keys", self.rpc("tandem_getEnvelopeKeys")["hash"], "--home",
                                       self.net.folder / "none", code=64).stderr)

    def test_without_its_key_a_validator_warns_until_told_to_replace_it(self):
        keys = self.rpc("tandem_getEnvelopeKeys")
        self.net.stop("processes", 3)
        (self.net.home(3) / "keys/envelope.key").unlink()
        with self.net.start_node(3) as standby:
            standby.until("its warning", lambda: self.state(3).get("key") == "differs")
            self.assertIn("T1150", standby.text())
            self.assertIn("not the registered key", self.net.page("/healthz", 3)[1])
        self.net.start_node(3, "--replace-envelope-key")
        until("another list", lambda: self.rpc("tandem_getEnvelopeKeys")["hash"] != keys["hash"], ignore=Refused)
        self.net.stop("processes", 2)  # so that the new key is needed
        self.enclosing(self.rpc.receipt(self.rpc("eth_sendRawTransaction", self.signed(6, 0))))


if __name__ == "__main__":
    enter_simulator(BINARY)
    sys.exit(run_counted(__name__))
