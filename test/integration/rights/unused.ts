// Rights that no flow of this folder uses, each with the reason why it is granted all the same. A
// right that is neither used nor listed here fails the test, and so does an entry without a right.

/** A part of an operator's rights; see `OperatorRights` of hack/gen/rbac.ts. */
export type Part = "own" | "served" | "cluster";

/** Rights that are granted for actions which the flows do not exercise. */
export interface UnusedRights {
  readonly operator: typeof OAAS | typeof RAWSTOR;
  readonly part: Part;
  /** The API group. If absent, the entry covers all groups. */
  readonly group?: string;
  /** The resources. If absent, the entry covers all resources of the part. */
  readonly resources?: readonly string[];
  readonly verbs: readonly string[];
  readonly reason: string;
}

const OAAS = "oaas-operator";
const RAWSTOR = "rawstor-operator";
const LIST =
  "a watch that begins with what is there needs no list; an API server that cannot do that, or " +
  "answers 410, gets one (test/integration/faults)";
const NAME =
  "read by name where a create finds an object that no cache shows, or a finalizer has changed " +
  "meanwhile; the flow lostLabel shows it for one kind";
const FINALIZERS =
  "asked for by the admission plugin OwnerReferencesPermissionEnforcement, where it is on, when a " +
  "child with blockOwnerDeletion is applied";
const SERIES = "an Event that is repeated becomes a series (test/integration/runtime)";
const LEASE = "the Lease is read by name when its watch is behind (test/integration/runtime)";
const RESTARTS = "pods are replaced one at a time once their programs answer (test/e2e)";

/** The unused rights, sorted by operator and part. */
export const UNUSED: readonly UnusedRights[] = [
  { operator: OAAS, part: "cluster", verbs: ["list"], reason: LIST },
  { operator: OAAS, part: "own", verbs: ["list"], reason: LIST },
  { operator: OAAS, part: "own", resources: ["leases"], verbs: ["get"], reason: LEASE },
  {
    operator: OAAS,
    part: "own",
    resources: ["configmaps", "secrets"],
    verbs: ["patch"],
    reason: "certificates that are renewed and routes that change (test/e2e, operators/oaas)",
  },
  {
    operator: OAAS,
    part: "served",
    resources: ["configmaps", "statefulsets"],
    verbs: ["delete"],
    reason: "kinds of children are pruned alike, and a collection never leaves these two out",
  },
  {
    operator: OAAS,
    part: "served",
    resources: ["persistentvolumeclaims"],
    verbs: ["delete"],
    reason: "the claim of a member that was scaled away goes with its pod (test/e2e, Raft)",
  },
  {
    operator: OAAS,
    part: "cluster",
    resources: ["priorityclasses"],
    verbs: ["get"],
    reason: "read only before serving data pods get another priority (test/e2e, environments)",
  },
  {
    operator: OAAS,
    part: "served",
    resources: ["endpointslices"],
    verbs: ["watch"],
    reason: "they are watched only with --restrict-function-urls (test/e2e/locked-down.test.ts)",
  },
  {
    operator: OAAS,
    part: "served",
    resources: ["jobs"],
    verbs: ["delete"],
    reason: "Jobs of backups go once newer ones have ended (controllers/odgm-backup)",
  },
  {
    operator: OAAS,
    part: "served",
    resources: ["odgmcollections"],
    verbs: ["delete"],
    reason: "a runtime whose class stops having data prunes its collection; packages make none",
  },
  {
    operator: OAAS,
    part: "served",
    group: "serving.knative.dev",
    verbs: ["create", "delete", "patch"],
    reason: "Knative is not installed here (test/integration/knative)",
  },
  {
    operator: OAAS,
    part: "served",
    resources: ["odgmgroups", "odgmgroups/status"],
    verbs: ["create", "delete", "patch", "watch"],
    reason: "only classes with several sites have a group (test/integration/sites)",
  },
  { operator: OAAS, part: "served", verbs: ["list"], reason: LIST },
  { operator: OAAS, part: "served", verbs: ["get"], reason: NAME },
  {
    operator: OAAS,
    part: "served",
    resources: ["classruntimes/finalizers", "odgmcollections/finalizers", "opackages/finalizers"],
    verbs: ["update"],
    reason: FINALIZERS,
  },
  { operator: OAAS, part: "served", resources: ["events"], verbs: ["patch"], reason: SERIES },
  { operator: OAAS, part: "served", resources: ["pods"], verbs: ["delete"], reason: RESTARTS },
  { operator: RAWSTOR, part: "cluster", verbs: ["get"], reason: NAME },
  { operator: RAWSTOR, part: "cluster", verbs: ["list"], reason: LIST },
  {
    operator: RAWSTOR,
    part: "cluster",
    resources: ["osttargets/finalizers"],
    verbs: ["update"],
    reason: FINALIZERS,
  },
  {
    operator: RAWSTOR,
    part: "cluster",
    resources: ["rawstormaps"],
    verbs: ["create", "delete", "update"],
    reason: "a volume has a map once it has a place, and no disk is served here",
  },
  { operator: RAWSTOR, part: "own", verbs: ["get"], reason: NAME },
  { operator: RAWSTOR, part: "own", verbs: ["list"], reason: LIST },
  {
    operator: RAWSTOR,
    part: "own",
    resources: ["configmaps"],
    verbs: ["delete"],
    reason: "kinds of children are pruned alike, and the identity record outlives its target",
  },
  {
    operator: RAWSTOR,
    part: "own",
    resources: ["pods"],
    verbs: ["patch"],
    reason: "only the pod with the last copy of a volume is labelled (test/e2e/claim-database)",
  },
  { operator: RAWSTOR, part: "own", resources: ["pods"], verbs: ["delete"], reason: RESTARTS },
  {
    operator: RAWSTOR,
    part: "served",
    resources: ["pods"],
    verbs: ["delete"],
    reason: "pods of a lost node go once mds has fenced their volumes (test/integration/volumes)",
  },
  {
    operator: RAWSTOR,
    part: "served",
    resources: ["rawstorvolumes"],
    verbs: ["create"],
    reason: "the deleted RawstorVolume of a bound claim comes back (test/integration/volumes)",
  },
  {
    operator: RAWSTOR,
    part: "served",
    resources: ["rawstorvolumes/finalizers"],
    verbs: ["update"],
    reason: FINALIZERS,
  },
  {
    operator: RAWSTOR,
    part: "served",
    resources: ["s3buckets/status", "s3keys/status"],
    verbs: ["patch"],
    reason:
      "without S3, buckets and keys say that it is disabled (controllers/s3/disabled.test.ts)",
  },
  { operator: RAWSTOR, part: "served", verbs: ["get"], reason: NAME },
  { operator: RAWSTOR, part: "served", verbs: ["list"], reason: LIST },
  { operator: RAWSTOR, part: "served", resources: ["events"], verbs: ["patch"], reason: SERIES },
];
