// What is signed for a node that names a chain's id, and which signed transactions are paid for. It needs no chain.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { AlreadySentError, connect, fetchChain, tandemActions } from "@tandem/viem";
import {
  createWalletClient,
  encodeAbiParameters,
  encodePacked,
  getCreate2Address,
  getCreateAddress,
  http,
  keccak256,
  pad,
  parseTransaction,
  serializeTransaction,
  toFunctionSelector,
  toHex,
  zeroAddress,
} from "viem";
import { generatePrivateKey, privateKeyToAccount } from "viem/accounts";

const ID = 271828,
  CURVE_ORDER = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n,
  [contract, to] = ["22", "d1"].map((byte) => "0x" + byte.repeat(20)),
  account = privateKeyToAccount(generatePrivateKey()),
  place = { batch: "0x0", index: "0x0" },
  payload = `0x00${to.slice(2)}${"1".padStart(64, "0")}`,
  proof = { ...place, chainId: toHex(ID), sender: to, payload, path: Array(16).fill(pad("0x0")) },
  signedFor = [];
let named = 1,
  stalled = false,
  l1Signs = false,
  quirk;

function answer(path, method, [first] = []) {
  const told = quirk?.(method, first?.data?.slice(0, 10) ?? first, path);
  if (told) return told;
  if (["status()", "rules()", "frozen()"].map(toFunctionSelector).includes(first?.data))
    return "0x" + "00".repeat(1024);
  if (path === "/l1" && method === "eth_call")
    return pad(first.data === toFunctionSelector("chainId()") ? toHex(ID) : contract);
  const onL1 = { eth_chainId: "0x1", eth_getCode: first === contract ? "0x60" : "0x" }[method];
  if (path === "/l1" && (onL1 || !l1Signs)) return onL1;
  if (method === "eth_sendRawTransaction") signedFor.push(parseTransaction(first).chainId);
  return {
    tandem_status: { chainId: toHex(named), stalled, volition: { open: true, members: [to], quorum: "0x1" } },
    tandem_l1Contracts: { l1ChainId: "0x1", chain: contract },
    tandem_getWithdrawals: { oldest: "0x5", withdrawals: [{ batch: "0x6", index: "0x0" }], next: null },
    tandem_getWithdrawal: { ...place, to, amount: "0x1", proof },
    tandem_getTwin: { risks: [] },
    eth_chainId: toHex(named),
    eth_getCode: "0x60",
    eth_getBalance: toHex(10n ** 20n),
    eth_estimateGas: "0x5208",
    eth_getTransactionCount: "0x7",
    eth_maxPriorityFeePerGas: "0x1",
    eth_getBlockByNumber: { number: "0x1", baseFeePerGas: "0x1", transactions: [] },
  }[method];
}

const server = createServer(async (request, response) => {
  const { id, method, params } = JSON.parse(Buffer.concat(await Array.fromAsync(request))),
    result = request.url === "/down" ? undefined : answer(request.url, method, params);
  response.setHeader("content-type", "application/json");
  response.end(JSON.stringify({ id, ...(result ? { result } : { error: { code: -32601, message: "not served" } }) }));
}).listen(0, "127.0.0.1");
await once(server, "listening");
// The package does not know this name of loopback as one.
const { port } = server.address(),
  rpc = `http://[::ffff:127.0.0.1]:${port}`,
  own = `http://127.0.0.1:${port}`,
  l1Rpc = `${own}/l1`,
  payment = { to, value: 1n, gas: 21_000n };

async function signsNothingForAnIdInDoubt() {
  for (const known of [{ contract, l1Rpc }, { chainId: ID }])
    await assert.rejects(connect({ rpc, account, ...known }), /serves chain 1, and not chain 271828/);
  const chain = await fetchChain(rpc, contract);
  await assert.rejects(connect({ chain, l1Rpc, account }), /serves chain 1, and not/);
  await assert.rejects(fetchChain(own, undefined, { chainId: ID }), /serves chain 1, and not/);
  await assert.rejects(connect({ rpc, contract, l1Rpc: `${own}/down`, account }), /L1 does not tell/);
  const client = await connect({ rpc, l1Rpc, account }),
    wallet = await connect({ rpc, account: account.address, provider: { request: assert.fail } });
  for (const attempt of [
    () => client.moveOffChain({ amount: 1n }),
    () => client.sendTransaction(payment),
    () => client.signTransaction({ ...payment, gasPrice: 1n }),
    () => client.signAuthorization({ contractAddress: to }),
    () => client.sendEncryptedTransaction({ ...payment, keys: pad("0x1") }),
    () => client.encryptTransaction({ serializedTransaction: "0x", keys: pad("0x1") }),
    () => wallet.sendTransaction(payment),
    () => createWalletClient({ account, chain, transport: http() }).sendTransaction(payment),
  ])
    await assert.rejects(attempt(), /not trusted to name the chain's id/, `${attempt}`);
  assert.deepEqual(signedFor, []);
  assert.equal(await client.getBalance(account), 10n ** 20n);
}

async function signsForAConfirmedId() {
  named = ID;
  for (const known of [{ contract, l1Rpc }, { chainId: ID }, { trusted: true }, { rpc: own }])
    await assert.rejects((await connect({ rpc, account, ...known })).sendTransaction(payment), /not served/);
  assert.deepEqual(signedFor, [ID, ID, ID, ID]);
}

async function forcesNothingThatCanNeverRun() {
  const client = await connect({ rpc: own, l1Rpc, account }),
    sign = (changes) => account.signTransaction({ ...payment, chainId: ID, nonce: 7, maxFeePerGas: 1n, ...changes }),
    force = (serializedTransaction) => client.forceTransaction({ serializedTransaction }),
    { r, s, yParity, ...fields } = parseTransaction(await sign());
  for (const [changes, least] of [
    [{ gas: 30_000_000n }, 21_000],
    [{ gas: 20_000n }, 21_000],
    [{ data: "0x0001" }, 21_050],
    [{ to: undefined, data: "0x01" }, 53_018],
    [{ accessList: [{ address: to, storageKeys: [pad("0x1")] }] }, 25_300],
  ])
    await assert.rejects(force(await sign(changes)), new RegExp(`a gas limit from ${least} to`));
  for (const signature of [
    { r: toHex(5), s, yParity },
    { r, s: toHex(CURVE_ORDER - BigInt(s)), yParity: 1 - yParity },
  ])
    await assert.rejects(force(serializeTransaction({ ...fields, v: undefined }, signature)), /a valid signature/);
  const used = { serializedTransaction: await sign({ nonce: 6 }) };
  await assert.rejects(client.forceTransaction(used), /nonce 6 is used/);
  await assert.rejects((await connect({ rpc, contract, l1Rpc, account })).forceTransaction(used), /not served/);
  stalled = true;
  await assert.rejects(client.forceTransaction(used), /not served/);
  // This L1 takes no request, so a good one gets as far as that.
  await assert.rejects(force(await sign()), /not served/);
}

async function saysThatAListBeginsAtASnapshot() {
  const client = await connect({ rpc: own }),
    gaps = [],
    list = (more) => Array.fromAsync(client.listMessages({ type: "withdrawal", to, ...more }));
  await assert.rejects(list(), /nothing before batch 5/);
  assert.deepEqual([await list({ onGap: (batch) => gaps.push(batch) }), gaps], [[{ batch: 6, index: 0 }], [5]]);
}

async function redirectsToNoContractOfL2Alone() {
  const client = await connect({ rpc: own, l1Rpc, account }),
    claim = { batch: 0, index: 0, redirectTo: to };
  await assert.rejects(client.claimWithdrawal(claim), { option: "trustRecipient" });
  await assert.rejects(client.claimWithdrawal({ ...claim, trustRecipient: true }), /not served/);
}

async function letsNoRemoteNodeChooseARedirect() {
  const client = await connect({ rpc, contract, l1Rpc, account }),
    claim = { hash: pad("0x1"), redirectTo: to, trustRecipient: true, destination: client };
  for (const action of [client.claimWithdrawal, client.collectOrder, client.deliverTransfer])
    await assert.rejects(action(claim), /which of your payments/);
  for (const allowed of [{ redirectTo: account.address }, { batch: 0, index: 0 }])
    await assert.rejects(client.claimWithdrawal({ ...claim, ...allowed }), /not served/);
}

async function paysOnlyCodeThatATrustedNodeShows() {
  const safe = "0x" + "5a".repeat(20),
    payment = { value: 1n, amount: 1n, gas: 50_000n, maxFee: 2n ** 200n };
  quirk = (_, first) => ({ [safe]: "0x60", [toFunctionSelector("chainOf(address)")]: pad("0x0") })[first];
  const client = await connect({ rpc, contract, l1Rpc, account }),
    { chain } = await connect({ rpc: own }),
    alone = createWalletClient({ account, chain, transport: http(`${own}/down`) }).extend(tandemActions(client));
  for (const action of [alone.forceCall, client.forceCall])
    await assert.rejects(action({ ...payment, to: safe }), { option: "trustRecipient" });
  await assert.rejects(alone.forceCall({ ...payment, to: safe, trustRecipient: true }), /not served/);
  const { address: twin } = await client.getTwin({});
  for (const action of [client.forceCall, client.deposit])
    await assert.rejects(action({ ...payment, to: twin }), /off-chain twin/);
  quirk = undefined;
}

async function tiesAnOrderToItsMessage() {
  const client = await connect({ rpc, contract, l1Rpc, account }),
    { advance } = await client.getContracts(),
    { inputs } = advance.abi.find(({ name }) => name === "fill"),
    terms = { source: ID, destination: 1, sender: to, token: zeroAddress, recipient: to, fee: 0, fillBy: 0 },
    order = { ...terms, amount: 100, salt: pad("0x1") },
    elsewhere = { ...proof, chainId: "0x5", index: "0x7" },
    template = getCreateAddress({ from: advance.address, nonce: 1n }).slice(2),
    escrow = getCreate2Address({
      from: advance.address,
      salt: keccak256(encodeAbiParameters(inputs, [order])),
      bytecode: `0x3d602d80600a3d3981f3363d3d373d3d3d363d73${template}5af43d82803e903d91602b57fd5bf3`,
    });
  function status(payee, amount, calls = {}) {
    const payload = encodePacked(["uint8", "address", "uint256"], [0, payee, amount]),
      message = { ...place, to: payee, amount: toHex(amount), proof: { ...elsewhere, payload }, order },
      results = Object.entries({ "orders(bytes32)": "0x" + "00".repeat(64), ...calls });
    quirk = (method, first) =>
      ({ tandem_getWithdrawal: message, eth_getBlockByNumber: { number: "0x1", timestamp: "0x1" } })[method] ??
      results.find(([name]) => toFunctionSelector(name) === first)?.[1];
    return client.getWithdrawalStatus({ batch: 0, index: 0 });
  }
  await assert.rejects(status(escrow, 1n), /not this withdrawal's/);
  await assert.rejects(status(to, 100n), /not this withdrawal's/);
  const shown = await status(escrow, 100n);
  assert.deepEqual([shown.amount, shown.proof.chainId, shown.proof.index], [100n, BigInt(ID), 0n]);
  const settled = {
    "status()": "0x" + pad("0x1").slice(2).repeat(32),
    "spent(uint64,uint64,uint64)": pad("0x0"),
    "contains(uint64,uint64,uint64,address,bytes,bytes32[16])": pad("0x0"),
  };
  await assert.rejects(status(escrow, 100n, settled), /L1 has another message/);
  quirk = undefined;
}

async function paysOnceByEitherLayer() {
  l1Signs = true;
  const client = await connect({ rpc: own, l1Rpc, account }),
    terms = { to, trustRecipient: true, maxFee: 2n ** 200n, gas: 21_000n };
  for (const [first, second, more] of [
    [client.withdraw, client.forceWithdrawal, { amount: 1n }],
    [client.forceWithdrawal, client.withdraw, { amount: 2n }],
    [client.forceCall, (call) => client.sendEncryptedTransaction({ ...call, data: "0x" }), { value: 3n }],
  ]) {
    await assert.rejects(first({ ...terms, ...more }), /not served/);
    const sent = signedFor.length,
      error = await second({ ...terms, ...more }).catch((error) => error);
    assert(error instanceof AlreadySentError, error);
    assert.equal(signedFor.length, sent);
    if (!more.amount) continue;
    await assert.rejects(second({ ...terms, ...more, again: error.hash }), /not served/);
    assert.equal(signedFor.length, sent + 1);
  }
}

await signsNothingForAnIdInDoubt();
await signsForAConfirmedId();
await forcesNothingThatCanNeverRun();
await saysThatAListBeginsAtASnapshot();
await redirectsToNoContractOfL2Alone();
await letsNoRemoteNodeChooseARedirect();
await paysOnlyCodeThatATrustedNodeShows();
await tiesAnOrderToItsMessage();
await paysOnceByEitherLayer();
server.close();
server.closeAllConnections();
