// The export's parts of a volume's observation and of its calls.
import type { Pod } from "kubernetes-types/core/v1.js";

import type { MapVolume } from "#api/rawstor/v1alpha1/index.ts";

/** The objects of an export that exist. */
export interface ObservedExport {
  /** The operator's namespace, which holds the export's objects. */
  readonly namespace: string;
  readonly pod?: Pod;
  readonly accountUid?: string;
  /** Whether its StatefulSet exists, and so may still create a pod. */
  readonly hasWorkload: boolean;
}

/** Generates a pre-shared key, stores it in two Secrets, and records their name in the map. */
export interface CreateExportKey {
  readonly kind: "create-export-key";
  readonly id: string;
  /** The prefix of both Secrets' names. */
  readonly prefix: string;
  /** The RawstorVolume, which owns the Secret for clients. */
  readonly volume: MapVolume;
  /** The export's ServiceAccount, which owns the Secret that the pod mounts. */
  readonly account: MapVolume;
}
