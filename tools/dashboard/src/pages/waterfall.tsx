import { useRef, useState } from "preact/hooks";
import { get } from "../api/http";
import { inspectPath } from "../api/inspect";
import { categories, categoryOf, timeAxis } from "../model/requests";
import type { Bar, Phase, Segment, Step, Waterfall } from "../model/requests";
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

function Legend({ trace }: { trace: Waterfall }) {
  const totals = categories
    .map((category) => ({ category, durationNs: trace.categories[category] ?? 0 }))
    .filter(({ durationNs }) => durationNs > 0);
  return (
    <ul class="legend padded">
      {totals.map((each) => (
        <li key={each.category}>
          <i data-category={each.category} /> {describe(each)}
        </li>
      ))}
    </ul>
  );
}

function Contributors({ trace }: { trace: Waterfall }) {
  return (
    <Panel title={t("criticalPath")} aside={<b>{nanoseconds(trace.elapsedNs)}</b>}>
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

type Axis = ReturnType<typeof timeAxis>;

function Ruler({ axis, title }: { axis: Axis; title: string }) {
  return (
    <li class="row" aria-hidden="true">
      <small>{title}</small>
      <div class="axis">
        {[0, 0.25, 0.5, 0.75, 1].map((at) => (
          <small key={at}>{nanoseconds(at * axis.lengthNs)}</small>
        ))}
      </div>
    </li>
  );
}

function Track({ bars, axis }: { bars: Bar[]; axis: Axis }) {
  const share = (ns: number) => `${(100 * ns) / axis.lengthNs}%`;
  return (
    <span class="track">
      {bars.map((bar, at) => (
        <span key={at} style={{ marginLeft: share(bar.startNs - axis.startNs), width: share(bar.durationNs) }}>
          <Segments all={bar.segments} />
        </span>
      ))}
    </span>
  );
}

function StepRow({ step, axis }: { step: Step; axis: Axis }) {
  return (
    <li class={step.critical ? "row step critical" : "row step"}>
      <div>
        {step.milestone ? <b>◆ {step.name}</b> : step.name} <span class="faint">{step.detail}</span>{" "}
        {step.failed && <Badge text={t("failedRequests")} tone="bad" />}{" "}
        <small>
          <ActorLink node={step.node} id={step.actorId} name={step.actor} />
          {step.otherActors?.map((name) => `, ${name}`)}
          {step.node && ` · ${step.node}`}
          <span class="hidden">
            +{nanoseconds(step.startNs - axis.startNs)} {step.critical && t("criticalPath")}
          </span>
        </small>
      </div>
      <Track bars={[step]} axis={axis} />
      <span>{nanoseconds(step.durationNs)}</span>
    </li>
  );
}

function Steps({ steps }: { steps: Step[] }) {
  const [shown, more] = useCapped(steps, 200);
  const axis = timeAxis(steps);
  return (
    <>
      <ol class="waterfall">
        <Ruler axis={axis} title={t("waterfallHint")} />
        {shown.map((step, at) => (
          <StepRow key={at} step={step} axis={axis} />
        ))}
      </ol>
      {more}
    </>
  );
}

function PhaseRow({ phase, axis }: { phase: Phase; axis: Axis }) {
  const [open, setOpen] = useState(false);
  return (
    <li>
      <details onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary class="row">
          <span title={phase.object}>
            {phase.name} {phase.objectCount > 1 && <span class="faint">×{phase.objectCount}</span>}{" "}
            {phase.failed && <Badge text={t("failedRequests")} tone="bad" />}
            {phase.waitingNs > 0 && <Badge text={t("phaseWaiting", nanoseconds(phase.waitingNs))} tone="busy" />}
          </span>
          <Track bars={phase.bars} axis={axis} />
          <span>{nanoseconds(phase.durationNs)}</span>
        </summary>
        {open && (
          <ol>
            {phase.rows.map((step, at) => (
              <StepRow key={at} step={step} axis={axis} />
            ))}
          </ol>
        )}
        {open && phase.hiddenRows > 0 && <Note>{t("hiddenSpans", phase.hiddenRows)}</Note>}
      </details>
    </li>
  );
}

function Phases({ phases, podCount }: { phases: Phase[]; podCount: number }) {
  const axis = timeAxis(phases.flatMap((phase) => phase.bars));
  return (
    <>
      <ol class="waterfall">
        <Ruler axis={axis} title={t("phasesHint")} />
        {phases.map((phase) => (
          <PhaseRow key={phase.name} phase={phase} axis={axis} />
        ))}
      </ol>
      {podCount > 1 && <Note>{t("phasesOfPods", podCount)}</Note>}
    </>
  );
}

function Timeline({ trace, all, setAll }: { trace: Waterfall; all: boolean; setAll: (all: boolean) => void }) {
  const phases = all ? undefined : trace.phases;
  const beside = trace.rows.filter((step) => !step.critical && (step.failed || !step.milestone));
  return (
    <>
      <Panel title={t("waterfall")} aside={<Check label={t("allSpans", trace.spanCount)} on={all} change={setAll} />}>
        {phases ? <Phases phases={phases} podCount={trace.podCount ?? 0} /> : <Steps steps={trace.rows} />}
        {!phases && trace.hiddenSpans > 0 && <Note>{t("hiddenSpans", trace.hiddenSpans)}</Note>}
        <Legend trace={trace} />
      </Panel>
      <Contributors trace={trace} />
      {phases && beside.length > 0 && (
        <Panel title={t("besidePhases")}>
          <Steps steps={beside} />
        </Panel>
      )}
    </>
  );
}

/** Polls until the trace is finished, and keeps it on the page after the nodes have dropped it. */
function useWaterfall(id: string, all: boolean) {
  const kept = useRef<Waterfall & { all: boolean; expired: boolean }>(null);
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
  const [notes, moreNotes] = useCapped(
    trace ? [...trace.warnings, ...trace.pending, ...(trace.observations ?? [])] : [],
    3,
  );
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
      {trace?.unchanged && <p class="callout">{t("changedNothing")}</p>}
      {notes.length > 0 && (
        <div class="callout busy">
          {notes.map((note) => (
            <p key={note}>{note}</p>
          ))}
          {moreNotes}
        </div>
      )}
      {trace && trace.spanCount > 0 && <Timeline trace={trace} all={all} setAll={setAll} />}
    </div>
  );
}
