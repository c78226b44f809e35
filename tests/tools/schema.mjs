// Checks JSON-RPC answers against the schema of ethereum/execution-apis: the copy that MetaMask publishes, or the
// newer and larger one of a checkout.
// usage: node schema.mjs [CHECKOUT] <EXCHANGES     [[call, response], ..]; prints a report as JSON
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import Ajv from "ajv/dist/2019.js";
import { parse } from "yaml";

function load(checkout) {
  if (!checkout) return JSON.parse(readFileSync(new URL(import.meta.resolve("@metamask/api-specs/dist/build/openrpc.json"))));
  const read = (folders) => globSync(`src/${folders}/*.yaml`, { cwd: checkout })
    .flatMap((file) => parse(readFileSync(join(checkout, file), "utf8")));
  return { methods: read("{eth,debug,txpool}"), components: { schemas: Object.assign({}, ...read("schemas")) } };
}

const ref = (name) => ({ $ref: `#/components/schemas/${name}` });

// Where the schema refuses geth's answers too.
function correct(schemas) {
  schemas.FilterResults = { anyOf: schemas.FilterResults.oneOf }; // an empty list matches both
  const [mined, signed] = schemas.TransactionInfo.allOf;
  const pending = structuredClone(mined);
  for (const name of ["blockHash", "blockNumber", "blockTimestamp", "transactionIndex"]) pending.properties[name] = ref("notFound");
  schemas.TransactionInfo.allOf = [{ oneOf: [mined, pending] }, signed];
  // MetaMask's copy lacks these two later corrections.
  mined.unevaluatedProperties = pending.unevaluatedProperties = true;
  schemas.Log.properties.blockTimestamp ??= ref("uint");
}

// The differences that docs/reference/rpc.md describes.
function allowDifferences(schemas) {
  for (const name of ["Block", "ReceiptInfo", "AccountProof"]) schemas[name].properties.tandem = { type: "object" };
  schemas.Block.properties.totalDifficulty = ref("uint");
  const properties = {
    type: { const: "0x7e" }, sourceHash: ref("hash32"), to: { oneOf: [ref("notFound"), ref("address")] }, input: ref("bytes"),
    ...Object.fromEntries(["mint", "value", "gas", "nonce", "v", "r", "s"].map((name) => [name, ref("uint")])),
  };
  schemas.TransactionSigned.oneOf.push({ properties, required: Object.keys(properties) });
}

const { methods, components } = load(process.argv[2]);
correct(components.schemas);
allowDifferences(components.schemas);
const ajv = new Ajv({ strict: false, validateSchema: false, validateFormats: false });
const results = Object.fromEntries(methods.map(({ name, result }) => [name, result?.schema]));
ajv.addSchema({ results, components }, "api");
const isResponse = ajv.compile({
  type: "object",
  required: ["jsonrpc", "id"],
  oneOf: [{ required: ["result"] }, { required: ["error"] }],
  properties: {
    jsonrpc: { const: "2.0" },
    error: { type: "object", required: ["code", "message"], properties: { code: { type: "integer" }, message: { type: "string" } } },
  },
});

const report = { checked: {}, unspecified: {}, errors: {}, faults: {} };
for (const [{ method }, response] of await json(process.stdin)) {
  const count = (kind) => (report[kind][method] = (report[kind][method] ?? 0) + 1);
  const holds = (validate, value) => {
    if (validate(value)) return true;
    const reasons = validate.errors.map((e) => `${e.instancePath} ${e.message} ${e.params.additionalProperty ?? ""}`.trim());
    report.faults[method] ??= [...new Set(reasons)].join("; ");
    return false;
  };
  if (!holds(isResponse, response)) continue;
  if (response.error) count("errors");
  else if (!results[method]) count("unspecified");
  else if (holds(ajv.getSchema(`api#/results/${method}`), response.result)) count("checked");
}
console.log(JSON.stringify(report));
