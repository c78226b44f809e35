// Sends transfers that fill one block to its last gas, then a transaction that succeeds with exactly 2^24 gas.
// Usage: node large.mjs RPC_URL [--light].  Prints {"transaction": its hash, "block": the number of the full one}.
import { concat, toHex } from "viem";
import { privateKeyToAccount } from "viem/accounts";
import { CHAIN_ID, KEYS, rpc, until } from "./common.mjs";

const [url, light] = process.argv.slice(2);
const account = privateKeyToAccount(KEYS[0]);
const [TX_GAS, TRANSFER_GAS, TRIES, PATIENCE_MS, BATCH_CALLS] = [2 ** 24, 21_000, 8, 120_000, 1000];
const LIGHT_WORDS = 89_000; // 15.7 M gas of memory
let nonce = Number(await rpc(url, "eth_getTransactionCount", [account.address, "pending"]));

const sign = (tx) =>
  account.signTransaction({ chainId: CHAIN_ID, nonce: nonce++, maxFeePerGas: 10n ** 11n, maxPriorityFeePerGas: 1n, ...tx });

// In batches right after a block, so that the next leader has them all.
async function land(raws) {
  const [head, answers] = [await rpc(url, "eth_blockNumber"), []];
  await until("a block", async () => (await rpc(url, "eth_blockNumber")) !== head, PATIENCE_MS);
  const calls = raws.map((raw, id) => ({ jsonrpc: "2.0", id, method: "eth_sendRawTransaction", params: [raw] }));
  for (let at = 0; at < calls.length; at += BATCH_CALLS) {
    const body = JSON.stringify(calls.slice(at, at + BATCH_CALLS));
    answers.push(...(await (await fetch(url, { method: "POST", headers: { "content-type": "application/json" }, body })).json()));
  }
  for (const { error } of answers) if (error) throw new Error(error.message);
  return until("a receipt", () => rpc(url, "eth_getTransactionReceipt", [answers.at(-1).result]), PATIENCE_MS);
}

// A contract whose call uses `gas`.  PUSH0 PUSH3 MSTORE pay for `words` of memory.  PUSH3 n, and n rounds of
// JUMPDEST PUSH1 1 SWAP1 SUB DUP1 PUSH1 10 JUMPI take 26 gas each; then comes a JUMPDEST for each gas that remains.
async function burner(gas, words = 1) {
  const rest = gas - TRANSFER_GAS - 11 - 3 * words - Math.floor(words ** 2 / 512);
  const [offset, rounds] = [32 * (words - 1), Math.floor(rest / 26)].map((n) => toHex(n, { size: 3 }));
  const code = concat(["0x5f62", offset, "0x5262", rounds, `0x5b6001900380600a57${"5b".repeat(rest % 26)}`]);
  const data = concat(["0x60", toHex(code.length / 2 - 1, { size: 1 }), "0x8060095f395ff3", code]);
  return (await land([await sign({ data, gas: 200_000n })])).contractAddress;
}

async function fullBlock() {
  const limit = Number((await rpc(url, "eth_getBlockByNumber", ["latest", false])).gasLimit);
  const transfers = Math.floor(limit / TRANSFER_GAS) - 1;
  const rest = limit - transfers * TRANSFER_GAS;
  const last = { to: await burner(rest), gas: BigInt(rest) };
  for (let i = 0; i < TRIES; i++) {
    const raws = [];
    for (let k = 0; k < transfers; k++)
      raws.push(await sign({ to: toHex(0x10000 + nonce, { size: 20 }), value: 1n, gas: BigInt(TRANSFER_GAS) }));
    const { blockNumber } = await land([...raws, await sign(last)]);
    if (Number((await rpc(url, "eth_getBlockByNumber", [blockNumber, false])).gasUsed) === limit) return Number(blockNumber);
  }
  throw new Error(`no leader took them all at once, in ${TRIES} tries`);
}

// In this order: leaders book by the proving cost of recent blocks, which the loop would raise for the transfers.
const block = await fullBlock();
const { transactionHash } = await land([await sign({ to: await burner(TX_GAS, light ? LIGHT_WORDS : 1), gas: BigInt(TX_GAS) })]);
console.log(JSON.stringify({ transaction: transactionHash, block }));
