// Templates of macros are paths into JSON, either alone or embedded in text. A template that is a
// single path evaluates to that value, with its type. Text that is valid JSON, such as 3 or true,
// evaluates to that JSON value.

import { encodeExactJson, parseExactJson } from "../classes/exact-json.ts";

/** Property names and array indexes, starting at the root. */
export type JsonPath = readonly (string | number)[];

/** A parsed template. */
export type Template =
  | { readonly kind: "value"; readonly value: unknown }
  | { readonly kind: "path"; readonly path: JsonPath }
  | { readonly kind: "text"; readonly parts: readonly (string | JsonPath)[] };

/** The parsed template, or a sentence that describes its problem. */
export type TemplateResult =
  | { readonly kind: "ok"; readonly template: Template }
  | { readonly kind: "invalid"; readonly message: string };

const STEP = /\.([A-Za-z_][\w-]*)|\[(\d{1,6})\]|\['([^']*)'\]|\["([^"]*)"\]/y;
const HOLE = /\{(\$[^{}]*)\}/g;

/** Parses a template. */
export function parseTemplate(text: string): TemplateResult {
  const whole = /^\{(\$[^{}]*)\}$/.exec(text)?.[1] ?? (text.startsWith("$") ? text : undefined);
  if (whole !== undefined) {
    const path = parsePath(whole);
    return path === undefined
      ? unreadable(whole)
      : { kind: "ok", template: { kind: "path", path } };
  }
  const parts: (string | JsonPath)[] = [];
  let end = 0;
  for (const hole of text.matchAll(HOLE)) {
    const path = parsePath(hole[1] ?? "");
    if (path === undefined) return unreadable(hole[0]);
    parts.push(text.slice(end, hole.index), path);
    end = hole.index + hole[0].length;
  }
  const rest = text.slice(end);
  if (rest.includes("{$")) return unreadable(rest.slice(rest.indexOf("{$")));
  if (parts.length === 0) return { kind: "ok", template: { kind: "value", value: valueOf(text) } };
  return { kind: "ok", template: { kind: "text", parts: [...parts, rest] } };
}

/** Every path of a template. */
export function pathsOf(template: Template): readonly JsonPath[] {
  if (template.kind === "path") return [template.path];
  if (template.kind === "value") return [];
  return template.parts.filter((part) => typeof part !== "string");
}

/** Formats a path as it is written in a template. */
export function pathText(path: JsonPath): string {
  const steps = path.map((step) => (typeof step === "number" ? `[${step}]` : `.${step}`));
  return `$${steps.join("")}`;
}

/**
 * Evaluates a template against `root`; undefined if its path does not exist. If a path that is
 * embedded in text does not exist, throws an error that names it.
 */
export function evaluate(template: Template, root: unknown): unknown {
  switch (template.kind) {
    case "value":
      return template.value;
    case "path":
      return follow(template.path, root);
    case "text":
      return template.parts
        .map((part) => (typeof part === "string" ? part : fill(part, root)))
        .join("");
  }
}

function fill(path: JsonPath, root: unknown): string {
  const value = follow(path, root);
  if (value === undefined) throw new Error(`${pathText(path)} is not there`);
  return typeof value === "string" ? value : encodeExactJson(value);
}

function follow(path: JsonPath, root: unknown): unknown {
  let at = root;
  for (const step of path) {
    if (typeof at !== "object" || at === null || !Object.hasOwn(at, step)) return undefined;
    at = (at as Readonly<Record<string | number, unknown>>)[step];
  }
  return at;
}

function parsePath(text: string): JsonPath | undefined {
  if (!text.startsWith("$")) return undefined;
  const path: (string | number)[] = [];
  STEP.lastIndex = 1;
  while (STEP.lastIndex < text.length) {
    const step = STEP.exec(text);
    if (step === null) return undefined;
    const [, name, index, single, double] = step;
    path.push(index === undefined ? (name ?? single ?? double ?? "") : Number(index));
  }
  return path;
}

function valueOf(text: string): unknown {
  try {
    return parseExactJson(text);
  } catch {
    return text;
  }
}

function unreadable(text: string): TemplateResult {
  const want = "write $.name, $.list[0] or $['any name'], in a text within braces";
  return { kind: "invalid", message: `${JSON.stringify(text.slice(0, 100))} is no path: ${want}` };
}
