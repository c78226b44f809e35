// The root of Ethereum's Merkle Patricia trie of a list, in which a block commits to its transactions and receipts.
import { type Hash, type Hex, keccak256, numberToHex, size, toRlp } from "viem";

export type Rlp = Hex | Rlp[];
/** `path` has a hexadecimal digit for each nibble of the key. */
type Leaf = { path: string; value: Hex };

/** An integer as RLP takes it. */
export const rlpInteger = (value: Hex | number): Hex => (BigInt(value) === 0n ? "0x" : numberToHex(BigInt(value)));

/** The hex-prefix encoding. */
const compact = (path: string, isLeaf: boolean): Hex =>
  `0x${(isLeaf ? 2 : 0) + (path.length % 2)}${path.length % 2 ? "" : "0"}${path}`;

function reference(node: Rlp): Rlp {
  const encoded = toRlp(node);
  return size(encoded) < 32 ? node : keccak256(encoded);
}

/** The leaves' paths agree up to `depth`. None begins with another, so no branch has a value. */
function nodeOf(leaves: Leaf[], depth: number): Rlp {
  const [first] = leaves;
  if (!first) return "0x";
  if (leaves.length === 1) return [compact(first.path.slice(depth), true), first.value];
  let end = depth;
  while (leaves.every(({ path }) => path[end] === first.path[end])) end++;
  if (end > depth) return [compact(first.path.slice(depth, end), false), reference(nodeOf(leaves, end))];
  const groups = [..."0123456789abcdef"].map((nibble) => leaves.filter(({ path }) => path[depth] === nibble));
  return [...groups.map((group) => reference(nodeOf(group, depth + 1))), "0x"];
}

export function listRoot(values: Hex[]): Hash {
  const leaves = values.map((value, index) => ({ path: toRlp(rlpInteger(index)).slice(2), value }));
  return keccak256(toRlp(nodeOf(leaves, 0)));
}
