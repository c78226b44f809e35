// As in unanswered.ts. A position shows what has come of a question, but not that a wallet still asks, or that a
// transaction waits for its block, and a user who saw no change would send it again.
import { type Step, poolAbi } from "@tandem/viem";
import { useState } from "preact/hooks";
import type { Address } from "viem";
import { useLoaded } from "./hooks.js";
import type { Session } from "./settings.js";
import { storedList } from "./storage.js";
import { isDeclined } from "./text.js";

const EVENTS = { delegation: "Deposited", redemption: "Redeemed" } as const;
/** `amount` is in wei, and `block` the last of L1 that cannot have the transaction. */
export type Question = { name: keyof typeof EVENTS; amount: string; block: number; timeMs: number };
export type Questions = {
  /** Those that this form does not await, while L1 shows nothing of them. */
  open: Question[];
  forget: (question: Question) => void;
  /** Keeps a note from the moment at which `send` asks the wallet until the outcome is sure. */
  noting: (
    name: Question["name"],
    amount: bigint,
    send: (onStep: (step: Step) => void) => Promise<unknown>,
  ) => Promise<void>;
};

const QUESTIONS_MAX = 8;

export function useQuestions({ client, user }: Session, pool: Address, next: (step: Step) => void): Questions {
  const [, redraw] = useState({}),
    // This form awaits their answers, and says so itself.
    [ownTimes] = useState(new Set<number>()),
    stored = (change?: (questions: Question[]) => Question[]) =>
      storedList(`tandem pool question ${pool} ${user?.address}`, QUESTIONS_MAX, change),
    earlier = () => stored().filter(({ timeMs }) => !ownTimes.has(timeMs));
  function forget({ timeMs }: Pick<Question, "timeMs">): void {
    stored((questions) => questions.filter((one) => one.timeMs !== timeMs));
    redraw({});
  }
  useLoaded(async () => {
    for (const question of earlier()) {
      const events = await client.l1.getContractEvents({
        address: pool,
        abi: poolAbi,
        eventName: EVENTS[question.name],
        args: { account: user?.address },
        fromBlock: BigInt(question.block),
        strict: true,
      });
      if (events.some(({ args, blockNumber }) => blockNumber > question.block && `${args.amount}` === question.amount))
        forget(question);
    }
  }, [client]);
  return {
    open: earlier(),
    forget,
    async noting(name, amount, send) {
      const block = Number(await client.l1.getBlockNumber({ cacheTime: 0 })),
        timeMs = Date.now();
      ownTimes.add(timeMs);
      let last: Step | undefined;
      try {
        await send((step) => {
          if (step.name === name) last = step;
          if (step.name === name && !step.hash)
            stored((questions) => [...questions, { name, amount: `${amount}`, block, timeMs }]);
          next(step);
        });
        forget({ timeMs });
      } catch (error) {
        const receipt = last?.hash && (await client.l1.getTransactionReceipt({ hash: last.hash }).catch(() => null));
        if (isDeclined(error) || last?.cancelled || receipt?.status === "reverted") forget({ timeMs });
        throw error;
      } finally {
        ownTimes.delete(timeMs);
      }
    },
  };
}
