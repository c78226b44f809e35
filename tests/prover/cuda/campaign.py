#!/usr/bin/env python3
"""`make gpu` and `make gpu-emulated`: what takes a device, or long. Stops at the first failure. Emulated, the same
commands run over the stand-in for the driver, and their times mean nothing."""
import argparse
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time

from tests.prover import blocks

TRANSFERS = [1, 2, 3, 4, 5, 7, 9, 12, 17, 40]  # of the ten blocks
BATCH_RUNS = 64
COMPARISONS = ["-j1", "--filter", "gpu_@(kernels|proofs)/*"]
PARTS = ["kernels", "block", "blocks", "final", "figures", "sanitizer"]


def demand(held, text):
    if not held:
        sys.exit(f"FAILED: {text}")


def run(*words, **env):
    print("$", *words, flush=True)
    done = subprocess.run(words, env=dict(os.environ, **env), stdout=subprocess.PIPE, text=True, check=False)
    demand(done.returncode == 0, f"exit {done.returncode}\n{done.stdout}")
    return done.stdout


def table_of(joined, segment, transfers_per_second):
    """For docs/reference/benchmarks.md, from two outputs of `prover bench --json`."""
    device, one = joined["device"], segment["runs"][0]
    rows = [("M cycles a second, standard segment", segment["cycles_per_second"] / 1e6, "≥ 22"),
            ("with a join for each", one["cycles"] / (one["seconds"] + joined["join"]["seconds"]) / 1e6, "≥ 16; aim 60"),
            ("M cycles a second, blocks of 40 transfers", joined["cycles_per_second"] / 1e6, "≥ 22"),
            ("with a join for each", joined["cycles_per_second_with_recursion"] / 1e6, "≥ 16"),
            ("transfers a second, from jobs to the proof for L1", transfers_per_second, "≥ 100"),
            ("GiB in use at a limit of 16", device["used_bytes"] / 2**30, "≤ 14"),
            ("NTT, % of its roofline", 100 * device["ntt_share_of_roofline"], "≥ 60"),
            ("Poseidon2, % of its roofline", 100 * device["poseidon2_share_of_roofline"], "≥ 60")]
    return "\n".join([f"| {device['name']} | measured | target |", "| --- | --: | --- |",
                      *(f"| {name} | {value:.1f} | {target} |" for name, value, target in rows)])


class Campaign:
    def __init__(self, args, folder):
        self.build, self.device, self.emulated, self.folder = args.build, args.device, args.emulated, folder
        self.tandem = self.build / "tandem"
        self.unit = self.build / "tests/prover/cuda/test_prover_cuda"
        os.environ["TANDEM_PROVER_MEM_LIMIT"] = str((8 if self.emulated else 16) << 30)
        os.environ.update({"LD_LIBRARY_PATH": str(self.unit.parent)} if self.emulated else {"TD_GPU": self.device})

    def prover(self, *words):
        return run(self.tandem, "prover", *words, "--home", self.folder)

    def same_on_cpu(self, *words):
        """As the file "gpu"."""
        cpu, gpu = self.folder / "cpu", self.folder / "gpu"
        self.prover(*words, "--prover.mode=cpu", "--out", cpu)
        demand(cpu.read_bytes() == gpu.read_bytes(), "the proofs differ")
        print(f"the same {cpu.stat().st_size} bytes", flush=True)
        cpu.unlink()
        gpu.unlink()

    def bench(self, *words, repeats=0):
        """It fails where the CPU had to take over, which would give the same bytes too."""
        said = json.loads(self.prover("bench", *words, "--device", self.device, "--repeat", str(repeats), "--json",
                                      "--out", self.folder / "gpu"))
        demand(0 < said["runs"][0]["device_peak_bytes"] <= said["device"]["arena_bytes"], "a peak outside the arena")
        self.same_on_cpu("bench", *words)
        return said

    def batch(self, runs):
        """Through the job store and a new worker into the file "gpu"; returns the seconds, its start included."""
        added = self.prover("batch", *runs)
        last = re.search(r"prover get (\d+)", added)[1]
        begun = time.monotonic()
        with subprocess.Popen([self.tandem, "prover", "work", "--device", self.device, "--home", self.folder],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as work:
            try:
                for line in work.stdout:
                    print(line, end="", flush=True)
                    demand(re.match(r"proving on GPU|waiting|job \d+ done", line), "the worker had trouble")
                    if line.startswith(f"job {last} done"):
                        break
                seconds = time.monotonic() - begun
            finally:
                work.terminate()
        status = json.loads(self.prover("fleet", "status", "--json"))
        leaves = added.count("execution")  # a segment's job makes two proofs
        demand(status["gpu"]["proofs"] == status["jobs"]["done"] + leaves, f"not all by the device: {status}")
        self.prover("get", last, "--out", self.folder / "gpu")
        return seconds

    # ---- the parts

    def kernels(self):
        if self.emulated:  # of the long sizes only the transforms', whose upper levels are code of their own
            ptx = self.unit.parent / "ptx/test_prover_ptx"
            run(ptx, "-j1")
            run(ptx, "-j1", "--filter", "gpu_kernels/transforms", TD_GPU_LONG="1")
        run(self.unit, *(["-j1"] if self.emulated else COMPARISONS), TD_GPU_LONG="1")

    def block(self, transfers=1):
        blocks.write_witness(self.tandem, self.folder / f"block{transfers}", transfers)
        self.bench(self.folder / f"block{transfers}")

    def blocks(self):
        for transfers in TRANSFERS:
            self.block(transfers)

    def final(self):
        runs = blocks.write_runs(self.tandem, self.folder / "final", 1)
        self.batch(runs)
        self.same_on_cpu("final", *runs)

    def figures(self):
        repeats, count = (0, 2) if self.emulated else (64, BATCH_RUNS)
        joined = self.bench(repeats=repeats)
        segment = self.bench("--elf", self.build / "executor/guest/hello-guest-soft.elf", repeats=repeats)
        seconds = self.batch(blocks.write_runs(self.tandem, self.folder / "runs", count, TRANSFERS[-1]))
        (self.folder / "gpu").unlink()
        print(json.dumps(joined), table_of(joined, segment, count * TRANSFERS[-1] / seconds), sep="\n", flush=True)

    def sanitizer(self):
        program = shutil.which("compute-sanitizer", path=os.environ["PATH"] + ":/usr/local/cuda/bin")
        demand(program, "compute-sanitizer is missing; it comes with the CUDA toolkit. Then: make gpu PARTS=sanitizer")
        for tool in ("memcheck", "racecheck", "initcheck", "synccheck"):
            said = run(program, "--tool", tool, "--target-processes", "all", "--error-exitcode", "1", self.unit, *COMPARISONS)
            demand("SUMMARY: 0 " in said, f"{tool} does not say that it found nothing:\n{said}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=lambda path: pathlib.Path(path).resolve())
    parser.add_argument("parts", nargs="+", choices=PARTS)
    parser.add_argument("--device", default="0")
    parser.add_argument("--emulated", action="store_true")
    args = parser.parse_args()
    for part in args.parts:
        with tempfile.TemporaryDirectory() as folder:
            getattr(Campaign(args, pathlib.Path(folder)), part)()
    print(f"{len(args.parts)} passed, 0 failed, 0 skipped")


if __name__ == "__main__":
    main()
