// Tokens that were born on a chain, and travel as their mirrors (Lockbox.sol). `token` is always the address at home.
import {
  type Address,
  type ContractFunctionReturnType,
  type Hash,
  encodeFunctionData,
  isAddressEqual,
  zeroAddress,
} from "viem";
import { getBlockNumber, getCode, readContract } from "viem/actions";
import { type lockboxAbi, mirrorAbi } from "./abi.js";
import { type BridgeClient, type Contracts, getContracts, getDeployed } from "./contracts.js";
import { TandemError, ifUnanswered } from "./errors.js";
import { type FeeOptions, prepareTokenDeposit } from "./inbox.js";
import { despiteLag } from "./lag.js";
import { type SendOptions, estimate, sendFor } from "./send.js";
import {
  type TokenOptions,
  checkAmount,
  checkNotRebasing,
  getAssetBalance,
  l2TokenOf,
  sendWithAllowance,
} from "./tokens.js";
import { getDataMode } from "./volition.js";
import { afterOwnWrites } from "./writes.js";

export type Mirror = {
  /** The mirror's address on L1, by which the bridge's actions name it. */
  l1: Address;
  /** Its address on every chain. */
  l2: Address;
  /** It is `exporting` while its deposit is under way, or has failed and is not refunded yet. */
  stage: "unexported" | "exporting" | "exported";
  /** From the first wrap on. Until then, other metadata of the token means another mirror. */
  isFixed: boolean;
  /** How much of the token the lockbox holds. The mirror's `totalSupply` says nothing. */
  locked: bigint;
  /** How much of the mirror is in other hands, on any layer. If `locked` is less, not all of it can be unwrapped. */
  circulating: bigint;
};
export type MirrorOrigin = { home: number; token: Address };
export type WrapParameters = { token: Address; amount: bigint } & SendOptions & TokenOptions;
type Metadata = ContractFunctionReturnType<typeof lockboxAbi, "view", "metadataOf">;

const SUPPLY = 1n << 128n;

/** The lockbox on L1 has none of a mirror from its export until a refund. */
async function hasLeftL1(client: BridgeClient, mirror: Address): Promise<boolean> {
  const { l1 } = client,
    { address } = (await getContracts(client)).lockbox;
  if (!(await getCode(l1, { address: mirror }))) return false;
  return (await afterOwnWrites(l1, () => getAssetBalance(l1, { token: mirror, address }))) === 0n;
}

/** `metadata` is what `export` needs, and missing once the mirror is fixed. */
async function readMirror(client: BridgeClient, token: Address): Promise<{ mirror: Mirror; metadata?: Metadata }> {
  const lockbox = await getDeployed(client, "lockbox", client);
  if (!(await getCode(client, { address: token })))
    throw new TandemError(`${client.chain.name} has no token at that address.`, "NotAToken");
  let l1 = await readContract(client, { ...lockbox, functionName: "mirrors", args: [token] }),
    metadata: Metadata | undefined;
  if (l1 === zeroAddress) {
    metadata = await readContract(client, { ...lockbox, functionName: "metadataOf", args: [token] });
    const args = [BigInt(client.chain.id), token, metadata] as const;
    l1 = await readContract(client.l1, { ...lockbox, functionName: "mirrorOf", args });
  } else {
    // The bridge's actions pay in whatever token this address names.
    const origin = await getMirrorOrigin(client, { address: l1 });
    if (origin?.home !== client.chain.id || !isAddressEqual(origin.token, token))
      throw new TandemError("The node names a mirror that L1 does not know as this token's. Use another node.");
  }
  // In one block, since a wrap changes both balances.
  const [l2, blockNumber] = await Promise.all([l2TokenOf(client, l1), getBlockNumber(client, { cacheTime: 0 })]);
  const [arrived, locked, undistributed] = await despiteLag(() =>
    Promise.all([
      getCode(client, { address: l2, blockNumber }),
      getAssetBalance(client, { token, address: lockbox.address, blockNumber }),
      getAssetBalance(client, { token: l2, address: lockbox.address, blockNumber }),
    ]),
  );
  const stage = arrived ? "exported" : (await hasLeftL1(client, l1)) ? "exporting" : "unexported",
    circulating = arrived ? SUPPLY - undistributed : 0n;
  return { mirror: { l1, l2, stage, isFixed: !metadata, locked, circulating }, metadata };
}

/** The mirror of a token of this chain, which need not exist yet. */
export async function getMirror(client: BridgeClient, { token }: { token: Address }): Promise<Mirror> {
  return (await readMirror(client, token)).mirror;
}

/** By its address on L1; null unless Lockbox has created it. Any contract can imitate a mirror's `origin`. */
export async function getMirrorOrigin(
  client: BridgeClient,
  { address }: { address: Address },
): Promise<MirrorOrigin | null> {
  const { l1 } = client,
    { lockbox } = await getContracts(client);
  const args = await readContract(l1, { address, abi: mirrorAbi, functionName: "origin" }).catch(ifUnanswered(null));
  if (!args) return null;
  const real = await readContract(l1, { ...lockbox, functionName: "mirrorOf", args }).catch(ifUnanswered(null));
  return real && isAddressEqual(real, address) ? { home: Number(args[0]), token: args[1] } : null;
}

/** The committee that keeps such a token's balances could freeze what backs the mirror on every chain. */
async function checkOnChain(client: BridgeClient, token: Address): Promise<void> {
  if ((await getDataMode(client, { address: token })) === "committee")
    throw new TandemError("An off-chain twin, or any token that is kept off chain, has no forced exit and no mirror.");
}

const wrapCall = (lockbox: Contracts["lockbox"], token: Address, amount: bigint) => ({
  to: lockbox.address,
  data: encodeFunctionData({ ...lockbox, functionName: "wrap", args: [token, amount] }),
});

/** L1 cannot tell that a token is a bridged one, and would take the fee for a mirror that `wrap` never hands out. */
async function checkNotBridged(client: BridgeClient, token: Address): Promise<void> {
  const { lockbox } = await getContracts(client);
  await estimate(client, zeroAddress, wrapCall(lockbox, token, 0n)).catch((error: unknown) => {
    if (error instanceof TandemError && error.revert === "BridgedToken") throw error;
    // After the export, this trial reaches the token, which may refuse it in any way.
    ifUnanswered(undefined)(error);
  });
}

/** Creates the mirror, once for each token. Returns the hash on L1 of a deposit, for `waitForRequest`. */
export async function exportToken(client: BridgeClient, parameters: { token: Address } & FeeOptions): Promise<Hash> {
  const { token } = parameters,
    { lockbox } = await getContracts(client);
  await checkOnChain(client, token);
  const { mirror, metadata } = await readMirror(client, token);
  if (!metadata || mirror.stage === "exported")
    throw new TandemError(`The token has its mirror already, ${mirror.l1} on L1. Wrap it.`, "AlreadyExported");
  if (mirror.stage === "exporting")
    throw new TandemError("An export is under way. If its deposit has failed, refund that first.", "AlreadyExported");
  await checkNotBridged(client, token);
  const args = [BigInt(client.chain.id), token, metadata] as const,
    data = encodeFunctionData({ ...lockbox, functionName: "export", args });
  const value = await prepareTokenDeposit(client, parameters);
  return sendFor(client, client.l1, "export", { to: lockbox.address, data, value }, parameters);
}

/** Checked before the approval, which would be for nothing. */
async function exportedMirror(client: BridgeClient, token: Address): Promise<Mirror> {
  const mirror = await getMirror(client, { token });
  if (!mirror.isFixed) await checkNotBridged(client, token);
  if (mirror.stage === "exported") return mirror;
  const advice = mirror.stage === "exporting" ? "Wait until it has arrived." : "Export it first.";
  throw new TandemError(`The token's mirror is not on ${client.chain.name} yet. ${advice}`, "NotExported");
}

/** Locks the token, and gives the account as much of its mirror. */
export async function wrapToken(client: BridgeClient, parameters: WrapParameters): Promise<Hash> {
  const { token, amount } = parameters,
    { lockbox } = await getContracts(client);
  await checkOnChain(client, token);
  const { locked, circulating } = await exportedMirror(client, token);
  if (locked < circulating)
    throw new TandemError(
      "Less of the token is locked than is owed, so you might not get yours back.",
      "MirrorUnbacked",
    );
  await checkAmount(client, parameters);
  await checkNotRebasing(client, parameters);
  return sendWithAllowance(client, "wrap", wrapCall(lockbox, token, amount), { token, amount }, parameters);
}

/** Gives back so much of the mirror, and unlocks the token. */
export async function unwrapToken(client: BridgeClient, parameters: WrapParameters): Promise<Hash> {
  const { token, amount } = parameters,
    { lockbox } = await getContracts(client),
    { l2 } = await exportedMirror(client, token);
  await checkAmount(client, { token: l2, amount });
  const data = encodeFunctionData({ ...lockbox, functionName: "unwrap", args: [token, amount] });
  return sendWithAllowance(client, "unwrap", { to: lockbox.address, data }, { token: l2, amount }, parameters);
}
