import type { Peer } from "#api/workload/oaas/programs/peers.ts";
import type { ProbeOutcome } from "#api/workload/oaas/programs/relay-probe.ts";
import { sleep, type Timers } from "#controllers/runtime/index.ts";

import type { RelayResult } from "./documents.ts";

const PAUSE_MS = 5_000;
/** A relay that was reached counts as lost after this many failed probes in a row. */
const FAILURES_MIN = 3;

type Target = Pick<Peer, "cluster" | "relay">;

/** The ports of {@link RelayProbes}. */
export interface RelayProbesOptions {
  readonly probe: (target: Target, signal: AbortSignal) => Promise<ProbeOutcome>;
  readonly timers: Timers;
}

interface Loop extends Target {
  readonly stop: AbortController;
  /** Set by `#run`; undefined until the first probe has ended. */
  outcome?: ProbeOutcome;
}

/** Probes the relay of every peer, each in its own loop, so that a silent one delays no other. */
export class RelayProbes {
  readonly #options: RelayProbesOptions;
  readonly #listeners = new Set<() => void>();
  /** Replaced by `follow`, which stops the loops that it drops. */
  #loops: readonly Loop[] = [];

  constructor(options: RelayProbesOptions) {
    this.#options = options;
  }

  /** The results so far, in the order of the peers. */
  get results(): readonly RelayResult[] {
    return this.#loops.flatMap(({ cluster, relay, outcome }) =>
      outcome === undefined ? [] : [{ cluster, relay, outcome }],
    );
  }

  /** Calls the listener when a probe changes a result. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** From now on probes those of these peers that have a relay. An empty list ends all probes. */
  follow(peers: readonly Target[]): void {
    const before = this.#loops;
    this.#loops = peers
      .filter(({ relay }) => relay !== "")
      .map(({ cluster, relay }) => {
        const running = before.find((one) => one.cluster === cluster && one.relay === relay);
        return running ?? { cluster, relay, stop: new AbortController() };
      });
    for (const loop of before) if (!this.#loops.includes(loop)) loop.stop.abort();
    for (const loop of this.#loops) if (!before.includes(loop)) void this.#run(loop);
  }

  async #run(loop: Loop): Promise<void> {
    const { probe, timers } = this.#options;
    const { signal } = loop.stop;
    let failures = 0;
    while (!signal.aborted) {
      const outcome = await probe(loop, signal);
      failures = outcome === "reached" ? 0 : failures + 1;
      const isCertain = loop.outcome !== "reached" || failures >= FAILURES_MIN;
      if (isCertain && outcome !== loop.outcome) {
        loop.outcome = outcome;
        for (const listener of [...this.#listeners]) listener();
      }
      await sleep(timers, PAUSE_MS, signal);
    }
  }
}
