// Tokens that were born on a chain: how one leaves its home, and what a holder of its mirror should know.
import type { Mirror, TokenMetadata } from "@tandem/viem";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Address } from "viem";
import type { History } from "./history.js";
import { useLoaded, useTask } from "./hooks.js";
import { type Mode, arrivalText, checkStandstill } from "./mode.js";
import { AddressOn, Button, Facts, Field, Notice, Outcome, type Token, userOf, watchToken } from "./parts.js";
import { QuestionNotice, checkNoQuestion, useQuestions } from "./questions.js";
import type { Session } from "./settings.js";
import { formatAmount, formatEstimate, readAddress, readAmount } from "./text.js";
import { useOpenQuestion } from "./unanswered.js";

const LOCKED_MS = 30_000;

function Shortfall({ mirror, token }: { mirror?: Mirror; token: TokenMetadata }): JSX.Element | null {
  if (!mirror || mirror.locked >= mirror.circulating) return null;
  return (
    <p class="notice" role="alert">
      <strong>This mirror is not fully backed.</strong> {formatAmount(mirror.circulating, token)} of it exist, but only{" "}
      {formatAmount(mirror.locked, token)} are locked. The last holders to unwrap will get nothing.
    </p>
  );
}

/** Nothing for other tokens. The locked amount is known if the portal reaches the home chain. */
export function Origin({ session, token }: { session: Session; token?: Token }): JSX.Element | null {
  const { client, others, site } = session;
  const { value } = useLoaded(
    async () => {
      const origin = token?.l1 && (await client.getMirrorOrigin({ address: token.l1 }));
      if (!origin) return undefined;
      const home = [client, ...others].find(({ chain }) => chain.id === origin.home),
        mirror = await home?.getMirror(origin);
      // A mirror with false metadata has a true origin too, but nothing is locked for it.
      const backing = mirror && (mirror.l2 === token.l2 ? mirror : { ...mirror, locked: 0n, circulating: 0n });
      return { ...origin, name: home?.chain.name ?? `chain ${origin.home}`, mirror: backing };
    },
    [token, others.length],
    (found) => found !== undefined,
    LOCKED_MS,
  );
  if (!value || !token) return null;
  return (
    <div class="risks" id="origin">
      <h3>The mirror of a token that was born on {value.name}</h3>
      <Facts
        rows={{
          Token: <AddressOn site={site} chainId={value.home} address={value.token} />,
          "Locked there": value.mirror && formatAmount(value.mirror.locked, token),
        }}
      />
      <Shortfall mirror={value.mirror} token={token} />
      <p>Wherever you hold it, it is worth something only while that chain lets you unwrap it.</p>
    </div>
  );
}

type Props = { session: Session; history: History; mode: Mode };

export function MirrorForm({ session, history, mode }: Props): JSX.Element {
  const { client, site, user } = session,
    task = useTask(),
    questions = useQuestions(session, "l2", "mirror", task.onStep),
    deposit = useOpenQuestion(session, "deposit"),
    [typed, setTyped] = useState(""),
    [amount, setAmount] = useState("");
  const { value: found, error } = useLoaded(async () => {
    if (!typed.trim()) return undefined;
    const token = readAddress(typed, "token");
    const [metadata, mirror] = await Promise.all([
      client.getTokenMetadata({ address: token }),
      client.getMirror({ token }),
    ]);
    const balance = async (token: Address) => user && formatAmount(await client.getAssetBalance({ token }), metadata),
      fee = mirror.stage === "unexported" ? await client.estimateDepositFee({ token: mirror.l1 }) : undefined;
    return { token, metadata, mirror, fee, own: await balance(token), wrapped: await balance(mirror.l2) };
  }, [client, typed]);
  const stage = found?.mirror.stage,
    time = arrivalText(mode) ?? "as long as a deposit";

  async function exportIt(token: Address): Promise<string> {
    userOf(session);
    checkNoQuestion(deposit.isOpen);
    if (!mode.value?.standstill) await checkStandstill(client);
    await history.recording("deposit", task.onStep, { stepName: "export" }, (onStep) =>
      client.exportToken({ token, onStep }),
    );
    return "Exported. Follow it under Activity.";
  }
  async function convert({ token, metadata, mirror }: NonNullable<typeof found>, wraps: boolean): Promise<string> {
    userOf(session);
    questions.check();
    const units = readAmount(amount, metadata),
      shown = formatAmount(units, metadata);
    await questions.noting({ name: wraps ? "wrap" : "unwrap", contract: mirror.l2, amount: units, shown }, (onStep) =>
      (wraps ? client.wrapToken : client.unwrapToken)({ token, amount: units, onStep }),
    );
    setAmount("");
    return `${wraps ? "Wrapped" : "Unwrapped"} ${shown}.`;
  }
  const step = (label: string, text: string, isCurrent: boolean, isDone = false) => (
    <li class={isDone ? "done" : ""} aria-current={isCurrent && "step"}>
      <span>{label}</span>
      <small>{text}</small>
    </li>
  );

  return (
    <div class="stack">
      <p>
        A token that was born on {client.chain.name} travels as its mirror, which you can withdraw and transfer like any
        token of {client.l1.chain.name}.
      </p>
      <Field
        id="token"
        label={`Token's address on ${client.chain.name}`}
        placeholder="0x…"
        value={typed}
        set={setTyped}
      />
      <Notice text={error} />
      <ol class="steps">
        {step("Export", `once for each token; ${time}`, stage !== "exported", stage === "exported")}
        {step("Wrap", "lock the token, and get its mirror", stage === "exported")}
        {step("Unwrap", "give the mirror back, and get the token", false)}
      </ol>
      {found && (
        <>
          <div class="route">
            <div>
              <small>Token</small>
              <strong>{found.own ?? "–"}</strong>
            </div>
            <span aria-hidden="true">⇄</span>
            <div>
              <small>Mirror</small>
              <strong>{found.wrapped ?? "–"}</strong>
            </div>
          </div>
          <Facts
            rows={{
              Name: <bdi>{found.metadata.name}</bdi>,
              [`Mirror on ${client.l1.chain.name}`]: stage !== "unexported" && (
                <AddressOn site={site} chainId={site.chain.sourceId} address={found.mirror.l1} />
              ),
              "Locked by all holders": stage === "exported" && formatAmount(found.mirror.locked, found.metadata),
              Cost: found.fee !== undefined && `${formatEstimate(found.fee, site.chain.nativeCurrency)} and gas`,
            }}
          />
          <Shortfall mirror={found.mirror} token={found.metadata} />
          <Notice
            text={
              stage === "exporting"
                ? "The export is on its way. If its deposit fails, refund it under Activity and export again."
                : "Do not wrap a token that rebases or takes a fee on top: you could lose it."
            }
          />
        </>
      )}
      {questions.notices}
      {stage === "unexported" && deposit.isOpen && (
        <QuestionNotice what="an export or deposit" chain={client.l1.chain.name} dismiss={deposit.dismiss} />
      )}
      {found && stage === "unexported" && (
        <Button id="export" class="primary" task={task} work={() => exportIt(found.token)}>
          Export on {client.l1.chain.name}
        </Button>
      )}
      {found && stage === "exported" && (
        <>
          <Field id="amount" label="Amount" inputMode="decimal" placeholder="0.0" value={amount} set={setAmount} />
          <div class="pair">
            <Button id="wrap" class="primary" task={task} work={() => convert(found, true)}>
              Wrap
            </Button>
            <Button id="unwrap" task={task} work={() => convert(found, false)}>
              Unwrap
            </Button>
          </div>
          <div class="links">
            <a class="link" href={`#withdrawal/${found.mirror.l1}`}>
              Withdraw the mirror
            </a>
            {site.destinations.length > 0 && (
              <a class="link" href={`#transfer/${found.mirror.l1}`}>
                Transfer it
              </a>
            )}
            <Button id="watch" class="link" task={task} work={() => watchToken(session, found.mirror.l2)}>
              Add it to my wallet
            </Button>
          </div>
        </>
      )}
      <Outcome task={task} />
    </div>
  );
}
