import { expect, test } from "vitest";
import { conditionOf, groupedRows, rated, slowestFirst, treeRows, type Rated } from "./actors";

function actor(id: number, fields: Partial<Rated> = {}): Rated {
  const counters = { mailbox: 0, handled: 0, busyNs: 0, ageNs: 0, p99Ns: 0, restarts: 0, busy: 0, rate: 0 };
  return { id, parent: 0, node: "a", name: `informer/${id}`, ...counters, ...fields };
}

test("hundreds of actors fold into components and kinds", () => {
  const all = [actor(999), ...Array.from({ length: 343 }, (_, id) => actor(id, { component: "dns" }))];
  expect(groupedRows(all, () => false).map(({ title }) => title)).toEqual(["dns", ""]);
  expect(groupedRows(all, (key) => key === "dns").map(({ title }) => title)).toEqual(["dns", "informer", ""]);
  expect(groupedRows(all, () => true).filter((row) => row.actor)).toHaveLength(344);
});

test("the tree keeps nodes apart and loses no actor", () => {
  const all = [actor(1, { parent: 1 }), actor(2, { parent: 1, node: "b" }), actor(3, { parent: 1 })];
  expect(treeRows(all).map(({ key, depth }) => `${key} ${depth}`)).toEqual(["a/1 0", "a/3 1", "b/2 0"]);
});

test("only recent delays make an actor slow", () => {
  const all = [actor(1, { p99Ns: 1e9 }), actor(2, { runningNs: 1e8 }), actor(3, { paused: true })];
  expect(all.map((each) => conditionOf([each]))).toEqual([undefined, "slow", "paused"]);
  expect(slowestFirst(all).map(({ id }) => id)).toEqual([3, 2, 1]);
});

test.each<[Partial<Rated>, "slow" | "spike" | undefined]>([
  [{ recent: { queueP99Ns: 5e8 } }, undefined],
  [{ recent: { queueP99Ns: 1e9 } }, "spike"],
  [{ recent: { handlerP99Ns: 5e8, busyNs: 6e8, count: 100 } }, "spike"],
  [{ recent: { handlerP99Ns: 5e8, busyNs: 6e8, count: 3 } }, "slow"],
  [{ recent: { queueP50Ns: 5e7 } }, "slow"],
  [{ ownThread: true, runningNs: 5e8 }, undefined],
  [{ ownThread: true, runningNs: 1e9 }, "slow"],
  [{ ownThread: true, name: "log_writer", recent: { handlerP99Ns: 5e7 } }, "spike"],
  [{ ownThread: true, name: "log_writer", recent: { handlerP50Ns: 5e7, handlerP99Ns: 5e7 } }, "slow"],
])("bursts and blocking work are slow only after a second: %j", (fields, condition) => {
  expect(conditionOf([actor(1, fields)])).toBe(condition);
});

test("rates ignore a sample from before a restart", () => {
  const now = actor(1, { ageNs: 2e9, handled: 10 });
  expect(rated("a", now, actor(1, { ageNs: 1e9, handled: 8 })).rate).toBe(2);
  expect(rated("a", now, actor(1, { ageNs: 9e9, handled: 80 })).rate).toBe(5);
});
