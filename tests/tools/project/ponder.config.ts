import { createConfig } from "ponder";
import { abi } from "./artifacts/contracts/Counter.sol/Counter.json";

export default createConfig({
  database: { kind: "pglite" },
  chains: { tandem: { id: 271828, rpc: process.env.RPC_URL } },
  contracts: {
    Counter: {
      chain: "tandem",
      abi,
      address: process.env.COUNTER,
      includeTransactionReceipts: true,
      includeCallTraces: true,
    },
  },
});
