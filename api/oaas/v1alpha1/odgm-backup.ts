// OdgmBackup and OdgmRestore: copies of collections outside of the cluster's data pods, and the way
// back.

import type {
  DnsLabel,
  DnsName,
  Int32,
  Int64,
  KubeResource,
  StatusBase,
  Time,
} from "../../meta/index.ts";

/**
 * Backups of collections of this namespace: one, or one after the other by a schedule.
 *
 * @crd {
 *   group: "oaas.io",
 *   version: "v1alpha1",
 *   plural: "odgmbackups",
 *   singular: "odgmbackup",
 *   shortNames: ["obak"],
 *   categories: ["oaas"],
 *   scope: "Namespaced",
 * }
 * @printcolumns [
 *   {name: "Ready", condition: "Ready"},
 *   {name: "Reason", condition: "Ready", field: "reason"},
 *   {name: "Last good", type: "date", jsonPath: ".status.lastBackup.startedAt"},
 *   {name: "Schedule", type: "string", jsonPath: ".spec.schedule"},
 *   {name: "Objects", type: "integer", jsonPath: ".status.lastBackup.objects", priority: 1},
 *   {name: "Bytes", type: "integer", jsonPath: ".status.lastBackup.bytes", priority: 1},
 *   {name: "Message", condition: "Ready", field: "message", priority: 1},
 *   {name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp"}
 * ]
 */
export interface OdgmBackup extends KubeResource<OdgmBackupSpec, OdgmBackupStatus> {
  readonly apiVersion: "oaas.io/v1alpha1";
  readonly kind: "OdgmBackup";
}

/** Collections, schedule and target. Without a schedule every change makes a new backup. */
export interface OdgmBackupSpec {
  /**
   * Names of OdgmCollections of this namespace. Each partition is copied as it is at one moment.
   *
   * @minItems 1
   * @maxItems 32
   * @x-kubernetes-list-type set
   */
  readonly collections: readonly DnsName[];
  /**
   * Five fields of cron, in UTC. Default: one backup, at once.
   *
   * @pattern ^(\S+ ){4}\S+$
   * @maxLength 128
   */
  readonly schedule?: string;
  /**
   * Good backups that are kept. Older ones go after a new good one. Default 7.
   *
   * @minimum 1
   * @maximum 1000
   */
  readonly keep?: Int32;
  /** Where backups are written to. */
  readonly target: BackupTarget;
  /** No backup is begun; one that runs goes on. */
  readonly suspend?: boolean;
}

/**
 * A place for backups.
 *
 * @x-kubernetes-validations [
 *   {rule: "has(self.claim) != has(self.s3)", message: "set exactly one of claim, s3"},
 * ]
 */
export interface BackupTarget {
  /** A PersistentVolumeClaim of this namespace. */
  readonly claim?: ClaimTarget;
  /** A bucket of S3 or of a server that speaks its protocol. */
  readonly s3?: S3Target;
}

/** A folder on a volume. */
export interface ClaimTarget {
  /** Name of the PersistentVolumeClaim. */
  readonly name: DnsName;
  /** Folder in it, one for each OdgmBackup. Default: the name of the OdgmBackup. */
  readonly folder?: DnsName;
}

/** A part of a bucket. */
export interface S3Target {
  /** Name of the bucket; it must exist. */
  readonly bucket: DnsName;
  /** First part of all keys, one for each OdgmBackup. Default: the name of the OdgmBackup. */
  readonly folder?: DnsName;
  /**
   * Address of the server. Default: that of AWS for the region.
   *
   * @pattern ^https?://[^\s?#@]+$
   * @maxLength 1024
   */
  readonly endpoint?: string;
  /** Region of the bucket. Default us-east-1. */
  readonly region?: DnsLabel;
  /** Credentials. */
  readonly secretRef: S3SecretRef;
}

/** A Secret of this namespace with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. */
export interface S3SecretRef {
  /** Name of the Secret. */
  readonly name: DnsName;
}

/** Observed state. Conditions: Ready. */
export interface OdgmBackupStatus extends StatusBase {
  /** The newest good backup. */
  readonly lastBackup?: FinishedBackup;
  /** The last run that failed. */
  readonly lastFailure?: FailedRun;
  /** When the last run was due. */
  readonly lastDueAt?: Time;
  /** When the next run is due. */
  readonly nextDueAt?: Time;
}

/** A backup that was closed and read again. */
export interface FinishedBackup {
  /** Its name, that of its folder. */
  readonly name: BackupName;
  /** When it was begun: every write that was answered before is in it. */
  readonly startedAt: Time;
  /** Objects in it. */
  readonly objects: Int64;
  /** Bytes of its files. */
  readonly bytes: Int64;
}

/**
 * Name of a backup: when it was begun.
 *
 * @pattern ^[0-9]{8}T[0-9]{6}Z$
 * @maxLength 16
 */
export type BackupName = string;

/** A run that brought nothing. */
export interface FailedRun {
  /** When it ended. */
  readonly time: Time;
  /**
   * Why.
   *
   * @maxLength 2048
   */
  readonly message: string;
}

/**
 * One restore of a backup into collections without objects. A change begins another one.
 *
 * @crd {
 *   group: "oaas.io",
 *   version: "v1alpha1",
 *   plural: "odgmrestores",
 *   singular: "odgmrestore",
 *   shortNames: ["ores"],
 *   categories: ["oaas"],
 *   scope: "Namespaced",
 * }
 * @printcolumns [
 *   {name: "Ready", condition: "Ready"},
 *   {name: "Reason", condition: "Ready", field: "reason"},
 *   {name: "Backup", type: "string", jsonPath: ".status.restored.name"},
 *   {name: "Objects", type: "integer", jsonPath: ".status.restored.objects"},
 *   {name: "Message", condition: "Ready", field: "message", priority: 1},
 *   {name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp"}
 * ]
 */
export interface OdgmRestore extends KubeResource<OdgmRestoreSpec, OdgmRestoreStatus> {
  readonly apiVersion: "oaas.io/v1alpha1";
  readonly kind: "OdgmRestore";
}

/**
 * Which backup, and into which collections.
 *
 * @x-kubernetes-validations [
 *   {rule: "has(self.backup) != has(self.source)", message: "set exactly one of backup, source"},
 *   {
 *     rule: "has(self.backup) || has(self.collections)",
 *     message: "collections is needed with source",
 *     fieldPath: ".collections",
 *   },
 *   {
 *     rule: "!has(self.source) || (has(self.source.claim) ? has(self.source.claim.folder) : \
 *       !has(self.source.s3) || has(self.source.s3.folder))",
 *     message: "source needs the folder of the backups",
 *     fieldPath: ".source",
 *   },
 * ]
 */
export interface OdgmRestoreSpec {
  /** Name of the OdgmBackup of this namespace whose backup is restored. */
  readonly backup?: DnsName;
  /** Where backups of another cluster or namespace are. */
  readonly source?: BackupTarget;
  /** The newest backup that was begun by then. Default: the newest. */
  readonly at?: Time;
  /**
   * Names of OdgmCollections of this namespace, which are the same in the backup. They must have no
   * objects. Default: those of the OdgmBackup.
   *
   * @minItems 1
   * @maxItems 32
   * @x-kubernetes-list-type set
   */
  readonly collections?: readonly DnsName[];
}

/** Observed state. Conditions: Ready. */
export interface OdgmRestoreStatus extends StatusBase {
  /** The backup whose objects are in the collections. */
  readonly restored?: FinishedBackup;
  /** The last run that failed. */
  readonly lastFailure?: FailedRun;
}
