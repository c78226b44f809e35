// The package on an L1 with Glamsterdam's prices, for tests/testnet/repriced.py.
import assert from "node:assert/strict";
import { connect, tandemActions } from "@tandem/viem";
import { createWalletClient, custom, parseEther } from "viem";
import { generatePrivateKey, privateKeyToAccount } from "viem/accounts";

const { KEY, OTHER_KEY, RPC, L1 } = process.env;
const [client, other] = await Promise.all(
  [KEY, OTHER_KEY].map((key) => connect({ rpc: RPC, l1Rpc: L1, account: privateKeyToAccount(key) })),
);
const { l1, account } = client,
  amount = parseEther("0.01"),
  gasOf = async (hash) => (await l1.getTransactionReceipt({ hash })).gasUsed;

// Two deposits of another user come between each estimate and its transaction. One entry in eight fills a further
// slot, so that happens once to a deposit whose estimate did not.
let busy;
async function request(call) {
  if (busy && call.method === "eth_estimateGas" && !call.params[0].to) throw new Error("too many requests");
  if (call.method === "eth_sendRawTransaction") for (let i = 0; i < 2; i++) await other.deposit({ amount });
  return l1.request(call);
}
const overtaken = createWalletClient({ account, chain: l1.chain, transport: custom({ request }, { retryCount: 0 }) }),
  user = client.extend(tandemActions({ l1: overtaken }));
for (busy of [false, true]) {
  const used = [];
  for (let i = 0; i < 8; i++) used.push(Number(await gasOf(await user.deposit({ amount }))));
  assert(Math.max(...used) > Math.min(...used) + 90_000, `no deposit has filled a slot: ${used}`);
}

const { claimGas, claimFee, collectFee } = await client.estimateWithdrawalCost({});
for (const [fast, shown] of [
  [undefined, claimGas],
  [{ fee: 1n, fillWithin: 1 }, (claimGas * collectFee) / claimFee],
]) {
  const hash = await client.withdraw({ amount, to: privateKeyToAccount(generatePrivateKey()).address, fast });
  await client.waitForWithdrawal({ hash });
  const gas = await gasOf(await client.claimWithdrawal({ hash }));
  console.log(`a claim shown as ${shown} gas took ${gas}`);
  assert(gas <= shown && shown <= (gas * 5n) / 4n);
}
