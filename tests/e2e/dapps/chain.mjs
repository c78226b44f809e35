// Starts an anvil, and reads the signed transactions of a chain.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { createPublicClient, http, serializeTransaction } from "viem";

// The first development account of `tandem testnet` and of anvil.
export const FUNDED_KEY = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80";
export const clientOf = (url) => createPublicClient({ transport: http(url, { timeout: 600_000 }) });

// At Osaka, whose gas Tandem has.  `modules` is the folder that has anvil.  It ends with this process at the latest.
export async function startAnvil(modules, ...options) {
  const machine = process.arch === "x64" ? "amd64" : process.arch;
  const anvil = spawn(`${modules}/@foundry-rs/anvil-linux-${machine}/bin/anvil`,
    ["--host", "127.0.0.1", "--port", "0", "--hardfork", "osaka", ...options.map(String)],
    { stdio: ["ignore", "pipe", "inherit"] });
  const stop = () => anvil.kill();
  process.on("exit", stop);
  const address = await new Promise((resolve, reject) => {
    createInterface({ input: anvil.stdout }).on("line", (line) => line.startsWith("Listening on ") && resolve(line.slice(13)));
    once(anvil, "exit").then(() => reject(new Error("anvil ended")), reject);
  });
  return { url: `http://${address}`, stop };
}

export function serialize({ r, s, v, yParity, input, gasPrice, ...fields }) {
  const legacy = fields.type === "legacy";
  const unsigned = { ...fields, data: input, ...(legacy && { gasPrice }) };
  return serializeTransaction(unsigned, legacy ? { r, s, v } : { r, s, yParity });
}

// The blocks that have signed transactions, as {timestamp, transactions}.
export async function signedBlocks(chain) {
  const [head, blocks] = [await chain.getBlockNumber(), []];
  for (let blockNumber = 1n; blockNumber <= head; blockNumber++) {
    const { timestamp, transactions: entries } = await chain.getBlock({ blockNumber, includeTransactions: true });
    const transactions = entries.filter(({ typeHex }) => typeHex !== "0x7e"); // nobody signs what comes from L1
    if (transactions.length > 0) blocks.push({ timestamp, transactions });
  }
  return blocks;
}
