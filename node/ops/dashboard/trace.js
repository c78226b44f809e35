// A transaction's tree of calls, from go-ethereum's callTracer.
import { amount, count, lengthOf, plural } from "./format.js";
import { card, code, dim, firstOf, make, shortAddress } from "./dom.js";
import { Refusal, call, isFresh, retryAfter } from "./node.js";
import { callView, clipped, decodeCall } from "./abi.js";

const FRAMES_SHOWN = 300;
const INDENT_MAX = 8; // deeper frames say their depth

// A trace runs the block again, so a refresh of the page does not repeat it.
let lastTrace = {};

// { top } or { refusal }.
export async function traceOf({ transactionHash, blockHash }) {
  const key = transactionHash + blockHash, known = lastTrace.key === key ? lastTrace : undefined;
  if (isFresh(known)) return known;
  try {
    lastTrace = { key, top: await call("debug_traceTransaction", transactionHash, { tracer: "callTracer" }) };
  } catch (error) {
    lastTrace = { key, ...retryAfter(known), refusal: error instanceof Refusal && error.isUnknownMethod
      ? "This node shows none. It needs ops.traces, and debug in rpc.namespaces." : error.message };
  }
  return lastTrace;
}

// What a frame reverted with; undefined if with nothing.
export function revertView(status, { error, output = "0x" }) {
  if (!error || output === "0x") return undefined;
  const known = decodeCall("error", output);
  return known ? callView(status, known, shortAddress) : code(clipped(output));
}

function inputView(status, { type, input }) {
  if (type.startsWith("CREATE")) return dim(`${plural(lengthOf(input), "byte")} of init code`);
  const known = decodeCall("function", input);
  return known ? callView(status, known, shortAddress)
    : [code(input.slice(0, 10)), lengthOf(input) > 4 && dim(` and ${plural(lengthOf(input) - 4, "byte")}`)];
}

function frameView(status, { frame, depth, undone }) {
  const pays = frame.type !== "DELEGATECALL" && BigInt(frame.value ?? 0) > 0n;
  const line = make("div", "frame", dim(frame.type.toLowerCase()), " ", frame.to && shortAddress(status, frame.to),
    lengthOf(frame.input) > 0 && [" ", inputView(status, frame)], pays && ` with ${amount(frame.value)}`,
    dim(` · ${count(frame.gasUsed)}\u00a0gas`), depth > INDENT_MAX && dim(` · depth ${depth}`),
    frame.error ? make("div", "bad", frame.error, " ", revertView(status, frame))
      : undone && make("span", "warn", " · undone"));
  line.style.marginLeft = `${Math.min(depth, INDENT_MAX)}em`;
  return line;
}

export function traceCard(status, { top, refusal }) {
  if (!top) return card("Call trace", dim(refusal));
  const all = [];
  const walk = (frame, depth, undone) => {
    all.push({ frame, depth, undone });
    frame.calls?.forEach(inner => walk(inner, depth + 1, undone || Boolean(frame.error)));
  };
  walk(top, 0, false);
  const shown = all.slice(0, FRAMES_SHOWN);
  return card(firstOf("Call trace", shown, all), shown.map(one => frameView(status, one)));
}
