import { fileURLToPath } from "node:url";
import ignition from "@nomicfoundation/hardhat-ignition";
import upgrades from "@openzeppelin/hardhat-upgrades";

export default {
  plugins: [ignition, upgrades],
  // With a path, Hardhat downloads no compiler.
  solidity: { version: "0.8.39", path: fileURLToPath(import.meta.resolve("solc/soljson.js")) },
  networks: { tandem: { type: "http", url: process.env.RPC_URL, accounts: [process.env.PRIVATE_KEY] } },
  ignition: { requiredConfirmations: 1, strategyConfig: { create2: { salt: `0x${"07".repeat(32)}` } } },
};
