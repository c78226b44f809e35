// What tokens call themselves, and which are off chain. Without ops.traces the node refuses to call them, and amounts
// stay in the smallest unit.
import { hex, plural, scaled } from "./format.js";
import { callOptional, isFresh, retryAfter } from "./node.js";
import { decodeValue } from "./abi.js";

const VIEW_GAS = 200000;
export const ETHER = "0x" + "0".repeat(40);
export const metadata = new Map();

export const viewCall = (to, input) => ["eth_call", { to, input, gas: hex(VIEW_GAS) }, "latest"];
const view = async (to, type, input) => decodeValue(type, await callOptional(...viewCall(to, input)));

export async function readMetadata(token) {
  if (isFresh(metadata.get(token))) return;
  const symbol = await view(token, "string", "0x95d89b41"), decimals = await view(token, "uint8", "0x313ce567");
  const retry = (symbol === undefined || decimals === undefined) && retryAfter(metadata.get(token));
  metadata.set(token, { ...retry, symbol: /^[!-~]{1,32}$/.test(symbol ?? "") ? symbol : undefined, decimals });
}

// After readMetadata.
export function tokenAmount(token, quantity) {
  const { symbol, decimals } = metadata.get(token);
  return decimals === undefined ? plural(quantity, "unit") : scaled(quantity, Number(decimals), symbol ?? "tokens");
}

const twins = new Map();

// The address of a token's twin, which need not exist yet.
export async function twinOf(token) {
  if (!twins.get(token)) twins.set(token, (await callOptional("tandem_getTwin", token))?.address.toLowerCase());
  return twins.get(token);
}

export const isOffChain = async address => await callOptional("tandem_getDataMode", address) === "committee";

// The token whose twin this is, or undefined. Any contract can name a token, so the address must follow from it.
export async function originalOf(address) {
  if (address === await twinOf(ETHER)) return ETHER;
  const named = await view(address, "address", "0x6f307dc3"); // underlying()
  return named && address === await twinOf(named) ? named : undefined;
}
