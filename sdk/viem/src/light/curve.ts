// Sums of many multiples of points on secp256k1. The time depends on the input, so this is only for public values.
// Additions are affine and share their inversions, which makes them several times faster than the library's.
import { secp256k1 } from "@noble/curves/secp256k1";
import type { Hex } from "viem";

/** Never the point at infinity. Coordinates are reduced. */
export type Point = { x: bigint; y: bigint };
/** `scalar` times the point P whose `multiples` are P, 3P, 5P and so on, or times its image under the endomorphism. */
export type Term = { scalar: bigint; multiples: Point[]; isImage?: boolean };

const { ProjectivePoint, CURVE } = secp256k1,
  { Fp } = CURVE,
  { beta, splitScalar } = CURVE.endo!;

/** From the 33 bytes of SEC 1. Throws if they are no point. */
export const decompress = (bytes: Hex): Point => ProjectivePoint.fromHex(bytes.slice(2)).toAffine();

/** The sum of each pair, or null where that is the point at infinity. */
function addPairs(pairs: [Point, Point][]): (Point | null)[] {
  // The group's order is odd, so no y is zero, and neither is any of these.
  const inverses = Fp.invertBatch(pairs.map(([a, b]) => (a.x === b.x ? Fp.add(a.y, a.y) : Fp.sub(b.x, a.x))));
  return pairs.map(([a, b], i) => {
    if (a.x === b.x && a.y !== b.y) return null;
    const slope = Fp.mul(a.x === b.x ? 3n * a.x * a.x : b.y - a.y, inverses[i]!),
      x = Fp.create(slope * slope - a.x - b.x);
    return { x, y: Fp.create(slope * (a.x - x) - a.y) };
  });
}

/** P, 3P, 5P and so on for each point: `count` of them, which is a power of two. */
export function oddMultiples(points: Point[], count: number): Point[][] {
  const tables = points.map((point) => [point]),
    twice = addPairs(points.map((point) => [point, point]));
  for (let last = 0; last + 1 < count && tables.length; last++)
    addPairs(tables.map((table, i) => [table[last]!, twice[i]!])).forEach((sum, i) => tables[i]!.push(sum!));
  return tables;
}

/** Two terms with that sum, whose scalars have 128 bits (Gallant, Lambert and Vanstone). It halves the doublings. */
export function splitTerm(scalar: bigint, multiples: Point[]): Term[] {
  const { k1, k1neg, k2, k2neg } = splitScalar(scalar);
  return [
    { scalar: k1neg ? -k1 : k1, multiples },
    { scalar: k2neg ? -k2 : k2, multiples, isImage: true },
  ];
}

/** Whether the terms add up to the point at infinity. This is Straus's method, with windowed non-adjacent forms. */
export function isZeroSum(terms: Term[]): boolean {
  // The points in columns[i] count 2^i times.
  const columns: Point[][] = [];
  for (const { scalar, multiples, isImage } of terms) {
    const window = Math.log2(multiples.length) + 2;
    for (let rest = scalar, bit = 0; rest !== 0n; rest >>= 1n, bit++) {
      columns[bit] ??= [];
      if (!(rest & 1n)) continue;
      const digit = BigInt.asIntN(window, rest),
        { x, y } = multiples[Math.abs(Number(digit)) >> 1]!;
      columns[bit]!.push({ x: isImage ? Fp.mul(x, beta) : x, y: digit < 0n ? Fp.ORDER - y : y });
      rest -= digit;
    }
  }
  while (columns.some(({ length }) => length > 1)) {
    const pairs: [Point, Point][] = [],
      origins: Point[][] = [];
    for (const column of columns) {
      while (column.length > 1) {
        pairs.push([column.pop()!, column.pop()!]);
        origins.push(column);
      }
    }
    for (const [i, sum] of addPairs(pairs).entries()) if (sum) origins[i]!.push(sum);
  }
  let sum = ProjectivePoint.ZERO;
  for (const [point] of columns.reverse())
    sum = point ? sum.double().add(ProjectivePoint.fromAffine(point)) : sum.double();
  return sum.equals(ProjectivePoint.ZERO);
}
