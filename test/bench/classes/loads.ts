// The loads with their targets, and one run of a load.
import { randomBytes, randomInt, randomUUID } from "node:crypto";
import { join } from "node:path";

import { Pool } from "undici";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";

import type { CounterMethod, Server } from "./server.ts";

/** The calls of a run. */
export interface Load {
  readonly method: CounterMethod;
  /** Every call has an idempotency key of its own. */
  readonly keyed?: boolean;
  readonly callers: number;
  /** 0 gives every call a new object. */
  readonly objects: number;
}

/** A row of the benchmark's table. */
export interface NamedLoad extends Load {
  readonly name: string;
  /** Processes of each server that store the data. */
  readonly members: number;
  /** The class has a rule, and every call a token. */
  readonly hasRule?: boolean;
  /** The least ratio of our rate to that of each peer, or of a commit that runs beside ours. */
  readonly targets: Readonly<Record<string, number>>;
}

const ONE = { method: "add", keyed: true, callers: 1, objects: 200 } as const;
const MANY = { ...ONE, callers: 64 };
const BUSY = { ...MANY, objects: 1 };

/** Most calls are keyed, because the typed client sends a key with every call. */
export const LOADS: readonly NamedLoad[] = [
  { name: "one-caller", members: 1, ...ONE, targets: { workerd: 0.8 } },
  { name: "keyed", members: 1, ...MANY, targets: { workerd: 2 } },
  { name: "busy-object", members: 1, ...BUSY, targets: { workerd: 1.5 } },
  { name: "durable-one-caller", members: 1, ...ONE, method: "steps", targets: {} },
  { name: "durable", members: 1, ...MANY, method: "steps", targets: {} },
  { name: "unkeyed", members: 1, ...MANY, keyed: false, targets: {} },
  { name: "read", members: 1, ...MANY, method: "read", keyed: false, targets: {} },
  { name: "one-caller", members: 3, ...ONE, targets: { Restate: 2 } },
  { name: "keyed", members: 3, ...MANY, targets: { Restate: 3.5, e8df070db: 2.5 } },
  { name: "real", members: 3, ...MANY, method: "post", hasRule: true, targets: { e8df070db: 2 } },
  { name: "busy-object", members: 3, ...BUSY, targets: { Restate: 2 } },
  {
    name: "workflow",
    members: 3,
    ...MANY,
    method: "order",
    objects: 0,
    targets: { Restate: 1.2, "7ae96462": 0.9 },
  },
  {
    name: "nested",
    members: 3,
    ...MANY,
    method: "nested",
    objects: 0,
    targets: { "7ae96462": 0.7 },
  },
];

/** The result of wrk. */
export interface Calls {
  readonly operations: number;
  readonly seconds: number;
}

/** The figures of one timed run. */
export interface Run {
  readonly perSecond: number;
  /** CPU time per call, by the name of the process. */
  readonly cpuMicros: ReadonlyMap<string, number>;
  /** Calls per second of the CPU time of all processes. */
  readonly perCpuSecond: number;
  /** Acknowledged writes that the counters do not show. */
  readonly lost: number;
}

/** Runs wrk once. Throws if a call failed, or if none was answered. */
export async function makeCalls(server: Server, load: Load, runSeconds: number): Promise<Calls> {
  const { method, callers, objects } = load;
  const flags = ["-t1", `-c${callers}`, `-d${runSeconds}s`, "--timeout=30s"];
  for (const header of Object.entries(server.headers)) flags.push("-H", header.join(": "));
  const script = ["-s", join(import.meta.dirname, "load.lua"), server.url];
  const argv = ["wrk", ...flags, ...script, "--", server.pathOf("o%s", method), `${objects}`];
  // Restate refuses a key for a workflow, whose id serves as one.
  const isKeyed = load.keyed === true && (method !== "order" || server.name !== "Restate");
  argv.push(`-${randomBytes(8).toString("hex")}-`, `${isKeyed}`);
  const { stdout } = await check(hostRunner, argv);
  const { operations, seconds, failed } = JSON.parse(
    stdout.trimEnd().split("\n").at(-1) ?? "",
  ) as Record<"operations" | "seconds" | "failed", number>;
  if (failed > 0 || operations === 0) {
    throw new Error(`${server.name}: ${failed} of ${operations} calls failed`);
  }
  return { operations, seconds };
}

/**
 * Makes calls to one of our servers for this long, and returns their number. Unlike wrk, it waits
 * for the last answers, so that all work of the server belongs to counted calls.
 */
export async function makeWholeCalls(server: Server, load: Load, ms: number): Promise<number> {
  const { method, keyed, callers, objects } = load;
  const pool = new Pool(server.url);
  const endMs = performance.now() + ms;
  let calls = 0;
  const repeat = async (): Promise<void> => {
    do {
      const id = randomUUID();
      const path = server.pathOf(`o${objects === 0 ? id : randomInt(objects) + 1}`, method);
      const headers = Object.entries(server.headers).flat();
      if (keyed === true) headers.push("idempotency-key", id);
      if (method === "order") headers.push("content-type", "application/json");
      const body = method === "order" ? '{"number":20}' : null;
      const answer = await pool.request({ method: "POST", path, headers, body });
      const text = await answer.body.text();
      if (answer.statusCode !== 200) throw new Error(`${path}: ${answer.statusCode} ${text}`);
      calls += 1;
    } while (performance.now() < endMs);
  };
  await Promise.all(Array.from({ length: callers }, repeat)).finally(() => pool.destroy());
  return calls;
}

/** Measures one run, and compares the counters with the acknowledged writes. */
export async function runLoad(server: Server, load: Load, runSeconds: number): Promise<Run> {
  const counters = writesCounters(load) ? load.objects : 0;
  const sumBefore = await server.sum(counters);
  const cpuBefore = server.cpuSeconds();
  const { operations, seconds } = await makeCalls(server, load, runSeconds);
  const cpu = [...server.cpuSeconds()].map(
    ([name, used]) => [name, ((used - (cpuBefore.get(name) ?? 0)) * 1e6) / operations] as const,
  );
  // Calls that were in flight at the end may be counted too.
  const counted = (await server.sum(counters)) - sumBefore;
  return {
    perSecond: operations / seconds,
    cpuMicros: new Map(cpu),
    perCpuSecond: 1e6 / cpu.reduce((sum, [, micros]) => sum + micros, 0),
    lost: counters === 0 ? 0 : Math.max(0, operations - counted),
  };
}

/** Whether each call of the load increments a counter. */
export function writesCounters({ method }: Load): boolean {
  return method === "add" || method === "steps" || method === "post";
}
