// Sending and waiting, for all actions.
import {
  type Account,
  type Address,
  type Hash,
  type Hex,
  type TransactionSerializable,
  BaseError,
  ChainMismatchError,
  InsufficientFundsError,
  formatEther,
  keccak256,
  toHex,
  zeroAddress,
} from "viem";
import { estimateGas, getCode, getTransactionCount, sendTransaction } from "viem/actions";
import { type ChainClient, checkMaySign, isTrusted } from "./contracts.js";
import { NotInBlockError, TandemError, decodeRevert } from "./errors.js";
import { followTransaction } from "./follow.js";
import { type Noting, type Routed, isShown, once, unreported } from "./unreported.js";
import { afterOwnWrites, inTurn, lagOf, recall, remember, sleep } from "./writes.js";

export type Call = { to: Address; data?: Hex; value?: bigint };
/** Without `to`, it is a creation. */
type Sendable = Partial<Call>;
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
  | "move"
  | "fill"
  | "export"
  | "wrap"
  | "unwrap"
  | "encrypted transaction"
  | "delegation"
  | "take-back"
  | "redemption"
  | "admission"
  | "push"
  | "collection"
  | "payment to the pool"
  | "reduction";
/**
 * Reported before a transaction is signed, then with `hash`, and again if the wallet replaces it. A local account's
 * hash comes before a node sees the transaction, and a wallet's once it is sent.
 */
export type Step = { name: StepName; hash?: Hash; cancelled?: true };
/**
 * `again` is the hash of an `AlreadySentError`, and asks for another payment. `maxFee` bounds the wei that a
 * transaction pays the inbox, or that a local account offers for gas at a remote node; by default 0.05 ether.
 */
export type SendOptions = { onStep?: (step: Step) => void; again?: Hash; maxFee?: bigint };
export type WaitOptions<Status> = { onStatus?: (status: Status) => void; signal?: AbortSignal };

export const MAX_FEE = 5n * 10n ** 16n;

export function accountOf(client: ChainClient): Account {
  if (!client.account) throw new TandemError(`The client of ${client.chain.name} needs an account.`);
  return client.account;
}

/** Only a key has the same address on every chain, also with EIP-7702 code. */
export async function isContract(client: ChainClient, address = accountOf(client).address): Promise<boolean> {
  const code = await getCode(client, { address });
  return code !== undefined && !code.startsWith("0xef0100");
}

/** Of money that leaves `source`. */
export async function recipientOf(source: ChainClient, to?: Address): Promise<Address> {
  if (to === zeroAddress) throw new TandemError("Money for the zero address would be lost.");
  if (!to && (await isContract(source))) {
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
  { to, data, value }: Sendable,
  funded = false,
): Promise<bigint> {
  const stateOverride = funded ? [{ address: account, balance: value ?? 0n }] : undefined;
  return estimateGas(client, { account, to, data, value, stateOverride, prepare: false }).catch((error: unknown) => {
    throw decodeRevert(error);
  });
}

/** At Osaka's prices a new storage slot costs 22,100, and no estimate of it exceeds this. */
export const OSAKA_SLOT_GAS = 25_000n;

const GLAMSTERDAM_SURCHARGE = 81_000n;

/** The gas that a new storage slot costs beyond Osaka's price, or `unknown` if the endpoint does not estimate it. */
export async function slotSurcharge(client: ChainClient, unknown = 0n): Promise<bigint> {
  const gasOf = (data: Hex) => estimateGas(client, { account: zeroAddress, data, prepare: false }),
    // These creations fill one slot, and two.
    [one, two] = await Promise.all([gasOf("0x6001600055"), gasOf("0x60016000556001600155")]).catch(() => [0n, 0n]);
  if (two <= one) return unknown;
  return two - one > OSAKA_SLOT_GAS ? two - one - 22_100n : 0n;
}

/** Counts the account's pending transactions, and those of this program that the node may not show yet. */
export async function nextNonce(client: ChainClient, address: Address): Promise<number> {
  const shown = await getTransactionCount(client, { address, blockTag: "pending" });
  return Math.max(shown, Number(recall(client, `nonce ${address}`) ?? 0));
}

/** The node has named the gas and its price. */
export function checkGasCost(
  client: ChainClient,
  { gas = 0n, gasPrice = 0n, maxFeePerGas = gasPrice }: TransactionSerializable,
  { maxFee = MAX_FEE }: SendOptions,
): void {
  if (gas * maxFeePerGas > maxFee && !isTrusted(client)) {
    throw new TandemError(
      `At the remote node's price, gas costs up to ${formatEther(gas * maxFeePerGas)} ETH. ` +
        "Use another node, or raise `maxFee`.",
    );
  }
}

/** Of EIP-1193 and EIP-1474, and MetaMask's for an unknown chain. After any other error a wallet may have sent it. */
const REFUSALS = [4001, 4100, 4200, 4902, -32002, -32003, -32601, -32602];

function isRefusal(error: unknown): boolean {
  const refuses = (cause: unknown) =>
    cause instanceof TandemError ||
    cause instanceof ChainMismatchError ||
    REFUSALS.includes((cause as { code?: number } | undefined)?.code ?? 0);
  return error instanceof BaseError ? Boolean(error.walk(refuses)) : refuses(error);
}

/** A node may take a transaction and never answer, so a local account tells its hash as soon as it has signed. */
function telling(account: Account, tell: (hash: Hash, transaction: TransactionSerializable) => void): Account {
  if (account.type !== "local") return account;
  const signTransaction: typeof account.signTransaction = async (transaction, options) => {
    const signed = await account.signTransaction(transaction, options);
    tell(keccak256(signed), transaction);
    return signed;
  };
  return { ...account, signTransaction };
}

/** As `send`, for a caller that has the account's turn. `spareGas` is added to the estimate. */
export async function sendNow(
  client: ChainClient,
  name: StepName,
  call: Sendable,
  options: SendOptions & Noting,
  spareGas = 0n,
): Promise<Hash> {
  checkMaySign(client.chain);
  // The inbox's gas depends on the block that takes the call: behind others' requests it may fill two more slots.
  // An unknown price is taken to be high: the balance must cover the limit, but unused gas is refunded.
  const { onStep, note } = options,
    account = accountOf(client),
    surcharge = client.chain.sourceId === undefined ? await slotSurcharge(client, GLAMSTERDAM_SURCHARGE) : 0n,
    estimated = await afterOwnWrites(client, () => estimate(client, account.address, call)),
    gas = (estimated * 5n) / 4n + 2n * surcharge + spareGas;
  onStep?.({ name });
  const sendAndFollow = async () => {
    const nonce =
      account.type === "local" && !account.nonceManager ? await nextNonce(client, account.address) : undefined;
    let signed: Hash | undefined;
    const tell = (hash: Hash, transaction?: TransactionSerializable) => {
      if (transaction) checkGasCost(client, transaction, options);
      note?.(name, hash, { nonce: transaction?.nonce });
      onStep?.({ name, hash });
      signed = hash;
    };
    const hash = await sendTransaction(client, { account: telling(account, tell), ...call, gas, nonce }).catch(
      async (error: unknown) => {
        const shown = signed && (await isShown(client, signed).catch(() => undefined));
        if (signed && shown) return signed; // only the answer was lost
        // Once another payment has used its nonce, a refused one would pass for sent.
        const isPoor = error instanceof BaseError && error.walk((cause) => cause instanceof InsufficientFundsError);
        if (signed && shown === false && isPoor && isTrusted(client)) unreported.delete(signed);
        if (account.type === "local")
          throw (error instanceof BaseError && error.walk((cause) => cause instanceof TandemError)) || error;
        if (!isRefusal(error)) note?.(name, toHex(crypto.getRandomValues(new Uint8Array(32))), { isUnnamed: true });
        throw error;
      },
    );
    if (account.type !== "local") tell(hash);
    const followed = await followTransaction(client, { hash, isSent: true });
    if (nonce !== undefined) remember(client, `nonce ${account.address}`, BigInt(nonce + 1));
    return { hash, ...followed };
  };
  // A local account may also be paying for the envelopes of others.
  const { hash, receipt, cancelled } = await (account.type === "local"
    ? inTurn(client, "nonce", account.address, sendAndFollow)
    : sendAndFollow());
  remember(client, receipt.transactionHash);
  remember(client, "block", receipt.blockNumber);
  if ((cancelled || receipt.status !== "success") && !isTrusted(client)) {
    throw new TandemError(
      `A remote node says that the ${name} ${hash} has not succeeded. Look it up at a node that you trust.`,
    );
  }
  if (cancelled) {
    onStep?.({ name, hash, cancelled });
    throw new TandemError(`The ${name} was cancelled in the wallet.`);
  }
  if (receipt.transactionHash !== hash) onStep?.({ name, hash: receipt.transactionHash });
  if (receipt.status !== "success")
    throw new TandemError(`The ${name} ${receipt.transactionHash} failed, and cost only its gas.`);
  return receipt.transactionHash;
}

/** Returns the hash under which it has succeeded. A browser wallet orders its transactions itself. */
export function send(
  client: ChainClient,
  name: StepName,
  call: Sendable,
  options: SendOptions & Routed,
): Promise<Hash> {
  const { type, address } = accountOf(client),
    work = () => once(client, address, name, options, (options) => sendNow(client, name, call, options));
  return type === "local" ? inTurn(client, "sender", address, work) : work();
}

/** Sends on `target` what concerns the client's chain. */
export function sendFor(
  client: ChainClient,
  target: ChainClient,
  name: StepName,
  call: Call,
  options: SendOptions,
): Promise<Hash> {
  return send(target, name, call, { ...options, route: client.chain.id });
}

/**
 * Asks `look` until the stage is one of `ends`; `onStatus` hears of each new one. The transaction that `id` names on
 * `source` may be pending, or be sped up meanwhile.
 */
export async function poll<Id extends object, Status extends { stage: string }>(
  [source, paced]: [source: ChainClient, paced: ChainClient],
  id: Id & WaitOptions<Status>,
  look: (id: Id) => Promise<Status>,
  ends: Status["stage"][],
): Promise<Status> {
  const { onStatus, signal } = id;
  for (let last, seenMs: number | undefined; ; await sleep(paced.pollingInterval)) {
    signal?.throwIfAborted();
    try {
      const status = await look(id);
      seenMs = undefined;
      if (status.stage !== last) onStatus?.(status);
      if (ends.includes((last = status.stage))) return status;
    } catch (error) {
      // A transaction that is in a block and stays without a status is of another kind.
      if (!(error instanceof NotInBlockError && "hash" in id) || Date.now() > (seenMs ?? Infinity) + lagOf(source))
        throw error;
      const { receipt, cancelled } = await followTransaction(source, { hash: id.hash as Hash, signal });
      if (cancelled) throw new TandemError("The transaction was cancelled in the wallet.");
      id = { ...id, hash: receipt.transactionHash };
      seenMs ??= Date.now();
    }
  }
}
