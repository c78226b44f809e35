// Payments that would be lost. A node knows more of them (l1/calls/loss.h), but sees no encrypted or forced call.
import { type Address, type Hex, decodeFunctionData, erc20Abi, isAddress, isAddressEqual, zeroAddress } from "viem";
import { getCode } from "viem/actions";
import { l2BridgeAbi, reservedAddresses, systemBridgeAbi } from "./abi.js";
import {
  type BridgeClient,
  type ChainClient,
  type Contracts,
  SYSTEM_BRIDGE,
  getContracts,
  isTrusted,
} from "./contracts.js";
import { RiskError, TandemError, ifUnanswered } from "./errors.js";
import { checkNotPool } from "./pools.js";
import { rpc } from "./rpc.js";
import { type Call, estimate, isContract } from "./send.js";
import { checkNotToken, checkNotTwin } from "./tokens.js";
import { isTokenTwin, twinOf } from "./twins.js";

/** `trustRecipient` pays a contract that is missing where the money arrives, or that must redirect its withdrawal. */
export type RecipientOptions = { to?: Address; trustRecipient?: boolean };

const LAST_PRECOMPILE = 0x11n,
  P256_VERIFY = 0x100n;

function refuse(to: Address, what: string | false | undefined): void {
  if (what) throw new TandemError(`It would be lost: ${to} is ${what}.`);
}

function reservedOf(address: Address): { name: string; kind: string } | undefined {
  const number = BigInt(address);
  if ((number > 0n && number <= LAST_PRECOMPILE) || number === P256_VERIFY)
    return { name: "a precompile", kind: "KEEPS" };
  return reservedAddresses.find(({ prefix }) => address.toLowerCase().startsWith(prefix));
}

function checkNotOwnContract(contracts: Contracts | undefined, to: Address, onL1: boolean): void {
  if (!contracts) return;
  const { advance, lockbox, l2Bridge, gateway, bridge, chain } = contracts,
    own = [advance, lockbox, l2Bridge, { address: gateway }, ...(onL1 ? [bridge, chain] : [])];
  refuse(to, own.some(({ address }) => isAddressEqual(address, to)) && "one of the bridge's contracts");
}

/** Of ether or a token that is credited to `to`. On L2, founders may have a contract at another rollup's address. */
export function checkOwned(contracts: Contracts | undefined, to: Address, onL1 = false): void {
  const reserved = reservedOf(to);
  refuse(to, (onL1 || reserved?.kind !== "FOREIGN") && reserved?.name);
  refuse(to, onL1 && to === zeroAddress && "the zero address");
  refuse(to, onL1 && isAddressEqual(to, twinOf(zeroAddress).address) && "ether's off-chain twin");
  checkNotOwnContract(contracts, to, onL1);
}

/** What `checkOwned` leaves to the node, for a payment that no node tries. */
export async function checkNotForeign(client: ChainClient, to: Address): Promise<void> {
  const reserved = reservedOf(to);
  if (reserved && !(await getCode(client, { address: to }).catch(() => undefined)))
    refuse(to, `${reserved.name}, and has no code on ${client.chain.name}`);
}

function decoded<const Abi extends readonly unknown[]>(abi: Abi, data: Hex) {
  try {
    return decodeFunctionData({ abi, data });
  } catch {
    return undefined;
  }
}

async function checkBridgeCall(client: BridgeClient, contracts: Contracts, data: Hex): Promise<void> {
  const call = decoded(l2BridgeAbi, data);
  if (call?.functionName !== "withdraw" && call?.functionName !== "send") return;
  const [token, to] = call.functionName === "send" ? [call.args[1], call.args[2]] : call.args;
  await checkNotToken(client, token, to);
  await checkNotTwin(client, token, to);
  const isOrder =
    call.functionName === "send" && isAddressEqual(to, contracts.advance.address) && call.args[4] !== "0x";
  if (!isOrder) checkOwned(contracts, to, call.functionName === "withdraw");
}

type HasCode = (address: Address) => Promise<boolean>;

const knownCode = new WeakMap<ChainClient, Map<string, boolean>>();

/** For a secret call: it asks about the same addresses whoever is paid, and takes any other to have no code. */
async function landmarksOf(client: ChainClient): Promise<HasCode> {
  const known = knownCode.get(client) ?? new Map<string, boolean>(),
    twin = { prefix: twinOf(zeroAddress).address.toLowerCase(), kind: "TOOL" };
  await Promise.all(
    [twin, ...reservedAddresses].map(async ({ prefix: address, kind }) => {
      // A tool may be created at any time, but only a genesis puts code at another rollup's address.
      const isOpen = kind === "TOOL" ? !known.get(address) : ["EXIT", "FOREIGN"].includes(kind) && !known.has(address);
      if (isOpen && isAddress(address)) known.set(address, Boolean(await getCode(client, { address })));
    }),
  );
  knownCode.set(client, known);
  return (address) => Promise.resolve(known.get(address.toLowerCase()) ?? false);
}

/** They can only make a call fail, so without L1 the node's word will do. */
async function contractsOnL1(client: ChainClient, contracts?: Contracts): Promise<(Address | null | undefined)[]> {
  if (contracts) return [contracts.bridge.address, contracts.chain.address];
  const named = await rpc(client, "tandem_l1Contracts").catch(() => null);
  return [named?.bridge, named?.chain];
}

/**
 * The node learns nothing of a `secret` call. A public one needs no node, without which no address has code. The
 * bridge's addresses on L2 count if the client can read them from L1.
 */
export async function checkCall(
  client: ChainClient | BridgeClient,
  { to, data = "0x", value }: Call,
  { secret = false } = {},
): Promise<void> {
  const contracts = "l1" in client ? await getContracts(client).catch(() => undefined) : undefined,
    onL1 = await contractsOnL1(client, contracts),
    reserved = reservedOf(to);
  const hasCode: HasCode = secret
    ? await landmarksOf(client)
    : (address) => getCode(client, { address }).then(Boolean, () => false);
  async function refuseWithoutCode(address: Address, what: string | false | undefined): Promise<void> {
    if (onL1.some((one) => one && isAddressEqual(one, address))) what = "one of the chain's contracts on L1";
    if (what && !(await hasCode(address))) refuse(address, `${what}, and has no code on ${client.chain.name}`);
  }
  const exit = isAddressEqual(to, SYSTEM_BRIDGE) && decoded(systemBridgeAbi, data);
  if (exit && exit.functionName === "withdraw") return checkOwned(contracts, exit.args[0], true);
  if (value) refuse(to, (reserved?.kind === "KEEPS" || reserved?.kind === "SYSTEM") && reserved.name);
  const twin = isAddressEqual(to, twinOf(zeroAddress).address) && "ether's off-chain twin";
  if (value && !isTrusted(client)) refuse(to, twin && `${twin}, which only a remote node says exists`);
  if (value) await refuseWithoutCode(to, reserved?.name ?? twin);
  if (value && contracts && !secret) await checkNotPool(client as BridgeClient, to);
  if (value && data === "0x") checkNotOwnContract(contracts, to, false);
  if (contracts && isAddressEqual(to, contracts.l2Bridge.address))
    return checkBridgeCall(client as BridgeClient, contracts, data);
  const call = decoded(erc20Abi, data);
  if (call?.functionName !== "transfer" && call?.functionName !== "transferFrom") return;
  const payee = call.functionName === "transfer" ? call.args[0] : call.args[1];
  checkOwned(contracts, payee);
  await refuseWithoutCode(payee, reservedOf(payee)?.name);
  // Only a twin knows what to do with itself.
  const isTwin =
    [zeroAddress, to].some((token) => isAddressEqual(payee, twinOf(token).address)) ||
    (!secret && (await isTokenTwin(client, payee)));
  refuse(payee, isTwin && !isAddressEqual(payee, to) && "an off-chain twin");
}

/** Whether a trusted node shows code there. */
export async function isKnownToExist(client: ChainClient, address: Address): Promise<boolean> {
  return isTrusted(client) && getCode(client, { address }).then(Boolean, () => false);
}

/** A contract's address need not be its owner's on another chain. `target` is asked only about a contract. */
export async function checkExistsThere(
  source: ChainClient,
  target: ChainClient,
  { to, trustRecipient }: RecipientOptions,
): Promise<void> {
  if (to && !trustRecipient && (await isContract(source, to)) && !(await isKnownToExist(target, to))) {
    throw new RiskError(
      `It would be lost: ${to} is a contract on ${source.chain.name}, ` +
        `and no trusted node shows it on ${target.chain.name}.`,
      "its owner has that address there too",
      "trustRecipient",
    );
  }
}

/** Only a withdrawal's recipient can redirect it, which an account with a key always can. */
export async function checkTakesEther(
  client: BridgeClient,
  { to, trustRecipient, amount }: RecipientOptions & { amount: bigint },
): Promise<void> {
  if (!to || trustRecipient || !(await isContract(client.l1, to))) return;
  const { bridge } = await getContracts(client);
  if ((await estimate(client.l1, bridge.address, { to, value: amount }, true).catch(ifUnanswered(null))) === null) {
    throw new RiskError(
      `It would be lost: ${to} is a contract that refuses ether on L1.`,
      "it can redirect the withdrawal",
      "trustRecipient",
      "PaymentRefused",
    );
  }
}
