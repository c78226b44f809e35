// A message's way to L1, which withdrawals, refunds and transfers share.
import { type Address, type ContractFunctionArgs, type Hash, isAddressEqual, toHex } from "viem";
import { getBlock, readContract } from "viem/actions";
import { type bridgeAbi, messageHubAbi } from "./abi.js";
import { type BridgeClient, type ChainClient, getContracts, getCouncil, isTrusted } from "./contracts.js";
import { TandemError } from "./errors.js";
import { type RpcMessage, type RpcOrder, type RpcPlace, rpc } from "./rpc.js";
import { accountOf } from "./send.js";

/** A transaction on L2 and which of its messages, by default the first; or a place in a batch. */
export type MessageId = { hash: Hash; index?: number } | { batch: number; index: number };
export type MessageProof = ContractFunctionArgs<typeof bridgeAbi, "nonpayable", "withdraw">[0];
export type Progress<Stage> = {
  stage: Stage;
  /** Until the wait ends, by L1's clock. */
  secondsLeft: number;
  /** Work without a fixed duration comes on top, such as the proof. */
  isLowerBound: boolean;
  /** What holds it up, in words. */
  blocked?: string;
};
/** `included` in a final block, `committed` to L1 with its batch, or `proven` there and not settled yet. */
export type BatchStage = "included" | "committed" | "proven";
export type MessageStatus<Stage> = Progress<BatchStage | Stage> & {
  batch: number;
  index: number;
  proof?: MessageProof;
};

export const paramsOf = (id: MessageId): unknown[] =>
  "batch" in id ? [{ batch: toHex(id.batch), index: toHex(id.index) }] : [id.hash, toHex(id.index ?? 0)];

export const hashOf = (id: MessageId): Hash | undefined => ("batch" in id ? undefined : id.hash);

/** L1 confirms a message at the place that the node names, so that must be the one that was asked for. */
export function checkPlace(id: MessageId, { batch, index }: RpcPlace): void {
  if ("batch" in id && (Number(batch) !== Number(id.batch) || Number(index) !== Number(id.index)))
    throw new TandemError("The node shows another message than the one at that place. Use another node.");
}

/** L1 knows no hashes of L2, so a remote node could answer with another message of the account that `signs`. */
export function checkRedirect(client: ChainClient, id: MessageId & { redirectTo?: Address }, signs: ChainClient): void {
  const { redirectTo } = id;
  if (!redirectTo || !hashOf(id) || isTrusted(client) || isAddressEqual(redirectTo, accountOf(signs).address)) return;
  throw new TandemError(
    "A remote node could choose which of your payments is redirected. Name it by `batch` and `index`, " +
      "after you have checked its status under that name, or connect with `trusted: true` if the node is your own.",
  );
}

export function proofOf({ proof }: { proof?: MessageProof }): MessageProof {
  if (!proof) throw new TandemError("Its batch is not settled yet.", "MessageNotFinal");
  return proof;
}

/** The contracts record a message only by its place, at which a node could show any other. */
export async function checkProof(
  client: BridgeClient,
  { batch, index, sender, payload, path }: MessageProof,
): Promise<void> {
  const { l1 } = client,
    address = await readContract(l1, { ...(await getContracts(client)).bridge, functionName: "messageHub" }),
    args = [BigInt(client.chain.id), batch, index, sender, payload, path] as const;
  if (!(await readContract(l1, { address, abi: messageHubAbi, functionName: "contains", args })))
    throw new TandemError("L1 has another message than the node shows. Use another node.");
}

/** Seconds until L1 finalizes a block, by default the newest, if it keeps its pace. */
export async function secondsToFinality(l1: ChainClient, blockNumber?: bigint): Promise<number> {
  // A lagging node may lack a block that another one has shown.
  const named = getBlock(l1, { blockNumber }).catch(() => getBlock(l1));
  const [block, final] = await Promise.all([named, getBlock(l1, { blockTag: "finalized" })]);
  return Math.max(0, Number(block.timestamp - final.timestamp));
}

/** Why the bridge pays nothing now. */
export async function payoutBlock(client: BridgeClient, ether: boolean): Promise<string | undefined> {
  const { l1 } = client,
    { bridge } = await getContracts(client),
    council = await getCouncil(client);
  if (council && (await readContract(l1, { ...council, functionName: "frozen" })))
    return "The council has frozen payouts.";
  const unbacked =
    ether && (await readContract(l1, { ...bridge, functionName: "unbacked", args: [BigInt(client.chain.id)] }));
  return unbacked ? "No ether can leave until the founders have paid in the genesis balances." : undefined;
}

export const FAULT_FREEZE = "The chain is frozen after a fault in its proofs, until governance has repaired it.";

/** The stage is read from L1, which a node may follow a few blocks later. */
export async function messageStatus(
  client: BridgeClient,
  message: RpcMessage,
  ether: boolean,
): Promise<MessageStatus<"settled">> {
  const { l1 } = client,
    { chain } = await getContracts(client),
    batch = BigInt(message.batch),
    raw = message.proof;
  const [status, blocked] = await Promise.all([
    readContract(l1, { ...chain, functionName: "status" }),
    payoutBlock(client, ether),
  ]);
  // The place that is signed is the one that is checked and reported, whatever the node's proof names.
  const proof = raw
    ? { ...raw, chainId: BigInt(client.chain.id), batch, index: BigInt(message.index), path: raw.path as never }
    : undefined;
  const common = { batch: Number(batch), index: Number(message.index), proof, blocked, isLowerBound: false };
  if (batch < status.finalized) return { ...common, stage: "settled", secondsLeft: 0 };
  if (status.frozen) common.blocked = FAULT_FREEZE;
  if (batch < status.proven) {
    const [finalAt, head] = await Promise.all([
      readContract(l1, { ...chain, functionName: "finalAt", args: [batch] }),
      getBlock(l1),
    ]);
    return { ...common, stage: "proven", secondsLeft: Math.max(0, Number(finalAt - head.timestamp)) };
  }
  const { finalityDelay } = await readContract(l1, { ...chain, functionName: "rules" });
  return {
    ...common,
    stage: batch < status.committed ? "committed" : "included",
    secondsLeft: finalityDelay,
    isLowerBound: true,
  };
}

export type ListParameters = {
  type: "withdrawal" | "transfer";
  to: Address;
  fromBatch?: number;
  /** Called at the list's end if the node lacks the batches before this one. Without it, that is an error. */
  onGap?: (oldestBatch: number) => void;
};

function refuseGap(oldest: number): never {
  throw new TandemError(`The node began with a snapshot, and lists nothing before batch ${oldest}. Ask an older node.`);
}

/** What `listMessages` names, as the node lists it. */
export async function* listedFor(
  client: ChainClient,
  { type, to, fromBatch = 0, onGap = refuseGap }: ListParameters,
): AsyncGenerator<RpcPlace & { transactionHash?: Hash; order?: RpcOrder }> {
  const filter = { to, recipient: to };
  const pageAt = (place: RpcPlace) =>
    rpc(client, type === "transfer" ? "tandem_getTransfers" : "tandem_getWithdrawals", { ...filter, ...place });
  let oldest: string | undefined;
  for (let next: RpcPlace | null = { batch: toHex(fromBatch), index: "0x0" }; next;) {
    const page = await pageAt(next);
    oldest ??= page.oldest;
    yield* "transfers" in page ? page.transfers : page.withdrawals;
    next = page.next;
  }
  if (oldest) onGap(Number(oldest));
}

/** Withdrawals or transfers from this chain to a recipient, fast or standard, finished or not, the oldest first. */
export async function* listMessages(client: ChainClient, parameters: ListParameters): AsyncGenerator<MessageId> {
  for await (const { batch, index, transactionHash: hash } of listedFor(client, parameters)) {
    // A rebuilt node has no hashes.
    const first = hash && (await rpc(client, "tandem_getWithdrawal", hash));
    yield first ? { hash, index: Number(index) - Number(first.index) } : { batch: Number(batch), index: Number(index) };
  }
}
