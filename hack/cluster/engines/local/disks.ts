// How many disks a node has by default.
import type { DiskSpec } from "../../engine.ts";

/**
 * Eight local PVs of 256 MiB, two of 1 GiB, and two raw disks of 512 MiB. The files are sparse, so
 * only written data takes space.
 */
export const DISKS_DEFAULT: Required<DiskSpec> = {
  volumes: 8,
  volumeMib: 256,
  large: 2,
  raw: 2,
  rawMib: 512,
};
