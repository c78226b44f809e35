// What this program has written to a chain. Behind a load balancer, the next request may reach a node that has not
// seen it yet. The record is shared by all clients, since two clients may have one account.
import type { Address } from "viem";
import type { ChainClient } from "./contracts.js";

/** How long a provider may lag, beyond one block. */
const LAG_MS = 10_000,
  RETRY_MS = 500;

const facts = new Map<string, { value: bigint; until: number }>();
const queues = new Map<string, Promise<void>>();

export const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
export const lagOf = (client: ChainClient): number => LAG_MS + (client.chain.blockTime ?? 12_000);
const keyOf = (client: ChainClient, name: string) => `${client.chain.id} ${name}`.toLowerCase();

/** Records a write, and a number that it has set, for as long as a provider may not show it. */
export function remember(client: ChainClient, name = "", value = 0n): void {
  for (const [key, { until }] of facts) if (until < Date.now()) facts.delete(key);
  for (const key of ["", name]) facts.set(keyOf(client, key), { value, until: Date.now() + lagOf(client) });
}

/** The number that `remember` has recorded under that name, unless every provider knows it by now. */
export function recall(client: ChainClient, name = ""): bigint | undefined {
  const fact = facts.get(keyOf(client, name));
  return fact && fact.until >= Date.now() ? fact.value : undefined;
}

/** Repeats `read` while it throws and a provider may still lack this program's last write. */
export async function afterOwnWrites<T>(client: ChainClient, read: () => Promise<T>): Promise<T> {
  // Later writes, which may be other accounts', do not prolong the wait.
  for (const end = Date.now() + lagOf(client); ;) {
    try {
      return await read();
    } catch (error) {
      if (recall(client) === undefined || Date.now() > end) throw error;
      await sleep(RETRY_MS);
    }
  }
}

/** The same for a `read` about one transaction, which waits only if that is this program's. */
export function onceShown<T>(client: ChainClient, hash: string | undefined, read: () => Promise<T>): Promise<T> {
  return hash !== undefined && recall(client, hash) !== undefined ? afterOwnWrites(client, read) : read();
}

/** Joins the account's queue for that role at once, and resolves to the function that ends the turn. */
export function takeTurn(client: ChainClient, role: string, account: Address): Promise<() => void> {
  const key = keyOf(client, `${role} ${account}`),
    before = queues.get(key);
  return new Promise((begin) => {
    const turn = new Promise<void>((end) => void Promise.resolve(before).then(() => begin(() => end())));
    queues.set(key, turn);
    void turn.then(() => queues.get(key) === turn && queues.delete(key));
  });
}

/** Runs `work` after all earlier work of that account in that role, so that no two share a nonce or an allowance. */
export async function inTurn<T>(
  client: ChainClient,
  role: string,
  account: Address,
  work: () => Promise<T>,
): Promise<T> {
  const end = await takeTurn(client, role, account);
  return work().finally(end);
}
