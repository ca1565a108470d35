import type { Registry } from "prom-client";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { CallFault, Outcome } from "#workloads/core/net/rest/index.ts";
import { outcomeOfFault, outcomeOfResponse } from "#workloads/core/net/rest/index.ts";
import { addMeasured, Timing, type Line } from "#workloads/platform/metrics/index.ts";

import type { ClassRoute } from "./routing/class-route.ts";
import type { CallSubject } from "./routing/resolve.ts";

const OUTCOMES: readonly Outcome[] = ["ok", "function_error", "system_error"];

/** The metric series of one function of one class. */
class FunctionSeries {
  readonly counts: Record<Outcome, number> = { ok: 0, function_error: 0, system_error: 0 };
  readonly seconds: Timing;
  /** The latency goal; 0 if there is none. */
  goalMs = 0;
  overGoal = 0;
  inFlight = 0;

  constructor(route: ClassRoute, fn: string, buckets: readonly number[]) {
    const labels = { namespace: route.namespace, class: route.cls, function: fn };
    this.seconds = new Timing(labels, buckets);
  }
}

/** A call in progress. Exactly one of `answered` and `left` is called, once. */
export class RunningCall {
  readonly #series: FunctionSeries;
  readonly #isInvocation: boolean;

  constructor(series: FunctionSeries, isInvocation: boolean) {
    this.#series = series;
    this.#isInvocation = isInvocation;
    series.inFlight += 1;
  }

  /** Records the call's answer: a fault, or its last response. */
  answered(fault: CallFault | undefined, response: Uint8Array, seconds: number): void {
    if (fault !== undefined) this.#end(outcomeOfFault(fault), seconds);
    else this.#end(this.#isInvocation ? outcomeOfResponse(response) : "ok", seconds);
  }

  /** Records a cancellation. It counts as an error only if the call had exceeded its goal. */
  left(seconds: number): void {
    if (this.#isOver(seconds)) this.#end("system_error", seconds);
    else this.#series.inFlight -= 1;
  }

  #end(outcome: Outcome, seconds: number): void {
    const series = this.#series;
    series.inFlight -= 1;
    series.counts[outcome] += 1;
    if (outcome === "ok") series.seconds.observe(seconds);
    if (outcome !== "function_error" && this.#isOver(seconds)) series.overGoal += 1;
  }

  #isOver(seconds: number): boolean {
    const { goalMs } = this.#series;
    return goalMs > 0 && seconds * 1000 > goalMs;
  }
}

/**
 * The metrics by which the goals of functions are judged. For each function in the routing table:
 * the outcomes of its calls, the duration of successful ones, how many exceeded the goal, and how
 * many are running. Series start at 0 with their class and are removed with it. Calls of the data
 * service have an empty function name.
 */
export class FunctionMetrics {
  readonly #buckets: readonly number[];
  /** The series, indexed by namespace and class, then by function. */
  #classes = new Map<string, Map<string, FunctionSeries>>();
  #routes: () => Iterable<ClassRoute> = () => [];

  constructor(registry: Registry, buckets: readonly number[]) {
    this.#buckets = buckets;
    const add = (
      name: string,
      type: "counter" | "gauge" | "histogram",
      help: string,
      lines: (series: FunctionSeries) => readonly Line[],
    ): void => addMeasured(registry, { name, type, help }, () => this.#all().flatMap(lines));
    add(
      "oaas_function_calls_total",
      "counter",
      "Calls by outcome: ok, function_error (returned by the function) or system_error",
      ({ counts, seconds: { labels } }) =>
        OUTCOMES.map((outcome) => ({ labels: { ...labels, outcome }, value: counts[outcome] })),
    );
    const duration = "oaas_function_duration_seconds";
    add(duration, "histogram", "Duration of calls with outcome ok", ({ seconds }) =>
      seconds.lines(duration),
    );
    add(
      "oaas_function_over_goal_total",
      "counter",
      "Calls with outcome ok or system_error that took longer than the latency goal",
      ({ goalMs, overGoal, seconds: { labels } }) =>
        goalMs === 0 ? [] : [{ labels, value: overGoal }],
    );
    add("oaas_function_in_flight", "gauge", "Calls in progress", (series) => [
      { labels: series.seconds.labels, value: series.inFlight },
    ]);
  }

  /** Sets the source of the classes that get series. */
  watch(routes: () => Iterable<ClassRoute>): void {
    this.#routes = routes;
  }

  /** Starts to measure a call. Returns undefined if the class has no such function. */
  begin(route: ClassRoute, { method, fn }: CallSubject): RunningCall | undefined {
    const isInvocation = method === Method.INVOKE_FN || method === Method.INVOKE_OBJ;
    const name = isInvocation ? fn : "";
    if (isInvocation && !route.functions.has(name)) return undefined;
    return new RunningCall(this.#series(route, name), isInvocation);
  }

  #series(route: ClassRoute, fn: string): FunctionSeries {
    const key = keyOf(route);
    let functions = this.#classes.get(key);
    if (functions === undefined) {
      functions = new Map();
      this.#classes.set(key, functions);
    }
    let series = functions.get(fn);
    if (series === undefined) {
      series = new FunctionSeries(route, fn, this.#buckets);
      functions.set(fn, series);
    }
    series.goalMs = route.functions.get(fn)?.latencyGoalMs ?? 0;
    return series;
  }

  /** The series of the current routing table. Those of removed functions are dropped. */
  #all(): readonly FunctionSeries[] {
    const kept = new Map<string, Map<string, FunctionSeries>>();
    for (const route of this.#routes()) {
      const names = ["", ...route.functions.keys()];
      kept.set(keyOf(route), new Map(names.map((fn) => [fn, this.#series(route, fn)])));
    }
    this.#classes = kept;
    return [...kept.values()].flatMap((functions) => [...functions.values()]);
  }
}

function keyOf({ namespace, cls }: ClassRoute): string {
  return `${namespace}/${cls}`;
}
