// One transaction, pending or in a block.
import { amount, count, lengthOf, plural, time } from "./format.js";
import { blockLink, card, code, data, dim, facts, firstOf, fullAddress, make, notice, title } from "./dom.js";
import { callAll } from "./node.js";
import { batchFact, batchOfBlock } from "./blocks.js";
import { progressCard } from "./progress.js";
import { argumentView, callView, decodeCall, decodeLog } from "./abi.js";
import { revertView, traceCard, traceOf } from "./trace.js";
import { transfersCard } from "./transfers.js";

const TYPES = {
  0: "legacy", 1: "access list (EIP-2930)", 2: "EIP-1559", 4: "set code (EIP-7702)", 126: "deposit from L1",
};
const LOGS_SHOWN = 100;
const TRANSFER_GAS = 21000;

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

function logFacts(status, log) {
  const event = decodeLog(log);
  return facts(["Contract", fullAddress(status, log.address)], ...event
    ? [["Event", make("b", "", event.name)],
      ...event.args.map((arg, i) => [arg.name || `Argument ${i + 1}`, argumentView(status, arg)])]
    : [...log.topics.map((topic, i) => [`Topic ${i}`, code(topic)]),
      lengthOf(log.data) > 0 && ["Data", data(log.data)]]);
}

function logsCard(status, logs) {
  const shown = logs.slice(0, LOGS_SHOWN);
  return card(firstOf("Logs", shown, logs), shown.map(log => logFacts(status, log)));
}

export async function transactionPage(status, hash) {
  const [tx, receipt] = await callAll([["eth_getTransactionByHash", hash], ["eth_getTransactionReceipt", hash]]);
  if (!tx) {
    return notice("No such transaction", [code(hash), " is in no block and not in this node's mempool. ",
      "This page shows it as soon as it arrives."]);
  }
  const height = receipt ? Number(receipt.blockNumber) : null, batch = await batchOfBlock(height);
  const trace = receipt && (lengthOf(tx.input) > 0 || Number(receipt.gasUsed) > TRANSFER_GAS) && await traceOf(receipt);
  const reason = trace?.top && revertView(status, trace.top), called = tx.to && decodeCall("function", tx.input);
  return [
    title("Transaction"),
    progressCard(status, height, batch),
    card("", facts(
      ["Hash", code(tx.hash)],
      receipt?.tandem.signedHash && ["Signed as", code(receipt.tandem.signedHash)],
      receipt?.tandem.opHash && ["OP Stack hash", code(receipt.tandem.opHash)],
      ["Result", resultOf(receipt)],
      reason && ["Reverted with", reason],
      receipt && ["Block", [blockLink(height), dim(` · position ${count(receipt.transactionIndex)}`)]],
      tx.blockTimestamp && ["Time", time(1000 * Number(tx.blockTimestamp))],
      batchFact(batch),
      ["From", fullAddress(status, tx.from)],
      recipientOf(status, tx, receipt),
      called && ["Call", callView(status, called)],
      ["Value", amount(tx.value)],
      tx.mint && ["Minted", amount(tx.mint)],
      receipt && ["Fee", [amount(BigInt(receipt.gasUsed) * BigInt(receipt.effectiveGasPrice)), " ",
        dim(`at ${amount(receipt.effectiveGasPrice)} a gas`)]],
      receipt ? ["Gas used", `${count(receipt.gasUsed)} of ${count(tx.gas)}`] : ["Gas limit", count(tx.gas)],
      ["Nonce", count(tx.nonce)],
      ["Type", TYPES[Number(tx.type)] ?? tx.type],
      lengthOf(tx.input) > 0 && [`Input, ${plural(lengthOf(tx.input), "byte")}`, data(tx.input)])),
    receipt && await transfersCard(status, receipt.logs),
    trace && traceCard(status, trace),
    receipt?.logs.length > 0 && logsCard(status, receipt.logs)];
}
