// Finds macro steps, triggers and timers that name a class or function that does not exist. These
// are warnings and not refusals: the other functions of the class work, and the methods of a class
// with code are known only once its pods have reported them.
import { REASONS, type FieldProblem } from "#api/meta/index.ts";
import type {
  ClassBody,
  FunctionBinding,
  FunctionSpec,
  Macro,
  MacroStep,
  MethodStatus,
} from "#api/oaas/v1alpha1/index.ts";
import { parseTemplate } from "#api/workload/oaas/flow/index.ts";

import { classIdIn } from "./class-model.ts";

/** A reference to a function of a class. */
export interface NamedCall {
  /** The wire id of the class. */
  readonly class: string;
  readonly function: string;
  readonly classPath: string;
  readonly functionPath: string;
}

/** What is known about a class: the names that can be called, or that it does not exist. */
export type Callable = readonly string[] | "no-class" | "unknown";

/** The names that can be called on a class. A binding to its code counts only with its method. */
export function callableNames(
  bindings: readonly FunctionBinding[],
  functions: readonly FunctionSpec[],
  methods: readonly MethodStatus[],
): Callable {
  const code = functions.find(({ provision }) => provision?.code !== undefined);
  if (code !== undefined && methods.length === 0) return "unknown";
  const others = bindings.filter((one) => (one.function ?? one.name) !== code?.name);
  return [...others, ...methods].map(({ name }) => name);
}

/** The calls of the macro at `path` whose class is known before it runs. `own` is its class. */
export function macroCalls(macro: Macro | undefined, own: string, path: string): NamedCall[] {
  return (macro?.steps ?? []).flatMap((step, index) => {
    const cls = classOfStep(step, own);
    const at = `${path}.steps[${index}]`;
    if (cls === undefined) return [];
    const [classPath, functionPath] = [`${at}.target`, `${at}.function`];
    return [{ class: cls, function: step.function, classPath, functionPath }];
  });
}

/** The functions that the triggers and timers of the class `own` watch or call. */
export function eventCalls(
  { triggers = [], timers = [] }: ClassBody,
  own: string,
  pathOf: (entry: string, below: string) => string,
): NamedCall[] {
  const targets = Object.entries({ triggers, timers }).flatMap(([list, entries]) =>
    entries.map(({ target }, index) => ({
      class: classIdIn(own, target.class ?? own),
      function: target.function,
      classPath: pathOf(`${list}[${index}]`, ".target.class"),
      functionPath: pathOf(`${list}[${index}]`, ".target.function"),
    })),
  );
  const sources = triggers.flatMap(({ source }, index) => {
    const path = pathOf(`triggers[${index}]`, ".source.function");
    if (source.function === undefined) return [];
    return [{ class: own, function: source.function, classPath: path, functionPath: path }];
  });
  return [...targets, ...sources];
}

/** One warning for each of these calls that cannot succeed. */
export function unknownCallWarnings(
  calls: readonly NamedCall[],
  callableOf: (cls: string) => Callable,
): readonly FieldProblem[] {
  const reason = REASONS.Invalid;
  return calls.flatMap((call) => {
    const names = callableOf(call.class);
    if (names === "no-class") {
      const message = `there is no class ${call.class}; correct the name, or add the class`;
      return [{ reason, path: call.classPath, message }];
    }
    if (names === "unknown" || names.includes(call.function)) return [];
    const fix = "correct the name, or add the function or method";
    const message = `class ${call.class} has no function ${call.function}; ${fix}`;
    return [{ reason, path: call.functionPath, message }];
  });
}

/** Undefined if a value of the run decides, because it may be an id or "Class/partition/id". */
function classOfStep({ target }: MacroStep, own: string): string | undefined {
  const read = parseTemplate(target ?? "$.self");
  if (read.kind === "invalid") return undefined;
  const { template } = read;
  if (template.kind === "path") return template.path.join(".") === "self" ? own : undefined;
  const [start] = template.kind === "text" ? template.parts : [template.value];
  const [first = "", partition] = typeof start === "string" ? start.split("/") : [];
  if (partition !== undefined) return classIdIn(own, first);
  return template.kind === "value" ? own : undefined;
}
