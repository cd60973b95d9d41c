import type { ComponentChildren } from "preact";
import { useEffect, useId, useLayoutEffect, useRef } from "preact/hooks";
import { cluster } from "../api/cluster";
import { duration, t } from "../text";
import { now } from "./clock";
import { Icon } from "./icon";
import { tell } from "./notice";
import { toneOf, toneOfShare, type Tone } from "./tone";
import type { Answer } from "./use";

// The small things that all pages are made of.

export function OptionalLink({ href, children }: { href: string | undefined; children: ComponentChildren }) {
  return href === undefined ? <a>{children}</a> : <a href={href}>{children}</a>;
}

/** The head of a page, with what can be done there. */
export function Head(props: { title: string; hint?: string; above?: ComponentChildren; children?: ComponentChildren }) {
  useEffect(() => void (document.title = `${props.title} · ${cluster.value.name} · Troupe`), [props.title]);
  return (
    <div class="head">
      <div>
        {props.above && <p class="faint">{props.above}</p>}
        <h1>{props.title}</h1>
        {props.hint && <p class="faint">{props.hint}</p>}
      </div>
      <div class="bar">{props.children}</div>
    </div>
  );
}

export function Panel(props: { title: string; aside?: ComponentChildren; children: ComponentChildren }) {
  return (
    <section class="panel">
      <div class="panel-head">
        <h2>{props.title}</h2>
        {props.aside}
      </div>
      {props.children}
    </section>
  );
}

/** One entry of a description list. */
export function Fact({ name, children }: { name: string; children: ComponentChildren }) {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

/** A short table; where it is too wide it scrolls, also by keys. */
export function Table({ columns, children }: { columns: string[]; children: ComponentChildren }) {
  return (
    <div class="scrolls" tabIndex={0}>
      <table>
        <thead>
          <tr>{columns.map((name, at) => (name ? <th key={at}>{name}</th> : <td key={at} />))}</tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}

/** A word of a status in its colour. */
export function Badge({ text, tone }: { text: string; tone?: Tone }) {
  const shown = tone ?? (toneOf(text) || toneOfShare(text));
  return <span class={shown && `badge ${shown}`}>{text}</span>;
}

export function Age({ since }: { since: string | number | undefined }) {
  if (!since) return null;
  const time = new Date(typeof since === "number" ? since * 1000 : since);
  // The clock of the page ticks slowly: it says when to draw, not what.
  const seconds = Math.max(now.value, Date.now() / 1000) - time.getTime() / 1000;
  return <time title={time.toString()}>{duration(seconds)}</time>;
}

export function Note({ children }: { children: ComponentChildren }) {
  return <p class="note">{children}</p>;
}

export function Problem({ text }: { text: string }) {
  return text ? (
    <p class="callout bad" role="alert">
      {text}
    </p>
  ) : null;
}

/** In the place of an answer that is not there. */
export function Awaited({ answer }: { answer: Pick<Answer<unknown>, "problem" | "code"> }) {
  if (answer.code !== 403) return answer.problem ? <Problem text={answer.problem} /> : <Note>{t("loading")}</Note>;
  return (
    <div class="callout">
      <b>{t("refused")}</b>
      <p>{answer.problem}</p>
    </div>
  );
}

export function Filter({ value, change }: { value: string; change: (text: string) => void }) {
  const label = t("filter");
  return (
    <input
      type="search"
      placeholder={label}
      aria-label={label}
      value={value}
      onInput={(e) => change(e.currentTarget.value)}
    />
  );
}

export function Check(props: { label: string; on: boolean; change: (on: boolean) => void }) {
  return (
    <label class="check">
      <input type="checkbox" checked={props.on} onChange={(e) => props.change(e.currentTarget.checked)} />
      {props.label}
    </label>
  );
}

/** A line for the user's own shell. */
export function Command({ text }: { text: string }) {
  const copy = () =>
    navigator.clipboard.writeText(text).then(
      () => tell(t("copied")),
      () => tell(t("notCopied"), true),
    );
  return (
    <div class="command">
      <code>{text}</code>
      <button onClick={() => void copy()}>{t("copy")}</button>
    </div>
  );
}

/** Open for as long as it is in the page. */
export function Dialog(props: { title: string; close: () => void; children: ComponentChildren }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    const element = dialog.current;
    element?.showModal();
    element?.querySelector<HTMLElement>("[autofocus]")?.focus();
    // So the focus goes back to where it was.
    return () => element?.close();
  }, []);
  return (
    <dialog ref={dialog} onCancel={props.close} aria-labelledby={id}>
      <div class="panel-head">
        <h2 id={id}>{props.title}</h2>
        <button class="plain" aria-label={t("close")} onClick={props.close}>
          <Icon name="close" />
        </button>
      </div>
      {props.children}
    </dialog>
  );
}
