// Hardhat's node as the L1 of a local network; `tandem testnet up --l1 hardhat` starts it.
//   node serve.mjs --port PORT --hardfork osaka|amsterdam --block-time SECONDS --gas-limit GAS [--host HOST]
// It is the server of `hardhat node`, without that command's log of every request.  The chain is in memory only.
import { parseArgs } from "node:util";

const NODE_MAJOR_MIN = 26;

if (parseInt(process.versions.node, 10) < NODE_MAJOR_MIN) {
  console.error(`Hardhat's L1 needs Node.js ${NODE_MAJOR_MIN} or later, and this is ${process.versions.node}`);
  process.exit(78);
}

const names = ["host", "port", "hardfork", "block-time", "gas-limit"];
const { values } = parseArgs({ options: Object.fromEntries(names.map((name) => [name, { type: "string" }])) });
const l1 = {
  type: "edr-simulated",
  chainType: "l1",
  hardfork: values.hardfork,
  blockGasLimit: Number(values["gas-limit"]),
  mining: { auto: false, interval: 1000 * Number(values["block-time"]) },
  allowBlocksWithSameTimestamp: true,
  throwOnTransactionFailures: false,
};
// Under EIP-8037 the cap of 2^24 holds for execution gas only.  Hardhat would apply it to state gas as well.
if (values.hardfork === "amsterdam") l1.transactionGasCap = false;

const { createHardhatRuntimeEnvironment } = await import("hardhat/hre");
const hre = await createHardhatRuntimeEnvironment({ networks: { l1 } }, {}, import.meta.dirname);
const server = await hre.network.createServer("l1", values.host ?? "127.0.0.1", Number(values.port));
const { address, port } = await server.listen();
// Mainnet and anvil have the CREATE2 deployer, and its keyless transaction has too little gas under EIP-8037.
const deployer = ["0x4e59b44847b379578588920cA78FbF26c0B4956C",
  `0x7f${"ff".repeat(31)}e03601600081602082378035828234f58015156039578182fd5b8082525050506014600cf3`];
await fetch(`http://${address}:${port}`, {
  method: "POST",
  body: JSON.stringify({ jsonrpc: "2.0", id: 1, method: "hardhat_setCode", params: deployer }),
});
console.log(`Hardhat's node (${values.hardfork}) listens on http://${address}:${port}`);
