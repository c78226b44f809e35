// Transactions that no node can read before their place is final. Sizes, gas and fees are rounded as in
// chain/envelope/enclose.c, so that an envelope does not show which program made it.
import {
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
import { estimateMaxPriorityFeePerGas, getTransactionCount, sendRawTransaction } from "viem/actions";
import type { ChainClient } from "./contracts.js";
import { type KeyList, encrypt, envelopeBytes, listHash } from "./envelope.js";
import { TandemError } from "./errors.js";
import { rpc } from "./rpc.js";
import { type Call, accountOf } from "./send.js";

export type EnvelopeKeys = { hash: Hash; list: KeyList; gasMax: bigint; baseFeeNext: bigint; lastHeight: number };
export type EnvelopeOptions = {
  /** Pays for the envelope, in public; by default the client's account. */
  payer?: LocalAccount;
  /** The `hash` of a second node's `getEnvelopeKeys`. Without it, this node could name keys of its own. */
  keys?: Hash;
  /** The last block that may include the envelope; by default the node's suggestion. */
  lastHeight?: number;
};

const ENVELOPES = "0x0000000000000000000000000000000000008005";
const PADDED_MIN = 128,
  PADDED_MAX = 8192,
  SHARES_MAX = 512;

const min = (a: bigint, b: bigint) => (a < b ? a : b);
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
    lastHeight: Number(offer.lastHeight),
  };
}

/** The payer's signed transaction with the envelope. Send it within a minute. */
export async function encryptTransaction(
  client: ChainClient,
  parameters: { serializedTransaction: Hex } & EnvelopeOptions,
): Promise<Hex> {
  const offer = await getEnvelopeKeys(client),
    { list } = offer,
    chainId = client.chain.id;
  const { payer = signerOf(client), keys = offer.hash, lastHeight = offer.lastHeight } = parameters;
  if (keys.toLowerCase() !== offer.hash)
    throw new TandemError(`The node has another key list, ${offer.hash}. The validators may have changed.`);
  const serializedTransaction = parameters.serializedTransaction as TransactionSerialized;
  const tx = parseTransaction(serializedTransaction),
    plaintext = hexToBytes(serializedTransaction);
  const nonce = await getTransactionCount(client, { address: payer.address, blockTag: "pending" });
  const declarable = (padded: number) => 8n * (21_000n + 38n * BigInt(envelopeBytes(list, padded)));
  const gasMax = min(offer.gasMax, declarable(PADDED_MAX)),
    feeMin = (offer.baseFeeNext * 9n) / 8n + 1n;
  const limit = tx.gas ?? 0n,
    cap = tx.maxFeePerGas ?? tx.gasPrice ?? 0n;
  const need = (holds: boolean, what: string) => {
    if (!holds) throw new TandemError(`An encrypted transaction needs ${what}.`);
  };
  need(tx.chainId === chainId && tx.r !== undefined, `a signature for chain ${chainId}`);
  need(plaintext.length <= PADDED_MAX - 2, `a size of at most ${PADDED_MAX - 2} bytes`);
  need(limit >= 21_000n && limit <= gasMax, `a gas limit from 21000 to ${gasMax}`);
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
    maxFeePerGas: fee > feeMin ? fee : feeMin,
    maxPriorityFeePerGas: roundDown(min(tx.maxPriorityFeePerGas ?? tx.gasPrice ?? 0n, feeMin)),
  });
}

/** Returns the transaction's own hash, without waiting. `gas` is required, since an estimate would show the node the call. */
export async function sendEncryptedTransaction(
  client: ChainClient,
  parameters: Call & { gas: bigint } & EnvelopeOptions,
): Promise<Hash> {
  const account = signerOf(client),
    { to, data, value, gas, payer = account } = parameters;
  const [{ baseFeeNext }, tip, next] = await Promise.all([
    getEnvelopeKeys(client),
    estimateMaxPriorityFeePerGas(client),
    getTransactionCount(client, { address: account.address, blockTag: "pending" }),
  ]);
  const serializedTransaction = await account.signTransaction({
    chainId: client.chain.id,
    to,
    data,
    value,
    gas,
    nonce: isAddressEqual(payer.address, account.address) ? next + 1 : next,
    maxFeePerGas: 2n * baseFeeNext + tip + 1n,
    maxPriorityFeePerGas: tip,
  });
  await sendRawTransaction(client, {
    serializedTransaction: await encryptTransaction(client, { ...parameters, serializedTransaction }),
  });
  return keccak256(serializedTransaction);
}
