import { kinds } from "../../api/kinds";
import type { Thing } from "../../api/objects";
import { accessRulesOf, trafficRulesOf, type Backend } from "../../model/rules";
import { Note, OptionalLink, Panel, Table } from "../../parts/blocks";
import { link, objectLink } from "../../route";
import { t } from "../../text";

function Lines({ all }: { all: string[] }) {
  return <>{all.length ? all.map((line, at) => <div key={at}>{line}</div>) : <span class="faint">{t("any")}</span>}</>;
}

function BackendLink({ backend, ns }: { backend: Backend; ns: string }) {
  const { apiGroup, kind, name, namespace = ns, port, weight } = backend;
  const type = kinds.value.find((each) => each.group === apiGroup && each.kind === kind);
  return (
    <div>
      <span class="faint">{kind}</span>{" "}
      <OptionalLink href={type && objectLink(type, namespace, name)}>
        {namespace === ns ? name : `${namespace}/${name}`}
      </OptionalLink>
      {port !== undefined && `:${port}`} {weight !== undefined && <small>{t("weight", weight)}</small>}
    </div>
  );
}

/** The rules of an Ingress, a Gateway API route, a Role or a ClusterRole. Other objects have no such panel. */
export function Rules({ thing }: { thing: Thing }) {
  const ns = thing.metadata.namespace ?? "";
  const traffic = trafficRulesOf(thing);
  const access = accessRulesOf(thing);
  if (!traffic && !access) return null;
  return (
    <Panel title={t("rules")}>
      {traffic?.length ? (
        <Table columns={[t("host"), t("match"), t("backend")]}>
          {traffic.map(({ hosts, tlsSecret, matches, filters, backends }, at) => (
            <tr key={at} class="wrapping">
              <td>
                <Lines all={hosts} />
                {tlsSecret && (
                  <div>
                    <span class="faint">TLS</span> <a href={link(["object", "secrets", ns, tlsSecret])}>{tlsSecret}</a>
                  </div>
                )}
              </td>
              <td>
                <Lines all={matches} />
              </td>
              <td>
                {filters.length > 0 && <div class="faint">{t("filters", filters.join(", "))}</div>}
                {backends.map((backend, index) => (
                  <BackendLink key={index} backend={backend} ns={ns} />
                ))}
              </td>
            </tr>
          ))}
        </Table>
      ) : access?.length ? (
        <Table columns={[t("apiGroups"), t("verbs"), t("resources")]}>
          {access.map(({ groups, resources, names, verbs }, at) => (
            <tr key={at} class="wrapping stacking">
              <td class="faint">{groups.join(", ")}</td>
              <td>{verbs.join(", ")}</td>
              <td class="prose">
                {resources.join(", ")}
                {names.length > 0 && <div class="faint">{t("onlyNames", names.join(", "))}</div>}
              </td>
            </tr>
          ))}
        </Table>
      ) : (
        <Note>{t("none")}</Note>
      )}
    </Panel>
  );
}
