// The attachment as targets store it with each epoch. Their records are a second source beside the
// map, which may have been restored from a backup or changed by an older mds.
import { isRecord } from "#api/base/index.ts";
import type { MapAttachment } from "#api/rawstor/v1alpha1/index.ts";
import type { VolumeMapDocument } from "#workloads/core/rawstor/ost/index.ts";

/** The attachment in a stored map; undefined if it has none or a malformed one. */
export function storedAttachment({ attachment }: VolumeMapDocument): MapAttachment | undefined {
  const { node, pod, number } = isRecord(attachment) ? attachment : {};
  if (typeof node !== "string" || typeof number !== "number") return undefined;
  return { node, ...(typeof pod === "string" ? { pod } : {}), number };
}

/**
 * Whether a node may continue its attachment after the client that stored `document`. An attachment
 * without a number began under a release that stored none.
 */
export function mayResume(document: VolumeMapDocument, node: string, number?: number): boolean {
  const stored = storedAttachment(document);
  if (number === undefined) return stored === undefined || stored.node === node;
  return stored?.node === node && stored.number === number;
}
