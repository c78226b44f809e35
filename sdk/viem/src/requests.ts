// What becomes of a deposit or a forced transaction, and the refund of a failed deposit.
import {
  type Address,
  type ContractFunctionArgs,
  type Hash,
  TransactionReceiptNotFoundError,
  encodeFunctionData,
  hashStruct,
  isAddressEqual,
  keccak256,
  parseAbiParameters,
  parseEventLogs,
  toHex,
  zeroAddress,
} from "viem";
import { getTransactionReceipt } from "viem/actions";
import type { bridgeAbi } from "./abi.js";
import { type BridgeClient, getContracts, isTrusted } from "./contracts.js";
import { NotInBlockError, TandemError } from "./errors.js";
import { checkExistsThere } from "./loss.js";
import { type Progress, proofOf, secondsToFinality } from "./messages.js";
import { rpc } from "./rpc.js";
import { type WaitOptions, poll, sendFor } from "./send.js";
import { type Asset, checkNotToken, checkNotTwin } from "./tokens.js";
import { onceShown } from "./writes.js";
import { type ClaimOptions, type ClaimStatus, checkRecipientOnL1, claimStatus } from "./withdrawals.js";

/** A transaction on L1 and which of its requests to this chain, by default the first. */
export type RequestId = { hash: Hash; index?: number };
export type InboxEntry = ContractFunctionArgs<typeof bridgeAbi, "nonpayable", "claimFailed">[1];
/** `confirming` until L1 has finalized its block, then `queued`. `consumed`: the node has pruned the outcome. */
export type RequestStage = "confirming" | "queued" | "executed" | "failed" | "skipped" | "consumed" | "unconfirmed";
export type RequestStatus = Progress<RequestStage> &
  Required<Asset> & {
    to: Address;
    entry: InboxEntry;
    l2Hash: Hash;
    /** With the stage `unconfirmed`: the outcome that only a remote node shows. */
    nodeSays?: RequestStage;
    /** If L1 pays the deposit back. Without it, the ether of a failed deposit is in the sender's account on L2. */
    refund?: ClaimStatus;
  };

const ENTRY =
  "uint64 chainId, uint64 index, uint8 kind, address sender, address to, uint256 value, uint64 gasLimit, bytes32 dataHash, uint64 l1Block";
const NO_SUCH_MESSAGE = -32000;

async function readRequest(client: BridgeClient, { hash, index = 0 }: RequestId) {
  const { chain, bridge } = await getContracts(client),
    chainId = BigInt(client.chain.id);
  const receipt = await onceShown(client.l1, hash, () => getTransactionReceipt(client.l1, { hash })).catch(
    (error: unknown) => {
      throw error instanceof TransactionReceiptNotFoundError
        ? new NotInBlockError("No block of L1 has that transaction yet.")
        : error;
    },
  );
  const from = (address: Address) => receipt.logs.filter((log) => isAddressEqual(log.address, address));
  const entry = parseEventLogs({ abi: chain.abi, eventName: "Requested", logs: from(chain.address) })[index]?.args;
  if (!entry) throw new TandemError(`That transaction has failed, or made no such request to ${client.chain.name}.`);
  const {
    token = zeroAddress,
    amount = entry.value,
    to = entry.to,
  } = parseEventLogs({ abi: bridge.abi, eventName: "TokenDeposited", logs: from(bridge.address) }).find(
    ({ args }) => args.chainId === chainId && args.index === entry.index,
  )?.args ?? {};
  const data = { ...entry, chainId, dataHash: keccak256(entry.data) };
  return {
    entry,
    token,
    amount,
    to,
    l2Hash: hashStruct({ types: { QueueOp: parseAbiParameters(ENTRY) }, primaryType: "QueueOp", data }),
  };
}

export async function getRequestStatus(client: BridgeClient, id: RequestId): Promise<RequestStatus> {
  const request = { ...(await readRequest(client, id)), secondsLeft: 0, isLowerBound: false };
  const seen = await rpc(client, "tandem_getRequest", toHex(request.entry.index));
  // After a reorganization of L1, the index may be another request's.
  if (!seen || (seen.hash && seen.hash !== request.l2Hash)) {
    return { ...request, stage: "confirming", secondsLeft: await secondsToFinality(client.l1, request.entry.l1Block) };
  }
  if (seen.status === "waiting") return { ...request, stage: "queued", isLowerBound: true };
  const ended = (stage: RequestStage): RequestStatus =>
    isTrusted(client) ? { ...request, stage } : { ...request, stage: "unconfirmed", nodeSays: stage };
  if (seen.refundable === false) return ended(seen.status);
  // Messages outlive pruned blocks.
  const message = await rpc(client, "tandem_getWithdrawal", request.l2Hash).catch((error: { code?: number }) => {
    if (seen.refundable || error.code !== NO_SUCH_MESSAGE) throw error;
  });
  if (message?.type !== "refund") return ended(seen.status);
  // L1 confirms the message, and only its payload, a type's byte and the hash, ties it to this request.
  if (message.proof && message.proof.payload.slice(4).toLowerCase() !== request.l2Hash.slice(2))
    throw new TandemError("The node shows a refund that is not this request's. Use another node.");
  return { ...ended("failed"), refund: await claimStatus(client, message, request.token) };
}

/** Until L2 has taken it. It throws if the request has failed or was skipped. */
export async function waitForRequest(
  client: BridgeClient,
  parameters: RequestId & WaitOptions<RequestStatus>,
): Promise<RequestStatus> {
  const status = await poll([client.l1, client.l1], parameters, (id) => getRequestStatus(client, id), [
    "executed",
    "failed",
    "skipped",
    "consumed",
    "unconfirmed",
  ]);
  if (["executed", "consumed"].includes(status.nodeSays ?? status.stage)) return status;
  if (status.nodeSays) {
    throw new TandemError(
      `A remote node says that request ${status.entry.index} has failed, which is no reason to pay again. ` +
        "Look it up at a node that you trust.",
    );
  }
  throw new TandemError(
    `Request ${status.entry.index} has failed on L2. ` +
      (status.refund
        ? "Once its batch is settled, refundDeposit pays it back."
        : "Any ether of it is in the sender's account there."),
  );
}

export async function refundDeposit(client: BridgeClient, parameters: RequestId & ClaimOptions): Promise<Hash> {
  const { bridge } = await getContracts(client),
    { redirectTo } = parameters;
  const { entry, refund, stage, token } = await getRequestStatus(client, parameters);
  if (!refund) throw new TandemError(`L1 has nothing to refund for this request, whose stage is "${stage}".`);
  await checkNotToken(client, token, redirectTo);
  await checkNotTwin(client, token, redirectTo);
  if (redirectTo) await checkRecipientOnL1(client, redirectTo);
  await checkExistsThere(client, client.l1, { ...parameters, to: redirectTo });
  const data = redirectTo
    ? encodeFunctionData({ ...bridge, functionName: "claimFailedTo", args: [proofOf(refund), entry, redirectTo] })
    : encodeFunctionData({ ...bridge, functionName: "claimFailed", args: [proofOf(refund), entry] });
  return sendFor(client, client.l1, "refund", { to: bridge.address, data }, parameters);
}
