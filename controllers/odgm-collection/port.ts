// The OdgmCollection controller's port to the members' admin service and to certificates. The
// operator and the simulator each implement it.
import type { CollectionSpec, MemberStatus } from "#api/gen/oaas-admin_pb.ts";
import type { PodRefusal } from "#controllers/objects/index.ts";

/** The current address and identity of one member. */
export interface MemberTarget {
  readonly ordinal: number;
  /** The address of the member's admin service, as host:port. */
  readonly address: string;
  /** The URI SAN that the member's certificate must have. */
  readonly identity: string;
}

/** A member's last reported status, or the reason why there is none. */
export type MemberView =
  | { readonly kind: "connecting" }
  | { readonly kind: "unreachable"; readonly message: string }
  | { readonly kind: "known"; readonly status: MemberStatus };

/** Key of a collection, as in the framework. */
export interface CollectionKey {
  readonly namespace: string;
  readonly name: string;
}

/** The desired certificate of a collection. */
export interface CertificateRequest {
  readonly namespace: string;
  readonly secretName: string;
  readonly identity: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Additional entries for the certificate's Secret. */
  readonly extra?: Readonly<Record<string, string>>;
  readonly owner: {
    readonly apiVersion: string;
    readonly kind: string;
    readonly name: string;
    readonly uid: string;
  };
}

/** Facts about certificates that `observe` reads. */
export interface Trust {
  /** Uid of the cluster: the trust domain of every identity. */
  readonly clusterUid: string;
  /** Fingerprint of the CA bundle that every Secret must hold now. */
  readonly bundle: string;
  /** Fingerprint of the CA that must have signed the certificates. */
  readonly issuer: string;
}

export type { PodRefusal };

/** The kinds that pod settings name. */
export type PodReferenceKind = "PriorityClass" | "ServiceAccount";

/** Calls to the members, certificates and volumes of a collection. All calls are idempotent. */
export interface CollectionPort {
  /**
   * The newest status of each member. Connects to new targets and disconnects from the collection's
   * other members; a change of any member wakes the collection. Waits a bounded time for members
   * that have never reported. If `key` is a grid, `forClass` names one of its collections to wake
   * as well.
   */
  members(
    key: CollectionKey,
    targets: readonly MemberTarget[],
    forClass?: CollectionKey,
  ): Promise<ReadonlyMap<number, MemberView>>;
  /** Disconnects from all members of this collection. */
  forget(key: CollectionKey): void;
  /** The current trust settings; undefined until the CA is known. */
  trust(): Trust | undefined;
  /** The API server's last refusal of a pod of this StatefulSet, if one is known. */
  podRefusal(
    set: {
      readonly namespace: string;
      readonly uid: string;
    },
    signal: AbortSignal,
  ): Promise<PodRefusal | undefined>;
  /** Whether an object that pods name exists. The namespace of a PriorityClass is empty. */
  exists(kind: PodReferenceKind, key: CollectionKey, signal: AbortSignal): Promise<boolean>;
  /** Wakes collections when a member or the CA changes. */
  start(wake: (key: CollectionKey) => void): () => void;

  /** Requests a member's status now, instead of using its last report. */
  status(target: MemberTarget): Promise<MemberStatus>;
  format(target: MemberTarget, collection: string, identity: string): Promise<void>;
  propose(target: MemberTarget, expected: bigint, wanted: CollectionSpec): Promise<void>;
  apply(target: MemberTarget, spec: CollectionSpec, votersLost?: boolean): Promise<void>;
  /** Gives the empty meta group at `to` the generation that `from` serves. */
  adoptGeneration(from: MemberTarget, to: MemberTarget): Promise<void>;
  /** Makes a member transfer its leaderships and accept none for `seconds`. */
  resign(target: MemberTarget, seconds: number): Promise<void>;
  issueCertificate(request: CertificateRequest): Promise<void>;
  /** Deletes the pod with this uid, so that the StatefulSet recreates it. */
  restartPod(pod: {
    readonly namespace: string;
    readonly name: string;
    readonly uid: string;
  }): Promise<void>;
  /** Deletes the claim with this uid. Only for claims of members that hold no data. */
  deleteClaim(claim: {
    readonly namespace: string;
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion?: string | undefined;
  }): Promise<void>;
  /** Deletes the StatefulSet with this uid. With `keepsPods`, its successor adopts the pods. */
  deleteSet(set: {
    readonly namespace: string;
    readonly name: string;
    readonly uid: string;
    readonly keepsPods: boolean;
  }): Promise<void>;
  /** Requests another size for the claim with this uid. Its StorageClass must allow expansion. */
  growClaim(claim: {
    readonly namespace: string;
    readonly name: string;
    readonly uid: string;
    readonly size: string;
  }): Promise<void>;
}

/** Annotations of TLS Secrets that `observe` reads through a metadata-only watch. */
export { CERTIFICATE_ANNOTATIONS } from "#api/meta/index.ts";
