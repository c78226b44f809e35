"""Four replicas of libhotstuff (hot-stuff/libhotstuff) and its own client on loopback, for ordering.py.

The binaries are a release build with HOTSTUFF_ENABLE_BENCHMARK, which makes the client print the latency of every
command, and HOTSTUFF_CMD_REQSIZE=120, which makes a command 128 bytes. The client keeps a fixed number of commands
outstanding. libhotstuff proposes only full blocks and decides one after three more, so that number is at least four
blocks."""
import contextlib
import datetime
import pathlib
import re
import signal
import subprocess
import tempfile
import time

from tests.bench.figures import NoFigure
from tools.lib.ports import free_port

REPLICAS = 4
WARM_UP_S = 1
START_S = 10
SAMPLE = re.compile(r"^(\S+ \S+) \[hotstuff info\] ([\d.]+)$", re.M)
# Its default of eight threads for clients would only compete on a small machine.
THREADS = "repnworker = 1\nclinworker = 1\nrepburst = 1000\ncliburst = 1000\n"


class Failed(NoFigure):
    """The peer gave no figure; the text says why."""


def listening(port):
    rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return any(row[1].endswith(f":{port:04X}") and row[3] == "0A" for row in rows)


def end(process):
    process.kill()
    process.wait()


class HotStuff:
    def __init__(self, build):
        self.build = pathlib.Path(build).resolve()
        self.keys = self.generate("hotstuff-keygen")
        self.certificates = self.generate("hotstuff-tls-keygen")

    def program(self, name):
        for path in (self.build / name, self.build / "examples" / name):
            if path.is_file():
                return str(path)
        raise Failed(f"{self.build} has no {name}; name the folder in which libhotstuff was built")

    def generate(self, name):
        made = subprocess.run([self.program(name), "--num", str(REPLICAS)], capture_output=True, text=True, check=False)
        if made.returncode != 0:
            raise Failed(f"{name} ended with status {made.returncode}")
        return [dict(word.split(":") for word in line.split()) for line in made.stdout.splitlines()]

    def configure(self, folder, block, verifiers, ports):
        common = f"block-size = {block}\npace-maker = dummy\nnworker = {verifiers}\n{THREADS}"
        for i, (key, tls) in enumerate(zip(self.keys, self.certificates)):
            common += f"replica = 127.0.0.1:{ports[i]};{ports[REPLICAS + i]}, {key['pub']}, {tls['cid']}\n"
            (folder / f"{i}.conf").write_text(
                f"privkey = {key['sec']}\ntls-privkey = {tls['sec']}\ntls-cert = {tls['crt']}\nidx = {i}\n")
        (folder / "hotstuff.conf").write_text(common)

    def run(self, block, outstanding, verifiers, seconds):
        """Commands a second, and their sorted latencies in milliseconds. `verifiers` counts threads."""
        with contextlib.ExitStack() as stack:
            folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
            ports = [free_port() for _ in range(2 * REPLICAS)]
            self.configure(folder, block, verifiers, ports)

            def start(name, *words, errors=subprocess.DEVNULL):
                process = subprocess.Popen([self.program(name), *map(str, words)], cwd=folder, text=True,
                                           stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=errors)
                stack.callback(end, process)
                return process

            for i in range(REPLICAS):
                start("hotstuff-app", "--conf", f"{i}.conf")
            until = time.monotonic() + START_S
            while not all(map(listening, ports)):
                if time.monotonic() > until:
                    raise Failed("its replicas did not start")
                time.sleep(0.05)
            time.sleep(1.5)  # they connect to each other again after a second
            log = folder / "latencies"
            client = start("hotstuff-client", "--idx", 0, "--iter", -1, "--max-async", outstanding,
                           errors=stack.enter_context(log.open("w")))
            time.sleep(WARM_UP_S + seconds)
            client.send_signal(signal.SIGTERM)
            wait_until_printed(client, log)
            return measured(SAMPLE.findall(log.read_text()), seconds)


def wait_until_printed(client, log):
    """The client prints its latencies when it is told to end, and may then hang."""
    size, until = 0, time.monotonic() + START_S
    while client.poll() is None and time.monotonic() < until:
        time.sleep(0.5)
        size, before = log.stat().st_size, size
        if size == before > 0:
            return


def measured(samples, seconds):
    """Of the last `seconds` before the last sample."""
    if not samples:
        raise Failed("its client printed no latency; was it built with HOTSTUFF_ENABLE_BENCHMARK?")
    first = datetime.datetime.fromisoformat(samples[-1][0]) - datetime.timedelta(seconds=seconds)
    since = first.isoformat(" ", "microseconds")
    latencies = sorted(1000 * float(took) for at, took in samples if at > since)
    return len(latencies) / seconds, latencies
