// A user's way in and out, on the chain of tests/testnet/features_walk.py.
import assert from "node:assert/strict";
import { connect } from "@tandem/viem";
import { parseEther } from "viem";
import { privateKeyToAccount } from "viem/accounts";

const { KEY, RPC, L1, FRIEND: to } = process.env;
const client = await connect({ rpc: RPC, l1Rpc: L1, account: privateKeyToAccount(KEY) });
const amount = parseEther("1");

await client.waitForRequest({ hash: await client.deposit({ amount: 10n * amount }) });

const hidden = await client.sendEncryptedTransaction({ to, value: amount, gas: 21_000n });
await client.waitForTransactionReceipt({ hash: hidden, checkReplacement: false });
assert.equal(await client.getBalance({ address: to }), amount);

await client.moveOffChain({ amount: 3n * amount });
await client.moveOnChain({ amount });
assert.equal(await client.getAssetBalance({ token: (await client.getTwin({})).address }), 2n * amount);

const hash = await client.withdraw({ amount, to });
console.log("waiting for the proof");
await client.waitForWithdrawal({ hash });
await client.claimWithdrawal({ hash });
assert.equal((await client.getWithdrawalStatus({ hash })).stage, "claimed");
