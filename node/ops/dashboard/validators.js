// The validator set, and one member's turns, fees and gas by day.
import { age, amount, count, hex, plural } from "./format.js";
import { button, card, code, dim, facts, link, make, nameOf, notice, table, title, validatorOf, wide } from "./dom.js";
import { call } from "./node.js";

const DAY_MS = 86400000;
const DAYS_SHOWN = 7;
const READING_MS = 1500; // for each refresh, so that a long history appears bit by bit
const CAUSES = { down: "down", noSigner: "no signer", skipped: "skipped", late: "late", refused: "refused" };
const DUTIES = { signing: "This node signs", not_signing: "This node does not sign", standby: "This node is a standby",
  not_in_set: "This node's key is not in the set" };

export const validatorLink = v => link(["validator", v.address], nameOf(v));
const onlineText = v => make("span", v.online ? "good" : "bad", v.online ? "online" : "offline");
const totalStake = status => status.validators.reduce((sum, v) => sum + v.stake, 0);
const shareText = (status, v) => (100 * v.stake / totalStake(status)).toFixed(1) + " %";

export const slotsText = v => make("span", v.missed_slots ? "warn" : "dim",
  `missed ${count(v.missed_slots)} of ${count(v.missed_slots + v.blocks_proposed)} slots`);

// Undefined on a follower.
export function dutyText({ duty }) {
  if (!DUTIES[duty?.state]) return undefined;
  const text = DUTIES[duty.state] + (duty.reason ? `: ${duty.reason}.` : ".");
  const vote = duty.state === "signing" ? ` Its last vote was ${age(duty.last_vote_age_ms)} ago.` : "";
  const needed = !duty.in_set || duty.state === "standby" ? ""
    : duty.chain_needs_node ? " The chain stops without it." : " The chain goes on without it.";
  return [make("b", { signing: "good", standby: "" }[duty.state] ?? "bad", text), vote + needed];
}

export async function validatorsPage(status) {
  const members = [...status.validators].sort((a, b) => b.stake - a.stake), q = status.quorum;
  return [title("Validators"), card(`Epoch ${status.epoch}: a stake of ${q.stake} is online, a quorum needs ${q.needed}`,
    table(["Validator", "State", "Stake", "Share", "Blocks", "Missed"], members.map(v => [
      [validatorLink(v), v.self && dim(" (this node)")], onlineText(v), count(v.stake), wide(shareText(status, v)),
      count(v.blocks_proposed), make("td", v.missed_slots ? "warn" : "", count(v.missed_slots))])),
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

function daysOf(stretches, spent) {
  const days = new Map();
  for (const s of stretches) {
    const number = Number(s.day), gwei = spent?.find(([day]) => day === number)?.[1];
    const day = days.get(number) ?? { date: new Date(number * DAY_MS).toISOString().slice(0, 10), blocks: 0, missed: 0,
      excluded: 0, fees: 0n, gas: BigInt(gwei ?? 0) * 10n ** 9n };
    day.blocks += Number(s.blocks);
    day.missed += Number(s.missed ?? 0);
    day.excluded += s.excluded ? 1 : 0;
    day.fees += BigInt(s.baseFees) * BigInt(s.stake) / BigInt(s.totalStake) / 2n;
    days.set(number, day);
  }
  return [...days.values()].reverse();
}

// A bar for each day, of [value, class] parts from the bottom up.
function chart(heading, days, partsOf, textOf) {
  const highest = Math.max(1, ...days.map(day => partsOf(day).reduce((sum, [value]) => sum + Number(value), 0)));
  return card(heading, make("div", "chart", days.map(day => {
    const bar = make("div", "bar", partsOf(day).reverse().map(([value, className]) => {
      const part = make("i", className);
      part.style.height = 100 * Number(value) / highest + "%";
      return part;
    }));
    bar.title = textOf(day);
    return make("div", "", bar, dim(day.date.slice(5)));
  })));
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
  const spent = v?.self && status.l1?.spent?.length ? status.l1.spent : undefined, days = daysOf(stretches, spent);
  return [
    title("Validator", button(["address", address], "Its account")),
    card("", facts(
      v?.name && ["Name", nameOf(v)],
      ["Address", code(address)],
      ["State", v ? onlineText(v) : "not in the set"],
      v && ["Stake", `${count(v.stake)}, or ${shareText(status, v)}`],
      v?.self && ["Duty", dutyText(status)],
      v?.evidence > 0 && ["Evidence", make("span", "bad", plural(v.evidence, "equivocation"))])),
    days.length > 0 && make("div", "charts",
      chart("Blocks and missed turns", days, d => [[d.blocks, "made"], [d.missed, "missed"]],
        d => `${count(d.blocks)} blocks, ${count(d.missed)} missed`),
      status.l1 && chart("Share of the fees", days, d => [[d.fees, "money"]], d => amount(d.fees)),
      spent && chart("Gas on L1", days, d => [[d.gas, "money"]], d => amount(d.gas))),
    days.length > 0 && card("By day (UTC)",
      table(["Day", "Blocks", "Missed", "Epochs excluded", status.l1 && "Share of the fees", spent && "Gas on L1"]
        .filter(Boolean), days.map(d => [d.date, count(d.blocks), count(d.missed), wide(count(d.excluded)),
        status.l1 && amount(d.fees), spent && wide(amount(d.gas))].filter(Boolean))),
      isReading && make("p", "dim", "Earlier blocks are being read."),
      isPruned && make("p", "warn", "This node has no earlier blocks, so the first day may be incomplete."),
      status.l1 && make("p", "dim", "The share follows from the blocks' base fees, and is paid once they are settled. ",
        code("tandem validator report"), " has what L1 has paid, to the wei.")),
    missedCards(status, stretches)];
}
