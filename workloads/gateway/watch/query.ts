// The runs of one method with one payload on one object.
//
// Watchers that the method cannot tell apart form an audience. A run uses the identity of one
// audience, and its outcome goes to other audiences only if the run reports it as shareable. The
// previous run affects only the scheduling: after a shareable run, one run at a time is expected to
// serve all audiences.
import { backoffMs, type CancelTimer } from "#api/base/index.ts";

import type { LiveQueries, RunStart, Track } from "./live-queries.ts";
import { outcomeOfAnsweredRun, outcomeOfFailedRun, type RunOutcome } from "./outcomes.ts";
import type { WatchHost } from "./parts.ts";
import { CLASS_RUNS_MAX, type RunPlaces } from "./run-places.ts";
import type { Feed } from "./watched-object.ts";
import type { Watcher } from "./watcher.ts";

/** The least time between the starts of two runs for one audience. */
export const RUN_SPACING_MS = 100;
/** The maximum number of concurrent runs while results cannot be shared. */
export const RUNS_MAX = 16;
/** The backoff after a transient fault, or a run that has not read the leader's version. */
const RETRY = { baseMs: 100, maxMs: 5_000 };

interface Audience {
  /** For each watcher, the number of the first run whose outcome it still accepts. */
  readonly watchers: Map<Watcher, number>;
  /** Only a run with a higher number satisfies the audience. */
  wantedAfter: number;
  /** True from the start of a run for this audience until the end of that run. */
  isRunning: boolean;
  startedAtMs: number;
  /** Set by `#retry`, and reset when there is a new cause for a run. */
  retryAtMs: number;
  retries: number;
  /** The newest run with a result for this audience, whose queries are tracked until `stop`. */
  tracked?: { readonly number: number; readonly stop: () => void };
}

interface Run {
  readonly number: number;
  readonly audience: Audience;
  readonly leaderVersion: number;
  readonly startedAtMs: number;
  readonly namespace: string | undefined;
  readonly start: RunStart;
  cancel?: () => void;
}

/** Schedules the runs for its watchers. Runs start from a timer, never inside a method call. */
export class Query implements Feed {
  protected readonly runsMax: number = RUNS_MAX;
  readonly #host: WatchHost;
  readonly #object: { readonly version: number | undefined };
  readonly #places: RunPlaces;
  readonly #live: LiveQueries;
  readonly #onTurn = (): void => this.#startRuns();
  readonly #audiences = new Map<string, Audience>();
  /** The audiences that need a run, the longest waiting first. */
  readonly #due = new Set<Audience>();
  readonly #runs = new Set<Run>();
  #runCount = 0;
  #startedAtMs = -Infinity;
  /** Whether the last run that did not end in a transient fault was shareable. */
  #expectsSharing = true;
  #timer: { readonly atMs: number; readonly cancel: CancelTimer } | undefined;

  /** `object.version` is the version at the leader. No run starts before it is known. */
  constructor(
    host: WatchHost,
    object: { readonly version: number | undefined },
    places: RunPlaces,
    live: LiveQueries,
  ) {
    this.#host = host;
    this.#places = places;
    this.#live = live;
    this.#object = object;
  }

  get isEmpty(): boolean {
    return this.#audiences.size === 0;
  }

  get watchers(): readonly Watcher[] {
    return [...this.#audiences.values()].flatMap(({ watchers }) => [...watchers.keys()]);
  }

  /** The watcher's first result comes from a run that starts after this call. */
  add(watcher: Watcher, identity: string): void {
    const audience = this.#audiences.get(identity) ?? newAudience();
    this.#audiences.set(identity, audience);
    audience.watchers.set(watcher, this.#runCount + 1);
    this.#want(audience);
  }

  /** Removes a watcher. Removing the last one also ends the runs and the timer. */
  remove(watcher: Watcher, identity: string): void {
    const audience = this.#audiences.get(identity);
    audience?.watchers.delete(watcher);
    if (audience === undefined || audience.watchers.size > 0) return;
    this.#audiences.delete(identity);
    audience.tracked?.stop();
    this.#due.delete(audience);
    if (!this.isEmpty) return;
    this.#timer?.cancel();
    this.#places.forget(this.#onTurn);
    for (const run of this.#runs) {
      run.cancel?.();
      this.#places.release();
    }
    this.#runs.clear();
  }

  /** Asks for a run for the watchers with this identity. */
  want(_watcher: Watcher, identity: string): void {
    const audience = this.#audiences.get(identity);
    if (audience !== undefined) this.#want(audience);
  }

  /** Signals that the object has changed. */
  wantAll(): void {
    for (const audience of this.#audiences.values()) this.#want(audience);
  }

  /** Starts the runs that have waited for the leader's version. */
  protected wake(): void {
    this.#wakeAt(-Infinity);
  }

  #want(audience: Audience): void {
    audience.wantedAfter = this.#runCount;
    audience.retryAtMs = -Infinity;
    audience.retries = 0;
    this.#due.add(audience);
    this.#wakeAt(-Infinity);
  }

  #retry(audience: Audience): void {
    audience.wantedAfter = this.#runCount;
    audience.retryAtMs = this.#host.clock.monotonicMs() + backoffMs(RETRY, audience.retries);
    audience.retries += 1;
    this.#due.add(audience);
  }

  #wakeAt(atMs: number): void {
    if (this.#due.size === 0 || atMs >= (this.#timer?.atMs ?? Infinity)) return;
    const { clock, timers } = this.#host;
    this.#timer?.cancel();
    const cancel = timers.schedule(Math.max(0, atMs - clock.monotonicMs()), () => {
      this.#timer = undefined;
      this.#startRuns();
    });
    this.#timer = { atMs, cancel };
  }

  #startRuns(): void {
    const leaderVersion = this.#object.version;
    if (leaderVersion === undefined) return;
    const nowMs = this.#host.clock.monotonicMs();
    let nextAtMs = Infinity;
    for (const audience of this.#due) {
      // The end of a run wakes the query again.
      if (this.#runs.size >= (this.#expectsSharing ? 1 : this.runsMax)) return;
      if (audience.isRunning) continue;
      const { startedAtMs, retryAtMs } = audience;
      const lastAtMs = this.#expectsSharing ? this.#startedAtMs : startedAtMs;
      const atMs = Math.max(lastAtMs + RUN_SPACING_MS, retryAtMs);
      if (atMs > nowMs) nextAtMs = Math.min(nextAtMs, atMs);
      else if (this.#places.take(this.#onTurn)) this.#start(audience, leaderVersion, nowMs);
      else return;
    }
    this.#wakeAt(nextAtMs);
  }

  /** The run slot that was taken for this run is released when the run ends. */
  #start(audience: Audience, leaderVersion: number, nowMs: number): void {
    this.#due.delete(audience);
    const caller = firstReady(audience);
    if (caller === undefined) {
      this.#places.release();
      return;
    }
    this.#runCount += 1;
    const { call, target } = caller;
    const run: Run = {
      number: this.#runCount,
      audience,
      leaderVersion,
      startedAtMs: nowMs,
      namespace: call.namespace,
      start: this.#live.start(),
    };
    this.#runs.add(run);
    audience.isRunning = true;
    audience.startedAtMs = this.#startedAtMs = nowMs;
    run.cancel = this.#host.calls.call(call, {
      reply: (response) => this.#finish(run, outcomeOfAnsweredRun(response, target)),
      fail: (fault) => this.#finish(run, outcomeOfFailedRun(fault)),
    });
  }

  #finish(run: Run, outcome: RunOutcome): void {
    this.#runs.delete(run);
    this.#places.release();
    run.audience.isRunning = false;
    if (!outcome.isPassing) this.#expectsSharing = outcome.isShareable;
    const audiences = outcome.isShareable ? this.#audiences.values() : [run.audience];
    const { queried } = outcome;
    const track = queried && this.#live.trackerOf(run.namespace, queried, run.start);
    for (const audience of audiences) {
      this.#deliver(audience, run, outcome);
      if (track !== undefined) this.#track(audience, run, track);
    }
    this.#wakeAt(-Infinity);
  }

  #track(audience: Audience, { number }: Run, track: Track): void {
    const before = audience.tracked;
    if (audience.watchers.size === 0 || number < (before?.number ?? 0)) return;
    const stop = track({
      stale: () => this.#want(audience),
      refused: (fault) => {
        for (const watcher of [...audience.watchers.keys()]) watcher.refuse(fault);
      },
    });
    audience.tracked = { number, stop };
    // In this order, a class that both runs have queried keeps its polls.
    before?.stop();
  }

  #deliver(audience: Audience, run: Run, outcome: RunOutcome): void {
    const { number, leaderVersion, startedAtMs } = run;
    const leader = { before: leaderVersion, after: this.#object.version ?? leaderVersion };
    for (const [watcher, first] of audience.watchers) {
      if (number < first) continue;
      audience.watchers.set(watcher, number + 1);
      watcher.offer(outcome, leader, startedAtMs);
    }
    if (audience.watchers.size === 0 || number <= audience.wantedAfter) return;
    // A run that grants has read at the leader, and counts from its start.
    const isGrant = outcome.answer.kind === "result" && outcome.answer.grant !== undefined;
    if (isGrant || outcome.version === leader.after) this.#due.delete(audience);
    else this.#retry(audience);
  }
}

function firstReady({ watchers }: Audience): Watcher | undefined {
  for (const watcher of watchers.keys()) if (watcher.checkReady()) return watcher;
  return undefined;
}

function newAudience(): Audience {
  return {
    watchers: new Map(),
    wantedAfter: 0,
    isRunning: false,
    startedAtMs: -Infinity,
    retryAtMs: -Infinity,
    retries: 0,
  };
}

/** The runs of a granting method. A change starts none: each lease decides when it needs one. */
export class GrantQuery extends Query {
  /** After a silence, each member of a room waits for a run of its own. */
  protected override readonly runsMax: number = CLASS_RUNS_MAX / 2;

  override wantAll(): void {
    this.wake();
    for (const watcher of this.watchers) watcher.lease?.objectChanged();
  }
}
