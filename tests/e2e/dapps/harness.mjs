// Runs workloads against the JSON-RPC node that the command line names.  Each is sent as a wallet would send it
// (estimate, sign, wait) and its effect is read back.
//
// One line a case, then "N of M real workloads run"; exit 1 if any failed.  It pays with the first
// development account of `tandem testnet` (and of anvil), and may run again on the same chain.
// A case whose prerequisite failed fails with "needs ...".
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import * as v from "viem";
import { privateKeyToAccount } from "viem/accounts";
import { FUNDED_KEY } from "./chain.mjs";

export { privateKeyToAccount, v }; // for folders that install no viem

export const ETH = 10n ** 18n;
export const GWEI = 10n ** 9n;
export const NEVER = 2n ** 40n; // a deadline

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: Object.fromEntries(["only", "json", "timeout", "rounds"].map((name) => [name, { type: "string" }])),
});
const RECEIPT_MS = Math.ceil(1000 * (options.timeout ?? 30) * (process.env.TD_TIMEOUT_MULTIPLIER || 1));
const RUN_MS = 10 * RECEIPT_MS;
export const ROUNDS = Number(options.rounds ?? 1);
if (positionals.length !== 1 || ![RECEIPT_MS, ROUNDS].every((n) => Number.isInteger(n) && n > 0)) {
  console.error(`usage: node ${process.argv[1]} RPC_URL [--only REGEX] [--json FILE]
  --timeout SECONDS  for each answer and receipt (30); ten times that for the run
  --rounds N         how often protocols.mjs repeats each operation (1)`);
  process.exit(2);
}
const [url] = positionals;
export const me = privateKeyToAccount(FUNDED_KEY);
const started = Date.now();

// ---- the node

export async function rpc(method, ...params) {
  const answer = await fetch(url, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }),
    signal: AbortSignal.timeout(RECEIPT_MS),
  });
  const { result, error } = await answer.json();
  if (error) throw new Error(`${method}: ${error.message}`);
  return result;
}

const chainId = Number(
  await rpc("eth_chainId").catch((e) => {
    console.error(`no node at ${url}: ${e.cause?.message ?? e.message}`);
    process.exit(2);
  }),
);
const isTandem = (await rpc("web3_clientVersion")).startsWith("tandem");
let figures = {}; // of the last transaction of the case that runs
let transactions = {}; // the gas of all its transactions, by hash

export const balanceOf = async (address) => BigInt(await rpc("eth_getBalance", address, "latest"));
export const codeBytes = async (address) => v.size(await rpc("eth_getCode", address, "latest"));

// The estimate; where the node tells, also the native units.
export async function estimate(call) {
  const gas = BigInt(await rpc("eth_estimateGas", call));
  figures.estimate = Number(gas);
  if (isTandem) figures.native = Number((await rpc("tandem_estimateFee", call)).nativeUsed);
  return gas;
}

async function land(raw) {
  const hash = await rpc("eth_sendRawTransaction", raw);
  for (const end = Date.now() + RECEIPT_MS; Date.now() < end; await sleep(100)) {
    const receipt = await rpc("eth_getTransactionReceipt", hash);
    if (!receipt) continue;
    Object.assign(figures, { hash, gas: Number(receipt.gasUsed) });
    transactions[hash] = figures.gas;
    if (receipt.status !== "0x1") throw new Error(`included and failed, ${figures.gas} gas paid`);
    return receipt;
  }
  throw new Error(`accepted, but no receipt after ${RECEIPT_MS / 1000} s`);
}

// With `gas`, that limit is used whatever the node would estimate; else the estimate and `spare`.
export async function send({ to, data = "0x", value = 0n, gas, spare = 0n }) {
  figures = {};
  gas ??= spare + await estimate({ from: me.address, to, data, value: v.toHex(value) });
  const nonce = Number(await rpc("eth_getTransactionCount", me.address, "pending"));
  const fees = { maxFeePerGas: 20n * GWEI, maxPriorityFeePerGas: GWEI };
  return land(await me.signTransaction({ chainId, nonce, to, data, value, gas, ...fees }));
}

// ---- contracts

// Readers of the packages that are installed beside the module with this URL.
export function packagesOf(module) {
  const shipped = (path) => readFileSync(new URL(`node_modules/${path}`, module), "utf8");
  function artifact(path) {
    const { abi, bytecode, linkReferences } = JSON.parse(shipped(`${path}.json`));
    return { abi, linkReferences, bytecode: (bytecode.object ?? bytecode).replace(/^(0x)?/, "0x") };
  }
  return { shipped, artifact };
}

export function at(abi, address) {
  const encode = (functionName, ...args) => v.encodeFunctionData({ abi, functionName, args });
  return {
    address,
    abi,
    encode,
    write: (name, ...args) => send({ to: address, data: encode(name, ...args) }),
    pay: (value, name, ...args) => send({ to: address, value, data: encode(name, ...args) }),
    async read(functionName, ...args) {
      const call = { from: me.address, to: address, data: encode(functionName, ...args) };
      const data = await rpc("eth_call", call, "latest");
      return v.decodeFunctionResult({ abi, functionName, args, data });
    },
  };
}

export async function deploy({ abi = [], bytecode }, ...args) {
  const { contractAddress } = await send({ data: v.encodeDeployData({ abi, bytecode, args }) });
  expect((await codeBytes(contractAddress)) > 0, "no code at the new address");
  return at(abi, contractAddress);
}

// A signature that nobody has the key of, without a chain id: gas limit and price cannot be changed.
export async function deployKeyless(data, gas) {
  const twos = `0x${"22".repeat(32)}`;
  const tx = { type: "legacy", nonce: 0, gasPrice: 100n * GWEI, gas, data };
  const raw = v.serializeTransaction(tx, { v: 27n, r: twos, s: twos });
  const from = await v.recoverTransactionAddress({ serializedTransaction: raw });
  const address = v.getContractAddress({ from, nonce: 0n });
  if ((await codeBytes(address)) > 0) return address; // an earlier run, or the genesis
  await send({ to: from, value: gas * tx.gasPrice });
  figures = {};
  await estimate({ from, data }).catch(() => {}); // for the figures only
  await land(raw);
  expect((await codeBytes(address)) > 0, "no code at the keyless address");
  return address;
}

// PUSH2 size, DUP1, PUSH1 10, PUSH0, CODECOPY, PUSH0, RETURN: leaves `code` as it is.
export const initCodeOf = (code) => v.concat(["0x61", v.toHex(v.size(code), { size: 2 }), "0x80600a5f395ff3", code]);

// ---- cases

const cases = [];
const made = new Map();
export const test = (name, run) => cases.push({ name, run });
export const random = (bytes) => v.toHex(randomBytes(bytes));
export const word = (n, size = 32) => v.toHex(n, { size });
export const times = (n, make) => Array.from({ length: n }, (_, i) => make(i));
export const events = (contract, eventName, { logs }) => v.parseEventLogs({ abi: contract.abi, eventName, logs });

export function expect(condition, otherwise) {
  if (!condition) throw new Error(otherwise);
}

export function need(name) {
  expect(made.has(name), `needs "${name}"`);
  return made.get(name);
}

export async function runCases() {
  const chosen = cases.filter(({ name }) => new RegExp(options.only ?? "").test(name));
  const results = [];
  for (const { name, run } of chosen) {
    [figures, transactions] = [{}, {}];
    try {
      expect(Date.now() - started < RUN_MS - RECEIPT_MS, "not tried: the run's time is over");
      made.set(name, await run());
      const told = ["gas", "native"].filter((key) => figures[key]).map((key) => `${figures[key]} ${key}`);
      console.log(`ok ${name}${told.length > 0 ? ` (${told.join(", ")})` : ""}`);
      results.push({ name, ok: true, ...figures, transactions });
    } catch (e) {
      const reason = (e.shortMessage ?? e.message).split("\n")[0];
      console.log(`FAIL ${name}: ${reason}`);
      results.push({ name, ok: false, reason, ...figures, transactions });
    }
  }
  if (options.json) writeFileSync(options.json, `${JSON.stringify(results, null, 1)}\n`);
  const passed = results.filter((r) => r.ok).length;
  console.log(`${passed} of ${results.length} real workloads run`);
  process.exit(passed === results.length ? 0 : 1);
}
