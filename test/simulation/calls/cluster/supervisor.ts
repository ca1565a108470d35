// A model of the runner's supervisor and watchdog, which need real processes and threads.
import { AsyncLocalStorage } from "node:async_hooks";

import { assert } from "#api/base/index.ts";
import { Crash_Cause } from "#api/gen/oaas-stream_pb.ts";
import type { FunctionHandler, FunctionHandlers } from "#workloads/sdk/serve.ts";

import { machine } from "../machine/globals.ts";
import type { Process } from "../machine/kernel.ts";
import type { CrashPlan } from "../program/crash-plan.ts";
import type { History } from "../program/history.ts";
import { METHOD_MS } from "../program/interpreter.ts";
import type { Pod } from "./pod.ts";
import type { Product } from "./product.ts";

/** The line that a trailer names. */
export const LINE = "worker.ts:7";
const CAUSES = { block: Crash_Cause.BLOCKED, exit: Crash_Cause.EXITED, memory: Crash_Cause.MEMORY };

interface OpenCall {
  readonly process: Process;
  readonly fail: (crash: { cause: Crash_Cause; isCulprit: boolean; line: string }) => void;
}

const running = new AsyncLocalStorage<OpenCall>();

/** Ends and replaces the processes of all runners. */
export class Supervisor {
  /** The number of processes that `harm` has stopped. */
  losses = 0;
  readonly #open = new Set<OpenCall>();
  readonly #plan: CrashPlan;
  readonly #history: History;
  /** Set by the one wrong trailer. */
  #hasErred = false;
  /** When the latest new process begins to serve. */
  #restartedAtMs = 0;

  constructor(plan: CrashPlan, history: History) {
    this.#plan = plan;
    this.#history = history;
  }

  /** Whether no method runs and no process starts. */
  get isIdle(): boolean {
    return this.#open.size === 0 && performance.now() > this.#restartedAtMs;
  }

  /** The same handlers, whose open calls can be answered from outside. */
  watch(product: Product, handlers: FunctionHandlers): FunctionHandlers {
    const watched = Object.entries(handlers).map(([name, handler]): [string, FunctionHandler] => [
      name,
      (call) => {
        const { kernel } = machine();
        const { promise, reject } = Promise.withResolvers<never>();
        const open: OpenCall = {
          process: kernel.current,
          fail: (crash) => reject(product.notNow("the process ends", { details: { crash } })),
        };
        this.#history.note(`${open.process.name} runs ${Buffer.from(call.payload).toString()}`);
        this.#open.add(open);
        const answer = running.run(open, handler, call);
        return Promise.race([promise, answer]).finally(() => this.#open.delete(open));
      },
    ]);
    return Object.fromEntries(watched);
  }

  /** Stops the process of the calling method, which is one of these runners. */
  harm(runners: readonly Pod[]): Promise<never> {
    const { kernel } = machine();
    const culprit = running.getStore();
    const pod = runners.find(({ process }) => process === kernel.current);
    assert(culprit !== undefined && pod !== undefined, "a method calls this in its runner");
    const ms = { block: METHOD_MS, exit: 0, memory: kernel.between(300, 600) }[this.#plan.harm];
    pod.process.pausedUntilMs = kernel.nowMs + ms + 1;
    this.losses += 1;
    this.#history.note(`FAULT ${this.#plan.harm} in ${pod.process.name}`);
    kernel.at(kernel.nowMs + ms, kernel.director, () => {
      this.#replace(pod, culprit).catch(kernel.onCrash);
    });
    return new Promise(() => undefined);
  }

  async #replace(pod: Pod, culprit: OpenCall): Promise<void> {
    const { kernel } = machine();
    const { trailers, harm } = this.#plan;
    const calls = [...this.#open].filter(({ process }) => process === pod.process);
    const mayErr = trailers === "wrong" && !this.#hasErred;
    const named = (mayErr ? calls.find((call) => call !== culprit) : undefined) ?? culprit;
    this.#hasErred ||= named !== culprit;
    for (const call of calls) {
      this.#open.delete(call);
      const isCulprit = trailers !== "vague" && call === named;
      const cause = trailers === "vague" ? Crash_Cause.UNSPECIFIED : CAUSES[harm];
      if (trailers !== "lost") call.fail({ cause, isCulprit, line: isCulprit ? LINE : "" });
    }
    this.#restartedAtMs = kernel.nowMs + kernel.between(100, 1_200);
    await kernel.sleep(0.01);
    pod.kill();
    pod.start();
    // The port stays open while the class loads.
    await kernel.sleep(0.01);
    pod.process.pausedUntilMs = this.#restartedAtMs;
  }
}
