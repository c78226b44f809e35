// What a typed text names.
import { Refusal, answersOf, call } from "./node.js";

const NUMBER = String.raw`#?\s*(\d[\d,]{0,18}|0x[0-9a-f]{1,12})`;

const numberOf = digits => BigInt(digits.replaceAll(",", ""));

// In one request. A node without an L1 refuses to look for a batch.
async function routeOfHash(hash) {
  const [tx, block, batch] = await answersOf([
    ["eth_getTransactionByHash", hash], ["eth_getBlockByHash", hash, false], ["tandem_getBatch", hash]]);
  if (tx.result) return ["tx", hash];
  if (block.result) return ["block", BigInt(block.result.number)];
  if (batch.result) return ["batch", BigInt(batch.result.number)];
  if (tx.error ?? block.error) throw new Refusal(tx.error ?? block.error);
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
