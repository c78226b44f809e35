"""`tandem testnet` on free ports, driven as users drive it."""
import contextlib
import functools
import json
import os
import pathlib
import re
import signal
import subprocess
import time

from tests.lib import abi, ports
from tests.lib.anvil import L1, RETURNS_TRUE, build_contracts
from tests.lib.paths import ROOT, scratch, secret
from tests.lib.process import LOGS, Process, Result, at_exit, is_alive, run, show_logs
from tests.lib.rpc import Client, page
from tests.lib.waiting import until
from tests.lib.wallet import Key, cast

NODES = 4  # by default
PATIENCE_S = 600  # for anything but a proof: the contracts may have to be compiled first
PROOF_S = 3 * 3600
SAY_S = 30
# Places in testnet.json's "services" (testnet/network.h): SETTLE is node 0's, MEMBER the first of a committee's four.
DEPLOY, PROVER, SETTLE = 1, 2, 5
MEMBER, RELAYER = SETTLE + 64, SETTLE + 64 + 5
# The development delays that `tandem testnet up` prints, and the registry's pause between two sets.
FINALITY_S, ESCAPE_FINALITY_S, UPGRADE_S, OVERDUE_S, SEAL_S = 10, 60, 60, 600, 3600
PROVE_GAS = 2_000_000


class Command(Process):
    """A process of tandem with its standard output in a file of its own."""

    def __init__(self, net, words, log):
        self.net, self.out = net, log.with_suffix(".out")
        log.write_text("")
        with open(self.out, "w") as out:
            super().__init__(net.tandem, *words, log=log, stdout=out)

    def text(self) -> str:
        return self.out.read_text() + super().text()

    def finish(self, code=0, seconds=PATIENCE_S) -> "Command":
        """L1 makes blocks faster meanwhile, so that the command need not wait for their finality."""
        began = time.monotonic()
        while self.poll() is None and (waited := time.monotonic() - began) < seconds:
            try:
                self.wait(0.5 if waited < 5 else 1.5)  # blocks cost anvil time
            except subprocess.TimeoutExpired:
                self.net.l1.hurry()
        assert self.poll() is not None and code in (None, self.poll()), self.report()
        return self

    def result(self, code=0, seconds=PATIENCE_S):
        return json.loads(self.finish(code, seconds).out.read_text() or "null")


class Account:
    """A user's key, with a key file and a home of its own."""

    def __init__(self, net, name, key):
        self.net, self.key, self.address = net, key, Key(key).address
        self.file, self.home = secret(net.folder / f"key{name}", key[2:] + "\n"), net.folder / f"user{name}"

    def start(self, *words) -> Command:
        return self.net.start(*words, "--sender", self.file, "--home", self.home, "--l1", self.net.l1,
                              "--rpc", self.net.l2, "--json")

    def run(self, *words, code=0):
        return self.start(*words).result(code)

    def send(self, rpc, *words):
        """`cast send`; the receipt."""
        receipt = json.loads(cast("send", "--private-key", self.key, "--rpc-url", rpc, "--json", *words))
        assert receipt["status"] == "0x1", receipt
        return receipt

    def create(self, rpc, code, *values, value=0):
        return self.send(rpc, "--value", value, "--create", code + abi.encode(*values).hex())["contractAddress"]


class Network(contextlib.ExitStack):
    """A network in folder/name, by default in a scratch folder. All that it starts ends with its context, also at a
    SIGTERM. The output of start()'s commands stays in folder/logs."""

    def __init__(self, tandem, folder=None, name="net", base=None):
        super().__init__()
        self.tandem = pathlib.Path(tandem).resolve()
        self.folder = pathlib.Path(folder or self.enter_context(scratch())).resolve()
        at_exit(self.close)  # after the scratch folder's own clean-up is registered, so that it runs before that
        self.dir, self.base, self.commands = self.folder / name, base or ports.free_base(), 0
        self.l1, self.l2 = L1(f"http://127.0.0.1:{self.base + 9}"), self.rpc(0)
        self.ops = f"http://127.0.0.1:{self.base + 1000}"
        self.keys: list[str] = []  # of the development accounts
        (self.folder / "logs").mkdir(parents=True, exist_ok=True)
        LOGS.update(self.home(node) / "log" for node in range(ports.NODES_A_BASE))
        LOGS.add(self.dir / "l1/deploy.log")

    def __exit__(self, failure, *more):
        if failure:
            show_logs()
        return super().__exit__(failure, *more)

    def testnet(self, *words, code=0) -> Result:
        return run(self.tandem, "testnet", *words, "--dir", self.dir, code=code, cwd=ROOT)

    def up(self, *options, waits=False) -> str:
        """Without a supervisor, so that its processes can be replaced. Unless it `waits`, the contracts are still
        to come. Returns what was printed."""
        self.callback(self.testnet, "down", code=None)
        screen = self.testnet("up", "--detach", "--base-port", self.base, *([] if waits else ["--no-wait"]),
                              *options).stdout
        (self.folder / "screen").write_text(screen)
        self.keys = re.findall(r"key (0x\w{64})", screen)
        return screen

    def up_with_l1(self, *options, waits=False):
        """With faults, and a batch for each epoch of 64 blocks."""
        build_contracts(self.tandem)  # not while blocks are made, which would all have to be proven
        self.up("--epoch-length", 64, "--faults", *options, waits=waits)

    def make_homes(self, *options, how=signal.SIGTERM):
        """For start_node(), without an L1. The first processes end by that signal."""
        self.up("--l1", "off", *options)
        for pid in self.pids():
            os.kill(pid, how)
        until("the first processes end", lambda: not any(map(is_alive, self.pids())))

    def supervise(self, *options) -> Process:
        """In the foreground, from its first blocks on. It ends with this process, also when that is killed."""
        (self.folder / "screen").write_text("")
        up = self.enter_context(Process("setpriv", "--pdeathsig", "TERM", self.tandem, "testnet", "up", "--dir",
                                        self.dir, "--base-port", self.base, *options, log=self.folder / "screen",
                                        cwd=ROOT))
        self.callback(up.stop)
        up.says("Chain id", PATIENCE_S)
        self.keys = re.findall(r"key (0x\w{64})", up.text())
        return up

    def screen(self) -> str:
        """What `testnet up` has printed; fails if that says that a process has ended."""
        text = (self.folder / "screen").read_text(errors="replace")
        assert " ended: " not in text, text[max(text.index(" ended: ") - 20, 0):][:2000]
        return text

    # ---- processes

    def described(self):
        return json.loads((self.dir / "testnet.json").read_text())

    def pids(self, kind="processes") -> list[int]:
        """Of "processes", the nodes, or of "services"."""
        return [process["pid"] for process in self.described()[kind]]

    def is_running(self, kind, index):
        process = self.described()[kind][index]
        return is_alive(process["pid"], process["start"])

    def stop(self, kind, index, how=signal.SIGTERM):
        if self.is_running(kind, index):
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.pids(kind)[index], how)
        until(f"{kind} {index} has ended", lambda: not self.is_running(kind, index))

    def start(self, *words) -> Command:
        self.commands += 1
        command = self.enter_context(Command(self, words, self.folder / f"logs/{self.commands:03}-{words[0]}.err"))
        self.callback(command.stop, seconds=30)
        return command

    def run(self, *words, code=0) -> Command:
        return self.start(*words).finish(code)

    def start_node(self, node, *options, **popen) -> Process:
        return self.enter_context(Process(self.tandem, "start", "--home", self.home(node), *options,
                                          log=self.home(node) / "log", **popen))

    # ---- nodes

    def home(self, node=0) -> pathlib.Path:
        return self.dir / f"n{node}"

    def log(self, node=0) -> str:
        return (self.home(node) / "log").read_text()

    def listening(self, node) -> list[str]:
        """Flags that give another home this node's ports."""
        return ports.flags(ports.listening(self.base + 10 * node))

    def rpc(self, node) -> Client:
        return Client(f"http://127.0.0.1:{self.base + 10 * node}")

    def height(self, node=0) -> int:
        return self.rpc(node).height()

    def head(self, node=0) -> int:
        """-1 while it is down."""
        return self.rpc(node).head()

    def page(self, path, node=0) -> tuple[int, str]:
        return page(f"http://127.0.0.1:{self.base + 1000 + 10 * node}{path}")

    def node_status(self, node=0):
        """Empty while it is down."""
        status, text = self.page("/status", node)
        return json.loads(text) if status == 200 else {}

    def fault(self, home, name, value):
        (home / "fault").mkdir(exist_ok=True)
        (home / "fault" / name).write_text(f"{value}\n")

    # ---- L1

    @functools.cached_property
    def accounts(self) -> list[Account]:
        """The funded ones but the last, which deploys."""
        return [Account(self, index, key) for index, key in enumerate(self.keys[:9])]

    @functools.cached_property
    def contracts(self) -> dict[str, str]:
        return {name: address.lower() for name, address in self.described()["contracts"].items()}

    @functools.cached_property
    def chain_id(self) -> int:
        return int(self.l2("eth_chainId"), 16)

    @functools.cached_property
    def chain(self) -> str:
        return json.loads((self.home() / "genesis.json").read_text())["l1"]["contract"].lower()

    bridge = property(lambda self: self.contracts["bridge"])
    token = property(lambda self: self.contracts["testToken"])

    def await_l1(self, what, condition, seconds=PATIENCE_S, every=0.4):
        """While L1 makes blocks faster, so that their finality comes sooner."""
        def look():
            if not (value := condition()):
                self.l1.hurry()
                time.sleep(every)
            return value
        return until(what, look, seconds, 0)

    def await_contracts(self):
        self.chain, self.chain_id  # noqa: B018  (kept from now on: tests delete nodes)
        self.await_l1("the deployment ends", lambda: not self.is_running("services", DEPLOY), 2 * PATIENCE_S, 1)
        assert self.l1("eth_getCode", self.token, "latest") != "0x", (self.dir / "l1/deploy.log").read_text()

    def warp(self, seconds):
        """L1's clock, and with it that of the nodes, also of a second chain."""
        self.l1.pass_time(seconds)
        for home in self.homes_on_l1():
            self.set_clock(home)

    def homes_on_l1(self):
        return list(self.dir.glob("n[0-9]"))

    def set_clock(self, home):
        self.fault(home, "clock", 1000 * max(self.l1.time() - int(time.time()), 0))

    def status(self):
        return self.l1.status(self.chain)

    def batch(self, number) -> list[int]:
        """As L1 has it, in the order of abi.BATCH_FIELDS."""
        topics = abi.topic(f"Committed(uint64,bytes32,{abi.BATCH})"), "0x" + abi.word(number).hex()
        return abi.words(self.l1.logs(self.chain, *topics)[-1]["data"])

    def await_commit(self, height) -> int:
        until(f"block {height} is committed", lambda: self.status()["lastBlock"] >= height, PATIENCE_S)
        return self.status()["committed"]

    def await_finality(self, batches):
        until(f"{batches} batches are final", lambda: self.status()["finalized"] >= batches, PATIENCE_S)

    def settling(self, home=None):
        """What a home's `tandem settle`, by default n0's, says of itself; nothing before its first round."""
        with contextlib.suppress(FileNotFoundError):
            return json.loads(((home or self.home()) / "data/l1/status.json").read_text())
        return {}

    def reached(self, stage) -> int:
        """The last block that it has seen "committed", "proven" or "finalized" on L1."""
        return int(self.settling().get("lastBlock", {}).get(stage, 0))

    def progress(self) -> str:
        said = self.settling()
        proving = said.get("proving") or {}
        parts = [f"finalized {self.reached('finalized')}", proving.get("stage"), said.get("waits")]
        if proving.get("segments", {}).get("total"):
            parts.append("{done} of {total} segments".format(**proving["segments"]))
        if proving.get("secondsLeft", 0) > 0:
            parts.append(f"{proving['secondsLeft'] / 60:.0f} min left")
        return ", ".join(part for part in parts if part)

    def wait_finalized(self, height, each_second=lambda: None) -> str:
        """Without a deadline, showing progress.  Returns the state that L1 and the node agree on."""
        said = 0.0
        while self.reached("finalized") < height:
            self.screen()
            if time.monotonic() - said >= SAY_S:
                said = time.monotonic()
                print(f"waiting for block {height}: {self.progress()}", flush=True)
            each_second()
            time.sleep(1)

        def agreed():
            state = self.l2.block(self.reached("finalized"))["stateRoot"]
            return self.l1.read(self.chain, "finalState()") == [int(state, 16)] and state
        return until("L1's finalState() is the node's state commitment", agreed)

    def await_proof(self, batches, daemon, worker):
        """By these two processes, which have ended afterwards."""
        daemon.until("the proof is on L1", lambda: worker.check_alive() or self.status()["proven"] >= batches,
                     PROOF_S, 1)
        worker.stop()
        daemon.stop()

    def council_sends(self, sender, *action):
        """With the signatures of nine members of the development council."""
        file = self.folder / f"{action[0]}.json"
        file.unlink(missing_ok=True)
        sender.run("council", "new", *action, "--out", file)
        for member in range(9):
            key = abi.topic("tandem development council" + chr(member))
            Account(self, f"council{member}", key).run("council", "sign", file)
        sender.run("council", "send", file)

    # ---- NO PROOFS: only for this network's own anvil

    def mock_verifier(self):
        """Returns the verifier's address and its real code."""
        entry = self.l1.read(self.contracts["council"], "entryOf(uint64)", 2)[0]
        verifier = self.l1.address(self.l1.address(self.chain, "verifierHub()"), "programOf(uint64)", entry)
        code = self.l1("eth_getCode", verifier, "latest")
        self.l1("anvil_setCode", verifier, RETURNS_TRUE)
        return verifier, code

    def mock_prove(self, account):
        """Have the mock verifier accept all committed batches, with the account as beneficiary."""
        status = self.status()
        parent, last = (tuple(self.batch(n)) for n in (max(status["proven"] - 1, 0), status["committed"] - 1))
        # Its gas depends on the block that takes it, so an estimate can fall short.
        account.send(self.l1, "--gas-limit", PROVE_GAS, self.chain, abi.calldata(
            f"proveFrom(uint64,{abi.BATCH},{abi.BATCH},address)", status["proven"], parent, last, account.address))
