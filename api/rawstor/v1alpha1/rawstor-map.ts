// RawstorMap: where the copies of one volume are and which of them are current. Named by the id of
// the volume, changed only by compare-and-swap (`api/workload/rawstor/volume/volume-map.ts` has
// every change), and cluster-scoped, so that it outlives the namespace of its volume.

import type {
  DnsName,
  Int32,
  Int64,
  KubeResource,
  LabelSelector,
  StatusBase,
  Time,
} from "../../meta/index.ts";

import type { MapEncryption, MapExport, MapPassphraseChange, MapQos } from "./map-access.ts";
import type { MapReverts } from "./map-revert.ts";
import type { MapSource } from "./map-source.ts";
import type { MapStripe } from "./map-stripe.ts";
import type { FailureDomain, Locality } from "./policy.ts";

/**
 * The map of one volume, written by the operator and mds. Do not edit it.
 *
 * @crd {
 *   group: "rawstor.io",
 *   version: "v1alpha1",
 *   plural: "rawstormaps",
 *   singular: "rawstormap",
 *   shortNames: ["rmap"],
 *   scope: "Cluster",
 * }
 * @printcolumns [
 *   {name: "Namespace", type: "string", jsonPath: ".spec.volume.namespace"},
 *   {name: "Volume", type: "string", jsonPath: ".spec.volume.name"},
 *   {name: "Former", type: "string", jsonPath: ".metadata.annotations.rawstor\\.io/former-name"},
 *   {name: "Stripe", type: "integer", jsonPath: ".spec.stripe.index", priority: 1},
 *   {name: "Bytes", type: "integer", jsonPath: ".spec.sizeBytes", priority: 1},
 *   {name: "Epoch", type: "integer", jsonPath: ".spec.epoch"},
 *   {name: "Target", type: "string", jsonPath: ".spec.copies[0].target"},
 *   {name: "Stale", type: "string", jsonPath: ".spec.copies[?(@.state!='Current')].target"},
 *   {name: "Node", type: "string", jsonPath: ".spec.lease.node"},
 *   {name: "Paused", type: "string", jsonPath: ".metadata.annotations.rawstor\\.io/paused"},
 *   {name: "Deleted", type: "date", jsonPath: ".metadata.deletionTimestamp"},
 *   {name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp"}
 * ]
 */
export interface RawstorMap extends KubeResource<RawstorMapSpec, RawstorMapStatus> {
  readonly apiVersion: "rawstor.io/v1alpha1";
  readonly kind: "RawstorMap";
}

/**
 * Size, copies and user of a volume.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "!has(self.lease) || has(self.lease.features) || \
 *       !(has(self.features) || has(self.source) || has(self.stripe) || has(self.encryption))",
 *     message: "the volume uses features that the lease holder lacks: upgrade mds and the driver",
 *   },
 * ]
 */
export interface RawstorMapSpec {
  /** Size that clients see; of a stripe, its share of that. */
  readonly sizeBytes: Int64;
  /** Its place in a striped volume. Default: it is a whole volume. */
  readonly stripe?: MapStripe;
  /** Desired size while the volume grows. Default: none. */
  readonly growToBytes?: Int64;
  /** Number of copies, and where they may be. */
  readonly policy: MapPolicy;
  /**
   * Rises with every new lease and every change of a copy's state. 0: its objects are being made.
   */
  readonly epoch: Int64;
  /**
   * One per target.
   *
   * @minItems 1
   * @maxItems 16
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["target"]
   */
  readonly copies: readonly MapCopy[];
  /**
   * Features that a client must have to open the volume. Default: none.
   *
   * @maxItems 16
   * @x-kubernetes-list-type set
   */
  readonly features?: readonly FeatureName[];
  /**
   * Snapshots; those that have been taken are listed oldest first. Default: none.
   *
   * @maxItems 64
   * @x-kubernetes-list-type atomic
   */
  readonly snapshots?: readonly MapSnapshot[];
  /** Set while mds fills a clone; no client may open it until then. Default: it is complete. */
  readonly source?: MapSource;
  /** Reverts to its own snapshots; in the first stripe only. Default: none was requested. */
  readonly reverts?: MapReverts;
  /** The client that may write. Default: none. */
  readonly lease?: MapLease;
  /**
   * The node that uses the volume; no other node may open it. In a stripe other than stripe 0, the
   * last attachment that opened it. Default: none.
   */
  readonly attachment?: MapAttachment;
  /** The last attachment that the operator ended, until its node attaches again. Default: none. */
  readonly revocation?: MapRevocation;
  /** The RawstorVolume that it belongs to. Default: none, its data is retained. */
  readonly volume?: MapVolume;
  /** Targets that it may use: the selector of its last RawstorVolume. Default: all. */
  readonly selector?: LabelSelector;
  /** Clients encrypt the data. Set when the map is created. Default: they do not. */
  readonly encryption?: MapEncryption;
  /** The last requested change of the passphrase; in the first stripe only. Default: none. */
  readonly passphraseChange?: MapPassphraseChange;
  /** Limits of the client. Default: none. */
  readonly qos?: MapQos;
  /**
   * Bytes per second that a rebuild copies. Default: the client's own rate.
   *
   * @minimum 1
   */
  readonly healingBytesPerSecond?: Int64;
  /** The NBD export of the volume. Default: none. */
  readonly export?: MapExport;
}

/** How many copies there shall be, and where. */
export interface MapPolicy {
  /**
   * Copies.
   *
   * @minimum 1
   * @maximum 8
   */
  readonly copies: Int32;
  /**
   * Fewest current copies with which it is served.
   *
   * @minimum 1
   * @maximum 8
   */
  readonly minCopies: Int32;
  /** Failure domain that no two copies share. */
  readonly failureDomain: FailureDomain;
  /** Whether a copy follows the attached node. Default None. */
  readonly locality?: Locality;
}

/** A copy on one target. */
export interface MapCopy {
  /** The OstTarget. */
  readonly target: DnsName;
  /**
   * Where the target listens, host:port.
   *
   * @minLength 1
   * @maxLength 260
   */
  readonly address: string;
  /**
   * The disk that holds it: status.incarnation of the OstTarget, recorded by the operator.
   *
   * @maxLength 64
   */
  readonly disk?: string;
  /** Whether it has every write. */
  readonly state: CopyState;
  /** True: it is removed once there are enough others. Default false. */
  readonly retiring?: boolean;
  /** Last epoch in which it was current; it lacks later snapshots. Default: it has none. */
  readonly currentUntilEpoch?: Int64;
  /** Set while it takes the place of another copy. Default: it does not. */
  readonly move?: CopyMove;
}

/** The move of a copy to another target. */
export interface CopyMove {
  /** The OstTarget whose copy is removed once the new one is current. */
  readonly from: DnsName;
  /** Why the copy moves. */
  readonly reason: MoveReason;
}

/**
 * Growth, Snapshot: the old target lacks room for it. Request: the annotation rawstor.io/move-copy.
 * Locality: policy.locality Preferred. Rebalancing: the old target is fuller than others.
 */
export type MoveReason = "Growth" | "Snapshot" | "Request" | "Locality" | "Rebalancing";

/**
 * Current: has every write, and is read. Syncing: takes every write, and what it lacks is copied.
 * Out: lacks writes and takes none.
 */
export type CopyState = "Current" | "Syncing" | "Out";

/** The client that may write. */
export interface MapLease {
  /**
   * Random id that the client chooses when it opens the volume.
   *
   * @minLength 1
   * @maxLength 63
   */
  readonly holder: string;
  /** Node that it runs on. */
  readonly node: DnsName;
  /** Epoch that began with this lease. */
  readonly epoch: Int64;
  /** True: it only repairs copies, and yields to a client that uses the volume. Default false. */
  readonly background?: boolean;
  /**
   * Features that the client has. Default: none.
   *
   * @maxItems 16
   * @x-kubernetes-list-type atomic
   */
  readonly features?: readonly FeatureName[];
}

/**
 * A feature of volumes that older releases lack, such as "snapshots".
 *
 * @maxLength 63
 */
export type FeatureName = string;

/** The volume as it was at one moment. */
export interface MapSnapshot {
  /**
   * Id that the requester chose, unique in the volume.
   *
   * @minLength 1
   * @maxLength 63
   */
  readonly id: string;
  /**
   * Name that the requester chose, unique in the volume.
   *
   * @minLength 1
   * @maxLength 128
   */
  readonly name: string;
  /**
   * The object that it was requested for, as KIND/NAMESPACE/NAME. Default: none.
   *
   * @maxLength 400
   */
  readonly owner?: string;
  /**
   * Namespaces that may clone it, besides that of the volume. Default: none.
   *
   * @maxItems 16
   * @x-kubernetes-list-type set
   */
  readonly namespaces?: readonly DnsName[];
  /**
   * Ids of the clones that are reading it. Default: none.
   *
   * @maxItems 64
   * @x-kubernetes-list-type atomic
   */
  readonly readers?: readonly DnsName[];
  /** True: it is deleted once it has no readers. Default false. */
  readonly deleteWhenRead?: boolean;
  /** Whether it can be read. */
  readonly state: SnapshotState;
  /**
   * Name of its layer on the targets. Default: it has not been taken.
   *
   * @maxLength 63
   */
  readonly layer?: string;
  /** Size of the whole volume when it was taken. Default: it has not been taken. */
  readonly sizeBytes?: Int64;
  /** When it was taken. Default: it has not been taken. */
  readonly time?: Time;
  /** Epoch that began when it became Ready. Default: it has not been taken. */
  readonly epoch?: Int64;
  /**
   * Why the last attempt to take it failed, or why it is Lost. Default: no failure.
   *
   * @maxLength 1024
   */
  readonly failure?: string;
}

/**
 * Pending: the lease holder takes it, and retries after a failure. Ready: every current copy has
 * it. Deleting: its layer is being removed. Lost: no current copy has it; it can only be deleted.
 */
export type SnapshotState = "Pending" | "Ready" | "Deleting" | "Lost";

/** The use of a volume by one node. It outlives the lease while the node's driver restarts. */
export interface MapAttachment {
  /** The node. */
  readonly node: DnsName;
  /**
   * NAMESPACE/NAME of the pod that has the volume to itself. Default: the node's driver has it.
   *
   * @maxLength 317
   */
  readonly pod?: string;
  /** Epoch that began with this attachment. */
  readonly number: Int64;
  /**
   * Why the mount on the node has failed. Default: it works.
   *
   * @maxLength 1024
   */
  readonly failure?: string;
}

/** An attachment that was ended without its node. */
export interface MapRevocation {
  /** The node that lost the volume. */
  readonly node: DnsName;
  /**
   * The pod of the attachment. Default: it had none.
   *
   * @maxLength 317
   */
  readonly pod?: string;
  /** Number of the attachment. */
  readonly number: Int64;
  /**
   * The client whose lease ended with it. Default: there was no lease.
   *
   * @maxLength 63
   */
  readonly holder?: string;
  /** Epoch that began with the revocation. */
  readonly epoch: Int64;
  /** True: every current copy refuses the node's reads and writes. Default false. */
  readonly fenced?: boolean;
}

/** A RawstorVolume. */
export interface MapVolume {
  /** Its namespace. */
  readonly namespace: DnsName;
  /** Its name. */
  readonly name: DnsName;
  /**
   * Its uid.
   *
   * @minLength 1
   * @maxLength 63
   */
  readonly uid: string;
}

/** Work on the copies, reported by its client. */
export interface RawstorMapStatus extends StatusBase {
  /** Resynchronization of copies, and why it is blocked. */
  readonly work?: MapWork;
  /**
   * Space that the Ready snapshots take on one copy, as last reported.
   *
   * @maxItems 64
   * @x-kubernetes-list-type atomic
   */
  readonly snapshots?: readonly SnapshotSpace[];
}

/** The space of one snapshot. */
export interface SnapshotSpace {
  /**
   * Id of the snapshot.
   *
   * @maxLength 63
   */
  readonly id: string;
  /** Bytes that its layer holds: what was overwritten between it and the next snapshot. */
  readonly usedBytes: Int64;
}

/** Work on the copies. */
export interface MapWork {
  /** Total bytes to copy. */
  readonly totalBytes?: Int64;
  /** Bytes copied. */
  readonly doneBytes?: Int64;
  /**
   * Why the work is blocked.
   *
   * @maxLength 1024
   */
  readonly trouble?: string;
}
