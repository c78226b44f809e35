// Orders of fast transfers and withdrawals, as Advance.sol defines them: how one is made, and what has become of it.
import { randomBytes } from "@noble/hashes/utils.js";
import {
  type Address,
  type ContractFunctionArgs,
  type Hash,
  type Hex,
  InvalidInputRpcError,
  concat,
  encodeAbiParameters,
  encodeFunctionData,
  encodePacked,
  erc20Abi,
  getAbiItem,
  getCreate2Address,
  getCreateAddress,
  isAddressEqual,
  keccak256,
  toHex,
  zeroAddress,
} from "viem";
import { getBlock, getCode, readContract } from "viem/actions";
import { advanceAbi } from "./abi.js";
import { type BridgeClient, type ChainClient, getContracts, getDeployed, isTrusted } from "./contracts.js";
import { TandemError, ifUnanswered } from "./errors.js";
import { despiteLag } from "./lag.js";
import { type Progress, listedFor } from "./messages.js";
import { type RpcOrder, type RpcPlace, rpc, showsOrders } from "./rpc.js";
import { accountOf, estimate } from "./send.js";
import { type Asset, isToken } from "./tokens.js";

/** `token` is its address on L1, and `destination` L1's chain id for a withdrawal. */
export type Order = ContractFunctionArgs<typeof advanceAbi, "payable", "fill">[0];
/**
 * `open` to fillers, then `filled` or `unfilled`; `settled` once the standard payment has been made. It is
 * `unconfirmed` where only a remote node ties that outcome to the transaction that was asked for.
 */
export type OrderStage = "open" | "filled" | "unfilled" | "settled" | "unconfirmed";
export type OrderStatus = Order & {
  id: Hash;
  stage: OrderStage;
  /** Until it cannot be filled any more, by the destination's clock. */
  secondsLeft: number;
  /** What the recipient is sure to get: the amount less the fee, or all of it if the order is known to be unfilled. */
  arrives: bigint;
  /** Who has filled it. A chain forgets that when it delivers the transfer; L1 does not. */
  payee?: Address;
  /** Of a transfer: the last second for its delivery. */
  deadline?: bigint;
  /** Of a withdrawal that has been claimed at the bridge: what lies in its escrow. */
  escrowed?: bigint;
};
/** `fee` is the filler's part of the amount. It has `fillWithin` seconds, by default 600 and at most 3,600. */
export type FastOptions = { fee: bigint; fillWithin?: number };
/** With `repayment`, a filled order has the stage of its standard payment, which goes to the filler. */
export type RepaymentOptions = { repayment?: boolean };

const DAY_SECONDS = 86_400;
/** A fast transfer's deadline, and what a filler needs of it to outlast a freeze, its repair and an escape. */
export const DEADLINE_SECONDS = 365 * DAY_SECONDS,
  DEADLINE_SECONDS_MIN = 360 * DAY_SECONDS;
/** Transfers can share an id, and so a fill. One that is nearer to its deadline may be refunded in spite of that. */
export const FILLED_DEADLINE_SECONDS_MIN = 180 * DAY_SECONDS;
export const FILL_SECONDS_MAX = 3600;
/** How long before its `fillBy` a transfer can be sent and still show its fill. The second hour is for clock skew. */
const FILL_WINDOW_SECONDS = 2n * BigInt(FILL_SECONDS_MAX);
/** A client's last results of `ownsFill`, whose search makes the node read hours of blocks. They take up to 2 MB. */
const searched = new WeakMap<ChainClient, Map<string, boolean>>(),
  SEARCHED_MAX = 10_000;

function orderIdOf(order: Order): Hash {
  return keccak256(encodeAbiParameters(getAbiItem({ abi: advanceAbi, name: "fill" }).inputs, [order]));
}

/** It commits to every member of the order. L1 may lack Advance yet, so its clone (ERC-1167) is derived here. */
export function escrowOf(advance: Address, id: Hash): Address {
  const template = getCreateAddress({ from: advance, nonce: 1n }),
    bytecode = concat(["0x3d602d80600a3d3981f3363d3d373d3d3d363d73", template, "0x5af43d82803e903d91602b57fd5bf3"]);
  return getCreate2Address({ from: advance, salt: id, bytecode });
}

/** What a transfer to Advance carries. */
export function messageOf({ recipient, fee, fillBy, salt }: Order): Hex {
  return encodePacked(["address", "uint256", "uint64", "bytes32"], [recipient, fee, fillBy, salt]);
}

/** A recipient that refuses the payment makes fill and delivery revert, and the sender wait a year for a refund. */
async function checkPayable(client: BridgeClient, target: ChainClient, order: Omit<Order, "fillBy">): Promise<void> {
  const { advance, bridge, lockbox } = await getContracts(client),
    { token, recipient: to, amount } = order;
  if ([advance, lockbox].some(({ address }) => isAddressEqual(address, to)))
    throw new TandemError("It would be lost: the recipient is one of the bridge's contracts.");
  // A bridged token refuses nobody, and neither does an account without code refuse ether.
  if (isToken(token) ? target !== client.l1 : !(await getCode(target, { address: to }))) return;
  const data = encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [to, amount] });
  const payment = isToken(token)
    ? estimate(target, bridge.address, { to: token, data })
    : estimate(target, advance.address, { to, value: amount }, true);
  if ((await payment.catch(ifUnanswered(null))) === null) {
    throw new TandemError(
      `On ${target.chain.name}, the recipient or the token refuses this payment. Name another recipient.`,
      "PaymentRefused",
    );
  }
}

/**
 * An escrow's address is new, so any other new one stands for it. That can only try to send nothing, which tells
 * something if the bridge may do so.
 */
async function checkEscrow(client: BridgeClient, { token, recipient, amount }: Omit<Order, "fillBy">): Promise<void> {
  const bridge = (await getContracts(client)).bridge.address,
    escrow = toHex(randomBytes(20));
  const passes = async (from: Address, ...args: [Address, bigint]) => {
    const data = encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args });
    return (await estimate(client.l1, from, { to: token, data }).catch(ifUnanswered(null))) !== null;
  };
  if (
    !(await passes(bridge, escrow, amount)) ||
    (!(await passes(escrow, recipient, 0n)) && (await passes(bridge, recipient, 0n)))
  ) {
    throw new TandemError(
      "It would be lost: the token bars the escrow through which a fast withdrawal goes. Send a standard one.",
      "PaymentRefused",
    );
  }
}

/** By which a chain's clock may be ahead of L1's newest block. */
const SKEW_SECONDS = 600n;

/** Of the newest block on `layer`, for a deadline. A remote node's counts only if it is near L1's. */
export async function timeOn({ l1 }: BridgeClient, layer: ChainClient): Promise<bigint> {
  const { timestamp } = await getBlock(layer);
  if (isTrusted(layer)) return timestamp;
  const { timestamp: known } = await getBlock(l1);
  return timestamp >= known && timestamp <= known + SKEW_SECONDS ? timestamp : known;
}

/** By the later clock, since an idle chain's head may be old. */
async function fillByOf(client: BridgeClient, target: ChainClient, fillWithin: number): Promise<bigint> {
  const [here, there] = await Promise.all([timeOn(client, client), timeOn(client, target)]),
    fillBy = (here > there ? here : there) + BigInt(fillWithin),
    latest = here + BigInt(FILL_SECONDS_MAX); // Advance refuses a withdrawal with a later one
  return target === client.l1 && fillBy > latest ? latest : fillBy;
}

/**
 * Makes the checks that only an order needs, for the account's payment on `target`. Returns the function that
 * completes the order, and from whose call on fillers have their time.
 */
export async function prepareOrder(
  client: BridgeClient,
  target: ChainClient,
  { token = zeroAddress, amount, to, fast }: Asset & { to: Address; fast: FastOptions },
): Promise<() => Promise<Order>> {
  const { fee, fillWithin = 600 } = fast;
  if (!(fee >= 0n && fee < amount)) throw new TandemError("The filler's fee must be below the amount.", "BadOrder");
  if (!(Number.isInteger(fillWithin) && fillWithin > 0 && fillWithin <= FILL_SECONDS_MAX))
    throw new TandemError(`fillWithin must be a whole number of seconds from 1 to ${FILL_SECONDS_MAX}.`);
  await getDeployed(client, "advance", client, target);
  // It would show a withdrawal without its order, and claiming that would only fill the escrow.
  if (!(await showsOrders(client)))
    throw new TandemError(`The node of ${client.chain.name} has not read L1, so it shows no orders. Use another one.`);
  const order = {
    source: BigInt(client.chain.id),
    destination: BigInt(target.chain.id),
    sender: accountOf(client).address,
    token,
    amount,
    recipient: to,
    fee,
    salt: toHex(randomBytes(32)),
  };
  await checkPayable(client, target, order);
  if (target === client.l1 && isToken(token)) await checkEscrow(client, order);
  return async () => ({ ...order, fillBy: await fillByOf(client, target, fillWithin) });
}

const netOf = ({ amount, fee }: Order): bigint => (fee < amount ? amount - fee : 0n);

/** By the record at its destination. Only a transfer's or a withdrawal's own status can say that it is `settled`. */
export async function readOrder(client: BridgeClient, target: ChainClient, listed: RpcOrder): Promise<OrderStatus> {
  const { advance } = await getContracts(client),
    { sender, recipient, salt } = listed;
  const order = {
    source: BigInt(listed.source),
    destination: BigInt(listed.destination),
    sender,
    token: listed.token ?? zeroAddress,
    amount: BigInt(listed.amount),
    recipient,
    fee: BigInt(listed.fee),
    fillBy: BigInt(listed.fillBy),
    salt,
  };
  const id = orderIdOf(order),
    { number: blockNumber, timestamp } = await getBlock(target);
  // Somebody else's transfer may have been sent before Advance exists at its destination.
  const [payee, used] = await despiteLag(() =>
    readContract(target, {
      ...advance,
      functionName: "orders",
      args: [id],
      blockNumber,
    }),
  ).catch(ifUnanswered([zeroAddress, false] as const));
  const status = { ...order, id, secondsLeft: 0, arrives: netOf(order) };
  if (payee !== zeroAddress) return { ...status, stage: "filled", payee };
  // A delivery has cleared the payee, if there was one.
  if (used) return { ...status, stage: "unfilled" };
  return timestamp > order.fillBy
    ? { ...status, stage: "unfilled", arrives: order.amount }
    : { ...status, stage: "open", secondsLeft: Number(order.fillBy - timestamp) + 1 };
}

/** The time of a batch's last block so far, or 0 if the batch precedes the node's history. */
async function lastTimeOf(client: ChainClient, batch: number): Promise<bigint> {
  try {
    const closed = await rpc(client, "tandem_getBatch", toHex(batch));
    return closed ? BigInt(closed.lastTime) : (await getBlock(client)).timestamp;
  } catch (error) {
    if (error instanceof InvalidInputRpcError) return 0n;
    throw error;
  }
}

/**
 * Whether the order's fill counts for the transfer at `place`, which it does for at most one. A sender can send an
 * order many times, and fill it once from a contract that refuses every delivery, so that all copies are refunded.
 * The fill belongs to the first copy. To bound the search for it, a transfer before the window never counts.
 */
export async function ownsFill(client: ChainClient, place: RpcPlace, order: OrderStatus): Promise<boolean> {
  const results = searched.get(client) ?? new Map<string, boolean>(),
    key = `${order.id} ${place.batch} ${place.index}`;
  searched.set(client, results);
  if (results.has(key)) return results.get(key)!;
  const isInWindow = async (batch: number) => (await lastTimeOf(client, batch)) > order.fillBy - FILL_WINDOW_SECONDS;
  let fromBatch = Number(place.batch);
  if (!(await isInWindow(fromBatch))) return false;
  for (let step = 1; fromBatch > 0 && (await isInWindow(fromBatch - 1)); step *= 2)
    fromBatch = Math.max(0, fromBatch - step);
  for await (const copy of listedFor(client, { type: "transfer", to: order.recipient, fromBatch })) {
    if (copy.order?.id !== order.id) continue;
    const isFirst = copy.batch === place.batch && copy.index === place.index;
    if (results.size >= SEARCHED_MAX) results.delete(results.keys().next().value!);
    results.set(key, isFirst);
    return isFirst;
  }
  // A lagging node may not list the transfer yet, so this is not remembered.
  return false;
}

/** The status as the recipient sees it, who waits for nothing once a filler has paid. */
export function forRecipient<Status extends Progress<string> & { order?: OrderStatus }>(
  status: Status,
  { repayment }: RepaymentOptions,
): Status {
  if (repayment || status.order?.stage !== "filled") return status;
  return { ...status, stage: "filled", secondsLeft: 0, isLowerBound: false, blocked: undefined };
}

/** The status without those `outcomes`, which rest on a remote node's word. */
export function asHearsay<Status extends { stage: string; amount: bigint; order?: OrderStatus }>(
  status: Status,
  outcomes: Status["stage"][],
): Status {
  const { stage, order } = status,
    isOver = order && order.stage !== "open";
  return {
    ...status,
    ...(isOver && { amount: netOf(order), order: { ...order, stage: "unconfirmed", arrives: netOf(order) } }),
    ...(outcomes.includes(stage) && { stage: "unconfirmed", nodeSays: stage }),
  };
}
