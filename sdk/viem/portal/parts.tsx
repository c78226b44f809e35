// What the forms share.
import type { BridgedToken, TokenMetadata } from "@tandem/viem";
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { type Address, getAddress, zeroAddress } from "viem";
import { type Loaded, type Task, once, useLoaded } from "./hooks.js";
import type { Session, Site, User } from "./settings.js";
import { readAddress, short } from "./text.js";

export type Token = TokenMetadata & { l1?: Address; l2: Address };

export function userOf({ user }: Session): User {
  if (!user) throw new Error("Connect a wallet first.");
  return user;
}

export async function watchToken(session: Session, address: Address): Promise<string> {
  userOf(session);
  const { symbol, decimals } = await session.client.getTokenMetadata({ address });
  return (await session.client.watchAsset({ type: "ERC20", options: { address, symbol, decimals } }))
    ? "Added to your wallet."
    : "";
}

export const Outcome = ({ task }: { task: Task }): JSX.Element => (
  <p role="status" class={`outcome ${task.state}`}>
    {task.text}
  </p>
);
export const Notice = ({ text }: { text?: string }): JSX.Element | null => (text ? <p class="notice">{text}</p> : null);

type ExploredProps = { site: Site; chainId?: number; path: string; children: ComponentChildren };

/** A link to that chain's explorer (EIP-3091), if the operator has named one. */
export function Explored({ site, chainId, path, children }: ExploredProps): JSX.Element {
  const { id, sourceId } = site.chain,
    base = chainId && (chainId === id ? site.explorer : chainId === sourceId && site.l1Explorer);
  if (!base) return <span>{children}</span>;
  return (
    <a href={`${base.replace(/\/+$/, "")}/${path}`} target="_blank" rel="noreferrer">
      {children}
    </a>
  );
}

export function AddressOn({ address, ...on }: { site: Site; chainId?: number; address: Address }): JSX.Element {
  return (
    <Explored {...on} path={`address/${address}`}>
      <code>{getAddress(address)}</code>
    </Explored>
  );
}

type ButtonProps = {
  task: Task;
  work: () => Promise<string>;
  id?: string;
  class?: string;
  children: ComponentChildren;
};

/** Never `disabled`, which would take the keyboard's focus away. */
export function Button({ task, work, ...rest }: ButtonProps): JSX.Element {
  return <button type="button" aria-disabled={task.state === "busy"} onClick={() => task.run(work)} {...rest} />;
}

type FieldProps = {
  label: string;
  value: string;
  set: (value: string) => void;
  id?: string;
  placeholder?: string;
  inputMode?: "decimal";
};

export function Field({ label, set, ...rest }: FieldProps): JSX.Element {
  return (
    <label class="field">
      {label}
      <input autocomplete="off" spellcheck={false} onInput={(event) => set(event.currentTarget.value)} {...rest} />
    </label>
  );
}

type ConsentProps = { id?: string; accepted: boolean; set: (accepted: boolean) => void; text: string };

export function Consent({ id = "accepted", accepted, set, text }: ConsentProps): JSX.Element {
  return (
    <label class="consent">
      <input id={id} type="checkbox" checked={accepted} onChange={() => set(!accepted)} />
      {text}
    </label>
  );
}

export function Facts({ rows }: { rows: Record<string, ComponentChildren> }): JSX.Element {
  return (
    <dl>
      {Object.entries(rows).map(
        ([name, value]) =>
          value && (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{value}</dd>
            </div>
          ),
      )}
    </dl>
  );
}

type AssetFields = {
  token: Loaded<Token | undefined>;
  read: () => Promise<Token>;
  amount: string;
  setAmount: (text: string) => void;
  fields: JSX.Element;
};

/** Fields for an amount and its token. An unlisted token is typed by its address on `layer`, or `preset`. */
export function useAssetFields({ client, site }: Session, layer: "l1" | "l2", preset = ""): AssetFields {
  const [choice, choose] = useState(preset && "other"),
    [typed, setTyped] = useState(preset),
    [amount, setAmount] = useState(""),
    other = choice === "other";
  const listed = useLoaded<BridgedToken[]>(
    async () => {
      const found = await Promise.allSettled(site.tokens.map((address) => client.getBridgedToken({ address })));
      return found.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
    },
    [site],
    (found) => found.length < site.tokens.length,
  );
  async function read(): Promise<Token> {
    if (!choice) return { ...site.chain.nativeCurrency, l2: zeroAddress };
    const address = readAddress(other ? typed : choice, "token");
    return layer === "l1" || !other
      ? client.getBridgedToken({ address })
      : { ...(await client.getTokenMetadata({ address })), l2: address };
  }
  const token = useLoaded(async () => (other && !typed ? undefined : read()), [choice, typed], once);
  const fields = (
    <>
      <div class="pair">
        <Field id="amount" label="Amount" inputMode="decimal" placeholder="0.0" value={amount} set={setAmount} />
        <label class="field">
          Asset
          <select id="asset" value={choice} onChange={(event) => choose(event.currentTarget.value)}>
            <option value="">ETH</option>
            {listed.value?.map(({ l1, symbol }) => (
              <option key={l1} value={l1}>
                {symbol} ({short(l1)})
              </option>
            ))}
            <option value="other">Other token…</option>
          </select>
        </label>
      </div>
      {other && (
        <Field
          id="token"
          label={`Token's address on ${(layer === "l1" ? client.l1 : client).chain.name}`}
          placeholder="0x…"
          value={typed}
          set={setTyped}
        />
      )}
      {other && token.value && (
        <p class="notice">
          This token calls itself “<bdi>{token.value.name}</bdi>”. Anybody can choose any name, so check its address. Do
          not move a token that rebases or takes a fee on top: you could lose it.
        </p>
      )}
      <Notice text={token.error} />
    </>
  );
  return { token, read, amount, setAmount, fields };
}
