// A caller that has got an error in place of a hash will try again, although the payment may have been made.
import { type Address, type Hash, TransactionNotFoundError, zeroAddress } from "viem";
import { getTransaction, getTransactionCount } from "viem/actions";
import type { ChainClient } from "./contracts.js";
import { AlreadySentError } from "./errors.js";
import type { SendOptions, StepName } from "./send.js";
import { lagOf, sleep } from "./writes.js";

/** A wallet chooses the `nonce` itself, and may replace the transaction. */
type Sent = { nonce?: number; isUnnamed?: true };
/** `note` hears of a transaction before a node does, or once a wallet has it. It throws if that could pay twice. */
export type Noting = { note?: (name: StepName, hash: Hash, sent: Sent) => void };

/** Transactions without a sure outcome, each with the time until which a provider may not show it. */
export const unreported = new Map<Hash, Sent & { payment: string; chain: number; step: StepName; until: number }>();

/** Fees, deadlines and salts are left out, since a retry has new ones. */
const TERMS = ["token", "amount", "to", "value", "data", "message", "serializedTransaction", "hash", "batch", "index"];
type Terms = Record<string, unknown>;

export type Routed = {
  /** Tells payments apart that have one chain, step and parameters: the other chain they concern, or a direction. */
  route?: number | string;
  /** Of a forced payment: the action on L2 that makes the same one. */
  sameAs?: [client: ChainClient, name: StepName, parameters: object];
};

/** `parameters` are the action's as its caller gave them, so that they are the same whichever way it takes. */
function paymentOf(account: Address, client: ChainClient, name: StepName, parameters: Routed): string {
  const { token = zeroAddress, to = account, value = 0n, data = "0x", message = "0x" } = parameters as Terms,
    given: Terms = { ...parameters, token, to, value, data, message };
  return [client.chain.id, parameters.route, account, name, ...TERMS.map((term) => given[term])].join().toLowerCase();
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
export async function once<Options extends SendOptions & Routed>(
  client: ChainClient,
  account: Address,
  name: StepName,
  options: Options,
  work: (options: Options & Noting) => Promise<Hash>,
): Promise<Hash> {
  const payment = paymentOf(account, ...(options.sameAs ?? [client, name, options])),
    chain = client.chain.id;
  if (options.again) unreported.delete(options.again);
  const isUsed = async (nonce: number) => (await getTransactionCount(client, { address: account })) > nonce;
  // One that no node has stays listed. `work` must take its nonce, so that only one of the two can run.
  const earlier = [...unreported].filter(([, sent]) => sent.payment === payment);
  for (const [hash, { nonce, until, isUnnamed, ...sent }] of earlier) {
    if (sent.chain !== chain) throw new AlreadySentError(sent.step, hash, isUnnamed); // its nonce is out of reach
    for (; ; await sleep(client.pollingInterval)) {
      if (nonce === undefined || (await isShown(client, hash)) || (await isUsed(nonce)))
        throw new AlreadySentError(name, hash, isUnnamed);
      if (Date.now() > until) break;
    }
  }
  const note: Noting["note"] = (step, hash, sent) => {
    if (step !== name) return;
    const rival = earlier.find(([, { nonce }]) => nonce !== sent.nonce);
    if (rival) throw new AlreadySentError(name, rival[0]);
    unreported.set(hash, { ...sent, payment, chain, step, until: Date.now() + lagOf(client) });
  };
  const hash = await work({ ...options, note });
  for (const settled of [hash, ...earlier.map(([hash]) => hash)]) unreported.delete(settled);
  return hash;
}
