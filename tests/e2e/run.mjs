// usage: node run.mjs --http URL --ws URL     against a fresh development network (`make testnet`)
import { castPath, withCast } from "./with_cast.mjs";
import { anvilPath } from "./anvil.mjs";
import { withDifferences } from "./with_differences.mjs";
import { withEthers } from "./with_ethers.mjs";
import { forgePath, withForge } from "./with_forge.mjs";
import { withIndexers } from "./with_indexers.mjs";
import { withMethods } from "./with_methods.mjs";
import { withOtterscan } from "./with_otterscan.mjs";
import { withTraces } from "./with_traces.mjs";
import { withViem } from "./with_viem.mjs";
import { withWeb3 } from "./with_web3.mjs";

function option(name, fallback) {
  const at = process.argv.indexOf(name);
  return at < 0 ? fallback : process.argv[at + 1];
}

const http = option("--http", "http://127.0.0.1:8645");
const ws = option("--ws", "ws://127.0.0.1:8646");
let passed = 0, failed = 0, skipped = 0;
for (const run of [withEthers, withViem, withWeb3]) {
  const [p, f] = await run(http, ws);
  passed += p;
  failed += f;
}
if (castPath() === null) {
  console.log("skip cast: no program for this platform in its package");
  skipped++;
} else {
  const [p, f] = await withCast(http);
  passed += p;
  failed += f;
}
if (anvilPath() === null) {
  console.log("skip the comparisons with anvil: it has no program for this platform in its package");
  skipped += 5;
} else {
  for (const run of [withMethods, withTraces, withDifferences, withIndexers, withOtterscan]) {
    const [p, f] = await run(http, ws);
    passed += p;
    failed += f;
  }
}
if (forgePath() === null) {
  console.log("skip forge: no program for this platform in its package");
  skipped++;
} else {
  const [p, f] = await withForge(http);
  passed += p;
  failed += f;
}
console.log(`${passed} passed, ${failed} failed, ${skipped} skipped`);
process.exit(failed === 0 ? 0 : 1);
