// Browser wallets, which are on one chain at a time.
import { type Chain, type EIP1193Provider, type Transport, createClient, custom, http, toHex } from "viem";
import { addChain, getChainId, switchChain } from "viem/actions";
import { TandemError } from "./errors.js";

export type Wallet = { id: string; name: string; provider: EIP1193Provider };
type Announcement = CustomEvent<{ info: { rdns: string; name: string }; provider: EIP1193Provider }>;

const USER_REJECTED = 4001;
const WALLET_METHODS = /^(wallet_|personal_|eth_(accounts|requestAccounts|sendTransaction|sign))/;

/** Reports the browser's wallets whenever one announces itself (EIP-6963). Returns a function that ends this. */
export function watchWallets(onChange: (wallets: Wallet[]) => void): () => void {
  const wallets = new Map<string, Wallet>();
  function announced(event: Event): void {
    const { info, provider } = (event as Announcement).detail;
    onChange([...wallets.set(info.rdns, { id: info.rdns, name: info.name, provider }).values()]);
  }
  addEventListener("eip6963:announceProvider", announced);
  dispatchEvent(new Event("eip6963:requestProvider"));
  return () => removeEventListener("eip6963:announceProvider", announced);
}

/** Switches the wallet to the chain, which is added first if the wallet lacks it (EIP-3085). */
export async function selectChain(provider: EIP1193Provider, chain: Chain): Promise<void> {
  const wallet = createClient({ transport: custom(provider, { retryCount: 0 }) });
  const selected = async () => (await getChainId(wallet)) === chain.id;
  if (await selected()) return;
  await switchChain(wallet, chain).catch(async (error: { code?: number }) => {
    // Wallets disagree on the code for an unknown chain.
    if (error.code === USER_REJECTED) throw error;
    await addChain(wallet, { chain });
    if (!(await selected())) await switchChain(wallet, chain);
  });
  if (!(await selected())) throw new TandemError(`Switch your wallet to ${chain.name}, chain ${chain.id}.`);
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
