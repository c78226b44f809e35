#!/usr/bin/env python3
"""JSON-RPC of a real node: host names, paths, batches, binary frames, the mempool over a restart, and nginx with the
configuration of docs/operate/follow.md. Usage: test_rpc_served.py TANDEM"""
import itertools
import json
import os
import re
import shutil
import signal
import socket
import sys
import unittest
import zlib

from tests.lib.counted import run_counted
from tests.lib.home import ADDRESS, GENESIS, KEY
from tests.lib.paths import ROOT, scratch, secret
from tools.lib.ports import SERVERS, free_port
from tools.lib.process import Process, run
from tools.lib.rpc import Client, exchange, request, websocket
from tools.lib.waiting import DEADLINE_S
from tools.lib.wallet import CHAIN_ID, Key, sign_many, unsigned

BINARY = sys.argv[-1]

NGINX = shutil.which("nginx", path=os.environ["PATH"] + ":/usr/sbin")
CALL = request("eth_chainId")
FUNDED = {
    **{key: value for key, value in GENESIS.items() if key not in ("nativeLimit", "txNativeMax")},
    "version": 2, "nativeTarget": 40000000, "dataTarget": 100000, "blockIntervalMs": 200,
    "alloc": {ADDRESS: {"balance": hex(10**22), "nonce": 0, "code": "0x", "storage": {}}},
}


def transfer(nonce):
    return Key(KEY).signed(unsigned(nonce, "0x" + "e0" * 20, 1, cap=10**11))


def over_http(port, path="/", body=None, host="localhost"):
    status, answer = exchange(f"http://127.0.0.1:{port}{path}", body, {"Host": host})
    return status, answer.decode()


def over_websocket(port, host, call, replies=1):
    """Sends `call` in a binary frame; returns the status of the upgrade and the first messages."""
    with websocket(("127.0.0.1", port), call, "/v1/key", host, binary=True, timeout=DEADLINE_S) as (status, messages):
        return status, [next(messages) for _ in range(replies if status == 101 else 0)]


class Served(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(scratch())
        self.home = self.folder / "home"
        (self.folder / "g.json").write_text(json.dumps(FUNDED))
        self.run_ok("init", "--genesis", self.folder / "g.json")
        self.ports = {name: free_port() for name in (*SERVERS, "nginx")}
        self.rpc = Client(f"http://127.0.0.1:{self.ports['rpc.http']}")

    def run_ok(self, *arguments):
        run(BINARY, *arguments, "--home", self.home)

    def make_validator(self):
        password = secret(self.home / "password", "a-password\n")
        self.run_ok("keys", "import", "validator", secret(self.folder / "raw", KEY), "--light",
                    "--password-file", password)
        self.run_ok("guard", "new")
        return "--node.role=validator", "--signer.password_file=password"

    def await_port(self, process, name):
        def listens():
            with socket.socket() as s:
                return s.connect_ex(("127.0.0.1", self.ports[name])) == 0
        process.until(name, listens)

    def start(self, *flags):
        """Without flags a follower, which gets no blocks."""
        ports = [f"--{option}=127.0.0.1:{port}" for option, port in self.ports.items() if option != "nginx"]
        role = [] if "--node.role=validator" in flags else ["--node.role=follower"]
        node = self.enterContext(Process(BINARY, "start", "--home", self.home, "--log.file=logs/t.log",
                                         "--storage.min_free_bytes=0", *role, *ports, *flags))
        self.await_port(node, "ops.listen")
        return node

    def known(self, hashes):
        return [self.rpc("eth_getTransactionByHash", one) is not None for one in hashes]

    def test_names_are_refused_until_they_are_allowed(self):
        def statuses(host):
            return (over_http(self.ports["rpc.http"], "/rpc/v1?key=1", CALL, host)[0],
                    over_websocket(self.ports["rpc.ws"], host, CALL)[0],
                    over_http(self.ports["ops.listen"], "/metrics", host=host)[0])
        node = self.start()
        self.assertEqual(statuses("localhost"), (200, 101, 200))
        self.assertEqual(statuses("node_1"), (403, 403, 403))
        self.assertIn("allowed_hosts", over_http(self.ports["rpc.http"], "/", CALL, "node_1")[1])
        node.stop()
        self.start("--rpc.allowed_hosts=node_1,*.example.org", "--ops.allowed_hosts=node_1")
        self.assertEqual(statuses("node_1:80"), (200, 101, 200))
        self.assertEqual(statuses("rpc.example.org"), (200, 101, 403))
        self.assertEqual(statuses("node_2"), (403, 403, 403))
        done = run(BINARY, "config", "show", "--rpc.allowed_hosts=https://node:80", "--home", self.home, code=None)
        self.assertIn("without scheme or port", done.stderr)

    def test_the_batch_limit_and_the_gas_cap_are_options(self):
        self.start("--rpc.max_batch_calls=1500", "--rpc.gas_cap=600000000")
        gas_left = self.rpc("eth_call", {"to": ADDRESS}, "latest", {ADDRESS: {"code": "0x5a5f5260205ff3"}})
        self.assertEqual(int(gas_left, 16), 600_000_000 - 21_002)
        self.assertEqual(len(json.loads(over_http(self.ports["rpc.http"], body=[CALL] * 1500)[1])), 1500)
        self.assertIn("more than 1500 calls", over_http(self.ports["rpc.http"], body=[CALL] * 1501)[1])
        genesis = bytes.fromhex(self.rpc.block("0x0")["hash"][2:])
        self.assertEqual(self.rpc("eth_config")["current"]["forkId"], f"0x{zlib.crc32(genesis):08x}")

    def test_a_new_home_caps_what_is_paid_above_the_base_fee(self):
        def offer(nonce, tip, cap=10**17):
            return Key(KEY).signed(unsigned(nonce, ADDRESS, 0, gas=50_000, tip=tip, cap=cap))
        self.start()
        most, dear = 10**18 // 50_000, offer(0, 10**15)
        refusal = {"code": -32000, "message": "tx fee (50.00 ether) exceeds the configured cap (1.00 ether)"}
        for method in "eth_sendRawTransaction", "eth_sendRawTransactionSync":
            for reply in (self.rpc.reply(method, dear), Client(f"{self.rpc}/encrypted").reply(method, dear),
                          *over_websocket(self.ports["rpc.ws"], "localhost", request(method, dear))[1]):
                self.assertEqual(reply.get("error"), refusal)
        for tx in offer(0, most + 1), offer(0, 2**255, 2**255):
            self.assertIn("configured cap", str(self.rpc.reply("eth_sendRawTransaction", tx)))
        price = most + int(self.rpc("eth_baseFee"), 16)
        taken = self.rpc.many("eth_sendRawTransaction", [[offer(0, most)], [offer(1, price, price)]])
        self.assertEqual(self.known(taken), [True, True])

    def test_a_home_without_the_option_caps_fees(self):
        (self.home / "tandem.toml").write_text("")
        node = self.start()
        dear = Key(KEY).signed(unsigned(0, ADDRESS, 0, tip=10**15, cap=10**15))
        self.assertIn("exceeds the configured cap (1.00 ether)", self.rpc.refusal("eth_sendRawTransaction", dear))
        node.stop()
        (self.home / "tandem.toml").write_text("[rpc]\ntx_fee_cap_gwei = 0\n")
        self.start()
        self.assertEqual(self.known([self.rpc("eth_sendRawTransaction", dear)]), [True])

    def test_a_cap_on_gas_holds_even_if_it_is_the_default(self):
        self.home = self.folder / "large"
        (self.folder / "g.json").write_text(json.dumps(FUNDED | {"gasLimit": 200_000_000}))
        self.run_ok("init", "--genesis", self.folder / "g.json", "--rpc.gas_cap=50000000")
        self.start()
        gas_left = self.rpc("eth_call", {"to": ADDRESS}, "latest", {ADDRESS: {"code": "0x5a5f5260205ff3"}})
        self.assertEqual(int(gas_left, 16), 50_000_000 - 21_002)

    def test_by_default_a_call_gets_at_least_what_release_0_2_gave(self):
        for block, cap in ((30_000_000, 50_000_000), (80_000_000, 80_000_000), (10**9, 2**28)):
            self.home = self.folder / str(block)
            (self.folder / "g.json").write_text(json.dumps(FUNDED | {"gasLimit": block}))
            self.run_ok("init", "--genesis", self.folder / "g.json")
            node = self.start()
            gas_left = self.rpc("eth_call", {"to": ADDRESS}, "latest", {ADDRESS: {"code": "0x5a5f5260205ff3"}})
            self.assertEqual(int(gas_left, 16), cap - 21_002)
            node.stop()

    def test_any_block_can_be_traced_with_one_option_and_after_a_crash(self):
        # Ninety calls with 100,000 bytes of input each, which a trace prints in hex.
        wide = bytes.fromhex("605a5b5f5f620186a05f61b9b95afa50600190038060025700")
        flags = (*self.make_validator(), "--rpc.namespaces=eth,debug,trace")
        node = self.start(*flags)
        raw = Key(KEY).signed(unsigned(0, None, 0, gas=10**6, data=wide, cap=10**11))
        block = self.rpc("eth_sendRawTransactionSync", raw)["blockNumber"]
        self.assertIn("rpc.max_answer_bytes", self.rpc.refusal("trace_block", block))
        top, = self.rpc("debug_traceBlockByNumber", block, {"tracer": "callTracer",
                                                            "tracerConfig": {"onlyTopCall": True}})
        self.assertNotIn("calls", top["result"], "what is not printed does not count")
        node.until("a later block", lambda: self.rpc.height() > int(block, 16) + 1)
        node.stop(signal.SIGKILL)
        self.start(*flags, "--rpc.max_answer_bytes=64MiB")
        self.assertEqual(len(self.rpc("trace_block", block)), 91)

    def test_transactions_outlive_a_restart_and_are_validated_again(self):
        node = self.start()
        hashes = [self.rpc("eth_sendRawTransaction", transfer(nonce)) for nonce in (0, 1, 3)]
        self.assertEqual(node.stop(), 0)
        journal = self.home / "data/chain.db.mempool"
        saved = journal.read_bytes()
        validator = self.make_validator()
        node = self.start(*validator)
        self.assertEqual(self.rpc("eth_sendRawTransactionSync", transfer(2))["gasUsed"], hex(21000))
        for one in hashes:
            self.assertEqual(self.rpc.receipt(one)["status"], "0x1")
        node.stop()
        self.assertFalse(journal.exists())
        journal.write_bytes(saved)
        self.start(*validator)
        self.assertRegex((self.home / "logs/t.log").read_text(), "mempool restored +txs=0 dropped=3")
        self.assertEqual(self.rpc("eth_getTransactionReceipt", hashes[0])["status"], "0x1")

    def test_the_mempool_follows_what_others_do_to_an_account(self):
        self.start(*self.make_validator())
        payer, user, nonces = Key(KEY), Key(0x7702), itertools.count()

        def pay(to, value=0, data=b"", authorizations=None):
            fields = unsigned(next(nonces), to, value, 300_000, data, cap=10**11)
            raw = payer.signed([*fields, authorizations], kind=4) if authorizations else payer.signed(fields)
            receipt = self.rpc("eth_sendRawTransactionSync", raw)
            self.assertEqual(receipt["status"], "0x1")
            return receipt

        def queue(nonce):
            return self.rpc("eth_sendRawTransaction", user.signed(unsigned(nonce, payer.address, 1, cap=10**11)))

        # Creates an empty contract, and gives it the value in the call's first word.
        delegate = pay(None, data=bytes.fromhex("655f5f5f35f0005f526006601af3"))["contractAddress"]
        pay(user.address, 10**18)
        first, second, unpaid = queue(1), queue(3), queue(9)
        pay(payer.address, authorizations=[user.authorization(delegate, 0)])
        self.rpc.receipt(first)
        pay(user.address)  # its CREATE uses nonce 2
        self.rpc.receipt(second)
        self.assertEqual(self.known([unpaid]), [True])
        pay(user.address, data=self.rpc.balance(user.address).to_bytes(32))
        self.assertEqual(self.known([unpaid]), [False])
        pay(user.address, 10**18)
        user.nonce = self.rpc.nonce(user.address)
        raws = sign_many(self.rpc, [(user, payer.address, 1, 21000, b"")] * 65, cap=10**11)
        replies = self.rpc.replies("eth_sendRawTransaction", [[raw] for raw in raws])
        self.assertEqual([one["id"] for one in replies if "error" in one], [64], "a sender with code has no long run")

    def test_a_damaged_journal_costs_its_damaged_lines(self):
        node = self.start()
        hashes = [self.rpc("eth_sendRawTransaction", transfer(nonce)) for nonce in range(3)]
        node.stop()
        journal, log = self.home / "data/chain.db.mempool", self.home / "logs/t.log"
        head, first, second, third = journal.read_bytes().splitlines(keepends=True)
        for content, kept in ((head + first + second.replace(b"e0e0", b"e0e1") + third, [True, False, True]),
                              (head + first + second, [True, True, False]),
                              (b"\0" * 400000 + b"\n" + second + third[:-9], [False, True, False]),
                              (b"", [False, False, False])):
            journal.write_bytes(content)
            log.unlink()
            node = self.start()
            self.assertEqual(self.known(hashes), kept)
            self.assertIn("T3502", log.read_text())
            node.stop()
        journal.write_bytes(head + first + second + third)
        self.start("--mempool.max_txs=2")
        self.assertEqual(self.known(hashes), [True, True, False])

    @unittest.skipIf(NGINX is None, "no nginx (Debian: apt-get install nginx)")
    def test_nginx_as_the_manual_configures_it(self):
        page = (ROOT / "docs/operate/follow.md").read_text()
        toml, site = (re.search(f"```{language}\n(.*?)```", page, re.S)[1] for language in ("toml", "nginx"))
        (self.home / "tandem.toml").write_text(toml)
        self.start(*self.make_validator())
        proxy = self.ports["nginx"]
        for default, option in ((8645, "rpc.http"), (8646, "rpc.ws"), (9645, "ops.listen")):
            site = site.replace(f"127.0.0.1:{default};", f"127.0.0.1:{self.ports[option]};")
        site = site.replace("listen 80;", f"listen 127.0.0.1:{proxy};")
        paths = "".join(f"{kind}_temp_path {self.folder}/{kind};"
                        for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (self.folder / "nginx.conf").write_text(f"daemon off; master_process off; pid {self.folder}/pid; events {{}}\n"
                                                f"http {{ access_log off; {paths}\n{site} }}")
        nginx = self.enterContext(Process(NGINX, "-e", "stderr", "-p", self.folder, "-c", self.folder / "nginx.conf"))
        self.await_port(nginx, "nginx")
        status, text = over_http(proxy, "/v1/key", [CALL] * 1000, "rpc.example.org")
        self.assertEqual((status, [one["result"] for one in json.loads(text)]), (200, [hex(CHAIN_ID)] * 1000))
        subscribe = request("eth_subscribe", "newHeads")
        _, (answer, head) = over_websocket(proxy, "rpc.example.org", subscribe, replies=2)
        self.assertEqual(head["params"]["subscription"], answer["result"])
        self.assertIn("# TYPE tandem_", over_http(proxy, "/metrics", host="metrics.example.org")[1])
        self.assertEqual(over_http(proxy, "/", CALL, "other.example.org")[0], 403)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
