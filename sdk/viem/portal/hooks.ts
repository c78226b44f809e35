import type { Step } from "@tandem/viem";
import { useEffect, useMemo, useState } from "preact/hooks";
import { explain } from "./text.js";

export type Loaded<T> = { value?: T; error?: string; cause?: unknown };
export const REFRESH_MS = 4000;
const changes = new EventTarget();

/** Loads again after an error, and while `repeats` says so. A value never outlives its `inputs`. */
export function useLoaded<T>(
  load: () => Promise<T>,
  inputs: unknown[],
  repeats: (value: T) => boolean = () => true,
  everyMs: number | ((value: T) => number) = REFRESH_MS,
): Loaded<T> {
  const key = useMemo(() => ({}), inputs),
    [state, setState] = useState<Loaded<T> & { key?: object }>({});
  useEffect(() => {
    let run = 0,
      timer = 0,
      done = false;
    async function look(): Promise<void> {
      if (done || (run > 0 && document.hidden)) return;
      clearTimeout(timer);
      const own = ++run,
        found = await load().then(
          (value) => ({ value, error: undefined, cause: undefined }),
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
  return state.key === key ? state : {};
}

export const once = (): boolean => false;

export type Task = {
  state: "idle" | "busy" | "good" | "bad";
  text: string;
  /** Does nothing while other work of this task runs. `work` returns what to tell the user. */
  run: (work: () => Promise<string>) => void;
  onStep: (step: Step) => void;
};

export function useTask(): Task {
  const [shown, show] = useState<Pick<Task, "state" | "text">>({ state: "idle", text: "" }),
    [lock] = useState({ held: false });
  return {
    ...shown,
    onStep: ({ name, hash }) =>
      show({
        state: "busy",
        text: hash ? `Waiting for the ${name} to be in a block…` : `Confirm the ${name} in your wallet.`,
      }),
    run(work) {
      if (lock.held) return;
      lock.held = true;
      show({ state: "busy", text: "Working…" });
      void work()
        .then(
          (text) => show({ state: "good", text }),
          (error: unknown) => show({ state: "bad", text: explain(error) }),
        )
        .then(() => {
          lock.held = false;
          changes.dispatchEvent(new Event("change"));
        });
    },
  };
}
