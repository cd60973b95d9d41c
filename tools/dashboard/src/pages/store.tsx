import { get } from "../api/http";
import { inspectPath, type OfNodes } from "../api/inspect";
import { Awaited, Badge, Head, Panel, Problem, Table } from "../parts/blocks";
import { useAnswer } from "../parts/use";
import { bytes, latency, t } from "../text";

interface Member {
  shard: number;
  leading: boolean;
  term: number;
  revision: number;
  commitIndex: number;
  appliedIndex: number;
  databaseBytes: number;
  watches: number;
  types?: string[];
  volatile?: boolean;
  syncs?: { p99Ns?: number };
}

/** What a worker answers, which is no trouble. */
const noStore = "it has no store";

function Shard({ number, members }: { number: number; members: (Member & { node: string })[] }) {
  const newest = Math.max(...members.map((member) => member.commitIndex));
  const { types, volatile } = members[0] ?? {};
  const holds = [types?.length ? types.join(", ") : number === 0 && t("otherTypes"), volatile && t("inMemory")]
    .filter(Boolean)
    .join(" · ");
  return (
    <Panel
      title={t("shard", number)}
      aside={
        members.some((member) => member.leading) ? (
          <span class="faint">{holds}</span>
        ) : (
          <Badge text={t("noLeader")} tone="bad" />
        )
      }
    >
      <Table
        columns={(["node", "role", "term", "revision", "behind", "size", "watches", "syncs"] as const).map((key) =>
          t(key),
        )}
      >
        {members.map((member) => (
          <tr key={member.node}>
            <td>{member.node}</td>
            <td>
              <Badge text={t(member.leading ? "leader" : "follower")} tone={member.leading ? "good" : ""} />
            </td>
            <td>{member.term}</td>
            <td>{member.revision}</td>
            <td>{Math.max(0, newest - member.appliedIndex)}</td>
            <td>{bytes(member.databaseBytes)}</td>
            <td>{member.watches}</td>
            <td>{member.syncs?.p99Ns ? latency(member.syncs.p99Ns / 1e9) : "–"}</td>
          </tr>
        ))}
      </Table>
    </Panel>
  );
}

export function Store() {
  const answer = useAnswer(() => get<OfNodes<{ shards: Member[] }>>(inspectPath("store")), "store", 2000);
  const nodes = answer.value?.nodes ?? [];
  const members = nodes.flatMap(({ name, shards = [] }) => shards.map((member) => ({ ...member, node: name })));
  return (
    <div class="page">
      <Head title={t("store")} hint={t("storeHint")} />
      {(!answer.value || answer.problem) && <Awaited answer={answer} />}
      {nodes.map(({ name, error }) => error && error !== noStore && <Problem key={name} text={`${name}: ${error}`} />)}
      {[...new Set(members.map(({ shard }) => shard))].map((number) => (
        <Shard key={number} number={number} members={members.filter(({ shard }) => shard === number)} />
      ))}
    </div>
  );
}
