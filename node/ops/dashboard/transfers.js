// The transfers of ERC-20, ERC-721 and ERC-1155 tokens that a transaction's logs report.
import { count, hex, plural, scaled } from "./format.js";
import { card, dim, firstOf, make, shortAddress } from "./dom.js";
import { callOptional, isFresh, retryAfter } from "./node.js";
import { decodeLog, decodeValue } from "./abi.js";

const TRANSFERS_SHOWN = 50;
const METADATA_GAS = 200000;
const metadata = new Map();

// Without ops.traces the node refuses, and amounts stay in the token's smallest unit.
async function readMetadata(to) {
  if (isFresh(metadata.get(to))) return;
  const ask = async (type, input) =>
    decodeValue(type, await callOptional("eth_call", { to, input, gas: hex(METADATA_GAS) }, "latest"));
  const symbol = await ask("string", "0x95d89b41"), decimals = await ask("uint8", "0x313ce567");
  const retry = (symbol === undefined || decimals === undefined) && retryAfter(metadata.get(to));
  metadata.set(to, { ...retry, symbol: /^[!-~]{1,32}$/.test(symbol ?? "") ? symbol : undefined, decimals });
}

function transfersIn(log) {
  const event = decodeLog(log);
  if (!event?.name.startsWith("Transfer")) return [];
  const one = { token: log.address, ...Object.fromEntries(event.args.map(arg => [arg.name, arg.value])) };
  if (!one.ids) return [one];
  return one.ids.length === one.amounts.length ? one.ids.map((id, i) => ({ ...one, id, amount: one.amounts[i] })) : [];
}

function quantityOf({ token, id, amount }) {
  const { symbol, decimals } = metadata.get(token);
  if (id !== undefined) return `${amount === undefined ? "" : count(amount) + " × "}${symbol ?? "token"} #${id}`;
  return decimals === undefined ? plural(amount, "unit") : scaled(amount, Number(decimals), symbol ?? "tokens");
}

export async function transfersCard(status, logs) {
  const all = logs.flatMap(transfersIn), shown = all.slice(0, TRANSFERS_SHOWN);
  await Promise.all([...new Set(shown.map(one => one.token))].map(readMetadata));
  // Anybody can name a token, so its address is shown too.
  return all.length > 0 && card(firstOf("Token transfers", shown, all), shown.map(one => make("div", "transfer",
    make("b", "", quantityOf(one)), dim(" of "), shortAddress(status, one.token),
    BigInt(one.from) ? [dim(" from "), shortAddress(status, one.from)] : dim(" minted"),
    BigInt(one.to) ? [dim(" to "), shortAddress(status, one.to)] : dim(" burned"))));
}
