// Batch verification of ECDSA on secp256k1, which is several times faster than recovering each signer.
//
// The parity bit fixes a signature's point R, and `ecrecover` returns the key P exactly if R = (z/s) G + (r/s) P.
// These equations are multiplied by random 128-bit numbers and added up.
// If one of them is false, the sum holds with a probability of at most 2^-128.
import { Field } from "@noble/curves/abstract/modular";
import { secp256k1 } from "@noble/curves/secp256k1";
import { randomBytes } from "@noble/hashes/utils";
import { type Hash, type Hex, bytesToBigInt } from "viem";
import { type Point, type Term, isZeroSum, liftX } from "./curve.js";
import { type Field as BaseField, fastestField } from "./field.js";

const ORDER = secp256k1.CURVE.n,
  Scalar = Field(ORDER);
const GENERATOR = secp256k1.ProjectivePoint.BASE.toAffine();
/** Made at the first use, so that an import compiles nothing. */
let field: BaseField | undefined;

/** It keeps `point` from its first use on. */
export type PublicKey = { readonly compressed: Hex; point?: Point };

/** From the 64 bytes of ERC-2098. Null for a high s [P-1.3], and for whatever `ecrecover` refuses. */
function decode(F: BaseField, signature: Hex): { r: bigint; s: bigint; minusR: Point } | null {
  const r = BigInt(signature.slice(0, 66)),
    parityAndS = BigInt(`0x${signature.slice(66)}`),
    s = BigInt.asUintN(255, parityAndS);
  if (r === 0n || r >= ORDER || s === 0n || s > ORDER / 2n) return null;
  const minusR = liftX(F, r, parityAndS === s);
  return minusR && { r, s, minusR };
}

/** Whether each key has signed `digest`. There are at most 256 signatures, of 64 bytes each. */
export function verifyAll(digest: Hash, signed: { key: PublicKey; signature: Hex }[]): boolean {
  const F = (field ??= fastestField()),
    decoded = signed.map(({ signature }) => decode(F, signature));
  if (!decoded.every((one) => one !== null)) return false;
  const inverses = Scalar.invertBatch(decoded.map(({ s }) => s)),
    random = randomBytes(16 * signed.length),
    short: Term[] = [],
    long: Term[] = [];
  let total = 0n;
  for (const [i, { r, minusR }] of decoded.entries()) {
    const scalar = bytesToBigInt(random.subarray(16 * i, 16 * (i + 1))),
      factor = Scalar.mul(scalar, inverses[i]!),
      { key } = signed[i]!;
    key.point ??= secp256k1.ProjectivePoint.fromHex(key.compressed.slice(2)).toAffine();
    short.push({ scalar, point: minusR });
    long.push({ scalar: Scalar.mul(factor, r), point: key.point });
    total += factor;
  }
  return isZeroSum(F, [{ scalar: Scalar.mul(total, BigInt(digest)), point: GENERATOR }, ...long, ...short]);
}
