// The tokens and off-chain balances of an account. No index has them, so its tokens are those that the operator lists
// and those whose logs name it as a recipient. Each refresh of the page searches further back.
import { count, hex } from "./format.js";
import { card, dim, firstOf, fullAddress, make, table } from "./dom.js";
import { Refusal, call, callEach, supplied } from "./node.js";
import { decodeValue } from "./abi.js";
import { ETHER, isOffChain, metadata, originalOf, readMetadata, tokenAmount, twinOf, viewCall } from "./tokens.js";

const TRANSFER_TOPIC = "0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef";
const RANGE_BLOCKS = 10000; // the most that eth_getLogs takes
// One refresh asks for at most so many ranges, and stops once it has so many logs.
const RANGES_AT_ONCE = 10;
const LOGS_AT_ONCE = 2000;
const TOKENS_READ = 100;

// Blocks `oldest` to `newest` have been searched. `found` has each token, and whether it is an ERC-721.
let search = {};

// False if the node refuses, as it does when there are too many logs; the next range is then shorter.
async function searchRange(s, from, to) {
  try {
    const logs = await call("eth_getLogs", { fromBlock: hex(from), toBlock: hex(to),
      topics: [TRANSFER_TOPIC, null, "0x" + s.address.slice(2).padStart(64, "0")] });
    for (const log of logs.reverse()) s.found.set(log.address.toLowerCase(), log.topics.length === 4);
    Object.assign(s, { logs: s.logs + logs.length, refusal: undefined, range: Math.min(2 * s.range, RANGE_BLOCKS) });
    return true;
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    Object.assign(s, { refusal: error, range: Math.ceil(s.range / 10) });
    return false;
  }
}

async function searchOn(status, address) {
  if (search.address !== address) {
    search = { address, found: new Map(), oldest: status.latest + 1, newest: status.latest, range: RANGE_BLOCKS };
  }
  const s = Object.assign(search, { logs: 0, first: Math.max(status.oldest, 1) });
  for (let i = 0; i < RANGES_AT_ONCE && s.logs < LOGS_AT_ONCE; i++) {
    const from = s.newest < status.latest ? s.newest + 1 : Math.max(s.first, s.oldest - s.range);
    const to = s.newest < status.latest ? Math.min(status.latest, s.newest + s.range) : s.oldest - 1;
    if (from > to || !await searchRange(s, from, to)) break;
    Object.assign(s, { oldest: Math.min(s.oldest, from), newest: Math.max(s.newest, to) });
  }
  return s;
}

// Where a contract keeps its storage never changes.
const places = new Map();

async function holdingOf(token, answer, isCollection) {
  const balance = decodeValue("uint256", answer);
  if (balance === 0n || answer === "0x") return []; // such as a twin that does not exist yet
  if (!places.has(token)) places.set(token, await isOffChain(token) && { original: await originalOf(token) });
  if (balance === undefined && !places.get(token)) return [];
  await readMetadata(token);
  const text = balance === undefined ? make("span", "warn", "unreadable now")
    : make("b", "", isCollection ? `${count(balance)} × ${metadata.get(token).symbol ?? "token"}`
      : tokenAmount(token, balance));
  return [{ token, text, offChain: places.get(token) }];
}

function searchText({ refusal, oldest, first }, read, all) {
  const text = refusal ? `The search for other tokens has stopped for now: ${refusal.message}`
    : oldest > first ? `Searching for tokens that it received before block ${count(oldest)}…`
      : first > 1 && `Tokens that it received only before block ${count(first)} may be missing.`;
  return [text, read.length < all.length && firstOf("Tokens that were checked", read, all)]
    .map(line => line && make("p", "dim", line));
}

export const originalView = (status, original) => original === ETHER ? "ether" : fullAddress(status, original);

export async function holdingsView(status, address) {
  const s = await searchOn(status, address);
  if (s.refusal?.isUnknownMethod) return card("Tokens", dim("This node shows none. It needs ops.traces."));
  const listed = supplied.tokens.map(token => token.toLowerCase());
  const listedTwins = (await Promise.all([ETHER, ...listed].map(twinOf))).filter(Boolean);
  const all = [...new Set([...listed, ...listedTwins, ...s.found.keys()])];
  const read = all.slice(0, listed.length + listedTwins.length + TOKENS_READ);
  const balanceOf = "0x70a08231" + address.slice(2).padStart(64, "0");
  const answers = await callEach(read.map(token => viewCall(token, balanceOf)));
  const held = (await Promise.all(read.map((token, i) => holdingOf(token, answers[i], s.found.get(token))))).flat();
  const [onChain, offChain] = [held.filter(one => !one.offChain), held.filter(one => one.offChain)];
  // Anybody can name a token, and match the first digits of its address, so the whole address is shown.
  return make("div", "two holdings",
    card("Tokens", onChain.length ? table(["Balance", "Token"], onChain.map(one =>
      [one.text, fullAddress(status, one.token)])) : dim("None."), searchText(s, read, all)),
    offChain.length > 0 && card("Off-chain balances",
      table(["Balance", "Token", "Twin of"], offChain.map(({ text, token, offChain: { original } }) =>
        [text, fullAddress(status, token), original ? originalView(status, original) : "–"])),
      make("p", "dim", "A committee keeps their data, and they have no forced exit.")));
}
