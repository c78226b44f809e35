import { Hono } from "hono";
import { db } from "ponder:api";
import { calls, events } from "ponder:schema";

export default new Hono().get("/rows", async (c) => c.json({
  events: await db.select().from(events).orderBy(events.state),
  calls: await db.select().from(calls).orderBy(calls.result),
}));
