#!/usr/bin/env python3
"""How long a local network takes to start, and with mock proofs to move money.

    testnet.py TANDEM [--runs N]

Each figure is the median of new networks on free ports, timed from outside, as a script would see it. TANDEM may be
that of a tarball. A figure that misses its target is marked and fails nothing."""
import argparse
import collections
import statistics
import time

from tests.bench.figures import row
from tests.lib.network import Network
from tools.lib.wallet import FRIEND

TARGETS_S = {"four validators with L1, contracts and a prover, until `up` returns": 8,
             "the same with mock proofs": 8,
             "mock proofs: from a withdrawal to its claim": 30}


def measure(tandem, seconds):
    def timed(name, action):
        began = time.monotonic()
        result = action()
        seconds[name].append(time.monotonic() - began)
        return result

    start, start_mock, withdrawal = TARGETS_S
    with Network(tandem) as net:
        timed(start, net.up_for_scripts)
    with Network(tandem) as net:
        timed(start_mock, lambda: net.up_for_scripts("--prover", "mock"))
        user = net.accounts[0]
        timed(withdrawal, lambda: user.unhurried("bridge", "claim",
                                                 user.unhurried("bridge", "withdraw", "1ether")["l2Transaction"]))
        timed("mock proofs: a deposit", lambda: user.unhurried("bridge", "deposit", "1ether"))
    with Network(tandem) as net:
        second = timed("mock proofs: two chains of four, until transfers are open",
                       lambda: net.up_for_scripts("--prover", "mock", "--chains", 2))["secondChain"]
        timed("mock proofs: a transfer to the other chain",
              lambda: net.accounts[0].unhurried("bridge", "transfer", "1ether", "--chain", second["chainId"], "--to",
                                                FRIEND, "--destination-rpc", second["rpc"]))


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("tandem")
    parser.add_argument("--runs", type=int, default=3)
    args = parser.parse_args()
    seconds = collections.defaultdict(list)
    for _ in range(args.runs):
        measure(args.tandem, seconds)
    for name, values in seconds.items():
        median, target = statistics.median(values), TARGETS_S.get(name)
        row(name, f"{median:.1f} s", f"≤ {target} s" if target else "", not target or median <= target)


if __name__ == "__main__":
    main()
