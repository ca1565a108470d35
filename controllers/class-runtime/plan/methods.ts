// Methods of a class that runs from its source. Each pod reports those of its own revision when it
// starts; a method is called once every pod that serves has it, so that no call meets a pod without
// it while new code rolls out.
//
// A method is durable as soon as one pod says so, because that pod refuses other calls of it. Old
// code in which the method is not durable ignores the difference, but its failed calls are retried.
import type { Pod } from "kubernetes-types/core/v1.js";

import { LABELS, labelValue } from "#api/meta/index.ts";
import type {
  ClassRuntime,
  DurableCalls,
  FunctionBinding,
  FunctionRoute,
  MethodStatus,
} from "#api/oaas/v1alpha1/index.ts";
import { effectiveHold } from "#api/oaas/v1alpha1/index.ts";
import type { CodeReport } from "#api/workload/oaas/classes/code.ts";
import { callTimeoutOf, METHOD_TIMEOUT_MS_MAX } from "#api/workload/oaas/classes/code.ts";
import { mergeVersions, routeOptionsOf } from "#api/workload/oaas/classes/method-options.ts";
import { podTrouble, present } from "#controllers/objects/index.ts";

import type { FunctionPlan } from "./observed.ts";
import { reportsOf } from "./reports.ts";
import { wakeTimeoutOf } from "./sleep.ts";

/** The methods that can be called; those of the last status while no pod serves. */
export function methodsOf(runtime: ClassRuntime, pods: readonly Pod[]): readonly MethodStatus[] {
  const own = codePodsOf(runtime, pods);
  if (own === undefined) return [];
  const reports = reportsOf(own.filter(isReady)).map(({ methods }) => methods);
  const [first, ...others] = reports;
  if (first === undefined) return runtime.status?.methods ?? [];
  // A route takes a moment to reach the members, so starting and draining pods count, too.
  const running = runningReportsOf(runtime, pods) ?? [];
  const durable = running.flatMap(({ methods }) => methods.filter((one) => one.durable === true));
  return first
    .filter(({ name }) => others.every((report) => report.some((method) => method.name === name)))
    .map(({ name }) => {
      const isNamed = (one: MethodStatus): boolean => one.name === name;
      const serving = reports.flat().filter(isNamed);
      return mergeVersions(name, { serving, durable: durable.filter(isNamed) });
    })
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** The reports of the pods that start, serve or drain; undefined for a class without code. */
export function runningReportsOf(
  runtime: ClassRuntime,
  pods: readonly Pod[],
): readonly CodeReport[] | undefined {
  const own = codePodsOf(runtime, pods);
  return own && reportsOf(own.filter((pod) => podTrouble(pod) === undefined || isReady(pod)));
}

/** The pods that run the class's code; undefined for a class without code. */
export function codePodsOf(
  { spec }: ClassRuntime,
  pods: readonly Pod[],
): readonly Pod[] | undefined {
  const code = (spec.functions ?? []).find((fn) => fn.provision?.code !== undefined);
  if (code === undefined) return undefined;
  return pods.filter((pod) => pod.metadata?.labels?.[LABELS.function] === labelValue(code.name));
}

/** The bindings as written, and one for each method that none of them names. */
export function withMethods(
  written: readonly FunctionBinding[],
  functionName: string,
  methods: readonly MethodStatus[],
): readonly FunctionBinding[] {
  const byName = new Map(methods.map((method) => [method.name, method]));
  const named = new Set(written.map(({ name }) => name));
  const own = methods.filter(({ name }) => !named.has(name)).map(({ name }) => ({ name }));
  return [...written, ...own].map((binding: FunctionBinding): FunctionBinding => {
    const method = byName.get(binding.name);
    const isOurs = binding.function === undefined || binding.function === functionName;
    if (method === undefined || !isOurs) return binding;
    const { stateless, readonly, workflow, access } = method;
    const writes = readonly !== true && stateless !== true && workflow !== true;
    return present({
      // Read-modify-write methods would lose updates if they ran concurrently.
      concurrency: writes ? ("Exclusive" as const) : undefined,
      access,
      immutable: readonly,
      stateless,
      ...binding,
      function: functionName,
    });
  });
}

/** The part of a route that a method decides. code-revision.ts explains the last two arguments. */
export function methodRouteOf(
  method: MethodStatus,
  durableCalls: DurableCalls | undefined,
  codeRevision: string | undefined,
  rolloutRevisions?: string,
): Omit<FunctionRoute, "name"> {
  const ofDurable = method.durable === true ? rolloutRevisions : undefined;
  return present({
    method: true,
    ...routeOptionsOf(method),
    hold: effectiveHold(method, durableCalls) || undefined,
    codeRevision: method.workflow === true ? codeRevision : ofDurable,
  });
}

/**
 * The timeouts of a route: those of its function, extended for a method with a longer timeout of
 * its own. A hard latency limit bounds their sum.
 */
export function routeTimeouts(
  runtime: ClassRuntime,
  fn: FunctionPlan,
  method: MethodStatus | undefined,
): { readonly timeoutMs: number; readonly wakeTimeoutMs?: number } {
  const limits = [fn.spec.constraints, runtime.spec.constraints];
  const hardMs = Math.min(...limits.flatMap((one) => one?.hardLatencyMs ?? []));
  const ownMs = fn.spec.provision?.code === undefined ? undefined : method?.timeoutMs;
  const timeoutMs = Math.max(fn.timeoutMs, Math.min(callTimeoutOf(ownMs, fn.timeoutMs), hardMs));
  if (fn.sleep === undefined || fn.knative?.serving === "Knative") return { timeoutMs };
  const wakeMs = wakeTimeoutOf(fn.spec, runtime);
  return { timeoutMs, wakeTimeoutMs: Math.max(1, Math.min(wakeMs, hardMs - timeoutMs)) };
}

/** A property named `timeout`; the group is its value if that is a plain number. */
const TIMEOUT_OPTION = /(?<![.\w])timeout["']?\s{0,9}(?::\s{0,9}(\d[\d_]{0,15})\s{0,9}[,}]|[:,}])/g;

/**
 * How long a terminating pod may need for its calls. Its template is written before the methods are
 * reported, so the timeouts are read from the source; one that is computed counts as the maximum.
 * A longer time than needed would delay the deletion of a namespace, which waits for half of it.
 */
export function drainTimeoutOf(functionMs: number, source: string | undefined): number {
  let longestMs = functionMs;
  for (const [, digits] of (source ?? "").matchAll(TIMEOUT_OPTION)) {
    const ms = digits === undefined ? Infinity : Number(digits.replaceAll("_", ""));
    longestMs = Math.max(longestMs, callTimeoutOf(Math.min(ms, METHOD_TIMEOUT_MS_MAX), functionMs));
  }
  return longestMs;
}

function isReady(pod: Pod): boolean {
  const { deletionTimestamp } = pod.metadata ?? {};
  const ready = pod.status?.conditions?.find(({ type }) => type === "Ready");
  return deletionTimestamp === undefined && ready?.status === "True";
}
