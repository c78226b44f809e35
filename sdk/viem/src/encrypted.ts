// Transactions that no node can read before their place is final. Sizes, gas and fees are rounded as in
// chain/envelope/enclose.c, so that an envelope does not show which program made it.
import {
  type Address,
  type Hash,
  type Hex,
  type LocalAccount,
  type TransactionSerialized,
  bytesToHex,
  hexToBytes,
  isAddressEqual,
  keccak256,
  parseTransaction,
  recoverTransactionAddress,
} from "viem";
import {
  estimateMaxPriorityFeePerGas,
  getBalance,
  getBlockNumber,
  getTransactionCount,
  getTransactionReceipt,
  sendRawTransaction,
} from "viem/actions";
import { type ChainClient, checkMaySign, hasOwnNode } from "./contracts.js";
import { type KeyList, encrypt, envelopeBytes, listHash } from "./envelope.js";
import { TandemError } from "./errors.js";
import { PATIENCE_MS } from "./follow.js";
import { checkCall } from "./loss.js";
import { rpc } from "./rpc.js";
import { type Call, type SendOptions, accountOf, checkGasCost, nextNonce } from "./send.js";
import { checkCanRun, intrinsicGas } from "./signed.js";
import { type Noting, once } from "./unreported.js";
import { afterOwnWrites, inTurn, lagOf, remember, sleep, takeTurn } from "./writes.js";

export type EnvelopeKeys = {
  hash: Hash;
  list: KeyList;
  gasMax: bigint;
  baseFeeNext: bigint;
  backlogTip: bigint;
  lastHeight: number;
};
export type EnvelopeOptions = {
  /** Pays for the envelope, in public; by default the client's account. */
  payer?: LocalAccount;
  /** The `hash` of a trusted node's `getEnvelopeKeys`. Only a client of such a node does without it. */
  keys?: Hash;
  /** The last block that may include the envelope; by default the node's suggestion. */
  lastHeight?: number;
};
type EncryptedCall = Call & { gas: bigint } & EnvelopeOptions & SendOptions;

const ENVELOPES = "0x0000000000000000000000000000000000008005";
const PADDED_MIN = 128,
  PADDED_MAX = 8192,
  SHARES_MAX = 512,
  PENDING_MS = 60_000;

const min = (a: bigint, b: bigint) => (a < b ? a : b);
const max = (a: bigint, b: bigint) => (a > b ? a : b);
/** The bits below the two most significant ones. */
const lowBits = (value: bigint) => ((1n << BigInt(value.toString(2).length)) - 1n) >> 2n;
const roundDown = (value: bigint) => value & ~lowBits(value);

function signerOf(client: ChainClient): LocalAccount {
  const account = accountOf(client);
  if (account.type !== "local")
    throw new TandemError("Encrypting needs a local account. A wallet's user must set the /encrypted URL in it.");
  return account;
}

/** It throws, with the reason, while encryption is off. */
export async function getEnvelopeKeys(client: ChainClient): Promise<EnvelopeKeys> {
  const offer = await rpc(client, "tandem_getEnvelopeKeys");
  const members = offer.members.map(({ address, key, shares }) => ({
    address: hexToBytes(address),
    key: hexToBytes(key),
    shares: Number(shares),
  }));
  const list = { domain: hexToBytes(offer.domain), members },
    total = members.reduce((sum, { shares }) => sum + shares, 0);
  // With other lengths, two lists could have one hash.
  const wellFormed =
    list.domain.length === 32 && members.every(({ address, key }) => address.length === 20 && key.length === 48);
  if (!(wellFormed && total >= 2 && total <= SHARES_MAX))
    throw new TandemError("The node has named no valid key list.");
  return {
    hash: bytesToHex(listHash(list)),
    list,
    gasMax: BigInt(offer.gasMax),
    baseFeeNext: BigInt(offer.baseFeeNext),
    backlogTip: BigInt(offer.backlogTip ?? 0),
    lastHeight: Number(offer.lastHeight),
  };
}

/** The payer's signed transaction with the envelope. Send it within a minute. */
export async function encryptTransaction(
  client: ChainClient,
  parameters: { serializedTransaction: Hex } & EnvelopeOptions,
): Promise<Hex> {
  if (!parameters.keys && !hasOwnNode(client)) {
    throw new TandemError(
      "A remote node could name keys of its own. Give `keys`, the hash from getEnvelopeKeys of a node that you trust.",
    );
  }
  checkMaySign(client.chain);
  const serializedTransaction = parameters.serializedTransaction as TransactionSerialized,
    tx = parseTransaction(serializedTransaction),
    plaintext = hexToBytes(serializedTransaction);
  if (tx.to) await checkCall(client, { ...tx, to: tx.to }, { secret: true });
  const offer = await getEnvelopeKeys(client),
    { list } = offer,
    chainId = client.chain.id;
  const { payer = signerOf(client), keys = offer.hash, lastHeight = offer.lastHeight } = parameters;
  if (keys.toLowerCase() !== offer.hash)
    throw new TandemError(`The node has another key list, ${offer.hash}. The validators may have changed.`);
  const nonce = await nextNonce(client, payer.address);
  const declarable = (padded: number) => 8n * (21_000n + 38n * BigInt(envelopeBytes(list, padded)));
  const gasMax = min(offer.gasMax, declarable(PADDED_MAX)),
    feeMin = (offer.baseFeeNext * 9n) / 8n + 1n + offer.backlogTip;
  const limit = tx.gas ?? 0n,
    cap = tx.maxFeePerGas ?? tx.gasPrice ?? 0n,
    tip = tx.maxPriorityFeePerGas ?? tx.gasPrice ?? 0n;
  const need = (holds: boolean, what: string) => {
    if (!holds) throw new TandemError(`An encrypted transaction needs ${what}.`);
  };
  need(tx.chainId === chainId && tx.r !== undefined, `a signature for chain ${chainId}`);
  need(plaintext.length <= PADDED_MAX - 2, `a size of at most ${PADDED_MAX - 2} bytes`);
  need(limit >= 21_000n && limit <= gasMax, `a gas limit from 21000 to ${gasMax}`);
  await checkCanRun(serializedTransaction);
  need(tip >= offer.backlogTip, `a priority fee per gas of at least ${offer.backlogTip} wei`);
  need(cap >= feeMin, `a max fee per gas of at least ${feeMin} wei`);
  need(
    tx.nonce === nonce + 1 ||
      !isAddressEqual(payer.address, await recoverTransactionAddress({ serializedTransaction })),
    `nonce ${nonce + 1} if its sender pays for the envelope`,
  );

  const gas = min(roundDown(limit + lowBits(limit)), gasMax),
    fee = roundDown(min(cap, 16n * feeMin));
  let padded = PADDED_MIN;
  while (padded < plaintext.length + 2 || declarable(padded) < gas) padded *= 2;
  const envelope = encrypt(
    list,
    { payer: hexToBytes(payer.address), nonce, gas: Number(gas), lastHeight, padded },
    plaintext,
  );
  return payer.signTransaction({
    chainId,
    nonce,
    to: ENVELOPES,
    data: bytesToHex(envelope),
    gas: 21_000n + 40n * BigInt(envelope.length),
    maxFeePerGas: max(fee, feeMin),
    maxPriorityFeePerGas: max(roundDown(min(tip, feeMin + offer.backlogTip)), offer.backlogTip),
  });
}

/** The account's nonce once none of its transactions is pending. An envelope that overtook one would open in vain. */
async function settledNonce(client: ChainClient, address: Address): Promise<number> {
  for (const end = Date.now() + PENDING_MS; Date.now() < end; await sleep(client.pollingInterval)) {
    const next = await nextNonce(client, address);
    if ((await getTransactionCount(client, { address })) >= next) return next;
  }
  throw new TandemError("An earlier transaction of this account is still pending. Nothing was sent.");
}

/** Waits for the plaintext's receipt, which comes in the block after its envelope's, or never. */
async function awaitOpening(client: ChainClient, envelope: Hash, hash: Hash, lastHeight: number): Promise<void> {
  const receiptOf = (hash: Hash) => getTransactionReceipt(client, { hash }).catch(() => undefined);
  for (let end = Date.now() + PATIENCE_MS; Date.now() < end; await sleep(client.pollingInterval)) {
    if (await receiptOf(hash)) return;
    const last = (await receiptOf(envelope))?.blockNumber ?? BigInt(lastHeight);
    if ((await getBlockNumber(client, { cacheTime: 0 }).catch(() => 0n)) > last)
      end = Math.min(end, Date.now() + lagOf(client));
  }
  throw new TandemError(
    `The encrypted transaction ${hash} has not run: its envelope ${envelope} has expired, lapsed or still waits. ` +
      "Look it up before you try again.",
  );
}

/** Keeps the account's next nonce from all other use until the opening, and the payer's until the envelope is sent. */
async function sendInEnvelope(client: ChainClient, parameters: EncryptedCall & Noting): Promise<Hash> {
  const account = signerOf(client),
    { address } = account,
    { to, data, value = 0n, gas, payer = account, onStep } = parameters,
    paysItself = isAddressEqual(payer.address, address);
  // Both queues are joined at once, so two accounts that pay for each other cannot wait for each other.
  const [endOwnTurn, endPayersTurn] = await Promise.all([
    takeTurn(client, "nonce", address),
    paysItself ? () => {} : takeTurn(client, "nonce", payer.address),
  ]);
  try {
    const nonce = (await settledNonce(client, address)) + (paysItself ? 1 : 0);
    const [offer, tip] = await Promise.all([getEnvelopeKeys(client), estimateMaxPriorityFeePerGas(client)]);
    const { lastHeight = offer.lastHeight } = parameters,
      maxFeePerGas = 2n * offer.baseFeeNext + tip + 1n;
    // What execution would skip must not be paid for and revealed.
    const intrinsic = intrinsicGas({ to, data });
    if (gas < intrinsic) throw new TandemError(`This transaction needs a gas limit of at least ${intrinsic}.`);
    const fields = { chainId: client.chain.id, to, data, value, gas, nonce, maxFeePerGas, maxPriorityFeePerGas: tip };
    onStep?.({ name: "encrypted transaction" });
    const serializedTransaction = await account.signTransaction(fields),
      hash = keccak256(serializedTransaction);
    const sealed = await encryptTransaction(client, { ...parameters, lastHeight, serializedTransaction }),
      outer = parseTransaction(sealed as TransactionSerialized);
    for (const transaction of [fields, outer]) checkGasCost(client, transaction, parameters);
    const cost = value + gas * maxFeePerGas + (paysItself ? (outer.gas ?? 0n) * (outer.maxFeePerGas ?? 0n) : 0n);
    await afterOwnWrites(client, async () => {
      if (cost > (await getBalance(client, { address })))
        throw new TandemError(`The account has insufficient funds for gas and value, which take ${cost} wei.`);
    });
    parameters.note?.("encrypted transaction", hash, { nonce });
    onStep?.({ name: "encrypted transaction", hash });
    const envelope = await sendRawTransaction(client, { serializedTransaction: sealed });
    remember(client, `nonce ${payer.address}`, BigInt((outer.nonce ?? 0) + 1));
    endPayersTurn();
    await awaitOpening(client, envelope, hash, lastHeight);
    remember(client, `nonce ${address}`, BigInt(nonce + 1));
    return hash;
  } finally {
    endPayersTurn();
    endOwnTurn();
  }
}

/**
 * Returns the transaction's own hash once a block has it, even if it has reverted. Until then no node knows its nonce,
 * so the account's later transactions wait. `gas` is required, since an estimate would show the node the call.
 */
export async function sendEncryptedTransaction(client: ChainClient, parameters: EncryptedCall): Promise<Hash> {
  const { address } = signerOf(client);
  checkMaySign(client.chain);
  return inTurn(client, "sender", address, async () => {
    await settledNonce(client, address); // before the payer's turn, for which other accounts wait
    return once(client, address, "encrypted transaction", parameters, (call) => sendInEnvelope(client, call));
  });
}
