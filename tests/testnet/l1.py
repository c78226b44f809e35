#!/usr/bin/env python3
"""A local network with an L1 of its own: the contracts' deployment is killed half way and goes on, they say what the genesis says,
a request there arrives here, a batch arrives there, and everything ends with the network. Usage: l1.py TANDEM NODE_MODULES"""
import contextlib
import json
import os
import pathlib
import signal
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
WORD = 64  # digits
STARTED = 19  # words of IChain.Started
REQUEST = "0x7a7b2eaf"  # request(uint8,address,uint64,bytes)
DEPLOY = 1  # place among testnet.json's services
PATIENCE_S = 400  # compiling takes a minute, on an idle machine


def alive(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] not in "ZX"
    except FileNotFoundError:
        return False


def words(data):
    return [data[i:i + WORD] for i in range(2, len(data), WORD)]


class Settlement(unittest.TestCase):
    def setUp(self):
        if any(find_program(MODULES, name) is None for name in ("anvil", "forge")):
            self.skipTest("no anvil and forge for this machine among npm's packages (make npm)")
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.dir = pathlib.Path(self.stack.enter_context(tempfile.TemporaryDirectory())) / "net"
        self.base = free_base()
        self.homes = [self.dir / f"n{i}" for i in range(4)]
        self.tandem("l1", "build", ROOT)
        self.tandem(*self.words("--detach"))
        self.stack.callback(self.stop)

    def words(self, *more):
        return ["testnet", "up", "--dir", self.dir, "--base-port", self.base, "--l1", "anvil", "--prover", "off",
                "--block-interval", 250, *more]

    def tandem(self, *args):
        done = subprocess.run([BINARY, *map(str, args)], capture_output=True, stdin=subprocess.DEVNULL, text=True,
                              timeout=PATIENCE_S, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def stop(self):
        with contextlib.suppress(Exception):
            self.tandem("testnet", "down", "--dir", self.dir)

    def pids(self, kinds=("processes", "services")):
        network = json.loads((self.dir / "testnet.json").read_text())
        return [p["pid"] for kind in kinds for p in network[kind] if p["pid"] != 0]

    def ask(self, port, method, *params):
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
        request = urllib.request.Request(f"http://127.0.0.1:{port}", body, {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=10) as answer:
            return json.load(answer)["result"]

    def l1(self, method, *params):
        return self.ask(self.base + 9, method, *params)

    def logs(self, contract):
        return self.l1("eth_getLogs", {"address": contract, "fromBlock": "0x0", "toBlock": "latest"})

    def status(self):
        return json.loads(self.tandem("l1", "status", "--json", "--home", self.homes[0]))

    def interrupt_deployment(self):
        """Killed with some contracts there; then the same command by hand."""
        log, pid = self.dir / "l1/deploy.log", self.pids(["services"])[DEPLOY]
        until("some contracts", lambda: " 3/" in log.read_text() if log.exists() else False, PATIENCE_S)
        os.kill(pid, signal.SIGKILL)
        until("it is gone", lambda: not alive(pid))
        self.assertNotIn("the chain is on L1", log.read_text())
        said = self.tandem("l1", "deploy", "--home", self.homes[0], "--sender", self.dir / "l1/deployer", "--fund", 10**18,
                           "--contracts", ROOT / "build/forge/out", "--council", "development", "--test-token", "--back",
                           *self.homes)
        self.assertIn("the chain is on L1", said)
        return said

    def test_a_chain_on_l1(self):
        steps = int(self.interrupt_deployment().split("  start the chain")[0].rsplit("/", 1)[1])
        account = dict(line.split()[:2] for line in self.tandem(
            "l1", "account", "--home", self.homes[0], "--sender", self.dir / "l1/deployer").splitlines())
        self.assertEqual(int(self.l1("eth_getTransactionCount", account["account"], "latest"), 16), steps, "each once")
        self.check_start(account["contract"])
        self.check_set(account["registry"])
        self.check_contracts()
        self.check_request(account["contract"])
        until("a batch on L1", lambda: self.status()["committed"] >= 1, PATIENCE_S)
        self.tandem("testnet", "down", "--dir", self.dir)
        self.check_end()

    def check_start(self, contract):
        genesis, status = json.loads((self.homes[0] / "genesis.json").read_text()), self.status()
        self.assertEqual((status["epochs"], status["set"], status["frozen"]), (1, 0, False))
        self.assertEqual((status["chainId"], status["contract"]), (31337, contract))
        self.assertEqual(genesis["l1"], {"chainId": 31337, "contract": contract.lower()})
        (said,) = [words(log["data"]) for log in self.logs(contract) if len(words(log["data"])) == STARTED]
        block = self.ask(self.base, "eth_getBlockByNumber", "0x0", False)
        self.assertEqual(int(said[0], 16), genesis["chainId"])
        self.assertEqual("0x" + said[2], block["hash"])
        self.assertEqual("0x" + said[5], block["tandem"]["payloadRoot"], "the genesis' payload root is configHash [P-2.7]")
        self.assertEqual(int(said[13], 16), genesis["epochLength"])

    def check_set(self, registry):
        """Set 0 is the genesis' validators: address 20, key 33, stake 8 each."""
        (seal,) = [log["data"] for log in self.logs(registry) if (len(log["topics"]), len(words(log["data"]))) == (2, 2)]
        code = self.l1("eth_getCode", "0x" + words(seal)[0][-40:], "latest")
        validators = json.loads((self.homes[0] / "genesis.json").read_text())["validators"]
        members = sorted(v["address"][2:] + v["key"][2:] + f"{v['stake']:016x}" for v in validators)
        self.assertEqual(code, "0x" + f"{len(members):04x}" + "".join(members))

    def check_contracts(self):
        """They are the release's, where the network's file says; `doctor` finds a verifier that accepts everything."""
        said = json.loads(self.tandem("l1", "verify", "--json", "--home", self.homes[0]))
        listed = json.loads((self.dir / "testnet.json").read_text())["contracts"]
        self.assertGreater(len(self.l1("eth_getCode", listed.pop("testToken"), "latest")), 2)
        self.assertEqual((said["contracts"], [check for check in said["checks"] if check["warning"]]), (listed, []))
        self.assertEqual(int(self.l1("eth_getBalance", listed["bridge"], "latest"), 16), 100_000 * 10**18)
        verifier = self.status()["verifier"]
        code = self.l1("eth_getCode", verifier, "latest")
        self.l1("anvil_setCode", verifier, "0x60015f5260205ff3")
        self.l1("evm_mine")
        done = subprocess.run([BINARY, "doctor", "--home", self.homes[0]], capture_output=True, text=True, check=False)
        self.l1("anvil_setCode", verifier, code)
        self.assertRegex(done.stdout, "✗ L1 contracts +verifiers: entry 2 .* may accept anything")

    def check_request(self, contract):
        """Anybody's request on L1 is a transaction on L2: ether sent there is minted here."""
        (sender, *_), who, ether = self.l1("eth_accounts"), "d0" * 20, 10**18
        arguments = [0, int(who, 16), 50_000, 0x80, 0]  # request(kind, to, gasLimit, data): a call without data
        data = REQUEST + "".join(f"{v:064x}" for v in arguments)
        self.l1("eth_sendTransaction", {"from": sender, "to": contract, "value": hex(ether), "data": data})
        until("ether from L1", lambda: int(self.ask(self.base, "eth_getBalance", "0x" + who, "latest"), 16) > ether * 99 // 100, PATIENCE_S)

    def check_end(self):
        """The network goes on where it was, and leaves nothing when its supervisor is killed."""
        up = subprocess.Popen([BINARY, *map(str, self.words())], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        self.stack.callback(up.wait)
        self.stack.callback(up.kill)
        next(text for text in up.stdout if text.startswith("  committed ") and not text.startswith("  committed 0 "))
        pids = [pid for pid in self.pids() if alive(pid)]
        self.assertGreaterEqual(len(pids), 4 + 1 + 4, "nodes, L1, and who takes batches there")
        up.kill()
        until("all are gone", lambda: not any(map(alive, pids)))


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
