// The course of a seed with workflows. Whenever all of them rest at a long wait, the director does
// the next thing that can move them: other calls, a deploy, signals, or a skip to their deadlines.
import type { StoredCall } from "#api/gen/oaas-calls_pb.ts";
import { CODE_CHANGED } from "#api/workload/oaas/calls/workflows.ts";

import { machine } from "../machine/globals.ts";
import { flowInterpreterOf } from "../program/flow-interpreter.ts";
import type { Flow, FlowPlan, Signal, WaitAction } from "../program/flows.ts";
import { flowsOf, LONG_MS, plainCallsOf } from "../program/flows.ts";
import type { History, Run } from "../program/history.ts";
import type { Stage } from "../program/interpreter.ts";
import { addressOf, type Call } from "../program/plan.ts";
import { Client } from "./client.ts";
import { Cluster } from "./cluster.ts";
import { Faults } from "./faults.ts";
import { loggerOf } from "./pod.ts";
import { eventually } from "./polling.ts";
import type { Versions } from "./product.ts";

/** The keys of the records that list the workflows of an object have this kind. */
const WORKFLOWS_KIND = 24;
const ALL_KEYS = { start: Uint8Array.of(0), end: Uint8Array.of(0xff) };
/** A call rests only if it is not due for this long, so that no attempt meets a skip. */
const REST_MS = 300;
/** Within this time, a deploy wakes the waiting workflows. Those attempts must not meet a skip. */
const RECHECK_MS = 1_500;
/** The ids of the calls that probe an object begin here. */
const PROBE_ID = 10_000;

/** Directs one seed. It notes in the history the violations that show only while it runs. */
export class FlowDirector {
  readonly #plan: FlowPlan;
  readonly #history: History;
  readonly #flows: readonly Flow[];
  readonly #calls: Map<number, Call>;
  /** The waits by their names. */
  readonly #waits = new Map<string, WaitAction>();
  /** The signals that have not been sent, each with the id of the workflow or wait it follows. */
  readonly #signals = new Map<Signal, number>();
  readonly #cluster: Cluster;
  readonly #client: Client;
  readonly #faults: Faults;
  /** The signals that are triggered and not answered. */
  #signalling = 0;
  /** The steps that the code of a starting runner renames. Each deploy replaces the set. */
  #renamed: ReadonlySet<number> = new Set();
  /** The waits that had begun before the latest skip, which has passed their deadlines. */
  #overdue: ReadonlySet<number> = new Set();

  constructor(versions: Versions, plan: FlowPlan, history: History, showsLogs: boolean) {
    this.#plan = plan;
    this.#history = history;
    this.#flows = plan.flows.flatMap(flowsOf);
    const calls = this.#flows.flatMap(({ actions }) => actions.flatMap(plainCallsOf));
    this.#calls = new Map(calls.map((call) => [call.id, call]));
    for (const flow of this.#flows) this.#addWaits(flow);
    const flows = new Map(this.#flows.map((flow) => [flow.id, flow]));
    const stage: Stage = {
      kernel: machine().kernel,
      history,
      calls: this.#calls,
      reached: new Map(),
      onRun: (run, on) => this.#onRun(run, on),
      classOf: (product, index) =>
        flowInterpreterOf(product, stage, index, { flows, renamed: this.#renamed }),
    };
    const log = loggerOf(showsLogs ? (line) => history.note(line) : undefined);
    this.#cluster = new Cluster(versions, plan, stage, log);
    this.#client = new Client(history);
    this.#faults = new Faults(plan.faults, this.#cluster, this.#client, history);
  }

  /** Starts the workflows, brings them to their ends, and reads what is stored. */
  async direct(): Promise<void> {
    await this.#cluster.ready();
    await this.#split();
    await Promise.all(this.#plan.flows.map((flow) => this.#client.start(flow)));
    await this.#probe(await this.#rest());
    await this.#split();
    if (this.#plan.renames) {
      await this.#deploy(new Set(this.#history.effects.map(({ step }) => Number(step))));
      await this.#advance();
      await this.#deploy(new Set());
    }
    // Each round ends a wait, or lets a workflow see the end of its child.
    let rounds = 2 * (this.#waits.size + this.#flows.length);
    while (await this.#advance()) {
      if ((rounds -= 1) < 0) throw new Error("the workflows do not end");
    }
    for (const { call } of this.#history.runs) {
      const stored = () => this.#client.stored(call.object);
      this.#history.objects[call.object] ??= await eventually("an object", stored);
    }
    await eventually("the lists of workflows to disappear", async () => !this.#hasLists());
  }

  async #split(): Promise<void> {
    const [first] = this.#plan.flows;
    if (!this.#plan.splits || first === undefined) return;
    this.#history.note(`object ${first.object} moves to a new partition`);
    await this.#cluster.of(first.object).operator.move(addressOf(first.object).objectId);
  }

  #addWaits({ id, actions }: Flow): void {
    for (const action of actions) {
      if (!("ms" in action)) continue;
      const { signal } = action;
      this.#waits.set(String(action.id), action);
      if (signal !== undefined) this.#signals.set(signal, signal.on === "start" ? id : action.id);
    }
  }

  /** Runs in the runner. */
  #onRun(run: Run, on: "start" | "end"): void {
    this.#faults.onRun(run, on);
    for (const [signal, id] of this.#signals) {
      if (id === run.call.id && signal.on !== "rest") this.#send(signal);
    }
  }

  #send(signal: Signal): void {
    const { kernel } = machine();
    const { call, delayMs } = signal;
    this.#signals.delete(signal);
    this.#signalling += 1;
    kernel.at(kernel.nowMs + delayMs, kernel.director, () => {
      this.#client
        .call({ call, key: `signal-${call.id}` })
        .then(() => (this.#signalling -= 1), kernel.onCrash);
    });
  }

  /** Sends the signals that resting workflows await, or else skips. False if all have ended. */
  async #advance(): Promise<boolean> {
    const resting = await this.#rest();
    if (resting.length === 0) return false;
    const signals = resting
      .flatMap(({ wait }) => this.#waits.get(wait?.name ?? "")?.signal ?? [])
      .filter((signal) => this.#signals.has(signal));
    for (const signal of signals) this.#send(signal);
    if (signals.length > 0) return true;
    this.#history.note("time is skipped");
    this.#overdue = new Set(resting.map(({ wait }) => Number(wait?.name)));
    machine().kernel.skip(LONG_MS + 1_000);
    return true;
  }

  /** Waits until no fault, signal or call is active, and returns the pending calls. */
  async #rest(): Promise<readonly StoredCall[]> {
    const history = this.#history;
    const isBusy = (): boolean => this.#faults.active + this.#signalling > 0;
    const activity = (): number => history.attempts.length + history.runs.length;
    let restless: StoredCall | undefined;
    const ask = async (): Promise<readonly StoredCall[] | false> => {
      while (isBusy()) await machine().kernel.sleep(50);
      const before = activity();
      // Dead letters expire during a skip, so they are collected.
      const letters = (await this.#client.listed()).filter(({ state }) => state === "dead");
      history.listed = [...history.listed, ...letters];
      const pending = await this.#client.pending();
      restless = pending.find((call) => !this.#mayRest(call));
      return restless === undefined && !isBusy() && activity() === before && pending;
    };
    return await eventually("the workflows to rest", ask).catch((cause: unknown) => {
      if (restless === undefined) throw cause;
      const { fnId, state, wait, lastError } = restless;
      const at = `${wait?.kind ?? "no wait"} ${wait?.name ?? ""} ${lastError?.message ?? ""}`;
      history.problems.push(`resumes: a call of ${fnId} stays ${state} at ${at}`);
      throw cause;
    });
  }

  #mayRest({ state, wait, lastError, dueAtMs }: StoredCall): boolean {
    if (state === "running" || dueAtMs < Date.now() + REST_MS) return false;
    if (lastError !== undefined) return lastError.code === CODE_CHANGED && this.#renamed.size > 0;
    if (wait?.kind === "call") return true;
    const action = this.#waits.get(wait?.name ?? "");
    if (action?.ms !== LONG_MS || this.#overdue.has(action.id)) return false;
    const signal = String(action.signal?.call.id);
    return !this.#history.requests.some((one) => one.path === signal && one.result !== undefined);
  }

  /** Makes an ordinary and a durable call on each object that has a suspended workflow. */
  async #probe(resting: readonly StoredCall[]): Promise<void> {
    const { requests, problems } = this.#history;
    const waiting = this.#flows.filter(({ actions }) =>
      actions.some(({ id }) => resting.some(({ wait }) => wait?.name === String(id))),
    );
    for (const object of new Set(waiting.map((flow) => flow.object))) {
      for (const isDurable of [false, true]) {
        const call = { id: PROBE_ID + this.#calls.size, object, isDurable, body: [] };
        this.#calls.set(call.id, call);
        await this.#client.call({ call, key: `probe-${call.id}` });
        if (requests.find(({ path }) => path === String(call.id))?.result !== undefined) continue;
        problems.push(`free: a workflow blocks a call of object ${object}`);
      }
    }
  }

  /** Replaces the runners, and then gives the members the revision of the new code. */
  async #deploy(renamed: ReadonlySet<number>): Promise<void> {
    await this.#rest();
    this.#history.note(`a deploy renames the steps [${[...renamed].join()}]`);
    this.#renamed = renamed;
    for (const runner of this.#cluster.deployments.flatMap(({ runners }) => runners)) {
      runner.kill();
      runner.start();
    }
    await Promise.all(this.#cluster.deployments.map(({ operator }) => operator.deploy()));
    await machine().kernel.sleep(RECHECK_MS);
  }

  #hasLists(): boolean {
    return this.#cluster.deployments
      .flatMap(({ members }) => members.flatMap(({ disk }) => disk?.scan(ALL_KEYS) ?? []))
      .some(({ key }) => key[4] === 0 && key[5] === WORKFLOWS_KIND);
  }
}
