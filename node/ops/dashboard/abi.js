// Calls, errors and events by their known signatures. Whatever does not fit its signature stays undecoded.
import { count } from "./format.js";
import { code, dim, fullAddress, make } from "./dom.js";
import { supplied } from "./node.js";
import { ERRORS, EVENTS, FUNCTIONS } from "./signatures.js";

const WORD = 64; // digits
const ABI_HEX = /^0x[0-9a-f]*$/;

// A line of signatures.js, in the form that node/run/abis.h describes.
const signatureOf = type => line => ({
  type, hash: "0x" + line.split(" ")[0], name: line.split(/[ (]/)[1],
  inputs: [...line.matchAll(/([\w[\]]+) (\*?)(\w+)[,)]/g)].map(([, type, indexed, name]) => ({ type, name, indexed })),
});
export const STANDARD = [
  ...FUNCTIONS.map(signatureOf("function")), ...ERRORS.map(signatureOf("error")), ...EVENTS.map(signatureOf("event"))];

// An array's { element, length }, where the length is undefined unless the type fixes it; else null.
function arrayOf(input) {
  const [, type, length] = /^(.*)\[(\d*)\]$/.exec(input.type) ?? [];
  return type ? { element: { ...input, type }, length: length ? Number(length) : undefined } : null;
}

// The digits that a value takes in place; undefined if it stands behind an offset.
function sizeOf(input) {
  const array = arrayOf(input);
  const size = array ? array.length * sizeOf(array.element)
    : input.type === "tuple" ? input.components.reduce((sum, part) => sum + sizeOf(part), 0)
      : input.type === "bytes" || input.type === "string" ? NaN : WORD;
  return Number.isNaN(size) ? undefined : size;
}

// Offsets and lengths count digits. These throw a RangeError for what is not the type's encoding. No more is read
// than there is, since offsets that share their target could make a short input decode to gigabytes.
function digitsAt(source, offset, length) {
  source.left -= length;
  if (offset + length > source.digits.length || source.left < 0) throw new RangeError();
  return source.digits.slice(offset, offset + length);
}

const numberAt = (source, offset) => Number("0x" + digitsAt(source, offset, WORD));

// Control characters and direction marks could disguise the text.
const textOfDigits = digits => new TextDecoder()
  .decode(Uint8Array.from(digits.match(/../g) ?? [], pair => parseInt(pair, 16))).replace(/\p{C}/gu, "\ufffd");

function valueOfWord(type, digits) {
  const word = BigInt("0x" + digits), [, kind, size] = /^(\D+)(\d*)$/.exec(type);
  if (kind === "bytes" || kind === "function") {
    const end = 2 * (size || 24);
    if (/[^0]/.test(digits.slice(end))) throw new RangeError();
    return "0x" + digits.slice(0, end);
  }
  const bits = { address: 160, bool: 1 }[kind] ?? Number(size);
  const value = kind === "int" ? BigInt.asIntN(bits, word) : BigInt.asUintN(bits, word);
  if (BigInt.asUintN(256, value) !== word) throw new RangeError();
  return kind === "address" ? "0x" + digits.slice(24) : kind === "bool" ? word > 0n : value;
}

// `length` values that follow one another from `start`; `inputAt` gives the type of each.
function valuesAt(source, start, length, inputAt) {
  const values = [];
  for (let offset = start; values.length < length;) {
    const input = inputAt(values.length), size = sizeOf(input);
    values.push(valueAt(source, size ? offset : start + 2 * numberAt(source, offset), input));
    offset += size ?? WORD;
  }
  return values;
}

function valueAt(source, offset, input) {
  const { type, components } = input, array = arrayOf(input);
  if (array?.length) return valuesAt(source, offset, array.length, () => array.element);
  if (array) return valuesAt(source, offset + WORD, numberAt(source, offset), () => array.element);
  if (type === "tuple") return valuesAt(source, offset, components.length, i => components[i]);
  if (type !== "bytes" && type !== "string") return valueOfWord(type, digitsAt(source, offset, WORD));
  const body = digitsAt(source, offset + WORD, 2 * numberAt(source, offset));
  return type === "bytes" ? "0x" + body : textOfDigits(body);
}

// The values of a hex string, or undefined.
function decodeValues(inputs, encoded) {
  if (!ABI_HEX.test(encoded)) return undefined;
  try {
    return valuesAt({ digits: encoded.slice(2), left: encoded.length - 2 }, 0, inputs.length, i => inputs[i]);
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

export const decodeValue = (type, encoded) => decodeValues([{ type }], encoded)?.[0];

// A topic has only the hash of a string, an array or a tuple.
function topicArgument(input, topic) {
  const isHashed = /^(bytes|string|tuple)$|\]$/.test(input.type), type = isHashed ? "bytes32" : input.type;
  return { name: input.name, type, isHashed, value: decodeValue(type, topic) };
}

// { name, args: [{ type, name, value }] }, or undefined.
function decodeWith(signatures, type, hash, encoded, topics) {
  for (const { name, inputs } of signatures.filter(known => known.type === type && hash.startsWith(known.hash))) {
    const isIndexed = input => type === "event" && input.indexed;
    const values = decodeValues(inputs.filter(input => !isIndexed(input)), encoded);
    if (!values || inputs.length - values.length !== topics.length) continue;
    let topic = 0;
    const args = inputs.map(input =>
      isIndexed(input) ? topicArgument(input, topics[topic++]) : { ...input, value: values.shift() });
    if (args.every(arg => arg.value !== undefined)) return { name, args };
  }
  return undefined;
}

// ERC-20 and ERC-721 share these, and an NFT's ABI would call every amount a token id.
const SHARED = STANDARD.filter(({ name }) => name === "approve" || name === "transferFrom");
// The operator's come before the rest, for the names that they give to arguments.
const allSignatures = () => [...SHARED, ...supplied.signatures, ...STANDARD];

// `type` is "function" or "error".
export const decodeCall = (type, input = "") => decodeWith(allSignatures(), type, input, "0x" + input.slice(10), []);
export const decodeLog = ({ topics: [hash = "", ...rest], data }, signatures = allSignatures()) =>
  decodeWith(signatures, "event", hash, data, rest);

const ITEMS_SHOWN = 20;
const CHARACTERS_SHOWN = 514;
export const clipped = text => text.length > CHARACTERS_SHOWN ? text.slice(0, CHARACTERS_SHOWN) + "…" : text;
const commas = parts => parts.map((part, i) => [i > 0 && ", ", part]);

const argumentsView = (status, args, addressView) =>
  ["(", commas(args.map(arg => [arg.name ? dim(arg.name + ": ") : null, argumentView(status, arg, addressView)])), ")"];

export function argumentView(status, arg, addressView = fullAddress) {
  const { type, value } = arg, array = arrayOf(arg);
  if (array) {
    const items = value.slice(0, ITEMS_SHOWN)
      .map(item => argumentView(status, { ...array.element, value: item }, addressView));
    return ["[", commas(items), value.length > ITEMS_SHOWN && ` and ${count(value.length - ITEMS_SHOWN)} more`, "]"];
  }
  if (type === "tuple") {
    return argumentsView(status, arg.components.map((part, i) => ({ ...part, value: value[i] })), addressView);
  }
  if (type === "address") return addressView(status, value);
  if (type === "string") return make("q", "", make("bdi", "", clipped(value)));
  return [arg.isHashed && dim("hash "), code(clipped(String(value)))];
}

export const callView = (status, { name, args }, addressView) =>
  [make("b", "", name), argumentsView(status, args, addressView)];
