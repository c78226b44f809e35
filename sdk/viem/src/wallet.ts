// Browser wallets, which are on one chain at a time.
import { type Chain, type Client, type EIP1193Provider, type Transport, createClient, custom, http, toHex } from "viem";
import { addChain, getBlock, getChainId, switchChain } from "viem/actions";
import { checkMaySign } from "./contracts.js";
import { TandemError } from "./errors.js";
import { plainName } from "./tokens.js";

/** `icon` is an image's data URL. Show it only in an `img` element, where an SVG file runs no script. */
export type Wallet = { id: string; name: string; icon?: string; provider: EIP1193Provider };
type Announcement = CustomEvent<{ info?: Record<string, unknown>; provider?: EIP1193Provider } | null>;

const USER_REJECTED = 4001;
const WALLET_METHODS = /^(wallet_|personal_|eth_(accounts|requestAccounts|sendTransaction|sign))/;

/** Reports the browser's wallets whenever one announces itself (EIP-6963). Returns a function that ends this. */
export function watchWallets(onChange: (wallets: Wallet[]) => void): () => void {
  const wallets = new Map<string, Wallet>();
  function announced(event: Event): void {
    const { info, provider } = (event as Announcement).detail ?? {},
      { rdns: id, name, icon } = info ?? {};
    if (typeof id !== "string" || typeof name !== "string" || !provider) return;
    // Any other URL would tell its server of the visit.
    const image = typeof icon === "string" && /^\s*data:image\//i.test(icon) ? icon.trim() : undefined;
    onChange([...wallets.set(id, { id, name: plainName(name) || "wallet", icon: image, provider }).values()]);
  }
  addEventListener("eip6963:announceProvider", announced);
  dispatchEvent(new Event("eip6963:requestProvider"));
  return () => removeEventListener("eip6963:announceProvider", announced);
}

/** Whether a page may offer this URL to a wallet. MetaMask takes plain HTTP only for the user's own machine. */
export function walletsAccept(url: string): boolean {
  return /^(https:|http:\/\/(localhost|127\.0\.0\.1)(:\d+)?([/?]|$))/i.test(url);
}

/** Anybody can use any chain id, and 271828 is even registered to another chain. So a block must match too. */
async function readsSameChain(wallet: Client, chain: Chain): Promise<boolean> {
  // Some wallets pass on no reads at all.
  const theirs = await getBlock(wallet).catch(() => undefined);
  if (!theirs) return true;
  const node = createClient({ chain, transport: http() }),
    ours = await getBlock(node);
  // Either may lag, and the newest block of L1 may be reorganized: so the parent of the lower head is compared.
  const [lower, higher] = ours.number < theirs.number ? [ours, wallet] : [theirs, node];
  const [blockNumber, hash] = lower.number > 0n ? [lower.number - 1n, lower.parentHash] : [0n, lower.hash];
  return (await getBlock(higher, { blockNumber }).catch(() => undefined))?.hash === hash;
}

/** Switches the wallet to the chain, which is added first if the wallet lacks it or has another with its id (EIP-3085). */
export async function selectChain(provider: EIP1193Provider, chain: Chain): Promise<void> {
  checkMaySign(chain);
  const wallet = createClient({ transport: custom(provider, { retryCount: 0 }) }),
    [url = ""] = chain.rpcUrls.default.http;
  const selected = async () => (await getChainId(wallet)) === chain.id;
  if (!(await selected())) {
    await switchChain(wallet, chain).catch((error: { code?: number }) => {
      // Wallets disagree on the code for an unknown chain.
      if (error.code === USER_REJECTED) throw error;
    });
  }
  if ((await selected()) && (await readsSameChain(wallet, chain))) return;
  await addChain(wallet, { chain }).catch((error: { code?: number }) => {
    if (error.code === USER_REJECTED || walletsAccept(url)) throw error;
    const advice = `Your wallet takes only an https address from a page. Add chain ${chain.id} with ${url} by hand.`;
    throw new TandemError(advice, undefined, error);
  });
  if (!(await selected())) await switchChain(wallet, chain);
  if (!(await selected())) throw new TandemError(`Switch your wallet to ${chain.name}, chain ${chain.id}.`);
  if (!(await readsSameChain(wallet, chain)))
    throw new TandemError(
      `Your wallet's chain ${chain.id} is not ${chain.name}. In the wallet, set its RPC address to ${url}.`,
    );
}

/** Reads from the chain's own URL, and switches the wallet to the chain for each signature. */
export function walletTransport(provider: EIP1193Provider, chain: Chain): Transport {
  const node = http()({ chain });
  // A wallet that knows the chain keeps its own URL, which a page can neither see nor set.
  if (chain.rpcUrls.default.http.some((url) => /\/encrypted(?=[/?]|$)/.test(url))) {
    throw new TandemError("A browser wallet would send in the clear. Its user must set the /encrypted URL in it.");
  }
  return custom(
    {
      async request({ method, params }: { method: string; params?: object[] }): Promise<unknown> {
        if (!WALLET_METHODS.test(method)) return node.request({ method, params });
        await selectChain(provider, chain);
        // So that the wallet refuses if its chain changes meanwhile.
        if (method.endsWith("_sendTransaction")) params = [{ ...params?.[0], chainId: toHex(chain.id) }];
        return provider.request({ method, params } as never);
      },
    },
    { retryCount: 0 },
  );
}
