import { fetchChain } from "@tandem/viem";
import { type JSX, render } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { Activity } from "./activity.js";
import { applyColors } from "./brand.js";
import { BridgeForm, VERBS } from "./bridge.js";
import { Delegation } from "./delegate.js";
import { useHistory } from "./history.js";
import { moveOn, once, useLoaded } from "./hooks.js";
import { MirrorForm } from "./mirror.js";
import { useMode } from "./mode.js";
import { Network } from "./network.js";
import { Notice } from "./parts.js";
import { type Session, type Site, type User, clientOf, loadSite } from "./settings.js";
import { useUnanswered } from "./unanswered.js";
import { VolitionForm } from "./volition.js";
import { WalletMenu } from "./wallet.js";

const TABS = { ...VERBS, mirror: "Wrap", volition: "Off chain", delegate: "Delegate" };

function Main({ session }: { session: Session }): JSX.Element {
  const { site, client } = session,
    history = useHistory(session),
    mode = useMode(site.hasBridge ? client : undefined);
  const volition = useLoaded(() => client.getVolition(), []).value,
    [hash, setHash] = useState(location.hash);
  useUnanswered(session, history);
  useEffect(() => {
    onhashchange = () => setHash(location.hash);
    setHash(location.hash); // a click may have come before this effect
  }, []);
  const offered = {
    deposit: site.hasBridge,
    withdrawal: site.hasBridge,
    transfer: site.hasBridge && site.destinations.length,
    mirror: site.hasBridge,
    volition,
    delegate: site.hasBridge,
  };
  const tabs = (Object.keys(TABS) as (keyof typeof TABS)[]).filter((name) => offered[name]);
  const [wanted, preset] = hash.slice(1).split("/"),
    tab = tabs.find((name) => name === wanted) ?? tabs[0];
  return (
    <main>
      <section class="card" id="form">
        <h2>Move money</h2>
        <nav>
          {tabs.map((name) => (
            <a key={name} href={`#${name}`} aria-current={name === tab && "page"}>
              {TABS[name]}
            </a>
          ))}
        </nav>
        {!site.hasBridge && (
          <Notice
            text={
              site.chain.sourceId
                ? "The bridge is off until the operator sets portal.l1_rpc."
                : "This chain has no L1, and so no bridge."
            }
          />
        )}
        {[...(mode.value?.warnings ?? []), mode.error].map((text) => (
          <Notice key={text} text={text} />
        ))}
        {tab === "volition" ? (
          volition && <VolitionForm session={session} volition={volition} />
        ) : tab === "delegate" ? (
          <Delegation session={session} pool={preset} />
        ) : tab === "mirror" ? (
          <MirrorForm session={session} history={history} mode={mode} />
        ) : (
          tab && (
            <BridgeForm key={tab + preset} type={tab} preset={preset} session={session} history={history} mode={mode} />
          )
        )}
      </section>
      <div class="stack">
        <Network session={session} history={history} mode={mode.value} />
        {site.hasBridge && tab !== "delegate" && (
          <Activity session={session} history={history} standstill={mode.value?.standstill} />
        )}
      </div>
    </main>
  );
}

function Portal({ site }: { site: Site }): JSX.Element {
  const [user, setUser] = useState<User>(),
    [session, setSession] = useState<Session>();
  // A chain that does not answer must not hold up the others.
  const chains =
    useLoaded(
      async () => (await Promise.all(site.destinations.map((url) => fetchChain(url, undefined, { trusted: true }).catch(() => [])))).flat(),
      [],
      (found) => found.length < site.destinations.length,
    ).value ?? [];
  useEffect(moveOn, [user?.address]);
  useLayoutEffect(() => {
    document.title = site.name || `${site.chain.name} portal`;
    if (site.logo) document.querySelector("link")!.href = site.logo;
    applyColors(site);
  }, []);
  useEffect(() => {
    void Promise.all([clientOf(site, site.chain, user), ...chains.map((chain) => clientOf(site, chain, user))]).then(
      ([client, ...others]) => setSession({ site, user, client, others }),
    );
  }, [user, chains.map(({ id }) => id).join()]);
  return (
    <>
      <header>
        {site.logo ? (
          <img id="logo" src={site.logo} alt="" />
        ) : (
          <svg viewBox="0 0 40 24" aria-hidden="true">
            <circle cx="13" cy="12" r="9.5" />
            <circle cx="27" cy="12" r="9.5" />
          </svg>
        )}
        <h1>
          {site.name || site.chain.name} {!site.name && <span>portal</span>}
        </h1>
        {site.development && <small class="tag">Development chain</small>}
        <WalletMenu user={session?.user} setUser={setUser} />
      </header>
      {site.mockProofs && (
        <p id="mock" class="notice" role="note">
          <strong>Mock proofs:</strong> L1 accepts every batch without a proof. This network is for tests only.
        </p>
      )}
      {session && <Main session={session} />}
      <footer>This page holds no key. Nothing of yours moves until you confirm it in your wallet.</footer>
    </>
  );
}

function App(): JSX.Element {
  const { value, error } = useLoaded(loadSite, [], once);
  return value ? (
    <Portal site={value} />
  ) : (
    <p class="empty" role="status">
      {error ?? "Loading…"}
    </p>
  );
}

render(<App />, document.getElementById("app")!);
