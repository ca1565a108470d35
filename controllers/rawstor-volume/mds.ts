// Whether mds is available, read from its pods.
import type { Pod } from "kubernetes-types/core/v1.js";

import { LABELS } from "#api/meta/index.ts";
import { KINDS, type Live, type Reader } from "#controllers/runtime/index.ts";

const MDS_NAME = "rawstor-mds";

/** Selects the pods of mds. */
export const MDS_SELECTOR = `${LABELS.name}=${MDS_NAME}`;

/** Whether the Service of mds sends requests to this pod. */
export function isServing({ metadata, status }: Live<Pod>): boolean {
  const ready = status?.conditions?.find(({ type }) => type === "Ready");
  return ready?.status === "True" && metadata.deletionTimestamp === undefined;
}

/** Whether no pod of mds serves. */
export function isMdsAway(reader: Reader): boolean {
  return !reader.list(KINDS.Pod, { labels: { [LABELS.name]: MDS_NAME } }).some(isServing);
}
