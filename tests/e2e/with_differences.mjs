// The same transactions and the same questions on Tandem and on anvil, compared value by value. Where anvil departs from
// go-ethereum, the case states go-ethereum's answer; docs/reference/rpc.md lists those cases.
import assert from "node:assert/strict";
import { encodeFunctionData, fromRlp, getContractAddress, keccak256, pad, toHex, toRlp } from "viem";
import { besideAnvil } from "./anvil.mjs";
import { compileAll, rpc, steps } from "./common.mjs";

// The seventh account of a development network and of anvil; nothing else here uses it.
const KEY = "0x92db14e403b83dfe3df233f83dfa3a0d7096f21ca9b0d6d6b8d88b2b4ec1564e";
const UNKNOWN = pad("0x1");
const FAR = "0xffffff";
const REFUSED = Symbol("an error");

// Without what depends on the block that a transaction happened to get into.
const PLACED = new Set(["blockHash", "blockNumber", "blockTimestamp", "gasPrice", "effectiveGasPrice", "tandem", "blobGasPrice",
  "blobGasUsed"]);
const unplaced = (value) => JSON.parse(JSON.stringify(value, (key, v) => PLACED.has(key) ? undefined : v));

function logCases(address, topic) {
  const within = (more) => (at) => ["eth_getLogs", { fromBlock: at.first, toBlock: at.number, ...more }];
  const range = (make) => (at) => ["eth_getLogs", { address, ...make(at) }];
  return {
    "logs: all": within({}),
    "logs: by address": within({ address }),
    "logs: an empty list of addresses": within({ address: [] }),
    "logs: null members": within({ address: null, topics: null }),
    "logs: no topics": within({ topics: [] }),
    "logs: a topic": within({ topics: [topic] }),
    "logs: alternatives": within({ topics: [[UNKNOWN, topic]] }),
    "logs: null among alternatives": within({ topics: [[UNKNOWN, null]] }),
    "logs: an empty position": within({ topics: [[]] }),
    "logs: the second topic": within({ topics: [null, pad("0x5")] }),
    "logs: more wildcards than a log has topics": [within({ topics: [null, null, null] }), []],
    "logs: five topics": within({ topics: [null, null, null, null, null] }),
    "logs: a short topic": within({ topics: ["0x05"] }),
    "logs: earliest to latest": range(() => ({ fromBlock: "earliest", toBlock: "latest" })),
    "logs: up to pending": range((at) => ({ fromBlock: at.first, toBlock: "pending" })),
    "logs: by block hash": range((at) => ({ blockHash: at.hash })),
    "logs: an unknown block hash": range(() => ({ blockHash: UNKNOWN })),
    "logs: a block hash and a range": range((at) => ({ blockHash: at.hash, fromBlock: at.first })),
    "logs: in reverse": [range((at) => ({ fromBlock: at.number, toBlock: at.first })), REFUSED],
    "logs: from beyond the head": range(() => ({ fromBlock: FAR })),
    "logs: to beyond the head": [range((at) => ({ fromBlock: at.first, toBlock: FAR })), REFUSED],
    "filters: an unknown id": () => ["eth_getFilterChanges", "0x1"],
    "filters: logs of an unknown id": () => ["eth_getFilterLogs", "0x1"],
    "filters: uninstalling an unknown id": () => ["eth_uninstallFilter", "0x1"],
  };
}

function lookupCases(address, hash, failedCreation) {
  return {
    "a transaction": () => ["eth_getTransactionByHash", hash],
    "a receipt": () => ["eth_getTransactionReceipt", hash],
    "a failed creation's receipt": () => ["eth_getTransactionReceipt", failedCreation],
    "a block's receipts": (at) => ["eth_getBlockReceipts", at.hash],
    "receipts beyond the head": () => ["eth_getBlockReceipts", FAR],
    "receipts of an unknown hash": () => ["eth_getBlockReceipts", UNKNOWN],
    "an unknown block hash": () => ["eth_getBlockByHash", UNKNOWN, true],
    "a count beyond the head": [() => ["eth_getBlockTransactionCountByNumber", FAR], null],
    "a count of an unknown hash": () => ["eth_getBlockTransactionCountByHash", UNKNOWN],
    "uncles beyond the head": [() => ["eth_getUncleCountByBlockNumber", FAR], null],
    "an index beyond the block": (at) => ["eth_getTransactionByBlockNumberAndIndex", at.number, "0x1"],
    "an index in an unknown block": () => ["eth_getTransactionByBlockHashAndIndex", UNKNOWN, "0x0"],
    "state beyond the head": () => ["eth_getBalance", address, FAR],
    "state of an unknown hash": () => ["eth_getCode", address, { blockHash: UNKNOWN }],
    "state by block hash": (at) => ["eth_getStorageAt", address, "0x0", { blockHash: at.hash }],
    "several slots": () => ["eth_getStorageValues", { [address]: [pad("0x0"), pad("0x1")] }, "latest"],
    "a raw transaction": () => ["debug_getRawTransaction", hash],
    "a raw transaction by index": (at) => ["eth_getRawTransactionByBlockHashAndIndex", at.hash, "0x0"],
    "a hash": () => ["web3_sha3", "0x1234"],
    "the CREATE2 deployer": () => ["eth_getCode", "0x4e59b44847b379578588920cA78FbF26c0B4956C", "latest"],
  };
}

// Fees differ, so the sender's balance and the coinbase do. anvil also lists empty accounts, and no code hashes.
function comparablePrestate(accounts, sender, coinbases) {
  const exists = (a) => a.nonce || a.code || [a.balance ?? 0, ...Object.values(a.storage ?? {})].some((v) => BigInt(v) !== 0n);
  return Object.fromEntries(Object.entries(accounts)
    .filter(([address, a]) => !coinbases.includes(address) && exists(a))
    .map(([address, { balance, nonce, code, storage }]) => [address,
      { balance: address === sender ? undefined : balance, nonce: nonce || undefined, code, storage }]));
}

export const withDifferences = (http) => besideAnvil(http, KEY, async (other, account, send) => {
  const { Root } = compileAll("Traces.sol");
  const sender = account.address.toLowerCase();
  const address = getContractAddress({ from: sender, nonce: 0n }).toLowerCase();
  const call = (functionName) => encodeFunctionData({ abi: Root.abi, functionName });
  for (const payee of [pad("0xbeef", { size: 20 }), pad("0xdead", { size: 20 })]) { // earlier runs of Root have paid them
    await rpc(other, "anvil_setBalance", [payee, await rpc(http, "eth_getBalance", [payee, "latest"])]);
  }
  const created = await send(null, Root.bytecode, 1000n);
  const failedCreation = await send(null, "0xfe");
  const hash = await send(address, call("all"), 100n);
  const sides = await Promise.all([http, other].map(async (url) => {
    const [first, last] = await Promise.all([created, hash].map((one) => rpc(url, "eth_getTransactionReceipt", [one])));
    const block = await rpc(url, "eth_getBlockByHash", [last.blockHash, false]);
    return { url, first: first.blockNumber, number: last.blockNumber, hash: last.blockHash, block };
  }));
  const both = (make) => Promise.all(sides.map((at) => {
    const [method, ...params] = make(at);
    return rpc(at.url, method, params).then(unplaced, (error) => error.code === -32601 ? Promise.reject(error) : REFUSED);
  }));
  const compare = (entry) => async () => {
    const [ours, theirs] = await both(Array.isArray(entry) ? entry[0] : entry);
    assert.deepEqual(ours, Array.isArray(entry) ? entry[1] : theirs);
    if (Array.isArray(entry)) assert.notDeepEqual(theirs, entry[1], "anvil agrees now");
  };
  const cases = { ...logCases(address, keccak256(toHex("Set(uint256,address)"))), ...lookupCases(address, hash, failedCreation) };
  const state = (accounts) => comparablePrestate(accounts, sender, sides.map((at) => at.block.miner));
  return steps("anvil", [
    ...Object.entries(cases).map(([name, entry]) => [name, compare(entry)]),
    ["a raw block", async () => {
      const { block } = sides[0];
      const [header, transactions, uncles] = fromRlp(await rpc(http, "debug_getRawBlock", [block.hash]));
      const names = ["parentHash", "sha3Uncles", "miner", "stateRoot", "transactionsRoot", "receiptsRoot", "logsBloom", "difficulty",
        "number", "gasLimit", "gasUsed", "timestamp", "extraData", "mixHash", "nonce", "baseFeePerGas"];
      const number = (hex) => BigInt(`0x0${hex.slice(2)}`);
      assert.deepEqual(header.map(number), names.map((name) => number(block[name])));
      assert.deepEqual([transactions.map((raw) => keccak256(raw)), uncles], [block.transactions, []]);
      assert.deepEqual(fromRlp(await rpc(http, "debug_getRawHeader", [block.number])), header);
    }],
    ["raw receipts give anvil's receipts root", async () => {
      const [raw] = await rpc(http, "debug_getRawReceipts", [sides[0].number]);
      assert.equal(keccak256(toRlp(["0x2080", raw])), sides[1].block.receiptsRoot); // a trie of one leaf, key rlp(0)
    }],
    ...[created, hash].flatMap((one, i) => [
      [`prestate ${i}`, async () => {
        const [ours, theirs] = await both(() => ["debug_traceTransaction", one, { tracer: "prestateTracer" }]);
        assert.deepEqual(state(ours), state(theirs));
      }],
      [`state diff ${i}`, async () => {
        const options = { tracer: "prestateTracer", tracerConfig: { diffMode: true } };
        const [ours, theirs] = await both(() => ["debug_traceTransaction", one, options]);
        assert.deepEqual([state(ours.pre), state(ours.post)], [state(theirs.pre), state(theirs.post)]);
      }],
    ]),
    ["a simulation", async () => {
      await send(null, Root.bytecode, 1000n);
      const to = getContractAddress({ from: sender, nonce: 3n });
      const calls = ["leaf", "fails", "all"].map((name) => ({ from: sender, to, data: call(name) }));
      const answers = await Promise.all(sides.map(({ url }) =>
        rpc(url, "eth_simulateV1", [{ blockStateCalls: calls.map((one) => ({ calls: [one] })) }, "latest"])));
      const [ours, theirs] = answers.map((blocks) => blocks.map(({ calls: [{ status, gasUsed, returnData, logs }] }) =>
        [status, gasUsed, status === "0x1" && returnData, logs.map((log) => [log.address, log.topics, log.data])]));
      assert.deepEqual(ours, theirs);
      assert.deepEqual(ours.map(([status]) => status), ["0x1", "0x0", "0x1"]);
    }],
  ]);
});
