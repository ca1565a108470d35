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
  readonly warmUpSeconds: number;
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
const COUNT_MS = 1_000;

/** Measures every load on the servers that have its method. */
export async function measure(
  servers: readonly Server[],
  loads: readonly NamedLoad[],
  options: RoundOptions,
): Promise<Results> {
  const { warmUpSeconds, say } = options;
  const results = new Map<NamedLoad, readonly Measured[]>();
  const warm = new Set<string>();
  for (const load of loads) {
    const able = servers.filter(({ name }) => LACKED_METHODS[name] !== load.method);
    // A read runs little code that a write has not run.
    const isWarm = warm.has(load.method) || (load.method === "read" && warm.size > 0);
    for (const server of isWarm ? [] : able) {
      say(`warm-up of ${load.method} in ${server.name}`);
      await makeCalls(server, { ...load, callers: WARM_UP_CALLERS }, warmUpSeconds);
    }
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
