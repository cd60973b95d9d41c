import { useRef, useState } from "preact/hooks";
import { get } from "../api/http";
import { inspectPath } from "../api/inspect";
import { categories, categoryOf, timeAxis, type Segment, type Step, type Waterfall } from "../model/requests";
import { Awaited, Badge, Check, Head, Note, Panel } from "../parts/blocks";
import { CappedTable, useCapped } from "../parts/capped";
import { ActorLink } from "../parts/inspection";
import { useAnswer } from "../parts/use";
import { link } from "../route";
import { nanoseconds, t } from "../text";

const describe = ({ category, durationNs }: Segment): string =>
  `${t(`time_${categoryOf(category)}`)} ${nanoseconds(durationNs)}`;

function Segments({ all }: { all: Segment[] }) {
  const label = all.map(describe).join(", ") || nanoseconds(0);
  return (
    <span class="segments" role="img" aria-label={label} title={label}>
      {all.map(({ category, durationNs }, at) => (
        <i key={at} data-category={categoryOf(category)} style={{ flexGrow: durationNs }} />
      ))}
    </span>
  );
}

function CriticalPath({ trace }: { trace: Waterfall }) {
  const totals = categories
    .map((category) => ({ category, durationNs: trace.categories[category] ?? 0 }))
    .filter(({ durationNs }) => durationNs > 0);
  return (
    <Panel title={t("criticalPath")} aside={<b>{nanoseconds(trace.elapsedNs)}</b>}>
      <div class="padded stack">
        <Segments all={totals} />
        <ul class="legend">
          {totals.map((each) => (
            <li key={each.category}>
              <i data-category={each.category} /> {describe(each)}
            </li>
          ))}
        </ul>
      </div>
      <CappedTable most={3} columns={[t("timeSpent"), t("actor"), t("step")]}>
        {trace.contributors.map((each, at) => (
          <tr key={at} class="stacking">
            <td>{describe(each)}</td>
            <td>
              <ActorLink node={each.node.split(" -> ").at(-1) ?? ""} id={each.actorId} name={each.actor} />{" "}
              <span class="faint">{each.node}</span>
            </td>
            <td class="prose">{each.detail}</td>
          </tr>
        ))}
      </CappedTable>
    </Panel>
  );
}

function Steps({ steps }: { steps: Step[] }) {
  const [shown, more] = useCapped(steps, 200);
  const { startNs, lengthNs } = timeAxis(steps);
  const share = (ns: number) => `${(100 * ns) / lengthNs}%`;
  return (
    <>
      <ol class="waterfall">
        <li aria-hidden="true">
          <small>{t("waterfallHint")}</small>
          <div class="axis">
            {[0, 0.5, 1].map((at) => (
              <small key={at}>{nanoseconds(at * lengthNs)}</small>
            ))}
          </div>
        </li>
        {shown.map((step, at) => (
          <li key={at} class={step.critical ? "critical" : ""}>
            <div>
              {step.milestone ? <b>◆ {step.name}</b> : step.name} <span class="faint">{step.detail}</span>{" "}
              {step.failed && <Badge text={t("failedRequests")} tone="bad" />}
              <small>
                <ActorLink node={step.node} id={step.actorId} name={step.actor} />
                {step.otherActors?.map((name) => `, ${name}`)} · {step.node} · +{nanoseconds(step.startNs - startNs)}
                {step.critical && <span class="hidden">{t("criticalPath")}</span>}
              </small>
            </div>
            <div class="track">
              <div style={{ marginLeft: share(step.startNs - startNs), width: share(step.durationNs) }}>
                <Segments all={step.segments} />
              </div>
            </div>
            <span>{nanoseconds(step.durationNs)}</span>
          </li>
        ))}
      </ol>
      {more}
    </>
  );
}

/** Polls until the trace is finished, and keeps it on the page after the nodes have dropped it. */
function useWaterfall(id: string, all: boolean) {
  const kept = useRef<Waterfall & { all: boolean; expired: boolean }>();
  const read = async () => {
    const last = kept.current;
    if (last?.spanCount && last.all === all && last.finished) return last;
    const trace = await get<Waterfall>(inspectPath("waterfall", { trace: id, all: String(all) }));
    const expired = trace.spanCount === 0;
    return (kept.current = { ...(expired && last ? last : trace), all, expired });
  };
  return useAnswer(read, String(all), 2000);
}

export function WaterfallPage({ id }: { id: string }) {
  const [all, setAll] = useState(false);
  const answer = useWaterfall(id, all);
  const trace = answer.value;
  const [notes, moreNotes] = useCapped(trace ? [...trace.warnings, ...trace.pending] : [], 3);
  const above = (
    <>
      <a href={link(["requests"])}>{t("apiRequests")}</a> · <span class="names">{id}</span>
    </>
  );
  return (
    <div class="page">
      <Head title={trace?.title || t("request")} above={above}>
        {trace && !trace.expired && (
          <Badge text={t(trace.finished ? "done" : "tracing")} tone={trace.finished ? "good" : "busy"} />
        )}
      </Head>
      {answer.code === 404 ? <Note>{t("oldServer")}</Note> : (!trace || answer.problem) && <Awaited answer={answer} />}
      {trace?.expired && <p class="callout">{t("traceExpired")}</p>}
      {notes.length > 0 && (
        <div class="callout busy">
          {notes.map((note) => (
            <p key={note}>{note}</p>
          ))}
          {moreNotes}
        </div>
      )}
      {trace && trace.spanCount > 0 && (
        <>
          <CriticalPath trace={trace} />
          <Panel
            title={t("waterfall")}
            aside={<Check label={t("allSpans", trace.spanCount)} on={all} change={setAll} />}
          >
            <Steps steps={trace.rows} />
            {trace.hiddenSpans > 0 && <Note>{t("hiddenSpans", trace.hiddenSpans)}</Note>}
          </Panel>
        </>
      )}
    </div>
  );
}
