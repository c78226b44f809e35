// When each step of a request, a withdrawal or a transfer happened, in which transaction, and when the next ones are
// expected. The past is found in logs; a step whose log the endpoint does not give is left out.
import { type Hash, toHex } from "viem";
import { getBlock, getBlockNumber, getContractEvents } from "viem/actions";
import { type BridgeClient, type ChainClient, getContracts, isTrusted } from "./contracts.js";
import type { TandemBlock } from "./formatters.js";
import type { MessageId, MessageStatus } from "./messages.js";
import { FILL_SECONDS_MAX, type OrderStatus } from "./orders.js";
import { type RequestId, getRequestStatus } from "./requests.js";
import { rpc } from "./rpc.js";
import { type TransferId, type TransferStatus, shownTransfer } from "./transfers.js";
import { shownWithdrawal } from "./withdrawals.js";

/**
 * Times are seconds since 1970, by the chains' clocks. A rebuilt node knows no `hash`. An outcome `isUnconfirmed` if it
 * rests on a remote node's word.
 */
export type Happened = { time: number; chainId: number; blockNumber: bigint; hash?: Hash; isUnconfirmed?: true };
export type Expected = { expected: number; isLowerBound: boolean };
/** `sent`, `finalized` and `executed` are a request's. `delivered` is also a transfer's return. */
export type TimelineStep =
  | "sent"
  | "finalized"
  | "executed"
  | "final"
  | "filled"
  | "committed"
  | "proven"
  | "settled"
  | "claimed"
  | "relayed"
  | "delivered";
export type Timeline = Partial<Record<TimelineStep, Happened | Expected>>;

type Place = { blockNumber: bigint; transactionHash?: Hash };
type Range = { fromBlock: bigint; toBlock: bigint; strict: true };

/** Providers allow so many blocks for one request, or fewer. */
const RANGE_BLOCKS = 10_000n;
const REQUESTS_MAX = 40;
/** L1's blocks from which the pace of commits and proofs is taken: six hours of Ethereum. */
const PACE_BLOCKS = 1800n;
/** How far two chains' clocks are taken to differ. */
const SKEW_SECONDS = 600;

const nothing = () => undefined;
const before = (number: bigint, blocks: bigint) => (number > blocks ? number - blocks : 0n);
const timeOf = async (client: ChainClient, blockNumber?: bigint) =>
  Number((await getBlock(client, { blockNumber })).timestamp);

async function happened(client: ChainClient, place?: Place): Promise<Happened | undefined> {
  if (!place) return undefined;
  const { blockNumber, transactionHash: hash } = place;
  return timeOf(client, blockNumber).then((time) => ({ time, chainId: client.chain.id, blockNumber, hash }), nothing);
}

/** The first result of `pick`, for ranges from `fromBlock` to `lastBlock` or the head. A refused range is shortened. */
async function search<Log>(
  client: ChainClient,
  fromBlock: bigint | undefined,
  pick: (range: Range) => Promise<Log | undefined>,
  lastBlock?: bigint,
): Promise<Log | undefined> {
  const head = lastBlock ?? (await getBlockNumber(client, { cacheTime: 0 }));
  fromBlock ??= before(head, 10n * RANGE_BLOCKS);
  for (let size = RANGE_BLOCKS, left = REQUESTS_MAX; fromBlock <= head && size >= 10n && left > 0; left--) {
    const toBlock: bigint = fromBlock + size > head ? head : fromBlock + size - 1n;
    try {
      const log = await pick({ fromBlock, toBlock, strict: true });
      if (log) return log;
      fromBlock = toBlock + 1n;
    } catch {
      size /= 10n;
    }
  }
  return undefined;
}

/** Two blocks, at most a range apart, between which the clock passed `time`. A pruned block counts as earlier. */
async function blocksAround(client: ChainClient, time: number): Promise<[bigint, bigint]> {
  let [low, high] = [0n, await getBlockNumber(client, { cacheTime: 0 })];
  while (high - low > RANGE_BLOCKS) {
    const middle = (low + high) / 2n;
    if ((await timeOf(client, middle).catch(() => 0)) > time) high = middle;
    else low = middle;
  }
  return [low, high];
}

/** The step `filled`, if there is one. Only the log remembers the fill of a transfer that has been delivered. */
async function fillOf(
  client: BridgeClient,
  target: ChainClient,
  way: Timeline,
  order?: OrderStatus,
): Promise<Timeline> {
  if (order?.stage !== "filled" && order?.stage !== "settled") return {};
  const { advance } = await getContracts(client),
    fillBy = Number(order.fillBy),
    sent = way.final && "time" in way.final ? way.final.time : fillBy - FILL_SECONDS_MAX;
  const [[first], [, last]] = await Promise.all([
    blocksAround(target, sent - SKEW_SECONDS),
    blocksAround(target, fillBy),
  ]);
  const pick = async (range: Range) =>
    (await getContractEvents(target, { ...advance, ...range, eventName: "Filled", args: { id: order.id } })).at(0);
  const filled = await happened(target, await search(target, first, pick, last));
  return filled ? { filled } : {};
}

/** When the batch will be committed, and how long a proof takes, if the chain goes on as it has lately. */
async function paceOf(client: BridgeClient, batch: bigint): Promise<{ commitAt?: number; proofSeconds?: number }> {
  const { l1 } = client,
    { chain } = await getContracts(client),
    toBlock = await getBlockNumber(l1),
    recent = { ...chain, fromBlock: before(toBlock, PACE_BLOCKS), toBlock, strict: true } as const;
  const [commits, proofs] = await Promise.all([
    getContractEvents(l1, { ...recent, eventName: "Committed" }),
    getContractEvents(l1, { ...recent, eventName: "ProofAccepted" }),
  ]);
  const proof = proofs.at(-1),
    [first, last] = [commits[0], commits.at(-1)];
  const [firstAt, lastAt, provenAt, waitedFrom] = await Promise.all(
    [first, last, proof, commits.find(({ args }) => args.number === proof?.args.first)].map(
      (log) => log && timeOf(l1, log.blockNumber),
    ),
  );
  const batches = first && last ? Number(last.args.number - first.args.number) : 0;
  return {
    commitAt: batches > 0 ? lastAt! + ((lastAt! - firstAt!) / batches) * Number(batch - last!.args.number) : undefined,
    proofSeconds: provenAt && waitedFrom && provenAt - waitedFrom,
  };
}

/** An estimate that has passed is left out, with those that follow from it. */
async function outlook(client: BridgeClient, status: MessageStatus<string>, committed?: Happened): Promise<Timeline> {
  const { stage, secondsLeft, blocked } = status;
  if (blocked) return {};
  const now = await timeOf(client.l1),
    ahead = (time?: number) => (time && time > now ? { expected: Math.round(time), isLowerBound: false } : undefined);
  if (stage === "proven") return { settled: ahead(now + secondsLeft) };
  const { commitAt, proofSeconds } = (await paceOf(client, BigInt(status.batch)).catch(nothing)) ?? {};
  const commit = stage === "included" ? ahead(commitAt) : undefined,
    from = commit?.expected ?? committed?.time,
    proven = from && proofSeconds !== undefined ? ahead(from + proofSeconds) : undefined;
  const settled = { expected: (proven?.expected ?? commit?.expected ?? now) + secondsLeft, isLowerBound: !proven };
  return { ...(commit && { committed: commit }), proven, settled };
}

/** From `final` to `settled`. After governance has dropped a batch or its proof, L1 has their events again. */
async function wayToL1(client: BridgeClient, status: MessageStatus<string>): Promise<Timeline> {
  const { l1 } = client,
    { chain } = await getContracts(client),
    number = BigInt(status.batch),
    next = ["included", "committed", "proven"].indexOf(status.stage),
    taken = next < 0 ? 3 : next;
  const message = await rpc(client, "tandem_getWithdrawal", { batch: toHex(number), index: toHex(status.index) });
  const blockNumber = message?.blockNumber && BigInt(message.blockNumber),
    block = blockNumber ? await getBlock(client, { blockNumber }).catch(nothing) : undefined;
  // All of the way comes after the block's L1 origin.
  let from = BigInt((block as TandemBlock | undefined)?.tandem?.l1Block ?? 0) || undefined;
  const picks: ((range: Range) => Promise<Place[]>)[] = [
    (range) => getContractEvents(l1, { ...chain, ...range, eventName: "Committed", args: { number } }),
    async (range) =>
      (await getContractEvents(l1, { ...chain, ...range, eventName: "ProofAccepted" })).filter(
        ({ args }) => args.first <= number && number < args.end,
      ),
    (range) => getContractEvents(l1, { ...chain, ...range, eventName: "Finalized", args: { number } }),
  ];
  const steps: (Happened | undefined)[] = [];
  for (const pick of picks.slice(0, taken)) {
    steps.push(await happened(l1, await search(l1, from, async (range) => (await pick(range)).at(-1))));
    from = steps.at(-1)?.blockNumber ?? from;
  }
  const [committed, proven, settled] = steps;
  const final = block && {
    time: Number(block.timestamp),
    chainId: client.chain.id,
    blockNumber: block.number,
    hash: message?.transactionHash,
  };
  return { final, committed, proven, settled, ...(taken < 3 && (await outlook(client, status, committed))) };
}

const blockOf = (step: Timeline[TimelineStep]) => (step && "time" in step ? step.blockNumber : undefined);

/** Marks those steps, unless the nodes of all `clients` are trusted. */
function doubting(clients: ChainClient[], steps: TimelineStep[], way: Timeline): Timeline {
  for (const step of clients.every(isTrusted) ? [] : steps.map((name) => way[name]))
    if (step && "time" in step) step.isUnconfirmed = true;
  return way;
}

async function claimTimeline(client: BridgeClient, status: MessageStatus<string>): Promise<Timeline> {
  const { l1 } = client,
    { bridge } = await getContracts(client),
    way = await wayToL1(client, status);
  if (status.stage !== "claimed") return way;
  const args = { chainId: BigInt(client.chain.id), batch: BigInt(status.batch), index: BigInt(status.index) };
  const claim = await search(l1, blockOf(way.settled), async (range) =>
    (await getContractEvents(l1, { ...bridge, ...range, eventName: "Claimed", args })).at(0),
  );
  return { ...way, claimed: await happened(l1, claim) };
}

/** Where the chain has executed that entry of its inbox. */
async function executionOf(client: ChainClient, index: bigint): Promise<Place | undefined> {
  const { blockNumber, status, hash, transactionHash } = (await rpc(client, "tandem_getRequest", toHex(index))) ?? {};
  // Only a forced transaction has a hash other than its entry's, and a skipped entry has no receipt.
  const receipt = status === "skipped" ? undefined : (transactionHash ?? hash);
  return blockNumber && { blockNumber: BigInt(blockNumber), transactionHash: receipt };
}

/** Has `final`, `committed`, `proven`, `settled` and `claimed`. If it has `filled`, those steps repay the filler. */
export async function getWithdrawalTimeline(client: BridgeClient, id: MessageId): Promise<Timeline> {
  const { l1 } = client,
    { advance } = await getContracts(client),
    { order, ...status } = await shownWithdrawal(client, { ...id, repayment: true }),
    way = await claimTimeline(client, status);
  if (order && way.claimed) {
    // The claim at the bridge may have been a stranger's, into the escrow.
    const collection = await search(l1, blockOf(way.claimed), async (range) =>
      (await getContractEvents(l1, { ...advance, ...range, eventName: "Settled", args: { id: order.id } })).at(0),
    );
    way.claimed = await happened(l1, collection);
  }
  const hearsay: TimelineStep[] = "batch" in id ? ["filled"] : ["filled", "claimed"];
  return doubting([client], hearsay, { ...way, ...(await fillOf(client, l1, way, order)) });
}

/** Has `sent` and `executed`, and the steps of its refund. L1 does not record when it has `finalized` a block. */
export async function getRequestTimeline(client: BridgeClient, id: RequestId): Promise<Timeline> {
  const { stage, entry, secondsLeft, refund } = await getRequestStatus(client, id);
  const sent = await happened(client.l1, { blockNumber: entry.l1Block, transactionHash: id.hash });
  if (stage === "confirming") {
    const expected = (await timeOf(client.l1)) + secondsLeft;
    return { sent, finalized: { expected, isLowerBound: false }, executed: { expected, isLowerBound: true } };
  }
  const executed = await happened(client, await executionOf(client, entry.index));
  return doubting([client], ["executed"], { sent, executed, ...(refund && (await claimTimeline(client, refund))) });
}

async function wayToChain(client: BridgeClient, destination: BridgeClient, status: TransferStatus): Promise<Timeline> {
  const { l1 } = client,
    { bridge, l2Bridge } = await getContracts(client),
    way = await wayToL1(client, status);
  if (["included", "committed", "proven", "relayable"].includes(status.stage)) return way;
  const [source, batch, index] = [BigInt(client.chain.id), BigInt(status.batch), BigInt(status.index)];
  const message = await rpc(client, "tandem_getTransfer", { batch: toHex(batch), index: toHex(index) });
  const total = message?.type === "transfer" ? BigInt(message.total) : 0n,
    route = { source, destination: BigInt(destination.chain.id), token: status.token };
  const relay = await search(l1, blockOf(way.settled), async (range) =>
    (await getContractEvents(l1, { ...bridge, ...range, eventName: "Relayed", args: route })).find(
      ({ args }) => args.total >= total,
    ),
  );
  const relayed = await happened(l1, relay);
  if (status.stage === "relayed" && status.secondsLeft > 0)
    return { ...way, relayed, delivered: { expected: (await timeOf(l1)) + status.secondsLeft, isLowerBound: false } };
  if (status.stage !== "delivered" && status.stage !== "returned") return { ...way, relayed };
  const eventName = status.stage === "delivered" ? "TransferDelivered" : "TransferReturned",
    arrival = relay && (await executionOf(destination, relay.args.index));
  const end = await search(destination, arrival?.blockNumber, async (range) =>
    (await getContractEvents(destination, { ...l2Bridge, ...range, eventName, args: { source, batch, index } })).at(0),
  );
  return { ...way, relayed, delivered: await happened(destination, end) };
}

/** Has `final`, `committed`, `proven`, `settled`, `relayed` and `delivered`, and `filled` as for a withdrawal. */
export async function getTransferTimeline(client: BridgeClient, id: TransferId): Promise<Timeline> {
  const { destination } = id,
    status = await shownTransfer(client, { ...id, repayment: true }),
    way = await wayToChain(client, destination, status),
    fill = await fillOf(client, destination, way, status.order);
  return doubting([client, destination], ["filled", "delivered"], { ...way, ...fill });
}
