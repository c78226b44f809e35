// The header, the choice of page by the address's fragment, and the refresh of both.
import { age } from "./format.js";
import { at, code, link, notice, update } from "./dom.js";
import { Refusal, fetchStatus, fetchSupplied } from "./node.js";
import { showOverview } from "./overview.js";
import { blockPage, blocksPage } from "./blocks.js";
import { transactionPage } from "./transaction.js";
import { addressPage } from "./address.js";
import { batchPage, batchesPage } from "./batches.js";
import { validatorPage, validatorsPage } from "./validators.js";
import { find } from "./search.js";

const STATUS_MS = 1000;
const PAGE_MS = 2000;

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

let nodeStatus = null; // the newest answer of /status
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
  const content = await contentOf(currentRoute());
  if (began !== visit) return;
  update(at("page"), content);
  at("page").removeAttribute("aria-busy");
  showTitle();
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

function showHeader(s) {
  const sync = !s.syncing ? "" : s.highest_known > s.latest ? ", catching up" : ", head unconfirmed";
  at("name").textContent = s.name || "Tandem";
  at("about").textContent = `${s.role} (${s.mode}${sync}) · chain ${s.chain_id} · ` +
    `${s.version} ${s.commit} · up ${age(s.uptime_ms)}`;
  at("health").textContent = s.health.replace("_", " ");
  at("health").className = s.health === "ready" ? "good" : s.health === "affected" ? "warn" : "bad";
  at("mock").hidden = !s.l1?.mock_proofs;
  showAlert(s.cause ? `Blocks have stopped (${age(s.head_age_ms)}): ${s.cause}`
    : s.affected.map(part => `${part.component}: ${part.reason}`).join(" · "), s.cause);
}

async function poll() {
  try {
    const first = nodeStatus === null;
    nodeStatus = await fetchStatus();
    showHeader(nodeStatus);
    showOverview(nodeStatus);
    showTitle();
    if (first) navigate();
  } catch (error) {
    at("health").textContent = "unreachable";
    at("health").className = "bad";
    showAlert(`This page cannot reach the node (${error.message}); what is shown below is from before. ` +
      "Is the process running?", true);
  }
  setTimeout(poll, STATUS_MS);
}

at("search").addEventListener("submit", event => {
  event.preventDefault();
  const text = at("query").value.trim();
  if (text) location.assign(link(["search", text]).href);
});
addEventListener("hashchange", navigate);
navigate();
poll();
