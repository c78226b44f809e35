// The light client against a real node, directly and behind a proxy that lies. tests/lib/light.py gives the settings.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { verifiedTransport } from "@tandem/viem";
import { concat, createPublicClient, custom, erc20Abi, http, keccak256, pad, size, toHex, zeroHash } from "viem";
import { seal } from "./ledger.mjs";
import { refuses, refusesEachLie } from "./lies.mjs";
import { CONTRACT, MockL1, address, domainOf, skip, validatorSet } from "./mock.mjs";

const { rpc, accounts, tokens, transactions, lies, aheadMs, validators, ...given } = JSON.parse(process.env.SETTINGS);
const node = createPublicClient({ transport: http(rpc) });
skip(aheadMs);

/** What L1 would say of a chain that has none [P-1.3]. */
async function imitateL1() {
  const { chainId, genesisHash } = await node.request({ method: "tandem_status" }),
    domain = domainOf(keccak256(concat([pad(chainId, { size: 8 }), genesisHash])), address(0));
  return { l1: custom(new MockL1(domain, [validatorSet(validators)])), contract: CONTRACT };
}

const trusted = given.l1 ? given : await imitateL1(),
  clientOf = (rpc, maxAge) =>
    createPublicClient({ transport: verifiedTransport({ ...trusted, rpc, maxAge, maxDepth: 10_000 }) });
const ask = (client, method, ...params) => client.request({ method, params });
const without = (names, value) => JSON.parse(JSON.stringify(value, (key, v) => (names.includes(key) ? undefined : v)));

async function readAll(client) {
  const results = [await client.getChainId()];
  for (const address of [...accounts, ...tokens]) {
    for (const read of ["getBalance", "getTransactionCount", "getCode"]) results.push(await client[read]({ address }));
    for (const slot of [0, 2]) results.push(await client.getStorageAt({ address, slot: toHex(slot) }));
  }
  for (const address of tokens)
    for (const holder of accounts)
      results.push(await client.readContract({ address, abi: erc20Abi, functionName: "balanceOf", args: [holder] }));
  return results;
}

/** The client and the mock must both give that transaction's block as the node does. */
async function compareBlock(client, hash) {
  const { blockNumber, blockHash } = await node.waitForTransactionReceipt({ hash }),
    block = await ask(node, "eth_getBlockByHash", blockHash, true),
    receipts = await ask(node, "eth_getBlockReceipts", blockHash);
  const forced = receipts.filter(({ tandem }) => tandem.signedHash);
  const bySignedHashes = (answer) =>
    JSON.parse(
      forced.reduce((text, one) => text.replaceAll(one.transactionHash, one.tandem.signedHash), JSON.stringify(answer)),
    );
  for (const request of [
    ["eth_getTransactionReceipt", hash],
    ["eth_getTransactionByHash", hash],
    ["eth_getBlockByNumber", toHex(blockNumber), true],
    ["eth_getBlockByHash", block.extraData, false],
    ["eth_getBlockReceipts", blockHash],
    ["eth_getLogs", { blockHash }],
    ["eth_getLogs", { blockHash, topics: [null] }],
  ]) {
    const [verified, told] = [await ask(client, ...request), bySignedHashes(await ask(node, ...request))];
    assert.deepEqual(without(["size", "entryHash"], verified), without(["size"], told), request.join());
  }
  const encoded = await ask(node, "debug_getRawBlock", blockHash);
  assert.equal(Number((await client.getBlock({ blockNumber })).size), size(encoded));

  const derived = ["size", "tandem", "blockHash", "blockNumber", "blockTimestamp", "transactionIndex", "logIndex"];
  const entries = without(derived, receipts).map(({ status, gasUsed, logs, contractAddress: created }, i) => {
    return { tx: without(derived, block.transactions[i]), status, gasUsed, logs, created };
  });
  const mock = seal(block, entries),
    unbound = ["size", "tandem", "effectiveGasPrice"];
  assert.deepEqual(without(unbound, [mock.block, mock.receipts]), without(unbound, [block, receipts]));
}

async function catchEachLie() {
  const hooks = {},
    samples = {};
  const proxy = createServer(async (request, response) => {
    const { id, method, params } = await json(request),
      honest = await node.request({ method, params });
    samples[method] = structuredClone(honest) ?? samples[method];
    response.setHeader("Content-Type", "application/json");
    response.end(JSON.stringify({ jsonrpc: "2.0", id, result: hooks[method] ? hooks[method](honest) : honest }));
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  // The lies move this program's clock.
  const behindProxy = () => clientOf(`http://127.0.0.1:${proxy.address().port}`, 600_000),
    codes = await Promise.all([...tokens, ...accounts].map((address) => node.getCode({ address }))),
    contract = [...tokens, ...accounts][codes.findIndex(Boolean)];
  const reads = {
    eth_getProof: (client) =>
      client.getStorageAt({ address: contract ?? accounts[0], slot: keccak256(concat([pad(accounts[0]), zeroHash])) }),
    tandem_getQuorumCertificate: (client) => client.getBalance({ address: accounts[0] }),
    eth_getCode: (client) => client.getCode({ address: contract }),
  };
  let told = 0;
  for (const [method, read] of Object.entries(reads)) {
    if (!contract && method === "eth_getCode") continue;
    await read(behindProxy());
    const client = behindProxy(); // which remembers no certificate
    told += await refusesEachLie(hooks, method, samples[method], () => read(client));
    assert.equal(await read(client), await read(node));
  }
  for (const hash of transactions.slice(0, 1))
    for (const method of ["eth_getTransactionReceipt", "eth_getTransactionByHash"]) {
      const client = behindProxy(),
        sample = without(["tandem"], await ask(client, method, hash)),
        reasons = /answer is invalid|cannot be verified|behind/;
      told += await refusesEachLie(hooks, method, sample, () => ask(client, method, hash), { reasons });
    }
  proxy.close().closeAllConnections();
  return told;
}

const client = clientOf(rpc),
  verified = await readAll(client);
assert.deepEqual(verified, await readAll(node));
for (const hash of transactions) await compareBlock(client, hash);
// Each chain starts at an earlier version.
if (transactions.length > 0) await refuses(client.getLogs({ fromBlock: 1n }), /precedes protocol version 4/);
console.log(JSON.stringify({ reads: verified.length, lies: lies ? await catchEachLie() : 0 }));
