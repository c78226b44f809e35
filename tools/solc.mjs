#!/usr/bin/env node
// The Solidity compiler of the npm package `solc`, with as much of solc's command line as forge asks
// for:  solc.mjs --version  |  solc.mjs --standard-json [ignored...] <INPUT
//
// That compiler is WebAssembly, and nearly all its time goes into the IR pipeline and the optimizer. So the requested
// files are divided among threads, and a test file with the line `// solc: unoptimized` skips both, which is about
// ten times faster. The line `// solc: 200 runs` sets a file's optimizer runs, to trade gas for code size.
//
// The optimizer's result depends on the numbers of the syntax tree's nodes, and so on every file in the compiler's
// input, imported or not. Each optimized file is therefore compiled with only what it imports. Its code is then the
// same in a full and an incremental build, which `tandem l1 verify` and CREATE2 addresses rely on.
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { isMainThread, parentPort, Worker, workerData } from "node:worker_threads";

const UNOPTIMIZED = /^\/\/ solc: unoptimized$/m;
const RUNS = /^\/\/ solc: (\d+) runs$/m;
// A thread takes seconds to load the compiler and half a gigabyte to run it.
const THREADS_MAX = 4;
const BYTES_PER_THREAD = 100_000;

// The compiler looks up a function in its table for each call that may throw. In V8 that lookup leaves JavaScript and
// is a third of the time, so its results are kept.
function cacheTableLookups() {
  const { prototype } = WebAssembly.Table;
  const { get, set } = prototype;
  prototype.get = function (index) {
    return ((this.cached ??= new Array(this.length))[index] ??= get.call(this, index));
  };
  prototype.set = function (index, value) {
    set.call(this, index, value);
    if (this.cached) this.cached[index] = undefined;
  };
}

async function load() {
  cacheTableLookups();
  return (await import("solc")).default;
}

// For each thread, its compiler inputs.
function divide(input) {
  const selection = input.settings.outputSelection;
  const wanted = (file) => selection[file] ?? selection["*"] ?? {};
  const text = (file) => input.sources[file].content;
  const files = Object.keys(input.sources).filter((file) => wanted(file)["*"]?.length > 0);
  const unoptimized = files.filter((file) => file.startsWith("tests/") && UNOPTIMIZED.test(text(file)));
  const optimized = files.filter((file) => !unoptimized.includes(file));
  const part = (names, changes) => {
    const sources = Object.fromEntries(names.map((file) => [file, input.sources[file]]));
    const outputSelection = Object.fromEntries(names.map((file) => [file, wanted(file)]));
    return { ...input, sources, settings: { ...input.settings, ...changes, outputSelection } };
  };
  // Libraries and interfaces cost little, whatever their length.
  const size = (file) => (file.startsWith("node_modules/") ? 0 : text(file).length);
  const bytes = optimized.reduce((sum, file) => sum + size(file), 0);
  const count = Math.max(1, Math.min(THREADS_MAX, availableParallelism(), Math.ceil(bytes / BYTES_PER_THREAD)));
  optimized.sort((a, b) => size(b) - size(a));
  const shares = Array.from({ length: count }, (_, i) => optimized.filter((_, k) => k % count === i));
  const alone = (file) => {
    const runs = RUNS.exec(text(file))?.[1];
    return part([file], runs ? { optimizer: { enabled: true, runs: Number(runs) } } : {});
  };
  const threads = shares.filter((names) => names.length > 0).map((names) => names.map(alone));
  if (unoptimized.length > 0) threads.push([part(unoptimized, { viaIR: false, optimizer: { enabled: false } })]);
  return threads.length > 0 ? threads : [[input]];
}

function compileInThread(inputs, sources) {
  return new Promise((resolve, reject) => {
    new Worker(new URL(import.meta.url), { workerData: { inputs, sources } })
      .once("message", (outputs) => resolve(outputs.map((output) => JSON.parse(output))))
      .once("error", reject);
  });
}

// An output numbers its own files. This gives its source maps the numbers of the whole input.
function renumber(output, names) {
  const ids = new Map(Object.entries(output.sources ?? {}).map(([file, { id }]) => [`${id}`, names.indexOf(file)]));
  const entry = (text) => text.replace(/^([^:]*:[^:]*:)(\d+)/, (_, place, id) => place + (ids.get(id) ?? -1));
  for (const { evm } of Object.values(output.contracts ?? {}).flatMap(Object.values)) {
    for (const code of [evm?.bytecode, evm?.deployedBytecode].filter((code) => code?.sourceMap)) {
      code.sourceMap = code.sourceMap.split(";").map(entry).join(";");
    }
  }
}

// Outputs repeat the messages about the files that they share.
function merge(outputs, names) {
  const errors = new Map(outputs.flatMap((output) => output.errors ?? []).map((e) => [JSON.stringify(e), e]));
  const merged = { errors: [...errors.values()], contracts: {}, sources: {} };
  for (const output of outputs) {
    renumber(output, names);
    Object.assign(merged.contracts, output.contracts);
    for (const [file, source] of Object.entries(output.sources ?? {})) {
      merged.sources[file] = { ...merged.sources[file], ...source, id: names.indexOf(file) };
    }
  }
  return merged;
}

if (!isMainThread) {
  const solc = await load();
  const { inputs, sources } = workerData;
  const read = (file) => (file in sources ? { contents: sources[file].content } : { error: "not in the input" });
  parentPort.postMessage(inputs.map((input) => solc.compile(JSON.stringify(input), { import: read })));
} else if (process.argv.includes("--version")) {
  console.log(`solc, from npm\nVersion: ${(await load()).version()}`);
} else {
  const input = JSON.parse(readFileSync(0, "utf8"));
  const outputs = await Promise.all(divide(input).map((inputs) => compileInThread(inputs, input.sources)));
  process.stdout.write(JSON.stringify(merge(outputs.flat(), Object.keys(input.sources).sort())));
}
