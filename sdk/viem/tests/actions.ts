// Every action but those of fast.ts, on the two chains of tests/testnet/portal_walk.py, which has no relayer.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import {
  connect,
  defineTandemChain,
  fetchChain,
  getAssetBalance,
  localChain,
  localL1,
  type ChainClient,
  localSecondChain,
  tandemActions,
  type Timeline,
  withEncryption,
} from "@tandem/viem";
import {
  type Address,
  type Hash,
  createWalletClient,
  http,
  keccak256,
  parseAbi,
  parseEther,
  toHex,
  zeroAddress,
  zeroHash,
} from "viem";
import { privateKeyToAccount } from "viem/accounts";

const {
  RPC,
  L1,
  OTHER,
  KEY,
  TOKEN: token,
  FAILED,
} = process.env as Record<"RPC" | "L1" | "OTHER" | "KEY" | "TOKEN" | "FAILED", Hash>;
const account = privateKeyToAccount(KEY),
  amount = parseEther("1");
const client = await connect({ rpc: RPC, l1Rpc: L1, account }),
  destination = await connect({ rpc: OTHER, l1Rpc: L1, account });
const { chain, bridge, l2Bridge, gateway } = await client.getContracts(),
  { l2 } = await client.getBridgedToken({ address: token });
const someone = () => privateKeyToAccount(keccak256(toHex(String(Math.random()))));
const arrives = async (address: Address, where: ChainClient, token?: Address) =>
  assert.equal(await getAssetBalance(where, { address, token }), amount);
const fees = { chainId: client.chain.id, gas: 21_000n, maxFeePerGas: 10n ** 10n };

// ---- chains and refusals
assert.deepEqual(
  [client.chain.id, destination.chain.id, client.chain.sourceId],
  [localChain.id, localSecondChain.id, localL1.id],
);
const modes = await Promise.all([client.getChainMode(), destination.getChainMode()]);
assert.deepEqual(
  modes.map(({ data, ordering }) => [data, ordering]),
  [
    ["rollup", "validators"],
    ["validium", "sequencer"],
  ],
);
await assert.rejects(
  (await connect({ rpc: OTHER, l1Rpc: L1, contract: chain.address })).getContracts(),
  /another chain's/,
);
await assert.rejects((await connect({ rpc: RPC, l1Rpc: OTHER })).getContracts(), /must serve chain/);
await assert.rejects((await connect({ rpc: RPC })).getContracts(), /needs l1Rpc/);
await assert.rejects(client.deposit({ amount, maxFee: (await client.estimateDepositFee({})) - 1n }), /above the limit/);
await assert.rejects(client.deposit({ amount, token, to: l2Bridge.address }), /would be lost/);
await assert.rejects(client.withdraw({ amount, to: bridge.address }), /would be lost/);
for (const to of [token, l2]) await assert.rejects(client.deposit({ amount, token, to }), /the token itself/);
await assert.rejects(
  connect({ chain: withEncryption(client.chain), provider: {} as never, account: account.address }),
  /in the clear/,
);
await assert.rejects(client.withdraw({ amount, token }), /within your balance/);
await assert.rejects(destination.transferToChain({ destination: client, amount }), { revert: "UnknownDestination" });
await assert.rejects(destination.moveOffChain({ amount }), /no volition committee/);
await assert.rejects(
  client.forceTransaction({ serializedTransaction: await account.signTransaction({ ...fees, chainId: 1 }) }),
  /no signed/,
);
// @ts-expect-error: an amount is a bigint
await assert.rejects(client.withdraw({ amount: 0 }), /above zero/);
// An endpoint that fails must not make a token's decimals 18.
const pinned = defineTandemChain({ ...client.chain, rpc: RPC, contract: chain.address });
const alone = createWalletClient({
  chain: pinned,
  transport: http(RPC, { methods: { include: ["net_version"] } }),
}).extend(tandemActions({ l1: client.l1 }));
await assert.rejects(alone.getTokenMetadata({ address: l2 }), /not supported/);
console.log("refusals");

// ---- the inbox; `alone` reaches no node of L2
const [payer, called, signed, exited] = [someone(), someone().address, someone().address, someone().address];
const nonce = await client.getTransactionCount(account);
const requests = [
  await alone.forceTransaction({
    serializedTransaction: await account.signTransaction({ ...fees, nonce, to: signed, value: amount }),
  }),
  await client.requestFunds({ to: payer.address, amount }),
  await client.deposit({ token, amount: 5n * amount }),
  await client.forceCall({ to: called, value: amount }),
];
const forced = await client.waitForRequest({
  hash: await alone.forceWithdrawal({ token, amount, to: exited, gas: 300_000n }),
});
for (const hash of requests) assert.equal((await client.getRequestStatus({ hash })).stage, "executed");
for (const address of [payer.address, called, signed]) await arrives(address, client);
const listed = async (address: Address) => (await client.listDeposits({ address })).ids.map(({ hash }) => hash);
assert.deepEqual(await listed(called), requests.slice(-1));
assert.ok((await listed(account.address)).includes(requests.at(-2)!), "a token's deposit is found by its sender");
await assert.rejects(client.waitForRequest({ hash: FAILED }), /refundDeposit pays it back/);
await assert.rejects(client.refundDeposit({ hash: requests[2]! }), /nothing to refund/);
console.log("requests");

// ---- encrypted
const keys = (await client.getEnvelopeKeys()).hash;
const trusting = await connect({ chain: withEncryption(await fetchChain(RPC)), account });
for (const pay of [
  (to: Address) => client.sendEncryptedTransaction({ to, value: amount, gas: 21_000n, keys }),
  (to: Address) => client.sendEncryptedTransaction({ to, value: amount, gas: 900_000n, payer }),
  (to: Address) => trusting.sendTransaction({ to, value: amount }),
]) {
  const to = someone().address,
    { blockNumber } = await client.waitForTransactionReceipt({ hash: await pay(to), checkReplacement: false });
  await arrives(to, client);
  const before = await Promise.all(
    [1n, 2n, 3n, 4n].map((back) => client.getBlock({ blockNumber: blockNumber - back, includeTransactions: true })),
  );
  const envelopes = before.flatMap(({ transactions }) => transactions).filter((tx) => BigInt(tx.to ?? 0) === 0x8005n);
  assert(envelopes.length > 0 && envelopes.every(({ input }) => !input.includes(to.slice(2).toLowerCase())));
}
const serializedTransaction = await account.signTransaction({ ...fees, to: called });
await assert.rejects(client.encryptTransaction({ serializedTransaction, keys: zeroHash }), /another key list/);
await assert.rejects(client.encryptTransaction({ serializedTransaction }), /needs nonce/);
await assert.rejects(client.sendEncryptedTransaction({ to: l2Bridge.address, value: 1n, gas: 21_000n }), /be lost/);
console.log("encrypted");

// ---- volition
assert.equal((await client.getVolition())?.quorum, 3);
for (const asset of [undefined, l2]) {
  await client.moveOffChain({ token: asset, amount: 2n * amount });
  await client.moveOnChain({ token: asset, amount });
  const twin = await client.getTwin({ token: asset });
  const named = await client.request({ method: "tandem_getTwin", params: [asset ?? zeroAddress] } as never);
  assert.equal(twin.address.toLowerCase(), (named as { address: string }).address.toLowerCase());
  await arrives(account.address, client, twin.address);
  assert.equal(await client.getDataMode(twin), "committee");
  await assert.rejects(client.exportToken({ token: twin.address }), /off-chain twin/);
  await assert.rejects(client.wrapToken({ token: twin.address, amount }), /off-chain twin/);
}

// ---- messages, one of them between two contracts
const abi = parseAbi([
  "constructor(address, uint64, address)",
  "function greet(uint64, address, string)",
  "function greeting() view returns (string)",
]);
const { bytecode } = JSON.parse(readFileSync("out/Greeter.sol/Greeter.json", "utf8")) as { bytecode: { object: Hash } };
async function greeter(on: typeof client, peer: Address) {
  const hash = await on.deployContract({
    abi,
    bytecode: bytecode.object,
    args: [gateway, BigInt(client.chain.id), peer],
  });
  return { abi, address: (await on.waitForTransactionReceipt({ hash })).contractAddress! };
}
const sender = await greeter(client, account.address),
  receiver = await greeter(destination, sender.address),
  friend = someone().address;
const greeting = await client.writeContract({
  ...sender,
  functionName: "greet",
  args: [BigInt(destination.chain.id), receiver.address, "hello"],
});
await client.waitForTransactionReceipt({ hash: greeting });
await assert.rejects(client.transferToChain({ destination, token, amount, to: token }), /the token itself/);
for (const [asset, onL2] of [
  [undefined, undefined],
  [token, l2],
  [token, undefined],
]) {
  const { address: to } = await destination.getTwin({ token: onL2 });
  await assert.rejects(client.transferToChain({ destination, token: asset, amount, to }), /off-chain twin/);
  await assert.rejects(client.withdraw({ token: asset, amount, to }), /off-chain twin/);
  await assert.rejects(destination.deposit({ token: asset, amount, to }), /off-chain twin/);
}
const late = await client.transferToChain({ destination, amount, message: "0x01", validFor: 30 });
const sent = await client.transferToChain({ destination, token, amount, to: friend });
const { fee } = await client.estimateWithdrawalCost({ token });
assert(fee && fee > (await client.estimateWithdrawalCost({})).fee!);
const own = await client.withdraw({ amount });
await assert.rejects(client.claimWithdrawal({ hash: own }), { revert: "MessageNotFinal" });
assert.deepEqual((await client.listMessages({ type: "transfer", to: friend }).next()).value, { hash: sent, index: 0 });
console.log("waiting for the proof");

const { batch, index } = await client.waitForWithdrawal({ hash: own });
await assert.rejects(client.claimWithdrawal({ hash: own, redirectTo: bridge.address }), /would be lost/);
const claim = await client.claimWithdrawal({ batch, index, redirectTo: friend });
const hashesOf = (timeline: Timeline) => Object.values(timeline).map((step) => step && "time" in step && step.hash);
const way = hashesOf(await client.getWithdrawalTimeline({ batch, index }));
assert.deepEqual([way[0], way.filter(Boolean).length, way[4]], [own, 5, claim]);
await arrives(friend, client.l1);
assert.equal((await client.getWithdrawalStatus({ hash: own })).stage, "claimed");
await assert.rejects(client.claimWithdrawal({ hash: own }), { revert: "AlreadyClaimed" });
await assert.rejects(client.claimWithdrawal({ hash: forced.l2Hash, redirectTo: l2 }), /the token itself/);
await client.claimWithdrawal({ hash: forced.l2Hash });
await arrives(exited, client.l1, token);
await assert.rejects(client.refundDeposit({ hash: FAILED, redirectTo: friend }), { revert: "NotTheRecipient" });
await client.refundDeposit({ hash: FAILED });
assert.equal((await client.getRequestStatus({ hash: FAILED })).refund?.stage, "claimed");
assert.equal(hashesOf(await client.getRequestTimeline({ hash: FAILED })).filter(Boolean).length, 7);

for (const hash of [greeting, late, sent]) await client.relayTransfer({ hash, destination });
for (const hash of [greeting, sent]) {
  await client.waitForTransfer({ hash, destination, until: ["deliverable"] });
  const delivery = await client.deliverTransfer({ hash, destination });
  assert.equal(hashesOf(await client.getTransferTimeline({ hash, destination })).at(-1), delivery);
  assert.equal((await client.getTransferStatus({ hash, destination })).stage, "delivered");
}
await arrives(friend, destination, l2);
assert.equal(await destination.readContract({ ...receiver, functionName: "greeting" }), "hello");
await client.waitForTransfer({ hash: late, destination, until: ["expired"] });
const hash = await client.returnTransfer({ hash: late, destination });
assert.equal((await client.waitForTransfer({ hash: late, destination })).stage, "returned");
assert.equal(await destination.getTransferDestination({ hash }), client.chain.id);
