// What a typed text names.
import { hex } from "./format.js";
import { call, callAll, callOptional, downFrom } from "./node.js";

// Batches have no index by hash, so the newest ones are compared.
const BATCHES_SEARCHED = 100;
const NUMBER = String.raw`#?\s*(\d[\d,]{0,18}|0x[0-9a-f]{1,12})`;

const numberOf = digits => BigInt(digits.replaceAll(",", ""));

async function routeOfHash(hash) {
  const [tx, block] = await callAll([["eth_getTransactionByHash", hash], ["eth_getBlockByHash", hash, false]]);
  if (tx) return ["tx", hash];
  if (block) return ["block", BigInt(block.number)];
  const latest = await callOptional("tandem_getBatch", "latest");
  for (const number of latest ? downFrom(Number(latest.number), BATCHES_SEARCHED) : []) {
    if ((await callOptional("tandem_getBatch", hex(number)))?.hash === hash) return ["batch", number];
  }
  return null;
}

// The route of the page, or null.
export async function find(status, typed) {
  const text = typed.trim().toLowerCase();
  const digits = /^(?:0x)?([0-9a-f]{40}|[0-9a-f]{64})$/.exec(text)?.[1];
  if (digits) return digits.length === 40 ? ["address", "0x" + digits] : routeOfHash("0x" + digits);
  const numbered = new RegExp(String.raw`^(block|batch)?\s*${NUMBER}$`).exec(text);
  if (numbered) return [numbered[1] ?? "block", numberOf(numbered[2])];
  if (["latest", "safe", "finalized"].includes(text)) {
    const block = await call("eth_getBlockByNumber", text, false);
    return block && ["block", BigInt(block.number)];
  }
  const validator = status.validators.find(v => v.name?.toLowerCase() === text);
  return validator ? ["address", validator.address] : null;
}
