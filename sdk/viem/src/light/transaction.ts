// A transaction of JSON-RPC, read into the bytes that a block's trie holds. executor/ethereum.h specifies them.
import {
  type Address,
  type Hash,
  type Hex,
  type Signature,
  BaseError,
  keccak256,
  numberToHex,
  recoverAddress,
} from "viem";
import { serializeTransaction } from "viem/op-stack";
import type { Header } from "./header.js";
import { check, checkSame, invalid, readBytes, readHexQuantity, readList, readObject } from "./untrusted.js";

type Answer = Record<string, unknown>;
type Common = { type: Hex; from: Address; to: Address | null; gas: Hex; value: Hex; input: Hex; chainId?: Hex };
type Fees = { gasPrice: Hex } | { maxFeePerGas: Hex; maxPriorityFeePerGas: Hex };
type Access = { address: Address; storageKeys: Hash[] };
type Authorization = Record<"chainId" | "address" | "nonce" | "yParity" | "r" | "s", Hex>;
type Signed = Record<"nonce" | "v" | "r" | "s", Hex> &
  Fees & { yParity?: Hex; accessList?: Access[]; authorizationList?: Authorization[] };
/** All but `from` are bound by the transaction's bytes. */
type Members = Common & Signed & { sourceHash?: Hash; mint?: Hex };

export const DEPOSIT = "0x7e";
const SIGNED_TYPES: Record<Hex, string> = { "0x0": "legacy", "0x1": "eip2930", "0x2": "eip1559", "0x4": "eip7702" };

const readAll = <T>(value: unknown, name: string, read: (item: unknown) => T): T[] =>
  readList(value, name, 0, Infinity).map((item) => read(item));
const quantities = <Name extends string>(answer: Answer, ...names: Name[]) =>
  Object.fromEntries(names.map((name) => [name, readHexQuantity(answer[name], name, 256)])) as Record<Name, Hex>;

function readAccess(item: unknown): Access {
  const { address, storageKeys } = readObject(item, "an entry of accessList");
  return {
    address: readBytes(address, "an address of accessList", 20),
    storageKeys: readAll(storageKeys, "storageKeys", (key) => readBytes(key, "a storage key", 32)),
  };
}

function readAuthorization(item: unknown): Authorization {
  const answer = readObject(item, "an authorization");
  return {
    address: readBytes(answer.address, "an authorization's address", 20),
    ...quantities(answer, "chainId", "nonce", "yParity", "r", "s"),
  };
}

function readMembers(answer: Answer, chainId: bigint): Members {
  const common = {
    ...quantities(answer, "type", "gas", "value"),
    from: readBytes(answer.from, "from", 20),
    to: answer.to === null ? null : readBytes(answer.to, "to", 20),
    input: readBytes(answer.input, "input"),
  };
  const { type } = common,
    onChain = { ...common, chainId: numberToHex(chainId) };
  if (type === DEPOSIT) {
    const own = { ...quantities(answer, "mint"), sourceHash: readBytes(answer.sourceHash, "sourceHash", 32) };
    return { ...onChain, ...own, nonce: "0x0", gasPrice: "0x0", v: "0x0", r: "0x0", s: "0x0" };
  }
  check(SIGNED_TYPES[type], "a transaction has an unknown type");
  const signed = quantities(answer, "nonce", "v", "r", "s"),
    v = BigInt(signed.v),
    isProtected = type !== "0x0" || v > 28n,
    // viem would encode some other values of v as it does these.
    parity = type !== "0x0" ? v : v - (isProtected ? 35n + 2n * chainId : 27n);
  check(parity === 0n || parity === 1n, "a transaction's v is not of this chain");
  if (type === "0x0") return { ...(isProtected ? onChain : common), ...signed, ...quantities(answer, "gasPrice") };
  return {
    ...onChain,
    ...signed,
    ...(type === "0x1" ? quantities(answer, "gasPrice") : quantities(answer, "maxFeePerGas", "maxPriorityFeePerGas")),
    yParity: signed.v,
    accessList: readAll(answer.accessList, "accessList", readAccess),
    ...(type === "0x4" && {
      authorizationList: readAll(answer.authorizationList, "authorizationList", readAuthorization),
    }),
  };
}

/** viem's types have numbers for nonces and chain ids, which a block may exceed. Its code takes bigints too. */
function serialize(members: Members, signature?: Signature): Hex {
  const { type, from, to, input, sourceHash, accessList, authorizationList } = members;
  const integers = (source: object, pattern: RegExp) =>
    Object.fromEntries(Object.entries(source).flatMap(([name, v]) => (pattern.test(name) ? [[name, BigInt(v)]] : [])));
  const transaction = {
    ...integers(members, /^(chainId|nonce|gas|gasPrice|max\w+|value|mint)$/),
    ...{ type: SIGNED_TYPES[type] ?? "deposit", from, to, data: input, sourceHash, accessList },
    authorizationList: authorizationList?.map((one) => ({
      ...one,
      ...integers(one, /^(chainId|nonce)$/),
      yParity: BigInt(one.yParity) || 0,
    })),
  };
  try {
    return serializeTransaction(transaction as never, signature);
  } catch (error) {
    throw error instanceof BaseError ? invalid("a transaction has no encoding") : error;
  }
}

/** Checks only the form. The caller compares `bytes` or `hash` with what it trusts. */
export class Transaction {
  readonly members: Members;
  readonly bytes: Hex;
  /** Answers have this and never the alias: a node could call any transaction forced, and give it another's hash. */
  readonly hash: Hash;
  /** What the node calls it. For a forced transaction that is its entry's hash, which no root binds. */
  readonly alias: Hash;
  private readonly signature: Signature;
  private sender?: Promise<string | null>;

  constructor(answer: Answer, chainId: bigint) {
    const { r, s, v } = (this.members = readMembers(answer, chainId));
    this.signature = { r, s, v: BigInt(v) };
    this.bytes = serialize(this.members, this.signature);
    this.hash = this.members.sourceHash ?? keccak256(this.bytes);
    this.alias = this.members.sourceHash ?? readBytes(answer.hash, "a transaction's hash", 32);
  }

  /** What it pays for each gas in that block, before a rebate. */
  gasPrice(header: Header | null): Hex {
    const { members } = this;
    if ("gasPrice" in members) return members.gasPrice;
    const price = header && BigInt(header.baseFeePerGas) + BigInt(members.maxPriorityFeePerGas);
    return price !== null && price < BigInt(members.maxFeePerGas) ? numberToHex(price) : members.maxFeePerGas;
  }

  /** Recovery costs far more than the other checks, so it waits until an answer names the sender. */
  async checkSender(): Promise<void> {
    const { members, signature } = this;
    if (members.type === DEPOSIT) return;
    this.sender ??= recoverAddress({ hash: keccak256(serialize(members)), signature }).catch(() => null);
    check((await this.sender)?.toLowerCase() === members.from, "a transaction's from is not its signer");
  }

  /** As JSON-RPC has it, at that place or pending. */
  format(header: Header | null, index: number): Answer {
    return {
      ...this.members,
      hash: this.hash,
      gasPrice: this.gasPrice(header),
      blockHash: header && header.hash,
      blockNumber: header && header.number,
      blockTimestamp: header && header.timestamp,
      transactionIndex: header && numberToHex(index),
    };
  }

  /** Throws unless the node's answer is that of `format`. */
  checkAnswer(answer: unknown, header: Header | null, index: number): void {
    checkSame(answer, { ...this.format(header, index), hash: this.alias }, "transaction");
  }
}
