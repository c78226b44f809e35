// The first page's cards on the bridge: withdrawals on their way, and whatever is unusual about the chain on L1.
import { age, amount, count, hex, plural, scaled, time } from "./format.js";
import { at, batchLink, dim, facts, link, make, shortAddress, shortCode, table, update, wide } from "./dom.js";
import { callOptional } from "./node.js";

const WITHDRAWALS_MS = 3000;
const WITHDRAWALS_SHOWN = 12;
const SETTLED_BATCHES_SHOWN = 3;

const NEXT_STEP = { open: "the batch's end", closed: "signatures", certified: "commit", committed: "proof",
  proven: "settlement" };

function moment(rollup, seconds) {
  const ahead = seconds - rollup.l1_time;
  return time(1000 * seconds) + (ahead > 0 ? ` (in ${age(1000 * ahead)})` : "");
}

function freezesOf(r) {
  const freezes = [
    r.fault_freeze && make("div", "bad", "Fault freeze: nothing is proven or settled until governance resumes"),
    r.council_freeze_until && make("div", "bad",
      `The council has frozen settlement and payouts until ${moment(r, r.council_freeze_until)}`)].filter(Boolean);
  return freezes.length > 0 && freezes;
}

// `calls` has a line for each call; one without its end was cut off.
function callsOf(operation) {
  const lines = operation.calls.split("\n"), cut = lines.pop(), more = operation.call_count - lines.length;
  return [lines.map(line => make("div", "call", line)), cut && make("div", "call", cut + "…"),
    more > 0 && dim(`\`tandem gov list\` shows the last ${plural(more, "call")} in full`)].filter(Boolean);
}

function upgradesOf(r) {
  if (!r.upgrades.length && r.upgrades_complete) return false;
  const pending = r.upgrades.map(u => make("div", "warn", shortCode(u.id),
    u.ready_time > r.l1_time ? ` can be executed from ${moment(r, u.ready_time)}` : " can be executed now",
    callsOf(u)));
  return [pending.length ? pending : "none", !r.upgrades_complete && dim(" · there may be more")];
}

function backingOf(backing) {
  if (!backing) return dim("the contracts of release 0.1 have no bridge");
  return backing.unbacked_wei !== "0" && [`${amount(backing.balance_wei)} in the bridge`,
    make("div", "bad", `No ether leaves until ${amount(backing.unbacked_wei)} of the genesis are paid in`)];
}

function dataOf(data) {
  if (data.mode === "rollup" && data.committee) {
    return ["rollup: the data is on L1, except for ", Object.assign(make("a", "", "off-chain balances"), { href: "portal" })];
  }
  if (data.mode === "rollup") return false;
  return make("span", "warn", `validium: the data is with a committee. The validators and ${count(data.quorum)} of its ` +
    `${count(data.members)} members together can freeze funds, but not take them`);
}

// A fact is false while it is off or as usual.
function showRollup(r) {
  const unusual = [
    ["Era", (r.era > 0 || r.era_closed) &&
      [count(r.era), r.era_closed && make("span", "bad", ", closed: only escape goes on until a new one starts")]],
    ["Escape", r.escape && make("span", "bad", `a round is open for requests below ${count(r.escape.limit)}`)],
    ["Data", dataOf(r.data)],
    ["TEE factor", r.tee_factor && "on: settlement without an attestation takes the long delay"],
    ["Backing", backingOf(r.backing)],
    ["Freezes", freezesOf(r)],
    ["Pending upgrades", upgradesOf(r)]].filter(([, fact]) => fact);
  at("rollupcard").hidden = !unusual.length;
  update(at("rollup"), [facts(...unusual)]);
}

// A bridged token's decimals and symbol never change. They are in these slots of its L2Token.sol, the former beside
// the token's address on L1.
const TOKEN_SLOTS = ["0x5", "0x7"];
const tokens = new Map();

async function readToken(w) {
  const [head, text] = await Promise.all(
    TOKEN_SLOTS.map(slot => callOptional("eth_getStorageAt", w.l2Token, slot, "latest")));
  if (!head?.endsWith(w.token.slice(2)) || !text) return;
  const symbol = String.fromCharCode(...text.slice(2).match(/../g).map(pair => parseInt(pair, 16))).split("\0")[0];
  // Anybody can name a token, so its address is shown too.
  const decimals = parseInt(head.slice(24, 26), 16);
  tokens.set(w.token, { decimals, symbol: /^[!-~]+$/.test(symbol) ? symbol : "tokens" });
}

function whatOf(w) {
  if (w.type === "refund") return "refund of a failed deposit";
  if (w.type === "ether") return amount(w.amount);
  const token = tokens.get(w.token);
  return [token ? scaled(BigInt(w.amount), token.decimals, token.symbol) + " · " : `${count(w.amount)} units of `,
    shortCode(w.token)];
}

function withdrawalRow(status, w) {
  const frozen = status.rollup.council_freeze_until;
  return [whatOf(w), w.to ? shortAddress(status, w.to) : "–",
    w.stage !== "finalized" ? `waits for ${NEXT_STEP[w.stage]}`
      : make("td", frozen ? "bad" : "good", frozen ? "settled, frozen" : "settled"),
    wide(w.stage === "open" ? count(w.batch) : batchLink(w.batch)),
    wide(w.transactionHash ? link(["tx", w.transactionHash], shortCode(w.transactionHash)) : "–")];
}

// Those that are not settled, and behind them those of the last few settled batches.
async function fetchWithdrawals() {
  const pending = await callOptional("tandem_getWithdrawals");
  if (!pending) return undefined;
  const from = Math.max(0, Number(pending.first) - SETTLED_BATCHES_SHOWN);
  const recent = from < pending.first ? await callOptional("tandem_getWithdrawals", { batch: hex(from) }) : undefined;
  const settled = (recent?.withdrawals ?? []).filter(w => Number(w.batch) < Number(pending.first));
  return { pending: pending.withdrawals, more: pending.next !== null, settled };
}

async function showWithdrawals(status) {
  const found = await fetchWithdrawals();
  const rows = found ? [...found.settled, ...found.pending].slice(-WITHDRAWALS_SHOWN).reverse() : [];
  await Promise.all(rows.filter(w => w.l2Token && !tokens.has(w.token)).map(readToken));
  at("withdrawalcard").hidden = Boolean(found) && !rows.length;
  at("withdrawalcount").textContent = "Withdrawals on their way" +
    (found ? `: ${found.more ? "at least " : ""}${count(found.pending.length)}` : "");
  update(at("withdrawals"), [rows.length
    ? table(["What", "To", "State", "Batch", "Transaction"], rows.map(w => withdrawalRow(status, w)))
    : make("p", "dim", "This node cannot list them.")]);
}

let withdrawalsDue = 0;

export function showBridge(status) {
  at("bridge").hidden = !status.rollup;
  if (!status.rollup) return;
  showRollup(status.rollup);
  at("unreadrollup").hidden = !status.l1_reader?.problem;
  if (Date.now() < withdrawalsDue || at("overview").hidden || document.hidden) return;
  withdrawalsDue = Infinity;
  // A node that cannot be reached is reported by the poll of its status.
  showWithdrawals(status).catch(() => undefined).finally(() => { withdrawalsDue = Date.now() + WITHDRAWALS_MS; });
}
