import { expect, test } from "vitest";
import { categoryOf, newestFirst, timeAxis } from "./requests";

test("the time axis covers every step and is never empty", () => {
  expect(
    timeAxis([
      { startNs: -5, durationNs: 100 },
      { startNs: 10, durationNs: 5 },
    ]),
  ).toEqual({ startNs: -5, lengthNs: 100 });
  expect(timeAxis([]).lengthNs).toBeGreaterThan(0);
});

test("the requests of all nodes are merged by age", () => {
  const nodes = [{ name: "a", traces: [{ ageMs: 9 }] }, { name: "old" }, { name: "b", traces: [{ ageMs: 1 }] }];
  expect(newestFirst(nodes, (node) => node.traces).map(({ node }) => node)).toEqual(["b", "a"]);
});

test("a new category is shown as unknown", () => {
  expect(["disk", "gpu"].map(categoryOf)).toEqual(["disk", "unknown"]);
});
