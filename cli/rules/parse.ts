// Reads the text of a project's rules file. Its fields are those of an OPackage's spec, with the
// limits of the CRD. An unknown field is an error, because a misspelt rule must not be dropped.
import { present } from "#api/convert/parts.ts";
import { Field, Notes, type Fields } from "#api/convert/reader.ts";
import { entryOf, parseSource, type Source, type SyntaxProblem } from "#api/convert/source.ts";
import type { ApiKey, CallerSettings, ClassRules, RateLimit } from "#api/oaas/v1alpha1/index.ts";

import { plainTextOf } from "../plain-text.ts";
import { misreadRules, withQuotingAdvice } from "./quoting.ts";

/** The rules of one class, and of those methods that have their own. */
export interface RuledClass {
  readonly name: string;
  readonly allow: ClassRules;
  readonly functions?: readonly { readonly name: string; readonly allow: string }[];
}

/** The content of the rules file. */
export interface ProjectRules extends CallerSettings {
  readonly classes: readonly RuledClass[];
}

/** Result of {@link parseRules}. Each problem is "LINE: PATH: MESSAGE". */
export type RulesResult =
  | { readonly kind: "ok"; readonly rules: ProjectRules }
  | { readonly kind: "invalid"; readonly problems: readonly string[] };

/** The name of an API key. */
export const KEY_NAME = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;
const ORIGIN = /^https?:\/\/([a-z0-9._-]+|\[[0-9a-f:.]+\])(:[0-9]{1,5})?$/;
const RULE = /^.{1,1024}$/s;
const RATE = { min: 1, max: 1_000_000 };

/** Checks the shape only; the operator's validation checks the rules themselves. */
export function parseRules(written: string): RulesResult {
  const text = plainTextOf(written);
  const parsed = parseSource(text);
  if ("problems" in parsed) return invalid(withQuotingAdvice(text, parsed.problems));
  const [document, second] = parsed.documents;
  if (second !== undefined) {
    return invalid([{ line: second.line, message: "the file must hold one document" }]);
  }
  const misread = misreadRules(text);
  if (misread.length > 0) return invalid(misread);
  const notes = new Notes();
  const rules = document && readMap(new Field("", document, notes), readPackage);
  const unknown = notes.warnings.map((note) => ({ ...note, message: "is not a known field" }));
  const problems = [...unknown, ...notes.refusals].map(
    ({ line, path, message }) => `${line}: ${path === "" ? "the file" : path} ${message}`,
  );
  if (problems.length > 0) return { kind: "invalid", problems };
  return { kind: "ok", rules: rules ?? { classes: [] } };
}

/** The line of a path such as `classes[0].allow.call`, or of its nearest parent in the text. */
export function lineOf(text: string, path: string): number {
  const parsed = parseSource(text);
  let source = "documents" in parsed ? parsed.documents[0] : undefined;
  for (const step of path.match(/\w+/g) ?? []) source = childOf(source, step) ?? source;
  return source?.line ?? 1;
}

function childOf(source: Source | undefined, step: string): Source | undefined {
  if (source?.kind === "list") return source.items[Number(step)];
  return source?.kind === "map" ? entryOf(source.entries, step) : undefined;
}

function invalid(problems: readonly SyntaxProblem[]): RulesResult {
  return { kind: "invalid", problems: problems.map(({ line, message }) => `${line}: ${message}`) };
}

function readPackage(fields: Fields): ProjectRules {
  const origin = "an origin in lower case and without a path, such as https://shop.example";
  return present<ProjectRules>({
    classes: readList(fields.get("classes"), readClass) ?? [],
    apiKeys: readList(fields.get("apiKeys"), readKey),
    origins: fields
      .get("origins")
      ?.items()
      .map((item) => matching(item, ORIGIN, origin)),
    rateLimit: readMap(fields.get("rateLimit"), readRateLimit),
    audit: fields.get("audit")?.word({ DEFAULT: "Default", ALL: "All" } as const),
  });
}

function readClass(fields: Fields): RuledClass {
  return present<RuledClass>({
    name: required(fields, "name")?.text() ?? "",
    allow: readMap(required(fields, "allow"), readClassRules) ?? {},
    functions: readList(fields.get("functions"), (binding) => ({
      name: required(binding, "name")?.text() ?? "",
      allow: readRule(required(binding, "allow")) ?? "",
    })),
  });
}

function readClassRules(fields: Fields): ClassRules {
  return present<ClassRules>({
    call: readRule(fields.get("call")),
    read: readRule(fields.get("read")),
    write: readRule(fields.get("write")),
  });
}

function readRule(field: Field | undefined): string | undefined {
  return field && matching(field, RULE, "a rule of 1 to 1024 characters");
}

function readKey(fields: Fields): ApiKey {
  return {
    name: matching(required(fields, "name"), KEY_NAME, "lower case letters, digits and -"),
    sha256: matching(required(fields, "sha256"), /^[0-9a-f]{64}$/, "64 hexadecimal digits"),
  };
}

function readRateLimit(fields: Fields): RateLimit {
  return present<RateLimit>({
    perSecond: required(fields, "perSecond")?.integer(RATE) ?? 0,
    burst: fields.get("burst")?.integer(RATE),
  });
}

function readMap<T>(field: Field | undefined, read: (fields: Fields) => T): T | undefined {
  const fields = field?.fields();
  if (fields === undefined) return undefined;
  const value = read(fields);
  fields.done();
  return value;
}

function readList<T>(
  field: Field | undefined,
  read: (fields: Fields) => T,
): readonly T[] | undefined {
  return field?.items().flatMap((item) => readMap(item, read) ?? []);
}

function required(fields: Fields, name: string): Field | undefined {
  return fields.get(name) ?? fields.field.refuse(`needs the field ${name}`);
}

function matching(field: Field | undefined, pattern: RegExp, what: string): string {
  const text = field?.text();
  if (text !== undefined && !pattern.test(text)) field?.refuse(`must be ${what}`);
  return text ?? "";
}
