// Posts the chunks of many workflows in one request per partition. A batch forms while the one
// before it is under way, so a single stream waits for nothing.
import { create } from "@bufbuild/protobuf";

import type { EmitRequest, EmitResponse } from "#api/gen/oaas-steps_pb.ts";
import { EmitRequestSchema } from "#api/gen/oaas-steps_pb.ts";

/** A batch takes no further request once its values have this many characters. */
const BATCH_CHARACTERS = 256 * 1024;
const BATCH_REQUESTS = 1_000;

/** One request, and the function that sends a request with its headers. */
export interface Emission {
  readonly request: EmitRequest;
  readonly send: (request: EmitRequest) => Promise<EmitResponse>;
}

interface Waiting extends Emission {
  readonly done: (isTaken: boolean) => void;
}

/** The batches of one runner. */
export class EmitBatches {
  /** The waiting requests of each partition that has a batch under way. */
  readonly #queues = new Map<string, Waiting[]>();

  /** Resolves to false if the member has not taken the request, which must then be sent alone. */
  post(emission: Emission): Promise<boolean> {
    const name = `${emission.request.partitionId} ${emission.request.clsId}`;
    return new Promise((done) => {
      const queue = this.#queues.get(name);
      if (queue === undefined) void this.#drain(name, [{ ...emission, done }]);
      else queue.push({ ...emission, done });
    });
  }

  async #drain(name: string, queue: Waiting[]): Promise<void> {
    this.#queues.set(name, queue);
    for (let first = queue.shift(); first !== undefined; first = queue.shift()) {
      const rest = queue.splice(0, countAfter(first, queue));
      const others = rest.map(({ request }) => request);
      // A failure can be that of the first request. Sent alone, each reports its own.
      const response = await first
        .send(create(EmitRequestSchema, { ...first.request, others }))
        .catch(() => undefined);
      const refused = new Set(response?.refused);
      first.done(response !== undefined);
      rest.forEach(({ done }, at) => done(response !== undefined && !refused.has(at)));
    }
    this.#queues.delete(name);
  }
}

/** How many of the waiting requests fit into the batch of `first`. */
function countAfter(first: Waiting, queue: readonly Waiting[]): number {
  let characters = charactersOf(first);
  for (const [count, waiting] of queue.entries()) {
    characters += charactersOf(waiting);
    if (characters > BATCH_CHARACTERS || count === BATCH_REQUESTS) return count;
  }
  return queue.length;
}

function charactersOf({ request }: Waiting): number {
  return request.items.reduce(
    (sum, { step, scope, value, types }) =>
      sum + step.length + scope.length + value.length + types.length,
    0,
  );
}
