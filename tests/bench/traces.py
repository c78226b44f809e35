"""A node's processor time for traces of a block of Uniswap V2 swaps. Needs `make npm-dapps`.

Execution is the same block under noopTracer: the validator's interpreter, with the senders known and without the state
tree."""
import argparse
import pathlib
import time

from tests.bench.figures import row, started
from tests.lib.paths import WALLETS
from tests.lib.process import run
from tests.lib.rpc import Client

TRADERS, SWAPS_EACH = 10, 35
ROUNDS = 9


def least_ms(node: Client, pid: int, *call: object) -> float:
    clock = ~pid << 3 | 2  # as clock_getcpuclockid makes it
    taken = []
    for _ in range(ROUNDS):
        before = time.clock_gettime(clock)
        node(*call)
        taken.append(time.clock_gettime(clock) - before)
    return 1000 * min(taken)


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
        base = least_ms(node, pid, "debug_traceBlockByNumber", number, {"tracer": "noopTracer"})
        row("execution", f"{base:.1f} ms")
        ratio = least_ms(node, pid, "trace_block", number) / base
        row("trace_block, over that", f"{ratio:.2f}", "<= 3", ratio <= 3)
        for tracer in ("callTracer", "erc7562Tracer"):
            row(tracer, f"{least_ms(node, pid, 'debug_traceBlockByNumber', number, {'tracer': tracer}) / base:.2f}")


if __name__ == "__main__":
    main()
