"""Keccak, secp256k1 and RLP from their definitions, sharing no code with Tandem. Slow, and not for secret keys."""
from typing import Any

Point = Any  # (x, y), or None for the point at infinity
MASK = 2**64 - 1
P = 2**256 - 2**32 - 977
N = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141
G = (0x79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798,
     0x483ada7726a3c4655da4fbfc0e1108a8fd17b448a68554199c47d08ffb10d4b8)


def keccak_f(lanes: list[list[int]]) -> None:
    """lanes[x][y]; rotation offsets from the (x, y) walk, iota constants from the LFSR."""
    lfsr = 1
    for _ in range(24):
        column = [lanes[x][0] ^ lanes[x][1] ^ lanes[x][2] ^ lanes[x][3] ^ lanes[x][4]
                  for x in range(5)]
        for x in range(5):
            d = column[(x + 4) % 5] ^ rotate(column[(x + 1) % 5], 1)
            for y in range(5):
                lanes[x][y] ^= d
        x, y, current = 1, 0, lanes[1][0]
        for t in range(24):
            x, y = y, (2 * x + 3 * y) % 5
            current, lanes[x][y] = lanes[x][y], rotate(current, (t + 1) * (t + 2) // 2 % 64)
        for y in range(5):
            row = [lanes[x][y] for x in range(5)]
            for x in range(5):
                lanes[x][y] = row[x] ^ (~row[(x + 1) % 5] & MASK & row[(x + 2) % 5])
        for j in range(7):
            if lfsr & 1:
                lanes[0][0] ^= 1 << ((1 << j) - 1)
            lfsr = (lfsr << 1) ^ (0x171 if lfsr & 0x80 else 0)


def rotate(v: int, n: int) -> int:
    return ((v << n) | (v >> (64 - n))) & MASK


def sponge_256(data: bytes, suffix: int) -> bytes:
    rate = 136
    lanes = [[0] * 5 for _ in range(5)]
    padded = bytearray(data) + bytes([suffix])
    padded += bytes(-len(padded) % rate)
    padded[-1] |= 0x80
    for block in range(0, len(padded), rate):
        for i in range(rate // 8):
            word = padded[block + 8 * i:block + 8 * i + 8]
            lanes[i % 5][i // 5] ^= int.from_bytes(word, "little")
        keccak_f(lanes)
    return b"".join(lanes[i][0].to_bytes(8, "little") for i in range(4))


def keccak(data: bytes) -> bytes:
    return sponge_256(data, 0x01)


def point_add(a: Point, b: Point) -> Point:
    if a is None or b is None:
        return a or b
    if a[0] == b[0] and (a[1] + b[1]) % P == 0:
        return None
    slope = (3 * a[0] * a[0] * pow(2 * a[1], -1, P) if a == b
             else (b[1] - a[1]) * pow(b[0] - a[0], -1, P))
    x = (slope * slope - a[0] - b[0]) % P
    return x, (slope * (a[0] - x) - a[1]) % P


def point_mul(k: int, p: Point) -> Point:
    sum_ = None
    while k:
        if k & 1:
            sum_ = point_add(sum_, p)
        p, k = point_add(p, p), k >> 1
    return sum_


def sign(key: int, digest: bytes, nonce: int) -> tuple[int, int, int]:
    """(y parity, r, s); the nonce need not be secret for a key that is public."""
    r_point = point_mul(nonce, G)
    r, parity = r_point[0] % N, r_point[1] & 1
    s = pow(nonce, -1, N) * (int.from_bytes(digest, "big") + r * key) % N
    return (parity ^ 1, r, N - s) if s > N // 2 else (parity, r, s)


def rlp(v: Any) -> bytes:
    if isinstance(v, int):
        v = v.to_bytes((v.bit_length() + 7) // 8, "big")
    if isinstance(v, list):
        body, base = b"".join(rlp(item) for item in v), 0xc0
    elif len(v) == 1 and v[0] < 0x80:
        return bytes(v)
    else:
        body, base = v, 0x80
    if len(body) < 56:
        return bytes([base + len(body)]) + body
    size = len(body).to_bytes((len(body).bit_length() + 7) // 8, "big")
    return bytes([base + 55 + len(size)]) + size + body
