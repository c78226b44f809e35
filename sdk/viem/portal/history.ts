// The account's deposits, withdrawals and transfers, in the browser's storage. Only ids and times are kept: amounts and
// stages always come from the chains.
import type { MessageId, RequestId, Step, StepName } from "@tandem/viem";
import { useEffect, useMemo, useState } from "preact/hooks";
import type { Address } from "viem";
import type { Session } from "./settings.js";
import { isDeclined } from "./text.js";
import { noteQuestion } from "./unanswered.js";

/** `chain` is a transfer's source. `timeMs` says when it was sent, and is missing in what release 0.4 stored. */
export type Item = { chain: number; timeMs?: number } & (
  { type: "deposit"; id: RequestId } | { type: "withdrawal" | "transfer"; id: MessageId }
);
export type History = {
  /** The newest first. */
  items: Item[];
  /** An item without a time counts as the newest. A listed one gains only a time that it lacks, and gives false. */
  add: (item: Item) => boolean;
  remove: (item: Item) => void;
  /** Gives `send` an `onStep` that adds the transaction once it is sent, so that closing the page loses nothing. */
  recording: (
    type: Item["type"],
    next: (step: Step) => void,
    about: { to?: Address; stepName?: StepName },
    send: (onStep: (step: Step) => void) => Promise<unknown>,
  ) => Promise<void>;
};

export const keyOf = ({ type, chain, id }: Item): string =>
  [type, chain, "batch" in id ? id.batch : id.hash.toLowerCase(), id.index ?? 0].join();

function withItem(items: Item[], item: Item): Item[] {
  const listed = items.find((other) => keyOf(other) === keyOf(item));
  if (listed && (listed.timeMs !== undefined || item.timeMs === undefined)) return items;
  // A chain's clock may be ahead of the browser's.
  const timeMs = item.timeMs ?? Math.max(Date.now(), items[0]?.timeMs ?? 0);
  return [{ ...item, timeMs }, ...items.filter((other) => other !== listed)].sort(
    (a, b) => (b.timeMs ?? 0) - (a.timeMs ?? 0),
  );
}

export function useHistory(session: Session): History {
  const { chain } = session.site;
  const name = `tandem ${chain.id} ${session.user?.address}`,
    memory = useMemo(() => ({ items: [] as Item[], stored: true }), [name]);
  const [, redraw] = useState({});
  // Another tab may have written, and a browser may refuse storage.
  function update(change?: (items: Item[]) => Item[]): void {
    try {
      if (memory.stored) memory.items = (JSON.parse(localStorage.getItem(name) ?? "[]") as Item[]).filter(keyOf);
      if (change) localStorage.setItem(name, JSON.stringify(change(memory.items)));
    } catch {
      memory.stored = false;
    }
    if (change) memory.items = change(memory.items);
    redraw({});
  }
  useEffect(() => {
    const read = () => update();
    read();
    addEventListener("storage", read);
    return () => removeEventListener("storage", read);
  }, [name]);
  function add(item: Item): boolean {
    const isNew = !memory.items.some((other) => keyOf(other) === keyOf(item));
    update((items) => withItem(items, item));
    return isNew;
  }
  const remove = (item: Item) => update((items) => items.filter((other) => keyOf(other) !== keyOf(item)));
  return {
    items: memory.items,
    add,
    remove,
    async recording(type, next, { to, stepName = type }, send) {
      let last: Item | undefined, forget: (() => void) | undefined;
      await send((step) => {
        next(step);
        if (step.name !== stepName) return;
        forget?.();
        forget = step.hash ? undefined : noteQuestion(session, type, to);
        if (!step.hash) return;
        if (last) remove(last);
        if (!step.cancelled) add((last = { type, chain: chain.id, id: { hash: step.hash } }));
      }).catch((error: unknown) => {
        if (isDeclined(error)) forget?.();
        throw error;
      });
    },
  };
}
