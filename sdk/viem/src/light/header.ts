// A block's Ethereum header, whose Keccak-256 hash is its execution hash. executor/ethereum.h specifies it.
import { type Hash, type Hex, keccak256, toRlp } from "viem";
import { rlpInteger } from "./trie.js";
import { check, checkSame, readBytes, readHexQuantity, readObject } from "./untrusted.js";

/** London's fields in their order, with their sizes in bytes. A quantity has none. */
const FIELDS = {
  parentHash: 32,
  sha3Uncles: 32,
  miner: 20,
  stateRoot: 32,
  transactionsRoot: 32,
  receiptsRoot: 32,
  logsBloom: 256,
  difficulty: null,
  number: null,
  gasLimit: null,
  gasUsed: null,
  timestamp: null,
  extraData: 32,
  mixHash: 32,
  nonce: 8,
  baseFeePerGas: null,
};
type Field = keyof typeof FIELDS;
const NAMES = Object.keys(FIELDS) as Field[];

/** As JSON-RPC has it. `extraData` is the block's consensus hash. */
export type Header = Record<Field | "hash" | "totalDifficulty", Hex>;

export const headerRlp = (header: Record<Field, Hex>): Hex[] =>
  NAMES.map((name) => (FIELDS[name] ? header[name] : rlpInteger(header[name])));

/** Throws unless `result` is the header with that execution hash. */
export function verifyHeader(result: unknown, hash: Hash): Header {
  const answer = readObject(result, "the header");
  const read = (name: Field) =>
    FIELDS[name] ? readBytes(answer[name], name, FIELDS[name]) : readHexQuantity(answer[name], name, 256);
  const fields = Object.fromEntries(NAMES.map((name) => [name, read(name)])) as Record<Field, Hex>;
  check(keccak256(toRlp(headerRlp(fields))) === hash, "a header is not the attested one");
  return checkSame(answer, { ...fields, hash, totalDifficulty: "0x0" }, "header");
}

/**
 * False if the parent is an escape block, or precedes version 4. The execution hash of those is their consensus hash,
 * from which the child's `mixHash` is made.
 */
export const parentHasHeader = ({ parentHash, mixHash }: Header): boolean => keccak256(parentHash) !== mixHash;
