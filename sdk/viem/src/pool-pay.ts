// Pay that waits for a pool in the chain's rewards. It takes a transaction for each set that has earned, and one more
// to pay the pool. Whoever sends them pays all the gas, and gets only a part of the pay.
import { type Address, encodeFunctionData, getAddress, isAddressEqual, size, slice } from "viem";
import { getCode, getGasPrice, readContract } from "viem/actions";
import { registryAbi, rewardsAbi } from "./abi.js";
import type { BridgeClient } from "./contracts.js";
import {
  ACTIVE,
  type Pool,
  type PoolId,
  freshBlock,
  getFactories,
  getPool,
  getPoolPosition,
  readAll,
} from "./pools.js";
import { type Call, type StepName, accountOf, slotSurcharge } from "./send.js";

export type PoolPay = {
  /** For the whole pool, in wei. */
  uncollected: bigint;
  /** What the account can expect of it. */
  part: bigint;
  /** Whether its claim would collect some, since that brings it more than the gas costs. */
  isWorthGas: boolean;
  /** False if the pool may be in older sets than were searched. `tandem pool claim --all` collects their pay. */
  isComplete: boolean;
};
type Seat = { set: bigint; member: bigint };
type Share = Seat & { amount: bigint };
type Waiting = { rewards: Address; owed: bigint; shares: Share[] };
export type DueStep = { name: StepName; call: Call };

/** The newest so many are searched: three weeks, at one an hour. */
const SETS_MAX = 512;
const SETS_AT_ONCE = 16;
/** In one claim, since a wallet asks for each. */
const COLLECTIONS_MAX = 8;
/** Neither step takes more at Osaka's prices, and neither fills more than three slots. */
const STEP_GAS = 150_000n,
  STEP_SLOTS = 3n;
const COMMISSION_WHOLE = 10_000n;
/** A sealed set's code is a count of two bytes, and an entry for each member that begins with its address. */
const SET_HEAD_BYTES = 2,
  SET_ENTRY_BYTES = 61;

const sum = (shares: Share[]) => shares.reduce((total, { amount }) => total + amount, 0n);

/** In the order of their indexes. */
async function membersOf({ l1 }: BridgeClient, registry: Address, set: bigint): Promise<Address[]> {
  const [address] = await readContract(l1, { address: registry, abi: registryAbi, functionName: "sets", args: [set] }),
    code = (await getCode(l1, { address })) ?? "0x";
  return Array.from({ length: Math.floor(size(code) / SET_ENTRY_BYTES) }, (_, i) => {
    const start = SET_HEAD_BYTES + i * SET_ENTRY_BYTES;
    return getAddress(slice(code, start, start + 20));
  });
}

/** The pool's place in each set that has it. Those follow one another, since a pool's key cannot return. */
async function seatsOf(client: BridgeClient, pool: Pool): Promise<{ seats: Seat[]; isComplete: boolean }> {
  const registry = { address: pool.registry, abi: registryAbi } as const,
    [key, count, first] = await readAll(client, await freshBlock(client), [
      { ...registry, functionName: "validatorOf", args: [pool.validator] },
      { ...registry, functionName: "setCount" },
      { ...registry, functionName: "previousSets" },
    ]);
  const end = key.state === ACTIVE ? count : key.leftSet,
    sets = Array.from({ length: Math.min(Number(end - first), SETS_MAX) }, (_, i) => end - 1n - BigInt(i)),
    seats = [];
  while (sets.length > 0) {
    const some = await Promise.all(
      sets.splice(0, SETS_AT_ONCE).map(async (set) => {
        return { set, member: BigInt((await membersOf(client, pool.registry, set)).indexOf(pool.validator)) };
      }),
    );
    const own = some.filter(({ member }) => member >= 0n);
    seats.push(...own);
    if (seats.length > 0 && some.at(-1)!.member < 0n) return { seats, isComplete: true };
  }
  return { seats, isComplete: end - first <= SETS_MAX };
}

async function waitingFor(client: BridgeClient, pool: Pool, seats: Seat[]): Promise<Waiting[]> {
  const blockNumber = await freshBlock(client),
    chainId = BigInt(client.chain.id);
  return Promise.all(
    (await getFactories(client)).map(async ({ rewards }) => {
      const contract = { address: rewards, abi: rewardsAbi } as const,
        calls = seats.map(
          ({ set, member }) => ({ ...contract, functionName: "share", args: [chainId, set, member] }) as const,
        );
      const [amounts, [owed]] = await Promise.all([
        readAll(client, blockNumber, calls),
        readAll(client, blockNumber, [{ ...contract, functionName: "owed", args: [pool.address] }]),
      ]);
      return { rewards, owed, shares: seats.map((seat, i) => ({ ...seat, amount: amounts[i]! })) };
    }),
  );
}

/** With the `steps` that bring `address` more than their gas. */
export async function planPay(
  client: BridgeClient,
  pool: Pool,
  address: Address,
): Promise<PoolPay & { steps: DueStep[] }> {
  const { seats, isComplete } = await seatsOf(client, pool);
  const [waiting, { staked }, gasPrice, surcharge] = await Promise.all([
    waitingFor(client, pool, seats),
    getPoolPosition(client, { pool: pool.address, address }),
    getGasPrice(client.l1),
    slotSurcharge(client.l1),
  ]);
  function partOf(amount: bigint): bigint {
    const cut = (amount * BigInt(pool.commission)) / COMMISSION_WHOLE,
      byStake = staked > 0n && pool.totals.staked > 0n ? ((amount - cut) * staked) / pool.totals.staked : 0n;
    return byStake + (isAddressEqual(address, pool.operator) ? cut : 0n);
  }
  const cost = (STEP_GAS + STEP_SLOTS * surcharge) * gasPrice,
    abi = rewardsAbi,
    chainId = BigInt(client.chain.id);
  const steps = waiting.flatMap(({ rewards: to, owed, shares }): DueStep[] => {
    const chosen = shares
      .filter(({ amount }) => partOf(amount) > cost)
      .sort((a, b) => Number(b.amount - a.amount))
      .slice(0, COLLECTIONS_MAX);
    if (partOf(owed + sum(chosen)) <= BigInt(chosen.length + 1) * cost) return [];
    return [
      ...chosen.map(({ set, member }): DueStep => {
        const data = encodeFunctionData({ abi, functionName: "collect", args: [chainId, set, member] });
        return { name: "collection", call: { to, data } };
      }),
      {
        name: "payment to the pool",
        call: { to, data: encodeFunctionData({ abi, functionName: "claimFor", args: [pool.address] }) },
      },
    ];
  });
  const uncollected = waiting.reduce((total, { owed, shares }) => total + owed + sum(shares), 0n);
  return { uncollected, part: partOf(uncollected), isWorthGas: steps.length > 0, isComplete, steps };
}

/** For `address`, by default the client's account. It asks L1 twice for each set that has the pool. */
export async function getPoolPay(
  client: BridgeClient,
  { pool, address = accountOf(client.l1).address }: PoolId & { address?: Address },
): Promise<PoolPay> {
  const { uncollected, part, isWorthGas, isComplete } = await planPay(client, await getPool(client, { pool }), address);
  return { uncollected, part, isWorthGas, isComplete };
}
