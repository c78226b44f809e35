// Makes the portal one file, whose policy lets only its own script and style run.  Usage: node build.mjs OUT
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import "../generate.mjs";

const out = process.argv[2],
  here = dirname(fileURLToPath(import.meta.url));
const { outputFiles, metafile } = await build({
  absWorkingDir: here,
  entryPoints: ["main.tsx", "style.css"],
  outdir: ".",
  write: false,
  bundle: true,
  minify: true,
  format: "esm",
  target: "es2025",
  legalComments: "none",
  metafile: true,
});
const [script, style] = outputFiles.map(({ text }) => text);
const digest = (text) => `'sha256-${createHash("sha256").update(text).digest("base64")}'`;
const packages = new Set(
  Object.keys(metafile.inputs).flatMap((path) => path.match(/.*node_modules\/(?:@[^/]+\/)?[^/]+/) ?? []),
);
const licenseOf = (path) => `${path.split("node_modules/").pop()}\n\n${readFileSync(join(here, path, "LICENSE"))}`;
// viem has its own versions of the @noble packages.
const licenses = [...new Set(packages.values().map(licenseOf))].sort();

mkdirSync(dirname(out), { recursive: true });
// settings.ts narrows connect-src to the configured endpoints.
writeFileSync(
  `${out}.new`,
  `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; script-src ${digest(script)}; style-src ${digest(style)}; connect-src *; img-src data:; base-uri 'none'; form-action 'none'">
<link rel="icon" href="data:,">
<title>Portal</title>
<style>${style}</style>
<noscript>The portal needs JavaScript.</noscript>
<div id="app"></div>
<script type="module">${script}</script>
<!-- The script contains parts of these packages.

${licenses.join("\n")}-->
</html>
`,
);
renameSync(`${out}.new`, out);
