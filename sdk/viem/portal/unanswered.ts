// A wallet goes on asking after the page is reloaded or closed, and then tells nobody the hash. So each question is
// noted in the browser's storage, and a later page looks on the chain for what came of it.
import type { MessageId } from "@tandem/viem";
import { useState } from "preact/hooks";
import { type Address, isAddressEqual } from "viem";
import type { History, Item } from "./history.js";
import { useLoaded } from "./hooks.js";
import type { Session } from "./settings.js";
import { storedList } from "./storage.js";

/** `block` is the first that may have the transaction, on its chain, and `batch` the first that may have a message. */
type Question = { type: Item["type"]; to: Address; block: number; batch: number; timeMs: number };

const QUESTIONS_MAX = 8;
/** After that, a page looks once more and forgets it. */
const PATIENCE_MS = 3_600_000;
/** This page hears their answers itself. */
const ownTimes = new Set<number>();

const nameOf = ({ site, user }: Session) => `tandem asked ${site.chain.id} ${user?.address}`;

const questionsOf = (session: Session, change?: (questions: Question[]) => Question[]) =>
  storedList(nameOf(session), QUESTIONS_MAX, change);

const forget = (session: Session, timeMs: number) =>
  void questionsOf(session, (questions) => questions.filter((one) => one.timeMs !== timeMs));

const earlierOf = (session: Session) => questionsOf(session).filter(({ timeMs }) => !ownTimes.has(timeMs));

/** Whether an earlier page has asked for that, and the chain shows nothing of it. A user would send it again. */
export function useOpenQuestion(session: Session, type: Item["type"]): { isOpen: boolean; dismiss: () => void } {
  const [, redraw] = useState({}),
    open = () => earlierOf(session).filter((question) => question.type === type);
  useLoaded(async () => open().length, [session.client]);
  return {
    isOpen: open().length > 0,
    dismiss() {
      for (const { timeMs } of open()) forget(session, timeMs);
      redraw({});
    },
  };
}

/** Returns what to call once the wallet has given the hash, or has declined. */
export function noteQuestion(session: Session, type: Item["type"], to = session.user!.address): () => void {
  const { client } = session,
    timeMs = Date.now();
  ownTimes.add(timeMs);
  const noted = Promise.all([
    (type === "deposit" ? client.l1 : client).getBlockNumber({ cacheTime: 0 }),
    type === "deposit" ? null : client.request({ method: "tandem_getBatch", params: ["latest"] }),
  ]).then(
    ([block, batch]) => {
      const question = { type, to, block: Number(block), batch: Number(batch?.number ?? 0), timeMs };
      questionsOf(session, (questions) => [...questions, question]);
    },
    () => undefined,
  );
  return () => void noted.then(() => forget(session, timeMs));
}

/** What the user has sent to that recipient since the question. */
async function answersTo({ client, user }: Session, { type, to, block, batch }: Question): Promise<Item[]> {
  const chain = client.chain.id;
  if (type === "deposit") {
    const { ids } = await client.listDeposits({ address: user!.address, fromBlock: BigInt(block) });
    return ids.map((id) => ({ type, chain, id }));
  }
  const ids: MessageId[] = [];
  // That batch had ended before the question, so a node may have begun with its snapshot.
  for await (const id of client.listMessages({ type, to, fromBatch: batch, onGap: () => undefined })) {
    const receipt = "hash" in id && (await client.getTransactionReceipt({ hash: id.hash }));
    if (receipt && receipt.blockNumber >= block && isAddressEqual(receipt.from, user!.address)) ids.push(id);
  }
  return ids.map((id) => ({ type, chain, id }));
}

/** Adds to the history what came of the questions of earlier pages. */
export function useUnanswered(session: Session, history: History): void {
  useLoaded(async () => {
    for (const question of earlierOf(session)) {
      const added = (await answersTo(session, question)).map(history.add);
      if (added.includes(true) || Date.now() > question.timeMs + PATIENCE_MS) forget(session, question.timeMs);
    }
  }, [session.client]);
}
