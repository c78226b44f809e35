"""A node's processor time for traces of a block of Uniswap V2 swaps. Needs `make npm-dapps`.

Execution is the same block under noopTracer: the validator's interpreter, with the senders known and without the state
tree."""
import argparse
import math
import pathlib
import time

from tests.bench.figures import row, started
from tests.lib.paths import WALLETS
from tools.lib.process import run
from tools.lib.rpc import Client

TRADERS, SWAPS_EACH = 10, 35
ROUNDS = 25


def least_ms(node: Client, pid: int, calls: dict[str, tuple[object, ...]]) -> dict[str, float]:
    """The calls take turns, so that a slow moment of the machine cannot fall on one alone."""
    clock = ~pid << 3 | 2  # as clock_getcpuclockid makes it
    least = dict.fromkeys(calls, math.inf)
    for _ in range(ROUNDS):
        for name, call in calls.items():
            before = time.clock_gettime(clock)
            node(*call)
            least[name] = min(least[name], 1000 * (time.clock_gettime(clock) - before))
    return least


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tandem", type=lambda path: pathlib.Path(path).resolve())
    parser.add_argument("--folder", default=".")
    with started(parser.parse_args(), "--gas-limit", 60_000_000, "--prover", "off", nodes=1) as net:
        node, pid = net.rpc(0), net.pids()[0]
        rounds = run("node", WALLETS / "dapps/signed_swaps.mjs", node, TRADERS, SWAPS_EACH, timeout=300).json()
        hashes = node.many("eth_sendRawTransaction", [[raw] for swaps in reversed(rounds) for raw in swaps])
        number = node.receipt(hashes[len(hashes) // 2])["blockNumber"]
        gas = int(node.block(number)["gasUsed"], 16)
        row("gas of the block", gas, ">= 30 M", gas >= 30_000_000)
        traced = {tracer: ("debug_traceBlockByNumber", number, {"tracer": tracer})
                  for tracer in ("noopTracer", "callTracer", "erc7562Tracer")}
        taken = least_ms(node, pid, {**traced, "trace_block": ("trace_block", number)})
        base = taken.pop("noopTracer")
        row("execution", f"{base:.1f} ms")
        ratio = taken.pop("trace_block") / base
        row("trace_block, over that", f"{ratio:.2f}", "<= 3", ratio <= 3)
        for tracer, ms in taken.items():
            row(tracer, f"{ms / base:.2f}")


if __name__ == "__main__":
    main()
