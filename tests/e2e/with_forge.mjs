// forge script, which sends many transactions of one account without waiting for blocks.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { copyFileSync, existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { KEYS, rpc, steps, scaled } from "./common.mjs";

const TRANSFERS = 500;
const PAYEE = "0x00000000000000000000000000000000f0e9e001";

/** @param {string} relative @returns {string} */
const path = (relative) => fileURLToPath(new URL(relative, import.meta.url));

/** @returns {string | null} null without a program for this platform */
export function forgePath() {
  const machine = process.arch === "x64" ? "amd64" : process.arch;
  const at = path(`../../node_modules/@foundry-rs/forge-${process.platform}-${machine}/bin/forge`);
  return existsSync(at) ? at : null;
}

/** Broadcasts a function of Payroll.sol. @param {string} http @param {string[]} words */
async function script(http, ...words) {
  const cwd = mkdtempSync(join(tmpdir(), "tandem-forge-"));
  try {
    copyFileSync(path("Payroll.sol"), join(cwd, "Payroll.sol"));
    await promisify(execFile)(forgePath(), [
      "script", "Payroll.sol:Payroll", "--sig", ...words, "--root", cwd, "--use", path("../../tools/solc.mjs"),
      "--offline", "--rpc-url", http, "--private-key", KEYS[2], "--broadcast",
    ], { cwd, timeout: scaled(300000) });
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

/** @param {string} http @returns {Promise<number[]>} steps passed and failed */
export function withForge(http) {
  return steps("forge", [
    ["where proving gas decides, a script needs --skip-simulation", async () => {
      await assert.rejects(script(http, "hash(uint32)", "50000"), /Transaction Failure/);
      await script(http, "hash(uint32)", "50000", "--skip-simulation");
    }],
    [`a script of ${TRANSFERS} transactions`, async () => {
      await script(http, "run(address,uint256)", PAYEE, String(TRANSFERS));
      assert.equal(Number(await rpc(http, "eth_getBalance", [PAYEE, "latest"])), TRANSFERS);
    }],
  ]);
}
