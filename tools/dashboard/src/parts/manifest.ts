import { isMap, isNode, isScalar, LineCounter, parseAllDocuments, type Document } from "yaml";
import { Refused, words } from "../api/http";
import type { Thing } from "../api/objects";

export interface Trouble {
  text: string;
  /** 0: not about a line. */
  line: number;
}

/** "spec.containers[0].image" as a path into the document. */
function stepsOf(field: string): (string | number)[] {
  return [...field.matchAll(/\[([^\]]*)\]|[^.[\]]+/g)].map(([whole, inside]) =>
    inside && /^\d+$/.test(inside) ? Number(inside) : (inside ?? whole),
  );
}

/** Where a field begins in the text. What is missing has no place of its own: that of what it is missing in. */
function offsetOf(document: Document, field: string): number {
  for (const path = stepsOf(field); path.length; path.pop()) {
    const parent: unknown = document.getIn(path.slice(0, -1), true);
    const key = isMap(parent)
      ? parent.items.find((pair) => isScalar(pair.key) && pair.key.value === path.at(-1))?.key
      : undefined;
    const node: unknown = key ?? document.getIn(path, true);
    if (isNode(node) && node.range) return node.range[0];
  }
  return document.contents?.range?.[0] ?? 0;
}

function complaintsIn(problem: unknown): { field: string; text: string }[] {
  const text = words(problem);
  // These come in one sentence, and where a patch has them, behind all of the patch.
  const unknown = [...text.matchAll(/(?:unknown|duplicate) field "([^"]+)"/g)].map(([whole, field = ""]) => ({
    field,
    text: whole,
  }));
  if (unknown.length) return unknown;
  const mistyped = /cannot unmarshal .* into Go struct field \w*\.(\S+) of type \S+/.exec(text);
  if (mistyped) return [{ field: mistyped[1] ?? "", text: mistyped[0] }];
  const causes = problem instanceof Refused ? (problem.status.details?.causes ?? []) : [];
  if (!causes.length) return [{ field: "", text }];
  return causes.map(({ field = "", message = "" }) => ({ field, text: field ? `${field}: ${message}` : message }));
}

/**
 * Gives each object of a text to `use`, in order, and goes on behind one that is refused, as kubectl does. Tells what
 * is wrong at its line. With a mistake of syntax nothing is used.
 */
export async function eachObject(text: string, use: (thing: Thing) => Promise<unknown>): Promise<Trouble[]> {
  const lineCounter = new LineCounter();
  // The version that Kubernetes reads: 0644 is octal.
  const documents = parseAllDocuments(text, {
    lineCounter,
    prettyErrors: false,
    version: "1.1",
    customTags: (tags) => tags.filter((tag) => typeof tag === "string" || !tag.tag.endsWith(":timestamp")),
  });
  const lineAt = (offset: number) => lineCounter.linePos(offset).line;
  const troubles = documents.flatMap(({ errors }) =>
    errors.slice(0, 1).map((error) => ({ text: error.message, line: lineAt(error.pos[0]) })),
  );
  if (troubles.length) return troubles;
  for (const document of documents)
    try {
      const thing = document.toJS() as Thing | null;
      if (thing !== null) await use(thing);
    } catch (e) {
      troubles.push(...complaintsIn(e).map(({ field, text }) => ({ text, line: lineAt(offsetOf(document, field)) })));
    }
  return troubles;
}

export { stringify } from "yaml";
