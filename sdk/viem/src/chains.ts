import { type Address, type Chain, createClient, http } from "viem";
import { getCode } from "viem/actions";
import { GAS_PRICE_ORACLE, withAdvice } from "./op-stack.js";
import { rpc } from "./rpc.js";

const nativeCurrency = { name: "Ether", symbol: "ETH", decimals: 18 };
const L1_NAMES: Record<number, string> = { 1: "Ethereum", 31337: "Local L1", 560048: "Hoodi", 11155111: "Sepolia" };

export type ChainParameters = {
  id: number;
  name: string;
  rpc: string;
  /** L1's chain id. */
  sourceId?: number;
  /** The chain's contract on L1. Without it, the node is trusted to name it. */
  contract?: Address;
  /** Whether it has the predeploy that viem's OP Stack actions ask for fees. */
  gasPriceOracle?: boolean;
};

export function defineTandemChain({ id, name, rpc, sourceId, contract, gasPriceOracle }: ChainParameters): Chain {
  const contracts = withAdvice({
    ...(contract && { tandem: sourceId ? { [sourceId]: { address: contract } } : { address: contract } }),
    ...(gasPriceOracle && { gasPriceOracle: { address: GAS_PRICE_ORACLE } }),
  });
  return { id, name, nativeCurrency, rpcUrls: { default: { http: [rpc] } }, blockTime: 1000, sourceId, contracts };
}

export function defineL1(id: number, rpc: string): Chain {
  return {
    id,
    name: L1_NAMES[id] ?? "L1",
    nativeCurrency,
    rpcUrls: { default: { http: [rpc] } },
    blockTime: id === 31337 ? 1000 : 12_000,
  };
}

/** The chain that a node serves. */
export async function fetchChain(url: string, contract?: Address): Promise<Chain> {
  const node = createClient({ transport: http(url) });
  const [status, l1, oracle] = await Promise.all([
    rpc(node, "tandem_status"),
    rpc(node, "tandem_l1Contracts"),
    getCode(node, { address: GAS_PRICE_ORACLE }),
  ]);
  const id = Number(status.chainId),
    sourceId = l1 ? Number(l1.l1ChainId) : undefined;
  return defineTandemChain({
    id,
    name: status.chain || `Chain ${id}`,
    rpc: url,
    sourceId,
    contract: contract ?? l1?.chain,
    gasPriceOracle: oracle !== undefined,
  });
}

/** The same chain at /encrypted, where the node reads each transaction, encrypts it and pays for the envelope. */
export function withEncryption(chain: Chain): Chain {
  const urls = chain.rpcUrls.default.http.map((url) => url.replace(/(\/encrypted)?\/*(?=\?|$)/, "/encrypted"));
  return { ...chain, rpcUrls: { default: { http: urls } } };
}

/** The chains of `tandem testnet up`, at its default ports. */
export const localL1 = defineL1(31337, "http://127.0.0.1:8654");
export const localChain = defineTandemChain({
  id: 271828,
  name: "Tandem local",
  rpc: "http://127.0.0.1:8645",
  sourceId: 31337,
  gasPriceOracle: true,
});
export const localSecondChain = defineTandemChain({
  id: 271829,
  name: "Tandem local 2",
  rpc: "http://127.0.0.1:8745",
  sourceId: 31337,
});
