import { get } from "../api/http";
import { inspectPath, type OfNodes } from "../api/inspect";
import { newestFirst } from "../model/requests";
import { Awaited, Badge, Command, Head, Note, Panel } from "../parts/blocks";
import { CappedTable } from "../parts/capped";
import { Delay, MissingNodes } from "../parts/inspection";
import { useAllowed, useAnswer } from "../parts/use";
import { link } from "../route";
import { duration, nanoseconds, t } from "../text";

interface SlowRequest {
  ageMs: number;
  durationNs: number;
  verb: string;
  path: string;
  user: string;
  code: number;
  traceId?: string;
  phases?: { name: string; durationNs: number }[];
}

type Recent = OfNodes<{
  traces: { traceId: string; title: string; ageMs: number }[];
  droppedTraces: number;
  slowRequests: SlowRequest[];
}>;

function Traces({ nodes }: Recent) {
  const traces = newestFirst(nodes, (node) => node.traces);
  const dropped = nodes.reduce((sum, node) => sum + (node.droppedTraces ?? 0), 0);
  return (
    <Panel title={t("recentTraces")} aside={dropped > 0 && <small>{t("droppedTraces", dropped)}</small>}>
      {traces.length ? (
        <CappedTable most={10} columns={[t("request"), t("node"), t("time")]}>
          {traces.map(({ traceId, title, node, ageMs }) => (
            <tr key={node + traceId} class="stacking">
              <td class="prose">
                <a href={link(["requests", traceId])}>{title || traceId}</a>
              </td>
              <td>{node}</td>
              <td>
                {duration(ageMs / 1000)} {t("ago")}
              </td>
            </tr>
          ))}
        </CappedTable>
      ) : (
        <Note>{t("noTraces")}</Note>
      )}
    </Panel>
  );
}

function SlowRequests({ nodes }: Recent) {
  const requests = newestFirst(nodes, (node) => node.slowRequests);
  return (
    <Panel title={t("slowRequests")}>
      {requests.length ? (
        <CappedTable most={15} columns={[t("request"), t("elapsed"), t("timeSpent"), t("time")]}>
          {requests.map(({ verb, path, traceId, ...each }, at) => (
            <tr key={at} class="stacking">
              <td class="prose">
                <small>
                  {each.user} · {each.node}
                </small>
                {traceId ? <a href={link(["requests", traceId])}>{`${verb} ${path}`}</a> : `${verb} ${path}`}{" "}
                {each.code >= 400 && <Badge text={String(each.code)} tone="bad" />}
              </td>
              <td>
                <Delay ns={each.durationNs} />
              </td>
              <td class="actor">
                {each.phases
                  ?.slice(0, 3)
                  .map(({ name, durationNs }) => `${name} ${nanoseconds(durationNs)}`)
                  .join(" · ")}
              </td>
              <td>
                {duration(each.ageMs / 1000)} {t("ago")}
              </td>
            </tr>
          ))}
        </CappedTable>
      ) : (
        <Note>{t("noSlowRequests")}</Note>
      )}
    </Panel>
  );
}

export function Requests() {
  const answer = useAnswer(() => get<Recent>(inspectPath("requests")), "requests", 3000);
  const mayTrace = useAllowed({ verb: "get", path: "/troupe/v1/inspect/waterfall" });
  const nodes = answer.value?.nodes;
  return (
    <div class="page">
      <Head title={t("apiRequests")} hint={t("requestsHint")}>
        {nodes && mayTrace && (
          <a class="button" href={link(["create"], { trace: "true" })}>
            {t("createAndTrace")}
          </a>
        )}
      </Head>
      {answer.code === 404 ? <Note>{t("oldServer")}</Note> : (!nodes || answer.problem) && <Awaited answer={answer} />}
      {nodes && (
        <>
          <MissingNodes nodes={nodes} />
          <Traces nodes={nodes} />
          <SlowRequests nodes={nodes} />
          <Note>{t("traceCommand")}</Note>
          <Command text="troupe inspect request -- kubectl apply -f web.yaml" />
        </>
      )}
    </div>
  );
}
