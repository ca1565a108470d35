// The cases with too many calls.
import type { Server } from "#test/bench/classes/server.ts";
import { atLeastTimes, below, exactly, type Reporter } from "#test/bench/odgm/report.ts";

import { Stream, type Call, type Manner } from "./load.ts";

/** Reports a figure of the running case. */
export type Tell = (figure: Omit<Parameters<Reporter["tell"]>[0], "of">) => void;

/** One surge. */
export interface Surge {
  readonly times: 3 | 10;
  readonly objects: number;
  /** `crowd` is plain HTTP from a new address for each call. */
  readonly callers: "plain" | "client" | "crowd";
  readonly patienceMs?: number;
}

/** The time for which a call computes. A shorter one would leave the callers too little CPU. */
const WORK_MS = 10;
const STORED_WORK_MS = 2;
const STORED_CALLS = 20_000;
const PATIENCE_MS = 1_500;
const CALM_SHARE = 0.6;
const AFTER_MS = 5_000;
const LIGHT_PER_SECOND = 20;
const PLAIN: Manner = { objects: 200, ms: WORK_MS, patienceMs: PATIENCE_MS };

/** The calls per second that 32 patient callers get. */
export async function capacityOf(server: Server, objects: number): Promise<number> {
  const stream = new Stream(server, { ...PLAIN, objects, patienceMs: 30_000 });
  const [fromMs, toMs] = [performance.now() + 1_000, performance.now() + 4_000];
  await inParallel(32, () => (performance.now() < toMs ? stream.call() : undefined));
  return rateOf(stream.calls, fromMs, toMs);
}

/** Offers a multiple of the capacity for `surgeMs`, and then a part of it. */
export async function runSurge(
  server: Server,
  { times, objects, callers, patienceMs = PATIENCE_MS }: Surge,
  { capacity, surgeMs, tell }: { capacity: number; surgeMs: number; tell: Tell },
): Promise<void> {
  const stream = new Stream(server, {
    ...PLAIN,
    objects,
    patienceMs,
    usesClient: callers === "client",
    ...(callers === "crowd" && { addressOf: (at) => `127.1.${(at >> 7) & 255}.${1 + (at & 127)}` }),
  });
  const runsBefore = await stream.runs();
  const endMs = performance.now() + surgeMs;
  await Promise.all([
    stream.offer(times * capacity, (ms) => ms < surgeMs),
    new Promise((resolve) => setTimeout(resolve, surgeMs)).then(() =>
      stream.offer(CALM_SHARE * capacity, (ms) => ms < AFTER_MS),
    ),
  ]);
  const { calls } = stream;
  const goodput = rateOf(calls, endMs - 0.8 * surgeMs, endMs);
  const target = atLeastTimes(times === 3 ? 0.8 : 0.5);
  tell({ bench: "goodput", value: goodput, unit: "/s", ratios: [goodput / capacity], target });
  const lastMs = calls.findLast((call) => latencyOf(call) > PATIENCE_MS)?.startMs ?? 0;
  const recovery = Math.max(0, lastMs - endMs) / 1_000;
  tell({ bench: "recovery", value: recovery, unit: "s", target: below(2, "s") });
  await tellEffects(stream, tell);
  const runs = (await stream.runs()) - runsBefore;
  const wasted = 100 * (1 - calls.filter((call) => call.endMs).length / runs);
  tell({ bench: "wasted", value: wasted, unit: "%", target: below(5, "%") });
}

/** Light callers of the same method beside a client that offers three times the capacity. */
export async function runBesideHeavy(server: Server, capacity: number, tell: Tell): Promise<void> {
  const heavy = new Stream(server, PLAIN);
  await beside(server, tell, () => heavy.offer(3 * capacity, (ms) => ms < 15_000));
  await tellEffects(heavy, tell);
}

/** Light callers while 20,000 calls are stored and worked off. */
export async function runBesideStored(
  server: Server,
  kind: "queued" | "sends",
  tell: Tell,
): Promise<void> {
  const stream = new Stream(server, { ...PLAIN, ms: STORED_WORK_MS });
  const store = async (): Promise<void> => {
    const calls = Array.from({ length: kind === "sends" ? 100 : 1 }, () => stream.next());
    const [{ number, object, ms } = stream.next()] = calls;
    if (kind === "sends") await stream.send("POST", server.pathOf(`of-${number}`, "spread"), calls);
    else
      await stream.send("PUT", `${server.pathOf(object, "work")}/async/${number}`, { number, ms });
    for (const call of calls) call.endMs = performance.now();
  };
  await beside(server, tell, async () => {
    const storeMore = () => (stream.calls.length < STORED_CALLS ? store() : undefined);
    await inParallel(kind === "sends" ? 1 : 32, storeMore);
    await stream.drained();
  });
  await tellEffects(stream, tell);
}

/** A program starts 5,000 calls at once, and waits for them. */
export async function runBurst(server: Server, manner: Partial<Manner>, tell: Tell): Promise<void> {
  const stream = new Stream(server, { ...PLAIN, ms: 1, patienceMs: 120_000, ...manner });
  await Promise.all(Array.from({ length: 5_000 }, () => stream.call()));
  tellFailures(stream, tell);
  await tellEffects(stream, tell);
}

/** Reports whether each acknowledged call has taken effect, and none twice. */
export async function tellEffects(stream: Stream, tell: Tell): Promise<void> {
  const value = await stream.miscounted();
  tell({ bench: "lost-or-doubled", value, unit: "calls", target: exactly(0) });
}

function tellFailures({ calls }: Stream, tell: Tell): void {
  const value = calls.filter(({ endMs }) => endMs === undefined).length;
  tell({ bench: "failed", value, unit: "calls", target: exactly(0) });
}

async function beside(server: Server, tell: Tell, load: () => Promise<void>): Promise<void> {
  const light = new Stream(server, { ...PLAIN, objects: 20, ms: 0, addressOf: () => "127.0.0.2" });
  let isOver = false;
  const ended = load().finally(() => (isOver = true));
  await Promise.all([ended, light.offer(LIGHT_PER_SECOND, () => !isOver)]);
  tellFailures(light, tell);
  const latencies = light.calls.map(latencyOf).sort((a, b) => a - b);
  const value = latencies[Math.floor(0.99 * latencies.length)] ?? Number.NaN;
  tell({ bench: "light-p99", value, unit: "ms", target: below(300, "ms") });
  await tellEffects(light, tell);
}

/** Runs loops side by side, each until `next` returns undefined. */
async function inParallel(loops: number, next: () => Promise<void> | undefined): Promise<void> {
  const loop = async (): Promise<void> => {
    for (let work = next(); work !== undefined; work = next()) await work;
  };
  await Promise.all(Array.from({ length: loops }, loop));
}

function latencyOf({ startMs, endMs = Infinity }: Call): number {
  return endMs - startMs;
}

function rateOf(calls: readonly Call[], fromMs: number, toMs: number): number {
  const answers = calls.filter(({ endMs = 0 }) => endMs >= fromMs && endMs < toMs).length;
  return (1_000 * answers) / (toMs - fromMs);
}
