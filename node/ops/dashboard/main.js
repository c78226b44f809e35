// The header, the choice of page by the address's fragment, and the refresh of both.
import { age, time } from "./format.js";
import { at, code, link, notice, update } from "./dom.js";
import { Refusal, fetchStatus, fetchSupplied } from "./node.js";
import { showOverview } from "./overview.js";
import { blockPage, blocksPage } from "./blocks.js";
import { transactionPage } from "./transaction.js";
import { addressPage } from "./address.js";
import { batchPage, batchesPage } from "./batches.js";
import { validatorPage, validatorsPage } from "./validators.js";
import { find } from "./search.js";
import { aged } from "./stale.js";

const STATUS_MS = 1000;
const PAGE_MS = 2000;
const STOPPED = { node: "This node has stopped", chain: "Blocks have stopped", unknown: "No blocks reach this node" };

// A page is an async function of the node's status and the pattern's groups; it returns elements.
const PAGES = [
  [/^validators$/, validatorsPage],
  [/^validator\/(0x[0-9a-f]{40})$/i, validatorPage],
  [/^blocks(?:\/(\d{1,15}))?$/, blocksPage],
  [/^block\/(\d{1,15}|0x[0-9a-f]{64})(?:\/(\d{1,15}))?$/i, blockPage],
  [/^tx\/(0x[0-9a-f]{64})$/i, transactionPage],
  [/^address\/(0x[0-9a-f]{40})(?:\/(\d{1,15}))?$/i, addressPage],
  [/^batches(?:\/(\d{1,15}))?$/, batchesPage],
  [/^batch\/(\d{1,15})$/, batchPage],
  [/^search\/(.*)$/s, searchPage],
];

let answered = null; // the newest answer of /status, and when it came
let nodeStatus = null; // the same, aged while the node does not answer
let visit = 0; // counts changes of page, so that a late answer is not drawn over a newer page

function currentRoute() {
  const route = location.hash.replace(/^#\/?/, "");
  try {
    return decodeURIComponent(route);
  } catch {
    return route;
  }
}

async function searchPage(status, text) {
  const began = visit, route = await find(status, text);
  if (!route) {
    return notice("Nothing found", ["Nothing on this node matches ", code(text), ". Search for a block's number or ",
      "hash, a transaction's hash, an address, a validator's name, or “batch” and a number."]);
  }
  if (began === visit) location.replace(link(route).href); // the search itself stays out of the history
  return [];
}

async function contentOf(route) {
  const [pattern, page] = PAGES.find(([candidate]) => candidate.test(route)) ?? [];
  if (!page) return notice("No such page", ["The dashboard has no page ", code(route), "."]);
  try {
    await fetchSupplied();
    return (await page(nodeStatus, ...pattern.exec(route).slice(1))).filter(Boolean);
  } catch (error) {
    return notice(error instanceof Refusal ? "The node cannot show this" : "This page could not be loaded",
      error.message);
  }
}

function showTitle() {
  const heading = currentRoute() && at("page").querySelector(".title h2")?.textContent;
  document.title = heading ? `${heading} · ${nodeStatus.name}` : `${nodeStatus.name} · ${nodeStatus.latest}`;
}

async function refreshPage(began) {
  if (began !== visit) return;
  const route = currentRoute(), content = await contentOf(route);
  if (began !== visit) return;
  update(at("page"), content);
  at("page").removeAttribute("aria-busy");
  showTitle();
  if (route.startsWith("search/")) return;
  const again = () => began === visit && document.hidden ? setTimeout(again, PAGE_MS) : refreshPage(began);
  setTimeout(again, PAGE_MS);
}

function navigate() {
  const route = currentRoute();
  visit++;
  at("overview").hidden = route !== "";
  at("page").hidden = route === "";
  at("page").replaceChildren();
  at("page").setAttribute("aria-busy", "true");
  for (const tab of document.querySelectorAll("nav a")) {
    const kind = tab.hash.slice(2, 7); // "valid", "block" and "batch" begin both their list's route and their page's
    tab.ariaCurrent = route.slice(0, 5) === kind ? "page" : null;
  }
  if (route !== "" && nodeStatus) refreshPage(visit);
}

function showAlert(text, severe) {
  at("cause").hidden = !text;
  at("cause").className = severe ? "card" : "card warn-box";
  if (at("cause").textContent !== text) at("cause").textContent = text;
}

function stopText({ stopped, cause, duty, head_age_ms: ms }) {
  const chain = stopped !== "node" ? ""
    : duty?.chain_needs_node ? ". The chain stops without it." : ". The chain may go on without it.";
  return `${STOPPED[stopped]} (last block ${age(ms)} ago): ${cause}${chain}`;
}

function showIdentity(s) {
  const sync = !s.syncing ? "" : s.highest_known > s.latest ? ", catching up" : ", head unconfirmed";
  at("name").textContent = s.name || "Tandem";
  at("about").textContent = `${s.role} (${s.mode}${sync}) · chain ${s.chain_id} · ` +
    `${s.version} ${s.commit}` + (s.lost_ms ? "" : ` · up ${age(s.uptime_ms)}`);
  at("mock").hidden = !s.l1?.mock_proofs;
}

function showHealth(s) {
  at("health").textContent = s.health.replace("_", " ");
  at("health").className = s.health === "ready" ? "good" : s.health === "affected" ? "warn" : "bad";
  showAlert(s.cause ? stopText(s)
    : s.affected.map(part => `${part.component}: ${part.reason}`).join(" · "), s.cause);
}

function showLoss(error) {
  at("health").textContent = "unreachable";
  at("health").className = "bad";
  showAlert(`This page cannot reach the node (${error.message}). Is the process running?` +
    (answered ? ` All figures below are stale: they are from ${time(answered.ms)}.` : ""), true);
}

async function poll() {
  const first = nodeStatus === null;
  let failure;
  try {
    nodeStatus = await fetchStatus();
    answered = { status: nodeStatus, ms: Date.now() };
  } catch (error) {
    failure = error;
    nodeStatus = answered && aged(answered.status, Date.now() - answered.ms);
  }
  setTimeout(poll, STATUS_MS);
  document.body.classList.toggle("lost", Boolean(failure));
  if (nodeStatus) {
    showIdentity(nodeStatus);
    showOverview(nodeStatus);
    showTitle();
    if (first) navigate();
  }
  if (failure) showLoss(failure);
  else showHealth(nodeStatus);
}

at("search").addEventListener("submit", event => {
  event.preventDefault();
  const text = at("query").value.trim();
  const { href } = link(["search", text]);
  if (href === location.href) navigate(); // the same search again changes no address
  else if (text) location.assign(href);
});
addEventListener("hashchange", navigate);
navigate();
poll();
