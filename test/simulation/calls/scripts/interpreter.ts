// The class that runs one version of a script, as the workflow `flow` or the durable method `job`.
import { assert } from "#api/base/index.ts";

import type { Product } from "../cluster/product.ts";
import { flowInterpreterOf } from "../program/flow-interpreter.ts";
import type { Argument, Self, Stage, Step } from "../program/interpreter.ts";
import { METHOD_MS, newRun } from "../program/interpreter.ts";
import { addressOf } from "../program/plan.ts";
import type { Attempt, Observations, Visit } from "./observations.ts";
import { INTERRUPTED, signalOf, TIMED_OUT } from "./observations.ts";
import type { CallTask, ChildTask, Group, Script, Statement, StepTask } from "./script.ts";
import { statementsOf, textOf, type WaitTask } from "./script.ts";
import { checkedRead, isChecked } from "./verdicts.ts";

const REFUSED = "refused";

/** A runner's code and surroundings. */
export interface Setting {
  readonly product: Product;
  readonly stage: Stage;
  readonly seen: Observations;
  readonly script: Script;
  readonly version: number;
  readonly hasText: boolean;
  readonly onVisit: (visit: Visit) => void;
}

interface Methods {
  ordinary(argument: Argument): object;
  durable(argument: Argument): object;
  read(argument: Argument): object;
  flow(argument: Argument): object;
  signalled(call: number): string | false;
}

/** The class for the runner of `CLASSES[index]`. */
export function scriptClassOf(setting: Setting, index: number): new () => Self {
  const { product, stage } = setting;
  const noFlows = { flows: new Map(), renamed: new Set<number>() };
  class ScriptInterpreter extends flowInterpreterOf(product, stage, index, noFlows) {
    flow(argument: Argument): Promise<object> {
      return new Execution(setting, this, index, argument).complete();
    }

    job(argument: Argument): Promise<object> {
      return new Execution(setting, this, index, argument).complete();
    }
  }
  const toString = (): string => textOf(setting.script);
  for (const name of setting.hasText ? ["flow", "job"] : [])
    Object.assign(Reflect.get(ScriptInterpreter.prototype, name), { toString });
  product.expose(ScriptInterpreter, {
    flow: { timeout: METHOD_MS, workflow: true },
    job: { timeout: METHOD_MS, durable: true },
  });
  return ScriptInterpreter;
}

class Execution {
  readonly #setting: Setting;
  readonly #self: Self;
  readonly #attempt: Attempt;
  /** A check stores nothing, so what it sees is not observed. */
  readonly #isCheck = isChecked();

  constructor(setting: Setting, self: Self, index: number, { id, path }: Argument) {
    const { attempts } = setting.stage.history;
    const call = {
      id,
      object: 2 * Number(self.ref.id.slice(1)) + index,
      isDurable: true,
      body: [],
    };
    const run = newRun({ id: attempts.length, path, call, seen: [] });
    if (!this.#isCheck) attempts.push(run);
    this.#setting = setting;
    this.#self = self;
    this.#attempt = { run, version: setting.version };
  }

  async complete(): Promise<object> {
    const { run, version } = this.#attempt;
    const isChild = run.path.includes("/");
    this.#note(`begins on version ${version}`);
    try {
      await this.#run(isChild ? this.#bodyOf(run.call.id) : this.#setting.script);
    } catch (cause: unknown) {
      if (isChild || !this.#isInterruption(cause)) throw cause;
    } finally {
      run.endMs = performance.now();
      this.#note("ends");
    }
    return { endedBy: run.id };
  }

  /** A child keeps its first code if the call of it is removed. */
  #bodyOf(id: number): Script {
    const { script, seen } = this.#setting;
    const known = [...statementsOf(script), ...seen.visits.map(({ statement }) => statement)];
    const child = known.find((one) => one.id === id);
    assert(child?.kind === "child", "a parent has asked for the child");
    return child.body;
  }

  async #run(script: Script): Promise<void> {
    for (const statement of script) {
      const value = await this.#visit(statement);
      if (statement.kind !== "changed") continue;
      await this.#run(statement.branches[value === "true" ? 0 : 1] ?? []);
    }
  }

  async #visit(statement: Statement): Promise<string> {
    if (this.#isCheck && statement.kind === "read") return checkedRead(this.#act(statement));
    if (this.#isCheck) return this.#act(statement);
    const { seen, onVisit } = this.#setting;
    const visit: Visit = { ...this.#attempt, statement, startMs: performance.now() };
    const end = (value: string): string => {
      Object.assign(visit, { value, endMs: performance.now() });
      this.#note(`  ${statement.kind} ${statement.id}: ${value}`);
      onVisit(visit);
      return value;
    };
    seen.visits.push(visit);
    onVisit(visit);
    try {
      return end(await this.#act(statement));
    } catch (cause: unknown) {
      seen.failed.add(visit);
      if (this.#isInterruption(cause)) end(INTERRUPTED);
      throw cause;
    }
  }

  async #act(statement: Statement): Promise<string> {
    const { product } = this.#setting;
    switch (statement.kind) {
      case "step":
        return this.#step(statement);
      case "sleep":
      case "until":
        return this.#wait(statement);
      case "ordinary":
      case "durable":
      case "read":
        return JSON.stringify(
          await this.#targetOf(statement)[statement.kind](this.#for(statement)),
        );
      case "send":
        await product.send(this.#targetOf(statement)).ordinary(this.#for(statement));
        return "sent";
      case "child":
        return this.#child(statement);
      case "race":
      case "all":
      case "any":
        return this.#combine(statement);
      case "changed":
        return String(await product.changed(String(-statement.id)));
      case "saga":
        return this.#saga(statement);
      case "refuse":
        throw new product.OaaSError(REFUSED);
    }
  }

  /** The value of a race is the number of the branch that has won. */
  async #combine({ kind, branches }: Group): Promise<string> {
    const running = branches.map((branch, at) => this.#run(branch).then(() => at));
    try {
      if (kind === "all") return String(await Promise.all(running));
      return String(await (kind === "race" ? Promise.race(running) : Promise.any(running)));
    } catch (cause: unknown) {
      const causes: unknown[] = cause instanceof AggregateError ? cause.errors : [cause];
      const other = causes.find((one) => !(one instanceof Error && one.message === REFUSED));
      if (other instanceof Error) throw other;
      return REFUSED;
    }
  }

  async #saga({ branches: [debit = [], work = [], refund = []] }: Group): Promise<string> {
    await this.#run(debit);
    try {
      await this.#run(work);
      return "credited";
    } catch (cause: unknown) {
      if (!this.#isInterruption(cause)) throw cause;
      await this.#run(refund);
      return "refunded";
    }
  }

  async #child(task: ChildTask): Promise<string> {
    const { product } = this.#setting;
    const { id, limit } = task;
    const start = (): Promise<object> => this.#targetOf(task).flow(this.#for(task));
    if (limit?.by === "timeout") {
      const options = { timeout: limit.ms, attempts: 1 };
      const body = async (): Promise<string> => JSON.stringify(await start());
      return (this.#self["step"] as Step)(String(id), body, options).catch((cause: unknown) => {
        if (cause instanceof Error && cause.name === "TimeoutError") return TIMED_OUT;
        throw cause;
      });
    }
    const child = start();
    if (limit !== undefined) {
      const first = await Promise.race([child, product.sleep(String(id), { after: limit.ms })]);
      if (first === undefined) {
        await product.interrupt(child);
        this.#setting.seen.interrupted.add(this.#for(task).path);
        this.#note(`  interrupts ${id}`);
      }
    }
    return JSON.stringify(await child);
  }

  async #wait({ kind, id, name, ms }: WaitTask): Promise<string> {
    const { product } = this.#setting;
    if (kind === "sleep") return product.sleep(name, { after: ms }).then(() => TIMED_OUT);
    const { signalled } = product.remote<Methods>(this.#self.ref);
    const argument = signalOf(this.#attempt.run.path, id);
    return (await product.until(name, signalled, { after: ms, argument })) ?? TIMED_OUT;
  }

  /** Each run of a step has another result. */
  #step(step: StepTask): Promise<string> {
    const { stage, seen } = this.#setting;
    const { run } = this.#attempt;
    return (this.#self["step"] as Step)(step.name, async (key) => {
      if (this.#isCheck) stage.history.problems.push(`checks: a check has run step ${step.name}`);
      const before = seen.steps.filter(
        (one) => one.run.path === run.path && one.step.id === step.id,
      );
      seen.steps.push({ ...this.#attempt, step, key });
      this.#note(`  step ${step.name} runs`);
      await stage.kernel.sleep(stage.kernel.between(0, step.ms));
      if (before.length < step.failures) throw new Error(`planned failure of ${step.name}`);
      return `${step.id} of w${run.id}`;
    });
  }

  #targetOf({ object }: CallTask | ChildTask) {
    const { clsId, objectId } = addressOf(object);
    return this.#setting.product.remote<Methods>(clsId, objectId);
  }

  /** The argument for a task's target. */
  #for({ item: id, argument }: CallTask | ChildTask): Argument & { readonly lines: object[] } {
    const path = `${this.#attempt.run.path}/${id}`;
    if (argument === "reordered") return { lines: [{ count: 1, sku: "a" }], path, id };
    const line = { sku: "a", count: 1 };
    return { id, path, lines: [argument === "extended" ? { ...line, isGift: true } : line] };
  }

  #isInterruption(cause: unknown): boolean {
    return cause instanceof Error && cause.name === "Interrupted";
  }

  #note(text: string): void {
    const { id, path } = this.#attempt.run;
    this.#setting.stage.history.note(`${this.#isCheck ? "check of" : `w${id}`} ${path} ${text}`);
  }
}
