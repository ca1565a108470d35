// The cached objects of one kind and selector. The store has two inputs: lists and watches of the
// API server, through reflectors, and the responses to this process's own writes. Those apply at
// once, so that no reconcile acts on a view that is older than its own last write.
//
// Every own write sets a floor for its key: until the watch reaches that version, older events for
// the key are ignored. Conversely, a response that arrives after the watch has passed its version
// is stale and is ignored, because the object may have been deleted since. Source of the idea:
// JOSDK 5.3 read-cache-after-write, KEP-5647.
//
// Versions order events only as long as the server's counter keeps increasing. A server that was
// restored from a backup may reuse them (docs/design/control-plane.md). The store detects this by a
// state that the watch has passed without reporting it. From then until the next list, own writes
// apply regardless of their version.

import { isDeepStrictEqual } from "node:util";

import type { Logger } from "#api/base/index.ts";

import type { Index, Tally } from "../controller/types.ts";
import { keyOf, keyText, type Live, type ObjectKey } from "../kinds/kind.ts";
import { compareVersions } from "./resource-version.ts";
import { RunningSums } from "./tally.ts";

/** A change of one key, reported after the store has applied it. */
export interface StoreChange {
  /** The new object, or the last known state of one that is gone. */
  readonly object: Live;
  readonly previous: Live | undefined;
  readonly gone: boolean;
  /** `Initial` comes with the first list, `Relist` with later ones. */
  readonly cause: "Initial" | "Relist" | "Watch" | "OwnWrite";
  /** For `OwnWrite`: the writer, as given to {@link Store.wrote}. */
  readonly writer: string;
}

/** Listens for changes. If it throws, the error is logged and the other listeners still run. */
export type StoreListener = (change: StoreChange) => void;

/** Called with the namespace about which the cache turned out to be wrong. */
export type DoubtListener = (namespace: string) => void;

interface Floor {
  /**
   * `deleted`: the server confirmed that this uid is gone. `left`: our own write made the object
   * stop matching the selector.
   */
  readonly kind: "written" | "left" | "deleted";
  readonly uid: string;
  readonly version: string;
  readonly namespace: string;
  /** The floor's sequence number within this store. */
  readonly number: number;
}

/** The number of deletions remembered. No response is assumed to arrive later than that. */
const ENDED_MAX = 4_096;

/** Settings of a {@link Store}. */
export interface StoreOptions {
  readonly logger: Logger;
  /** Freezes every object deeply, so that a reconciler that changes one fails; for tests. */
  readonly freeze?: boolean;
}

/** The cache of one informer. The objects that it returns are shared and must not be mutated. */
export class Store {
  readonly #logger: Logger;
  readonly #freeze: boolean;
  readonly #objects = new Map<string, Live>();
  readonly #floors = new Map<string, Floor>();
  #floorCount = 0;
  /** Includes every key that has a floor of kind `left`; may also hold outdated keys. */
  readonly #leaving = new Set<string>();
  readonly #indexes = new Map<string, DerivedIndex>();
  readonly #tallies = new Map<string, RunningSums>();
  readonly #listeners = new Set<StoreListener>();
  /** The version that each watch has reached, by its namespace (empty for all namespaces). */
  readonly #progress = new Map<string, string>();
  /** The uids of recently deleted objects. Used only if versions are opaque. */
  readonly #ended = new Set<string>();
  /** The namespaces whose watch saw the server go back in time. The next list removes the entry. */
  readonly #rewound = new Set<string>();
  /** The namespaces for which a list was requested and has not arrived yet. */
  readonly #listing = new Set<string>();
  /** Responses to own writes that arrived during a list and were considered stale, by key. */
  readonly #late = new Map<string, { readonly object: Live; readonly writer: string }>();
  readonly #doubtListeners = new Set<DoubtListener>();
  #filled = false;

  constructor(options: StoreOptions) {
    this.#logger = options.logger;
    this.#freeze = options.freeze ?? false;
    this.addIndex("namespace", (object) => [object.metadata.namespace ?? ""]);
    this.addIndex("uid", (object) => [object.metadata.uid]);
  }

  get size(): number {
    return this.#objects.size;
  }

  /** The number of keys whose own write the watch has not reported yet; 0 when idle. */
  get pending(): number {
    return this.#floors.size;
  }

  get(key: ObjectKey): Live | undefined {
    return this.#objects.get(keyText(key));
  }

  values(): IterableIterator<Live> {
    return this.#objects.values();
  }

  /** Objects under `value` of a declared index, in no particular order. */
  lookup(indexName: string, value: string): readonly Live[] {
    const index = this.#indexes.get(indexName);
    if (index === undefined) throw new Error(`index ${indexName} is not declared`);
    const found: Live[] = [];
    for (const text of index.byValue.get(value) ?? []) {
      const object = this.#objects.get(text);
      if (object !== undefined) found.push(object);
    }
    return found;
  }

  /** Declares an index and indexes the existing objects. Has no effect if the name is taken. */
  addIndex(name: string, values: Index["values"]): void {
    if (this.#indexes.has(name)) return;
    const index: DerivedIndex = { values, byValue: new Map() };
    this.#indexes.set(name, index);
    for (const [text, object] of this.#objects) insert(index, text, object);
  }

  /** The sums of a tally, which is kept up to date from its first use on. */
  sums(name: string, amounts: Tally["amounts"]): ReadonlyMap<string, number> {
    let tally = this.#tallies.get(name);
    if (tally === undefined) {
      tally = new RunningSums(amounts);
      for (const object of this.#objects.values()) tally.count(object, 1);
      this.#tallies.set(name, tally);
    }
    return new Map(tally.sums);
  }

  /** Calls `listener` for every later change. Returns a function that unsubscribes. */
  subscribe(listener: StoreListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Calls `listener` when the cache turns out to be wrong and needs a relist. */
  onDoubt(listener: DoubtListener): void {
    this.#doubtListeners.add(listener);
  }

  /** Applies a watch event, unless it is older than the known state. */
  put(object: Live): void {
    if (this.#isRepeated(object)) return;
    const text = keyText(keyOf(object));
    if (this.#accepts(text, object)) this.#set(text, object, "Watch", "");
  }

  /** Handles a DELETED event. `object` is the last state, with the version of the deletion. */
  remove(object: Live): void {
    if (this.#isRepeated(object)) return;
    const text = keyText(keyOf(object));
    const floor = this.#floors.get(text);
    if (floor !== undefined) {
      // Ignore a deletion that is older than our write. It concerns an earlier object of this name,
      // or a moment when another client had moved the object out of the selector. A real deletion
      // is always newer than our write.
      const order = compareVersions(object.metadata.resourceVersion, floor.version);
      if (order === undefined ? floor.uid !== object.metadata.uid : order < 0) return;
    }
    this.#floors.delete(text);
    this.#rememberEnd(object);
    const current = this.#objects.get(text);
    if (current !== undefined) this.#unset(text, current, "Watch", "");
  }

  /** Records that the watch has reported everything up to `version`; see {@link replace}. */
  reached(version: string, namespace?: string): void {
    this.#progress.set(namespace ?? "", version);
    if (this.#leaving.size === 0) return;
    for (const text of this.#leaving) {
      const floor = this.#floors.get(text);
      if (floor?.kind !== "left") this.#leaving.delete(text);
      else if (namespace === undefined || floor.namespace === namespace) {
        const order = compareVersions(version, floor.version);
        // The watch may never report this object again, so no event would lift this floor.
        if (order === undefined || order < 0) continue;
        this.#floors.delete(text);
        this.#leaving.delete(text);
      }
    }
  }

  /** Call this before requesting a list, and pass the result to {@link replace} with the list. */
  mark(namespace?: string): number {
    this.#listing.add(namespace ?? "");
    return this.#floorCount;
  }

  /**
   * Replaces the content with a complete list at `version`, in one step, so that no reader sees a
   * half-filled store. Objects that are no longer listed are reported as deleted. `namespace` is
   * the scope of the list. The floors of writes from before `mark` are dropped: a consistent list
   * either includes those writes, or they were lost when the server was restored from a backup.
   */
  replace(objects: readonly Live[], version: string, namespace?: string, mark = 0): void {
    const cause = this.#filled ? "Relist" : "Initial";
    this.#filled = true;
    for (const [text, floor] of this.#floors) {
      const isMeant = namespace === undefined || floor.namespace === namespace;
      if (isMeant && floor.number <= mark) this.#floors.delete(text);
    }
    this.#rewound.delete(namespace ?? "");
    this.reached(version, namespace);
    const listed = new Set<string>();
    const told: StoreChange[] = [];
    for (const object of objects) {
      const text = keyText(keyOf(object));
      listed.add(text);
      if (this.#heldBy(text, object)) continue;
      const previous = this.#objects.get(text);
      // Compare content, because a restored server reuses versions for different states.
      if (previous === object || isDeepStrictEqual(previous, object)) continue;
      this.#store(text, object, previous);
      told.push({ object, previous, gone: false, cause, writer: "" });
    }
    for (const [text, object] of [...this.#objects]) {
      if (listed.has(text) || !inNamespace(object, namespace)) continue;
      const floor = this.#floors.get(text);
      if (floor?.kind === "written" && isNewer(floor.version, version)) continue;
      this.#floors.delete(text);
      this.#rememberEnd(object);
      this.#drop(text, object);
      told.push({ object, previous: object, gone: true, cause, writer: "" });
    }
    for (const [text, floor] of [...this.#floors]) {
      if (listed.has(text) || floor.kind === "written") continue;
      if (namespace !== undefined && floor.namespace !== namespace) continue;
      // Keep the floor if the list is older than the write or deletion that it records.
      if (isNewer(floor.version, version)) continue;
      this.#floors.delete(text);
    }
    for (const change of told) this.#tell(change);
    this.#recall(version, namespace);
  }

  /**
   * Reapplies own writes that were considered stale but are newer than the list. This happens if
   * the server went back in time after the watch had passed their versions.
   */
  #recall(version: string, namespace: string | undefined): void {
    this.#listing.delete(namespace ?? "");
    for (const [text, { object, writer }] of this.#late) {
      if (!inNamespace(object, namespace)) continue;
      this.#late.delete(text);
      if (isNewer(object.metadata.resourceVersion, version)) this.wrote(object, writer);
    }
  }

  /**
   * Applies the response to a write of this process at once, unless the watch was faster. `writer`
   * is passed to the listeners, so that they can ignore their own writes.
   */
  wrote(object: Live, writer: string): void {
    const text = keyText(keyOf(object));
    if (!this.#isNews(object)) {
      const { namespace = "" } = object.metadata;
      const isListing = this.#listing.has("") || this.#listing.has(namespace);
      if (isListing) this.#late.set(text, { object, writer });
      return;
    }
    this.#raise("written", object, object.metadata.resourceVersion);
    this.#set(text, object, "OwnWrite", writer);
  }

  /**
   * Removes an object that a write of this process made stop matching the selector, for example by
   * changing a label. Has no effect if the object is not cached.
   */
  left(object: Live, writer: string): void {
    const text = keyText(keyOf(object));
    const current = this.#objects.get(text);
    if (current?.metadata.uid !== object.metadata.uid || !this.#isNews(object)) return;
    this.#late.delete(text);
    this.#raise("left", object, object.metadata.resourceVersion);
    this.#leaving.add(text);
    this.#unset(text, current, "OwnWrite", writer);
  }

  /** Records that the server has confirmed the deletion of the object with this uid. */
  deleted(key: ObjectKey, uid: string, writer: string): void {
    const text = keyText(key);
    const current = this.#objects.get(text);
    if (current?.metadata.uid !== uid) return;
    this.#late.delete(text);
    this.#raise("deleted", current, current.metadata.resourceVersion);
    this.#unset(text, current, "OwnWrite", writer);
  }

  /**
   * Records that the server's data went back in time (restored from a backup). Earlier states may
   * be lost, and versions no longer show which state is newer. Own writes always apply until the
   * next list, which is trusted. `namespace` is as in {@link replace}.
   */
  rewound(namespace?: string): void {
    this.#rewound.add(namespace ?? "");
  }

  /**
   * Records that the cached content of a namespace contradicts the server, and requests a relist.
   */
  doubt(namespace: string): void {
    this.rewound(this.#progress.has("") ? undefined : namespace);
    for (const listener of this.#doubtListeners) listener(namespace);
  }

  /** False if the store already has the state in this write response, or a newer one. */
  #isNews(object: Live): boolean {
    const { uid, namespace = "", resourceVersion } = object.metadata;
    if (this.#isRewound(namespace)) return true;
    const current = this.#objects.get(keyText(keyOf(object)))?.metadata;
    const isSame = current?.uid === uid;
    const order = isSame ? compareVersions(resourceVersion, current.resourceVersion) : undefined;
    if (!this.#isPassed(object)) return order === undefined || order > 0;
    if (order === undefined || order <= 0) return false;
    // The watch has passed this state without reporting it, so the server has reused versions.
    this.doubt(namespace);
    return true;
  }

  #isRewound(namespace: string): boolean {
    if (this.#rewound.size === 0) return false;
    return this.#rewound.has(namespace) || this.#rewound.has("");
  }

  #raise(kind: Floor["kind"], object: Live, version: string): void {
    const { uid, namespace = "" } = object.metadata;
    this.#floorCount += 1;
    const number = this.#floorCount;
    this.#floors.set(keyText(keyOf(object)), { kind, uid, version, namespace, number });
  }

  /** True if the watch has already passed this state, so that the store is more recent. */
  #isPassed(object: Live): boolean {
    const { namespace = "", resourceVersion, uid } = object.metadata;
    const reached = this.#progress.get(namespace) ?? this.#progress.get("");
    const order = reached === undefined ? undefined : compareVersions(resourceVersion, reached);
    return order === undefined ? this.#ended.has(uid) : order <= 0;
  }

  /** True if the watch has reported this version before. The object may have been deleted since. */
  #isRepeated({ metadata: { namespace = "", resourceVersion } }: Live): boolean {
    const reached = this.#progress.get(namespace) ?? this.#progress.get("");
    const order = reached === undefined ? undefined : compareVersions(resourceVersion, reached);
    return order !== undefined && order <= 0;
  }

  #rememberEnd({ metadata: { resourceVersion, uid } }: Live): void {
    // With comparable versions, the watch's progress already identifies stale responses.
    if (compareVersions(resourceVersion, "0") !== undefined) return;
    this.#ended.add(uid);
    if (this.#ended.size <= ENDED_MAX) return;
    const oldest = this.#ended.keys().next();
    if (oldest.done !== true) this.#ended.delete(oldest.value);
  }

  #accepts(text: string, object: Live): boolean {
    if (this.#heldBy(text, object)) return false;
    const current = this.#objects.get(text);
    if (current === undefined) return true;
    const order = compareVersions(
      object.metadata.resourceVersion,
      current.metadata.resourceVersion,
    );
    return order === undefined || order > 0;
  }

  /** True if the event is older than its key's floor. Lifts the floor once an event reaches it. */
  #heldBy(text: string, object: Live): boolean {
    const floor = this.#floors.get(text);
    if (floor === undefined) return false;
    if (floor.kind === "deleted" && floor.uid === object.metadata.uid) return true;
    const order = compareVersions(object.metadata.resourceVersion, floor.version);
    // If the versions cannot be compared, wait for exactly the one that we wrote, or for a relist
    // without the key.
    if (order === undefined || order < 0) return true;
    this.#floors.delete(text);
    return false;
  }

  #set(text: string, object: Live, cause: StoreChange["cause"], writer: string): void {
    const previous = this.#objects.get(text);
    this.#store(text, object, previous);
    this.#tell({ object, previous, gone: false, cause, writer });
  }

  #unset(text: string, object: Live, cause: StoreChange["cause"], writer: string): void {
    this.#drop(text, object);
    this.#tell({ object, previous: object, gone: true, cause, writer });
  }

  #store(text: string, object: Live, previous: Live | undefined): void {
    if (this.#freeze) deepFreeze(object);
    this.#objects.set(text, object);
    for (const index of this.#indexes.values()) {
      if (previous !== undefined) erase(index, text, previous);
      insert(index, text, object);
    }
    for (const tally of this.#tallies.values()) {
      if (previous !== undefined) tally.count(previous, -1);
      tally.count(object, 1);
    }
  }

  #drop(text: string, object: Live): void {
    this.#objects.delete(text);
    for (const index of this.#indexes.values()) erase(index, text, object);
    for (const tally of this.#tallies.values()) tally.count(object, -1);
  }

  #tell(change: StoreChange): void {
    for (const listener of this.#listeners) {
      try {
        listener(change);
      } catch (cause) {
        this.#logger.error("listener of a cache failed", { cause });
      }
    }
  }
}

interface DerivedIndex {
  readonly values: Index["values"];
  readonly byValue: Map<string, Set<string>>;
}

function insert(index: DerivedIndex, text: string, object: Live): void {
  for (const value of index.values(object)) {
    const keys = index.byValue.get(value);
    if (keys === undefined) index.byValue.set(value, new Set([text]));
    else keys.add(text);
  }
}

function erase(index: DerivedIndex, text: string, object: Live): void {
  for (const value of index.values(object)) {
    const keys = index.byValue.get(value);
    keys?.delete(text);
    if (keys?.size === 0) index.byValue.delete(value);
  }
}

function inNamespace(object: Live, namespace: string | undefined): boolean {
  return namespace === undefined || (object.metadata.namespace ?? "") === namespace;
}

/** True if `version` is newer than `than`. False for opaque versions, so that the list wins. */
function isNewer(version: string, than: string): boolean {
  const order = compareVersions(version, than);
  return order !== undefined && order > 0;
}

function deepFreeze(value: unknown): void {
  if (typeof value !== "object" || value === null || Object.isFrozen(value)) return;
  Object.freeze(value);
  for (const part of Object.values(value)) deepFreeze(part);
}
