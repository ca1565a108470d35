// What a busy room does to calls of other objects on the same gateway, data pod and runner.
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Worker } from "node:worker_threads";

import { belowTimes, median } from "#test/bench/odgm/report.ts";

import type { Calls, Delays } from "./callers.ts";
import { LEAD_SECONDS, Room } from "./room.ts";
import { interleave, ratiosOf, type Plan, type Subject } from "./subject.ts";

const CALLS_PER_SECOND = 100;

/** Reports the p99 of calls beside the room's broadcasts, with the ratio to a silent room. */
export async function measureOrdinaryCalls(subject: Subject, plan: Plan): Promise<void> {
  const { reporter, say, seconds, warmUpSeconds } = plan;
  const room = await Room.open(subject, plan);
  const thread = new Worker(join(import.meta.dirname, "callers.ts"));
  const callFor = async (length: number): Promise<Delays> => {
    const { url } = subject.server;
    thread.postMessage({
      url,
      user: "user0",
      rate: CALLS_PER_SECOND,
      seconds: length,
    } satisfies Calls);
    const [delays] = (await once(thread, "message")) as [Delays];
    return delays;
  };
  const callBeside = async (): Promise<Delays> => {
    const calls = delay(LEAD_SECONDS * 1000).then(() => callFor(seconds));
    const [delays] = await Promise.all([calls, room.run(seconds)]);
    return delays;
  };
  say("ordinary calls: warm-up");
  await callFor(Math.ceil(warmUpSeconds / 2));
  const sides = [(): Promise<Delays> => callFor(seconds), callBeside];
  const [alone = [], beside = []] = await interleave("ordinary calls", sides, plan);
  await thread.terminate();
  for (const method of ["read", "add"] as const) {
    const quiet = alone.map((delays) => delays[method]);
    const busy = beside.map((delays) => delays[method]);
    reporter.tell({
      bench: "calls.p99",
      of: { method, aloneMs: median(quiet).toFixed(1) },
      value: median(busy),
      unit: "ms",
      ratios: ratiosOf(busy, quiet),
      target: belowTimes(2),
    });
  }
  room.reportWrong("beside calls");
  room.close();
}
