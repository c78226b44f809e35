// The transfers of ERC-20, ERC-721 and ERC-1155 tokens that a transaction's logs report.
import { count } from "./format.js";
import { card, dim, firstOf, make, shortAddress } from "./dom.js";
import { STANDARD, decodeLog } from "./abi.js";
import { metadata, readMetadata, tokenAmount } from "./tokens.js";

const TRANSFERS_SHOWN = 50;

function transfersIn(log) {
  const event = decodeLog(log, STANDARD);
  if (!event?.name.startsWith("Transfer")) return [];
  const one = { token: log.address, ...Object.fromEntries(event.args.map(arg => [arg.name, arg.value])) };
  if (!one.ids) return [one];
  return one.ids.length === one.amounts.length ? one.ids.map((id, i) => ({ ...one, id, amount: one.amounts[i] })) : [];
}

function quantityOf({ token, id, amount }) {
  if (id === undefined) return tokenAmount(token, amount);
  return `${amount === undefined ? "" : count(amount) + " × "}${metadata.get(token).symbol ?? "token"} #${id}`;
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
