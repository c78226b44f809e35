import { formatEther } from "viem";
import { client, employees, salary } from "./chain.ts";

for (const [index, address] of employees.entries()) {
  const balance = await client.getBalance({ address });
  if (balance === salary) continue;
  console.log(`employee ${index} has ${formatEther(balance)} ether: too ${balance > salary ? "much" : "little"}`);
  process.exitCode = 1;
}
