import { effect, signal } from "@preact/signals";
import { refine, route } from "../route";
import { t } from "../text";
import { useTable } from "./use";

const kept = "troupe-namespace";

/** The namespace that lists and the overview show; empty: all. An address may name one. */
export const scope = signal(sessionStorage.getItem(kept) ?? "");
effect(() => {
  const named = route.value.query.get("ns");
  if (named) scope.value = named;
});
effect(() => sessionStorage.setItem(kept, scope.value));

function choose(ns: string): void {
  refine({ ns });
  scope.value = ns;
}

/** Who may not list namespaces types the name. */
export function ScopeChoice() {
  const table = useTable("/api/v1/namespaces");
  if (table.state.value === "refused")
    return (
      <label class="check">
        {t("namespace")}
        <input
          size={14}
          placeholder={t("allNamespaces")}
          value={scope.value}
          onChange={(e) => choose(e.currentTarget.value.trim())}
        />
      </label>
    );
  const names = new Set([...table.items.value.map((row) => row.name), scope.value].filter(Boolean).sort());
  return (
    <select aria-label={t("namespace")} value={scope.value} onChange={(e) => choose(e.currentTarget.value)}>
      <option value="">{t("allNamespaces")}</option>
      {[...names].map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
}
