// Written from docs/internals/wrap.md alone, so that a mistake which prover and contract share does not pass here.
// Usage: node wrap_verifier.mjs < cases.json, which prints one verdict for each {key, proof, statement}.
import { json } from "node:stream/consumers";
import { pippenger } from "@noble/curves/abstract/curve.js";
import { bls12_381 as bls } from "@noble/curves/bls12-381.js";
import { bytesToHex, bytesToNumberBE, concatBytes, hexToBytes, numberToBytesBE } from "@noble/curves/utils.js";
import { keccak_256 } from "@noble/hashes/sha3.js";

const { Fp, Fp2, Fp12, Fr } = bls.fields;
const [G1, G2] = [bls.G1.Point, bls.G2.Point];
const STARK_MODULUS = 2 ** 31 - 2 ** 24 + 1;
const GENERATOR_LINES = bls.utils.calcPairingPrecomputes(G2.BASE);

// A class of its own, so that a mistake in this file cannot pass for a refusal.
class Refusal extends Error {}

function demand(condition) {
  if (!condition) throw new Refusal();
}

function cached(decode) {
  const known = new Map();
  return (bytes) => {
    const hex = bytesToHex(bytes);
    if (!known.has(hex)) known.set(hex, decode(bytes));
    return known.get(hex);
  };
}

const times = (length, make) => Array.from({ length }, (_, i) => make(i));
const chunks = (bytes, size) => times(bytes.length / size, (i) => bytes.subarray(i * size, (i + 1) * size));
const keccak = (...parts) => keccak_256(concatBytes(...parts));
const sum = (terms) => Fr.create(terms.reduce((a, b) => a + b, 0n));
const product = (factors) => factors.reduce((a, b) => Fr.mul(a, b), 1n);
const powers = (x, count) => times(count, (i) => Fr.pow(x, BigInt(i)));
const horner = (terms, x) => terms.reduceRight((total, term) => Fr.create(total * x + term), 0n);
const external = (a, b, c) => [a, b, c].map((x) => sum([x, a, b, c]));
const internal = (a, b, c) => [a, b, 2n * c].map((x) => sum([x, a, b, c]));

function elements(field, bytes) {
  const values = chunks(bytes, field.BYTES).map(bytesToNumberBE);
  demand(values.every((value) => value < field.ORDER));
  return values;
}

function finitePoint(group, field, x, y) {
  demand(field.eql(field.sqr(y), field.add(field.pow(x, 3n), group.CURVE().b)));
  const point = group.fromAffine({ x, y });
  demand(point.isTorsionFree());
  return point;
}

const decodePoint = cached((bytes) => (bytes.some(Boolean) ? finitePoint(G1, Fp, ...elements(Fp, bytes)) : G1.ZERO));
const decodePoints = (bytes) => chunks(bytes, 96).map(decodePoint);

const decodeKey = cached((bytes) => {
  demand(bytes.length === 2080);
  const [version, n] = elements(Fr, bytes.subarray(0, 64));
  demand(version === 1n && n >= 2n && n <= 2n ** 32n && (n & (n - 1n)) === 0n);
  const [x, y] = chunks(bytes.subarray(-192), 96).map((half) => Fp2.fromBigTuple(elements(Fp, half)));
  return {
    n,
    omega: Fr.pow(7n, (Fr.ORDER - 1n) / n),
    fixed: decodePoints(bytes.subarray(64, -192)),
    tauLines: bls.utils.calcPairingPrecomputes(finitePoint(G2, Fp2, x, y)),
  };
});

function challenges(key, statement, items) {
  let state = keccak(key);
  const draw = (count, ...parts) => {
    state = keccak(state, ...parts);
    return times(count, (i) => bytesToNumberBE(keccak(state, Uint8Array.of(i))) % 2n ** 253n);
  };
  const [beta, gamma, delta] = draw(3, ...statement.map((e) => numberToBytesBE(e, 32)), items[0]);
  const [alpha, z, v, u] = items.slice(1).flatMap((item) => draw(1, item));
  return { beta, gamma, delta, alpha, z, v, u };
}

function constraints(values, shifted, statement, [L0, L1], { beta, gamma, delta, z }) {
  const [q, sigma, w] = [0, 14, 19].map((start) => values.slice(start, start + 5));
  const [qa, qb, qn, qc, A, F, P, R, T] = values.slice(5, 14);
  const [m, Z, phi] = values.slice(24);
  const [nextZ, nextPhi] = shifted.slice(3);
  const [x0, x1] = [statement.slice(0, 5), statement.slice(5)].map((part) => horner(part.map(BigInt), 2n ** 32n));
  const gate = sum(times(5, (i) => q[i] * w[i])) + qa * w[1] * w[2] + qb * w[3] * w[4] + qn * shifted[0] + qc;
  const [a, b, c] = internal(w[3], w[1], w[2]);
  const copies = (labels) => product(labels.map((label, i) => w[i] + beta * label + gamma));
  const lookups = w.slice(1).map((x) => delta + x);
  const allButOne = sum(times(4, (i) => product(lookups.filter((_, j) => j !== i))));
  return [
    A * gate - x0 * L0 - x1 * L1,
    ...external(...times(3, (i) => (w[i] + q[i]) ** 5n)).map((x, i) => F * (shifted[i] - x)),
    P * (w[3] - (w[0] + q[0]) ** 5n),
    ...internal((a + q[1]) ** 5n, b, c).map((x, i) => P * (shifted[i] - x)),
    nextZ * copies(sigma) - Z * copies(powers(7n, 5).map((coset) => coset * z)),
    L0 * (Z - 1n),
    ((nextPhi - phi) * (delta + T) + m) * product(lookups) - R * (delta + T) * allButOne,
  ];
}

function pairingsCancel(...pairs) {
  // Infinity pairs to one, and has no coordinates for the Miller loop.
  const finite = pairs.filter(([point]) => !point.is0()).map(([point, lines]) => [lines, point.x, point.y]);
  return Fp12.eql(Fp12.finalExponentiate(bls.millerLoopBatch(finite)), Fp12.ONE);
}

function verify(key, proof, statement) {
  const { n, omega, fixed, tauLines } = decodeKey(key);
  demand(statement.length === 9 && statement.every((e) => Number.isInteger(e) && e >= 0 && e < STARK_MODULUS));
  demand(proof.length === 2464);
  let offset = 0;
  const items = [6 * 96, 2 * 96, 5 * 96, 32 * 32, 2 * 96].map((size) => proof.subarray(offset, (offset += size)));
  const numbers = elements(Fr, items[3]);
  const [values, shifted] = [numbers.slice(0, 27), numbers.slice(27)];
  const [witness, running, quotient, [W, nextW]] = [0, 1, 2, 4].map((i) => decodePoints(items[i]));

  const drawn = challenges(key, statement, items);
  const { alpha, z, v, u } = drawn;
  const zn = Fr.pow(z, n);
  demand(zn !== 1n);
  const vanishing = Fr.sub(zn, 1n);
  const lagrange = [1n, omega].map((row) => Fr.div(Fr.mul(row, vanishing), Fr.mul(n, z - row)));
  const t = Fr.div(horner(constraints(values, shifted, statement, lagrange, drawn), alpha), vanishing);

  const weights = powers(v, 28);
  const terms = [
    [W, z],
    [nextW, u * omega * z],
    ...[...fixed, ...witness, ...running].map((point, k) => [point, weights[k]]),
    ...powers(zn, 5).map((power, i) => [quotient[i], weights[27] * power]),
    ...[...witness.slice(0, 3), ...running].map((point, k) => [point, u * weights[k]]),
    [G1.BASE, -(horner([...values, t], v) + u * horner(shifted, v))],
  ];
  const right = pippenger(G1, terms.map(([point]) => point), terms.map(([, scalar]) => Fr.create(scalar)));
  return pairingsCancel([W.add(nextW.multiplyUnsafe(u)), tauLines], [right.negate(), GENERATOR_LINES]);
}

function verdict({ key, proof, statement }) {
  try {
    return verify(hexToBytes(key.slice(2)), hexToBytes(proof.slice(2)), statement);
  } catch (error) {
    if (error instanceof Refusal) return false;
    throw error;
  }
}

console.log(JSON.stringify((await json(process.stdin)).map(verdict)));
