// An order of either kind, from a filler's side. The client is the source's.
import { type Hash, encodeFunctionData } from "viem";
import { type BridgeClient, getDeployed, hasOwnNode } from "./contracts.js";
import { TandemError } from "./errors.js";
import type { MessageId } from "./messages.js";
import { DEADLINE_SECONDS_MIN, type OrderStatus, timeOn } from "./orders.js";
import { type SendOptions, sendFor } from "./send.js";
import { checkAmount, checkNotToken, checkNotTwin, isToken, l2TokenOf, sendWithAllowance } from "./tokens.js";
import { getTransferStatus } from "./transfers.js";
import { getWithdrawalStatus } from "./withdrawals.js";

/** A fast transfer with its `destination`, or without one a fast withdrawal. */
export type OrderId = MessageId & { destination?: BridgeClient };

export async function getOrderStatus(client: BridgeClient, id: OrderId): Promise<OrderStatus> {
  const { destination } = id,
    { order } = await (destination
      ? getTransferStatus(client, { ...id, destination, repayment: true })
      : getWithdrawalStatus(client, id));
  if (!order) throw new TandemError(`That is a standard ${destination ? "transfer" : "withdrawal"}, not an order.`);
  return order;
}

/**
 * Pays the recipient of an `open` order from the account on its destination, and returns the hash there. The payment
 * is lost if the source's block is never proven, and nothing here checks the health of either chain. The source's
 * node must be on loopback, or `trusted`.
 */
export async function fillOrder(client: BridgeClient, parameters: OrderId & SendOptions): Promise<Hash> {
  if (!hasOwnNode(client))
    throw new TandemError("A remote node could invent the order. If it is your own, connect with `trusted: true`.");
  const { destination } = parameters,
    target = destination ?? client.l1;
  const advance = await getDeployed(client, "advance", client, target),
    order = await getOrderStatus(client, parameters);
  if (order.stage !== "open") {
    const revert = order.stage === "unfilled" ? "FillTooLate" : "OrderUsed";
    throw new TandemError(`The order is ${order.stage}, and cannot be filled any more.`, revert);
  }
  if (order.fee >= order.amount) throw new TandemError("The order's fee is not below its amount.", "BadOrder");
  if (order.deadline !== undefined && order.deadline - (await timeOn(client, target)) < DEADLINE_SECONDS_MIN)
    throw new TandemError("The transfer's deadline is under 360 days away, so its sender might get it back.");
  await checkNotToken(client, order.token, order.recipient);
  await checkNotTwin(client, order.token, order.recipient);
  const token = destination ? await l2TokenOf(client, order.token) : order.token,
    amount = order.amount - order.fee;
  await checkAmount(target, { token, amount });
  const call = { to: advance.address, data: encodeFunctionData({ ...advance, functionName: "fill", args: [order] }) };
  return isToken(token)
    ? sendWithAllowance(target, "fill", call, { token, amount }, { ...parameters, route: client.chain.id })
    : sendFor(client, target, "fill", { ...call, value: amount }, parameters);
}
