import { signal } from "@preact/signals";
import { useLayoutEffect, useRef } from "preact/hooks";
import { words } from "../api/http";

const notice = signal<{ text: string; bad: boolean } | null>(null);
let timer = 0;

/** Tells what came of something that the user did. */
export function tell(text: string, bad = false): void {
  notice.value = { text, bad };
  clearTimeout(timer);
  timer = window.setTimeout(() => (notice.value = null), bad ? 12_000 : 4000);
}

export async function attempt(what: Promise<unknown>, done: string): Promise<boolean> {
  try {
    await what;
    tell(done);
    return true;
  } catch (e) {
    tell(words(e), true);
    return false;
  }
}

export function Notice() {
  const now = notice.value;
  const element = useRef<HTMLDivElement>(null);
  // A popover that is opened last lies above an open dialog.
  useLayoutEffect(() => {
    element.current?.togglePopover(false);
    element.current?.togglePopover(true);
  }, [now]);
  return (
    <div class="notice" popover="manual" role="status" ref={element}>
      {now && <p class={now.bad ? "callout bad" : "callout good"}>{now.text}</p>}
    </div>
  );
}
