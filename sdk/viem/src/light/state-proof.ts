// Checks an answer of eth_getProof against the cursor in it. executor/tree.h specifies the tree and its leaves.
import { type Address, type Hash, type Hex, bytesToBigInt, hexToBytes, keccak256, stringToHex, zeroHash } from "viem";
import { MODULUS } from "./poseidon2-tables.js";
import { DIGEST_ELEMENTS, type Digest, compress, hash } from "./poseidon2.js";
import { UnverifiedRequestError, check, readBytes, readList, readObject, readQuantity } from "./untrusted.js";

type Tree = { root: Digest; leafCount: number };
/** The record of a block's state. Its hash, `commitment`, is what validators sign. */
export type Cursor = {
  commitment: Hash;
  number: bigint;
  timeMs: number;
  consensusHash: Hash;
  /** From version 4 on. */
  executionHash?: Hash;
  rollup: Tree;
  offChain?: Tree;
};
export type Account = { nonce: bigint; balance: bigint; codeHash: Hash; codeSize: number; offChain: boolean };
/** `values` are those of the slots that were asked for. */
export type State = { cursor: Cursor; account: Account; values: bigint[] };

/** `enum td_p2_tag`. */
const TAG = { leaf: 4, node: 5, key: 6, record: 7 };
const DEPTH = 32,
  DIGEST_BYTES = 4 * DIGEST_ELEMENTS,
  LIMB_BITS = 30;
const EMPTY_CODE_HASH = keccak256("0x"),
  EMPTY_CODE_DIGEST = hash(TAG.record, [2 ** LIMB_BITS]);

// The cursor's members and their sizes in bytes, as in executor/chain.h, by the names that eth_getProof gives them.
const members = (count: number, number: number) => ({
  tag: 12,
  treeRoot: DIGEST_BYTES,
  leafCount: count,
  blockNumber: number,
  timestampMs: number,
  epoch: number,
  blockHash: 32,
  baseFeeNext: 32,
  messageCount: number,
  inboxIndex: number,
  inboxHash: 32,
});
const VERSION_2 = {
  ...members(4, 8),
  protocolVersion: 4,
  nativeTarget: 8,
  dataTarget: 8,
  nativeExcess: 8,
  dataExcess: 8,
  feesAndHistory: 116,
};
const VERSION_3 = { ...VERSION_2, offChainRoot: DIGEST_BYTES, offChainLeafCount: 4, open: 1 };
const LAYOUTS: Record<string, number>[] = [members(32, 32), VERSION_2, VERSION_3, { ...VERSION_3, executionHash: 32 }];
const ONLY_ENCODED = ["tag", "feesAndHistory", "open"];

/** viem's `slice` would check the whole string again each time. */
const slice = (bytes: Hex, from: number, to: number): Hex => `0x${bytes.slice(2 + 2 * from, 2 + 2 * to)}`;

function readDigest(value: unknown, name: string): Digest {
  const text = readBytes(value, name, DIGEST_BYTES),
    elements = [];
  for (let at = 2; at < text.length; at += 8) elements.push(parseInt(text.slice(at, at + 8), 16));
  // Otherwise x + MODULUS would hash like x and compare differently, and so prove a present key absent.
  check(Math.max(...elements) < MODULUS, `${name} exceeds the field's modulus`);
  return elements;
}

function readCursor(tandem: Record<string, unknown>): Cursor {
  if (tandem.cursor === undefined)
    throw new UnverifiedRequestError("The node's eth_getProof has no cursor. Use a node of release 0.4 or later.");
  const version = Number(readQuantity(tandem.protocolVersion, "protocolVersion", 32)),
    layout = LAYOUTS[version - 1];
  if (!layout)
    throw new UnverifiedRequestError(`The node names protocol version ${version}. Update the package to read it.`);
  const size = Object.values(layout).reduce((a, b) => a + b),
    encoded = readBytes(tandem.cursor, "cursor", size),
    decoded: Record<string, Hex> = {};
  let at = 0;
  for (const [name, bytes] of Object.entries(layout)) {
    decoded[name] = slice(encoded, at, (at += bytes));
    if (ONLY_ENCODED.includes(name)) continue;
    check(readQuantity(tandem[name], name, 8 * bytes) === BigInt(decoded[name]), `${name} is not the cursor's`);
  }
  check(decoded.tag === stringToHex(version === 1 ? "TandemState1" : "TandemState2"), "the cursor has the wrong tag");
  const commitment = keccak256(encoded);
  check(readBytes(tandem.stateRoot, "stateRoot") === commitment, "stateRoot is not the cursor's hash");
  const tree = (root: string, count: string): Tree => ({
    root: readDigest(decoded[root], root),
    leafCount: Number(decoded[count]),
  });
  return {
    commitment,
    number: BigInt(decoded.blockNumber!),
    timeMs: Number(decoded.timestampMs),
    consensusHash: decoded.blockHash!,
    executionHash: decoded.executionHash,
    rollup: tree("treeRoot", "leafCount"),
    offChain: decoded.offChainRoot && tree("offChainRoot", "offChainLeafCount"),
  };
}

/** Least significant first. */
const limbs = (value: bigint, count: number): number[] =>
  Array.from({ length: count }, (_, i) => Number(BigInt.asUintN(LIMB_BITS, value >> BigInt(LIMB_BITS * i))));
const littleEndian = (bytes: Hex): bigint => bytesToBigInt(hexToBytes(bytes).reverse());
/** Negative, zero or positive, in the order of the tree's keys. */
const compare = (a: Digest, b: Digest): number => a.map((element, i) => element - b[i]!).find(Boolean) ?? 0;

/** The value of `key` in the tree, or null if the proof shows that it has none. */
function provenValue(tree: Tree, key: Digest, proof: unknown, name: string): Digest | null {
  const [first, ...siblings] = readList(proof, name, 1 + DEPTH),
    leaf = readBytes(first, `the leaf of ${name}`, 4 + 3 * DIGEST_BYTES),
    index = Number(slice(leaf, 0, 4));
  const [own, value, next] = [0, 1, 2].map((i) =>
    readDigest(slice(leaf, 4 + i * DIGEST_BYTES, 4 + (i + 1) * DIGEST_BYTES), `the leaf of ${name}`),
  ) as [Digest, Digest, Digest];
  let node = hash(TAG.leaf, [...own, ...value, ...next]);
  for (const [level, text] of siblings.entries()) {
    const sibling = readDigest(text, `a sibling in ${name}`);
    node = (index >>> level) & 1 ? compress(TAG.node, sibling, node) : compress(TAG.node, node, sibling);
  }
  check(index < tree.leafCount && compare(node, tree.root) === 0, `${name} does not lead to its tree's root`);
  if (compare(own, key) === 0) return value;
  check(compare(own, key) < 0 && compare(key, next) < 0, `${name} is about another key`);
  return null;
}

function provenAccount(answer: Record<string, unknown>, cursor: Cursor, address: Address): Account {
  const tandem = readObject(answer.tandem, "tandem"),
    nonce = readQuantity(answer.nonce, "nonce", 64),
    balance = readQuantity(answer.balance, "balance", 256),
    codeSize = readQuantity(tandem.codeSize, "codeSize", 24),
    codeDigest = readDigest(tandem.codeDigest, "codeDigest"),
    shownHash = readBytes(answer.codeHash, "codeHash", 32),
    { offChain } = tandem;
  check(typeof offChain === "boolean", "offChain is not a boolean");
  check(readBytes(answer.address, "address") === address.toLowerCase(), "it is about another address");
  check(answer.storageHash === zeroHash, "storageHash is not zero");
  const isEmpty = nonce + balance + codeSize === 0n,
    codeHash = isEmpty ? EMPTY_CODE_HASH : shownHash;
  check(!isEmpty || shownHash === zeroHash, "an empty account has a codeHash");

  const key = hash(TAG.key, limbs(littleEndian(address), 6)),
    value = provenValue(cursor.rollup, key, answer.accountProof, "accountProof");
  const record = hash(TAG.record, [
    ...limbs(nonce | (BigInt(offChain) << 64n) | (codeSize << 65n), 3),
    ...limbs(balance, 9),
    ...limbs(littleEndian(codeHash), 9),
    ...codeDigest,
  ]);
  check(
    value ? compare(value, record) === 0 : isEmpty && !offChain && compare(codeDigest, EMPTY_CODE_DIGEST) === 0,
    "the account is not the proven one",
  );
  return { nonce, balance, codeHash, codeSize: Number(codeSize), offChain };
}

/** What the answer proves about the state of its cursor. Whether that is the chain's, only a certificate shows. */
export function verifyStateProof(result: unknown, address: Address, slots: bigint[]): State {
  const answer = readObject(result, "the result of eth_getProof"),
    cursor = readCursor(readObject(answer.tandem, "tandem")),
    account = provenAccount(answer, cursor, address),
    proofs = readList(answer.storageProof, "storageProof", slots.length);
  // The proven account chooses the tree: in the other one, each of its slots is absent.
  const tree = account.offChain ? cursor.offChain : cursor.rollup,
    treeName = cursor.offChain && (account.offChain ? "committee" : "rollup");
  check(tree, "an off-chain account precedes protocol version 3");
  const values = slots.map((slot, i) => {
    const entry = readObject(proofs[i], "an entry of storageProof"),
      value = readQuantity(entry.value, "a slot's value", 256);
    check(readQuantity(entry.key, "a slot's key", 256) === slot, "it is about another slot");
    check(entry.tree === treeName, "a slot names the wrong tree");
    const key = hash(TAG.key, [...limbs(littleEndian(address), 6), ...limbs(slot, 9)]),
      proven = provenValue(tree, key, entry.proof, "storageProof");
    check(proven ? compare(proven, limbs(value, 9)) === 0 : value === 0n, "a slot's value is not the proven one");
    return value;
  });
  return { cursor, account, values };
}
