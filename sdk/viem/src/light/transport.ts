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
  numberToHex,
} from "viem";
import { readContract } from "viem/actions";
import { bridgeAbi, chainAbi } from "../abi.js";
import { TandemError } from "../errors.js";
import { bridgedCodeHash, isBatchedBalanceCall, readBalance, readBalanceCall } from "./balances.js";
import { type NodeRequest, Reader } from "./reader.js";
import { UnverifiedRequestError } from "./untrusted.js";

export type VerifiedTransportParameters = {
  /** A node of the chain, which is not trusted: its URL, or a transport. */
  rpc: string | Transport;
  /** An endpoint of L1, which is trusted: its URL, or a transport. */
  l1: string | Transport;
  /** The chain's contract on L1, from a source that you trust. */
  contract: Address;
  /** How old a block may be, in milliseconds. The default is a minute. */
  maxAge?: number;
  /** Methods whose requests go to the node unchecked, if they are of a kind that cannot be verified. */
  unverified?: readonly string[];
};

/** EIP-2935's contract. Its slots are outside the state tree, so a valid proof of one would have a false value. */
const HISTORY = "0x0000f90827f1c53a10cb7a02335b175320002935";

const transportOf = (endpoint: string | Transport): Transport =>
  typeof endpoint === "string" ? http(endpoint) : endpoint;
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

/**
 * A transport that verifies balances, nonces, storage and code at `latest` against the validators' signatures.
 * What fails a check or cannot be checked throws an `UnverifiedRequestError`. Its clients share what it has verified.
 */
export function verifiedTransport(parameters: VerifiedTransportParameters): Transport<"verified"> {
  const { maxAge = 60_000, unverified = [] } = parameters;
  for (const name of ["rpc", "l1"] as const)
    if (!parameters[name]) throw new TandemError(`verifiedTransport needs ${name}, as a URL or a transport.`);
  if (!Number.isFinite(maxAge) || maxAge <= 0)
    throw new TandemError("maxAge must be a positive number of milliseconds.");
  if (!Array.isArray(unverified)) throw new TandemError("unverified must be a list of methods.");
  const chain = { address: addressOf(parameters.contract, "contract"), abi: chainAbi },
    l1 = createClient({ transport: transportOf(parameters.l1), ccipRead: false });
  // With retries, the node's Retry-After would decide how long a request takes.
  const { request: send } = transportOf(parameters.rpc)({ retryCount: 0 }),
    node: NodeRequest = (call) => send(call, { retryCount: 0 }),
    reader = new Reader(node, l1, chain.address, maxAge);
  let bridged: Hash | undefined;

  async function readBridgedCodeHash(): Promise<Hash> {
    const address = await readContract(l1, { ...chain, functionName: "bridge" });
    return bridgedCodeHash(await readContract(l1, { address, abi: bridgeAbi, functionName: "l2Bridge" }));
  }

  /** Null if the request is of a kind that cannot be verified. */
  async function answer(method: string, [first, ...rest]: unknown[]): Promise<Hex | null> {
    if (method === "eth_chainId") return reader.read(async ({ signers }) => numberToHex(signers.chainId));
    if (!isLatest(method === "eth_getStorageAt" ? rest.slice(1) : rest)) return null;
    const address = (): Address => addressOf(first, `The first parameter of ${method}`);
    switch (method) {
      case "eth_getBalance":
        return numberToHex((await reader.read((read) => read.state(address()))).account.balance);
      case "eth_getTransactionCount":
        return numberToHex((await reader.read((read) => read.state(address()))).account.nonce);
      case "eth_getCode":
        return reader.read(async (read) => read.code(address(), (await read.state(address())).account));
      case "eth_getStorageAt":
        if (address().toLowerCase() === HISTORY) return null;
        return word((await reader.read((read) => read.state(address(), [slotOf(rest[0])]))).values[0]!);
      case "eth_call": {
        // Even if eth_call is listed, since the application has asked for a read that it believes to be verified.
        if (isBatchedBalanceCall(first))
          throw new UnverifiedRequestError(
            "A balance in a multicall cannot be verified. Turn off batch.multicall, and read each balance by itself.",
          );
        const call = readBalanceCall(first);
        if (!call) return null;
        const codeHash = (bridged ??= await readBridgedCodeHash()),
          balance = await reader.read((read) => readBalance(read, call, codeHash));
        return balance === null ? null : word(balance);
      }
    }
    return null;
  }

  // Without viem's createTransport, which would wrap each error in an UnknownRpcError.
  const request = (async (call: { method: string; params?: unknown }) => {
    const verified = await answer(call.method, Array.isArray(call.params) ? call.params : []);
    if (verified !== null) return verified;
    if (unverified.includes(call.method)) return node(call);
    throw new UnverifiedRequestError(
      `This ${call.method} cannot be verified: only balances, nonces, storage and code at the latest block can. ` +
        "To trust the node for it, list the method in `unverified`.",
    );
  }) as EIP1193RequestFn;
  return () => ({ config: { key: "verified", name: "Tandem light client", type: "verified", request }, request });
}
