import { useRef, useState } from "preact/hooks";
import { get } from "../api/http";
import { inspectPath } from "../api/inspect";
import {
  conditionOf,
  groupedRows,
  handlerNs,
  queueNs,
  ratedActors,
  rowOf,
  slowestFirst,
  treeRows,
  type ActorRow,
  type NodeSample,
  type Rated,
} from "../model/actors";
import { Awaited, Badge, Filter, Head, Note, Panel } from "../parts/blocks";
import { CappedTable } from "../parts/capped";
import { ActorLink, Delay, HostChoice, MissingNodes } from "../parts/inspection";
import { useAnswer } from "../parts/use";
import { refine, route } from "../route";
import { bytes, figure, t } from "../text";

const views = ["grouped", "asTree", "slowestFirst"] as const;
const columns = ["actor", "messageRate", "queueP99", "handlerP99", "mailbox", "busy", "restarts"] as const;

function Row({ row, open, toggle }: { row: ActorRow; open: boolean; toggle: () => void }) {
  const { actor, members, title } = row;
  const sum = (field: "rate" | "busy" | "mailbox" | "restarts") => members.reduce((all, each) => all + each[field], 0);
  const longest = (time: (actor: Rated) => number) => members.reduce((most, each) => Math.max(most, time(each)), 0);
  const condition = conditionOf(members);
  return (
    <tr>
      <td class="actor" style={{ paddingLeft: `${row.depth * 1.2 + 1}rem` }}>
        {actor ? (
          <ActorLink node={actor.node} id={actor.id} name={title} />
        ) : (
          <button class="plain group" aria-expanded={open} onClick={toggle}>
            {title || t("olderNodes")}
          </button>
        )}{" "}
        <small>{actor ? actor.node : `×${members.length}`}</small>{" "}
        {condition && <Badge text={t(condition)} tone={condition === "spike" ? "" : "busy"} />}
      </td>
      <td>{sum("rate") >= 0.05 && figure(sum("rate"))}</td>
      <td>
        <Delay ns={longest(queueNs)} />
      </td>
      <td>
        <Delay ns={longest(handlerNs)} />
      </td>
      <td class={sum("mailbox") > 100 ? "tone bad" : sum("mailbox") ? "" : "faint"}>{sum("mailbox")}</td>
      <td>
        <progress value={sum("busy")} max={1} aria-hidden="true" />{" "}
        {sum("busy") >= 0.0005 && `${figure(100 * sum("busy"))} %`}
      </td>
      <td class="tone bad" title={actor?.lastError}>
        {sum("restarts") || ""}
      </td>
    </tr>
  );
}

function Rows(props: { actors: Rated[]; view: (typeof views)[number]; startsOpen: (key: string) => boolean }) {
  const { actors, view } = props;
  const [chosen, setChosen] = useState<ReadonlyMap<string, boolean>>(new Map());
  const isOpen = (key: string) => chosen.get(key) ?? props.startsOpen(key);
  if (!actors.length) return <Note>{t("nothingFound")}</Note>;
  const rows = {
    grouped: () => groupedRows(actors, isOpen),
    asTree: () => treeRows(actors),
    slowestFirst: () => slowestFirst(actors).map((actor) => rowOf(actor)),
  }[view]();
  return (
    <CappedTable most={view === "slowestFirst" ? 25 : 200} columns={columns.map((key) => t(key))}>
      {rows.map((row) => (
        <Row
          key={row.key}
          row={row}
          open={isOpen(row.key)}
          toggle={() => setChosen(new Map(chosen).set(row.key, !isOpen(row.key)))}
        />
      ))}
    </CappedTable>
  );
}

export function Actors() {
  const last = useRef<Rated[]>([]);
  const read = async () => {
    const { nodes } = await get<{ nodes: NodeSample[] }>(inspectPath("actors"));
    last.current = ratedActors(nodes, last.current);
    return { nodes, actors: last.current };
  };
  const answer = useAnswer(read, "actors", 2000);
  const { nodes = [], actors = [] } = answer.value ?? {};
  const { host = "", component = "", q = "", view: wanted } = Object.fromEntries(route.value.query);
  const view = views.find((each) => each === wanted) ?? "grouped";
  const found = actors.filter(
    (actor) =>
      (!host || actor.node === host) &&
      (!component || !actor.component || actor.component === component) &&
      [actor.node, actor.name, actor.label, actor.roles].join(" ").toLowerCase().includes(q.toLowerCase()),
  );
  const memory = nodes.reduce((sum, node) => sum + (!host || node.name === host ? (node.memoryBytes ?? 0) : 0), 0);
  return (
    <div class="page">
      <Head title={t("actors")} hint={t("actorsHint")}>
        <div class="choice">
          {views.map((each) => (
            <button key={each} aria-pressed={each === view} onClick={() => refine({ view: each })}>
              {t(each)}
            </button>
          ))}
        </div>
        <HostChoice nodes={nodes} value={host} change={(name) => refine({ host: name })} />
        <Filter value={q} change={(text) => refine({ q: text })} />
        {component && <button onClick={() => refine({ component: "" })}>{t("allComponents")}</button>}
      </Head>
      {(!answer.value || answer.problem) && <Awaited answer={answer} />}
      <MissingNodes nodes={nodes} />
      {answer.value && (
        <Panel
          title={host || t("allHosts")}
          aside={!component && !q && <span class="faint">{t("actorsOfNode", found.length, bytes(memory))}</span>}
        >
          <Rows
            key={`${view} ${q}`}
            actors={found}
            view={view}
            startsOpen={(key) => q !== "" || (key !== "" && key === component)}
          />
        </Panel>
      )}
    </div>
  );
}
