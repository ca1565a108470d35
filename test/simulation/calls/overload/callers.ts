// The calls of the story `overload`. Each appends its number to its object.
import { OprcFunction, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { IDEMPOTENCY_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { createGrpcClient, GrpcFailure, type GrpcClient } from "#workloads/platform/grpc/index.ts";

import { GATEWAY } from "../cluster/layout.ts";
import { orFailure } from "../cluster/polling.ts";
import type { Product } from "../cluster/product.ts";
import { machine } from "../machine/globals.ts";
import { METHOD_MS, type Self, type Step } from "../program/interpreter.ts";
import { addressOf } from "../program/plan.ts";

/** A call, and what has become of it. */
export interface Order {
  readonly id: number;
  readonly object: number;
  readonly fnId: "ordinary" | "durable";
  /** How long the method computes. */
  readonly costMs: number;
  readonly startMs: number;
  /** Set by the first successful answer. */
  answeredMs?: number;
  runs: number;
}

/** A connection to the gateway, which counts as one client. */
export type Connection = GrpcClient<typeof OprcFunction>;

/** Opens a connection. */
export function connect(): Connection {
  return createGrpcClient(OprcFunction, { address: GATEWAY });
}

/** All calls of a seed. */
export class Orders {
  readonly all: Order[] = [];
  /** The member that has sent the latest call to a runner. */
  leader: string | undefined;

  /** Adds a call of the first class. */
  add(object: number, costMs: number, fnId: Order["fnId"] = "ordinary"): Order {
    const { all } = this;
    const startMs = performance.now();
    const order = { id: all.length, object: 2 * object, fnId, costMs, startMs, runs: 0 };
    all.push(order);
    return order;
  }

  /** Makes one attempt, whose caller leaves after `patienceMs` without having named a deadline. */
  async send(connection: Connection, order: Order, patienceMs: number): Promise<boolean> {
    const { id, object, fnId } = order;
    const request = {
      ...addressOf(object),
      fnId,
      options: { "content-type": "application/json" },
      payload: Buffer.from(JSON.stringify({ id })),
    };
    const headers = { [IDEMPOTENCY_HEADER]: `k${id}` };
    const options = { timeoutMs: 60_000, headers, signal: AbortSignal.timeout(patienceMs) };
    const answer = await orFailure(connection.invokeObj(request, options));
    if (answer instanceof GrpcFailure || answer.status !== ResponseStatus.OKAY) return false;
    order.answeredMs ??= performance.now();
    return true;
  }

  /** The class. Its durable method records a step, for which the runner calls a member. */
  classOf(product: Product): new () => Self {
    const run = (self: Self, id: number): void => {
      const { kernel, network } = machine();
      const order = this.all[id];
      if (order === undefined) throw new Error(`no call ${id} was made`);
      if (order.fnId === "ordinary") this.leader = network.lastClientOf(kernel.current)?.name;
      order.runs += 1;
      kernel.compute(order.costMs);
      self.runs.push(id);
    };
    class Worker extends product.OaaSObject {
      runs: number[] = [];
      isSold = false;

      ordinary({ id }: Pick<Order, "id">): void {
        run(this, id);
      }

      async durable({ id }: Pick<Order, "id">): Promise<void> {
        await (this["step"] as Step)("note", () => Promise.resolve("noted"));
        run(this, id);
      }
    }
    const timeout = METHOD_MS;
    product.expose(Worker, { ordinary: { timeout }, durable: { timeout, durable: true } });
    return Worker;
  }
}
