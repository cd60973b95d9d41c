import { useMemo } from "preact/hooks";
import { kindNamed, nameOf, pathOf, type Kind } from "../api/kinds";
import type { Row } from "../api/live";
import { Awaited, Badge, Filter, Head } from "../parts/blocks";
import { Grid } from "../parts/grid";
import { scope, ScopeChoice } from "../parts/scope";
import { plural } from "../parts/sections";
import { useAllowed, useTable } from "../parts/use";
import { link, objectLink, refine, route } from "../route";
import { t } from "../text";
import { Missing } from "./missing";

function filtered(rows: readonly Row[], filter: string): readonly Row[] {
  const terms = filter.toLowerCase().split(/\s+/).filter(Boolean);
  if (!terms.length) return rows;
  return rows.filter((row) => {
    const text = `${row.ns} ${row.cells.join(" ")}`.toLowerCase();
    return terms.every((term) => text.includes(term));
  });
}

function Objects({ kind }: { kind: Kind }) {
  const ns = kind.namespaced ? scope.value : "";
  const filter = route.value.query.get("q") ?? "";
  const table = useTable(pathOf(kind, ns), {}, kind.verbs.has("watch"));
  const all = table.items.value;
  const rows = useMemo(() => filtered(all, filter), [all, filter]);
  const state = table.state.value;
  const mayCreate =
    useAllowed({ verb: "create", kind, ns: kind.namespaced ? ns || "default" : "" }) && kind.verbs.has("create");
  return (
    <div class="page fill">
      <Head title={plural(kind)}>
        <span class="faint">{filter ? t("rows", rows.length, all.length) : t("count", all.length)}</span>
        {state === "live" && <Badge text={t("live")} tone="good" />}
        {kind.namespaced && <ScopeChoice />}
        <Filter value={filter} change={(q) => refine({ q })} />
      </Head>
      {state === "refused" ? (
        <Awaited answer={{ code: 403, problem: table.problem.value }} />
      ) : rows.length ? (
        <Grid
          label={plural(kind)}
          rows={rows}
          columns={table.columns.value}
          withNamespace={kind.namespaced && !ns}
          href={(row) => objectLink(kind, row.ns, row.name)}
        />
      ) : (
        <div class="panel empty">
          <p>{state !== "live" ? t("loading") : all.length ? t("nothingFound") : ns ? t("emptyIn", ns) : t("empty")}</p>
          {state === "live" && !all.length && mayCreate && (
            <a class="button" href={link(["create"], { type: nameOf(kind) })}>
              {t("createOne", kind.kind)}
            </a>
          )}
        </div>
      )}
    </div>
  );
}

export function List({ name }: { name: string }) {
  const kind = kindNamed(name);
  return kind ? <Objects kind={kind} /> : <Missing />;
}
