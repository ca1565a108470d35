// The course of a seed of the story `overload`.
import { Client } from "../cluster/client.ts";
import { Cluster } from "../cluster/cluster.ts";
import { loggerOf } from "../cluster/pod.ts";
import { eventually } from "../cluster/polling.ts";
import type { Versions } from "../cluster/product.ts";
import { machine } from "../machine/globals.ts";
import type { History } from "../program/history.ts";
import type { Stage } from "../program/interpreter.ts";
import { Orders } from "./callers.ts";
import { isSurge, type OverloadPlan } from "./plan.ts";
import { runSlowPart } from "./slow-parts.ts";
import { runSurge } from "./surge.ts";

/** Directs one seed, and notes its violations in the history. */
export class OverloadDirector {
  readonly #plan: OverloadPlan;
  readonly #history: History;
  readonly #cluster: Cluster;
  readonly #orders = new Orders();

  constructor(versions: Versions, plan: OverloadPlan, history: History, showsLogs: boolean) {
    this.#plan = plan;
    this.#history = history;
    const stage: Stage = {
      kernel: machine().kernel,
      history,
      calls: new Map(),
      reached: new Map(),
      onRun: () => undefined,
      classOf: (product) => this.#orders.classOf(product),
    };
    const log = loggerOf(showsLogs ? (line) => history.note(line) : undefined);
    this.#cluster = new Cluster(versions, plan, stage, log);
  }

  /** Runs the plot, and checks that each answered call has committed once. */
  async direct(): Promise<void> {
    const [history, orders, { plot }] = [this.#history, this.#orders, this.#plan];
    await this.#cluster.ready();
    history.faults.push({ kind: plot, object: 0, startMs: performance.now() });
    history.note(`FAULT ${plot}`);
    const violations = isSurge(plot)
      ? await runSurge(plot, orders)
      : await runSlowPart(plot, orders, this.#cluster.of(0));
    history.problems.push(...violations);
    const client = new Client(history);
    for (const [object, calls] of Map.groupBy(orders.all, (order) => order.object)) {
      const stored = await eventually("an object", () => client.stored(object));
      history.objects[object] = stored;
      for (const { id, startMs, answeredMs, runs } of calls) {
        history.note(`call ${id} of ${object} at ${startMs}: ${runs} runs, answered ${answeredMs}`);
        const commits = stored.log.filter((one) => one === id).length;
        const isWrong = commits > 1 || (commits === 0 && answeredMs !== undefined);
        if (isWrong) history.problems.push(`once: ${id} has ${commits} commits`);
      }
    }
  }
}
