"""The light client's processor time for a slot and for a receipt, in Node.js, with a node and an L1 in memory.

The first read of a block also verifies its certificate, which the further ones share."""
import argparse
import json

from tests.bench.figures import at_most, percentile, row
from tests.lib.light import script
from tests.lib.paths import scratch
from tools.lib.process import run

TARGET_MS = 30


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("validators", type=int, nargs="*", default=[1, 4, 32, 256])
    sizes = parser.parse_args().validators
    with scratch() as folder:
        bench = script("bench.mjs", folder)
        for size in sizes:
            times = json.loads(run("node", bench, size).stdout)
            row(f"set of {size}: a client's first read, ms", f"{times['start']:.0f}")
            for kind in ("first", "further"):
                at_most(f"set of {size}: {kind} read of a block, 95th percentile, ms", percentile(times[kind], 95),
                        TARGET_MS, 1)
        for one in json.loads(run("node", bench).stdout):
            row(f"a receipt among {one['size']}, {one['depth']} blocks back: requests, ms",
                f"{one['requests']}, {one['ms']:.0f}")


if __name__ == "__main__":
    main()
