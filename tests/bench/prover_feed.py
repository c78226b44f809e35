#!/usr/bin/env python3
"""Feeding a stand-in GPU, beside release 0.3: prover_feed.c is compiled against that release's libraries too, and the
two run in turns. Each run's first pass, which finds no memory kept, is left out. A missed target fails nothing."""
import argparse
import json
import pathlib
import re
import shlex
import statistics

from tests.bench.figures import row
from tests.lib.paths import ROOT, scratch
from tests.lib.process import run

FIGURES = {"recording_s": ("recording", 0.55), "lock_s": ("time under the lock of a stand-in GPU", 0.25)}


def compile_against(old_build, program, *sources):
    """With the libraries that the release's own binary is linked from, and its headers before this tree's."""
    rules = (old_build / "build.ninja").read_text()
    libraries = re.search(r"^build tandem: .*?^ LINK_ARGS = (.*?)$", rules, re.M | re.S)[1]
    run("cc", "-O2", "-I..", "-Ibase/ckzg/blst/bindings", f"-I{ROOT}", "-DEARLIER_RELEASE", "-o", program,
        *(ROOT / "tests/bench" / source for source in sources), *shlex.split(libraries), cwd=old_build)


def measure(build, old_build, transfers=1428, rounds=3):
    """{figure: (this tree's CPU seconds, the release's)}, as medians."""
    with scratch() as folder:
        compile_against(old_build, folder / "old", "prover_feed.c")
        passes = {build / "tests/bench/bench_prover_feed": [], folder / "old": []}
        for _ in range(rounds):
            for program, seen in passes.items():
                lines = run(program, build / "tandem-guest.elf", transfers, 2, timeout=None).stdout.splitlines()
                seen.append(json.loads(lines[-1]))
    return {name: tuple(statistics.median(one[name] for one in seen) for seen in passes.values()) for name in FIGURES}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="has bench_prover_feed")
    parser.add_argument("old", type=pathlib.Path, help="what `tools/old_release.sh 0.3` prints")
    parser.add_argument("--transfers", type=int, default=1428)
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    for name, (new, old) in measure(args.build.resolve(), args.old.resolve().parent, args.transfers,
                                    args.rounds).items():
        title, target = FIGURES[name]
        row(f"{title}: {new:.2f} s over {old:.2f} s", f"{new / old:.2f}", f"<= {target}", new / old <= target)


if __name__ == "__main__":
    main()
