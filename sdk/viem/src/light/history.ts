// Recent blocks from an untrusted node: the headers that lead back from an attested one, and their blocks' contents.
import { type Hash, numberToHex } from "viem";
import { Block, type Receipt } from "./block.js";
import { type Header, parentHasHeader, verifyHeader } from "./header.js";
import type { Read } from "./reader.js";
import type { Signers } from "./signers.js";
import type { Cursor } from "./state-proof.js";
import { UnverifiedRequestError, readList, unverifiable } from "./untrusted.js";

/** A block, and its receipts, which are fetched when they are first needed. */
export type Contents = { block: Block; receipts: () => Promise<Receipt[]> };
/** What the reads of one reading of L1 share. It ends with that reading, so a request that hangs holds up no later one. */
type Shared = {
  headers: Map<bigint, Promise<unknown>>;
  blocks: Map<Hash, { block: Promise<Block>; receipts?: Promise<Receipt[]> }>;
};

/** How many headers a read asks for at once. */
const HEADERS_AT_ONCE = 16;
/** How many blocks are kept, and how many a read asks for at once. */
export const BLOCKS_KEPT = 4;

async function askFor(read: Read, method: string, number: bigint, ...more: unknown[]): Promise<unknown> {
  const result = await read.askShared(method, numberToHex(number), ...more);
  if (result === null)
    throw new UnverifiedRequestError(`The node lacks block ${number}. Try again, or use another node.`);
  return result;
}

async function askInPages(read: Read, { header, transactions }: Block): Promise<unknown[]> {
  const all: unknown[] = [];
  while (all.length < transactions.length) {
    const page = await askFor(read, "tandem_getReceiptPage", BigInt(header.number), numberToHex(all.length));
    all.push(...readList(page, "a page of receipts", 1, transactions.length - all.length));
  }
  return all;
}

/** Anybody can fill a block with more logs than one answer holds. If pages fail too, the first error says more. */
function receiptsOf(read: Read, block: Block): Promise<Receipt[]> {
  return askFor(read, "eth_getBlockReceipts", BigInt(block.header.number)).then(
    (result) => block.verifyReceipts(result, "full"),
    async (error: Error) => block.verifyReceipts(await askInPages(read, block).catch(() => Promise.reject(error)), "bare"),
  );
}

export class History {
  /** Verified headers. One counts only where a later one names its hash, so those of dropped blocks do no harm. */
  private readonly known = new Map<bigint, Header>();
  private readonly shared = new WeakMap<Signers, Shared>();

  constructor(private readonly maxDepth: bigint) {}

  /** The headers from `first` to that of `head`, which is attested. */
  async headers(read: Read, head: Cursor, first: bigint): Promise<Header[]> {
    const { known, maxDepth } = this,
      asked = new Map<bigint, Promise<unknown>>(),
      chain: Header[] = [];
    if (head.number - first > maxDepth)
      throw unverifiable(
        `Block ${first}`,
        `it is ${head.number - first} blocks behind the newest, over maxDepth. Raise that, or ask for later blocks`,
      );
    // A new era may have begun at a lower block.
    for (const number of known.keys())
      if (number < head.number - maxDepth || number > head.number + maxDepth) known.delete(number);
    let hash = head.executionHash === head.consensusHash ? undefined : head.executionHash;
    for (let number = head.number; number >= first; number--) {
      if (!hash)
        throw unverifiable(`Block ${first}`, `block ${number} is an escape block, or precedes protocol version 4`);
      let header = known.get(number);
      if (header?.hash !== hash) {
        read.throwIfAborted();
        for (let next = number; next >= first && number - next < HEADERS_AT_ONCE; next--)
          if (!asked.has(next) && (next === number || !known.has(next))) asked.set(next, this.askHeader(read, next));
        header = verifyHeader(await asked.get(number), hash);
        asked.delete(number);
        known.set(number, header);
      }
      chain.push(header);
      hash = parentHasHeader(header) ? header.parentHash : undefined;
    }
    return chain.reverse();
  }

  /** Runs `use` on the contents of a verified header's block. They are forgotten if it finds a fault in them. */
  async open<T>(read: Read, header: Header, use: (contents: Contents) => Promise<T>): Promise<T> {
    const { blocks } = this.sharedBy(read),
      number = BigInt(header.number);
    const kept = blocks.get(header.hash) ?? {
      block: askFor(read, "eth_getBlockByNumber", number, true).then(
        (result) => new Block(header, result, read.signers.chainId),
      ),
    };
    blocks.delete(header.hash);
    blocks.set(header.hash, kept);
    if (blocks.size > BLOCKS_KEPT) blocks.delete(blocks.keys().next().value!);
    try {
      const block = await kept.block;
      const receipts = () => (kept.receipts ??= receiptsOf(read, block));
      return await use({ block, receipts });
    } catch (error) {
      blocks.delete(header.hash);
      throw error;
    }
  }

  private sharedBy({ signers }: Read): Shared {
    if (!this.shared.has(signers)) this.shared.set(signers, { headers: new Map(), blocks: new Map() });
    return this.shared.get(signers)!;
  }

  private askHeader(read: Read, number: bigint): Promise<unknown> {
    const { headers } = this.sharedBy(read);
    if (!headers.has(number)) {
      const forget = () => headers.delete(number);
      headers.set(number, askFor(read, "eth_getHeaderByNumber", number));
      headers.get(number)!.then(forget, forget);
    }
    return headers.get(number)!;
  }
}
