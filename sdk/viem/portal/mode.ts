// A chain's mode, and whether money that is sent to it arrives in the usual time.
import { type ChainMode, formatDuration } from "@tandem/viem";
import { type Loaded, useLoaded } from "./hooks.js";
import type { Client } from "./settings.js";

export type Mode = Loaded<ChainMode | undefined>;
export const MODE_MS = 30_000;

export function useMode(client?: Client): Mode {
  return useLoaded(
    async () => client?.getChainMode(),
    [client?.chain.id],
    () => true,
    MODE_MS,
  );
}

export const modeText = ({ data, ordering }: ChainMode): string =>
  `${data} with ${ordering === "sequencer" ? "one sequencer" : "validators"}`;

export const isHeldUp = ({ value, error }: Mode): boolean => Boolean(error ?? value?.standstill);

/** How long a deposit takes. */
export function arrivalText({ value, error }: Mode): string | undefined {
  if (error) return "not known";
  return value && (value.standstill ? "not before the chain goes on" : `about ${formatDuration(value.depositSeconds)}`);
}

/** Just before the wallet is asked, since what the page shows may be half a minute old. */
export async function checkStandstill(client: Client): Promise<void> {
  const { standstill } = await client.getChainMode();
  if (standstill) throw new Error(`${standstill} Nothing was sent.`);
}
