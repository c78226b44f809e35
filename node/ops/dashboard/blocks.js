// The list of blocks, and one block with its transactions.
import { amount, bytes, count, hex, plural, time } from "./format.js";
import {
  batchLink, blockLink, button, card, code, dim, facts, link, notice, pager, shortAddress, shortCode, table, title,
  wide,
} from "./dom.js";
import { call, callAll, callEach, callOptional, downFrom } from "./node.js";
import { progressCard, stageOf } from "./progress.js";

export const PAGE_ROWS = 25;

// A header names its proposer by index in its epoch's set, which the node looks up.
const leadersOf = blocks => callEach(blocks.map(block => ["tandem_getLeader", block.number]));

const leaderView = (status, block, leader) =>
  leader ? shortAddress(status, leader) : dim(Number(block.number) === 0 ? "genesis" : "not known here");

// The batch of a block: null while it is open, undefined if the node does not know.
export const batchOfBlock = height =>
  height > 0 ? callOptional("tandem_getBatch", { blockNumber: hex(height) }) : undefined;

export const batchFact = batch =>
  batch !== undefined && ["Batch", batch ? batchLink(batch.number) : dim("still open")];

export const transactionTable = (status, transactions) =>
  table(["Hash", "Block", "From", "To", "Value"], transactions.map(tx => [
    link(["tx", tx.hash], shortCode(tx.hash)), wide(blockLink(tx.blockNumber)), shortAddress(status, tx.from),
    tx.to ? shortAddress(status, tx.to) : dim("creation"), wide(amount(tx.value))]));

export async function blocksPage(status, from = status.latest) {
  const heights = downFrom(Math.min(Number(from), status.latest), PAGE_ROWS);
  const blocks = (await callAll(heights.map(height => ["eth_getBlockByNumber", hex(height), false]))).filter(Boolean);
  if (!blocks.length) return notice("Blocks", "This node does not have these blocks.");
  const newer = heights[0] + PAGE_ROWS, leaders = await leadersOf(blocks);
  return [title("Blocks"), card("",
    table(["Height", "Txs", "Gas", "Leader", "Stage", "Time", "Hash"], blocks.map((b, i) => [
      blockLink(b.number), count(b.transactions.length), wide(count(b.gasUsed)), leaderView(status, b, leaders[i]),
      stageOf(status, Number(b.number)), wide(time(b.tandem.timestampMs)), wide(shortCode(b.hash))])),
    pager(heights[0] < status.latest && button(newer < status.latest ? ["blocks", newer] : ["blocks"], "‹ Newer"),
      heights.at(-1) > 0 && button(["blocks", heights.at(-1) - 1], "Older ›")))];
}

function blockFacts(status, block, batch, leader) {
  const height = Number(block.number), extra = block.tandem;
  return facts(
    ["Hash", code(block.hash)],
    ["Time", time(extra.timestampMs)],
    ["Leader", leaderView(status, block, leader)],
    ["Round", `${count(extra.round)} of epoch ${count(extra.epoch)}`],
    batchFact(batch),
    ["Gas used", `${count(block.gasUsed)} of ${count(block.gasLimit)}`],
    ["Base fee", amount(block.baseFeePerGas)],
    ["Proving work", plural(extra.nativeUsed, "native unit")],
    ["Size", bytes(Number(block.size))],
    ["State root", code(block.stateRoot)],
    height > 0 && ["Parent", link(["block", height - 1], code(block.parentHash))],
    Number(extra.l1Block) > 0 && ["L1 origin", `L1 block ${count(extra.l1Block)}`]);
}

// `id` is a height or a hash; `skip` transactions are on earlier pages.
export async function blockPage(status, id, skip = 0) {
  const block = await (id.startsWith("0x") ? call("eth_getBlockByHash", id, false)
    : call("eth_getBlockByNumber", hex(id), false));
  if (!block) return notice("No such block", `This node has no block ${id}. Its newest is ${status.latest}.`);
  const height = Number(block.number), all = block.transactions.length;
  const first = Number(skip) < all ? Number(skip) : 0, end = Math.min(first + PAGE_ROWS, all);
  const [batch, [leader], transactions] = await Promise.all([batchOfBlock(height), leadersOf([block]),
    callAll(block.transactions.slice(first, end).map(tx => ["eth_getTransactionByHash", tx]))]);
  return [
    title(`Block ${height}`, height > 0 && button(["block", height - 1], "‹ Previous"),
      height < status.latest && button(["block", height + 1], "Next ›")),
    progressCard(status, height, batch),
    card("", blockFacts(status, block, batch, leader)),
    card(all > PAGE_ROWS ? `Transactions ${first + 1}–${end} of ${all}` : `Transactions: ${all}`,
      all > 0 ? transactionTable(status, transactions) : dim("The block is empty."),
      pager(first > 0 && button(["block", height, Math.max(0, first - PAGE_ROWS)], "‹ Earlier"),
        end < all && button(["block", height, end], "Later ›")))];
}
