import { useState } from "preact/hooks";
import { kindOf, nameOf, pathOf } from "../../api/kinds";
import type { Condition, Place, Thing } from "../../api/objects";
import { podSpecOf, podsQuery } from "../../api/pods";
import { Age, Command, Fact, OptionalLink, Panel, Table } from "../../parts/blocks";
import { Cell } from "../../parts/grid";
import { useTable } from "../../parts/use";
import { link, objectLink } from "../../route";
import { columnName, t } from "../../text";
import { ObjectDiagnosis } from "../diagnosis";
import { Containers } from "./containers";
import { Jobs, Pods } from "./members";
import { NodeResources, Taints } from "./node";
import { Rules } from "./rules";
import { Endpoints, ServicePorts } from "./service";

const valueShown = 300;

/** What the server says of the object in a row, for types of all kinds. */
function Facts({ place: { kind, ns, name }, thing }: { place: Place; thing: Thing }) {
  const table = useTable(pathOf(kind, ns), { fieldSelector: `metadata.name=${name}` }, kind.verbs.has("watch"));
  const [row] = table.items.value;
  const columns = table.columns.value.map((column, at) => ({ name: column.name, at }));
  return (
    <dl class="panel facts">
      {columns.map(
        (column) =>
          row &&
          !/^(Name|Age|Created At)$/.test(column.name) &&
          !/^(<none>|<unknown>|)$/.test(String(row.cells[column.at] ?? "")) && (
            <Fact key={column.at} name={columnName(column.name)}>
              {nameOf(kind) === "pods" && column.name === "Node" ? (
                <a href={link(["object", "nodes", "-", table.cell(row, "Node")])}>{table.cell(row, "Node")}</a>
              ) : (
                <Cell row={row} column={column} />
              )}
            </Fact>
          ),
      )}
      <Fact name={t("age")}>
        <Age since={thing.metadata.creationTimestamp} />
      </Fact>
      {thing.metadata.ownerReferences?.map((owner) => {
        const type = kindOf(owner.apiVersion ?? "", owner.kind);
        return (
          <Fact key={owner.uid} name={`${t("owner")} (${owner.kind})`}>
            <OptionalLink href={type && objectLink(type, ns, owner.name)}>{owner.name}</OptionalLink>
          </Fact>
        );
      })}
    </dl>
  );
}

/** Commands that bring the ports of a pod, a workload or a service to the user's machine. */
function PortForwards({ place: { kind, ns, name }, thing }: { place: Place; thing: Thing }) {
  const spec = podSpecOf(thing);
  const ports =
    nameOf(kind) === "services"
      ? ((thing.spec?.["ports"] ?? []) as { port: number; protocol?: string }[])
      : (spec?.containers ?? [])
          .flatMap((c) => c.ports ?? [])
          .map(({ containerPort, protocol }) => ({ port: containerPort, protocol }));
  const tcp = [...new Set(ports.filter(({ protocol = "TCP" }) => protocol === "TCP").map(({ port }) => Number(port)))];
  if (!tcp.length || !podsQuery(thing) || !/^(|apps|batch)$/.test(kind.group)) return null;
  // Ports below 1024 are root's.
  const local = (port: number) => (port < 1024 ? port + 8000 : port);
  return (
    <Panel title={t("portForward")}>
      <div class="padded stack">
        {tcp.map((port) => (
          <Command
            key={port}
            text={`kubectl -n ${ns} port-forward ${kind.kind.toLowerCase()}/${name} ${local(port)}:${port}`}
          />
        ))}
        <p class="faint">{t("portForwardHint", tcp.map((port) => `localhost:${local(port)}`).join(", "))}</p>
      </div>
    </Panel>
  );
}

function Conditions({ all }: { all: Condition[] }) {
  return (
    <Panel title={t("conditions")}>
      <Table columns={(["condition", "state", "age", "reason", "message"] as const).map((key) => t(key))}>
        {all.map((c) => (
          <tr key={c.type} class="stacking">
            <td>{c.type}</td>
            <td>{c.status}</td>
            <td>
              <Age since={c.lastTransitionTime} />
            </td>
            <td>{c.reason}</td>
            <td class="prose">{c.message}</td>
          </tr>
        ))}
      </Table>
    </Panel>
  );
}

/** Of a config map, or of a secret, whose values nobody sees over the user's shoulder. */
function Data({ data, secret }: { data: Record<string, string>; secret: boolean }) {
  const [open, setOpen] = useState(!secret);
  const decoded = (text: string) => new TextDecoder().decode(Uint8Array.from(atob(text), (c) => c.charCodeAt(0)));
  return (
    <Panel
      title={t("data")}
      aside={secret && <button onClick={() => setOpen(!open)}>{t(open ? "hide" : "reveal")}</button>}
    >
      <dl class="padded stack">
        {Object.entries(data).map(([key, value]) => (
          <Fact key={key} name={key}>
            <pre class="code" tabIndex={0}>
              {!open ? "••••••••" : secret ? decoded(value) : value}
            </pre>
          </Fact>
        ))}
      </dl>
    </Panel>
  );
}

function Pairs({ title, of }: { title: string; of: [string, string][] }) {
  if (!of.length) return null;
  return (
    <Panel title={title}>
      <ul class="padded chips">
        {of.map(([key, value]) => (
          <li key={key}>
            <span class="faint">{key}</span> {value.length > valueShown ? `${value.slice(0, valueShown)}…` : value}
          </li>
        ))}
      </ul>
    </Panel>
  );
}

export function Summary({ place, thing }: { place: Place; thing: Thing }) {
  const type = nameOf(place.kind);
  const conditions = thing.status?.["conditions"];
  const hasEndpoints = type === "services" && thing.spec?.["type"] !== "ExternalName";
  const query = podsQuery(thing);
  const spec = podSpecOf(thing);
  const data =
    type === "configmaps" || type === "secrets" ? (thing["data"] as Record<string, string> | undefined) : undefined;
  // It repeats the whole object, of a secret with its values.
  const annotations = Object.entries(thing.metadata.annotations ?? {}).filter(
    ([key]) => key !== "kubectl.kubernetes.io/last-applied-configuration",
  );
  return (
    <>
      <ObjectDiagnosis place={place} thing={thing} />
      <Facts place={place} thing={thing} />
      {type === "nodes" && <NodeResources place={place} thing={thing} />}
      {type === "nodes" && <Taints node={thing} />}
      {hasEndpoints && <ServicePorts service={thing} />}
      {hasEndpoints && <Endpoints ns={place.ns} name={place.name} />}
      {type === "cronjobs.batch" && <Jobs cronJob={thing} />}
      {type !== "pods" && query && <Pods ns={place.ns} query={query} />}
      {spec && /^(|apps|batch)$/.test(place.kind.group) && <Containers place={place} thing={thing} spec={spec} />}
      <Rules thing={thing} />
      {data && <Data data={data} secret={type === "secrets"} />}
      <PortForwards place={place} thing={thing} />
      {Array.isArray(conditions) && conditions.length > 0 && <Conditions all={conditions as Condition[]} />}
      <Pairs title={t("labels")} of={Object.entries(thing.metadata.labels ?? {})} />
      <Pairs title={t("annotations")} of={annotations} />
    </>
  );
}
