import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Column, Row } from "../api/live";
import { go } from "../route";
import { columnName, secondsOf, t } from "../text";
import { Age, Badge } from "./blocks";
import { Icon } from "./icon";

const rowHeight = 36;
/** Rows drawn above and below those in sight. */
const spare = 10;
/** Where a column stands in a row's cells; the namespace is in none. */
const namespaceAt = -1;
/** Wider columns shrink to this many characters before the list scrolls sideways. */
const least = 18;
/** The width of the checkbox and the menu button together, in characters. */
const controlsWidth = 10;

interface Shown {
  name: string;
  at: number;
  /** Whether the cell has the namespace above its text. */
  withNamespace?: boolean;
}

const collator = new Intl.Collator(undefined, { numeric: true });

/** Of a column that says how long ago something was: when. The server's text would stand still. */
function timeIn(row: Row, { name, at }: Shown): number | undefined {
  if (name === "Age") return row.created;
  const ago = name === "Last Seen" || name === "First Seen" ? secondsOf(String(row.cells[at])) : undefined;
  return ago === undefined ? undefined : row.received - ago;
}

function textIn(row: Row, { at }: Shown): string {
  const cell = at === namespaceAt ? row.ns : (row.cells[at] ?? "");
  return typeof cell === "object" ? JSON.stringify(cell) : String(cell);
}

export function Cell({ row, column }: { row: Row; column: Shown }) {
  const time = timeIn(row, column);
  if (time !== undefined) return <Age since={time} />;
  const text = textIn(row, column);
  if (text === "<none>") return <span class="faint">–</span>;
  return /^(Status|Phase|State|Ready|Condition)$/.test(column.name) || text === "Warning" ? (
    <Badge text={text} />
  ) : (
    <>{text}</>
  );
}

function sorted(rows: readonly Row[], by: Shown, down: boolean): Row[] {
  const keyed = rows.map((row) => ({ row, time: timeIn(row, by), text: textIn(row, by) }));
  const side = down ? -1 : 1;
  keyed.sort((a, b) => side * (a.time && b.time ? b.time - a.time : collator.compare(a.text, b.text)));
  return keyed.map(({ row }) => row);
}

/** In characters, by the head and some rows. */
function widthOf(column: Shown, rows: readonly Row[]): number {
  const step = Math.ceil(rows.length / 200);
  let most = column.name.length + 2;
  for (let i = 0; i < rows.length; i += step) {
    const row = rows[i];
    if (row) most = Math.max(most, textIn(row, column).length + 2);
  }
  return Math.min(Math.ceil(most / 2) * 2, 52);
}

/** Other columns give up their padding before the name is cut off. */
function minWidthOf({ at, width, withNamespace }: Shown & { width: number }): number {
  if (withNamespace) return least;
  return Math.min(at === 0 ? width : Math.max(width - (width > 10 ? 3 : 2), 5), least);
}

export interface Selection {
  uids: ReadonlySet<string>;
  change: (rows: readonly Row[], selected: boolean) => void;
}

/** The callbacks must not depend on state that changes, because a row is rendered again only when its data does. */
interface RowHandlers {
  href: (row: Row) => string;
  openMenu: (row: Row, anchor: DOMRect) => void;
  /** Without it, rows have no checkboxes. */
  selection: Selection | undefined;
}

/** Scrolling draws only the rows that come into sight: the others give the same nodes again, which Preact skips. */
function GridRow(props: { row: Row; index: number; shown: Shown[]; template: string; handlers: RowHandlers }) {
  const { row, index, shown, template } = props;
  const { href, openMenu, selection } = props.handlers;
  const selected = selection?.uids.has(row.uid);
  return useMemo(() => {
    const to = href(row);
    const open = (e: MouseEvent) => {
      if (!(e.target instanceof Element && e.target.closest("a, .control")) && !getSelection()?.toString()) go(to);
    };
    return (
      <div
        class={row.deleting ? "grid-row leaving" : "grid-row"}
        role="row"
        aria-rowindex={index + 2}
        onClick={open}
        style={{ gridTemplateColumns: template, top: `${index * rowHeight}px` }}
      >
        <span role="cell" class="control">
          {selection && (
            <label>
              <input
                type="checkbox"
                aria-label={t("select", row.name)}
                checked={selected}
                onChange={(e) => selection.change([row], e.currentTarget.checked)}
              />
            </label>
          )}
        </span>
        {shown.map((column) => {
          const cell = <Cell row={row} column={column} />;
          return (
            <span role="cell" key={column.at} title={textIn(row, column)}>
              {column.withNamespace && <small>{row.ns}</small>}
              {column.at === 0 ? <a href={to}>{cell}</a> : cell}
            </span>
          );
        })}
        <span role="cell" class="control">
          <button
            class="plain"
            aria-label={t("actionsFor", row.name)}
            aria-haspopup="dialog"
            onClick={(e) => openMenu(row, e.currentTarget.getBoundingClientRect())}
          >
            <Icon name="more" />
          </button>
        </span>
      </div>
    );
  }, [row, index, shown, template, selected]);
}

function SelectAll({ rows, selection }: { rows: readonly Row[]; selection: Selection }) {
  const count = useMemo(() => rows.filter(({ uid }) => selection.uids.has(uid)).length, [rows, selection.uids]);
  return (
    <label>
      <input
        type="checkbox"
        aria-label={t("selectAll")}
        checked={count === rows.length}
        indeterminate={count > 0 && count < rows.length}
        onChange={(e) => selection.change(rows, e.currentTarget.checked)}
      />
    </label>
  );
}

/** A list of any length: only the rows in sight are in the page. */
export function Grid(
  props: RowHandlers & {
    label: string;
    rows: readonly Row[];
    columns: readonly Column[];
    withNamespace: boolean;
  },
) {
  const view = useRef<HTMLDivElement>(null);
  const [firstSeen, setFirstSeen] = useState(0);
  const [size, setSize] = useState({ width: 0, height: 600 });
  const [sorting, setSorting] = useState({ at: 0, down: false });

  useLayoutEffect(() => {
    const element = view.current;
    if (!element) return;
    const measure = () => setSize({ width: element.offsetWidth, height: element.offsetHeight });
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    measure();
    return () => observer.disconnect();
  }, []);

  const shown = useMemo(() => {
    const all = props.columns.map(({ name, priority }, at) => ({ name, at, priority }));
    // On a narrow screen the namespace is shown above the name. Its column moves to the end, for sorting.
    if (props.withNamespace && all.length)
      all.splice(size.width < 600 ? all.length : 1, 0, { name: "Namespace", at: namespaceAt, priority: 0 });
    // The status must also be visible without scrolling.
    const status = all.findIndex(({ name }) => name === "Status");
    if (size.width < 600 && status > 1) all.splice(1, 0, ...all.splice(status, 1));
    const measured = all.map((column) => ({
      ...column,
      width: widthOf(column, props.rows),
      withNamespace: props.withNamespace && size.width < 600 && column.at === 0,
    }));
    // Columns of `kubectl get -o wide` come as far as there is room, and only if they say something.
    let room =
      size.width / 8.5 -
      measured.reduce((sum, column) => sum + (column.priority ? 0 : column.width + 1), controlsWidth);
    const says = (column: Shown) => props.rows.some((row) => !/^(<none>)?$/.test(textIn(row, column)));
    return measured.filter((column) => !column.priority || (says(column) && (room -= column.width + 1) > 0));
  }, [props.rows, props.columns, props.withNamespace, size.width]);
  const by = shown.find(({ at }) => at === sorting.at);
  const rows = useMemo(() => (by ? sorted(props.rows, by, sorting.down) : props.rows), [props.rows, by?.name, sorting]);

  const inSight = Math.ceil(size.height / rowHeight);
  const first = Math.max(0, Math.min(firstSeen, rows.length - inSight) - spare);
  const widths = shown.map((column) => `minmax(${minWidthOf(column)}ch, ${column.width}fr)`);
  const gridTemplateColumns = `3.5ch ${widths.join(" ")} 4.5ch`;
  const minWidth = `${shown.reduce((sum, column) => sum + minWidthOf(column) + 1, controlsWidth)}ch`;
  const step = (e: KeyboardEvent) => {
    const row = e.target instanceof HTMLAnchorElement ? e.target.closest("[role=row]") : null;
    if (!row || (e.key !== "ArrowDown" && e.key !== "ArrowUp")) return;
    e.preventDefault();
    (e.key === "ArrowDown" ? row.nextElementSibling : row.previousElementSibling)?.querySelector("a")?.focus();
  };
  return (
    <div
      class="grid"
      role="table"
      aria-label={props.label}
      aria-rowcount={rows.length + 1}
      ref={view}
      onKeyDown={step}
      onScroll={(e) => setFirstSeen(Math.floor(e.currentTarget.scrollTop / rowHeight))}
    >
      <div class="grid-head" role="rowgroup" style={{ minWidth }}>
        <div class="grid-row" role="row" aria-rowindex={1} style={{ gridTemplateColumns }}>
          <span role="cell" class="control">
            {props.selection && <SelectAll rows={rows} selection={props.selection} />}
          </span>
          {shown.map(({ name, at }) => (
            <span
              role="columnheader"
              key={at}
              aria-sort={sorting.at === at ? (sorting.down ? "descending" : "ascending") : "none"}
            >
              <button onClick={() => setSorting({ at, down: sorting.at === at && !sorting.down })}>
                {columnName(name)}
              </button>
            </span>
          ))}
          <span role="cell" class="control" />
        </div>
      </div>
      <div class="grid-body" role="rowgroup" style={{ minWidth, height: `${rows.length * rowHeight}px` }}>
        {rows.slice(first, first + inSight + 2 * spare).map((row, i) => (
          <GridRow
            key={row.uid}
            row={row}
            index={first + i}
            shown={shown}
            template={gridTemplateColumns}
            handlers={props}
          />
        ))}
      </div>
    </div>
  );
}
