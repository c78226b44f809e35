// It expects the newest state to show a confirmed payment, but a balancer may ask a node that is behind.
import { employees } from "./chain.ts";
import { paid, pay } from "./payments.ts";

for (const index of employees.keys()) {
  const block = await pay(index, index);
  if (!(await paid(index))) throw new Error(`the payment of block ${block} is gone`);
}
