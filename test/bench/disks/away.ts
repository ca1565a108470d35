// One of two targets is away for ten seconds, under writes that go on until it is current again.
import { setTimeout as delay } from "node:timers/promises";

import { SteadyLoad } from "./load.ts";
import type { Result, Settings } from "./phase.ts";
import { secondsSince, Subject, writerOf } from "./subject.ts";
import { verify } from "./verify.ts";

const LEAD_MS = 10_000;
const AWAY_MS = 10_000;
const AIM_SECONDS = 60;
const TIMEOUT_MS = 75_000;

/** The time counts from the start of the target's new process. */
export async function away(settings: Settings, how: "stop" | "kill"): Promise<readonly Result[]> {
  const subject = await Subject.start(settings.sizeBytes, 2);
  await subject.slowDown("full");
  const load = new SteadyLoad(subject, writerOf(await subject.open()));
  await delay(LEAD_MS);
  const target = subject.target(1);
  const beforeLeaving = load.acknowledged;
  await target[how]();
  await delay(AWAY_MS);
  const wasLeftOut = !subject.isWhole;
  const beforeReturn = load.acknowledged;
  const returnedAtMs = performance.now();
  // After a kill the start itself can outlast the time limit.
  const starting = target.start().then(() => secondsSince(returnedAtMs));
  const isWhole = await subject.becomesWhole(returnedAtMs + (settings.timeoutMs ?? TIMEOUT_MS));
  const seconds = secondsSince(returnedAtMs);
  const figures = {
    seconds,
    states: subject.states,
    startSeconds: await Promise.race([starting, Promise.resolve("not yet serving")]),
    wasLeftOut,
    writesPerSecondBefore: Math.round((beforeLeaving * 1000) / LEAD_MS),
    missedWrites: beforeReturn - beforeLeaving,
    writesPerSecond: Math.round((load.acknowledged - beforeReturn) / seconds),
    longestWriteMs: Math.round(load.longestWriteMs),
    ...(await subject.diskCounts()),
  };
  await Promise.all([load.stop(), subject.speedUp(), starting]);
  const aim = `current within ${String(AIM_SECONDS)} s`;
  const isMet = wasLeftOut && isWhole && seconds <= AIM_SECONDS;
  return [{ aim, isMet, figures, ...(await verify(subject)) }];
}
