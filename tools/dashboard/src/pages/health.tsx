import { get } from "../api/http";
import { inspectPath, type OfNodes } from "../api/inspect";
import { Badge, Problem } from "../parts/blocks";
import { CappedTable, useCapped } from "../parts/capped";
import { useAnswer } from "../parts/use";
import { duration, t } from "../text";

interface HealthProblem {
  reason: string;
  subject: string;
  cause: string;
  fix: string;
  severity: "error" | "warning";
  ongoing: boolean;
  ageSeconds: number;
}

interface Health {
  problems: (HealthProblem & { node: string })[];
  /** Why the health of the cluster or of a node could not be read. */
  errors: string[];
}

function useHealth(): Health {
  const read = () => get<OfNodes<{ problems: HealthProblem[] }>>(inspectPath("problems"));
  const { value, problem, code } = useAnswer(read, "problems", 15_000);
  const nodes = value?.nodes ?? [];
  const problems = nodes.flatMap((node) => (node.problems ?? []).map((each) => ({ ...each, node: node.name })));
  // The list is capped, so ongoing errors come first.
  const urgency = ({ ongoing, severity }: HealthProblem) => 2 * Number(ongoing) + Number(severity === "error");
  problems.sort((a, b) => urgency(b) - urgency(a));
  const errors = nodes.flatMap(({ name, error }) => (error ? [`${name}: ${error}`] : []));
  if (problem && code !== 403) errors.push(problem);
  return { problems, errors };
}

/** The nodes report these without a quorum, which the diagnosis needs. */
export function HealthProblems() {
  const { problems, errors } = useHealth();
  const [firstErrors, moreErrors] = useCapped(errors, 3);
  if (!problems.length && !errors.length) return null;
  return (
    <>
      <h3 class="padded">{t("healthProblems")}</h3>
      {firstErrors.map((error) => (
        <Problem key={error} text={t("healthNotChecked", error)} />
      ))}
      {moreErrors}
      {problems.length > 0 && (
        <CappedTable most={5} columns={[t("node"), t("reason"), t("age"), t("why")]}>
          {problems.map((each, index) => (
            <tr key={index} class="stacking">
              <td>{each.node}</td>
              <td>
                <Badge text={each.reason} tone={each.ongoing && each.severity === "error" ? "bad" : "busy"} />{" "}
                {!each.ongoing && <small>{t("pastIncident")}</small>}
              </td>
              <td>{duration(each.ageSeconds)}</td>
              <td class="prose">
                <p>{each.subject ? `${each.subject}: ${each.cause}` : each.cause}</p>
                <p class="faint">{each.fix}</p>
              </td>
            </tr>
          ))}
        </CappedTable>
      )}
    </>
  );
}
