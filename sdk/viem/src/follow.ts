// Follows a transaction until a block has it, or has another one with its nonce. viem's waitForTransactionReceipt
// gives up when a lagging node shows the block but not the receipt.
import { type Hash, type Transaction, type TransactionReceipt, isAddressEqual } from "viem";
import { getBlock, getBlockNumber, getTransaction, getTransactionCount, getTransactionReceipt } from "viem/actions";
import { type ChainClient, isTrusted } from "./contracts.js";
import { TandemError } from "./errors.js";
import { despiteLag } from "./lag.js";
import { unreported } from "./unreported.js";
import { lagOf, sleep } from "./writes.js";

/** `receipt` is the replacement's if there is one. That has `cancelled` the transaction unless it does the same. */
export type Followed = { receipt: TransactionReceipt; cancelled: boolean };
export type FollowParameters = {
  hash: Hash;
  /** It was sent just now, perhaps to a private mempool, so it is awaited although no node shows it. */
  isSent?: boolean;
  signal?: AbortSignal;
};

export const PATIENCE_MS = 30 * 60_000;
/** A transaction that one node shows as pending may be in a block of another. */
const LAG_BLOCKS = 8n;

/** Looks for the use of a transaction's nonce, from the first block that may have it. */
function replacementOf(client: ChainClient, original: Transaction): () => Promise<Transaction | undefined> {
  let next: bigint | undefined;
  return async () => {
    const head = await getBlockNumber(client, { cacheTime: 0 });
    next ??= head > LAG_BLOCKS ? head - LAG_BLOCKS : 0n;
    const nonce = await despiteLag(() => getTransactionCount(client, { address: original.from, blockNumber: head }));
    if (nonce <= original.nonce) next = head + 1n;
    for (; next <= head; next++) {
      const { transactions } = await despiteLag(() =>
        getBlock(client, { blockNumber: next, includeTransactions: true }),
      );
      const found = transactions.find((tx) => tx.nonce === original.nonce && isAddressEqual(tx.from, original.from));
      if (found) return found;
    }
    return undefined;
  };
}

/** Outlasts failures of the endpoint. It throws after 30 minutes, and soon if no node knows the transaction. */
export async function followTransaction(
  client: ChainClient,
  { hash, isSent = false, signal }: FollowParameters,
): Promise<Followed> {
  const began = Date.now(),
    receiptOf = (hash: Hash) => getTransactionReceipt(client, { hash }).catch(() => undefined);
  function reported(receipt: TransactionReceipt, cancelled: boolean): Followed {
    // After an invented failure, a retry must not pay again.
    if (isTrusted(client) || (receipt.status === "success" && !cancelled)) unreported.delete(hash);
    return { receipt, cancelled };
  }
  let original: Transaction | undefined, look: ReturnType<typeof replacementOf> | undefined;
  for (; Date.now() < began + (isSent || original ? PATIENCE_MS : lagOf(client)); await sleep(client.pollingInterval)) {
    signal?.throwIfAborted();
    const own = await receiptOf(hash);
    if (own) return reported(own, false);
    original ??= await getTransaction(client, { hash }).catch(() => undefined);
    if (!original) continue;
    const other = await (look ??= replacementOf(client, original))().catch(() => undefined),
      receipt = other && (await receiptOf(other.hash));
    if (receipt)
      return reported(
        receipt,
        other.to !== original.to || other.input !== original.input || other.value !== original.value,
      );
  }
  throw new TandemError(
    isSent || original
      ? `The transaction ${hash} was sent, and may still succeed. Look it up before you try again.`
      : `${client.chain.name} does not know that transaction. If your wallet has sped it up, use its new hash.`,
  );
}
