#!/usr/bin/env python3
"""Third-party tools, unmodified, against one sequencer with an L1. Prints a line for each (docs/use/tools.md).

All of it runs in a network namespace that has only loopback, because alto listens on every interface.
"""
import argparse
import functools
import json
import os
import pathlib
import re
import shutil
import sys
import traceback

from tests.lib import hints
from tests.lib.anvil import build_contracts
from tests.lib.counted import expect, say
from tests.lib.dev import Dev
from tests.lib.endpoint import Recorder
from tests.lib.network import PATIENCE_S, Network
from tests.lib.paths import ROOT, WALLETS
from tests.tools import libraries
from tools.lib import abi, ports
from tools.lib.crypto import keccak
from tools.lib.process import Process, enter_namespaces, run, show_logs
from tools.lib.rpc import Client, fetch

HERE = pathlib.Path(__file__).resolve().parent
PACKAGES = HERE / "node_modules"
HARDHAT, PONDER, ALTO = (PACKAGES / ".bin" / name for name in ("hardhat", "ponder", "alto"))
# Hardhat also fetches a banner, but only for a terminal. alto reports only to a SENTRY_DSN.
NO_TELEMETRY = {"HARDHAT_DISABLE_TELEMETRY": "true", "SENTRY_DSN": ""}
CREATEX, SALT = "ba5ed099633d3b313e4d5f7bdc1305d3c28ba5ed", bytes([7] * 32)


class Walk:
    """The network, the proxy through which every tool calls it, and a dapp's project."""

    def __init__(self, net: Network, with_l1: bool):
        self.net = net
        if with_l1:
            build_contracts(net.tandem)
        net.up("--profile", "single", *(["--prover", "off"] if with_l1 else ["--l1", "off"]))
        if with_l1:
            net.await_contracts()
        net.stop("processes", 0)  # for a child process, whose exit status can be seen
        self.start_node()
        self.proxy = net.enter_context(Recorder(net.l2))
        self.rpc, self.user = Client(self.proxy.url), net.accounts[8]
        self.env = NO_TELEMETRY | {"RPC_URL": self.rpc, "PRIVATE_KEY": self.user.key, "HOME": net.folder,
                                   "HARDHAT_IGNITION_CONFIRM_DEPLOYMENT": "true"}

    def start_node(self) -> None:
        self.node = self.net.start_node(0, "--storage.address_index=true")
        self.node.until("the node answers", self.net.height, ignore=OSError)

    def stop_node(self) -> None:
        expect(self.node.stop(), 0, "the node's exit status")

    @functools.cached_property
    def project(self) -> pathlib.Path:
        """A compiled copy, since the tools write into it."""
        folder = shutil.copytree(HERE / "project", self.net.folder / "project")
        shutil.copy(HERE / "package.json", folder)
        shutil.copy(WALLETS / "Counter.sol", folder / "contracts")
        (folder / "node_modules").symlink_to(PACKAGES)
        self.env["HARDHAT_BUILD_PROFILE"] = "production"  # as Ignition's, so that one compilation serves all
        run(HARDHAT, "build", cwd=folder, env=self.env)
        return folder

    def start(self, *words, **env) -> Process:
        return Process(*words, cwd=self.project, env=self.env | env,
                       log=self.net.folder / f"logs/{os.path.basename(words[0])}")

    def run(self, *words, code: int = 0) -> None:
        run(*words, code=code, cwd=self.project, env=self.env)

    def counter_code(self) -> str:
        return bytecode(self.project / "artifacts/contracts/Counter.sol/Counter.json")


def bytecode(artifact: pathlib.Path) -> str:
    return json.loads(artifact.read_text())["bytecode"]


def ignition_command(strategy: str) -> list:
    return [HARDHAT, "ignition", "deploy", "ignition/modules/Walk.js", "--network", "tandem", "--strategy", strategy,
            "--deployment-id", strategy]


def deploy(walk: Walk, strategy: str) -> str:
    """Returns the address of the module's first contract."""
    walk.run(*ignition_command(strategy))
    addresses = json.loads((walk.project / f"ignition/deployments/{strategy}/deployed_addresses.json").read_text())
    expect([walk.rpc.read(address, "value()") for address in addresses.values()], [[42], [42]], "the counters")
    return addresses["Walk#Counter"].lower()


def ignition(walk: Walk) -> str:
    nonce, journal = walk.rpc.nonce(walk.user.address), walk.project / "ignition/deployments/basic/journal.jsonl"

    def sent() -> bool:
        return journal.exists() and '"TRANSACTION_SEND"' in journal.read_text()

    # From the journal's first transaction on, Ignition finds the node down.
    walk.proxy.is_cut = sent
    try:
        walk.run(*ignition_command("basic"), code=1)
    finally:
        walk.proxy.is_cut = lambda: False
    expect(walk.rpc.nonce(walk.user.address, "pending"), nonce + 1, "the nonce at the interruption")
    walk.stop_node()
    walk.start_node()
    deploy(walk, "basic")
    expect(walk.rpc.nonce(walk.user.address), nonce + 3, "the nonce at the end")
    return "an interrupted deployment resumes after a restart of the node, and sends nothing twice"


def ignition_on_dev(walk: Walk) -> str:
    """With the configuration and the commands of docs/use/dev.md."""
    (networks,), (start, deployment) = hints.blocks("Hardhat", ROOT / "docs/use/dev.md")
    config = re.sub(r"networks: .*", networks + ",", (walk.project / "hardhat.config.js").read_text())
    for _ in range(2):
        with Dev(walk.net.tandem, *start.split()[2:]) as dev:
            (walk.project / "dev.config.js").write_text(config.replace("http://127.0.0.1:8545", dev.url))
            walk.run(HARDHAT, *deployment.replace("App.js", "Walk.js").split()[2:], "--config", "dev.config.js")
            journal = walk.project / "ignition/deployments/chain-31337"
            deployed = json.loads((journal / "deployed_addresses.json").read_text())
            expect([dev.read(address, "value()") for address in deployed.values()], [[42], [42]], "the counters")
    return "Ignition deploys on `tandem dev`, and again after its restart"


def create2(walk: Walk) -> str:
    init = bytes.fromhex(walk.counter_code()[2:]) + abi.word(40)
    address = "0x" + keccak(bytes.fromhex("ff" + CREATEX) + keccak(SALT) + keccak(init))[12:].hex()
    expect(deploy(walk, "create2"), address, "the address")
    return "Ignition deploys through CreateX, at the address that follows from salt and code"


def openzeppelin(walk: Walk) -> str:
    walk.run(HARDHAT, "run", "--no-compile", "--network", "tandem", "upgrade.js")
    return "a proxy is upgraded and keeps its storage; an incompatible layout is refused"


def ponder(walk: Walk) -> str:
    counter, port = walk.user.create(walk.rpc, walk.counter_code(), 0), ports.free_port()
    rows: dict[str, list] = {"events": [], "calls": []}

    def count() -> None:
        receipt = walk.user.send(walk.rpc, counter, "raise(uint256,string)", 1, "for Ponder")
        tx, value = receipt["transactionHash"], len(rows["events"]) + 1
        rows["events"].append({"hash": tx, "state": value, "gas": int(receipt["gasUsed"], 16)})
        rows["calls"].append({"hash": tx, "result": value})

    def await_rows() -> None:
        indexer.until(f"Ponder serves {rows}", lambda: json.loads(fetch(f"http://127.0.0.1:{port}/rows")) == rows,
                      PATIENCE_S, 1, ignore=OSError)

    count()
    count()
    with walk.start(PONDER, "start", "--hostname", "127.0.0.1", "--port", port, "--schema", "walk",
                    COUNTER=counter) as indexer:
        await_rows()
        count()
        missed = walk.proxy.missed
        walk.stop_node()
        try:
            indexer.until("Ponder misses the node", lambda: walk.proxy.missed > missed)
        finally:
            walk.start_node()
        count()
        await_rows()
    return "events, receipts, call traces and past state, from history and live across a restart of the node"


def viem(walk: Walk) -> str:
    net, to = walk.net, abi.address_of(0xFEE1E)
    told = run("node", WALLETS / "deposit_viem.mjs", net.l1, walk.rpc, net.chain, walk.user.key, to).json()
    expect((told["l1"], told["l2"]), ("success", "success"), "the deposit")
    run("node", HERE / "op_actions.mjs", net.l1, net.chain, told["withdrawal"], env=walk.env)
    return "the OP actions deposit, withdraw and estimate fees; those for a withdrawal's status name the package"


def alto(walk: Walk) -> str:
    """Pinned to 0.0.18: in safe mode, later releases cannot decode the result of their own simulation."""
    artifacts, port = PACKAGES / "@account-abstraction/contracts/artifacts", ports.free_port()
    entry_point = walk.user.create(walk.rpc, bytecode(artifacts / "EntryPoint.json"))
    factory = walk.user.create(walk.rpc, bytecode(artifacts / "SimpleAccountFactory.json"), entry_point)
    bundler = Client(f"http://127.0.0.1:{port}")
    with walk.start(ALTO, "--safe-mode", "true", "--rpc-url", walk.rpc, "--port", port, "--entrypoints", entry_point,
                    ALTO_EXECUTOR_PRIVATE_KEYS=walk.net.keys[6], ALTO_UTILITY_PRIVATE_KEY=walk.net.keys[7]) as daemon:
        daemon.until("alto answers", lambda: bundler("eth_supportedEntryPoints"), PATIENCE_S, 1, ignore=OSError)
        walk.run("node", HERE / "user_operations.mjs", bundler, entry_point, factory)
    return "safe mode, EntryPoint 0.7: two operations are included; a banned opcode and foreign storage are refused"


@functools.cache
def replayed(walk: Walk, script: str) -> list[str]:
    """The lines of tests/e2e/with_SCRIPT.mjs, which can run once on a chain."""
    code = f"await (await import('./with_{script}.mjs')).with{script.title()}('{walk.rpc}')"
    return run("node", "--input-type=module", "--eval", code, cwd=WALLETS).stdout.splitlines()


def replay(script: str, steps: str, walk: Walk) -> str:
    """`steps` is a pattern for the names of the tool's own. Any other step must pass too."""
    lines = replayed(walk, script)
    passed = sum(bool(re.match(rf"ok +\w+: ({steps})", line)) for line in lines)
    assert passed and not any(line.startswith("FAIL") for line in lines), "\n".join(lines)
    return f"only its calls were tried: {passed} groups of them"


def schema(walk: Walk, checkout: pathlib.Path | None) -> str:
    def judge(exchanges: list) -> dict:
        return run("node", HERE / "schema.mjs", checkout or "", input=json.dumps(exchanges)).json()

    walk.rpc.block()
    (walk.net.folder / "logs/exchanges.json").write_text(json.dumps(walk.proxy.exchanges))
    report = judge(walk.proxy.exchanges)
    assert not report["faults"], json.dumps(report["faults"], indent=1)
    call, response = walk.proxy.exchanges[-1]
    assert judge([(call, response | {"result": response["result"] | {"number": "0x01"}})])["faults"], "a planted fault"
    return (f"{sum(report['checked'].values())} results of {len(report['checked'])} methods conform, and "
            f"{sum(report['errors'].values())} errors are well-formed; "
            f"no schema for: {', '.join(sorted(report['unspecified'])) or 'none'}")


# viem is first, so that the others meet a deposit in the chain.
TOOLS = {"viem": viem, "ignition": ignition, "ignition-dev": ignition_on_dev, "create2": create2,
         "openzeppelin": openzeppelin, "ponder": ponder, "alto": alto,
         "blockscout": functools.partial(replay, "indexers", "both|Blockscout"),
         "graph-node": functools.partial(replay, "indexers", "both|graph-node"),
         "otterscan": functools.partial(replay, "otterscan", ""), **libraries.STEPS}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tandem", type=pathlib.Path)
    parser.add_argument("tools", nargs="*", help=f"by default all: {', '.join(TOOLS)}")
    parser.add_argument("--schema", type=pathlib.Path, help="a checkout of ethereum/execution-apis, for npm's copy")
    parser.add_argument("--keep", type=pathlib.Path, help="a new folder for the network, the project and the logs")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_intermixed_args()
    if unknown := set(args.tools) - set(TOOLS):
        parser.error(f"no tool {min(unknown)}; choose from {', '.join(TOOLS)}")
    if args.schema and not (args.schema / "src/schemas").is_dir():
        parser.error(f"{args.schema} is no checkout of ethereum/execution-apis: it has no src/schemas")
    if args.keep and args.keep.exists():
        parser.error(f"{args.keep} exists; name a new folder")
    if not ALTO.exists():
        parser.error("the tools are not installed; run `make tools-walk`")
    steps = {name: step for name, step in TOOLS.items() if name in (args.tools or TOOLS)}
    chosen_libraries = [name for name in steps if name in libraries.STEPS]
    for name in [] if args.inside else chosen_libraries:  # while the registries can still be reached
        libraries.install(name)
    enter_namespaces(args.inside)
    run("ip", "link", "set", "lo", "up")
    steps["schema"] = functools.partial(schema, checkout=args.schema)
    failed = 0
    with Network(args.tandem, args.keep) as net:
        walk = Walk(net, with_l1="viem" in steps or bool(chosen_libraries))
        for name, step in steps.items():
            try:
                say(f"ok   {name}: {step(walk)}")
            except Exception:  # the other tools still get their lines
                failed += 1
                traceback.print_exc()
                show_logs()
                say(f"FAIL {name}")
    print(f"{len(steps) - failed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
