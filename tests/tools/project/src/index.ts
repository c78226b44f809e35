import { ponder } from "ponder:registry";
import { calls, events } from "ponder:schema";

ponder.on("Counter:Raised", async ({ event, context: { client, contracts, db } }) => {
  const { abi, address } = contracts.Counter;
  const state = Number(await client.readContract({ abi, address, functionName: "value" }));
  await db.insert(events).values({ hash: event.transaction.hash, state, gas: Number(event.transactionReceipt.gasUsed) });
});

ponder.on("Counter.raise()", async ({ event, context: { db } }) => {
  await db.insert(calls).values({ hash: event.transaction.hash, result: Number(event.result) });
});
