// The loads, each run on all servers in interleaved rounds.
import { randomBytes } from "node:crypto";
import { join } from "node:path";

import { hostRunner } from "#hack/cluster/run-host.ts";
import type { Say } from "#hack/cluster/run.ts";
import { check } from "#hack/cluster/run.ts";
import type { Reporter, Target } from "#test/bench/odgm/report.ts";
import { atLeastTimes, exactly, median } from "#test/bench/odgm/report.ts";

import type { CounterMethod, Server } from "./server.ts";

/** Options of the measuring rounds. */
export interface RoundOptions {
  /** Processes of each server that store the data. */
  readonly members: number;
  readonly rounds: number;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly say: Say;
}

interface Load {
  readonly method: CounterMethod;
  /** Every call has an idempotency key of its own. */
  readonly keyed?: boolean;
  readonly callers: number;
  readonly objects: number;
}

interface Run {
  readonly perSecond: number;
  /** CPU time of each process per call. */
  readonly cpuMicros: readonly number[];
  /** Acknowledged writes that the counters do not show. */
  readonly lost: number;
}

/** Keyed calls come first, because the typed client sends a key with every call. */
const LOADS: readonly Load[] = [
  { method: "add", keyed: true, callers: 1, objects: 200 },
  { method: "add", keyed: true, callers: 64, objects: 200 },
  { method: "add", keyed: true, callers: 64, objects: 1 },
];
const SINGLE_MEMBER_LOADS: readonly Load[] = [
  { method: "steps", keyed: true, callers: 1, objects: 200 },
  { method: "steps", keyed: true, callers: 64, objects: 200 },
  { method: "add", callers: 64, objects: 200 },
  { method: "read", callers: 64, objects: 200 },
];
const WARM_UP = { keyed: true, callers: 32, objects: 200 };

/** Runs wrk once. Throws if a call failed. */
export async function runLoad(server: Server, load: Load, runSeconds: number): Promise<Run> {
  const { method, callers, objects } = load;
  const flags = ["-t1", `-c${callers}`, `-d${runSeconds}s`, "--timeout=30s"];
  const script = ["-s", join(import.meta.dirname, "load.lua"), server.url];
  const argv = ["wrk", ...flags, ...script, "--", server.pathOf("o%d", method), `${objects}`];
  if (load.keyed === true) argv.push(`-${randomBytes(8).toString("hex")}-`);
  const sumBefore = await server.sum(objects);
  const cpuBefore = server.cpuSeconds();
  const { stdout } = await check(hostRunner, argv);
  const cpu = server.cpuSeconds().map((seconds, at) => seconds - (cpuBefore[at] ?? 0));
  const { operations, seconds, failed } = JSON.parse(
    stdout.trimEnd().split("\n").at(-1) ?? "",
  ) as Record<"operations" | "seconds" | "failed", number>;
  if (failed > 0) throw new Error(`${server.name}: ${failed} of ${operations} calls failed`);
  // Calls that were in flight at the end may be counted too.
  const counted = (await server.sum(objects)) - sumBefore;
  return {
    perSecond: operations / seconds,
    cpuMicros: cpu.map((used) => (used * 1e6) / operations),
    lost: Math.max(0, (method === "read" ? 0 : operations) - counted),
  };
}

/** Measures every load. The first server is ours; each round begins with another server. */
export async function measureRounds(
  all: readonly Server[],
  { members, rounds, seconds, warmUpSeconds, say }: RoundOptions,
  reporter: Reporter,
): Promise<void> {
  const warm = new Set<CounterMethod>(["read"]);
  for (const load of members === 1 ? [...LOADS, ...SINGLE_MEMBER_LOADS] : LOADS) {
    const { method } = load;
    // Durable Objects have no steps.
    const servers = all.filter(({ name }) => method !== "steps" || name !== "workerd");
    for (const server of warm.has(method) ? [] : servers) {
      say(`warm-up of ${method} in ${server.name}`);
      await runLoad(server, { ...WARM_UP, method }, warmUpSeconds);
    }
    warm.add(method);
    const runs = new Map(servers.map((server): [Server, Run[]] => [server, []]));
    for (let round = 0; round < rounds; round += 1) {
      say(`${JSON.stringify(load)}: round ${round + 1} of ${rounds}`);
      const first = round % servers.length;
      for (const server of [...servers.slice(first), ...servers.slice(0, first)]) {
        runs.get(server)?.push(await runLoad(server, load, seconds));
      }
    }
    report({ ...load, members }, runs, reporter);
  }
}

function targetOf(peer: string, { keyed, callers }: Load): Target | undefined {
  if (peer === "workerd") return atLeastTimes(callers === 1 ? 0.8 : 1);
  return keyed === true ? atLeastTimes(3) : undefined;
}

/** Reports one line per server. A peer's line has the ratio of our server to it in each round. */
function report(
  load: Load & Pick<RoundOptions, "members">,
  all: ReadonlyMap<Server, readonly Run[]>,
  reporter: Reporter,
): void {
  const [ours = []] = all.values();
  for (const [{ name }, runs] of all) {
    const of = { server: name, ...load, keyed: load.keyed === true ? "yes" : "no" };
    const rates = runs.map(({ perSecond }) => perSecond);
    const ratios = rates.map((rate, round) => (ours[round]?.perSecond ?? Number.NaN) / rate);
    const target = targetOf(name, load);
    const figure = { bench: "calls.perSecond", of, value: median(rates), unit: "calls/s" };
    reporter.tell(runs === ours ? figure : { ...figure, ratios, target });
    for (const process of runs[0]?.cpuMicros.keys() ?? []) {
      const value = median(runs.map(({ cpuMicros }) => cpuMicros[process] ?? 0));
      if (value === 0) continue;
      reporter.tell({ bench: "calls.cpu", of: { ...of, process }, value, unit: "us per call" });
    }
    if (load.method === "read") continue;
    const value = runs.reduce((sum, { lost }) => sum + lost, 0);
    reporter.tell({ bench: "writes.lost", of, value, unit: "writes", target: exactly(0) });
  }
}
