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

from testnet.l1.geth.engine import FINALITY_BLOCKS
from tests.lib.anvil import build_contracts
from tests.lib.commands import Account, Command
from tests.lib.geth_l1 import local_l1
from tests.lib.paths import ROOT, scratch
from tests.lib.settlement import Settlement
from tools.lib import ports
from tools.lib.process import LOGS, Process, Result, at_exit, is_alive, run, show_logs
from tools.lib.rpc import Client, page
from tools.lib.waiting import PATIENCE_S, scaled, until

NODES = 4  # by default
EPOCH = 64  # blocks, in up_with_l1()
PROOF_S = 3 * 3600
SAY_S = 30
# Places in testnet.json's "services" (testnet/network/network.h): SETTLE is node 0's, MEMBER the first of a
# committee's four.
DEPLOY, PROVER, SETTLE = 1, 2, 5
MEMBER, RELAYER, FILLER = SETTLE + 64, SETTLE + 64 + 5, SETTLE + 64 + 6
ALL_SETTLE = range(SETTLE, SETTLE + NODES)
# The development delays that `tandem testnet up` prints, and the registry's pause between two sets.
FINALITY_S, ESCAPE_FINALITY_S, UPGRADE_S, OVERDUE_S, SEAL_S = 10, 60, 60, 600, 3600


def settle_service(node):
    """The place of its `tandem settle`."""
    return SETTLE + node if node < ports.FIRST_NODES else FILLER + 1 + node - ports.FIRST_NODES


class Network(contextlib.ExitStack, Settlement):
    """A network in folder/name, by default in a scratch folder. All that it starts ends with its context, also at a
    SIGTERM. The output of start()'s commands stays in folder/logs. `l1` names the program of its L1, if that is not
    left to `testnet up`. Unless it `proves`, the library's scenarios use a verifier that accepts everything."""

    def __init__(self, tandem, folder=None, name="net", base=None, l1=None, proves=False):
        super().__init__()
        self.l1_options, self.proves = ["--l1", l1] if l1 else [], proves
        self.chains: tuple[Network, ...] = (self,)
        self.replaced: dict[tuple[str, int], Command] = {}
        self.tandem = pathlib.Path(tandem).resolve()
        self.folder = pathlib.Path(folder or self.enter_context(scratch())).resolve()
        at_exit(self.close)  # after the scratch folder's own clean-up is registered, so that it runs before that
        self.dir, self.base, self.commands = self.folder / name, base or ports.free_base(), 0
        self.l1, self.l2 = local_l1(l1, self.base), self.rpc(0)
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
                              *self.l1_options, *options).stdout
        (self.folder / "screen").write_text(screen)
        self.keys = re.findall(r"key (0x\w{64})", screen)
        return screen

    def up_for_scripts(self, *options):
        """On ports of its own choice, which become this object's, until it can be used. Returns the JSON."""
        self.callback(self.testnet, "down", code=None)
        said = self.testnet("up", "--detach", "--base-port", 0, "--json", *options).json()
        self.base, self.ops = int(said["rpc"].rsplit(":", 1)[1]), said["dashboard"]
        self.l1, self.l2 = local_l1(None, self.base), self.rpc(0)
        self.keys = [account["privateKey"] for account in said["accounts"]]
        return said

    def up_with_l1(self, *options, waits=False):
        """With faults, and a batch for each epoch."""
        build_contracts(self.tandem)  # not while blocks are made, which would all have to be proven
        self.up("--epoch-length", EPOCH, "--faults", *options, waits=waits)

    def begin(self, *options, waits=False, settle=(), without=(PROVER,)):
        """Until the contracts are on L1, without these services. `settle` has options for n0's `tandem settle`."""
        self.up_with_l1(*options, waits=waits)
        for service in without:
            self.stop("services", service)
        for chain in self.chains if settle else ():
            chain.restart_settle(0, *settle)
        for chain in self.chains:
            chain.await_contracts()

    def make_homes(self, *options, how=signal.SIGTERM, waits=False):
        """For start_node(), without an L1. The first processes end by that signal."""
        self.up("--l1", "off", *options, waits=waits)
        for pid in self.pids():
            os.kill(pid, how)
        until("the first processes end", lambda: not any(map(is_alive, self.pids())))

    def supervise(self, *options, short_batches=False) -> Process:
        """In the foreground, from its first blocks on. It ends with this process, also when that is killed. Without
        `short_batches`, the transactions of the first 30 blocks share one proof."""
        (self.folder / "screen").write_text("")
        up = self.enter_context(Process("setpriv", "--pdeathsig", "TERM", self.tandem, "testnet", "up", "--dir",
                                        self.dir, "--base-port", self.base, *self.l1_options, *options,
                                        *([] if short_batches else ["--no-wait"]), log=self.folder / "screen",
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
        return any(is_alive(one["pid"], one["start"]) for one in self.described()[kind][index:index + 1])

    def stop(self, kind, index, how=signal.SIGTERM):
        """Also what has replaced it."""
        if (kind, index) in self.replaced:
            self.replaced.pop((kind, index)).stop(how)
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

    def run_at(self, node, *words, code=0) -> Command:
        return self.run(*words, "--home", self.home(node), code=code)

    def replace(self, kind, index, *words) -> Command:
        self.stop(kind, index)
        self.replaced[kind, index] = self.start(*words)
        return self.replaced[kind, index]

    def restart_node(self, node, *options) -> Command:
        return self.replace("processes", node, "start", "--home", self.home(node), *options)

    def restart_settle(self, node, *options) -> Command:
        return self.replace("services", settle_service(node), "settle", "--home", self.home(node), *options)

    def stop_nodes(self, *nodes):
        """With their `tandem settle`."""
        for node in nodes:
            self.stop("processes", node)
            self.stop("services", settle_service(node))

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
        return ports.flags(ports.listening(ports.of_node(self.base, node)))

    def rpc(self, node) -> Client:
        return Client(f"http://127.0.0.1:{ports.of_node(self.base, node)}")

    def height(self, node=0) -> int:
        return self.rpc(node).height()

    def head(self, node=0) -> int:
        """-1 while it is down."""
        return self.rpc(node).head()

    def ops_of(self, node) -> str:
        return f"http://127.0.0.1:{ports.of_node(self.base, node) + 1000}"

    def page(self, path, node=0) -> tuple[int, str]:
        return page(self.ops_of(node) + path)

    def node_status(self, node=0):
        """Empty while it is down."""
        status, text = self.page("/status", node)
        return json.loads(text) if status == 200 else {}

    def protocol(self, member="protocolVersion", block="latest") -> int:
        return int(self.l2("tandem_getProtocol", block)[member], 16)

    def fault(self, home, name, value):
        (home / "fault").mkdir(exist_ok=True)
        (home / "fault" / name).write_text(f"{value}\n")

    # ---- L1

    @functools.cached_property
    def accounts(self) -> list[Account]:
        """The funded ones but the last, which deploys."""
        return [Account(self, index, key) for index, key in enumerate(self.keys[:9])]

    @functools.cached_property
    def governor(self) -> Account:
        """It has deployed, and proposes to the timelock."""
        return Account(self, "governor", self.keys[9])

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
    l2_bridge = property(lambda self: self.contracts["l2Bridge"])
    l2_token = property(lambda self: self.l1.address(self.bridge, "l2Token(address)", self.token))

    def hurry(self):
        """Makes L1's newest block final, if a transaction or a leap of the clock waits for that. Each block costs L1
        and all its readers time."""
        head = self.l1.height()
        numbers = [(hex(max(head - back, 0)), False) for back in range(FINALITY_BLOCKS + 1)]
        *newer, final = filter(None, self.l1.many("eth_getBlockByNumber", numbers))  # a reorg may remove one
        leap = int(final["timestamp"], 16) + 2 * FINALITY_BLOCKS
        if any(block["transactions"] or int(block["timestamp"], 16) > leap for block in newer):
            self.l1.hurry()

    def await_l1(self, what, condition, seconds=PATIENCE_S, every=0.4):
        """While L1 makes blocks faster, so that their finality comes sooner."""
        return until(what, lambda: condition() or self.hurry(), seconds, every)

    def await_text(self, process, pattern, seconds=PATIENCE_S) -> str:
        """Returns all that it has printed."""
        self.await_l1(pattern, lambda: re.search(pattern, process.text()) or process.check_alive(), seconds)
        return process.text()

    def await_end(self, process, code=0, seconds=PATIENCE_S) -> str:
        """With that exit status; None: any. Returns all that it has printed."""
        end = time.monotonic() + scaled(seconds)
        while process.poll() is None and time.monotonic() < end:
            try:
                subprocess.Popen.wait(process, 0.5)  # a pause, which must not be scaled
            except subprocess.TimeoutExpired:
                self.hurry()
        assert process.poll() is not None and code in (None, process.poll()), process.report()
        return process.text()

    def await_contracts(self):
        self.chain, self.chain_id  # noqa: B018  (kept from now on: tests delete nodes)
        self.await_l1("the deployment ends", lambda: not self.is_running("services", DEPLOY), 2 * PATIENCE_S)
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
        parts = [f"settled {self.reached('finalized')}", proving.get("stage"), said.get("waits")]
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
            block = self.l2.block(self.reached("finalized"))
            state = block["tandem"].get("stateCommitment", block["stateRoot"])  # releases up to 0.4 lack the first
            return self.l1.read(self.chain, "finalState()") == [int(state, 16)] and state
        return until("L1's finalState() is the node's state commitment", agreed)
