// Checks the argument of a method against its `input` schema.
import type { StandardSchemaV1 } from "@standard-schema/spec";

import { FunctionError } from "../../errors.ts";

const ISSUES_MAX = 20;

type Path = readonly (string | number)[];

/**
 * The schema's output. Throws INVALID_REQUEST, whose payload is
 * `{"error": "argument.cents: ...", "issues": [{"path": ["cents"], "message": "..."}]}`.
 */
export async function parseInput(schema: StandardSchemaV1, argument: unknown): Promise<unknown> {
  const result = await schema["~standard"].validate(argument);
  if (result.issues === undefined) return result.value;
  // Array.from, because some libraries report a subclass of Array with a toJSON of its own.
  const all = Array.from(result.issues);
  const issues = all.slice(0, ISSUES_MAX).map((issue) => ({
    path: pathOf(issue),
    message: issue.message,
  }));
  const lines = issues.map(({ path, message }) => `argument${pathText(path)}: ${message}`);
  if (all.length > ISSUES_MAX) lines.push(`and ${all.length - ISSUES_MAX} more`);
  const error = lines.join("; ");
  throw new FunctionError("INVALID_REQUEST", error, undefined, {
    payload: JSON.stringify({ error, issues }),
    headers: { "content-type": "application/json" },
  });
}

function pathOf({ path = [] }: StandardSchemaV1.Issue): Path {
  return Array.from(path, (segment) => {
    const key = typeof segment === "object" && segment !== null ? segment.key : segment;
    return typeof key === "number" ? key : String(key);
  });
}

function pathText(path: Path): string {
  const isName = (key: Path[number]): boolean =>
    typeof key === "string" && /^[A-Za-z_$][\w$]*$/.test(key);
  return path.map((key) => (isName(key) ? `.${key}` : `[${JSON.stringify(key)}]`)).join("");
}
