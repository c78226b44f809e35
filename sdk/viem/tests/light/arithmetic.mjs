// Both fields and the sums of points on them, against @noble/curves. cases.mjs runs these tests with its own.
import assert from "node:assert/strict";
import { test } from "node:test";
import { secp256k1 } from "@noble/curves/secp256k1";
import { keccak256, toHex } from "viem";
import { isZeroSum, liftX } from "../../src/light/curve.js";
import { BITS, LIMBS, MASK, assemble } from "../../src/light/field-wasm.js";
import { Fp, bigintField, fastestField, wasmField } from "../../src/light/field.js";

const { ProjectivePoint, CURVE } = secp256k1,
  { n } = CURVE,
  P = Fp.ORDER,
  OPERATIONS = ["add", "sub", "mul"];
const arbitrary = (seed) => BigInt(keccak256(toHex(String(seed)))) % n;
const range = (length) => [...Array(length).keys()];
const term = (scalar, secret) => ({ scalar, point: ProjectivePoint.BASE.multiply(secret).toAffine() });

function choice() {
  const { WebAssembly } = globalThis;
  assert.equal(typeof fastestField().from(1n), "number");
  assert.ok(assemble().length < 4096);
  const forbidden = {
    ...WebAssembly,
    Module: function () {
      throw new WebAssembly.CompileError("refused by the content security policy");
    },
  };
  try {
    for (globalThis.WebAssembly of [undefined, forbidden]) assert.equal(fastestField().from(1n), 1n);
  } finally {
    globalThis.WebAssembly = WebAssembly;
  }
}

function limbBounds() {
  const { memory, ...kernel } = new WebAssembly.Instance(new WebAssembly.Module(assemble())).exports,
    [out, a, b] = range(3).map((i) => new Int32Array(memory.buffer, 4 * LIMBS * i, LIMBS));
  const valueOf = (limbs) => Fp.create(limbs.reduce((sum, limb, i) => sum + (BigInt(limb) << BigInt(BITS * i)), 0n)),
    boundsOf = (i) => (i === 2 ? [-(2 ** 18), MASK + 2 ** 18] : [0, MASK]);
  for (const left of range(2 ** LIMBS))
    for (const right of [0, 4, left, 507, 511]) {
      a.set(range(LIMBS).map((i) => boundsOf(i)[(left >> i) & 1]));
      b.set(range(LIMBS).map((i) => boundsOf(i)[(right >> i) & 1]));
      for (const name of OPERATIONS) {
        kernel[name](out.byteOffset, a.byteOffset, b.byteOffset);
        assert.equal(valueOf(out), Fp[name](valueOf(a), valueOf(b)));
        assert.ok(out.every((limb, i) => limb >= boundsOf(i)[0] && limb <= boundsOf(i)[1]));
      }
    }
}

function testField(kind, F) {
  test(`${kind}: results agree with the library's, and each form of zero is known`, () => {
    const values = [0n, 1n, 977n, 2n ** 29n, 2n ** 232n, P - 977n, P - 1n, ...range(4).map(arbitrary)];
    for (const a of values)
      for (const b of values)
        for (const name of OPERATIONS) {
          const result = F[name](F.from(a), F.from(b)),
            expected = Fp[name](a, b);
          assert.deepEqual([F.toBigInt(result), F.is0(result)], [expected, expected === 0n]);
        }
    const prime = F.add(F.from(P - 1n), F.from(1n));
    for (let k = 1, multiple = prime; k < 70; k++, multiple = F.add(multiple, prime)) assert.ok(F.is0(multiple), k);
  });

  test(`${kind}: an x gives the library's point, or none`, () => {
    for (const x of [1n, 2n, 3n, 4n, P - 3n, CURVE.Gx])
      for (const prefix of ["02", "03"]) {
        const point = ProjectivePoint.fromHex(prefix + toHex(x, { size: 32 }).slice(2));
        assert.deepEqual(liftX(F, x, prefix === "03"), point.toAffine());
      }
    for (const x of [0n, 5n, P - 1n]) assert.equal(liftX(F, x, false), null);
  });

  test(`${kind}: sums are right, also with addends that are equal, opposite or zero`, () => {
    const pairs = (length, pair) => range(length).map(pair),
      k = arbitrary("scalar");
    const cases = {
      none: [],
      edges: pairs(7, (i) => [[0n, 1n, 2n, 2n ** 128n - 1n, n - 1n, n, 2n ** 256n - 1n][i], arbitrary(i)]),
      arbitrary: pairs(14, (i) => [arbitrary(-i - 1), arbitrary(i)]),
      equal: pairs(12, () => [k, 5n]),
      opposite: pairs(11, (i) => [k, i % 2 ? 5n : n - 5n]),
      "opposite groups": pairs(12, (i) => [k, i < 6 ? 5n : n - 5n]),
      "a column that equals the doubled sum": pairs(2, (i) => [2n - BigInt(i), 1n + BigInt(i)]),
    };
    for (const [name, given] of Object.entries(cases)) {
      const terms = given.map((pair) => term(...pair)),
        rest = given.reduce((sum, [scalar, secret]) => sum + scalar * (n - secret), 0n) % n;
      assert.ok(isZeroSum(F, [...terms, term(rest, 1n)]), name);
      assert.ok(!isZeroSum(F, [...terms, term(rest + 1n, 1n)]), name);
    }
  });
}

function largestSum() {
  // Equal points with all bits set make the most additions, and tangents among them.
  const F = wasmField(),
    scalar = 2n ** 256n - 1n,
    terms = [...Array(512).fill(term(scalar, 1n)), term(n - ((512n * scalar) % n), 1n)];
  assert.ok(isZeroSum(F, terms) && isZeroSum(F, terms));
}

export function testArithmetic() {
  test("WebAssembly is used unless it is missing or forbidden", choice);
  test("the module's results are right and within the bounds of limbs, also from limbs at those bounds", limbBounds);
  testField("WebAssembly", wasmField());
  testField("bigints", bigintField());
  test("the largest sum fits the memory, time after time", largestSum);
}
