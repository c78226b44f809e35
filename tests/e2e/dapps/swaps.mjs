// Offers Uniswap V2 swaps of one pair at a steady rate, and counts those that succeed in the blocks of that time.
// Usage: node swaps.mjs RPC_URL RATE SECONDS.  Prints {"perSecond", "gas": of one swap, "height": of the last block}.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { createWalletClient, encodeFunctionData, http, maxUint256, publicActions } from "viem";
import { privateKeyToAccount } from "viem/accounts";

const [url, rate, seconds] = [process.argv[2], ...process.argv.slice(3).map(Number)];
const account = privateKeyToAccount("0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80");
const transport = http(url, { batch: { batchSize: 50 }, timeout: 60_000 });
const client = createWalletClient({ account, transport, pollingInterval: 200, cacheTime: 0 }).extend(publicActions);
const [ETH, NEVER] = [10n ** 18n, 2n ** 40n];

async function land(hash) {
  const receipt = await client.waitForTransactionReceipt({ hash });
  if (receipt.status !== "success") throw new Error(`${hash} failed`);
  return receipt;
}

async function deploy(path, ...args) {
  const { abi, bytecode } = JSON.parse(readFileSync(new URL(`node_modules/${path}.json`, import.meta.url), "utf8"));
  const hash = await client.deployContract({ abi, args, bytecode: bytecode.replace(/^(0x)?/, "0x") });
  return { abi, address: (await land(hash)).contractAddress };
}

const write = async (contract, functionName, ...args) => land(await client.writeContract({ ...contract, functionName, args }));
const token = () => deploy("@openzeppelin/contracts/build/contracts/ERC20PresetFixedSupply", "T", "T", 10n ** 30n, account.address);

const [a, b] = [await token(), await token()];
const factory = await deploy("@uniswap/v2-core/build/UniswapV2Factory", account.address);
const router = await deploy("@uniswap/v2-periphery/build/UniswapV2Router02", factory.address, a.address); // no ether is traded
await write(factory, "createPair", a.address, b.address);
for (const each of [a, b]) await write(each, "approve", router.address, maxUint256);
await write(router, "addLiquidity", a.address, b.address, 10n ** 6n * ETH, 10n ** 6n * ETH, 0n, 0n, account.address, NEVER);

const args = [ETH, 0n, [a.address, b.address], account.address, NEVER];
const call = { to: router.address, data: encodeFunctionData({ abi: router.abi, functionName: "swapExactTokensForTokens", args }) };
await sleep(2000); // the pair's oracle is written once a second, and the estimate must include that
const gas = ((await client.estimateGas(call)) * 5n) / 4n;
const fixed = { ...call, gas, chainId: await client.getChainId(), maxFeePerGas: 10n ** 12n, maxPriorityFeePerGas: 1n };
const [nonce, raws] = [await client.getTransactionCount(account), []];
for (let i = 0; i < rate * seconds; i++) raws.push(await account.signTransaction({ ...fixed, nonce: nonce + i }));

const [first, began] = [await client.getBlockNumber(), Date.now()];
for (let second = 0; second < seconds; second++) {
  const due = raws.slice(second * rate, (second + 1) * rate);
  await Promise.all(due.map((serializedTransaction) => client.sendRawTransaction({ serializedTransaction })));
  await sleep(began + (second + 1) * 1000 - Date.now());
}
const [last, elapsed, swaps] = [await client.getBlockNumber(), (Date.now() - began) / 1000, []];
for (let number = first + 1n; number <= last; number++) {
  const receipts = await client.request({ method: "eth_getBlockReceipts", params: [`0x${number.toString(16)}`] });
  swaps.push(...receipts.filter(({ status }) => status === "0x1"));
}
console.log(JSON.stringify({ perSecond: swaps.length / elapsed, gas: Number(swaps.at(-1)?.gasUsed ?? 0), height: Number(last) }));
