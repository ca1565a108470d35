// S3Key: credentials for buckets of one namespace.

import type { DnsLabel, DnsName, KubeResource, StatusBase } from "../../meta/index.ts";

/**
 * An access key. The operator writes it to a Secret with the name of this object, as
 * AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_ENDPOINT_URL, AWS_REGION and AWS_DEFAULT_REGION.
 * If the store has TLS, S3_HTTPS_ENDPOINT_URL is its HTTPS endpoint.
 * Deleting this object revokes the key, and waits for that unless its S3Store is gone. Creating
 * it again gives a new key.
 *
 * @crd {
 *   group: "rawstor.io",
 *   version: "v1alpha1",
 *   plural: "s3keys",
 *   singular: "s3key",
 *   categories: ["rawstor"],
 *   scope: "Namespaced",
 * }
 * @printcolumns [
 *   {name: "Store", type: "string", jsonPath: ".spec.store"},
 *   {name: "Ready", condition: "Ready"},
 *   {name: "Reason", condition: "Ready", field: "reason"},
 *   {name: "Access-Key", type: "string", jsonPath: ".status.accessKeyId"},
 *   {name: "Message", condition: "Ready", field: "message", priority: 1},
 *   {name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp"}
 * ]
 */
export interface S3Key extends KubeResource<S3KeySpec, S3KeyStatus> {
  readonly apiVersion: "rawstor.io/v1alpha1";
  readonly kind: "S3Key";
}

/**
 * The buckets that the key may reach.
 *
 * @immutable [{field: "store", mend: "delete this S3Key and apply it again"}]
 */
export interface S3KeySpec {
  /** Name of the S3Store. Immutable. */
  readonly store: DnsLabel;
  /**
   * S3Buckets of this namespace and store.
   *
   * @minItems 1
   * @maxItems 32
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly buckets: readonly S3BucketAccess[];
  /**
   * In buckets with versioning, the key can destroy nothing: it may not delete a version or a
   * delete marker, replace the version null while versioning is suspended, or change or remove a
   * tag. Default false.
   */
  readonly protectVersions?: boolean;
}

/** The access of a key to one bucket. */
export interface S3BucketAccess {
  /** Name of the S3Bucket. */
  readonly name: DnsName;
  /** Read: get and list objects. ReadWrite: also write and delete them. */
  readonly access: "Read" | "ReadWrite";
}

/** Observed state. Conditions: Ready. */
export interface S3KeyStatus extends StatusBase {
  /**
   * The public half of the key.
   *
   * @maxLength 64
   */
  readonly accessKeyId?: string;
}
