// What the operator has configured, and the clients that follow from it.
import { type TandemClient, type Wallet, connect, fetchChain } from "@tandem/viem";
import { type Account, type Address, type Chain, isAddress } from "viem";

/** portal.json */
export type Settings = { rpc: string; l1Rpc: string; destinations: string[]; tokens: Address[]; development: boolean };
export type Site = Settings & { chain: Chain; hasBridge: boolean };
export type User = { wallet: Wallet; address: Address };
export type Client = TandemClient<Account | undefined>;
export type Session = { site: Site; user?: User; client: Client; others: Client[] };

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
  const rpc = urlOf("rpc", settings.rpc),
    l1Rpc = settings.l1Rpc && urlOf("l1_rpc", settings.l1Rpc);
  const destinations = settings.destinations.map((url) => urlOf("destinations", url));
  allowOnly([rpc, l1Rpc, ...destinations]);
  const chain = await fetchChain(rpc);
  return { ...settings, rpc, l1Rpc, destinations, chain, hasBridge: Boolean(l1Rpc && chain.sourceId) };
}

export async function clientOf({ l1Rpc }: Site, chain: Chain, user?: User): Promise<Client> {
  return (await connect({ chain, l1Rpc, account: user?.address, provider: user?.wallet.provider })) as never;
}
