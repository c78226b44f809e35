#!/usr/bin/env python3
"""`tandem settle` on the contracts of protocol version 2: data, freezes, competing proofs and rewards.

    test_daemon.py TANDEM L1_BATCHES NODE_MODULES [TEST...]

The L1 is an anvil with the chain that release 0.1 left behind, upgraded once for all tests. It has three batches, one
of them final. Later ones are made by batches.c, and a mock verifier accepts any proof. Blocks come when a test asks.
The class Proving has a new local network instead, and ends with one real proof."""
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys
import tarfile
import tempfile
import threading
import unittest
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

sys.dont_write_bytecode = True
ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / part) for part in ("lint", "bench", "testnet")]

from counted import run_counted  # noqa: E402
from endpoint import Endpoint, error  # noqa: E402
from peer import Anvil, find_program  # noqa: E402
from waiting import free_base, until  # noqa: E402

TANDEM, BATCHES, MODULES, *CHOSEN = sys.argv[1:]
del sys.argv[1:]
CONTRACTS = ROOT / "build/forge/out"
CHAIN = "0xe1aa25618fa0c7a1cfdab5d6b456af611873b629"
STRANGER = "0x70997970c51812dc3a010c7d01b50e0d17dc79c8"
DEPLOYER = "0xa0ee7a142d267c1f36714e4a8f75612f20a79720"
CHUNK, CURSOR, GWEI, DAY_S = 126_976, 340, 10**9, 86_400
PATIENCE_S, PROOF_S = 240, 1800
RETURNS_TRUE = "0x60015f5260205ff3"
# For the point evaluation precompile: the zero polynomial at zero.
INFINITY_OPENING = ("010657f37554c781402a22917dee2f75def7ab966d7b770905398eba3c444014" + "00" * 64 +
                    ("c0" + "00" * 47) * 2)
NO_ANVIL_BLOBS = error("Method not found", -32601)


def unpack(folder):
    with tarfile.open(ROOT / "tests/fixtures/release-0.1/network/network.tar.xz") as archive:
        archive.extractall(folder)
    return pathlib.Path(folder) / "testnet"


def run(*words):
    return subprocess.run([str(word) for word in words], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=PATIENCE_S, check=False)


@contextlib.contextmanager
def beacon_api(blob_of, fulu):
    """Has slot n at time 1 + n. blob_of(time) gives that block's blobs."""
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):  # noqa: N802
            *_, kind, last = self.path.split("?")[0].split("/")
            data = {"genesis": {"genesis_time": "1"}, "spec": {"SECONDS_PER_SLOT": "1"}}.get(last)
            if kind == ("blobs" if fulu else "blob_sidecars"):
                data = [blob if fulu else {"blob": blob} for blob in blob_of(1 + int(last))]
            body = json.dumps({"data": data}).encode()
            self.send_response(404 if data is None else 200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


class Case(unittest.TestCase):
    FORK = "osaka"

    @classmethod
    def setUpClass(cls):
        net = unpack(cls.enterClassContext(tempfile.TemporaryDirectory()))
        options = ["--hardfork", cls.FORK, "--gas-limit", "60000000", "--slots-in-an-epoch", "4"]
        cls.l1 = cls.enterClassContext(Anvil(find_program(MODULES), options + ["--load-state", net / "l1/state.json"]))
        for _ in range(2):
            done = run(TANDEM, "l1", "upgrade", "--contracts", CONTRACTS, "--json", "--home", net / "n3", "--l1",
                       cls.l1.url, "--sender", net / "l1/deployer", "--l1.confirmations", "latest")
            assert done.returncode == 0, done.stderr
            cls.l1.request("anvil_mine", ["0x2", hex(100)])
        cls.l1.request("anvil_setCode", [json.loads(done.stdout)["verifier"], RETURNS_TRUE])
        with contextlib.suppress(RuntimeError):  # anvil loads the trusted setup, for longer than the daemon waits
            cls.l1.request("eth_call", [{"to": f"0x{10:040x}", "data": "0x" + INFINITY_OPENING}, "latest"])
        cls.l1.request("evm_setAutomine", [False])

    def setUp(self):
        self.net = unpack(self.enterContext(tempfile.TemporaryDirectory()))
        self.home, self.process, self.count = self.net / "n3", None, 3
        for path in (*(self.home / "l1").glob("*.db*"), self.home / "data/l1/status.json"):
            path.unlink()
        self.addCleanup(self.l1.request, "evm_revert", [self.l1.request("evm_snapshot", [])])
        self.addCleanup(self.l1.request, "anvil_dropAllTransactions", [])
        self.endpoint = self.enterContext(Endpoint(self.l1.url))
        self.addCleanup(self.stop)

    def add(self, size, version=2):
        """Returns the new batch's data."""
        done = run(BATCHES, "add", self.net, self.count, version, size)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.count += 1
        return bytes.fromhex(done.stdout)

    def settle(self, *options):
        with open(self.home / "settle.log", "a") as log:
            self.process = subprocess.Popen(
                [TANDEM, "settle", "--home", self.home, "--l1.endpoints", self.endpoint.url,
                 "--l1.resubmit_after", "1s", *options], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def stop(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
        self.process = None

    def log(self):
        return (self.home / "settle.log").read_text()

    def wait(self, what, condition, mining=True, seconds=PATIENCE_S):
        """A block comes after each of the daemon's looks at L1."""
        seen = [self.endpoint.calls["eth_getBlockByNumber"]]

        def look():
            self.assertIsNone(self.process.poll(), self.log())
            if condition():
                return True
            if mining and self.endpoint.calls["eth_getBlockByNumber"] > seen[0]:
                seen[0] = self.endpoint.calls["eth_getBlockByNumber"]
                self.mine()
            return False

        try:
            until(what, look, seconds)
        except AssertionError as failure:
            raise AssertionError(f"{failure}\n{self.log()}") from None

    def mine(self, seconds=1):
        self.l1.request("evm_increaseTime", [seconds])
        self.l1.request("evm_mine", [])

    def calldata(self, signature, *words):
        selector = self.l1.request("web3_sha3", ["0x" + signature.encode().hex()])[:10]
        return selector + "".join(f"{word:064x}" for word in words)

    def read(self, to, signature, *words):
        answer = self.l1.request("eth_call", [{"to": to, "data": self.calldata(signature, *words)}, "latest"])[2:]
        return [int(answer[at:at + 64], 16) for at in range(0, len(answer), 64)]

    def peer(self, name):
        return f"0x{self.read(CHAIN, name + '()')[0]:040x}"

    def send(self, data, sender=STRANGER, to=CHAIN, value=0):
        self.l1.request("anvil_impersonateAccount", [sender])
        self.l1.request("anvil_setBalance", [sender, hex(value + 10**18)])
        sent = self.l1.request("eth_sendTransaction",
                               [{"from": sender, "to": to, "data": data, "gas": hex(2_000_000), "value": hex(value)}])
        self.mine()
        self.assertEqual(self.l1.request("eth_getTransactionReceipt", [sent])["status"], "0x1")

    def commit_without_data(self):
        self.send("0x" + run(BATCHES, "calls", self.net, self.count - 1).stdout.split()[0])

    def prove(self, number):
        self.send("0x" + run(BATCHES, "calls", self.net, number).stdout.split()[1])

    def committed(self):
        self.wait("the commit", lambda: self.read(CHAIN, "status()")[0] == self.count)

    def fetch(self, *sources, number=None, url=None):
        number = self.count - 1 if number is None else number
        return run(BATCHES, "fetch", self.net, number, url or self.l1.url, *sources)

    def assert_published(self, data, *sources, **where):
        done = self.fetch(*sources, **where)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertTrue(done.stdout.split() == [data.hex(), data[-CURSOR:].hex()], "other data came back")

    def selector(self, function):
        chunks = "(uint32,bytes32,bytes32,bytes32,bytes,bytes)[]"
        batch = "(" + ",".join(["uint64"] * 10 + ["bytes32"] * 10) + ")"
        return self.calldata({"publish": f"publish({chunks})",
                              "commit": f"commitChunks({batch},uint256,bytes,{chunks})"}[function])

    def sent(self, function):
        """The accepted transactions that call it, one for each nonce; those of the first batches' cursors left out."""
        selector = bytes.fromhex(self.selector(function)[2:])
        return list({tx.nonce: tx for tx in self.endpoint.accepted
                     if tx.data[:4] == selector and b"TandemState1" not in tx.data}.values())

    def blobs(self, function):
        return [tx.blobs for tx in self.sent(function)]


class Osaka(Case):
    def test_short_data_is_calldata_and_long_data_blobs_with_the_rest_ahead(self):
        short, long = self.add(400), self.add(13 * CHUNK + 100)
        self.settle()
        self.wait("the short batch", lambda: self.read(CHAIN, "status()")[0] == 4)
        self.wait("two transactions before any block", lambda: len(self.sent("publish")) == 2, mining=False)
        self.committed()
        self.assertEqual((self.blobs("publish"), self.blobs("commit")), ([6, 1], [0, 6]))
        self.assertIn(long[-100:], self.sent("commit")[1].data)
        self.assert_published(short, number=3)
        self.assert_published(long)

    def test_blobs_are_read_from_a_beacon_api_or_a_node_and_checked(self):
        data = self.add(500)
        self.settle("--l1.data", "blobs")
        self.committed()
        self.stop()
        self.assertEqual(self.blobs("commit"), [1])
        blocks = (self.l1.request("eth_getBlockByNumber", [hex(n), True])
                  for n in range(int(self.l1.request("eth_blockNumber", []), 16), 0, -1))
        time, versioned = next((int(block["timestamp"], 16), tx["blobVersionedHashes"][0])
                               for block in blocks for tx in block["transactions"] if tx["type"] == "0x3")
        blob = self.l1.request("anvil_getBlobByHash", [versioned])
        wrong = blob[:-2] + ("00" if blob[-2:] != "00" else "01")
        self.endpoint.quirk = lambda method, _: method == "anvil_getBlobByHash" and NO_ANVIL_BLOBS
        for fulu in (True, False):
            with beacon_api(lambda at: [wrong, blob] if at == time else [], fulu) as beacon:
                self.assert_published(data, beacon, url=self.endpoint.url)
        with beacon_api(lambda _: [wrong], True) as beacon, Endpoint(self.l1.url) as node:
            node.quirk = lambda method, _: {"result": "0x" + data[::-1].hex()}
            failed = self.fetch(beacon, node.url, url=self.endpoint.url)
            self.assertIn("no source has chunk 0 of batch 3", failed.stderr)
            node.quirk = lambda method, _: method == "tandem_getChunk" and {"result": "0x" + data.hex()}
            self.assert_published(data, beacon, node.url, url=self.endpoint.url)

    def test_a_stale_chunk_is_published_again_and_a_fresh_one_is_not(self):
        data = self.add(2 * CHUNK + 400)
        self.endpoint.refuse = lambda tx: len(tx.data) > CHUNK + 1000 and "insufficient funds"  # the commit
        self.settle("--l1.data", "calldata")
        self.wait("a chunk is ahead", lambda: self.endpoint.rejected)
        self.stop()
        self.assertEqual(self.blobs("publish"), [0])
        for path in (self.home / "l1").glob("*.db*"):
            path.unlink()
        self.mine(7 * DAY_S + 1)
        self.endpoint.refuse = None
        self.settle("--l1.data", "calldata")
        self.committed()
        self.assertEqual((self.blobs("publish"), self.blobs("commit")), ([0, 0], [0]))
        self.assert_published(data)

    def test_blobs_outlive_a_kill_and_a_reorg(self):
        data = self.add(5000)
        self.settle()
        self.committed()
        self.stop()
        commit, = self.sent("commit")
        self.l1.request("anvil_reorg", [1, []])
        self.l1.request("anvil_dropAllTransactions", [])
        self.assertEqual((commit.blobs, self.read(CHAIN, "status()")[0]), (1, 3))
        self.settle()
        self.committed()
        self.assertEqual([(tx.nonce, tx.blobs) for tx in self.sent("commit")], [(commit.nonce, 1)])
        self.assert_published(data)

    def test_calldata_takes_over_where_pools_refuse_blobs(self):
        data = self.add(5000)
        self.endpoint.refuse = lambda tx: tx.blobs > 0 and "transaction type not supported"
        self.settle()
        self.committed()
        self.assertEqual(self.blobs("commit"), [0])
        self.assertRegex(self.log(), "T1425.*take no blobs|take no blobs.*T1425")
        self.assert_published(data)

    def test_calldata_takes_over_where_blobs_cannot_be_estimated_or_cost_more(self):
        def without_blobs(method, params):
            if method == "eth_estimateGas" and params[0].pop("blobVersionedHashes", None):
                return self.endpoint.forward(method, params)
            return None

        def dear_blobs(method, params):
            if method != "eth_feeHistory":
                return None
            answer = self.endpoint.forward(method, params)
            answer["result"]["baseFeePerBlobGas"][-1] = hex(90 * GWEI)
            return answer

        for self.endpoint.quirk in (without_blobs, dear_blobs):
            self.add(5000)
            self.settle()
            self.committed()
            self.stop()
        self.assertEqual((self.blobs("commit"), self.log().count("T1425")), ([0, 0], 1))

    def test_what_a_stranger_left_out_of_a_version_1_batch_is_published(self):
        data = self.add(CHUNK + 5000, version=1)
        self.commit_without_data()
        self.assertIn("committed without its data", self.fetch().stderr)
        self.settle()
        self.wait("its data and cursor", lambda: len(self.sent("publish")) == 4)
        own = self.add(CHUNK + 9000, version=1)  # in pieces ahead of its commit
        self.committed()
        self.wait("the next cursor", lambda: len(self.sent("publish")) == 5)
        self.mine()
        self.assert_published(data, number=3)
        self.assert_published(own)

    def test_data_is_found_after_a_stranger_dropped_a_batch_and_committed_it_without(self):
        first = self.fetch(number=1).stdout.split()[0]
        self.mine(3601)
        self.send(self.calldata("dropUnproven()"))
        self.count = 2
        self.commit_without_data()
        self.assertEqual(self.fetch().stdout.split()[:1], [first])

    def test_commits_go_on_in_a_fault_freeze_and_stop_in_a_closed_era(self):
        self.send(self.calldata("faultFreeze()"), self.peer("council"))
        self.add(400)
        self.settle()
        self.committed()
        self.assertIn("frozen on L1", self.log())
        self.send(self.calldata("resume()"), self.peer("governor"))
        self.send(self.calldata("closeEra()"), self.peer("governor"))
        self.add(400)
        self.wait("the reason", lambda: "era 0 is closed on L1" in self.log())
        self.assertEqual(len(self.sent("commit")), 1)

    def test_the_standing_has_freezes_the_era_and_old_and_new_pending_upgrades(self):
        def standing():
            return json.loads(run(BATCHES, "standing", self.net, 0, self.l1.url).stdout)

        def schedule(salt):
            types = "address,uint256,bytes,bytes32,bytes32"
            self.send(self.calldata(f"schedule({types},uint256)", 1, 0, 6 * 32, 0, salt, DAY_S, 0), DEPLOYER, timelock)
            return self.read(timelock, f"hashOperation({types})", 1, 0, 5 * 32, 0, salt, 0)[0]

        timelock = self.peer("governor")
        self.assertEqual(standing(), {"closed": 0, "frozen": 0, "backed": 0, "complete": 1, "upgrades": 0})
        schedule(1)
        self.l1.request("anvil_mine", [hex(70)])
        schedule(2)
        self.send(self.calldata("cancel(bytes32)", schedule(3)), DEPLOYER, timelock)
        self.send(self.calldata("closeEra()"), timelock)
        self.send(self.calldata("faultFreeze()"), self.peer("council"))
        self.assertEqual(standing(), {"closed": 1, "frozen": 1, "backed": 0, "complete": 1, "upgrades": 2})

    def test_rewards_get_the_cursor_of_a_finalized_proof_once_the_chain_is_backed(self):
        chain_id, rewards, bridge = 271828, self.peer("rewards"), self.peer("bridge")
        for number in (3, 4):
            self.add(400)
            if number == 3:
                self.settle()
            else:
                (self.home / f"data/l1/cursors/{number:020}").unlink()  # then it comes from L1
            self.committed()
            self.prove(number)
            self.wait("finality", lambda: self.read(CHAIN, "status()")[2] == self.count)
            missing, = self.read(bridge, "unbacked(uint64)", chain_id)
            if missing:
                self.assertEqual(self.read(rewards, "burned(uint64)", chain_id), [0])
                self.send(self.calldata("payIn(uint64)", chain_id), to=bridge, value=missing)
            self.wait("the reward", lambda: self.read(rewards, "burned(uint64)", chain_id) == [number * GWEI])
        self.assertNotIn("would refuse", self.log())


class Prague(Case):
    FORK = "prague"

    def test_blobs_are_sent_with_the_proofs_that_the_pool_takes(self):
        data = self.add(5000)
        self.endpoint.refuse = lambda tx: tx.cell_proofs and "unexpected eip-7594 sidecar before osaka"
        self.settle()
        self.committed()
        self.add(5000)
        self.committed()
        self.assertEqual((self.blobs("commit"), len(self.endpoint.rejected)), ([1, 1], 1))
        self.assert_published(data, number=3)


def ask(url, method, *params):
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
    with urllib.request.urlopen(urllib.request.Request(url, body, {"Content-Type": "application/json"}),
                                timeout=PATIENCE_S) as answer:
        return json.load(answer)["result"]


class Proving(Case):
    BENEFICIARY = "0x00000000000000000000000000000000000000b1"

    @classmethod
    def setUpClass(cls):
        """Runs a network without a prover until two batches follow the one that consumes a request."""
        cls.net, base = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "net", free_base()
        l1, l2 = f"http://127.0.0.1:{base + 9}", f"http://127.0.0.1:{base}"

        def request():
            words = "".join(f"{word:064x}" for word in (0, 0xD0, 50_000, 128, 0))
            return ask(l1, "eth_sendTransaction", {"from": STRANGER, "to": CHAIN, "data": "0x7a7b2eaf" + words,
                                                   "gas": hex(300_000), "value": hex(10**18)})

        def consumer():
            last = ask(l2, "tandem_getBatch", hex(consumer.next))
            consumer.next += last is not None and last["inboxTo"] == "0x0"
            return last is not None and last["inboxTo"] != "0x0"

        def committed():
            return int(ask(l1, "eth_call", {"to": CHAIN, "data": "0x200d2ed2"}, "latest")[2:66] or "0", 16)

        try:
            done = run(TANDEM, "testnet", "up", "--dir", cls.net, "--base-port", base, "--prover", "cpu",
                       "--epoch-length", 64, "--block-interval", 250, "--detach")
            assert done.returncode == 0, done.stderr
            os.kill(json.loads((cls.net / "testnet.json").read_text())["services"][2]["pid"], signal.SIGKILL)
            until("the contracts", lambda: ask(l2, "tandem_l1Contracts")["registry"], PATIENCE_S)
            until("the first batch", lambda: ask(l2, "tandem_getBatch", "0x0"), PATIENCE_S)
            request()
            consumer.next = 0
            until("a batch with a request", consumer, PATIENCE_S)
            cls.consumer = consumer.next
            until("the batches after it", lambda: committed() > cls.consumer + 2, PATIENCE_S)
            before, after = (int(ask(l2, "tandem_getBatch", hex(cls.consumer + n))["lastBlock"], 16) for n in (0, 2))
            cls.blocks_of_two = after - before
        finally:
            run(TANDEM, "testnet", "down", "--dir", cls.net)
        cls.start_l1()

    @classmethod
    def start_l1(cls):
        options = ["--hardfork", "osaka", "--gas-limit", "60000000", "--slots-in-an-epoch", "4", "--no-mining",
                   "--load-state", cls.net / "l1/state.json"]
        cls.l1 = cls.enterClassContext(Anvil(find_program(MODULES), options))

    def setUp(self):
        self.home, self.process = self.net / "n0", None
        for path in (self.home / "l1").glob("*.db*"):
            path.unlink()
        self.forget_proofs()
        self.endpoint = self.enterContext(Endpoint(self.l1.url))
        self.addCleanup(self.stop)

    def forget_proofs(self):
        data = self.home / "data"
        for path in (*data.glob("jobs.db*"), data / "l1/proving", data / "l1/status.json"):
            path.unlink(missing_ok=True)

    def proving(self):
        path = self.home / "data/l1/status.json"
        proving = json.loads(path.read_text())["proving"] if path.exists() else None
        return proving and proving["stage"] != "planning" and proving["batches"]

    def settle_in_proofs_of(self, blocks):
        self.stop()
        self.settle("--prover.batch_blocks", str(blocks), "--prover.takeover_after", "0s",
                    "--l1.beneficiary", self.BENEFICIARY)

    def test_a_proof_meets_an_escape_round_and_outlives_a_shorter_proof_and_a_drop(self):
        verifier = f"0x{self.read(self.peer('verifierHub'), 'programOf(uint64)', 2)[0]:040x}"
        code = self.l1.request("eth_getCode", [verifier, "latest"])
        self.settle_in_proofs_of(1)
        self.wait("a proof of one batch", lambda: self.proving() == [0, 0])
        self.mine(601)
        self.send(self.calldata("escape()"))
        self.wait("a proof that consumes what is overdue", lambda: self.proving() == [0, self.consumer])

        first = self.consumer + 1
        self.stop()
        self.l1.request("anvil_setCode", [verifier, RETURNS_TRUE])
        self.prove(self.consumer)
        self.forget_proofs()  # the next one, of one batch, is planned already
        self.settle_in_proofs_of(self.blocks_of_two)
        self.wait("a proof of the next two", lambda: self.proving() == [first, first + 1])
        self.stop()
        self.mine()
        self.prove(first)
        self.l1.request("anvil_setCode", [verifier, code])
        committed = self.read(CHAIN, "status()")[0]
        self.mine(3601)
        self.send(self.calldata("dropUnproven()"))
        not_open = {"error": {"code": 3, "message": "execution reverted", "data": self.calldata("EpochNotOpen()")}}
        self.endpoint.quirk = lambda method, params: (  # nobody commits them again
            method == "eth_estimateGas" and params[0]["data"].startswith(self.selector("commit")) and not_open)
        self.settle_in_proofs_of(self.blocks_of_two)
        with subprocess.Popen([TANDEM, "prover", "work", "--home", self.home], stdin=subprocess.DEVNULL,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as worker:
            try:
                self.wait("the proof", lambda: (self.home / f"data/l1/proofs/{first:020}").exists(), False, PROOF_S)
            finally:
                worker.kill()
        self.wait("L1 takes it", lambda: self.read(CHAIN, "status()")[:2] == [committed, first + 2])
        last = self.read(CHAIN, "proofs()")[1] - 1
        self.assertEqual(self.read(CHAIN, "proofOf(uint64)", last)[2], int(self.BENEFICIARY, 16))
        self.wait("its reward", lambda: self.read(self.peer("rewards"), "nextProof(uint64)", 271828) == [last + 1])


if __name__ == "__main__":
    if find_program(MODULES) is None or not CONTRACTS.exists():
        print("SKIP settlement daemon: needs anvil and the compiled contracts (`make l1-daemon`)")
        print("0 passed, 0 failed, 1 skipped")
        sys.exit(0)
    unittest.defaultTestLoader.testNamePatterns = [f"*{name}*" for name in CHOSEN] or None
    sys.exit(run_counted(__name__))
