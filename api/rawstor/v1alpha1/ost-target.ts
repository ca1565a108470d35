// OstTarget: one disk, partition or folder of one node that holds parts of Rawstor objects.

import type {
  DnsName,
  Int32,
  Int64,
  KubeResource,
  LabelValue,
  Quantity,
  ResourceRequirements,
  StatusBase,
  Time,
} from "../../meta/index.ts";

/**
 * A disk, partition or folder of a node that stores parts of objects.
 *
 * @crd {
 *   group: "rawstor.io",
 *   version: "v1alpha1",
 *   plural: "osttargets",
 *   singular: "osttarget",
 *   shortNames: ["ost"],
 *   categories: ["rawstor"],
 *   scope: "Cluster",
 * }
 * @printcolumns [
 *   {name: "Node", type: "string", jsonPath: ".spec.nodeName"},
 *   {name: "Ready", condition: "Ready"},
 *   {name: "Reason", condition: "Ready", field: "reason"},
 *   {name: "Total", type: "string", jsonPath: ".status.capacity.total"},
 *   {name: "Used", type: "string", jsonPath: ".status.capacity.used"},
 *   {name: "Free", type: "string", jsonPath: ".status.capacity.available"},
 *   {name: "Maintenance", type: "string", jsonPath: ".spec.maintenance"},
 *   {name: "Snapshots", type: "integer", jsonPath: ".status.snapshots.count"},
 *   {name: "Orphans", type: "integer", jsonPath: ".status.snapshots.orphans"},
 *   {name: "Snapshot-Space", type: "string", jsonPath: ".status.snapshots.used"},
 *   {name: "Address", type: "string", jsonPath: ".status.address", priority: 1},
 *   {name: "Objects", type: "integer", jsonPath: ".status.objects", priority: 1},
 *   {name: "Disk", condition: "DiskHealthy", priority: 1},
 *   {name: "Scrubbed", type: "date", jsonPath: ".status.lastScrubTime", priority: 1},
 *   {name: "Message", condition: "Ready", field: "message", priority: 1},
 *   {name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp"}
 * ]
 * @selectable [".spec.nodeName"]
 * @immutable [
 *   {
 *     field: "spec.nodeName", once: "status.incarnation",
 *     mend: "drain this target and make another on that node",
 *   },
 *   {
 *     field: "spec.path", default: "", once: "status.incarnation",
 *     mend: "drain this target and make another",
 *   },
 *   {
 *     field: "spec.device", default: "", once: "status.incarnation",
 *     mend: "drain this target and make another",
 *   },
 *   {
 *     field: "spec.volumeClaimTemplate.storageClassName", default: "", once: "status.incarnation",
 *     mend: "drain this target and make another",
 *   },
 * ]
 * @growonly [
 *   {
 *     field: "spec.volumeClaimTemplate.size", default: "0", once: "status.incarnation",
 *     mend: "claims only grow",
 *   },
 * ]
 */
export interface OstTarget extends KubeResource<OstTargetSpec, OstTargetStatus> {
  readonly apiVersion: "rawstor.io/v1alpha1";
  readonly kind: "OstTarget";
}

/**
 * Node, disk, usable capacity and maintenance state of a target. An immutable field may change
 * until status.incarnation is set.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "[has(self.path), has(self.device), has(self.volumeClaimTemplate)].exists_one(x, x)",
 *     message: "set exactly one of path, device, volumeClaimTemplate",
 *   },
 * ]
 * @check [
 *   {
 *     each: ["capacity", "volumeClaimTemplate.size"],
 *     rule: "!string({'q': it}.q).endsWith('m') || !quantity(string({'q': it}.q)).isLessThan(\
 *       quantity('1Mi'))",
 *     message: "m means thousandths of a byte; use a unit such as Mi",
 *   },
 * ]
 */
export interface OstTargetSpec {
  /** Node that has the disk. Immutable. */
  readonly nodeName: DnsName;
  /**
   * A folder, under a prefix that the operator allows. Immutable.
   *
   * @pattern ^(/[A-Za-z0-9_][-A-Za-z0-9_.]*)+$
   * @maxLength 512
   */
  readonly path?: string;
  /**
   * A disk or partition by id. At its first use, the kubelet formats it with ext4 if blkid finds no
   * signature on it. A device with partitions, another file system or other files is refused.
   * Immutable.
   *
   * @pattern ^/dev/disk/by-(id|path|partuuid|uuid|partlabel)/[-A-Za-z0-9_.:+]+$
   * @maxLength 512
   */
  readonly device?: string;
  /**
   * False: `device` must already have ext4, and is not formatted even by a new cluster that has no
   * record of it. Set it in Git once the target is Ready. Default true.
   */
  readonly formatDevice?: boolean;
  /** A claim of a StorageClass that binds on the node. Immutable, but its size may grow. */
  readonly volumeClaimTemplate?: TargetClaim;
  /** How much of it may be used. Default: all that is there when it is formatted. */
  readonly capacity?: Quantity;
  /**
   * Limit on the sum of the volumes' sizes, in percent of the capacity. Above 100 the disk can fill
   * up: its copies are then replaced, and writes to a last copy find no room. Default 100.
   *
   * @minimum 100
   * @maximum 10000
   */
  readonly overcommitPercent?: Int32;
  /**
   * Share of new data relative to other targets of the same size, in percent; 0: none. Default 100.
   *
   * @maximum 1000
   */
  readonly weight?: Int32;
  /** Rack and zone. Default: from the node's labels. */
  readonly topology?: TargetTopology;
  /** Cordon: nothing new is put here. Drain: everything is moved away. Default None. */
  readonly maintenance?: Maintenance;
  /**
   * Whether it serves the published Rawstor protocol, in which any client may list, create and
   * delete objects. RawstorVolumes and S3 do not need it; a StorageClass with `location` does. A
   * change restarts the pod. Default: the operator's --published-protocol, which defaults to true.
   */
  readonly publishedProtocol?: boolean;
  /** Periodic check of all blocks against their checksums. */
  readonly scrub?: TargetScrub;
  /** CPU and memory of its pod. Default: the operator's. */
  readonly resources?: ResourceRequirements;
  /**
   * Image of its pod. Default: the operator's.
   *
   * @minLength 1
   * @maxLength 512
   */
  readonly image?: string;
}

/** Handling of the data on a target. */
export type Maintenance = "None" | "Cordon" | "Drain";

/** How often and how fast a disk is scrubbed. */
export interface TargetScrub {
  /**
   * Time from the end of one scrub to the start of the next; 0: never. Default 604800, a week.
   *
   * @maximum 31536000
   */
  readonly intervalSeconds?: Int32;
  /**
   * MiB per second that a scrub reads. Default 32.
   *
   * @minimum 1
   * @maximum 100000
   */
  readonly mebibytesPerSecond?: Int32;
}

/** A claim for a target's disk. */
export interface TargetClaim {
  /**
   * StorageClass. Default: the cluster's default.
   *
   * @pattern ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
   * @maxLength 253
   */
  readonly storageClassName?: string;
  /** Size; may grow. */
  readonly size: Quantity;
}

/** Rack and zone of a target. */
export interface TargetTopology {
  /** Rack. Default: label topology.rawstor.io/rack of the node. */
  readonly rack?: LabelValue;
  /** Zone. Default: label topology.kubernetes.io/zone of the node. */
  readonly zone?: LabelValue;
}

/**
 * Observed state. Conditions: Ready, DiskHealthy, Registered, Drained, LastCopy, Vacated, DiskFull,
 * NodeMayExpire.
 */
export interface OstTargetStatus extends StatusBase {
  /** The snapshots of its current copies, if there are any. */
  readonly snapshots?: TargetSnapshots;
  /**
   * Numeric IPv4 and port of its Service, the location that clients use.
   *
   * @maxLength 64
   */
  readonly address?: string;
  /**
   * Identity of the disk, drawn when it was formatted.
   *
   * @maxLength 64
   */
  readonly incarnation?: string;
  /** Size and use of the disk. */
  readonly capacity?: TargetCapacity;
  /** Objects on it. */
  readonly objects?: Int64;
  /** Those of its objects that are copies of volumes. */
  readonly volumeCopies?: Int64;
  /**
   * The latest errors of the disk, newest first.
   *
   * @maxItems 32
   * @x-kubernetes-list-type atomic
   */
  readonly lastErrors?: readonly DiskError[];
  /** End of the last scrub of the whole disk. */
  readonly lastScrubTime?: Time;
  /**
   * Objects with damaged blocks, oldest damage first.
   *
   * @maxItems 32
   * @x-kubernetes-list-type atomic
   */
  readonly damage?: readonly ObjectDamage[];
  /** Rack and zone in effect. */
  readonly topology?: TargetTopology;
}

/** The damaged blocks of one object. */
export interface ObjectDamage {
  /**
   * Id of the object; for a copy of a volume, the id of the volume.
   *
   * @maxLength 36
   */
  readonly id: string;
  /** Number of damaged blocks of 4 KiB. */
  readonly blocks: Int32;
  /** Number of snapshots that it refuses, because their journal was damaged. Default 0. */
  readonly snapshots?: Int32;
  /** Time at which the first of them was found. */
  readonly since: Time;
  /**
   * The first damaged ranges of the object, in ascending order. Damage in snapshots is not listed.
   *
   * @maxItems 16
   * @x-kubernetes-list-type atomic
   */
  readonly ranges?: readonly DamagedRange[];
}

/** Consecutive damaged blocks. */
export interface DamagedRange {
  /** Bytes from the start of the object. */
  readonly offset: Int64;
  /** Length of the range. */
  readonly lengthBytes: Int64;
}

/** Size and use of a disk. */
export interface TargetCapacity {
  /** Bytes in total. */
  readonly totalBytes: Int64;
  /** Bytes in use. */
  readonly usedBytes: Int64;
  /** Bytes left for new objects. */
  readonly availableBytes: Int64;
  /** Bytes that the file system has left, including those promised to objects. */
  readonly diskFreeBytes?: Int64;
  /**
   * totalBytes, rounded down, such as 1.5Gi.
   *
   * @maxLength 16
   */
  readonly total?: string;
  /**
   * usedBytes, rounded down, such as 1.5Gi.
   *
   * @maxLength 16
   */
  readonly used?: string;
  /**
   * availableBytes, rounded down, such as 1.5Gi.
   *
   * @maxLength 16
   */
  readonly available?: string;
}

/** An error of a disk. */
export interface DiskError {
  /** When. */
  readonly time: Time;
  /**
   * errno or our own code, such as EIO.
   *
   * @maxLength 63
   */
  readonly code: string;
  /**
   * Message of the error.
   *
   * @maxLength 512
   */
  readonly message?: string;
  /** Number of consecutive occurrences. */
  readonly count?: Int32;
}

/** The snapshots on one target. That of a striped volume counts once per stripe. */
export interface TargetSnapshots {
  /** How many there are. */
  readonly count: Int64;
  /** How many of them belong to volumes that were deleted or are retained. */
  readonly orphans: Int64;
  /** Bytes that all of them take. */
  readonly usedBytes: Int64;
  /**
   * usedBytes, rounded down, such as 1.5Gi.
   *
   * @maxLength 16
   */
  readonly used?: string;
}
