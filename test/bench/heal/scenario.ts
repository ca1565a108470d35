// Creates volumes with two and three copies in turn, writes to each, kills a target that holds a
// copy of nearly all, and watches the maps until every volume is whole and the target is forgotten.
// Segments all have three copies, and must also be sealed and readable afterwards.
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import type { RawstorMap, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { OST_TARGET, RAWSTOR_VOLUME } from "#api/rawstor/v1alpha1/index.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { KubeMaps } from "#workloads/mds/maps.ts";
import { openVolume } from "#workloads/rawstor/volume/open-volume.ts";

import { SegmentMarks } from "./segment-marks.ts";
import { LOST, World, type Usage } from "./world.ts";

const VOLUMES = { ...RAWSTOR_VOLUME, namespace: "default" };
const CLIENTS = 8;
const REPORT_INTERVAL_MS = 5_000;

interface Scenario {
  readonly volumes: number;
  readonly mdsCount: number;
  readonly segments?: boolean;
}

/** Measurements from the loss of the target until the last volume has healed. */
export interface Healing {
  /** Volumes that had a copy on the lost target. */
  readonly degraded: number;
  readonly seconds: number;
  /** The most volumes that mds held at one time. */
  readonly repairsMax: number;
  /** Volumes with one copy left whose repair began after that of a volume with two. */
  readonly overtaken: number;
  /** Copies whose file lacks what was written to the volume. */
  readonly badCopies: number;
  readonly operator: Usage;
  readonly mds: Usage;
}

/** Runs the scenario on a control plane of its own. Throws if the volumes do not heal. */
export async function heal(
  { volumes, mdsCount, segments = false }: Scenario,
  progress: (text: string) => void,
): Promise<Healing> {
  const world = new World();
  let marks: SegmentMarks | undefined;
  try {
    const maps = await world.start(mdsCount);
    if (segments) marks = await SegmentMarks.open(world.mdsAddress);
    const until = (what: string, isDone: (map: RawstorMap) => boolean): Promise<true> =>
      waitUntil(
        async () => {
          await world.reportTargets();
          const count = maps.list().filter(isDone).length;
          progress(`${what}: ${count} of ${volumes}`);
          return count === volumes;
        },
        { what, deadlineMs: 240_000 + volumes * 1_000, intervalMs: REPORT_INTERVAL_MS },
      );
    await world.reportTargets();
    await inParallel([...Array(volumes).keys()], (at) => createVolume(world, at, segments));
    await until("allocated", ({ spec }) => spec.copies.every(({ disk }) => disk !== undefined));
    await inParallel(maps.list(), (map) => marks?.write(map, markOf(map)) ?? writeMark(world, map));
    await until("written", ({ spec }) => spec.epoch > 1 && spec.lease === undefined);

    const degraded = maps.list().filter(isOnLost).length;
    const before = { operator: world.usageOf("operator"), mds: world.usageOf("mds") };
    const repairs = watchRepairs(maps);
    const startMs = performance.now();
    await world.loseTarget();
    await until("healed", isWhole);
    const seconds = Math.round((performance.now() - startMs) / 1_000);
    await world.api.deleteClusterCustomObject({ ...OST_TARGET, name: LOST });
    await until("forgotten", (map) => !isOnLost(map));
    await waitUntil(() => areAllRedundant(world), {
      what: "every RawstorVolume to be Redundant",
      deadlineMs: 240_000,
      intervalMs: REPORT_INTERVAL_MS,
    });
    const since = (program: "operator" | "mds"): Usage => {
      const { cpuMs, peakMiB } = world.usageOf(program);
      return { cpuMs: cpuMs - before[program].cpuMs, peakMiB };
    };
    const usage = { operator: since("operator"), mds: since("mds") };
    await inParallel(maps.list(), async (map) => await marks?.check(map, markOf(map)));
    return { degraded, seconds, ...repairs, badCopies: await countBad(world, maps), ...usage };
  } catch (cause: unknown) {
    for (const name of world.mdsAddress === "" ? [] : ["operator", "mds-0"]) {
      progress(`log of ${name}:\n${world.logOf(name).slice(-3_000)}`);
    }
    throw cause;
  } finally {
    marks?.close();
    await world.stop();
  }
}

async function createVolume({ api }: World, at: number, isSegment: boolean): Promise<void> {
  const policy = { redundancy: { copies: isSegment ? 3 : 2 + (at % 2) } };
  const spec = { size: "64Ki", mode: isSegment ? "Immutable" : "Mutable", policy };
  const head = { apiVersion: "rawstor.io/v1alpha1", kind: "RawstorVolume" };
  const body = { ...head, metadata: { name: `v${at}` }, spec };
  await api.createNamespacedCustomObject({ ...VOLUMES, body });
}

function markOf({ metadata }: RawstorMap): Buffer {
  return Buffer.alloc(4096, `data of ${metadata.name}`);
}

async function writeMark({ mdsAddress: mds }: World, map: RawstorMap): Promise<void> {
  const device = await openVolume({ mds, volumeId: map.metadata.name ?? "", node: "client" });
  await device.write(0, markOf(map), { sync: true });
  await device.close();
}

function isOnLost({ spec }: RawstorMap): boolean {
  return spec.copies.some(({ target }) => target === LOST);
}

function isWhole({ spec }: RawstorMap): boolean {
  const current = spec.copies.filter(({ target, state }) => target !== LOST && state === "Current");
  return current.length === spec.policy.copies && spec.lease === undefined;
}

async function areAllRedundant({ api }: World): Promise<boolean> {
  const { items } = (await api.listNamespacedCustomObject(VOLUMES)) as { items: RawstorVolume[] };
  return items.every(({ status }) =>
    status?.conditions?.some((one) => one.type === "Redundant" && one.status === "True"),
  );
}

/** Follows the leases of mds. The returned counts are updated in place. */
function watchRepairs(maps: KubeMaps): Pick<Healing, "repairsMax" | "overtaken"> {
  const counts = { repairsMax: 0, overtaken: 0 };
  const held = new Set<string>();
  const begun = new Set<string>();
  let hasSaferBegun = false;
  maps.watch((id) => {
    const spec = maps.get(id)?.spec;
    if (spec?.lease === undefined) return void held.delete(id);
    counts.repairsMax = Math.max(counts.repairsMax, held.add(id).size);
    if (begun.has(id)) return;
    begun.add(id);
    if (spec.policy.copies > 2) hasSaferBegun = true;
    else if (hasSaferBegun) counts.overtaken += 1;
  });
  return counts;
}

async function countBad({ targets }: World, maps: KubeMaps): Promise<number> {
  let bad = 0;
  for (const map of maps.list()) {
    for (const { target } of map.spec.copies) {
      const path = join(targets.get(target)?.dataDir ?? "", "objects", map.metadata.name ?? "");
      if (!(await readFile(path)).includes(markOf(map))) bad += 1;
    }
  }
  return bad;
}

async function inParallel<T>(items: readonly T[], run: (item: T) => Promise<void>): Promise<void> {
  const left = items.values();
  const work = async (): Promise<void> => {
    for (const item of left) await run(item);
  };
  await Promise.all(Array.from({ length: CLIENTS }, work));
}
