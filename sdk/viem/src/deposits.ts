// Finds an account's deposits in L1's logs, for a user who has lost their hashes.
import { type Address, type Hash, isAddressEqual } from "viem";
import { getBlockNumber, getContractEvents } from "viem/actions";
import { type BridgeClient, getContracts } from "./contracts.js";
import type { RequestId } from "./requests.js";

/** `fromBlock` is L1's. By default the search goes back 100,000 blocks, which is two weeks of Ethereum. */
export type ListDepositsParameters = { address: Address; fromBlock?: bigint };
/** The oldest first. The blocks from `fromBlock` to `toBlock` were searched, which may be fewer than asked for. */
export type DepositList = { ids: RequestId[]; fromBlock: bigint; toBlock: bigint };

const BLOCKS = 100_000n;
/** Providers allow so many blocks for one request, or fewer. */
const RANGE_BLOCKS = 10_000n;
const RANGES_MAX = 40;

/** A recipient is no topic, so all requests are read. That also gives each one's index in its transaction. */
async function depositsIn(
  client: BridgeClient,
  address: Address,
  fromBlock: bigint,
  toBlock: bigint,
): Promise<RequestId[]> {
  const { chain, bridge } = await getContracts(client),
    range = { fromBlock, toBlock, strict: true } as const,
    chainId = BigInt(client.chain.id);
  const [requests, tokens] = await Promise.all([
    getContractEvents(client.l1, { ...chain, ...range, eventName: "Requested" }),
    getContractEvents(client.l1, { ...bridge, ...range, eventName: "TokenDeposited", args: { chainId } }),
  ]);
  const parties = new Map(tokens.map(({ args }) => [args.index, [args.from, args.to]])),
    counts = new Map<Hash, number>();
  return requests.flatMap(({ transactionHash: hash, args }) => {
    const index = counts.get(hash) ?? 0;
    counts.set(hash, index + 1);
    const isOwn = (parties.get(args.index) ?? [args.sender, args.to]).some((one) => isAddressEqual(one, address));
    return isOwn ? [{ hash, index }] : [];
  });
}

/** Requests from or to `address`. It searches backwards, and throws only if L1's endpoint gives no logs at all. */
export async function listDeposits(client: BridgeClient, parameters: ListDepositsParameters): Promise<DepositList> {
  const toBlock = await getBlockNumber(client.l1, { cacheTime: 0 }),
    { address, fromBlock: first = toBlock > BLOCKS ? toBlock - BLOCKS : 0n } = parameters,
    list: DepositList = { ids: [], fromBlock: toBlock + 1n, toBlock };
  for (let size = RANGE_BLOCKS, left = RANGES_MAX; list.fromBlock > first && size > 0n && left > 0; left--) {
    const from = list.fromBlock - size > first ? list.fromBlock - size : first;
    try {
      list.ids.unshift(...(await depositsIn(client, address, from, list.fromBlock - 1n)));
      list.fromBlock = from;
    } catch (error) {
      size /= 10n;
      if (size === 0n && list.fromBlock > toBlock) throw error;
    }
  }
  return list;
}
