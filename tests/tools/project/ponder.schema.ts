import { onchainTable } from "ponder";

export const events = onchainTable("events", (t) => ({
  hash: t.hex().primaryKey(),
  state: t.integer(),
  gas: t.integer(),
}));
export const calls = onchainTable("calls", (t) => ({ hash: t.hex().primaryKey(), result: t.integer() }));
