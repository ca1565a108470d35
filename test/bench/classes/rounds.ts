// Measures the loads of one group of servers: first in interleaved, timed rounds, then with counts.
import type { Say } from "#hack/cluster/run.ts";
import { median } from "#test/bench/odgm/report.ts";

import { combined, PASSES, type Counts, type Pass, type Probes } from "./counts.ts";
import { makeCalls, makeWholeCalls, runLoad, type NamedLoad, type Run } from "./loads.ts";
import type { CounterMethod, Server } from "./server.ts";

/** Options of the measuring rounds. */
export interface RoundOptions {
  readonly rounds: number;
  readonly seconds: number;
  readonly warmUpCalls: number;
  readonly probes: Probes;
  readonly say: Say;
}

/** The figures of one server under one load. */
export interface Measured {
  readonly server: Server;
  readonly runs: Run[];
  /** The work per call, by the name of the process. */
  readonly work: Map<string, Counts>;
}

/** The figures of each load. The first server of a load is ours. */
export type Results = ReadonlyMap<NamedLoad, readonly Measured[]>;

/** The method of its group's loads that a peer does not have. */
const LACKED_METHODS: Readonly<Record<string, CounterMethod>> = {
  workerd: "steps",
  Restate: "nested",
};
const WARM_UP_CALLERS = 32;
const WARM_UP_TURN_SECONDS = 3;
/** A call of these methods has three steps, and counts as three calls of the warm-up. */
const STEP_METHODS: ReadonlySet<CounterMethod> = new Set(["steps", "order", "nested"]);
const COUNT_MS = 1_000;

/** Measures every load on the servers that have its method. */
export async function measure(
  servers: readonly Server[],
  loads: readonly NamedLoad[],
  options: RoundOptions,
): Promise<Results> {
  const { say } = options;
  const results = new Map<NamedLoad, readonly Measured[]>();
  const warm = new Set<string>();
  for (const load of loads) {
    const able = servers.filter(({ name }) => LACKED_METHODS[name] !== load.method);
    // A read runs little code that a write has not run.
    const isWarm = warm.has(load.method) || (load.method === "read" && warm.size > 0);
    if (!isWarm) await warmUp(able, load, options);
    warm.add(load.method);
    results.set(load, await timeRounds(able, load, options));
  }
  for (const pass of PASSES) {
    say(`counting ${pass}`);
    for (const [load, all] of results) {
      for (const measured of all) await count(measured, load, pass, options.probes);
    }
  }
  return results;
}

/**
 * V8 optimizes a function after a number of calls, so the warm-up counts calls. The servers take
 * turns until the last is warm, because V8 shrinks the heap of an idle process.
 */
async function warmUp(
  servers: readonly Server[],
  load: NamedLoad,
  { warmUpCalls, say }: RoundOptions,
): Promise<void> {
  const wanted = warmUpCalls / (STEP_METHODS.has(load.method) ? 3 : 1);
  const made = new Map(servers.map((server) => [server, 0]));
  while (Math.min(...made.values()) < wanted) {
    for (const [server, calls] of made) {
      const seconds = calls < wanted ? WARM_UP_TURN_SECONDS : 1;
      const turn = await makeCalls(server, { ...load, callers: WARM_UP_CALLERS }, seconds);
      made.set(server, calls + turn.operations);
    }
  }
  const counts = [...made].map(([{ name }, calls]) => `${calls} calls in ${name}`);
  say(`warm-up of ${load.method}: ${counts.join(", ")}`);
}

/** Each round begins with another server. */
async function timeRounds(
  servers: readonly Server[],
  load: NamedLoad,
  { rounds, seconds, say }: RoundOptions,
): Promise<readonly Measured[]> {
  const all = servers.map((server): Measured => ({ server, runs: [], work: new Map() }));
  for (let round = 0; round < rounds; round += 1) {
    say(`${load.name}: round ${round + 1} of ${rounds}`);
    const first = round % all.length;
    for (const { server, runs } of [...all.slice(first), ...all.slice(0, first)]) {
      runs.push(await runLoad(server, load, seconds));
    }
  }
  for (const { runs, work } of all) {
    for (const name of runs[0]?.cpuMicros.keys() ?? []) {
      work.set(name, { cpu: median(runs.map(({ cpuMicros }) => cpuMicros.get(name) ?? 0)) });
    }
  }
  return all;
}

/** Adds the counts of a pass to the work of a server, if it is one of ours. */
async function count(
  { server, work }: Measured,
  load: NamedLoad,
  pass: Pass,
  probes: Probes,
): Promise<void> {
  if ((await probes.read(server, pass)).size === 0) return;
  // The work of setting the hooks, and of calls that wrk has left behind, must not be counted.
  await makeWholeCalls(server, load, 0);
  const before = await probes.read(server, pass);
  const calls = await makeWholeCalls(server, load, COUNT_MS);
  for (const [name, after] of await probes.read(server, pass)) {
    const perCall = combined(before.get(name) ?? {}, after, (from, to) => (to - from) / calls);
    work.set(name, { ...work.get(name), ...perCall });
  }
}
