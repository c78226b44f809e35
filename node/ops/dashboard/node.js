// Requests to the node. Addresses are relative, so that the page works below any prefix of a proxy.

const TIMEOUT_MS = 15000;
const RETRY_MS = 1000;
const CALLS_AT_ONCE = 100; // of 250 bytes each; the ops port takes 32 KiB

// The node understood the call and refused it.
export class Refusal extends Error {
  constructor({ code, message }) {
    super(message);
    this.isUnknownMethod = code === -32601;
  }
}

async function request(path, options) {
  const answer = await fetch(path, { cache: "no-store", signal: AbortSignal.timeout(TIMEOUT_MS), ...options });
  if (!answer.ok) throw new Error("HTTP " + answer.status);
  return answer.json();
}

export const fetchStatus = () => request("status", { signal: AbortSignal.timeout(5000) });
// Empty while the node reads them from L1.
export const fetchEarnings = address => request(`earnings/${address}`);

// The operator's tokens and ABIs. Pages do without them until they have arrived.
export const supplied = { tokens: [], signatures: [], isLoaded: false };

export async function fetchSupplied() {
  if (supplied.isLoaded) return;
  await request("dashboard.json").then(all => Object.assign(supplied, all, { isLoaded: true }), () => undefined);
}

// Each answer has `result` or `error`.
export async function answersOf(calls) {
  if (!calls.length) return [];
  const body = JSON.stringify(calls.map(([method, ...params], id) => ({ jsonrpc: "2.0", id, method, params })));
  const answers = await request("rpc", { method: "POST", headers: { "Content-Type": "application/json" }, body });
  if (!Array.isArray(answers)) throw new Refusal(answers.error);
  return answers.sort((a, b) => a.id - b.id);
}

// The results of [method, ...params] calls, in their order.
export async function callAll(calls) {
  const answers = await answersOf(calls), refused = answers.find(answer => answer.error);
  if (refused) throw new Refusal(refused.error);
  return answers.map(answer => answer.result);
}

// The same with undefined for each call that is refused, and in as many requests as their size needs.
export async function callEach(calls) {
  const answers = [];
  for (let i = 0; i < calls.length; i += CALLS_AT_ONCE) {
    answers.push(...await answersOf(calls.slice(i, i + CALLS_AT_ONCE)));
  }
  return answers.map(answer => answer.result);
}

export const call = async (...words) => (await callAll([words]))[0];

// For what a page can do without, such as batches on a node that keeps none: undefined if it is refused.
export async function callOptional(...words) {
  try {
    return await call(...words);
  } catch (error) {
    if (error instanceof Refusal) return undefined;
    throw error;
  }
}

// Members for a cache entry that holds a failure. The pause doubles, since a failure can cost the node seconds.
export function retryAfter(previous) {
  const pause = previous?.pause ? 2 * previous.pause : RETRY_MS;
  return { pause, expires: Date.now() + pause };
}

export const isFresh = entry => entry !== undefined && Date.now() < (entry.expires ?? Infinity);

// from, from - 1, …: `most` numbers, none below 0.
export const downFrom = (from, most) => Array.from({ length: Math.min(most, from + 1) }, (_, i) => from - i);
