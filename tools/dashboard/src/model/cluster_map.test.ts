import { expect, test } from "vitest";
import { componentGraph, hostGraph, otherHosts, portOf, type Flow, type FlowEnd, type Flows } from "./cluster_map";

const nodes = Array.from({ length: 50 }, (_, at) => ({
  name: `n${at}`,
  components: [at ? "kubelet" : "apiserver"],
  error: at === 40 ? "timed out" : "",
}));
const server = { node: "n0", component: "apiserver" };
const flow = (from: FlowEnd, to: FlowEnd, messagesPerSecond: number): Flow => ({
  from,
  to,
  messagesPerSecond,
  bytesPerSecond: null,
  queueMeanNs: 0,
});
const flows: Flows = {
  nodes,
  links: [{ node: "n0", peer: "n45", roundTripNs: 2e8, bytesPerSecond: 0 }],
  flows: nodes
    .slice(1)
    .map(({ name }) => ({ node: name, component: "kubelet" }))
    .flatMap((end) => [flow(end, server, 2), flow(server, end, 1)]),
};

test("a large cluster keeps the hosts that matter and all traffic", () => {
  const { vertices, edges } = hostGraph(nodes, flows, "n30");
  expect(vertices).toHaveLength(10);
  expect(vertices.map(({ name }) => name)).toEqual(expect.arrayContaining(["n0", "n30", "n40", "n45"]));
  expect(vertices.at(-1)).toMatchObject({ name: otherHosts, hosts: 41 });
  expect(edges.reduce((sum, { rate }) => sum + rate, 0)).toBe(147);
});

test("components are summed over the cluster, or shown for one host", () => {
  expect(componentGraph(nodes, flows, "").edges).toMatchObject([{ from: "kubelet", to: "apiserver", rate: 147 }]);
  expect(componentGraph(nodes, flows, "n1").edges).toMatchObject([{ from: "kubelet", to: otherHosts, rate: 3 }]);
});

test("an old node keeps its components and does not look idle", () => {
  const old = { flows: [], links: [], nodes: [{ name: "n0", error: "unsupported" }] };
  expect(componentGraph(nodes, old, "n0").vertices[0]).toMatchObject({ name: "apiserver", condition: "noFlows" });
});

test("labels on one side of the ring keep their distance", () => {
  for (let count = 1; count <= 12; count++) {
    const ports = Array.from({ length: count }, (_, at) => portOf(at, count));
    for (const a of ports) expect(ports.filter((b) => a.side === b.side && Math.abs(a.y - b.y) < 19)).toHaveLength(1);
  }
});
