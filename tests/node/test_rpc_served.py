#!/usr/bin/env python3
"""JSON-RPC of a real node: host names, paths, batches, binary frames, the mempool over a restart, and nginx with the
configuration of docs/operate/proxy.md. Usage: test_rpc_served.py TANDEM"""
import contextlib
import http.client
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest
import zlib

sys.dont_write_bytecode = True
TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "lint"), str(TESTS / "testnet")]

from counted import run_counted  # noqa: E402
from transfer import keccak, rlp, sign  # noqa: E402
from waiting import DEADLINE_S, until  # noqa: E402

BINARY = sys.argv[-1]

import test_home as home_test  # noqa: E402  (it takes BINARY from sys.argv)

NGINX = shutil.which("nginx", path=os.environ["PATH"] + ":/usr/sbin")
CALL = {"jsonrpc": "2.0", "id": 1, "method": "eth_chainId"}
CHAIN_ID = home_test.GENESIS["chainId"]
GENESIS = {
    **{key: value for key, value in home_test.GENESIS.items() if key not in ("nativeLimit", "txNativeMax")},
    "version": 2, "nativeTarget": 40000000, "dataTarget": 100000, "blockIntervalMs": 200,
    "alloc": {home_test.ADDRESS: {"balance": hex(10**22), "nonce": 0, "code": "0x", "storage": {}}},
}


def free_ports(*names):
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in names]
        return {name: s.getsockname()[1] for name, s in zip(names, sockets)}


def transfer(nonce):
    fields = [CHAIN_ID, nonce, 1, 10**11, 21000, b"\xe0" * 20, 1, b"", []]
    signature = sign(int(home_test.KEY, 16), keccak(b"\x02" + rlp(fields)), 1000 + nonce)
    return "0x02" + rlp(fields + list(signature)).hex()


def request(port, path="/", body=None, host="localhost"):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=DEADLINE_S)) as connection:
        connection.request("POST" if body else "GET", path, body and json.dumps(body), {"Host": host})
        reply = connection.getresponse()
        return reply.status, reply.read().decode()


def over_websocket(port, host, call, replies=1):
    """Sends `call` in a binary frame; returns the status of the upgrade and the first messages."""
    with socket.create_connection(("127.0.0.1", port), DEADLINE_S) as s, s.makefile("rb") as stream:
        s.sendall(f"GET /v1/key HTTP/1.1\r\nHost: {host}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                  f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {'A' * 22}==\r\n\r\n".encode())
        status = int(stream.readline().split()[1])
        if status != 101:
            return status, []
        while stream.readline().strip():
            pass
        text = json.dumps(call).encode()
        s.sendall(bytes([0x82, 0x80 | len(text), 0, 0, 0, 0]) + text)
        messages = []
        for _ in range(replies):
            kind, length = stream.read(2)
            assert kind == 0x81, kind
            messages.append(json.loads(stream.read(length if length < 126 else int.from_bytes(stream.read(2), "big"))))
        return status, messages


class Served(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.home = self.folder / "home"
        (self.folder / "g.json").write_text(json.dumps(GENESIS))
        self.run_ok("init", "--genesis", self.folder / "g.json")
        self.ports = free_ports("p2p.listen", "rpc.http", "rpc.ws", "ops.listen", "nginx")

    def run_ok(self, *arguments):
        done = home_test.tandem(*arguments, home=self.home)
        self.assertEqual(done.returncode, 0, done.stderr)

    def make_validator(self):
        password = home_test.secret(self.home, "password", "a-password\n")
        self.run_ok("keys", "import", "validator", home_test.secret(self.folder, "raw", home_test.KEY), "--light",
                    "--password-file", password)
        self.run_ok("guard", "new")
        return "--node.role=validator", "--signer.password_file=password"

    def spawn(self, *command):
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        self.addCleanup(self.stop, process)
        return process

    def stop(self, process):
        process.terminate()
        return process.wait(DEADLINE_S)

    def await_port(self, process, name):
        def listens():
            with socket.socket() as s:
                return s.connect_ex(("127.0.0.1", self.ports[name])) == 0
        until(name, lambda: process.poll() is not None or listens())
        self.assertIsNone(process.poll())

    def start(self, *flags):
        """Without flags a follower, which gets no blocks."""
        ports = [f"--{option}=127.0.0.1:{port}" for option, port in self.ports.items() if option != "nginx"]
        role = [] if "--node.role=validator" in flags else ["--node.role=follower"]
        node = self.spawn(BINARY, "start", "--home", self.home, "--log.file=logs/t.log", "--storage.min_free_bytes=0",
                          *role, *ports, *flags)
        self.await_port(node, "ops.listen")
        return node

    def rpc(self, method, *params):
        answer = json.loads(request(self.ports["rpc.http"], body={**CALL, "method": method, "params": params})[1])
        self.assertNotIn("error", answer)
        return answer["result"]

    def known(self, hashes):
        return [self.rpc("eth_getTransactionByHash", one) is not None for one in hashes]

    def test_names_are_refused_until_they_are_allowed(self):
        def statuses(host):
            return (request(self.ports["rpc.http"], "/rpc/v1?key=1", CALL, host)[0],
                    over_websocket(self.ports["rpc.ws"], host, CALL)[0],
                    request(self.ports["ops.listen"], "/metrics", host=host)[0])
        node = self.start()
        self.assertEqual(statuses("localhost"), (200, 101, 200))
        self.assertEqual(statuses("node_1"), (403, 403, 403))
        self.assertIn("allowed_hosts", request(self.ports["rpc.http"], "/", CALL, "node_1")[1])
        self.stop(node)
        self.start("--rpc.allowed_hosts=node_1,*.example.org", "--ops.allowed_hosts=node_1")
        self.assertEqual(statuses("node_1:80"), (200, 101, 200))
        self.assertEqual(statuses("rpc.example.org"), (200, 101, 403))
        self.assertEqual(statuses("node_2"), (403, 403, 403))
        done = home_test.tandem("config", "show", "--rpc.allowed_hosts=https://node:80", home=self.home)
        self.assertIn("without scheme or port", done.stderr)

    def test_the_batch_limit_is_an_option(self):
        self.start("--rpc.max_batch_calls=1500")
        self.assertEqual(len(json.loads(request(self.ports["rpc.http"], body=[CALL] * 1500)[1])), 1500)
        self.assertIn("more than 1500 calls", request(self.ports["rpc.http"], body=[CALL] * 1501)[1])
        genesis = bytes.fromhex(self.rpc("eth_getBlockByNumber", "0x0", False)["hash"][2:])
        self.assertEqual(self.rpc("eth_config")["current"]["forkId"], f"0x{zlib.crc32(genesis):08x}")

    def test_transactions_outlive_a_restart_and_are_validated_again(self):
        node = self.start()
        hashes = [self.rpc("eth_sendRawTransaction", transfer(nonce)) for nonce in (0, 1, 3)]
        self.assertEqual(self.stop(node), 0)
        journal = self.home / "data/chain.db.mempool"
        saved = journal.read_bytes()
        validator = self.make_validator()
        node = self.start(*validator)
        self.assertEqual(self.rpc("eth_sendRawTransactionSync", transfer(2))["gasUsed"], hex(21000))
        for one in hashes:
            self.assertEqual(until("a receipt", lambda: self.rpc("eth_getTransactionReceipt", one))["status"], "0x1")
        self.stop(node)
        self.assertFalse(journal.exists())
        journal.write_bytes(saved)
        self.start(*validator)
        self.assertRegex((self.home / "logs/t.log").read_text(), "mempool restored +txs=0 dropped=3")
        self.assertEqual(self.rpc("eth_getTransactionReceipt", hashes[0])["status"], "0x1")

    def test_a_damaged_journal_costs_its_damaged_lines(self):
        node = self.start()
        hashes = [self.rpc("eth_sendRawTransaction", transfer(nonce)) for nonce in range(3)]
        self.stop(node)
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
            self.stop(node)
        journal.write_bytes(head + first + second + third)
        self.start("--mempool.max_txs=2")
        self.assertEqual(self.known(hashes), [True, True, False])

    @unittest.skipIf(NGINX is None, "no nginx (Debian: apt-get install nginx)")
    def test_nginx_as_the_manual_configures_it(self):
        page = (TESTS.parent / "docs/operate/proxy.md").read_text()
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
        self.await_port(self.spawn(NGINX, "-e", "stderr", "-p", self.folder, "-c", self.folder / "nginx.conf"), "nginx")
        status, text = request(proxy, "/v1/key", [CALL] * 1000, "rpc.example.org")
        self.assertEqual((status, [one["result"] for one in json.loads(text)]), (200, [hex(CHAIN_ID)] * 1000))
        subscribe = {**CALL, "method": "eth_subscribe", "params": ["newHeads"]}
        _, (answer, head) = over_websocket(proxy, "rpc.example.org", subscribe, replies=2)
        self.assertEqual(head["params"]["subscription"], answer["result"])
        self.assertIn("# TYPE tandem_", request(proxy, "/metrics", host="metrics.example.org")[1])
        self.assertEqual(request(proxy, "/", CALL, "other.example.org")[0], 403)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
