import { type Account, type Address, type Chain, type Client, type Transport } from "viem";
import { getChainId, getCode, readContract } from "viem/actions";
import { bridgeAbi, chainAbi, councilAbi, l2BridgeAbi } from "./abi.js";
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
};

export const SYSTEM_BRIDGE: Address = "0x0000000000000000000000000000000000008001";
const known = new WeakMap<BridgeClient, Contracts>();

async function find(client: BridgeClient): Promise<Contracts> {
  const {
      l1,
      chain: { id, sourceId = l1.chain.id, contracts },
    } = client,
    // A definition written for the OP Stack calls it `portal`. The copy lacks the getters of withAdvice.
    pinned = contracts?.tandem ?? { ...contracts }.portal;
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
  return { chain, bridge, l2Bridge: { address: l2Bridge, abi: l2BridgeAbi }, gateway };
}

/** The addresses that never change, as L1 names them. */
export async function getContracts(client: BridgeClient): Promise<Contracts> {
  const contracts = known.get(client) ?? (await find(client));
  known.set(client, contracts);
  return contracts;
}

/** An upgrade can replace the council, and a deployment may have none. */
export async function getCouncil(client: BridgeClient): Promise<Contract<typeof councilAbi> | undefined> {
  const address = await readContract(client.l1, { ...(await getContracts(client)).bridge, functionName: "council" });
  return BigInt(address) ? { address, abi: councilAbi } : undefined;
}
