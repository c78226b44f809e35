// A validator's money by day, as `tandem validator report` has it. The node reads it from L1 with that command's code.
import { dateOf, scaled, time } from "./format.js";
import { card, chart, code, facts, make, table } from "./dom.js";
import { fetchEarnings } from "./node.js";
import { silenceText } from "./stale.js";

const GWEI = 10n ** 9n;

// Cut after the gwei, as in the report.
const inEther = wei => wei === undefined ? "–" : scaled(BigInt(wei) / GWEI, 9, "ETH");

// Undefined for a day before `tandem settle` began to count.
const gasOf = (spent, day) =>
  spent?.length && day >= spent[0][0] ? BigInt(spent.find(([one]) => one === day)?.[1] ?? 0) * GWEI : undefined;

const refundFacts = ({ refunds, days }) => !refunds ? [] : [
  ["Refunded in these days", inEther(days.reduce((sum, d) => sum + BigInt(d.refunded), 0n))],
  ["Refunds to claim", inEther(refunds.credit)], ["Refunds not covered yet", inEther(refunds.uncovered)]];

// `isOwn`: this node's, whose proofs and gas are known too. Days before `firstDay` are left out unless they have pay.
export async function earningsCards(status, address, isOwn, firstDay) {
  if (!status.l1_origin) return [];
  const read = await fetchEarnings(address);
  if (!read.days) {
    return [card("Earnings", read.problem ? make("p", "warn", `Not known: ${read.problem}.`)
      : make("p", "dim", "They are being read from L1."))];
  }
  const days = read.days.filter((d, i) => i === 0 || d.day >= firstDay || BigInt(d.earned) + BigInt(d.proving) > 0n)
    .map(d => ({ ...d, date: dateOf(d.day), gas: gasOf(status.l1?.spent, d.day) })).reverse();
  const moneyChart = (heading, member) =>
    chart(heading, days, d => [[d[member] ?? 0, "money"]], d => inEther(d[member]));
  const silence = isOwn && silenceText(status);
  return [
    card("Earnings", facts(["Earned in all", inEther(read.earned)], ["Not collected yet", inEther(read.uncollected)],
      ...refundFacts(read)),
      days.length > 0 && make("div", "earnings", table(["Day", "Earned", ...isOwn ? ["Proving", "Gas on L1"] : []],
        days.map(d => [d.date, ...[d.earned, ...isOwn ? [d.proving, d.gas] : []].map(inEther)]))),
      make("p", "dim", `What L1 had distributed by ${time(1000 * read.l1Time)}, as in `,
        code("tandem validator report"), ". Fees are distributed once their batch is settled. Proving is paid on top of what is earned."),
      read.isPruned && make("p", "warn", "L1's endpoint has pruned the events of earlier days."),
      silence && make("p", "", "Gas on L1: ", silence)),
    days.length > 0 && make("div", "charts", moneyChart("Earned", "earned"), isOwn && moneyChart("Gas on L1", "gas"))];
}
