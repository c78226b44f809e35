// A block's transactions and receipts, checked against the roots in its header.
import { type Address, type Hash, type Hex, concat, fromRlp, getCreateAddress, numberToHex, size, toRlp } from "viem";
import { type Header, headerRlp } from "./header.js";
import { DEPOSIT, Transaction } from "./transaction.js";
import { listRoot, rlpInteger } from "./trie.js";
import { check, checkSame, readBytes, readHexQuantity, readList, readObject } from "./untrusted.js";

export type Log = { address: Address; topics: Hash[]; data: Hex };
/** What the receipts' trie holds. */
type Outcome = { status: Hex; cumulativeGasUsed: Hex; logsBloom: Hex; logs: Log[] };
export type Receipt = Outcome & { tandem?: object };

const TRANSACTIONS_MAX = 16_384;

function readLog(item: unknown): Log {
  const { address, topics, data } = readObject(item, "a log");
  return {
    address: readBytes(address, "a log's address", 20),
    topics: readList(topics, "a log's topics", 0, 4).map((topic) => readBytes(topic, "a topic", 32)),
    data: readBytes(data, "a log's data"),
  };
}

const readOutcome = (answer: Record<string, unknown>): Outcome => ({
  status: readHexQuantity(answer.status, "status", 4),
  cumulativeGasUsed: readHexQuantity(answer.cumulativeGasUsed, "cumulativeGasUsed", 64),
  logsBloom: readBytes(answer.logsBloom, "logsBloom", 256),
  logs: readList(answer.logs, "logs", 0, Infinity).map(readLog),
});

function encodeOutcome({ status, cumulativeGasUsed, logsBloom, logs }: Outcome, type: Hex): Hex {
  const entries = logs.map(({ address, topics, data }) => [address, topics, data]),
    list = toRlp([rlpInteger(status), rlpInteger(cumulativeGasUsed), logsBloom, entries]);
  return type === "0x0" ? list : concat([numberToHex(BigInt(type), { size: 1 }), list]);
}

/** A deposit's nonce is in no root, so the address of its contract is the node's word. */
function createdBy({ members: { type, from, to, nonce } }: Transaction, status: Hex, claimed: unknown): string | null {
  if (to !== null) return null;
  if (type !== DEPOSIT) return getCreateAddress({ from, nonce: BigInt(nonce) }).toLowerCase();
  return status === "0x1" ? readBytes(claimed, "contractAddress", 20) : null;
}

/** Throws unless the node's answer is that receipt, under the node's name for its transaction. */
export function checkReceipt(answer: unknown, receipt: Receipt, { alias }: Transaction): void {
  const renamed = <T>(one: T) => ({ ...one, transactionHash: alias });
  checkSame(answer, { ...renamed(receipt), logs: receipt.logs.map(renamed), tandem: undefined }, "receipt");
}

export class Block {
  readonly transactions: Transaction[];
  private readonly tandem: unknown;

  /** Throws unless `result` is the block of that header, with full transactions. Their senders are not checked yet. */
  constructor(
    readonly header: Header,
    result: unknown,
    chainId: bigint,
  ) {
    const answer = readObject(result, "the block"),
      listed = readList(answer.transactions, "transactions", 0, TRANSACTIONS_MAX);
    checkSame(answer, { ...header, uncles: [] }, "block");
    this.tandem = answer.tandem;
    this.transactions = listed.map((item) => new Transaction(readObject(item, "a transaction"), chainId));
    check(
      listRoot(this.transactions.map(({ bytes }) => bytes)) === header.transactionsRoot,
      `the transactions are not those of block ${BigInt(header.number)}`,
    );
    for (const [index, one] of this.transactions.entries()) one.checkAnswer(listed[index], header, index);
  }

  /** As JSON-RPC has it. The node only estimates `size`, so this is that of the block's encoding. */
  format(full: boolean): object {
    const { header, tandem, transactions } = this,
      body = transactions.map(({ members, bytes }) => (members.type === "0x0" ? fromRlp(bytes) : bytes));
    return {
      ...header,
      size: numberToHex(size(toRlp([headerRlp(header), body, []]))),
      transactions: transactions.map((one, index) => (full ? one.format(header, index) : one.hash)),
      uncles: [],
      tandem,
    };
  }

  /**
   * Throws unless `result` has the receipts of this block. What follows from a sender is as unchecked as that is. Bare
   * logs have only what the root binds.
   */
  verifyReceipts(result: unknown, logs: "full" | "bare"): Receipt[] {
    const { header, transactions } = this,
      answers = readList(result, "the list of receipts", transactions.length).map((one) =>
        readObject(one, "a receipt"),
      ),
      outcomes = answers.map(readOutcome);
    check(
      listRoot(outcomes.map((one, i) => encodeOutcome(one, transactions[i]!.members.type))) === header.receiptsRoot,
      `the receipts are not those of block ${BigInt(header.number)}`,
    );
    let logCount = 0;
    return outcomes.map((outcome, index) => {
      const answer = answers[index]!,
        transaction = transactions[index]!,
        { hash, alias, members } = transaction,
        effectiveGasPrice = readHexQuantity(answer.effectiveGasPrice, "effectiveGasPrice", 256),
        inBlock = { blockHash: header.hash, blockNumber: header.number },
        place = { ...inBlock, transactionHash: hash, transactionIndex: numberToHex(index) };
      // No root binds a rebate, which can only lower the price.
      check(BigInt(effectiveGasPrice) <= BigInt(transaction.gasPrice(header)), "effectiveGasPrice exceeds gasPrice");
      const receipt = {
        ...outcome,
        ...place,
        type: members.type,
        from: members.from,
        to: members.to,
        contractAddress: createdBy(transaction, outcome.status, answer.contractAddress),
        gasUsed: numberToHex(BigInt(outcome.cumulativeGasUsed) - BigInt(outcomes[index - 1]?.cumulativeGasUsed ?? 0)),
        effectiveGasPrice,
        logs: outcome.logs.map((log) => ({
          ...log,
          ...place,
          blockTimestamp: header.timestamp,
          logIndex: numberToHex(logCount++),
          removed: false,
        })),
        tandem: { ...readObject(answer.tandem ?? {}, "tandem"), ...(alias !== hash && { entryHash: alias }) },
      };
      if (logs === "full") checkReceipt(answer, receipt, transaction);
      else checkReceipt({ ...answer, logs: [] }, { ...receipt, logs: [] }, transaction);
      return receipt;
    });
  }
}
