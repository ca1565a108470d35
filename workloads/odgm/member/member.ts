import { assert, errorReasons } from "#api/base/index.ts";
import type { CollectionSpec, Grid, RaftStatus } from "#api/gen/oaas-admin_pb.ts";
import { FIRST_CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { hasFunctions } from "#api/workload/oaas/programs/odgm-sites.ts";
import { packageOf } from "#workloads/core/grid/call-metadata/index.ts";
import {
  checkSpec,
  forkProblem,
  founderOf,
  historyProblem,
} from "#workloads/core/grid/meta/index.ts";
import type { KvEngine, Store } from "#workloads/core/grid/store/index.ts";
import { systemKey } from "#workloads/core/grid/store/index.ts";
import type { MemberId } from "#workloads/core/grid/raft/index.ts";
import { systemRng } from "#workloads/platform/clock/index.ts";
import { xxh3Direct } from "#workloads/platform/hash/blocks.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { refuse } from "../base/errors.ts";
import { memberClock } from "../base/member-clock.ts";
import { nodeTimers } from "../base/timers.ts";
import { MetaGroup } from "../meta/meta-group.ts";
import type { ProposeOutcome } from "../meta/meta-log.ts";
import { canResync } from "../meta/replicas.ts";
import { contentDigest, decodeSpec, encodeSpec } from "../meta/spec.ts";
import type { ClockGate } from "../raft/clock-probes.ts";
import { GroupHost } from "../raft/host.ts";
import type { HostStats } from "../raft/stats.ts";
import { loadDocuments } from "../shards/mst/documents.ts";
import { Committer } from "../storage/committer.ts";
import type { DataDirState, FormatRecord, Owner } from "../storage/data-dir.ts";
import { guardStore, StorageGuard } from "../storage/disk-guard.ts";
import { observeStore } from "../storage/store-metrics.ts";
import { ServedCollection, type CollectionHost } from "./collection.ts";
import { GridClasses, type HeldClass } from "./grid-classes.ts";
import { groupLinks } from "./group-links.ts";
import type { InvocationResult, MemberOptions } from "./member-options.ts";
import type { Peers } from "./peers.ts";
import { requireReadableSettings } from "./readable-settings.ts";
import { recordOfNames, standaloneNames } from "./standalone-names.ts";

/** The open store and the components that run on it. */
interface OpenStore {
  readonly format: FormatRecord;
  readonly host: CollectionHost;
  readonly engine: Pick<KvEngine, "get" | "snapshot" | "pin">;
  readonly guard: StorageGuard;
  /** The meta group, or undefined if the member runs without an operator. */
  readonly meta: MetaGroup | undefined;
}

/** The state of the store as the admin service reports it. */
export type StoreView =
  | { readonly kind: "empty" | "foreign" | "refused"; readonly message: string }
  | { readonly kind: "ready"; readonly format: FormatRecord };

/** The owner name of a store that may hold several collections. */
export const STANDALONE_OWNER: Owner = { collection: "*", ordinal: 0 };

/**
 * This process as a member: its store, the collections that it serves, and the operations that the
 * operator may request. An empty store serves only the admin service until it is formatted.
 */
export class Member {
  readonly owner: Owner;
  readonly peers: Peers;
  readonly #options: MemberOptions;
  readonly #collections = new Map<string, ServedCollection>();
  /** Set by the first generation of a grid. `#collections` then mirrors its classes. */
  #grid: { readonly spec: CollectionSpec; readonly classes: GridClasses } | undefined;
  readonly #watchers = new Set<() => void>();
  /** The state of the data folder. `#openDataDirState` sets it at the start and after `format`. */
  #dataDirState: DataDirState = { kind: "empty" };
  /** Set once the store is formatted and open, and never reset. */
  #storage: OpenStore | undefined;
  #closing = false;
  /** Why a fixed member serves nothing. Set by `stopServing`, reset by `serveFixed`. */
  #stoppedReason: GrpcFailure | undefined;
  /** The time of `performance.now()` until which it refuses leadership. Set by `resign`. */
  #resignedUntilMs = 0;
  /** Changes of the served collections run one at a time. */
  readonly #changeQueue = new SerialQueue();

  private constructor(options: MemberOptions) {
    this.#options = options;
    this.owner = options.owner;
    this.peers = options.peers;
  }

  /** Opens the folder and serves the last generation that was applied here, if there is one. */
  static async start(options: MemberOptions): Promise<Member> {
    const member = new Member(options);
    await member.#openDataDirState(await options.dataDir.open(options.owner));
    return member;
  }

  /** The state of the store: empty, ready, foreign or refused. */
  get storeView(): StoreView {
    const state = this.#dataDirState;
    switch (state.kind) {
      case "ready":
        return { kind: "ready", format: state.format };
      case "empty":
        return { kind: "empty", message: "the store has never been formatted" };
      case "foreign":
      case "refused":
        return state;
    }
  }

  /** The served collections, by name. Resting classes of a grid are left out. */
  get collections(): readonly ServedCollection[] {
    const served: ServedCollection[] = [];
    for (const one of this.#collections.values()) if (!one.spec.resting) served.push(one);
    return served;
  }

  /** Whether it was started as a member of a grid. */
  get isGrid(): boolean {
    return this.#options.gridOf !== undefined;
  }

  /** The classes of its grid, including resting ones. */
  get gridClasses(): readonly HeldClass[] {
    return this.#grid?.classes.held ?? [];
  }

  /** The generation that was applied last: that of its grid, or else of its first collection. */
  get appliedSpec(): CollectionSpec | undefined {
    return this.#grid?.spec ?? this.collections[0]?.spec;
  }

  /**
   * The newest generation in the meta group. It is 0 if there is none, or if this member is not in
   * that group.
   */
  get metaGeneration(): bigint {
    return this.#storage?.meta?.generation ?? 0n;
  }

  /**
   * The newest committed generation. Undefined if there is none, or if this member is not in the
   * meta group.
   */
  get committed(): CollectionSpec | undefined {
    return this.#storage?.meta?.committed;
  }

  /** The status of this member's replica of the meta group; undefined if it has none. */
  get metaStatus(): RaftStatus | undefined {
    return this.#storage?.meta?.status;
  }

  /** Bytes of the disk and how many are used, as of the last sample. */
  get diskUsage(): { readonly capacityBytes: number; readonly usedBytes: number } {
    return this.#storage?.guard.level ?? { capacityBytes: 0, usedBytes: 0 };
  }

  /** Whether a write may make the store larger. */
  get mayGrow(): boolean {
    return this.#storage !== undefined && !this.#storage.guard.isFull;
  }

  /** The engine, once it has all writes that shards have applied. A backup reads it. */
  async drainedEngine(): Promise<OpenStore["engine"]> {
    const { host, engine } = this.#requireStore();
    await host.committer.drain();
    return engine;
  }

  /**
   * Returns the collection if it is ready to serve, and otherwise throws a refusal with the reason.
   */
  collection(name: string): ServedCollection {
    if (this.#closing) throw refuse("SHUTTING_DOWN", "this member is shutting down");
    const view = this.storeView;
    if (view.kind === "empty") throw refuse("STORE_EMPTY", view.message);
    if (view.kind === "foreign") throw refuse("STORE_FOREIGN", view.message);
    if (view.kind === "refused") throw refuse("STORE_REFUSED", view.message);
    const found = this.#collections.get(name);
    if (found !== undefined && !found.spec.disabled && !found.spec.resting) return found;
    if (found !== undefined) throw refuse("CLASS_DISABLED", `class ${name} is disabled`);
    if (this.#stoppedReason !== undefined) throw this.#stoppedReason;
    if (name === this.owner.collection || packageOf(name) === this.#options.gridOf) {
      throw refuse("NO_GENERATION", `class ${name} has no generation here yet`);
    }
    throw refuse("NO_CLASS", `class "${name}" is not here`);
  }

  /**
   * Like {@link Member.collection}, but for messages between replicas, which a resting class also
   * exchanges.
   */
  collectionForReplication(name: string): ServedCollection {
    const found = this.#closing ? undefined : this.#collections.get(name);
    return found?.spec.resting === true ? found : this.collection(name);
  }

  /** Throws OVERLOADED while too many writes wait for the disk. */
  requireNotOverloaded(): void {
    if (this.#storage?.host.committer.isOverloaded !== true) return;
    throw refuse("OVERLOADED", "too many writes wait for the disk");
  }

  /** Incarnation of the store; empty before it is formatted. */
  get incarnation(): string {
    return this.#storage?.format.incarnation ?? "";
  }

  /** Names the history that the store serves; empty while it serves no generation. */
  get founder(): string {
    const spec = this.appliedSpec;
    return spec === undefined ? "" : founderOf(spec, this.#storage?.format.identity ?? "");
  }

  /** Objects per shard of this member. Shard ids count from 1, as upstream's do. */
  stats() {
    return this.collections.flatMap((collection, position) =>
      collection.ownShards.map((shard) => ({
        collection: collection.name,
        partition: shard.partition,
        shardId: position * 2 ** 20 + shard.partition + 1,
        count: shard.objects,
      })),
    );
  }

  /** Counts an invocation for the metrics. */
  observeInvocation(fn: string, result: InvocationResult): void {
    this.#options.metrics.invoked(fn, result);
  }

  /** Formats an empty store and returns its incarnation. Idempotent for the same owner. */
  format(owner: Owner, identity: string): Promise<string> {
    return this.#changeQueue.run(async () => {
      const state = this.#dataDirState;
      const { collection, ordinal } = this.owner;
      if (owner.collection !== collection || owner.ordinal !== ordinal) {
        throw refuse("WRONG_MEMBER", `this is member ${ordinal} of ${collection}`);
      }
      if (state.kind === "ready" && state.format.identity === identity) {
        return state.format.incarnation;
      }
      if (state.kind === "ready") {
        throw refuse("STORE_FORMATTED", `the store has the identity ${state.format.identity}`);
      }
      if (state.kind !== "empty") throw refuse("STORE_FORMATTED", state.message);
      const formatted = await this.#options.dataDir.format(owner, identity);
      await this.#openDataDirState(formatted);
      return formatted.format.incarnation;
    });
  }

  /** See {@link MetaLog.propose}. Throws NOT_META_VOTER. */
  async propose(expected: bigint, proposed: CollectionSpec): Promise<ProposeOutcome> {
    const meta = this.requireMeta();
    this.#requireOwnGeneration(proposed);
    return await meta.propose(expected, proposed);
  }

  /** See {@link MetaLog.adopt}. Throws NOT_META_VOTER. */
  async adoptGeneration(spec: CollectionSpec): Promise<ProposeOutcome> {
    const meta = this.requireMeta();
    this.#requireOwnGeneration(spec);
    return await meta.adopt(spec);
  }

  /** Gives up the leadership of all Raft groups and refuses it for `forMs`. 0 ends the refusal. */
  resign(forMs: number): void {
    this.#resignedUntilMs = performance.now() + forMs;
    this.#storage?.host.groups.resign(forMs);
    this.#notifyWatchers();
  }

  /** The host of its Raft groups; undefined before the store is open. */
  get groups():
    | Pick<GroupHost, "clockProbes" | "departure" | "isStalled" | "needsRestart" | "stats">
    | undefined {
    return this.#storage?.host.groups;
  }

  /** See {@link Member.resign}. */
  get isResigned(): boolean {
    return performance.now() < this.#resignedUntilMs;
  }

  /** Serves this generation from now on and after a restart. Returns the generation in force. */
  apply(spec: CollectionSpec): Promise<bigint> {
    return this.#changeQueue.run(async () => {
      const { host, format, meta } = this.#requireStore();
      this.#requireOwnGeneration(spec);
      const served = this.#grid?.spec ?? this.#collections.get(spec.collection)?.spec;
      const current = served?.generation ?? 0n;
      if (spec.generation === 0n) throw refuse("INVALID_SPEC", "generation is 0");
      if (spec.generation < current) return current;
      if (served !== undefined && spec.generation === current) {
        if (contentDigest(spec) === contentDigest(served)) return current;
        throw refuse(
          "GENERATION_CONFLICT",
          `generation ${current} has different content on this member`,
        );
      }
      const problem = checkSpec(spec);
      if (problem !== undefined) throw refuse(problem.reason, problem.message);
      const fork = served && forkProblem(served, spec);
      if (fork !== undefined) throw refuse("OTHER_HISTORY", fork);
      requireReadableSettings(spec, host.events);
      this.#checkIncarnation(spec, format);
      await loadShardLibraries(spec);
      if (spec.objectIds === "Exact") await this.#options.dataDir.allowExactIds();
      if (spec.grid !== undefined) await host.allowExtendedFormat();
      if (spec.sites.length > 0) await this.#options.dataDir.allowSites();
      // An older release would accept the records that a move brings, so it must refuse the store.
      const storesCalls = spec.shardType !== "Mst" && hasFunctions(spec);
      if (storesCalls && spec.callFormat > FIRST_CALL_FORMAT) {
        await host.allowCallFormat?.(spec.callFormat);
      }
      const key = systemKey(`applied/${spec.collection}`);
      await host.store.commit([
        { key, value: encodeSpec(spec), index: 0 },
        ...(served === undefined && host.ordinal === undefined
          ? [recordOfNames([...standaloneNames(host.store), spec.collection])]
          : []),
      ]);
      this.#serve(host, spec);
      await meta?.serve(spec);
      this.#notifyWatchers();
      return spec.generation;
    });
  }

  /**
   * For a standalone member: adopts these collections atomically into a store that holds none yet.
   * Their order is kept, because it is part of the shard numbers.
   */
  adopt(specs: readonly CollectionSpec[]): Promise<void> {
    return this.#changeQueue.run(async () => {
      const { host } = this.#requireStore();
      assert(this.#collections.size === 0, "collections are adopted once");
      for (const spec of specs) {
        const problem = checkSpec(spec);
        if (problem === undefined) continue;
        throw refuse(problem.reason, `collection ${spec.collection}: ${problem.message}`);
      }
      for (const spec of specs) await loadShardLibraries(spec);
      await host.store.commit([
        recordOfNames(specs.map((spec) => spec.collection)),
        ...specs.map((spec) => {
          return {
            key: systemKey(`applied/${spec.collection}`),
            value: encodeSpec(spec),
            index: 0,
          };
        }),
      ]);
      for (const spec of specs) this.#serve(host, spec);
      this.#notifyWatchers();
    });
  }

  /**
   * For a fixed member: serves these generations. They are not stored, and their order is fixed.
   */
  serveFixed(specs: readonly CollectionSpec[]): Promise<void> {
    return this.#changeQueue.run(async () => {
      const { host } = this.#requireStore();
      for (const spec of specs) {
        assert(checkSpec(spec) === undefined, "the configuration of a fixed member was checked");
        await loadShardLibraries(spec);
      }
      // A shard that `stopServing` has closed must find its last writes when it opens again.
      await host.committer.drain();
      for (const spec of specs) this.#serve(host, spec);
      this.#stoppedReason = undefined;
      this.#notifyWatchers();
    });
  }

  /**
   * For a fixed member: closes its collections, if it has any, and refuses calls with this failure.
   */
  stopServing(refusal: GrpcFailure): void {
    this.#stoppedReason = refusal;
    for (const collection of this.#collections.values()) collection.close();
    this.#collections.clear();
    this.#notifyWatchers();
  }

  /** The store, for system records. Throws a refusal if the store is not open. */
  get store(): Pick<Store, "get" | "commit"> {
    return this.#requireStore().host.store;
  }

  /** Delivers another member's message to the local Raft groups. Throws if it is refused. */
  receiveForGroups(from: string, payload: Uint8Array, answer: (bytes: Uint8Array) => void): void {
    if (this.#closing) throw refuse("SHUTTING_DOWN", "this member is shutting down");
    // The link admits members of the collection only.
    this.#requireStore().host.groups.receive(from as MemberId, payload, answer);
  }

  /** The gate to this member's time; undefined before the store is open. */
  get clockGate(): ClockGate | undefined {
    return this.#storage?.host.groups.clockProbes;
  }

  /** Statistics of the local Raft groups; undefined before the store is open. */
  get groupStats(): HostStats | undefined {
    return this.#storage?.host.groups.stats();
  }

  /** Calls back when the generation or store state changes. Returns a function to unsubscribe. */
  watch(callback: () => void): () => void {
    this.#watchers.add(callback);
    return () => this.#watchers.delete(callback);
  }

  /** Notifies the watchers that the member's status has changed. */
  noteChange(): void {
    this.#notifyWatchers();
  }

  /** Refuses new calls, waits for pending writes, and closes the store. */
  async close(): Promise<void> {
    this.#closing = true;
    await this.#changeQueue.drained();
    for (const collection of this.#collections.values()) collection.close();
    await this.#grid?.classes.close();
    await this.#storage?.meta?.close();
    this.#storage?.host.groups.close();
    await this.#storage?.host.committer.close();
    this.#storage?.guard.close();
    await this.#options.dataDir.close();
  }

  async #openDataDirState(found: DataDirState): Promise<void> {
    const state = await this.#openDamaged(found);
    if (state.kind !== "ready") {
      this.#dataDirState = state;
      if (state.kind === "empty") return;
      const { kind, message } = state;
      this.#options.log.error("store refused", { kind, reason: message });
      return;
    }
    try {
      this.#storage = await this.#openStore(state.format, state.store);
      this.#dataDirState = state;
    } catch (cause: unknown) {
      const message = errorReasons(cause);
      this.#dataDirState = { kind: "refused", message };
      this.#options.log.error("store refused", { reason: message });
    }
    this.#notifyWatchers();
  }

  /** Opens a damaged store if all its partitions can be refetched from other replicas. */
  async #openDamaged(state: DataDirState): Promise<DataDirState> {
    if (state.kind !== "refused" || state.damaged === undefined) return state;
    const { get, open } = state.damaged;
    const { collection, ordinal } = this.owner;
    const applied = get(systemKey(`applied/${collection}`));
    if (applied === undefined || !canResync(decodeSpec(applied.value), ordinal)) return state;
    const { message: reason } = state;
    this.#options.log.error("the store is damaged: its groups resynchronize", { reason });
    return open();
  }

  async #openStore(format: FormatRecord, engine: KvEngine): Promise<OpenStore> {
    const { log, metrics, dataDir, owner, events, feedBytes, fixedOrdinal } = this.#options;
    const onWrite = (bytes: number): void => this.#storage?.guard.wrote(bytes);
    observeStore(metrics.registry, engine);
    const store = guardStore(engine, this.#options.onStoreFailure, onWrite);
    const committer = new Committer(store, { observer: metrics, log });
    const standalone = owner.collection === STANDALONE_OWNER.collection;
    const ordinal = standalone ? undefined : (fixedOrdinal ?? owner.ordinal);
    const { incarnation } = format;
    const hasher = xxh3Direct;
    // The incarnation names the member in all its groups.
    const groups = new GroupHost(incarnation as MemberId, {
      onStall: () => this.#notifyWatchers(),
      store,
      committer,
      links: groupLinks(this.peers, incarnation as MemberId),
      clock: memberClock,
      otherMembers: () => this.#otherMembers(),
      timers: nodeTimers,
      rng: systemRng,
      hasher,
      log,
      observer: metrics,
    });
    groups.damage = engine.damage?.message;
    const host: CollectionHost = {
      store,
      committer,
      hasher,
      ordinal,
      incarnation,
      peers: this.peers,
      log,
      groups,
      events,
      feedBytes,
      allowExtendedFormat: () => dataDir.allowExtendedFormat(),
      allowCallFormat: (format) => dataDir.allowCallFormat(format),
      onChange: () => this.#notifyWatchers(),
    };
    const guard = new StorageGuard({
      folder: dataDir.path,
      store: engine,
      limit: this.#options.storageLimit,
      capacityBytes: this.#options.storageCapacityBytes,
      log,
      onChange: (disk) => {
        groups.setDisk(disk);
        this.#notifyWatchers();
      },
    });
    await guard.sample();
    for (const name of standalone ? standaloneNames(store) : [owner.collection]) {
      const applied = store.get(systemKey(`applied/${name}`));
      if (applied === undefined) continue;
      const spec = decodeSpec(applied.value);
      await loadShardLibraries(spec);
      this.#serve(host, spec);
    }
    const hasOperator = !standalone && fixedOrdinal === undefined;
    const meta = hasOperator ? await this.#openMeta(host, format.identity) : undefined;
    if (groups.damage !== undefined) {
      // Every group has durably discarded its old state, so none relies on the lost writes.
      await committer.drain();
      await engine.clearDamage();
      groups.damage = undefined;
    }
    return { format, host, engine: engine, guard, meta };
  }

  #otherMembers(): readonly MemberId[] | undefined {
    return this.appliedSpec?.members
      .map(({ incarnation }) => incarnation as MemberId)
      .filter((incarnation) => incarnation !== "" && incarnation !== this.incarnation);
  }

  async #openMeta({ groups, store }: CollectionHost, identity: string): Promise<MetaGroup> {
    const { collection, ordinal } = this.owner;
    const onChange = (): void => this.#notifyWatchers();
    const meta = new MetaGroup({ host: groups, store, collection, ordinal, identity, onChange });
    await meta.start();
    const { appliedSpec } = this;
    if (appliedSpec !== undefined) await meta.serve(appliedSpec);
    return meta;
  }

  #serve(host: CollectionHost, spec: CollectionSpec): void {
    const served = this.#collections.get(spec.collection);
    if (spec.grid !== undefined) this.#serveGrid(host, spec, spec.grid);
    else if (served !== undefined) served.apply(spec);
    else {
      const position = this.#collections.size;
      this.#collections.set(spec.collection, new ServedCollection(host, position, spec));
    }
    const members = this.collections.flatMap((collection) => collection.members);
    this.peers.retain([...members, ...(this.#grid?.spec.members ?? [])]);
    this.peers.contacts.follow(spec, this.owner.ordinal);
    this.#options.log.info("generation in force", {
      collection: spec.collection,
      generation: String(spec.generation),
      partitions: spec.partitions.length,
      functions: spec.functions.length,
    });
  }

  #serveGrid(host: CollectionHost, spec: CollectionSpec, grid: Grid): void {
    const classes = this.#grid?.classes ?? new GridClasses(host);
    this.#grid = { spec, classes };
    this.peers.learn(spec);
    classes.apply(grid);
    this.#collections.clear();
    for (const { collection } of classes.held) this.#collections.set(collection.name, collection);
  }

  #checkIncarnation(spec: CollectionSpec, format: FormatRecord): void {
    const self = spec.members.find((member) => member.ordinal === this.owner.ordinal);
    const expected = self?.incarnation ?? "";
    if (expected === "" || expected === format.incarnation) return;
    throw refuse(
      "INCARNATION_MISMATCH",
      `the generation names incarnation ${expected}, this store is ${format.incarnation}`,
    );
  }

  #requireStore(): OpenStore {
    if (this.#storage !== undefined) return this.#storage;
    const view = this.storeView;
    const message = view.kind === "ready" ? "the store is not open" : view.message;
    throw refuse(view.kind === "empty" ? "STORE_EMPTY" : "STORE_REFUSED", message);
  }

  /** Throws NOT_META_VOTER if the member runs without an operator. */
  requireMeta(): MetaGroup {
    const { meta } = this.#requireStore();
    if (meta !== undefined) return meta;
    throw refuse("NOT_META_VOTER", `ordinal ${this.owner.ordinal} has no vote`);
  }

  /** Throws WRONG_MEMBER or OTHER_HISTORY unless the generation is one for this store. */
  #requireOwnGeneration(spec: CollectionSpec): void {
    const { collection: name, grid, package: packageName } = spec;
    const { collection } = this.owner;
    const { gridOf } = this.#options;
    if (gridOf !== (grid && packageName)) {
      const role = gridOf === undefined ? "no member of a grid" : `a member of a grid of ${gridOf}`;
      throw refuse("WRONG_MEMBER", `this is ${role}`);
    }
    if (collection !== name && collection !== STANDALONE_OWNER.collection) {
      throw refuse("WRONG_MEMBER", `this is a member of ${collection}, not of ${name}`);
    }
    const { identity } = this.#requireStore().format;
    const problem = historyProblem({ identity, held: this.appliedSpec ?? this.committed }, spec);
    if (problem !== undefined) throw refuse("OTHER_HISTORY", problem);
  }

  #notifyWatchers(): void {
    for (const watcher of this.#watchers) watcher();
  }
}

/** Loads the libraries that the shards of this generation need. */
async function loadShardLibraries(spec: CollectionSpec): Promise<void> {
  const specs = spec.grid?.classes.map((one) => one.spec) ?? [spec];
  if (specs.some((one) => one?.shardType === "Mst")) await loadDocuments();
}
