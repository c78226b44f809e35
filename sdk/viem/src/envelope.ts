// The cipher of docs/internals/envelopes.md, in its notation, and independent of the node's.
import { chacha20poly1305 } from "@noble/ciphers/chacha.js";
import { Field } from "@noble/curves/abstract/modular.js";
import { bls12_381 as bls } from "@noble/curves/bls12-381.js";
import { sha512 } from "@noble/hashes/sha2.js";
import { randomBytes } from "@noble/hashes/utils.js";
import { bytesToBigInt, concatBytes, numberToBytes, stringToBytes } from "viem";

export type KeyList = { domain: Uint8Array; members: { address: Uint8Array; key: Uint8Array; shares: number }[] };
/** `nonce` is the payer's. `padded` is a power of two from 128 to 8,192, and at least the plaintext's length plus 2. */
export type Terms = { payer: Uint8Array; nonce: number; gas: number; lastHeight: number; padded: number };

const { Point } = bls.G1,
  G = Point.BASE,
  Q = bls.fields.Fr.ORDER,
  F = Field(2n ** 31n - 2n ** 24n + 1n);
const ELEMENTS = [0, 1, 2, 3, 4];
type Part = Uint8Array | typeof G;

const join = (...parts: Part[]) => concatBytes(parts.map((part) => ("toBytes" in part ? part.toBytes(true) : part)));
const be = (value: number | bigint, size: number) => numberToBytes(value, { size });
const H = (tag: string, ...parts: Part[]) => sha512(join(stringToBytes(`TandemEnvelope1 ${tag}\0`), ...parts));
const S = (tag: string, ...parts: Part[]) => bytesToBigInt(H(tag, ...parts)) % Q;
const vector = (elements: bigint[]) => join(...elements.map((element) => be(element, 4)));

function V(tag: string, ...parts: Part[]): bigint[] {
  const digest = H(tag, ...parts);
  return ELEMENTS.map((e) => F.create(bytesToBigInt(digest.subarray(12 * e, 12 * e + 12))));
}

function point(bytes: Uint8Array): typeof G {
  const read = Point.fromBytes(bytes); // checks the subgroup
  if (bytes.length !== 48 || read.is0()) throw new RangeError("A point must be compressed, and not the identity.");
  return read;
}

function proof(tag: string, x: bigint, bases: (typeof G)[], ...context: Part[]): Uint8Array {
  const digest = H(tag, ...context),
    s = S("nonce", be(x, 32), digest);
  const c = S("challenge", digest, ...bases.map((base) => base.multiply(s)));
  return join(be(c, 32), be((s + c * x) % Q, 32));
}

// At x, the polynomial that has values[i] at i.
function lagrange(values: bigint[][], x: number): bigint[] {
  const product = (at: number, i: number) => values.reduce((p, _, j) => (i === j ? p : F.mul(p, BigInt(at - j))), 1n);
  const weights = values.map((_, i) => F.div(product(x, i), product(i, i)));
  return ELEMENTS.map((e) => F.create(values.reduce((sum, value, i) => sum + value[e]! * weights[i]!, 0n)));
}

export function listHash({ domain, members }: KeyList): Uint8Array {
  return H("list", domain, ...members.flatMap(({ address, key, shares }) => [address, key, be(shares, 2)])).subarray(
    0,
    32,
  );
}

/** Header, two points, corrections, body with its tag, and proof. */
export function envelopeBytes({ members }: KeyList, padded: number): number {
  return 45 + 96 + 20 * Math.ceil(members.reduce((sum, { shares }) => sum + shares, 0) / 2) + padded + 16 + 64;
}

/** `random` is for test vectors: never use the same bytes twice. */
export function encrypt(
  list: KeyList,
  terms: Terms,
  plaintext: Uint8Array,
  random: Uint8Array = randomBytes(32),
): Uint8Array {
  const header = join(be(1, 1), listHash(list), be(terms.gas, 4), be(terms.lastHeight, 8));
  const label = join(terms.payer, be(terms.nonce, 8), header),
    seed = V("seed", random);
  const r = S("scalar", label, vector(seed)),
    U = G.multiply(r);
  const masks = list.members
    .flatMap(({ key, shares }) => Array<Uint8Array>(shares).fill(join(key, U, point(key).multiply(r))))
    .map((shared, i) => V("mask", label, be(i + 1, 2), shared));
  const t = Math.floor(masks.length / 2) + 1,
    fixed = [seed, ...masks.slice(0, t - 1)];
  const corrections = masks
    .slice(t - 1)
    .map((mask, i) => vector(lagrange(fixed, t + i).map((y, e) => F.sub(y, mask[e]!))));
  const cipher = chacha20poly1305(H("body", label, vector(seed)).subarray(0, 32), new Uint8Array(12));
  const message = join(be(plaintext.length, 2), plaintext, new Uint8Array(terms.padded - 2 - plaintext.length));
  const G2 = bls.G1.hashToCurve(new Uint8Array(), { DST: "TandemEnvelope1 generator" });
  const rest = join(U, G2.multiply(r), ...corrections, cipher.encrypt(message));
  return join(header, rest, proof("envelope", r, [G, G2], label, rest));
}

/** A validator's side, as is `decryptionShare`. `file` is its keys/envelope.key. */
export function registration(file: Uint8Array, domain: Uint8Array, address: Uint8Array): Uint8Array {
  const k = S("secret", file),
    K = G.multiply(k);
  return join(address, K, proof("key", k, [G], domain, address, K));
}

export function decryptionShare(file: Uint8Array, envelope: Uint8Array): Uint8Array {
  const k = S("secret", file),
    U = point(envelope.subarray(45, 93)),
    D = U.multiply(k);
  return join(D, proof("share", k, [G, U], G.multiply(k), U, D));
}
