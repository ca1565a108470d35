// The files of a TestWorld. Their names are bound to entries as in the cluster, but there is no
// bucket: the URLs lead to a host that cannot exist.
import { blobOwnerOf, isBlobOf, issueBlobName } from "#workloads/core/grid/entries/index.ts";

import type { ObjectRef } from "../api/object-ref.ts";
import type { Upload, UploadWish } from "../api/upload.ts";

const ORIGIN = "https://files.invalid";

/** See `World.signUpload`. */
export function memoryUpload(ref: ObjectRef, key: string, { contentType }: UploadWish): Upload {
  const name = issueBlobName(
    { cls: ref.cls, partition: ref.partition, id: ref.id, key },
    {
      owner: blobOwnerOf(ORIGIN, ""),
      nowMs: Date.now(),
      random: crypto.randomUUID().replaceAll("-", ""),
    },
  );
  const type =
    contentType === undefined || contentType === "" ? "application/octet-stream" : contentType;
  return {
    name,
    url: `${ORIGIN}/${name}`,
    headers: { "content-type": type, "if-none-match": "*" },
  };
}

/** See `World.signDownload`. */
export function memoryUrl(ref: ObjectRef, key: string, name: string): string | undefined {
  const entry = { cls: ref.cls, partition: ref.partition, id: ref.id, key };
  return isBlobOf(entry, name) ? `${ORIGIN}/${name}` : undefined;
}
