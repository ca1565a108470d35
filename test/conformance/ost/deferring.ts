// A replica on a real target that defers writes, for the tests of deferred writes and checkpoints.
import { closeSync, openSync, readFileSync, readSync } from "node:fs";
import { join } from "node:path";

import { waitUntil } from "#test/support/wait.ts";
import { REGION_BYTES, type TargetObject } from "#workloads/core/rawstor/ost/index.ts";
import { dataPosition } from "#workloads/ost/disk/layout.ts";

import { ID } from "./layer-copy.ts";

/** The offset of a region. */
export const at = (region: number): number => region * REGION_BYTES;

/** A block of 4 KiB. */
export const block = (value: number): Buffer => Buffer.alloc(4096, value);

/** Writes to the regions 0 and 2, after which the target defers writes. */
export async function enableDeferring(object: TargetObject, dataDir: string): Promise<void> {
  for (const region of [0, 2]) await object.write(at(region), block(1));
  const isEnabled = (): boolean => {
    try {
      return readFileSync(join(dataDir, "failed-syncs"), "utf8").includes("deferred");
    } catch {
      return false; // The file does not exist yet.
    }
  };
  await waitUntil(isEnabled, { what: "the log of deferred writes", deadlineMs: 60_000 });
  await object.flush();
}

/** Returns the first byte of a region, as the target serves it. */
export async function byteOf(object: Pick<TargetObject, "read">, region: number) {
  return (await object.read(at(region), 4096))[0];
}

/** The first byte of a region in the object's file. */
export function storedByteOf(dataDir: string, region: number): number | undefined {
  const fd = openSync(join(dataDir, "objects", ID), "r");
  const byte = Buffer.alloc(1);
  readSync(fd, byte, 0, 1, dataPosition(at(region)));
  closeSync(fd);
  return byte[0];
}
