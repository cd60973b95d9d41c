import { conditionOf, groupBy, slowNs, type NodeSample } from "./actors";

export interface FlowEnd {
  node: string;
  component?: string;
}

export interface Flow {
  from: FlowEnd;
  to: FlowEnd;
  messagesPerSecond: number;
  bytesPerSecond: number | null;
  queueMeanNs: number;
}

export interface Flows {
  flows: Flow[];
  links: { node: string; peer: string; roundTripNs: number | null; bytesPerSecond: number }[];
  nodes: { name: string; error?: string }[];
}

/** The most urgent condition comes first. */
const conditions = ["unreachable", "paused", "slow", "spike", "noFlows", undefined] as const;

export interface Vertex {
  name: string;
  /** The number of hosts that it stands for or runs on. */
  hosts: number;
  /** Received messages per second. */
  rate: number;
  condition: (typeof conditions)[number];
}

/** Covers both directions. `from` sends more than `to`. */
export interface Edge {
  from: string;
  to: string;
  rate: number;
  bytes: number;
  /** The longest round trip between hosts, or the longest mean time in the queue between components. */
  delayNs: number;
}

export interface Graph {
  vertices: Vertex[];
  edges: Edge[];
}

/** The vertex of all hosts that have none of their own. No node can have this name. */
export const otherHosts = "*";
const hostsMax = 10;

/** Components that exchange many messages are on opposite sides of the ring. */
const ringOrder =
  "apiserver store scheduler kubelet controller-manager proxy cloud-controller dns metrics ingress shared".split(" ");

function mergeEdges(parts: readonly Edge[], vertices: readonly Vertex[]): Edge[] {
  const names = new Set(vertices.map(({ name }) => name));
  const drawn = parts.filter(({ from, to }) => from !== to && names.has(from) && names.has(to));
  return [...groupBy(drawn, ({ from, to }) => [from, to].sort().join(" "))].map(([pair, all]) => {
    const [a = "", b = ""] = pair.split(" ");
    const forward = all.reduce((sum, { from, rate }) => sum + (from === a ? rate : -rate), 0) >= 0;
    return {
      from: forward ? a : b,
      to: forward ? b : a,
      rate: all.reduce((sum, { rate }) => sum + rate, 0),
      bytes: all.reduce((sum, { bytes }) => sum + bytes, 0),
      delayNs: all.reduce((most, { delayNs }) => Math.max(most, delayNs), 0),
    };
  });
}

function edgesOf(flows: readonly Flow[], vertexOf: (end: FlowEnd) => string): Edge[] {
  return flows.map((flow) => ({
    from: vertexOf(flow.from),
    to: vertexOf(flow.to),
    rate: flow.messagesPerSecond,
    bytes: flow.bytesPerSecond ?? 0,
    delayNs: flow.queueMeanNs,
  }));
}

function receivedBy(name: string, edges: readonly Edge[]): number {
  return edges.reduce((sum, { to, rate }) => sum + (to === name ? rate : 0), 0);
}

function hostCondition(nodes: readonly NodeSample[], flows: Flows): Vertex["condition"] {
  if (nodes.some(({ error }) => error)) return "unreachable";
  const reports = (node: NodeSample) => flows.nodes.some(({ name, error }) => name === node.name && !error);
  return conditionOf(nodes.flatMap(({ actors = [] }) => actors)) ?? (nodes.every(reports) ? undefined : "noFlows");
}

/** In a large cluster, it keeps the selected host, API servers and hosts with problems, and merges the others. */
export function hostGraph(nodes: readonly NodeSample[], flows: Flows, selected: string): Graph {
  const slowLinks = flows.links.filter(({ roundTripNs }) => (roundTripNs ?? 0) >= slowNs);
  const rank = (node: NodeSample) => {
    if (node.name === selected) return -2;
    if (node.components?.includes("apiserver")) return -1;
    if (slowLinks.some((link) => link.node === node.name || link.peer === node.name)) return 1;
    return conditions.indexOf(hostCondition([node], flows));
  };
  const ranked = nodes.map((node) => ({ name: node.name, rank: rank(node) })).sort((a, b) => a.rank - b.rank);
  const kept = new Set(ranked.slice(0, nodes.length > hostsMax ? hostsMax - 1 : hostsMax).map(({ name }) => name));
  const vertexOf = (name: string) => (kept.has(name) ? name : otherHosts);
  const messages = edgesOf(flows.flows, ({ node }) => vertexOf(node)).map((edge) => ({ ...edge, delayNs: 0 }));
  const links = flows.links.map(({ node, peer, roundTripNs }) => ({
    from: vertexOf(node),
    to: vertexOf(peer),
    rate: 0,
    bytes: 0,
    delayNs: roundTripNs ?? 0,
  }));
  const vertices = [...groupBy(nodes, ({ name }) => vertexOf(name))]
    .map(([name, all]) => ({
      name,
      hosts: all.length,
      rate: receivedBy(name, messages),
      condition: hostCondition(all, flows),
    }))
    .sort((a, b) => Number(a.name === otherHosts) - Number(b.name === otherHosts));
  return { vertices, edges: mergeEdges([...messages, ...links], vertices) };
}

/** The components of the selected host, or of all hosts if `selected` is empty. */
export function componentGraph(nodes: readonly NodeSample[], flows: Flows, selected: string): Graph {
  const isShown = (name: string) => !selected || name === selected;
  const parts = edgesOf(
    flows.flows.filter(({ from, to }) => isShown(from.node) || isShown(to.node)),
    ({ node, component = "" }) => (!isShown(node) ? otherHosts : ringOrder.includes(component) ? component : "shared"),
  );
  const vertices = ringOrder.flatMap((name): Vertex[] => {
    const hosts = nodes
      .filter((node) => isShown(node.name))
      .map((node) => ({ ...node, actors: node.actors?.filter(({ component }) => component === name) ?? [] }))
      .filter((node) => node.actors.length || (node.components?.includes(name) && !node.disabled?.includes(name)));
    // One unreachable or old host must not mark a component that also runs elsewhere.
    const reporting = hosts.filter(({ actors }) => actors.length);
    const condition = hostCondition(reporting.length ? reporting : hosts, flows);
    return hosts.length ? [{ name, hosts: hosts.length, rate: receivedBy(name, parts), condition }] : [];
  });
  if (selected && nodes.length > 1)
    vertices.push({
      name: otherHosts,
      hosts: nodes.length - 1,
      rate: receivedBy(otherHosts, parts),
      condition: undefined,
    });
  return { vertices, edges: mergeEdges(parts, vertices) };
}

/** The point where the edges of a vertex meet, in percent. Its label is on the given side of that point. */
export interface Port {
  x: number;
  y: number;
  side: "top" | "left" | "right" | "bottom";
}

/** Places vertices on a ring, with evenly spaced rows so that labels do not overlap at any width. */
export function portOf(index: number, count: number): Port {
  if (index === 0) return { x: 50, y: 0, side: "top" };
  if (index === count - 1 && count % 2 === 0) return { x: 50, y: 100, side: "bottom" };
  const height = count === 3 ? 0.75 : (Math.ceil(index / 2) - 0.4) / (Math.floor((count - 1) / 2) + 0.2);
  const radius = 50 * Math.sqrt(1 - 2.6 * (height - 0.5) ** 2);
  return { x: index % 2 ? 50 - radius : 50 + radius, y: 100 * height, side: index % 2 ? "left" : "right" };
}

/** Returns an SVG path that bends toward the center of the ring. */
export function curveBetween(a: Port, b: Port): string {
  return `M${a.x} ${a.y}Q${(a.x + b.x) / 5 + 30} ${(a.y + b.y) / 3 + 50 / 3} ${b.x} ${b.y}`;
}
