import { groupBy, slowNs } from "../model/actors";
import { link } from "../route";
import { nanoseconds, t } from "../text";

/** Threads that are not actors have no ID, and therefore no page. */
export function ActorLink({ node, id, name }: { node: string; id: number | undefined; name: string }) {
  return id ? <a href={link(["actors", node, String(id)])}>{name || id}</a> : <>{name}</>;
}

export function Delay({ ns }: { ns: number | undefined }) {
  return ns ? <span class={ns >= slowNs ? "badge busy" : ""}>{nanoseconds(ns)}</span> : <span class="faint">–</span>;
}

/** Names the nodes whose data is missing, with one line per error. */
export function MissingNodes({ nodes }: { nodes: readonly { name: string; error?: string }[] }) {
  const missing = nodes.filter(({ error }) => error);
  if (!missing.length) return null;
  return (
    <details class="callout busy">
      <summary>{t("missingNodes", missing.length, nodes.length)}</summary>
      {[...groupBy(missing, ({ error = "" }) => error)].map(([error, all]) => (
        <p key={error}>
          <b>{all.map(({ name }) => name).join(", ")}</b>: {error}
        </p>
      ))}
    </details>
  );
}

export function HostChoice(props: {
  nodes: readonly { name: string }[];
  value: string;
  change: (name: string) => void;
}) {
  if (props.nodes.length < 2 && !props.value) return null;
  const names = new Set([...props.nodes.map(({ name }) => name), props.value].filter(Boolean));
  return (
    <select aria-label={t("host")} value={props.value} onChange={(e) => props.change(e.currentTarget.value)}>
      <option value="">{t("allHosts")}</option>
      {[...names].map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
}
