// One pool, and the user's stake in it.
import { type Pool, type PoolPay, type PoolPosition, type StepName, formatDuration } from "@tandem/viem";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { type Address, formatUnits, getAddress, isAddress } from "viem";
import { useLoaded, useTask } from "./hooks.js";
import { AddressOn, Button, Consent, Facts, Field, Notice, Outcome, userOf } from "./parts.js";
import { PoolList, STAGES, termsOf } from "./pools.js";
import { useQuestions } from "./questions.js";
import type { Session } from "./settings.js";
import { ETHER, formatDate, formatEther, formatShare, readAmount, short } from "./text.js";

/** It takes many requests to read. */
const PAY_MS = 300_000;

/** Consent lapses if these change. */
const agreedOf = ({ commission, announced, risks }: Pool) => JSON.stringify([commission, announced?.commission, risks]);

function endText({ stage, isSharedOut, penalty, operatorStake, totals, unbondsAt }: Pool): string | undefined {
  if (stage === "open") return undefined;
  const cause =
    stage === "slashed" ? "This pool's key has signed twice, and the pool has ended." : "This pool has ended.";
  if (isSharedOut) return `${cause} What is left of its stake can be claimed.`;
  const loss =
    penalty > operatorStake
      ? `after the operator's stake, delegators lose ${formatShare(penalty - operatorStake, totals.staked + totals.redeeming - operatorStake)}`
      : "the operator's stake covers it";
  return [
    cause,
    stage === "slashed" && `The penalty is ${formatEther(penalty)} so far, and ${loss}. Further evidence can raise it.`,
    `The stake returns without a redemption${unbondsAt ? `, not before ${formatDate(unbondsAt)}` : ", once it has unbonded"}.`,
  ]
    .filter(Boolean)
    .join(" ");
}

function positionRows(pool: Pool, own: PoolPosition, pay?: PoolPay): Record<string, string | false | undefined> {
  const when = pool.stage === "open" && pool.unbondsAt ? `, not before ${formatDate(pool.unbondsAt)}` : "";
  return {
    Waiting: own.waiting > 0n && `${formatEther(own.waiting)}, which earns and risks nothing`,
    Staked: formatEther(own.staked),
    Redeeming: own.redeeming > 0n && formatEther(own.redeeming) + when,
    Claimable: formatEther(own.claimable),
    "Pay not collected":
      pay &&
      pay.part > 0n &&
      `${formatEther(pay.part)}, ${pay.isWorthGas ? "which a claim collects" : "not worth its gas yet"}`,
  };
}

function Position({ session, pool, own }: { session: Session; pool: Pool; own: PoolPosition }): JSX.Element {
  const { client } = session,
    task = useTask(),
    options = { pool: pool.address, onStep: task.onStep },
    sends = (send: () => Promise<unknown>, text: string) => () => send().then(() => text);
  const pay = useLoaded(
    () => client.getPoolPay(options),
    [client],
    () => true,
    PAY_MS,
  ).value;
  const isLeaving = own.redeeming > 0n || (pool.stage !== "open" && own.staked > 0n),
    isPushDue = isLeaving && pool.due.push,
    isAdmissionDue = own.waiting > 0n && pool.due.admission;
  return (
    <div class="risks" id="position">
      <h3>Your position</h3>
      <Facts rows={positionRows(pool, own, pay)} />
      <Notice text={isPushDue ? "Your stake's return waits for a step that anybody can take." : undefined} />
      {pay?.isComplete === false && (
        <Notice text="Older pay than this page searches may wait too. The command tandem pool claim --all collects it." />
      )}
      <div class="pair">
        {own.waiting > 0n && (
          <Button id="take-back" task={task} work={sends(() => client.takeBackFromPool(options), "Taken back.")}>
            Take back
          </Button>
        )}
        {(isPushDue || isAdmissionDue) && (
          <Button id="push" task={task} work={sends(() => client.pushPool(options), "The step is taken.")}>
            {isPushDue ? "Take that step" : "Stake what waits"}
          </Button>
        )}
        {(own.claimable > 0n || pay?.isWorthGas) && (
          <Button id="claim" class="primary" task={task} work={sends(() => client.claimFromPool(options), "Claimed.")}>
            Claim
          </Button>
        )}
      </div>
      <Outcome task={task} />
    </div>
  );
}

function PoolForm({ session, address }: { session: Session; address: Address }): JSX.Element {
  const { client, site, user } = session,
    id = { pool: address },
    task = useTask(),
    questions = useQuestions(session, "l1", address, task.onStep);
  const [typed, setTyped] = useState(""),
    [agreed, agree] = useState<string>();
  const { value, error } = useLoaded(
    () => Promise.all([client.getPool(id), user && client.getPoolPosition(id), user && client.l1.getBalance(user)]),
    [client],
  );
  const back = <a href="#delegate">All pools</a>;
  if (!value) {
    return (
      <div class="stack">
        {error ? <Notice text={error} /> : <p class="empty">Loading…</p>}
        {back}
      </div>
    );
  }
  const [pool, own, balance] = value,
    isOpen = pool.stage === "open",
    leaving = formatDuration(pool.unbondSeconds);

  function amountToSend(): bigint {
    userOf(session);
    questions.check();
    return readAmount(typed, ETHER);
  }
  const payment = (name: StepName, amount: bigint) => ({ name, contract: address, amount, shown: formatEther(amount) });
  async function delegate(): Promise<string> {
    const amount = amountToSend();
    if (agreed !== agreedOf(pool)) throw new Error("Accept the risks above first.");
    if (agreed !== agreedOf(await client.getPool(id))) throw new Error("The commission has changed. Nothing was sent.");
    await questions.noting(payment("delegation", amount), (onStep) =>
      client.depositToPool({ ...id, amount, onStep }),
    );
    setTyped("");
    return `You have delegated ${formatEther(amount)}.`;
  }
  async function redeem(): Promise<string> {
    const amount = amountToSend();
    await questions.noting(payment("redemption", amount), (onStep) =>
      client.redeemFromPool({ ...id, amount, onStep }),
    );
    setTyped("");
    return `You have redeemed ${formatEther(amount)}. Claim it here once it has unbonded.`;
  }
  const on = { site, chainId: site.chain.sourceId };

  return (
    <div class="stack" id="delegate">
      <div class="spread">
        <h3>
          Pool {short(address)} <span class={isOpen ? "good" : "bad"}>{STAGES[pool.stage]}</span>
        </h3>
        {back}
      </div>
      <Notice text={error} />
      <Notice text={endText(pool)} />
      <Facts
        rows={{
          Pool: <AddressOn {...on} address={address} />,
          Validator: <code>{pool.validator}</code>,
          Operator: <AddressOn {...on} address={pool.operator} />,
          ...termsOf(pool),
          "Staked at once": pool.roomAtOnce < pool.room && `${formatEther(pool.roomAtOnce)}; more waits in the pool`,
          Leaving: isOpen && `takes at least ${leaving}`,
        }}
      />
      {own && <Position session={session} pool={pool} own={own} />}
      {questions.notices}
      {isOpen && (
        <>
          <Field id="amount" label="Amount in ETH" inputMode="decimal" placeholder="0.0" value={typed} set={setTyped} />
          {own && (
            <div class="links">
              <small>
                You have {formatEther(balance ?? 0n)} on {client.l1.chain.name}
              </small>
              {own.staked > 0n && (
                <button type="button" class="link" onClick={() => setTyped(formatUnits(own.staked, ETHER.decimals))}>
                  Use my whole stake
                </button>
              )}
            </div>
          )}
          <div class="risks">
            <h3>What you can lose in this pool</h3>
            <ul>
              {pool.risks.map((risk) => (
                <li key={risk}>{risk}</li>
              ))}
            </ul>
            <Consent
              accepted={agreed === agreedOf(pool)}
              set={(yes) => agree(yes ? agreedOf(pool) : undefined)}
              text={`I understand these risks, and that leaving takes at least ${leaving}.`}
            />
          </div>
          <div class="pair">
            <Button id="send" class="primary" task={task} work={delegate}>
              Delegate
            </Button>
            {own && own.staked > 0n && (
              <Button id="redeem" task={task} work={redeem}>
                Redeem
              </Button>
            )}
          </div>
        </>
      )}
      <Outcome task={task} />
    </div>
  );
}

/** `pool` is from the page's address, so it may be anything. */
export function Delegation({ session, pool }: { session: Session; pool?: string }): JSX.Element {
  if (pool && isAddress(pool)) return <PoolForm key={pool} session={session} address={getAddress(pool)} />;
  return (
    <>
      <Notice text={pool && "This link has no pool's address, or one with a wrong checksum."} />
      <PoolList session={session} />
    </>
  );
}
