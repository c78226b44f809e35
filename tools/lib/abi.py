"""Solidity's ABI, by Python's types."""
import functools
from typing import Any

from tools.lib.crypto import keccak

ETHER, GWEI = 10**18, 10**9
ZERO = "0x" + "00" * 20
BATCH = "(" + ",".join(["uint64"] * 10 + ["bytes32"] * 10) + ")"
BATCH_FIELDS = ("number version epoch firstBlock lastBlock firstTime lastTime inboxFrom inboxTo l2TxCount parent "
                "preState postState lastBlockHash inputs inboxAcc messages imports daOn daOff").split()


def word(value: int | str) -> bytes:
    return (int(value, 16) if isinstance(value, str) else value).to_bytes(32, "big")


def words(data: str) -> list[int]:
    """Of hex that begins with 0x."""
    return [int(data[at:at + 64], 16) for at in range(2, len(data), 64)]


def address_of(number: int) -> str:
    return f"0x{number:040x}"


def is_dynamic(value: Any) -> bool:
    return isinstance(value, (bytes, list)) or (isinstance(value, tuple) and any(map(is_dynamic, value)))


def encode(*values: Any) -> bytes:
    """An int or a hex str is a word, a tuple is a struct or a fixed array, and a list and bytes vary in length."""
    def one(value: Any) -> bytes:
        if isinstance(value, bytes):
            return word(len(value)) + value + bytes(-len(value) % 32)
        if isinstance(value, (list, tuple)):
            return (word(len(value)) if isinstance(value, list) else b"") + encode(*value)
        return word(value)
    parts = [(is_dynamic(value), one(value)) for value in values]
    size, head, tail = sum(32 if dynamic else len(part) for dynamic, part in parts), b"", b""
    for dynamic, part in parts:
        head += word(size + len(tail)) if dynamic else part
        tail += part if dynamic else b""
    return head + tail


@functools.cache
def topic(text: str) -> str:
    """The hash of a signature or a name."""
    return "0x" + keccak(text.encode()).hex()


def canonical(items: list[dict[str, Any]]) -> str:
    """The types of an ABI file's parameters, as a signature has them."""
    return "(" + ",".join(item["type"].replace("tuple", canonical(item.get("components", []))) for item in items) + ")"


def calldata(signature: str, *values: Any) -> str:
    """Without values, the selector."""
    return topic(signature)[:10] + encode(*values).hex()
