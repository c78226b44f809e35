// The calls of Otterscan's pages, with its JSON numbers as arguments, against anvil's answers for the same
// transactions. The node needs storage.address_index, and ots and erigon in rpc.namespaces.
import assert from "node:assert/strict";
import { createWalletClient, encodeFunctionData, getContractAddress, http as transport, pad, toHex } from "viem";
import { generatePrivateKey, privateKeyToAccount } from "viem/accounts";
import { besideAnvil } from "./anvil.mjs";
import { KEYS, compileAll, rpc, steps, until } from "./common.mjs";

const PAGE = 25;
const FUNDS = 10n ** 18n;
const hashes = (page) => page.txs.map((tx) => tx.hash);
const pick = (object, names) => names.split(" ").map((name) => object[name]);

export const withOtterscan = (http) => besideAnvil(http, generatePrivateKey(), async (other, account, send) => {
  const sender = account.address;
  const funding = await createWalletClient({ account: privateKeyToAccount(KEYS[0]), transport: transport(http) })
    .sendTransaction({ to: sender, value: FUNDS, chain: null });
  await until("funds", () => rpc(http, "eth_getTransactionReceipt", [funding]));
  await rpc(other, "anvil_setBalance", [sender, toHex(FUNDS)]);
  const { Root } = compileAll("Traces.sol");
  const root = getContractAddress({ from: sender, nonce: 0n }), leaf = getContractAddress({ from: root, nonce: 1n });
  const call = (functionName) => encodeFunctionData({ abi: Root.abi, functionName });
  const sent = [await send(null, Root.bytecode, 1000n), await send(root, call("all"), 100n),
    await send(root, call("fails")), await send(sender, "0x", 1n)];
  const [creation, all, failed] = sent;
  const ours = (method, ...params) => rpc(http, method, params);
  const same = async (method, params, comparable = (x) => x) => {
    const [mine, theirs] = await Promise.all([http, other].map((url) => rpc(url, method, params)));
    assert.deepEqual(comparable(mine), comparable(theirs));
    return mine;
  };
  const receipt = await ours("eth_getTransactionReceipt", creation), height = Number(receipt.blockNumber);
  const { transactions, ...block } = await ours("eth_getBlockByHash", receipt.blockHash, true);
  return steps("otterscan", [
    ["the probe", async () => {
      assert.equal(await same("ots_getApiLevel", []), 8);
      assert.equal((await ours("erigon_getHeaderByNumber", height)).hash, block.hash);
      assert.ok(Number((await ours("erigon_getHeaderByNumber", "latest")).number) > height);
    }],
    ["a block", async () => {
      const details = await ours("ots_getBlockDetails", height), theirs = await rpc(other, "ots_getBlockDetails", [1]);
      const receipts = await ours("eth_getBlockReceipts", block.number);
      const fees = receipts.reduce((sum, r) => sum + BigInt(r.gasUsed) * BigInt(r.effectiveGasPrice), 0n);
      assert.deepEqual(details,
        { ...theirs, block: { ...block, transactionCount: transactions.length }, totalFees: toHex(fees) });
      assert.deepEqual(await ours("ots_getBlockDetailsByHash", block.hash), details);
      assert.equal(await ours("ots_getBlockDetails", 2 ** 40), null);
    }],
    ["its transactions", async () => {
      const index = Number(receipt.transactionIndex), tx = transactions[index];
      const page = await ours("ots_getBlockTransactions", height, transactions.length - 1 - index, 1);
      const theirs = await rpc(other, "ots_getBlockTransactions", [1, 0, 1]);
      assert.deepEqual(page.fullblock.transactions, [{ ...tx, input: tx.input.slice(0, 10) }]);
      const fields = "transactionHash from to contractAddress status type";
      assert.deepEqual(pick(page.receipts[0], fields), pick(theirs.receipts[0], fields));
      assert.deepEqual(pick(page.receipts[0], "logs logsBloom"), [null, null]); // as Erigon
    }],
    ["traces", async () => {
      // Unlike Erigon, anvil lists only calls, and gives each a value. Its callTracer has the other frames.
      const calls = (list) => list.filter((f) => f.type.endsWith("CALL")).map((f) => ({ ...f, value: undefined }));
      const flat = ({ type, from, to, value, input, output = "0x", calls: inner = [] }, depth) => [
        { type, depth, from, to, value: /STATIC|DELEGATE/.test(type) ? null : value, input, output },
        ...inner.flatMap((frame) => flat(frame, depth + 1))];
      for (const hash of sent) {
        assert.deepEqual(await same("ots_traceTransaction", [hash], calls),
          flat(await rpc(other, "debug_traceTransaction", [hash, { tracer: "callTracer" }]), 0));
      }
    }],
    ["internal operations", async () => {
      // Unlike Erigon, anvil lists the transaction itself too.
      for (const hash of sent) {
        assert.deepEqual(await ours("ots_getInternalOperations", hash),
          (await rpc(other, "ots_getInternalOperations", [hash])).filter(({ from }) => from !== sender.toLowerCase()));
      }
    }],
    ["errors", async () => {
      assert.match(await same("ots_getTransactionError", [failed]), /^0x08c379a0/);
      assert.equal(await same("ots_getTransactionError", [all]), "0x");
    }],
    ["code and creators", async () => {
      const salted = (await ours("ots_getInternalOperations", all)).find((operation) => operation.type === 3).to;
      for (const [address, hash] of [[root, creation], [leaf, creation], [salted, all], [sender, undefined]]) {
        assert.equal(await same("ots_hasCode", [address, "latest"]), address !== sender);
        assert.equal((await same("ots_getContractCreator", [address]))?.hash, hash);
      }
      assert.equal(await ours("ots_hasCode", root, height - 1), false);
    }],
    ["by sender and nonce", async () => {
      for (const [nonce, hash] of [...sent, null].entries()) {
        assert.equal(await same("ots_getTransactionBySenderAndNonce", [sender, nonce]), hash);
      }
    }],
    ["an address's transactions", async () => {
      const outline = (page) => [hashes(page), page.firstPage, page.lastPage, page.receipts.map((r) => r.status)];
      for (const method of ["ots_searchTransactionsBefore", "ots_searchTransactionsAfter"]) {
        for (const address of [root, leaf]) await same(method, [address, 0, PAGE], outline);
        assert.deepEqual(hashes(await ours(method, sender, 0, PAGE)).reverse(), [funding, ...sent]);
      }
      for (const payee of ["0xbeef", "0xdead"]) {
        assert.ok(hashes(await ours("ots_searchTransactionsBefore", pad(payee, { size: 20 }), 0, PAGE)).includes(all));
      }
    }],
    ["page by page", async () => {
      let page;
      for (const hash of [failed, all, creation]) {
        page = await ours("ots_searchTransactionsBefore", leaf, Number(page?.txs[0].blockNumber ?? 0), 1);
        assert.deepEqual([hashes(page), page.firstPage, page.lastPage], [[hash], hash === failed, hash === creation]);
      }
      assert.deepEqual(page.txs, [await ours("eth_getTransactionByHash", creation)]);
      assert.deepEqual(page.receipts, [{ ...receipt, timestamp: Number(block.timestamp) }]);
    }],
  ]);
});
