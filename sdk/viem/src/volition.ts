// Off-chain twins. Tokens are named by their address on L2 here, since any token can have a twin.
import { type Address, type Hash, type Hex, concat, encodeFunctionData, erc20Abi, zeroAddress } from "viem";
import { getCode } from "viem/actions";
import { twinAbi } from "./abi.js";
import { type ChainClient, isTrusted } from "./contracts.js";
import { TandemError } from "./errors.js";
import { rpc } from "./rpc.js";
import { type SendOptions, accountOf, send } from "./send.js";
import { type Asset, type TokenOptions, checkAmount, checkNotRebasing, isToken, sendWithAllowance } from "./tokens.js";
import { FACTORY, twinOf } from "./twins.js";
import { afterOwnWrites, inTurn } from "./writes.js";

/** Show `risks` and `members` before money moves. While it is not `open`, none can. */
export type Volition = { open: boolean; quorum: number; members: Address[]; risks: string[] };

/** Null on a chain without volition. */
export async function getVolition(client: ChainClient): Promise<Volition | null> {
  const { volition } = await rpc(client, "tandem_status");
  if (!volition?.members.length) return null;
  const { open, members } = volition,
    { risks } = await rpc(client, "tandem_getTwin", zeroAddress);
  return { open, members, quorum: Number(volition.quorum), risks };
}

/** Ether that is sent to a twin before it `exists` is lost. */
export async function getTwin(
  client: ChainClient,
  { token = zeroAddress }: { token?: Address },
): Promise<{ address: Address; exists: boolean }> {
  const { address } = twinOf(token);
  return { address, exists: (await getCode(client, { address })) !== undefined };
}

/** Where a contract's storage is kept. */
export function getDataMode(client: ChainClient, { address }: { address: Address }): Promise<"rollup" | "committee"> {
  return rpc(client, "tandem_getDataMode", address);
}

async function openTwin(client: ChainClient, token: Address = zeroAddress) {
  const volition = await getVolition(client);
  if (!volition) throw new TandemError("This node knows of no volition committee, so no money can go off chain.");
  if (!volition.open)
    throw new TandemError("Off-chain storage is closed until the validators have its data. Savings are not affected.");
  return twinOf(token);
}

/**
 * Init code that pays its value into ether's twin, passes the credit to its sender, and reverts unless that is
 * answered. So it loses nothing if a remote node only pretends that the twin exists.
 */
const payIfCreated = (twin: Address): Hex =>
  concat([
    "0x73", // PUSH20
    twin,
    "0x5f5f5f5f34855af1", // a = call(twin, value)
    "0x63a9059cbb5f523360205234604052", // transfer(caller, value)
    "0x5f5f6044601c5f865af1", // b = call(twin, that)
    "0x163d02603f575f5ffd5b", // require(a && b && returndatasize)
  ]);

/** Into the twin, which its first user creates. A twin has no forced exit. */
export async function moveOffChain(client: ChainClient, parameters: Asset & SendOptions & TokenOptions): Promise<Hash> {
  const { token, amount } = parameters,
    { address, creation } = await openTwin(client, token);
  await checkAmount(client, parameters);
  await checkNotRebasing(client, parameters);
  await inTurn(client, "creation", address, async () => {
    if (await getCode(client, { address })) return;
    // It fails if somebody was faster, or if the node has only lagged.
    const failure = await send(client, "twin creation", { to: FACTORY, data: creation }, parameters).then(
      () => new TandemError("The node does not show the twin yet. Try again."),
      (error: unknown) => error,
    );
    // Without the code, ether would be lost, and the estimate would be that of a plain transfer.
    await afterOwnWrites(client, async () => {
      if (!(await getCode(client, { address }))) throw failure;
    });
  });
  const options = { ...parameters, route: "off" };
  if (!isToken(token)) {
    const call = isTrusted(client) ? { to: address } : { data: payIfCreated(address) };
    return send(client, "move", { ...call, value: amount }, options);
  }
  const data = encodeFunctionData({ abi: twinAbi, args: [accountOf(client).address, amount] });
  return sendWithAllowance(client, "move", { to: address, data }, { token, amount }, options);
}

/** From the twin back to savings. */
export async function moveOnChain(client: ChainClient, parameters: Asset & SendOptions): Promise<Hash> {
  const { token, amount } = parameters,
    { address } = await openTwin(client, token);
  await checkAmount(client, { token: address, amount });
  const data = encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [address, amount] });
  return send(client, "move", { to: address, data }, { ...parameters, route: "on" });
}
