// An item's steps, with their dates and their links to the operator's explorers.
import type { Expected, Happened, Timeline } from "@tandem/viem";
import type { JSX } from "preact";
import { Explored } from "./parts.js";
import type { View } from "./progress.js";
import type { Site } from "./settings.js";

/** In the user's time zone. */
export function When({ moment }: { moment?: Happened | Expected }): JSX.Element | null {
  if (!moment) return null;
  const date = new Date(1000 * ("time" in moment ? moment.time : moment.expected)),
    year = date.getFullYear() === new Date().getFullYear() ? undefined : "numeric";
  return (
    <small>
      {"expected" in moment && (moment.isLowerBound ? "not before " : "expected ")}
      <time dateTime={date.toISOString()} title={date.toUTCString()}>
        {date.toLocaleString(undefined, { year, month: "short", day: "numeric", hour: "numeric", minute: "2-digit" })}
      </time>
    </small>
  );
}

export function Steps({ site, view, timeline }: { site: Site; view: View; timeline?: Timeline }): JSX.Element {
  return (
    <ol class="steps">
      {view.steps.map(([name, label], i) => {
        const moment = timeline?.[name],
          place = moment && "time" in moment ? moment : undefined;
        return (
          <li key={name} class={i < view.done ? "done" : ""} aria-current={i === view.done && "step"}>
            <Explored
              site={site}
              chainId={place?.chainId}
              path={place?.hash ? `tx/${place.hash}` : `block/${place?.blockNumber}`}
            >
              {label}
            </Explored>
            <When moment={moment} />
          </li>
        );
      })}
    </ol>
  );
}
