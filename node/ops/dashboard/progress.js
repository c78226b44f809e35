// How far a block, and so its transactions, has come on its way to L1. The steps are those of the overview.
import { age, plural } from "./format.js";
import { card, make } from "./dom.js";
import { provingText } from "./settlement.js";
import { silenceText } from "./stale.js";

// `top` is the newest block that has taken the step.
const STEPS = [
  { label: "final", meaning: "A quorum decided it", top: () => Infinity },
  { label: "committed", meaning: "L1 has its batch", top: s => s.l1?.committed ?? 0 },
  { label: "proven", meaning: "L1 verified its proof", top: s => s.safe },
  { label: "settled", meaning: "Its withdrawals can be claimed", top: s => s.l1?.final_block ?? 0 },
];

// A later step implies the earlier ones, whichever the node heard of first. `height` null: in no block yet.
const stepsTaken = (status, height) =>
  height === null ? 0 : STEPS.findLastIndex(step => height <= step.top(status)) + 1;

export const stageOf = (status, height) => status.l1 ? STEPS[stepsTaken(status, height) - 1].label : "final";

function outlook(status, height, taken, batch) {
  if (height === null) return "It waits in this node's mempool for a block.";
  if (!status.l1) return "Final by quorum. This node has no news of L1: there is none, or “tandem settle” is off.";
  if (taken === STEPS.length) return null;
  const next = STEPS[taken], { proving, unproven, waits } = status.l1, silence = silenceText(status);
  return [
    `“${next.label}” has reached block ${next.top(status)}, ${plural(height - next.top(status), "block")} behind.`,
    batch === null && " Its batch is still open.",
    silence ? [" ", silence] : [
      next.label === "proven" && proving && ` This node is proving: ${provingText(proving)}.`,
      next.label === "proven" && !proving && status.l1.next && ` Next step: ${status.l1.next}.`,
      unproven?.late && next.label !== "settled" &&
        [" ", make("span", "warn", `Proofs are late: batch ${unproven.batch} has waited for ${age(unproven.age_ms)}.`)],
      waits && [" ", make("span", "warn", `Settlement waits: ${waits}`)]]];
}

// `batch`: the block's; null while that is open, undefined if it is not known.
export function progressCard(status, height, batch) {
  const taken = stepsTaken(status, height), text = outlook(status, height, taken, batch);
  const steps = STEPS.map((step, i) => {
    const item = make("li", i < taken ? "done" : i === taken ? "next" : "", make("b", "", step.label), step.meaning);
    item.setAttribute("aria-label", `${step.label}: ${i < taken ? "done" : "not yet"}`);
    return item;
  });
  if (!status.l1) return card("Way to L1", text);
  return card("Way to L1", make("ol", "steps", steps), text && make("p", "", text));
}
