// Parses the flow of a Macro: the dependencies between its steps, and its problems. The operator
// reports the problems, and a data pod runs the flow.
import type { Macro, MacroStep } from "../../../oaas/v1alpha1/index.ts";

import { parseTemplate, pathsOf, pathText, type JsonPath, type Template } from "./template.ts";

/** One parsed step of a flow. */
export interface FlowStep {
  readonly name: string;
  /** Binding of the target's class. */
  readonly fn: string;
  /** Undefined: a function of the macro's own class, without an object. */
  readonly target: Template | undefined;
  readonly args: readonly (readonly [name: string, value: Template])[];
  /** The steps that must finish before this one starts. */
  readonly after: readonly string[];
  readonly attemptsMax: number;
  readonly backoffMs: number;
  readonly timeoutMs: number | undefined;
}

/** A validated flow, ready to run. */
export interface Flow {
  readonly steps: readonly FlowStep[];
  readonly output: Template;
  /** True if a template reads the state of the macro's object. */
  readonly readsObject: boolean;
}

/** A fault, with its path below the macro, such as "steps[0].target". */
export interface FlowProblem {
  readonly path: string;
  readonly message: string;
}

/** The flow, or all of its validation problems. */
export type FlowResult =
  | { readonly kind: "ok"; readonly flow: Flow }
  | { readonly kind: "invalid"; readonly problems: readonly FlowProblem[] };

/** Maximum length of a macro as JSON. The macro is stored with each of its runs. */
export const MACRO_LENGTH_MAX = 65_536;

const BACKOFF_MS = 100;
const ROOTS = ["input", "self", "object", "steps"] as const;

/** Parses and validates the flow of a macro. */
export function readFlow(macro: Macro): FlowResult {
  const reader = new FlowReader(macro);
  const steps = macro.steps.map((step, index) => reader.step(step, `steps[${index}]`));
  const last = macro.steps.at(-1)?.name ?? "";
  const output = reader.template(macro.output ?? `$.steps.${last}.result`, "output", undefined);
  const cycle = cycleOf(steps);
  if (cycle !== undefined) {
    const message = `steps wait for each other: ${cycle.join(" -> ")}`;
    reader.problems.push({ path: "steps", message });
  }
  const { length } = JSON.stringify(macro);
  if (length > MACRO_LENGTH_MAX) {
    const message = `has ${length} characters as JSON, at most ${MACRO_LENGTH_MAX} are stored`;
    reader.problems.push({ path: "steps", message });
  }
  const { problems, readsObject } = reader;
  return problems.length > 0
    ? { kind: "invalid", problems }
    : { kind: "ok", flow: { steps, output, readsObject } };
}

class FlowReader {
  readonly problems: FlowProblem[] = [];
  readsObject = false;
  readonly #names: ReadonlySet<string>;

  constructor(macro: Macro) {
    this.#names = new Set(macro.steps.map(({ name }) => name));
  }

  step(step: MacroStep, path: string): FlowStep {
    const after = new Set(step.dependsOn);
    for (const name of after) this.#known(name, `${path}.dependsOn`);
    const target =
      step.target === undefined ? undefined : this.template(step.target, `${path}.target`, after);
    const args = (step.args ?? []).map(({ name, value }, index) => {
      return [name, this.template(value, `${path}.args[${index}].value`, after)] as const;
    });
    return {
      name: step.name,
      fn: step.function,
      target,
      args,
      after: [...after],
      attemptsMax: step.retry?.maxAttempts ?? 1,
      backoffMs: step.retry?.backoffMs ?? BACKOFF_MS,
      timeoutMs: step.timeoutMs,
    };
  }

  /** Parses a template, and adds the steps whose results it uses to `after`. */
  template(text: string, path: string, after: Set<string> | undefined): Template {
    const read = parseTemplate(text);
    if (read.kind === "invalid") {
      this.problems.push({ path, message: read.message });
      return { kind: "value", value: text };
    }
    for (const used of pathsOf(read.template)) {
      const step = this.#look(used, path);
      if (step !== undefined) after?.add(step);
    }
    return read.template;
  }

  /** Checks the root of a path. Returns the name of the step that the path refers to, if any. */
  #look(used: JsonPath, path: string): string | undefined {
    const [root, name] = used;
    if (root === undefined) return undefined;
    if (!ROOTS.some((known) => known === root)) {
      const known = ROOTS.map((name) => `$.${name}`).join(", ");
      const message = `${pathText(used)} begins with none of ${known}`;
      this.problems.push({ path, message });
      return undefined;
    }
    if (root === "object") this.readsObject = true;
    if (root !== "steps") return undefined;
    if (name === undefined) {
      this.problems.push({ path, message: "$.steps needs the name of a step" });
      return undefined;
    }
    return this.#known(String(name), path) ? String(name) : undefined;
  }

  #known(name: string, path: string): boolean {
    if (this.#names.has(name)) return true;
    this.problems.push({ path, message: `there is no step ${name}` });
    return false;
  }
}

/**
 * Finds a dependency cycle: each step waits for the next, and the last is the first again.
 * Undefined if there is no cycle.
 */
function cycleOf(steps: readonly FlowStep[]): readonly string[] | undefined {
  const left = new Map(steps.map((step) => [step.name, step.after]));
  for (;;) {
    const free = [...left].filter(([, after]) => !after.some((name) => left.has(name)));
    if (free.length === 0) break;
    for (const [name] of free) left.delete(name);
  }
  const way: string[] = [];
  let [at] = left.keys();
  while (at !== undefined && !way.includes(at)) {
    way.push(at);
    at = left.get(at)?.find((name) => left.has(name));
  }
  return at === undefined ? undefined : [...way.slice(way.indexOf(at)), at];
}
