// Records a volume with snapshots and an encrypted one: the disk of the target, and the map.
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type * as Access from "#api/workload/rawstor/volume/volume-access.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { waitUntil } from "#test/support/wait.ts";
import type * as Rawstor from "#workloads/rawstor/index.ts";

import type * as Beds from "../../mds/volume-bed.ts";
import { scratch } from "../../odgm/support/odgm-process.ts";
import { importFrom } from "./archives.ts";

/** The size of both volumes. */
export const SIZE_BYTES = 4 << 20;
/** The keys of the encrypted volume. */
export const KEYS = { secret: { key: "open sesame" } };
/**
 * These writes overlap, and begin and end inside blocks. The snapshot `after-N` follows write N.
 */
const WRITES = ["first", "second", "third"].map((text, at) => {
  return { offset: 1_000 + at * 5_000, bytes: Buffer.alloc(9_000, text) };
});

/** Returns the volume's content after `count` writes, or after all writes by default. */
export function contentAfter(count: number = WRITES.length): Buffer {
  const content = Buffer.alloc(SIZE_BYTES);
  for (const { offset, bytes } of WRITES.slice(0, count)) bytes.copy(content, offset);
  return content;
}

/** Returns a folder with `data` and `map.json`, written by the release at `root`. */
export async function recordWholeVolume(
  root: string,
  kind: "snapshots" | "encrypted",
): Promise<string> {
  const { ID, startVolumeBed } = await importFrom<typeof Beds>(
    root,
    "test/conformance/mds/volume-bed.ts",
  );
  const { openVolume } = await importFrom<typeof Rawstor>(root, "workloads/rawstor/index.ts");
  const { NEW_ENCRYPTION } = await importFrom<typeof Access>(
    root,
    "api/workload/rawstor/volume/volume-access.ts",
  );
  const bed = await startVolumeBed(1, SIZE_BYTES);
  const snapshot = async (id: string): Promise<void> => {
    await bed.store.change(ID, { kind: "request-snapshot", snapshot: { id, name: id } });
    const isReady = (): boolean => snapshotOf(bed.spec(), id)?.state === "Ready";
    await waitUntil(isReady, { what: `the snapshot ${id}`, deadlineMs: 60_000 });
  };
  try {
    if (kind === "encrypted") {
      bed.store.map = { ...bed.store.map, spec: { ...bed.spec(), encryption: NEW_ENCRYPTION } };
    }
    const keys = kind === "encrypted" ? KEYS : {};
    const volume = await openVolume({ mds: bed.mds, volumeId: ID, node: "t0", keys });
    for (const [at, { offset, bytes }] of WRITES.entries()) {
      if (kind === "snapshots" && at > 0) await snapshot(`after-${at}`);
      await volume.write(offset, bytes, { sync: true });
    }
    await volume.close();
    await bed.targets[0]?.stop();
    const folder = scratch();
    cpSync(join(bed.folder, "t0", "data"), join(folder, "data"), { recursive: true });
    writeFileSync(join(folder, "map.json"), JSON.stringify(bed.spec()));
    return folder;
  } finally {
    await bed.stop();
  }
}
