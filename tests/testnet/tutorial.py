#!/usr/bin/env python3
"""`make tutorial`: the sh blocks of docs/start/tutorial.md, run in one bash as a reader would, but on free ports.
Each text block must match what the sh block before it printed. --no-proof starts no prover and leaves out what needs
one. Usage: tutorial.py [--no-proof] TANDEM"""
import argparse
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

from tests.lib.paths import ROOT
from tools.lib.ports import free_base
from tools.lib.process import environment, run
from tools.lib.waiting import scaled

BLOCK = re.compile(r"^```sh\n(.*?)^```\n(?:\n```text\n(.*?)^```)?", re.M | re.S)
MARK = "--- end of block ---"


def blocks(binary, proof):
    """(commands, expected lines) of the page, without the first, which `make tutorial` has as its prerequisite."""
    first, *rest = BLOCK.findall((ROOT / "docs/start/tutorial.md").read_text())
    assert first[0] == "make tutorial-deps\n", first
    port = str(free_base())
    for commands, expected in rest:
        commands = commands.replace("8645", port).replace("$PWD/build:", f"{binary.parent}:")
        if proof:
            yield commands, expected.splitlines()
        elif not re.search("block-number (safe|finalized)|l1 status", commands):
            yield commands.replace("testnet up", "testnet up --prover off"), expected.splitlines()


def follow(binary, script, seconds):
    """What the script printed, up to its end or the deadline."""
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile("w+") as log:
        env = {k: v for k, v in environment().items() if not k.startswith(("FOUNDRY_", "ETH_"))}
        env["FOUNDRY_EVM_VERSION"] = "prague"  # a reader's own setting must not reach the L1 contracts
        with subprocess.Popen(["bash", "-eu", "-c", script], cwd=ROOT, env={**env, "TMPDIR": folder},
                              stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True) as shell:
            try:
                shell.wait(scaled(seconds))
            except subprocess.TimeoutExpired:
                print(f"not done after {scaled(seconds):g} s")
            finally:
                if shell.poll() is None:
                    os.killpg(shell.pid, signal.SIGKILL)
                for network in pathlib.Path(folder).glob("*/.testnet"):
                    run(binary, "testnet", "down", "--dir", network, code=None)
        log.seek(0)
        return log.read()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--no-proof", action="store_true")
    parser.add_argument("tandem", type=pathlib.Path)
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the network is taken down
    binary = options.tandem.resolve()
    steps = list(blocks(binary, not options.no_proof))
    script = "".join(f"{commands}echo '{MARK}'\n" for commands, _ in steps)
    outputs = follow(binary, script, 300 if options.no_proof else 2400).split(MARK + "\n")
    failed = 0
    for index, (commands, expected) in enumerate(steps):
        output = outputs[index] if index < len(outputs) else ""
        missing = [line for line in expected
                   if not re.search("^" + ".*".join(map(re.escape, line.split("…"))) + "$", output, re.M)]
        good = index < len(outputs) - 1 and not missing
        failed += not good
        print(f"{'ok  ' if good else 'FAIL'} {commands.splitlines()[0]}\n{output}", end="")
        for line in missing:
            print(f"the page promises: {line}")
    print(f"{len(steps) - failed} passed, {failed} failed, 0 skipped")
    return 1 if failed or not steps else 0


if __name__ == "__main__":
    sys.exit(main())
