// How the CSI driver and the operator recognize the RawstorVolume of a claim. Its data belongs to
// the PersistentVolume: deleting the RawstorVolume keeps it, whatever `deletionPolicy` says, unless
// the driver has marked it.
import { ANNOTATIONS, LABELS } from "../../meta/index.ts";
import type { RawstorMapSpec } from "../../rawstor/v1alpha1/index.ts";

import { CSI_DRIVER_NAME } from "./csi.ts";

type Texts = Readonly<Record<string, string>>;

interface Metadata {
  readonly uid?: string;
  readonly labels?: Texts;
  readonly annotations?: Texts;
}

/** Key of a volume's CSI context with the name of its RawstorMap. */
export const MAP_ATTRIBUTE = "volumeId";

/** Labels and annotations of the RawstorVolume of this claim. */
export function claimVolumeMetadata(claim: string): {
  readonly labels: Texts;
  readonly annotations: Texts;
} {
  return {
    labels: { [LABELS.managedBy]: CSI_DRIVER_NAME },
    annotations: { [ANNOTATIONS.claim]: claim },
  };
}

/**
 * Whether the volume belongs to a claim. The label or the annotation is enough, because backup and
 * GitOps tools overwrite the label.
 */
export function isClaimVolume({ labels, annotations }: Metadata): boolean {
  return (
    labels?.[LABELS.managedBy] === CSI_DRIVER_NAME || annotations?.[ANNOTATIONS.claim] !== undefined
  );
}

/** Whether the driver has marked this very object; a copy from a backup has another uid. */
export function isDataDeleted({ uid, annotations }: Metadata): boolean {
  return uid !== undefined && annotations?.[ANNOTATIONS.deleteData] === uid;
}

/** Whether the volume is still being created or filled, so that no claim can be bound to it yet. */
export function isIncomplete({ epoch, source }: RawstorMapSpec): boolean {
  return epoch === 0 || source !== undefined;
}

/** Namespace and name of the RawstorVolume in a CSI volume id; undefined for other ids. */
export function parseVolumeHandle(
  handle: string,
): { readonly namespace: string; readonly name: string } | undefined {
  const [, namespace, name] = /^([a-z0-9-]+)\/([a-z0-9][a-z0-9.-]*)$/.exec(handle) ?? [];
  return namespace === undefined || name === undefined ? undefined : { namespace, name };
}
