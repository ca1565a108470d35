// Plans the next step for the NBD export of a volume. Pure.
//
// The export's pod runs in the operator's namespace, so no tenant gets credentials for mds or the
// targets, and the operator needs no right to create workloads in other namespaces. The map names
// the pod's ServiceAccount, which mds then admits to this volume only.
import { ANNOTATIONS, RAWSTOR_SYSTEM_NAMESPACE, REASONS } from "#api/meta/index.ts";
import type { MapExport, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { unacknowledgedLossOf } from "#api/workload/rawstor/volume/volume-export.ts";
import { stripeIdOf } from "#api/workload/rawstor/volume/volume-stripes.ts";

import type { CreateExportKey, ObservedExport } from "./export-model.ts";
import type { Observed, ObservedVolume, VolumeCall, VolumeDefaults } from "./plan.ts";
import { isReassigned, mapVolumeOf, volumeIdOf } from "./plan.ts";

/** The most characters of the volume's name in a Secret's name, to keep it readable. */
const SECRET_STEM_MAX = 48;

/** The name of the export's StatefulSet, Service and ServiceAccount. */
export function exportNameOf(volume: ObservedVolume): string {
  return `nbd-${volumeIdOf(volume)}`;
}

/** The namespace of exports. */
export function exportNamespaceOf(defaults: VolumeDefaults): string {
  return defaults.namespace ?? RAWSTOR_SYSTEM_NAMESPACE;
}

/** The export's pod as an attachment names it. */
export function exportPodOf(volume: ObservedVolume, { namespace }: ObservedExport): string {
  return `${namespace}/${exportNameOf(volume)}-0`;
}

/**
 * Whether the export's objects should exist now: the volume has its data, and its spec asks for an
 * export.
 */
export function isExportDue(observed: Observed): boolean {
  const { volume, map } = observed;
  const isWanted = volume.spec.export?.nbd !== undefined;
  const isGoing = volume.metadata.deletionTimestamp !== undefined || map?.isGoing === true;
  const { epoch = 0, source } = ownMapOf(observed) ?? {};
  return isWanted && !isGoing && !isReassigned(observed) && epoch > 0 && source === undefined;
}

/** Whether a pod may exist, which needs its ServiceAccount to flush and detach. */
export function isExportRunning(observed: Observed): boolean {
  const { pod, hasWorkload = false } = observed.export ?? {};
  return ownMapOf(observed) !== undefined && (pod !== undefined || hasWorkload);
}

/** The name of the key's Secret; undefined if there is none or it belongs to an earlier account. */
export function exportSecretOf({ volume, map, export: seen }: Observed): string | undefined {
  const secret = map?.spec.export?.secret;
  if (seen?.accountUid === undefined) return undefined;
  return secret?.startsWith(secretPrefixOf(volume, seen.accountUid)) === true ? secret : undefined;
}

/** The number of the loss of writes for which the export refuses clients. */
export function exportLossOf({ map, laterStripes = [] }: Observed): number | undefined {
  return unacknowledgedLossOf([map, ...laterStripes].map((one) => one?.spec.export));
}

/** The changes of maps that the export needs, also while it ends. */
export function planExport(observed: Observed): readonly VolumeCall[] {
  const { volume, export: seen } = observed;
  const first = ownMapOf(observed);
  if (first === undefined || seen === undefined) return [];
  const revocation = planRevocation(volume, first, seen);
  if (!isExportDue(observed)) {
    return isExportRunning(observed) ? revocation : [...revocation, ...admit(observed, undefined)];
  }
  if (seen.accountUid === undefined) return revocation;
  const account = { namespace: seen.namespace, name: exportNameOf(volume), uid: seen.accountUid };
  const admitted = admit(observed, { account: `${account.namespace}/${account.name}` });
  if (exportSecretOf(observed) !== undefined) {
    return [...revocation, ...admitted, ...planAcknowledgement(observed)];
  }
  const key: CreateExportKey = {
    kind: "create-export-key",
    id: volumeIdOf(volume),
    prefix: secretPrefixOf(volume, account.uid),
    volume: mapVolumeOf(volume),
    account,
  };
  return [...revocation, ...admitted, key];
}

/** Why a volume that is being deleted must wait for its export; undefined once that has ended. */
export function exportEnding(
  observed: Observed,
): { reason: string; message: string; calls: readonly VolumeCall[] } | undefined {
  const calls = planExport(observed);
  if (calls.length === 0 && !isExportRunning(observed)) return undefined;
  return { reason: REASONS.Deleting, message: "its NBD export is ending", calls };
}

/**
 * Acknowledges lost writes. The annotation names one loss, so a forgotten one does not cover the
 * next.
 */
function planAcknowledgement(observed: Observed): readonly VolumeCall[] {
  const { volume } = observed;
  const loss = exportLossOf(observed);
  const named = volume.metadata.annotations?.[ANNOTATIONS.acknowledgeLostWrites];
  if (loss === undefined || named !== String(loss)) return [];
  const change = { kind: "acknowledge-loss", loss } as const;
  return [{ kind: "change-map", id: volumeIdOf(volume), change }];
}

function ownMapOf({ volume, map }: Observed): RawstorMapSpec | undefined {
  return map?.spec.volume?.uid === volume.metadata.uid ? map.spec : undefined;
}

/** A new ServiceAccount gets a new key, so removing an export and adding it again replaces it. */
function secretPrefixOf({ metadata }: ObservedVolume, accountUid: string): string {
  const stem = metadata.name.slice(0, SECRET_STEM_MAX).replace(/[.-]+$/, "");
  return `${stem}-nbd-${accountUid.slice(0, 8)}-`;
}

/** Records the account in the maps of all stripes, or removes it. */
function admit(observed: Observed, wanted: MapExport | undefined): readonly VolumeCall[] {
  const { volume, map, laterStripes = [] } = observed;
  const change = wanted === undefined ? {} : { export: wanted };
  return [map, ...laterStripes].flatMap((one, index): readonly VolumeCall[] => {
    if (one === undefined || one.spec.export?.account === wanted?.account) return [];
    const id = stripeIdOf(volumeIdOf(volume), index);
    return [{ kind: "change-map", id, change: { kind: "export", ...change } }];
  });
}

/**
 * Ends the attachment of a pod that has gone without detaching. The revocation fences that pod, so
 * it is safe even if the cache of pods is behind: the pod then restarts and attaches again.
 */
function planRevocation(
  volume: ObservedVolume,
  { attachment }: RawstorMapSpec,
  seen: ObservedExport,
): readonly VolumeCall[] {
  if (attachment?.pod !== exportPodOf(volume, seen)) return [];
  const { node, number } = attachment;
  const { spec, status } = seen.pod ?? {};
  if (spec?.nodeName === node && status?.phase !== "Failed") return [];
  return [{ kind: "change-map", id: volumeIdOf(volume), change: { kind: "revoke", node, number } }];
}
