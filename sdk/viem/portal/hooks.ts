import type { Step } from "@tandem/viem";
import { useEffect, useMemo, useState } from "preact/hooks";
import { explain } from "./text.js";

export type Loaded<T> = { value?: T; error?: string; cause?: unknown };
export const REFRESH_MS = 4000;
/** What has succeeded is said for so long. Activity has what becomes of it. */
const NEWS_MS = 20_000;
const changes = new EventTarget();

/** Loads again after an error, and while `repeats` says so. A value never outlives its `inputs`. */
export function useLoaded<T>(
  load: () => Promise<T>,
  inputs: unknown[],
  repeats: (value: T) => boolean = () => true,
  everyMs: number | ((value: T) => number) = REFRESH_MS,
): Loaded<T> {
  const key = useMemo(() => ({}), inputs),
    [state, setState] = useState<Loaded<T> & { key?: object; at?: Date }>({});
  useEffect(() => {
    let run = 0,
      timer = 0,
      done = false;
    async function look(): Promise<void> {
      if (done || (run > 0 && document.hidden)) return;
      clearTimeout(timer);
      const own = ++run,
        found = await load().then(
          (value) => ({ value, at: new Date(), error: undefined, cause: undefined }),
          (error: unknown) => ({ error: explain(error), cause: error }),
        );
      if (done || own !== run) return;
      setState((last) => ({ ...(last.key === key && last), ...found, key }));
      done = "value" in found && !repeats(found.value);
      const waitMs = !("value" in found) ? REFRESH_MS : typeof everyMs === "number" ? everyMs : everyMs(found.value);
      timer = window.setTimeout(refresh, waitMs);
    }
    const refresh = () => void look(),
      listening = new AbortController(),
      { signal } = listening;
    changes.addEventListener("change", refresh, { signal });
    document.addEventListener("visibilitychange", refresh, { signal });
    refresh();
    return () => {
      done = true;
      listening.abort();
    };
  }, [key]);
  if (state.key !== key) return {};
  const { error, value, at } = state;
  return error && value ? { ...state, error: `${error} What is shown is from ${at?.toLocaleTimeString()}.` } : state;
}

export const once = (): boolean => false;

export type Task = {
  state: "idle" | "busy" | "good" | "bad";
  text: string;
  /** Does nothing while other work of this task runs. `work` returns what to tell the user. */
  run: (work: () => Promise<string>) => void;
  onStep: (step: Step) => void;
};

/** The user has turned to something else, so the outcomes of earlier tasks go. */
export const moveOn = (): void => void changes.dispatchEvent(new Event("move"));
// Only after the control's own handler: drawing it any earlier would put its old value back.
addEventListener("input", ({ target }) => (target as HTMLInputElement).type === "text" && moveOn());
addEventListener("change", moveOn);

const IDLE = { state: "idle", text: "" } as const;

export function useTask(): Task {
  const [shown, show] = useState<Pick<Task, "state" | "text">>(IDLE),
    [work] = useState({ isRunning: false, sent: new Set<string>() });
  useEffect(() => {
    // A failure after a transaction stays until the task runs again, lest the user pay twice.
    if (shown.state !== "good" && (shown.state !== "bad" || work.sent.size > 0)) return;
    const clear = () => show((now) => (now === shown ? IDLE : now)),
      timer = shown.state === "good" ? setTimeout(clear, NEWS_MS) : undefined;
    changes.addEventListener("move", clear);
    return () => {
      clearTimeout(timer);
      changes.removeEventListener("move", clear);
    };
  }, [shown]);
  const sentText = () => (work.sent.size > 0 ? ` Your wallet has sent the ${[...work.sent].join(" and the ")}.` : "");
  return {
    ...shown,
    onStep({ name, hash, cancelled }) {
      if (cancelled) work.sent.delete(name);
      else if (hash) work.sent.add(name);
      show({
        state: "busy",
        text: hash ? `Waiting for the ${name} to be in a block…` : `Confirm the ${name} in your wallet.`,
      });
    },
    run(start) {
      if (work.isRunning) return;
      work.isRunning = true;
      work.sent.clear();
      moveOn();
      show({ state: "busy", text: "Working…" });
      void start()
        .then(
          (text) => show({ state: "good", text }),
          (error: unknown) => show({ state: "bad", text: explain(error) + sentText() }),
        )
        .then(() => {
          work.isRunning = false;
          changes.dispatchEvent(new Event("change"));
        });
    },
  };
}
