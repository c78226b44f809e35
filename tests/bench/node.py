#!/usr/bin/env python3
"""Four validators of `tandem testnet` on this machine, measured from outside: rhythm, finality, signed transfers, an idle node.

    node.py TANDEM [--rhythm SECONDS] [FOLDER]

The nodes' files lie in FOLDER ("."): waiting for its disk is part of every figure. Each network is a new one. A figure that misses its
target is marked and fails nothing, also where the nodes cannot keep up with a load."""
import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
BASE_PORT = 26645
FINAL = re.compile(r"^\S+T(\d+):(\d+):([\d.]+)Z INFO consensus block final .* txs=(\d+) .* ms=(-?\d+)$", re.M)


class Net:
    """A network that runs until the block is left."""

    def __init__(self, binary, folder, *options):
        self.binary, self.folder, self.options = binary, folder, options

    def tandem(self, *words, check=True):
        command = [self.binary, "testnet", words[0], "--dir", self.folder, *map(str, words[1:])]
        return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=check).stdout

    def __enter__(self):
        self.tandem("up", "--l1", "off", "-n", 4, "--base-port", BASE_PORT, "--detach", "--fresh", *self.options)
        time.sleep(2)
        return self

    def __exit__(self, *_):
        self.tandem("down", check=False)

    def load(self, tps, seconds, accounts=10):
        """What `testnet load` reports; None if nothing was included. Falling behind is printed as a figure."""
        said = self.tandem("load", "--tps", tps, "--seconds", seconds, "--accounts", accounts, "--json", check=False)
        if not said.strip():
            row(f"{tps} tx/s: the load did not start", "no figure", "a figure", False)
            return None
        told = json.loads(said)
        if told["included"] < told["sent"] or told["sent"] == 0:
            row(f"{tps} tx/s for {seconds} s: included of those sent", f"{told['included']} / {told['sent']}", "all", False)
            row("... included for each second of load", f"{told['included'] / seconds:.0f}")
        return told if told["included"] > 0 else None

    def finals(self):
        """Of node 0: when it was told, transactions, milliseconds from the proposal's stamp; one each block."""
        text = (pathlib.Path(self.folder) / "n0" / "log").read_text()
        return [(int(h) * 3600 + int(m) * 60 + float(s), int(txs), int(ms)) for h, m, s, txs, ms in FINAL.findall(text)]

    def processes(self):
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError):
                words = pathlib.Path(f"/proc/{pid}/cmdline").read_text().split("\0")
                if "start" in words and any(w.startswith(f"{self.folder}/n") for w in words):
                    yield pid


def percentile(values, percent):
    return sorted(values)[min(len(values) - 1, len(values) * percent // 100)]


def row(name, value, target="", good=True):
    print(f"{name:<68}{value:>16}  {target:<14}{'' if not target else 'ok' if good else 'MISS'}", flush=True)


def cpu_s(pid):
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def rhythm(binary, folder, seconds):
    with Net(binary, folder) as net:
        pids = list(net.processes())
        before, began = [cpu_s(p) for p in pids], time.monotonic()
        time.sleep(10)
        share = max((cpu_s(p) - b) / (time.monotonic() - began) for p, b in zip(pids, before))
        status = [pathlib.Path(f"/proc/{p}/status").read_text() for p in pids]
        resident = max(int(re.search(r"VmRSS:\s+(\d+)", s)[1]) for s in status) / 1024
        row("idle node at 1 s blocks: resident", f"{resident:.1f} MiB", "< 60 MiB", resident < 60)
        row("... of a core", f"{100 * share:.1f} %", "< 2 %", share < 0.02)
        load = net.load(200, seconds)
        times = [t for t, _, _ in net.finals()]
    if load is None or len(times) < 2:
        return
    told = load["latencyMs"]
    gaps = [1000 * (b - a) for a, b in zip(times, times[1:])]
    on_time = 100 * sum(abs(g - 1000) <= 50 for g in gaps) / len(gaps)
    row(f"1 s blocks at 200 tx/s for {seconds} s: within 50 ms of their second", f"{on_time:.1f} %", ">= 99 %", on_time >= 99)
    row("... accepted to final, p50", f"{told['p50']} ms", "<= 600 ms", told["p50"] <= 600)
    row("... p99", f"{told['p99']} ms", "<= 1200 ms", told["p99"] <= 1200)


def finality(binary, folder, tps):
    with Net(binary, folder, "--block-interval", 0) as net:
        net.load(tps, 8)
        took = [ms for _, txs, ms in net.finals() if txs > 0]
    if not took:
        return
    p50 = percentile(took, 50)
    row(f"as fast as possible, {tps} tx/s: proposal to final, p50", f"{p50} ms", "<= 5 ms", p50 <= 5)
    row("... p99", f"{percentile(took, 99)} ms")


def transfers(binary, folder, tps):
    with Net(binary, folder, "--block-interval", 250, "--gas-limit", 200000000) as net:
        load = net.load(tps, 20, 200)
    if load is None:
        return
    # Sustained means that all are included, and that they do not pile up.
    told, whole = load["latencyMs"], load["included"] == load["sent"]
    row(f"{tps} signed transfers a second for 20 s: accepted to final, p99", f"{told['p99']} ms", "<= 2000 ms",
        whole and told["p99"] <= 2000)


def main():
    words = sys.argv[1:]
    seconds = 30
    if "--rhythm" in words:
        at = words.index("--rhythm")
        seconds = int(words[at + 1])
        del words[at:at + 2]
    binary = os.path.abspath(words[0])
    with tempfile.TemporaryDirectory(dir=words[1] if len(words) > 1 else ".") as folder:
        folder = os.path.join(os.path.abspath(folder), "net")
        rhythm(binary, folder, seconds)
        for tps in (20, 100):
            finality(binary, folder, tps)
        for tps in (3500, 5000):
            transfers(binary, folder, tps)


if __name__ == "__main__":
    main()
