// The chain's pools, to choose one from.
import type { Pool, PoolPosition } from "@tandem/viem";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useLoaded, useTask } from "./hooks.js";
import { Facts, Field, Notice, Outcome } from "./parts.js";
import type { Session } from "./settings.js";
import { formatDate, formatEther, formatShare, readAddress, short } from "./text.js";

export const STAGES = { open: "Open", ended: "Ended", slashed: "Slashed" };
const LIST_MS = 60_000;

const formatCommission = (commission: number) => formatShare(BigInt(commission), 10_000n);

export function termsOf(pool: Pool): Record<string, string | false> {
  const { stage, announced, totals, operatorStake } = pool,
    isOpen = stage === "open";
  return {
    Weight: isOpen && `${formatShare(pool.weight, pool.totalWeight)} of the chain's`,
    Commission:
      isOpen &&
      formatCommission(pool.commission) +
        (announced ? `, and ${formatCommission(announced.commission)} from ${formatDate(announced.time)}` : ""),
    "Operator's stake": !pool.isSharedOut && `${formatEther(operatorStake)} of ${formatEther(totals.staked)}`,
    Room: isOpen && (pool.room > 0n ? formatEther(pool.room) : "none"),
  };
}

const sumOf = ({ waiting, staked, redeeming, claimable }: PoolPosition) => waiting + staked + redeeming + claimable;

/** The user's first. One that has ended concerns only those who have something in it. */
async function load({ client, user }: Session): Promise<{ pool: Pool; own: bigint }[]> {
  const rows = [];
  for (const pool of await client.listPools()) {
    const own = user ? sumOf(await client.getPoolPosition({ pool: pool.address })) : 0n;
    if (own > 0n || pool.stage === "open") rows.push({ pool, own });
  }
  return rows.sort((a, b) => Number(b.own > 0n) - Number(a.own > 0n));
}

export function PoolList({ session }: { session: Session }): JSX.Element {
  const { value, error } = useLoaded(
      () => load(session),
      [session.client],
      () => true,
      LIST_MS,
    ),
    [typed, setTyped] = useState(""),
    task = useTask();
  async function open(): Promise<string> {
    location.hash = `delegate/${readAddress(typed, "pool")}`;
    return "";
  }
  return (
    <div class="stack" id="pools">
      <p>
        Stake ether on {session.client.l1.chain.name} with a validator, and share its pay and its risk. Anybody can open
        a pool, and this list vouches for no operator.
      </p>
      <Notice text={error} />
      {!value && !error && <p class="empty">Loading…</p>}
      {value?.length === 0 && <p class="empty">No pool is open.</p>}
      <ul>
        {value?.map(({ pool, own }) => (
          <li key={pool.address} class="item">
            <div class="spread">
              <a href={`#delegate/${pool.address}`}>
                <strong>Pool {short(pool.address)}</strong>
              </a>
              <span class={pool.stage === "open" ? "good" : "bad"}>{STAGES[pool.stage]}</span>
            </div>
            <Facts rows={{ Validator: short(pool.validator), ...termsOf(pool), Yours: own > 0n && formatEther(own) }} />
          </li>
        ))}
      </ul>
      <form
        class="search"
        onSubmit={(event) => {
          event.preventDefault();
          task.run(open);
        }}
      >
        <Field id="pool" label="A pool's address" placeholder="0x…" value={typed} set={setTyped} />
        <button id="open">Open</button>
      </form>
      <Outcome task={task} />
    </div>
  );
}
