import { useState } from "preact/hooks";
import { backupStatus, groupByMessage, type BackupStatus, type Protection } from "../api/backups";
import { Age, Awaited, Badge, Command, Head, Note, Panel, Problem, Table } from "../parts/blocks";
import type { Tone } from "../parts/tone";
import { useAnswer } from "../parts/use";
import { t } from "../text";

function nameOf(row: Protection): string {
  return row.kind === "Cluster" ? t("cluster") : [row.namespace, row.name].join("/");
}

function toneOf(row: Protection): Tone {
  if (["Stale", "Damaged", "Unknown"].includes(row.state)) return "bad";
  if (row.message) return "busy";
  return row.state === "Protected" ? "good" : "";
}

function Report({ status }: { status: BackupStatus }) {
  // Ages continue from the server's values while the page stays open.
  const [received] = useState(Date.now() / 1000);
  return (
    <>
      {status.errors.map((text) => (
        <Problem key={text} text={text} />
      ))}
      {status.warnings.map((text) => (
        <p key={text} class="callout busy">
          {text}
        </p>
      ))}
      <Panel title={t("clusterAndVolumes")}>
        <Table columns={[t("name"), t("node"), t("state"), t("lastBackup"), t("verified"), t("survives")]}>
          {status.items.map((row) => (
            <tr key={nameOf(row)}>
              <td>{nameOf(row)}</td>
              <td>{row.node}</td>
              <td>
                <Badge text={row.state} tone={toneOf(row)} />
              </td>
              <td>{row.ageSeconds === undefined ? "–" : <Age since={received - row.ageSeconds} />}</td>
              <td>{row.verified ? <Age since={row.verified} /> : "–"}</td>
              <td>{row.survives ? t(`survives_${row.survives}`) : "–"}</td>
            </tr>
          ))}
        </Table>
      </Panel>
      {groupByMessage(status.items).map(([message, rows]) => (
        <div key={message} class={rows.map(toneOf).includes("bad") ? "callout bad" : "callout busy"}>
          <b>{rows.map(nameOf).join(", ")}</b>
          <p>{message}</p>
        </div>
      ))}
      <Command text="troupe backup status" />
    </>
  );
}

function StatusPage({ refresh }: { refresh: () => void }) {
  const answer = useAnswer(() => backupStatus(t("backupsTimeout")), "backups");
  const placeholder = answer.code === 404 ? <Note>{t("backupsUnsupported")}</Note> : <Awaited answer={answer} />;
  return (
    <div class="page">
      <Head title={t("backups")} hint={t("backupsHint")}>
        <button disabled={!answer.value && !answer.problem} onClick={refresh}>
          {t("refresh")}
        </button>
      </Head>
      {answer.value ? <Report status={answer.value} /> : placeholder}
    </div>
  );
}

/** A refresh discards the previous result, so a failed request never leaves "Protected" on the page. */
export function Backups() {
  const [request, setRequest] = useState(0);
  return <StatusPage key={request} refresh={() => setRequest(request + 1)} />;
}
