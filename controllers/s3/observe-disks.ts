// Reads what the caches know about the data of a store on the targets.
import { ANNOTATIONS, conditions, LABELS, MANAGED_BY, REASONS } from "#api/meta/index.ts";
import type { OstTarget, RawstorMap, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { OST_TARGET, RAWSTOR_MAP, RAWSTOR_VOLUME } from "#api/rawstor/v1alpha1/index.ts";
import { isPaused } from "#api/workload/rawstor/volume/volume-pause.ts";
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import { parseJournalVolumeName } from "#api/workload/s3/s3-journal.ts";
import type { Live, Reader, Tally } from "#controllers/runtime/index.ts";
import { defineKind, KINDS } from "#controllers/runtime/index.ts";

import type { ObservedDisks, ObservedTarget } from "./plan/disks.ts";
import { conditionOf, storeNames } from "./plan/model.ts";

/** The kind OstTarget. */
export const TARGETS = defineKind<OstTarget>(OST_TARGET);
/** Volumes, of which those with the label of a store are its segments. */
export const VOLUMES = defineKind<RawstorVolume>(RAWSTOR_VOLUME);
/** Maps, of which those with the label of a store hold segments that have lost their volume. */
export const MAPS = defineKind<RawstorMap>(RAWSTOR_MAP);

const COPIES_BY_TARGET: Tally<RawstorMap> = {
  kind: MAPS,
  name: "copies-by-target",
  amounts: ({ spec }) => spec.copies.map(({ target }) => [target, 1]),
};

/** Reads the targets, and the volumes and maps of one store. */
export function observeDisks(store: string, reader: Reader): ObservedDisks {
  const [namespace, labels] = [S3_NAMESPACE, { [LABELS.s3Store]: store }];
  const volumes = reader
    .list(VOLUMES, { namespace, labels })
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const journals = volumes.flatMap(
    ({ metadata }) => parseJournalVolumeName(metadata.name)?.journal ?? [],
  );
  const maps = volumes.flatMap(
    ({ metadata, spec }) =>
      reader.get(MAPS, { namespace: "", name: spec.volumeId ?? metadata.uid }) ?? [],
  );
  // The cache of maps can show an adoption before the cache of volumes does.
  const unseen = reader
    .list(MAPS, { labels })
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .flatMap(({ spec }) => (spec.volume?.namespace === namespace ? [spec.volume.name] : []))
    .filter((name) => reader.get(VOLUMES, { namespace, name }) === undefined);
  const master = reader.get(KINDS.Secret, { namespace, name: storeNames(store).master });
  const mapped = reader.sums(COPIES_BY_TARGET);
  return {
    targets: reader.list(TARGETS).map((one) => targetOf(one, mapped.get(one.metadata.name) ?? 0)),
    isMasterRestored:
      master !== undefined && master.metadata.labels?.[LABELS.managedBy] !== MANAGED_BY.rawstor,
    journals: [...new Set(journals)].sort(),
    adopting: [...volumes.filter(isAdopting).map(({ metadata }) => metadata.name), ...unseen],
    isIncomplete: maps.some(
      ({ metadata }) => ANNOTATIONS.s3Incomplete in (metadata.annotations ?? {}),
    ),
    isPaused: maps.some(isPaused),
  };
}

function targetOf(target: Live<OstTarget>, mappedCopies: number): ObservedTarget {
  const { metadata, status } = target;
  const ready = conditionOf(target, conditions.READY);
  return {
    name: metadata.name,
    createdMs: Date.parse(metadata.creationTimestamp ?? ""),
    isReady: ready?.status === "True",
    isWrongDisk: ready?.reason === REASONS.WrongDisk,
    storedCopies: status?.volumeCopies ?? 0,
    mappedCopies,
  };
}

function isAdopting(volume: Live<RawstorVolume>): boolean {
  const isAllocated = conditionOf(volume, conditions.ALLOCATED)?.status === "True";
  return volume.spec.volumeId !== undefined && !isAllocated;
}
