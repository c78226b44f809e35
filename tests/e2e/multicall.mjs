// Deploys Multicall3, with the bytecode that viem ships, and has it call BLAKE2f in one transaction, sent by ethers.
// Usage: node multicall.mjs RPC_URL KEY UNITS.  The call is just large enough to use UNITS native units.
// Prints {"hash", "native"} of it.
import { readFileSync } from "node:fs";
import { ContractFactory, JsonRpcProvider, Wallet, toBeHex } from "ethers";

const [url, key, units] = process.argv.slice(2);
const shipped = readFileSync(new URL("node_modules/viem/constants/contracts.ts", import.meta.url), "utf8");
const abi = ["function aggregate((address,bytes)[]) payable"];
const provider = new JsonRpcProvider(url, undefined, { pollingInterval: 200, cacheTimeout: -1 });
const wallet = new Wallet(key, provider);
const multicall = await new ContractFactory(abi, shipped.match(/multicall3Bytecode =\s*'(0x\w+)'/)[1], wallet).deploy();
await multicall.waitForDeployment();

async function callOf(count) {
  // The proof has no table for it, so its units are nearly all cells.
  const rounds = [toBeHex(9, 20), toBeHex(256, 4) + "00".repeat(209)];
  const call = await multicall.aggregate.populateTransaction(Array(count).fill(rounds));
  return { call, native: Number((await provider.send("tandem_estimateFee", [{ from: wallet.address, ...call }])).nativeUsed) };
}

let sized = await callOf(1);
for (let count = 2; sized.native < Number(units); count += 1 + Math.floor(count / 16)) sized = await callOf(count);
console.log(JSON.stringify({ hash: (await wallet.sendTransaction(sized.call)).hash, native: sized.native }));
provider.destroy();
