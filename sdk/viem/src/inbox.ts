// Requests: deposits and forced transactions, which reach L2 through L1's inbox. Each action returns its hash on L1.
import {
  type Address,
  type Hash,
  type Hex,
  type TransactionSerialized,
  encodeFunctionData,
  encodePacked,
  erc20Abi,
  formatEther,
  isAddressEqual,
  parseTransaction,
  size,
  zeroAddress,
} from "viem";
import { getBalance, getTransactionCount, readContract } from "viem/actions";
import { type BridgeClient, type ChainClient, getContracts, hasOwnNode } from "./contracts.js";
import { TandemError } from "./errors.js";
import {
  type RecipientOptions,
  checkCall,
  checkExistsThere,
  checkNotForeign,
  checkOwned,
  isKnownToExist,
} from "./loss.js";
import { checkEscape } from "./risks.js";
import { rpc } from "./rpc.js";
import { type Call, type SendOptions, MAX_FEE, accountOf, estimate, isContract, recipientOf, sendFor } from "./send.js";
import { GAS_MAX, checkCanRun } from "./signed.js";
import {
  type Asset,
  type TokenOptions,
  checkAmount,
  checkNotRebasing,
  checkNotToken,
  checkNotTwin,
  isToken,
  sendWithAllowance,
} from "./tokens.js";
import { twinOf } from "./twins.js";
import type { Routed } from "./unreported.js";
import { afterOwnWrites, inTurn, recall, remember } from "./writes.js";

export type FeeOptions = SendOptions;
/** `gas` is the limit on L2. With it, no node of L2 tries the call, and fewer losses are known. */
export type RequestOptions = FeeOptions & { gas?: bigint };
export type DepositParameters = Asset & RequestOptions & RecipientOptions & TokenOptions;
type ForcedCall = Call & RequestOptions & RecipientOptions;

export const Kind = { call: 0, signed: 1, spend: 2, refundable: 3 } as const;
type Shape = { kind: number; gas: bigint; bytes: number; count?: bigint };

const GWEI = 10n ** 9n,
  TRANSFER_GAS = 21_000n;
// The bridge's own requests, with upper bounds on their data.
const BRIDGE_REQUESTS = {
  CREATION_GAS: { kind: Kind.spend, bytes: 16_384, count: 2n },
  DEPOSIT_GAS: { kind: Kind.refundable, bytes: 256 },
  RELAY_GAS: { kind: Kind.spend, bytes: 512 },
};

export async function bridgeRequest(client: BridgeClient, functionName: keyof typeof BRIDGE_REQUESTS): Promise<Shape> {
  const { bridge } = await getContracts(client);
  return { ...BRIDGE_REQUESTS[functionName], gas: await readContract(client.l1, { ...bridge, functionName }) };
}

async function feeOf(client: BridgeClient, { kind, gas, bytes, count = 1n }: Shape): Promise<bigint> {
  const { chain } = await getContracts(client);
  return (
    count * (await readContract(client.l1, { ...chain, functionName: "entryFee", args: [kind, gas, BigInt(bytes)] }))
  );
}

/** A signed transaction weighs the most gas. An account that lacks so much can still force one into an idle inbox. */
async function roomForSigned({ l1 }: BridgeClient): Promise<bigint> {
  const half = (await getBalance(l1, { address: accountOf(l1).address })) / 2n;
  return half < GWEI * GAS_MAX ? half : GWEI * GAS_MAX;
}

/** Twice the fee, and room for a surcharge that begins meanwhile. The contract returns the change. */
export async function feeBudget(client: BridgeClient, shape: Shape, { maxFee = MAX_FEE }: FeeOptions): Promise<bigint> {
  const fee = await feeOf(client, shape),
    room = shape.kind === Kind.signed ? await roomForSigned(client) : GWEI * shape.gas,
    budget = 2n * fee + room + GWEI * 16n * BigInt(shape.bytes);
  if (fee > maxFee) {
    throw new TandemError(
      `The bridge fee is ${formatEther(fee)} ETH, above the limit of ${formatEther(maxFee)}. ` +
        "It falls as the inbox drains, but not in a fault freeze.",
    );
  }
  return budget < maxFee ? budget : maxFee;
}

/** With a margin, since the request runs minutes later. */
async function l2Gas(client: BridgeClient, call: Call, mints: boolean): Promise<bigint> {
  const gas = await estimate(client, accountOf(client.l1).address, call, mints),
    ample = (gas * 3n) / 2n;
  return gas === TRANSFER_GAS ? gas : ample < GAS_MAX ? ample : GAS_MAX;
}

async function submit(client: BridgeClient, kind: number, gas: bigint, call: Call, options: FeeOptions): Promise<Hash> {
  const { chain } = await getContracts(client),
    { to, value = 0n, data = "0x" } = call;
  return sendFor(
    client,
    client.l1,
    kind === Kind.call ? "deposit" : "request",
    {
      to: chain.address,
      data: encodeFunctionData({ ...chain, functionName: "submit", args: [kind, to, value, gas, data] }),
      value: value + (await feeBudget(client, { kind, gas, bytes: size(data) }, options)),
    },
    options,
  );
}

/** The node knows which addresses nobody controls, and refuses any `transfer` to them, whatever is called. */
export async function checkRecipientOnL2(client: ChainClient, to: Address): Promise<void> {
  const data = encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [to, 1n] });
  await estimate(client, zeroAddress, { to: "0x000000000000000000000000000000000000dEaD", data });
}

export async function hasL2Bridge(client: BridgeClient): Promise<boolean> {
  const { bridge } = await getContracts(client);
  return readContract(client.l1, { ...bridge, functionName: "hasL2Bridge", args: [BigInt(client.chain.id)] });
}

/** Wei that the inbox takes now for a deposit to an ordinary account, without L1's gas. */
export async function estimateDepositFee(client: BridgeClient, { token }: { token?: Address }): Promise<bigint> {
  if (!isToken(token)) return feeOf(client, { kind: Kind.call, gas: TRANSFER_GAS, bytes: 0 });
  const creation = (await hasL2Bridge(client)) ? 0n : await feeOf(client, await bridgeRequest(client, "CREATION_GAS"));
  return creation + (await feeOf(client, await bridgeRequest(client, "DEPOSIT_GAS")));
}

/** Creates the chain's L2 bridge if it has none. Returns the wei to send with a deposit of a token. */
export async function prepareTokenDeposit(client: BridgeClient, parameters: FeeOptions): Promise<bigint> {
  const { l1 } = client,
    { bridge } = await getContracts(client),
    id = BigInt(client.chain.id);
  const value = await feeBudget(client, await bridgeRequest(client, "DEPOSIT_GAS"), parameters);
  await inTurn(l1, `creation ${id}`, bridge.address, async () => {
    if (recall(l1, `bridge ${id}`) !== undefined || (await hasL2Bridge(client))) return;
    await sendFor(
      client,
      l1,
      "bridge creation",
      {
        to: bridge.address,
        data: encodeFunctionData({ ...bridge, functionName: "createL2Bridge", args: [id] }),
        value: await feeBudget(client, await bridgeRequest(client, "CREATION_GAS"), parameters),
      },
      parameters,
    ).catch((error: unknown) =>
      afterOwnWrites(l1, async () => {
        if (!(await hasL2Bridge(client))) throw error; // else somebody was faster
      }),
    );
    remember(l1, `bridge ${id}`);
  });
  return value;
}

/** The bridge's DEPOSIT_GAS, in every release. */
const TOKEN_GAS = 300_000n;

/** `token` is its address on L1. The chain's first token deposit also creates the L2 bridge. */
export async function deposit(client: BridgeClient, parameters: DepositParameters): Promise<Hash> {
  const { l1 } = client,
    { token, amount, gas } = parameters,
    id = BigInt(client.chain.id);
  if (isToken(token) && (gas ?? 0n) > TOKEN_GAS)
    throw new TandemError(`A token's deposit gets ${TOKEN_GAS} gas from the bridge. Leave out \`gas\`.`);
  const contracts = await getContracts(client),
    { bridge } = contracts,
    to = await recipientOf(l1, parameters.to);
  await checkNotToken(client, token, to);
  // A deposit of ether comes from the sender's own account, which an existing twin credits.
  if (isToken(token) || (isAddressEqual(to, twinOf(zeroAddress).address) && !(await isKnownToExist(client, to))))
    await checkNotTwin(client, token, to);
  checkOwned(contracts, to);
  const checkRecipient = gas === undefined ? checkRecipientOnL2 : checkNotForeign;
  await Promise.all([checkAmount(l1, parameters), checkEscape(client), checkRecipient(client, to)]);
  await checkExistsThere(l1, client, parameters);
  await checkNotRebasing(l1, parameters);
  if (!isToken(token)) {
    const call = { to, value: amount };
    return submit(client, Kind.call, gas ?? (await l2Gas(client, call, true)), call, parameters);
  }
  const value = await prepareTokenDeposit(client, parameters);
  const data = encodeFunctionData({ ...bridge, functionName: "depositToken", args: [id, token, to, amount] });
  const options = { ...parameters, route: client.chain.id };
  return sendWithAllowance(l1, "deposit", { to: bridge.address, data, value }, { token, amount }, options);
}

/** Calls as the L1 client's account on L2, and takes `value` from its balance there. */
export function forceCall(client: BridgeClient, parameters: ForcedCall): Promise<Hash> {
  return forceAs(client, parameters, [client, "encrypted transaction", parameters]);
}

export async function forceAs(client: BridgeClient, parameters: ForcedCall, sameAs: Routed["sameAs"]): Promise<Hash> {
  if (await isContract(client.l1))
    throw new TandemError("Your account is a contract, whose calls would come from its alias on L2.");
  await checkCall(client, parameters);
  const { to, value = 0n, data = "0x", gas = await l2Gas(client, parameters, false) } = parameters,
    options = { ...parameters, sameAs };
  if (value) await checkExistsThere(client.l1, client, parameters);
  const packed = encodePacked(["uint256", "bool", "bytes"], [value, false, data]);
  return submit(client, Kind.spend, gas, { to, data: packed }, options);
}

/** Anybody's signed transaction, which keeps its hash and pays its own fee on L2. It needs no node of L2. */
export async function forceTransaction(
  client: BridgeClient,
  parameters: { serializedTransaction: Hex } & FeeOptions,
): Promise<Hash> {
  const data = parameters.serializedTransaction,
    { chainId, to, r, value, nonce = 0, data: input } = parseTransaction(data);
  // Without a chain id anybody could repeat a call on other chains. Keyless creations rely on that.
  if (!r || (chainId === undefined ? to : chainId !== client.chain.id))
    throw new TandemError(`That is no signed transaction of chain ${client.chain.id}.`);
  if (to) await checkCall(client, { to, value, data: input });
  const address = await checkCanRun(data as TransactionSerialized),
    // A remote node must not be able to censor it.
    next = hasOwnNode(client) ? await getTransactionCount(client, { address }).catch(() => 0) : 0;
  // An escape from a halted chain may drop the block that has used it.
  if (nonce < next && !(await rpc(client, "tandem_status")).stalled)
    throw new TandemError(`Its nonce ${nonce} is used, so it would be skipped. It may have run already.`);
  return submit(client, Kind.signed, 0n, { to: zeroAddress, data }, parameters);
}
