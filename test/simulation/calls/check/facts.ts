// The facts that the invariants derive from a history. A run has committed if its object's final
// log has it.
import type { History, Invoke, Run } from "../program/history.ts";
import { METHOD_MS, TICK } from "../program/interpreter.ts";
import type { Fault, Plan } from "../program/plan.ts";

/** The time after a fault in which elections, reconnections and leadership transfers may follow. */
const AFTERMATH_MS = 10_000;
/** The longest time between two waits that a probe can still report as one cycle. */
const PROBE_MS = 100;
const DAY_MS = 24 * 3_600_000;

/** Queries over the history of one seed. */
export class Facts {
  readonly plan: Plan;
  readonly history: History;
  /** The runs of each call in the order of their starts, by path. Ticks are left out. */
  readonly calls: ReadonlyMap<string, readonly Run[]>;
  /** The calls that clients and methods have made. */
  readonly invokes: readonly Invoke[];
  readonly #repeated: readonly string[];
  readonly #expired: readonly string[];

  constructor(plan: Plan, history: History) {
    this.plan = plan;
    this.history = history;
    this.calls = Map.groupBy(
      history.runs.filter(({ path }) => path !== TICK),
      ({ path }) => path,
    );
    this.invokes = [...history.requests, ...history.runs.flatMap(({ invokes }) => invokes)];
    this.#repeated = this.#findRepeated();
    this.#expired = history.requests.map(({ path }) => path).filter((one) => this.#hasExpired(one));
  }

  logOf(object: number): readonly number[] {
    return this.history.objects[object]?.log ?? [];
  }

  /** The place of a run in its object's log; -1 if it has not committed. */
  positionOf(run: Run): number {
    return this.logOf(run.call.object).indexOf(run.id);
  }

  runsOf(path: string): readonly Run[] {
    return this.calls.get(path) ?? [];
  }

  commitsOf(path: string): readonly Run[] {
    return this.runsOf(path).filter((run) => this.positionOf(run) >= 0);
  }

  /** Whether the object has had this log. */
  isCommittedState(object: number, seen: readonly number[]): boolean {
    const log = this.logOf(object);
    return seen.every((id, at) => log[at] === id);
  }

  /** Whether the durable calls of the object keep it between attempts. */
  holds(object: number): boolean {
    return this.plan.classes[object % 2]?.holds === true;
  }

  hasLetter(path: string): boolean {
    return this.history.listed.some((one) => one.path === path);
  }

  /** Whether the step of a run has reached the provider, or its nested call has been answered. */
  hasEffects(run: Run): boolean {
    return (
      run.invokes.some(({ result }) => result !== undefined) ||
      this.history.effects.some((effect) => effect.run === run)
    );
  }

  /** Whether a failover or a fault, except those `ignored`, can have affected this period. */
  isDisturbed(fromMs: number, toMs: number, ignored: readonly Fault["kind"][] = []): boolean {
    if (this.history.failovers.some((atMs) => fromMs <= atMs && atMs <= toMs)) return true;
    const harmless = ["clock-step", ...ignored];
    return this.history.faults.some(
      ({ kind, startMs, endMs = Infinity }) =>
        !harmless.includes(kind) && startMs <= toMs && fromMs <= endMs + AFTERMATH_MS,
    );
  }

  hasFault(kind: Fault["kind"]): boolean {
    return this.history.faults.some((fault) => fault.kind === kind);
  }

  /** Whether a run has lasted about as long as a method may, or has never ended. */
  isOverdue({ startMs, answeredMs = Infinity }: Run): boolean {
    return answeredMs - startMs >= METHOD_MS - PROBE_MS;
  }

  /**
   * Whether the call can have been made under several keys. A durable method repeats a nested call
   * that has failed as a new call, which makes its own nested calls anew. So does a client's
   * request that reaches a pod after its key has expired.
   */
  isRenewed(path: string): boolean {
    const isBelow = (ancestor: string): boolean => path.startsWith(`${ancestor}/`);
    return (
      this.#repeated.some(isBelow) || this.#expired.some((one) => one === path || isBelow(one))
    );
  }

  /** Whether a request ran again after an outage, although no pending call has kept its key. */
  #hasExpired(path: string): boolean {
    const runs = this.runsOf(path);
    const lastMs = runs.at(-1)?.startMs ?? 0;
    return runs.some(
      (run) => lastMs - run.startMs > DAY_MS && (!run.call.isDurable || this.positionOf(run) >= 0),
    );
  }

  /** The nested calls that have failed in a durable method, and that a later run has made again. */
  #findRepeated(): readonly string[] {
    const invokes = this.history.runs.flatMap((run) => (run.call.isDurable ? run.invokes : []));
    return [...Map.groupBy(invokes, ({ path }) => path)].flatMap(([path, tries]) => {
      // A run can be killed between recording the failure and seeing it.
      const hasFailed =
        tries.some(({ error }) => error?.kind === "failure") ||
        this.hasLetter(path) ||
        this.runsOf(path).some((run) => !run.call.isDurable && run.error?.kind === "failure");
      return tries.length > 1 && hasFailed ? [path] : [];
    });
  }

  /** Whether a chain of waits led from the object into a cycle during this period. */
  hasCycle(object: number, fromMs: number, toMs: number): boolean {
    return [...this.awaitedBy(object, fromMs, toMs)].some((other) =>
      this.awaitedBy(other, fromMs, toMs).has(other),
    );
  }

  /** The objects for which this one has waited during the period, directly or through others. */
  awaitedBy(object: number, fromMs: number, toMs: number): ReadonlySet<number> {
    const targetsOf = (source: number): readonly number[] =>
      this.history.runs
        .filter(({ call }) => call.object === source)
        .flatMap(({ invokes, answeredMs = Infinity }) =>
          invokes.filter(
            ({ startMs, endMs = answeredMs }) => startMs <= toMs && fromMs <= endMs + PROBE_MS,
          ),
        )
        .map((invoke) => invoke.object);
    const reached = new Set(targetsOf(object));
    for (const other of reached) for (const target of targetsOf(other)) reached.add(target);
    return reached;
  }

  /** The runs that can have made the nested call of this run. */
  callersOf({ path, call }: Run): readonly Run[] {
    const isIts = (invoke: Invoke): boolean =>
      path === TICK
        ? invoke.path.includes(TICK) && invoke.object === call.object
        : invoke.path === path;
    return this.history.runs.filter(({ invokes }) => invokes.some(isIts));
  }
}
