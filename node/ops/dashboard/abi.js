// Calls, errors and events by their known signatures. Whatever does not fit its signature stays undecoded.
import { count } from "./format.js";
import { code, fullAddress, make } from "./dom.js";
import { EVENTS } from "./signatures.js";

const WORD = 64; // digits
const ABI_HEX = /^0x[0-9a-f]*$/;

// Offsets and lengths count digits. These throw a RangeError for what is not the type's encoding.
function digitsAt(digits, offset, length) {
  if (offset + length > digits.length) throw new RangeError();
  return digits.slice(offset, offset + length);
}

const wordAt = (digits, offset) => BigInt("0x" + digitsAt(digits, offset, WORD));

// Control characters and direction marks could disguise the text.
const textOfDigits = digits => new TextDecoder()
  .decode(Uint8Array.from(digits.match(/../g) ?? [], pair => parseInt(pair, 16))).replace(/\p{C}/gu, "\ufffd");

function valueAt(type, digits, offset) {
  const word = wordAt(digits, offset);
  if (type === "bytes32") return "0x" + digitsAt(digits, offset, WORD);
  if (type === "bytes" || type === "string" || type.endsWith("[]")) {
    const start = 2 * Number(word), length = Number(wordAt(digits, start));
    const body = digitsAt(digits, start + WORD, length * (type.endsWith("[]") ? WORD : 2));
    if (type.endsWith("[]")) return Array.from({ length }, (_, i) => valueAt(type.slice(0, -2), body, i * WORD));
    return type === "bytes" ? "0x" + body : textOfDigits(body);
  }
  if (word >> BigInt({ address: 160, bool: 1 }[type] ?? type.slice("uint".length))) throw new RangeError();
  return type === "address" ? "0x" + digits.slice(offset + 24, offset + WORD) : type === "bool" ? word > 0n : word;
}

// Argument `position` of the hex string, or undefined.
export function decodeValue(type, encoded, position = 0) {
  try {
    return ABI_HEX.test(encoded) ? valueAt(type, encoded.slice(2), position * WORD) : undefined;
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

// { name, args: [{ type, name, value }] }, or undefined.
function decodeWith(signatures, hash, encoded, topics) {
  for (const line of signatures.filter(known => hash.startsWith("0x" + known.split(" ")[0]))) {
    let topic = 0, position = 0;
    const args = [...line.matchAll(/([\w[\]]+) (\*?)(\w+)[,)]/g)].map(([, type, indexed, name]) =>
      ({ type, name, value: indexed ? decodeValue(type, topics[topic++]) : decodeValue(type, encoded, position++) }));
    if (topic === topics.length && args.every(arg => arg.value !== undefined)) {
      return { name: line.split(/[ (]/)[1], args };
    }
  }
  return undefined;
}

export const decodeCall = (signatures, input = "") => decodeWith(signatures, input, "0x" + input.slice(10), []);
export const decodeLog = ({ topics: [hash = "", ...rest], data }) => decodeWith(EVENTS, hash, data, rest);

const ITEMS_SHOWN = 20;
const CHARACTERS_SHOWN = 514;
export const clipped = text => text.length > CHARACTERS_SHOWN ? text.slice(0, CHARACTERS_SHOWN) + "…" : text;
const commas = parts => parts.map((part, i) => [i > 0 && ", ", part]);

export function argumentView(status, { type, value }, addressView = fullAddress) {
  if (Array.isArray(value)) {
    const items = value.slice(0, ITEMS_SHOWN)
      .map(item => argumentView(status, { type: type.slice(0, -2), value: item }, addressView));
    return ["[", commas(items), value.length > ITEMS_SHOWN && ` and ${count(value.length - ITEMS_SHOWN)} more`, "]"];
  }
  if (type === "address") return addressView(status, value);
  return type === "string" ? make("q", "", make("bdi", "", clipped(value))) : code(clipped(String(value)));
}

export const callView = (status, { name, args }, addressView) => [make("b", "", name), "(",
  commas(args.map(arg => [make("span", "dim", arg.name, ": "), argumentView(status, arg, addressView)])), ")"];
