// Sending and waiting, for all actions.
import { type Account, type Address, type Hash, type Hex, zeroAddress } from "viem";
import { estimateGas, getCode, sendTransaction, waitForTransactionReceipt } from "viem/actions";
import type { ChainClient } from "./contracts.js";
import { TandemError, decodeRevert } from "./errors.js";

export type Call = { to: Address; data?: Hex; value?: bigint };
export type StepName =
  | "bridge creation"
  | "twin creation"
  | "approval reset"
  | "approval"
  | "deposit"
  | "request"
  | "withdrawal"
  | "claim"
  | "refund"
  | "transfer"
  | "relay"
  | "delivery"
  | "return"
  | "move";
/** Reported before a transaction is signed, with `hash` once it is sent, and again if the wallet speeds it up. */
export type Step = { name: StepName; hash?: Hash };
export type SendOptions = { onStep?: (step: Step) => void };
export type WaitOptions<Status> = { onStatus?: (status: Status) => void; signal?: AbortSignal };

const RECEIPT_MS = 30 * 60_000;

export function accountOf(client: ChainClient): Account {
  if (!client.account) throw new TandemError(`The client of ${client.chain.name} needs an account.`);
  return client.account;
}

/** Only a key has the same address on every chain, also with EIP-7702 code. */
export async function isContractAccount(client: ChainClient): Promise<boolean> {
  const code = await getCode(client, { address: accountOf(client).address });
  return code !== undefined && !code.startsWith("0xef0100");
}

/** Of money that leaves `source`. */
export async function recipientOf(source: ChainClient, to?: Address): Promise<Address> {
  if (to === zeroAddress) throw new TandemError("Money for the zero address would be lost.");
  if (!to && (await isContractAccount(source))) {
    throw new TandemError(
      "Name the recipient: your account is a contract, whose address may be somebody else's on the other chain.",
    );
  }
  return to ?? accountOf(source).address;
}

/** `funded`: as if the sender had the value. A Tandem node also refuses a call whose value would be lost. */
export async function estimate(
  client: ChainClient,
  account: Address,
  { to, data, value }: Call,
  funded = false,
): Promise<bigint> {
  const stateOverride = funded ? [{ address: account, balance: value ?? 0n }] : undefined;
  return estimateGas(client, { account, to, data, value, stateOverride, prepare: false }).catch((error: unknown) => {
    throw decodeRevert(error);
  });
}

/** Returns the hash under which it has succeeded. */
export async function send(client: ChainClient, name: StepName, call: Call, { onStep }: SendOptions): Promise<Hash> {
  // The inbox's gas depends on the block that takes the call.
  const account = accountOf(client),
    gas = ((await estimate(client, account.address, call)) * 5n) / 4n;
  onStep?.({ name });
  const hash = await sendTransaction(client, { account, ...call, gas });
  onStep?.({ name, hash });
  let cancelled = false;
  const receipt = await waitForTransactionReceipt(client, {
    hash,
    timeout: RECEIPT_MS,
    onReplaced({ reason, transaction }) {
      cancelled = reason !== "repriced";
      if (!cancelled) onStep?.({ name, hash: transaction.hash });
    },
  }).catch((cause: unknown) => {
    throw new TandemError(
      `The ${name} ${hash} was sent, and may still succeed. Look it up before you try again.`,
      undefined,
      cause,
    );
  });
  if (cancelled) throw new TandemError(`The ${name} was cancelled in the wallet.`);
  if (receipt.status !== "success")
    throw new TandemError(`The ${name} ${receipt.transactionHash} failed, and cost only its gas.`);
  return receipt.transactionHash;
}

/** `onStatus` hears of each new stage. */
export async function poll<Status extends { stage: string }>(
  client: ChainClient,
  look: () => Promise<Status>,
  ends: Status["stage"][],
  { onStatus, signal }: WaitOptions<Status>,
): Promise<Status> {
  for (let last; ;) {
    signal?.throwIfAborted();
    const status = await look();
    if (status.stage !== last) onStatus?.(status);
    if (ends.includes((last = status.stage))) return status;
    await new Promise((resolve) => setTimeout(resolve, client.pollingInterval));
  }
}
