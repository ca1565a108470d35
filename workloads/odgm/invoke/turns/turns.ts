// The turns of all objects on this member: an object runs one exclusive call at a time, and the
// others wait. See docs/design/calls.md.
import { InFlight, type CancelTimer } from "#api/base/index.ts";
import {
  VictimsRequestSchema,
  WaitersRequestSchema,
  WaitersResponseSchema,
} from "#api/gen/oaas-leaders_pb.ts";
import { isNested } from "#workloads/core/grid/turns/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { ByPartition } from "../../base/by-partition.ts";
import type { DataCall } from "../../base/call.ts";
import { decodeBody } from "./leaders.ts";
import type { NestedCallers } from "./nested-callers.ts";
import { ObjectTurns, type TurnsHost } from "./object-turns.ts";
import type { TurnPlace, TurnRequest } from "./request.ts";
import type { Turn } from "./turn.ts";

/** Interval at which waiting calls are checked for a lost leadership, a move or an ended hold. */
const CHECK_MS = 500;

/** Gives calls their turns, and answers the probes of other leaders. */
export class Turns {
  /** Stops the periodic check. Running and waiting calls continue. */
  readonly close: CancelTimer;
  readonly #host: TurnsHost;
  /** Turns by object. An object has an entry while a call runs on it or waits for it. */
  readonly #objects = new ByPartition<ObjectTurns>();
  /** The nested callers that wait for a running turn, by the id of that turn. */
  readonly #byTurn = new InFlight<string, NestedCallers>();

  constructor(host: TurnsHost) {
    this.#host = host;
    host.leaders.serve("waiters", ({ body }, respond) => respond.ok([this.#waiters(body)]));
    host.leaders.serve("victims", ({ body }, respond) => {
      this.#refuseVictims(body);
      respond.ok([]);
    });
    this.close = host.time.timers.every(CHECK_MS, () => {
      for (const object of [...this.#objects.values()]) object.check();
    });
  }

  /**
   * Queues a call for its turn. Returns a function that takes the call out of the queue without a
   * refusal, and does nothing while the call runs.
   */
  take(at: TurnPlace, request: TurnRequest): () => void {
    return this.#objectAt(at).take(at, request);
  }

  /**
   * Registers a caller that waits for the call `id`, so that probes see it. Returns the function
   * that removes it. `refuse` is called if the caller loses in a cycle and the call is stored.
   */
  attach(
    at: TurnPlace,
    id: string,
    headers: DataCall["headers"],
    refuse: TurnRequest["refuse"],
  ): () => void {
    return isNested(headers) ? this.#objectAt(at).attach(id, headers, refuse) : () => undefined;
  }

  /** Begins the next call of an object whose hold has ended outside a turn. */
  wake(at: TurnPlace): void {
    this.#objects
      .at(at)
      .get(at.object ?? "")
      ?.advance();
  }

  /** The running turn of the object. */
  current(at: TurnPlace): Turn | undefined {
    return this.#objects.at(at).get(at.object ?? "")?.current;
  }

  #objectAt(at: TurnPlace): ObjectTurns {
    const { object = "" } = at;
    const objects = this.#objects.at(at);
    const known = objects.get(object);
    if (known !== undefined) return known;
    const made = new ObjectTurns(this.#host, object, this.#byTurn, () => {
      if (objects.get(object) === made) objects.delete(object);
    });
    objects.set(object, made);
    return made;
  }

  #waiters(body: Uint8Array): Uint8Array {
    const request = decodeBody(WaitersRequestSchema, body);
    if (request instanceof GrpcFailure) throw request;
    const turns = [...new Set(request.turns)].flatMap((turn) => {
      const callers = this.#byTurn.get(turn);
      if (callers === undefined || callers.isEmpty) return [];
      return [{ turn, waiters: callers.waiters(), hasUnknown: callers.hasUnknown }];
    });
    return encoded(WaitersResponseSchema, { turns });
  }

  #refuseVictims(body: Uint8Array): void {
    const request = decodeBody(VictimsRequestSchema, body);
    if (request instanceof GrpcFailure) throw request;
    for (const victim of request.victims) this.#byTurn.get(victim.behind)?.refuse(victim);
  }
}
