#!/usr/bin/env python3
"""Write executor/crypto/curve_tables.c: the constants of bn254, BLS12-381 and P-256.

Usage: curve_tables.py > curve_tables.c
       curve_tables.py --check curve_tables.c

Everything is derived from the few numbers of the standards below, and checked on the way. Exit status: 0 done or
equal, 1 different."""
import itertools
import pathlib
import sys
from collections.abc import Iterator
from dataclasses import dataclass

BN_U = 4965661367192848881  # EIP-196
BLS_U = -0xd201000000010000  # EIP-2537
# The generators and the ceremony's second point of G2, compressed as in EIP-4844.
BLS_G1 = "97f1d3a73197d7942695638c4fa9ac0fc3688c4f9774b905a14e3a3f171bac586c55e83ff97a1aeffb3af00adb22c6bb"
BLS_G2 = ("93e02b6052719f607dacd3a088274f65596bd0d09920b61ab5da61bbdc7f5049334cf11213945d57e5ac7d055d042b7e"
          "024aa2b2f08f0a91260805272dc51051c6e47ad4fa403b02b4510b647ae3d1770bac0326a805bbefd48056c8c121bdb8")
KZG_TAU = ("b5bfd7dd8cdeb128843bc287230af38926187075cbfbefa81009a2ce615ac53d2914e5870cb452d2afaaab24f3499f72"
           "185cbfee53492714734429b7b38608e23926c911cceceac9a36851477ba4c60b087041de621000edc98edada20c1def2")
# RFC 9380, section 8.8.1: the curve that is 11-isogenous to G1's.
ISO_A = 0x144698a3b8e9433d693a02c96d4982b0ea985383ee66a8d8e8981aefd881ac98936f8da0e0f97f5cf428082d584c1d
ISO_B = 0x12e2908d11688030018b12e8753eee3b2016c1f0f24f4070a0b9c14fcef35ef55a23215a316ceaa5d1cc48e98e172be0
# NIST SP 800-186
P256_P = 2**256 - 2**224 + 2**192 + 2**96 - 1
P256_N = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551
P256_B = 0x5ac635d8aa3a93e7b3ebbd55769886bc651d06b0cc53b0f63bce3c3e27d2604b
P256_G = (0x6b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296,
          0x4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5)

BN_P = 36 * BN_U**4 + 36 * BN_U**3 + 24 * BN_U**2 + 6 * BN_U + 1
BLS_R = BLS_U**4 - BLS_U**2 + 1
BLS_P = (BLS_U - 1)**2 * BLS_R // 3 + BLS_U


@dataclass
class Element:
    """re + im i modulo p."""
    p: int
    re: int
    im: int = 0

    def __post_init__(self) -> None:
        self.re, self.im = self.re % self.p, self.im % self.p

    def of(self, other: Element | int) -> Element:
        return Element(self.p, other) if isinstance(other, int) else other

    def __add__(self, other: Element | int) -> Element:
        return Element(self.p, self.re + self.of(other).re, self.im + self.of(other).im)

    def __sub__(self, other: Element | int) -> Element:
        return self + self.of(other) * -1

    def __mul__(self, other: Element | int) -> Element:
        b = self.of(other)
        return Element(self.p, self.re * b.re - self.im * b.im, self.re * b.im + self.im * b.re)

    def __truediv__(self, other: Element | int) -> Element:
        b = self.of(other)
        return self * b.conjugate() * pow(b.re**2 + b.im**2, -1, self.p)

    def __pow__(self, exponent: int) -> Element:
        out = self.of(1)
        for bit in bin(exponent)[2:]:
            out = out * out * (self if bit == "1" else 1)
        return out

    def conjugate(self) -> Element:
        return Element(self.p, self.re, -self.im)

    def root(self) -> Element:
        """Of a square (Adj and Rodriguez-Henriquez 2012, algorithm 9)."""
        alpha, guess = self**((self.p - 1) // 2), self**((self.p + 1) // 4)
        out = guess * (Element(self.p, 0, 1) if alpha == self.of(-1) else (alpha + 1)**((self.p - 1) // 2))
        assert out * out == self
        return out


Point = tuple[Element, Element] | None
Polynomial = list[Element]


def add(p: Point, q: Point, a: int) -> Point:
    if p is None or q is None:
        return p or q
    if p[0] == q[0] and p[1] == q[1] * -1:
        return None
    slope = (p[0] * p[0] * 3 + a) / (p[1] * 2) if p == q else (q[1] - p[1]) / (q[0] - p[0])
    x = slope * slope - p[0] - q[0]
    return x, slope * (p[0] - x) - p[1]


def multiple(k: int, p: Point, a: int = 0) -> Point:
    out: Point = None
    for bit in bin(k)[2:]:
        out = add(add(out, out, a), p if bit == "1" else None, a)
    return out


def bls(re: int, im: int = 0) -> Element:
    return Element(BLS_P, re, im)


def decompress(text: str) -> tuple[Element, Element]:
    parts = [int(text[at:at + 96], 16) % 2**381 for at in range(0, len(text), 96)]
    x = bls(*reversed(parts))
    y = (x**3 + bls(4, 4 * (len(parts) - 1))).root()
    if ((y.im or y.re) > BLS_P // 2) != bool(int(text[:2], 16) & 0x20):
        y *= -1
    assert multiple(BLS_R, (x, y)) is None
    return x, y


# ---- isogenies

def product(*factors: Polynomial) -> Polynomial:
    out = [bls(1)]
    for factor in factors:
        longer = [bls(0)] * (len(out) + len(factor) - 1)
        for (i, a), (j, b) in itertools.product(enumerate(out), enumerate(factor)):
            longer[i + j] = longer[i + j] + a * b
        out = longer
    return out


def total(*terms: Polynomial) -> Polynomial:
    return [sum(column, bls(0)) for column in itertools.zip_longest(*terms, fillvalue=bls(0))]


def derivative(f: Polynomial) -> Polynomial:
    return [c * k for k, c in enumerate(f)][1:]


def isogeny(a: Element, b: Element, kernel: list[Element], scale: Element, target: Element) -> list[Polynomial]:
    """Velu's formulas for the kernel with these x, then (x, y) -> (scale^2 x, scale^3 y)."""
    factors = [[x * -1, bls(1)] for x in kernel]
    denominator = product(*factors)
    numerator, image_a, image_b = product([bls(0), bls(1)], denominator, denominator), a, b
    for i, x in enumerate(kernel):
        v, u, others = x * x * 6 + a * 2, (x**3 + a * x + b) * 4, factors[:i] + factors[i + 1:]
        numerator = total(numerator, product([u - v * x, v], *others, *others))
        image_a, image_b = image_a - v * 5, image_b - (u + x * v) * 7
    assert image_a == bls(0) and image_b * scale**6 == target
    of_y = total(product(derivative(numerator), denominator), product([bls(-2)], numerator, derivative(denominator)))
    return [product([scale**2], numerator), product([scale**3], of_y), denominator]


def kernel_of_g1_isogeny() -> list[Element]:
    """The isogenous curve has one subgroup of order 11 over F_p."""
    for x in map(bls, itertools.count(1)):
        y = (x**3 + x * ISO_A + ISO_B).root()
        point = multiple((BLS_P - BLS_U) // 11, (x, y), ISO_A) if y.im == 0 else None
        if point is not None:
            assert multiple(11, point, ISO_A) is None
            return [q[0] for k in range(1, 6) if (q := multiple(k, point, ISO_A))]
    raise AssertionError


# ---- C

def number(n: int) -> str:
    words = [f"0x{n >> 32 * i & 0xffffffff:08x}" for i in range((n.bit_length() + 31) // 32)] or ["0"]
    return "{{" + ",\n      ".join(", ".join(words[at:at + 6]) for at in range(0, len(words), 6)) + "}}"


def element(e: Element) -> str:
    return f"\n  {{{{{number(e.re)},\n    {number(e.im)}}}}}"


def fields(**members: object) -> str:
    return "{" + ",\n ".join(f".{name} = {value}".replace(" \n", "\n") for name, value in members.items()) + "}"


def modulus(m: int) -> str:
    words = 8 if m < 2**256 else 12
    assert m % 2**32 >= 2
    chips = {name: f"TD_CHIP_U{32 * words}_{call}" for name, call in
             (("mul", "MULMOD"), ("mul_add", "MULADD"), ("mul_sub", "MULSUB"))}
    return fields(m=number(m), r_squared=number(pow(2, 64 * words, m)), inverse=f"0x{-pow(m, -1, 2**64) % 2**64:x}u",
                  words=words, **chips)


def digits(k: int) -> str:
    """Whichever of the binary and the non-adjacent form has fewer digits that are not 0."""
    binary, signed, rest = [int(bit) for bit in bin(k)[2:]], [], k
    while rest:
        signed.append(2 - rest % 4 if rest % 2 else 0)
        rest = (rest - signed[-1]) // 2
    best = min(binary, signed[::-1], key=lambda form: (sum(abs(d) for d in form), len(form)))[1:]
    rows = (", ".join(map(str, best[at:at + 22])) for at in range(0, len(best), 22))
    return f"{{{len(best)}, {{" + ",\n    ".join(rows) + "}}"


def curve(p: str, degree: int, b: Element, a_is_minus_3: bool = False) -> str:
    assert b.p % 4 == 3
    return fields(f=f"{{&{p}, {degree}}}", a_is_minus_3=str(a_is_minus_3).lower(), b=element(b))


def affine(point: tuple[Element, Element]) -> str:
    return fields(x=element(point[0]), y=element(point[1]))


def pairing_curve(name: str, xi: Element, b: int, beta: int) -> Iterator[str]:
    is_bn, p = xi.p == BN_P, f"{name}_P"
    gamma = xi**((xi.p - 1) // 6)
    step, twisted = (gamma, xi.of(b) / xi) if is_bn else (xi.of(1) / gamma, xi * b)
    yield f"static const struct exec_modulus {p} =\n{modulus(xi.p)};"
    yield f"const struct exec_pairing_curve EXEC_{name} =\n" + fields(
        family="EXEC_PAIRING_BN" if is_bn else "EXEC_PAIRING_BLS12", g1=curve(p, 1, xi.of(b)), g2=curve(p, 2, twisted),
        gt=fields(f=f"{{&{p}, 2}}", xi_real=xi.re, gamma=element(gamma)), u=digits(BN_U if is_bn else -BLS_U),
        loop=digits(6 * BN_U + 2 if is_bn else -BLS_U), psi_x=element(step**2), psi_y=element(step**3),
        beta=number(beta)) + ";"


def curve_map(group: str, a: Element, b: Element, z: Element, maps: list[Polynomial]) -> Iterator[str]:
    members = {}
    for name, coefficients in zip(("x_numerator", "y_numerator", "denominator"), maps):
        table = f"{group}_{name.upper()}"
        yield f"static const struct exec_el_constant {table}[] = {{{','.join(map(element, coefficients))}}};"
        members[name] = f"{{{len(coefficients)}, {table}}}"
    yield f"const struct exec_curve_map EXEC_BLS12_381_MAP_{group} =\n" + fields(
        a=element(a), b=element(b), z=element(z), minus_b_over_a=element(b * -1 / a), b_over_za=element(b / (z * a)),
        **members) + ";"


def definitions() -> Iterator[str]:
    yield "/* Generated by executor/crypto/gen/curve_tables.py; do not edit. */"
    yield '#include "executor/crypto/curve_tables.h"\n\n/* clang-format off */'
    yield from pairing_curve("BN254", Element(BN_P, 9, 1), 3, 0)
    g1 = decompress(BLS_G1)
    image = multiple(BLS_R - BLS_U**2, g1)
    assert image is not None and image[1] == g1[1]
    yield from pairing_curve("BLS12_381", bls(1, 1), 4, (image[0] / g1[0]).re)
    yield f"const struct exec_number EXEC_BLS12_381_ORDER =\n    {number(BLS_R)};"
    for name, text in (("BLS12_381_G1", BLS_G1), ("BLS12_381_G2", BLS_G2), ("KZG_TAU", KZG_TAU)):
        yield f"const struct exec_affine_constant EXEC_{name} =\n{affine(decompress(text))};"
    a, b = bls(ISO_A), bls(ISO_B)
    yield from curve_map("G1", a, b, bls(11), isogeny(a, b, kernel_of_g1_isogeny(), bls(1) / 11, bls(4)))
    a, b = bls(0, 240), bls(1012, 1012)  # RFC 9380, section 8.8.2
    yield from curve_map("G2", a, b, bls(-2, -1), isogeny(a, b, [bls(-6, 6)], bls(-1) / 3, bls(4, 4)))
    generator = (Element(P256_P, P256_G[0]), Element(P256_P, P256_G[1]))
    assert generator[1]**2 == generator[0]**3 - generator[0] * 3 + P256_B and multiple(P256_N, generator, -3) is None
    yield f"static const struct exec_modulus P256_P =\n{modulus(P256_P)};"
    yield f"const struct exec_modulus EXEC_P256_ORDER =\n{modulus(P256_N)};"
    yield f"const struct exec_curve EXEC_P256 =\n{curve('P256_P', 1, Element(P256_P, P256_B), True)};"
    yield f"const struct exec_affine_constant EXEC_P256_G =\n{affine(generator)};\n/* clang-format on */\n"


def main() -> int:
    text = "\n\n".join(definitions())
    if sys.argv[1:2] != ["--check"]:
        sys.stdout.write(text)
    elif pathlib.Path(sys.argv[2]).read_text() != text:
        print(f"{sys.argv[2]} differs from what curve_tables.py writes")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
