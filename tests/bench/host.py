#!/usr/bin/env python3
"""The CPU time that a GPU's host spends on a transaction, stage by stage, beside an earlier release if one is named.

    python3 -m tests.bench.host BUILD [--old TANDEM] [--rounds N] [WORKLOAD...]

Each build's `tandem` is linked again with pretend.c, and takes a run of protocol version 4 from `prover batch` to the
final proof. The proofs are made once on the CPU, which takes minutes, and stay in BUILD/bench-host. Both builds must
add the same jobs. The sum leaves out what a proof of many runs does only once, and the prover's own transcript. A
missed target fails nothing."""
import argparse
import collections
import contextlib
import hashlib
import json
import re
import shlex
import sqlite3
import statistics
from pathlib import Path
from typing import Any

from tests.bench import guest
from tests.bench.figures import kept
from tests.lib.paths import ROOT, scratch
from tools.lib.process import Process, run

TARGET = 0.5
# The corpus's file, blocks, and transactions in each.
WORKLOADS = {"full": ("ether", 2, 1428), "small": ("ether", 200, 5), "swaps": ("swap3", 1, 240)}
ONCE = ("loading the guest", "executing natively", "last join", "for L1")
Stages = dict[str, float]


def link(build: Path) -> Path:
    """The copy lies beside `tandem`, where the guest's image is."""
    source = Path(__file__).with_name("pretend.c")
    wrapped = re.findall(r"^(?:WRAP|typeof)\((\w+)", source.read_text(), re.M)
    words = shlex.split(run("ninja", "-C", build, "-t", "commands", "tandem").stdout.splitlines()[-1])
    includes = ("..", ".", "base/ckzg/blst/bindings", ROOT)
    words[1:3] = ["-o", "tandem-pretend", "-std=c23", *(f"-I{folder}" for folder in includes), str(source)]
    run(*words, *(f"-Wl,--wrap={name}" for name in wrapped), cwd=build)
    return build / "tandem-pretend"


def write_run(tandem: Path, corpus: Path, folder: Path, workload: str) -> None:
    """Repeats the transactions of the corpus's file. Each transfer has a new recipient."""
    name, blocks, each = WORKLOADS[workload]
    document = json.loads((corpus / f"{name}.json").read_text())
    models = [tx for block in document["blocks"] for tx in block["transactions"]][:64 if name == "ether" else 60]
    nonces = {tx["secretKey"]: int(tx["nonce"], 16) for tx in reversed(models)}

    def transaction(index: int) -> Any:
        tx = models[index % len(models)]
        nonces[tx["secretKey"]] += 1
        fresh = {"to": "0x" + hashlib.sha256(str(index).encode()).hexdigest()[:40]} if name == "ether" else {}
        return tx | fresh | {"nonce": hex(nonces[tx["secretKey"]] - 1)}
    document["chain"].update(gasLimit=hex(10**9), nativeTarget=hex(2**32), dataTarget=hex(2**24))
    document["blocks"] = [{"transactions": [transaction(k * each + i) for i in range(each)]} for k in range(blocks)]
    folder.mkdir()
    (folder / "run.json").write_text(json.dumps(document))
    guest.execute(tandem, folder / "run.json", 4)[0].rename(folder / "witness")


def measure(tandem: Path, folder: Path, env: dict[str, Any], *options: Any) -> tuple[Stages, list[Any]]:
    """Returns the seconds of each stage, and the jobs."""
    stages: Stages = collections.defaultdict(float)
    with scratch() as home:
        added = run(tandem, "prover", "batch", folder / "witness", "--home", home, *options)
        final = re.findall(r"prover get (\d+)", added.stdout)[0]
        with Process(tandem, "prover", "work", "--home", home, "--prover.mode=cpu", *options,
                     env=env | {"PROOFS": folder}) as worker:
            said = worker.says(f"job {final} done|given back", 7200).string
        assert "given back" not in said, said[-3000:]
        with contextlib.closing(sqlite3.connect(home / "data/jobs.db")) as store:
            jobs = store.execute("SELECT id, key, kind, input, proof FROM jobs ORDER BY id").fetchall()
    for job, name, ns in re.findall(r"^stage\|(.*)\|(.*)\|(\d+)$", added.stderr + said, re.M):
        if job != "cold" and name != "the device":
            stages[job if job in ONCE else f"{job}: {name}" if job else name] += int(ns) / 1e9
    stages["loading the guest"] /= 2  # by both commands
    return stages, jobs


def report(workload: str, sides: list[Stages]) -> None:
    _, blocks, each = WORKLOADS[workload]

    def line(name: str, seconds: list[float], scale: float, target: str = "") -> None:
        ratio = f"{seconds[0] / seconds[1]:8.2f}" if len(seconds) > 1 and seconds[1] else ""
        print(f"  {name:<34}" + "".join(f"{scale * one:10.1f}" for one in seconds) + ratio + target, flush=True)
    names = dict.fromkeys(name for side in sides for name in side)
    more = ", the earlier release's, ratio" if len(sides) > 1 else ""
    print(f"{workload}, {blocks} blocks of {each}: µs a transaction{more}")
    for name in names:
        if name not in ONCE:
            line(name, [side.get(name, 0) for side in sides], 1e6 / (blocks * each))
    sums = [sum(seconds for name, seconds in side.items() if name not in ONCE) for side in sides]
    verdict = f"  <= {TARGET} {'ok' if sums[0] <= TARGET * sums[1] else 'MISS'}" if len(sides) > 1 else ""
    line("in all", sums, 1e6 / (blocks * each), verdict)
    for name in ONCE:
        line(f"once, in ms: {name}", [side.get(name, 0) for side in sides], 1e3)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=lambda text: Path(text).resolve())
    parser.add_argument("workloads", nargs="*", metavar="WORKLOAD", help=", ".join(WORKLOADS))
    parser.add_argument("--old", type=lambda text: Path(text).resolve(), help="what tools/old_release.sh 0.5 prints")
    parser.add_argument("--rounds", type=int, default=3, help="figures are their median")
    args = parser.parse_intermixed_args()
    tandem, folders = args.build / "tandem", args.build / "bench-host"
    binaries = [link(args.build), *([link(args.old.parent)] if args.old else [])]
    script = ROOT / "tests/prover/segment/corpus.mjs"
    corpus = kept(folders / "corpus", lambda folder: run("node", script, tandem, folder, "ether", "swap3"))
    for workload in args.workloads or WORKLOADS:
        def prepare(folder: Path, workload: str = workload) -> None:
            write_run(tandem, corpus, folder, workload)
            measure(binaries[-1], folder, {"PROVE": 1})
        folder = kept(folders / workload, prepare)
        rounds = [[measure(binary, folder, {}, "--threads", 1) for binary in binaries] for _ in range(args.rounds)]
        assert len({tuple(jobs) for one in rounds for _, jobs in one}) == 1, "the jobs or their proofs differ"
        report(workload, [{name: statistics.median(stages[name] for stages, _ in side) for name in side[0][0]}
                          for side in zip(*rounds)])


if __name__ == "__main__":
    main()
