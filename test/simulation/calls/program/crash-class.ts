// The class of the story `crashes`. A task takes some time, and then appends its id to its object.
import type { Product } from "../cluster/product.ts";
import { machine } from "../machine/globals.ts";
import type { Way } from "./crash-plan.ts";
import type { History } from "./history.ts";
import { METHOD_MS, type Self, type Step } from "./interpreter.ts";
import { addressOf } from "./plan.ts";

/** The id of the task that harms its runner. */
export const BAD = 0;

/** The argument of every method. `hops` says how the task is passed on before it runs. */
export interface Task {
  readonly id: number;
  /** The id as text, by which the client lists a call. */
  readonly path: string;
  readonly way: Way;
  readonly object: number;
  readonly ms: number;
  readonly hops: readonly ("send" | "relay" | "alarm" | "invoke")[];
}

/** Returns the class. The bad task calls `harm`. */
export function crashClassOf(
  product: Product,
  { problems }: History,
  harm: () => Promise<never>,
): new () => Self {
  const work = async ({ id, ms }: Task): Promise<string> => {
    await machine().kernel.sleep(ms);
    return id === BAD ? await harm() : "done";
  };
  const step = (self: Self, ...args: Parameters<Step>): Promise<string> =>
    (self["step"] as Step)(...args);
  const targetOf = (self: Self, { object }: Task) => {
    const { clsId, objectId } = addressOf(object);
    return self.object(product.ObjectRef.from(clsId, 0, objectId));
  };
  class Worker extends product.OaaSObject {
    runs: number[] = [];
    isSold = false;

    async ordinary(task: Task): Promise<void> {
      const [hop, ...hops] = task.hops;
      const next = { ...task, hops };
      if (hop === undefined) await work(task);
      else if (hop === "alarm") this.setAlarm("ordinary", { after: 10 }, next);
      else if (hop === "send") await targetOf(this, task).send("ordinary", next);
      else if (hop === "relay") await this.object(this.ref).send("ordinary", next);
      else {
        await targetOf(this, task)
          .invoke("ordinary", next)
          .catch((cause: unknown) => problems.push(`errors: ${task.id} caught ${String(cause)}`));
      }
      if (hop === undefined || hop === "send") this.runs.push(task.id);
    }

    async durable(task: Task): Promise<void> {
      const seen = await step(this, "look", () => Promise.resolve(this.runs.join()));
      await step(this, "work", () => work(task));
      if (seen !== this.runs.join()) problems.push(`holds: a call committed during ${task.id}`);
      this.runs.push(task.id);
    }

    async flow(task: Task): Promise<void> {
      await step(this, "work", () => work(task));
      await targetOf(this, task).invoke("ordinary", task);
    }
  }
  const timeout = METHOD_MS;
  product.expose(Worker, {
    ordinary: { timeout },
    durable: { timeout, durable: true },
    flow: { timeout, workflow: true },
  });
  return Worker;
}
