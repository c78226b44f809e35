// The mock node's blocks, transactions and receipts, by executor/ethereum.h. They share only the trie with the client;
// node.mjs compares them with a real node's.
import { secp256k1 } from "@noble/curves/secp256k1.js";
import { concat, getCreateAddress, keccak256, pad, toBytes, toHex, toRlp } from "viem";
import { privateKeyToAddress } from "viem/accounts";
import { listRoot } from "../../src/light/trie.js";

const DYNAMIC = "chainId nonce maxPriorityFeePerGas maxFeePerGas gas to value input accessList";
/** What each type encodes before its signature. */
const PAYLOADS = {
  "0x0": "nonce gasPrice gas to value input",
  "0x1": "chainId nonce gasPrice gas to value input accessList",
  "0x2": DYNAMIC,
  "0x4": `${DYNAMIC} authorizationList`,
  "0x7e": "sourceHash from to mint value gas isSystem input",
};
const HEADER =
  "parentHash sha3Uncles miner stateRoot transactionsRoot receiptsRoot logsBloom difficulty number gasLimit gasUsed " +
  "timestamp extraData mixHash nonce baseFeePerGas";
const ITEMS = { accessList: "address storageKeys", authorizationList: "chainId address nonce yParity r s" };

/** A quantity of zero is the only value with one digit that RLP leaves empty. */
const rlpOf = (object, names) =>
  names.split(" ").map((name) => {
    const value = object[name] ?? "0x";
    return ITEMS[name] ? value.map((item) => rlpOf(item, ITEMS[name])) : value === "0x0" ? "0x" : value;
  });
const typed = (type, list) => concat([type === "0x0" ? "0x" : pad(type, { size: 1 }), toRlp(list)]);
const encode = (tx) => typed(tx.type, rlpOf(tx, PAYLOADS[tx.type] + (tx.type === "0x7e" ? "" : " v r s")));

export function signDigest(digest, secret) {
  const bytes = secp256k1.sign(toBytes(digest), toBytes(secret), { prehash: false, format: "recovered" });
  return secp256k1.Signature.fromBytes(bytes, "recovered");
}

/** `tx` has the members of JSON-RPC that its type encodes. A legacy one may have a `chainId`. */
export function signTransaction(tx, secret) {
  const isProtectedLegacy = tx.type === "0x0" && tx.chainId,
    payload = rlpOf(tx, PAYLOADS[tx.type] + (isProtectedLegacy ? " chainId none none" : "")),
    { r, s, recovery } = signDigest(keccak256(typed(tx.type, payload)), secret);
  const v = BigInt(recovery) + (isProtectedLegacy ? 35n + 2n * BigInt(tx.chainId) : tx.type === "0x0" ? 27n : 0n),
    signed = { ...tx, from: privateKeyToAddress(secret).toLowerCase(), v: toHex(v), r: toHex(r), s: toHex(s) };
  return { ...signed, hash: keccak256(encode(signed)), ...(tx.type !== "0x0" && { yParity: signed.v }) };
}

function bloomOf(logs) {
  const bloom = new Uint8Array(256);
  for (const value of logs.flatMap(({ address, topics }) => [address, ...topics])) {
    const hash = toBytes(keccak256(value));
    for (const at of [0, 2, 4]) bloom[255 - (((hash[at] & 7) << 5) | (hash[at + 1] >> 3))] |= 1 << (hash[at + 1] & 7);
  }
  return toHex(bloom);
}

function priceOf({ maxFeePerGas, maxPriorityFeePerGas, gasPrice }, baseFee) {
  if (!maxFeePerGas) return gasPrice;
  const price = BigInt(baseFee) + BigInt(maxPriorityFeePerGas);
  return price < BigInt(maxFeePerGas) ? toHex(price) : maxFeePerGas;
}

function createdBy({ tx: { type, from, to, nonce }, created = null }) {
  return to || type === "0x7e" ? created : getCreateAddress({ from, nonce: BigInt(nonce) }).toLowerCase();
}

/**
 * A block with full transactions, and its receipts. `given` are the header's fields that do not follow from `entries`.
 * An entry has `tx`, and may have `status`, `gasUsed`, `logs`, and for a deposit `created`.
 */
export function seal(given, entries) {
  let gas = 0n,
    logCount = 0;
  const outcomes = entries.map(({ status = "0x1", gasUsed = "0x5208", logs = [] }) => {
    return { status, gasUsed, cumulativeGasUsed: toHex((gas += BigInt(gasUsed))), logsBloom: bloomOf(logs), logs };
  });
  const encodeOutcome = (outcome, i) =>
    typed(entries[i].tx.type, [
      ...rlpOf(outcome, "status cumulativeGasUsed logsBloom"),
      outcome.logs.map((log) => rlpOf(log, "address topics data")),
    ]);
  const header = {
    ...given,
    sha3Uncles: keccak256(toRlp([])),
    transactionsRoot: listRoot(entries.map(({ tx }) => encode(tx))),
    receiptsRoot: listRoot(outcomes.map(encodeOutcome)),
    logsBloom: bloomOf(outcomes.flatMap(({ logs }) => logs)),
    difficulty: "0x0",
    totalDifficulty: "0x0",
    gasUsed: toHex(gas),
    nonce: pad("0x", { size: 8 }),
  };
  header.hash = keccak256(toRlp(rlpOf(header, HEADER)));
  const place = (i) => ({ blockHash: header.hash, blockNumber: header.number, transactionIndex: toHex(i) }),
    blockTimestamp = header.timestamp,
    transactions = entries.map(({ tx }, i) => {
      return { ...tx, ...place(i), blockTimestamp, gasPrice: priceOf(tx, header.baseFeePerGas) };
    });
  const receipts = transactions.map(({ hash: transactionHash, type, from, to, gasPrice }, i) => {
    const own = { ...place(i), transactionHash };
    return {
      ...{ ...outcomes[i], ...own, type, from, to },
      effectiveGasPrice: gasPrice,
      contractAddress: createdBy(entries[i]),
      logs: outcomes[i].logs.map((log) => {
        return { ...log, ...own, blockTimestamp, logIndex: toHex(logCount++), removed: false };
      }),
    };
  });
  return { header, block: { ...header, transactions, uncles: [] }, receipts };
}
