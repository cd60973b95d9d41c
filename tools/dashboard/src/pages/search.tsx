import { signal } from "@preact/signals";
import { useEffect, useMemo, useState } from "preact/hooks";
import { everything } from "../api/dependents";
import { kinds, nameOf } from "../api/kinds";
import { isAllowed, pods } from "../api/rights";
import { Dialog, Note } from "../parts/blocks";
import { scope } from "../parts/scope";
import { isCommon, isRepeated, plural } from "../parts/sections";
import { useAnswer } from "../parts/use";
import { go, link, objectLink } from "../route";
import { t } from "../text";

export const searching = signal(false);

interface Hit {
  text: string;
  more: string;
  /** Found, but not shown. */
  labels: string;
  common: boolean;
  to: string;
}

async function objects(): Promise<Hit[]> {
  const everywhere = await isAllowed({ verb: "list", kind: pods });
  return (await everything(everywhere ? "" : scope.value)).map(
    ({ kind, metadata: { name, namespace = "", labels = {} } }) => ({
      text: name,
      more: [kind.kind, namespace].filter(Boolean).join(" · "),
      labels: Object.entries(labels)
        .map((pair) => pair.join("="))
        .join(" "),
      common: isCommon(kind),
      to: objectLink(kind, namespace, name),
    }),
  );
}

function places(): Hit[] {
  const pages = (["load", "components", "actors", "store", "backups", "faults", "create"] as const).map((page) => ({
    text: t(page),
    more: "",
    labels: "",
    common: true,
    to: link([page]),
  }));
  const types = kinds.value.filter((kind) => kind.verbs.has("list") && !isRepeated(kind));
  return [
    ...pages,
    ...types.map((kind) => ({
      text: plural(kind),
      more: [kind.group, ...kind.shortNames].filter(Boolean).join(" · "),
      labels: kind.resource,
      common: true,
      to: link(["list", nameOf(kind)]),
    })),
  ];
}

/** Whole names first, then beginnings, then the rest; of each, what people look for most. */
function matches(hits: readonly Hit[], text: string): Hit[] {
  const terms = text.toLowerCase().split(/\s+/).filter(Boolean);
  const [first = ""] = terms;
  const found = hits.flatMap((hit) => {
    const name = hit.text.toLowerCase();
    const all = `${name} ${hit.more} ${hit.labels}`.toLowerCase();
    if (!terms.every((term) => all.includes(term))) return [];
    const closeness = name === first ? 0 : name.startsWith(first) ? 2 : name.includes(first) ? 4 : 6;
    return [{ hit, rank: closeness + (hit.common ? 0 : 3) }];
  });
  return found
    .sort((a, b) => a.rank - b.rank)
    .slice(0, 30)
    .map(({ hit }) => hit);
}

export function Search() {
  const [text, setText] = useState("");
  const [at, setAt] = useState(0);
  const known = useAnswer(objects, "objects").value;
  const hits = useMemo(() => (text.trim() ? matches([...places(), ...(known ?? [])], text) : []), [text, known]);
  useEffect(() => document.getElementById(`hit-${at}`)?.scrollIntoView({ block: "nearest" }), [at]);
  const close = () => (searching.value = false);
  const choose = (hit: Hit | undefined) => {
    if (!hit) return;
    close();
    go(hit.to);
  };
  return (
    <Dialog title={t("search")} close={close}>
      <input
        role="combobox"
        aria-expanded={hits.length > 0}
        aria-controls="hits"
        aria-activedescendant={hits[at] && `hit-${at}`}
        placeholder={t("searchHint")}
        aria-label={t("searchHint")}
        value={text}
        autofocus
        onInput={(e) => {
          setText(e.currentTarget.value);
          setAt(0);
        }}
        onKeyDown={(e) => {
          const step = e.key === "ArrowDown" ? 1 : e.key === "ArrowUp" ? -1 : 0;
          if (step || e.key === "Enter") e.preventDefault();
          if (e.key === "Enter") choose(hits[at]);
          setAt(Math.max(0, Math.min(hits.length - 1, at + step)));
        }}
      />
      <ul class="hits" id="hits" role="listbox" aria-label={t("search")} hidden={!hits.length}>
        {hits.map((hit, i) => (
          <li key={hit.to} id={`hit-${i}`} role="option" aria-selected={i === at} onClick={() => choose(hit)}>
            {hit.text} <small>{hit.more}</small>
          </li>
        ))}
      </ul>
      {text && !hits.length && <Note>{t(known ? "nothingFound" : "loading")}</Note>}
    </Dialog>
  );
}
