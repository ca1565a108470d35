import { AssertionError, type Logger } from "#api/base/index.ts";

import { stampNames } from "../apply/stamp.ts";
import type { Target, Targets } from "../apply/target.ts";
import { ApplyMemory } from "../apply/memory.ts";
import type { Informer } from "../cache/informers.ts";
import { ownerIndex, ownerIndexValues, viewOf, type View } from "../cache/reader.ts";
import { Store } from "../cache/store.ts";
import type { Client } from "../client/client.ts";
import { compileSelector } from "../client/paths.ts";
import { labelPrefixOf, type AnyController, type WatchedKind } from "../controller/types.ts";
import type { Kind, KubeObject, Live, ObjectKey } from "../kinds/kind.ts";
import { keyOf, keyText, kindId } from "../kinds/kind.ts";
import type { LiveState } from "./live-state.ts";

/** A kind that a controller reads, with the selector and the wake function of its watch. */
interface Declared {
  readonly kind: Kind;
  readonly labelSelector: string;
  readonly metadataOnly: boolean;
  readonly wakes?: NonNullable<WatchedKind["wakes"]>;
}

interface PlanInformer extends Informer {
  readonly matches: (labels: Readonly<Record<string, string>> | undefined) => boolean;
}

/**
 * The cluster as a dry run sees it: the live objects, read once, overlaid with the predicted writes
 * of the controllers. Each controller gets the caches that it declares, so that it sees the same
 * objects as in a real run.
 */
export class PlanWorld {
  readonly #state: LiveState;
  readonly #logger: Logger;
  readonly #informers = new Map<string, PlanInformer>();
  readonly #views = new Map<AnyController, View>();
  /** Objects as they were before, also those that no cache has; undefined if there was none. */
  readonly #before = new Map<string, Live | undefined>();
  /** The result of each predicted write, set by `put` and `remove`; undefined if deleted. */
  readonly #predicted = new Map<string, Live | undefined>();
  #version = 1;

  constructor(state: LiveState, logger: Logger) {
    this.#state = state;
    this.#logger = logger;
  }

  /** Reads everything that this controller declares. */
  async load(controller: AnyController): Promise<void> {
    const labelPrefix = labelPrefixOf(controller);
    const used: PlanInformer[] = [];
    for (const declared of declaredBy(controller)) used.push(await this.#informer(declared));
    for (const informer of used) {
      informer.store.addIndex(ownerIndex(labelPrefix), ownerIndexValues(labelPrefix));
      for (const index of controller.spec.indexes ?? []) {
        if (kindId(index.kind) !== kindId(informer.kind)) continue;
        // The cast is safe because the index and the informer have the same kind.
        informer.store.addIndex(index.name, index.values as (object: Live) => string[]);
      }
    }
    this.#views.set(controller, viewOf(used));
  }

  /** The caches that a controller has declared. */
  view(controller: AnyController): View {
    return this.#views.get(controller) ?? new Map<string, readonly Informer[]>();
  }

  /** The controller's targets. A dry-run covers only the manager's own cluster. */
  targets(controller: AnyController): Targets {
    const nothing = (): void => undefined;
    const home: Target = {
      name: "",
      get client(): Client {
        throw new AssertionError("a dry-run decides by caches and writes nothing");
      },
      caches: { wrote: nothing, deleted: nothing, doubt: nothing },
      view: this.view(controller),
      memory: new ApplyMemory(),
      problem: () => undefined,
    };
    return { get: (name) => (name === "" ? home : undefined), all: () => [home] };
  }

  /** Returns the predicted object, or the live one if the dry run has not written it. */
  async get(kind: Kind, key: ObjectKey): Promise<Live | undefined> {
    const place = placeOf(kind, key);
    return this.#predicted.has(place) ? this.#predicted.get(place) : this.before(kind, key);
  }

  /** Returns the live object, ignoring all predicted writes. */
  async before(kind: Kind, key: ObjectKey): Promise<Live | undefined> {
    const place = placeOf(kind, key);
    if (!this.#before.has(place)) this.#before.set(place, await this.#state.get(kind, key));
    return this.#before.get(place);
  }

  /** Records a predicted write, and returns the object with a uid and a new resourceVersion. */
  async put(kind: Kind, object: KubeObject): Promise<Live> {
    const key = keyOf(object);
    const known = await this.get(kind, key);
    const { uid = known?.metadata.uid ?? `planned-${keyText(key)}`, name = "" } = object.metadata;
    const resourceVersion = String(++this.#version);
    const live: Live = {
      ...object,
      metadata: { ...object.metadata, name, uid, resourceVersion },
    };
    this.#predicted.set(placeOf(kind, key), live);
    for (const informer of this.#of(kind)) {
      const seen = informer.metadataOnly ? metadataOf(live) : live;
      if (informer.matches(live.metadata.labels)) informer.store.put(seen);
      else if (informer.store.get(key) !== undefined) informer.store.remove(seen);
    }
    return live;
  }

  /** Records a predicted deletion. */
  remove(kind: Kind, live: Live): void {
    const resourceVersion = String(++this.#version);
    this.#predicted.set(placeOf(kind, keyOf(live)), undefined);
    const gone = { ...live, metadata: { ...live.metadata, resourceVersion } };
    for (const informer of this.#of(kind)) {
      if (informer.store.get(keyOf(live)) !== undefined) informer.store.remove(gone);
    }
  }

  *#of(kind: Kind): Generator<PlanInformer> {
    for (const informer of this.#informers.values()) {
      if (kindId(informer.kind) === kindId(kind)) yield informer;
    }
  }

  async #informer(declared: Declared): Promise<PlanInformer> {
    const { kind, labelSelector, metadataOnly } = declared;
    const id = `${kindId(kind)}|${labelSelector}|${metadataOnly}`;
    const known = this.#informers.get(id);
    if (known !== undefined) return known;
    const informer: PlanInformer = {
      kind,
      labelSelector,
      metadataOnly,
      namespaces: [],
      store: new Store({ logger: this.#logger, freeze: true }),
      synced: true,
      problems: [],
      failures: [],
      isInstalled: kind.optional !== true || ((await this.#state.isInstalled?.(kind)) ?? false),
      onInstalledChange: () => undefined,
      matches: compileSelector(labelSelector),
      whenSynced: () => Promise.resolve(),
      shown: (object) => (metadataOnly ? metadataOf(object) : object),
    };
    this.#informers.set(id, informer);
    for (const live of await this.#state.list(kind, labelSelector)) {
      this.#version = Math.max(this.#version, Number(live.metadata.resourceVersion) || 0);
      if (!metadataOnly) this.#before.set(placeOf(kind, keyOf(live)), live);
      informer.store.put(metadataOnly ? metadataOf(live) : live);
    }
    return informer;
  }
}

/** The kinds that a controller reads: its own, its children's and those that it watches. */
export function declaredBy(controller: AnyController): readonly Declared[] {
  const { kind, children, spec } = controller;
  return [
    { kind, labelSelector: "", metadataOnly: false },
    ...children.map((child) => ({
      kind: child.kind,
      labelSelector: stampNames(labelPrefixOf(controller)).ownerUid,
      metadataOnly: child.metadataOnly ?? false,
    })),
    ...(spec.watches ?? []).map(({ kind: watched, labelSelector = "", metadataOnly, wakes }) => ({
      kind: watched,
      labelSelector,
      metadataOnly: metadataOnly ?? false,
      // The cast is safe because the informer delivers only objects of the watched kind.
      ...(wakes === undefined ? {} : { wakes: wakes as NonNullable<WatchedKind["wakes"]> }),
    })),
  ];
}

/** Kind, namespace and name in one text. */
export function placeOf(kind: Kind, key: ObjectKey): string {
  return `${kindId(kind)} ${keyText(key)}`;
}

function metadataOf(live: Live): Live {
  return { apiVersion: live.apiVersion, kind: live.kind, metadata: live.metadata };
}
