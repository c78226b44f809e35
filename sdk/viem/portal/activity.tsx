import {
  NotInBlockError,
  RiskError,
  type Timeline,
  type TokenMetadata,
  followTransaction,
  formatDuration,
  getTokenMetadata,
} from "@tandem/viem";
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { getAddress, isAddressEqual, isHash, zeroAddress } from "viem";
import { getBlock, getTransactionReceipt } from "viem/actions";
import { type History, type Item, keyOf } from "./history.js";
import { once, useLoaded, useTask } from "./hooks.js";
import { AddressOn, Button, Consent, Explored, Facts, Field, Notice, Outcome, userOf } from "./parts.js";
import { type View, viewOf } from "./progress.js";
import type { Session } from "./settings.js";
import { Steps, When } from "./steps.js";
import { explain, formatAmount, readAddress, short } from "./text.js";

type Props = { session: Session; history: History; standstill?: string };
/** Each unfinished row polls both chains. */
const PAGE_ROWS = 10;
/** Estimates age, and an endpoint may have lacked a log. */
const TIMELINE_MS = 60_000;

/** The chain that has the item's transaction. */
const sourceOf = ({ client, others }: Session, item: Item) =>
  item.type === "deposit" ? client.l1 : [client, ...others].find(({ chain }) => chain.id === item.chain);

/** With the time of its transaction's block. It counts as the oldest if the endpoint does not give that. */
async function dated(session: Session, item: Item): Promise<Item> {
  const source = sourceOf(session, item),
    receipt = source && "hash" in item.id && (await getTransactionReceipt(source, item.id).catch(() => undefined)),
    block = receipt && (await getBlock(source, { blockNumber: receipt.blockNumber }).catch(() => undefined));
  return { ...item, timeMs: block ? 1000 * Number(block.timestamp) : 0 };
}

/** Until a block has the item's transaction, which may have been sent before the page was opened. Returns its fate. */
function useFate({ session, history }: Props, item: Item, isMissing: boolean): string | undefined {
  const [fate, setFate] = useState<string>();
  useEffect(() => {
    const source = sourceOf(session, item);
    if (!isMissing || !source || !("hash" in item.id)) return;
    const { id } = item,
      leaving = new AbortController();
    setFate("Waiting for it to be in a block");
    followTransaction(source, { hash: id.hash, signal: leaving.signal }).then(
      ({ receipt, cancelled }) => {
        setFate(cancelled ? "Cancelled in your wallet" : undefined);
        if (cancelled || receipt.transactionHash === id.hash.toLowerCase()) return;
        history.add({ ...item, id: { ...id, hash: receipt.transactionHash } });
        history.remove(item);
      },
      (error: unknown) => leaving.signal.aborted || setFate(explain(error)),
    );
    return () => leaving.abort();
  }, [isMissing]);
  return isMissing ? fate : undefined;
}

function amountText({ amount, isAtLeast }: View, token: TokenMetadata): string {
  return amount === undefined ? token.symbol : `${isAtLeast ? "at least " : ""}${formatAmount(amount, token)}`;
}

function feeText({ order, stage, isAtLeast }: View, token: TokenMetadata): string | undefined {
  const condition = stage === "filled" ? "" : isAtLeast ? ", if filled" : ", not charged";
  return order && formatAmount(order.fee, token) + condition;
}

const pastOf = (timeline: Timeline = {}): Timeline =>
  Object.fromEntries(Object.entries(timeline).filter(([, moment]) => moment && "time" in moment));

function Row({ session, history, standstill, item }: Props & { item: Item }): JSX.Element {
  const { client, others, site } = session,
    l1 = site.chain.sourceId,
    task = useTask(),
    [redirect, setRedirect] = useState(""),
    [doubt, setDoubt] = useState<{ payee: string; unless: string; isTrusted: boolean }>(),
    doubted = doubt?.payee === redirect ? doubt : undefined;
  const {
    value: view,
    error,
    cause,
  } = useLoaded(
    () => viewOf(session, item),
    [client, others.length],
    ({ done, steps }) => done < steps.length,
  );
  const fate = useFate({ session, history }, item, cause instanceof NotInBlockError);
  const token = useLoaded(
    async () => view && getTokenMetadata(client.l1, { address: view.token }),
    [view?.token],
    once,
  ).value;
  const unlisted = view && ![zeroAddress, ...site.tokens].some((listed) => isAddressEqual(listed, view.token));
  const action = view?.blocked ? undefined : view?.action,
    finished = view && view.done === view.steps.length;
  const loaded = useLoaded(
    async () => view?.timeline(),
    [view?.stage, view?.title, view?.blocked],
    (found) => Boolean(view && !finished && found),
    TIMELINE_MS,
  ).value;
  // The dates stay while those of a new stage are looked up.
  const known = useRef(loaded),
    timeline = (known.current = loaded ?? known.current);
  // A committed batch settles without the chain.
  const heldUp = view && ["confirming", "queued", "included"].includes(view.stage) ? standstill : undefined;
  const steps = view && <Steps site={site} view={view} timeline={heldUp || error ? pastOf(timeline) : timeline} />;
  async function act(): Promise<string> {
    userOf(session);
    if (!action) return "";
    const redirectTo = redirect.trim() ? readAddress(redirect, "recipient") : undefined,
      what = view && token ? amountText(view, token) : "it";
    const options = { onStep: task.onStep, redirectTo, trustRecipient: doubted?.isTrusted };
    await action.run(options).catch((error: unknown) => {
      if (error instanceof RiskError) setDoubt({ payee: redirect, unless: error.unless, isTrusted: false });
      throw error;
    });
    return `You have ${action.done} ${what}${redirectTo ? ` to ${short(redirectTo)}` : ""}.`;
  }
  return (
    <li class={`item ${view?.failed ? "failed" : finished ? "finished" : ""}`}>
      <div class="spread">
        <h3>{view?.title ?? `Your ${item.type}`}</h3>
        <strong>{view && token && amountText(view, token)}</strong>
      </div>
      {unlisted && <small class="tag">Unlisted token {short(getAddress(view.token))}</small>}
      {!finished && steps}
      <div class="spread">
        <span class="stage" aria-live="polite">
          {view?.text ?? fate ?? error ?? "Looking it up…"}
        </span>
        {finished && <When moment={timeline?.[view.steps.at(-1)![0]]} />}
        {view && view.secondsLeft > 0 && !view.blocked && !heldUp && !error && (
          <small>
            {view.isLowerBound ? "at least" : "about"} {formatDuration(view.secondsLeft)} left
          </small>
        )}
      </div>
      <Notice text={view && (error ?? view.blocked ?? heldUp)} />
      {action && doubted && (
        <Consent
          id={`trusted-${keyOf(item)}`}
          accepted={doubted.isTrusted}
          set={(isTrusted) => setDoubt({ ...doubted, isTrusted })}
          text={`Pay this contract all the same: I know that ${doubted.unless}.`}
        />
      )}
      {action && (
        <Button class="primary" task={task} work={act}>
          {action.label}
          {redirect.trim() && ` to ${short(redirect.trim())}`}
        </Button>
      )}
      <Outcome task={task} />
      <details>
        <summary>Details</summary>
        <div class="stack">
          {finished && steps}
          <Facts
            rows={{
              Transaction:
                "hash" in item.id ? (
                  <Explored site={site} chainId={item.type === "deposit" ? l1 : item.chain} path={`tx/${item.id.hash}`}>
                    <code>{item.id.hash}</code>
                  </Explored>
                ) : (
                  `message ${item.id.index} of batch ${item.id.batch}`
                ),
              Recipient: view?.to && <AddressOn site={site} chainId={view.toChain} address={view.to} />,
              "Filler's fee": view && token && feeText(view, token),
              "In its escrow": view?.order?.escrowed && token ? formatAmount(view.order.escrowed, token) : undefined,
              Token: view && view.token !== zeroAddress && <AddressOn site={site} chainId={l1} address={view.token} />,
            }}
          />
          {action?.redirects && (
            <Field label="Pay another address instead" placeholder="0x…" value={redirect} set={setRedirect} />
          )}
          <div class="links">
            <button class="link" onClick={() => history.remove(item)}>
              Remove from this list
            </button>
          </div>
        </div>
      </details>
    </li>
  );
}

async function findByHash({ session, history }: Props, hash: string): Promise<string> {
  if (!isHash(hash)) throw new Error("A transaction hash is 0x and 64 hex digits.");
  const id = { hash },
    chain = session.site.chain.id,
    sources = [session.client, ...session.others];
  const guesses: Item[] = [
    { type: "deposit", chain, id },
    { type: "withdrawal", chain, id },
    ...sources.map((source) => ({ type: "transfer" as const, chain: source.chain.id, id })),
  ];
  const found = await Promise.any(guesses.map((item) => viewOf(session, item).then(() => dated(session, item)))).catch(
    ({ errors }: AggregateError) => {
      throw new Error(`Nothing was found. ${errors.slice(0, 2).map(explain).join(" ")}`);
    },
  );
  history.add(found);
  // A contract can send several messages in one transaction. A fast withdrawal is followed by its order.
  for (let index = 0; found.type !== "deposit";) {
    const next: Item = { ...found, id: { hash, index } },
      view = await viewOf(session, next).catch(() => undefined);
    if (!view) break;
    history.add(next);
    index += view.order && found.type === "withdrawal" ? 2 : 1;
  }
  return "Found it.";
}

async function findByAddress({ session, history }: Props): Promise<string> {
  const to = userOf(session).address;
  let count = 0,
    gap = "";
  const onGap = () => (gap = " A node began with a snapshot, so older withdrawals or transfers may be missing.");
  for (const source of [session.client, ...session.others]) {
    for (const type of source === session.client ? (["withdrawal", "transfer"] as const) : (["transfer"] as const)) {
      for await (const id of source.listMessages({ type, to, onGap })) {
        history.add(await dated(session, { type, chain: source.chain.id, id }));
        count++;
      }
    }
  }
  const { client, site } = session,
    { ids, fromBlock } = await client.listDeposits({ address: to });
  for (const id of ids) history.add(await dated(session, { type: "deposit", chain: site.chain.id, id }));
  const limit = fromBlock > 0n ? ` Deposits before block ${fromBlock} of L1 are found only by their hash.` : "";
  return `Found ${count + ids.length || "none"} for your address.${limit}${gap}`;
}

export function Activity(props: Props): JSX.Element {
  const { session, history } = props,
    { items } = history,
    task = useTask(),
    [hash, setHash] = useState(""),
    [rows, setRows] = useState(PAGE_ROWS);
  const sought = hash.trim().toLowerCase(),
    shown = items.filter(({ id }, i) => i < rows || ("hash" in id && id.hash.toLowerCase() === sought));
  async function find(): Promise<string> {
    for (const item of items.filter(({ timeMs }) => timeMs === undefined).reverse())
      history.add(await dated(session, item));
    return sought ? findByHash(props, sought) : findByAddress(props);
  }
  return (
    <section class="card" id="activity">
      <h2>Activity</h2>
      {items.length === 0 && (
        <p class="empty">
          {session.user ? "What you send appears here." : "Connect a wallet to see what you have sent."}
        </p>
      )}
      <ul>
        {shown.map((item) => (
          <Row key={keyOf(item)} item={item} {...props} />
        ))}
      </ul>
      {items.length > shown.length && <button onClick={() => setRows(rows + PAGE_ROWS)}>Show older ones</button>}
      <form
        onSubmit={(event) => {
          event.preventDefault();
          task.run(find);
        }}
      >
        <div class="search">
          <Field
            id="hash"
            label="Find by hash, or leave empty to search by your address"
            placeholder="0x…"
            value={hash}
            set={setHash}
          />
          <button id="find" aria-disabled={task.state === "busy"}>
            Search
          </button>
        </div>
        <Outcome task={task} />
      </form>
    </section>
  );
}
