// Every method that wallets and explorers ask for (docs/reference/rpc.md), against anvil's answers to the same
// questions: members of the same names and kinds.
import assert from "node:assert/strict";
import { encodeFunctionData, pad } from "viem";
import { besideAnvil } from "./anvil.mjs";
import { compile, rpc, steps } from "./common.mjs";

// The ninth account of a development network and of anvil; nothing else here uses it.
const KEY = "0xdbda1821b80551c9d65939329250298aa3472ba22feea921c0cf5d620ea67b97";

// Of blobs, withdrawals, beacon chain and requests, which Tandem has not (docs/reference/rpc.md, Blocks).
const ABSENT = new Set(["blobGasUsed", "excessBlobGas", "parentBeaconBlockRoot", "requestsHash", "withdrawals",
  "withdrawalsRoot", "blobGasPrice"]);

const kind = (v) => Array.isArray(v) ? "list" : v === null ? "null" : typeof v !== "string" ? typeof v : /^0x/.test(v) ? "hex" : "text";

// All that `theirs` has `ours` must have, in lists in the first element.
function alike(ours, theirs, at) {
  assert.equal(kind(ours), kind(theirs), at);
  if (kind(ours) === "list") {
    if (theirs.length > 0) {
      assert.ok(ours.length > 0, `${at}: empty`);
      alike(ours[0], theirs[0], `${at}[0]`);
    }
  } else if (kind(ours) === "object") {
    for (const key of Object.keys(theirs).filter((k) => !ABSENT.has(k))) {
      if (key === "blockTimestamp" && "cumulativeGasUsed" in theirs) continue; // in anvil's receipts alone
      assert.ok(key in ours, `${at}.${key} is missing`);
      alike(ours[key], theirs[key], `${at}.${key}`);
    }
  }
}

export const withMethods = (http) => besideAnvil(http, KEY, async (other, account, send) => {
  const { abi, bytecode } = compile();
  const first = await send(null, bytecode + pad("0x1").slice(2));
  const { contractAddress } = await rpc(http, "eth_getTransactionReceipt", [first]);
  const data = encodeFunctionData({ abi, functionName: "raise", args: [5n, "x"] });
  const hash = await send(contractAddress, data);
  const tx = { from: account.address, to: contractAddress, data };
  // Where that transaction is on each side: b, its block; h, that one's hash; n, a filter of its logs.
  const cases = [
    ["web3_clientVersion"], ["net_version"], ["net_listening"], ["eth_chainId"], ["eth_syncing"],
    ["eth_blockNumber"], ["eth_gasPrice"], ["eth_maxPriorityFeePerGas"], ["eth_blobBaseFee"],
    ["eth_getBlockByNumber", (b) => [b, true]], ["eth_getBlockByNumber", (b) => [b, false]],
    ["eth_getBlockByHash", (b, h) => [h, true]], ["eth_getBlockByNumber", () => ["0xffffff", false]],
    ["eth_getBalance", () => [account.address, "latest"]], ["eth_getCode", () => [contractAddress, "latest"]],
    ["eth_getStorageAt", () => [contractAddress, "0x0", "latest"]],
    ["eth_getTransactionCount", () => [account.address, "pending"]],
    ["eth_call", () => [tx, "latest"]], ["eth_estimateGas", () => [tx]], ["eth_createAccessList", () => [tx, "latest"]],
    ["eth_feeHistory", () => ["0x2", "latest", [50]]],
    ["eth_getTransactionByHash", () => [hash]], ["eth_getTransactionByHash", () => [pad("0x1")]],
    ["eth_getTransactionReceipt", () => [hash]], ["eth_getTransactionReceipt", () => [pad("0x1")]],
    ["eth_getLogs", (b) => [{ fromBlock: b, toBlock: b }]],
    ["eth_getTransactionByBlockNumberAndIndex", (b) => [b, "0x0"]],
    ["eth_getTransactionByBlockHashAndIndex", (b, h) => [h, "0x0"]],
    ["eth_getBlockTransactionCountByNumber", (b) => [b]], ["eth_getBlockTransactionCountByHash", (b, h) => [h]],
    ["eth_getBlockReceipts", (b) => [b]],
    ["eth_getUncleCountByBlockNumber", (b) => [b]], ["eth_getUncleCountByBlockHash", (b, h) => [h]],
    ["eth_getUncleByBlockNumberAndIndex", (b) => [b, "0x0"]], ["eth_getUncleByBlockHashAndIndex", (b, h) => [h, "0x0"]],
    ["eth_newBlockFilter"], ["eth_newPendingTransactionFilter"], ["eth_newFilter", (b) => [{ fromBlock: b }]],
    ["eth_getFilterLogs", (b, h, n) => [n]],
    ["eth_uninstallFilter", (b, h, n) => [n]],
    ["eth_getProof", () => [contractAddress, [pad("0x0")], "latest"]],
    ["txpool_status"], ["txpool_content"], ["txpool_inspect"],
    ["debug_traceTransaction", () => [hash, { tracer: "callTracer" }]],
  ];
  const places = [];
  for (const url of [http, other]) {
    const { blockNumber, blockHash } = await rpc(url, "eth_getTransactionReceipt", [hash]);
    places.push([blockNumber, blockHash, await rpc(url, "eth_newFilter", [{ fromBlock: blockNumber }])]);
  }
  const ask = (method, params) => Promise.all([http, other].map((url, i) => rpc(url, method, params?.(...places[i]) ?? [])));
  // Where anvil answers otherwise than go-ethereum, or not at all.
  const own = [
    ["eth_accounts", [], []],
    ["eth_getFilterChanges", [await rpc(http, "eth_newFilter", [{ fromBlock: "0x0" }])], []],
    ["txpool_contentFrom", [account.address], { pending: {}, queued: {} }],
  ];
  return steps("methods", [
    ...cases.map(([method, params]) => [method, async () => alike(...await ask(method, params), method)]),
    ...own.map(([method, params, want]) => [method, async () => assert.deepEqual(await rpc(http, method, params), want)]),
    ["net_peerCount", async () => assert.ok(Number(await rpc(http, "net_peerCount")) > 0)],
    ["the pending block", async () => {
      const block = await rpc(http, "eth_getBlockByNumber", ["pending", false]);
      assert.deepEqual([block.hash, block.nonce, block.miner], [null, null, null]);
    }],
  ]);
});
