#!/usr/bin/env node
// The corpus of `make plans`: witnesses of
// real contracts and of the dearest precompiles.
//
//   node corpus.mjs [--per-gas] TANDEM FOLDER [WORKLOAD...]
//
// Writes FOLDER/NAME.json and FOLDER/NAME.witness, and prints the arguments of show_plans.  The
// packages are those that tests/e2e/dapps pins.  Contracts are deployed by a first file; its post state is
// the pre state of the others.  The workloads of `make real-job` are recorded on anvil; they draw random addresses,
// so compare two builds on one NAME.json, by `tandem exec block NAME.json --witness OUT`.
//
// With --per-gas it prints instead what swaps and a Groth16 pairing are charged in version 4, in native units a gas.
import { execFile, execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { FUNDED_KEY, clientOf, serialize, signedBlocks, startAnvil } from "../../e2e/dapps/chain.mjs";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const modules = resolve(ROOT, "tests/e2e/dapps/node_modules");
const perGas = process.argv[2] === "--per-gas";
const [tandem, folder, ...only] = process.argv.slice(perGas ? 3 : 2);
if (!folder) {
  console.error("usage: node corpus.mjs [--per-gas] TANDEM FOLDER [WORKLOAD...]");
  process.exit(64);
}
const require = createRequire(resolve(modules, "index.js"));
const v = require("viem");
const { privateKeyToAddress } = require("viem/accounts");
const { bn254 } = require("@noble/curves/bn254.js");

const ETH = 10n ** 18n;
const NEVER = 2n ** 40n; // a deadline
const USERS = 64;
const CHAIN_ID = 4242;
const times = (n, make) => Array.from({ length: n }, (_, i) => make(i));
const word = (n, size = 32) => v.toHex(n, { size });
const noise = (seed, bytes) => v.slice(v.concat(times(Math.ceil(bytes / 32), (i) => v.keccak256(v.toHex(`${seed} ${i}`)))), 0, bytes);
const keys = times(USERS, (i) => word(i + 1));
const users = keys.map(privateKeyToAddress);
const [me] = users;
const account = (code = "0x", balance = 0n) => ({ nonce: "0x0", balance: v.toHex(balance), code, storage: {} });

let pre = Object.fromEntries(users.map((user) => [user, account("0x", 1000n * ETH)]));
for (const i of times(3000, Number)) pre[noise(`holder ${i}`, 20)] = account("0x", ETH); // paths of a real depth
const holders = { ...pre, [privateKeyToAddress(FUNDED_KEY)]: account("0x", 10_000n * ETH) };
let nonces = times(USERS, () => 0);

function tx({ to, data = "0x", value = 0n, gas = 1_000_000, from = 0 }) {
  const fees = { maxFeePerGas: "0x3b9aca00", maxPriorityFeePerGas: "0x1" };
  const nonce = v.toHex(nonces[from]++);
  return { nonce, gasLimit: v.toHex(gas), ...fees, to, data, value: v.toHex(value), secretKey: keys[from] };
}

// Returns the post state and the receipts.  Every transaction must succeed.
function execute(name, blocks, state = pre, headers = []) {
  const [file, witness] = ["json", "witness"].map((ending) => resolve(folder, `${name}.${ending}`));
  const chain = { chainId: v.toHex(CHAIN_ID), gasLimit: v.toHex(100_000_000), version: "0x2" };
  const start = { timestampMs: "0x18bcfe56800", baseFee: "0x3e8" };
  const withHeaders = blocks.map((transactions, i) => ({ header: headers[i], transactions }));
  writeFileSync(file, JSON.stringify({ chain, start, pre: state, blocks: withHeaders }));
  rmSync(witness, { force: true });
  const said = execFileSync(tandem, ["exec", "block", file, "--json", "--post", "--witness", witness], { maxBuffer: 2 ** 28 }).toString();
  const lines = said.trim().split("\n").map(JSON.parse);
  const receipts = lines.flatMap((line) => line.transactions ?? []);
  const successes = receipts.filter((r) => r.status === "success").length;
  if (successes !== blocks.flat().length) throw new Error(`${file}: ${successes} of ${blocks.flat().length} succeed`);
  return { post: lines.at(-1).post, receipts };
}

// ---- contracts

const setup = [];

function deploy(path, ...args) {
  const { abi, bytecode } = JSON.parse(readFileSync(resolve(modules, `${path}.json`), "utf8"));
  const address = v.getContractAddress({ from: me, nonce: BigInt(nonces[0]) });
  const data = v.encodeDeployData({ abi, bytecode: bytecode.startsWith("0x") ? bytecode : `0x${bytecode}`, args });
  setup.push(tx({ data, gas: 16_000_000 }));
  const call = (functionName, ...rest) => ({ to: address, data: v.encodeFunctionData({ abi, functionName, args: rest }) });
  return { address, call };
}

const prepare = (call, from = 0) => setup.push(tx({ ...call, from, gas: 16_000_000 }));
const [a, b] = ["A", "B"]
  .map((name) => deploy("@openzeppelin/contracts/build/contracts/ERC20PresetFixedSupply", name, name, 10n ** 30n, me))
  .sort((x, y) => (BigInt(x.address) < BigInt(y.address) ? -1 : 1));
const weth = deploy("@uniswap/v2-periphery/build/WETH9");
const factory2 = deploy("@uniswap/v2-core/build/UniswapV2Factory", me);
const router2 = deploy("@uniswap/v2-periphery/build/UniswapV2Router02", factory2.address, weth.address);
const factory3 = deploy("@uniswap/v3-core/artifacts/contracts/UniswapV3Factory.sol/UniswapV3Factory");
const [router3, manager] = [["SwapRouter"], ["NonfungiblePositionManager", v.zeroAddress]].map(([name, ...more]) =>
  deploy(`@uniswap/v3-periphery/artifacts/contracts/${name}.sol/${name}`, factory3.address, weth.address, ...more),
);
const pool = { token0: a.address, token1: b.address, fee: 3000 };
for (const token of [a, b]) for (const to of [router2, router3, manager]) prepare(token.call("approve", to.address, v.maxUint256));
prepare(router2.call("addLiquidity", a.address, b.address, 1000n * ETH, 1000n * ETH, 0n, 0n, me, NEVER));
prepare(manager.call("createAndInitializePoolIfNecessary", a.address, b.address, pool.fee, 2n ** 96n));
for (const ticks of [6000, 60, 120]) {
  const amounts = { amount0Desired: 100n * ETH, amount1Desired: 100n * ETH, amount0Min: 0n, amount1Min: 0n };
  prepare(manager.call("mint", { ...pool, tickLower: -ticks, tickUpper: ticks, ...amounts, recipient: me, deadline: NEVER }));
}
for (const user of users) prepare(a.call("transfer", user, ETH));

// PUSH3 n; JUMPDEST; body; PUSH1 1 SWAP1 SUB DUP1 PUSH1 4 JUMPI; STOP
function loop(rounds, body) {
  const to = noise(body, 20);
  pre[to] = account(v.concat(["0x62", word(rounds, 3), "0x5b", body, "0x600190038060045700"]));
  return { to, gas: 16_000_000 };
}
const counting = loop(150_000, "0x");
const hashing = loop(4_000, "0x60405f205f52"); // mem[0] = keccak(mem[0 .. 64))

mkdirSync(folder, { recursive: true });
pre = execute("deploy", setup.map((one) => [one])).post;
const noncesAfterSetup = [...nonces];
if (!perGas) console.log(resolve(folder, "deploy.witness"));

// ---- workloads

const fresh = (i) => noise(`recipient ${i}`, 20);
const ether = (i) => tx({ to: fresh(i), value: 5n, gas: 21_000, from: i % USERS });
const erc20 = (i) => tx({ ...a.call("transfer", fresh(i), 5n), gas: 200_000, from: i % USERS });
const swap2 = (i) => tx(router2.call("swapExactTokensForTokens", ETH, 0n, [a.address, b.address], fresh(i), NEVER));

function swap3(i) {
  const [tokenIn, tokenOut] = (i + Math.floor(i / 10)) % 2 ? [a.address, b.address] : [b.address, a.address];
  const route = { tokenIn, tokenOut, fee: pool.fee, sqrtPriceLimitX96: 0n, amountIn: ETH * BigInt(1 + (i % 3) ** 2) };
  return tx(router3.call("exactInputSingle", { ...route, amountOutMinimum: 1n, recipient: me, deadline: NEVER }));
}

function pairing(pairs = 1) {
  const [p, q] = [bn254.G1.Point.BASE.multiply(5n).toAffine(), bn254.G2.Point.BASE.multiply(7n).toAffine()];
  const pair = v.concat([p.x, p.y, q.x.c1, q.x.c0, q.y.c1, q.y.c0].map((n) => word(n)));
  return tx({ to: word(8, 20), data: v.concat(times(pairs, () => pair)), gas: 16_000_000 });
}

// A point of G2 from a number, by the precompile that maps to it.
const blsMap = (i) => tx({ to: word(0x11, 20), data: v.concat([word(i + 1, 64), word(7, 64)]), gas: 200_000 });
const rsa = (i) => v.concat([word(256), word(3), word(256), noise(i, 256), "0x010001", "0xff", noise("modulus", 254), "0x01"]);
const blocksOf = (count, each, make) => times(count, (k) => times(each, (i) => make(k * each + i)));
const empty = (count) => times(count, () => []);

const WORKLOADS = {
  ether: () => blocksOf(3, 400, ether),
  erc20: () => blocksOf(3, 250, erc20),
  swap2: () => blocksOf(3, 50, swap2),
  swap3: () => blocksOf(3, 25, swap3),
  mixed: () => blocksOf(8, 50, (i) => [ether, ether, ether, ether, erc20, erc20, erc20, swap2, swap2, swap3][i % 10](i)),
  trickle: () => blocksOf(600, 1, ether),
  counting: () => [[tx(counting)]],
  hashing: () => [[tx(hashing)], [tx(hashing)]],
  calldata: () => blocksOf(8, 2, (i) => tx({ to: fresh(i), data: noise(i, 32 * 1024), gas: 4_000_000 })),
  pairing: () => [times(12, () => pairing())],
  bls: () => [times(40, blsMap)],
  modexp: () => blocksOf(4, 2, (i) => tx({ to: word(5, 20), data: rsa(i), gas: 16_000_000 })),
  idle: () => empty(1000),
  idle4: () => empty(4),
  idle60: () => empty(60),
  ether1: () => [...empty(4), [ether(0)], ...empty(4)],
  ether5: () => [...empty(8), times(5, ether), ...empty(8)],
  ether20: () => blocksOf(4, 5, ether),
  erc20x2: () => [...empty(4), times(2, erc20), ...empty(4)],
  swap2x1: () => [...empty(4), [swap2(0)], ...empty(4)],
};
const PER_GAS = {
  "ether transfer": () => times(2, ether),
  "ERC-20 transfer": () => times(2, erc20),
  "Uniswap V2 swap": () => times(10, swap2),
  "Uniswap V3 swap": () => times(10, swap3),
  "Groth16 pairing, four pairs": () => [pairing(4)],
};

function printPerGas() {
  console.log("| transaction | mean gas | mean native units | units a gas | of the dearest |\n| --- | --: | --: | --: | --: |");
  for (const [name, make] of Object.entries(PER_GAS)) {
    nonces = [...noncesAfterSetup];
    const raises = ["0x3", "0x4"].map((version) => ({ version, endBatch: true }));
    const used = execute("per-gas", [[], [], make()], pre, raises).receipts.map((r) => [Number(r.gasUsed), Number(r.nativeUsed)]);
    const [gas, units] = [0, 1].map((k) => used.reduce((sum, one) => sum + one[k], 0) / used.length);
    const dearest = Math.max(...used.map(([g, u]) => u / g));
    console.log(`| ${[name, gas.toFixed(0), units.toFixed(0), (units / gas).toFixed(1), dearest.toFixed(1)].join(" | ")} |`);
  }
}

function writeCorpus() {
  for (const [name, make] of Object.entries(WORKLOADS)) {
    if (only.length > 0 && !only.includes(name)) continue;
    nonces = [...noncesAfterSetup];
    execute(name, make());
    console.log(resolve(folder, `${name}.witness`));
  }
}

// ---- the workloads of `make real-job`

// Runs a script of tests/e2e on anvil.  Returns its cases as {name, sent}, each transaction with its block's timestamp.
async function record(script, ...options) {
  const anvil = await startAnvil(resolve(ROOT, "node_modules"), "--chain-id", CHAIN_ID, "--disable-default-create2-deployer");
  const file = resolve(folder, "cases");
  await promisify(execFile)(process.execPath, [resolve(ROOT, "tests/e2e", script), anvil.url, "--json", file, "--timeout", "600", ...options]);
  const all = (await signedBlocks(clientOf(anvil.url))).flatMap(({ timestamp, transactions }) => transactions.map((one) => ({ ...one, timestamp })));
  anvil.stop();
  const cases = JSON.parse(readFileSync(file, "utf8"));
  rmSync(file);
  return cases.map(({ name, transactions }) => ({ name, sent: all.filter(({ hash }) => hash in transactions) }));
}

// anvil's estimates leave out native units, so all but the keyless deployments get another gas limit.
function signedAgain(one) {
  if (one.type === "legacy") return serialize(one);
  const fields = ["nonce", "value", "maxFeePerGas", "maxPriorityFeePerGas"].map((name) => [name, v.toHex(one[name])]);
  return { ...Object.fromEntries(fields), to: one.to ?? undefined, data: one.input, gasLimit: v.toHex(16_000_000), secretKey: FUNDED_KEY };
}

// Writes the run of these cases with `each` transactions a block, and returns its post state.
function writeRecorded(name, cases, state = holders, each = 1) {
  const all = cases.flatMap(({ sent }) => sent);
  const blocks = times(Math.ceil(all.length / each), (i) => all.slice(i * each, (i + 1) * each));
  const headers = blocks.map((block, i) => ({ timestampMs: v.toHex(Number(block.at(-1).timestamp) * 1000 + i) }));
  const { post } = execute(name, blocks.map((block) => block.map(signedAgain)), state, headers);
  console.log(resolve(folder, `${name}.witness`));
  return post;
}

async function writeRealJob() {
  writeRecorded("workloads", await record("dapps/dapps.mjs"));
  writeRecorded("workloads_no_loop", await record("dapps/dapps.mjs", "--only", "^(?!loop of)"));
  writeRecorded("protocols", await record("protocols/protocols.mjs"));
  // Each protocol alone and without its deployment, for several segments.
  const cases = await record("protocols/protocols.mjs", "--rounds", "40");
  const firstCall = cases.findIndex(({ name }) => !name.endsWith(" deploy"));
  let state = writeRecorded("protocols_deploy", cases.slice(0, firstCall));
  for (const one of cases.slice(firstCall)) {
    state = writeRecorded(one.name.split(":")[0].toLowerCase().replaceAll(" ", "_"), [one], state, 20);
  }
}

if (perGas) printPerGas();
else {
  writeCorpus();
  if (only.length === 0) await writeRealJob();
}
