import { get } from "../api/http";
import { Awaited, Badge, Command, Head, Note, Panel, Problem, Table } from "../parts/blocks";
import type { Tone } from "../parts/tone";
import { useAnswer } from "../parts/use";
import { t } from "../text";

interface Host {
  name: string;
  address: string;
  components: string[];
  disabled: string[];
  reachable: boolean;
  /** Missing if the node is unreachable or runs an older release. */
  running?: string[];
}

interface Placement {
  disabled: string[];
  leaders: Record<string, string | undefined>;
  items: Host[];
}

const elected = ["scheduler", "controller-manager", "cloud-controller"];
const all = ["store", "apiserver", ...elected, "metrics", "dns", "kubelet", "proxy", "ingress"];

const tones = {
  active: "good",
  running: "good",
  standby: "",
  starting: "busy",
  stopping: "busy",
  unreachable: "bad",
  disabled: "",
} as const satisfies Record<string, Tone>;
type State = keyof typeof tones;

function stateOf(component: string, host: Host, placement: Placement): State | undefined {
  const runs = host.running?.includes(component);
  if (!host.components.includes(component)) return runs ? "stopping" : undefined;
  if (host.disabled.includes(component) || placement.disabled.includes(component)) return "disabled";
  if (!host.reachable) return "unreachable";
  if (runs === false) return "starting";
  if (!elected.includes(component)) return "running";
  return placement.leaders[component] === host.name ? "active" : "standby";
}

/** A running component is the usual case, so only the other states are spelled out. */
function Chip({ name, state }: { name: string; state: State }) {
  return (
    <li class={tones[state]}>
      {name} {state !== "running" && <b>{t(`placed_${state}`)}</b>}
    </li>
  );
}

function ByNode({ placement }: { placement: Placement }) {
  return (
    <Panel title={t("byNode")} aside={<span class="faint">{t("count", placement.items.length)}</span>}>
      <Table columns={[t("node"), t("components")]}>
        {placement.items.map((host) => (
          <tr key={host.name}>
            <td>
              {host.name}
              <small>{host.address}</small>
            </td>
            <td>
              <ul class="chips">
                {all.map((name) => {
                  const state = stateOf(name, host, placement);
                  return state && <Chip key={name} name={name} state={state} />;
                })}
              </ul>
            </td>
          </tr>
        ))}
      </Table>
    </Panel>
  );
}

function Summary({ component, placement }: { component: string; placement: Placement }) {
  const states = placement.items.map((host) => stateOf(component, host, placement));
  const count = (...wanted: State[]) => states.filter((state) => state && wanted.includes(state)).length;
  const assigned = count("active", "running", "standby", "starting", "unreachable");
  const up = count("active", "running", "standby");
  if (placement.disabled.includes(component)) return <span class="faint">{t("placed_disabled")}</span>;
  if (!assigned) return <span class="faint">{t("notPlaced")}</span>;
  const text = t("runsOn", up, assigned);
  return up < assigned ? <Badge text={text} tone={up ? "busy" : "bad"} /> : <>{text}</>;
}

function ByComponent({ placement }: { placement: Placement }) {
  return (
    <Panel title={t("byComponent")}>
      <Table columns={[t("component"), t("nodes"), t("activeOn")]}>
        {all.map((component) => (
          <tr key={component}>
            <td>{component}</td>
            <td>
              <Summary component={component} placement={placement} />
            </td>
            <td class="wraps">{placement.leaders[component]}</td>
          </tr>
        ))}
      </Table>
    </Panel>
  );
}

export function Components() {
  const answer = useAnswer(() => get<Placement>("/troupe/v1/components"), "components", 2000);
  const placement = answer.value;
  const unreachable = placement?.items.filter((host) => !host.reachable).map((host) => host.name) ?? [];
  return (
    <div class="page">
      <Head title={t("components")} hint={t("componentsHint")} />
      {(!placement || answer.problem) && <Awaited answer={answer} />}
      {unreachable.length > 0 && <Problem text={t("unreachableNodes", unreachable.join(", "))} />}
      {placement && (
        <>
          <div class="placement">
            <ByNode placement={placement} />
            <ByComponent placement={placement} />
          </div>
          <Note>{t("moveHint")}</Note>
          <Command text="troupe component move scheduler --to NODE" />
        </>
      )}
    </div>
  );
}
