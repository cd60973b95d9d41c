import { beforeEach, expect, test, vi } from "vitest";
import { backupStatus, groupByMessage, type Protection } from "./backups";
import { get, send } from "./http";

vi.mock("./http", () => ({ get: vi.fn(), send: vi.fn() }));

beforeEach(() => {
  vi.useFakeTimers();
  vi.mocked(send).mockReset().mockResolvedValue({ id: "1" });
  vi.mocked(get).mockReset().mockResolvedValue({});
});

async function outcome() {
  const pending = backupStatus("timeout").catch(String);
  await vi.runAllTimersAsync();
  return pending;
}

test("one operation is polled until it has a result", async () => {
  const result = { items: [], errors: [], warnings: [] };
  vi.mocked(get).mockResolvedValueOnce({}).mockResolvedValueOnce({ done: true, result });
  expect(await outcome()).toEqual(result);
  expect(send).toHaveBeenCalledTimes(1);
  expect(get).toHaveBeenCalledTimes(2);
});

test("a hung or failed operation is an error", async () => {
  expect(await outcome()).toBe("Error: timeout");
  vi.mocked(get).mockResolvedValue({ done: true, error: "canceled" });
  expect(await outcome()).toBe("Error: canceled");
});

test("equal messages are shown once", () => {
  const volumes = ["a", "b"].map((name): Protection => ({ kind: "Volume", name, state: "Stale", message: "Old." }));
  expect(groupByMessage([{ kind: "Cluster", state: "Protected" }, ...volumes])).toEqual([["Old.", volumes]]);
});
