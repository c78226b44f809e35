#!/usr/bin/env node
// The Solidity compiler of the npm package `solc`, with as much of solc's command line as forge asks
// for:  solc.mjs --version  |  solc.mjs --standard-json [ignored...] <INPUT
//
// That compiler is WebAssembly, and nearly all its time goes into the IR pipeline and the optimizer. So the requested
// files are divided among threads, and a test file with the line `// solc: unoptimized` skips both, which is about
// ten times faster. Every thread gets all sources, so a contract's code does not depend on the division.
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { isMainThread, parentPort, Worker, workerData } from "node:worker_threads";

const UNOPTIMIZED = /^\/\/ solc: unoptimized$/m;
// A thread takes seconds to load the compiler and half a gigabyte to run it.
const THREADS_MAX = 4;
const BYTES_PER_THREAD = 100_000;

const load = async () => (await import("solc")).default;

// One compiler input for each part of the requested files.
function divide(input) {
  const selection = input.settings.outputSelection;
  const wanted = (file) => selection[file] ?? selection["*"] ?? {};
  const text = (file) => input.sources[file].content;
  const files = Object.keys(input.sources).filter((file) => wanted(file)["*"]?.length > 0);
  const unoptimized = files.filter((file) => file.startsWith("tests/") && UNOPTIMIZED.test(text(file)));
  const optimized = files.filter((file) => !unoptimized.includes(file));
  const part = (names, changes) => {
    const outputSelection = Object.fromEntries(names.map((file) => [file, wanted(file)]));
    return { ...input, settings: { ...input.settings, ...changes, outputSelection } };
  };
  // Libraries and interfaces cost little, whatever their length.
  const size = (file) => (file.startsWith("node_modules/") ? 0 : text(file).length);
  const bytes = optimized.reduce((sum, file) => sum + size(file), 0);
  const count = Math.max(1, Math.min(THREADS_MAX, availableParallelism(), Math.ceil(bytes / BYTES_PER_THREAD)));
  optimized.sort((a, b) => size(b) - size(a));
  const shares = Array.from({ length: count }, (_, i) => optimized.filter((_, k) => k % count === i));
  const parts = shares.filter((names) => names.length > 0).map((names) => part(names, {}));
  if (unoptimized.length > 0) parts.push(part(unoptimized, { viaIR: false, optimizer: { enabled: false } }));
  return parts.length > 0 ? parts : [input];
}

function compileInThread(input) {
  return new Promise((resolve, reject) => {
    new Worker(new URL(import.meta.url), { workerData: JSON.stringify(input) })
      .once("message", (output) => resolve(JSON.parse(output)))
      .once("error", reject);
  });
}

// Every part reports the messages of the analysis, and names every source.
function merge(outputs) {
  const errors = new Map(outputs.flatMap((output) => output.errors ?? []).map((e) => [JSON.stringify(e), e]));
  const merged = { errors: [...errors.values()], contracts: {}, sources: {} };
  for (const output of outputs) {
    Object.assign(merged.contracts, output.contracts);
    for (const [file, source] of Object.entries(output.sources ?? {})) {
      merged.sources[file] = { ...merged.sources[file], ...source };
    }
  }
  return merged;
}

if (!isMainThread) {
  parentPort.postMessage((await load()).compile(workerData));
} else if (process.argv.includes("--version")) {
  console.log(`solc, from npm\nVersion: ${(await load()).version()}`);
} else {
  const parts = divide(JSON.parse(readFileSync(0, "utf8")));
  process.stdout.write(JSON.stringify(merge(await Promise.all(parts.map(compileInThread)))));
}
