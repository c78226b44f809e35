"""What the nodes of a local network spend on blocks and transfers."""
import dataclasses
import pathlib
import re
import time

from tests.lib.counted import say
from tools.lib.process import cpu_s
from tools.lib.waiting import wait_for

SAMPLED = 8  # nodes whose bytes are read; asking costs them time


def mib(pid, field):
    return int(re.search(field + r":\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]) / 1024


def bytes_sent(net, node):
    return int(re.search(r'p2p_bytes_total\{dir="out"\} (\d+)', net.page("/metrics", node)[1])[1])


@dataclasses.dataclass
class Spent:
    """By one validator, on average. n0 is left out, since it serves the clients."""
    seconds: float
    cpu_s: float
    sent: float


def spent(net, pids, work) -> Spent:
    nodes, pids = range(1, len(pids))[-SAMPLED:], pids[1:]
    sent = -sum(bytes_sent(net, node) for node in nodes)
    cpu, seconds = -sum(map(cpu_s, pids)), -time.monotonic()
    work()
    cpu, seconds = cpu + sum(map(cpu_s, pids)), seconds + time.monotonic()
    return Spent(seconds, cpu / len(pids), (sent + sum(bytes_sent(net, node) for node in nodes)) / len(nodes))


def await_blocks(net, count):
    """With a third of 256 validators down, ten of them may lead in a row, and each such round takes up to 136 s."""
    goal = net.height() + count
    wait_for(f"block {goal}", lambda: net.height() >= goal, 1800 + 60 * count, 0.25)


def empty_blocks(net, pids, count) -> Spent:
    """Prints a block's share of all that validators do meanwhile, and returns that for `count` blocks."""
    await_blocks(net, 1)
    total = spent(net, pids, lambda: await_blocks(net, count))
    say(f"{len(pids)} validators, an empty block every {total.seconds / count:.2f} s: each takes "
        f"{1000 * total.cpu_s / count:.1f} ms of CPU time and sends {total.sent / count / 1000:.1f} KB")
    return total


def transfers(net, pids, idle: Spent, rate, seconds):
    """Prints what a transfer adds to `idle`. The one account sends to n0, and the others hear of it from there."""
    total = spent(net, pids, lambda: net.testnet("load", "--tps", rate, "--seconds", seconds, "--accounts", 1))
    share, count = total.seconds / idle.seconds, rate * seconds
    say(f"{len(pids)} validators, {rate} transfers a second: each takes "
        f"{1e6 * (total.cpu_s - share * idle.cpu_s) / count:.0f} µs of CPU time for one")


def memory(pids):
    for field, what in ("RssAnon", "memory of its own"), ("VmHWM", "peak memory with the code that all share"):
        sizes = sorted(mib(pid, field) for pid in pids)
        say(f"{len(pids)} validators, {what}: median {sizes[len(sizes) // 2]:.1f} MiB, most {sizes[-1]:.1f} MiB")
