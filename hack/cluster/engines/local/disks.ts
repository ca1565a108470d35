// How many disks a node has by default.
import type { DiskSpec } from "../../engine.ts";

/**
 * Local PVs, eight of 256 MiB and two of 1 GiB, and two raw disks of 512 MiB; sparse, so they cost
 * what is written.
 */
export const DISKS_DEFAULT: Required<DiskSpec> = {
  volumes: 8,
  volumeMib: 256,
  large: 2,
  raw: 2,
  rawMib: 512,
};
