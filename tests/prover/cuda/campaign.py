#!/usr/bin/env python3
"""`make gpu` and `make gpu-emulated`: what takes a device, or long. Goes on after a failure, and copies all it says
to BUILD/gpu-report.txt. Emulated, the same commands run over the stand-in for the driver, and their times mean nothing."""
import argparse
import json
import logging
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time

from tests.lib import blocks

TRANSFERS = [1, 2, 3, 4, 5, 7, 9, 12, 17, 40]  # of the ten blocks
BATCH_RUNS = 64
FORECAST_RUNS, FORECAST_TRANSFERS = 64, 1200
COMPARISONS = ["-j1", "--filter", "gpu_@(kernels|proofs)/*"]
PARTS = ["fast", "plain", "kernels", "block", "blocks", "final", "figures", "forecast", "sanitizer"]
TOOL_PATH = os.environ["PATH"] + ":/usr/local/cuda/bin"
say = logging.info


def demand(held, text):
    if not held:
        raise AssertionError(text)


def run(*words, **env):
    say(" ".join(["$", *(f"{name}={value}" for name, value in env.items()), *map(str, words)]))
    done = subprocess.run(words, env=dict(os.environ, **env), capture_output=True, text=True, check=False)
    if done.stderr:
        say(done.stderr.rstrip())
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
        say(f"the same {cpu.stat().st_size} bytes")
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
                    say(line.rstrip())
                    demand(re.match(r"proving on GPU|waiting|job \d+( done|: a segment)", line), "the worker had trouble")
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

    def fast(self, **env: str) -> None:
        say(run(self.unit, "--filter", "gpu_check/*", TD_GPU=self.device, **env))

    def plain(self) -> None:
        self.fast(TD_GPU_PLAIN="1")

    def kernels(self):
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
        say(json.dumps(joined))
        say(table_of(joined, segment, count * TRANSFERS[-1] / seconds))

    def forecast(self):
        """Beside a worker's rate, in which its start and the last proofs count too, though the model has neither."""
        cards = run(sys.executable, "-m", "tests.prover.cuda.forecast.forecast", self.build)
        runs = blocks.write_runs(self.tandem, self.folder / "runs", FORECAST_RUNS, FORECAST_TRANSFERS)
        seconds = self.batch(runs)
        say(f"{cards}Measured on this device: {FORECAST_RUNS * FORECAST_TRANSFERS / seconds:,.0f} transfers a second")

    def sanitizer(self):
        program = shutil.which("compute-sanitizer", path=TOOL_PATH)
        demand(program, "compute-sanitizer is missing; it comes with the CUDA toolkit. Then: make gpu PARTS=sanitizer")
        for tool in ("memcheck", "racecheck", "initcheck", "synccheck"):
            said = run(program, "--tool", tool, "--target-processes", "all", "--error-exitcode", "1", self.unit, *COMPARISONS)
            demand("SUMMARY: 0 " in said, f"{tool} does not say that it found nothing:\n{said}")


def say_versions(build: pathlib.Path) -> None:
    for command in ([str(build / "tandem"), "version"], ["uname", "-srm"], ["nvcc", "--version"],
                    ["nvidia-smi", "--query-gpu=name,driver_version,compute_cap,memory.total", "--format=csv"]):
        try:
            say(run(shutil.which(command[0], path=TOOL_PATH) or command[0], *command[1:]))
        except (AssertionError, OSError) as error:
            say(error)


def passes(args: argparse.Namespace, part: str) -> bool:
    begun, failure = time.monotonic(), ""
    try:
        with tempfile.TemporaryDirectory() as folder:
            getattr(Campaign(args, pathlib.Path(folder)), part)()
    except Exception as error:  # whatever it is, the other parts still tell something
        failure = f"FAILED, {type(error).__name__}: {error}"
    say(f"=== {part}, {time.monotonic() - begun:.0f} s: {failure or 'passed'}")
    return not failure


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=lambda path: pathlib.Path(path).resolve())
    parser.add_argument("parts", nargs="+", choices=PARTS)
    parser.add_argument("--device", default="0")
    parser.add_argument("--emulated", action="store_true")
    args = parser.parse_args()
    report = args.build / "gpu-report.txt"
    logging.basicConfig(level=logging.INFO, format="%(message)s",
                        handlers=[logging.StreamHandler(sys.stdout), logging.FileHandler(report, "w", "utf-8")])
    say_versions(args.build)
    passed = sum(passes(args, part) for part in args.parts)
    print(f"The report is {report}.")
    say(f"{passed} passed, {len(args.parts) - passed} failed, 0 skipped")
    sys.exit(passed < len(args.parts))


if __name__ == "__main__":
    main()
