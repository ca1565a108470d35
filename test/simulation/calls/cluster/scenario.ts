// The course of a seed: start the cluster, make the calls under faults, wait until all have ended,
// and read what is stored.
import { errorReasons } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { StoreItem } from "#workloads/core/grid/store/index.ts";

import { enter, machine } from "../machine/globals.ts";
import { Kernel } from "../machine/kernel.ts";
import { Network } from "../machine/network.ts";
import { History } from "../program/history.ts";
import type { Stage } from "../program/interpreter.ts";
import { callsOf, type Plan } from "../program/plan.ts";
import { Client } from "./client.ts";
import { Cluster } from "./cluster.ts";
import { Faults } from "./faults.ts";
import { loggerOf } from "./pod.ts";
import { eventually } from "./polling.ts";
import type { Versions } from "./product.ts";

const HOUR_MS = 3_600_000;
const LETTER_MS = 30 * 24 * HOUR_MS;
const ALL_KEYS = { start: Uint8Array.of(0), end: Uint8Array.of(0xff) };
/** A Raft log keeps results until it is compacted. */
const RAFT_LOG_KIND = 0xf0;

/** Runs a plan. With `showsLogs`, the trace includes the warnings of the pods. */
export async function runPlan(
  versions: Versions,
  plan: Plan,
  showsLogs = false,
  director = direct,
): Promise<History> {
  const history = new History();
  const kernel: Kernel = new Kernel(seededRng(plan.seed), (cause) => {
    history.problems.push(`crash: ${kernel.current.name}: ${errorReasons(cause)}`);
    if (showsLogs && cause instanceof Error) history.note(cause.stack ?? "");
  });
  enter({ kernel, network: new Network(kernel) });
  for (const product of new Set([versions.first, versions.own])) {
    product.emptyPools();
    product.purges.areFrequent = plan.hasTinyLimits;
  }
  await kernel
    .run(() => director(versions, plan, history, showsLogs))
    .catch((cause: unknown) => history.problems.push(`ending: ${errorReasons(cause)}`));
  history.note(`end after ${kernel.tasks} tasks`);
  return history;
}

async function direct(
  versions: Versions,
  plan: Plan,
  history: History,
  showsLogs: boolean,
): Promise<void> {
  const { kernel } = machine();
  const calls = plan.requests.flatMap(({ call }) => callsOf(call));
  const stage: Stage = {
    kernel,
    history,
    calls: new Map(calls.map((call) => [call.id, call])),
    reached: new Map(),
    onRun: (run, on) => faults.onRun(run, on),
  };
  const log = loggerOf(showsLogs ? (line) => history.note(line) : undefined);
  const cluster = new Cluster(versions, plan, stage, log);
  const client = new Client(history);
  const faults = new Faults(plan.faults, cluster, client, history);
  await cluster.ready();
  // A member learns from a first answer that its function is a runner. Some seeds start without it.
  if (kernel.rng.next() < 0.8) await Promise.all([client.read(0), client.read(1)]);
  await Promise.all(
    plan.requests.map(async (request) => {
      await kernel.sleep(request.atMs);
      await client.call(request);
      if (kernel.rng.next() < 0.5) await client.read(request.call.object);
    }),
  );
  await settle(client, faults, history);
  // A hanging method ends during the expiry, and must not trigger a write after the final reading.
  faults.disarm();
  if (plan.awaitsExpiry) await expire(cluster);
}

/** Waits until no disk has the result of a method, after all results and letters have expired. */
export async function expire({ deployments }: Cluster): Promise<void> {
  const { kernel } = machine();
  const disks = deployments.flatMap(({ members }) => members.flatMap(({ disk }) => disk ?? []));
  const isResult = ({ key, value }: StoreItem): boolean =>
    key[5] !== RAFT_LOG_KIND && Buffer.from(value).includes("answeredBy");
  kernel.skip(LETTER_MS);
  await eventually("receipts to disappear", async () => {
    // A receipt whose owner was unreachable is checked again an hour later.
    kernel.skip(2 * HOUR_MS);
    await kernel.sleep(1_500);
    return !disks.some((disk) => disk.scan(ALL_KEYS).some(isResult));
  });
}

/** Reads the final state, in a period without faults, pending calls or activity of methods. */
async function settle(client: Client, faults: Faults, history: History): Promise<void> {
  const objectsOf = (runs: History["runs"]) => [...new Set(runs.map(({ call }) => call.object))];
  const activity = (): number => history.runs.filter(({ call }) => call.id > 0).length;
  try {
    while (faults.active > 0) await machine().kernel.sleep(50);
    await eventually("all calls to end", async () => {
      const before = activity();
      if (faults.active > 0 || (await client.hasPending())) return false;
      const used = objectsOf(history.runs);
      const free = await Promise.all(used.map((object) => client.isFree(object)));
      history.listed = await client.listed();
      for (const object of used) history.objects[object] = await client.stored(object);
      // A call whose client has gone may have ticked a new object meanwhile.
      const isKnown = objectsOf(history.runs).length === used.length;
      const isQuiet = isKnown && activity() === before && faults.active === 0;
      return (
        isQuiet && !free.includes(false) && history.listed.every(({ state }) => state === "dead")
      );
    });
  } catch (cause: unknown) {
    history.listed = await client.listed();
    throw cause;
  } finally {
    for (const { state, path, error } of history.listed) history.note(`${state} ${path}: ${error}`);
    history.objects.forEach(({ log }, object) => history.note(`object ${object} [${log.join()}]`));
  }
}
