// Reads the encryption and the limits of a volume from the map that mds sends.
import type { VolumeMap } from "#api/gen/rawstor-mds_pb.ts";
import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { NEW_ENCRYPTION } from "#api/workload/volume-access.ts";

/** The fields are absent for a volume that has neither. */
export function accessIn(map: VolumeMap): Pick<RawstorMapSpec, "encryption" | "qos"> {
  const { encryption, iopsMax, bytesPerSecondMax } = map;
  const { cipher } = NEW_ENCRYPTION;
  const wrappedKey = encryption?.wrappedKey ?? "";
  const qos = {
    ...(iopsMax === 0 ? {} : { iops: iopsMax }),
    ...(bytesPerSecondMax === 0n ? {} : { bytesPerSecond: Number(bytesPerSecondMax) }),
  };
  return {
    ...(encryption === undefined
      ? {}
      : { encryption: wrappedKey === "" ? NEW_ENCRYPTION : { cipher, wrappedKey } }),
    ...(Object.keys(qos).length === 0 ? {} : { qos }),
  };
}
