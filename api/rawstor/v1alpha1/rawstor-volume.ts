// RawstorVolume: one Rawstor object that clients use as a block device.

import type {
  DnsName,
  Int32,
  Int64,
  KubeResource,
  Quantity,
  Ratio,
  StatusBase,
  Time,
} from "../../meta/index.ts";

import type { DamagedRange } from "./ost-target.ts";
import type { StoragePolicy } from "./policy.ts";
import type { CopyState, SnapshotState } from "./rawstor-map.ts";

/**
 * A volume: chunks on targets, copied as its policy says.
 *
 * @crd {
 *   group: "rawstor.io",
 *   version: "v1alpha1",
 *   plural: "rawstorvolumes",
 *   singular: "rawstorvolume",
 *   shortNames: ["rvol"],
 *   categories: ["rawstor"],
 *   scope: "Namespaced",
 * }
 * @printcolumns [
 *   {name: "Size", type: "string", jsonPath: ".status.size"},
 *   {name: "Ready", condition: "Ready"},
 *   {name: "Reason", condition: "Ready", field: "reason"},
 *   {name: "Redundant", condition: "Redundant"},
 *   {name: "Node", type: "string", jsonPath: ".status.node"},
 *   {name: "Room", type: "string", jsonPath: ".status.room"},
 *   {name: "Move", type: "string", jsonPath: ".status.move.summary"},
 *   {name: "Disk-Free", type: "string", jsonPath: ".status.diskFree", priority: 1},
 *   {name: "Snapshots", type: "integer", jsonPath: ".status.snapshotCount"},
 *   {name: "Snapshot-Space", type: "string", jsonPath: ".status.snapshotSpace"},
 *   {name: "Endpoint", type: "string", jsonPath: ".status.endpoint", priority: 1},
 *   {name: "Mode", type: "string", jsonPath: ".spec.mode", priority: 1},
 *   {name: "Stripes", type: "integer", jsonPath: ".status.stripes", priority: 1},
 *   {name: "Volume", type: "string", jsonPath: ".status.volumeId", priority: 1},
 *   {name: "Degraded", type: "integer", jsonPath: ".status.redundancy.degraded", priority: 1},
 *   {name: "Redundancy", condition: "Redundant", field: "reason", priority: 1},
 *   {name: "Copies", condition: "Redundant", field: "message", priority: 1},
 *   {name: "Message", condition: "Ready", field: "message", priority: 1},
 *   {name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp"}
 * ]
 * @growonly [
 *   {
 *     field: "spec.size", once: "status.sizeBytes",
 *     unless: "quantity(string(self.spec.size)).add(4096).sub(oldSelf.status.sizeBytes) \
 *       .isGreaterThan(quantity('0'))",
 *     mend: "keep at least status.size, or copy the data into a smaller volume",
 *   },
 * ]
 * @immutable [
 *   {
 *     field: "spec.mode", default: "Mutable", once: "status.volumeId",
 *     mend: "copy the data into a new volume",
 *   },
 *   {
 *     field: "spec.volumeId", default: "", once: "status.volumeId",
 *     mend: "delete this RawstorVolume under Retain, and apply it again",
 *   },
 *   {
 *     field: "spec.policy.chunkSize", default: "Whole", once: "status.volumeId",
 *     mend: "copy the data into a new volume",
 *   },
 *   {
 *     field: "spec.policy.checksum", default: "Xxh3", once: "status.volumeId",
 *     mend: "copy the data into a new volume",
 *   },
 *   {
 *     field: "spec.policy.compression", default: "None", once: "status.volumeId",
 *     mend: "copy the data into a new volume",
 *   },
 *   {
 *     field: "spec.policy.encryption.secretRef.name", default: "", once: "status.volumeId",
 *     mend: "copy the data into a new volume",
 *   },
 *   {
 *     field: "spec.policy.encryption.secretRef.key", default: "key", once: "status.volumeId",
 *     mend: "copy the data into a new volume",
 *   },
 *   {
 *     field: "spec.source.volume", default: "", once: "status.volumeId",
 *     mend: "it is read once, when the volume is made",
 *   },
 *   {
 *     field: "spec.source.snapshotId", default: "", once: "status.volumeId",
 *     mend: "it is read once, when the volume is made",
 *   },
 * ]
 * @x-kubernetes-validations [
 *   {
 *     rule: "!has(oldSelf.status) || !has(oldSelf.status.volumeId) || !has(self.spec.policy) || \
 *       !has(self.spec.policy.chunkSize) || self.spec.policy.chunkSize == 'Whole' || \
 *       self.spec.?policy.?distribution.?targets.orValue(0) == \
 *       oldSelf.spec.?policy.?distribution.?targets.orValue(0)",
 *     message: "spec.policy.distribution.targets is immutable: copy the data into a new volume",
 *     fieldPath: ".spec.policy.distribution.targets",
 *   },
 * ]
 */
export interface RawstorVolume extends KubeResource<RawstorVolumeSpec, RawstorVolumeStatus> {
  readonly apiVersion: "rawstor.io/v1alpha1";
  readonly kind: "RawstorVolume";
}

/**
 * Size, mode and policy of a volume. An immutable field may change until status.volumeId is set.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "!has(self.policy) || !has(self.policy.locality) || self.policy.locality == 'None' \
 *       || !has(self.policy.chunkSize) || self.policy.chunkSize == 'Whole'",
 *     message: "policy.locality Preferred needs chunkSize Whole",
 *     fieldPath: ".policy.locality",
 *   },
 *   {
 *     rule: "!has(self.policy) || !has(self.policy.compression) || self.policy.compression == \
 *       'None' || (has(self.mode) && self.mode == 'Immutable')",
 *     message: "policy.compression needs mode Immutable",
 *     fieldPath: ".policy.compression",
 *   },
 *   {
 *     rule: "!has(self.policy) || !has(self.policy.redundancy) || \
 *       !has(self.policy.redundancy.dataShards) || (has(self.mode) && self.mode == 'Immutable')",
 *     message: "erasure coding needs mode Immutable; use copies",
 *     fieldPath: ".policy.redundancy.dataShards",
 *   },
 *   {
 *     rule: "!(has(self.volumeId) && has(self.source))",
 *     message: "volumeId adopts a volume, source makes one: set at most one",
 *     fieldPath: ".source",
 *   },
 * ]
 * @check [
 *   {
 *     each: ["size"],
 *     rule: "!string({'q': it}.q).endsWith('m') || !quantity(string({'q': it}.q)).isLessThan(\
 *       quantity('1Mi'))",
 *     message: "m means thousandths of a byte; use a unit such as Mi",
 *   },
 * ]
 */
export interface RawstorVolumeSpec {
  /** Size of the volume; may grow, and may be lowered as far as status.size. */
  readonly size: Quantity;
  /**
   * Mutable: for block devices. Immutable: one client, such as an S3 gateway, appends to it, and
   * then it is only read; it has no mounts, stripes, snapshots, source, qos or export. The mode
   * cannot change. Default Mutable.
   */
  readonly mode?: VolumeMode;
  /**
   * An existing volume to adopt. Immutable. Default: a new one.
   *
   * @pattern ^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$
   * @maxLength 36
   */
  readonly volumeId?: string;
  /** How its data is cut up, copied and prepared. */
  readonly policy?: StoragePolicy;
  /**
   * Any label, such as a date. Each new value changes the passphrase of all volumes that use the
   * Secret of policy.encryption: from the entry key.previous to the entry key, or likewise for the
   * entry that secretRef names. The condition PassphraseChanged reports it. Default: no change.
   *
   * @minLength 1
   * @maxLength 63
   */
  readonly passphraseChange?: string;
  /** Limits of its client; may change while it is in use. Default: none. */
  readonly qos?: VolumeQos;
  /**
   * Bytes per second that a rebuild copies for each stripe, at least 1Mi; may change while one
   * runs. Default: 100M on the node that uses the volume, and 50M if mds rebuilds it.
   */
  readonly healingBytesPerSecond?: Quantity;
  /** Initial content, which is copied before the volume is Ready. Immutable. Default: zeros. */
  readonly source?: VolumeSource;
  /**
   * How it is offered to clients that do not speak Rawstor. Not with policy.encryption. Default:
   * not at all.
   */
  readonly export?: VolumeExport;
  /**
   * Whether the data is kept when this object is deleted. For the volume of a claim, the reclaim
   * policy of the PersistentVolume decides instead. Default Retain.
   */
  readonly deletionPolicy?: VolumeDeletionPolicy;
}

/** Whether a volume is written more than once. */
export type VolumeMode = "Mutable" | "Immutable";

/** Whether the data is kept when its owner is deleted. */
export type VolumeDeletionPolicy = "Retain" | "Delete";

/** Limits. */
export interface VolumeQos {
  /**
   * Reads, writes and discards per second. Default: no limit.
   *
   * @minimum 1
   */
  readonly iops?: Int32;
  /** Bytes read and written per second, at least 4Ki. Default: no limit. */
  readonly bytesPerSecond?: Quantity;
}

/**
 * Initial content of a volume.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "has(self.volume) != has(self.snapshotId)",
 *     message: "set exactly one of volume, snapshotId",
 *   },
 * ]
 */
export interface VolumeSource {
  /** A RawstorVolume of the same namespace, as it is at that moment. */
  readonly volume?: DnsName;
  /**
   * A snapshot, as status.snapshots of its volume lists it.
   *
   * @pattern ^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$
   * @maxLength 36
   */
  readonly snapshotId?: string;
}

/** How a volume is offered. */
export interface VolumeExport {
  /** As a network block device. */
  readonly nbd?: NbdExport;
}

/** A network block device for one writer, over TLS with a pre-shared key. */
export interface NbdExport {
  /** Whether writes are refused. Default false. */
  readonly readOnly?: boolean;
  /**
   * Port of its Service. Default 10809.
   *
   * @minimum 1
   * @maximum 65535
   */
  readonly port?: Int32;
  /**
   * Whether a writable export refuses clients that do not name themselves with the export name
   * VOLUME/CLIENT. Other clients are told apart only by their addresses. Default false.
   */
  readonly requireClientName?: boolean;
}

/**
 * Observed state. Conditions: Ready, Allocated, Redundant, Exported, PassphraseChanged, DiskFull,
 * MountFailed.
 */
export interface RawstorVolumeStatus extends StatusBase {
  /**
   * Id of the volume in mds.
   *
   * @maxLength 36
   */
  readonly volumeId?: string;
  /** Stripes that its chunks are spread over. Default: each copy is whole. */
  readonly stripes?: Int32;
  /** Chunks. */
  readonly chunks?: Int64;
  /** Targets that hold some of them, or that are planned to while the volume is allocated. */
  readonly targets?: Int32;
  /**
   * Size that clients see, such as 10Gi. Less than spec.size while the volume grows.
   *
   * @maxLength 32
   */
  readonly size?: string;
  /** Size that clients see, in bytes. */
  readonly sizeBytes?: Int64;
  /** With mode Immutable: whether it takes no more writes. */
  readonly sealed?: boolean;
  /**
   * With mode Immutable: the ranges that may be damaged in every available copy, ascending. If
   * there are too many to list, the last one covers the rest.
   *
   * @maxItems 16
   * @x-kubernetes-list-type atomic
   */
  readonly suspectRanges?: readonly DamagedRange[];
  /** Node that it is attached to. */
  readonly node?: DnsName;
  /** The value of annotation rawstor.io/promote-copy, once its outage is over. It has no effect. */
  readonly expiredPromotion?: DnsName;
  /** With policy.locality Preferred: whether that node has a copy. */
  readonly locality?: VolumeLocality;
  /** The copy that moves to another target, or that should and cannot. */
  readonly move?: VolumeMove;
  /**
   * Least room for growth and snapshots among the targets of its copies, such as 17Mi.
   *
   * @maxLength 16
   */
  readonly room?: string;
  /**
   * Least free space among the file systems that hold its copies, rounded down, such as 1.8Gi.
   *
   * @maxLength 16
   */
  readonly diskFree?: string;
  /**
   * Its copies, if each is on one target as a whole.
   *
   * @maxItems 16
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["target"]
   */
  readonly copies?: readonly VolumeCopy[];
  /** Chunks by how many copies they have. */
  readonly redundancy?: RedundancyCounts;
  /** Progress of making copies. */
  readonly rebuild?: RebuildProgress;
  /** Progress of copying spec.source, while that lasts. */
  readonly fill?: RebuildProgress;
  /** How many snapshots it has. */
  readonly snapshotCount?: Int32;
  /**
   * Space that its snapshots take in each copy, such as 1.5Gi.
   *
   * @maxLength 16
   */
  readonly snapshotSpace?: string;
  /**
   * Its snapshots; those that have been taken are listed oldest first.
   *
   * @maxItems 64
   * @x-kubernetes-list-type atomic
   */
  readonly snapshots?: readonly VolumeSnapshotStatus[];
  /**
   * Where the export answers, host:port.
   *
   * @maxLength 260
   */
  readonly endpoint?: string;
  /** Secret in this namespace with the export's pre-shared key, as entry keys.psk. */
  readonly exportSecret?: DnsName;
}

/** A snapshot of the volume. */
export interface VolumeSnapshotStatus {
  /**
   * Id to give as source.snapshotId of a clone.
   *
   * @maxLength 63
   */
  readonly id: string;
  /**
   * The name that its requester chose.
   *
   * @maxLength 128
   */
  readonly name: string;
  /** Whether it can be read. */
  readonly state: SnapshotState;
  /** When it was taken. */
  readonly time?: Time;
  /** Bytes that it takes in each copy: what was overwritten between it and the next snapshot. */
  readonly usedBytes: Int64;
  /** How many clones are being filled from it. */
  readonly clones?: Int32;
  /** True: it is deleted once those clones are complete. */
  readonly deleteWhenRead?: boolean;
  /**
   * Why it has not been taken yet, or why it is Lost.
   *
   * @maxLength 1024
   */
  readonly failure?: string;
}

/** A copy of the volume. */
export interface VolumeCopy {
  /** The OstTarget. */
  readonly target: DnsName;
  /** Current: it has every write. Syncing: it is being filled. Out: it lacks writes. */
  readonly state: CopyState;
}

/** Chunks by how many copies they have. */
export interface RedundancyCounts {
  /** Chunks with all their copies. */
  readonly whole: Int64;
  /** Chunks that lack a copy. */
  readonly degraded: Int64;
  /** Chunks without a current copy. */
  readonly lost: Int64;
}

/** Progress of making copies. */
export interface RebuildProgress {
  /** Total bytes to copy. */
  readonly totalBytes: Int64;
  /** Bytes copied. */
  readonly doneBytes: Int64;
  /** Fraction of the bytes that is copied. */
  readonly ratio?: Ratio;
}

/** The move of a copy. */
export interface VolumeMove {
  /**
   * The reason and the targets, such as "Growth: a to b", "Growth: blocked" or "Request: done".
   *
   * @maxLength 600
   */
  readonly summary: string;
  /**
   * The copy that moves and the reason, or the obstacle to its move.
   *
   * @maxLength 4096
   */
  readonly message: string;
}

/** The local copy of an attached volume. */
export interface VolumeLocality {
  /** Node that uses the volume. */
  readonly node: DnsName;
  /** Since when the node has used it, at the latest. */
  readonly since: Time;
  /**
   * Where the local copy is, or why there is none.
   *
   * @maxLength 4096
   */
  readonly message: string;
}
