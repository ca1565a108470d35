// The class of a seed with workflows. It adds to the class of interpreter.ts a workflow that
// interprets the actions of a flow, and the condition for which that waits.
import { assert } from "#api/base/index.ts";

import type { Product } from "../cluster/product.ts";
import type { Flow, FlowAction, WaitAction } from "./flows.ts";
import type { Passage, Run } from "./history.ts";
import type { Argument, Self, Stage, Step } from "./interpreter.ts";
import { interpreterOf, METHOD_MS, methodOf, newRun } from "./interpreter.ts";
import { addressOf } from "./plan.ts";

/** The value that a wait has if it ends at its deadline. */
export const TIMED_OUT = "timed out";
/** The start of the name of a step that a deploy has renamed. */
export const RENAMED = "renamed-";

/** The code that a runner has from its start to its end. */
export interface Code {
  readonly flows: ReadonlyMap<number, Flow>;
  /** The ids of the steps that have another name in this code. */
  readonly renamed: ReadonlySet<number>;
}

interface Methods {
  ordinary(argument: Argument): object;
  durable(argument: Argument): object;
  flow(argument: Argument): object;
  signalled(call: number): string | false;
}

/** The class for the runner of `CLASSES[index]`. */
export function flowInterpreterOf(
  product: Product,
  stage: Stage,
  index: number,
  code: Code,
): new () => Self {
  const { kernel, history } = stage;
  class FlowInterpreter extends interpreterOf(product, stage, index) {
    flow({ id }: Argument): Promise<object> {
      const flow = code.flows.get(id);
      assert(flow !== undefined, "the plan has the workflow");
      return new Replay({ stage, product, code, self: this }, flow).complete();
    }

    /** Names the run that has committed the call. It is slow, so that signals overtake it. */
    async signalled(call: number): Promise<string | false> {
      const run = this.runs.find((id) => history.runs[id]?.call.id === call);
      await kernel.sleep(kernel.between(0, 40));
      return run !== undefined && `r${run}`;
    }
  }
  product.expose(FlowInterpreter, {
    flow: { timeout: METHOD_MS, workflow: true },
    signalled: { timeout: METHOD_MS, readonly: true },
  });
  return FlowInterpreter;
}

interface Setting {
  readonly stage: Stage;
  readonly product: Product;
  readonly code: Code;
  readonly self: Self;
}

/** One attempt of a workflow. */
class Replay {
  readonly #setting: Setting;
  readonly #flow: Flow;
  readonly #run: Run;

  constructor(setting: Setting, flow: Flow) {
    const { attempts } = setting.stage.history;
    const { id, path, object } = flow;
    const call = { id, object, isDurable: true, body: [] };
    this.#setting = setting;
    this.#flow = flow;
    this.#run = newRun({ id: attempts.length, path, call, seen: [] });
    attempts.push(this.#run);
  }

  async complete(): Promise<object> {
    const { history, onRun } = this.#setting.stage;
    const run = this.#run;
    history.note(`w${run.id} workflow ${run.path} on ${run.call.object}`);
    onRun(run, "start");
    for (const action of this.#flow.actions) {
      const passage: Passage = { run, action: action.id, startMs: performance.now() };
      // Faults and signals wait for the id of an action.
      const moment = { ...run, call: { ...run.call, id: action.id } };
      history.passages.push(passage);
      onRun(moment, "start");
      passage.value = await this.#act(action);
      passage.endMs = performance.now();
      history.note(`w${run.id}   ${action.kind} ${action.id}: ${passage.value}`);
      onRun(moment, "end");
    }
    run.endMs = performance.now();
    history.note(`w${run.id} workflow ${run.path}: done`);
    return { answeredBy: run.id };
  }

  async #act(action: FlowAction): Promise<string> {
    const { product, self } = this.#setting;
    switch (action.kind) {
      case "step":
        return this.#step(action.id, action.failures);
      case "sleep":
      case "until":
        return this.#wait(action);
      case "invoke":
      case "send": {
        const { id, target } = action;
        const { clsId, objectId } = addressOf(target.object);
        const other = product.remote<Methods>(clsId, objectId);
        const method = "actions" in target ? "flow" : methodOf(target);
        // A replay finds a call by its argument, so a split must not change the own address.
        const argument = { id, path: `${this.#flow.path}/${id}`, replyTo: String(self.ref) };
        if (action.kind === "invoke") return JSON.stringify(await other[method](argument));
        await product.send(other)[method](argument);
        return "sent";
      }
    }
  }

  async #wait({ kind, id, ms, isAbsolute, signal }: WaitAction): Promise<string> {
    const { product, self } = this.#setting;
    const when = isAbsolute ? { at: Date.now() + ms } : { after: ms };
    if (kind === "sleep") return product.sleep(String(id), when).then(() => TIMED_OUT);
    const { signalled } = product.remote<Methods>(self.ref);
    const options = { ...when, argument: signal?.call.id ?? -1 };
    return (await product.until(String(id), signalled, options)) ?? TIMED_OUT;
  }

  /** Each run of the step has another result. */
  #step(id: number, failures: number): Promise<string> {
    const { stage, code, self } = this.#setting;
    const { kernel, history } = stage;
    const run = this.#run;
    const name = code.renamed.has(id) ? `${RENAMED}${id}` : String(id);
    return (self["step"] as Step)(name, async (key) => {
      const before = history.effects.filter(({ step }) => step === name).length;
      history.effects.push({ run, step: name, key, startMs: performance.now() });
      history.note(`w${run.id}   step ${name} runs`);
      await kernel.sleep(kernel.between(0, 20));
      if (before < failures) throw new Error(`planned failure of ${name}`);
      return `w${run.id}`;
    });
  }
}
