// The observations of the OdgmCollection controller, as plain data for plan, render and status.
import type { StatefulSet } from "kubernetes-types/apps/v1.js";
import type { PersistentVolume, PersistentVolumeClaim } from "kubernetes-types/core/v1.js";

import type { MemberStatus } from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollection } from "#api/oaas/v1alpha1/odgm-collection.ts";
import type { PodAllowance, Stamp, Stored } from "#controllers/objects/index.ts";

import type { ObservedNode, PodLocation } from "./locations.ts";

/** The collection, with the metadata that the API server has filled in. */
export type ObservedCollection = OdgmCollection & {
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly annotations?: Readonly<Record<string, string>>;
  };
};

/** The observed state of a data pod. */
export interface ObservedPod {
  readonly name: string;
  readonly uid: string;
  readonly ordinal: number;
  readonly ready: boolean;
  /** Hash of the StatefulSet revision from which the pod was created. */
  readonly revision: string;
  readonly deleting: boolean;
  /** Its store is on a claim. */
  readonly hasClaim?: true;
  /** The reason why the pod is not running, as reported by the kubelet or the scheduler. */
  readonly trouble?: {
    readonly reason: string;
    readonly message: string;
    /** The pod has been crashing for longer than a rollout may take. */
    readonly isLasting?: true;
  };
}

/** The observed state of the StatefulSet. */
export interface ObservedSet {
  readonly uid?: string;
  readonly createdAt?: string | undefined;
  /** The claim template as it was rendered, before admission; absent for older StatefulSets. */
  readonly asked?: { readonly size: string; readonly storageClass: string | undefined };
  readonly replicas: number;
  /** `ordinals.start` as the API server has stored it; 0 if absent. */
  readonly firstOrdinal?: number;
  /** Size in the claim template, which is immutable. */
  readonly claimSize?: string;
  /** StorageClass of new claims; undefined for the cluster's default. */
  readonly claimClass?: string;
  /** Its pods delay their shutdown while a majority needs them. */
  readonly waitsToStop?: true;
  /** Its pods are spread softly, although the spec says Hard. */
  readonly isSpreadRelaxed?: true;
  /** The desired revision of pods; undefined until the StatefulSet controller has seen the spec. */
  readonly updateRevision?: string;
  /** The StatefulSet belongs to an earlier collection of this name, and is deleted with it. */
  readonly isPredecessors?: true;
  readonly move?: MoveMarks;
}

/** What the StatefulSet's annotations record about the move of a data pod (`move.ts`). */
export interface MoveMarks {
  /** The ordinal of the pod that exists only for the move. */
  readonly spare: number;
  /** The uid of the claim, from when it holds nothing until the spare is gone. */
  readonly replacedClaim?: string | undefined;
}

/** The current step of the move of a data pod. */
export interface Move {
  /** The marks to store; undefined if the move has not begun. */
  readonly marks?: MoveMarks | undefined;
  /** One pod more than `spec.nodes` is wanted. */
  readonly needsSpare?: boolean;
  /** The ordinal of the member that must give up its data and its claim. */
  readonly leaving?: number;
  readonly progress?: { readonly reason: string; readonly message: string };
}

/** An edit of the pod settings that the StatefulSet does not have yet. */
export interface PodEdit {
  /** An object that a changed field of `spec.pods` names, and that does not exist. */
  readonly missing?: { readonly field: string; readonly kind: string; readonly name: string };
  /** A node with a local volume that lacks a new label of `spec.pods.nodeSelector`. */
  readonly excluded?: { readonly node: string; readonly label: string };
}

/** A claim of a data pod. */
export interface ObservedClaim {
  readonly name: string;
  readonly uid: string;
  readonly ordinal: number;
  /** The size that the claim requests. */
  readonly size: string;
  /** The actual size, once the claim is bound. */
  readonly capacity?: string;
  /** The claim's StorageClass, and whether that allows volume expansion. */
  readonly storageClass?: string;
  readonly expandable?: boolean;
  /** Its StorageClass does not exist. Volumes that were made by hand need none. */
  readonly lacksClass?: true;
  /** Its StorageClass is a default one of the cluster. */
  readonly hasDefaultClass?: true;
  /** Set while the claim names no volume. */
  readonly unbound?: { readonly resourceVersion: string; readonly createdAt: string };
  /** The reason why the claim has not grown, as reported by the storage driver or the kubelet. */
  readonly resizing?: string;
  readonly deleting: boolean;
  /** A user has made it from a snapshot or another source, or lets it select a volume. */
  readonly hasSource?: true;
  /** A user has asked to move its pod. */
  readonly isToMove?: true;
  readonly volume?: ObservedVolume;
}

/** The volume bound to a claim. */
export interface ObservedVolume {
  readonly name: string;
  readonly reclaimPolicy: string;
  /** The reclaim policy before the operator changed it. */
  readonly originalReclaimPolicy?: string;
}

/** The objects that hold the data of a collection, as they are stored. */
export interface ObservedStores {
  /** The identity record and the StatefulSet, unless they go with an earlier collection. */
  readonly record: Stored | undefined;
  readonly set: StatefulSet | undefined;
  readonly claims: readonly PersistentVolumeClaim[];
  readonly volumes: readonly PersistentVolume[];
  /** The collection's own stamp; undefined while its root is unknown. */
  readonly stamp: Stamp | undefined;
}

/** A volume with the data of an earlier collection of the same name or class. */
export interface RetainedVolume {
  readonly name: string;
  /** Name of the claim to which the volume was bound. */
  readonly claim: string;
  /** The deployment that wrote it, if that had another name. */
  readonly deployment?: string;
}

/** The retained volumes of a collection. */
export interface ObservedRetained {
  readonly volumes: readonly RetainedVolume[];
  /** The collection has an identity record, so it has started without them. */
  readonly hasRecord: boolean;
}

/** The identity record, which is stored in ConfigMap `<name>-identity`. */
export interface IdentityRecord {
  /** Identifies the collection's data. It is chosen once, and every store is formatted with it. */
  readonly identity: string;
  readonly collection: string;
  /** The mode of object ids; Folded if absent. */
  readonly objectIds?: "Exact";
  /** The site number, once the collection is a site of a group. */
  readonly site?: number;
  /** The recorded state of each store, by ordinal. */
  readonly members: ReadonlyMap<number, MemberRecord>;
}

/**
 * The recorded state of one ordinal's store. `intent`: the store may be formatted. `formatted`: it
 * has this incarnation. `evacuated`: all its data exists elsewhere, so its pod and claim may be
 * deleted.
 */
export type MemberRecord =
  | { readonly kind: "intent" }
  | { readonly kind: "formatted"; readonly incarnation: string }
  | { readonly kind: "evacuated" };

/** The certificate's Secret, from its metadata. */
export interface ObservedCertificate {
  readonly renewAtMs: number;
  readonly bundle: string;
  readonly issuer: string;
}

/** The last status of a member, or the reason why there is none. */
export type MemberSeen =
  | { readonly kind: "absent" }
  | { readonly kind: "connecting" }
  | { readonly kind: "unreachable"; readonly message: string }
  | { readonly kind: "known"; readonly status: MemberStatus };

/** Where to reach a member's admin service now. */
export interface SeenTarget {
  readonly ordinal: number;
  readonly address: string;
  readonly identity: string;
}

/** A Raft site's request for its turn to stop one pod (`site/turn.ts`). */
export interface AskedTurn {
  readonly kind: "asked";
  readonly ordinal: number;
  /** The uids of the site's pods when it asked. The turn ends when one of them is replaced. */
  readonly podUids: string;
  /** The time at which the site first asked for this turn. */
  readonly beganAtMs: number;
  /** A time shortly before the member last gave up its leaderships. */
  readonly askedAtMs: number;
  /** The members' reports after the resignation; absent if the resignation was not confirmed. */
  readonly answers?: ReadonlyMap<number, MemberSeen>;
}

/** A site's turn to stop a pod, or the pause after such a turn. */
export type Turn = AskedTurn | { readonly kind: "paused"; readonly untilMs: number };

/** All observations of one reconciliation pass. */
export interface Observed {
  /** New data also uses the former format, unless its spec names a format. */
  readonly deferNewFormats?: boolean | undefined;
  /** The collection is hand-written and has no rules, and the operator requires rules. */
  readonly needsRules?: boolean;
  /** The operator creates no empty stores beside retained volumes. */
  readonly protectRetainedData?: boolean | undefined;
  /** The pod settings that tenants may use; all if undefined. */
  readonly allowedPodSettings?: PodAllowance | undefined;
  /** The operator's StorageClass for collections that name none. */
  readonly defaultClass?: string | undefined;
  readonly collection: ObservedCollection;
  readonly podEdit?: PodEdit | undefined;
  readonly set?: ObservedSet;
  readonly pods: readonly ObservedPod[];
  /** Where the data pods are, by ordinal. For a site of a group, these are only its own pods. */
  readonly locations?: ReadonlyMap<number, PodLocation>;
  /** All nodes, sorted by name. There may be thousands, so they are listed only on demand. */
  readonly clusterNodes?: () => readonly ObservedNode[];
  /** The message with which the creation of pods is refused, and the time when that began. */
  readonly refusal?: { readonly message: string; readonly sinceMs: number };
  readonly claims: readonly ObservedClaim[];
  readonly stores?: ObservedStores;
  readonly retained?: ObservedRetained | undefined;
  /** True if neither the claims nor the identity record would be deleted with the collection. */
  readonly keepsData?: boolean;
  /** The identity record; undefined if there is none, and `malformed` if it cannot be parsed. */
  readonly identity?: IdentityRecord | { readonly malformed: string };
  readonly certificate?: ObservedCertificate;
  /** The certificate for the clients of a private collection. */
  readonly clientCertificate?: ObservedCertificate;
  /** The operator's CA and its cluster; undefined until the CA is known. */
  readonly trust?: {
    readonly clusterUid: string;
    readonly bundle: string;
    readonly issuer: string;
  };
  /**
   * The members by ordinal. For a site of a group, this includes the members of the other sites.
   */
  readonly members: ReadonlyMap<number, MemberSeen>;
  readonly targets: ReadonlyMap<number, SeenTarget>;
  readonly turn?: Turn;
  /** Derived by `withMove` before planning, so that a grid and its classes agree on it. */
  readonly move?: Move | undefined;
  /** Another namespace owns the short address of the class, and with it the Zenoh keys. */
  readonly isAddressElsewhere?: boolean;
}
