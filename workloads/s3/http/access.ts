// Checks an access key's permissions on a bucket. A grant names a bucket's id, so it does not hold
// for a later bucket of the same name.
import type { Bucket } from "../store/object-store.ts";
import { S3Error, type Call } from "./call.ts";

/** Whether the caller may read the bucket, or also write it. */
export function isGranted(call: Call, bucket: Bucket, access: "Read" | "ReadWrite"): boolean {
  return call.accessKey.grants.some(
    (grant) => grant.bucketId === bucket.id && (access === "Read" || grant.access === access),
  );
}

/** The bucket, if the caller has this access to it. Throws NoSuchBucket or AccessDenied. */
export async function grantedBucket(
  call: Call,
  name: string,
  access: "Read" | "ReadWrite",
): Promise<Bucket> {
  const bucket = await call.store.getBucket(name);
  if (bucket === undefined) throw new S3Error("NoSuchBucket", `The bucket ${name} does not exist.`);
  const { protectVersions } = call.accessKey;
  if (isGranted(call, bucket, access)) return { ...bucket, protectVersions };
  throw new S3Error(
    "AccessDenied",
    `The key lacks ${access} access to the bucket ${name}. Grant it in the S3Key.`,
  );
}
