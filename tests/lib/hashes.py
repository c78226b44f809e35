"""Has go-ethereum, alloy and py-evm recompute every block of protocol version 4 that a node serves, but escape blocks.

    python3 -m tests.lib.hashes URL

Their programs are in tests/tools/clients. Each reads a line of JSON for each block, with the block and its receipts as
they are served, and prints the block's FIELDS. They encode deposits as the OP Stack does.
"""
import itertools
import json
import sys

from tests.lib import clients
from tools.lib.process import run
from tools.lib.rpc import Client

FIELDS = ("hash", "transactionsRoot", "receiptsRoot", "logsBloom")
PROGRAMS = {
    "go-ethereum": ("go", "hashes/hashes"),
    "alloy": ("rust", "target/debug/hashes"),
    "py-evm": ("python", "venv/bin/python hashes.py"),
}
FIRST_VERSION = 4


def install() -> None:
    """The first time takes minutes, so a test may call this before it starts a network."""
    for folder, _ in PROGRAMS.values():
        clients.build(folder)


def compare(lines: list[dict], library: str) -> None:
    """Raises AssertionError at the first field that the library computes otherwise."""
    folder, command = PROGRAMS[library]
    done = run(*command.split(), cwd=clients.CACHE / folder, input="".join(json.dumps(line) + "\n" for line in lines))
    for line, results in zip(lines, done.stdout.splitlines(), strict=True):
        block = line["block"]
        for name, result in zip(FIELDS, results.split(), strict=True):
            assert result == block[name], f"block {int(block['number'], 16)}: {library} computes another {name}"


def fetch(url) -> list[dict]:
    """Returns the programs' input. All blocks that the node has, of any version, must name their parents."""
    rpc = Client(url)
    replies = rpc.replies("eth_getBlockByNumber", [(hex(number), True) for number in range(rpc.height() + 1)])
    # A node that is pruned, rebuilt or began with a snapshot lacks a range of blocks.
    blocks = [reply["result"] for reply in replies if "pruned" not in str(reply.get("error"))]
    for parent, block in itertools.pairwise(blocks):
        number = int(block["number"], 16)
        assert int(parent["number"], 16) + 1 < number or block["parentHash"] == parent["hash"], \
            f"block {number} does not name its parent"
    blocks = [block for block in blocks
              if int(block["tandem"]["protocolVersion"], 16) >= FIRST_VERSION and block["extraData"] != "0x"]
    receipts = rpc.many("eth_getBlockReceipts", [(block["hash"],) for block in blocks])
    return [{"block": block, "receipts": its} for block, its in zip(blocks, receipts, strict=True)]


def check(url) -> int:
    """Returns the number of blocks that it has checked, and raises AssertionError on a mismatch."""
    install()
    lines = fetch(url)
    for library in PROGRAMS:
        compare(lines, library)
    return len(lines)


if __name__ == "__main__":
    print(f"{check(sys.argv[1])} blocks have the hashes and roots that all three libraries compute")
