import { t } from "../text";
import { Note } from "./blocks";
import { useAnswer } from "./use";

const context = 4;

async function linesBetween(before: unknown, after: unknown): Promise<string[]> {
  const [{ stringify }, { structuredPatch }] = await Promise.all([import("yaml"), import("./diff_library")]);
  const text = (value: unknown) => stringify(value, { sortMapEntries: true });
  const { hunks } = structuredPatch("", "", text(before), text(after), "", "", { context });
  return hunks.flatMap((hunk, at) => (at ? [" …", ...hunk.lines] : hunk.lines));
}

/** What changes from one value to another, in lines of YAML. */
export function Difference({ before, after }: { before: unknown; after: unknown }) {
  const lines = useAnswer(() => linesBetween(before, after), JSON.stringify([before, after])).value;
  if (!lines) return null;
  if (!lines.length) return <Note>{t("noDifference")}</Note>;
  return (
    <pre class="code difference" tabIndex={0}>
      {lines.map((line, at) => {
        const Line = line.startsWith("+") ? "ins" : line.startsWith("-") ? "del" : "span";
        return <Line key={at}>{line}</Line>;
      })}
    </pre>
  );
}
