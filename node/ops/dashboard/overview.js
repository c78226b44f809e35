// The first page: the node as /status describes it.
import { age, bytes, count } from "./format.js";
import { at, blockLink, fill, link, make, shortAddress, shortCode, update, wide } from "./dom.js";
import { showBridge } from "./bridge.js";
import { showSettlement } from "./settlement.js";
import { isSettleSilent } from "./stale.js";
import { dutyText, onlineText, slotsText, validatorLink } from "./validators.js";

const TIMELINE_SECONDS = 90;
const BLOCKS_SHOWN = 12;

const rtt = us => us ? (us / 1000).toFixed(us < 10000 ? 2 : 0) + " ms" : "–";

function showStrip(s) {
  const parts = (label, big, small) => [make("span", "dim", label), make("b", "", big), make("span", "dim", small)];
  const reached = (label, height, meaning, isStale) => height
    ? link(["block", height], parts(label, height, isStale ? "stale: it may be higher" : meaning),
      isStale ? "stage stale" : "stage")
    : make("div", "stage off", parts(label, "–", !s.l1_origin ? "no L1 here"
      : isStale || !s.l1 ? "not known" : "nothing yet"));
  const isUnread = Boolean(s.l1_reader?.problem);
  update(at("strip"), [
    make("div", "stage",
      parts("mempool", s.mempool.executable, `${s.mempool.queued} queued, ${bytes(s.mempool.bytes)}`)),
    link(["block", s.latest], parts("final", s.latest, `ordered to ${s.final}, ${age(s.head_age_ms)} ago`), "stage"),
    reached("committed", s.l1?.committed, "L1 has the batch", isUnread),
    reached("proven", s.safe, "L1 verified the proof", isUnread),
    reached("settled", s.l1?.final_block, "withdrawals can be claimed", isUnread || isSettleSilent(s))]);
}

function showBacklog(b) {
  at("backlog").hidden = !b?.bound;
  if (!b?.bound) return;
  const hours = units => (units / b.capacity / 3600).toFixed(1);
  at("backlogbar").value = b.units / b.bound;
  at("backlogtext").textContent = b.capacity
    ? `${hours(b.units)} of at most ${hours(b.bound)} hours, at ${count(b.capacity)} native units a second.`
    : `${count(b.units)} of at most ${count(b.bound)} native units. The chain names no proving capacity.`;
  at("backlogwaits").hidden = !b.waits;
  at("backlogwaits").textContent = `Transactions wait: ${b.waits}.`;
}

function showEnvelopes(e) {
  at("encryption").className = e.offered ? "good" : "dim";
  at("encryption").textContent = `${e.state[0].toUpperCase()}${e.state.slice(1)}.`;
  at("envelopes").hidden = !e.offered && !e.opened && !e.lapsed;
  at("envelopes").textContent = `Envelopes: ${count(e.opened)} opened, ${count(e.void)} void, ${count(e.lapsed)} lapsed.` +
    (e.payer ? ` This node serves /encrypted: ${count(e.payer.held)} waiting, ${count(e.payer.dropped)} given up.` : "");
}

function showReader(origin, reader) {
  at("reader").hidden = !origin;
  if (!origin) return;
  const chain = origin.block ? `The L1 origin is block ${origin.block} and advanced ${age(origin.age_ms)} ago. `
    : "The chain has no L1 origin yet. ";
  const own = !reader ? "This node does not read L1."
    : reader.block ? `This node has read up to block ${reader.block}.` : "";
  at("origin").textContent = chain + own;
  at("unread").hidden = !reader?.problem;
  at("unread").textContent = reader?.problem ?? "";
  fill("endpoints", reader?.endpoints ?? [], e => [
    e.name, make("td", e.state === "ok" ? "good" : "bad", e.state.replace("_", " ")), `${count(e.requests)} requests`]);
}

function showValidators(s) {
  const q = s.quorum;
  at("quorum").textContent =
    `Validators: ${q.online} of ${q.count} online, stake ${q.stake}, a quorum needs ${q.needed}` +
    (q.single_key ? ". The quorum is one key" : "");
  at("duty").hidden = !dutyText(s);
  update(at("duty"), [make("span", "", dutyText(s))]);
  update(at("grid"), s.validators.map(v =>
    make("div", "validator" + (v.online ? " online" : "") + (v.leader ? " leader" : ""),
      make("strong", "", validatorLink(v), v.self && " (this node)"),
      make("div", "", onlineText(s, v), v.leader && ", leads this round"),
      make("div", "", slotsText(v)),
      make("div", "dim", v.last_vote_round > 0 && `voted in round ${v.last_vote_round}, `, `stake ${v.stake}`),
      make("div", "dim", "RTT " + (v.self || !v.online ? "–" : rtt(v.rtt_us))))));
}

const timeline = [];

function showTimeline(s) {
  const calm = Math.max(2 * s.block_interval_ms, 2000), timeouts = s.rounds_by_timeout;
  const slow = s.head_age_ms > calm || timeouts > timeline.at(-1)?.timeouts;
  timeline.push({ ms: s.head_age_ms, timeouts, className: s.cause ? "stop" : slow ? "slow" : "" });
  timeline.splice(0, timeline.length - TIMELINE_SECONDS);
  const highest = Math.max(calm, ...timeline.map(second => second.ms));
  update(at("rounds"), timeline.map(second => {
    const bar = make("i", second.className);
    bar.style.height = Math.max(8, 100 * second.ms / highest) + "%";
    bar.title = age(second.ms);
    return bar;
  }));
  at("roundtext").textContent = `Epoch ${s.epoch}, round ${s.round}. Rounds entered by certificate: ` +
    `${s.rounds_by_certificate}, by timeout: ${timeouts}.`;
}

export function showOverview(s) {
  showStrip(s);
  showSettlement(s);
  showBacklog(s.backlog);
  showEnvelopes(s.envelopes);
  showBridge(s);
  showReader(s.l1_origin, s.l1_reader);
  showValidators(s);
  if (!s.lost_ms) showTimeline(s);
  fill("blocks", s.blocks.slice(0, BLOCKS_SHOWN), b => [
    blockLink(b.height), b.txs, count(b.gas_used), wide(b.round), b.leader ? shortAddress(s, b.leader) : "–",
    age(b.age_ms), wide(shortCode(b.hash))]);
  at("peercount").textContent = "Peers: " + s.peers.length;
  fill("peers", s.peers, p => [
    `${p.host}:${p.port} ${p.dir === "out" ? "↗" : "↙"}`, p.validator ? shortAddress(s, p.validator) : "follower",
    rtt(p.rtt_us), wide(bytes(p.bytes_in)), wide(bytes(p.bytes_out)), wide(p.score)]);
  const faults = Object.entries(s.faults);
  at("faultcard").hidden = !faults.length;
  at("faults").textContent = faults.map(([kind, n]) => kind + " × " + n).join(" · ");
}
