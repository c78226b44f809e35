// What fillers offer. Anybody can run one, so no answer is trusted, and an offer binds nobody.
import { type Address, isAddress, isAddressEqual, zeroAddress } from "viem";
import type { BridgeClient } from "./contracts.js";
import { TandemError } from "./errors.js";

/** Amounts are in the token's smallest unit. `available` is the largest order that the filler would take now. */
export type Offer = { url: string; filler: Address; flatFee: bigint; ratePpm: number; available: bigint };
export type OffersParameters = {
  /** The fillers' base URLs. */
  fillers: readonly string[];
  /** Without it, the offers are for withdrawals. */
  destination?: { chain: { id: number } };
  /** Its address on L1. */
  token?: Address;
  /** Milliseconds that a filler has for its whole answer; by default 3,000. */
  timeout?: number;
  /** Hears of each filler that is left out because its answer is late or unusable. */
  onError?: (url: string, error: unknown) => void;
};
type Route = { source: number; destination: number; token: Address };

/** Over a thousand offers. */
const ANSWER_BYTES_MAX = 256 * 1024;
/** After these statuses of a proxy, the filler is asked once more. */
const BUSY = [429, 502, 503, 504];
const BUSY_PAUSE_MS = 500;
const MILLION = 1_000_000n;

const isAnyAddress = (value: unknown): value is Address =>
  typeof value === "string" && isAddress(value, { strict: false });
const isAmount = (value: unknown): value is string => typeof value === "string" && /^\d{1,78}$/.test(value);
const isRate = (value: unknown): value is number =>
  typeof value === "number" && Number.isInteger(value) && value >= 0 && value <= MILLION;
const membersOf = (value: unknown) => (value ?? {}) as Record<string, unknown>;

async function download(url: string, timeout: number): Promise<unknown> {
  const connection = new AbortController();
  let timer: ReturnType<typeof setTimeout> | undefined, reader: ReadableStreamDefaultReader<Uint8Array> | undefined;
  // The signal alone is not enough: it does not end the pause before the second try.
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new TandemError(`The filler has not answered within ${timeout} ms.`)), timeout);
  });
  try {
    // With a redirect, a filler could have this program call any address.
    const get = () =>
      fetch(`${url.replace(/\/+$/, "")}/offers`, {
        signal: connection.signal,
        redirect: "error",
        credentials: "omit",
        referrerPolicy: "no-referrer",
      });
    const request = get().then(async (first) => {
      if (!BUSY.includes(first.status)) return first;
      await first.body?.cancel();
      await new Promise((resume) => setTimeout(resume, BUSY_PAUSE_MS));
      return get();
    });
    const { ok, status, body } = await Promise.race([request, late]),
      decoder = new TextDecoder();
    reader = body?.getReader();
    if (!ok || !reader) throw new TandemError(`The filler answers with HTTP ${status}.`);
    for (let text = "", bytes = 0; ;) {
      const { done, value } = await Promise.race([reader.read(), late]);
      if (done) return JSON.parse(text);
      if ((bytes += value.length) > ANSWER_BYTES_MAX) throw new TandemError("The filler's answer is too long.");
      text += decoder.decode(value, { stream: true });
    }
  } finally {
    clearTimeout(timer);
    if (reader) reader.cancel().catch(() => undefined);
    else connection.abort();
  }
}

/** Offers of other routes are not looked at, so that they can gain forms that this release does not know. */
function offersOf(url: string, answer: unknown, route: Route): Offer[] {
  const { filler, offers } = membersOf(answer);
  if (!isAnyAddress(filler) || !Array.isArray(offers)) throw new TandemError("The answer is not a filler's.");
  return offers.map(membersOf).flatMap(({ source, destination, token, flatFee, ratePpm, available }) => {
    const asset = token === null ? zeroAddress : token;
    if (source !== route.source || destination !== route.destination) return [];
    if (!isAnyAddress(asset) || !isAddressEqual(asset, route.token)) return [];
    if (!isAmount(flatFee) || !isAmount(available) || !isRate(ratePpm))
      throw new TandemError("The filler's offer has a malformed flatFee, ratePpm or available.");
    return { url, filler, flatFee: BigInt(flatFee), ratePpm, available: BigInt(available) };
  });
}

/** The offers for one token from this chain to a destination. Fillers are asked at once; none can make it throw. */
export async function getOffers(client: BridgeClient, parameters: OffersParameters): Promise<Offer[]> {
  const { fillers, destination = client.l1, token = zeroAddress, timeout = 3000, onError } = parameters,
    route = { source: client.chain.id, destination: destination.chain.id, token };
  const ask = (url: string) =>
    download(url, timeout)
      .then((answer) => offersOf(url, answer, route))
      .catch((error: unknown) => {
        onError?.(url, error);
        return [];
      });
  return (await Promise.all(fillers.map(ask))).flat();
}

/**
 * The cheapest offer that takes `amount`, with its `fee`, for the option `fast`. Of equal ones it is the first.
 * `maxFee` is in the unit of `amount`, and by default 1 % of it, since anybody can make an offer.
 */
export function bestOffer(
  offers: readonly Offer[],
  amount: bigint,
  { maxFee = amount / 100n }: { maxFee?: bigint } = {},
): (Offer & { fee: bigint }) | undefined {
  return offers
    .map((offer) => ({ ...offer, fee: offer.flatFee + (amount * BigInt(offer.ratePpm) + MILLION - 1n) / MILLION }))
    .filter(({ fee, available }) => fee < amount && fee <= maxFee && amount <= available)
    .sort((a, b) => Number(a.fee - b.fee))[0];
}
