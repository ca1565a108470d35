// Converts upstream's macros, which are workflows of functions. Java names the object of a step by
// a symbol or by the step that created it; both become templates here.

import type { Macro, MacroStep } from "../oaas/v1alpha1/index.ts";

import { nonEmpty, present } from "./parts.ts";
import type { Field } from "./reader.ts";
import { entryOf } from "./source.ts";

/** Converts one flow; undefined after a refusal. */
export function macroOf(field: Field | undefined): Macro | undefined {
  const fields = field?.fields();
  if (fields === undefined) return undefined;
  const items = fields.get("steps")?.items();
  const names = new Set(items?.flatMap((item) => nameOf(item) ?? []));
  const steps = items?.flatMap((item, index) => stepOf(item, index, names) ?? []);
  const given = fields.get("output", "export")?.text();
  const output = given !== undefined && names.has(given) ? resultOf(given) : given;
  fields.leave("every step is durable by itself", "atomic");
  fields.leave("describe the result as a template in output", "bodyTemplate", "respBody");
  fields.done();
  if (steps === undefined || steps.length === 0) return fields.field.refuse("has no steps");
  return present<Macro>({ steps, output });
}

function nameOf(field: Field): string | undefined {
  if (field.source.kind !== "map") return undefined;
  const { entries } = field.source;
  const source = entryOf(entries, "as") ?? entryOf(entries, "name");
  return source?.kind === "scalar" && source.type !== "null" ? source.text : undefined;
}

/** The template that refers to a step's result. */
function resultOf(step: string): string {
  return `{$.steps.${step}.result}`;
}

function stepOf(field: Field, index: number, names: ReadonlySet<string>): MacroStep | undefined {
  const fields = field.fields();
  if (fields === undefined) return undefined;
  const named = fields.get("as", "name");
  const name = named?.text() ?? `step-${index + 1}`;
  if (!/^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(name)) {
    named?.refuse(`${JSON.stringify(name)} cannot name a step: lower-case letters, digits and -`);
  }
  const called = fields.get("function");
  const args = fields.get("args")?.entries() ?? [];
  const target = fields.get("target")?.text();
  const isStep = target !== undefined && names.has(target);
  const before = fields.get("dependsOn", "depends_on")?.texts() ?? [];
  const step = present<Omit<MacroStep, "name" | "function">>({
    // `$` and `@` mean the macro's own object; a step's name means the object that step created.
    target: isStep ? resultOf(target) : target?.replace(/^[$@]$/, "$.self"),
    args: nonEmpty(
      args.flatMap(([argument, entry]) => {
        const value = entry.text();
        return value === undefined ? [] : [{ name: argument, value }];
      }),
    ),
    dependsOn: nonEmpty([...new Set([...before, ...(isStep ? [target] : [])])]),
    timeoutMs: fields.get("timeoutMs", "timeout")?.integer({ min: 1, max: 3_600_000 }),
  });
  fields.get("argRefs", "arg_refs")?.refuse("write these arguments as JSONPath templates in args");
  fields.done();
  const functionText = called?.text();
  if (functionText === undefined) return field.refuse("has no function");
  return { name, function: functionText, ...step };
}
