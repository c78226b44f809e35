// One account. Its transactions come from the address index, or else from reading blocks, newest first.
import { amount, count, hex, lengthOf, plural } from "./format.js";
import {
  button, card, code, data, dim, facts, fullAddress, link, make, nameOf, pager, shortCode, title, validatorOf,
} from "./dom.js";
import { call, callAll, callOptional, downFrom } from "./node.js";
import { PAGE_ROWS, transactionTable } from "./blocks.js";
import { holdingsView, originalView } from "./holdings.js";
import { isOffChain, originalOf } from "./tokens.js";
import { onlineText, slotsText } from "./validators.js";

// One step of the search reads at most so many blocks, and stops after the block in which it passes so many
// transactions.
const SCAN_BLOCKS = 1000;
const SCAN_TRANSACTIONS = 5000;
const COUNTS_AT_ONCE = 200;
const ACCOUNT_ROWS = 4 * PAGE_ROWS;
const DELEGATION = /^0xef0100([0-9a-f]{40})$/; // EIP-7702

async function scan(address, from) {
  const found = [], heights = downFrom(from, SCAN_BLOCKS);
  for (let i = 0, read = 0; i < heights.length; i += COUNTS_AT_ONCE) {
    const part = heights.slice(i, i + COUNTS_AT_ONCE);
    const counts = await callAll(part.map(height => ["eth_getBlockTransactionCountByNumber", hex(height)]));
    for (const height of part.filter((_, k) => Number(counts[k]) > 0)) {
      const { transactions } = await call("eth_getBlockByNumber", hex(height), true);
      found.push(...transactions.filter(tx => [tx.from, tx.to].some(a => a?.toLowerCase() === address)).reverse());
      read += transactions.length;
      if (found.length >= PAGE_ROWS || read >= SCAN_TRANSACTIONS) return { found, from, to: height };
    }
  }
  return { found, from, to: heights.at(-1) };
}

// Undefined where no index covers these blocks.
async function lookUp(status, address, from) {
  const page = status.address_index && await callOptional("ots_searchTransactionsBefore", address, from + 1, PAGE_ROWS);
  return page && { found: page.txs, from, to: page.lastPage ? 0 : Number(page.txs.at(-1).blockNumber), indexed: true };
}

// A refresh scans again only when the account has changed.
let lastScan = {};

async function historyCard(status, address, from, version) {
  const key = JSON.stringify([address, from, version]), newest = Math.min(Number(from ?? Infinity), status.latest);
  const page = await lookUp(status, address, newest);
  if (page || lastScan.key !== key || lastScan.indexed) lastScan = { key, ...page ?? await scan(address, newest) };
  const { found, to, indexed } = lastScan;
  return card(`Transactions in blocks ${to}–${lastScan.from}, ${indexed ? "with" : "without"} internal calls`,
    found.length ? transactionTable(status, found.slice(0, ACCOUNT_ROWS)) : dim("None from or to this address."),
    found.length > ACCOUNT_ROWS && make("p", "dim", `Block ${to} has ${count(found.length - ACCOUNT_ROWS)} more.`),
    pager(from !== undefined && button(["address", address], "‹ Newest"),
      to > 1 && button(["address", address, to - 1], "Older blocks ›")));
}

function kindOf(status, program) {
  const delegate = DELEGATION.exec(program);
  if (delegate) return ["delegates to ", fullAddress(status, "0x" + delegate[1])];
  return lengthOf(program) ? `contract of ${plural(lengthOf(program), "byte")}` : "account without code";
}

const validatorCard = (status, v) => card("Validator", facts(
  v.name && ["Name", nameOf(v)],
  ["State", onlineText(status, v)],
  ["Stake", count(v.stake)],
  ["As leader", [slotsText(v), " · ", link(["validator", v.address], "by day")]],
  v.evidence > 0 && ["Evidence", make("span", "bad", plural(v.evidence, "equivocation"))]));

// `from`: the newest block to search; by default the chain's.
export async function addressPage(status, typed, from) {
  const address = typed.toLowerCase(), validator = validatorOf(status, address), height = hex(status.latest);
  const [balance, nonce, program, nextNonce] = await callAll([
    ["eth_getBalance", address, height], ["eth_getTransactionCount", address, height],
    ["eth_getCode", address, height], ["eth_getTransactionCount", address, "pending"]]);
  const waiting = BigInt(nextNonce) - BigInt(nonce);
  const origin = status.address_index && lengthOf(program) > 0 && await callOptional("ots_getContractCreator", address);
  const offChain = lengthOf(program) > 0 && await isOffChain(address), original = offChain && await originalOf(address);
  return [
    title("Address"),
    card("", facts(
      ["Address", code(address)],
      ["Kind", kindOf(status, program)],
      offChain && ["Storage", ["off chain, with a committee",
        original && ["; this is the twin of ", originalView(status, original)]]],
      origin && ["Created by", [fullAddress(status, origin.creator), dim(" in "),
        link(["tx", origin.hash], shortCode(origin.hash))]],
      ["Balance", amount(balance)],
      ["Nonce", [count(nonce), waiting > 0n && [" ", dim(`and ${count(waiting)} pending`)]]],
      lengthOf(program) > 0 && ["Code", data(program)])),
    validator && validatorCard(status, validator),
    await holdingsView(status, address),
    await historyCard(status, address, from, [balance, nonce])];
}
