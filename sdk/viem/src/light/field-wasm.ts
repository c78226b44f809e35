// Assembles a WebAssembly module that adds, subtracts and multiplies modulo P = 2^256 - 2^32 - 977.
//
// An element is nine limbs of 29 bits in 32-bit words, lowest first, and stands for its remainder. Each operation takes
// and leaves limbs from 0 to 2^29 - 1, except that the third may be out of that range by 2^18 on either side. So a
// column of a product is below 2^62 in magnitude, and nothing overflows the signed 64-bit locals.

/** The arguments are offsets in `memory`, and the result is `out`. */
type Operation = (out: number, a: number, b: number) => number;
export type Kernel = { memory: WebAssembly.Memory; add: Operation; sub: Operation; mul: Operation };

export const LIMBS = 9,
  BITS = 29,
  MASK = 2 ** BITS - 1,
  ELEMENT_BYTES = 4 * LIMBS;
/**
 * Of 64 KiB, enough for the largest sum of curve.ts. Its 513 terms are 86 groups, each with up to 63 + 256 additions of
 * 16 elements. With the inversions and the last doublings, that is under 480,000 elements.
 */
const PAGES = 270;

// The binary format.
type Code = number[];
/** For a number that is not negative. It is valid both as signed and as unsigned LEB128. */
const leb128 = (n: number): Code => (n < 64 ? [n] : [128 | (n & 127), ...leb128(n >> 7)]);
const sized = (code: Code): Code => [...leb128(code.length), ...code];
const vector = (items: Code[]): Code => [...leb128(items.length), ...items.flat()];
const section = (id: number, items: Code[]): Code => [id, ...sized(vector(items))];
const name = (text: string): Code => sized([...text].map((letter) => letter.charCodeAt(0)));
const HEADER = [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
  SECTION = { type: 1, function: 3, memory: 5, export: 7, code: 10 },
  EXPORT = { function: 0, memory: 2 },
  TYPE = { function: 0x60, i32: 0x7f, i64: 0x7e },
  END = 0x0b;

// Instructions on locals and on 64-bit integers.
const get = (local: number): Code => [0x20, local],
  set = (local: number, value: Code): Code => [...value, 0x21, local],
  load32 = (address: Code, offset: number): Code => [...address, 0x34, 2, offset],
  store32 = (address: Code, offset: number, value: Code): Code => [...address, ...value, 0x3e, 2, offset],
  constant = (n: number): Code => [0x42, ...leb128(n)],
  plus = (x: Code, y: Code): Code => [...x, ...y, 0x7c],
  minus = (x: Code, y: Code): Code => [...x, ...y, 0x7d],
  times = (x: Code, y: Code): Code => [...x, ...y, 0x7e],
  and = (x: Code, y: Code): Code => [...x, ...y, 0x83],
  shiftSigned = (x: Code, y: Code): Code => [...x, ...y, 0x87];

// The locals: three parameters, the limbs of both operands, and the columns of the result.
const [OUT, A, B] = [0, 1, 2],
  a = (i: number): number => 3 + i,
  b = (i: number): number => 3 + LIMBS + i,
  column = (i: number): number => 3 + 2 * LIMBS + i;
const range = (length: number): number[] => [...Array(length).keys()];

const addTo = (i: number, value: Code): Code => set(column(i), plus(get(column(i)), value));
const carry = (i: number): Code => [
  ...addTo(i + 1, shiftSigned(get(column(i)), constant(BITS))),
  ...set(column(i), and(get(column(i)), constant(MASK))),
];
/** Moves a column nine limbs down, since 2^261 is congruent to 32 * 977 + 256 * 2^29. */
const fold = (i: number): Code => [
  ...addTo(i - LIMBS, times(get(column(i)), constant(32 * 977))),
  ...addTo(i - LIMBS + 1, times(get(column(i)), constant(256))),
  ...set(column(i), constant(0)),
];

/** The body of an operation whose result, before any carry, has those columns. */
function body(columns: Code[]): Code {
  const upper = range(columns.length).slice(LIMBS);
  const steps = [
    ...range(LIMBS).flatMap((i) => [set(a(i), load32(get(A), 4 * i)), set(b(i), load32(get(B), 4 * i))]),
    ...columns.map((value, i) => set(column(i), value)),
    ...upper.map(carry),
    ...[...upper, columns.length].map(fold),
    ...range(LIMBS).map(carry),
    // The tenth column is below 2^38 here, so the last carry is below 2^18.
    fold(LIMBS),
    carry(0),
    carry(1),
    ...range(LIMBS).map((i) => store32(get(OUT), 4 * i, get(column(i)))),
  ];
  return sized([...vector([[4 * LIMBS, TYPE.i64]]), ...steps.flat(), ...get(OUT), END]);
}

/** The module, whose exports are a `Kernel`. It stays under 4 KiB, the most that older browsers compile at once. */
export function assemble(): Uint8Array<ArrayBuffer> {
  const productColumn = (k: number): Code =>
    range(LIMBS)
      .filter((i) => i <= k && k - i < LIMBS)
      .map((i) => times(get(a(i)), get(b(k - i))))
      .reduce(plus);
  const operations = Object.entries({
    add: range(LIMBS).map((i) => plus(get(a(i)), get(b(i)))),
    sub: range(LIMBS).map((i) => minus(get(a(i)), get(b(i)))),
    mul: range(2 * LIMBS - 1).map(productColumn),
  });
  const signature = [TYPE.function, ...sized([TYPE.i32, TYPE.i32, TYPE.i32]), ...sized([TYPE.i32])],
    exported = operations.map(([text], i) => [...name(text), EXPORT.function, i]),
    bodies = operations.map(([, columns]) => body(columns));
  return Uint8Array.from([
    ...HEADER,
    ...section(SECTION.type, [signature]),
    ...section(SECTION.function, Array(operations.length).fill([0])),
    ...section(SECTION.memory, [[0, ...leb128(PAGES)]]),
    ...section(SECTION.export, [[...name("memory"), EXPORT.memory, 0], ...exported]),
    ...section(SECTION.code, bodies),
  ]);
}
