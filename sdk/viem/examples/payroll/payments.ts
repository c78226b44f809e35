// What the clients bug-*.ts share. Each can take the place of pay.ts, and has one bug for a swarm to find.
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import type { Hex } from "viem";
import { abi, addressFile, client, employees, salary } from "./chain.ts";

const payroll = { abi, address: readFileSync(addressFile, "utf8") as Hex, chain: null };

export async function retry<T>(attempt: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      console.log(`${(error as Error).name}; trying again`);
      await setTimeout(1_000);
    }
  }
}

export const paid = (index: number, blockNumber?: bigint) =>
  retry(() => client.readContract({ ...payroll, functionName: "paid", args: [employees[index] as Hex], blockNumber }));

export const nextNonce = () => retry(() => client.getTransactionCount({ ...client.account, blockTag: "pending" }));

/** Sends the salary until its nonce is used, and returns a block that has it. */
export const pay = (index: number, nonce: number) =>
  retry(async () => {
    const blockNumber = await client.getBlockNumber({ cacheTime: 0 });
    if ((await client.getTransactionCount({ ...client.account, blockNumber })) > nonce) return blockNumber;
    const args = [employees[index] as Hex] as const;
    const hash = await client.writeContract({ ...payroll, functionName: "pay", args, value: salary, nonce });
    return (await client.waitForTransactionReceipt({ hash, timeout: 5_000 })).blockNumber;
  });
