// viem's OP Stack actions for fees and for a withdrawal's status.
// usage: node op_actions.mjs L1_URL PORTAL WITHDRAWAL     with RPC_URL in the environment
import assert from "node:assert/strict";
import { createPublicClient, http, parseEther } from "viem";
import { getWithdrawals, publicActionsL1, publicActionsL2 } from "viem/op-stack";

const [l1Url, portalAddress, hash] = process.argv.slice(2);
const l1 = createPublicClient({ transport: http(l1Url) }).extend(publicActionsL1());
const l2 = createPublicClient({ transport: http(process.env.RPC_URL) }).extend(publicActionsL2());
const receipt = await l2.getTransactionReceipt({ hash });

const transfer = { account: receipt.from, to: receipt.from, value: 1n };
for (const action of ["estimateL1Fee", "estimateL1Gas", "estimateOperatorFee"]) {
  assert.equal(await l2[action](transfer), 0n, action);
}
assert.equal(await l2.estimateTotalGas(transfer), 21_000n);
const fee = await l2.estimateTotalFee(transfer);
assert.ok(fee > 0n && fee % 21_000n === 0n, `${fee} wei is no price of 21,000 gas`);
await assert.rejects(l2.getL1BaseFee(), /@tandem\/viem/);

const [{ sender, value, withdrawalHash }, ...others] = getWithdrawals(receipt);
assert.deepEqual([sender.toLowerCase(), value, others], [receipt.from, parseEther("2"), []]);
for (const action of ["getWithdrawalStatus", "waitToProve", "getTimeToProve", "getTimeToFinalize", "waitToFinalize"]) {
  await assert.rejects(l1[action]({ receipt, withdrawalHash, portalAddress }), /@tandem\/viem/, action);
}
