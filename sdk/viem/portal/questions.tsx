// As in unanswered.ts, for what Activity does not list. A balance shows what has come of a question, but not that a
// wallet still asks, or that a transaction waits for its block, and a user who saw no change would send it again.
import { type Step, type StepName, poolAbi } from "@tandem/viem";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { type Address, erc20Abi } from "viem";
import { useLoaded } from "./hooks.js";
import type { Client, Session } from "./settings.js";
import { storedList } from "./storage.js";
import { isDeclined } from "./text.js";

/** `contract` is the pool, twin or mirror whose event shows the payment. `shown` is the amount as the user reads it. */
type Payment = { name: StepName; contract: Address; amount: bigint; shown: string };
/** `block` is the last that cannot have the transaction. */
type Question = Omit<Payment, "amount"> & { amount: string; block: number; timeMs: number };
export type Questions = {
  /** Of those that this form does not await, while the chain shows nothing of them. */
  notices: JSX.Element[];
  /** Throws while there is such a question. */
  check: () => void;
  /** Keeps a note from the moment at which `send` asks the wallet until the outcome is sure. */
  noting: (payment: Payment, send: (onStep: (step: Step) => void) => Promise<unknown>) => Promise<void>;
};

const QUESTIONS_MAX = 8;

export function checkNoQuestion(isOpen: boolean): void {
  if (isOpen) throw new Error("Look into your wallet first, as the notice above says.");
}

export function QuestionNotice(props: { what: string; chain: string; dismiss: () => void }): JSX.Element {
  return (
    <p class="notice" id="question">
      Your wallet was asked for {props.what}, which {props.chain} does not show yet. Confirm or decline it there, or you
      may send it twice.{" "}
      <button type="button" class="link" onClick={props.dismiss}>
        My wallet no longer has it
      </button>
    </p>
  );
}

/** The amounts of the account's events since the question. */
async function amountsSince(client: Client, account: Address, { name, contract, block }: Question): Promise<bigint[]> {
  const filter = { address: contract, fromBlock: BigInt(block), strict: true } as const,
    isNew = ({ blockNumber }: { blockNumber: bigint }) => blockNumber > block;
  if (name === "delegation" || name === "redemption") {
    const eventName = name === "delegation" ? "Deposited" : "Redeemed",
      events = await client.l1.getContractEvents({ ...filter, abi: poolAbi, eventName, args: { account } });
    return events.filter(isNew).map(({ args }) => args.amount);
  }
  const transfers = (args: { from?: Address; to?: Address }) =>
      client.getContractEvents({ ...filter, abi: erc20Abi, eventName: "Transfer", args }),
    events = await Promise.all([transfers({ from: account }), transfers({ to: account })]);
  return events.flat().filter(isNew).map(({ args }) => args.value);
}

/** Forms with one `topic` share their questions. */
export function useQuestions(
  { client, user }: Session,
  layer: "l1" | "l2",
  topic: string,
  next: (step: Step) => void,
): Questions {
  const [, redraw] = useState({}),
    on = layer === "l1" ? client.l1 : client,
    // This form awaits their answers, and says so itself.
    [ownTimes] = useState(new Set<number>()),
    stored = (change?: (questions: Question[]) => Question[]) =>
      storedList(`tandem question ${on.chain.id} ${topic} ${user?.address}`, QUESTIONS_MAX, change),
    earlier = () => stored().filter(({ timeMs }) => !ownTimes.has(timeMs));
  function forget({ timeMs }: Pick<Question, "timeMs">): void {
    stored((questions) => questions.filter((one) => one.timeMs !== timeMs));
    redraw({});
  }
  useLoaded(async () => {
    for (const question of earlier())
      if ((await amountsSince(client, user!.address, question)).includes(BigInt(question.amount))) forget(question);
  }, [client]);
  return {
    notices: earlier().map((question) => (
      <QuestionNotice
        key={question.timeMs}
        what={`the ${question.name} of ${question.shown}`}
        chain={on.chain.name}
        dismiss={() => forget(question)}
      />
    )),
    check: () => checkNoQuestion(earlier().length > 0),
    async noting(payment, send) {
      const block = Number(await on.getBlockNumber({ cacheTime: 0 })),
        timeMs = Date.now();
      ownTimes.add(timeMs);
      let last: Step | undefined;
      try {
        await send((step) => {
          if (step.name === payment.name) last = step;
          if (step.name === payment.name && !step.hash)
            stored((questions) => [...questions, { ...payment, amount: `${payment.amount}`, block, timeMs }]);
          next(step);
        });
        forget({ timeMs });
      } catch (error) {
        const receipt = last?.hash && (await on.getTransactionReceipt({ hash: last.hash }).catch(() => null));
        if (isDeclined(error) || last?.cancelled || receipt?.status === "reverted") forget({ timeMs });
        throw error;
      } finally {
        ownTimes.delete(timeMs);
      }
    },
  };
}
