// Figures that are no longer current: all when the node does not answer, and those that `tandem settle` reports when
// that is silent.
import { age } from "./format.js";
import { make } from "./dom.js";

// It reports every five seconds.
const SETTLE_SILENT_MS = 12000;

// The node's last status, `ms` after it came: each member that is an age has grown by that.
export function aged(status, ms) {
  const grown = (key, value) => /(^|_)age_ms$/.test(key) && value !== null ? value + ms : value;
  return { ...JSON.parse(JSON.stringify(status), grown), lost_ms: ms };
}

export const isSettleSilent = status => status.l1?.age_ms >= SETTLE_SILENT_MS;

// False while it reports, or while the whole page is marked.
export const silenceText = status => isSettleSilent(status) && !status.lost_ms &&
  make("span", "warn", `Stale: “tandem settle” last reported ${age(status.l1.age_ms)} ago.`);
