// A wallet's side of ERC-4337, in the folder of the compiled project.
// usage: node user_operations.mjs BUNDLER_URL ENTRY_POINT FACTORY     with RPC_URL and PRIVATE_KEY in the environment
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createWalletClient, encodeFunctionData, http, parseAbi, parseEther, publicActions } from "viem";
import { createBundlerClient, entryPoint07Abi, toPackedUserOperation } from "viem/account-abstraction";
import { generatePrivateKey, privateKeyToAccount } from "viem/accounts";

const [bundlerUrl, entryPointAddress, factory] = process.argv.slice(2);
const account = privateKeyToAccount(process.env.PRIVATE_KEY);
const pollingInterval = 250;
const node = createWalletClient({ account, transport: http(process.env.RPC_URL), pollingInterval }).extend(publicActions);
const bundler = createBundlerClient({ transport: http(bundlerUrl, { timeout: 120_000 }), pollingInterval });
const entryPoint = { address: entryPointAddress, abi: entryPoint07Abi };
const abi = parseAbi([
  "function getAddress(address, uint256) view returns (address)",
  "function createAccount(address, uint256)",
  "function execute(address, uint256, bytes)",
]);

// With the bundler's own prices and estimates, paid from a deposit.
async function send(sender, fields) {
  await node.writeContractSync({ ...entryPoint, functionName: "depositTo", args: [sender], value: parseEther("1") });
  const { fast } = await bundler.request({ method: "pimlico_getUserOperationGasPrice", params: [] });
  const op = {
    entryPointAddress, sender, nonce: 0n, callData: "0x", ...fields,
    maxFeePerGas: 2n * BigInt(fast.maxFeePerGas), maxPriorityFeePerGas: 2n * BigInt(fast.maxPriorityFeePerGas),
    signature: await account.signMessage({ message: "for the estimate" }),
  };
  const { callGasLimit, verificationGasLimit, preVerificationGas } = await bundler.estimateUserOperationGas(op);
  Object.assign(op, { callGasLimit, verificationGasLimit, preVerificationGas });
  const raw = await node.readContract({ ...entryPoint, functionName: "getUserOpHash", args: [toPackedUserOperation(op)] });
  const hash = await bundler.sendUserOperation({ ...op, signature: await account.signMessage({ message: { raw } }) });
  assert.ok((await bundler.waitForUserOperationReceipt({ hash })).success);
}

const args = [account.address, 0n];
const sender = await node.readContract({ address: factory, abi, functionName: "getAddress", args });
const payee = privateKeyToAccount(generatePrivateKey()).address;
await node.sendTransactionSync({ to: sender, value: 7n });
await send(sender, {
  factory,
  factoryData: encodeFunctionData({ abi, functionName: "createAccount", args }),
  callData: encodeFunctionData({ abi, functionName: "execute", args: [payee, 7n, "0x"] }),
});
assert.equal(await node.getBalance({ address: payee }), 7n);

const breaker = JSON.parse(readFileSync("artifacts/contracts/RuleBreaker.sol/RuleBreaker.json"));
for (const [rule, details] of [null, /banned opcode: TIMESTAMP/, /(forbidden read|unstaked account accessed).* slot/].entries()) {
  const hash = await node.deployContract({ abi: breaker.abi, bytecode: breaker.bytecode, args: [rule] });
  const sent = send((await node.waitForTransactionReceipt({ hash })).contractAddress);
  await (details ? assert.rejects(sent, { details }) : sent);
}
