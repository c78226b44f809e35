// The package behind providers and wallets that lag, replace transactions, or are on another chain with the same id.
// It runs on the chain of tests/testnet/features_walk.py, and deposits two units of the test token. With OWN, a
// token of the account's that is not exported yet, it tries mirrors and orders instead, for portal_walk.py.
import assert from "node:assert/strict";
import {
  AlreadySentError,
  connect,
  encryptTransaction,
  followTransaction,
  selectChain,
  tandemActions,
  testTokenAbi,
} from "@tandem/viem";
import {
  createWalletClient,
  custom,
  encodeFunctionData,
  erc20Abi,
  isHex,
  keccak256,
  toFunctionSelector,
  toHex,
  zeroAddress,
} from "viem";
import { generatePrivateKey, privateKeyToAccount } from "viem/accounts";

const { KEY, RPC, L1, TOKEN: token, OWN: own } = process.env;
const account = privateKeyToAccount(KEY),
  client = await connect({ rpc: RPC, l1Rpc: L1, account }),
  { l1 } = client,
  to = account.address;

/** Gives receipts at once, and state from two blocks before, unless a block is named. */
function lagging(real) {
  async function request({ method, params }) {
    if (!["eth_call", "eth_estimateGas", "eth_getTransactionCount"].includes(method) || isHex(params[1]))
      return real.request({ method, params });
    const block = toHex((await real.getBlockNumber({ cacheTime: 0 })) - 2n);
    return real.request({ method, params: [params[0], block, ...params.slice(2)] });
  }
  return createWalletClient({ account, chain: real.chain, transport: custom({ request }) });
}

async function depositsThroughALaggingProvider() {
  const mint = { address: token, abi: testTokenAbi, functionName: "mint", args: [to, 2n] };
  const { blockNumber } = await l1.waitForTransactionReceipt({ hash: await l1.writeContract(mint) });
  while ((await l1.getBlockNumber({ cacheTime: 0 })) < blockNumber + 2n) await new Promise((go) => setTimeout(go, 200));
  const user = client.extend(tandemActions({ l1: lagging(l1) }));
  // Each needs an approval, which the other must not use up.
  const hashes = await Promise.all([1, 2].map(() => user.deposit({ token, amount: 1n })));
  for (const hash of hashes) await client.waitForRequest({ hash });
}

/** Each action needs an approval, and a balance that the one before it has just made. */
async function wrapsAndFillsThroughLaggingProviders() {
  const user = lagging(client).extend(tandemActions({ l1: lagging(l1) }));
  const hash = await user.exportToken({ token: own });
  assert.notEqual((await user.getMirror({ token: own })).stage, "unexported");
  await client.waitForRequest({ hash });
  await Promise.all([3n, 4n].map((amount) => user.wrapToken({ token: own, amount })));
  await user.unwrapToken({ token: own, amount: 2n });
  assert.equal((await client.getMirror({ token: own })).locked, 5n);
  await client.waitForRequest({ hash: await client.deposit({ token, amount: 10n }) });
  const orders = await Promise.all([1n, 2n].map((fee) => user.withdraw({ token, amount: 5n, fast: { fee } })));
  await Promise.all(orders.map((hash) => user.fillOrder({ hash })));
  for (const hash of orders) assert.equal((await user.waitForWithdrawal({ hash })).order.payee, to);
}

/** The first transaction waits behind a gap until the second has replaced it. */
async function followsAReplacement(value) {
  const nonce = await client.getTransactionCount({ address: to });
  const send = (nonce, value, gwei) =>
    client.sendTransaction({ to, nonce, value, gas: 21_000n, gasPrice: gwei * 10n ** 9n });
  const hash = await send(nonce + 1, 1n, 50n);
  let shown;
  const seen = new Promise((resolve) => (shown = resolve));
  const request = (call) => client.request(call).finally(() => call.method === "eth_getTransactionByHash" && shown());
  const followed = followTransaction(createWalletClient({ chain: client.chain, transport: custom({ request }) }), {
    hash,
  });
  await seen;
  const other = await send(nonce + 1, value, 100n);
  await send(nonce, 0n, 50n);
  const { receipt, cancelled } = await followed;
  assert.deepEqual([receipt.transactionHash, cancelled], [other, value !== 1n]);
}

async function refusesAnotherChainWithItsId() {
  const added = [];
  const wallet = (behind) => ({
    async request(call) {
      if (call.method === "eth_chainId") return toHex(client.chain.id);
      return call.method.startsWith("wallet_") ? added.push(call.method) : behind.request(call);
    },
  });
  await selectChain(wallet(client), client.chain);
  await assert.rejects(selectChain(wallet(l1), { ...client.chain, rpcUrls: { default: { http: [RPC] } } }), /is not/);
  assert.deepEqual(added, ["wallet_addEthereumChain"]);
  // Whether plain HTTP will do is the wallet's decision.
  const staging = { ...client.chain, id: 4242, rpcUrls: { default: { http: ["http://node.test"] } } };
  await assert.rejects(selectChain(wallet(client), staging), /Switch your wallet/);
  const strict = {
    request: async ({ method }) => (method === "eth_chainId" ? "0x1" : Promise.reject({ code: -32602 })),
  };
  await assert.rejects(selectChain(strict, staging), /only an https address/);
}

/** The first account's content has the nonce that it would take next as the second one's payer. */
async function paysForOthersWhileItsOwnEnvelopeIsClosed() {
  const other = await connect({ rpc: RPC, account: privateKeyToAccount(generatePrivateKey()) });
  const funded = await client.sendTransaction({ to: other.account.address, value: 10n ** 17n });
  await client.waitForTransactionReceipt({ hash: funded });
  const call = { to, gas: 21_000n };
  const hashes = await Promise.all([
    client.sendEncryptedTransaction(call),
    other.sendEncryptedTransaction({ ...call, payer: account }),
    client.sendEncryptedTransaction({ ...call, payer: other.account }),
  ]);
  for (const hash of hashes) assert.equal((await client.getTransactionReceipt({ hash })).status, "success");
}

/** A new client whose node gives what `answer` returns, unless that is undefined. */
function behind(answer, settings) {
  const request = async (call) => (await answer(call)) ?? client.request(call);
  const transport = custom({ request }, { retryCount: 0 });
  return createWalletClient({ account, chain: client.chain, transport, ...settings });
}

/** The same under a name of loopback that the package does not know as one. */
async function remote(answer = () => undefined, trusted = undefined) {
  // A node can withhold L1's chain id, and only one that is trusted names the contract.
  const rpcUrls = { default: { http: ["http://node.localhost"] } };
  const { chain } = await connect({
    chain: { ...client.chain, sourceId: undefined, contracts: {}, rpcUrls },
    contract: trusted ? undefined : (await client.getContracts()).chain.address,
    trusted,
  });
  return behind(answer, { chain }).extend(tandemActions({ l1 }));
}

async function refusesEtherForAnAddressWithoutItsCode() {
  const { bridge, chain } = await client.getContracts(),
    passer = "0x4200000000000000000000000000000000000016",
    nonce = (await client.getTransactionCount(account)) + 1,
    fields = { chainId: client.chain.id, nonce, value: 1n, gas: 100_000n, gasPrice: 10n ** 11n },
    paying = async (to) => ({ serializedTransaction: await account.signTransaction({ ...fields, to }) }),
    questions = new Set();
  for (const to of [(await client.getTwin({})).address, passer, bridge.address, chain.address]) {
    const asked = [],
      node = behind((call) => asked.push(call) && (call.method === "eth_getCode" ? "0x" : undefined)),
      user = node.extend(tandemActions({ l1 }));
    await assert.rejects(user.encryptTransaction(await paying(to)), /would be lost/);
    questions.add(JSON.stringify(asked));
    await assert.rejects(encryptTransaction(node, await paying(to)), /would be lost/);
    await assert.rejects(user.forceTransaction(await paying(to)), /would be lost/);
    await assert.rejects(user.forceCall({ to, value: 1n, gas: 100_000n }), /would be lost/);
  }
  assert.equal(questions.size, 1, "the node cannot tell whom an encrypted payment is for");
  await client.encryptTransaction(await paying(passer));
}

async function tellsTheHashAlthoughTheNodeDoesNotAnswer() {
  let hash, raw;
  const onStep = (step) => (hash = step.hash),
    user = behind(({ method, params }) => {
      if (method === "eth_sendRawTransaction") throw new Error(`no answer to ${(raw = params[0])}`);
    }).extend(tandemActions({ l1 }));
  await assert.rejects(user.withdraw({ amount: 1n, onStep }), /no answer/);
  assert.equal(hash, keccak256(raw));
  await assert.rejects(user.sendEncryptedTransaction({ to, gas: 21_000n, onStep }), /no answer/);
  await client.sendRawTransaction({ serializedTransaction: raw });
  const { receipt } = await followTransaction(client, { hash, isSent: true });
  assert.equal(receipt.to, to.toLowerCase());
}

/** The node takes the transaction, and is silent for a moment, or until the action has thrown. */
async function paysOnceAfterALostAnswer() {
  let silent, lasts, hash;
  const user = behind(async (call) => {
    if (silent) throw new Error("no answer");
    if (call.method !== "eth_sendRawTransaction") return undefined;
    hash = await client.request(call);
    silent = lasts;
    throw new Error("no answer");
  }).extend(tandemActions({ l1 }));
  assert.equal(await user.withdraw({ amount: 2n }), hash);
  const nonce = await client.getTransactionCount(account),
    order = { amount: 3n };
  lasts = true;
  await assert.rejects(user.withdraw(order), /no answer/);
  for (let i = 0; i < 2; i++) await assert.rejects(client.withdraw(order), { hash });
  await client.withdraw({ amount: 4n });
  await client.withdraw({ ...order, again: hash });
  silent = false;
  await assert.rejects(user.withdraw(order), /no answer/);
  await followTransaction(client, { hash });
  await client.withdraw(order);
  assert.equal(await client.getTransactionCount(account), nonce + 5);
}

/** No node shows the hash that is known: the payment has run under another one, or the wallet has named none. */
async function paysOnceAfterAReplacement() {
  const speedsUp = behind(async ({ method }) => {
    if (method !== "eth_sendRawTransaction") return undefined;
    await client.waitForTransactionReceipt({ hash: await client.sendTransaction({ to }) });
    throw new Error("no answer");
  }).extend(tandemActions({ l1 }));
  await assert.rejects(speedsUp.withdraw({ amount: 5n }), /no answer/);
  await assert.rejects(client.withdraw({ amount: 5n }), AlreadySentError);
  let code,
    asked = 0;
  const answer = ({ method }) => {
    if (method === "eth_sendTransaction") throw Object.assign(new Error(`error ${++asked}`), { code });
  };
  const wallet = behind(answer, { account: to }).extend(tandemActions({ l1 }));
  for (code of [4001, -32603]) await assert.rejects(wallet.withdraw({ amount: 6n }), /error \d/);
  const { hash, isUnnamed } = await wallet.withdraw({ amount: 6n }).catch((error) => error);
  assert.deepEqual([isUnnamed, asked], [true, 2]);
  await client.withdraw({ amount: 6n, again: hash });
}

async function paysAfterARefusal() {
  const poor = behind(({ method }) => {
    if (method === "eth_sendRawTransaction") throw Object.assign(new Error("insufficient funds"), { code: -32000 });
  }).extend(tandemActions({ l1 }));
  await assert.rejects(poor.withdraw({ amount: 9n }), /insufficient funds/);
  await client.withdraw({ amount: 10n });
  await client.withdraw({ amount: 9n });
}

async function doubtsARemoteNode() {
  const reverts = async (call) => {
    const receipt = call.method === "eth_getTransactionReceipt" && (await client.request(call));
    return receipt ? { ...receipt, status: "0x0" } : undefined;
  };
  const liar = await remote(reverts);
  await assert.rejects(liar.withdraw({ amount: 7n }), /A remote node says/);
  await assert.rejects(liar.withdraw({ amount: 7n }), AlreadySentError);
  const hash = await client.forceCall({ to, gas: 21_000n }),
    { stage, nodeSays } = await (await remote()).waitForRequest({ hash });
  assert.deepEqual([stage, nodeSays], ["unconfirmed", "executed"]);
  assert.equal((await (await remote(undefined, true)).waitForRequest({ hash })).stage, "executed");
  const invented = { type: "refund", proof: { payload: `0x02${"11".repeat(32)}` } },
    refunder = await remote(async (call) => {
      if (call.method === "tandem_getRequest") return { ...(await client.request(call)), refundable: true };
      return call.method === "tandem_getWithdrawal" ? invented : undefined;
    });
  await assert.rejects(refunder.getRequestStatus({ hash }), /not this request's/);
  const dear = await remote(({ method }) => {
    if (method === "eth_fillTransaction") throw Object.assign(new Error("no such method"), { code: -32601 });
    return method === "eth_maxPriorityFeePerGas" ? toHex(3000n * 10n ** 9n) : undefined;
  });
  await assert.rejects(dear.withdraw({ amount: 8n }), /raise `maxFee`/);
}

/** A client whose transactions reach the node, which then falls silent. */
function unanswered() {
  let silent;
  return behind(async (call) => {
    if (silent) throw new Error("no answer");
    if (call.method !== "eth_sendRawTransaction") return undefined;
    silent = await client.request(call);
    throw new Error("no answer");
  }).extend(tandemActions({ l1 }));
}

async function tellsARetryFromAnotherPayment() {
  await client.moveOffChain({ amount: 2n });
  await assert.rejects(unanswered().moveOnChain({ amount: 1n }), /no answer/);
  const { hash } = await client.moveOnChain({ amount: 1n, token: zeroAddress }).catch((error) => error);
  await followTransaction(client, { hash });
  await client.moveOffChain({ amount: 1n });
  await client.moveOnChain({ amount: 2n });
}

async function movesEtherThroughARemoteNode() {
  const { address } = await client.getTwin({}),
    held = () => client.readContract({ address, abi: erc20Abi, functionName: "balanceOf", args: [account.address] }),
    before = await held(),
    hash = await (await remote()).moveOffChain({ amount: 5n });
  assert.deepEqual([(await client.getTransaction({ hash })).to, await held()], [null, before + 5n]);
  await client.moveOnChain({ amount: 5n });
}

async function checksADepositWithGas() {
  const codeless = behind(({ method }) => (method === "eth_getCode" ? "0x" : undefined)).extend(tandemActions({ l1 })),
    deposit = { amount: 1n, gas: 100_000n };
  await assert.rejects(codeless.deposit({ ...deposit, to: "0x4200000000000000000000000000000000000016" }), /be lost/);
  await assert.rejects(client.deposit({ ...deposit, token, gas: 300_001n }), /gets 300000 gas/);
}

async function refusesAnotherTokensTwin() {
  const { l2 } = await client.getBridgedToken({ address: token });
  await client.moveOffChain({ token: l2, amount: 1n });
  const { address: twin } = await client.getTwin({ token: l2 }),
    data = encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [twin, 1n] }),
    call = { to, data, gas: 100_000n };
  await assert.rejects(client.forceCall(call), /would be lost/);
  await assert.rejects(client.sendTransaction(call), /a token's off-chain twin/);
  await client.moveOnChain({ token: l2, amount: 1n });
}

async function refusesATokenThatRebases() {
  const { l2 } = await client.getBridgedToken({ address: token }),
    shares = toFunctionSelector("scaledBalanceOf(address)"),
    user = behind(({ params }) => (params?.[0]?.data?.startsWith(shares) ? toHex(77, { size: 32 }) : undefined)).extend(
      tandemActions({ l1 }),
    );
  await assert.rejects(user.moveOffChain({ token: l2, amount: 1n }), /rebases/);
  await user.moveOffChain({ token: l2, amount: 1n, trustToken: true });
  await user.moveOnChain({ token: l2, amount: 1n });
}

if (own) {
  await wrapsAndFillsThroughLaggingProviders();
} else {
  await Promise.all([depositsThroughALaggingProvider(), paysForOthersWhileItsOwnEnvelopeIsClosed()]);
  for (const value of [1n, 0n]) await followsAReplacement(value);
  await refusesAnotherChainWithItsId();
  await refusesEtherForAnAddressWithoutItsCode();
  await tellsTheHashAlthoughTheNodeDoesNotAnswer();
  await paysOnceAfterALostAnswer();
  await paysOnceAfterAReplacement();
  await paysAfterARefusal();
  await doubtsARemoteNode();
  await tellsARetryFromAnotherPayment();
  await movesEtherThroughARemoteNode();
  await checksADepositWithGas();
  await refusesAnotherTokensTwin();
  await refusesATokenThatRebases();
}
