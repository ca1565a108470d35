// A copy of a volume with its layers on a real ost, for the tests and the benchmark of layers.
import { assert } from "#api/base/index.ts";
import type { OstStatus } from "#api/workload/rawstor/ost.ts";
import { waitUntil } from "#test/support/wait.ts";
import type {
  ObjectId,
  TargetLayer,
  TargetLayers,
  TargetObject,
  VolumeTarget,
} from "#workloads/core/rawstor/ost/index.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";
import { connectVolumeTarget } from "#workloads/rawstor/index.ts";

import { KEY, keyFile, startOst, type OstProcess, type Scratch } from "./ost-process.ts";

/** The id of the volume and of its object. */
export const ID = "0190aaaa-bbbb-7ccc-8ddd-000000000001" as ObjectId;

/** A connection with its object and layers. */
export interface Copy {
  readonly target: VolumeTarget;
  readonly object: TargetObject;
  readonly layers: TargetLayers;
}

/** Starts an ost that serves volumes and `/status`. */
export function startTarget(
  scratch: Scratch,
  dataDir: string,
  args: readonly string[] = [],
): Promise<OstProcess> {
  const key = keyFile(scratch.folder());
  return startOst({
    dataDir,
    args: ["--key-file", key, "--health-listen", "127.0.0.1:0", ...args],
  });
}

/** Connects as a client of a volume, by default of {@link ID} and with epoch 1. */
export async function connect(
  port: number,
  { volume = ID, epoch = 1, client = "node-1" } = {},
): Promise<Omit<Copy, "object">> {
  const address = { host: "127.0.0.1", port };
  const key = volumeKeyOf(KEY, volume);
  const target = await connectVolumeTarget({ address, volume, key, client, epoch });
  assert(target.layers !== undefined, "the target serves layers");
  return { target, layers: target.layers };
}

/** Opens the object; with a size, it installs epoch 1 and allocates the object first. */
export async function openCopy(port: number, sizeBytes?: number): Promise<Copy> {
  const { target, layers } = await connect(port);
  if (sizeBytes !== undefined) {
    await target.install(1, {});
    await target.allocate(ID, sizeBytes);
  }
  const object = await target.open(ID);
  assert(object !== undefined, "the object is there");
  return { target, object, layers };
}

/** Opens a layer that must be there. */
export async function openLayer(layers: TargetLayers, name: string): Promise<TargetLayer> {
  const layer = await layers.open(ID, name);
  assert(layer !== undefined, `layer ${name} is there`);
  return layer;
}

/** Resolves when no layer is being deleted. */
export async function deletionsEnded(layers: TargetLayers): Promise<void> {
  const isDone = async () => (await layers.list(ID)).every(({ state }) => state !== "deleting");
  await waitUntil(isDone, { what: "the end of the deletions", deadlineMs: 60_000, intervalMs: 10 });
}

/** The first blocks as one letter each: the block's first byte, or a dot for zeros. */
export async function textOf(from: Pick<TargetLayer, "read">, blocks: number): Promise<string> {
  const data = await from.read(0, blocks * 4096);
  const letters = Array.from({ length: blocks }, (_, block) => data[block * 4096] ?? 0);
  return String.fromCharCode(...letters).replaceAll("\0", ".");
}

/** The answer of `/status`. */
export async function statusOf({ healthPort }: OstProcess): Promise<OstStatus> {
  const response = await fetch(`http://127.0.0.1:${String(healthPort)}/status`);
  return (await response.json()) as OstStatus;
}
