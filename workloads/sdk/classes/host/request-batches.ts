// Sends the steps or chunks of many workflows in one request per partition. A batch forms while the
// one before it is under way, so a single workflow waits for nothing.
import { setTimeout as delay } from "node:timers/promises";

/** A batch takes no further request beyond this size or count. */
const BATCH = { bytes: 256 * 1024, requests: 1_000 };
/** Larger requests are sent alone. Few would fit into a batch, and the rest would wait for it. */
const REQUEST_BYTES_MAX = 16 * 1024;

/** A request of oaas.Steps that can carry others. */
interface Carrier<Request> {
  readonly clsId: string;
  readonly partitionId: number;
  readonly others: Request[];
}

/** One request, its approximate size, and the function that sends a request with its headers. */
export interface Post<Request> {
  readonly request: Request;
  readonly bytes: number;
  /** `refused` has the positions in `others` that the member has not taken. */
  readonly send: (request: Request) => Promise<Answer>;
}

interface Answer {
  readonly refused: readonly number[];
  /** True if the call of the first request is being cancelled. */
  readonly cancelled?: boolean;
}

interface Waiting<Request> extends Post<Request> {
  readonly done: (isTaken: boolean) => void;
}

/** The batches of one kind of request. The member must take a repeated request only once. */
export class RequestBatches<Request extends Carrier<Request>> {
  /** The waiting requests of each partition that has a batch under way. */
  readonly #queues = new Map<string, Waiting<Request>[]>();
  readonly #intervalMs: number;

  /** While requests share batches that are not full, these begin at least `intervalMs` apart. */
  constructor(intervalMs = 0) {
    this.#intervalMs = intervalMs;
  }

  /** Resolves to false unless the request has plainly succeeded. It must then be sent alone. */
  post(post: Post<Request>): Promise<boolean> {
    if (post.bytes > REQUEST_BYTES_MAX) return Promise.resolve(false);
    const name = `${post.request.partitionId} ${post.request.clsId}`;
    return new Promise((done) => {
      const queue = this.#queues.get(name);
      if (queue === undefined) void this.#drain(name, [{ ...post, done }]);
      else queue.push({ ...post, done });
    });
  }

  async #drain(name: string, queue: Waiting<Request>[]): Promise<void> {
    this.#queues.set(name, queue);
    for (let first = queue.shift(); first !== undefined; first = queue.shift()) {
      const rest = queue.splice(0, countAfter(first, queue));
      const others = rest.map(({ request }) => request);
      const isPaced = this.#intervalMs > 0 && rest.length > 0 && queue.length === 0;
      const interval = isPaced ? delay(this.#intervalMs) : undefined;
      // A failure can be that of the first request. Sent alone, each reports its own.
      const answer = await first.send({ ...first.request, others }).catch(() => undefined);
      const refused = new Set(answer?.refused);
      first.done(answer !== undefined && answer.cancelled !== true);
      rest.forEach(({ done }, at) => done(answer !== undefined && !refused.has(at)));
      if (interval !== undefined) await interval;
    }
    this.#queues.delete(name);
  }
}

/** How many of the waiting requests fit into the batch of `first`. */
function countAfter(first: { bytes: number }, queue: readonly { bytes: number }[]): number {
  let { bytes } = first;
  for (const [count, waiting] of queue.entries()) {
    bytes += waiting.bytes;
    if (bytes > BATCH.bytes || count === BATCH.requests) return count;
  }
  return queue.length;
}
