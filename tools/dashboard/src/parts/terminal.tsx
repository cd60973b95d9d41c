import { useEffect, useRef, useState } from "preact/hooks";
import { exec } from "../api/exec";
import { words, type Status } from "../api/http";
import type { Thing } from "../api/objects";
import { specOf, statusesOf } from "../api/pods";
import { t } from "../text";
import { Check, Note } from "./blocks";

const shell = ["/bin/sh", "-c", "export TERM=xterm-256color; command -v bash >/dev/null && exec bash; exec /bin/sh"];

function endingOf(status: Status | undefined): string {
  if (!status) return t("shellLost");
  if (status.reason !== "NonZeroExitCode" && status.message) return status.message;
  return t("shellEnded", status.details?.causes?.[0]?.message ?? 0);
}

function Shell(props: { pod: Thing; container: string; spoken: boolean; again: () => void }) {
  const element = useRef<HTMLDivElement>(null);
  const [end, setEnd] = useState("");
  useEffect(() => {
    let stop: (() => void) | undefined;
    let over = false;
    const begin = async () => {
      const { openScreen } = await import("./screen");
      if (over || !element.current) return;
      const { terminal, close } = openScreen(element.current, props.spoken);
      const { namespace = "", name } = props.pod.metadata;
      const session = exec(namespace, name, props.container, shell, {
        opened: () => {
          session.resize(terminal.cols, terminal.rows);
          terminal.focus();
        },
        output: (bytes) => terminal.write(bytes),
        ended: (status) => setEnd(endingOf(status)),
      });
      terminal.onData((text) => session.type(text));
      terminal.onResize(({ cols, rows }) => session.resize(cols, rows));
      stop = () => {
        session.close();
        close();
      };
    };
    begin().catch((e: unknown) => setEnd(words(e)));
    return () => {
      over = true;
      stop?.();
    };
  }, []);
  return (
    <>
      {end !== "" && (
        <div class="callout bar" role="status">
          {end} <button onClick={props.again}>{t("connectAgain")}</button>
        </div>
      )}
      <div class="screen">
        <div class="terminal-room" ref={element} />
      </div>
    </>
  );
}

/** A shell in a container of a pod. */
export function Terminal({ pod }: { pod: Thing }) {
  const running = statusesOf(pod).flatMap(({ name, state }) => (state?.running ? [name] : []));
  const usual =
    pod.metadata.annotations?.["kubectl.kubernetes.io/default-container"] ?? specOf(pod).containers[0]?.name;
  const [chosen, setChosen] = useState(usual ?? "");
  const [turn, setTurn] = useState(0);
  const [spoken, setSpoken] = useState(false);
  const container = running.includes(chosen) ? chosen : running[0];
  if (!container) return <Note>{t("noneRuns")}</Note>;
  return (
    <div class="stack fill">
      <div class="bar">
        <select aria-label={t("container")} value={container} onChange={(e) => setChosen(e.currentTarget.value)}>
          {running.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
        <Check label={t("spoken")} on={spoken} change={setSpoken} />
        <span class="faint">{t("terminalHint")}</span>
      </div>
      <Shell
        key={[container, turn, spoken].join()}
        pod={pod}
        container={container}
        spoken={spoken}
        again={() => setTurn(turn + 1)}
      />
    </div>
  );
}
