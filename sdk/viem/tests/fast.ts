// The actions of orders and mirrors, on the two chains of `portal_walk.py --part fast`. Proofs are mocked, and no
// relayer runs. FILLER is the URL of `tandem fill`, which the walk stops once this has read its offers.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import {
  AlreadySentError,
  type ChainClient,
  type Step,
  type Timeline,
  bestOffer,
  connect,
  getAssetBalance,
  tandemActions,
} from "@tandem/viem";
import {
  type Address,
  type Hash,
  InvalidInputRpcError,
  createWalletClient,
  custom,
  decodeFunctionData,
  encodeFunctionData,
  encodePacked,
  erc20Abi,
  maxUint64,
  pad,
  parseAbi,
  parseEther,
  toHex,
  zeroAddress,
  zeroHash,
} from "viem";
import { generatePrivateKey, privateKeyToAccount } from "viem/accounts";

type Variable = "RPC" | "L1" | "OTHER" | "KEY" | "FILLER_KEY" | "TOKEN" | "FILLER";
const { RPC, L1, OTHER, KEY, FILLER_KEY, TOKEN: token, FILLER } = process.env as Record<Variable, Hash>;
const as = (key: Hash, rpc: string) => connect({ rpc, l1Rpc: L1, account: privateKeyToAccount(key) });
const [client, destination, filler, fillerThere] = await Promise.all([
  as(KEY, RPC),
  as(KEY, OTHER),
  as(FILLER_KEY, RPC),
  as(FILLER_KEY, OTHER),
]);
const { l1 } = client,
  { advance, bridge, l2Bridge, lockbox } = await client.getContracts(),
  { l2 } = await client.getBridgedToken({ address: token });
const amount = parseEther("1"),
  fee = parseEther("0.01"),
  fast = { fee };
const someone = () => privateKeyToAccount(generatePrivateKey()).address;
const has = async (where: ChainClient, address: Address, expected: bigint, token?: Address) =>
  assert.equal(await getAssetBalance(where, { address, token }), expected);
const hashOf = (step: Timeline["final"]) => step && "time" in step && step.hash;
const mined = async (on: typeof client | typeof l1, hash: Promise<Hash>) =>
  on.waitForTransactionReceipt({ hash: await hash });

/** The client behind a node that changes its answers to one method. */
function altered(real: typeof client, method: string, change: (answer: never, params: never) => unknown) {
  const request = async (call: { method: string; params: never }) => {
    const answer = (await real.request(call as never)) as never;
    return call.method === method ? change(answer, call.params) : answer;
  };
  const { account, chain } = real;
  return createWalletClient({ account, chain, transport: custom({ request }) }).extend(tandemActions({ l1 }));
}
const withCode = (real: typeof client, at: Address, code: Hash) =>
  altered(real, "eth_getCode", (answer, [address]: [Address]) => (address === at ? code : answer));

const offers = () => client.getOffers({ fillers: [FILLER], destination, timeout: 60_000 }),
  offer = bestOffer(await offers(), amount)!;
console.log(`an offer for ${offer.fee} wei`);
while ((await offers()).length > 0) await sleep(200);

const abi = parseAbi([
  "constructor(address)",
  "function change(string, address, address)",
  "function restrict(address)",
]);
const { bytecode } = JSON.parse(readFileSync("out/OwnToken.sol/OwnToken.json", "utf8")) as {
  bytecode: { object: Hash };
};
const create = async (on: typeof client | typeof l1) =>
  (await mined(on, on.deployContract({ abi, bytecode: bytecode.object, args: [client.account.address] })))
    .contractAddress!;
const [own, ownThere, ownOnL1] = await Promise.all([create(client), create(destination), create(l1)]);

// ---- a remote node's clock, and its word that the L2 bridge exists
{
  const { account, chain } = client,
    rpcUrls = { default: { http: ["http://node.localhost"] } };
  let deadline = 0n;
  async function request(call: { method: string; params: [{ to?: Address; data: Hash }] }) {
    if (call.method === "eth_estimateGas" && call.params[0].to === l2Bridge.address) {
      deadline = decodeFunctionData({ ...l2Bridge, data: call.params[0].data }).args.at(-1) as bigint;
      throw new Error("not sent");
    }
    const answer = (await client.request(call as never)) as object;
    return call.method === "eth_getBlockByNumber" ? { ...answer, timestamp: toHex(2n ** 40n) } : answer;
  }
  const transport = custom({ request }, { retryCount: 0 }),
    remote = createWalletClient({ account, chain: { ...chain, rpcUrls }, transport }),
    transfer = { destination, amount: 1n, validFor: 1000 };
  await assert.rejects(remote.extend(tandemActions({ l1 })).transferToChain(transfer), /not sent/);
  assert(deadline > 0n && deadline <= (await l1.getBlock()).timestamp + 1000n);

  const asked = encodeFunctionData({ ...bridge, functionName: "hasL2Bridge", args: [BigInt(chain.id)] }),
    lacks = (call: { params?: [{ data?: Hash }] }) =>
      call.params?.[0]?.data === asked ? Promise.resolve(zeroHash) : l1.request(call as never),
    bare = createWalletClient({ account, chain: l1.chain, transport: custom({ request: lacks }) });
  await assert.rejects(remote.extend(tandemActions({ l1: bare })).transferToChain(transfer), {
    revert: "UnknownDestination",
  });
}

// ---- a transfer that would expire before its batch settles
{
  const rules = encodeFunctionData({ ...(await client.getContracts()).chain, functionName: "rules" }),
    slow = altered(l1 as never, "eth_call", (words: Hash, [{ data }]: [{ data: Hash }]) =>
      data === rules ? words.slice(0, 66) + toHex(3600, { size: 32 }).slice(2) + words.slice(130) : words,
    ),
    sender = client.extend(tandemActions({ l1: slow }));
  await assert.rejects(sender.transferToChain({ destination, amount: 1n, validFor: 3600 }), /must be above 3600/);
}

// ---- a token that was born on the chain
const unexported = await client.getMirror({ token: own });
assert.deepEqual([unexported.stage, unexported.isFixed, unexported.locked], ["unexported", false, 0n]);
await assert.rejects(client.wrapToken({ token: own, amount }), /Export it first/);
await assert.rejects(client.exportToken({ token: someone() }), { revert: "NotAToken" });
await assert.rejects(withCode(client, lockbox.address, "0x").exportToken({ token: own }), /lacks the contract Lockbox/);
const requests = [await client.exportToken({ token: own })];
await assert.rejects(client.exportToken({ token: own }), { revert: "AlreadyExported" });
requests.push(
  await client.deposit({ token, amount: 9n * amount }),
  await client.deposit({ token: ownOnL1, amount }),
  await fillerThere.deposit({ token, amount }),
);
for (const hash of requests) await (hash === requests[3] ? destination : client).waitForRequest({ hash });
for (const refused of [client.exportToken, client.wrapToken]) {
  await assert.rejects(refused({ token: l2, amount }), { revert: "BridgedToken" });
}
const offChain = altered(client, "tandem_getDataMode", () => "committee");
await assert.rejects(offChain.exportToken({ token: own }), /kept off chain/);
await assert.rejects(offChain.wrapToken({ token: own, amount }), /kept off chain/);
await client.wrapToken({ token: own, amount: 3n * amount });
await mined(client, client.writeContract({ abi, address: own, functionName: "change", args: ["Other", l2, l2] }));
await assert.rejects(client.exportToken({ token: own }), new RegExp(`has its mirror already, ${unexported.l1}`));
await assert.rejects(client.unwrapToken({ token: own, amount: 4n * amount }), /within your balance/);
await client.unwrapToken({ token: own, amount });
const mirror = await client.getMirror({ token: own });
const swapper = altered(client, "eth_call", (answer: Hash) =>
  answer === pad(mirror.l1).toLowerCase() ? pad(token) : answer,
);
await assert.rejects(swapper.getMirror({ token: own }), /L1 does not know as this token's/);
assert.deepEqual(mirror, {
  ...unexported,
  stage: "exported",
  isFixed: true,
  locked: 2n * amount,
  circulating: 2n * amount,
});
await has(client, client.account.address, 2n * amount, mirror.l2);
await has(client, client.account.address, 998n * amount, own);
const barred = someone();
await mined(l1, l1.writeContract({ abi, address: ownOnL1, functionName: "change", args: ["", barred, mirror.l1] }));
const origins = await Promise.all(
  [mirror.l1, ownOnL1, token].map((address) => destination.getMirrorOrigin({ address })),
);
assert.deepEqual(
  origins.map((origin) => origin && [origin.home, origin.token.toLowerCase()]),
  [[client.chain.id, own.toLowerCase()], null, null],
);
console.log("mirrors");

// ---- orders that must not be sent
const nonce = await client.getTransactionCount(client.account);
for (const [place, refuser] of [
  [(options: object) => client.transferToChain({ destination, amount, fast, ...options }), ownThere],
  [(options: object) => client.withdraw({ amount, fast, ...options }), ownOnL1],
] as const) {
  await assert.rejects(place({ fast: { fee: amount } }), /below the amount/);
  await assert.rejects(place({ fast: { fee, fillWithin: 3601 } }), /fillWithin/);
  await assert.rejects(place({ to: refuser }), { revert: "PaymentRefused" });
  for (const to of [advance.address, lockbox.address, l2Bridge.address]) await assert.rejects(place({ to }), /be lost/);
  await assert.rejects(place({ to: (await client.getTwin({})).address }), /off-chain twin/);
  await assert.rejects(place({ token, to: (await client.getTwin({ token: l2 })).address }), /off-chain twin/);
}
await assert.rejects(client.withdraw({ token: ownOnL1, amount, fast, to: barred }), { revert: "PaymentRefused" });
const restrict = (sender: Address) =>
  mined(l1, l1.writeContract({ abi, address: ownOnL1, functionName: "restrict", args: [sender] }));
await restrict(bridge.address);
await assert.rejects(client.withdraw({ token: ownOnL1, amount, fast }), /bars the escrow/);
await restrict(zeroAddress);
// 0.0.0.0 is no loopback address, and yet leads to this machine.
const remote = { rpc: RPC.replace("127.0.0.1", "0.0.0.0"), l1Rpc: L1, account: client.account },
  unpinned = await connect(remote),
  pinned = await connect({ ...remote, contract: (await client.getContracts()).chain.address });
await assert.rejects(unpinned.deposit({ amount }), /not trusted to name/);
assert.equal((await pinned.getContracts()).bridge.address, bridge.address);
await assert.rejects(pinned.encryptTransaction({ serializedTransaction: "0x" }), /keys of its own/);
const declared = await connect({ ...remote, trusted: true });
await assert.rejects(declared.encryptTransaction({ serializedTransaction: "0x" }), (e) => !/keys of its own/.test(`${e}`));
const replayable = await client.account.signTransaction({ type: "legacy", to: barred, gas: 21_000n, gasPrice: 1n });
await assert.rejects(client.forceTransaction({ serializedTransaction: replayable }), /no signed transaction/);
await assert.rejects(client.transferToChain({ destination, amount, fast, message: "0x01" }), /has no message/);
// @ts-expect-error: it cannot be fast
await assert.rejects(client.forceWithdrawal({ amount, fast }), /cannot be fast/);
for (const [code, refusal] of [
  ["0x", /lacks the contract Advance/],
  ["0x00", /other code than L1/],
] as const) {
  await assert.rejects(withCode(client, advance.address, code).withdraw({ amount, fast }), refusal);
  const there = withCode(destination, advance.address, code);
  await assert.rejects(client.transferToChain({ destination: there, amount, fast }), refusal);
}
const impostor = await connect({ chain: { ...client.chain, id: l1.chain.id }, l1Rpc: L1 });
await assert.rejects(impostor.getMirror({ token: own }), /has L1's chain id/);
const unread = altered(client, "tandem_l1Contracts", (answer: object) => ({ ...answer, advance: null }));
await assert.rejects(unread.withdraw({ amount, fast }), /has not read L1/);
const precompile = toHex(4, { size: 20 }),
  gas = 100_000n,
  withdrawing = (to: Address) => encodeFunctionData({ ...l2Bridge, functionName: "withdraw", args: [token, to, 1n] }),
  paying = (to: Address) => encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [to, 1n] });
for (const call of [
  { to: precompile, value: 1n },
  { to: lockbox.address, value: 1n },
  { to: l2, data: paying(l2Bridge.address) },
  { to: l2, data: paying((await client.getTwin({ token: l2 })).address) },
  { to: l2Bridge.address, data: withdrawing(l2) },
  { to: l2Bridge.address, data: withdrawing(bridge.address) },
]) {
  const signed = await client.account.signTransaction({ ...call, chainId: client.chain.id, gas, maxFeePerGas: 1n });
  await assert.rejects(client.forceCall({ ...call, gas }), /be lost/);
  await assert.rejects(client.forceTransaction({ serializedTransaction: signed }), /be lost/);
  await assert.rejects(client.encryptTransaction({ serializedTransaction: signed }), /be lost/);
}
for (const forced of [client.deposit, client.forceWithdrawal])
  await assert.rejects(forced({ amount, gas, to: precompile }), /a precompile/);
for (const withdraw of [client.withdraw, client.forceWithdrawal])
  await assert.rejects(withdraw({ amount, to: ownOnL1 }), /refuses ether/);
const wallet = { amount: 1n, to: someone() },
  onSource = withCode(client, wallet.to, "0x00");
await assert.rejects(onSource.withdraw(wallet), /no trusted node shows/);
await assert.rejects(onSource.transferToChain({ ...wallet, destination }), /no trusted node shows/);
await assert.rejects(withCode(client, ownOnL1, "0x").deposit({ ...wallet, to: ownOnL1 }), /no trusted node shows/);
assert.equal(await client.getTransactionCount(client.account), nonce);
await onSource.withdraw({ ...wallet, trustRecipient: true });
await withCode(client, wallet.to, `0xef0100${own.slice(2)}`).withdraw(wallet);
await client.withdraw({ ...wallet, to: ownOnL1, trustRecipient: true });
console.log("refusals");

// ---- filled orders, in ether at an offer's fee and in a token
const to = someone(),
  filled = [],
  remoteFiller = (trusted: boolean) =>
    createWalletClient({
      account: filler.account,
      chain: { ...filler.chain, rpcUrls: { default: { http: ["https://node.test"] } }, custom: { trusted } },
      transport: custom(filler),
    }).extend(tandemActions({ l1: filler.l1 }));
for (const [asset, assetOnL2, price] of [
  [undefined, undefined, offer],
  [token, l2, fast],
] as const) {
  const parameters = { token: asset, amount, to, fast: price };
  const transfer = { hash: await client.transferToChain({ ...parameters, destination }), destination },
    withdrawal = { hash: await client.withdraw(parameters) };
  for (const id of [transfer, withdrawal]) {
    const { stage, arrives } = await client.getOrderStatus(id);
    assert.deepEqual([stage, arrives], ["open", amount - price.fee]);
  }
  await assert.rejects(remoteFiller(false).fillOrder(withdrawal), /could invent the order/);
  const fills = [
    await filler.fillOrder({ ...transfer, destination: fillerThere }),
    await remoteFiller(true).fillOrder(withdrawal),
  ];
  await assert.rejects(filler.fillOrder(withdrawal), { revert: "OrderUsed" });
  await has(destination, to, amount - price.fee, assetOnL2);
  await has(l1, to, amount - price.fee, asset);
  for (const status of [await client.waitForTransfer(transfer), await client.waitForWithdrawal(withdrawal)]) {
    assert.deepEqual(
      [status.stage, status.secondsLeft, status.to.toLowerCase(), status.order?.payee],
      ["filled", 0, to.toLowerCase(), filler.account.address],
    );
    assert.deepEqual([status.amount, status.order?.amount], [amount - price.fee, amount]);
  }
  const far = remoteFiller(false);
  for (const { stage, nodeSays, order } of [await far.waitForTransfer(transfer), await far.waitForWithdrawal(withdrawal)])
    assert.deepEqual([stage, nodeSays, order?.stage], ["unconfirmed", "filled", "unconfirmed"]);
  for (const { filled } of [await far.getTransferTimeline(transfer), await far.getWithdrawalTimeline(withdrawal)])
    assert.ok(filled && "time" in filled && filled.isUnconfirmed);
  const forger = altered(client, "tandem_getWithdrawal", (shown: { order: object }) => ({
    ...shown,
    order: { ...shown.order, token: ownOnL1 },
  }));
  await assert.rejects(forger.getWithdrawalStatus(withdrawal), /not this withdrawal's/);
  assert.equal((await remoteFiller(true).getOrderStatus(transfer)).stage, "filled");
  filled.push({ asset, assetOnL2, transfer, withdrawal, fills, net: amount - price.fee });
}
for (const type of ["transfer", "withdrawal"] as const) {
  const listed = [];
  for await (const id of client.listMessages({ type, to })) listed.push(id);
  assert.deepEqual(
    listed,
    filled.map((one) => ({ hash: one[type].hash, index: 0 })),
  );
}

// ---- a retry that takes the other way is the same payment
const retry = { token, amount: 1n, to: someone() };
let isSilent = false;
const unanswered = createWalletClient({
  account: client.account,
  chain: client.chain,
  transport: custom(
    {
      async request(call) {
        if (isSilent) throw new Error("no answer");
        const result = await client.request(call);
        if ((isSilent = call.method === "eth_sendRawTransaction")) throw new Error("no answer");
        return result;
      },
    },
    { retryCount: 0 },
  ),
}).extend(tandemActions({ l1 }));
await assert.rejects(unanswered.withdraw(retry), /no answer/);
await assert.rejects(client.withdraw({ ...retry, fast: { fee: 0n } }), AlreadySentError);

// ---- orders that nobody fills
const patient = someone(),
  brief = { amount, to: patient, fast: { fee, fillWithin: 1 } };
// The time to fill counts from the later clock, and from the approval.
let lag = 1000n;
const behind = (real: typeof client) =>
  altered(real, "eth_getBlockByNumber", (block: { timestamp: Hash }) => ({
    ...block,
    timestamp: toHex(BigInt(block.timestamp) - lag),
  }));
const start = (await destination.getBlock()).timestamp,
  late = { hash: await behind(client).transferToChain({ ...brief, destination }), destination };
lag = 10_000n;
const onStep = ({ name }: Step) => void (name === "approval" && (lag = 0n)),
  escrowed = { hash: await behind(client).withdraw({ ...brief, token: mirror.l1, onStep }) };
for (const id of [late, escrowed]) assert.ok((await client.getOrderStatus(id)).fillBy > start);
const open = { hash: await client.withdraw({ amount, fast: { fee, fillWithin: 3600 } }) },
  unclaimed = await client.withdraw({ ...brief, amount: 3n * amount }),
  standard = { hash: await client.withdraw({ amount }) };
const boasting = altered(client, "tandem_getWithdrawal", (answer: object) => ({
  ...answer,
  amount: toHex(2n * amount),
  proof: { chainId: "0x1", index: "0x0", payload: encodePacked(["uint8", "address", "uint256"], [1, to, amount]) },
}));
await assert.rejects(boasting.getWithdrawalStatus(standard), /another payment/);

// ---- orders that the package would not make: they have no salt, and by default can be filled for ever
async function sendOrder(recipient: Address, fee: bigint, validFor: bigint, fillBy = maxUint64) {
  const message = encodePacked(["address", "uint256", "uint64", "bytes32"], [recipient, fee, fillBy, zeroHash]),
    deadline = (await client.getBlock()).timestamp + validFor,
    args = [BigInt(destination.chain.id), zeroAddress, advance.address, amount, message, deadline] as const;
  const sent = await mined(client, client.writeContract({ ...l2Bridge, functionName: "send", args, value: amount }));
  return { hash: sent.transactionHash, destination };
}
const victim = someone(),
  year = 365n * 86_400n,
  soon = (await client.getBlock()).timestamp + 3600n,
  short = await sendOrder(to, fee, 359n * 86_400n),
  copies = [await sendOrder(victim, amount - 1n, 30n, soon), await sendOrder(victim, amount - 1n, 30n, soon)],
  endless = await sendOrder(victim, fee, year);
await assert.rejects(filler.fillOrder({ ...short, destination: fillerThere }), /under 360 days/);
// Nodes refuse a fee above the amount, so such an order comes only through L1.
const dear = altered(client, "tandem_getTransfer", (one: { order: object }) => ({
  ...one,
  proof: null,
  order: { ...one.order, fee: toHex(2n * amount) },
}));
assert.equal((await dear.getTransferStatus(endless)).amount, 0n);
const copied = await client.getOrderStatus(copies[0]!);
await mined(fillerThere, fillerThere.writeContract({ ...advance, functionName: "fill", args: [copied], value: 1n }));
for (const id of copies) {
  const { stage, amount, order } = await client.getTransferStatus(id);
  assert.deepEqual([stage === "filled", amount, order?.id, order?.stage], [false, 1n, copied.id, "filled"]);
}
// One fill shows for one transfer, and for none that came too long before its fillBy to be compared with the others.
const sendCopy = () => sendOrder(victim, fee, year, soon),
  lasting = [await sendCopy(), await sendCopy()],
  early = await sendOrder(victim, 2n * fee, year);
for (const { hash } of [lasting[1]!, early]) await filler.fillOrder({ hash, destination: fillerThere });
const areFilled = (ids: typeof lasting, source: Pick<typeof client, "getTransferStatus"> = client) =>
  Promise.all(ids.map(async (id) => (await source.getTransferStatus(id)).stage === "filled"));
assert.deepEqual(await areFilled([...lasting, early]), [true, false, false]);
// A search makes the node read hours of blocks.
let searches = 0;
const counting = altered(client, "tandem_getTransfers", (page) => (searches++, page));
await counting.getOrderStatus(lasting[0]!);
assert.equal(searches, 0, "searches for an action that needs no stage");
for (let poll = 0; poll < 2; poll++) assert.deepEqual(await areFilled(lasting, counting), [true, false]);
assert.equal(searches, lasting.length, "searches while polling");
for (const refused of [client.getOrderStatus, client.collectOrder])
  await assert.rejects(refused(standard), /not an order/);
console.log("waiting for the proof");

await client.waitForWithdrawal(standard);
const { batch: firstBatch } = await client.waitForTransfer({ ...lasting[0]!, repayment: true, until: ["relayable"] });
type Shown = { order: object; proof: object };
const lies: [(shown: Shown) => object, RegExp][] = [
  [() => ({ order: undefined, to }), /another payment/],
  [() => ({ order: undefined, amount: toHex(2n * amount) }), /another payment/],
  [({ order }) => ({ order: { ...order, recipient: to } }), /another payment/],
  [({ proof }) => ({ proof: { ...proof, sender: to } }), /another payment/],
  [() => ({ index: "0x7f" }), /L1 has another message/],
];
for (const [lie, refusal] of lies) {
  const liar = altered(client, "tandem_getTransfer", (shown: Shown) => ({ ...shown, ...lie(shown) }));
  await assert.rejects(liar.getTransferStatus(lasting[0]!), refusal);
}
const unproving = altered(client, "tandem_getTransfer", (shown: Shown) => ({ ...shown, proof: null }));
assert.equal((await unproving.getTransferStatus({ ...lasting[0]!, repayment: true })).stage, "proven");
lasting.push(await sendCopy());
assert.deepEqual(await areFilled(lasting), [true, false, false], "a copy in a later batch");
const young = altered(client, "tandem_getBatch", (batch, [number]: [Hash]) => {
  if (Number(number) < firstBatch) throw new InvalidInputRpcError(new Error("before this node's oldest block"));
  return batch;
});
assert.deepEqual(await areFilled(lasting, young), [true, false, false], "a node that began at a snapshot");
assert.equal((await client.getWithdrawalStatus(open)).stage, "proven");
await assert.rejects(client.claimWithdrawal(open), { revert: "StillFillable" });
const orderless = altered(unread as never, "tandem_getWithdrawal", (one: object) => ({ ...one, order: undefined }));
await assert.rejects(orderless.claimWithdrawal(open), /shows no orders/);
assert.equal((await orderless.getWithdrawalStatus(standard)).stage, "claimable");
// A stranger's claim pays only the escrow.
const { proof } = await client.waitForWithdrawal(escrowed);
await assert.rejects(filler.fillOrder(escrowed), { revert: "FillTooLate" });
await mined(l1, filler.l1.writeContract({ ...bridge, functionName: "withdraw", args: [proof!] }));
const waiting = await client.getWithdrawalStatus(escrowed);
assert.deepEqual([waiting.stage, waiting.order?.stage, waiting.order?.escrowed], ["claimable", "unfilled", amount]);
assert.equal(waiting.amount, amount);
assert.equal((await client.getWithdrawalTimeline(escrowed)).claimed, undefined);
const collection = await client.claimWithdrawal(escrowed),
  timeline = await client.getWithdrawalTimeline(escrowed);
await has(l1, patient, amount, mirror.l1);
assert.deepEqual([hashOf(timeline.claimed), timeline.filled], [collection, undefined]);
assert.equal((await client.getWithdrawalStatus(escrowed)).stage, "claimed");
await assert.rejects(client.claimWithdrawal(escrowed), { revert: "NothingToCollect" });
const { batch: paidBatch, index: paidIndex } = waiting,
  misplaced = altered(client, "tandem_getWithdrawal", (answer: object) => ({
    ...answer,
    batch: toHex(paidBatch),
    index: toHex(paidIndex),
  }));
await assert.rejects(misplaced.getWithdrawalStatus(standard), /L1 has another message/);
const { batch: dueBatch, index: dueIndex } = await client.getWithdrawalStatus(standard),
  paidAnswer = await client.request({ method: "tandem_getWithdrawal", params: [escrowed.hash] } as never),
  replayer = altered(client, "tandem_getWithdrawal", () => paidAnswer);
await assert.rejects(replayer.getWithdrawalStatus({ batch: dueBatch, index: dueIndex }), /another message than/);
const inflated = altered(client, "tandem_getWithdrawal", (answer: { order: object }) => ({
  ...answer,
  order: { ...answer.order, amount: toHex(2n * amount) },
}));
await assert.rejects(inflated.getWithdrawalStatus(escrowed), /not this withdrawal's/);

// ---- the filler is repaid on L1: the ether at once, and the token from the escrow in two parts
const vault = someone();
for (const { asset, withdrawal, fills, net } of filled) {
  const { stage, proof } = await filler.waitForWithdrawal({ ...withdrawal, repayment: true });
  assert.deepEqual([stage, (await client.getWithdrawalStatus(withdrawal)).stage], ["claimable", "filled"]);
  await assert.rejects(client.collectOrder({ ...withdrawal, redirectTo: vault }), { revert: "NotTheRecipient" });
  if (asset) {
    await mined(l1, l1.writeContract({ ...bridge, functionName: "withdraw", args: [proof!] }));
    await assert.rejects(filler.collectOrder({ ...withdrawal, limit: fee }), /needs redirectTo/);
    await filler.collectOrder({ ...withdrawal, redirectTo: vault, limit: fee });
    assert.equal((await filler.getOrderStatus(withdrawal)).escrowed, amount - fee);
  }
  await filler.collectOrder({ ...withdrawal, redirectTo: vault });
  await has(l1, vault, amount, asset);
  if (!asset) {
    const args = [(await client.getOrderStatus(withdrawal)).id] as const,
      escrow = await l1.readContract({ ...advance, functionName: "escrowOf", args });
    await mined(l1, l1.sendTransaction({ to: escrow, value: 1n }));
  }
  const end = await client.getWithdrawalStatus(withdrawal);
  assert.deepEqual(
    [end.stage, end.amount, end.order?.stage, end.order?.escrowed],
    ["claimed", net, "settled", asset ? 0n : 1n],
  );
  assert.equal(hashOf((await client.getWithdrawalTimeline(withdrawal)).filled), fills[1]);
}
console.log("collected");

// ---- deliveries
for (const id of [...filled.map(({ transfer }) => transfer), late, ...copies, endless]) {
  await client.waitForTransfer({ ...id, repayment: true, until: ["relayable", "relayed", "deliverable", "expired"] });
  await client.relayTransfer(id);
}
for (const { assetOnL2, transfer, fills, net } of filled) {
  const { address } = filler.account;
  await filler.waitForTransfer({ ...transfer, repayment: true, until: ["deliverable"] });
  const before = await destination.getAssetBalance({ address, token: assetOnL2 });
  await client.deliverTransfer(transfer);
  await has(destination, address, before + amount, assetOnL2);
  const end = await client.getTransferStatus(transfer);
  assert.deepEqual([end.stage, end.amount, end.order?.stage], ["delivered", net, "settled"]);
  assert.equal(hashOf((await client.getTransferTimeline(transfer)).filled), fills[0]);
}
const unfilled = await client.waitForTransfer({ ...late, until: ["deliverable"] });
assert.deepEqual([unfilled.order?.stage, unfilled.amount], ["unfilled", amount]);
const told = await remoteFiller(false).getTransferStatus(late);
assert.deepEqual([told.order?.stage, told.order?.arrives, told.amount], ["unconfirmed", amount - fee, amount - fee]);
await client.deliverTransfer(late);
await has(destination, patient, amount);
assert.equal((await client.getTransferTimeline(late)).filled, undefined);
for (const id of copies) assert.equal((await client.waitForTransfer({ ...id, until: ["expired"] })).stage, "expired");
await client.returnTransfer(copies[0]!);
assert.equal((await client.getTransferStatus(copies[0]!)).stage, "returned");
const hashes = { open: open.hash, unclaimed, late: late.hash, copy: copies[1]!.hash, endless: endless.hash };
console.log(JSON.stringify({ to, patient, hashes }));
