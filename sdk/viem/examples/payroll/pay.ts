// Pays each employee who has not been paid. It has a bug, which Tandem's manual shows how to find.
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import type { Hex } from "viem";
import { abi, addressFile, client, employees, salary } from "./chain.ts";

const payroll = { abi, address: readFileSync(addressFile, "utf8") as Hex, chain: null };

for (const [index, employee] of employees.entries()) {
  for (;;) {
    try {
      if (await client.readContract({ ...payroll, functionName: "paid", args: [employee] })) break;
      const hash = await client.writeContract({ ...payroll, functionName: "pay", args: [employee], value: salary });
      await client.waitForTransactionReceipt({ hash, timeout: 5_000 });
      break;
    } catch (error) {
      console.log(`employee ${index}: ${(error as Error).name}; sending again`);
      await setTimeout(1_000);
    }
  }
}
