// Signatures at the edges of the curve's arithmetic, which no signer would come upon. cases.mjs runs these tests.
import assert from "node:assert/strict";
import { test } from "node:test";
import { invert } from "@noble/curves/abstract/modular.js";
import { secp256k1 } from "@noble/curves/secp256k1.js";
import { concat, keccak256, toHex } from "viem";
import { isSignedBy } from "../../src/light/signatures.js";

const { Point } = secp256k1,
  { BASE } = Point,
  { n, p, Gx } = Point.CURVE(),
  DIGEST = BigInt(keccak256("0x"));
const word = (value) => toHex(value, { size: 32 });
const times = (point, scalar) => (scalar % n ? point.multiply(scalar % n) : Point.ZERO);
const pointAt = (x, parity) => Point.fromHex(`0${2n + parity}${word(x).slice(2)}`);

/** The key for which the point of a nonce and `s` are a signature of `z`. */
const keyOf = (point, s, z = DIGEST) => times(times(point, s).subtract(times(BASE, z)), invert(point.x, n));
const verifies = (key, r, parity, s, z = DIGEST) =>
  isSignedBy(`0x${key.toHex(true)}`, word(z), concat([word(r), word((parity << 255n) | s)]));

export function testArithmetic() {
  test("r and the parity name one point, or none", () => {
    for (const x of [1n, 2n, 3n, 4n, Gx])
      for (const parity of [0n, 1n]) {
        const key = keyOf(pointAt(x, parity), 7n);
        assert.ok(verifies(key, x, parity, 7n));
        assert.ok(!verifies(key, x, 1n - parity, 7n) && !verifies(key.negate(), x, parity, 7n));
      }
    for (const x of [0n, 5n, n, p - 1n]) assert.ok(!verifies(BASE, x, 0n, 7n));
  });

  test("a point whose x exceeds the order is refused, as it is and reduced", () => {
    const x = p - 3n;
    for (const r of [x, x - n]) assert.ok(!verifies(keyOf(pointAt(x, 0n), 7n), r, 0n, 7n));
  });

  test("a valid signature with a high s is refused, also where that fits 255 bits", () => {
    const results = [0n, 1n, n / 2n, n / 2n + 1n, 2n ** 255n - 1n].map((s) => verifies(keyOf(BASE, s), Gx, 0n, s));
    assert.deepEqual(results, [false, true, true, false, false]);
  });

  test("addends may be zero or equal, but opposite ones give no key", () => {
    for (const z of [0n, 1n, n - 7n, n - 1n, n, 2n ** 256n - 1n])
      assert.ok(verifies(keyOf(BASE, 7n, z), Gx, 0n, 7n, z));
    assert.ok(!verifies(BASE, Gx, 0n, 7n, 7n));
  });
}
