// Moves money between a balance and its off-chain twin.
import type { Volition } from "@tandem/viem";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useLoaded, useTask } from "./hooks.js";
import { AddressOn, Button, Consent, Facts, Notice, Outcome, useAssetFields, userOf, watchToken } from "./parts.js";
import { useQuestions } from "./questions.js";
import type { Session } from "./settings.js";
import { formatAmount, readAmount } from "./text.js";

export function VolitionForm({ session, volition }: { session: Session; volition: Volition }): JSX.Element {
  const { client, user } = session,
    task = useTask(),
    questions = useQuestions(session, "l2", "volition", task.onStep),
    asset = useAssetFields(session, "l2"),
    [accepted, accept] = useState(false);
  const held = useLoaded(async () => {
    const token = asset.token.value;
    if (!user || !token) return undefined;
    const twin = await client.getTwin({ token: token.l2 });
    const balance = async (address = token.l2) => formatAmount(await client.getAssetBalance({ token: address }), token);
    return { twin, savings: await balance(), spending: volition.open ? await balance(twin.address) : "closed" };
  }, [client, asset.token.value, volition.open]);

  async function move(off: boolean): Promise<string> {
    userOf(session);
    questions.check();
    const token = await asset.read(),
      amount = readAmount(asset.amount, token);
    if (off && !accepted) throw new Error("Accept the risks above first.");
    const { address: contract } = await client.getTwin({ token: token.l2 });
    await questions.noting({ name: "move", contract, amount, shown: formatAmount(amount, token) }, (onStep) =>
      (off ? client.moveOffChain : client.moveOnChain)({ token: token.l2, amount, onStep }),
    );
    asset.setAmount("");
    return off ? "Moved off chain." : "Moved back to savings.";
  }
  async function watch(): Promise<string> {
    const twin = await client.getTwin({ token: (await asset.read()).l2 });
    if (!twin.exists) throw new Error("Move some money off chain first, which creates the twin.");
    return watchToken(session, twin.address);
  }

  return (
    <div class="stack">
      <p>
        Savings are your ordinary balance, which you can always withdraw through L1. Spending money is its off-chain
        twin, which costs as little as an eighth to send.
      </p>
      <div class="route">
        <div>
          <small>Savings</small>
          <strong>{held.value?.savings ?? "–"}</strong>
        </div>
        <span aria-hidden="true">⇄</span>
        <div>
          <small>Spending money</small>
          <strong>{held.value?.spending ?? "–"}</strong>
        </div>
      </div>
      {asset.fields}
      <Facts
        rows={{
          Twin:
            held.value &&
            (held.value.twin.exists ? (
              <AddressOn site={session.site} chainId={client.chain.id} address={held.value.twin.address} />
            ) : (
              "your first move creates it"
            )),
        }}
      />
      <div class="links">
        <Button id="watch" class="link" task={task} work={watch}>
          Add the twin to my wallet
        </Button>
      </div>
      <Notice
        text={
          volition.open
            ? held.error
            : "Off-chain storage is closed until the validators have its data. Savings are not affected."
        }
      />
      <div class="risks">
        <h3>Before you move money off chain</h3>
        <ul>
          {volition.risks.map((risk) => (
            <li key={risk}>{risk}</li>
          ))}
        </ul>
        <p>A committee keeps the data in place of L1. At least {volition.quorum} of these members sign for it:</p>
        <div>
          {volition.members.map((member) => (
            <div key={member}>
              <code>{member}</code>
            </div>
          ))}
        </div>
        <Consent accepted={accepted} set={accept} text="I accept that spending money has no forced exit." />
      </div>
      {questions.notices}
      <div class="pair">
        <Button id="in" class="primary" task={task} work={() => move(true)}>
          Move off chain
        </Button>
        <Button id="out" task={task} work={() => move(false)}>
          Move back to savings
        </Button>
      </div>
      <Outcome task={task} />
    </div>
  );
}
