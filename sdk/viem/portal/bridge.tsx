// The form of a deposit, a withdrawal or a transfer.
import { type ChainClient, RiskError, type WithdrawalCost, formatDuration, getAssetBalance } from "@tandem/viem";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { formatUnits } from "viem";
import type { History, Item } from "./history.js";
import { useLoaded, useTask } from "./hooks.js";
import { Origin } from "./mirror.js";
import { MODE_MS, type Mode, arrivalText, checkStandstill, isHeldUp, modeText, useMode } from "./mode.js";
import { Button, Consent, Facts, Field, Notice, Outcome, useAssetFields, userOf, watchToken } from "./parts.js";
import { QuestionNotice, checkNoQuestion } from "./questions.js";
import type { Session } from "./settings.js";
import { useSpeed } from "./speed.js";
import { formatAmount, formatEstimate, readAddress, readAmount } from "./text.js";
import { useOpenQuestion } from "./unanswered.js";

export const VERBS = { deposit: "Deposit", withdrawal: "Withdraw", transfer: "Transfer" };

function timeText(type: Item["type"], mode: Mode, entered?: Mode): string | undefined {
  if (type === "deposit" || isHeldUp(mode)) return arrivalText(mode);
  if (entered && isHeldUp(entered)) return arrivalText(entered);
  const then = type === "transfer" ? "a relay" : "your claim";
  return mode.value && `${formatDuration(mode.value.finalitySeconds)} after the proof, then ${then}`;
}

function costRows({ client }: Session, cost: WithdrawalCost, isFast: boolean): Record<string, string> {
  const { chain } = client.l1,
    { fee, claimGas, claimFee, collectFee } = cost,
    gas = formatAmount(claimGas, { ...chain.nativeCurrency, decimals: 0, symbol: "gas" });
  if (isFast) return { "Claim, if nobody fills it": formatEstimate(collectFee, chain.nativeCurrency) };
  return {
    [`Fee on ${client.chain.name}`]:
      fee === undefined ? "known once you hold this token" : formatEstimate(fee, client.chain.nativeCurrency),
    [`Claim on ${chain.name}`]: `${formatEstimate(claimFee, chain.nativeCurrency)}: ${gas} at today's price`,
  };
}

type Props = {
  type: Item["type"];
  /** A token's address on L1, with which the form begins. */
  preset?: string;
  session: Session;
  history: History;
  mode: Mode;
};

export function BridgeForm({ type, preset, session, history, mode }: Props): JSX.Element {
  const { client, others, site, user } = session,
    task = useTask(),
    question = useOpenQuestion(session, type),
    asset = useAssetFields(session, "l1", preset),
    token = asset.token.value;
  const [recipient, setRecipient] = useState(""),
    [chosen, choose] = useState(0),
    [consent, setConsent] = useState<{ terms: string; waits: boolean }>(),
    [doubt, setDoubt] = useState<{ payee: string; unless: string; isTrusted: boolean }>();
  const destination = type === "transfer" ? others.find(({ chain }) => !chosen || chain.id === chosen) : undefined;
  const from: ChainClient = type === "deposit" ? client.l1 : client;
  const target: ChainClient | undefined = type === "deposit" ? client : type === "withdrawal" ? client.l1 : destination;
  const speed = useSpeed(session, { token, destination, amountText: asset.amount });
  const theirs = useMode(destination),
    entered = type === "transfer" ? theirs : type === "deposit" ? mode : undefined;
  // Consent is for one chain, and lapses if its risks change or it comes to a standstill.
  const terms = JSON.stringify([target?.chain.id, entered?.value?.risks]),
    waits = Boolean(entered?.value?.standstill),
    accepted = consent?.terms === terms && (consent.waits || !waits);
  // Trust is for one address on one chain, and is asked for only after a refusal.
  const payee = JSON.stringify([type, target?.chain.id, token?.l1, recipient.trim()]),
    doubted = doubt?.payee === payee ? doubt : undefined;
  const balances = useLoaded(
    async () =>
      user &&
      token &&
      target &&
      Promise.all(
        [from, target].map((side) => getAssetBalance(side, { token: side === client.l1 ? token.l1 : token.l2 })),
      ),
    [client, target, token],
  );
  const fee = useLoaded(
    async () => type === "deposit" && token && client.estimateDepositFee({ token: token.l1 }),
    [token],
    () => true,
    MODE_MS,
  );
  const cost = useLoaded(
    async () => type === "withdrawal" && token && client.estimateWithdrawalCost({ token: token.l1 }),
    [client, token],
    () => true,
    MODE_MS,
  ).value;
  const [have, haveThere] = balances.value ?? [];
  if (!target) return <Notice text="The other chain does not answer." />;

  async function submit(): Promise<string> {
    userOf(session);
    checkNoQuestion(question.isOpen);
    const token = await asset.read(),
      to = recipient.trim() ? readAddress(recipient, "recipient") : undefined;
    const parameters = {
      token: token.l1,
      amount: readAmount(asset.amount, token),
      to,
      trustRecipient: doubted?.isTrusted,
    };
    if (entered?.error && !accepted) throw new Error(`${entered.error} Nothing was sent.`);
    if (entered && !accepted) throw new Error("Accept the risks above first.");
    if (entered && !consent?.waits) await checkStandstill(destination ?? client);
    const fast = await speed.confirm(token, parameters.amount);
    try {
      await history.recording(type, task.onStep, { to }, (onStep) =>
        destination
          ? client.transferToChain({ ...parameters, onStep, destination, fast })
          : type === "deposit"
            ? client.deposit({ ...parameters, onStep })
            : client.withdraw({ ...parameters, onStep, fast }),
      );
    } catch (error) {
      if (error instanceof RiskError && error.option === "trustRecipient")
        setDoubt({ payee, unless: error.unless, isTrusted: false });
      throw error;
    }
    asset.setAmount("");
    return `Your ${type} of ${formatAmount(parameters.amount, token)} is on its way. ${type === "withdrawal" && !fast ? "Claim" : "Follow"} it under Activity.`;
  }
  const side = (label: string, { chain }: ChainClient, balance?: bigint) => (
    <div>
      <small>{label}</small>
      <strong>{chain.name}</strong>
      <small>{token && balance !== undefined ? formatAmount(balance, token) : "–"}</small>
    </div>
  );

  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        task.run(submit);
      }}
    >
      {destination && others.length > 1 && (
        <label class="field">
          Destination
          <select value={destination.chain.id} onChange={(event) => choose(Number(event.currentTarget.value))}>
            {others.map(({ chain }) => (
              <option key={chain.id} value={chain.id}>
                {chain.name} ({chain.id})
              </option>
            ))}
          </select>
        </label>
      )}
      <div class="route">
        {side("From", from, have)}
        <span aria-hidden="true">→</span>
        {side("To", target, haveThere)}
      </div>
      {asset.fields}
      <Origin session={session} token={token} />
      {token?.l1 && (
        <div class="links">
          {have !== undefined && (
            <button type="button" class="link" onClick={() => asset.setAmount(formatUnits(have, token.decimals))}>
              Use my whole balance
            </button>
          )}
          <Button id="watch" class="link" task={task} work={() => watchToken(session, token.l2)}>
            Add the token to my wallet
          </Button>
        </div>
      )}
      <Field
        id="recipient"
        label={`Recipient on ${target.chain.name}`}
        placeholder="Your own address"
        value={recipient}
        set={setRecipient}
      />
      {type !== "deposit" && site.fillers.length > 0 && speed.fields}
      <Facts
        rows={{
          ...speed.rows,
          [speed.isFast ? "Standard time" : "Time"]: timeText(type, mode, entered),
          Cost:
            type === "deposit"
              ? typeof fee.value === "bigint" && `${formatAmount(fee.value, from.chain.nativeCurrency)} and gas`
              : !cost &&
                `gas now, and on ${client.l1.chain.name} ${destination ? "unless a relayer pays" : "for the claim"}`,
          ...(speed.isFast && { Cost: "the fee and gas" }),
          ...(cost && costRows(session, cost, speed.isFast)),
        }}
      />
      {speed.note}
      {[
        ...(theirs.value?.warnings.map((text) => `${target.chain.name}: ${text}`) ?? []),
        theirs.error ?? balances.error,
      ].map((text) => (
        <Notice key={text} text={text} />
      ))}
      {entered?.value && (
        <div class="risks">
          <h3>
            What you can lose on {target.chain.name}, a {modeText(entered.value)}
          </h3>
          <ul>
            {entered.value.risks.map((risk) => (
              <li key={risk}>{risk}</li>
            ))}
          </ul>
          <Consent
            accepted={accepted}
            set={(yes) => setConsent(yes ? { terms, waits } : undefined)}
            text={`I understand these risks${waits ? ", and that my money waits until the chain goes on" : ""}.`}
          />
        </div>
      )}
      {doubted && (
        <Consent
          id="trusted"
          accepted={doubted.isTrusted}
          set={(isTrusted) => setDoubt({ ...doubted, isTrusted })}
          text={`Pay this contract all the same: I know that ${doubted.unless}.`}
        />
      )}
      {question.isOpen && <QuestionNotice what={`a ${type}`} chain={from.chain.name} dismiss={question.dismiss} />}
      <button id="send" class="primary" aria-disabled={task.state === "busy"}>
        {VERBS[type]} to {target.chain.name}
      </button>
      <Outcome task={task} />
    </form>
  );
}
