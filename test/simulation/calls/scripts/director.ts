// The course of a seed with a script. Calls of it start before and after each deploy. Whenever all
// of them rest, the director sends one signal or skips time. In the end it frees the parked calls.
import { Client, type Pending } from "../cluster/client.ts";
import { Cluster } from "../cluster/cluster.ts";
import { Faults } from "../cluster/faults.ts";
import { loggerOf } from "../cluster/pod.ts";
import { eventually, orFailure } from "../cluster/polling.ts";
import type { Versions } from "../cluster/product.ts";
import { machine } from "../machine/globals.ts";
import type { History } from "../program/history.ts";
import { withAnswerTimes, type Stage } from "../program/interpreter.ts";
import { isUpgrade, type Call } from "../program/plan.ts";
import { decisionsFor } from "./decisions.ts";
import { scriptClassOf } from "./interpreter.ts";
import { scriptViolationsOf } from "./invariants.ts";
import { INTERRUPTED, nameOf, Observations, pathOf, signalOf, type Visit } from "./observations.ts";
import { backsOffLong, isParked, LONG_BACKOFF, openVisitsOf, unrestOf } from "./rest.ts";
import { describeScript, LONG_MS, statementsOf, type Deploy, type ScriptPlan } from "./script.ts";
import { Verdicts } from "./verdicts.ts";

/** A skip ends minutes away from every deadline. */
const SKIP_MS = 1.25 * LONG_MS;

/** Directs one seed, and notes its violations in the history. */
export class ScriptDirector {
  readonly #plan: ScriptPlan;
  readonly #history: History;
  readonly #seen = new Observations();
  readonly #verdicts = new Verdicts();
  readonly #calls = new Map<number, Call>();
  readonly #cluster: Cluster;
  readonly #client: Client;
  readonly #faults: Faults;
  readonly #polls: boolean;
  readonly #overdue = new Set<string>();
  /** The version with which each runner starts, by its name; 0 until a deploy sets it. */
  readonly #versions = new Map<string, number>();
  /** The number of calls that clients have started. */
  #started = 0;
  /** The requests of clients that have no answer yet. */
  #requests = 0;
  /** Set by `#midway`, and called whenever a method makes progress. */
  #onProgress: (() => void) | undefined;

  constructor(versions: Versions, plan: ScriptPlan, history: History, showsLogs: boolean) {
    const { kernel } = machine();
    this.#plan = plan;
    this.#history = history;
    this.#polls = versions.first !== versions.own;
    const scripts = [plan, ...plan.deploys].map(({ script }) => script);
    for (const one of statementsOf(scripts.flat())) {
      if ("item" in one) this.#declare(one.item, one.object, one.kind === "durable");
    }
    const versionOf = (): number => this.#versions.get(kernel.current.name) ?? 0;
    const onVisit = (visit: Visit): void => this.#onVisit(visit);
    const stage: Stage = {
      kernel,
      history,
      calls: this.#calls,
      reached: new Map(),
      onRun: (run, on) => {
        this.#faults.onRun(run, on);
        this.#onProgress?.();
      },
      revisionOf: () => revisionOf(versionOf()),
      watch: (product, handlers) =>
        this.#verdicts.watch(product, withAnswerTimes(handlers), versionOf()),
      classOf: (product, index) => {
        const code = { version: versionOf(), script: scripts[versionOf()] ?? [] };
        const { hasText } = plan;
        return scriptClassOf(
          { ...code, product, stage, seen: this.#seen, onVisit, hasText },
          index,
        );
      },
    };
    const log = loggerOf(showsLogs ? (line) => history.note(line) : undefined);
    this.#cluster = new Cluster(versions, plan, stage, log);
    this.#client = new Client(history);
    this.#faults = new Faults(plan.faults, this.#cluster, this.#client, history);
  }

  /** Brings all calls to their ends, and checks what is stored. */
  async direct(): Promise<void> {
    const history = this.#history;
    const { script, deploys, interrupts, method } = this.#plan;
    history.note(`CODE ${describeScript(script)}`);
    await this.#cluster.ready();
    this.#start();
    if (interrupts) await this.#interrupt();
    for (const [at, deploy] of deploys.entries()) {
      if (Math.random() < 0.5) await this.#advance(await this.#rest());
      await this.#deploy(deploy, at + 1);
      if (at + 1 < deploys.length || deploy.isSafe) this.#start();
    }
    await this.#finish();
    for (const { call } of history.runs) {
      const stored = () => this.#client.stored(call.object);
      history.objects[call.object] ??= await eventually("an object", stored);
    }
    history.problems.push(...scriptViolationsOf(this.#plan, history, this.#seen));
    history.problems.push(...this.#verdicts.violationsOf(this.#plan));
    for (const { path, error } of await eventually("the letters", () => this.#client.listed())) {
      const visits = this.#seen.visits.filter(({ run }) => run.path === path);
      if (visits.some(({ value }) => value === INTERRUPTED)) continue;
      // `any` goes on after a branch has failed, so its error stands if it is thrown later.
      const handled = statementsOf(
        visits.map(({ statement }) => statement).filter(({ kind }) => kind === "any"),
      );
      const failedStep = /planned failure of (\S+) \(not retried/.exec(String(error))?.[1];
      if (handled.some((one) => one.kind === "step" && one.name === failedStep)) continue;
      // A durable method that has lost a recorded call succeeds, and leaves a letter about that.
      const hasLostCall = method === "job" && deploys[0]?.edit === "add twin";
      if (hasLostCall && String(error).includes("did not reach the recorded steps")) continue;
      history.problems.push(`progress: ${path} has a dead letter: ${error}`);
    }
  }

  async #finish(): Promise<void> {
    const { script, deploys } = this.#plan;
    const mayPark = deploys.at(-1)?.isSafe === false;
    // A statement needs at most two skips and a poll, and each call is freed at most once for it.
    for (let left = 4 * this.#started * (statementsOf(script).length + 3); left > 0; left -= 1) {
      const pending = await this.#rest(mayPark);
      const parked = pending.filter(isParked);
      if (pending.length === 0) return;
      if (parked.length === 0) await this.#advance(pending);
      for (const { path, clsId, call } of parked) {
        const { message = "" } = call.lastError ?? {};
        const decisions = decisionsFor(message, path, this.#history);
        this.#history.note(`client accepts the code for ${path} [${decisions}]: ${message}`);
        this.#seen.accepted.add(path);
        await orFailure(this.#client.acceptCode(clsId, call, decisions));
      }
    }
    const left = await this.#rest();
    const stuck = left.find(isParked) ?? left[0];
    throw new Error(`${stuck?.path} does not end: ${stuck?.call.lastError?.message}`);
  }

  #declare(id: number, object: number, isDurable: boolean): Call {
    const call = { id, object, isDurable, body: [] };
    this.#calls.set(id, call);
    return call;
  }

  /** Starts a call of the script. A durable method holds its object, so it gets one of its own. */
  #start(): void {
    const { method } = this.#plan;
    const id = ++this.#started;
    this.#request(0, () => this.#client.submit(method, id, method === "job" ? 10 + id : id % 3));
  }

  /** Makes a client's request in the director, also if a runner asks for it. */
  #request(delayMs: number, request: () => Promise<unknown>): void {
    const { kernel } = machine();
    this.#requests += 1;
    kernel.at(kernel.nowMs + delayMs, kernel.director, () => {
      request().then(() => (this.#requests -= 1), kernel.onCrash);
    });
  }

  /** Runs in the runner. */
  #onVisit(visit: Visit): void {
    const { run, statement, endMs } = visit;
    const moment = { ...run, call: { ...run.call, id: statement.id } };
    this.#faults.onRun(moment, endMs === undefined ? "start" : "end");
    this.#onProgress?.();
    if ("signal" in statement && statement.signal === "early") this.#signal(visit);
  }

  /** Sends the signal of a wait. Returns false if it was sent before. */
  #signal(visit: Visit): boolean {
    const id = signalOf(visit.run.path, visit.statement.id);
    if (this.#calls.has(id)) return false;
    const call = this.#declare(id, visit.run.call.object, false);
    this.#request(100 * Math.random() ** 3, async () => {
      await this.#client.call({ call, key: `signal-${id}` });
      this.#seen.signalled.set(pathOf(visit), performance.now());
    });
    return true;
  }

  /** Resolves shortly after a random event of the running methods, or else after a second. */
  async #midway(): Promise<void> {
    const { kernel } = machine();
    let events = Math.floor(kernel.between(0, 14));
    await new Promise<void>((resolve) => {
      kernel.after(1_000, resolve);
      this.#onProgress = () => {
        if (events-- === 0)
          kernel.at(kernel.nowMs + kernel.between(0, 8), kernel.director, resolve);
      };
    });
  }

  /** Interrupts the first call twice, unless it has ended. Only the first time may count. */
  async #interrupt(): Promise<void> {
    for (let count = 0; count < 2; count += 1) {
      await (Math.random() < 0.3 ? this.#rest() : this.#midway());
      await eventually("an interruption", async () => {
        const root = (await this.#client.pendingByPath()).find(({ path }) => path === "1");
        if (root === undefined) return;
        this.#history.note("client interrupts 1");
        await this.#client.interrupt(root.clsId, root.call);
        this.#seen.interrupted.add(root.path);
      });
    }
  }

  async #deploy({ edit, script, when, isSafe }: Deploy, version: number): Promise<void> {
    const { deployments } = this.#cluster;
    const announce = (...serving: number[]): Promise<unknown> =>
      Promise.all(
        deployments.map(({ operator }) => operator.deploy(serving.map(revisionOf).join())),
      );
    await this.#rest();
    if (when === "busy") {
      this.#start();
      await this.#midway();
    }
    this.#history.note(`DEPLOY ${version} (${edit}, ${when}) ${describeScript(script)}`);
    if (when === "mixed") {
      this.#restartRunners([version, version - 1]);
      if (Math.random() < 0.5) await announce(version - 1, version);
      this.#start();
      await this.#midway();
      this.#restartRunners([version - 1, version]);
      await this.#advance(await this.#rest());
      await this.#rest();
    }
    this.#restartRunners([version, version]);
    await announce(version);
    if (when === "rest" && (!this.#polls || isUpgrade(this.#plan)))
      await this.#awaitReport(version);
    await this.#rest(!isSafe);
  }

  /** Waits until the leaders report as many mismatches as the new code has. */
  async #awaitReport(version: number): Promise<void> {
    await eventually("the report of the check", async () => {
      const paths = (await this.#rest()).map(({ path }) => path);
      const counts = await Promise.all(
        this.#cluster.deployments.map(({ operator }) => operator.mismatches()),
      );
      return counts.reduce((sum, one) => sum + one) === this.#verdicts.mismatchesOf(paths, version);
    });
  }

  #restartRunners(versions: readonly number[]): void {
    for (const { runners } of this.#cluster.deployments) {
      for (const [at, runner] of runners.entries()) {
        this.#versions.set(runner.process.name, versions[at] ?? 0);
        runner.kill();
        runner.start();
      }
    }
  }

  /** Sends a signal that a resting call awaits, or else skips to one or two deadlines. */
  async #advance(pending: readonly Pending[]): Promise<void> {
    const open = pending
      .filter((one) => !isParked(one))
      .flatMap(({ path }) => openVisitsOf(this.#seen, path));
    const awaited = open.filter(({ statement: one }) => "signal" in one && one.signal === "rest");
    if (Math.random() < 0.5) awaited.reverse();
    if (Math.random() < 0.8 && awaited.some((visit) => this.#signal(visit))) return;
    const ms = Math.random() < 0.3 ? SKIP_MS : 2 * SKIP_MS;
    for (const visit of open) {
      if ("ms" in visit.statement && visit.statement.ms < ms) this.#overdue.add(nameOf(visit));
    }
    this.#history.note("time is skipped");
    machine().kernel.skip(ms);
    await machine().kernel.sleep(50);
  }

  /** Waits until nothing goes on by itself, and returns the pending calls. */
  async #rest(mayPark = true): Promise<readonly Pending[]> {
    const history = this.#history;
    const seen = this.#seen;
    const isBusy = (): boolean => this.#faults.active + this.#requests > 0;
    const activity = (): number => seen.visits.length + history.runs.length;
    let unrest: string | undefined;
    const ask = async (): Promise<readonly Pending[] | false> => {
      while (isBusy()) await machine().kernel.sleep(50);
      const before = activity();
      const pending = await this.#client.pendingByPath();
      const moment = { history, seen, pending, overdue: this.#overdue, polls: this.#polls };
      [unrest] = pending.flatMap((one) => {
        const { path, call } = one;
        if (isParked(one) && !mayPark)
          return `edits: ${path} is parked: ${call.lastError?.message}`;
        const why = unrestOf(moment, one);
        return why === undefined ? [] : `resumes: ${path} ${why}`;
      });
      let leftMs = pending.some(backsOffLong) ? LONG_BACKOFF.maxMs : 0;
      for (; leftMs > 0 && activity() === before; leftMs -= 1_000) {
        await machine().kernel.sleep(1_000);
      }
      return unrest === undefined && !isBusy() && activity() === before && pending;
    };
    const pending = await eventually("the calls to rest", ask).catch((cause: unknown) => {
      if (unrest !== undefined) history.problems.push(unrest);
      throw cause;
    });
    seen.rests.push(performance.now());
    return pending;
  }
}

function revisionOf(version: number): string {
  return String(version + 1);
}
