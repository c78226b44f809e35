// The list of batches, and one batch.
import { count, hex, plural, time } from "./format.js";
import { batchLink, blockLink, button, card, code, dim, facts, link, notice, pager, shortCode, table, title, wide }
  from "./dom.js";
import { call, callEach, downFrom } from "./node.js";
import { PAGE_ROWS } from "./blocks.js";
import { progressCard, stageOf } from "./progress.js";

const blocksOf = batch => [blockLink(batch.firstBlock), " – ", blockLink(batch.lastBlock)];
const depositsOf = batch => BigInt(batch.inboxTo) - BigInt(batch.inboxFrom);

export async function batchesPage(status, from) {
  const latest = await call("tandem_getBatch", "latest");
  if (!latest) return notice("Batches", "No batch has ended yet.");
  const newest = Number(latest.number), numbers = downFrom(Math.min(Number(from ?? newest), newest), PAGE_ROWS);
  // A node that began with a snapshot refuses the older ones.
  const batches = (await callEach(numbers.map(n => ["tandem_getBatch", hex(n)]))).filter(Boolean);
  if (!batches.length) return notice("Batches", "This node does not have these batches.");
  const newer = numbers[0] + PAGE_ROWS;
  return [title("Batches"), card("",
    table(["Batch", "Blocks", "Txs", "Stage", "Ended", "Hash"], batches.map(b => [
      batchLink(b.number), blocksOf(b), count(b.l2TxCount), stageOf(status, Number(b.lastBlock)),
      wide(time(1000 * Number(b.lastTime))), wide(shortCode(b.hash))])),
    pager(numbers[0] < newest && button(newer < newest ? ["batches", newer] : ["batches"], "‹ Newer"),
      numbers.at(-1) > 0 && button(["batches", numbers.at(-1) - 1], "Older ›")))];
}

export async function batchPage(status, number) {
  const batch = await call("tandem_getBatch", hex(number));
  if (!batch) return notice("No such batch", `Batch ${number} has not ended yet.`);
  const n = Number(number), last = Number(batch.lastBlock);
  return [
    title(`Batch ${n}`, n > 0 && button(["batch", n - 1], "‹ Previous"), button(["batch", n + 1], "Next ›")),
    progressCard(status, last, batch),
    card("", facts(
      ["Hash", code(batch.hash)],
      ["Blocks", [blocksOf(batch), " · ", link(["blocks", last], "list")]],
      ["Time", `${time(1000 * Number(batch.firstTime))} to ${time(1000 * Number(batch.lastTime))}`],
      ["Transactions", count(batch.l2TxCount)],
      ["Inbox entries", count(depositsOf(batch))],
      ["Epoch", count(batch.epoch)],
      ["Protocol version", count(batch.version)],
      ["Certificate", batch.certificate ? plural(batch.certificate.signatures.length, "signature")
        : dim("this node has none")],
      ["State before", code(batch.preState)],
      ["State after", code(batch.postState)],
      ["Messages root", code(batch.messages)]))];
}
