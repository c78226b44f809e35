import {
  type Address,
  type Hash,
  InvalidInputRpcError,
  encodeFunctionData,
  encodePacked,
  isAddressEqual,
  maxUint256,
  zeroAddress,
} from "viem";
import { getBlockNumber, getGasPrice, readContract } from "viem/actions";
import { systemBridgeAbi } from "./abi.js";
import { type BridgeClient, SYSTEM_BRIDGE, getContracts, getDeployed, isTrusted } from "./contracts.js";
import { NotInBlockError, TandemError } from "./errors.js";
import { type RequestOptions, forceAs } from "./inbox.js";
import { despiteLag } from "./lag.js";
import { type RecipientOptions, checkExistsThere, checkTakesEther } from "./loss.js";
import {
  type MessageId,
  type MessageStatus,
  checkPlace,
  checkProof,
  checkRedirect,
  hashOf,
  messageStatus,
  paramsOf,
  proofOf,
} from "./messages.js";
import {
  type FastOptions,
  type OrderStatus,
  type RepaymentOptions,
  asHearsay,
  escrowOf,
  forRecipient,
  prepareOrder,
  readOrder,
} from "./orders.js";
import { checkNotPool } from "./pools.js";
import { type RpcMessage, rpc, showsOrders } from "./rpc.js";
import {
  type Call,
  type SendOptions,
  type WaitOptions,
  estimate,
  poll,
  recipientOf,
  send,
  sendFor,
  slotSurcharge,
} from "./send.js";
import {
  type Asset,
  checkAmount,
  checkNotToken,
  checkNotTwin,
  getAssetBalance,
  isToken,
  l2TokenOf,
  sendWithAllowance,
} from "./tokens.js";
import { onceShown } from "./writes.js";

/** `token` is its address on L1. `fast` lets a filler pay the recipient at once, for a fee; see `bestOffer`. */
export type WithdrawParameters = Asset & SendOptions & RecipientOptions & { fast?: FastOptions };
export type WithdrawalId = MessageId & RepaymentOptions;
export type ClaimStatus = MessageStatus<"claimable" | "claimed">;
/**
 * A fast one has an `order`; `to` is its recipient, and `amount` what that is sure to get. It is not `claimed` while
 * the money lies in its escrow.
 */
export type WithdrawalStatus = MessageStatus<"filled" | "claimable" | "claimed" | "unconfirmed"> &
  Required<Asset> & {
    to: Address;
    order?: OrderStatus;
    /** With the stage `unconfirmed`: a payment that L1 shows, and that only a remote node says is this one. */
    nodeSays?: "filled" | "claimed";
  };
/** Anybody may claim. Only the recipient may redirect the money with `redirectTo`. */
export type ClaimOptions = SendOptions & { redirectTo?: Address; trustRecipient?: boolean };
/** With `redirectTo`, `limit` is the most to take out of the escrow, for a token that cannot move all at once. */
export type CollectOptions = ClaimOptions & { limit?: bigint };
/**
 * In wei, at the present gas prices. A token's `fee` is known only for an account that holds some. `collectFee` takes
 * the place of `claimFee` for a fast withdrawal that nobody fills.
 */
export type WithdrawalCost = { fee?: bigint; claimGas: bigint; claimFee: bigint; collectFee: bigint };

/** L1 cannot estimate a claim before its batch is settled. This is one to a new account, rounded up. */
const CLAIM_GAS = 135_000n;
/** Collecting also creates the escrow, and calls the bridge through it. */
const COLLECT_GAS = CLAIM_GAS + 100_000n;
/** The state that they create, in slots. Under EIP-8037 an account costs as much as two. */
const CLAIM_SLOTS = 3n,
  COLLECT_SLOTS = 6n;
const SOMEBODY: Address = "0x5555555555555555555555555555555555555555";

async function withdrawalCall(client: BridgeClient, { token, amount }: Asset, to: Address): Promise<Call> {
  const { l2Bridge } = await getContracts(client);
  await checkNotToken(client, token, to);
  await checkNotTwin(client, token, to);
  await checkNotPool(client, to);
  return isToken(token)
    ? {
        to: l2Bridge.address,
        data: encodeFunctionData({ ...l2Bridge, functionName: "withdraw", args: [token, to, amount] }),
      }
    : { to: SYSTEM_BRIDGE, data: encodeFunctionData({ abi: systemBridgeAbi, args: [to] }), value: amount };
}

/** The node refuses a withdrawal to an address that nobody controls. */
export async function checkRecipientOnL1(client: BridgeClient, to: Address): Promise<void> {
  await estimate(client, zeroAddress, await withdrawalCall(client, { amount: 1n }, to), true);
}

/** What sending a withdrawal costs on this chain, and claiming it on L1. Neither depends on the amount. */
export async function estimateWithdrawalCost(
  client: BridgeClient,
  { token }: { token?: Address },
): Promise<WithdrawalCost> {
  const address = client.account?.address ?? SOMEBODY;
  const [price, l1Price, surcharge, canSend] = await Promise.all([
    getGasPrice(client),
    getGasPrice(client.l1),
    slotSurcharge(client.l1),
    !isToken(token) || l2TokenOf(client, token).then((l2) => getAssetBalance(client, { token: l2, address })),
  ]);
  const call = await withdrawalCall(client, { token, amount: 1n }, address),
    gas = canSend && (await estimate(client, address, call, true)),
    claimGas = CLAIM_GAS + CLAIM_SLOTS * surcharge;
  return {
    fee: gas ? gas * price : undefined,
    claimGas,
    claimFee: claimGas * l1Price,
    collectFee: (COLLECT_GAS + COLLECT_SLOTS * surcharge) * l1Price,
  };
}

/** Returns the hash on L2, which names the withdrawal. */
export async function withdraw(client: BridgeClient, parameters: WithdrawParameters): Promise<Hash> {
  const { amount, fast } = parameters,
    token = await l2TokenOf(client, parameters.token);
  await checkAmount(client, { token, amount });
  const to = await recipientOf(client, parameters.to),
    standard = await withdrawalCall(client, parameters, to);
  await checkExistsThere(client, client.l1, parameters);
  if (!fast && !isToken(token)) await checkTakesEther(client, parameters);
  if (!fast) return send(client, "withdrawal", standard, parameters);
  await checkRecipientOnL1(client, to);
  const { advance } = await getContracts(client),
    completeOrder = await prepareOrder(client, client.l1, { ...parameters, to, fast }),
    data = async () => encodeFunctionData({ ...advance, functionName: "withdraw", args: [await completeOrder()] });
  return isToken(token)
    ? sendWithAllowance(client, "withdrawal", { to: advance.address, data }, { token, amount }, parameters)
    : send(client, "withdrawal", { to: advance.address, data: await data(), value: amount }, parameters);
}

/** Withdraws through L1's inbox. The request's `l2Hash` names the withdrawal. */
export async function forceWithdrawal(
  client: BridgeClient,
  parameters: WithdrawParameters & RequestOptions & { fast?: undefined },
): Promise<Hash> {
  if (parameters.fast) throw new TandemError("A forced withdrawal cannot be fast. Leave out fast, or use withdraw.");
  const call = await withdrawalCall(client, parameters, await recipientOf(client.l1, parameters.to));
  // The way out must not depend on a node.
  if (parameters.gas === undefined) await checkExistsThere(client, client.l1, parameters);
  if (!isToken(parameters.token)) await checkTakesEther(client, parameters);
  return forceAs(client, { ...parameters, ...call }, [client, "withdrawal", parameters]);
}

export async function claimStatus(client: BridgeClient, message: RpcMessage, token: Address): Promise<ClaimStatus> {
  const { stage, ...status } = await messageStatus(client, message, !isToken(token));
  if (stage !== "settled") return { ...status, stage };
  const args = [BigInt(client.chain.id), BigInt(message.batch), BigInt(message.index)] as const;
  const spent = await readContract(client.l1, { ...(await getContracts(client)).bridge, functionName: "spent", args });
  // A user chooses what to redirect by this status, so a remote node's is checked before the claim too.
  if (spent || !isTrusted(client)) {
    if (!spent && !status.proof) return { ...status, stage: "proven", isLowerBound: true };
    await checkProof(client, proofOf(status));
  }
  return spent ? { ...status, stage: "claimed", blocked: undefined } : { ...status, stage: "claimable" };
}

/** Anybody can claim an order's withdrawal at the bridge, which moves it only as far as the escrow. */
async function withOrder(
  client: BridgeClient,
  status: WithdrawalStatus,
  order: OrderStatus,
): Promise<WithdrawalStatus> {
  const { l1 } = client,
    { bridge } = await getContracts(client),
    common = { ...status, to: order.recipient, amount: order.arrives, order };
  if (status.stage !== "claimable" && status.stage !== "claimed") return common;
  // While a filler can still come, nobody can collect.
  if (order.stage === "open") return { ...common, stage: "proven", secondsLeft: order.secondsLeft };
  if (status.stage === "claimable") return common;
  // Both in one block, since the escrow is also empty before the claim.
  const blockNumber = await getBlockNumber(l1, { cacheTime: 0 }),
    args = [order.source, BigInt(status.batch), BigInt(status.index)] as const;
  const [spent, escrowed] = await despiteLag(() =>
    Promise.all([
      readContract(l1, { ...bridge, functionName: "spent", args, blockNumber }),
      getAssetBalance(l1, { token: status.token, address: status.to, blockNumber }),
    ]),
  );
  // Up to half of the amount is a stranger's gift, which may not be worth the gas; a token's fee leaves more.
  return spent && escrowed <= order.amount / 2n
    ? { ...common, order: { ...order, stage: "settled", escrowed } }
    : { ...common, stage: "claimable", order: { ...order, escrowed } };
}

/** A node that shows no orders still shows that Advance has sent the next message, which is the order. */
async function checkNoHiddenOrder(client: BridgeClient, { batch, index, proof }: RpcMessage): Promise<void> {
  if (!proof || (await showsOrders(client))) return;
  const place = paramsOf({ batch: Number(batch), index: Number(index) + 1 });
  const next = await rpc(client, "tandem_getWithdrawal", ...place).catch((error: unknown) => {
    if (error instanceof InvalidInputRpcError) return null; // the batch has no further message
    throw error;
  });
  if (next?.proof && isAddressEqual(next.proof.sender, (await getContracts(client)).advance.address)) {
    throw new TandemError(
      `That is a fast withdrawal, but the node of ${client.chain.name} shows no orders. Use another node.`,
    );
  }
}

/** L1 checks and pays the payload alone, so that must be its type's byte and the payment that is reported. */
function checkPayload({ proof, token, to, amount }: WithdrawalStatus): void {
  const payment = isToken(token)
    ? encodePacked(["address", "address", "uint256"], [token, to, amount])
    : encodePacked(["address", "uint256"], [to, amount]);
  if (proof && proof.payload.slice(4).toLowerCase() !== payment.slice(2).toLowerCase())
    throw new TandemError("The node describes another payment than the withdrawal's proof makes. Use another node.");
}

/** With the outcome that the node shows, whether it is trusted or not. */
export async function shownWithdrawal(client: BridgeClient, id: WithdrawalId): Promise<WithdrawalStatus> {
  const message = await onceShown(client, hashOf(id), async () => {
    const found = await rpc(client, "tandem_getWithdrawal", ...paramsOf(id));
    if (found && "amount" in found) return found;
    throw new NotInBlockError(`No block of ${client.chain.name} has that withdrawal yet.`);
  });
  checkPlace(id, message);
  if (!message.order) await checkNoHiddenOrder(client, message);
  const token = message.token ?? zeroAddress,
    status = { ...(await claimStatus(client, message, token)), token, amount: BigInt(message.amount), to: message.to };
  checkPayload(status);
  if (!message.order) return status;
  const order = await readOrder(client, client.l1, message.order);
  // Anybody can fill an order of their own invention, in a token without worth, and withdraw dust to its escrow.
  if (
    !isAddressEqual(status.to, escrowOf((await getContracts(client)).advance.address, order.id)) ||
    !isAddressEqual(order.token, token) ||
    order.amount !== status.amount ||
    order.source !== BigInt(client.chain.id)
  )
    throw new TandemError("The node shows an order that is not this withdrawal's. Use another node.");
  return forRecipient(await withOrder(client, status, order), id);
}

/** L1 knows no hashes of L2, and a fill names no withdrawal. So a node could show an older payment for this one. */
export async function getWithdrawalStatus(client: BridgeClient, id: WithdrawalId): Promise<WithdrawalStatus> {
  const status = await shownWithdrawal(client, id);
  if (isTrusted(client) || (status.stage === "claimed" && !hashOf(id))) return status;
  return asHearsay(status, ["filled", "claimed"]);
}

/** Until it is filled, claimable or claimed. */
export function waitForWithdrawal(
  client: BridgeClient,
  parameters: WithdrawalId & WaitOptions<WithdrawalStatus>,
): Promise<WithdrawalStatus> {
  return poll([client, client.l1], parameters, (id) => getWithdrawalStatus(client, id), [
    "filled",
    "claimable",
    "claimed",
    "unconfirmed",
  ]);
}

async function payOut(client: BridgeClient, status: WithdrawalStatus, options: CollectOptions): Promise<Hash> {
  const { redirectTo, limit } = options,
    { order, token } = status,
    proof = proofOf(status);
  await checkNotToken(client, token, redirectTo);
  await checkNotTwin(client, token, redirectTo ?? order?.payee ?? order?.recipient);
  if (redirectTo) await checkRecipientOnL1(client, redirectTo);
  await checkExistsThere(client, client.l1, { ...options, to: redirectTo });
  if (order) {
    const advance = await getDeployed(client, "advance");
    const data = redirectTo
      ? encodeFunctionData({
          ...advance,
          functionName: "collectTo",
          args: [order, proof, redirectTo, limit ?? maxUint256],
        })
      : encodeFunctionData({ ...advance, functionName: "collect", args: [order, proof] });
    return sendFor(client, client.l1, "claim", { to: advance.address, data }, options);
  }
  const { bridge } = await getContracts(client);
  const data = redirectTo
    ? encodeFunctionData({ ...bridge, functionName: "withdrawTo", args: [proof, redirectTo] })
    : encodeFunctionData({ ...bridge, functionName: "withdraw", args: [proof] });
  return sendFor(client, client.l1, "claim", { to: bridge.address, data }, options);
}

/** A fast withdrawal is collected, as by `collectOrder`. */
export async function claimWithdrawal(client: BridgeClient, parameters: MessageId & ClaimOptions): Promise<Hash> {
  checkRedirect(client, parameters, client.l1);
  return payOut(client, await shownWithdrawal(client, parameters), parameters);
}

/** Pays a fast withdrawal to its filler, or without one to its recipient. Only whoever is due may redirect it. */
export async function collectOrder(client: BridgeClient, parameters: MessageId & CollectOptions): Promise<Hash> {
  if (parameters.limit !== undefined && !parameters.redirectTo)
    throw new TandemError("A limit needs redirectTo, which can be your own address.");
  checkRedirect(client, parameters, client.l1);
  const status = await shownWithdrawal(client, parameters);
  if (!status.order) throw new TandemError("That is a standard withdrawal, not an order. Use claimWithdrawal.");
  return payOut(client, status, parameters);
}
