// What Tandem adds to Ethereum's blocks, transactions and receipts, for viem's `Chain.formatters`.
import {
  type Address,
  type Block,
  type Hash,
  type Hex,
  type RpcBlock,
  type RpcTransaction,
  type RpcTransactionReceipt,
  type Transaction,
  type TransactionBase,
  type TransactionReceipt,
  formatBlock,
  formatTransaction,
  formatTransactionReceipt,
} from "viem";

/** A request from L1. `mint` is the wei that came with it. */
export type DepositTransaction = TransactionBase & { type: "deposit"; chainId: number; sourceHash: Hash; mint: bigint };
export type TandemTransaction = Transaction | DepositTransaction;

/** `signedHash` and `opHash` are the other hashes of a request from L1. The light client adds `entryHash`. */
type ReceiptExtras<Quantity> = {
  nativeUsed: Quantity;
  pubdataBytes: Quantity;
  outcome: string;
  signedHash?: Hash;
  opHash?: Hash;
  entryHash?: Hash;
};
export type TandemReceipt = TransactionReceipt & { tandem: ReceiptExtras<bigint> };

type Mint<Quantity> = { entryHash: Hash; to: Address; value: Quantity };
type BlockQuantity =
  "protocolVersion" | "epoch" | "round" | "proposer" | "timestampMs" | "entries" | "nativeUsed" | "l1Block";
type BlockExtras<Quantity> = Record<BlockQuantity, Quantity> &
  Record<"payloadRoot" | "messagesRoot" | "daCommitment", Hash> & {
    endsBatch: boolean;
    /** Nodes of release 0.4 and earlier lack it. */
    stateCommitment?: Hash;
    mints?: Mint<Quantity>[];
  };
/** The pending block has no `tandem`. */
export type TandemBlock = Omit<Block, "transactions"> & {
  transactions: Hash[] | TandemTransaction[];
  tandem?: BlockExtras<bigint>;
};

/** Every hex string but a hash and an address is a quantity. */
function withBigints<T>(members: object): T {
  const convert = (name: string, value: unknown) =>
    Array.isArray(value)
      ? value.map((item: object) => withBigints(item))
      : typeof value === "string" && !/^(to|outcome)$|(Commitment|Hash|Root)$/.test(name)
        ? BigInt(value)
        : value;
  return Object.fromEntries(Object.entries(members).map(([name, value]) => [name, convert(name, value)])) as T;
}

function transaction(raw: RpcTransaction): TandemTransaction {
  const { mint } = raw as { mint?: Hex };
  return mint === undefined
    ? formatTransaction(raw)
    : ({ ...formatTransaction(raw), type: "deposit", mint: BigInt(mint) } as never);
}

function transactionReceipt(raw: RpcTransactionReceipt & { tandem?: ReceiptExtras<Hex> }): TandemReceipt {
  return { ...formatTransactionReceipt(raw), tandem: withBigints(raw.tandem ?? {}) };
}

function block(raw: RpcBlock & { tandem?: BlockExtras<Hex> }): TandemBlock {
  const transactions = raw.transactions?.map((tx) => (typeof tx === "string" ? tx : transaction(tx as RpcTransaction)));
  return { ...formatBlock(raw), transactions: transactions as Hash[], tandem: raw.tandem && withBigints(raw.tandem) };
}

export const formatters = {
  block: { type: "block", exclude: undefined, format: block },
  transaction: { type: "transaction", exclude: undefined, format: transaction },
  transactionReceipt: { type: "transactionReceipt", exclude: undefined, format: transactionReceipt },
} as const;
