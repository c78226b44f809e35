// viem as an application uses it.
import assert from "node:assert/strict";
import {
  concat, createPublicClient, createWalletClient, defineChain, getCreate2Address, http as overHttp, keccak256, pad, parseEther,
  webSocket,
} from "viem";
import { generatePrivateKey, privateKeyToAccount } from "viem/accounts";
import { CHAIN_ID, KEYS, compile, steps } from "./common.mjs";

export async function withViem(http, ws) {
  const chain = defineChain({
    id: CHAIN_ID,
    name: "Tandem",
    nativeCurrency: { name: "Ether", symbol: "ETH", decimals: 18 },
    rpcUrls: { default: { http: [http], webSocket: [ws] } },
  });
  const account = privateKeyToAccount(KEYS[1]);
  const reader = createPublicClient({ chain, transport: overHttp(http), pollingInterval: 200 });
  const socket = createPublicClient({ chain, transport: webSocket(ws) });
  const wallet = createWalletClient({ account, chain, transport: overHttp(http) });
  const { abi, bytecode } = compile();
  let address, hash;
  const result = await steps("viem", [
    ["chain id", async () => assert.equal(await reader.getChainId(), CHAIN_ID)],
    ["deploys a contract", async () => {
      const deployed = await wallet.deployContract({ abi, bytecode, args: [1n] });
      const receipt = await reader.waitForTransactionReceipt({ hash: deployed });
      assert.equal(receipt.status, "success");
      address = receipt.contractAddress;
    }],
    ["simulates, writes, and is told the event over a subscription", async () => {
      let unwatch;
      const heard = new Promise((resolve, reject) => {
        unwatch = socket.watchContractEvent({ address, abi, eventName: "Raised", onLogs: resolve, onError: reject });
      });
      await socket.getChainId();
      const { request, result } = await reader.simulateContract({ account, address, abi, functionName: "raise", args: [9n, "by viem"] });
      assert.equal(result, 10n);
      hash = await wallet.writeContract(request);
      const receipt = await reader.waitForTransactionReceipt({ hash });
      assert.equal(receipt.status, "success");
      const logs = await heard;
      unwatch();
      assert.equal(logs[0].args.note, "by viem");
    }],
    ["reads logs by filter", async () => {
      const logs = await reader.getContractEvents({ address, abi, eventName: "Raised", args: { by: account.address }, fromBlock: 0n });
      assert.equal(logs.length, 1);
      assert.equal(logs[0].transactionHash, hash);
      const filter = await reader.createContractEventFilter({ address, abi, eventName: "Raised", fromBlock: 0n });
      assert.equal((await reader.getFilterLogs({ filter })).length, 1);
      assert.ok(await reader.uninstallFilter({ filter }));
    }],
    ["estimates exactly the gas that is used", async () => {
      const gas = await reader.estimateContractGas({ account, address, abi, functionName: "raise", args: [1n, "x"] });
      const sent = await wallet.writeContract({ address, abi, functionName: "raise", args: [1n, "x"], gas });
      const receipt = await reader.waitForTransactionReceipt({ hash: sent });
      assert.equal(receipt.status, "success");
      assert.equal(gas, receipt.gasUsed);
    }],
    ["batches calls over JSON-RPC", async () => {
      const batched = createPublicClient({ chain, transport: overHttp(http, { batch: true }) });
      const all = await Promise.all([1, 2, 3, 4].map(() => batched.getBalance({ address: account.address })));
      assert.equal(new Set(all).size, 1);
    }],
    ["fee history and fees", async () => {
      const history = await reader.getFeeHistory({ blockCount: 4, rewardPercentiles: [25, 75] });
      assert.ok(history.baseFeePerGas.length >= 2);
      const fees = await reader.estimateFeesPerGas();
      assert.ok(fees.maxFeePerGas > 0n);
    }],
    ["state overrides in a call", async () => {
      const { data } = await reader.call({
        to: "0x000000000000000000000000000000000000c0de",
        // PUSH1 42, PUSH0, MSTORE, PUSH1 32, PUSH0, RETURN
        stateOverride: [{ address: "0x000000000000000000000000000000000000c0de", code: "0x602a5f5260205ff3" }],
      });
      assert.equal(BigInt(data), 42n);
    }],
    ["simulateCalls, with the changes of assets", async () => {
      const raise = (step) => ({ to: address, abi, functionName: "raise", args: [step, "x"] });
      const calls = [raise(1n), raise(2n), raise(0n), { to: "0x000000000000000000000000000000000000c0de", value: 7n }];
      const { results } = await reader.simulateCalls({ account, calls, traceTransfers: true });
      assert.deepEqual(results.map((r) => r.status), ["success", "success", "failure", "success"]);
      assert.deepEqual([results[0].result, results[1].result, BigInt(results[3].logs[0].data)], [12n, 14n, 7n]);
      assert.match(results[2].error.message, /step is zero/);
      const { assetChanges } = await reader.simulateCalls({ account, calls: [calls[0], calls[3]], traceAssetChanges: true });
      assert.equal(assetChanges[0].value.diff, -7n);
    }],
    ["sends and gets the receipt in one call, over both transports", async () => {
      for (const client of [reader, socket]) {
        const request = await wallet.prepareTransactionRequest({ to: account.address });
        const serializedTransaction = await account.signTransaction(request);
        assert.equal((await client.sendRawTransactionSync({ serializedTransaction, timeout: 20_000 })).status, "success");
      }
    }],
    ["Multicall3 and the CREATE2 deployer are there", async () => {
      const [from, salt] = ["0x4e59b44847b379578588920cA78FbF26c0B4956C", pad("0x1")];
      const init = concat([bytecode, pad("0x2a")]);
      await wallet.sendTransactionSync({ to: from, data: concat([salt, init]) });
      const contracts = [address, getCreate2Address({ from, salt, bytecode: init })].map((at) => ({ address: at, abi, functionName: "value" }));
      const multicallAddress = "0xcA11bde05977b3631167028862bE2a173976CA11";
      assert.deepEqual(await reader.multicall({ contracts, multicallAddress, allowFailure: false }), [11n, 42n]);
    }],
    ["CreateX has the code that it has on Ethereum", async () => {
      const code = await reader.getCode({ address: "0xba5Ed099633D3B313e4D5F7bdc1305d3c28ba5Ed" });
      assert.equal(keccak256(code), "0xbd8a7ea8cfca7b4e5f5041d7d4b17bc317c5ce42cfbc42066a00cf26b43eb53f");
    }],
    ["sends ether and sees it", async () => {
      const to = "0x00000000000000000000000000000000000fee1e";
      const before = await reader.getBalance({ address: to });
      const sent = await wallet.sendTransaction({ to, value: parseEther("0.5") });
      await reader.waitForTransactionReceipt({ hash: sent });
      assert.equal((await reader.getBalance({ address: to })) - before, parseEther("0.5"));
    }],
    ["21,000 gas pay a transfer to a new account, also of a whole balance", async () => {
      const [poor, payee] = [0, 1].map(() => privateKeyToAccount(generatePrivateKey()));
      const [gas, gasPrice, all] = [21_000n, 2n * await reader.getGasPrice(), parseEther("0.1")];
      for (const [from, to, value] of [[account, poor, all], [poor, payee, all - gas * gasPrice]]) {
        const sent = await wallet.sendTransaction({ account: from, to: to.address, value, gas, gasPrice });
        const { status, gasUsed } = await reader.waitForTransactionReceipt({ hash: sent });
        assert.deepEqual([status, gasUsed], ["success", gas]);
        assert.equal(await reader.getBalance(to), value);
      }
      assert.equal(await reader.getBalance(poor), 0n);
    }],
    ["128 KiB of calldata pass, by HTTP and WebSocket; what is over a cap is refused with its name", async () => {
      const large = { to: account.address, data: `0x${"ff".repeat(128 * 1024)}` };
      const gas = await socket.estimateGas({ account, ...large });
      assert.equal(gas, 21_000n + 40n * 128n * 1024n);
      const receipt = await reader.waitForTransactionReceipt({ hash: await wallet.sendTransaction({ ...large, gas }) });
      assert.deepEqual([receipt.status, receipt.gasUsed], ["success", gas]);
      await assert.rejects(wallet.sendTransaction({ ...large, data: `${large.data}00`, gas: 2n * gas }), /cap of 131072 bytes/);
      await assert.rejects(wallet.sendTransaction({ to: account.address, gas: 2n ** 24n + 1n }), /cap: 16777216/);
    }],
    ["proof, code and storage", async () => {
      const proof = await reader.getProof({ address, storageKeys: [`0x${"00".repeat(32)}`] });
      assert.equal(proof.storageProof[0].value, 11n);
      assert.equal(BigInt(await reader.getStorageAt({ address, slot: "0x0" })), 11n);
    }],
  ]);
  (await socket.transport.getRpcClient()).close();
  return result;
}
