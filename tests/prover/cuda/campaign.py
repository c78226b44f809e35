#!/usr/bin/env python3
"""`make gpu` and `make gpu-emulated`: what takes a device, or minutes. Stops at the first failure."""
import argparse
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

import blocks  # noqa: E402

TRANSFERS = [1, 2, 3, 5, 8, 12, 17, 23, 30, 40]  # of the ten blocks: their tables' heights differ
PROFILE = f"--prover.mem_limit={16 << 30}"


def run(*words, **env):
    print("$", *words, flush=True)
    done = subprocess.run(words, env=dict(os.environ, **env), capture_output=True, text=True, check=False)
    print(done.stderr + done.stdout, flush=True)
    if done.returncode != 0:
        sys.exit(f"FAILED with {done.returncode}")
    return done


def same_on_both(tandem, device, *words, **env):
    """The CPU taking over would give the same bytes too, so that is a failure here."""
    with tempfile.TemporaryDirectory() as folder:
        cpu, gpu = pathlib.Path(folder, "cpu"), pathlib.Path(folder, "gpu")
        command = [tandem, "prover", *words, PROFILE, "--home", folder]
        done = run(*command, "--device", device, "--out", gpu, **env)
        if "left to the CPU" in done.stderr:
            sys.exit("FAILED: not proven by the device at the first attempt")
        run(*command, "--prover.mode=cpu", "--out", cpu)
        if cpu.read_bytes() != gpu.read_bytes():
            sys.exit("FAILED: the proofs differ")
    return done.stdout


def on_device(build, unit, folder, device):
    tandem = build / "tandem"
    sanitizer = shutil.which("compute-sanitizer", path=os.environ["PATH"] + ":/usr/local/cuda/bin")
    comparisons = [unit, "-j1", "--filter", "gpu_@(kernels|proofs)/*"]
    run(*comparisons, TD_GPU=device)
    for transfers in TRANSFERS:
        witness = folder / f"block{transfers}"
        blocks.write_witness(tandem, witness, transfers)
        same_on_both(tandem, device, "run", witness)
    same_on_both(tandem, device, "final", witness)
    same_on_both(tandem, device, "bench", *blocks.write_runs(tandem, folder / "runs", 2, TRANSFERS[-1]))
    if sanitizer is None:
        sys.exit("FAILED: all else passed, but compute-sanitizer is missing; it comes with the CUDA toolkit")
    for tool in ("memcheck", "racecheck"):
        run(sanitizer, "--tool", tool, "--target-processes", "all", "--error-exitcode", "1", *comparisons, TD_GPU=device)


def on_ptx(program):
    """nvcc's output. Of the long sizes only the transforms', whose upper levels are code of their own."""
    if not program.exists():
        print(f"SKIP the kernels as PTX: no {program}; `make gpu-emulated` builds it, with nvcc")
        return
    run(program, "-j1")
    run(program, "-j1", "--filter", "gpu_kernels/transforms", TD_GPU_LONG="1")


def emulated(build, unit, folder):
    """The command line over the stand-in for the driver; its figures are of no device."""
    on_ptx(unit.parent / "ptx/test_prover_ptx")
    run(unit, "-j1", TD_GPU_LONG="1")
    blocks.write_witness(build / "tandem", folder / "block", 1)
    said = same_on_both(build / "tandem", "0", "bench", folder / "block", "--json", LD_LIBRARY_PATH=str(unit.parent),
                        TD_STANDIN_FREE=str(1200 << 20))
    figures = json.loads(said)
    if not 0 < figures["runs"][0]["device_peak_bytes"] <= figures["device"]["arena_bytes"]:
        sys.exit("FAILED: the peak lies outside the arena")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=lambda path: pathlib.Path(path).resolve())
    parser.add_argument("--device", default="0")
    parser.add_argument("--emulated", action="store_true")
    args = parser.parse_args()
    unit = args.build / "tests/prover/cuda/test_prover_cuda"
    with tempfile.TemporaryDirectory() as folder:
        if args.emulated:
            emulated(args.build, unit, pathlib.Path(folder))
        else:
            on_device(args.build, unit, pathlib.Path(folder), args.device)
    print("passed")


if __name__ == "__main__":
    main()
