// debug_trace* against anvil's: the same signed transactions on both, the same trees of calls.
import assert from "node:assert/strict";
import { encodeFunctionData, getContractAddress } from "viem";
import { besideAnvil } from "./anvil.mjs";
import { compileAll, rpc, steps } from "./common.mjs";

// The tenth account of a development network and of anvil; nothing else here uses it.
const KEY = "0x2a871d0798f97d79848a013d4936a73bf4cc922c825d33c1cf7073dff6d409c6";

// Of the transaction itself Tandem says what go-ethereum says, its gas limit and all it paid for;
// anvil what the EVM got and took.  Failed frames have no logs (go-ethereum), and words of their own.
const WORDS = { "out of gas: write protection": "StateChangeDuringStaticCall", "out of gas": "OutOfGas" };
function comparable(frame, top = true) {
  const { gas, gasUsed, logs, calls, error, ...rest } = frame;
  if (!top) Object.assign(rest, { gas, gasUsed });
  if (error) rest.error = WORDS[error] ?? error;
  else if (logs?.length) rest.logs = logs.map(({ index, ...log }) => log); // anvil counts undone ones
  if (calls) rest.calls = calls.map((x) => comparable(x, false));
  return rest;
}

export const withTraces = (http) => besideAnvil(http, KEY, (other, account, send) => {
  const { Root } = compileAll("Traces.sol");
  const address = getContractAddress({ from: account.address, nonce: 0n });
  const same = async (method, params) => {
    const [ours, theirs] = await Promise.all([rpc(http, method, params), rpc(other, method, params)]);
    assert.deepEqual(comparable(ours), comparable(theirs));
    return ours;
  };
  const call = (name) => encodeFunctionData({ abi: Root.abi, functionName: name });
  const calls = (tracerConfig) => ({ tracer: "callTracer", tracerConfig });
  let all, failed;
  return steps("traces", [
    ["a creation within a creation", async () => {
      const hash = await send(null, Root.bytecode, 1000n);
      await same("debug_traceTransaction", [hash, calls({})]);
    }],
    ["every kind of call, with logs", async () => {
      all = await send(address, call("all"), 100n);
      const top = await same("debug_traceTransaction", [all, calls({ withLog: true })]);
      assert.ok(top.calls.length > 9);
      const { logs } = await rpc(http, "eth_getTransactionReceipt", [all]);
      const indexes = (f) => [...(f.logs ?? []).map((l) => l.index), ...(f.calls ?? []).flatMap(indexes)];
      assert.deepEqual(indexes(top).sort(), logs.map((l) => l.logIndex));
    }],
    ["the top call alone", async () => void (await same("debug_traceTransaction", [all, calls({ onlyTopCall: true })]))],
    ["a transaction that fails", async () => {
      failed = await send(address, call("fails"));
      const top = await same("debug_traceTransaction", [failed, calls({ withLog: true })]);
      assert.equal(top.revertReason, "as a whole");
    }],
    ["a call", async () => {
      const tx = { from: account.address, to: address, data: call("fails"), gas: "0x100000" };
      await same("debug_traceCall", [tx, "latest", calls({})]);
    }],
    ["every instruction", async () => {
      const [ours, theirs] = await Promise.all([http, other].map((url) => rpc(url, "debug_traceTransaction", [all, {}])));
      assert.equal(ours.structLogs.length, theirs.structLogs.length);
      ours.structLogs.forEach((step, i) => {
        const { pc, op, gas, gasCost, depth, stack, storage } = theirs.structLogs[i];
        const { error, refund, ...rest } = step;
        // What an instruction would have cost that failed, everybody says differently.
        const ends = theirs.structLogs[i + 1]?.depth < depth && !["RETURN", "STOP", "REVERT", "SELFDESTRUCT"].includes(op);
        // Unlike geth, anvil counts the gas that a creation passes on.
        if (ends || op.startsWith("CREATE")) assert.deepEqual([step.pc, step.op, step.gas, step.depth], [pc, op, gas, depth], `step ${i}`);
        else assert.deepEqual(rest, { pc, op, gas, gasCost, depth, stack, ...(storage && { storage }) }, `step ${i}`);
      });
    }],
    ["a block", async () => {
      const { blockNumber, blockHash } = await rpc(http, "eth_getTransactionReceipt", [failed]);
      const list = await rpc(http, "debug_traceBlockByNumber", [blockNumber, calls({})]);
      const one = await rpc(http, "debug_traceTransaction", [failed, calls({})]);
      assert.deepEqual(list.find((x) => x.txHash === failed).result, one);
      assert.deepEqual(await rpc(http, "debug_traceBlockByHash", [blockHash, calls({})]), list);
    }],
  ]);
});
