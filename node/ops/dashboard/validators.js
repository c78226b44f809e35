// The validator set, and one member's turns by day.
import { age, count, dateOf, hex, plural } from "./format.js";
import { button, card, chart, code, dim, facts, link, make, nameOf, notice, table, title, validatorOf, wide }
  from "./dom.js";
import { call } from "./node.js";
import { earningsCards } from "./earnings.js";

const DAYS_SHOWN = 7;
const READING_MS = 1500; // for each refresh, so that a long history appears bit by bit
const CAUSES = { down: "down", noSigner: "no signer", skipped: "skipped", late: "late", refused: "refused" };
const DUTIES = { signing: "This node signs", not_signing: "This node does not sign", standby: "This node is a standby",
  slow: "This node signs late", not_in_set: "This node's key is not in the set" };

export const validatorLink = v => link(["validator", v.address], nameOf(v));
export const onlineText = (status, v) => status.lost_ms ? dim(v.online ? "was online" : "was offline")
  : make("span", v.online ? "good" : "bad", v.online ? "online" : "offline");
const totalStake = status => status.validators.reduce((sum, v) => sum + v.stake, 0);
const shareText = (status, v) => (100 * v.stake / totalStake(status)).toFixed(1) + " %";

export const slotsText = v => make("span", v.missed_slots ? "warn" : "dim",
  `missed ${count(v.missed_slots)} of ${count(v.missed_slots + v.blocks_proposed)} slots`);

// Undefined on a follower.
export function dutyText({ duty, lost_ms: lostMs }) {
  if (!DUTIES[duty?.state]) return undefined;
  if (lostMs) return make("b", "bad", `Whether this node signs is not known: it last answered ${age(lostMs)} ago.`);
  const text = DUTIES[duty.state] + (duty.reason ? `: ${duty.reason}.` : ".");
  const vote = duty.state === "signing" ? ` Its last vote was ${age(duty.last_vote_age_ms)} ago.` : "";
  const needed = !duty.in_set || duty.state === "standby" ? ""
    : duty.chain_needs_node ? " The chain stops without it." : " The chain can go on without it.";
  return [make("b", { signing: "good", slow: "warn", standby: "" }[duty.state] ?? "bad", text), vote + needed];
}

export async function validatorsPage(status) {
  const members = [...status.validators].sort((a, b) => b.stake - a.stake), q = status.quorum;
  return [title("Validators"), card(`Epoch ${status.epoch}: a stake of ${q.stake} is online, a quorum needs ${q.needed}`,
    table(["Validator", "State", "Stake", "Share", "Blocks", "Missed"], members.map(v => [
      [validatorLink(v), v.self && dim(" (this node)")], onlineText(status, v), count(v.stake),
      wide(shareText(status, v)), count(v.blocks_proposed),
      make("td", v.missed_slots ? "warn" : "", count(v.missed_slots))])),
    make("p", "dim", "Blocks and missed turns count from this node's start."))];
}

// The stretches of tandem_getTurns that were read for one member, by their last block. Final blocks do not change.
let stretchesOf = {};

async function readStretches(address, latest) {
  if (stretchesOf.address !== address) stretchesOf = { address, known: new Map() };
  const { known } = stretchesOf, stretches = [], deadline = Date.now() + READING_MS;
  for (let last = latest; last > 0; last = Number(stretches.at(-1).firstBlock) - 1) {
    if (!known.has(last) && stretches.length && Date.now() > deadline) return { stretches, isReading: true };
    const stretch = known.get(last) ?? await call("tandem_getTurns", address, hex(last));
    if (!stretch) return { stretches, isPruned: true };
    if (last !== latest) known.set(last, stretch);
    if (stretches.length && stretches[0].day - stretch.day >= DAYS_SHOWN) break;
    stretches.push(stretch);
  }
  return { stretches };
}

function daysOf(stretches) {
  const days = new Map();
  for (const s of stretches) {
    const number = Number(s.day);
    const day = days.get(number) ?? { number, date: dateOf(number), blocks: 0, missed: 0, excluded: 0 };
    day.blocks += Number(s.blocks);
    day.missed += Number(s.missed ?? 0);
    day.excluded += s.excluded ? 1 : 0;
    days.set(number, day);
  }
  return [...days.values()].reverse();
}

function sumBy(pairs) {
  const sums = new Map();
  for (const [key, value] of pairs) sums.set(key, (sums.get(key) ?? 0) + Number(value));
  return [...sums].filter(([, sum]) => sum > 0).sort((a, b) => b[1] - a[1]);
}

function missedCards(status, stretches) {
  const after = sumBy(stretches.flatMap(s => s.missedAfter ?? []).map(m => [m.address, m.missed]));
  const causes = sumBy(stretches.flatMap(s => Object.entries(s.causes ?? {})));
  return after.length > 0 && make("div", "two",
    card("Missed turns, by the leader before", table(["Leader", "Missed"], after.map(([address, missed]) =>
      [validatorLink(validatorOf(status, address) ?? { address }), count(missed)]))),
    causes.length > 0 && card("Missed turns, by cause", table(["Cause", "Missed"], causes.map(([cause, missed]) =>
      [CAUSES[cause], count(missed)]))));
}

export async function validatorPage(status, typed) {
  const address = typed.toLowerCase(), v = validatorOf(status, address);
  const { stretches, isReading, isPruned } = await readStretches(address, status.latest);
  if (!v && !isReading && !stretches.some(s => Number(s.stake))) {
    return notice("No such validator", [code(address), ` was in no set of the last ${DAYS_SHOWN} days.`]);
  }
  const days = daysOf(stretches);
  return [
    title("Validator", button(["address", address], "Its account")),
    card("", facts(
      v?.name && ["Name", nameOf(v)],
      ["Address", code(address)],
      ["State", v ? onlineText(status, v) : "not in the set"],
      v && ["Stake", `${count(v.stake)}, or ${shareText(status, v)}`],
      v?.self && ["Duty", dutyText(status)],
      v?.evidence > 0 && ["Evidence", make("span", "bad", plural(v.evidence, "equivocation"))])),
    days.length > 0 && make("div", "two",
      chart("Blocks and missed turns", days, d => [[d.blocks, "made"], [d.missed, "missed"]],
        d => `${count(d.blocks)} blocks, ${count(d.missed)} missed`),
      card("By day (UTC)",
        table(["Day", "Blocks", "Missed", "Epochs excluded"],
          days.map(d => [d.date, count(d.blocks), count(d.missed), count(d.excluded)])),
        isReading && make("p", "dim", "Earlier blocks are being read."),
        isPruned && make("p", "warn", "This node has no earlier blocks, so the first day may be incomplete."))),
    missedCards(status, stretches),
    ...await earningsCards(status, address, v?.self, days[0]?.number)];
}
