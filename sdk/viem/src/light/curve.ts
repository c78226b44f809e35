// Sums of many multiples of points on secp256k1. The time depends on the input, so this is only for public values.
// Additions are affine and share their inversions, which makes them several times faster than the library's.
import { FpInvertBatch } from "@noble/curves/abstract/modular";
import { secp256k1 } from "@noble/curves/secp256k1";

/** Never the point at infinity. Coordinates are reduced. */
export type Point = { x: bigint; y: bigint };
/** `scalar` times the point P whose `multiples` are P, 3P, 5P and so on, or times its image under the endomorphism. */
export type Term = { scalar: bigint; multiples: Point[]; isImage?: boolean };

const { ProjectivePoint, CURVE } = secp256k1,
  { beta, splitScalar } = CURVE.endo!,
  P = CURVE.Fp.ORDER,
  LOW = 2n ** 256n - 1n,
  WRAP = 2n ** 256n - P;

/** x modulo P, for a magnitude below 2^520. Since 2^256 is congruent to a small number, it needs no division. */
export function reduce(x: bigint): bigint {
  x = (x & LOW) + (x >> 256n) * WRAP;
  x = (x & LOW) + (x >> 256n) * WRAP;
  return x < 0n ? x + P : x < P ? x : x - P;
}
const Fp = { ...CURVE.Fp, mul: (a: bigint, b: bigint) => reduce(a * b) };

/** x to the power of (P + 1) / 4, whose bits are 223 ones, a zero, 22 ones and 00001100. */
function squareRoot(x: bigint): bigint {
  // ones[n] has an exponent of n ones.
  const ones: Record<number, bigint> = { 0: 1n, 1: x };
  const append = (power: bigint, bits: number, count: number): bigint => {
    for (let i = 0; i < bits; i++) power = reduce(power * power);
    return reduce(power * ones[count]!);
  };
  let length = 1;
  for (const more of [1, 1, 3, 3, 2, 11, 22, 44, 88, 44, 3]) {
    ones[length + more] = append(ones[length]!, more, more);
    length += more;
  }
  return append(append(append(ones[223]!, 23, 22), 6, 2), 2, 0);
}

/** The point with that x, which is below P, and with an odd or even y. Null if there is none. */
export function liftX(x: bigint, isOdd: boolean): Point | null {
  const square = reduce(reduce(x * x) * x + 7n),
    y = squareRoot(square);
  return reduce(y * y) === square ? { x, y: Boolean(y & 1n) === isOdd ? y : P - y } : null;
}

/** The sum of each pair, or null where that is the point at infinity. */
function addPairs(pairs: [Point, Point][]): (Point | null)[] {
  // The group's order is odd, so no y is zero, and neither is any of these.
  const divisors = pairs.map(([a, b]) => (a.x === b.x ? 2n * a.y : b.x > a.x ? b.x - a.x : b.x - a.x + P)),
    inverses = FpInvertBatch(Fp, divisors);
  return pairs.map(([a, b], i) => {
    if (a.x === b.x && a.y !== b.y) return null;
    const slope = reduce((a.x === b.x ? reduce(3n * a.x * a.x) : b.y - a.y) * inverses[i]!),
      x = reduce(slope * slope - a.x - b.x);
    return { x, y: reduce(slope * (a.x - x) - a.y) };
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
    for (let rest = scalar, bit = 0; rest !== 0n;) {
      // It steps over all zeros at once, since each operation on a bigint allocates.
      const low = Number(BigInt.asIntN(window, rest)),
        step = low === 0 || low & 1 ? window : 31 - Math.clz32(low & -low);
      if (low & 1) {
        const { x, y } = multiples[Math.abs(low) >> 1]!;
        while (columns.length <= bit) columns.push([]);
        columns[bit]!.push({ x: isImage ? reduce(x * beta) : x, y: low < 0 ? P - y : y });
        rest -= BigInt(low);
      }
      rest >>= BigInt(step);
      bit += step;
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
