import { readFileSync, writeFileSync } from "node:fs";
import { abi, addressFile, client } from "./chain.ts";

const bytecode = `0x${readFileSync("Payroll_sol_Payroll.bin", "utf8")}` as const;
const hash = await client.deployContract({ abi, bytecode, chain: null });
const { contractAddress } = await client.waitForTransactionReceipt({ hash });
writeFileSync(addressFile, String(contractAddress));
