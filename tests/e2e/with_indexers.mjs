// The calls of Blockscout and graph-node, with the fields that they read; and the tracers, against anvil's.
// Alone: node with_indexers.mjs URL, of a development network with the namespaces debug, trace and txpool.
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { encodeFunctionData, getContractAddress, toHex } from "viem";
import { besideAnvil } from "./anvil.mjs";
import { CHAIN_ID, compileAll, rpc, steps } from "./common.mjs";

// The sixth account of a development network and of anvil; nothing else here uses it.
const KEY = "0x8b3a350cf5c34c9194ca85829a2df0ec3153be0318b5e2d3348e872092edffba";

const FORMS = [
  [/^0x[0-9a-f]{40}$/, "address from to miner refundAddress"],
  [/^0x[0-9a-f]{64}$/, "hash blockHash parentHash transactionHash mixHash receiptsRoot sha3Uncles stateRoot transactionsRoot"],
  [/^0x([0-9a-f]{2})*$/, "code data extraData init input logsBloom output"],
];
/** @type {(object: object, names: string) => void} A field that FORMS does not name is a quantity. */
function hasFields(object, names) {
  for (const name of names.split(" ")) {
    const form = FORMS.find(([, all]) => all.split(" ").includes(name))?.[0] ?? /^0x(0|[1-9a-f][0-9a-f]*)$/;
    assert.match(object[name] ?? "", form, `${name} is ${object[name]}`);
  }
}

/** @type {(trace: any) => void} */
function checkTrace({ type, action, result, error }) {
  hasFields(action, { call: "from to gas input value", create: "from gas init value", suicide: "address balance refundAddress" }[type]);
  if (type === "call") assert.match(action.callType, /^(call|callcode|delegatecall|staticcall)$/);
  if (type === "suicide") assert.equal(result, null);
  else if (!error || result !== undefined) hasFields(result, type === "call" ? "gasUsed output" : "gasUsed address code");
}

/** @type {(trace: any) => object} Without what depends on the chain, and with anvil's name for one error. */
const portable = ({ type, action, result, error, subtraces, traceAddress }) => ({
  type, action, subtraces, traceAddress, result: result ?? null,
  error: error?.replace("Mutable Call In Static Context", "StateChangeDuringStaticCall"),
});
/** @type {(frame: any) => any[]} */
const flatten = (frame) => [frame, ...(frame.calls ?? []).flatMap(flatten)];

// Gives each instruction in the form of structLogs.
const STEP_SCRIPT = `{
  all: [], fault() {}, result() { return this.all; },
  step(log) {
    const stack = [];
    for (let i = log.stack.length(); i--;) stack.push("0x" + log.stack.peek(i).toString(16));
    this.all.push({ pc: log.getPC(), op: log.op.toString(), gas: log.getGas(), gasCost: log.getCost(), depth: log.getDepth(),
      stack, memory: toHex(log.memory.slice(0, log.memory.length())) });
  },
}`;

/** @type {(http: string) => Promise<[number, number]>} How many steps passed, and how many failed. */
export const withIndexers = (http) => besideAnvil(http, KEY, async (other, account, send) => {
  const ask = (method, ...params) => rpc(http, method, params);
  const both = (method, ...params) => Promise.all([http, other].map((url) => rpc(url, method, params)));
  const { Root } = compileAll("Traces.sol");
  const root = getContractAddress({ from: account.address, nonce: 0n }).toLowerCase();
  const call = (functionName) => ({ from: account.address, to: root, gas: "0x100000", data: encodeFunctionData({ abi: Root.abi, functionName }) });
  const hashes = [await send(null, Root.bytecode, 1000n)];
  // Root pays these, which costs more where they do not exist yet.
  for (const payee of [0xbeef, 0xdead]) await send(toHex(payee, { size: 20 }), "0x", 1n);
  hashes.push(await send(root, call("all").data, 100n), await send(root, call("fails").data), await send(null, "0x5f5ffd"), await send(null, "0xfe"));
  const all = hashes[1], receipts = await Promise.all(hashes.map((hash) => ask("eth_getTransactionReceipt", hash)));
  const { blockNumber, blockHash } = receipts[1], range = { fromBlock: receipts[0].blockNumber, toBlock: receipts.at(-1).blockNumber };
  const scripts = await ask("debug_traceCall", {}, "latest", { tracer: "{}" }).catch((e) => !e.message.includes("rpc.js_tracers"));
  if (!scripts) console.log("skip indexers: a JavaScript tracer: rpc.js_tracers is off");

  return steps("indexers", [
    ["both: blocks, transactions, receipts and logs", async () => {
      assert.deepEqual([await ask("net_version"), await ask("eth_chainId")], [`${CHAIN_ID}`, toHex(CHAIN_ID)]);
      const block = await ask("eth_getBlockByHash", blockHash, true);
      for (const one of [block, await ask("eth_getBlockByNumber", "0x0", false), await ask("eth_getBlockByNumber", "latest", false)]) {
        hasFields(one, "hash parentHash sha3Uncles miner stateRoot transactionsRoot receiptsRoot logsBloom difficulty number");
        hasFields(one, "gasLimit gasUsed timestamp extraData mixHash size baseFeePerGas");
        assert.deepEqual([one.uncles, one.nonce.length], [[], 18]);
      }
      hasFields(block.transactions.find(({ hash }) => hash === all),
        "blockHash blockNumber transactionIndex type chainId from to nonce gas gasPrice maxFeePerGas maxPriorityFeePerGas input value v r s");
      const receipt = (await ask("eth_getBlockReceipts", blockHash)).find(({ transactionHash }) => transactionHash === all);
      hasFields(receipt, "blockHash blockNumber transactionIndex type from to status gasUsed cumulativeGasUsed effectiveGasPrice logsBloom");
      const logs = await ask("eth_getLogs", { ...range, address: root, topics: [receipt.logs[0].topics[0]] });
      assert.equal(logs.length, 2);
      for (const log of logs) hasFields(log, "address data blockHash blockNumber transactionHash transactionIndex logIndex");
    }],
    ["Blockscout: balances, code and pending transactions", async () => {
      assert.equal(await ask("eth_getBalance", root, range.fromBlock), toHex(997));
      assert.equal(await ask("eth_getCode", root, range.fromBlock), await rpc(other, "eth_getCode", [root, "latest"]));
      assert.deepEqual(Object.keys(await ask("txpool_content")), ["pending", "queued"]);
    }],
    ["Blockscout, variant geth: internal transactions", async () => {
      const options = { tracer: "callTracer", timeout: "5s" };
      const { result } = (await ask("debug_traceBlockByNumber", blockNumber, options)).find(({ txHash }) => txHash === all);
      assert.deepEqual(await ask("debug_traceTransaction", all, options), result);
      for (const frame of flatten(result)) hasFields(frame, "from to gas gasUsed input");
      assert.deepEqual(new Set(flatten(result).map(({ type }) => type)), new Set(["CALL", "STATICCALL", "DELEGATECALL", "CREATE2", "SELFDESTRUCT"]));
    }],
    ["Blockscout, variants erigon and nethermind: internal transactions", async () => {
      for (const receipt of receipts) {
        const replays = await ask("trace_replayBlockTransactions", receipt.blockNumber, ["trace"]);
        const { transactionHash, ...replay } = replays[Number(receipt.transactionIndex)];
        assert.equal(transactionHash, receipt.transactionHash);
        assert.deepEqual(await ask("trace_replayTransaction", transactionHash, ["trace"]), replay);
        replay.trace.forEach(checkTrace);
        const listed = (await ask("trace_block", receipt.blockNumber)).filter((trace) => trace.transactionHash === transactionHash);
        assert.deepEqual(listed.map(portable), replay.trace.map(portable));
      }
    }],
    ["graph-node: call handlers", async () => {
      const traces = await ask("trace_filter", { ...range, fromAddress: [], toAddress: [root] });
      traces.forEach(checkTrace);
      assert.deepEqual(traces.map((t) => [t.transactionHash, t.blockHash, t.blockNumber, t.transactionPosition, !t.error]),
        receipts.slice(0, 3).map((r) => [r.transactionHash, r.blockHash, +r.blockNumber, +r.transactionIndex, r.status === "0x1"]));
      assert.deepEqual(await ask("trace_filter", { fromBlock: blockNumber, toBlock: blockNumber }), await ask("trace_block", blockNumber));
    }],
    ["graph-node: contract calls, and the errors that it takes as final", async () => {
      assert.equal(await ask("eth_call", { to: root, input: call("value").data, gas: toHex(50e6) }, { blockHash }), toHex(5, { size: 32 }));
      for (const [input, text] of [["0x5f5ffd", /revert/], ["0x5f56", /invalid jump destination/], ["0xfe", /invalid opcode/],
        ["0x5b5f5f56", /stack limit reached 1024/], ["0x5f1951", /out of gas/], ["0x01", /stack underflow/]]) {
        await assert.rejects(ask("eth_call", { input, gas: toHex(50e6) }, { blockHash }), text);
      }
    }],
    ["traces are anvil's", async () => {
      for (const hash of hashes) assert.deepEqual(...(await both("trace_transaction", hash)).map((list) => list.map(portable)));
      const traces = await ask("trace_transaction", all);
      for (const trace of traces) assert.deepEqual(await ask("trace_get", all, trace.traceAddress.map((i) => toHex(i))), trace);
      const tracerConfig = { flatCallTracer: { convertParityErrors: true }, "4byteTracer": {} };
      const mux = await ask("debug_traceTransaction", all, { tracer: "muxTracer", tracerConfig });
      assert.notDeepEqual(mux["4byteTracer"], {});
      assert.deepEqual(mux["4byteTracer"], await rpc(other, "debug_traceTransaction", [all, { tracer: "4byteTracer" }]));
      // geth counts an SSTORE in a static call as a lack of gas.
      const asGeth = (trace) => portable({ ...trace, error: trace.error?.replace(/^Mutable Call.*/, "Out of gas") });
      assert.deepEqual(mux.flatCallTracer.slice(1).map(portable), traces.slice(1).map(asGeth));
    }],
    ["changes of the state are anvil's", async () => {
      const diffs = await Promise.all([http, other].map(async (url) => {
        const receipt = await rpc(url, "eth_getTransactionReceipt", [all]);
        return (await rpc(url, "trace_replayBlockTransactions", [receipt.blockNumber, ["stateDiff"]]))[+receipt.transactionIndex].stateDiff;
      }));
      const contracts = (diff) => Object.fromEntries(Object.entries(diff).filter(([, { storage }]) => Object.keys(storage).length));
      assert.equal(Object.keys(contracts(diffs[0])).length, 3);
      assert.deepEqual(...diffs.map(contracts));
    }],
    ["a signed transaction is traced as its call", async () => {
      const raw = await account.signTransaction({ ...call("fails"), gas: 0x100000n, chainId: CHAIN_ID, nonce: 7, maxFeePerGas: 10n ** 11n });
      assert.deepEqual(await ask("trace_rawTransaction", raw, ["trace"]), await ask("trace_call", call("fails"), ["trace"]));
    }],
    ["vmTrace has the instructions and costs of anvil's structLogs", async () => {
      const ops = (trace) => trace.ops.flatMap((op) => [op, ...(op.sub ? ops(op.sub) : [])]);
      const ours = ops((await ask("trace_replayTransaction", all, ["vmTrace"])).vmTrace);
      const { structLogs } = await rpc(other, "debug_traceTransaction", [all, {}]);
      assert.equal(ours.length, structLogs.length);
      ours.forEach(({ pc, cost, ex }, i) => {
        const step = structLogs[i], next = structLogs[i + 1];
        assert.deepEqual([pc, ex && cost], [step.pc, ex && step.gasCost]);
        if (next?.depth === step.depth) assert.deepEqual([ex.used, ex.push], [next.gas, next.stack.slice(next.stack.length - ex.push.length)]);
      });
    }],
    scripts && ["a JavaScript tracer sees what structLogs has", async () => {
      const seen = await ask("debug_traceTransaction", all, { tracer: STEP_SCRIPT, timeout: "30s" });
      const { structLogs } = await ask("debug_traceTransaction", all, { enableMemory: true });
      assert.equal(seen.length, structLogs.length);
      seen.forEach((step, i) => {
        const { pc, op, gas, gasCost, depth, stack, memory = [] } = structLogs[i];
        assert.deepEqual(step, { pc, op, gas, gasCost, depth, stack, memory: `0x${memory.join("").replaceAll("0x", "")}` });
      });
    }],
  ].filter(Boolean));
});

if (process.argv[1] === fileURLToPath(import.meta.url)) process.exit((await withIndexers(process.argv[2]))[1] === 0 ? 0 : 1);
