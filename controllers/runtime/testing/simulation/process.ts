import type { Clock } from "#api/base/index.ts";

import type {
  ApiRequest,
  ApiResponse,
  Transport,
  WatchLine,
  WatchResponse,
} from "../../client/transport.ts";
import type { Manager } from "../../lifecycle/operator-process.ts";
import type { CancelTimer, Timers } from "../../base/timers.ts";
import type { FakeApiServer } from "../fake-api-server.ts";
import type { FakeClock } from "../fake-clock.ts";

/** Called for every request at the moment at which the process sends it. */
export type RequestWitness = (process: SimProcess, request: ApiRequest) => void;

/** The server's response to a process's last write of an object. */
export interface OwnWrite {
  /** The object's version; undefined if the server has confirmed that the object is gone. */
  readonly version: string | undefined;
  readonly atMs: number;
}

/** The settings and dependencies of a simulated process. */
export interface SimProcessOptions {
  readonly identity: string;
  readonly server: FakeApiServer;
  readonly clock: FakeClock;
  /** The offset of the process's wall clock. Its monotonic clock is accurate. */
  readonly skewMs: number;
  readonly witness: RequestWitness;
}

/**
 * One simulated operator process. It can be killed between any two steps, frozen and thawed, and
 * its clock may be skewed. It provides its manager's transport, timers and clock, so a dead process
 * does nothing more, and a frozen one receives nothing until it is thawed.
 */
export class SimProcess implements Transport, Timers, Clock {
  readonly host = "fake";
  readonly identity: string;
  readonly skewMs: number;
  /** The last own write of each object, by uid. */
  readonly ownWrites = new Map<string, OwnWrite>();
  /** The process's manager; set once that is created. */
  manager: Manager | undefined;
  readonly #server: FakeApiServer;
  readonly #clock: FakeClock;
  readonly #witness: RequestWitness;
  readonly #watches = new Set<WatchResponse>();
  readonly #late: (() => void)[] = [];
  #state: "running" | "frozen" | "dead" = "running";
  /** The upcoming write at which the process is killed; undefined if none is planned. */
  #end: { readonly left: number; readonly when: "before" | "after" } | undefined;

  constructor(options: SimProcessOptions) {
    this.identity = options.identity;
    this.skewMs = options.skewMs;
    this.#server = options.server;
    this.#clock = options.clock;
    this.#witness = options.witness;
  }

  /** Whether the process is alive; false once it has been killed. */
  get isAlive(): boolean {
    return this.#state !== "dead";
  }

  /** True while the process is suspended. */
  get isFrozen(): boolean {
    return this.#state === "frozen";
  }

  nowMs(): number {
    return this.#clock.nowMs() + this.skewMs;
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs();
  }

  /** Kills the process. None of its pending timers, requests or watches continues. */
  kill(): void {
    this.#state = "dead";
    this.#late.length = 0;
    for (const watch of this.#watches) watch.close();
    this.#watches.clear();
  }

  /**
   * Kills the process at its `left`-th write from now: before it, or after the server acted on it.
   */
  killAtWrite(left: number, when: "before" | "after"): void {
    this.#end = { left, when };
  }

  /** Simulates SIGSTOP: connections stay open, but no code runs. */
  freeze(): void {
    if (this.#state === "running") this.#state = "frozen";
  }

  /** Simulates SIGCONT: timers and responses that became due meanwhile run now. */
  thaw(): void {
    if (this.#state !== "frozen") return;
    this.#state = "running";
    for (const run of this.#late.splice(0)) run();
  }

  schedule(delayMs: number, run: () => void): CancelTimer {
    let cancelled = false;
    const fire = (): void => {
      if (cancelled || this.#state === "dead") return;
      if (this.#state === "frozen") this.#late.push(fire);
      else run();
    };
    const cancel = this.#clock.schedule(delayMs, fire);
    return () => {
      cancelled = true;
      cancel();
    };
  }

  /** Resolves when the process is running; never resolves if it is dead. */
  running(): Promise<void> {
    if (this.#state === "running") return Promise.resolve();
    if (this.#state === "dead") return new Promise(() => undefined);
    return new Promise((resolve) => {
      this.#late.push(resolve);
    });
  }

  async request(request: ApiRequest): Promise<ApiResponse> {
    await this.running();
    const last = this.#countWrite(request);
    if (last === "before") {
      this.kill();
      await this.running();
    }
    this.#witness(this, request);
    const { restores } = this.#server.storage;
    const answer = this.#server.request(request);
    if (last === "after") {
      void answer.then(undefined, () => undefined);
      this.kill();
    }
    try {
      const response = await answer;
      await this.running();
      // Do not remember a write that a restore has undone in the meantime.
      if (this.#server.storage.restores === restores) this.#remember(request, response);
      return response;
    } finally {
      await this.running();
    }
  }

  async watch(request: ApiRequest): Promise<WatchResponse> {
    await this.running();
    this.#witness(this, request);
    const response = await this.#server.watch(request);
    if (!this.isAlive) response.close();
    await this.running();
    this.#watches.add(response);
    return { ...response, events: this.#lines(response) };
  }

  close(): Promise<void> {
    for (const watch of this.#watches) watch.close();
    this.#watches.clear();
    return Promise.resolve();
  }

  async *#lines(response: WatchResponse): AsyncGenerator<WatchLine> {
    try {
      for await (const line of response.events) {
        if (this.#state !== "running") await this.running();
        yield line;
      }
    } finally {
      await this.running();
      this.#watches.delete(response);
    }
  }

  #countWrite(request: ApiRequest): "before" | "after" | undefined {
    if (this.#end === undefined || !isOwnWrite(request)) return undefined;
    this.#end = { ...this.#end, left: this.#end.left - 1 };
    return this.#end.left > 0 ? undefined : this.#end.when;
  }

  #remember(request: ApiRequest, { status, body }: ApiResponse): void {
    if (request.method === "GET" || status >= 300 || request.query?.["dryRun"] !== undefined) {
      return;
    }
    const { metadata, details } = body as {
      readonly metadata?: { readonly uid?: string; readonly resourceVersion?: string };
      readonly details?: { readonly uid?: string };
    };
    const uid = metadata?.uid ?? details?.uid;
    if (uid === undefined) return;
    const gone = details?.uid !== undefined;
    const version = gone ? undefined : metadata?.resourceVersion;
    this.ownWrites.set(uid, { version, atMs: this.#clock.monotonicMs() });
  }
}

/** A write that is neither the lease nor an Event nor a dry-run. */
export function isOwnWrite({ method, path, query }: ApiRequest): boolean {
  if (method === "GET" || query?.["dryRun"] !== undefined) return false;
  return !/\/(leases|events)(\/|$)/.test(path);
}
