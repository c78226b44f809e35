// It notes each payment once that is confirmed, so after a crash it makes the unconfirmed one again.
import { appendFileSync, readFileSync } from "node:fs";
import { employees } from "./chain.ts";
import { nextNonce, pay } from "./payments.ts";

const journal = `${process.env.HOME}/journal`;
appendFileSync(journal, "");
for (let index = readFileSync(journal).length; index < employees.length; index++) {
  await pay(index, await nextNonce());
  appendFileSync(journal, ".", { flush: true });
}
