import { type Address, type Chain, createClient, http } from "viem";
import { getCode } from "viem/actions";
import { MULTICALL3, checkNamedId, isLoopback, refuseToSign } from "./contracts.js";
import { formatters } from "./formatters.js";
import { GAS_PRICE_ORACLE, withAdvice } from "./op-stack.js";
import { rpc } from "./rpc.js";

const nativeCurrency = { name: "Ether", symbol: "ETH", decimals: 18 };
const L1_NAMES: Record<number, string> = { 1: "Ethereum", 31337: "Local L1", 560048: "Hoodi", 11155111: "Sepolia" };

/** viem gives its blocks, deposits and receipts Tandem's members. */
export type TandemChain = Chain & { formatters: typeof formatters };
export type ChainParameters = {
  id: number;
  name: string;
  rpc: string;
  /** L1's chain id. */
  sourceId?: number;
  /** The chain's contract on L1. The bridge needs it, unless the node is on loopback. */
  contract?: Address;
  /** The node is your own, so its word counts for an outcome and for the price of gas, as on loopback. */
  trusted?: boolean;
  /** Whether it has the predeploy that viem's OP Stack actions ask for fees. */
  gasPriceOracle?: boolean;
  /** Whether it has Multicall3 at the usual address, which viem's `multicall` and wagmi use. */
  multicall3?: boolean;
};

function pinOf(address: Address, sourceId?: number): Chain["contracts"] {
  return { tandem: sourceId ? { [sourceId]: { address } } : { address } };
}

/** The same chain with what is given. */
export function withSettings(chain: Chain, { contract, trusted }: Partial<ChainParameters>): Chain {
  return {
    ...chain,
    ...(contract && { contracts: withAdvice({ ...chain.contracts, ...pinOf(contract, chain.sourceId) }) }),
    custom: { ...chain.custom, trusted: trusted ?? chain.custom?.trusted === true },
  };
}

export function defineTandemChain({
  id,
  name,
  rpc,
  sourceId,
  contract,
  trusted,
  gasPriceOracle,
  multicall3,
}: ChainParameters): TandemChain {
  const contracts = withAdvice({
    ...(contract && pinOf(contract, sourceId)),
    ...(gasPriceOracle && { gasPriceOracle: { address: GAS_PRICE_ORACLE } }),
    ...(multicall3 && { multicall3: { address: MULTICALL3 } }),
  });
  return {
    id,
    name,
    nativeCurrency,
    rpcUrls: { default: { http: [rpc] } },
    blockTime: 1000,
    sourceId,
    contracts,
    formatters,
    custom: { trusted: trusted === true },
  };
}

export function defineL1(id: number, rpc: string): Chain {
  return {
    id,
    name: L1_NAMES[id] ?? "L1",
    nativeCurrency,
    rpcUrls: { default: { http: [rpc] } },
    blockTime: id === 31337 ? 1000 : 12_000,
    ...(id in L1_NAMES && id !== 31337 && { contracts: { multicall3: { address: MULTICALL3 } } }),
  };
}

/**
 * The chain that a node serves. Without `contract`, only a node on loopback names that, or one that is `trusted`, as
 * by a page that its own operator serves. With any other node, nothing is signed unless `chainId` confirms its id.
 */
export async function fetchChain(
  url: string,
  contract?: Address,
  { trusted, chainId }: { trusted?: boolean; chainId?: number } = {},
): Promise<TandemChain> {
  const node = createClient({ transport: http(url) });
  const [status, l1, oracle, multicall3] = await Promise.all([
    rpc(node, "tandem_status"),
    rpc(node, "tandem_l1Contracts"),
    getCode(node, { address: GAS_PRICE_ORACLE }),
    getCode(node, { address: MULTICALL3 }),
  ]);
  const id = Number(status.chainId),
    sourceId = l1 ? Number(l1.l1ChainId) : undefined,
    isOwn = trusted ?? isLoopback(url);
  checkNamedId(id, chainId);
  const chain = defineTandemChain({
    id,
    name: status.chain || `Chain ${id}`,
    rpc: url,
    sourceId,
    contract: contract ?? (isOwn ? l1?.chain : undefined),
    trusted,
    gasPriceOracle: oracle !== undefined,
    multicall3: multicall3 !== undefined,
  });
  // So viem's own actions refuse too, whichever client has this chain.
  return isOwn || chainId !== undefined ? chain : { ...chain, serializers: { transaction: refuseToSign } };
}

/** The same chain at /encrypted, where the node reads each transaction, encrypts it and pays for the envelope. */
export function withEncryption<C extends Chain>(chain: C): C {
  const urls = chain.rpcUrls.default.http.map((url) => url.replace(/(\/encrypted)?\/*(?=\?|$)/, "/encrypted"));
  return { ...chain, rpcUrls: { default: { http: urls } } };
}

/** The same chain without Tandem's formatters, as in release 0.3: the quantities in `tandem` and `mint` stay in hex. */
export function withoutFormatters(chain: Chain): Chain {
  return { ...chain, formatters: undefined };
}

/** The chains of `tandem testnet up`, at its default ports. */
export const localL1 = defineL1(31337, "http://127.0.0.1:8654");
export const localChain = defineTandemChain({
  id: 271828,
  name: "Tandem local",
  rpc: "http://127.0.0.1:8645",
  sourceId: 31337,
  gasPriceOracle: true,
  multicall3: true,
});
export const localSecondChain = defineTandemChain({
  id: 271829,
  name: "Tandem local 2",
  rpc: "http://127.0.0.1:8745",
  sourceId: 31337,
  multicall3: true,
});
