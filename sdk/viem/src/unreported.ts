// A caller that has got an error in place of a hash will try again, although the payment may have been made.
import { type Address, type Hash, TransactionNotFoundError } from "viem";
import { getTransaction } from "viem/actions";
import type { ChainClient } from "./contracts.js";
import { AlreadySentError } from "./errors.js";
import type { SendOptions, StepName } from "./send.js";
import { lagOf, sleep } from "./writes.js";

/** Transactions whose outcome nobody has been told, each with the time until which a provider may not show it. */
export const unreported = new Map<Hash, { payment: string; until: number }>();

/** Fees, deadlines and salts are left out, since a retry has new ones. */
const TERMS = ["token", "amount", "to", "value", "data", "message", "serializedTransaction", "hash", "batch", "index"];

function paymentOf(client: ChainClient, account: Address, name: StepName, parameters: object): string {
  const given = parameters as Record<string, string | bigint | undefined> & { destination?: ChainClient };
  return [client.chain.id, given.destination?.chain.id, account, name, ...TERMS.map((term) => given[term])]
    .join()
    .toLowerCase();
}

export function isShown(client: ChainClient, hash: Hash): Promise<boolean> {
  return getTransaction(client, { hash }).then(
    () => true,
    (error: unknown) => {
      if (error instanceof TransactionNotFoundError) return false;
      throw error;
    },
  );
}

/** Runs `work`, unless an earlier call has sent that step with these parameters, and has thrown. */
export async function once<Options extends SendOptions>(
  client: ChainClient,
  account: Address,
  name: StepName,
  options: Options,
  work: (options: Options) => Promise<Hash>,
): Promise<Hash> {
  const payment = paymentOf(client, account, name, options);
  if (options.again) unreported.delete(options.again);
  // One that no node has stays listed. It has the nonce that `work` will take, so either may be the one that runs.
  for (const [hash, { until }] of [...unreported].filter(([, sent]) => sent.payment === payment)) {
    for (; ; await sleep(client.pollingInterval)) {
      if (await isShown(client, hash)) throw new AlreadySentError(name, hash);
      if (Date.now() > until) break;
    }
  }
  let first: Hash | undefined;
  const onStep: SendOptions["onStep"] = (step) => {
    options.onStep?.(step);
    // A later hash is a wallet's replacement, which is in a block.
    if (step.name === name && step.hash && !first)
      unreported.set((first = step.hash), { payment, until: Date.now() + lagOf(client) });
  };
  const hash = await work({ ...options, onStep });
  unreported.delete(hash);
  return hash;
}
