// What the operator has configured, and the clients that follow from it.
import { type TandemClient, type Wallet, connect, fetchChain, walletsAccept } from "@tandem/viem";
import { type Account, type Address, type Chain, isAddress } from "viem";

/** portal.json */
export type Settings = Partial<Record<keyof typeof FORMS, string>> & {
  rpc: string;
  l1Rpc: string;
  chainId?: number;
  destinations: string[];
  tokens: Address[];
  fillers?: string[];
  development: boolean;
  mockProofs?: boolean;
};
export type Site = Settings & { fillers: string[]; chain: Chain; hasBridge: boolean };
export type User = { wallet: Wallet; address: Address };
export type Client = TandemClient<Account | undefined>;
export type Session = { site: Site; user?: User; client: Client; others: Client[] };

const COLOR = [/^#([\da-f]{3}){1,2}$/i, "a color like #0a7d55"] as const,
  LINK = [/^https?:\/\/[^\s/?#@]+(\/[^\s?]*|#[^\s?]*)?$/, "an http or https URL"] as const;
/** A node has checked these, but the file may have been written by hand. */
const FORMS = {
  name: [/^/, "a text"],
  logo: [/^data:image\//, "an image's data URL"],
  color: COLOR,
  darkColor: COLOR,
  explorer: LINK,
  l1Explorer: LINK,
} as const;

function checkForms(settings: Settings): void {
  for (const [key, [form, expected]] of Object.entries(FORMS)) {
    const value: unknown = settings[key as keyof typeof FORMS];
    if (value && !(typeof value === "string" && form.test(value)))
      throw new Error(`The operator must correct portal.json: "${key}" is not ${expected}.`);
  }
}

function urlOf(option: string, text: string): string {
  if (!/^https?:\/\/[^\s;,]+$/.test(text))
    throw new Error(`The operator must give portal.${option} an http or https URL.`);
  // rpc.http may listen on all addresses.
  return text.replace(/\/\/(0\.0\.0\.0|\[::\])/, `//${location.hostname}`);
}

function allowOnly(urls: string[]): void {
  // A policy cannot name an IPv6 address.
  const content = `connect-src 'self' ${urls
    .filter(Boolean)
    .map((url) => new URL(url).origin.replace(/\[.*\]/, "*"))
    .join(" ")}`;
  document.head.append(
    Object.assign(document.createElement("meta"), { httpEquiv: "Content-Security-Policy", content }),
  );
}

export async function loadSite(): Promise<Site> {
  if (top !== self) throw new Error("The portal does not run inside another page. Open it in its own tab.");
  const answer = await fetch("portal.json");
  if (!answer.ok)
    throw new Error(`portal.json must be served beside this page, but the answer is HTTP ${answer.status}.`);
  const settings = (await answer.json()) as Settings,
    wrong = settings.tokens.find((token) => !isAddress(token));
  if (wrong !== undefined) throw new Error(`The operator must correct portal.tokens: "${wrong}" is not an address.`);
  checkForms(settings);
  const rpc = urlOf("rpc", settings.rpc),
    l1Rpc = settings.l1Rpc && urlOf("l1_rpc", settings.l1Rpc);
  const destinations = settings.destinations.map((url) => urlOf("destinations", url)),
    fillers = (settings.fillers ?? []).map((url) => urlOf("fillers", url));
  allowOnly([rpc, l1Rpc, ...destinations, ...fillers]);
  const chain: Chain = await fetchChain(rpc, undefined, { trusted: true, chainId: settings.chainId });
  if (settings.explorer && walletsAccept(settings.explorer))
    chain.blockExplorers = { default: { name: "Explorer", url: settings.explorer } };
  return { ...settings, rpc, l1Rpc, destinations, fillers, chain, hasBridge: Boolean(l1Rpc && chain.sourceId) };
}

export async function clientOf({ l1Rpc }: Site, chain: Chain, user?: User): Promise<Client> {
  return (await connect({ chain, l1Rpc, account: user?.address, provider: user?.wallet.provider })) as never;
}
