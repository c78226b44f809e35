// Sums of many multiples of points on secp256k1. The time depends on the input, so this is only for public values.
// Nearly all additions are affine and share their inversions, which more than halves their multiplications.
// The exported functions reset the field that they are given.
import { type Element, type Field, Fp } from "./field.js";

/** Never the point at infinity. Coordinates are reduced. */
export type Point = { x: bigint; y: bigint };
/** `scalar` is not negative, and has at most `SCALAR_BITS`. */
export type Term = { scalar: bigint; point: Point };
/** Null is the point at infinity. */
type Affine = { x: Element; y: Element } | null;
type Projective = { x: Element; y: Element; z: Element };

/** Terms that share a table. For g of them with 256 bits, each costs (2^g + 256) / g additions, which is least at 6. */
const GROUP = 6;
const SCALAR_BITS = 256;

/** x to the power of (P - 3) / 4, whose bits are 223 ones, a zero, 22 ones and 00001011. */
function inverseRoot(F: Field, x: Element): Element {
  // ones[n] has an exponent of n ones.
  const ones: Record<number, Element> = { 1: x };
  const append = (power: Element, bits: number, count: number): Element => {
    for (let i = 0; i < bits; i++) power = F.mul(power, power);
    return F.mul(power, ones[count]!);
  };
  let length = 1;
  for (const more of [1, 1, 3, 3, 2, 11, 22, 44, 88, 44, 3]) {
    ones[length + more] = append(ones[length]!, more, more);
    length += more;
  }
  return append(append(append(ones[223]!, 23, 22), 5, 1), 3, 2);
}

/** The point with that x, which is below P, and with an odd or even y. Null if there is none. */
export function liftX(F: Field, x: bigint, isOdd: boolean): Point | null {
  F.reset();
  const square = F.from(Fp.create(x ** 3n + 7n)),
    root = F.mul(inverseRoot(F, square), square),
    y = F.toBigInt(root);
  return F.is0(F.sub(F.mul(root, root), square)) ? { x, y: Boolean(y & 1n) === isOdd ? y : Fp.neg(y) } : null;
}

/** Each quotient, with one inversion for all (Montgomery's trick). No divisor is zero. */
function divideAll(F: Field, dividends: Element[], divisors: Element[]): Element[] {
  const quotients: Element[] = [];
  let product = F.from(1n);
  for (let i = 0; i < divisors.length; i++) {
    quotients.push(F.mul(dividends[i]!, product));
    product = F.mul(product, divisors[i]!);
  }
  // The inverse is the power P - 2, which is 4 (P - 3) / 4 + 1.
  const root = inverseRoot(F, product),
    square = F.mul(root, root);
  for (let i = divisors.length - 1, inverse = F.mul(F.mul(square, square), product); i >= 0; i--) {
    quotients[i] = F.mul(quotients[i]!, inverse);
    inverse = F.mul(inverse, divisors[i]!);
  }
  return quotients;
}

/** The sums of the points that have the same index. */
function addAll(F: Field, left: Affine[], right: Affine[]): Affine[] {
  const sums: Affine[] = [],
    indexes: number[] = [],
    rises: Element[] = [],
    runs: Element[] = [];
  for (let i = 0; i < left.length; i++) {
    const a = left[i],
      b = right[i];
    sums.push(a && b ? null : (a ?? b ?? null));
    if (!a || !b) continue;
    let rise = F.sub(b.y, a.y),
      run = F.sub(b.x, a.x);
    if (F.is0(run)) {
      if (!F.is0(rise)) continue;
      // The tangent. The group's order is odd, so no y is zero.
      rise = F.mul(F.from(3n), F.mul(a.x, a.x));
      run = F.add(a.y, a.y);
    }
    indexes.push(i);
    rises.push(rise);
    runs.push(run);
  }
  divideAll(F, rises, runs).forEach((slope, k) => {
    const i = indexes[k]!,
      a = left[i]!,
      x = F.sub(F.sub(F.mul(slope, slope), a.x), right[i]!.x);
    sums[i] = { x, y: F.sub(F.mul(slope, F.sub(a.x, x)), a.y) };
  });
  return sums;
}

/** The formula of Renes, Costello and Batina, which has no special cases. `b3` is 21, three times the curve's b. */
function addProjective(F: Field, p: Projective, q: Projective, b3: Element): Projective {
  const xy = F.add(F.mul(p.x, q.y), F.mul(p.y, q.x)),
    yz = F.add(F.mul(p.y, q.z), F.mul(p.z, q.y)),
    xz = F.mul(b3, F.add(F.mul(p.x, q.z), F.mul(p.z, q.x))),
    xx = F.mul(p.x, q.x),
    yy = F.mul(p.y, q.y),
    zz = F.mul(b3, F.mul(p.z, q.z));
  const xx3 = F.add(F.add(xx, xx), xx),
    plus = F.add(yy, zz),
    minus = F.sub(yy, zz);
  return {
    x: F.sub(F.mul(xy, minus), F.mul(yz, xz)),
    y: F.add(F.mul(plus, minus), F.mul(xx3, xz)),
    z: F.add(F.mul(yz, plus), F.mul(xx3, xy)),
  };
}

/** For each group, the sum of each subset of its points. The bits of an index say which points are in the subset. */
function subsetSums(F: Field, groups: Term[][]): Affine[][] {
  const tables = groups.map((): Affine[] => [null]);
  for (let member = 0; member < GROUP; member++) {
    const left: Affine[] = [],
      right: Affine[] = [],
      origins: Affine[][] = [];
    for (let i = 0; i < groups.length; i++) {
      const term = groups[i]![member];
      if (!term) continue;
      const point = { x: F.from(term.point.x), y: F.from(term.point.y) };
      for (const sum of tables[i]!) {
        left.push(sum);
        right.push(point);
        origins.push(tables[i]!);
      }
    }
    addAll(F, left, right).forEach((sum, i) => origins[i]!.push(sum));
  }
  return tables;
}

/** For each bit, from the highest, the subset of the group whose scalars have it. */
function subsetsByBit(group: Term[]): number[] {
  const subsets: number[] = Array(SCALAR_BITS).fill(0);
  group.forEach(({ scalar }, member) => {
    const bits = scalar.toString(2).padStart(SCALAR_BITS, "0");
    for (let i = 0; i < bits.length; i++) if (bits[i] === "1") subsets[i]! |= 1 << member;
  });
  return subsets;
}

/**
 * Whether the terms add up to the point at infinity. This is Straus's method, so it is fastest if neighbours' scalars
 * have the same length. There may be 513 terms, as 256 signatures need.
 */
export function isZeroSum(F: Field, terms: Term[]): boolean {
  F.reset();
  const groups: Term[][] = [];
  for (let at = 0; at < terms.length; at += GROUP) groups.push(terms.slice(at, at + GROUP));
  // Each column counts twice as much as the next.
  let columns: Affine[] = Array(SCALAR_BITS).fill(null);
  subsetSums(F, groups).forEach((table, i) => {
    const addends = subsetsByBit(groups[i]!).map((subset) => table[subset]!);
    columns = addAll(F, columns, addends);
  });
  const [zero, one, b3] = [F.from(0n), F.from(1n), F.from(21n)];
  let sum = { x: zero, y: one, z: zero };
  for (const point of columns) {
    sum = addProjective(F, sum, sum, b3);
    if (point) sum = addProjective(F, sum, { x: point.x, y: point.y, z: one }, b3);
  }
  return F.is0(sum.z);
}
