#!/usr/bin/env python3
"""The stored network of release 0.1 (tests/fixtures) is upgraded: its contracts step by step with `tandem l1 upgrade`,
the whole of it by `tandem testnet up`.  Nothing is proven.  Usage: old_folder.py TANDEM NODE_MODULES"""
import contextlib
import fcntl
import json
import pathlib
import sys
import tarfile
import tempfile
import unittest

sys.dont_write_bytecode = True
ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / part) for part in ("lint", "bench", "node")]

from campaign import DEPLOY, PATIENCE_S, PROVER, Network, ask, ended, run, stop  # noqa: E402
from counted import run_counted  # noqa: E402
from peer import Anvil, find_program  # noqa: E402
from transfer import keccak  # noqa: E402
from waiting import NODES, until  # noqa: E402

BINARY, MODULES = (pathlib.Path(word).resolve() for word in sys.argv[1:])
del sys.argv[1:]
FIXTURE = ROOT / "tests/fixtures/release-0.1/network"
EXPECTED = json.loads((FIXTURE / "expected.json").read_text())
CHAIN = EXPECTED["l1"]["contract"]
GOVERNOR = "0xa0Ee7A142d267C1f36714E4a8F75612F20a79720"  # the last development account
STRANGER_KEY = "ac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"  # the first
DELAY_S = 60  # of a development chain's timelock
BATCH = "(" + ",".join(["uint64"] * 10 + ["bytes32"] * 10) + ")"


def calldata(signature, *words):
    return "0x" + keccak(signature.encode())[:4].hex() + "".join(f"{word:064x}" for word in words)


def answering(signature, answer, otherwise):
    """Code that returns `answer` to that function; to any other `otherwise`, or eight words of zeros for None."""
    def returning(word):
        return f"7f{word:064x}5f526020"
    other = returning(otherwise) if otherwise is not None else "610100"
    jump = 14 + len(other) // 2 + 2
    return f"0x5f3560e01c63{calldata(signature)[2:]}1460{jump:02x}57{other}5ff35b{returning(answer)}5ff3"


class OldFolder(unittest.TestCase):
    def setUp(self):
        if any(find_program(MODULES, name) is None for name in ("anvil", "forge")):
            self.skipTest("no anvil and forge for this machine among npm's packages (make npm)")
        with open(ROOT / "foundry.toml") as lock:  # l1_build.py may be at it
            fcntl.flock(lock, fcntl.LOCK_EX)
            run(BINARY, "l1", "build", ROOT)
        self.stack = self.enterContext(contextlib.ExitStack())
        folder = pathlib.Path(self.stack.enter_context(tempfile.TemporaryDirectory()))
        with tarfile.open(FIXTURE / "network.tar.xz") as archive:
            archive.extractall(folder)
        self.network = Network(pathlib.Path(BINARY), folder / "testnet")
        self.url = self.network.l1

    def l1(self, method, *params):
        return ask(self.url, method, *params)

    def read(self, contract, signature, *words):
        return int(self.l1("eth_call", {"to": contract, "data": calldata(signature, *words)}, "latest")[:66], 16)

    def send(self, sender, to, data):
        self.l1("anvil_impersonateAccount", sender)
        self.l1("anvil_setBalance", sender, hex(10**20))
        tx = self.l1("eth_sendTransaction", {"from": sender, "to": to, "data": data})
        self.assertEqual(until("a receipt", lambda: self.l1("eth_getTransactionReceipt", tx))["status"], "0x1")

    def pass_time(self, seconds):
        """And makes all that was sent final."""
        self.l1("evm_increaseTime", seconds)
        self.l1("anvil_mine", 9, 0)

    def command(self, *words, code=0):
        said = run(BINARY, "l1", *words, "--json", "--home", self.network.home(), "--l1", self.url, code=code)
        return json.loads(said) if code == 0 else said

    def upgrade(self, sender="deployer", code=0):
        return self.command("upgrade", "--contracts", ROOT / "build/forge/out", "--sender",
                            self.network.dir / "l1" / sender, code=code)

    def test_the_contracts_step_by_step(self):
        options = ["--hardfork", "osaka", "--slots-in-an-epoch", "4", "--gas-limit", "60000000",
                   "--load-state", str(self.network.dir / "l1/state.json")]
        self.url = self.stack.enter_context(Anvil(find_program(MODULES), options)).url
        self.pass_time(0)  # of the loaded blocks anvil has only the last one's state
        (self.network.dir / "l1/stranger").write_text(STRANGER_KEY)
        (self.network.dir / "l1/stranger").chmod(0o600)
        self.assertEqual(self.command("status")["versions"], [1])

        self.check_a_lasting_chain_is_refused()
        asked = self.upgrade("stranger")
        self.assertEqual(asked["next"], "governor")
        sent = self.l1("eth_blockNumber")
        self.assertEqual(self.upgrade("stranger"), asked, "the same calldata again")
        self.assertEqual(self.l1("eth_blockNumber"), sent, "and nothing is deployed twice")
        self.send(GOVERNOR, asked["timelock"], asked["calldata"])
        self.assertEqual(self.upgrade()["next"], "timelock")
        self.pass_time(DELAY_S)
        self.assertEqual(self.upgrade("stranger")["next"], "finality", "anybody executes")
        self.pass_time(0)
        said = self.upgrade()
        self.assertEqual((said["next"], said["height"], said["verifier"]), ("activate", 101, asked["verifier"]))
        self.assertEqual(self.command("status")["versions"], [1, 2])

        self.l1("anvil_setCode", said["verifier"], answering("programHash()", 1, 1))
        self.assertIn("other keys than this program", self.upgrade(code=1))

    def check_a_lasting_chain_is_refused(self):
        path, before = self.network.home() / "genesis.json", self.l1("eth_blockNumber")
        genesis = path.read_text()
        path.write_text(json.dumps({**json.loads(genesis), "development": False, "alloc": {}}))
        self.assertIn("--provisional", self.upgrade(code=1))
        self.assertEqual(self.l1("eth_blockNumber"), before, "and nothing is sent")
        path.write_text(genesis)

    def test_testnet_up_upgrades_it(self):
        network = self.network
        network.detach(self.stack)
        stop(network.pids("services")[PROVER])
        log, deploy = network.dir / "l1/deploy.log", network.pids("services")[DEPLOY]
        until("the timelock", lambda: "waits in the timelock" in log.read_text() or ended(deploy), PATIENCE_S)
        self.assertIn("waits in the timelock", log.read_text())
        self.assertEqual(self.protocol(0), (1, False), "nobody is ready before L1 is")
        self.l1("evm_increaseTime", DELAY_S)
        for node in range(NODES):
            until(f"version 2 on n{node}", lambda: self.protocol(node)[0] == 2, PATIENCE_S)
            for height, block in enumerate(EXPECTED["blocks"]):
                self.assertEqual({field: network.block(height, node)[field] for field in block}, block)
        until("the backing", lambda: ended(deploy), PATIENCE_S)
        self.assertIn("deploying test token", log.read_text())
        verified = self.command("verify", "--contracts", ROOT / "build/forge/out")
        self.assertEqual([check for check in verified["checks"] if check["warning"]], [])
        self.assertGreater(int(self.l1("eth_getBalance", verified["contracts"]["bridge"], "latest"), 16), 10**23)
        first = until("a batch of version 2 on L1", self.committed_of_version_2, PATIENCE_S)
        proving = until("its jobs", lambda: network.settling().get("proving"), PATIENCE_S)
        self.assertEqual(proving["batches"], [1, int(first["topics"][1], 16)], "one proof of both versions")
        self.check_the_end_of_version_1(first)

    def protocol(self, node):
        said = json.loads(run(BINARY, "status", "--json", "--home", self.network.home(node)))["protocol"]
        return said["version"], said["ready"]

    def committed_of_version_2(self):
        topic = "0x" + keccak(f"Committed(uint64,bytes32,{BATCH})".encode()).hex()
        logs = self.l1("eth_getLogs", {"address": CHAIN, "topics": [topic], "fromBlock": "0x0"})
        return next((log for log in logs if int(log["data"][66:130], 16) == 2), None)

    def check_the_end_of_version_1(self, first):
        """With a verifier in entry 2 that calls everything proven."""
        said = self.upgrade()
        self.assertEqual(said["next"], "activate", "version 2 is committed, not finalized")
        key = self.read(said["verifier"], "programHash()")
        self.l1("anvil_setCode", said["verifier"], answering("programHash()", key, 1))
        self.send(GOVERNOR, CHAIN, calldata(f"prove({BATCH})") + first["data"][2:])
        self.l1("evm_increaseTime", 10)
        until("it is finalized", lambda: self.command("status")["finalized"] > int(first["topics"][1], 16), PATIENCE_S)

        other, messages = "0x" + "c2" * 20, f"0x{self.read(CHAIN, 'messageHub()'):040x}"
        self.l1("anvil_setCode", other, answering("verifierHub()", self.read(CHAIN, "verifierHub()"), None))
        factory = f"0x{self.read(messages, 'owner()'):040x}"
        self.send(said["timelock"], factory, calldata("releaseHub(address)", int(said["timelock"], 16)))
        self.send(said["timelock"], messages, calldata("enroll(uint64,address)", 7, int(other, 16)))
        self.pass_time(0)
        self.assertEqual(self.upgrade()["next"], "chains", "a second chain on the hub has finalized nothing")
        self.l1("anvil_setCode", other, answering("verifierHub()", 1, None))
        self.assertEqual(self.upgrade()["next"], "timelock", "a chain on another hub does not count")
        self.pass_time(DELAY_S)
        self.assertEqual(self.upgrade()["next"], "nothing")
        self.assertEqual(self.command("status")["versions"], [2])


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
