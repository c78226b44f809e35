// Arithmetic modulo P, the prime of secp256k1. It runs as WebAssembly, or on bigints where that is not available.
import { secp256k1 } from "@noble/curves/secp256k1";
import { BITS, ELEMENT_BYTES, type Kernel, LIMBS, MASK, assemble } from "./field-wasm.js";

/** Only the field that made an element can read it, and only until its next `reset`. */
export type Element = { readonly opaque: unique symbol };
export type Field<T = Element> = Record<"add" | "sub" | "mul", (a: T, b: T) => T> & {
  /** `value` is not negative, and below P. */
  from(value: bigint): T;
  toBigInt(a: T): bigint;
  is0(a: T): boolean;
  /** Frees all elements. An operation throws if they do not fit the memory. */
  reset(): void;
};

export const { Fp } = secp256k1.CURVE;

export function bigintField(): Field<bigint> {
  const P = Fp.ORDER,
    LOW = 2n ** 256n - 1n,
    WRAP = 2n ** 256n - P;
  // Since 2^256 is congruent to a small number, a product needs no division.
  const fold = (x: bigint): bigint => (x & LOW) + (x >> 256n) * WRAP,
    reduce = (x: bigint): bigint => (x < P ? x : x - P);
  return {
    add: (a, b) => reduce(a + b),
    sub: (a, b) => (a < b ? a - b + P : a - b),
    mul: (a, b) => reduce(fold(fold(a * b))),
    from: (value) => value,
    toBigInt: (a) => a,
    is0: (a) => a === 0n,
    reset() {},
  };
}

/** An element is the offset of its limbs. Throws where WebAssembly is missing or forbidden. */
export function wasmField(): Field<number> {
  const { memory, add, sub, mul } = new WebAssembly.Instance(new WebAssembly.Module(assemble())).exports as Kernel,
    limbs = new Int32Array(memory.buffer),
    shift = BigInt(BITS);
  let last = 0;
  const allocate = (): number => (last += ELEMENT_BYTES);
  const toBigInt = (a: number): bigint =>
    Fp.create(limbs.subarray(a / 4, a / 4 + LIMBS).reduceRight((high, limb) => (high << shift) + BigInt(limb), 0n));
  return {
    add: (a, b) => add(allocate(), a, b),
    sub: (a, b) => sub(allocate(), a, b),
    mul: (a, b) => mul(allocate(), a, b),
    from(value) {
      const out = allocate();
      for (let i = 0; i < LIMBS; i++, value >>= shift) limbs[(out >> 2) + i] = Number(BigInt.asUintN(BITS, value));
      return out;
    },
    toBigInt,
    // Zero is held as k P with k from 0 to 32, and P ends like -977, so the lowest limb rules out nearly all others.
    is0: (a) => ((0 - limbs[a >> 2]!) & MASK) <= 32 * 977 && toBigInt(a) === 0n,
    reset() {
      last = 0;
    },
  };
}

export function fastestField(): Field {
  try {
    return wasmField() as unknown as Field;
  } catch {
    return bigintField() as unknown as Field;
  }
}
