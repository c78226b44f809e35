// Reads a chain's pools of stake. All of it is L1's word: no node of the chain is asked.
import {
  type Address,
  type ContractFunctionParameters,
  type MulticallParameters,
  type MulticallReturnType,
  getAddress,
  zeroAddress,
} from "viem";
import { getBlockNumber, getCode, multicall, readContract } from "viem/actions";
import { poolAbi, poolsAbi, registryAbi, rewardsAbi } from "./abi.js";
import { type BridgeClient, getContracts } from "./contracts.js";
import { TandemError, ifUnanswered } from "./errors.js";
import { despiteLag } from "./lag.js";
import { formatDuration } from "./risks.js";
import { accountOf } from "./send.js";
import { recall } from "./writes.js";

export type PoolId = { pool: Address };
/** In wei. What is `waiting` is not staked yet, and what is `redeeming` earns nothing but still bears a penalty. */
export type PoolPosition = { waiting: bigint; staked: bigint; redeeming: bigint; claimable: bigint };
export type Pool = {
  address: Address;
  validator: Address;
  operator: Address;
  registry: Address;
  /** Only an open pool takes deposits and redemptions. Any other returns all its stake, less any penalty. */
  stage: "open" | "ended" | "slashed";
  /** The registry has returned the stake of a pool that is not open. */
  isSharedOut: boolean;
  /** 0 unless it is open. */
  weight: bigint;
  totalWeight: bigint;
  /** In hundredths of a percent. */
  commission: number;
  /** A higher one that holds from `time`, in seconds since 1970. */
  announced?: { commission: number; time: number };
  operatorStake: bigint;
  /** Of all accounts. */
  totals: PoolPosition;
  /** The most that a delegator can deposit now, and how much of that would not wait. */
  room: bigint;
  roomAtOnce: bigint;
  /** The least time from a redemption to its claim. */
  unbondSeconds: number;
  /** The earliest time at which the registry returns more, if anything is unbonding. */
  unbondsAt?: number;
  /** What the registry will keep of a slashed pool's stake, unless further evidence arrives. */
  penalty: bigint;
  /** Whether `pushPool` would stake waiting deposits, and whether it would move redemptions or an ended pool on. */
  due: { admission: boolean; push: boolean };
  /** What a delegator can lose. */
  risks: string[];
};

/** IRegistry's ValidatorState. */
export const ACTIVE = 1;
const SLASHED = 4;
const POOLS_AT_ONCE = 8;

/** The newest block, and none before this program's last transaction, whose effect a lagging provider would hide. */
export async function freshBlock({ l1 }: BridgeClient): Promise<bigint> {
  const head = await getBlockNumber(l1, { cacheTime: 0 }),
    own = recall(l1, "block") ?? 0n;
  return own > head ? own : head;
}

/**
 * In few requests, also on an L1 without Multicall3. The first call must never revert: with `allowFailure`, it tells a
 * failure of the endpoint from those of the others.
 */
export function readAll<const Calls extends readonly unknown[], Fails extends boolean = false>(
  { l1 }: BridgeClient,
  blockNumber: bigint,
  contracts: MulticallParameters<Calls, Fails>["contracts"],
  allowFailure = false as Fails,
): Promise<MulticallReturnType<Calls, Fails>> {
  // Without the contract, the answer must fit into the size of a contract's code.
  const options = { blockNumber, allowFailure, batchSize: 2048, deployless: !l1.chain.contracts?.multicall3 };
  return despiteLag(async () => {
    const results = await multicall(l1, { ...options, contracts: contracts as ContractFunctionParameters[] }),
      error = allowFailure && (results[0] as { error?: Error }).error;
    if (error) throw error;
    return results as never;
  });
}

/** The chain's present one, which must be able to pay out part of a stake. */
export async function getRegistry(client: BridgeClient): Promise<{ address: Address; abi: typeof registryAbi }> {
  const { l1, chain } = client,
    address = await readContract(l1, { ...(await getContracts(client)).chain, functionName: "registry" }),
    registry = { address, abi: registryAbi };
  if (await readContract(l1, { ...registry, functionName: "exitAllowance" }).catch(ifUnanswered(null))) return registry;
  throw new TandemError(
    `${chain.name} has the registry of release 0.5 or earlier, from which no part of a stake can leave. ` +
      "Pools and reductions need its governance to give it a successor.",
  );
}

type Factory = { rewards: Address; address: Address };

/** The rewards contracts that have paid the chain and make pools, the present one first. */
async function findFactories(client: BridgeClient): Promise<Factory[]> {
  const { l1, chain } = client,
    factories: Factory[] = [];
  let rewards = await readContract(l1, { ...(await getContracts(client)).chain, functionName: "rewards" });
  while (rewards !== zeroAddress && !factories.some((one) => one.rewards === rewards)) {
    const contract = { address: rewards, abi: rewardsAbi },
      address = await readContract(l1, { ...contract, functionName: "pools" }).catch(ifUnanswered(null));
    if (!address) break;
    factories.push({ rewards, address });
    rewards = await readContract(l1, { ...contract, functionName: "previousOf", args: [BigInt(chain.id)] });
  }
  return factories;
}

/** As `findFactories`, but there must be one. */
export async function getFactories(client: BridgeClient): Promise<Factory[]> {
  const factories = await findFactories(client);
  if (factories.length > 0) return factories;
  throw new TandemError(
    `${client.chain.name} has the rewards contract of release 0.5 or earlier, which makes no pools. ` +
      "Its governance can switch to the new one with tandem l1 upgrade.",
  );
}

const genuine = new WeakMap<BridgeClient, Set<Address>>();

/** Only a factory's word counts: any contract can name the chain, and even own a validator's stake. */
export async function checkPool(client: BridgeClient, pool: Address): Promise<void> {
  const address = getAddress(pool),
    known = genuine.get(client) ?? new Set();
  if (known.has(address)) return;
  const calls = (await getFactories(client)).map(
    (factory) => ({ address: factory.address, abi: poolsAbi, functionName: "chainOf", args: [address] }) as const,
  );
  if ((await readAll(client, await freshBlock(client), calls)).includes(BigInt(client.chain.id)))
    return void genuine.set(client, known.add(address));
  await getRegistry(client); // an old one is the likelier reason
  throw new TandemError(`${address} is no pool of ${client.chain.name}, whatever it says of itself. Send it nothing.`);
}

/** A pool takes ether from Advance as pay for all its delegators, cannot move tokens, and is nobody's on a chain. */
export async function checkNotPool(client: BridgeClient, to: Address): Promise<void> {
  if (!(await getCode(client.l1, { address: to }))) return;
  for (const { address } of await findFactories(client)) {
    if (await readContract(client.l1, { address, abi: poolsAbi, functionName: "chainOf", args: [to] }))
      throw new TandemError(`It would be lost: ${to} is a pool, which credits only its own deposits.`);
  }
}

function risksOf(unbondSeconds: number): string[] {
  return [
    "If the pool's key signs twice, the pool loses three times the share that all culprits had of the chain's " +
      "weight, and at least 2 %. That is everything if they had a third. The operator's own stake goes first.",
    `Leaving takes at least ${formatDuration(unbondSeconds)}, and longer while many leave or the chain does not ` +
      "settle. Meanwhile your stake earns nothing, and can still be slashed.",
    "Pay comes from the chain's fees, and may be nothing. The operator can raise the commission after a notice of " +
      `${formatDuration(2 * unbondSeconds)}.`,
    "A flaw in the contracts could lose all of it. Tandem has had no audit.",
  ];
}

export async function getPool(client: BridgeClient, { pool }: PoolId): Promise<Pool> {
  await checkPool(client, pool);
  const blockNumber = await freshBlock(client),
    own = { address: getAddress(pool), abi: poolAbi } as const;
  const [validator, operator, address, commission, next, time, totals, isSharedOut] = await readAll(
    client,
    blockNumber,
    [
      { ...own, functionName: "validator" },
      { ...own, functionName: "operator" },
      { ...own, functionName: "registry" },
      { ...own, functionName: "commission" },
      { ...own, functionName: "nextCommission" },
      { ...own, functionName: "nextCommissionAt" },
      { ...own, functionName: "totals" },
      { ...own, functionName: "sharedOut" },
    ],
  );
  const registry = { address, abi: registryAbi } as const,
    { chain } = await getContracts(client);
  const [[key, [, totalWeight], delay, [, , , since], penalty, operators], [present, capacity, push, admission]] =
    await Promise.all([
      readAll(client, blockNumber, [
        { ...registry, functionName: "validatorOf", args: [validator] },
        { ...registry, functionName: "active" },
        { ...registry, functionName: "unbondDelay" },
        { ...registry, functionName: "reductions", args: [validator] },
        { ...registry, functionName: "penalty", args: [validator] },
        { ...own, functionName: "positionOf", args: [operator] },
      ]),
      readAll(
        client,
        blockNumber,
        [
          { ...chain, functionName: "registry" },
          { ...own, functionName: "capacity" },
          { ...own, functionName: "push" },
          { ...own, functionName: "admit" },
        ],
        true,
      ),
    ]);
  const isOpen = key.state === ACTIVE && present.result === address,
    [room, roomAtOnce] = capacity.result ?? [0n, 0n],
    leftAt = since || (key.state !== ACTIVE && key.amount > 0n ? key.leftAt : 0n);
  return {
    address: own.address,
    validator,
    operator,
    registry: address,
    stage: isOpen ? "open" : key.state === SLASHED ? "slashed" : "ended",
    isSharedOut,
    weight: isOpen ? key.weight : 0n,
    totalWeight,
    commission,
    ...(next > commission && { announced: { commission: next, time } }),
    operatorStake: operators.staked,
    totals,
    room,
    roomAtOnce,
    unbondSeconds: Number(delay),
    ...(leftAt > 0n && { unbondsAt: Number(leftAt + delay) }),
    penalty,
    due: { admission: !admission.error, push: !push.error },
    risks: risksOf(Number(delay)),
  };
}

/** Of `address`, by default the client's account. */
export async function getPoolPosition(
  client: BridgeClient,
  { pool, address = accountOf(client.l1).address }: PoolId & { address?: Address },
): Promise<PoolPosition> {
  await checkPool(client, pool);
  const [position] = await readAll(client, await freshBlock(client), [
    { address: pool, abi: poolAbi, functionName: "positionOf", args: [address] },
  ]);
  return position;
}

/** The heaviest first, and so those that have ended last. */
export async function listPools(client: BridgeClient): Promise<Pool[]> {
  const args = [BigInt(client.chain.id)] as const,
    addresses: Address[] = [],
    pools: Pool[] = [];
  for (const { address } of await getFactories(client))
    addresses.push(...(await readContract(client.l1, { address, abi: poolsAbi, functionName: "poolsOf", args })));
  if (addresses.length === 0) await getRegistry(client);
  genuine.set(client, new Set(addresses));
  while (addresses.length > 0)
    pools.push(...(await Promise.all(addresses.splice(0, POOLS_AT_ONCE).map((pool) => getPool(client, { pool })))));
  return pools.sort((a, b) => Number(b.weight - a.weight));
}
