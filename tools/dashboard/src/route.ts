import { computed, signal } from "@preact/signals";
import { nameOf, type Kind } from "./api/kinds";

/** What stands behind the "#": "/list/pods?ns=default". */
const place = signal(location.hash.slice(1));
addEventListener("hashchange", () => {
  place.value = location.hash.slice(1);
});

/** Addresses are typed and cut by hand. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

export const route = computed(() => {
  const [path = "", query = ""] = place.value.split("?", 2);
  return { parts: path.split("/").filter(Boolean).map(decoded), query: new URLSearchParams(query) };
});

export function link(parts: readonly string[], query: Record<string, string> = {}): string {
  const text = new URLSearchParams(Object.entries(query).filter(([, value]) => value)).toString();
  return `#/${parts.map(encodeURIComponent).join("/")}${text ? `?${text}` : ""}`;
}

export function objectLink(kind: Kind, ns: string, name: string, query: Record<string, string> = {}): string {
  return link(["object", nameOf(kind), kind.namespaced ? ns : "-", name], query);
}

export function go(to: string): void {
  location.hash = to;
}

/** Changes a part of the query without another entry in the history. */
export function refine(change: Record<string, string>): void {
  const { parts, query } = route.value;
  const to = link(parts, { ...Object.fromEntries(query), ...change });
  history.replaceState(null, "", to);
  place.value = to.slice(1);
}
