// The volumes that whole-volumes.ts has recorded, under today's target, mds and client.
import { readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";

import { afterEach, describe, expect, it } from "@jest/globals";

import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { LATER_RELEASES, type Release } from "#test/support/releases.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { openVolume, type VolumeKeys } from "#workloads/rawstor/index.ts";
import { connectWith } from "#workloads/rawstor/volume/open-volume.ts";

import { ID, keyOf, startVolumeBed, type VolumeBed } from "../../mds/volume-bed.ts";
import { unpack } from "./archives.ts";
import { contentAfter, KEYS, SIZE_BYTES } from "./whole-volumes.ts";

let bed: VolumeBed;
let address: string;

afterEach(() => bed.stop());

/** Starts a new bed, with the recorded disk and map in place of its own. */
async function serve(release: Release, name: string): Promise<void> {
  bed = await startVolumeBed(1, SIZE_BYTES);
  address = bed.spec().copies[0]?.address ?? "";
  const [folder, disk] = [unpack(release, name, bed.folder), join(bed.folder, "t0", "data")];
  await bed.targets[0]?.stop();
  await rm(disk, { recursive: true });
  await rename(join(folder, "data"), disk);
  const spec = JSON.parse(await readFile(join(folder, "map.json"), "utf8")) as RawstorMapSpec;
  const copies = spec.copies.map((copy) => ({ ...copy, address }));
  bed.store.map = { ...bed.store.map, spec: { ...spec, copies } };
  await bed.targets[0]?.start();
}

/** Compares every byte, overwrites some, and compares again. */
async function expectVolume(keys: VolumeKeys): Promise<void> {
  const volume = await openVolume({ mds: bed.mds, volumeId: ID, node: "t0", keys });
  try {
    const want = contentAfter();
    expect(want.equals(await volume.read(0, SIZE_BYTES))).toBe(true);
    await volume.write(2_000, Buffer.alloc(6_000, "today"), { sync: true });
    expect(want.fill("today", 2_000, 8_000).equals(await volume.read(0, SIZE_BYTES))).toBe(true);
  } finally {
    await volume.close();
  }
}

describe.each(LATER_RELEASES)("a volume of %s", (release) => {
  it("keeps its snapshots through a new write", async () => {
    await serve(release, "snapshots");
    await expectVolume({});
    const volume = ID as ObjectId;
    const target = await connectWith(() => keyOf(ID))({
      address,
      volume,
      client: "reader",
      epoch: 0,
    });
    try {
      for (const count of [1, 2]) {
        const { state, layer = "" } = snapshotOf(bed.spec(), `after-${count}`) ?? {};
        expect(state).toBe("Ready");
        const found = await (await target.layers?.open(volume, layer))?.read(0, SIZE_BYTES);
        expect(contentAfter(count).equals(found ?? new Uint8Array())).toBe(true);
      }
    } finally {
      target.close();
    }
  });

  it("is decrypted with its passphrase, and with no other", async () => {
    await serve(release, "encrypted");
    await expect(expectVolume({ secret: { key: "other" } })).rejects.toThrow("the key is wrong");
    await expectVolume(KEYS);
  });
});
