// The one class of the simulation. Its methods interpret the bodies of a plan through the public
// API of the SDK, and note in the history what they observe.
import { AsyncLocalStorage } from "node:async_hooks";

import { assert, errorMessage } from "#api/base/index.ts";
import type { OaaSObject } from "#workloads/sdk/classes/index.ts";
import type { FunctionHandler, FunctionHandlers } from "#workloads/sdk/serve.ts";

import type { Product } from "../cluster/product.ts";
import { machine } from "../machine/globals.ts";
import type { Kernel } from "../machine/kernel.ts";
import type { Effect, History, Invoke, Run, Span, Thrown } from "./history.ts";
import type { Action, Call, InvokeAction, StepAction, TransferAction } from "./plan.ts";
import { addressOf } from "./plan.ts";

/** The timeout of every method. */
export const METHOD_MS = 8_000;
/** The path of every run of `tick`, which has no argument to name it. */
export const TICK = "tick";

/** The argument of `ordinary` and `durable`. */
export interface Argument {
  readonly id: number;
  readonly path: string;
}

/** The state that the methods of a seed share across restarts of their runners. */
export interface Stage {
  readonly kernel: Kernel;
  readonly history: History;
  readonly calls: ReadonlyMap<number, Call>;
  /** How often each action that fails at first has been reached, by its id. */
  readonly reached: Map<number, number>;
  readonly onRun: (run: Run, on: "start" | "end") => void;
  /** Gives a starting runner another class than that of {@link interpreterOf}. */
  readonly classOf?: (product: Product, index: number) => new () => Self;
  /** Gives a starting runner another revision than that of the plan. */
  readonly revisionOf?: () => string;
  /** Wraps the handlers of a starting runner. */
  readonly watch?: (product: Product, handlers: FunctionHandlers) => FunctionHandlers;
}

/** An object of the class. */
export type Self = OaaSObject & { runs: number[]; isSold: boolean };
/** The protected method `step` of an object. */
export type Step = (
  name: string,
  effect: (key: string) => Promise<string>,
  options?: object,
) => Promise<string>;

/** The member behind the current request to the runner, and the runs that it has started. */
const started = new AsyncLocalStorage<Pick<Run, "member"> & { readonly runs: Run[] }>();

/** The same handlers, which note in each run when its request was answered. */
export function withAnswerTimes(handlers: FunctionHandlers): FunctionHandlers {
  const timed = Object.entries(handlers).map(([name, handler]): [string, FunctionHandler] => [
    name,
    async (call) => {
      const { kernel, network } = machine();
      const member = network.lastClientOf(kernel.current)?.name;
      const runs: Run[] = [];
      try {
        return await started.run({ member, runs }, handler, call);
      } finally {
        for (const run of runs) run.answeredMs = performance.now();
      }
    },
  ]);
  return Object.fromEntries(timed);
}

/** A run that begins now, within a request to the runner. */
export function newRun(what: Pick<Run, "id" | "path" | "call" | "seen">): Run {
  const run: Run = {
    ...what,
    member: started.getStore()?.member,
    startMs: performance.now(),
    invokes: [],
    steps: [],
    sends: [],
    winners: new Map(),
  };
  started.getStore()?.runs.push(run);
  return run;
}

/** The method that interprets a call. */
export function methodOf({ isDurable }: Call): "durable" | "ordinary" {
  return isDurable ? "durable" : "ordinary";
}

/** The class for the runner of `CLASSES[index]`. */
export function interpreterOf(product: Product, stage: Stage, index: number): new () => Self {
  const interpret = (self: Self, path: string, call: Call | undefined): Promise<object> => {
    assert(call !== undefined, "the plan has the call");
    return new Execution(stage, product, self, { path, call }).complete();
  };
  class Interpreter extends product.OaaSObject {
    runs: number[] = [];
    isSold = false;

    ordinary({ id, path }: Argument): Promise<object> {
      return interpret(this, path, stage.calls.get(id));
    }

    durable({ id, path }: Argument): Promise<object> {
      return interpret(this, path, stage.calls.get(id));
    }

    tick(): Promise<object> {
      const object = 2 * Number(this.ref.id.slice(1)) + index;
      return interpret(this, TICK, { id: 0, object, isDurable: false, body: [] });
    }

    read(): number[] {
      return this.runs;
    }
  }
  const timeout = METHOD_MS;
  product.expose(Interpreter, {
    ordinary: { timeout },
    durable: { timeout, durable: true },
    tick: { timeout },
    read: { timeout, readonly: true },
  });
  return Interpreter;
}

class Execution {
  readonly #stage: Stage;
  readonly #product: Product;
  readonly #self: Self;
  readonly #run: Run;

  constructor(stage: Stage, product: Product, self: Self, what: Pick<Run, "path" | "call">) {
    this.#stage = stage;
    this.#product = product;
    this.#self = self;
    const { runs } = stage.history;
    this.#run = newRun({ ...what, id: runs.length, seen: [...self.runs] });
    runs.push(this.#run);
  }

  async complete(): Promise<object> {
    const run = this.#run;
    const { call, path, seen } = run;
    this.#stage.onRun(run, "start");
    const label = `${methodOf(call)} ${path} on ${call.object} [${seen.join()}]`;
    try {
      return await this.#observe(run, label, async () => {
        this.#self.runs.push(run.id);
        for (const action of call.body) await this.#act(action);
        return { answeredBy: run.id };
      });
    } finally {
      this.#stage.onRun(run, "end");
    }
  }

  async #act(action: Action): Promise<unknown> {
    const { id, path } = this.#run;
    switch (action.kind) {
      case "sleep":
        return this.#pause(action.ms);
      case "all":
        return Promise.all(action.branches.map((branch) => this.#act(branch)));
      case "invoke":
        return this.#nested(action);
      case "tick":
        return this.#invoke(`${path}/${TICK}${action.id}`, action.object, TICK);
      case "transfer":
        return this.#transfer(action);
      case "step":
        return this.#step(`s${action.id}`, action).catch((cause: unknown) => {
          if (action.isCaught !== true) throw cause;
          return this.#step(`undo-s${action.id}`);
        });
      case "race": {
        const winner = await Promise.race(
          action.branches.map((one) => this.#step(`s${one.id}`, one)),
        );
        this.#run.winners.set(action.id, winner);
        return this.#step(`book${action.id}`);
      }
      case "send":
      case "alarm":
        return this.#later(action.kind, action.call, action.ms);
      case "sell":
        if (this.#self.isSold) throw new this.#product.OaaSError(`sold out in r${id}`);
        return (this.#self.isSold = true);
      case "refuse":
        throw new this.#product.OaaSError(`refused in r${id}`);
      case "fail":
        if (this.#reach(action.id) === 1) throw new Error(`planned failure in r${id}`);
        return undefined;
      case "hang":
        return this.#reach(action.id) === 1 && this.#stage.kernel.sleep(METHOD_MS + 50);
    }
  }

  async #nested({ call, ms, isCaught, isStamped }: InvokeAction): Promise<void> {
    if (ms > 0) await this.#pause(ms);
    try {
      await this.#call(call, isStamped ? `@${Math.floor(performance.now())}` : "");
    } catch (cause: unknown) {
      if (!isCaught) throw cause;
    }
  }

  async #transfer({ debit, credit, refund }: TransferAction): Promise<void> {
    await this.#call(debit);
    await this.#call(credit).catch(() => this.#call(refund));
  }

  #call(call: Call, stamp = ""): Promise<void> {
    const path = `${this.#run.path}/${call.id}${stamp}`;
    return this.#invoke(path, call.object, methodOf(call), { id: call.id, path });
  }

  async #invoke(path: string, object: number, method: string, argument?: Argument): Promise<void> {
    const invoke: Invoke = { path, object, startMs: performance.now() };
    this.#run.invokes.push(invoke);
    await this.#observe(invoke, `  invoke ${path} on ${object}`, async () => {
      const answer = await this.#proxy(object).invoke(method, argument);
      invoke.result = (answer as { answeredBy: number }).answeredBy;
    });
  }

  async #later(kind: "send" | "alarm", call: Call, delayMs: number): Promise<void> {
    const argument: Argument = { id: call.id, path: `r${this.#run.id}>${call.id}` };
    this.#run.sends.push({ kind, path: argument.path, call, delayMs });
    const when = { after: delayMs };
    if (kind === "alarm") this.#self.setAlarm(methodOf(call), when, argument);
    else
      await this.#proxy(call.object).send(methodOf(call), argument, delayMs > 0 ? when : undefined);
  }

  async #step(name: string, action?: StepAction): Promise<string> {
    const run = this.#run;
    run.steps.push(name);
    const provide = (key: string): Promise<string> => {
      const effect: Effect = { run, step: name, key, startMs: performance.now() };
      this.#stage.history.effects.push(effect);
      return this.#observe(effect, `  step ${name}`, async () => {
        await this.#pause(action?.ms ?? 2);
        if (action === undefined || this.#reach(action.id) > action.failures) return name;
        throw new Error(`planned failure of ${name}`);
      });
    };
    const attempts = action?.attempts;
    const step = this.#self["step"] as Step;
    return await step(name, provide, attempts === undefined ? undefined : { attempts, delay: 20 });
  }

  async #observe<T>(span: Span, label: string, work: () => Promise<T>): Promise<T> {
    const { history } = this.#stage;
    history.note(`r${this.#run.id} ${label}`);
    try {
      return await work();
    } catch (cause: unknown) {
      span.error = { kind: this.#kindOf(cause), message: errorMessage(cause) };
      throw cause;
    } finally {
      span.endMs = performance.now();
      const { kind = "done", message = "" } = span.error ?? {};
      history.note(`r${this.#run.id} ${label}: ${kind} ${message}`);
    }
  }

  #kindOf(cause: unknown): Thrown["kind"] {
    const { code } = cause as { readonly code?: unknown };
    if (code === "LOCK_CONFLICT") return "conflict";
    if (code === "CALL_CYCLE") return "cycle";
    return cause instanceof this.#product.OaaSError ? "refusal" : "failure";
  }

  #proxy(object: number) {
    // The own reference names a partition, which a move outdates.
    if (object === this.#run.call.object) return this.#self.object(this.#self.ref);
    const { clsId, objectId } = addressOf(object);
    return this.#self.object(`${clsId}/0/${objectId}`);
  }

  #pause(ms: number): Promise<void> {
    const { kernel } = this.#stage;
    return kernel.sleep(kernel.between(0, ms));
  }

  #reach(id: number): number {
    const { reached } = this.#stage;
    const times = (reached.get(id) ?? 0) + 1;
    reached.set(id, times);
    return times;
  }
}
