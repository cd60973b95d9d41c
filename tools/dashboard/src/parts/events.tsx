import { kindOf } from "../api/kinds";
import type { Query } from "../api/live";
import type { Reference, Thing } from "../api/objects";
import { conciseCause } from "../model/causes";
import { objectLink } from "../route";
import { t } from "../text";
import { Age, Badge, Note, OptionalLink, Table } from "./blocks";
import { useObjects } from "./use";

interface Event extends Thing {
  involvedObject: Reference & { namespace?: string };
  type?: string;
  reason?: string;
  message?: string;
  count?: number;
  lastTimestamp?: string | null;
  eventTime?: string | null;
  series?: { count: number; lastObservedTime: string };
}

function reportOf(thing: Thing) {
  const {
    metadata,
    involvedObject,
    type,
    reason = "",
    message,
    count,
    lastTimestamp,
    eventTime,
    series,
  } = thing as Event;
  const time = series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? metadata.creationTimestamp ?? "";
  return {
    id: metadata.uid,
    about: involvedObject,
    warns: type === "Warning",
    reason,
    message,
    time,
    count: series?.count ?? count ?? 1,
  };
}

/** The latest events, as they come. */
export function Events(props: { ns: string; query: Query; most: number; withObjects?: boolean }) {
  const list = useObjects(
    `/api/v1/${props.ns ? `namespaces/${encodeURIComponent(props.ns)}/` : ""}events`,
    props.query,
    reportOf,
  );
  const latest = [...list.items.value]
    .reverse()
    .sort((a, b) => (a.time < b.time ? 1 : -Number(a.time > b.time)))
    .slice(0, props.most);
  if (list.state.value === "refused") return <Note>{list.problem.value}</Note>;
  if (!latest.length) return <Note>{t(list.state.value === "live" ? "noEvents" : "loading")}</Note>;
  return (
    <Table columns={[t("age"), ...(props.withObjects ? [t("object")] : []), t("reason"), t("message")]}>
      {latest.map(({ id, about, warns, reason, message, time, count }) => {
        const kind = kindOf(about.apiVersion ?? "v1", about.kind);
        return (
          <tr key={id} class="stacking">
            <td>
              <Age since={time} /> {count > 1 && <small>×{count}</small>}
            </td>
            {props.withObjects && (
              <td>
                <small>{about.kind}</small>{" "}
                <OptionalLink href={kind && objectLink(kind, about.namespace ?? "", about.name)}>
                  {about.name}
                </OptionalLink>
              </td>
            )}
            <td>
              <Badge text={reason} tone={warns ? "busy" : ""} />
            </td>
            <td class="prose">{props.withObjects ? conciseCause(message ?? "") : message}</td>
          </tr>
        );
      })}
    </Table>
  );
}
