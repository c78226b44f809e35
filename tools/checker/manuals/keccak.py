"""The step mappings of Keccak-f[1600]. Source: FIPS 202, section 3.2.

A state is a list of 1,600 bits, with bit z of lane (x, y) at 64 (5 y + x) + z. Theta takes anything that `^` adds, such
as sums over GF(2) that are held as masks. Chi and iota take polynomials that are 0 or 1.
"""
import itertools
from collections.abc import Sequence

from checker.engine.poly import Poly

ROUNDS = 24
POSITIONS = [(x, y, z) for y, x, z in itertools.product(range(5), range(5), range(64))]


def _at(x: int, y: int, z: int) -> int:
    return 64 * (5 * (y % 5) + x % 5) + z % 64


def theta(a: Sequence[int]) -> list[int]:
    """Algorithm 1."""
    c = {(x, z): a[_at(x, 0, z)] ^ a[_at(x, 1, z)] ^ a[_at(x, 2, z)] ^ a[_at(x, 3, z)] ^ a[_at(x, 4, z)]
         for x in range(5) for z in range(64)}
    return [a[_at(x, y, z)] ^ c[(x - 1) % 5, z] ^ c[(x + 1) % 5, (z - 1) % 64] for x, y, z in POSITIONS]


def rho[T](a: Sequence[T]) -> list[T]:
    """Algorithm 2."""
    offsets, x, y = {(0, 0): 0}, 1, 0
    for t in range(24):
        offsets[x, y] = (t + 1) * (t + 2) // 2
        x, y = y, (2 * x + 3 * y) % 5
    return [a[_at(x, y, z - offsets[x, y])] for x, y, z in POSITIONS]


def pi[T](a: Sequence[T]) -> list[T]:
    """Algorithm 3."""
    return [a[_at(x + 3 * y, x, z)] for x, y, z in POSITIONS]


def _xor(a: Poly, b: Poly) -> Poly:
    return a + b - 2 * a * b


def chi(a: Sequence[Poly]) -> list[Poly]:
    """Algorithm 4."""
    return [_xor(a[_at(x, y, z)], (1 - a[_at(x + 1, y, z)]) * a[_at(x + 2, y, z)]).mod() for x, y, z in POSITIONS]


def _rc(t: int) -> int:
    """Algorithm 5: a register with the feedback x^8 + x^6 + x^5 + x^4 + 1."""
    r = 1
    for _ in range(t % 255):
        r = r << 1 ^ (0b101110001 if r & 0x80 else 0)
    return r & 1


def iota(a: Sequence[Poly], round_index: int) -> list[Poly]:
    """Algorithm 6."""
    result = list(a)
    for j in range(7):
        if _rc(j + 7 * round_index):
            result[2**j - 1] = 1 - a[2**j - 1]
    return result
