// Finds the exceptions of a failed version in the log lines of the SDK; see ../log-port.ts.

import type { ClassRuntime } from "#api/oaas/v1alpha1/index.ts";
import { fieldsOf, textOf } from "#api/workload/oaas/calls/json-fields.ts";
import { RUNNER_PATHS } from "#api/workload/oaas/programs/runner.ts";
import { oneLine } from "#controllers/objects/index.ts";

import { namespaceOf } from "../render/names.ts";
import type { FunctionPlan, ObservedRuntime } from "./observed.ts";

/** The call that reads the logs of a version's pods. */
export interface ReadLogs {
  readonly kind: "logs";
  /** See {@link logKeyOf}. */
  readonly key: string;
  readonly namespace: string;
  readonly pods: readonly string[];
}

/** With these bounds, the text fits the 1,024 characters of the field. */
const METHODS_MAX = 3;
const TEXT_MAX = 200;
const NAME_MAX = 60;
const OWN_FRAME = new RegExp(
  `^ +at (?=.{1,1024}$)(?!.*/node_modules/).*${RUNNER_PATHS.compiled}/(.+:\\d+):\\d+\\)?$`,
  "m",
);

/** Identifies one version of one function. */
export function logKeyOf({ metadata }: ClassRuntime, name: string, version: string): string {
  return `${metadata.uid} ${name} ${version}`;
}

/** The logs to read for the rollbacks that this pass has decided. */
export function planLogReads(
  runtime: ClassRuntime,
  functions: readonly FunctionPlan[],
): readonly ReadLogs[] {
  return functions.flatMap(({ spec, rollback }) => {
    if (rollback?.failedPods === undefined) return [];
    const key = logKeyOf(runtime, spec.name, rollback.record.refused);
    return { kind: "logs", key, namespace: namespaceOf(runtime), pods: rollback.failedPods };
  });
}

/** The function's plan, with the exceptions that have been read for its rollback. */
export function withExceptions(observed: ObservedRuntime, fn: FunctionPlan): FunctionPlan {
  const { rollback } = fn;
  const exceptions = observed.exceptions?.get(fn.spec.name);
  if (rollback?.template === undefined || exceptions === undefined) return fn;
  return { ...fn, rollback: { ...rollback, record: { ...rollback.record, exceptions } } };
}

/** The last error of each of the methods that fail most often; undefined if none has failed. */
export function exceptionsOf(logs: readonly string[]): string | undefined {
  const methods = new Map<string, { readonly count: number; readonly error: unknown }>();
  for (const line of logs.flatMap((log) => log.split("\n"))) {
    const { level, function: method, message, error = message } = entryOf(line) ?? {};
    if (level !== "error" || typeof method !== "string") continue;
    methods.set(method, { count: (methods.get(method)?.count ?? 0) + 1, error });
  }
  const texts = [...methods]
    .toSorted(([, a], [, b]) => b.count - a.count)
    .slice(0, METHODS_MAX)
    .map(([method, { error }]) => `${oneLine(method, NAME_MAX)}: ${describeError(error)}`);
  return texts.length === 0 ? undefined : texts.join("; ");
}

/** The SDK wraps the error of a step, so the source line may be in the cause. */
function describeError(error: unknown): string {
  const { name, message, stack, cause } = fieldsOf(error) ?? {};
  const isError = typeof name === "string" && typeof message === "string";
  const text = isError ? `${name}: ${message}` : (textOf(error) ?? "a value that is no Error");
  const stacks = [stack, fieldsOf(cause)?.["stack"]].flatMap((one) => textOf(one) ?? []);
  const line = OWN_FRAME.exec(stacks.join("\n"))?.[1];
  return oneLine(text, TEXT_MAX) + (line === undefined ? "" : ` (${oneLine(line, NAME_MAX)})`);
}

/** A line begins with the kubelet's timestamp. */
function entryOf(line: string): Readonly<Record<string, unknown>> | undefined {
  try {
    return fieldsOf(JSON.parse(line.slice(line.indexOf(" ") + 1)));
  } catch {
    // The line is the author's own output, or the size limit has cut it.
    return undefined;
  }
}
