// Replays a chain's signed transactions on an anvil of its own, block by block and with the same timestamps.
// Usage: node replay.mjs RPC_URL NODE_MODULES, the folder that has anvil.  Prints {hash: gas used there}.
import { clientOf, serialize, signedBlocks, startAnvil } from "./chain.mjs";

const [url, modules] = process.argv.slice(2);
const chain = clientOf(url);
const genesis = await chain.getBlock({ blockNumber: 0n });
// The CREATE2 deployer is in the chain's genesis, unless the signer of its keyless deployment has sent that.
const predeployed = await chain.getTransactionCount({ address: "0x3fab184622dc19b6109349b94811493bf2a45362" }) === 0;
const anvil = await startAnvil(modules, "--no-mining", "--order", "fifo",
  ...(predeployed ? [] : ["--disable-default-create2-deployer"]),
  "--chain-id", await chain.getChainId(), "--gas-limit", genesis.gasLimit, "--timestamp", genesis.timestamp - 1n);
const peer = clientOf(anvil.url);
const ask = (method, ...params) => peer.request({ method, params });
const used = {};
for (const { timestamp, transactions } of await signedBlocks(chain)) {
  for (const one of transactions) await ask("eth_sendRawTransaction", serialize(one));
  await ask("evm_mine", { timestamp: Number(timestamp) });
  for (const { hash } of transactions) used[hash] = Number((await peer.getTransactionReceipt({ hash })).gasUsed);
}
process.stdout.write(JSON.stringify(used), () => process.exit(0));
