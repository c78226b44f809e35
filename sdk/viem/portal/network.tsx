// Getting started: the chain's settings for a wallet, and the faucet.
import { type ChainMode, selectChain, walletsAccept } from "@tandem/viem";
import type { JSX } from "preact";
import type { History } from "./history.js";
import { once, useLoaded, useTask } from "./hooks.js";
import { modeText } from "./mode.js";
import { AddressOn, Button, Explored, Facts, Notice, Outcome, userOf } from "./parts.js";
import type { Session } from "./settings.js";

export function Network({
  session,
  history,
  mode,
}: {
  session: Session;
  history: History;
  mode?: ChainMode;
}): JSX.Element {
  const { client, site } = session,
    { chain } = site,
    task = useTask();
  const contracts = useLoaded(async () => site.hasBridge && client.getContracts(), [], once).value;
  async function add(): Promise<string> {
    await selectChain(userOf(session).wallet.provider, chain);
    return `Your wallet is on ${chain.name}.`;
  }
  async function fund(): Promise<string> {
    const [token] = site.tokens,
      hash = await client.requestFunds({ to: userOf(session).address, token });
    history.add({ type: "deposit", chain: chain.id, id: { hash } });
    return `You got 10 ETH${token ? " and test tokens" : ""} on ${client.l1.chain.name}, and 10 ETH are on their way to ${chain.name}.`;
  }
  return (
    <section class="card" id="network">
      <h2>Network</h2>
      <Facts
        rows={{
          "Chain id": chain.id,
          RPC: <code>{site.rpc}</code>,
          Explorer: site.explorer && (
            <Explored site={site} chainId={chain.id} path="">
              {site.explorer.split("/")[2]}
            </Explored>
          ),
          Mode: mode && modeText(mode),
          "Chain on L1": contracts && (
            <AddressOn site={site} chainId={chain.sourceId} address={contracts.chain.address} />
          ),
          "Bridge on L1": contracts && (
            <AddressOn site={site} chainId={chain.sourceId} address={contracts.bridge.address} />
          ),
        }}
      />
      {contracts && (
        <small>Compare these with what your wallet shows. Tokens that you send to them directly are lost.</small>
      )}
      {!walletsAccept(site.rpc) && (
        <Notice text="Wallets take only an https address from a page, so enter this network in yours by hand. The operator can set portal.rpc to one." />
      )}
      <div class="pair">
        {walletsAccept(site.rpc) && (
          <Button id="add" task={task} work={add}>
            Add to my wallet
          </Button>
        )}
        {site.development && site.hasBridge && (
          <Button id="faucet" task={task} work={fund}>
            Get test funds
          </Button>
        )}
      </div>
      <Outcome task={task} />
    </section>
  );
}
