// Open calls against calls with a cached token and a rule, in interleaved pairs of runs.
import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";
import { atLeastTimes, median, type Reporter } from "#test/bench/odgm/report.ts";
import { scratch } from "#test/conformance/odgm/support/odgm-process.ts";

import { pathOf, type Bed, type Side, type User } from "./bed.ts";

/** The options of the load. */
export interface PairOptions {
  readonly users: readonly User[];
  readonly pairs: number;
  readonly seconds: number;
  readonly concurrency: number;
  readonly say: (line: string) => void;
}

interface Operation {
  readonly name: string;
  readonly method: string;
  readonly suffix: string;
  readonly body: string;
}

interface Run {
  readonly perSecond: number;
  readonly perCpuSecond: number;
}

/** The JSON of an object with one entry of 100 bytes. */
export const OBJECT_JSON = JSON.stringify({
  entries: { value: { data: Buffer.from(`"${"v".repeat(98)}"`).toString("base64"), type: 0 } },
});

/** "set" is first, because it creates the objects. */
const OPERATIONS: readonly Operation[] = [
  { name: "set", method: "PUT", suffix: "", body: OBJECT_JSON },
  { name: "get", method: "GET", suffix: "", body: "" },
  { name: "invoke", method: "POST", suffix: "/invokes/view", body: "" },
];

function requestOf(side: Side, { method, suffix, body }: Operation, user: User): string {
  const head = [
    `${method} ${pathOf(side, user)}${suffix} HTTP/1.1`,
    "host: gateway",
    "accept: application/json",
    "content-type: application/json",
    `content-length: ${body.length}`,
    ...(side === "protected" ? [`authorization: Bearer ${user.token}`] : []),
  ];
  return `${head.join("\r\n")}\r\n\r\n${body}\f`;
}

/** Runs wrk once. Throws if a call failed. */
async function run(bed: Bed, side: Side, operation: Operation, load: PairOptions): Promise<Run> {
  await bed.switchTo(side);
  const file = join(scratch(), "requests");
  await writeFile(file, load.users.map((user) => requestOf(side, operation, user)).join(""));
  const script = join(import.meta.dirname, "replay.lua");
  const flags = ["-t1", `-c${load.concurrency}`, `-d${load.seconds}s`, "--timeout=30s"];
  const argv = ["wrk", ...flags, "-s", script, bed.gateway.url, "--", file];
  const cpuBefore = bed.cpuSeconds();
  const { stdout } = await check(hostRunner, argv);
  const { operations, seconds, failed } = JSON.parse(
    stdout.trimEnd().split("\n").at(-1) ?? "",
  ) as Record<"operations" | "seconds" | "failed", number>;
  if (failed > 0) throw new Error(`${failed} of ${operations} ${side} calls failed`);
  const perCpuSecond = operations / (bed.cpuSeconds() - cpuBefore);
  return { perSecond: operations / seconds, perCpuSecond };
}

/** Measures every operation. The first pair only warms up; the order within a pair alternates. */
export async function measurePairs(bed: Bed, load: PairOptions, reporter: Reporter): Promise<void> {
  for (const operation of OPERATIONS) {
    const runs: Record<Side, Run[]> = { open: [], protected: [] };
    for (let pair = 0; pair <= load.pairs; pair += 1) {
      load.say(`${operation.name}: ${pair === 0 ? "warm-up" : `pair ${pair} of ${load.pairs}`}`);
      const order: readonly Side[] = pair % 2 === 0 ? ["open", "protected"] : ["protected", "open"];
      for (const side of order) runs[side].push(await run(bed, side, operation, load));
    }
    for (const figure of ["perSecond", "perCpuSecond"] as const) {
      const open = runs.open.slice(1).map((result) => result[figure]);
      const guarded = runs.protected.slice(1).map((result) => result[figure]);
      reporter.tell({
        bench: `calls.${figure}`,
        of: { operation: operation.name, open: Math.round(median(open)) },
        value: median(guarded),
        unit: figure === "perSecond" ? "calls/s" : "calls per CPU second",
        ratios: guarded.map((value, pair) => value / (open[pair] ?? Number.NaN)),
        target: figure === "perSecond" ? atLeastTimes(0.9) : undefined,
      });
    }
  }
}
