import { expect, test, vi } from "vitest";
import { type Kind, pathOf } from "./kinds";

vi.mock("./http", () => ({}));

test("a name stays one segment after the server decodes the path", () => {
  const pods = { group: "", version: "v1", resource: "pods", namespaced: true } as Kind;
  const received = (name: string) => decodeURIComponent(new URL(pathOf(pods, "a", name), "http://localhost").pathname);
  expect(received("system:web.1")).toBe("/api/v1/namespaces/a/pods/system:web.1");
  for (const name of ["web/proxy/x", ".", ".."])
    expect(received(name)).toMatch(/^\/api\/v1\/namespaces\/a\/pods\/[^/]+$/);
});
