// Decides whether the targets may hold data of a store that the cluster does not know of. Pure.
//
// After the loss of etcd, a store from Git looks new. Only the disks can tell that it is not, so it
// neither starts empty nor recovers its index until every volume on them has a map.
import { ANNOTATIONS, REASONS } from "#api/meta/index.ts";
import type { S3Store } from "#api/rawstor/v1alpha1/index.ts";
import { counted } from "#controllers/objects/index.ts";

import type { Trouble } from "./model.ts";

/** A target that has not served by this age is broken, and no longer holds up a new store. */
const TARGET_START_MS = 300_000;

/** The page with the steps of a recovery. */
export const RUNBOOK = "docs/runbooks/lost-s3-index.md";

/** One OstTarget. */
export interface ObservedTarget {
  readonly name: string;
  readonly createdMs: number;
  readonly isReady: boolean;
  /** Its disk belongs to another target or cluster. */
  readonly isWrongDisk: boolean;
  /** The copies of volumes on its disk; 0 if it does not report them. */
  readonly storedCopies: number;
  /** The copies that RawstorMaps place on it. */
  readonly mappedCopies: number;
}

/** All targets, and the volumes of one store. */
export interface ObservedDisks {
  readonly targets: readonly ObservedTarget[];
  /** The master Secret exists, and the operator has not generated it. */
  readonly isMasterRestored: boolean;
  /** The ids in the names of the store's journal volumes, sorted. */
  readonly journals: readonly string[];
  /** The RawstorVolumes that were created for retained maps and are not allocated yet. */
  readonly adopting: readonly string[];
  /** `mds reconstruct` has stored only some of the store's maps. */
  readonly isIncomplete: boolean;
  /** Some of the store's maps may come from a backup of etcd. */
  readonly isPaused: boolean;
}

/** Why the disks may hold unknown volumes of the store; undefined if nothing suggests that. */
export function unknownData(
  store: S3Store,
  disks: ObservedDisks,
  nowMs: number,
): Trouble | undefined {
  if (store.metadata.annotations?.[ANNOTATIONS.skipDiskCheck] === "true") return undefined;
  const doubt = doubtOf(disks, nowMs);
  if (doubt === undefined) return undefined;
  const message =
    `the store waits until it is known what the disks hold: ${doubt}. After a loss of etcd, ` +
    `follow ${RUNBOOK}; to go on without that data, annotate the store with ` +
    `${ANNOTATIONS.skipDiskCheck}=true`;
  return { reason: REASONS.WaitingForData, message };
}

function doubtOf({ targets, isMasterRestored }: ObservedDisks, nowMs: number): string | undefined {
  for (const { name, storedCopies, mappedCopies, ...target } of targets) {
    if (storedCopies > mappedCopies) {
      const volumes = counted(storedCopies - mappedCopies, "volume");
      return `OstTarget ${name} holds ${volumes} without a RawstorMap`;
    }
    if (target.isReady || mappedCopies > 0) continue;
    if (target.isWrongDisk) return `OstTarget ${name} has a disk of another target or cluster`;
    const isStarting = nowMs - target.createdMs < TARGET_START_MS;
    if (isStarting || isMasterRestored) return `OstTarget ${name} is not ready`;
  }
  return targets.some(({ isReady }) => isReady) ? undefined : "no OstTarget is ready";
}
