// Batch verification of ECDSA on secp256k1, which is several times faster than recovering each signer.
//
// The parity bit fixes a signature's point R, and `ecrecover` returns the key P exactly if R = (z/s) G + (r/s) P.
// These equations are multiplied by random 128-bit numbers and added up.
// If one of them is false, the sum holds with a probability of at most 2^-128.
import { Field } from "@noble/curves/abstract/modular";
import { secp256k1 } from "@noble/curves/secp256k1";
import { randomBytes } from "@noble/hashes/utils";
import { type Hash, type Hex, bytesToBigInt } from "viem";
import { type Point, type Term, isZeroSum, liftX, oddMultiples, splitTerm } from "./curve.js";

const ORDER = secp256k1.CURVE.n,
  Scalar = Field(ORDER);
/** A key's multiples serve many certificates, and those of an R only one. */
const KEY_MULTIPLES = 32,
  R_MULTIPLES = 4;

/** It keeps `multiples` from its first use on. */
export type PublicKey = { readonly compressed: Hex; multiples?: Point[] };
const GENERATOR: PublicKey = { compressed: `0x${secp256k1.ProjectivePoint.BASE.toHex(true)}` };

/** From the 64 bytes of ERC-2098. Null for a high s [P-1.3], and for whatever `ecrecover` refuses. */
function decode(signature: Hex): { r: bigint; s: bigint; minusR: Point } | null {
  const r = BigInt(signature.slice(0, 66)),
    parityAndS = BigInt(`0x${signature.slice(66)}`),
    s = BigInt.asUintN(255, parityAndS);
  if (r === 0n || r >= ORDER || s === 0n || s > ORDER / 2n) return null;
  const minusR = liftX(r, parityAndS === s);
  return minusR && { r, s, minusR };
}

/** Whether each key has signed `digest`. Signatures have 64 bytes. */
export function verifyAll(digest: Hash, signed: { key: PublicKey; signature: Hex }[]): boolean {
  const decoded = signed.map(({ signature }) => decode(signature));
  if (!decoded.every((one) => one !== null)) return false;
  const unused = [GENERATOR, ...signed.map(({ key }) => key)].filter(({ multiples }) => !multiples),
    keys = unused.map(({ compressed }) => secp256k1.ProjectivePoint.fromHex(compressed.slice(2)).toAffine());
  for (const [i, multiples] of oddMultiples(keys, KEY_MULTIPLES).entries()) unused[i]!.multiples = multiples;

  const inverses = Scalar.invertBatch(decoded.map(({ s }) => s)),
    points = decoded.map(({ minusR }) => minusR),
    terms: Term[] = [];
  let total = 0n;
  for (const [i, multiples] of oddMultiples(points, R_MULTIPLES).entries()) {
    const scalar = bytesToBigInt(randomBytes(16)),
      factor = Scalar.mul(scalar, inverses[i]!);
    terms.push({ scalar, multiples }, ...splitTerm(Scalar.mul(factor, decoded[i]!.r), signed[i]!.key.multiples!));
    total += factor;
  }
  return isZeroSum([...terms, ...splitTerm(Scalar.mul(total, BigInt(digest)), GENERATOR.multiples!)]);
}
