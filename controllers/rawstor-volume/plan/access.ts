// Computes the encryption, limits and export that a volume's map must record. Pure.
import { REASONS, type Quantity } from "#api/meta/index.ts";
import type { MapQos, RawstorMapSpec, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import type { AccessChange } from "#api/workload/rawstor/volume/volume-access.ts";
import {
  changeAccess,
  HEALING_BYTES_PER_SECOND_MIN,
  NEW_ENCRYPTION,
} from "#api/workload/rawstor/volume/volume-access.ts";
import { isLaterStripe } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { parseQuantity, present, type Problem } from "#controllers/objects/index.ts";

/** The lowest rate limit: one block per second. */
const BYTES_PER_SECOND_MIN = 4096;

/** The encryption and rate limits of a new map. */
export function accessOf(volume: RawstorVolume): Pick<RawstorMapSpec, "encryption" | "qos"> {
  const wanted = volume.spec.policy?.encryption;
  const encryption = wanted && { cipher: NEW_ENCRYPTION.cipher, secretRef: wanted.secretRef };
  return present({ encryption, qos: qosOf(volume) });
}

/** The changes that one map of the volume needs. */
export function accessChanges(volume: RawstorVolume, map: RawstorMapSpec): readonly AccessChange[] {
  const { secretRef } = volume.spec.policy?.encryption ?? {};
  const qos = isLaterStripe(map) ? undefined : qosOf(volume);
  const bytesPerSecond = rateOf(volume.spec.healingBytesPerSecond);
  const wanted: readonly AccessChange[] = [
    secretRef === undefined ? { kind: "secret" } : { kind: "secret", secretRef },
    qos === undefined ? { kind: "qos" } : { kind: "qos", qos },
    bytesPerSecond === undefined ? { kind: "healing" } : { kind: "healing", bytesPerSecond },
  ];
  return wanted.filter((change) => changeAccess(map, change) !== undefined);
}

/** Why the spec cannot be served, with this map if there is one. */
export function accessProblem(
  volume: RawstorVolume,
  map: RawstorMapSpec | undefined,
): Problem | undefined {
  const { mode, policy, qos, passphraseChange, healingBytesPerSecond } = volume.spec;
  if (
    passphraseChange !== undefined &&
    (mode === "Immutable" || policy?.encryption === undefined)
  ) {
    const message =
      "only a volume with mode Mutable and spec.policy.encryption can change its passphrase: " +
      "remove this field";
    return { reason: REASONS.Invalid, path: "spec.passphraseChange", message };
  }
  const healing = rateOf(healingBytesPerSecond) ?? HEALING_BYTES_PER_SECOND_MIN;
  if (healing < HEALING_BYTES_PER_SECOND_MIN || !Number.isSafeInteger(healing)) {
    const message = `${String(healingBytesPerSecond)} is no rate from 1Mi to 7Pi, such as 200Mi`;
    return { reason: REASONS.Invalid, path: "spec.healingBytesPerSecond", message };
  }
  // The chunks of an immutable volume are encrypted in another way; see immutable.ts.
  if (mode === "Immutable") return undefined;
  const rate = qosOf(volume)?.bytesPerSecond ?? BYTES_PER_SECOND_MIN;
  if (rate < BYTES_PER_SECOND_MIN || !Number.isSafeInteger(rate)) {
    const message = `${String(qos?.bytesPerSecond)} is no rate from 4Ki to 7Pi, such as 100Mi`;
    return { reason: REASONS.Invalid, path: "spec.qos.bytesPerSecond", message };
  }
  const isWanted = policy?.encryption !== undefined;
  if (isWanted && volume.spec.export?.nbd !== undefined) {
    const message =
      "a volume with spec.policy.encryption cannot be exported, because its key stays on the " +
      "nodes that mount it: remove spec.export";
    return { reason: REASONS.Invalid, path: "spec.export.nbd", message };
  }
  if (map === undefined || isWanted === (map.encryption !== undefined)) return undefined;
  const message = isWanted
    ? "its RawstorMap is not encrypted: the data is plain, or the CRD of RawstorMap is outdated. " +
      "Upgrade the CRDs, and copy the data into a new volume"
    : "the data of this volume is encrypted: create the RawstorVolume again with this field";
  return { reason: REASONS.Invalid, path: "spec.policy.encryption", message };
}

function qosOf({ spec }: RawstorVolume): MapQos | undefined {
  const { iops, bytesPerSecond: rate } = spec.qos ?? {};
  if (rate === undefined) return iops === undefined ? undefined : { iops };
  return present({ iops, bytesPerSecond: rateOf(rate) });
}

/** Converts a rate to whole bytes per second; 0 for an invalid quantity. */
function rateOf(rate: Quantity | undefined): number | undefined {
  if (rate === undefined) return undefined;
  return Number((parseQuantity(rate)?.nano ?? 0n) / 1_000_000_000n);
}
