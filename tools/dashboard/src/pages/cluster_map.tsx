import { useMemo, useState } from "preact/hooks";
import { get } from "../api/http";
import { inspectPath } from "../api/inspect";
import { slowNs, type NodeSample } from "../model/actors";
import {
  componentGraph,
  curveBetween,
  hostGraph,
  otherHosts,
  portOf,
  type Edge,
  type Flows,
  type Graph,
  type Vertex,
} from "../model/cluster_map";
import { Awaited, Note, Panel } from "../parts/blocks";
import { CappedTable } from "../parts/capped";
import { Delay, HostChoice, MissingNodes } from "../parts/inspection";
import { useAllowed, useAnswer } from "../parts/use";
import { link, refine, route } from "../route";
import { bytes, figure, t } from "../text";

const noFlows: Flows = { flows: [], links: [], nodes: [] };
const tones = { unreachable: "bad", paused: "bad", slow: "busy", spike: "", noFlows: "unmeasured" };

const titleOf = (name: string): string => (name === otherHosts ? t("otherHosts") : name);
const touches = (edge: Edge, name: string): boolean => edge.from === name || edge.to === name;

function Lines({ graph: { vertices, edges }, focus }: { graph: Graph; focus: string }) {
  const port = (name: string) =>
    portOf(
      vertices.findIndex((each) => each.name === name),
      vertices.length,
    );
  return (
    <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
      {edges.map((edge) => {
        const curve = curveBetween(port(edge.from), port(edge.to));
        return (
          <g
            key={curve}
            class={edge.delayNs >= slowNs ? "slow" : ""}
            opacity={focus && !touches(edge, focus) ? 0.1 : 1}
            stroke-width={Math.min(5, 1 + 1.2 * Math.log10(1 + edge.rate))}
          >
            <path d={curve} />
            {edge.rate >= 0.5 && <path class="messages" d={curve} />}
          </g>
        );
      })}
    </svg>
  );
}

/** While a vertex has the focus, its neighbors show the rate that they exchange with it. */
function Ring(props: { title: string; graph: Graph; selected?: string; href: (name: string) => string }) {
  const { vertices, edges } = props.graph;
  const [pointed, setPointed] = useState("");
  const focus = vertices.some(({ name }) => name === pointed) ? pointed : "";
  const caption = ({ name, rate, condition }: Vertex) => {
    const edge = name !== focus && edges.find((each) => touches(each, name) && touches(each, focus));
    if (edge) return `⇄ ${t("perSecond", figure(edge.rate))}`;
    return condition ? t(condition) : t("perSecond", figure(rate));
  };
  return (
    <div class="ring" role="group" aria-label={props.title}>
      <h3>{props.title}</h3>
      <div class={vertices.length > 6 ? "" : "small"}>
        <Lines graph={props.graph} focus={focus} />
        {vertices.map((vertex, at) => {
          const { name, hosts, condition } = vertex;
          const { x, y, side } = portOf(at, vertices.length);
          return (
            <a
              key={name}
              href={props.href(name)}
              title={titleOf(name)}
              class={`${side} ${condition ? tones[condition] : ""}`}
              style={{ left: `${x}%`, top: `${y}%` }}
              aria-current={name === props.selected}
              onPointerEnter={() => setPointed(name)}
              onPointerLeave={() => setPointed("")}
              onFocus={() => setPointed(name)}
              onBlur={() => setPointed("")}
            >
              <b>{titleOf(name)}</b>{" "}
              <small>
                {hosts > 1 && `×${hosts} · `}
                {caption(vertex)}
              </small>
            </a>
          );
        })}
      </div>
    </div>
  );
}

function EdgeTable({ edges, title, delay }: { edges: Edge[]; title: string; delay: string }) {
  if (!edges.length) return null;
  const slow = (edge: Edge) => Number(edge.delayNs >= slowNs);
  return (
    <CappedTable most={8} columns={[title, t("messageRate"), t("byteRate"), delay]}>
      {[...edges]
        .sort((a, b) => slow(b) - slow(a) || b.rate - a.rate)
        .map((edge, at) => (
          <tr key={at}>
            <td>
              {titleOf(edge.from)} ⇄ {titleOf(edge.to)}
            </td>
            <td>{figure(edge.rate)}</td>
            <td>{edge.bytes > 0 && bytes(edge.bytes)}</td>
            <td>
              <Delay ns={edge.delayNs} />
            </td>
          </tr>
        ))}
    </CappedTable>
  );
}

function Graphs({ nodes, flows, host }: { nodes: NodeSample[]; flows: Flows; host: string }) {
  const hosts = useMemo(() => hostGraph(nodes, flows, host), [nodes, flows, host]);
  const components = useMemo(() => componentGraph(nodes, flows, host), [nodes, flows, host]);
  const select = (name: string) => link([], { ...Object.fromEntries(route.value.query), host: name });
  const only = nodes.length === 1 ? nodes[0]?.name : host;
  return (
    <>
      <div class="rings">
        {nodes.length > 1 && (
          <Ring
            title={t("hostCount", nodes.length)}
            graph={hosts}
            selected={host}
            href={(name) => (name === otherHosts ? link(["components"]) : select(name === host ? "" : name))}
          />
        )}
        <Ring
          title={only ? t("componentsOn", only) : t("componentsOnAll")}
          graph={components}
          href={(component) => (component === otherHosts ? select("") : link(["actors"], { host, component }))}
        />
      </div>
      <details class="flow-tables" hidden={!hosts.edges.length && !components.edges.length}>
        <summary>{t("flowTable")}</summary>
        <EdgeTable edges={hosts.edges} title={t("hosts")} delay={t("roundTrip")} />
        <EdgeTable edges={components.edges} title={t("components")} delay={t("meanQueue")} />
      </details>
    </>
  );
}

function LiveMap() {
  // Each request reaches every host, so a large cluster is polled less often.
  const [every, setEvery] = useState(5000);
  const readActors = async () => {
    const { nodes } = await get<{ nodes: NodeSample[] }>(inspectPath("actors"));
    setEvery(nodes.length > 100 ? 60_000 : nodes.length > 10 ? 15_000 : 5000);
    return nodes;
  };
  const sample = useAnswer(readActors, String(every), every);
  const traffic = useAnswer(() => get<Flows>(inspectPath("flows", { by: "component" })), String(every), every);
  const nodes = (traffic.value || traffic.problem) && sample.value;
  const flows = (!traffic.problem && traffic.value) || noFlows;
  const host = route.value.query.get("host") ?? "";
  const aside = (
    <div class="bar">
      <a href={link(["actors"], { host })}>{t("actors")}</a>
      <a href={link(["requests"])}>{t("apiRequests")}</a>
      <HostChoice nodes={nodes || []} value={host} change={(name) => refine({ host: name })} />
    </div>
  );
  return (
    <Panel title={t("liveMap")} aside={aside}>
      <div class="padded stack live-map">
        {(!nodes || sample.problem) && <Awaited answer={sample} />}
        {nodes && <small>{t("liveMapHint")}</small>}
        {nodes && <Graphs nodes={nodes} flows={flows} host={host} />}
        {traffic.problem && (
          <Note>
            {t("noFlows")}: {traffic.code === 404 ? t("oldServer") : traffic.problem}
          </Note>
        )}
        <MissingNodes nodes={flows.nodes} />
      </div>
    </Panel>
  );
}

export function ClusterMap() {
  const allowed = useAllowed({ verb: "get", path: "/troupe/v1/inspect/actors" });
  if (allowed === undefined) return null;
  return allowed ? <LiveMap /> : <Note>{t("mapDenied")}</Note>;
}
