// The types with which a controller is declared. A controller is data and six small functions; it
// never sees an event, a client, a resourceVersion or a condition's time. The driver (`driver.ts`)
// calls the functions in the order below, and the runner (`runner.ts`) schedules retries.
//
// observe -> plan -> render -> [applySet] -> act -> observe again after a write or a call
// -> computeStatus -> [status writer]
//
// The types are structural on purpose: pure files (`render.ts`, `plan.ts`, `status.ts`,
// `permissions.ts`, `fields.ts`) may not import this folder, and do not need to.

import type { ConditionDraft, FieldProblem } from "#api/meta/index.ts";

import type { FieldTable } from "../fields/unsupported.ts";
import type { Kind, KubeObject, Live, LiveObject, ObjectKey } from "../kinds/kind.ts";

/** Reads from the caches, never from the server. An object is at least as new as our last write. */
export interface Reader {
  /**
   * Returns the object, or undefined. Reading a kind that the controller did not declare is a bug.
   */
  get<T extends object>(kind: Kind<T>, key: ObjectKey): Live<T> | undefined;
  /** Objects of a kind, sorted by namespace and name. */
  list<T extends object>(kind: Kind<T>, filter?: ListFilter): readonly Live<T>[];
  /** The objects of a kind whose inventory label has this uid, sorted by namespace and name. */
  owned<T extends object>(kind: Kind<T>, ownerUid: string): readonly Live<T>[];
  /** The sums of a tally by key. The first call reads all objects; later calls read none. */
  sums<T extends object>(tally: Tally<T>): ReadonlyMap<string, number>;
  /**
   * Whether the kind is installed; false while an optional kind has no CRD. A change wakes all
   * objects of the controller.
   */
  isInstalled(kind: Kind): boolean;
  /**
   * The caches of a remote cluster, which hold the child kinds declared with `clusters: "Any"`.
   * Undefined if no such cluster was added. While the cluster is not `reachable`, the caches show
   * its last known state, or nothing.
   */
  cluster(name: string): RemoteView | undefined;
  /** Aborted at the reconcile timeout and when the manager stops; hand it to every port call. */
  readonly signal: AbortSignal;
}

/** The cached objects of another cluster; see {@link Reader.cluster}. */
export interface RemoteView {
  readonly reader: Pick<Reader, "get" | "list" | "owned">;
  readonly reachable: boolean;
}

/** Filters the objects that {@link Reader.list} returns. All given criteria must match. */
export interface ListFilter {
  /** Returns only objects in this namespace. */
  readonly namespace?: string;
  /** Labels that an object must have, with exactly these values. */
  readonly labels?: Readonly<Record<string, string>>;
  /** A declared index and the value to look up. */
  readonly index?: { readonly name: string; readonly value: string };
}

/** Computes the values under which {@link ListFilter.index} finds an object. Pure. */
export interface Index<T extends object = object> {
  readonly kind: Kind<T>;
  /**
   * The index's name, unique per kind. The same index may be declared twice if both declarations
   * are equivalent.
   */
  readonly name: string;
  readonly values: (object: Live<T>) => readonly string[];
}

/**
 * Whole numbers that are summed over all cached objects of a kind; see {@link Reader.sums}. The
 * controller must declare the kind with one selector only.
 */
export interface Tally<T extends object = object> {
  readonly kind: Kind<T>;
  /** The name of the tally, which is unique for its kind. */
  readonly name: string;
  /** The keys that an object adds to, each with its amount. Pure. */
  readonly amounts: (object: Live<T>) => readonly (readonly [string, number])[];
}

/** A rule of RBAC, with the scope it needs. `scope` defaults to Namespace. */
export interface PermissionRule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly resourceNames?: readonly string[];
  /** `Cluster` puts the rule in a ClusterRole even if the operator is limited to namespaces. */
  readonly scope?: "Namespace" | "Cluster";
  /** Grants the rule only in these namespaces, regardless of those that the operator watches. */
  readonly namespaces?: readonly string[];
  /** The reason for the rule, if it does not follow from the controller's declaration. */
  readonly reason?: string;
}

/**
 * A desired child. A plain object is owned (ownerReference and inventory label), pruned when it is
 * no longer rendered, and collected with its parent.
 */
export type Child = KubeObject | PolicyChild;

/** A desired child that is not owned in the usual way. */
export interface PolicyChild {
  readonly object: KubeObject;
  /**
   * `Reference` (default): the child gets an ownerReference and the inventory label, and is deleted
   * with the parent. `Label`: the child gets only the label and outlives the parent, unless the
   * controller's finalizer deletes it.
   *
   * An ownerReference is impossible for a child in another namespace or cluster, and for a
   * cluster-scoped child of a namespaced parent. By default such a child gets only the label, the
   * parent gets a finalizer, and the framework deletes the child before the parent.
   */
  readonly ownership?: "Reference" | "Label";
  /**
   * `Delete` (default): deleted when it is no longer rendered. `Keep`: never deleted by us; this
   * is recorded on the object, so that it holds when the child is no longer rendered and when a
   * later parent of the same name takes the child over.
   */
  readonly prune?: "Delete" | "Keep";
  /**
   * If true, the child is created if it is missing, and its content is never updated: for Jobs and
   * generated passwords. It is still pruned when it is left out. To keep a child, `object`
   * may be the one from the reader, which is not created again once it is gone.
   */
  readonly createOnly?: boolean;
  /** If true, an existing object of this name that has no known owner is taken over. */
  readonly adopt?: boolean;
  /**
   * The resourceVersion of the live object from which a shared value was copied, such as the
   * replicas that an autoscaler sets. If the object has changed or gone since, nothing is written
   * and another pass follows.
   */
  readonly basedOn?: string;
  /**
   * If true, the children that are rendered after this one are created only once it is in place.
   * Those that already exist are still updated.
   */
  readonly prerequisite?: boolean;
  /**
   * The child's cluster, by the name under which it was added to the manager. The child's kind must
   * be declared with `clusters: "Any"`. Defaults to the manager's own cluster.
   */
  readonly cluster?: string;
  /**
   * Hands the child over to another parent with the same label prefix, which takes it over when it
   * renders it. Keep rendering the child until that has happened; afterwards it may be left out. A
   * child that does not exist is not created.
   */
  readonly handOver?: {
    readonly kind: string;
    readonly namespace?: string;
    readonly name: string;
  };
}

/** A refusal of invalid input. Nothing is written or pruned, and the object becomes `Stalled`. */
export interface Refusal {
  readonly reason: string;
  readonly message: string;
  /** Path of the field at fault in the user's document; put before the message. */
  readonly path?: string;
  /** Every field at fault in the user's document, for `computeStatus`. */
  readonly problems?: readonly FieldProblem[];
  /** The child that the API server refused; the paths in `message` are then the child's. */
  readonly child?: {
    readonly kind: string;
    readonly name: string;
    /** The fields of the child that the API server named. */
    readonly problems?: readonly FieldProblem[];
  };
  /** Set if the refusal can end without a watched event, so that the pass is repeated. */
  readonly isPolled?: true;
}

/** The result of `render`: all children that should exist, or the reason to touch none. */
export type Rendered =
  | readonly Child[]
  | { readonly refused: Refusal }
  /** No child is touched, without an error: the object is suspended or awaits a dependency. */
  | { readonly held: { readonly reason: string; readonly message: string } };

/** The action that an apply took for one child. */
export interface Change {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  /**
   * `Reverted` is an update although the desired state had not changed, because another client had
   * changed one of our fields. `Kept` is a child that is no longer rendered but may not be deleted.
   */
  readonly action: "Created" | "Configured" | "Reverted" | "Unchanged" | "Deleted" | "Kept";
  /** For `Created`: true if the child existed before and another client deleted it. */
  readonly again?: boolean;
  /** The child's cluster; absent for the manager's own. */
  readonly cluster?: string;
  /** Up to 16 paths of fields that differed, without their values. */
  readonly paths?: readonly string[];
}

/** The changes that `applySet` made, in order. */
export interface ChangeSet {
  readonly changes: readonly Change[];
  /** True if anything was written. */
  readonly changed: boolean;
  /** True if every child was applied and pruning was done. */
  readonly complete: boolean;
}

/** The result of this pass, for `computeStatus`. */
export type Outcome =
  /** All desired children are applied, and every call of the plan has returned. */
  | { readonly kind: "applied"; readonly changeSet: ChangeSet }
  /** The input cannot be served; the driver adds `Ready=False` and `Stalled=True`. */
  | { readonly kind: "refused"; readonly refusal: Refusal }
  /** `render` answered `held`. */
  | { readonly kind: "held"; readonly reason: string; readonly message: string }
  /** A write or a call failed and will be tried again; the driver adds `Reconciling=True`. */
  | {
      readonly kind: "failed";
      readonly reason: string;
      readonly message: string;
      readonly changeSet: ChangeSet;
    }
  /** The object is being deleted and its finalizer is still cleaning up. */
  | {
      readonly kind: "finalizing";
      readonly reason: string;
      readonly message: string;
      /** True once the finalizer has timed out; the driver adds `Stalled=True`. */
      readonly overdue: boolean;
    };

/** An Event to record in addition to those for changed conditions, which are automatic. */
export interface EventDraft {
  readonly type: "Normal" | "Warning";
  /** The Event's reason, in CamelCase. */
  readonly reason: string;
  /** The action as an UpperCamelCase verb, as events.k8s.io requires; `Reconcile` by default. */
  readonly action?: string;
  readonly message: string;
}

/**
 * The whole status. `fields` is everything but `observedGeneration` and `conditions`; a field that
 * is left out vanishes. `conditions` must hold `Ready`; `Reconciling` and `Stalled` are dropped by
 * the writer unless True.
 */
export interface StatusDraft<Fields extends object = object> {
  readonly fields: Fields;
  readonly conditions: readonly ConditionDraft[];
  readonly events?: readonly EventDraft[];
}

/**
 * Decides whether an update should trigger a pass, for kinds that change more often than the
 * controller needs to know. Creations, deletions and edits of the controller's own objects always
 * trigger one. Pure.
 */
export type Matters<T extends object = object> = (object: Live<T>, previous: Live<T>) => boolean;

/** A kind that the controller renders. Only kinds listed here are pruned. */
export interface ChildKind {
  readonly kind: Kind;
  /**
   * If true, a changed child is dry-run before it is applied, and a missing one is created only
   * after a direct read of its parent. Set it for our own kinds.
   */
  readonly dryRun?: boolean;
  /**
   * If true, only metadata is cached (for Secrets), and matching relies on a hash of the content.
   */
  readonly metadataOnly?: boolean;
  /** Children of this kind are in these namespaces only, and watched only there. */
  readonly namespaces?: readonly string[];
  /**
   * `Any`: children of this kind may also live in remote clusters ({@link PolicyChild.cluster}),
   * and are watched there too. Defaults to `Own`.
   */
  readonly clusters?: "Own" | "Any";
  /** Selects the updates that trigger a pass; all by default. See {@link child}. */
  readonly matters?: Matters<never>;
}

/** A kind that the controller reads besides its own and its children, and the keys it wakes. */
export interface WatchedKind<T extends object = object> {
  readonly kind: Kind<T>;
  /** Narrows the watch; also narrows what `Reader` sees of this kind. */
  readonly labelSelector?: string;
  readonly metadataOnly?: boolean;
  /** Narrows the watch by fields that the server can select (`metadata.name`, selectableFields). */
  readonly fieldSelector?: string;
  /** Reduces an object before it is cached. Must be pure and keep identity and labels unchanged. */
  readonly transform?: (object: Live) => Live;
  /** Watches only these namespaces, regardless of those that the manager watches. */
  readonly namespaces?: readonly string[];
  /** Keys of the controller's own kind to reconcile when this object changes or goes. */
  readonly wakes?: (object: Live<T>, reader: Reader) => readonly ObjectKey[];
  /** Selects the updates that trigger a pass; all by default. */
  readonly matters?: Matters<T>;
}

/** An event source outside Kubernetes that wakes objects, such as a stream, a file or a timer. */
export interface Source {
  /**
   * Starts the source and returns its stop function. Called on the leader once caches are synced.
   */
  start(wake: (key: ObjectKey) => void): () => void;
  /** Called when an object is gone, so that the source can release what it keeps for it. */
  forget?(key: ObjectKey): void;
}

/** The result of `finalize` for an object that is being deleted. */
export type Finalization<Call> =
  /** The cleanup is complete. With `children: []`, all prunable children are deleted first. */
  | {
      readonly kind: "done";
      readonly children?: readonly Child[];
      /** The object's last Events, such as about what it leaves behind. */
      readonly events?: readonly EventDraft[];
    }
  | {
      readonly kind: "waiting";
      readonly reason: string;
      readonly message: string;
      /** Idempotent calls to systems outside Kubernetes. */
      readonly calls?: readonly Call[];
      /** The children that should exist while waiting. If absent, children are left unchanged. */
      readonly children?: readonly Child[];
      /** The delay until the next pass if no event wakes the object; 10 s by default. */
      readonly requeueAfterMs?: number;
    };

/** Cleans up resources that the garbage collector cannot reach. */
export interface Finalizer<Observed, Call, Defaults> {
  /** Qualified name, such as `example.io/volume`. */
  readonly name: string;
  /** Whether an object needs the finalizer. Evaluated on every pass; true by default. */
  readonly needed?: (observed: Observed) => boolean;
  readonly finalize: (observed: Observed, now: Date, defaults: Defaults) => Finalization<Call>;
  /**
   * After this time in deletion, the object becomes `Stalled` with a message that names the
   * annotation.
   */
  readonly timeoutMs: number;
  /**
   * The annotation that a user sets to `"true"` to delete the object without the cleanup. Like the
   * timeout, it also works while the controller's functions throw or hang.
   */
  readonly escapeAnnotation: string;
}

/**
 * A controller. All functions except `observe`, `act` and `Source.start` are pure, and none keeps
 * state. The type parameters are the kind's object, the observation, the plan, the status without
 * conditions, one call outside Kubernetes, the port for such calls, and the operator's settings.
 */
export interface Controller<
  T extends object,
  Observed,
  Plan,
  Fields extends object,
  Call = never,
  Port = undefined,
  Defaults = undefined,
> {
  /** Name in metrics, logs and Events: lower-case with dashes. */
  readonly name: string;
  readonly kind: Kind<T>;
  /** Field manager of the children; status uses `<fieldManager>-status`. One per controller. */
  readonly fieldManager: string;
  /**
   * The prefix of the label and annotations that mark children, such as `teams.example.com`. It
   * defaults to the kind's group, and is required for children without `computeStatus`. Controllers
   * of the same kind need different ones. After a change, existing children need `adopt`.
   */
  readonly labelPrefix?: string;
  /**
   * Field managers that this one has replaced: older versions under another name, or tools that
   * wrote by update. Their fields are taken over, so that what is no longer desired can be removed.
   * For status, name the manager that wrote it.
   */
  readonly formerManagers?: readonly string[];
  readonly children: readonly ChildKind[];
  /** Selects the updates of the controller's own objects, other than edits, that trigger a pass. */
  readonly matters?: Matters<T>;
  readonly watches?: readonly WatchedKind<never>[];
  readonly indexes?: readonly Index<never>[];
  readonly sources?: readonly Source[];
  /** The RBAC rules that the ports need. `requiredPermissions` derives the rest. */
  readonly permissions: readonly PermissionRule[];
  /** The supported fields of spec. Any other field that is set is refused as `Unsupported`. */
  readonly served?: FieldTable;
  /**
   * Fields of spec that exist but are not supported yet. Any other field is reported as misspelt.
   */
  readonly unserved?: FieldTable;
  /** Supported fields that are disabled; see {@link refuseFields}. */
  readonly gated?: { readonly paths: readonly string[]; readonly message: string };
  /** The port that is passed to `observe` and `act`. */
  readonly port: Port;
  /** Settings that are passed to `plan`, `render` and `finalize`. */
  readonly defaults: Defaults;
  /**
   * The number of objects reconciled in parallel; 4 by default. No object has two passes at once.
   */
  readonly concurrency?: number;
  /** The timeout of one pass; 60,000 by default. */
  readonly timeoutMs?: number;
  /** If false, the controller runs on every replica, not only the leader, and must not write. */
  readonly leaderOnly?: boolean;
  /**
   * Set it for objects that keep serving while their upkeep fails. A throw or a timeout then shows
   * in `Reconciling`, and only `computeStatus` ends `Ready=True`.
   */
  readonly keepsReady?: boolean;
  /**
   * The fields of the status that the controller reads back as its memory. A list that exceeds its
   * `maxItems` is cut, with a Warning, unless it is in one of these fields. Then all stored fields
   * stay as they are, and only the conditions are written.
   */
  readonly statusRecords?: readonly string[];

  /**
   * Reads everything that the pass needs, and writes nothing. Returns undefined if there is nothing
   * to do for this key. May be async. If it or a pure function throws, or the pass times out, the
   * object gets `Ready=False` with the reason `ReconcileFailed`, and is retried with backoff.
   */
  observe(
    key: ObjectKey,
    reader: Reader,
    port: Port,
  ): Observed | undefined | Promise<Observed | undefined>;
  /** Decides from the observation what happens next. Pure. */
  plan(observed: Observed, now: Date, defaults: Defaults): Plan;
  /** Returns all children that should exist, in the order of creation. Pure and repeatable. */
  render(observed: Observed, plan: Plan, defaults: Defaults): Rendered;
  /**
   * Rewords the API server's refusal of a child in terms of the user's own document. Pure. Without
   * it, the refusal is reported unchanged.
   */
  explain?(observed: Observed, plan: Plan, refusal: Refusal): Refusal;
  /** The calls outside Kubernetes that the plan wants now. Pure; none if not given. */
  calls?(plan: Plan): readonly Call[];
  /**
   * The upkeep that cannot wait for a correction. These calls are made when a pass is refused, held
   * or has failed, also if `plan`, `render` or the status write throws. Pure.
   */
  urgentCalls?(observed: Observed, now: Date): readonly Call[];
  /**
   * The time until an urgent call is due without any event, such as the renewal of a certificate.
   * A refused or held object gets another pass then. Pure.
   */
  urgentAfterMs?(observed: Observed, now: Date): number | undefined;
  /**
   * Makes these calls in order. Each is idempotent; results come back through `observe` only, which
   * runs again afterwards. If only new calls are planned then, another pass follows, up to 8 times
   * in a row. To wait for a late effect, use `requeueAfterMs`.
   */
  act?(calls: readonly Call[], port: Port, signal: AbortSignal): Promise<void>;
  /**
   * The Events about what a pass did. It gets the observation and the plan from before the writes
   * and calls; `outcome` says whether they succeeded. Not called during deletion. Pure.
   */
  events?(observed: Observed, plan: Plan, outcome: Outcome): readonly EventDraft[];
  /**
   * Computes the status from the observed state, never from what was only requested. After a write
   * or a call it gets a new observation and a new plan, so use `events` to report actions. Pure.
   */
  computeStatus(observed: Observed, plan: Plan, outcome: Outcome, now: Date): StatusDraft<Fields>;
  /**
   * Above 0 if the observed state usually ends within that time. The old status then stays until
   * consecutive passes have asked for a grace period for that long. The status of an edit, or of a
   * pass that was not applied, is never held back. Pure.
   */
  statusGraceMs?(observed: Observed, plan: Plan): number;
  /** The delay until another pass even if nothing changes; undefined for none. Pure. */
  requeueAfterMs?(observed: Observed, plan: Plan, now: Date): number | undefined;
  readonly finalizer?: Finalizer<Observed, Call, Defaults>;
}

/** Any controller, as the manager holds it. Made by `defineController`. */
export interface AnyController {
  readonly name: string;
  readonly kind: Kind;
  readonly fieldManager: string;
  readonly children: readonly ChildKind[];
  readonly permissions: readonly PermissionRule[];
  /** False if the controller was declared without `computeStatus`; true by default. */
  readonly writesStatus?: boolean;
  /** True if the controller was declared without `observe`, and so skips no object. */
  readonly observesAll?: boolean;
  /** The controller with its type parameters erased. Only the driver uses it. */
  readonly spec: Controller<object, unknown, unknown, object, unknown, unknown, unknown>;
}

/** The controller's {@link Controller.labelPrefix}, or the default. */
export function labelPrefixOf({ kind, spec }: AnyController): string {
  return spec.labelPrefix ?? kind.group;
}

/**
 * The controller, except that it refuses an object that sets one of these fields as `Unsupported`;
 * for features behind a flag. A path, such as `spec.a.b`, cannot lead through a list.
 */
export function refuseFields(
  controller: AnyController,
  paths: readonly string[],
  message: string,
): AnyController {
  return { ...controller, spec: { ...controller.spec, gated: { paths, message } } };
}

/** Hides a watch's object type, so that {@link Controller.watches} can hold different kinds. */
export function watch<T extends object>(watched: WatchedKind<T>): WatchedKind<never> {
  // The driver calls `wakes` only with objects of `watched.kind`.
  return watched as unknown as WatchedKind<never>;
}

/** Declares a child kind whose `matters` predicate is typed by the kind's objects. */
export function child<T extends object>(
  declared: Omit<ChildKind, "kind" | "matters"> & {
    readonly kind: Kind<T>;
    readonly matters: Matters<T>;
  },
): ChildKind {
  // The runner calls `matters` only with objects of `declared.kind`.
  return declared;
}

/** Hides an index's object type, so that {@link Controller.indexes} can hold different kinds. */
export function index<T extends object>(declared: Index<T>): Index<never> {
  // The store calls `values` only with objects of `declared.kind`.
  return declared as unknown as Index<never>;
}

export type { LiveObject };
