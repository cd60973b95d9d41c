import { get } from "../api/http";
import { kindNamed, pathOf, type Kind } from "../api/kinds";
import type { LiveTable, Row } from "../api/live";
import { workloadOf } from "../model/causes";
import { Age, Badge, Head } from "../parts/blocks";
import { CappedTable } from "../parts/capped";
import { now } from "../parts/clock";
import { Events } from "../parts/events";
import { scope, ScopeChoice } from "../parts/scope";
import { plural } from "../parts/sections";
import { toneOf, toneOfShare } from "../parts/tone";
import { useAnswer, useObjects, useTable } from "../parts/use";
import { link, objectLink } from "../route";
import { bytes, figure, quantity, t } from "../text";
import { ClusterMap } from "./cluster_map";
import { ProblemList } from "./diagnosis";
import { HealthProblems } from "./health";
import { LoadInBrief } from "./load";

/** What is not done after so many seconds needs attention. */
const patience = 10;

interface Watched {
  type: string;
  kind: Kind | undefined;
  table: LiveTable;
  /** Rows that are not as they should be. */
  unwell: { row: Row; text: string }[];
}

function healthOf(table: LiveTable, row: Row): { text: string; well: boolean } {
  const status = table.cell(row, "Status").split(",")[0] ?? "";
  const share = table.cell(row, "Ready");
  if (status && status !== "Running") return { text: status, well: toneOf(status) === "good" };
  if (share) return { text: share, well: toneOfShare(share) === "good" };
  return { text: "", well: true };
}

function useWatched(type: string): Watched {
  const kind = kindNamed(type);
  const table = useTable(kind ? pathOf(kind, scope.value) : "");
  const unwell = table.items.value.flatMap((row) => {
    const { text, well } = healthOf(table, row);
    return well ? [] : [{ row, text }];
  });
  return { type, kind, table, unwell };
}

function Card(props: { title: string; to: string; figure: string; text: string; share: number; tone: string }) {
  return (
    <a class="panel card" href={props.to}>
      <h2>{props.title}</h2>
      <strong>{props.figure}</strong>
      <span class={`tone ${props.tone}`}>{props.text}</span>
      <progress class={props.tone} value={props.share} max={1} aria-hidden="true" />
    </a>
  );
}

function Count({ of: { type, kind, table, unwell } }: { of: Watched }) {
  if (!kind || table.state.value === "refused") return null;
  const all = table.items.value.length;
  const well = all - unwell.length;
  const live = table.state.value === "live";
  return (
    <Card
      title={plural(kind)}
      to={link(["list", type])}
      figure={live ? String(all) : "…"}
      text={live ? t("ready", well, all) : t(table.state.value === "loading" ? "loading" : "unknownHealth")}
      share={live ? all && well / all : 0}
      tone={!live || !all ? "" : unwell.length ? "busy" : "good"}
    />
  );
}

type Amounts = { cpu?: string; memory?: string } | undefined;

function Usage() {
  const usage = useAnswer(
    () => get<{ items: { usage: Amounts }[] }>("/apis/metrics.k8s.io/v1beta1/nodes"),
    "usage",
    15_000,
  ).value;
  const room = useObjects("/api/v1/nodes", {}, (node) => node.status?.["allocatable"] as Amounts).items.value;
  if (!usage?.items.length || !room.length) return null;
  return (
    <>
      {(["cpu", "memory"] as const).map((what) => {
        const sum = (all: readonly Amounts[]) => all.reduce((total, each) => total + quantity(each?.[what]), 0);
        const used = sum(usage.items.map((node) => node.usage));
        const share = used / (sum(room) || 1);
        const text =
          what === "cpu"
            ? t("ofCores", figure(used), figure(sum(room)))
            : t("ofCapacity", bytes(used), bytes(sum(room)));
        return (
          <Card
            key={what}
            title={t(what)}
            to={link(["load"])}
            figure={`${Math.round(100 * share)} %`}
            text={text}
            share={share}
            tone={share > 0.9 ? "busy" : ""}
          />
        );
      })}
    </>
  );
}

function Trouble({ kind, row, text }: { kind: Kind; row: Row; text: string }) {
  return (
    <tr class="stacking">
      <td>
        <small>
          {kind.kind} {row.ns && !scope.value && `· ${row.ns}`}
        </small>{" "}
        <a href={objectLink(kind, row.ns, row.name)}>{row.name}</a>
      </td>
      <td>
        <Badge text={text} tone={toneOf(text) || "busy"} />
      </td>
      <td>
        <Age since={row.created} />
      </td>
    </tr>
  );
}

/** Lists objects by their status alone. */
function NotReady({ among }: { among: Watched[] }) {
  const all = among.flatMap(({ kind, unwell }) => (kind ? unwell.map((each) => ({ ...each, kind })) : []));
  const overdue = all.filter(
    ({ row, text }) => toneOf(text) === "bad" || (!row.deleting && now.value - row.created > patience),
  );
  // A workload's row stands for its pods, which would otherwise crowd out other problems.
  const listed = new Set(overdue.map(({ kind, row }) => `${row.ns}/${kind.kind}/${row.name}`));
  const lasting = overdue.filter(({ row }) => !row.owner || !listed.has(`${row.ns}/${workloadOf(row.owner)}`));
  if (!lasting.length) return null;
  return (
    <CappedTable most={5} columns={[t("object"), t("state"), t("age")]}>
      {lasting.map((each) => (
        <Trouble key={each.row.uid} {...each} />
      ))}
    </CappedTable>
  );
}

/** Replaces the diagnosis if that is denied or fails. Beside a diagnosis, these lists would repeat its causes. */
function Symptoms({ among }: { among: Watched[] }) {
  return (
    <>
      <HealthProblems />
      <NotReady among={among} />
      <h3 class="padded">{t("warnings")}</h3>
      <Events ns={scope.value} query={{ fieldSelector: "type=Warning" }} most={8} withObjects />
    </>
  );
}

export function Overview() {
  const nodes = useWatched("nodes");
  const deployments = useWatched("deployments.apps");
  const statefulSets = useWatched("statefulsets.apps");
  const pods = useWatched("pods");
  const claims = useWatched("persistentvolumeclaims");
  const isEmpty = [pods, deployments].every(({ table }) => table.state.value === "live" && !table.items.value.length);
  return (
    <div class="page">
      <Head title={t("overview")}>
        <ScopeChoice />
      </Head>
      {isEmpty && (
        <div class="callout bar">
          {t("welcome")}
          <a class="button primary" href={link(["create"])}>
            {t("runApplication")}
          </a>
        </div>
      )}
      <ProblemList
        key={scope.value}
        ns={scope.value}
        fallback={<Symptoms among={[nodes, deployments, statefulSets, claims, pods]} />}
      />
      <div class="cards">
        <Count of={nodes} />
        <Count of={deployments} />
        {statefulSets.table.items.value.length > 0 && <Count of={statefulSets} />}
        <Count of={pods} />
        {nodes.table.state.value !== "refused" && <Usage />}
      </div>
      <ClusterMap />
      <LoadInBrief />
    </div>
  );
}
