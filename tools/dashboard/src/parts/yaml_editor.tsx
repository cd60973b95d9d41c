import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { words } from "../api/http";
import type { Thing } from "../api/objects";
import { t } from "../text";
import type { Trouble } from "./manifest";

/** After the last key. */
const checkAfterMs = 700;

export async function toYaml(value: unknown): Promise<string> {
  return (await import("./manifest")).stringify(value, { version: "1.1", lineWidth: 0, aliasDuplicateObjects: false });
}

/** Text with numbered lines, and what the server has against them, while it is typed. */
export function YamlEditor(props: {
  text: string;
  change: (text: string) => void;
  /** The word on the button; without it the text can only be read. */
  action: string | undefined;
  /** Whether there is something to check and to save. */
  touched: boolean;
  /** Of each object in the text; rejects when the server refuses. */
  write: (thing: Thing, dryRun: boolean) => Promise<unknown>;
  done: () => void;
  children?: ComponentChildren;
}) {
  const { text } = props;
  const [verdict, setVerdict] = useState<{ text: string; troubles: Trouble[] }>();
  const [busy, setBusy] = useState(false);
  const gutter = useRef<HTMLPreElement>(null);
  const field = useRef<HTMLTextAreaElement>(null);
  const turn = useRef({ number: 0, timer: 0 }).current;
  const judge = async (dryRun: boolean) => {
    const mine = ++turn.number;
    const troubles = await import("./manifest").then(
      ({ eachObject }) => eachObject(text, (thing) => props.write(thing, dryRun)),
      (e: unknown) => [{ text: words(e), line: 0 }],
    );
    if (mine === turn.number) setVerdict({ text, troubles });
    return !troubles.length;
  };
  useEffect(() => {
    if (props.touched && props.action) turn.timer = window.setTimeout(() => void judge(true), checkAfterMs);
    return () => clearTimeout(turn.timer);
  }, [text, props.touched]);
  const save = async () => {
    clearTimeout(turn.timer);
    setBusy(true);
    if (await judge(false)) props.done();
    setBusy(false);
  };
  const lines = text.split("\n");
  const show = (line: number) => {
    const area = field.current;
    if (!area || !line) return;
    const from = lines.slice(0, line - 1).reduce((sum, each) => sum + each.length + 1, 0);
    area.focus();
    area.setSelectionRange(from, from + (lines[line - 1]?.length ?? 0));
    area.scrollTop = (line - 5) * (area.scrollHeight / lines.length);
  };
  const troubles = props.touched ? (verdict?.troubles ?? []) : [];
  const marked = new Set(troubles.map((trouble) => trouble.line));
  return (
    <div class="stack fill">
      <div class="editor">
        <pre ref={gutter} aria-hidden="true">
          {lines.map((_, i) => (
            <span key={i} class={marked.has(i + 1) ? "marked" : ""}>
              {i + 1}
            </span>
          ))}
        </pre>
        <textarea
          ref={field}
          spellcheck={false}
          wrap="off"
          readOnly={!props.action}
          aria-label={t("yaml")}
          value={text}
          onInput={(e) => props.change(e.currentTarget.value)}
          onScroll={(e) => {
            if (gutter.current) gutter.current.scrollTop = e.currentTarget.scrollTop;
          }}
        />
      </div>
      {troubles.length > 0 && (
        <div role="alert" class="callout bad troubles">
          {troubles.map((trouble, at) => (
            <button class="plain" key={at} onClick={() => show(trouble.line)}>
              {trouble.line > 0 && <b>{t("atLine", trouble.line)} </b>}
              {trouble.text}
            </button>
          ))}
        </div>
      )}
      <div class="bar">
        {props.action && (
          <button class="primary" disabled={busy || !props.touched} onClick={() => void save()}>
            {props.action}
          </button>
        )}
        {props.children}
        {props.touched && verdict?.text === text && !troubles.length && <span class="badge good">{t("accepted")}</span>}
      </div>
    </div>
  );
}
