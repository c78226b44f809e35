// Moves stake on L1: into a pool and out of it, and out of a validator that the account owns.
import { type Address, type Hash, encodeFunctionData, formatEther, isAddressEqual } from "viem";
import { call as simulate } from "viem/actions";
import { poolAbi } from "./abi.js";
import { type BridgeClient, getContracts } from "./contracts.js";
import { TandemError, ifUnanswered } from "./errors.js";
import { despiteLag } from "./lag.js";
import { type RecipientOptions, checkExistsThere, checkOwned } from "./loss.js";
import { type DueStep, planPay } from "./pool-pay.js";
import { ACTIVE, type PoolId, checkPool, freshBlock, getPool, getPoolPosition, getRegistry, readAll } from "./pools.js";
import { type Call, type SendOptions, type StepName, accountOf, send } from "./send.js";
import { checkAmount } from "./tokens.js";

export type PoolClaimOptions = PoolId & RecipientOptions & SendOptions;
type AmountOptions = PoolId & { amount: bigint } & SendOptions;

const ether = (wei: bigint) => `${formatEther(wei)} ETH`;

const callOf = (pool: Address, functionName: "deposit" | "takeBack" | "admit" | "push"): Call => ({
  to: pool,
  data: encodeFunctionData({ abi: poolAbi, functionName }),
});

/** A retry is known by the whole call. */
function sendCall(client: BridgeClient, name: StepName, call: Call, { onStep, again }: SendOptions): Promise<Hash> {
  const options = { ...call, onStep, again };
  return send(client.l1, name, call, options);
}

/** Anybody may take such a step, so it is no error if another is first. Returns its hash if this account took it. */
async function takeIfDue(client: BridgeClient, { name, call }: DueStep, { onStep }: SendOptions): Promise<Hash | null> {
  const isDue = (blockNumber: bigint) =>
      despiteLag(() => simulate(client.l1, { ...call, blockNumber })).then(() => true, ifUnanswered(false)),
    block = await freshBlock(client);
  if (!(await isDue(block))) return null;
  // It cannot pay twice, so one whose outcome was lost must not block those of later blocks.
  const route = [block, call.to, call.data].join();
  return send(client.l1, name, call, { onStep, route }).catch(async (error: unknown) => {
    if (await isDue(await freshBlock(client))) throw error;
    return null;
  });
}

const pushOf = (pool: Address): DueStep => ({ name: "push", call: callOf(pool, "push") });
const admissionOf = (pool: Address): DueStep => ({ name: "admission", call: callOf(pool, "admit") });

/** What the registry does not admit waits in the pool. A second transaction stakes a part of that, if it can. */
export async function depositToPool(client: BridgeClient, parameters: AmountOptions): Promise<Hash> {
  const { amount } = parameters,
    { address, stage, room, operator } = await getPool(client, parameters);
  if (stage !== "open") throw new TandemError("The pool has ended, and takes no deposits.", "Ended");
  await checkAmount(client.l1, { amount });
  // The operator's deposit makes room.
  if (amount > room && !isAddressEqual(operator, accountOf(client.l1).address)) {
    throw new TandemError(
      `The pool has room for ${ether(room)}. It must stay below a third of the chain's weight, ` +
        "and within ten times its operator's stake.",
    );
  }
  const hash = await sendCall(client, "delegation", { ...callOf(address, "deposit"), value: amount }, parameters);
  // The deposit is made, so an error would only invite a second one.
  await takeIfDue(client, admissionOf(address), parameters).catch(() => null);
  return hash;
}

/** All that waits of the account's deposits, at once. */
export async function takeBackFromPool(client: BridgeClient, parameters: PoolId & SendOptions): Promise<Hash> {
  const { pool } = parameters;
  if ((await getPoolPosition(client, { pool })).waiting === 0n)
    throw new TandemError("None of your deposits waits in this pool. What is staked must be redeemed.", "NothingOwed");
  return sendCall(client, "take-back", callOf(pool, "takeBack"), parameters);
}

/** Also starts the unbonding, if that is due. The redemption holds without it, so its failure is only left in `due`. */
export async function redeemFromPool(client: BridgeClient, parameters: AmountOptions): Promise<Hash> {
  const { pool, amount } = parameters,
    [{ stage }, { staked }] = await Promise.all([getPool(client, { pool }), getPoolPosition(client, { pool })]);
  if (stage !== "open")
    throw new TandemError("The pool has ended, so all its stake returns without a redemption. Claim it.", "Ended");
  if (amount <= 0n || amount > staked)
    throw new TandemError(`The amount must be above zero and within your stake of ${ether(staked)}.`, "BadAmount");
  const data = encodeFunctionData({ abi: poolAbi, functionName: "redeem", args: [amount] }),
    hash = await sendCall(client, "redemption", { to: pool, data }, parameters);
  await takeIfDue(client, pushOf(pool), parameters).catch(() => null);
  return hash;
}

/** For anybody: moves redemptions or an ended pool on, and stakes waiting deposits. Returns the last hash. */
export async function pushPool(client: BridgeClient, parameters: PoolId & SendOptions): Promise<Hash> {
  const { pool } = parameters;
  await checkPool(client, pool);
  const pushed = await takeIfDue(client, pushOf(pool), parameters),
    hash = (await takeIfDue(client, admissionOf(pool), parameters)) ?? pushed;
  if (!hash) throw new TandemError("No step of this pool is due.", "NothingToDo");
  return hash;
}

/** Pay, paid redemptions, and the account's part of an ended pool. It first takes the steps that serve the account. */
export async function claimFromPool(client: BridgeClient, parameters: PoolClaimOptions): Promise<Hash> {
  const account = accountOf(client.l1).address,
    { pool, to = account } = parameters;
  checkOwned(await getContracts(client), to, true);
  const [state, before] = await Promise.all([getPool(client, { pool }), getPoolPosition(client, { pool })]);
  await checkExistsThere(client, client.l1, parameters);
  const isLeaving = before.redeeming > 0n || (state.stage !== "open" && before.staked > 0n),
    failures: unknown[] = [];
  let isMoved = false;
  async function take(steps: DueStep[]): Promise<void> {
    for (const step of steps) if (await takeIfDue(client, step, parameters)) isMoved = true;
  }
  // A step that fails or is declined must not hold back what can be claimed without it.
  const note = (error: unknown) => failures.push(error);
  await planPay(client, state, account)
    .then(({ steps }) => take(steps))
    .catch(note);
  if (isLeaving) await take([pushOf(pool)]).catch(note);
  if ((await getPoolPosition(client, { pool })).claimable === 0n) {
    if (failures.length > 0) throw failures.at(-1);
    const { unbondsAt } = await getPool(client, { pool }),
      wait = isLeaving && unbondsAt && ` No stake returns before ${new Date(1000 * unbondsAt).toUTCString()}.`,
      taken = isMoved ? "The pool's due steps are taken, but you" : "You";
    throw new TandemError(`${taken} have nothing to claim yet.${wait || ""}`, "NothingOwed");
  }
  const data = encodeFunctionData({ abi: poolAbi, functionName: "claim", args: [to] });
  return sendCall(client, "claim", { to: pool, data }, parameters);
}

/** For the owner of a validator's stake. `amount` leaves the next set, and unbonds. */
export async function reduceStake(
  client: BridgeClient,
  parameters: { validator: Address; amount: bigint } & SendOptions,
): Promise<Hash> {
  const { validator, amount } = parameters,
    registry = await getRegistry(client);
  const [key, unit] = await readAll(client, await freshBlock(client), [
    { ...registry, functionName: "validatorOf", args: [validator] },
    { ...registry, functionName: "stakeUnit" },
  ]);
  if (key.state !== ACTIVE) throw new TandemError(`${validator} is no active validator of ${client.chain.name}.`);
  if (!isAddressEqual(key.owner, accountOf(client.l1).address))
    throw new TandemError(`Only the stake's owner, ${key.owner}, can reduce it. A pool's stake is redeemed.`);
  if (amount <= 0n || amount > key.amount - unit)
    throw new TandemError(`The amount must be above zero and at most ${ether(key.amount - unit)}: one unit stays.`);
  const data = encodeFunctionData({ abi: registry.abi, functionName: "reduce", args: [validator, amount] });
  return sendCall(client, "reduction", { to: registry.address, data }, parameters);
}
