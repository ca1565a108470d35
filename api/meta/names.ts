// Names that are part of the contract with users, tools and other programs: groups, labels,
// annotations, finalizers, field managers.

/** API group of the kinds of Object-as-a-Service. */
export const OAAS_GROUP = "oaas.io";
/** API group of the kinds of Rawstor. */
export const RAWSTOR_GROUP = "rawstor.io";

/** Namespace of gateway, router, the oaas operator and its CA. */
export const OAAS_SYSTEM_NAMESPACE = "oaas-system";
/** Namespace of OST pods, mds and the rawstor operator. */
export const RAWSTOR_SYSTEM_NAMESPACE = "rawstor-system";

/** Label keys. */
export const LABELS = {
  /** Recommended labels of Kubernetes. */
  name: "app.kubernetes.io/name",
  instance: "app.kubernetes.io/instance",
  component: "app.kubernetes.io/component",
  partOf: "app.kubernetes.io/part-of",
  managedBy: "app.kubernetes.io/managed-by",
  /** The owners of an object. Values go through {@link labelValue}. */
  package: "oaas.io/package",
  class: "oaas.io/class",
  runtime: "oaas.io/runtime",
  environment: "oaas.io/environment",
  collection: "oaas.io/collection",
  function: "oaas.io/function",
  /** Replaces the label `function` on a Knative Service and its pods. */
  knativeFunction: "oaas.io/knative-function",
  target: "rawstor.io/target",
  volume: "rawstor.io/volume",
  s3Store: "rawstor.io/s3-store",
  /** "true" on the RawstorVolume of an S3 segment whose writer the targets have fenced. */
  sealed: "rawstor.io/sealed",
  /** "false" on the RawstorVolume of a new S3 segment, and "true" after the first append. */
  written: "rawstor.io/written",
  /** "true" on the pod of a target that a degraded volume cannot do without. */
  lastCopy: "rawstor.io/last-copy",
  /** "true" on the pod of a target that is down and that no volume needs. */
  vacated: "rawstor.io/vacated",
  /** The inventory label: uid of the custom resource that renders this object. */
  oaasOwnerUid: "oaas.io/owner-uid",
  rawstorOwnerUid: "rawstor.io/owner-uid",
  /** Marks the Secrets with certificates, which the operator watches by metadata only. */
  certificate: "oaas.io/certificate",
  /** On the pods that may connect to a private collection: the name of its OdgmCollection. */
  clientOf: "oaas.io/client-of",
  /** "true" on a Secret that the operator may send to the Prometheus of an Environment. */
  prometheusLogin: "oaas.io/prometheus-login",
  /** Marks the ConfigMaps with sources of classes: no others are watched. */
  classSource: "oaas.io/class-source",
  /** On the parts of a bundle: the class, as `package.Class`. The operator reads no others. */
  bundleOf: "oaas.io/bundle-of",
  /** On the operator's copies of those parts: uid of the ClassRuntime whose pods mount them. */
  bundleCopyFor: "oaas.io/bundle-copy-for",
  /**
   * On the Deployment and the Service of a function that scales to zero: the idle time after which
   * it does so.
   */
  idleSeconds: "oaas.io/idle-seconds",
  /**
   * Added to the selector of a function's Service to make it select no pod, for scaling to zero.
   * The value is the time, in milliseconds since the epoch.
   */
  closedAt: "oaas.io/closed-at",
  /** On the Deployment and the Service of a function that scales by calls: calls per pod. */
  concurrency: "oaas.io/concurrency",
  /** On objects that a hub has written into another cluster: the name of their OPackage. */
  remotePackage: "oaas.io/remote-package",
  /** On a hub's account and rights at a site: a digest of that hub and its namespaces. */
  join: "oaas.io/join",
} as const;

/** Inventory label of a group: `<group>/owner-uid`. */
export function ownerUidLabel(group: string): string {
  return `${group}/owner-uid`;
}

/** Annotation keys. */
export const ANNOTATIONS = {
  /** Copied to children's metadata (never into pod templates), Events and logs. */
  correlationId: "oaas.io/correlation-id",
  /**
   * On an OPackage, ClassRuntime or OdgmCollection: the namespace that should own the short
   * addresses of its classes. An address moves when both namespaces name the receiver.
   */
  shortAddressOwner: "oaas.io/short-address-owner",
  /** Lets a deletion proceed although the finalizer's cleanup cannot be completed. */
  abandonOaas: "oaas.io/abandon",
  abandonRawstor: "rawstor.io/abandon",
  /** On an identity record and its volumes: which objects may erase the data, as JSON. */
  stamps: "oaas.io/stamps",
  /** On a stamped volume: the partitions of its data. Older operators refuse it in a stamp. */
  partitions: "oaas.io/partitions",
  /** On a volume of a data pod: its reclaim policy before the operator set Retain. */
  originalReclaimPolicy: "oaas.io/original-reclaim-policy",
  /** "true" on the claim of a data pod: moves that pod to a less crowded node or zone. */
  move: "oaas.io/move",
  /** On a StatefulSet during such a move: the spare's ordinal, and the emptied claim's uid. */
  spareMember: "oaas.io/spare-member",
  replacedClaim: "oaas.io/replaced-claim",
  /** On the StatefulSet of data pods: the size and the StorageClass with which it was made. */
  askedClaim: "oaas.io/asked-claim",
  /** On the StatefulSet of data pods: `spread: Hard` would keep a pod from its volume. */
  spreadRelaxed: "oaas.io/spread-relaxed",
  /** On the pods of targets: the pods that have the label `vacated`, separated by commas. */
  vacatedPods: "rawstor.io/vacated-pods",
  /** On a RawstorVolume: FROM or FROM:TO moves its copies off the OstTarget FROM. */
  moveCopy: "rawstor.io/move-copy",
  /** Names the stale copy that may become the current one of a lost volume. */
  promoteCopy: "rawstor.io/promote-copy",
  /** Names that copy too, if it may hold a mix of the states before and after a revert. */
  acceptMixedCopy: "rawstor.io/accept-mixed-copy",
  /**
   * On a RawstorVolume: acknowledges the loss of writes with this number, so that the export admits
   * clients again.
   */
  acknowledgeLostWrites: "rawstor.io/acknowledge-lost-writes",
  /** On an OstTarget, with the incarnation of its disk: it may be deleted with objects on it. */
  acceptDataLoss: "rawstor.io/accept-data-loss",
  /** On a RawstorVolume that the CSI driver provisioned: the name of its claim. */
  claim: "rawstor.io/claim",
  /** On such a RawstorVolume, with its uid as the value: the driver has deleted the volume. */
  deleteData: "rawstor.io/delete-data",
  /** On a RawstorMap with snapshots: the file system of its claim; empty for a raw block volume. */
  fileSystem: "rawstor.io/file-system",
  /** On a claim: `SNAPSHOT` or `SNAPSHOT/LABEL`. A new value reverts it to that VolumeSnapshot. */
  revertTo: "rawstor.io/revert-to",
  /** On a claim, from the driver: that value, a colon, and the phase of the request. */
  revertStatus: "rawstor.io/revert-status",
  /** On a claim, from the driver: the progress of a revert, its safety snapshot, or its failure. */
  revertMessage: "rawstor.io/revert-message",
  /** On a RawstorMap: mds and the operator leave it and its data alone. */
  paused: "rawstor.io/paused",
  /** On a retained RawstorMap: the namespace whose RawstorVolumes may adopt it. */
  adoptableBy: "rawstor.io/adoptable-by",
  /** On a retained RawstorMap: the name of the RawstorVolume that it belonged to. */
  formerName: "rawstor.io/former-name",
  /** On the claim, volume and record of an OstTarget: the disk that they were made for. */
  disk: "rawstor.io/disk",
  /** On a retained RawstorMap: the name of the S3 segment that it holds. */
  s3Segment: "rawstor.io/s3-segment",
  /** On a reconstructed RawstorMap: other maps of its S3 store are still missing. */
  s3Incomplete: "rawstor.io/s3-incomplete",
  /** On an S3Store: "true" lets it start or recover although the disks may hold unknown data. */
  skipDiskCheck: "rawstor.io/skip-disk-check",
  /** In the pod template of S3 gateways: uid of the master Secret, so that a new one rolls them. */
  s3Master: "rawstor.io/s3-master",
  /** On a certificate Secret: the certificate's expiry time, in RFC 3339. */
  certificateExpiry: "oaas.io/certificate-expiry",
  /** In a pod template: changed to force a rollout when the rest of the template is unchanged. */
  restartedAt: "oaas.io/restarted-at",
  /** RFC 3339: when the run of a Job was due. */
  dueAt: "oaas.io/due-at",
  /** The generation of the spec for which the Job was created. */
  generation: "oaas.io/generation",
  /**
   * On the Deployment of a function that scales to zero: digest of the spec and source that were
   * applied to it.
   */
  appliedEdit: "oaas.io/applied-edit",
  /** On the Deployment of a function that scales by calls: its replica bounds. */
  minReplicas: "oaas.io/min-replicas",
  maxReplicas: "oaas.io/max-replicas",
  /**
   * On a ClassRuntime. "true": its package has planned its partitions, which are then recorded.
   * "false": the user has written them, which ends such a record.
   */
  plannedPartitions: "oaas.io/planned-partitions",
  /** On an object that a hub has written to another cluster: the digest of its desired content. */
  remoteDigest: "oaas.io/remote-digest",
  /** Source of a class, in the template of its pods: each revision keeps its own. */
  classSource: "oaas.io/class-source",
  /** On a part of a bundle: the bundle's digest. */
  bundleSha256: "oaas.io/bundle-sha256",
  /** On the copy of a part: SHA-256 of the compressed bundle that the part was cut from. */
  bundleGzipSha256: "oaas.io/bundle-gzip-sha256",
} as const;

/** Finalizers, one per kind that needs one. */
export const FINALIZERS = {
  /** OPackage: data under Delete, ClassRuntimes in other clusters, and dependent packages. */
  opackage: "oaas.io/opackage",
  /**
   * A hand-written ClassRuntime or OdgmCollection: its data under Delete. The first has the name of
   * the framework's own finalizer, so that an older operator removes it.
   */
  classRuntime: "oaas.io/children",
  odgmCollection: "oaas.io/odgm-collection",
  ostTarget: "rawstor.io/ost-target",
  rawstorVolume: "rawstor.io/rawstor-volume",
  /** Set on a bucket only with deletionPolicy Delete, or until it has cancelled a deletion. */
  s3Bucket: "rawstor.io/s3-bucket",
  s3Key: "rawstor.io/s3-key",
} as const;

/** Field managers: one per controller, one writer per field. */
export const FIELD_MANAGERS = {
  environment: "oaas-environment",
  issuer: "oaas-issuer",
  opackage: "oaas-opackage",
  classRuntime: "oaas-class-runtime",
  odgmCollection: "oaas-odgm-collection",
  odgmGroup: "oaas-odgm-group",
  stamps: "oaas-stamps",
  odgmBackup: "oaas-odgm-backup",
  odgmRestore: "oaas-odgm-restore",
  routes: "oaas-routes",
  scaleToZero: "oaas-scale-to-zero",
  addresses: "oaas-addresses",
  certificates: "oaas-certificates",
  sites: "oaas-sites",
  ostTarget: "rawstor-ost-target",
  rawstorVolume: "rawstor-volume",
  s3Store: "rawstor-s3-store",
  s3Bucket: "rawstor-s3-bucket",
  s3Key: "rawstor-s3-key",
} as const;

/** The value of `app.kubernetes.io/managed-by` on the objects that each operator creates. */
export const MANAGED_BY = { oaas: "oaas-operator", rawstor: "rawstor-operator" } as const;

/** Annotations of TLS Secrets: their CA bundle, the signing CA, and the renewal time. */
export const CERTIFICATE_ANNOTATIONS = {
  bundle: "oaas.io/tls-bundle",
  issuer: "oaas.io/tls-issuer",
  /** The time at which the certificate is renewed, in RFC 3339. */
  renewAt: "oaas.io/tls-renew-at",
} as const;

/** The label that tells Nodes apart. Its value may differ from the node's name. */
export const HOSTNAME_LABEL = "kubernetes.io/hostname";

/** The label of a Node that names its zone. */
export const ZONE_LABEL = "topology.kubernetes.io/zone";
