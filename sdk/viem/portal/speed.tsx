// The choice between a standard and a fast withdrawal or transfer, with the best offer of the operator's fillers.
import { type FastOptions, type Offer, bestOffer } from "@tandem/viem";
import type { JSX } from "preact";
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { getAddress } from "viem";
import { REFRESH_MS, useLoaded } from "./hooks.js";
import { Consent, Notice, type Token } from "./parts.js";
import type { Client, Session } from "./settings.js";
import { formatAmount, readAmount, short } from "./text.js";

type Route = { token?: Token; destination?: Client; amountText: string };
type Speed = {
  isFast: boolean;
  fields: JSX.Element;
  /** For the form's facts, and what follows them. */
  rows: Record<string, string | undefined>;
  note: JSX.Element | false;
  /** The fee that the user has seen, if its filler still takes it. */
  confirm: (token: Token, amount: bigint) => Promise<FastOptions | undefined>;
};

/** An offer is renewed rarely, so that the fee hardly ever changes between a look and a click. */
const OFFERS_MS = 60_000;
/** A higher fee needs the user's consent, since a filler can ask anything. The commands have the same limit. */
const USUAL_FEE_PERCENT_MAX = 1n;

function amountOf(text: string, token?: Token): bigint | undefined {
  try {
    return (token && readAmount(text, token)) || undefined;
  } catch {
    return undefined; // the form says why when it is sent
  }
}

function whyNoOffer(offers: Offer[], token: Token, amount?: bigint): string | undefined {
  const most = offers.reduce((most, { available }) => (available > most ? available : most), 0n);
  if (most === 0n) return `No filler takes ${token.symbol} on this route now. Choose Standard.`;
  if (amount === undefined) return undefined;
  return amount > most
    ? `Fillers take at most ${formatAmount(most, token)} now. Send less, or choose Standard.`
    : "The fillers' fees would take this whole amount. Send more, or choose Standard.";
}

/** Fillers are asked only once the user has chosen Fast, since they learn of each visit. */
export function useSpeed({ client, site }: Session, { token, destination, amountText }: Route): Speed {
  const [isFast, setFast] = useState(false),
    ask = (fillers: string[], { l1 }: Token) => client.getOffers({ fillers, destination, token: l1 });
  const offers = useLoaded(
    async () => (isFast && token ? ask(site.fillers, token) : undefined),
    [isFast, token, destination?.chain.id],
    (found) => found !== undefined,
    (found) => (found?.some(({ available }) => available > 0n) ? OFFERS_MS : REFRESH_MS),
  ).value;
  const amount = amountOf(amountText, token),
    best = offers && amount ? bestOffer(offers, amount, { maxFee: amount }) : undefined,
    refusal = offers && token && !best ? whyNoOffer(offers, token, amount) : undefined;
  // The lowest fee shown for this token, route and amount. The user may have missed that a renewal has raised it.
  const route = [token?.l1, destination?.chain.id, amount].join(),
    shown = useMemo<{ fee?: bigint }>(() => ({}), [route]);
  useLayoutEffect(() => {
    if (best && (shown.fee === undefined || best.fee < shown.fee)) shown.fee = best.fee;
  }, [shown, offers]);
  // Consent is for one fee, and lapses if that changes.
  const [acceptedTerms, accept] = useState(""),
    terms = `${route} ${best?.fee}`,
    isHigh = best && amount && best.fee * 100n > amount * USUAL_FEE_PERCENT_MAX;
  async function confirm(token: Token, amount: bigint): Promise<FastOptions | undefined> {
    if (!isFast) return undefined;
    if (!best) throw new Error(refusal ?? "Wait for the fillers' offers.");
    const now = bestOffer(await ask([best.url], token), amount, { maxFee: amount });
    if (!now) throw new Error("The offer has changed. Check it, and press again.");
    if (now.fee > best.fee || now.fee > (shown.fee ?? 0n)) {
      shown.fee = now.fee;
      throw new Error(`The offer has changed: its fee is ${formatAmount(now.fee, token)}. Press again to accept that.`);
    }
    if (isHigh && acceptedTerms !== terms) throw new Error("Accept the high fee above first, or choose Standard.");
    return { fee: now.fee };
  }
  const option = (id: string, fast: boolean, title: string, text: string) => (
    <label>
      <input id={id} type="radio" name="speed" checked={isFast === fast} onChange={() => setFast(fast)} />
      <strong>{title}</strong>
      <small>{text}</small>
    </label>
  );
  const fields = (
    <div class="speed" role="radiogroup" aria-label="Speed">
      {option("standard", false, "Standard", "After the proof, in full")}
      {option("fast", true, "Fast", `${destination ? "In seconds" : "In about a minute"}, for a fee`)}
    </div>
  );
  const rows =
    best && token && amount
      ? {
          "Best offer": `a fee of ${formatAmount(best.fee, token)} to ${short(getAddress(best.filler))}`,
          Arrives: formatAmount(amount - best.fee, token),
        }
      : { "Best offer": !isFast || refusal ? undefined : offers ? "enter an amount" : "asking the fillers…" };
  const note =
    isFast &&
    (refusal ? (
      <Notice text={refusal} />
    ) : (
      <>
        <small>If nobody fills this, the whole amount arrives at the standard time.</small>
        {isHigh && token ? (
          <Consent
            id="high-fee"
            accepted={acceptedTerms === terms}
            set={(yes) => accept(yes ? terms : "")}
            text={`I accept a high fee: ${formatAmount(best.fee, token)} of my ${formatAmount(amount, token)}.`}
          />
        ) : null}
      </>
    ));
  return { isFast, fields, rows, note, confirm };
}
