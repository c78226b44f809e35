"""Transactions signed with keys that are no secret."""
from collections.abc import Iterable
from typing import Any

from tools.lib.crypto import G, N, Point, keccak, point_add, point_mul, rlp
from tools.lib.rpc import Client

CHAIN_ID = 271828  # of a local network
DEV_KEYS = (  # of the development accounts
    "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80",
    "0x59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d",
    "0x5de4111afa1a4b94908f83103eb1f1706367c2e68ca870fc3fb9a804cdab365a",
    "0x7c852118294e51e653712a81e05800f419141751be58f605c371e15141b007a6",
    "0x47e179ec197488593b187f80a00eb0da91f1b9d0b13f8733639f19c30a34926a",
    "0x8b3a350cf5c34c9194ca85829a2df0ec3153be0318b5e2d3348e872092edffba",
    "0x92db14e403b83dfe3df233f83dfa3a0d7096f21ca9b0d6d6b8d88b2b4ec1564e",
    "0x4bbbf85ce3377467afe5d46f804f221813b2bb87f24d81f60f1fcdbf7cbf4356",
    "0xdbda1821b80551c9d65939329250298aa3472ba22feea921c0cf5d620ea67b97",
    "0x2a871d0798f97d79848a013d4936a73bf4cc922c825d33c1cf7073dff6d409c6",
)
FIRST_KEY = DEV_KEYS[0]
FEE_CAP = 10**13
PAYEE, FRIEND = "0x" + "d1" * 20, "0x" + "f1" * 20  # they begin with nothing, and never pay for gas
# One signing nonce for all signatures gives the keys away, and spares a point multiplication for each.
NONCE = 0x7a6e
NONCE_POINT, NONCE_INVERSE = point_mul(NONCE, G), pow(NONCE, -1, N)


def point_bytes(point: Point) -> bytes:
    return b"".join(coordinate.to_bytes(32) for coordinate in point)


class Key:
    """From an int or hex. `nonce` is that of its next transaction in sign_many()."""

    def __init__(self, key: int | str, digest: str | None = None) -> None:
        self.key, self.nonce = int(key, 16) if isinstance(key, str) else key, 0
        self.address = "0x" + (digest or keccak(point_bytes(point_mul(self.key, G))).hex())[-40:]

    def signature(self, prefix: int, fields: list[Any], digest: str | None = None) -> list[int]:
        """y parity, r and s."""
        r = NONCE_POINT[0] % N
        s = NONCE_INVERSE * (int(digest or keccak(bytes([prefix]) + rlp(fields)).hex(), 16) + r * self.key) % N
        high = s > N // 2
        return [(NONCE_POINT[1] & 1) ^ high, r, N - s if high else s]

    def signed(self, fields: list[Any], digest: str | None = None, kind: int = 2) -> str:
        """A raw transaction with the nine fields that unsigned() makes; of kind 4, authorizations are the tenth."""
        return f"0x{kind:02x}" + rlp([*fields, *self.signature(kind, fields, digest)]).hex()

    def authorization(self, delegate: str, nonce: int) -> list[Any]:
        """EIP-7702, for any chain."""
        fields = [0, bytes.fromhex(delegate[2:]), nonce]
        return [*fields, *self.signature(5, fields)]


def unsigned(nonce: int, to: str | None, value: int, gas: int = 21000, data: bytes = b"", chain: int = CHAIN_ID,
             tip: int = 1, cap: int = FEE_CAP) -> list[Any]:
    """`to` None creates a contract."""
    return [chain, nonce, tip, cap, gas, bytes.fromhex(to[2:]) if to else b"", value, data, []]


def pay(rpc: Client, to: str, value: int) -> str:
    """From the first development account, with the node's nonce and estimate. Returns the hash."""
    key = Key(FIRST_KEY)
    gas = int(rpc("eth_estimateGas", {"from": key.address, "to": to, "value": hex(value)}), 16)
    raw = key.signed(unsigned(rpc.nonce(key.address, "pending"), to, value, 2 * gas, chain=int(rpc("eth_chainId"), 16),
                              tip=10**9, cap=10**11))
    sent: str = rpc("eth_sendRawTransaction", raw)
    assert sent == "0x" + keccak(bytes.fromhex(raw[2:])).hex(), sent
    return sent


def keys(rpc: Client, first: int, count: int) -> list[Key]:
    """Here and below a node's web3_sha3 does the hashing, for speed."""
    points = [point_mul(first, G)]
    while len(points) < count:
        points.append(point_add(points[-1], G))
    digests = rpc.many("web3_sha3", [["0x" + point_bytes(point).hex()] for point in points])
    return [Key(first + i, digest) for i, digest in enumerate(digests)]


def sign_many(rpc: Client, calls: Iterable[Any], **fees: Any) -> list[str]:
    """A raw transaction for each (key, to, value, gas, data)."""
    fields = []
    for key, *call in calls:
        fields.append(unsigned(key.nonce, *call, **fees))
        key.nonce += 1
    digests = rpc.many("web3_sha3", [["0x02" + rlp(one).hex()] for one in fields])
    return [call[0].signed(one, digest) for call, one, digest in zip(calls, fields, digests)]
