// It replaces its checkpoint without syncing it, so after a power cut the file may be empty.
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { employees } from "./chain.ts";
import { pay } from "./payments.ts";

const file = `${process.env.HOME}/checkpoint.json`;
const state: { next: number } = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : { next: 0 };
while (state.next < employees.length) {
  await pay(state.next, state.next++);
  writeFileSync(`${file}.new`, JSON.stringify(state), { flush: false });
  renameSync(`${file}.new`, file);
}
