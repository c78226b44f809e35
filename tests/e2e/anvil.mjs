// anvil beside a Tandem network: the same chain id and the same signed transactions on both.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { createServer } from "node:net";
import { fileURLToPath } from "node:url";
import { parseGwei } from "viem";
import { privateKeyToAccount } from "viem/accounts";
import { CHAIN_ID, rpc, until } from "./common.mjs";

export function anvilPath() {
  const machine = process.arch === "x64" ? "amd64" : process.arch;
  const at = new URL(`node_modules/@foundry-rs/anvil-${process.platform}-${machine}/bin/anvil`, import.meta.url);
  return existsSync(at) ? fileURLToPath(at) : null;
}

function freePort() {
  return new Promise((resolve) => {
    const server = createServer();
    server.listen(0, "127.0.0.1", () => {
      const { port } = server.address();
      server.close(() => resolve(port));
    });
  });
}

// Calls run(other, account, send) and ends anvil whatever comes of it.  `key`: of an account that
// has sent nothing on either side yet.
export async function besideAnvil(http, key, run) {
  const port = await freePort();
  const anvil = spawn(anvilPath(), ["--port", `${port}`, "--chain-id", `${CHAIN_ID}`, "--silent", "--steps-tracing", "--hardfork", "osaka"]);
  const other = `http://127.0.0.1:${port}`;
  const account = privateKeyToAccount(key);
  let nonce = 0;
  const send = async (to, data, value = 0n) => {
    const raw = await account.signTransaction({
      chainId: CHAIN_ID, type: "eip1559", nonce: nonce++, to, data, value, gas: 5_000_000n,
      maxFeePerGas: parseGwei("20"), maxPriorityFeePerGas: 1n,
    });
    const hash = await rpc(http, "eth_sendRawTransaction", [raw]);
    assert.equal(await rpc(other, "eth_sendRawTransaction", [raw]), hash);
    for (const url of [http, other]) await until("receipt", () => rpc(url, "eth_getTransactionReceipt", [hash]));
    return hash;
  };
  try {
    await until("anvil", () => rpc(other, "eth_chainId").catch(() => null));
    return await run(other, account, send);
  } finally {
    anvil.kill();
  }
}
