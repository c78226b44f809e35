#!/usr/bin/env python3
"""Validators come and go on a local network with an L1, which takes the batches of every set, with their data whatever its size.
Nothing is proven here: where a finalized batch is needed, anvil is told what `finalize` would have written.
Usage: validators.py TANDEM NODE_MODULES"""
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
import urllib.request

sys.dont_write_bytecode = True
ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / part) for part in ("lint", "bench")]

from counted import run_counted  # noqa: E402
from peer import find_program  # noqa: E402
from waiting import free_base, until  # noqa: E402

BINARY, MODULES = sys.argv[1:]
del sys.argv[1:]
CAST = find_program(ROOT / "tests/e2e/node_modules", "cast")
ETHER = 10**18
PATIENCE_S = 400
LEAVER, LIAR, JOINER, SECOND = 1, 2, 4, 5
MESSENGER = f"0x{0x8002:040x}"
RECORDED = "Recorded(uint64,bytes32,(uint32,bytes32,bytes32,bytes32)[])"
FINAL_EPOCH_SLOT = 7  # tests/settlement/l1/layout.txt


class Validators(unittest.TestCase):
    def setUp(self):
        if CAST is None or any(find_program(MODULES, name) is None for name in ("anvil", "forge")):
            self.skipTest("no anvil, forge and cast for this machine among npm's packages (make validators)")
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "net"
        self.base = free_base()
        self.run_program(BINARY, "l1", "build", ROOT)
        said = self.net("up", "--base-port", self.base, "--l1", "anvil", "--prover", "off", "--block-interval", 250,
                        "--epoch-length", 64, "--spare", 2, "--faults", "--detach")
        self.addCleanup(self.net, "down")
        self.keys = re.findall(r" key (0x[0-9a-f]{64})", said)
        self.wait("the contracts", lambda: self.l2("tandem_l1Contracts")["registry"])
        self.contracts = self.l2("tandem_l1Contracts")

    def run_program(self, *args, code=0):
        done = subprocess.run(list(map(str, args)), capture_output=True, stdin=subprocess.DEVNULL, text=True,
                              timeout=PATIENCE_S, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return (done.stderr if code else done.stdout).strip()

    def net(self, *args):
        return self.run_program(BINARY, "testnet", *args, "--dir", self.dir)

    def cast(self, *args):
        return self.run_program(CAST, *args)

    def validator(self, node, *args, code=0):
        return self.run_program(BINARY, "validator", *args, "--home", self.dir / f"n{node}", code=code)

    def info(self, node):
        return json.loads(self.validator(node, "info", "--json"))

    def ask(self, port, method, *params):
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
        request = urllib.request.Request(f"http://127.0.0.1:{port}", body, {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=30) as answer:
            said = json.load(answer)
        self.assertIn("result", said)
        return said["result"]

    def l1(self, method, *params):
        return self.ask(self.base + 9, method, *params)

    def l2(self, method, *params, node=0):
        return self.ask(self.base + 10 * node, method, *params)

    def read(self, contract, *call):
        return self.l1("eth_call", {"to": self.contracts[contract], "data": self.cast("calldata", *call)}, "latest")

    def wait(self, what, condition):
        print("…", what, flush=True)
        return until(what, condition, PATIENCE_S)

    def mode(self, node):
        try:
            return self.l2("tandem_consensus", node=node)["mode"]
        except OSError:  # it starts
            return None

    def committed(self, block=None):
        """The batch of that block, or of the next one, once L1 has it."""
        name = {"blockNumber": block or hex(int(self.l2("eth_blockNumber"), 16) + 1)}
        self.wait("a batch on L1", lambda: (self.l2("tandem_getBatch", name) or {}).get("stage") == "committed")
        batch = self.l2("tandem_getBatch", name)
        self.assertEqual(self.read("chain", "batchHash(uint64)", batch["number"]), batch["hash"])
        return batch

    def test_validators_come_and_go(self):
        self.check_refusals()
        self.check_join()
        self.check_exit()
        self.check_slash()
        self.check_data()
        self.check_withdrawal()

    def check_refusals(self):
        self.assertEqual((self.mode(JOINER), self.info(JOINER)["l1State"]), ("follower", "unknown"))
        for stake, why in ((1, "TooLittle"), (2 * ETHER, "AllowanceExceeded"), (11 * ETHER, "too little for stake and gas")):
            self.assertIn(why, self.validator(JOINER, "join", "--stake", stake, code=1))
        self.assertIn("not registered", self.validator(JOINER, "exit", code=1))
        self.assertIn("no evidence", self.validator(0, "slash"))
        with self.assertRaisesRegex(AssertionError, self.cast("sig", "DataTooLong()"), msg="more than a block takes"):
            self.read("chain", "request(uint8,address,uint64,bytes)", 1, MESSENGER, 0, "0x" + "00" * (16 * 1024 + 1))

    def check_join(self):
        """Killed with its transaction in L1's pool."""
        self.l1("evm_setIntervalMining", 0)
        with subprocess.Popen([BINARY, "validator", "join", "--stake", str(ETHER), "--home", self.dir / f"n{JOINER}"]) as first:
            try:
                self.wait("a stake in the pool", lambda: hex(ETHER) in json.dumps(self.l1("txpool_content")))
            finally:
                first.kill()
        self.l1("evm_setIntervalMining", 1)
        self.validator(JOINER, "join", "--stake", ETHER)
        self.net("fault", "restart", f"n{JOINER}")
        self.wait("it signs", lambda: self.mode(JOINER) == "active")
        self.assertGreaterEqual(len(self.committed()["certificate"]["signatures"]), 4)
        info = self.info(JOINER)
        self.assertEqual((info["l1Stake"], info["l1FirstSet"], info["l1Signs"]), (str(ETHER), 1, True))
        self.assertEqual([int(self.read("chain", "setOf(uint64)", info["l1FirstEpoch"] - i), 16) for i in (1, 0)], [0, 1])

    def check_exit(self):
        self.assertIn("Unauthorized", self.validator(LEAVER, "exit", "--sender", self.dir / "l1/deployer", code=1))
        self.assertIn("keep the node running", self.validator(LEAVER, "exit"))
        self.assertIn("KeyUsed", self.validator(LEAVER, "join", "--stake", ETHER, code=1))
        self.wait("it follows", lambda: self.mode(LEAVER) == "follower")
        for node in range(6):
            self.net("fault", "restart", f"n{node}")
        self.wait("all are back", lambda: [self.mode(n) for n in (0, LEAVER, JOINER)] == ["active", "follower", "active"])
        self.net("fault", "stop", "n3")  # no quorum without the newcomer
        self.committed()
        self.net("fault", "clear", "--all")
        self.assertFalse(self.info(LEAVER)["l1Signs"])

    def check_slash(self):
        self.net("fault", "byz", f"n{LIAR}", "equivocate")
        self.wait("evidence", lambda: "evidence of misbehaviour" in (self.dir / "n0/log").read_text())
        self.net("fault", "clear", "--all")
        self.assertRegex(self.validator(0, "slash"), r"evidence \d+: done")
        self.assertEqual(self.info(LIAR)["l1State"], "slashed")
        self.validator(SECOND, "join", "--stake", ETHER)
        self.wait("another takes its place", lambda: (self.mode(LIAR), self.mode(SECOND)) == ("follower", "active"))
        self.committed()
        self.validator(SECOND, "join", "--stake", 2 * ETHER)
        self.assertEqual(self.info(SECOND)["l1Weight"], 2)

    def published(self, batch):
        """A batch's data: the chunks that L1 has recorded for it, from a node."""
        topics = [self.cast("keccak", RECORDED), None, batch["hash"]]
        (log,) = self.l1("eth_getLogs", {"address": self.contracts["chain"], "topics": topics, "fromBlock": "0x0"})
        words = re.findall("." * 64, log["data"][2:])[2:]  # four for each record, the second its chunk's hash
        chunks = [self.l2("tandem_getChunk", "0x" + word) for word in words[1::4]]
        self.assertEqual([self.l1("web3_sha3", chunk)[2:] for chunk in chunks], words[1::4])
        return b"".join(bytes.fromhex(chunk[2:]) for chunk in chunks)

    def check_data(self):
        """Messages of 12 KB, all at once: more than a transaction on L1 carries."""
        raw = [self.cast("mktx", "--private-key", self.keys[0], "--chain", 271828, "--nonce", i, "--gas-limit", 1_000_000,
                         "--gas-price", 10**10, "--priority-gas-price", 1, "-r", f"http://127.0.0.1:{self.base}",
                         MESSENGER, "sendToL1(bytes)", "0x" + f"{i + 1:02x}" * 12_000) for i in range(24)]
        sent = [self.l2("eth_sendRawTransaction", tx) for tx in reversed(raw)]
        receipt = self.wait("the messages", lambda: self.l2("eth_getTransactionReceipt", sent[12]))
        batch = self.committed(receipt["blockNumber"])
        self.assertGreater(len(self.published(batch)), 128 * 1024)
        self.assertLess(len(self.published(self.l2("tandem_getBatch", "0x0"))), 128 * 1024)
        self.check_message(batch, self.l2("tandem_getMessageProof", sent[12]))
        self.committed()

    def check_message(self, batch, proof):
        chain = self.contracts["chain"]
        call = ["contains(uint64,uint64,uint64,address,bytes,bytes32[16])",
                *(proof[name] for name in ("chainId", "batch", "index", "sender", "payload")), f"[{','.join(proof['path'])}]"]
        self.assertEqual(int(self.read("messageHub", *call), 16), 0)
        self.l1("anvil_impersonateAccount", chain)
        self.l1("anvil_setBalance", chain, hex(ETHER))
        tx = self.l1("eth_sendTransaction", {"from": chain, "to": self.contracts["messageHub"], "data": self.cast(
            "calldata", "publish(uint64,uint64,bytes32)", proof["chainId"], batch["number"], batch["messages"])})
        self.wait("its root", lambda: self.l1("eth_getTransactionReceipt", tx))
        self.assertEqual(int(self.read("messageHub", *call), 16), 1)

    def check_withdrawal(self):
        self.l1("evm_increaseTime", 60)
        self.l1("evm_mine")
        self.assertIn("Locked", self.validator(LEAVER, "exit"))
        info = self.info(LEAVER)
        before = int(self.l1("eth_getBalance", info["l1Owner"], "latest"), 16)
        self.l1("anvil_setStorageAt", self.contracts["chain"], hex(FINAL_EPOCH_SLOT), f"0x{info['l1Epoch']:064x}")
        self.l1("evm_mine")
        self.assertIn("paid out", self.validator(LEAVER, "exit"))
        self.assertGreater(int(self.l1("eth_getBalance", info["l1Owner"], "latest"), 16), before + ETHER * 9 // 10)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
