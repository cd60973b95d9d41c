import { expect, test } from "vitest";
import { extendHistory } from "./actor_history";
import type { Rated } from "./actors";

const counters = { mailbox: 3, handled: 0, busyNs: 0, ageNs: 0, p99Ns: 0, restarts: 0, busy: 0, rate: 7 };
const actor: Rated = { id: 1, parent: 0, node: "a", name: "scheduler", component: "scheduler", ...counters };
const message = (age: number, handlerNs: number) => ({ ageNs: age * 1e9, queueNs: 5, handlerNs });

test("the first sample brings the history of the last messages", () => {
  const points = extendHistory([], actor, [message(6, 300), message(5, 100), message(1, 20)], 100);
  expect(points.map(({ time, rate, handlerNs, mailbox }) => [time, rate, handlerNs, mailbox])).toEqual([
    [94, 1, 300, null],
    [96, 0, null, null],
    [98, 0.5, 20, null],
    [100, 0.5, 0, 3],
  ]);
  const later = extendHistory(points, actor, [message(1, 1)], 102);
  expect(later.map(({ rate }) => rate)).toEqual([1, 0, 0.5, 0.5, 7]);
});

test("old, simultaneous and missing messages give a bounded history", () => {
  const idle = extendHistory([], actor, [message(86_400, 1)], 1000);
  expect([idle.length, idle[0]?.time, idle[0]?.rate]).toEqual([31, 400, 0]);
  expect(extendHistory([], actor, [message(0, 1)], 100)).toHaveLength(1);
  expect(extendHistory([], actor, [], 100)).toHaveLength(1);
});
