import { type Address, type Hash, encodeFunctionData, zeroAddress } from "viem";
import { getGasPrice, readContract } from "viem/actions";
import { systemBridgeAbi } from "./abi.js";
import { type BridgeClient, SYSTEM_BRIDGE, getContracts } from "./contracts.js";
import { NotInBlockError } from "./errors.js";
import { type RequestOptions, forceCall } from "./inbox.js";
import { type MessageId, type MessageStatus, hashOf, messageStatus, paramsOf, proofOf } from "./messages.js";
import { type RpcMessage, rpc } from "./rpc.js";
import { type Call, type SendOptions, type WaitOptions, estimate, poll, recipientOf, send } from "./send.js";
import { type Asset, checkAmount, checkNotToken, checkNotTwin, getAssetBalance, isToken, l2TokenOf } from "./tokens.js";
import { onceShown } from "./writes.js";

/** `token` is its address on L1. */
export type WithdrawParameters = Asset & SendOptions & { to?: Address };
export type ClaimStatus = MessageStatus<"claimable" | "claimed">;
export type WithdrawalStatus = ClaimStatus & Required<Asset> & { to: Address };
/** Anybody may claim. Only the recipient may redirect the money with `redirectTo`. */
export type ClaimOptions = SendOptions & { redirectTo?: Address };
/** In wei, at the present gas prices. A token's `fee` is known only for an account that holds some. */
export type WithdrawalCost = { fee?: bigint; claimGas: bigint; claimFee: bigint };

/** L1 cannot estimate a claim before its batch is settled. This is one to a new account, rounded up. */
const CLAIM_GAS = 135_000n;
const SOMEBODY: Address = "0x5555555555555555555555555555555555555555";

async function withdrawalCall(client: BridgeClient, { token, amount }: Asset, to: Address): Promise<Call> {
  const { l2Bridge } = await getContracts(client);
  await checkNotToken(client, token, to);
  await checkNotTwin(client, token, to);
  return isToken(token)
    ? {
        to: l2Bridge.address,
        data: encodeFunctionData({ ...l2Bridge, functionName: "withdraw", args: [token, to, amount] }),
      }
    : { to: SYSTEM_BRIDGE, data: encodeFunctionData({ abi: systemBridgeAbi, args: [to] }), value: amount };
}

/** The node refuses a withdrawal to an address that nobody controls. */
export async function checkRecipientOnL1(client: BridgeClient, to: Address): Promise<void> {
  await estimate(client, zeroAddress, await withdrawalCall(client, { amount: 1n }, to), true);
}

/** What sending a withdrawal costs on this chain, and claiming it on L1. Neither depends on the amount. */
export async function estimateWithdrawalCost(
  client: BridgeClient,
  { token }: { token?: Address },
): Promise<WithdrawalCost> {
  const address = client.account?.address ?? SOMEBODY;
  const [price, l1Price, canSend] = await Promise.all([
    getGasPrice(client),
    getGasPrice(client.l1),
    !isToken(token) || l2TokenOf(client, token).then((l2) => getAssetBalance(client, { token: l2, address })),
  ]);
  const call = await withdrawalCall(client, { token, amount: 1n }, address),
    gas = canSend && (await estimate(client, address, call, true));
  return { fee: gas ? gas * price : undefined, claimGas: CLAIM_GAS, claimFee: CLAIM_GAS * l1Price };
}

/** Returns the hash on L2, which names the withdrawal. */
export async function withdraw(client: BridgeClient, parameters: WithdrawParameters): Promise<Hash> {
  await checkAmount(client, { token: await l2TokenOf(client, parameters.token), amount: parameters.amount });
  return send(
    client,
    "withdrawal",
    await withdrawalCall(client, parameters, await recipientOf(client, parameters.to)),
    parameters,
  );
}

/** Withdraws through L1's inbox. The request's `l2Hash` names the withdrawal. */
export async function forceWithdrawal(
  client: BridgeClient,
  parameters: WithdrawParameters & RequestOptions,
): Promise<Hash> {
  return forceCall(client, {
    ...parameters,
    ...(await withdrawalCall(client, parameters, await recipientOf(client.l1, parameters.to))),
  });
}

export async function claimStatus(client: BridgeClient, message: RpcMessage, token: Address): Promise<ClaimStatus> {
  const { stage, ...status } = await messageStatus(client, message, !isToken(token));
  if (stage !== "settled") return { ...status, stage };
  const args = [BigInt(client.chain.id), BigInt(message.batch), BigInt(message.index)] as const;
  const spent = await readContract(client.l1, { ...(await getContracts(client)).bridge, functionName: "spent", args });
  return spent ? { ...status, stage: "claimed", blocked: undefined } : { ...status, stage: "claimable" };
}

export async function getWithdrawalStatus(client: BridgeClient, id: MessageId): Promise<WithdrawalStatus> {
  const message = await onceShown(client, hashOf(id), async () => {
    const found = await rpc(client, "tandem_getWithdrawal", ...paramsOf(id));
    if (found && "amount" in found) return found;
    throw new NotInBlockError(`No block of ${client.chain.name} has that withdrawal yet.`);
  });
  const token = message.token ?? zeroAddress;
  return { ...(await claimStatus(client, message, token)), token, amount: BigInt(message.amount), to: message.to };
}

/** Until it is claimable or claimed. */
export function waitForWithdrawal(
  client: BridgeClient,
  parameters: MessageId & WaitOptions<WithdrawalStatus>,
): Promise<WithdrawalStatus> {
  return poll([client, client.l1], parameters, (id) => getWithdrawalStatus(client, id), ["claimable", "claimed"]);
}

export async function claimWithdrawal(client: BridgeClient, parameters: MessageId & ClaimOptions): Promise<Hash> {
  const { bridge } = await getContracts(client),
    { redirectTo } = parameters;
  const status = await getWithdrawalStatus(client, parameters),
    proof = proofOf(status);
  await checkNotToken(client, status.token, redirectTo);
  await checkNotTwin(client, status.token, redirectTo);
  if (redirectTo) await checkRecipientOnL1(client, redirectTo);
  const data = redirectTo
    ? encodeFunctionData({ ...bridge, functionName: "withdrawTo", args: [proof, redirectTo] })
    : encodeFunctionData({ ...bridge, functionName: "withdraw", args: [proof] });
  return send(client.l1, "claim", { to: bridge.address, data }, parameters);
}
