import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { t } from "../text";
import { Table } from "./blocks";

/** Returns the first items, and a button that shows more. The button stays, so that it keeps the keyboard focus. */
export function useCapped<Item>(items: readonly Item[], most: number): [Item[], ComponentChildren] {
  const [limit, setLimit] = useState(most);
  const hidden = items.length - limit;
  const button = items.length > most && (
    <p class="note">
      <button class="link" onClick={() => setLimit(hidden > 0 ? limit + 400 : most)}>
        {hidden > 0 ? t("more", hidden) : t("showFewer")}
      </button>
    </p>
  );
  return [items.slice(0, limit), button];
}

export function CappedTable(props: { columns: string[]; most: number; children: ComponentChildren[] }) {
  const [rows, more] = useCapped(props.children, props.most);
  return (
    <>
      <Table columns={props.columns}>{rows}</Table>
      {more}
    </>
  );
}
