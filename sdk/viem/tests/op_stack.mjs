// viem's OP Stack actions with the package's chains.  Usage: node op_stack.mjs RPC_WITH_ORACLE RPC_WITHOUT
import assert from "node:assert/strict";
import { fetchChain, localChain, localL1, localSecondChain } from "@tandem/viem";
import { createClient, custom, http, zeroAddress, zeroHash } from "viem";
import * as op from "viem/op-stack";

const ADVICE = /@tandem\/viem/;
const [first, second] = process.argv.slice(2);
const fee = (url, chain) => op.estimateL1Fee(createClient({ chain, transport: http(url) }), { to: zeroAddress });

const l1 = createClient({ chain: localL1, transport: custom({ request: () => assert.fail("L1 was asked") }) });
const withdrawal = { account: zeroAddress, receipt: { logs: [] }, withdrawalHash: zeroHash };
for (const action of [
  op.getWithdrawalStatus,
  op.getTimeToProve,
  op.getTimeToFinalize,
  op.waitToFinalize,
  op.proveWithdrawal,
  op.finalizeWithdrawal,
  op.getGames,
  op.getL2Output,
  op.getTimeToNextL2Output,
]) {
  await assert.rejects(action(l1, { ...withdrawal, targetChain: localChain }), ADVICE);
}
assert.deepEqual(JSON.parse(JSON.stringify(localChain)).contracts, localChain.contracts);

for (const chain of [localChain, await fetchChain(first)]) assert.equal(await fee(first, chain), 0n);
for (const chain of [localSecondChain, await fetchChain(second)]) await assert.rejects(fee(second, chain), ADVICE);
