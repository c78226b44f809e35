// Between the chains of one bridge. The client is always the source's.
import {
  type Address,
  type Hash,
  type Hex,
  encodeFunctionData,
  encodePacked,
  isAddressEqual,
  zeroAddress,
  zeroHash,
} from "viem";
import { getBlock, getCode, readContract } from "viem/actions";
import { type BridgeClient, getContracts, getDeployed, isTrusted } from "./contracts.js";
import { NotInBlockError, TandemError } from "./errors.js";
import { type FeeOptions, bridgeRequest, checkRecipientOnL2, feeBudget, hasL2Bridge } from "./inbox.js";
import { despiteLag } from "./lag.js";
import { type RecipientOptions, checkExistsThere } from "./loss.js";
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
  secondsToFinality,
} from "./messages.js";
import {
  DEADLINE_SECONDS,
  FILLED_DEADLINE_SECONDS_MIN,
  type FastOptions,
  type Order,
  type OrderStatus,
  type RepaymentOptions,
  asHearsay,
  forRecipient,
  messageOf,
  ownsFill,
  prepareOrder,
  readOrder,
  timeOn,
} from "./orders.js";
import { checkNotPool } from "./pools.js";
import { checkEscape } from "./risks.js";
import { rpc } from "./rpc.js";
import { type SendOptions, type WaitOptions, poll, recipientOf, sendFor } from "./send.js";
import { type Asset, checkAmount, checkNotToken, checkNotTwin, isToken, l2TokenOf } from "./tokens.js";
import type { ClaimOptions } from "./withdrawals.js";
import { onceShown } from "./writes.js";

export type TransferParameters = Asset &
  SendOptions &
  RecipientOptions & {
    destination: BridgeClient;
    /** For the recipient's `receiveMessage`: up to 1,024 bytes. With one, an amount of ether may be 0. */
    message?: Hex;
    /** Seconds in which it can be delivered: more than the source's settlement delay, and by default 30 days. */
    validFor?: number;
    /** Lets a filler pay the recipient at once, for a fee; see `bestOffer`. It excludes `message` and `validFor`. */
    fast?: FastOptions;
  };
export type TransferId = MessageId & RepaymentOptions & { destination: BridgeClient };
export type TransferStage =
  "filled" | "relayable" | "relayed" | "deliverable" | "expired" | "delivered" | "returned" | "unconfirmed";
/** A fast one has an `order`; `to` is its recipient, and `amount` what that is sure to get. */
export type TransferStatus = MessageStatus<TransferStage> &
  Required<Asset> & {
    to: Address;
    order?: OrderStatus;
    /** With the stage `unconfirmed`: the outcome that only a remote node shows. */
    nodeSays?: TransferStatus["stage"];
  };

/** Only a development chain settles this soon, and tests let its transfers expire. */
const DEVELOPMENT_DELAY_SECONDS_MAX = 60;

async function checkLifetime(client: BridgeClient, validFor: number): Promise<void> {
  const { chain } = await getContracts(client),
    { finalityDelay } = await readContract(client.l1, { ...chain, functionName: "rules" });
  if (validFor <= finalityDelay && finalityDelay > DEVELOPMENT_DELAY_SECONDS_MAX)
    throw new TandemError(`It would expire before it can be delivered. validFor must be above ${finalityDelay}.`);
}

/** `token` is its address on L1. Returns the hash on the source, which names the transfer. */
export async function transferToChain(client: BridgeClient, parameters: TransferParameters): Promise<Hash> {
  const { destination, token = zeroAddress, amount, message = "0x", validFor = 30 * 86_400, fast } = parameters;
  if (fast && (message !== "0x" || parameters.validFor !== undefined))
    throw new TandemError("A fast transfer has no message, and is valid for a year. Leave out message and validFor.");
  const { advance, l2Bridge } = await getContracts(client),
    id = BigInt(destination.chain.id),
    { name } = destination.chain;
  if (!isAddressEqual(l2Bridge.address, (await getContracts(destination)).l2Bridge.address)) {
    throw new TandemError(`${name} is behind another bridge.`);
  }
  // Without code at that address, the call would succeed and strand its ether, so L1 is asked too.
  if (
    !(await hasL2Bridge(client)) ||
    !(await getCode(client, l2Bridge)) ||
    !(await readContract(client, { ...l2Bridge, functionName: "announced", args: [id] }))
  ) {
    throw new TandemError(`No relayer has announced ${name} to this chain yet.`, "UnknownDestination");
  }
  if (parameters.validFor !== undefined) await checkLifetime(client, validFor);
  const to = await recipientOf(client, parameters.to);
  await checkNotTwin(client, token, to);
  await checkNotPool(client, to);
  await Promise.all([checkEscape(destination), checkRecipientOnL2(destination, to), checkNotToken(client, token, to)]);
  // With a message, a transfer to an address without code comes back.
  if (message === "0x") for (const other of [client, client.l1]) await checkExistsThere(other, destination, parameters);
  if (amount !== 0n || message === "0x") await checkAmount(client, { token: await l2TokenOf(client, token), amount });
  const completeOrder = fast && (await prepareOrder(client, destination, { token, amount, to, fast })),
    order = await completeOrder?.(),
    deadline = (await timeOn(client, client)) + BigInt(order ? DEADLINE_SECONDS : validFor);
  const data = encodeFunctionData({
    ...l2Bridge,
    functionName: "send",
    args: [id, token, order ? advance.address : to, amount, order ? messageOf(order) : message, deadline],
  });
  const call = { to: l2Bridge.address, data, value: isToken(token) ? 0n : amount };
  return sendFor(destination, client, "transfer", call, parameters);
}

function readTransfer(client: BridgeClient, id: MessageId) {
  return onceShown(client, hashOf(id), async () => {
    const message = await rpc(client, "tandem_getTransfer", ...paramsOf(id));
    if (message?.type === "transfer") return message;
    throw new NotInBlockError(`No block of ${client.chain.name} has that transfer yet.`);
  });
}

/** Its chain id. */
export async function getTransferDestination(client: BridgeClient, id: MessageId): Promise<number> {
  return Number((await readTransfer(client, id)).destination);
}

type Listed = Awaited<ReturnType<typeof readTransfer>>;

/** The destination pays by the payload alone (Transfer.sol), so that must be the transfer and the order as reported. */
async function checkPayload(client: BridgeClient, listed: Listed, order?: Order): Promise<void> {
  if (!listed.proof) return;
  const { advance, l2Bridge } = await getContracts(client),
    { destination, token, amount, sender } = order ?? { ...listed, sender: listed.from };
  const payload = encodePacked(
    ["uint8", "uint64", "address", "uint256", "uint256", "address", "address", "uint64", "bytes"],
    [
      4,
      BigInt(destination),
      token ?? zeroAddress,
      BigInt(amount),
      BigInt(listed.total),
      sender,
      order ? advance.address : listed.to,
      BigInt(listed.deadline),
      order ? messageOf(order) : listed.message,
    ],
  );
  if (
    !isAddressEqual(listed.proof.sender, l2Bridge.address) ||
    listed.proof.payload.toLowerCase() !== payload.toLowerCase() ||
    (order && order.source !== BigInt(client.chain.id))
  )
    throw new TandemError("The node describes another payment than the transfer's proof makes. Use another node.");
}

async function standardStatus(
  client: BridgeClient,
  destination: BridgeClient,
  message: Listed,
): Promise<TransferStatus> {
  const token = message.token ?? zeroAddress,
    source = BigInt(client.chain.id),
    target = BigInt(message.destination),
    batch = BigInt(message.batch);
  const { stage, ...status } = {
    ...(await messageStatus(client, message, true)),
    token,
    amount: BigInt(message.amount),
    to: message.to,
  };
  if (stage !== "settled") return { ...status, stage, isLowerBound: true };
  // The node may have answered before the batch ended.
  if (!status.proof) return { ...status, stage: "proven", isLowerBound: true };
  await checkProof(client, status.proof);
  const { bridge, l2Bridge } = await getContracts(client),
    total = BigInt(message.total),
    deadline = BigInt(message.deadline);
  const head = await getBlock(destination),
    there = { ...l2Bridge, blockNumber: head.number };
  const [outcome, root, arrived, moved] = await despiteLag(() =>
    Promise.all([
      readContract(destination, { ...there, functionName: "outcome", args: [source, batch, BigInt(message.index)] }),
      readContract(destination, { ...there, functionName: "roots", args: [source, batch] }),
      readContract(destination, { ...there, functionName: "relayed", args: [source, token] }),
      readContract(client.l1, { ...bridge, functionName: "relayed", args: [source, target, token] }),
    ]),
  );
  const past = { ...status, blocked: undefined };
  if (outcome !== 0) return { ...past, stage: outcome === 1 ? "delivered" : "returned" };
  if (root !== zeroHash && arrived >= total)
    return { ...past, stage: deadline !== 0n && head.timestamp > deadline ? "expired" : "deliverable" };
  const secondsLeft = await secondsToFinality(client.l1);
  // A relay that moves no value leaves no trace in the bridge's state. Repeating it costs only its fee.
  return moved >= total && moved > arrived
    ? { ...past, stage: "relayed", secondsLeft }
    : { ...status, stage: "relayable", secondsLeft, isLowerBound: true };
}

/** With the outcome that the nodes show, whether they are trusted or not. */
export async function shownTransfer(client: BridgeClient, id: TransferId): Promise<TransferStatus> {
  const { destination } = id,
    message = await readTransfer(client, id),
    target = Number(message.destination);
  checkPlace(id, message);
  if (target !== destination.chain.id) throw new TandemError(`That transfer goes to chain ${target}.`);
  await checkPayload(client, message);
  // The delivery clears the payee. Read in this order, a filled order never looks unfilled in between.
  const record = message.order && (await readOrder(client, destination, message.order)),
    status = await standardStatus(client, destination, message);
  if (!record) return status;
  await checkPayload(client, message, record);
  const order = { ...record, deadline: BigInt(message.deadline) };
  if (status.stage === "delivered") Object.assign(order, { stage: "settled", secondsLeft: 0 });
  const own = { ...status, to: order.recipient, amount: order.arrives, order };
  if (order.stage !== "filled" || id.repayment) return own;
  // This also keeps the stages `expired` and `returned`.
  const isLasting = order.deadline - (await getBlock(destination)).timestamp >= FILLED_DEADLINE_SECONDS_MIN;
  return isLasting && (await ownsFill(client, message, order)) ? forRecipient(own, id) : own;
}

const OUTCOMES: TransferStatus["stage"][] = ["filled", "delivered", "returned"];

export async function getTransferStatus(client: BridgeClient, id: TransferId): Promise<TransferStatus> {
  const status = await shownTransfer(client, id);
  return isTrusted(client) && isTrusted(id.destination) ? status : asHearsay(status, OUTCOMES);
}

/** Until it is filled, delivered or returned, or at one of the stages in `until`. */
export function waitForTransfer(
  client: BridgeClient,
  parameters: TransferId & WaitOptions<TransferStatus> & { until?: TransferStage[] },
): Promise<TransferStatus> {
  return poll([client, client.l1], parameters, (id) => getTransferStatus(client, id), [
    ...OUTCOMES,
    "unconfirmed",
    ...(parameters.until ?? []),
  ]);
}

/** For a `relayable` transfer, in place of a relayer. Returns the hash on L1 of a request to the destination. */
export async function relayTransfer(client: BridgeClient, parameters: TransferId & FeeOptions): Promise<Hash> {
  const { bridge } = await getContracts(client),
    proof = proofOf(await getTransferStatus(client, { ...parameters, repayment: true }));
  return sendFor(
    client,
    client.l1,
    "relay",
    {
      to: bridge.address,
      data: encodeFunctionData({ ...bridge, functionName: "relay", args: [proof, [proof.batch]] }),
      value: await feeBudget(parameters.destination, await bridgeRequest(client, "RELAY_GAS"), parameters),
    },
    parameters,
  );
}

/** For a `deliverable` transfer; the destination's account pays. Only a return can be redirected. */
export async function deliverTransfer(client: BridgeClient, parameters: TransferId & ClaimOptions): Promise<Hash> {
  const { l2Bridge } = await getContracts(client),
    { destination, redirectTo } = parameters;
  checkRedirect(client, parameters, destination);
  const status = await getTransferStatus(client, { ...parameters, repayment: true }),
    proof = proofOf(status);
  await checkNotToken(client, status.token, redirectTo);
  await checkNotTwin(client, status.token, redirectTo ?? status.order?.payee ?? status.to);
  if (status.order) await getDeployed(client, "advance", destination);
  if (redirectTo) await Promise.all([checkRecipientOnL2(destination, redirectTo), checkNotPool(client, redirectTo)]);
  for (const other of [client, client.l1])
    await checkExistsThere(other, destination, { ...parameters, to: redirectTo });
  const data = redirectTo
    ? encodeFunctionData({ ...l2Bridge, functionName: "deliverTo", args: [proof, redirectTo] })
    : encodeFunctionData({ ...l2Bridge, functionName: "deliver", args: [proof] });
  return sendFor(client, destination, "delivery", { to: l2Bridge.address, data }, parameters);
}

/** For an `expired` transfer. Returns the hash on the destination, which names a new transfer to the sender. */
export async function returnTransfer(client: BridgeClient, parameters: TransferId & SendOptions): Promise<Hash> {
  const { l2Bridge } = await getContracts(client),
    proof = proofOf(await getTransferStatus(client, { ...parameters, repayment: true }));
  const data = encodeFunctionData({ ...l2Bridge, functionName: "sendBack", args: [proof] });
  return sendFor(client, parameters.destination, "return", { to: l2Bridge.address, data }, parameters);
}
