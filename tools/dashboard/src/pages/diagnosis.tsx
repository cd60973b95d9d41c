import type { ComponentChildren } from "preact";
import { get } from "../api/http";
import { aboutObject, byCause, inspectPath, type Coverage, type Reason, type Scan, type Why } from "../api/inspect";
import { kindNamed, kinds } from "../api/kinds";
import type { Place, Thing } from "../api/objects";
import { conciseCause, parseObject } from "../model/causes";
import { Badge, Note, Panel, Problem } from "../parts/blocks";
import { CappedTable, useCapped } from "../parts/capped";
import { useAnswer } from "../parts/use";
import { objectLink } from "../route";
import { t } from "../text";

// These views show the diagnosis of `troupe inspect why`, and add no verdict of their own.

const reasonsShown = 4;

function ObjectLink({ object, ns = "" }: { object: string; ns: string | undefined }) {
  const found = parseObject(object, ns);
  // A custom resource can have the same kind as a built-in one, whose group is shorter.
  const [byKind] = kinds.value
    .filter((each) => each.kind.toLowerCase() === found.type)
    .sort((a, b) => a.group.length - b.group.length);
  const kind = byKind ?? kindNamed(found.type);
  return kind ? <a href={objectLink(kind, found.ns, found.name)}>{object}</a> : <>{object}</>;
}

function Explanation({ of, withFix }: { of: Reason; withFix: boolean }) {
  return (
    <div class="explanation">
      <p>
        <b>{of.reason}</b>{" "}
        <small>
          <ObjectLink object={of.object} ns={of.namespace} />
        </small>
      </p>
      <p>{conciseCause(of.message)}</p>
      {of.evidence && !of.notice && (
        <p class="faint">{t("seenIn", of.evidence.source, new Date(of.evidence.time).toLocaleString())}</p>
      )}
      {of.log && (
        <pre class="code" tabIndex={0}>
          {of.log.join("\n")}
        </pre>
      )}
      {of.logTruncated && <p>{t("logContinues")}</p>}
      {withFix && of.fix && (
        <p>
          <b>{t("suggestedFix")}</b> {of.fix}
        </p>
      )}
    </div>
  );
}

function Folded({ title, all, open = false }: { title: string; all: Reason[]; open?: boolean }) {
  if (!all.length) return null;
  return (
    <details open={open}>
      <summary>{title}</summary>
      {all.map((each, at) => (
        <Explanation key={at} of={each} withFix={false} />
      ))}
    </details>
  );
}

function Checks({ of: { checked, notChecked, unreadable = [] } }: { of: Coverage }) {
  return (
    <div class="checks">
      {checked && <p>{t("checked", checked)}</p>}
      {notChecked && <p>{t("notChecked", notChecked)}</p>}
      {unreadable.length > 0 && <p>{t("unreadable", unreadable.join(", "))}</p>}
    </div>
  );
}

export function ObjectDiagnosis({ place, thing }: { place: Place; thing: Thing }) {
  // It is also polled, because the cause can change in other objects.
  const read = () => get<Why>(aboutObject("why", place));
  const { value, code, problem } = useAnswer(read, thing.metadata.resourceVersion ?? "", 10_000);
  if (code === 403) return <p class="faint">{t("whyRefused")}</p>;
  if (problem) return <Problem text={t("diagnosisFailed", problem)} />;
  // Most kinds without a status, such as ConfigMaps, have no rules.
  if (!value || (!value.reasons.length && !thing.status && !value.healthy)) return null;
  const problems = byCause(value.reasons.filter((each) => !each.notice));
  const notices = value.reasons.filter((each) => each.notice);
  const isClear = value.healthy && !value.reasons.length;
  return (
    <section class={`callout reasons ${problems.length ? "busy" : isClear ? "good" : ""}`}>
      {problems.length ? <h2>{t("whyNot")}</h2> : <b>{isClear ? t("noProblemFound") : value.summary}</b>}
      {problems.slice(0, reasonsShown).map((each, at) => (
        <Explanation key={at} of={each} withFix={at === 0} />
      ))}
      <Folded title={t("more", problems.length - reasonsShown)} all={problems.slice(reasonsShown)} />
      <Folded title={t("notices", notices.length)} all={notices} open={!problems.length} />
      <Checks of={value} />
    </section>
  );
}

function Affected({ objects, ns }: { objects: string[]; ns: string | undefined }) {
  const [shown, more] = useCapped(objects, 3);
  return (
    <>
      {shown.map((object) => (
        <div key={object}>
          <ObjectLink object={object} ns={ns} />
        </div>
      ))}
      {more}
    </>
  );
}

/** All problems of a namespace, or of the cluster if `ns` is empty. `fallback` is shown if there is no diagnosis. */
export function ProblemList({ ns, fallback }: { ns: string; fallback: ComponentChildren }) {
  const path = inspectPath("why", ns ? { namespace: ns } : { allNamespaces: "true" });
  const { value, code, problem } = useAnswer(() => get<Scan>(path), path, 15_000);
  if (problem || !value)
    return (
      <Panel title={t("troubles")}>
        <Note>{code === 403 ? t("whyRefused") : problem ? t("diagnosisFailed", problem) : t("loading")}</Note>
        {problem && fallback}
      </Panel>
    );
  const { problems, notices, healthy } = value;
  return (
    <Panel title={problems.length ? `${t("troubles")} (${problems.length})` : t("troubles")}>
      {problems.length ? (
        <CappedTable most={5} columns={[t("affected"), t("why")]}>
          {problems.map((each, at) => (
            <tr key={at} class="stacking">
              <td>
                {each.namespace !== ns && <small>{each.namespace}</small>}
                <Affected objects={each.affected} ns={ns || each.namespace} />
              </td>
              <td class="prose">
                <Explanation of={each} withFix />
              </td>
            </tr>
          ))}
        </CappedTable>
      ) : (
        <Note>
          <Badge text={t(healthy ? "noTroubles" : "partlyChecked")} tone={healthy ? "good" : "busy"} />
        </Note>
      )}
      <div class="padded reasons">
        <Folded title={t("notices", notices.length)} all={notices} />
        <Checks of={value} />
      </div>
    </Panel>
  );
}
