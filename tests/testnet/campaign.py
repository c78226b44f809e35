"""What the campaigns on a local network with an L1 share: starting it, questions
to its nodes and its L1, and waiting until L1 has finalized a block."""
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys
import time
import urllib.request
from typing import Any, Callable, Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/bench"))

from peer import find_program  # noqa: E402
from waiting import free_base, until  # noqa: E402

WALLETS = ROOT / "tests/e2e"
PATIENCE_S = 600  # for anything but a proof: the contracts may have to be compiled first
SAY_S = 30
DEPLOY, PROVER, SETTLE = 1, 2, 5  # places among testnet.json's services


def run(*words: object, code: int = 0) -> str:
    done = subprocess.run([str(word) for word in words], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          cwd=ROOT, check=False)
    if done.returncode != code:
        raise AssertionError(f"{words[:3]}: exit {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout.strip() if code == 0 else done.stderr


def ask(url: str, method: str, *params: object) -> Any:
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
    request = urllib.request.Request(url, body, {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=60) as answer:
        said = json.load(answer)
    if "error" in said:
        raise AssertionError(f"{method}: {said['error']}")
    return said["result"]


def cast(*words: object) -> str:
    return run(find_program(WALLETS / "node_modules", "cast"), *words)


def ended(pid: int) -> bool:
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] in "ZX"
    return True


def stop(pid: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, signal.SIGTERM)
    until(f"process {pid} ends", lambda: ended(pid))


class Network:
    """`tandem testnet` in a folder, which goes on where it was; on ports that are free."""

    def __init__(self, tandem: pathlib.Path, folder: pathlib.Path) -> None:
        self.tandem, self.dir, self.base = tandem.resolve(), folder.resolve(), free_base()
        self.l1 = f"http://127.0.0.1:{self.base + 9}"

    @contextlib.contextmanager
    def up(self, *options: object) -> Iterator[None]:
        """From its first blocks on.  It ends with this process, also when that is killed."""
        self.dir.mkdir(parents=True, exist_ok=True)
        words = ["setpriv", "--pdeathsig", "TERM", self.tandem, "testnet", "up", "--l1", "anvil", "--dir", self.dir,
                 "--base-port", self.base, *options]
        with open(self.dir / "screen", "w") as screen:
            process = subprocess.Popen([str(word) for word in words], stdin=subprocess.DEVNULL, stdout=screen,
                                       stderr=screen, cwd=ROOT)
        try:
            until("the first blocks", lambda: "Chain id" in self.screen() or process.poll() is not None, PATIENCE_S)
            if process.poll() is not None:
                raise AssertionError(self.screen())
            yield
        finally:
            process.terminate()
            process.wait()

    def detach(self, stack: contextlib.ExitStack, *options: object) -> None:
        """Without a supervisor, so that its processes can be replaced.  It ends with `stack`, also at a SIGTERM."""
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        stack.callback(run, self.tandem, "testnet", "down", "--dir", self.dir)
        said = run(self.tandem, "testnet", "up", "--l1", "anvil", "--dir", self.dir, "--base-port", self.base,
                   "--detach", *options)
        (self.dir / "screen").write_text(said)

    def screen(self) -> str:
        return (self.dir / "screen").read_text(errors="replace")

    def url(self, node: int = 0) -> str:
        return f"http://127.0.0.1:{self.base + 10 * node}"

    def home(self, node: int = 0) -> pathlib.Path:
        return self.dir / f"n{node}"

    def pids(self, kind: str) -> list[int]:
        """Of "processes", the nodes, or of "services"."""
        return [process["pid"] for process in json.loads((self.dir / "testnet.json").read_text())[kind]]

    def height(self, node: int = 0) -> int:
        return int(ask(self.url(node), "eth_blockNumber"), 16)

    def block(self, height: int, node: int = 0) -> Any:
        return ask(self.url(node), "eth_getBlockByNumber", hex(height), False)

    def contract(self) -> str:
        return str(json.loads((self.home() / "genesis.json").read_text())["l1"]["contract"])

    def settling(self) -> Any:
        """What n0's `tandem settle` says of itself; nothing before its first round."""
        with contextlib.suppress(FileNotFoundError):
            return json.loads((self.home() / "data/l1/status.json").read_text())
        return {}

    def reached(self, stage: str) -> int:
        """The last block that is "committed", "proven" or "finalized" on L1."""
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

    def wait_finalized(self, height: int, each_second: Callable[[], None] = lambda: None) -> str:
        """Without a deadline, showing progress.  Returns the state that L1 and the node agree on."""
        said = 0.0
        while self.reached("finalized") < height:
            screen = self.screen()
            if " ended: " in screen:
                raise AssertionError(screen[screen.index(" ended: ") - 20:][:2000])
            if time.monotonic() - said >= SAY_S:
                said = time.monotonic()
                print(f"waiting for block {height}: {self.progress()}", flush=True)
            each_second()
            time.sleep(1)

        def agreed() -> str:
            state = self.block(self.reached("finalized"))["stateRoot"]
            return str(state) if cast("call", self.contract(), "finalState()(bytes32)", "-r", self.l1) == state else ""
        return str(until("L1's finalState() is the node's state commitment", agreed))


class Journal:
    """What a campaign has done so far, kept in its folder so that it goes on after an interruption."""

    def __init__(self, network: Network) -> None:
        self.network, self.path, self.noted = network, network.dir / "campaign.json", time.monotonic()
        self.facts: dict[str, Any] = {"seconds": 0.0, "segments": {}}
        if self.path.exists():
            self.facts = json.loads(self.path.read_text())

    def note(self, **facts: object) -> None:
        """These, the time spent, and the segments of the proof in hand, by its first batch."""
        now, proving = time.monotonic(), self.network.settling().get("proving")
        self.facts.update(facts, seconds=self.facts["seconds"] + now - self.noted)
        self.noted = now
        if proving and proving.get("segments", {}).get("total"):
            self.facts["segments"][str(proving["batches"][0])] = proving["segments"]["total"]
        self.path.with_suffix(".new").write_text(json.dumps(self.facts))
        self.path.with_suffix(".new").replace(self.path)

    def prove(self, height: int) -> str:
        """Waits until L1 has finalized that block; returns gas, segments and time for a campaign's last line."""
        state = self.network.wait_finalized(height, self.note)
        batches, last = self.network.settling()["finalized"], self.network.reached("finalized")
        print(f"L1 has finalized block {last}; its finalState() is the node's state commitment, {state}")
        gas = sum(int(self.network.block(n)["gasUsed"], 16) for n in range(1, height + 1))
        segments = sum(count for first, count in self.facts["segments"].items() if int(first) < batches)
        minutes, seconds = divmod(round(self.facts["seconds"]), 60)
        return f"{gas:,} gas, {segments} segments, {minutes} min {seconds} s"
