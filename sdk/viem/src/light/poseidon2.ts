// Poseidon2 over KoalaBear at width 24, with the two hash modes of base/core/poseidon2.h.
// Elements are doubles, which are much faster than bigints. Within a permutation they are signed and below 2^37.
import { DIAGONAL, FULL_ROUNDS, MODULUS, PARTIAL_ROUNDS } from "./poseidon2-tables.js";

/** Nine field elements, each below `MODULUS`. */
export type Digest = readonly number[];

export const DIGEST_ELEMENTS = 9;
const WIDTH = 24,
  RATE = 15;

/**
 * An integer below 2^31 in magnitude that is congruent to a times b, for a product below 2^78. The doubles' rounding
 * moves the quotient by far less than one, so the remainder fits 32 bits, and the products' low words give it exactly.
 */
const multiply = (a: number, b: number): number =>
  (Math.imul(a, b) - Math.imul(Math.floor((a * b) / MODULUS + 0.5), MODULUS)) | 0;
const cube = (x: number): number => multiply(multiply(x, x), x);

/** The matrix circ(2 M4, M4, .., M4), where M4 is circ(2, 3, 1, 1). A row adds up to 49. */
function externalLayer(state: Float64Array): void {
  for (let at = 0; at < WIDTH; at += 4) {
    const a = state[at]!,
      b = state[at + 1]!,
      c = state[at + 2]!,
      d = state[at + 3]!;
    state[at] = 2 * a + 3 * b + c + d;
    state[at + 1] = a + 2 * b + 3 * c + d;
    state[at + 2] = a + b + 2 * c + 3 * d;
    state[at + 3] = 3 * a + b + c + 2 * d;
  }
  for (let column = 0; column < 4; column++) {
    let sum = 0;
    for (let i = column; i < WIDTH; i += 4) sum += state[i]!;
    for (let i = column; i < WIDTH; i += 4) state[i]! += sum;
  }
}

function fullRounds(state: Float64Array, from: number, to: number): void {
  for (let at = from; at < to; at += WIDTH) {
    for (let i = 0; i < WIDTH; i++) state[i] = cube(state[i]! + FULL_ROUNDS[at + i]!);
    externalLayer(state);
  }
}

/** Takes and leaves canonical elements. */
function permute(state: Float64Array): void {
  externalLayer(state);
  fullRounds(state, 0, FULL_ROUNDS.length / 2);
  for (const constant of PARTIAL_ROUNDS) {
    state[0] = cube(state[0]! + constant);
    let sum = 0;
    for (let i = 0; i < WIDTH; i++) sum += state[i]!;
    sum = multiply(sum, 1);
    for (let i = 0; i < WIDTH; i++) state[i] = sum + multiply(state[i]!, DIAGONAL[i]!);
  }
  fullRounds(state, FULL_ROUNDS.length / 2, FULL_ROUNDS.length);
  for (let i = 0; i < WIDTH; i++) state[i]! -= Math.floor(state[i]! / MODULUS) * MODULUS;
}

function digestOf(state: Float64Array): Digest {
  const digest = [];
  for (let i = 0; i < DIGEST_ELEMENTS; i++) digest.push(state[i]!);
  return digest;
}

/** The sponge hash of one or more field elements. */
export function hash(tag: number, elements: readonly number[]): Digest {
  const state = new Float64Array(WIDTH);
  state.set([tag, elements.length], RATE);
  for (let at = 0; at < elements.length; at += RATE) {
    state.fill(0, 0, RATE).set(elements.slice(at, at + RATE));
    permute(state);
  }
  return digestOf(state);
}

/** A tree's node, from its two children. */
export function compress(tag: number, left: Digest, right: Digest): Digest {
  const state = new Float64Array(WIDTH);
  state.set(left);
  state.set(right, DIGEST_ELEMENTS);
  state[2 * DIGEST_ELEMENTS] = tag;
  permute(state);
  return digestOf(state);
}
