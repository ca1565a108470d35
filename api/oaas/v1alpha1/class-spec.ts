// The types that describe a class: the state of its objects, its bound functions, and the calls
// that its events trigger. Users write a class in a package (ClassBody plus name and parents).
// Child resources get it with inheritance resolved (ResolvedClass).

import type { DnsLabel, Int32, NamedValue, Quantity } from "../../meta/index.ts";

import type { CallerSettings, ClassRules, Rule } from "./callers.ts";
import type { FileStore } from "./file-store.ts";
import type { ClassRef } from "./function-spec.ts";

/** Fields of a class of a package and of a resolved class. */
export interface ClassBody {
  /**
   * Free text; not interpreted.
   *
   * @maxLength 1024
   */
  readonly description?: string;
  /**
   * Normal: objects with state. Collection: each object is also a set of other objects, which are
   * its entries "members/package.Class/partition/id". Singleton: one object, with id "singleton".
   * Default Normal. Collection needs a class with data pods.
   */
  readonly stateType?: StateType;
  /** Guarantee for readers. Default None. */
  readonly consistency?: Consistency;
  /**
   * Maximum staleness of a read; with BoundedStaleness only.
   *
   * @minimum 1
   * @maximum 86400
   */
  readonly stalenessBoundSeconds?: Int32;
  /**
   * Whether a write is synced to disk before it is acknowledged. If false, a power failure can lose
   * the latest writes, but a process crash cannot. Must be true on Raft shards, whose votes and log
   * must survive a power failure. Default true.
   */
  readonly persistent?: boolean;
  /**
   * Time after its last write at which an object expires. A new value applies from each object's
   * next write. Default: no expiry.
   *
   * @minimum 1
   */
  readonly ttlSeconds?: Int32;
  /** Where the data is kept. */
  readonly storage?: Storage;
  /**
   * How objects are assigned to partitions; cannot be changed while data exists. Default Hashed.
   */
  readonly partitioning?: Partitioning;
  /**
   * Exact: an object id is any text of 1 to 160 bytes, and case matters. Folded: ids are converted
   * to lower case and may contain only a-z 0-9 . _ : -. Can be changed only while the class has no
   * objects. Default: what the data was created with; for new data Exact if the class has code,
   * otherwise Folded.
   */
  readonly objectIds?: ObjectIds;
  /**
   * Python: the gRPC functions of the class use upstream's oaas-sdk2-py 0.3. Their pods get the
   * `zenohRouters` of the Environment, and they can be called only on objects whose id is a number.
   * The class needs data pods, and cannot have rules. Default: none.
   */
  readonly sdk?: ClassSdk;
  /**
   * Declared entries of the state; undeclared ones are allowed.
   *
   * @maxItems 128
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly keys?: readonly KeySpec[];
  /** The bucket for the contents of File keys, which need it. Changing it moves no files. */
  readonly files?: FileStore;
  /**
   * Entries that name another object, as the JSON string "package.Class/partition/id", or hold
   * null. Writes of another class are refused; the object need not exist. In a Collection, the
   * reference "members" gives the class and access of the members.
   *
   * @maxItems 64
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly references?: readonly ReferenceSpec[];
  /**
   * Functions that can be called on the class and its objects.
   *
   * @maxItems 64
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly functions?: readonly FunctionBinding[];
  /**
   * Functions that are called when an object changes or a function ends. Not available for a class
   * without data pods, which store the events.
   *
   * @maxItems 64
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly triggers?: readonly Trigger[];
  /**
   * Functions that are called at certain times. Not available for a class without data pods, which
   * keep the schedule.
   *
   * @maxItems 32
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly timers?: readonly Timer[];
  /** Limits of triggers. */
  readonly events?: EventPolicy;
  /**
   * Rules for callers from outside the package. If one class of a package has rules, all need
   * them. Default: the class is open to everyone who reaches the gateway.
   */
  readonly allow?: ClassRules;
}

/** An SDK that needs special treatment. */
export type ClassSdk = "Python";

/** Type of the objects of a class. */
export type StateType = "Normal" | "Collection" | "Singleton";

/** Guarantee for readers. */
export type Consistency = "None" | "ReadYourWrites" | "BoundedStaleness" | "Strong";

/** How objects are assigned to partitions. */
export type Partitioning = "Hashed" | "Explicit";

/** Which object ids are allowed, and which of them name the same object. */
export type ObjectIds = "Exact" | "Folded";

/** Where data is kept. */
export interface Storage {
  /**
   * Volume: one claim per data pod. Memory: a recreated data pod starts empty; needs persistent
   * false. Default Volume.
   */
  readonly provider?: StorageProvider;
  /**
   * Volume: minimum size of each data pod's claim; smaller claims grow, larger ones are kept.
   * Memory: limit per data pod; a change recreates the pods. Default 1Gi.
   */
  readonly size?: Quantity;
  /**
   * StorageClass of the claims. It can change until a claim is bound. Default: the cluster's.
   *
   * @pattern ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
   * @maxLength 253
   */
  readonly class?: string;
}

/** Where data is kept. */
export type StorageProvider = "Volume" | "Memory";

/**
 * Name of an entry of an object; case-sensitive.
 *
 * @pattern ^[A-Za-z0-9._:-]+$
 * @maxLength 160
 */
export type KeyName = string;

/** A declared entry. */
export interface KeySpec {
  /** Name, unique in the class. */
  readonly name: KeyName;
  /**
   * Type of the value; writes of another type are refused. A String is stored as plain text;
   * Integer, Double, Boolean and Json as JSON. Counter, Map and CrdtMap merge and need Mst shards.
   * A File holds the name of a blob in the bucket of `files`, as a JSON string, or null. File needs
   * that bucket, and Basic or Raft shards. Default Bytes: any value.
   */
  readonly type?: KeyType;
  /** Whether the entry must be set at creation and cannot be deleted alone. Default false. */
  readonly required?: boolean;
  /**
   * Value that reads return while an object lacks the entry, as JSON: a String in quotes, Bytes as
   * base64 in quotes. It is not stored, so a change applies immediately.
   *
   * @maxLength 4096
   */
  readonly default?: string;
  /** Functions that may read and write it. Default Public: all callers. */
  readonly access?: Access;
  /**
   * How long the entry lives after its own last write. Default: as long as the object.
   *
   * @minimum 1
   */
  readonly ttlSeconds?: Int32;
}

/** Type of an entry. */
export type KeyType =
  | "String"
  | "Integer"
  | "Double"
  | "Boolean"
  | "Bytes"
  | "Json"
  | "Counter"
  | "Map"
  | "CrdtMap"
  | "File";

/**
 * Public: anyone. Internal: functions of the same package. Private: functions of the same class.
 */
export type Access = "Public" | "Internal" | "Private";

/**
 * An HTTP method.
 *
 * @anyCase
 */
export type HttpVerb = "GET" | "HEAD" | "POST" | "PUT" | "PATCH" | "DELETE";

/** A reference to an object of another class. */
export interface ReferenceSpec {
  /** Name of the entry, unique among the references and keys of the class. */
  readonly name: KeyName;
  /** Class of the referenced object. Its subclasses are allowed, too. */
  readonly class: ClassRef;
  /** Functions that may read and write it. Default Public: all callers. */
  readonly access?: Access;
}

/** Another class, as the data pods of this one know it. */
export interface RelatedClass {
  /** The other class. */
  readonly name: ClassRef;
  /**
   * Classes that it inherits from. References to them may name its objects.
   *
   * @maxItems 64
   * @x-kubernetes-list-type atomic
   */
  readonly ancestors?: readonly ClassRef[];
  /** Its partitioning. References to a Hashed class are stored with partition 0. Default Hashed. */
  readonly partitioning?: Partitioning;
  /**
   * Its keys of type String, which an answer fills with plain text instead of JSON.
   *
   * @maxItems 128
   * @x-kubernetes-list-type atomic
   */
  readonly textKeys?: readonly KeyName[];
}

/**
 * Name under which a function is called.
 *
 * @pattern ^[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
 * @maxLength 128
 */
export type BindingName = string;

/** A function that can be called on a class and its objects. */
export interface FunctionBinding {
  /** Name under which it is called, unique in the class. */
  readonly name: BindingName;
  /**
   * Name of the function in this package, or "package/function". Default: the binding's name.
   *
   * @pattern ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z_]([-A-Za-z0-9_.]*[A-Za-z0-9_])?$
   * @maxLength 192
   */
  readonly function?: string;
  /** Callers that are allowed. Default Public: all. */
  readonly access?: Access;
  /** It needs no object: the gateway calls it directly. Default false. */
  readonly stateless?: boolean;
  /** It does not change the object that it is called on. Default: the function's. */
  readonly immutable?: boolean;
  /**
   * Class in which its answer, a JSON object, becomes a new object. The caller gets the name of
   * that object. Default: the function's.
   */
  readonly outputClass?: ClassRef;
  /**
   * How calls on one object run. Shared: concurrently. Exclusive: one at a time. Reentrant: like
   * Exclusive, but a call may call its own object again. Default Shared. Exclusive and Reentrant
   * are not supported on Mst shards: each replica there accepts writes, so none can lock an object.
   */
  readonly concurrency?: Concurrency;
  /**
   * Arguments that a call may leave out, as options of the request.
   *
   * @maxItems 32
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly defaultArgs?: readonly NamedValue[];
  /** It answers calls that name no function. At most one per class. Default false. */
  readonly defaultRoute?: boolean;
  /**
   * CEL over `request.function`, `request.options` and `object.id` (empty for calls of the class);
   * a call is refused unless it evaluates to true.
   *
   * @minLength 1
   * @maxLength 1024
   */
  readonly condition?: string;
  /** Rule for this function; replaces the class's `allow.call`. Needs `allow` on the class. */
  readonly allow?: Rule;
}

/** Concurrency of calls on one object. */
export type Concurrency = "Exclusive" | "Shared" | "Reentrant";

/** A function call that is started by a changed entry or a completed function. */
export interface Trigger {
  /** Name, unique in the class. */
  readonly name: DnsLabel;
  /** Events that start it. */
  readonly source: TriggerSource;
  /** Function that it calls. */
  readonly target: TriggerTarget;
}

/**
 * Events that start a trigger: those of a key, or of a function.
 *
 * @x-kubernetes-validations [
 *   {rule: "has(self.key) != has(self.__function__)", message: "set exactly one of key, function"},
 *   {
 *     rule: "!has(self.key) || !(self.events.exists(e, e == 'Completed' || e == 'Failed'))",
 *     message: "a key has the events Created, Updated, Deleted",
 *     fieldPath: ".events",
 *   },
 *   {
 *     rule: "!has(self.__function__) || !(self.events.exists(e, e != 'Completed' && e != \
 *       'Failed'))",
 *     message: "a function has the events Completed, Failed",
 *     fieldPath: ".events",
 *   },
 * ]
 */
export interface TriggerSource {
  /**
   * Entry to watch for changes; a trailing `*` matches any suffix.
   *
   * @pattern ^[A-Za-z0-9._:-]*\*?$
   * @minLength 1
   * @maxLength 160
   */
  readonly key?: string;
  /** Binding to watch for completed calls. */
  readonly function?: BindingName;
  /**
   * Event types that fire the trigger.
   *
   * @minItems 1
   * @maxItems 5
   * @x-kubernetes-list-type set
   */
  readonly events: readonly TriggerEvent[];
}

/** Events of an entry or a function. */
export type TriggerEvent = "Created" | "Updated" | "Deleted" | "Completed" | "Failed";

/** Function that a trigger or timer calls. */
export interface TriggerTarget {
  /** Class that is called. Default: the trigger's own. */
  readonly class?: ClassRef;
  /**
   * Partition, with Explicit partitioning only.
   *
   * @maximum 65535
   */
  readonly partition?: Int32;
  /**
   * Object that is called; "$source" for the one where the event happened. Default: none, a
   * stateless call.
   *
   * @pattern ^(\$source|[A-Za-z0-9._:-]+)$
   * @maxLength 160
   */
  readonly object?: string;
  /**
   * Binding that is called. In another class of the package it must be Public or Internal, in
   * another package Public.
   */
  readonly function: BindingName;
  /**
   * Options of the request.
   *
   * @maxItems 32
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly options?: readonly NamedValue[];
}

/**
 * A call at scheduled times or at an interval.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "has(self.schedule) != has(self.intervalSeconds)",
 *     message: "set exactly one of schedule, intervalSeconds",
 *   },
 * ]
 */
export interface Timer {
  /** Name, unique in the class. */
  readonly name: DnsLabel;
  /**
   * Cron expression with five fields, in UTC.
   *
   * @pattern ^(\S+ ){4}\S+$
   * @maxLength 128
   */
  readonly schedule?: string;
  /**
   * Time between two calls.
   *
   * @minimum 1
   */
  readonly intervalSeconds?: Int32;
  /** Function that it calls. */
  readonly target: TriggerTarget;
  /** Whether it is paused. Default false. */
  readonly suspend?: boolean;
}

/** Limits of triggers. */
export interface EventPolicy {
  /** Whether triggers work at all. Default true. */
  readonly enabled?: boolean;
  /**
   * Longest chain of triggers that start each other. Default 10.
   *
   * @minimum 1
   * @maximum 100
   */
  readonly maxDepth?: Int32;
  /**
   * Timeout of one dispatch. Default 30000.
   *
   * @minimum 1
   * @maximum 3600000
   */
  readonly timeoutMs?: Int32;
  /**
   * Dispatches at the same time, per partition. Default 100.
   *
   * @minimum 1
   * @maximum 10000
   */
  readonly maxConcurrent?: Int32;
  /** Log every event. Default true. */
  readonly logging?: boolean;
  /** Encoding of the payload of a triggered call. Default Json. */
  readonly payloadFormat?: PayloadFormat;
}

/** Encoding of the payload of a triggered call. */
export type PayloadFormat = "Json" | "Protobuf";

/**
 * A class with everything inherited in it. The OPackage controller fills it in.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "!has(self.stalenessBoundSeconds) || (has(self.consistency) && self.consistency == \
 *       'BoundedStaleness')",
 *     message: "stalenessBoundSeconds belongs to consistency BoundedStaleness",
 *     fieldPath: ".stalenessBoundSeconds",
 *   },
 *   {
 *     rule: "!has(self.consistency) || self.consistency != 'BoundedStaleness' || \
 *       has(self.stalenessBoundSeconds)",
 *     message: "consistency BoundedStaleness needs stalenessBoundSeconds",
 *     fieldPath: ".stalenessBoundSeconds",
 *   },
 *   {
 *     rule: "!has(self.consistency) || self.consistency != 'Strong' || !has(self.persistent) || \
 *       self.persistent",
 *     message: "consistency Strong needs persistent true: term, vote and log are always durable",
 *     fieldPath: ".persistent",
 *   },
 *   {
 *     rule: "!has(self.storage) || !has(self.storage.provider) || self.storage.provider != \
 *       'Memory' || (has(self.persistent) && !self.persistent)",
 *     message: "storage.provider Memory needs persistent false",
 *     fieldPath: ".storage.provider",
 *   },
 * ]
 */
export interface ResolvedClass extends ClassBody {
  /**
   * Wire ids of the classes that it inherits from, in the order of resolution, nearest first.
   *
   * @maxItems 64
   * @x-kubernetes-list-type atomic
   */
  readonly ancestors?: readonly ClassRef[];
  /**
   * The classes of its references and outputs, and their subclasses. An outputClass other than the
   * class itself must be listed. The operator fills this list for the classes of a package.
   *
   * @maxItems 256
   * @x-kubernetes-list-type map
   * @x-kubernetes-list-map-keys ["name"]
   */
  readonly relatedClasses?: readonly RelatedClass[];
  /** Origins, API keys, rate limit and audit level of its package. */
  readonly callers?: CallerSettings;
  /**
   * Its code can have tables, so the `access` of a key also covers the rows with that name. The
   * operator sets it in the OdgmCollection. Not supported in ClassRuntime: the operator derives it
   * from the class's code. Default false.
   */
  readonly hasTables?: boolean;
  /**
   * The indexes that its code declares, the oldest first. The operator sets them in the
   * OdgmCollection. Not supported in ClassRuntime: the operator derives them from the class's code.
   *
   * @maxItems 32
   * @x-kubernetes-list-type atomic
   */
  readonly indexes?: readonly IndexDefinition[];
}

/** An index on fields of a class's objects. */
export interface IndexDefinition {
  /**
   * The name by which queries choose it. Two versions of the code may give it different fields.
   *
   * @maxLength 63
   */
  readonly name: string;
  /**
   * The fields, in the order by which they sort.
   *
   * @minItems 1
   * @maxItems 4
   * @x-kubernetes-list-type atomic
   */
  readonly fields: readonly IndexText[];
  /**
   * For each field, the JSON of the value that counts while an object has not stored it.
   *
   * @maxItems 4
   * @x-kubernetes-list-type atomic
   */
  readonly initial: readonly IndexText[];
  /**
   * How many migrations of the class an object must have been through. The data pods migrate older
   * objects before the index answers.
   *
   * @minimum 1
   */
  readonly migrations?: Int32;
}

/**
 * The name or the initial value of an indexed field.
 *
 * @maxLength 1024
 */
export type IndexText = string;
