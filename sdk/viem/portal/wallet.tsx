// Choosing a wallet, and following its account.
import { type Wallet, watchWallets } from "@tandem/viem";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { type Address, type EIP1193Provider, getAddress } from "viem";
import { useTask } from "./hooks.js";
import { Button, Outcome } from "./parts.js";
import type { User } from "./settings.js";
import { short } from "./text.js";

/** The id of the wallet of the last visit, after setting it to `id`. */
function remembered(id?: string): string | null {
  try {
    if (id !== undefined) localStorage.setItem("tandem wallet", id);
    return localStorage.getItem("tandem wallet");
  } catch {
    return null; // the browser refuses storage
  }
}

const Icon = ({ wallet }: { wallet?: Wallet }): JSX.Element | null =>
  wallet?.icon ? <img src={wallet.icon} alt="" /> : null;

export function WalletMenu({ user, setUser }: { user?: User; setUser: (user?: User) => void }): JSX.Element {
  const [announced, setAnnounced] = useState<Wallet[]>([]),
    [wallet, setWallet] = useState<Wallet>(),
    task = useTask();
  const provider = (window as { ethereum?: EIP1193Provider }).ethereum;
  const wallets: Wallet[] =
    announced.length === 0 && provider ? [{ id: "ethereum", name: "wallet", provider }] : announced;
  useEffect(() => watchWallets(setAnnounced), []);
  useEffect(() => setWallet(wallet ?? wallets.find(({ id }) => id === remembered())), [announced]);
  useEffect(() => {
    if (!wallet) return setUser(undefined);
    let current = true;
    const follow = ([address]: Address[]) => current && setUser(address && { wallet, address: getAddress(address) });
    wallet.provider.request({ method: "eth_accounts" }).then(follow, () => follow([]));
    wallet.provider.on("accountsChanged", follow);
    return () => {
      current = false;
      wallet.provider.removeListener("accountsChanged", follow);
    };
  }, [wallet]);

  async function choose(chosen?: Wallet): Promise<string> {
    if (!chosen && !user)
      throw new Error("This browser has no wallet. Install one, or open this page in your wallet's browser.");
    await chosen?.provider.request({ method: "eth_requestAccounts" });
    remembered(chosen?.id ?? "");
    setWallet(chosen && { ...chosen });
    return "";
  }
  const choices = user || wallets.length === 0 ? [undefined] : wallets;
  return (
    <>
      <div id="wallets">
        {user && (
          <span id="account" title={user.address}>
            <Icon wallet={user.wallet} />
            {short(user.address)}
          </span>
        )}
        {choices.map((one, i) => (
          <Button key={i} class={user || choices.length > 1 ? "" : "primary"} task={task} work={() => choose(one)}>
            <Icon wallet={one} />
            {user ? "Disconnect" : `Connect ${one?.name ?? "wallet"}`}
          </Button>
        ))}
      </div>
      <Outcome task={task} />
    </>
  );
}
