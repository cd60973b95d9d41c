import { get } from "../../api/http";
import { aboutObject } from "../../api/inspect";
import type { Place, Thing } from "../../api/objects";
import { Awaited, Note } from "../../parts/blocks";
import { useAnswer } from "../../parts/use";
import { duration, latency, t } from "../../text";

interface Station {
  time: string;
  object: string;
  component: string;
  node: string;
  /** The other node whose message caused the step. */
  from?: string;
  what: string;
}

const stationsShown = 300;

/** Seconds with their fraction; nothing for a time that is known to the second only. */
function exactly(time: string | undefined): number | undefined {
  const [, whole, fraction] = /^(.*)(\.\d+)Z$/.exec(time ?? "") ?? [];
  return whole ? Date.parse(`${whole}Z`) / 1000 + Number(fraction) : undefined;
}

function gapBetween(before: Station | undefined, after: Station): string {
  const from = exactly(before?.time);
  const to = exactly(after.time);
  if (from === undefined || to === undefined) return "";
  return `+${to - from >= 60 ? duration(to - from) : latency(Math.max(0, to - from))}`;
}

function placeOf({ from, node }: Station): string {
  return from ? `${from} → ${node}` : node;
}

/** What each component has done about an object and what it owns. */
export function Timeline({ place, thing }: { place: Place; thing: Thing }) {
  const answer = useAnswer(
    () => get<{ stations: Station[] }>(aboutObject("follow", place)),
    thing.metadata.resourceVersion ?? "",
    10_000,
  );
  if (!answer.value) return <Awaited answer={answer} />;
  const stations = answer.value.stations.slice(-stationsShown);
  if (!stations.length) return <Note>{t("noWay")}</Note>;
  return (
    <>
      <Note>{t("wayHint")}</Note>
      <ol class="panel way">
        {stations.map((s, i) => (
          <li key={i}>
            <time dateTime={s.time} title={s.time}>
              {new Date(s.time).toTimeString().slice(0, 8)} <small>{gapBetween(stations[i - 1], s)}</small>
            </time>
            <p>
              <b>{s.component}</b> {s.what} <small>{[s.object, placeOf(s)].filter(Boolean).join(" · ")}</small>
            </p>
          </li>
        ))}
      </ol>
    </>
  );
}
