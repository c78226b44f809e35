import {
  type Account,
  type Address,
  type Chain,
  type Client,
  type Hex,
  type Transport,
  concat,
  getCreate2Address,
  pad,
  toHex,
  zeroHash,
} from "viem";
import { getChainId, getCode, readContract } from "viem/actions";
import { advanceAbi, bridgeAbi, chainAbi, councilAbi, l2BridgeAbi, lockboxAbi, pinnedInitCode } from "./abi.js";
import { TandemError } from "./errors.js";
import { rpc } from "./rpc.js";

export type ChainClient = Client<Transport, Chain, Account | undefined>;
/** A client of a Tandem chain, with one of its L1. */
export type BridgeClient = ChainClient & { l1: ChainClient };

type Contract<Abi> = { address: Address; abi: Abi };
export type Contracts = {
  chain: Contract<typeof chainAbi>;
  bridge: Contract<typeof bridgeAbi>;
  /** This and `gateway` are on L2, from the first token deposit or relayer on. */
  l2Bridge: Contract<typeof l2BridgeAbi>;
  gateway: Address;
  /** This and `lockbox` have one address on L1 and on every chain, from `tandem chain equip` on. */
  advance: Contract<typeof advanceAbi>;
  lockbox: Contract<typeof lockboxAbi>;
};

export const SYSTEM_BRIDGE: Address = "0x0000000000000000000000000000000000008001";
export const MULTICALL3: Address = "0xcA11bde05977b3631167028862bE2a173976CA11";
const CREATE2_DEPLOYER: Address = "0x4e59b44847b379578588920cA78FbF26c0B4956C";
const known = new WeakMap<BridgeClient, Contracts>();

export const isLoopback = (url = ""): boolean =>
  /^(localhost|127(\.\d+){3}|\[::1\])$/.test(URL.parse(url)?.hostname ?? "");

/**
 * Only a node on this machine, or one that the user has declared `trusted`, is believed about where money and secrets
 * go. A transport without a URL, such as a wallet's, is taken to read from the chain's.
 */
export function hasOwnNode({ transport, chain }: ChainClient): boolean {
  if (chain.custom?.trusted === true) return true;
  const { url, transports } = transport as { url?: string; transports?: { value?: { url?: string } }[] };
  return (transports?.map(({ value }) => value?.url) ?? [url ?? chain.rpcUrls.default.http[0]]).every(isLoopback);
}

/**
 * Whether what the client's endpoint says of a transaction counts. An endpoint of L1 is trusted. A missing `sourceId`
 * alone does not mark L1, since `fetchChain` has that from the node.
 */
export function isTrusted(client: ChainClient): boolean {
  const { custom, sourceId, contracts } = client.chain;
  return (custom?.trusted === undefined && sourceId === undefined && !contracts?.tandem) || hasOwnNode(client);
}

/** A remote node could name the id of Ethereum or of another rollup, and publish there what it is sent. */
export function refuseToSign(): never {
  throw new TandemError(
    "A remote node is not trusted to name the chain's id, so nothing is signed. " +
      "Give `chainId`, or `contract` and `l1Rpc`.",
  );
}

export const isIdInDoubt = (chain: Chain): boolean => chain.serializers?.transaction === refuseToSign;

export function checkMaySign(chain: Chain): void {
  if (isIdInDoubt(chain)) refuseToSign();
}

export function checkNamedId(named: number, known = named): void {
  if (named !== known) throw new TandemError(`The node serves chain ${named}, and not chain ${known}.`);
}

async function find(client: BridgeClient): Promise<Contracts> {
  const {
      l1,
      chain: { id, sourceId = l1.chain.id, contracts },
    } = client,
    // A definition written for the OP Stack calls it `portal`. The copy lacks the getters of withAdvice.
    pinned = contracts?.tandem ?? { ...contracts }.portal;
  if (!pinned && !hasOwnNode(client)) {
    throw new TandemError(
      "A remote node is not trusted to name the chain's contract on L1. Give it as `contract`, as its founders publish it.",
    );
  }
  const address = pinned
    ? ("address" in pinned ? pinned : pinned[sourceId])?.address
    : (await rpc(client, "tandem_l1Contracts"))?.chain;
  if (!address) throw new TandemError("This chain has no contract on an L1, and so no bridge.");
  if ((await getChainId(l1)) !== sourceId) throw new TandemError(`The L1 endpoint must serve chain ${sourceId}.`);
  if (!(await getCode(l1, { address }))) throw new TandemError(`The chain's contract ${address} is not on L1 yet.`);
  const chain = { address, abi: chainAbi };
  if ((await readContract(l1, { ...chain, functionName: "chainId" })) !== BigInt(id)) {
    throw new TandemError(`The contract ${address} is another chain's, or has not started yet.`);
  }
  const bridge = { address: await readContract(l1, { ...chain, functionName: "bridge" }), abi: bridgeAbi };
  const [l2Bridge, gateway] = await Promise.all([
    readContract(l1, { ...bridge, functionName: "l2Bridge" }),
    readContract(l1, { ...bridge, functionName: "l2Gateway" }),
  ]);
  const createdFrom = (initCode: Hex) =>
    getCreate2Address({
      from: CREATE2_DEPLOYER,
      salt: zeroHash,
      bytecode: concat([initCode, toHex(sourceId, { size: 32 }), pad(bridge.address)]),
    });
  return {
    chain,
    bridge,
    l2Bridge: { address: l2Bridge, abi: l2BridgeAbi },
    gateway,
    advance: { address: createdFrom(pinnedInitCode.advance), abi: advanceAbi },
    lockbox: { address: createdFrom(pinnedInitCode.lockbox), abi: lockboxAbi },
  };
}

/** The addresses that never change, as L1 names them. */
export async function getContracts(client: BridgeClient): Promise<Contracts> {
  const contracts = known.get(client) ?? (await find(client));
  known.set(client, contracts);
  return contracts;
}

/**
 * A contract that must exist on L1 and, with the same code, on each of `chains`. On L1 its address vouches for its
 * code, but a chain's founders can put anything at any address.
 */
export async function getDeployed<Name extends "advance" | "lockbox">(
  client: BridgeClient,
  name: Name,
  ...chains: ChainClient[]
): Promise<Contracts[Name]> {
  // The contracts tell the layers apart by their ids.
  const impostor = chains.find((one) => one !== client.l1 && one.chain.id === client.l1.chain.id);
  if (impostor) throw new TandemError(`${impostor.chain.name} has L1's chain id, so it can have no orders or mirrors.`);
  const contract = (await getContracts(client))[name],
    layers = [...new Set([client.l1, ...chains])],
    codes = await Promise.all(layers.map((layer) => getCode(layer, { address: contract.address })));
  const title = name === "advance" ? "Advance" : "Lockbox";
  for (const [i, { chain }] of layers.entries()) {
    if (!codes[i])
      throw new TandemError(
        `${chain.name} lacks the contract ${title}. Anybody can create it with tandem chain equip.`,
      );
    if (codes[i] !== codes[0])
      throw new TandemError(`${chain.name} has other code than L1 at the address of ${title}. Do not use it there.`);
  }
  return contract;
}

/** An upgrade can replace the council, and a deployment may have none. */
export async function getCouncil(client: BridgeClient): Promise<Contract<typeof councilAbi> | undefined> {
  const address = await readContract(client.l1, { ...(await getContracts(client)).bridge, functionName: "council" });
  return BigInt(address) ? { address, abi: councilAbi } : undefined;
}
