// Reads the encryption, the limits and the export of a volume from the map that mds sends.
import type { Encryption, VolumeMap } from "#api/gen/rawstor-mds_pb.ts";
import type { MapEncryption, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { NEW_ENCRYPTION } from "#api/workload/rawstor/volume/volume-access.ts";

import { parseExport } from "./export-messages.ts";

/** A field is absent if the volume does not use it. */
export function accessIn(
  map: VolumeMap,
): Pick<RawstorMapSpec, "encryption" | "qos" | "export" | "healingBytesPerSecond"> {
  const { encryption, iopsMax, bytesPerSecondMax, healingBytesPerSecond: healing } = map;
  const qos = {
    ...(iopsMax === 0 ? {} : { iops: iopsMax }),
    ...(bytesPerSecondMax === 0n ? {} : { bytesPerSecond: Number(bytesPerSecondMax) }),
  };
  return {
    ...(encryption === undefined ? {} : { encryption: encryptionIn(encryption) }),
    ...(Object.keys(qos).length === 0 ? {} : { qos }),
    ...(map.export === undefined ? {} : { export: parseExport(map.export) }),
    ...(healing === 0n ? {} : { healingBytesPerSecond: Number(healing) }),
  };
}

function encryptionIn(message: Encryption): MapEncryption {
  const { wrappedKey, keyGeneration, secretName: name, secretKey: key } = message;
  return {
    cipher: NEW_ENCRYPTION.cipher,
    ...(wrappedKey === "" ? {} : { wrappedKey }),
    ...(keyGeneration === 0 ? {} : { keyGeneration }),
    ...(name === "" ? {} : { secretRef: key === "" ? { name } : { name, key } }),
  };
}
