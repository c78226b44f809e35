// The first page's cards on proofs and on L1, from what `tandem settle` reports.
import { age, amount } from "./format.js";
import { at, batchLink, blockLink, code, facts, fill, make, shortCode, update, validatorOf } from "./dom.js";
import { isSettleSilent, silenceText } from "./stale.js";
import { validatorLink } from "./validators.js";

export function provingText(p) {
  const segments = p.segments?.total ? `, ${p.segments.done} of ${p.segments.total} segments` : "";
  return p.stage + segments + (p.seconds_left >= 0 ? `, ${p.percent} %, ${age(1000 * p.seconds_left)} left` : "");
}

function jobsBar(jobs) {
  const bar = make("progress");
  bar.max = jobs.jobs;
  if (jobs.done || !jobs.running) bar.value = jobs.done;
  return bar;
}

function turnText(status, { committed, turn }) {
  if (!committed) return "nobody's, until the batch is committed";
  if (!turn) return "any prover's";
  const validator = validatorOf(status, turn) ?? { address: turn };
  return [validatorLink(validator), validator.self && " (this node)"];
}

function lagFacts(status) {
  const { unproven, last_proof_age_ms: lastMs = null } = status.l1;
  return facts(
    status.l1.next && ["Next step", status.l1.next],
    ["Oldest unproven", !unproven ? "none: every batch that has ended is proven" : make("span", unproven.late && "warn",
      "batch ", batchLink(unproven.batch), `, which ended ${age(unproven.age_ms)} ago`, unproven.late && ": late")],
    ["Last proof", lastMs !== null ? `${age(lastMs)} ago` : status.safe > 0 ? "its time is not known" : "none yet"],
    unproven && ["Turn to prove", turnText(status, unproven)]);
}

export function showSettlement(status) {
  const { l1 } = status;
  at("settlement").hidden = !l1;
  at("silence").hidden = !silenceText(status);
  if (!l1) return;
  at("settlement").classList.toggle("stale", isSettleSilent(status));
  update(at("silence"), [make("span", "", silenceText(status))]);
  update(at("lag"), [lagFacts(status)]);
  at("proving").textContent = l1.proving ? provingText(l1.proving) : "Nothing is being proven by this node.";
  fill("jobs", l1.proving?.stages ?? [], j => [
    j.stage, jobsBar(j), `${j.done} of ${j.jobs}` + (j.running ? `, ${j.running} running` : ""),
    make("td", "warn", j.failures ? `${j.failures} failed` : "")]);
  const trouble = l1.waits || l1.rejection;
  update(at("state"), [
    make("div", "", "Contract ", code(l1.contract)),
    make("div", "", "Settled state, after block ", blockLink(l1.final_block), ": ", code(l1.final_state)),
    l1.balance_gwei !== null && make("div", "", `Account balance: ${amount(BigInt(l1.balance_gwei) * 10n ** 9n)}`),
    trouble && make("div", "warn", trouble)].filter(Boolean));
  fill("sent", l1.transactions, t => [t.name, t.state, t.hash ? shortCode(t.hash) : "–"]);
}
