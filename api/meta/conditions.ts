// Condition types of all kinds. Ready, Reconciling and Stalled follow kstatus: Stalled=True is a
// terminal failure until an object is edited, Reconciling=True is work under way, both are absent
// otherwise. Source: sigs.k8s.io/cli-utils pkg/kstatus/status.

/** The summary condition, which every object has. */
export const READY = "Ready";
/** True while the controller is still working on the object; absent otherwise. */
export const RECONCILING = "Reconciling";
/** True if nothing will happen until an object is changed; absent otherwise. */
export const STALLED = "Stalled";

/** OPackage: the spec is consistent, both internally and with the objects that it refers to. */
export const VALID = "Valid";
/** OPackage: every deployment has a plan. */
export const PLANNED = "Planned";
/** OPackage: every deployment runs as planned. */
export const DEPLOYED = "Deployed";
/**
 * OPackage: the present rules are enforced everywhere. The reason is Open, Pending or Protected.
 * ClassRuntime and OdgmCollection have it only if they have rules.
 */
export const PROTECTED = "Protected";
/** OPackage and ClassRuntime, only while true: valid rules may not do what their author expects. */
export const RULES_WARNING = "RulesWarning";
/** OPackage, ClassRuntime, OdgmCollection, only while true: an accepted setting has no effect. */
export const SPEC_WARNING = "SpecWarning";
/**
 * OPackage, ClassRuntime, OdgmCollection: stored calls keep failing, or dead letters are kept. It
 * is absent otherwise, and does not affect Ready.
 */
export const CALLS_FAILING = "CallsFailing";
/**
 * OPackage, ClassRuntime, OdgmCollection, only while true: data pods cannot connect to the gateway
 * or to each other.
 */
export const CONNECTIONS_FAILING = "ConnectionsFailing";
/** The system clock of a data pod has stepped, or differs from those of the other data pods. */
export const CLOCK_SKEWED = "ClockSkewed";
/** Writes of a data pod wait for its disk for seconds. */
export const DISK_STALLED = "DiskStalled";
/** OPackage, ClassRuntime, OdgmCollection, only while true: an index cannot answer queries yet. */
export const INDEX_PENDING = "IndexPending";
/** OPackage, ClassRuntime, OdgmCollection, only while true: a volume is below `storage.size`. */
export const STORAGE_GROWING = "StorageGrowing";
/** OPackage, ClassRuntime, OdgmCollection, only while true: a claim exceeds `storage.size`. */
export const STORAGE_OVERSIZED = "StorageOversized";
/** OPackage and ClassRuntime, only while true: calls are stored in a former release's format. */
export const UPGRADE_PENDING = "UpgradePending";

/** OdgmBackup, OdgmRestore: the Basic and Raft classes of the backup show one instant. */
export const CONSISTENT = "Consistent";

/** ClassRuntime: every function has its pods. */
export const FUNCTIONS_READY = "FunctionsReady";
/** ClassRuntime, OdgmCollection: every partition serves. */
export const DATA_READY = "DataReady";
/** ClassRuntime: recent measurements are available. */
export const NFR_OBSERVED = "NfrObserved";
/** ClassRuntime: the measurements meet the requirements. */
export const NFR_MET = "NfrMet";

/** Present only with `telemetry` in the spec: the pods are configured with a collector. */
export const TELEMETRY_CONFIGURED = "TelemetryConfigured";

/** OdgmCollection, OdgmGroup, ClassRuntime, OPackage: every partition has all its replicas. */
export const FULLY_REPLICATED = "FullyReplicated";
/**
 * OdgmCollection, ClassRuntime, OPackage, only with several replicas: no partition depends on one
 * node, or on one domain of `spreadBy`.
 */
export const REPLICAS_APART = "ReplicasApart";
/** OdgmCollection: partitions or slots are moving. */
export const REBALANCING = "Rebalancing";

/** OdgmGroup: no single site holds the only copy or the Raft majority of a partition. */
export const SURVIVES_SITE_LOSS = "SurvivesSiteLoss";

/** OdgmCollection, ClassRuntime, OPackage, only while true: Basic data is converted to Raft. */
export const CONVERTING = "Converting";
/**
 * OdgmCollection, ClassRuntime, OPackage, only while true: retained volumes hold the data of an
 * earlier deployment of the same name, which this one does not use.
 */
export const RETAINED_DATA = "RetainedData";

/** Environment: its API server answers. */
export const REACHABLE = "Reachable";
/**
 * Environment, at a hub that has other clusters: they all reach the relay of its cluster. False
 * with Unreachable, or with ConfigError if peerAddress is missing or leads to something else.
 * Ready is then False too, unless the address is only missing.
 */
export const RELAY_REACHABLE = "RelayReachable";
/** Environment: an operator of a known version works there. */
export const OPERATOR_READY = "OperatorReady";
/** Environment, only after its cluster was given up: no remaining cluster lists its CA. */
export const REVOKED = "Revoked";
/** Environment of this cluster, only while a new CA does not sign yet: all peers trust that CA. */
export const AUTHORITY_ACKNOWLEDGED = "AuthorityAcknowledged";

/** OstTarget: the disk is ours and answers without errors. */
export const DISK_HEALTHY = "DiskHealthy";
/** OstTarget: the metadata servers know it. */
export const REGISTERED = "Registered";
/** OstTarget: no data is left on the disk. */
export const DRAINED = "Drained";
/** OstTarget, only while true: a degraded volume needs it, so its pod is not evicted. */
export const LAST_COPY = "LastCopy";
/** OstTarget, only while true: it is down and no volume needs it, so it holds up no drain. */
export const VACATED = "Vacated";
/** OstTarget, only while true: Karpenter manages its node, and may delete it when it expires. */
export const NODE_MAY_EXPIRE = "NodeMayExpire";
/** OstTarget and RawstorVolume, only while true: a disk has no room for writes. */
export const DISK_FULL = "DiskFull";

/** RawstorVolume: its chunks exist. */
export const ALLOCATED = "Allocated";
/** RawstorVolume: every chunk has all its copies. S3Store, S3Bucket: no part lacks a replica. */
export const REDUNDANT = "Redundant";
/** RawstorVolume, only while true: its mount on the attached node returns I/O errors. */
export const MOUNT_FAILED = "MountFailed";
/** RawstorVolume: its exports answer. */
export const EXPORTED = "Exported";
/** RawstorVolume and S3Store, with `spec.passphraseChange`: the old passphrase can be discarded. */
export const PASSPHRASE_CHANGED = "PassphraseChanged";

/** S3Store: the last backup of its index is good. */
export const BACKED_UP = "BackedUp";
/** S3Store: its index can be recovered from the journal on the targets. */
export const RECOVERABLE = "Recoverable";
/** S3Store, only with `spec.index.restore`: that restore has filled the index. */
export const RESTORED = "Restored";
