"""A local network with its L1, driven as users drive it: for the tests of the bridge and for the exit walk."""
import atexit
import contextlib
import functools
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import time
import urllib.request

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests/bench")]

from peer import find_program  # noqa: E402
from waiting import free_base, until  # noqa: E402

CAST = find_program(ROOT / "tests/e2e/node_modules", "cast")
FORGE = find_program(ROOT / "node_modules", "forge")
ETHER = 10**18
NO_TOKEN = "0x" + "00" * 20
PATIENCE_S = 300
PROVE_GAS = 2_000_000
# Places in testnet.json's "services" (testnet/network.h).
PROVER, SETTLE = 2, 5
# Its own L1 finalizes a block after so many more.
FINALITY_BLOCKS = 8
BATCH_TYPE = "(" + ",".join(["uint64"] * 10 + ["bytes32"] * 10) + ")"
# Code that answers every call with true.
ACCEPTS_EVERYTHING = "0x600160005260206000f3"


class Refused(Exception):
    """A JSON-RPC error."""


def ask(url, method, *params):
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
    request = urllib.request.Request(url, body, {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=PATIENCE_S) as got:
        answer = json.load(got)
    if "error" in answer:
        raise Refused(f"{method}: {answer['error']}")
    return answer["result"]


def answers(url):
    try:
        return ask(url, "eth_chainId")
    except OSError:
        return None


def cast(*words):
    done = subprocess.run([CAST, *map(str, words)], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=PATIENCE_S, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout.strip()


@functools.cache
def selector(signature):
    return cast("sig", signature)


def encode(*words):
    return "".join(f"{int(word, 16) if isinstance(word, str) else word:064x}" for word in words)


def address_of(word):
    return f"0x{word:040x}"


def read(url, contract, signature, *words, block="latest"):
    """The words that a function of static arguments returns."""
    data = ask(url, "eth_call", {"to": contract, "data": selector(signature) + encode(*words)}, block)[2:]
    return [int(data[at:at + 64], 16) for at in range(0, len(data), 64)]


def holds(url, token, who, block="latest"):
    if token == NO_TOKEN:
        return int(ask(url, "eth_getBalance", who, block), 16)
    return read(url, token, "balanceOf(address)", who, block=block)[0]


def bytecode(source, name):
    """Of a contract of this checkout, which is compiled if need be."""
    subprocess.run([FORGE, "build", "--quiet", source], cwd=ROOT, check=True, stdin=subprocess.DEVNULL,
                   capture_output=True)
    artifact = ROOT / "build/forge/out" / pathlib.Path(source).name / f"{name}.json"
    return json.loads(artifact.read_text())["bytecode"]["object"]


def fault(home, name, value):
    """As common/fault/fault.h has them."""
    (home / "fault").mkdir(exist_ok=True)
    (home / "fault" / name).write_text(f"{value}\n")


def is_alive(process):
    """One of testnet.json's, which names it by its id and its start."""
    try:
        fields = pathlib.Path(f"/proc/{process['pid']}/stat").read_text().rsplit(")", 1)[1].split()
    except OSError:
        return False
    return fields[0] != "Z" and int(fields[19]) == process["start"]


class Account:
    """A funded development account, with a key file and a home of its own."""

    def __init__(self, net, index, key):
        self.net, self.key = net, key
        self.address = cast("wallet", "address", key).lower()
        self.file, self.home = net.folder / f"key{index}", net.folder / f"user{index}"
        self.file.touch(0o600)
        self.file.write_text(key[2:] + "\n")

    def start(self, *words):
        return self.net.start(*words, "--sender", self.file, "--home", self.home, "--l1", self.net.l1,
                              "--rpc", self.net.l2, "--json")

    def run(self, *words, code=0):
        return self.start(*words).result(code)

    def send(self, url, *words):
        """`cast send`; the receipt."""
        receipt = json.loads(cast("send", "--private-key", self.key, "--rpc-url", url, "--json", *words))
        assert receipt["status"] == "0x1", receipt
        return receipt

    def create(self, url, code, *words, value=0):
        return self.send(url, "--value", value, "--create", code + encode(*words))["contractAddress"]


class Command:
    """A process of tandem whose output goes to files."""

    def __init__(self, net, words, log):
        self.net, self.words, self.out, self.err = net, words, log.with_suffix(".out"), log.with_suffix(".err")
        with open(self.out, "w") as out, open(self.err, "w") as err:
            self.process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=out, stderr=err)

    def text(self):
        return self.out.read_text() + self.err.read_text()

    def report(self):
        return f"{' '.join(self.words)}\nended with {self.process.poll()}:\n{self.text()[-3000:]}"

    def says(self, pattern, seconds=120):
        def found():
            ended = self.process.poll() is not None
            match = re.search(pattern, self.text())
            assert match or not ended, self.report()
            return match
        return until(f"{self.words[1:3]} says {pattern}", found, seconds)

    def wait(self, code=0, seconds=PATIENCE_S):
        """L1 makes blocks faster meanwhile, so that the command need not wait for their finality."""
        end = time.monotonic() + seconds
        while self.process.poll() is None and time.monotonic() < end:
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.process.wait(1.5)
            if self.process.poll() is None:
                self.net.hurry()
        assert self.process.poll() == code, self.report()
        return self

    def result(self, code=0, seconds=PATIENCE_S):
        self.wait(code, seconds)
        return json.loads(self.out.read_text() or "null")

    def stop(self, how=signal.SIGTERM):
        if self.process.poll() is None:
            self.process.send_signal(how)
            try:
                self.process.wait(30)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()


class Rollup(contextlib.ExitStack):
    """Four validators and anvil in `folder`, until the context ends. Batches end with each epoch, after 64 blocks."""

    def __init__(self, tandem, folder, *options, base=None):
        super().__init__()
        self.tandem, self.folder, self.options = str(tandem), folder, options
        self.dir, self.base, self.commands = folder / "net", base or free_base(), 0
        self.l1, self.l2, self.ops = (f"http://127.0.0.1:{self.base + offset}" for offset in (9, 0, 1000))

    def __enter__(self):
        super().__enter__()
        atexit.register(self.close)  # unittest skips its clean-ups after an interrupt
        try:
            self.up()
        except BaseException:
            self.close()
            raise
        return self

    def up(self):
        (self.folder / "logs").mkdir(parents=True)
        signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the network is taken down
        # Not while blocks are made, which would all have to be proven.
        subprocess.run([self.tandem, "l1", "build", ROOT], check=True, stdin=subprocess.DEVNULL, capture_output=True)
        self.callback(subprocess.run, [self.tandem, "testnet", "down", "--dir", self.dir], capture_output=True,
                      check=False)
        up = subprocess.run([self.tandem, "testnet", "up", "--detach", "--dir", self.dir, "--base-port", str(self.base),
                             "--epoch-length", "64", "--faults", *self.options],
                            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        assert up.returncode == 0, up.stdout + up.stderr
        self.describe(re.findall(r"key (0x\w{64})", up.stdout)[:9])

    def describe(self, keys):
        self.accounts = [Account(self, i, key) for i, key in enumerate(keys)]
        self.described = json.loads((self.dir / "testnet.json").read_text())
        self.contracts = {name: address.lower() for name, address in self.described["contracts"].items()}
        self.chain, self.bridge, self.token = (self.contracts[name] for name in ("chain", "bridge", "testToken"))
        self.chain_id = int(ask(self.l2, "eth_chainId"), 16)

    def await_contracts(self):
        def deployed():
            self.hurry()
            time.sleep(1)
            return not is_alive(self.described["services"][1])
        until("the deployment ends", deployed, 3 * PATIENCE_S)
        assert ask(self.l1, "eth_getCode", self.token, "latest") != "0x", (self.dir / "l1/deploy.log").read_text()

    # ---- processes

    def start(self, *words):
        self.commands += 1
        log = self.folder / "logs" / f"{self.commands:03}-{words[0]}"
        command = Command(self, [self.tandem, *map(str, words)], log)
        self.callback(command.stop)
        return command

    def run(self, *words, code=0):
        return self.start(*words).wait(code)

    def stop(self, kind, index):
        """One of the network's "processes" (nodes) or "services"."""
        process = self.described[kind][index]
        if is_alive(process):
            os.kill(process["pid"], signal.SIGTERM)
        until(f"{kind} {index} has ended", lambda: not is_alive(process))

    def home(self, node):
        return self.dir / f"n{node}"

    def node_status(self, node=0):
        return self.start("status", "--json", "--home", self.home(node)).result()

    # ---- L1

    def hurry(self):
        ask(self.l1, "anvil_mine", hex(FINALITY_BLOCKS), "0x0")

    def warp(self, seconds):
        """L1's clock, and the nodes' with it."""
        ask(self.l1, "evm_increaseTime", seconds)
        ask(self.l1, "evm_mine")
        for home in self.dir.glob("n[0-9]"):
            self.set_clock(home)

    def set_clock(self, home):
        fault(home, "clock", 1000 * max(self.l1_time() - int(time.time()), 0))

    def l1_time(self):
        return int(ask(self.l1, "eth_getBlockByNumber", "latest", False)["timestamp"], 16)

    def status(self):
        names = ("committed", "proven", "finalized", "lastBlock")
        return dict(zip(names, read(self.l1, self.chain, "status()")))

    def await_commit(self, height):
        until(f"block {height} is committed", lambda: self.status()["lastBlock"] >= height, PATIENCE_S)
        return self.status()["committed"]

    def await_finality(self, batches):
        until(f"{batches} batches are final", lambda: self.status()["finalized"] >= batches, PATIENCE_S)

    def height(self):
        return int(ask(self.l2, "eth_blockNumber"), 16)

    # ---- NO PROOFS: only for this network's own anvil

    def mock_verifier(self):
        hub = address_of(read(self.l1, self.chain, "verifierHub()")[0])
        entry = read(self.l1, self.contracts["council"], "entryOf(uint64)", 2)[0]
        ask(self.l1, "anvil_setCode", address_of(read(self.l1, hub, "programOf(uint64)", entry)[0]), ACCEPTS_EVERYTHING)

    def mock_prove(self, account):
        """Have the mock verifier accept all committed batches, with the account as beneficiary."""
        status = self.status()
        parent, last = (list(ask(self.l2, "tandem_getBatch", hex(number)).values())[:20]
                        for number in (max(status["proven"] - 1, 0), status["committed"] - 1))
        function = selector(f"proveFrom(uint64,{BATCH_TYPE},{BATCH_TYPE},address)")
        # Its gas depends on the block that takes it, so an estimate can fall short.
        account.send(self.l1, "--gas-limit", PROVE_GAS, self.chain,
                     function + encode(status["proven"], *parent, *last, account.address))
