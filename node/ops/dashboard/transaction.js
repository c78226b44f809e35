// One transaction, pending or in a block.
import { amount, count, lengthOf, plural, time } from "./format.js";
import { blockLink, card, code, data, dim, facts, fullAddress, make, notice, title } from "./dom.js";
import { callAll } from "./node.js";
import { batchFact, batchOfBlock } from "./blocks.js";
import { progressCard } from "./progress.js";

const TYPES = {
  0: "legacy", 1: "access list (EIP-2930)", 2: "EIP-1559", 4: "set code (EIP-7702)", 126: "deposit from L1",
};
const LOGS_SHOWN = 100;

function resultOf(receipt) {
  if (!receipt) return make("span", "warn", "pending");
  return Number(receipt.status) ? make("span", "good", "success")
    : make("span", "bad", "failed: ", receipt.tandem.outcome);
}

function recipientOf(status, tx, receipt) {
  if (tx.to) return ["To", fullAddress(status, tx.to)];
  const created = receipt && Number(receipt.status) && receipt.contractAddress;
  return created ? ["Created", fullAddress(status, created)] : ["To", dim("a new contract")];
}

const logsCard = (status, logs) => card(
  logs.length > LOGS_SHOWN ? `Logs: the first ${LOGS_SHOWN} of ${logs.length}` : `Logs: ${logs.length}`,
  logs.slice(0, LOGS_SHOWN).map(log => facts(
    ["Contract", fullAddress(status, log.address)],
    ...log.topics.map((topic, i) => [`Topic ${i}`, code(topic)]),
    lengthOf(log.data) > 0 && ["Data", data(log.data)])));

export async function transactionPage(status, hash) {
  const [tx, receipt] = await callAll([["eth_getTransactionByHash", hash], ["eth_getTransactionReceipt", hash]]);
  if (!tx) {
    return notice("No such transaction", [code(hash), " is in no block and not in this node's mempool. ",
      "This page shows it as soon as it arrives."]);
  }
  const height = receipt ? Number(receipt.blockNumber) : null, batch = await batchOfBlock(height);
  return [
    title("Transaction"),
    progressCard(status, height, batch),
    card("", facts(
      ["Hash", code(tx.hash)],
      ["Result", resultOf(receipt)],
      receipt && ["Block", [blockLink(height), dim(` · position ${count(receipt.transactionIndex)}`)]],
      tx.blockTimestamp && ["Time", time(1000 * Number(tx.blockTimestamp))],
      batchFact(batch),
      ["From", fullAddress(status, tx.from)],
      recipientOf(status, tx, receipt),
      ["Value", amount(tx.value)],
      tx.mint && ["Minted", amount(tx.mint)],
      receipt && ["Fee", [amount(BigInt(receipt.gasUsed) * BigInt(receipt.effectiveGasPrice)), " ",
        dim(`at ${amount(receipt.effectiveGasPrice)} a gas`)]],
      receipt ? ["Gas used", `${count(receipt.gasUsed)} of ${count(tx.gas)}`] : ["Gas limit", count(tx.gas)],
      ["Nonce", count(tx.nonce)],
      ["Type", TYPES[Number(tx.type)] ?? tx.type],
      lengthOf(tx.input) > 0 && [`Input, ${plural(lengthOf(tx.input), "byte")}`, data(tx.input)])),
    receipt?.logs.length > 0 && logsCard(status, receipt.logs)];
}
