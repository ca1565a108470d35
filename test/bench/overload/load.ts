// Callers that start their calls on time, whether or not earlier ones were answered.
import { Agent, request } from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

import type { CounterMethod, Server } from "#test/bench/classes/server.ts";
import { COLLECTION } from "#test/conformance/odgm/support/members.ts";
import { waitUntil } from "#test/support/wait.ts";
import { connect } from "#workloads/sdk/client/index.ts";

/** One call. Times are those of `performance.now()`. */
export interface Call {
  readonly number: number;
  readonly object: string;
  /** How long the method computes. */
  readonly ms: number;
  readonly startMs: number;
  /** Set if it was acknowledged. */
  endMs?: number;
}

/** How a stream of calls is made. */
export interface Manner {
  readonly objects: number;
  readonly ms: number;
  /** A caller leaves after this time, and has named no deadline. */
  readonly patienceMs: number;
  /** Uses `oaas/client`, which retries. Plain HTTP makes one attempt. */
  readonly usesClient?: boolean;
  /** The loopback address from which a plain call comes. */
  readonly addressOf?: (number: number) => string;
}

const LONG_MS = 240_000;
let streams = 0;

/** Keyed calls on objects of their own. */
export class Stream {
  readonly calls: Call[] = [];
  readonly #server: Server;
  readonly #manner: Manner;
  readonly #prefix = `s${(streams += 1)}`;
  readonly #agent = new Agent({ keepAlive: true, timeout: 2_000 });
  readonly #client: ReturnType<typeof connect>;

  constructor(server: Server, manner: Manner) {
    this.#server = server;
    this.#manner = manner;
    this.#client = connect({ url: server.url });
  }

  /** Adds a call without making it. */
  next(): Call {
    const [number, { objects, ms }] = [this.calls.length, this.#manner];
    const object = `${this.#prefix}-${number % objects}`;
    const call = { number, object, ms, startMs: performance.now() };
    this.calls.push(call);
    return call;
  }

  /** Makes a call, and resolves when it has ended in any way. */
  async call(): Promise<void> {
    const call = this.next();
    const { number, object, ms } = call;
    const { patienceMs, usesClient, addressOf } = this.#manner;
    const signal = AbortSignal.timeout(patienceMs);
    const path = this.#server.pathOf(object, "work");
    const key = `${this.#prefix}-${number}`;
    const answer = usesClient
      ? this.#client.object(COLLECTION, object)["work"]?.({ number, ms }, { signal })
      : this.send("POST", path, { number, ms }, { key, signal, from: addressOf?.(number) });
    // A call that fails is counted by the absence of its end.
    if (await answer?.then(() => true).catch(() => false)) call.endMs = performance.now();
  }

  /** Starts calls at a rate for as long as `goesOn` says, and resolves when all have ended. */
  async offer(perSecond: number, goesOn: (elapsedMs: number) => boolean): Promise<void> {
    const started: Promise<void>[] = [];
    const startMs = performance.now();
    for (let elapsedMs = 0; goesOn(elapsedMs); elapsedMs = performance.now() - startMs) {
      while (started.length < (elapsedMs * perSecond) / 1_000) started.push(this.call());
      await sleep(2);
    }
    await Promise.all(started);
  }

  /** Makes one request, and resolves to its body. Rejects unless it succeeds. */
  send(
    method: string,
    path: string,
    argument: unknown,
    options: { key?: string; signal?: AbortSignal; from?: string | undefined } = {},
  ): Promise<string> {
    const { key, signal = AbortSignal.timeout(LONG_MS), from: localAddress } = options;
    const headers = { "content-type": "application/json", ...(key && { "idempotency-key": key }) };
    const settings = { method, headers, signal, localAddress, agent: this.#agent };
    return new Promise((resolve, reject) => {
      const sent = request(this.#server.url + path, settings, (response) => {
        const { statusCode = 0 } = response;
        const end = (body: string): void =>
          statusCode < 300 ? resolve(body) : reject(new Error(`${path}: ${statusCode} ${body}`));
        text(response).then(end, reject);
      });
      sent.on("error", reject).end(JSON.stringify(argument));
    });
  }

  /** The number of runs of `work` since its process began. */
  async runs(): Promise<number> {
    return Number(await this.#read("any", "runs"));
  }

  /** The acknowledged calls without an effect, and the calls with several. */
  async miscounted(): Promise<number> {
    const effects = new Map<number, number>();
    for (const object of new Set(this.calls.map((call) => call.object))) {
      for (const number of (await this.#read(object, "read")).match(/\d+/g) ?? []) {
        effects.set(Number(number), (effects.get(Number(number)) ?? 0) + 1);
      }
    }
    return this.calls.filter(({ number, endMs }) => {
      const count = effects.get(number) ?? 0;
      return count > 1 || (count === 0 && endMs !== undefined);
    }).length;
  }

  /** Waits until no stored call is left. */
  async drained(): Promise<void> {
    const path = `/api/class/${COLLECTION}/calls?limit=1`;
    const isEmpty = async (): Promise<boolean> =>
      (await this.send("GET", path, undefined)) === '{"calls":[]}';
    await waitUntil(isEmpty, { what: "the stored calls", deadlineMs: LONG_MS, intervalMs: 1_000 });
  }

  #read(object: string, method: CounterMethod): Promise<string> {
    return this.send("POST", this.#server.pathOf(object, method), {});
  }
}
