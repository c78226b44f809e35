// The light client as a viem transport: docs/use/light-client.md.
import {
  type Address,
  type EIP1193RequestFn,
  type Hash,
  type Hex,
  type Transport,
  createClient,
  http,
  isAddress,
  isAddressEqual,
  numberToHex,
} from "viem";
import { readContract } from "viem/actions";
import { bridgeAbi, chainAbi } from "../abi.js";
import { MULTICALL3 } from "../contracts.js";
import { TandemError } from "../errors.js";
import { despiteLag } from "../lag.js";
import { bridgedCodeHash, readBalance } from "./balances.js";
import { HISTORY_METHODS } from "./history-methods.js";
import { History } from "./history.js";
import {
  type Item,
  type PlainCall,
  addressArgument,
  encodeItems,
  encodeOutcomes,
  readItems,
  readOutcomes,
  readPlainCall,
  refuseHiddenBalance,
} from "./multicall.js";
import { type Node, type Read, type RpcCall, Reader } from "./reader.js";
import { nodeFailure, unverifiable } from "./untrusted.js";

export type VerifiedTransportParameters = {
  /** A node of the chain, which is not trusted: its URL, or a transport. */
  rpc: string | Transport;
  /** An endpoint of L1, which is trusted: its URL, or a transport. */
  l1: string | Transport;
  /** The chain's contract on L1, from a source that you trust. */
  contract: Address;
  /** How old a block may be, in milliseconds. The default is a minute. */
  maxAge?: number;
  /** How many blocks behind the newest a block, transaction, receipt or log may be. The default is 256. */
  maxDepth?: number;
  /**
   * Methods that go to the node unchecked. Balances, nonces, storage and code at `latest` are verified even then, but
   * blocks, transactions, receipts and logs are not.
   */
  unverified?: readonly string[];
};

/** What differs between the clients of one transport, and between their requests. */
type Caller = { node: Node; multicall3: Address };

const GET_ETH_BALANCE = "0x4d2301cc",
  BALANCE_OF = "0x70a08231";
/** EIP-2935's contract. Its slots are outside the state tree, so a valid proof of one would have a false value. */
const HISTORY = "0x0000f90827f1c53a10cb7a02335b175320002935";

/** A block with 16,384 transactions is above what viem takes by default. */
const ANSWER_BYTES_MAX = 64 << 20;

const transportOf = (endpoint: string | Transport): Transport =>
  typeof endpoint === "string" ? http(endpoint, { maxResponseBodySize: ANSWER_BYTES_MAX }) : endpoint;
const isLatest = (rest: unknown[]): boolean => rest.length <= 1 && (rest[0] ?? "latest") === "latest";
const word = (value: bigint): Hex => numberToHex(value, { size: 32 });

function addressOf(value: unknown, name: string): Address {
  if (typeof value === "string" && isAddress(value, { strict: false })) return value;
  throw new TandemError(`${name} must be an address, and is ${String(value)}.`);
}

function slotOf(value: unknown): bigint {
  if (typeof value === "string" && /^0x[0-9a-f]{1,64}$/i.test(value)) return BigInt(value);
  throw new TandemError(`A slot must be hexadecimal with at most 32 bytes, and is ${String(value)}.`);
}

/** Rejects with the signal's reason at once, also while the work waits for something that other reads share. */
async function unlessAborted<T>(signal: AbortSignal | undefined, work: () => Promise<T>): Promise<T> {
  signal?.throwIfAborted();
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal?.reason as Error);
    signal?.addEventListener("abort", abort, { once: true });
    work()
      .then(resolve, reject)
      .finally(() => signal?.removeEventListener("abort", abort));
  });
}

/**
 * A transport that verifies balances, nonces, storage and code at `latest`, and recent blocks, transactions, receipts
 * and logs, against the validators' signatures. What fails a check or cannot be checked throws an
 * `UnverifiedRequestError`. Its clients share what it has verified.
 */
export function verifiedTransport(parameters: VerifiedTransportParameters): Transport<"verified"> {
  const { maxAge = 60_000, maxDepth = 256, unverified = [] } = parameters;
  for (const name of ["rpc", "l1"] as const)
    if (!parameters[name]) throw new TandemError(`verifiedTransport needs ${name}, as a URL or a transport.`);
  if (!Number.isFinite(maxAge) || maxAge <= 0)
    throw new TandemError("maxAge must be a positive number of milliseconds.");
  if (!Number.isSafeInteger(maxDepth) || maxDepth < 0)
    throw new TandemError("maxDepth must be a whole number of blocks, 0 or more.");
  if (!Array.isArray(unverified)) throw new TandemError("unverified must be a list of methods.");
  const chain = { address: addressOf(parameters.contract, "contract"), abi: chainAbi },
    direct = createClient({ transport: transportOf(parameters.l1), ccipRead: false }),
    askL1 = (call: RpcCall) => despiteLag(() => direct.request(call as never)),
    l1 = { ...direct, request: askL1 as typeof direct.request },
    reader = new Reader(l1, chain.address, maxAge),
    history = new History(BigInt(maxDepth));
  let bridged: Hash | undefined;

  async function readBridgedCodeHash(): Promise<Hash> {
    const address = await readContract(l1, { ...chain, functionName: "bridge" });
    return bridgedCodeHash(await readContract(l1, { address, abi: bridgeAbi, functionName: "l2Bridge" }));
  }

  /** Null if the call is of a kind that cannot be verified. */
  async function answerCall({ node, multicall3 }: Caller, { to, data }: PlainCall): Promise<Hex | null> {
    const owner = isAddressEqual(to, multicall3) && addressArgument(data, GET_ETH_BALANCE);
    if (owner) return word((await reader.read(node, (read) => read.state(owner))).account.balance);
    const holder = addressArgument(data, BALANCE_OF);
    if (!holder) return null;
    const codeHash = (bridged ??= await readBridgedCodeHash()),
      balance = await reader.read(node, (read) => readBalance(read, { token: to, holder }, codeHash));
    return balance === null ? null : word(balance);
  }

  /** The node gets only the items that cannot be verified, so its answer cannot replace another. */
  async function answerItems(caller: Caller, items: readonly Item[]): Promise<Hex | null> {
    const known = await Promise.all(items.map((item) => answerCall(caller, { to: item.target, data: item.callData }))),
      others = items.filter((_, i) => known[i] === null);
    for (const { callData } of others) refuseHiddenBalance({ data: callData });
    if (others.length === items.length || (others.length > 0 && !unverified.includes("eth_call"))) return null;
    const call = { method: "eth_call", params: [{ to: caller.multicall3, data: encodeItems(others) }, "latest"] };
    // The node's error would also be that of the verified items.
    const ask = () => caller.node.request(call).catch((error) => Promise.reject(nodeFailure(call.method, error))),
      told = others.length > 0 ? readOutcomes(await ask(), others.length) : [];
    return encodeOutcomes(known.map((returnData) => (returnData ? { success: true, returnData } : told.shift()!)));
  }

  /** Null if the request is of a kind that cannot be verified. */
  async function answer(caller: Caller, method: string, [first, ...rest]: unknown[]): Promise<Hex | null> {
    const read = <T>(work: (read: Read) => Promise<T>): Promise<T> => reader.read(caller.node, work);
    if (method === "eth_chainId") return read(async ({ signers }) => numberToHex(signers.chainId));
    if (!isLatest(method === "eth_getStorageAt" ? rest.slice(1) : rest)) return null;
    const address = (): Address => addressOf(first, `The first parameter of ${method}`);
    switch (method) {
      case "eth_getBalance":
        return numberToHex((await read((one) => one.state(address()))).account.balance);
      case "eth_getTransactionCount":
        return numberToHex((await read((one) => one.state(address()))).account.nonce);
      case "eth_getCode":
        return read(async (one) => one.code(address(), (await one.state(address())).account));
      case "eth_getStorageAt":
        if (address().toLowerCase() === HISTORY) return null;
        return word((await read((one) => one.state(address(), [slotOf(rest[0])]))).values[0]!);
      case "eth_call": {
        const call = readPlainCall(first),
          items = call && isAddressEqual(call.to, caller.multicall3) ? readItems(call.data) : null;
        if (items) return answerItems(caller, items);
        const result = call && (await answerCall(caller, call));
        if (!result) refuseHiddenBalance(first);
        return result;
      }
    }
    return null;
  }

  return ({ chain: served } = {}) => {
    // With retries, the node's Retry-After would decide how long a request takes.
    const { request: send } = transportOf(parameters.rpc)({ chain: served, retryCount: 0 }),
      multicall3 = served?.contracts?.multicall3?.address ?? MULTICALL3;
    async function serve(call: RpcCall, signal?: AbortSignal): Promise<unknown> {
      const node: Node = {
        request: (one) => send(one, { retryCount: 0, signal }),
        requestShared: (one) => send(one, { retryCount: 0 }),
        signal,
      };
      const params: unknown[] = Array.isArray(call.params) ? call.params : [],
        // Checking some requests of a listed method would promise nothing: the node could call any transaction old.
        fromHistory = !unverified.includes(call.method) && HISTORY_METHODS.get(call.method);
      // The caller gets a copy, since the history keeps blocks.
      if (fromHistory)
        return structuredClone(await reader.read(node, (read) => fromHistory({ read, history }, params)));
      const verified = await answer({ node, multicall3 }, call.method, params);
      if (verified !== null) return verified;
      if (unverified.includes(call.method)) return node.request(call);
      throw unverifiable(
        `This ${call.method}`,
        "only balances, nonces, storage and code at the latest block can, and recent blocks with their contents",
      );
    }
    // Without viem's createTransport, which would wrap each error in an UnknownRpcError.
    const request = ((call: RpcCall, { signal }: { signal?: AbortSignal } = {}) =>
      unlessAborted(signal, () => serve(call, signal))) as EIP1193RequestFn;
    return { config: { key: "verified", name: "Tandem light client", type: "verified", request }, request };
  };
}
