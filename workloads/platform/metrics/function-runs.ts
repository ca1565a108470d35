// Counts the calls of functions by the version of the code that ran them. The caller counts,
// because a function that hangs or crashes cannot. Prometheus gets counters, from which a canary is
// judged; the operator gets the last minutes, from which status is written without Prometheus.
import type { Registry } from "prom-client";

import type { Clock } from "#api/base/index.ts";
import { parseRevision } from "#api/workload/oaas/programs/function.ts";

import { addMeasured, type Labels, type Line } from "./series.ts";

const MINUTE_MS = 60_000;
/** Recent runs are those of this many minutes, including the current one. */
const RECENT_MINUTES = 5;
/** A counter ends after this time without a call, so that replaced versions leave no series. */
const KEPT_MS = 10 * MINUTE_MS;
/** A user's code names its own revision, so their number per function needs a bound. */
const REVISIONS_MAX = 8;

/** A function of a class. The namespace is empty if it is unknown. */
export interface RunSubject {
  readonly namespace: string;
  readonly cls: string;
  readonly fn: string;
}

/** A call that has ended its process. The line is empty if it is unknown. */
export interface RunCrash {
  readonly object: string;
  readonly cause: string;
  readonly line: string;
}

/** A call that has run. */
export interface FunctionRun {
  readonly revision: string | undefined;
  readonly kind: "direct" | "stored";
  /** The error code; empty unless the call has failed. */
  readonly code: string;
  readonly milliseconds: number;
  readonly crash?: RunCrash | undefined;
  /** An earlier attempt of the call was counted as failed, so the counters of runs skip it. */
  readonly isRepeated?: boolean;
  /** What `count` returned for that attempt. Its failure moves from there to the present. */
  readonly earlier?: Tally | undefined;
}

/** The runs of a period, with its first error code and its first crash. */
export interface Tally {
  runs: number;
  failed: number;
  code: string;
  crash: RunCrash | undefined;
}

/** The recent runs of one version of a function. */
export type RecentRuns = RunSubject & Readonly<Tally> & { readonly revision: string };

type CounterName = "ok" | "failed" | "seconds";

interface Counters extends Record<CounterName, number> {
  /** The counters that a scrape has shown. `scrape` adds them. */
  readonly scraped: Set<CounterName>;
}

interface Version {
  readonly subject: RunSubject;
  readonly revision: string;
  readonly kinds: Map<string, Counters>;
  readonly crashes: Map<string, { readonly count: number; readonly atMs: number }>;
  /** The last minutes with runs, oldest first. */
  readonly minutes: (Tally & { readonly startMs: number })[];
  usedAtMs: number;
}

/** The labels that name a function. Without a namespace, Prometheus adds that of the pod. */
export function functionLabelsOf({ namespace, cls, fn }: RunSubject): Labels {
  return namespace === "" ? { class: cls, function: fn } : { namespace, class: cls, function: fn };
}

/** The runs of the functions that this process calls. All times are on the monotonic clock. */
export class FunctionRuns {
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** By function, and then by revision. `#versions` drops those that have expired. */
  readonly #functions = new Map<string, Map<string, Version>>();

  constructor(registry: Registry, clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
    const add = (name: string, help: string, lines: (version: Version) => Line[]): void =>
      addMeasured(registry, { name, help, type: "counter" }, () => this.#versions().flatMap(lines));
    add("oaas_function_runs_total", "Calls that have run, by version and outcome", scrapeRuns);
    add("oaas_function_run_seconds_total", "Total duration of the counted runs", scrapeSeconds);
    add("oaas_function_crashes_total", "Processes that a call has ended, by cause", scrapeCrashes);
  }

  /** Counts a run of a function that its class declares, and returns the minute that has it. */
  count(subject: RunSubject, run: FunctionRun): Tally {
    const { revision, kind, code, crash, isRepeated, earlier, milliseconds } = run;
    const nowMs = this.#clock.monotonicMs();
    const version = this.#version(subject, parseRevision(revision));
    const { kinds, crashes } = version;
    const minute = minuteOf(version, nowMs);
    version.usedAtMs = nowMs;
    if (crash !== undefined) {
      minute.crash ??= crash;
      crashes.set(crash.cause, { count: (crashes.get(crash.cause)?.count ?? 0) + 1, atMs: nowMs });
    }
    if (earlier !== undefined) {
      earlier.runs -= 1;
      earlier.failed -= 1;
    }
    minute.runs += 1;
    if (code !== "") minute.failed += 1;
    minute.code ||= code;
    if (isRepeated === true) return minute;
    const counts = kinds.get(kind) ?? { ok: 0, failed: 0, seconds: 0, scraped: new Set() };
    kinds.set(kind, counts);
    counts[code === "" ? "ok" : "failed"] += 1;
    counts.seconds += milliseconds / 1000;
    return minute;
  }

  /** The runs of the last five minutes. Their examples are the oldest, and so rarely change. */
  recent(): readonly RecentRuns[] {
    const sinceMs = this.#clock.monotonicMs() - RECENT_MINUTES * MINUTE_MS;
    return this.#versions().flatMap(({ subject, revision, minutes }) => {
      const recent = minutes.filter(({ startMs }) => startMs > sinceMs);
      if (recent.length === 0) return [];
      return {
        ...subject,
        revision,
        runs: recent.reduce((sum, { runs }) => sum + runs, 0),
        failed: recent.reduce((sum, { failed }) => sum + failed, 0),
        code: recent.find(({ failed }) => failed > 0)?.code ?? "",
        crash: recent.find(({ crash }) => crash !== undefined)?.crash,
      };
    });
  }

  #version(subject: RunSubject, revision: string): Version {
    const name = `${subject.namespace}/${subject.cls}/${subject.fn}`;
    const known = this.#functions.get(name)?.get(revision);
    if (known !== undefined) return known;
    const versions = this.#functions.get(name) ?? new Map<string, Version>();
    const latest = [...versions.values()].sort((a, b) => b.usedAtMs - a.usedAtMs);
    for (const old of latest.slice(REVISIONS_MAX - 1)) versions.delete(old.revision);
    const made: Version = {
      subject,
      revision,
      kinds: new Map(),
      crashes: new Map(),
      minutes: [],
      usedAtMs: 0,
    };
    this.#functions.set(name, versions.set(revision, made));
    return made;
  }

  #versions(): readonly Version[] {
    const sinceMs = this.#clock.monotonicMs() - KEPT_MS;
    for (const [name, versions] of this.#functions) {
      for (const version of versions.values()) {
        dropCrashes(version, sinceMs);
        if (version.usedAtMs <= sinceMs) versions.delete(version.revision);
      }
      if (versions.size === 0) this.#functions.delete(name);
    }
    return [...this.#functions.values()].flatMap((versions) => [...versions.values()]);
  }
}

function minuteOf({ minutes }: Version, nowMs: number): Tally {
  const last = minutes.at(-1);
  if (last !== undefined && nowMs - last.startMs < MINUTE_MS) return last;
  const next = { startMs: nowMs, runs: 0, failed: 0, code: "", crash: undefined };
  if (minutes.push(next) > RECENT_MINUTES) minutes.shift();
  return next;
}

function dropCrashes({ crashes }: Version, untilMs: number): void {
  for (const [cause, { atMs }] of crashes) if (atMs <= untilMs) crashes.delete(cause);
}

/** A new series first shows 0, because `rate` ignores the value with which a series begins. */
function scrape(counters: Counters, name: CounterName): number {
  const value = counters.scraped.has(name) ? counters[name] : 0;
  counters.scraped.add(name);
  return value;
}

function scrapeRuns({ subject, revision, kinds }: Version): Line[] {
  return [...kinds].flatMap(([kind, counters]) =>
    (["ok", "failed"] as const).map((outcome) => ({
      labels: { ...functionLabelsOf(subject), revision, kind, outcome },
      value: scrape(counters, outcome),
    })),
  );
}

function scrapeSeconds({ subject, revision, kinds }: Version): Line[] {
  return [...kinds].map(([kind, counters]) => ({
    labels: { ...functionLabelsOf(subject), revision, kind },
    value: scrape(counters, "seconds"),
  }));
}

function scrapeCrashes({ subject, revision, crashes }: Version): Line[] {
  return [...crashes].map(([cause, { count }]) => ({
    labels: { ...functionLabelsOf(subject), revision, cause },
    value: count,
  }));
}
