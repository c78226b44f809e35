// The methods of JSON-RPC for blocks, transactions, receipts and logs, answered from verified history.
import { type Hash, isHash, numberToHex } from "viem";
import { TandemError } from "../errors.js";
import { type Log, checkReceipt } from "./block.js";
import type { Header } from "./header.js";
import { BLOCKS_KEPT, type Contents, type History } from "./history.js";
import { LogFilter } from "./log-filter.js";
import type { Read } from "./reader.js";
import type { Cursor } from "./state-proof.js";
import { DEPOSIT, Transaction } from "./transaction.js";
import { UnverifiedRequestError, check, checkSame, readObject, readQuantity, unverifiable } from "./untrusted.js";

type Source = { read: Read; history: History };
type Method = (source: Source, params: unknown[]) => Promise<unknown>;
/** Finds the header that a parameter names. Null if there is no such block. */
type Lookup = (source: Source, parameter: unknown) => Promise<Header | null>;

/** As at a node, one block may have more. */
const LOGS_MAX = 20_000;

// ---- parameters

function hashOf(value: unknown): Hash {
  if (typeof value === "string" && isHash(value)) return value.toLowerCase() as Hash;
  throw new TandemError(`A hash must be hexadecimal with 32 bytes, and is ${String(value)}.`);
}

function integerOf(value: unknown): bigint {
  if (typeof value === "string" && /^0x[0-9a-f]{1,16}$/i.test(value)) return BigInt(value);
  throw new TandemError(`A block number or index must be hexadecimal with at most 8 bytes, and is ${String(value)}.`);
}

/** Undefined for the newest block. */
function blockNumberOf(value: unknown): bigint | undefined {
  if (["pending", "safe", "finalized", "earliest"].includes(value as string))
    throw unverifiable(`The block "${value as string}"`, 'no certificate names it. Ask for "latest" or a number');
  return (value ?? "latest") === "latest" ? undefined : integerOf(value);
}

// ---- blocks

/** As `Read.head`, on a chain whose blocks have headers. */
async function headOf({ read }: Source, number?: bigint): Promise<Cursor> {
  const head = await read.head(number);
  if (!head.executionHash)
    throw unverifiable("A block, transaction, receipt or log", "the chain has not reached protocol version 4");
  return head;
}

/** Only the node says that it has no such thing. A chain that could show none is refused, so that nobody waits for it. */
const absent = (source: Source): Promise<null> => headOf(source, 0n).then(() => null);

const behind = (head: Cursor, number: bigint): Error =>
  new UnverifiedRequestError(`The node is at block ${head.number}, behind ${number}. Try again.`);

/** Of a block that the node has named. */
async function headerAt(source: Source, named: unknown): Promise<Header> {
  const number = readQuantity(named, "a block's number", 64),
    head = await headOf(source, number);
  if (head.number < number) throw behind(head, number);
  return (await source.history.headers(source.read, head, number))[0]!;
}

const byNumber: Lookup = async (source, parameter) => {
  const number = blockNumberOf(parameter),
    head = await headOf(source, number);
  return (await source.history.headers(source.read, head, number ?? head.number))[0] ?? null;
};

/** Takes the execution hash or the consensus hash, as a node does. */
const byHash: Lookup = async (source, parameter) => {
  const hash = hashOf(parameter),
    answer = await source.read.ask("eth_getHeaderByHash", hash);
  if (answer === null) return absent(source);
  const header = await headerAt(source, readObject(answer, "the header").number);
  check(hash === header.hash || hash === header.extraData, "it is about another block");
  return checkSame(answer, header, "header");
};

const byEither: Lookup = (source, parameter) => {
  const { blockHash, blockNumber = parameter } = Object(parameter) as Record<string, unknown>;
  if (blockHash) return byHash(source, blockHash);
  return (typeof blockNumber === "string" && isHash(blockNumber) ? byHash : byNumber)(source, blockNumber);
};

/** A method whose first parameter is a block. `use` gets the second. */
const ofBlock =
  (lookup: Lookup, use: (contents: Contents, parameter: unknown) => Promise<unknown>): Method =>
  async (source, [first, second]) => {
    const header = await lookup(source, first);
    return header && source.history.open(source.read, header, (contents) => use(contents, second));
  };

async function checkSenders({ block }: Contents): Promise<void> {
  for (const transaction of block.transactions) await transaction.checkSender();
}

async function wholeBlock(contents: Contents, full: unknown): Promise<object> {
  if (full) await checkSenders(contents);
  return contents.block.format(Boolean(full));
}

async function allReceipts(contents: Contents): Promise<object> {
  const receipts = await contents.receipts();
  await checkSenders(contents);
  return receipts;
}

const transactionCount = async ({ block }: Contents) => numberToHex(block.transactions.length);

async function transactionAt({ block }: Contents, parameter: unknown): Promise<object | null> {
  const index = Number(integerOf(parameter)),
    transaction = block.transactions[index];
  await transaction?.checkSender();
  return transaction?.format(block.header, index) ?? null;
}

// ---- transactions by hash

/** Runs `use` if the transaction with that hash is where the node's answer says. */
async function locate<T>(
  source: Source,
  hash: Hash,
  { blockNumber, transactionIndex }: Record<string, unknown>,
  use: (contents: Contents, transaction: Transaction, index: number) => Promise<T>,
): Promise<T> {
  const index = Number(readQuantity(transactionIndex, "transactionIndex", 32));
  return source.history.open(source.read, await headerAt(source, blockNumber), async (contents) => {
    const transaction = contents.block.transactions[index];
    check(transaction, "the block has no such transaction");
    if (transaction.hash !== hash && (transaction.alias === hash || transaction.members.type === DEPOSIT))
      throw unverifiable(
        `That ${hash} names a request from L1`,
        "no root has that hash. Ask for a forced transaction by its signed hash, and for a deposit by its sourceHash",
      );
    check(transaction.hash === hash, "it is about another transaction");
    await transaction.checkSender();
    return use(contents, transaction, index);
  });
}

async function pendingTransaction(source: Source, hash: Hash, answer: Record<string, unknown>): Promise<object> {
  await absent(source);
  const transaction = new Transaction(answer, source.read.signers.chainId);
  // A deposit's hash does not bind its members.
  check(transaction.members.type !== DEPOSIT && transaction.hash === hash, "it is about another transaction");
  check(transaction.alias === hash, "a pending transaction has another hash");
  transaction.checkAnswer(answer, null, 0);
  await transaction.checkSender();
  return transaction.format(null, 0);
}

const transactionByHash: Method = async (source, [parameter]) => {
  const hash = hashOf(parameter),
    result = await source.read.ask("eth_getTransactionByHash", hash);
  if (result === null) return absent(source);
  const answer = readObject(result, "the transaction");
  if (answer.blockNumber === null) return pendingTransaction(source, hash, answer);
  return locate(source, hash, answer, async ({ block }, transaction, index) => {
    transaction.checkAnswer(answer, block.header, index);
    return transaction.format(block.header, index);
  });
};

const receiptByHash: Method = async (source, [parameter]) => {
  const hash = hashOf(parameter),
    result = await source.read.ask("eth_getTransactionReceipt", hash);
  if (result === null) return absent(source);
  return locate(source, hash, readObject(result, "the receipt"), async ({ receipts }, transaction, index) => {
    const receipt = (await receipts())[index]!;
    checkReceipt(result, receipt, transaction);
    return receipt;
  });
};

// ---- logs

async function headersOfFilter(source: Source, criteria: Record<string, unknown>): Promise<Header[]> {
  const { blockHash, fromBlock, toBlock } = criteria;
  if (blockHash) {
    if (fromBlock || toBlock)
      throw new TandemError("A filter takes blockHash, or fromBlock and toBlock, but not both.");
    const header = await byHash(source, blockHash);
    if (!header) throw new UnverifiedRequestError("The node lacks the block with that hash. Check it, or try again.");
    return [header];
  }
  const [from, to] = [fromBlock, toBlock].map(blockNumberOf),
    head = await headOf(source, from === undefined ? undefined : to),
    [first, last] = [from ?? head.number, to ?? head.number];
  for (const number of [last, first]) if (head.number < number) throw behind(head, number);
  if (first > last) throw new TandemError(`A filter's fromBlock, ${first}, is after its toBlock, ${last}.`);
  return (await source.history.headers(source.read, head, first)).slice(0, Number(last - first) + 1);
}

/** The node is not asked for logs. They come from all receipts of each block whose bloom matches, so none is missing. */
const logs: Method = async (source, [parameter]) => {
  const { read, history } = source,
    criteria = (parameter ?? {}) as Record<string, unknown>;
  if (typeof criteria !== "object") throw new TandemError("The parameter of eth_getLogs must be an object.");
  const filter = new LogFilter(criteria),
    range = await headersOfFilter(source, criteria),
    headers = range.filter(({ logsBloom }) => filter.mayMatch(logsBloom));
  const matching = async ({ receipts }: Contents) =>
    (await receipts()).flatMap((receipt) => receipt.logs.filter((log) => filter.matches(log)));
  let found: Log[] = [];
  while (headers.length > 0) {
    read.throwIfAborted();
    const some = headers.splice(0, BLOCKS_KEPT).map((header) => history.open(read, header, matching));
    found = found.concat(...(await Promise.all(some)));
    if (found.length > LOGS_MAX && range.length > 1)
      throw new UnverifiedRequestError(`The filter matches more than ${LOGS_MAX} logs. Ask for fewer blocks.`);
  }
  return found;
};

export const HISTORY_METHODS = new Map<string, Method>([
  ["eth_blockNumber", async ({ read }) => numberToHex((await read.head()).number)],
  ["eth_getBlockByNumber", ofBlock(byNumber, wholeBlock)],
  ["eth_getBlockByHash", ofBlock(byHash, wholeBlock)],
  ["eth_getBlockReceipts", ofBlock(byEither, allReceipts)],
  ["eth_getBlockTransactionCountByNumber", ofBlock(byNumber, transactionCount)],
  ["eth_getBlockTransactionCountByHash", ofBlock(byHash, transactionCount)],
  ["eth_getTransactionByBlockNumberAndIndex", ofBlock(byNumber, transactionAt)],
  ["eth_getTransactionByBlockHashAndIndex", ofBlock(byHash, transactionAt)],
  ["eth_getTransactionByHash", transactionByHash],
  ["eth_getTransactionReceipt", receiptByHash],
  ["eth_getLogs", logs],
]);
