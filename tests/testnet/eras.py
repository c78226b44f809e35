#!/usr/bin/env python3
"""A chain that has lost its validators, on a local network with an L1 whose clock the test moves.

halt    two offline newcomers halt it; operators evict them and start an era; a false escape batch freezes it
escape  all validators are deleted; a user rebuilds, escapes and claims; a new validator starts an era

L1's verifier is replaced by one that accepts everything.  With --prove, the last escape batch has a real proof.
Usage: eras.py TANDEM NODE_MODULES [--prove] [halt|escape]"""
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request

sys.dont_write_bytecode = True
ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / part) for part in ("lint", "bench")]

from counted import run_counted  # noqa: E402
from peer import find_program  # noqa: E402
from waiting import free_base, until  # noqa: E402

BINARY, MODULES, *CHOICES = sys.argv[1:]
del sys.argv[1:]
PROVE = "--prove" in CHOICES
PARTS = set(CHOICES) - {"--prove"} or {"halt", "escape"}
CAST = find_program(ROOT / "tests/e2e/node_modules", "cast")
ETHER = 10**18
PATIENCE_S, PROOF_S = 180, 1500
EPOCH = 64
HALT_S, OVERDUE_S, ESCAPE_FINALITY_S, SEAL_S = 300, 600, 60, 3600
ACCEPT_ALL = "0x600160005260206000f3"
BATCH = "(" + ",".join(["uint64"] * 10 + ["bytes32"] * 10) + ")"
LAST_BLOCK, INBOX_TO, POST_STATE = 4, 8, 12  # words of a Batch


def word(value):
    return f"{value if isinstance(value, int) else int(value, 16):064x}"


def words(data):
    return [int(data[i:i + 64], 16) for i in range(2, len(data), 64)]


def ask(port, method, *params):
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{port}", body, {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=30) as answer:
        said = json.load(answer)
    assert "result" in said, (method, said)
    return said["result"]


class Network(unittest.TestCase):
    def up(self, spare):
        if CAST is None or any(find_program(MODULES, name) is None for name in ("anvil", "forge")):
            self.skipTest("no anvil, forge and cast for this machine among npm's packages (make eras)")
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "net"
        self.base = free_base()
        self.run_program(BINARY, "l1", "build", ROOT)
        self.addCleanup(self.down)
        said = self.net("up", "--base-port", self.base, "--l1", "anvil", "--prover", "off", "--block-interval", 250,
                        "--epoch-length", EPOCH, "--spare", spare, "--faults", "--detach")
        self.keys = re.findall(r" key (0x[0-9a-f]{64})", said)
        self.accounts = self.l1("eth_accounts")
        self.wait("the contracts", lambda: self.l2("tandem_l1Contracts")["registry"])
        self.contracts = self.l2("tandem_l1Contracts")
        self.verifier = f"0x{self.read('verifierHub', 'programOf(uint64)', 2)[0]:040x}"
        self.verifier_code = self.l1("eth_getCode", self.verifier, "latest")
        self.l1("anvil_setCode", self.verifier, ACCEPT_ALL)

    def down(self):
        subprocess.run([BINARY, "testnet", "down", "--dir", self.dir], capture_output=True, timeout=120, check=False)

    def run_program(self, *args, code=0):
        done = subprocess.run(list(map(str, args)), capture_output=True, stdin=subprocess.DEVNULL, text=True,
                              timeout=PATIENCE_S, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return (done.stdout + done.stderr).strip()

    def net(self, *args):
        return self.run_program(BINARY, "testnet", *args, "--dir", self.dir)

    def tandem(self, home, *args, code=0):
        return self.run_program(BINARY, *args, "--home", self.dir / home, code=code)

    def start(self, home, *args):
        """A command that runs until the test ends it; its output is in process.log."""
        log = self.dir / f"{home}-{args[0]}-{time.monotonic_ns()}.log"
        with log.open("w") as out:
            process = subprocess.Popen([BINARY, *map(str, args), "--home", self.dir / home], stdout=out, stderr=out,
                                       stdin=subprocess.DEVNULL)
        process.log = log
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)
        return process

    def wait(self, what, condition, seconds=PATIENCE_S):
        def holds():
            time.sleep(0.3)
            try:
                return condition()
            except OSError:  # a node opens its files again
                return False
        print("…", what, flush=True)
        return until(what, holds, seconds)

    # ---- L1

    def l1(self, method, *params):
        return ask(self.base + 9, method, *params)

    def keccak(self, text):
        return self.l1("web3_sha3", "0x" + text.encode().hex())

    def calldata(self, function, *values):
        return self.keccak(function)[:10] + "".join(map(word, values))

    def call(self, address, function, *values):
        return self.l1("eth_call", {"to": address, "data": self.calldata(function, *values)}, "latest")

    def read(self, contract, function, *values):
        return words(self.call(self.contracts[contract], function, *values))

    def send(self, contract, function, *values, sender=None):
        tx = self.l1("eth_sendTransaction", {"from": sender or self.accounts[8], "to": self.contracts[contract],
                                             "data": self.calldata(function, *values)})
        receipt = until(function, lambda: self.l1("eth_getTransactionReceipt", tx))
        self.assertEqual(receipt["status"], "0x1", function)

    def status(self):
        names = ("committed", "proven", "finalized", "last_block", "last_time", "consumed", "epochs", "frozen")
        return dict(zip(names, self.read("chain", "status()")))

    def batch(self, number):
        topics = [self.keccak(f"Committed(uint64,bytes32,{BATCH})"), "0x" + word(number)]
        logs = self.l1("eth_getLogs", {"address": self.contracts["chain"], "fromBlock": "0x0", "topics": topics})
        return words(logs[-1]["data"])

    def prove_committed(self):
        """Returns the last batch."""
        status = self.status()
        parent = self.batch(status["proven"] - 1) if status["proven"] else [0] * 20
        last = self.batch(status["committed"] - 1)
        self.send("chain", f"proveFrom(uint64,{BATCH},{BATCH},address)", status["proven"], *parent, *last, 0)
        return last

    def prove_with(self, receipt):
        """Leaves no request outside the proven batches: the first commit makes one for the fee floor."""
        def ready():
            status = self.status()
            return status["last_block"] >= int(receipt["blockNumber"], 16) and status["consumed"] == self.requests()
        self.wait("its batch on L1", ready)
        return self.prove_committed()

    def requests(self):
        return self.read("chain", "origin()")[0]

    def warp(self, seconds):
        """L1's clock, and the nodes' with it."""
        self.l1("evm_increaseTime", seconds)
        self.l1("evm_mine")
        ahead_s = int(self.l1("eth_getBlockByNumber", "latest", False)["timestamp"], 16) - int(time.time())
        for folder in self.dir.glob("n*/fault"):
            (folder / "clock").write_text(f"{ahead_s * 1000}\n")

    def members(self):
        code = self.read("registry", "sets(uint256)", self.read("registry", "setCount()")[0] - 1)[0]
        return int(self.l1("eth_getCode", f"0x{code:040x}", "latest")[2:6], 16)

    # ---- L2

    def l2(self, method, *params, node=0):
        return ask(self.base + 10 * node, method, *params)

    def height(self, node=0):
        return int(self.l2("eth_blockNumber", node=node), 16)

    def hash_of(self, height, node=0):
        return (self.l2("eth_getBlockByNumber", hex(height), False, node=node) or {}).get("hash")

    def transfer(self, account, node=0):
        tx = self.run_program(CAST, "send", "--async", "--rpc-url", f"http://127.0.0.1:{self.base + 10 * node}",
                              "--private-key", self.keys[account], "--value", 1, self.accounts[0])
        return self.wait("a transfer", lambda: self.l2("eth_getTransactionReceipt", tx, node=node))

    def key_file(self, account):
        path = self.dir / f"account-{account}"
        path.write_text(self.keys[account])
        path.chmod(0o600)
        return path

    def force_withdrawal(self, account, amount):
        self.run_program(BINARY, "bridge", "withdraw", amount, "--force", "--no-wait", "--sender",
                         self.key_file(account), "--l1", f"http://127.0.0.1:{self.base + 9}", "--home", self.dir / "n0")

    def address(self, node):
        return json.loads(self.tandem(f"n{node}", "validator", "info", "--json"))["address"]

    def signatures(self, nodes, *command):
        files = [self.dir / f"signature-{node}" for node in nodes]
        for node, file in zip(nodes, files):
            said = self.tandem(f"n{node}", "validator", *command, "--out", file)
        return files, said


@unittest.skipUnless("halt" in PARTS, "not chosen")
class Halt(Network):
    def test_a_halted_chain_gets_a_new_era(self):
        self.up(spare=2)
        self.halt()
        self.evict()
        self.restart()
        self.join_later()
        self.answer_false_escape()

    def halt(self):
        self.net("fault", "kill", "n4,n5")
        self.kept = self.transfer(1)
        self.base_block = self.prove_with(self.kept)[LAST_BLOCK]
        self.lost = self.transfer(2)
        self.assertIn("does not count as halted", self.tandem("n0", "validator", "restart", "--yes", code=1))
        for node in (4, 5):
            self.tandem(f"n{node}", "validator", "join", "--stake", ETHER)
            self.warp(10)
        self.wait("the halt", lambda: "4 of 6 online" in self.net("logs", 0))
        self.dropped_hash = self.hash_of(self.base_block + 1)

    def evict(self):
        first, second = self.address(4), self.address(5)
        files, _ = self.signatures(range(4), "evict", first)
        said = self.tandem("n0", "validator", "evict", first, "--send", *files, code=1)
        self.assertIn("more than half will do", said)
        self.warp(SEAL_S)
        self.assertIn("too few", self.tandem("n0", "validator", "evict", first, "--send", *files[:3], code=1))
        self.tandem("n0", "validator", "evict", first, "--send", *files[:3], files[3].read_text().strip())
        self.wait("a set of five", lambda: self.members() == 5)
        self.assertIn("must be made again", self.tandem("n0", "validator", "evict", second, "--send", *files, code=1))
        self.signatures(range(4), "evict", second)
        self.wait("an eviction that nobody sends by hand", lambda: self.read("registry", "active()")[0] == 4)
        self.warp(SEAL_S)
        self.wait("a set of four", lambda: self.members() == 4)

    def restart(self):
        self.assertIn("nothing was signed", self.tandem("n0", "validator", "restart", code=1))
        files, said = self.signatures(range(3), "restart", "--yes")
        self.assertIn(f"after block {self.base_block},", said)
        self.assertIn("too few", self.tandem("n0", "validator", "restart", "--send", *files[:2], code=1))
        self.net("fault", "stop", "n3")
        self.tandem("n1", "validator", "restart", "--send", *files)
        self.wait("the new era's blocks", lambda: self.hash_of(self.base_block + 1) not in (None, self.dropped_hash))
        lost = self.lost["transactionHash"]
        again = self.wait("the dropped transfer", lambda: self.l2("eth_getTransactionReceipt", lost))
        self.assertNotEqual(again["blockHash"], self.lost["blockHash"])
        self.assertEqual(self.l2("eth_getTransactionReceipt", self.kept["transactionHash"]), self.kept)
        self.assertEqual(len(list(self.dir.glob("n0/data/chain.db.dropped-*"))), 1)
        self.wait("its second epoch on L1", lambda: self.status()["last_block"] > self.base_block + EPOCH)

    def join_later(self):
        """n3 slept through the start; then the quorum needs it, and n0 after a restart."""
        self.net("fault", "restart", "n3")
        self.net("fault", "kill", "n0")
        self.net("fault", "restart", "n0")
        self.net("fault", "stop", "n2")
        height = self.height(1) + 8
        self.wait("blocks with n0 and n3", lambda: min(self.height(0), self.height(3)) > height)
        self.assertEqual(self.hash_of(height, 3), self.hash_of(height, 0))
        self.assertIn("no evidence", self.tandem("n1", "validator", "slash"))
        self.prove_committed()

    def answer_false_escape(self):
        self.net("fault", "stop", "n3")
        self.force_withdrawal(3, "1ether")
        self.warp(OVERDUE_S)
        self.assertIn("tandem escape", self.tandem("n0", "validator", "restart", "--yes", code=1))
        self.send("chain", "escape()")
        opened, limit, _ = self.read("chain", "round()")
        number = self.status()["proven"]
        parent = self.batch(number - 1)
        inputs = self.l1("web3_sha3", "0x" + b"escape".hex() + f"{opened:016x}{limit:016x}")
        first, count = parent[LAST_BLOCK] + 1, limit - parent[INBOX_TO]
        false = [number, 2, parent[2], first, first + count - 1, opened, opened, parent[INBOX_TO], limit, 0,
                 self.read("chain", "batchHash(uint64)", number - 1)[0], parent[POST_STATE], 0xbad, 0xbad, inputs,
                 self.read("chain", "accumulator(uint64)", limit)[0], 0xbad, 0, 0, 0]
        self.send("chain", f"settleEscape({BATCH},address)", *false, self.accounts[8])
        self.wait("a daemon's proveFault", lambda: self.status()["frozen"])
        self.assertIn("a fault has frozen", self.tandem("n0", "escape", "--status"))


@unittest.skipUnless("escape" in PARTS, "not chosen")
class Escape(Network):
    USER = 3

    def test_a_user_leaves_without_validators(self):
        self.up(spare=1)
        self.lose_validators()
        self.escape_through_kill_and_reorg()
        self.escape_again()
        self.claim()
        self.start_era()

    def lose_validators(self):
        self.prove_with(self.transfer(self.USER))
        self.wait("an unproven batch", lambda: self.status()["committed"] > self.status()["proven"])
        self.old = [self.address(node) for node in range(4)]
        self.net("fault", "kill", "n0,n1,n2,n3,n4")
        self.force_withdrawal(self.USER, "3ether")
        for node in range(4):
            shutil.rmtree(self.dir / f"n{node}")
        shutil.rmtree(self.dir / "n4/data", ignore_errors=True)
        self.l1_url = f"http://127.0.0.1:{self.base + 9}"
        self.tandem("user", "rebuild", "--from-l1", "--l1", self.l1_url, "--contract", self.contracts["chain"])

    def escape(self, *more):
        return self.start("user", "escape", "--sender", self.key_file(self.USER), *more)

    def stage(self):
        return json.loads(self.tandem("user", "escape", "--status", "--json"))["stage"]

    def says(self, process, text, seconds=PATIENCE_S):
        def said():
            self.assertIn(process.poll(), (None, 0), process.log.read_text())
            return text in process.log.read_text()
        self.wait(f"escape says: {text}", said, seconds)

    def escape_through_kill_and_reorg(self):
        self.assertEqual(self.stage(), "not_overdue")
        self.assertIn("L1 has only", self.tandem("user", "escape", "--request", 99, code=1))
        self.l1("anvil_setCode", self.verifier, self.verifier_code)
        first = self.escape("--no-worker")
        self.says(first, "is overdue at")
        self.warp(OVERDUE_S)
        self.says(first, "proving: 0 of")
        first.kill()
        self.l1("anvil_setCode", self.verifier, ACCEPT_ALL)
        proven = self.status()["proven"]
        before = self.l1("evm_snapshot")
        self.second = self.escape("--no-worker")
        self.wait("the escape batch", lambda: self.status()["proven"] > proven)
        self.assertTrue(self.l1("evm_revert", before))
        self.assertEqual(self.status()["proven"], proven)
        self.wait("the escape batch after a reorg", lambda: self.status()["proven"] > proven)
        self.says(self.second, f"batch {proven} is proven, and can be finalized at")
        self.finish(self.second)
        self.assertNotIn("waiting", self.tandem("user", "prover", "list"), "the killed process left its jobs")

    def finish(self, process):
        self.warp(ESCAPE_FINALITY_S)
        self.says(process, "to claim")
        self.assertEqual(process.wait(60), 0)
        self.assertEqual(self.stage(), "done")

    def escape_again(self):
        """In a closed era nobody waits until a request is overdue."""
        self.run_program(BINARY, "bridge", "withdraw", "2ether", "--force", "--no-wait", "--sender",
                         self.key_file(self.USER), "--home", self.dir / "user")
        if PROVE:
            self.l1("anvil_setCode", self.verifier, self.verifier_code)
        process = self.escape() if PROVE else self.escape("--no-worker")
        self.says(process, "is proven, and can be finalized at", PROOF_S if PROVE else PATIENCE_S)
        self.finish(process)
        print(process.log.read_text())

    def claim(self):
        port = self.base + 70
        node = self.start("user", "start", f"--rpc.http=127.0.0.1:{port}", f"--rpc.ws=127.0.0.1:{port + 1}",
                          f"--ops.listen=127.0.0.1:{port + 1000}", f"--p2p.listen=127.0.0.1:{port + 22000}")
        self.wait("the user's node", lambda: self.height(7) == self.status()["last_block"])
        bridge = int(self.l1("eth_getBalance", self.contracts["bridge"], "latest"), 16)
        self.tandem("user", "bridge", "claim", "--sender", self.key_file(self.USER),
                    "--rpc", f"http://127.0.0.1:{port}")
        self.assertEqual(bridge - int(self.l1("eth_getBalance", self.contracts["bridge"], "latest"), 16), 5 * ETHER)
        self.assertIn("only answers requests", node.log.read_text())

    def start_era(self):
        timelock = self.contracts["timelock"]
        self.tandem("n4", "validator", "join", "--stake", ETHER)
        self.l1("anvil_impersonateAccount", timelock)
        self.l1("anvil_setBalance", timelock, hex(ETHER))
        for validator in self.old:
            self.send("registry", "evict(address,bytes)", validator, 64, 0, sender=timelock)
        self.warp(SEAL_S)
        self.send("registry", "seal(address[])", 32, 1, self.address(4))
        files, _ = self.signatures([4], "restart", "--yes")
        self.tandem("n4", "validator", "restart", "--send", *files)
        base = self.status()["last_block"]
        self.net("fault", "restart", "n4")
        self.wait("blocks of the new validator", lambda: self.height(4) > base + 3)
        block = int(self.transfer(self.USER, node=4)["blockNumber"], 16)
        self.wait("their batch on L1", lambda: self.status()["last_block"] >= block)
        self.wait("the user's node in the era", lambda: (self.dir / "user/era.json").exists())


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
