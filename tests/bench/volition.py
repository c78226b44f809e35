#!/usr/bin/env python3
"""A bridged token beside its off-chain twin, at the fee floor and without a tip: `make bench-volition`."""
import argparse
import json
import pathlib

from tests.bench.figures import row
from tests.bench.programs import ME, Chain
from tests.lib.anvil import compile_contract
from tests.lib.paths import scratch
from tools.lib.abi import ETHER, address_of, calldata, encode
from tools.lib.crypto import keccak
from tools.lib.process import run

Calls = list[tuple[str, str, int]]
FACTORY, OPENING, FLOOR = address_of(0x8004), "0x7d01", hex(10**9)
HOLDERS, STRANGERS = ([address_of(first + i) for i in range(100)] for first in (0x17000, 0x18000))
# Init code: an ERC-1167 clone, and a contract that adds one to each of its slots 1 to 100.
CLONE = "0x3d602d80600a3d3981f3363d3d373d3d3d363d73{}5af43d82803e903d91602b57fd5bf3"
GAME = "0x60128060095f395ff3" "60645b805460010181556001900380600257"


def transfers(token: str, recipients: list[str]) -> Calls:
    return [(token, calldata("transfer(address,uint256)", to, ETHER // 7), 10**5) for to in recipients]


class Market(Chain):
    """With a token that HOLDERS have."""

    def __init__(self, build: pathlib.Path, folder: pathlib.Path) -> None:
        super().__init__(build, folder)
        template = self.create(compile_contract("settlement/contracts/bridge/L2Token.sol", "L2Token"))
        self.token = self.create(CLONE.format(template[2:]))
        self.setup.append((self.token, calldata("crosschainMint(address,uint256)", ME.address, 10**6 * ETHER), 10**6))
        self.setup += transfers(self.token, HOLDERS)

    def create_off_chain(self, code: str, *arguments: str) -> str:
        init = bytes.fromhex(code[2:]) + encode(*arguments)
        self.setup.append((FACTORY, "0x" + (bytes(32) + init).hex(), 2**24))
        return "0x" + keccak(bytes.fromhex("ff" + FACTORY[2:]) + bytes(32) + keccak(init))[12:].hex()

    def add_twin(self) -> str:
        self.start, self.controls, self.tip = {"baseFee": FLOOR, "feeFloor": FLOOR}, [OPENING], 0
        twin = self.create_off_chain(compile_contract("chain/twin/Twins.sol", "OffChainToken"), self.token)
        self.setup += [(self.token, calldata("approve(address,uint256)", twin, 10**5 * ETHER), 10**6),
                       (twin, calldata("depositFor(address,uint256)", ME.address, 10**5 * ETHER), 10**6),
                       *transfers(twin, HOLDERS)]
        return twin

    def cost(self, calls: Calls) -> tuple[int, int]:
        """The wei that leave the sender, and the bytes that L1 gets beyond an empty block's."""
        def after(last: Calls) -> tuple[int, int]:
            out = self.execute("cost", last)
            assert int(out.block["baseFee"], 16) == int(FLOOR, 16), "the setup has raised the base fee"
            said = run(self.build / "tandem", "exec", "block", out.file, "--json", "--post").stdout
            post = next(line["post"] for line in map(json.loads, said.splitlines()) if "post" in line)
            mine = next(account for address, account in post.items() if address.lower() == ME.address.lower())
            return int(mine["balance"], 16), len(out.block["dataOn"]) // 2
        (before, empty), (balance, published) = after([]), after(calls)
        return before - balance, published - empty

    def node_instructions(self, calls: Calls) -> int:
        def count(last: Calls) -> int:
            counts = self.folder / "callgrind"
            run("valgrind", "--tool=callgrind", f"--callgrind-out-file={counts}", self.build / "tandem", "exec",
                "block", self.execute("count", last).file)
            return int(counts.read_text().split("totals:")[1])
        return count(calls) - count([])


def ratio(name: str, figure: float, other: float, bound: float) -> None:
    row(f"{name}: {figure:,.0f} over {other:,.0f}", f"{figure / other:.3f}", f"<= {bound}", figure <= bound * other)


def measure_twin(chain: Market) -> None:
    twin, game = chain.add_twin(), [(chain.create_off_chain(GAME), "0x", 3 * 10**6)]
    for name, recipients in (("holder", HOLDERS), ("new holder", STRANGERS)):
        (fee, size), (full_fee, full_size) = (chain.cost(transfers(t, recipients[:1])) for t in (twin, chain.token))
        ratio(f"to a {name}, gwei of twin and token", fee / 10**9, full_fee / 10**9, 0.125)
        row(f"  bytes on L1; the token has {full_size}", size, "<= 10", size <= 10)
        cells, full_cells = (chain.plan("cells", transfers(t, recipients)).cells / 100 for t in (twin, chain.token))
        ratio("  cells, in a block of 100", cells, full_cells, 1.05)
    size = chain.cost(game)[1]
    row("bytes on L1 of a transaction that changes 100 slots", size, "<= 10", size <= 10)


def measure_overhead(now: Market, before: Market) -> None:
    calls = transfers(now.token, HOLDERS)
    ratio("without volition, cells", now.plan("now", calls).cells, before.plan("before", calls).cells, 1.01)
    ratio("  instructions of the node", now.node_instructions(calls), before.node_instructions(calls), 1.01)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--before", type=pathlib.Path, help="a build without volition, to compare with; needs valgrind")
    args = parser.parse_args()
    with scratch() as folder:
        measure_twin(Market(args.build.resolve(), folder))
        if args.before:
            measure_overhead(Market(args.build.resolve(), folder), Market(args.before.resolve(), folder))


if __name__ == "__main__":
    main()
