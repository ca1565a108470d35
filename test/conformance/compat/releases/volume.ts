// The volume on the recorded disk of format 2.
import type { ObjectId, VolumeId } from "#workloads/core/rawstor/ost/index.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";
import { connectVolumeTarget } from "#workloads/rawstor/index.ts";

import { KEY } from "../../ost/ost-process.ts";

/** The volume's record on the target. */
export const VOLUME = {
  volume: "0190aaaa-0000-7ccc-8ddd-00000000000b" as VolumeId,
  epoch: 3,
  map: { note: "recorded" },
  objects: [{ id: "0190aaaa-bbbb-7ccc-8ddd-000000000004" as ObjectId, sizeBytes: 4 << 20 }],
} as const;

/** The one write to its object; it begins and ends inside a block. */
export const VOLUME_WRITE = { offset: 1_000, bytes: Buffer.alloc(100_000, "0123456") };

/** Connects to the volume on the target at this loopback port. */
export function connectVolume(port: number, epoch = 0): ReturnType<typeof connectVolumeTarget> {
  const { volume } = VOLUME;
  const address = { host: "127.0.0.1", port };
  const key = volumeKeyOf(KEY, volume);
  return connectVolumeTarget({ address, volume, key, client: "node-1", epoch });
}
