// Chooses the world of a seed. Most are small, with one package and few steps under many faults,
// because those find the most bugs per second. Some are large. The same seed always gives the same
// run.
import type { Sabotage, SimulationReport } from "#controllers/runtime/testing/index.ts";
import { simulate as run } from "#controllers/runtime/testing/index.ts";

import { burstSimulation } from "./bursts.ts";
import { correctionSimulation } from "./corrections/simulation.ts";
import { moveSimulation } from "./moves.ts";
import { oaasSimulation } from "./oaas.ts";
import { gitSimulation } from "./rawstor/git.ts";
import { rawstorSimulation } from "./rawstor/rawstor.ts";
import { oaasSieve, rawstorSieve } from "./sieve.ts";

/** The seed and the other options of a run. */
export interface RunOptions {
  readonly seed: number;
  /** Steps of the safety phase; by the seed if not given. */
  readonly steps?: number;
  readonly sabotage?: Sabotage;
  /** Ends the run once this invariant is violated. */
  readonly stopAt?: string;
  /** Keeps every request in the trace. */
  readonly traceAll?: boolean;
}

const SMALL_STEPS = 3;
/** The number of seeds out of twenty that test the rawstor operator. */
const RAWSTOR_SHARE = 12;
/** The number of seeds out of twenty whose users commit in bursts. */
const BURST_SHARE = 3;
const RAWSTOR_STEPS = 5;
/** This many of those seeds edit volumes, buckets and targets in bursts. */
const GIT_SHARE = 1;
const BIG_STEPS = 20;
/** One in this many seeds is a big one. */
const BIG_EVERY = 200;
const SHARES = 20;

/** One in this many seeds has a standby beside the leader; the big ones always do. */
const STANDBY_EVERY = 3;
/** One in this many seeds has a package with two members. */
const PAIR_EVERY = 4;
/** One in this many seeds has a package whose data is in the memory of its pods. */
const MEMORY_EVERY = 7;

/** One in this many seeds renews its lease at the runtime's default rate. */
const EAGER_EVERY = 17;
/**
 * The other seeds renew their lease a fifth as often. Their timeouts are only a little longer,
 * because simulated users give up in the end.
 */
const SELDOM = { leaseDurationMs: 20_000, renewDeadlineMs: 15_000, retryPeriodMs: 10_000 } as const;

/**
 * Out of this many seeds, some end at rest and the others with a restart. The number is coprime to
 * all other shares.
 */
const ENDS = 13;
const RESTS = 6;

/** One in this many seeds is run with and without faults, and must end the same. */
const SIEVED_EVERY = 99;

/** One in this many seeds moves a data pod to another node. */
const MOVE_EVERY = 97;

/** One in this many seeds corrects mistakes, and renews the CA beside halted objects. */
const CORRECTION_EVERY = 19;

/** Runs one seed. */
export function simulate(options: RunOptions): Promise<SimulationReport> {
  const { seed } = options;
  if (seed % BIG_EVERY === 0) return run(oaasSimulation({ steps: BIG_STEPS, ...options }));
  const isSieved = seed % SIEVED_EVERY === 0 && options.steps === undefined;
  const processes = seed % STANDBY_EVERY === 0 ? 2 : 1;
  const common = {
    processes,
    lease: seed % EAGER_EVERY === 0 ? {} : SELDOM,
    ends: [seed % ENDS < RESTS ? "rest" : "restart"] as const,
  };
  if (seed % MOVE_EVERY === 0) return run(moveSimulation({ ...common, ...options }));
  if (seed % CORRECTION_EVERY === 0) return run(correctionSimulation({ ...common, ...options }));
  if (seed % SHARES < RAWSTOR_SHARE) {
    if (isSieved) return rawstorSieve({ ...common, ...options });
    if (seed % SHARES >= RAWSTOR_SHARE - GIT_SHARE) {
      return run(gitSimulation({ ...common, ...options }));
    }
    return run(rawstorSimulation({ steps: RAWSTOR_STEPS, ...common, ...options }));
  }
  const isInMemory = seed % MEMORY_EVERY === 0;
  const packages = [isInMemory ? "p2" : seed % PAIR_EVERY === 0 ? "p1" : "p0"] as const;
  if (isSieved) return oaasSieve({ packages, ...common, ...options });
  if (seed % SHARES >= SHARES - BURST_SHARE) return run(burstSimulation({ ...common, ...options }));
  return run(oaasSimulation({ packages, steps: SMALL_STEPS, ...common, ...options }));
}
