// One collection as this member serves it: the current generation, which member owns which
// partition, and the shards that are here.
import { assert, type Hasher, type Logger } from "#api/base/index.ts";
import type {
  CollectionFunction,
  CollectionMember,
  CollectionSpec,
} from "#api/gen/oaas-admin_pb.ts";
import { SlotMoveState } from "#api/gen/oaas-admin_pb.ts";
import { historyAt } from "#api/workload/oaas/programs/grid.ts";
import { objectIdsOf, type ObjectIds } from "#api/workload/oaas/classes/object-ids.ts";
import { siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import { isRaftPartition, PARTITIONS_MAX } from "#workloads/core/grid/meta/index.ts";
import { slotSet, type SlotSpan } from "#workloads/core/grid/moves/index.ts";
import type { GroupId } from "#workloads/core/grid/raft/index.ts";
import { makeSlotTable, slotOf, type SlotTable } from "#workloads/core/grid/slots/index.ts";
import type { Store } from "#workloads/core/grid/store/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../base/errors.ts";
import { Conversions } from "../convert/conversions.ts";
import { assignmentOf, replicasOf, retiringOf } from "../meta/replicas.ts";
import { contentDigest } from "../meta/spec.ts";
import type { GroupHost } from "../raft/host.ts";
import { BasicShard } from "../shards/basic/basic-shard.ts";
import { classEvents, type EventDefaults } from "../shards/class-events.ts";
import { mstSettings } from "../shards/mst/mst-settings.ts";
import { MstShard } from "../shards/mst/mst-shard.ts";
import { MstShards, type MstShardPart } from "../shards/mst/mst-shards.ts";
import { openRaftShard, type RaftPartition, raftSettings } from "../shards/raft/raft-settings.ts";
import type { RaftShard } from "../shards/raft/raft-shard.ts";
import type { Shard } from "../shards/shard.ts";
import { refusalOfMark, stillMoving, type SlotPlaces } from "../shards/slots.ts";
import type { Committer } from "../storage/committer.ts";
import type { Peers } from "./peers.ts";
import { groupSlots, replicaGroup, type ToOwnShard } from "./replica-group.ts";
import { SiteFunctions } from "./site-functions.ts";

/** The member that serves a partition. */
export type Owner =
  | { readonly kind: "local"; readonly shard: Shard }
  | {
      readonly kind: "remote";
      /** The member to try first: one of this site if there is one, or else the primary. */
      readonly member: CollectionMember;
      /** Replicas that answer if the first cannot be reached. */
      readonly others: readonly CollectionMember[];
      readonly partition: number;
    };

/** The dependencies of a served collection. */
export interface CollectionHost {
  readonly store: Store;
  readonly committer: Committer;
  readonly hasher: Hasher;
  /** The ordinal of this member. Undefined for a standalone member, which holds every partition. */
  readonly ordinal: number | undefined;
  /** Incarnation of the store. */
  readonly incarnation: string;
  readonly peers: Peers;
  readonly log: Logger;
  /** The Raft groups of this member. */
  readonly groups: GroupHost;
  /** The program's event settings, for classes that set none. */
  readonly events: EventDefaults;
  /** See `MemberOptions.feedBytes`. */
  readonly feedBytes?: number | undefined;
  /** See {@link DataDir.allowExtendedFormat}. */
  readonly allowExtendedFormat: () => Promise<void>;
  /** See {@link DataDir.allowCallFormat}. */
  readonly allowCallFormat?: (format: number) => Promise<void>;
  /** Called when a shard's leader or standing changes. */
  readonly onChange: () => void;
}

/** How long a restore's request for another object id rule is reported. */
const WANTED_IDS_MS = 60_000;

/** One collection as this member serves it. Its generation only increases. */
export class ServedCollection {
  readonly #host: CollectionHost;
  /** The collection's position among those of the store. It is part of the shard numbers. */
  readonly #position: number;
  readonly #shards = new Map<number, Shard>();
  readonly #raftShards = new Map<number, RaftShard>();
  readonly #mstShards: MstShards;
  readonly #conversions: Conversions;
  #spec: CollectionSpec;
  #digest: string;
  #isClosed = false;
  #owners: readonly Owner[] = [];
  #slots: SlotTable | undefined;
  /** The target partition of each slot that is moving. */
  #moving: ReadonlyMap<number, number> = new Map();
  #unslotted: ReadonlySet<number> = new Set();
  #functions = new SiteFunctions({ sites: [], functions: [] }, 0);
  #wantedIds: { readonly rule: ObjectIds; readonly untilMs: number } | undefined;

  constructor(host: CollectionHost, position: number, spec: CollectionSpec) {
    this.#host = host;
    this.#position = position;
    this.#spec = spec;
    this.#digest = "";
    const isDamaged = (): boolean => host.groups.damage !== undefined;
    const awaitsClock = (): boolean => host.groups.clockProbes.mustWait("merge");
    this.#mstShards = new MstShards({ ...host, node: host.incarnation, isDamaged, awaitsClock });
    this.#conversions = new Conversions(host);
    this.apply(spec);
  }

  get spec(): CollectionSpec {
    return this.#spec;
  }

  /** The digest of the current generation's content. */
  get digest(): string {
    return this.#digest;
  }

  get name(): string {
    return this.#spec.collection;
  }

  /** The collection's position in its grid; 0 outside a grid. See {@link historyAt}. */
  get gridPosition(): number {
    return this.#host.ordinal === undefined ? 0 : this.#position;
  }

  get objectIds(): ObjectIds {
    return objectIdsOf(this.#spec.objectIds);
  }

  /**
   * The rule for object ids that a waiting restore has requested, if it differs from the current
   * one.
   */
  get wantedObjectIds(): ObjectIds | undefined {
    const { rule, untilMs = 0 } = this.#wantedIds ?? {};
    return rule !== this.objectIds && performance.now() < untilMs ? rule : undefined;
  }

  /** Records that a restore needs this rule. */
  wantObjectIds(rule: ObjectIds): void {
    this.#wantedIds = { rule, untilMs: performance.now() + WANTED_IDS_MS };
    this.#host.onChange();
  }

  get isHashed(): boolean {
    return this.#slots !== undefined;
  }

  /** Shards on this member, by partition. */
  get shards(): readonly Shard[] {
    return [...this.#shards.values()].sort((a, b) => a.partition - b.partition);
  }

  /** The approximate store bytes per object, assuming that the member keeps one collection. */
  get bytesPerObject(): number {
    let objects = 0;
    for (const shard of this.#shards.values()) objects += shard.objects;
    return objects === 0 ? 0 : this.#host.store.usage().liveBytes / objects;
  }

  /** Shards that this member answers for. */
  get ownShards(): readonly Shard[] {
    return this.#owners.flatMap((owner) => (owner.kind === "local" ? [owner.shard] : []));
  }

  /** Other members of the generation. */
  get members(): readonly CollectionMember[] {
    const { ordinal } = this.#host;
    return this.#spec.members.filter((member) => member.ordinal !== ordinal);
  }

  /** Other members that hold a partition. */
  get peers(): readonly CollectionMember[] {
    const holding = new Set(this.#spec.partitions.flatMap(({ members }) => members));
    const { ordinal } = this.#host;
    return this.#spec.members.filter(
      (member) => holding.has(member.id) && ordinal !== undefined && member.ordinal !== ordinal,
    );
  }

  /** Stops the collection's background work. */
  close(): void {
    this.#isClosed = true;
    this.#mstShards.close();
    this.#conversions.close();
    for (const shard of this.#shards.values()) shard.close();
  }

  /** Serves this generation from now on. The caller has checked that it is valid and newer. */
  apply(spec: CollectionSpec): void {
    const slots = slotTableOf(spec);
    if (spec.objectIds !== this.#spec.objectIds) this.#wantedIds = undefined;
    this.#spec = spec;
    this.#digest = contentDigest(spec);
    this.#slots = slots;
    this.#moving = movingSlots(spec);
    this.#unslotted = new Set(
      spec.partitions.filter((entry) => entry.unslotted).map(({ partition }) => partition),
    );
    this.#functions = new SiteFunctions(spec, this.#host.ordinal ?? 0);
    this.#host.peers.learn(spec);
    const owners: Owner[] = [];
    for (const { partition } of spec.partitions) {
      owners[partition] = this.#ownerFor(partition);
    }
    this.#owners = owners;
    // Set the trigger rules before the generation's first write, which they must apply to.
    const { rules } = classEvents(spec, this.#host.events);
    for (const shard of this.#shards.values()) shard.events?.setRules(rules);
  }

  /** The functions of the generation, as the site of this member has them. */
  get functions(): SiteFunctions {
    return this.#functions;
  }

  /** The function with this name, or the default one for an empty name. Throws NO_FUNCTION. */
  functionOf(name: string): CollectionFunction {
    const found = this.#functions.find(name);
    if (found !== undefined) return found;
    const which = name === "" ? "default function: name one" : `function "${name}"`;
    throw refuse("NO_FUNCTION", `class ${this.name} has no ${which}`);
  }

  /** The owner of this partition. Throws NO_PARTITION. */
  ownerOf(partition: number): Owner {
    const owner = this.#owners[partition];
    if (owner !== undefined) return owner;
    const last = this.#owners.length - 1;
    throw refuse("NO_PARTITION", `not found shard: ${this.name} has partitions 0 to ${last}`);
  }

  /** Whether this entry describes the local member. */
  isSelf({ ordinal }: CollectionMember): boolean {
    return this.#host.ordinal === undefined || this.#host.ordinal === ordinal;
  }

  /** Whether the member belongs to the site of this one. True of all if there are no sites. */
  isInOwnSite({ ordinal }: CollectionMember): boolean {
    const isOwn = siteNumberOf(ordinal) === siteNumberOf(this.#host.ordinal ?? 0);
    return isOwn || this.#spec.sites.length === 0;
  }

  /** Whether this member is the first that holds the partition. */
  isPrimaryOf(partition: number): boolean {
    const { ordinal } = this.#host;
    return ordinal === undefined || replicasOf(this.#spec, partition)[0]?.ordinal === ordinal;
  }

  /** All owners, indexed by partition. */
  get owners(): readonly Owner[] {
    return this.#owners;
  }

  /**
   * Returns the partition of this validated object id. For a Hashed class the slot decides, and a
   * given partition other than 0 must match it or be the partition to which the slot is moving.
   * Throws WRONG_PARTITION.
   */
  partitionOf(id: string, given: number): number {
    const isOnly = given === 0 && this.#owners.length === 1;
    if (this.#slots === undefined || isOnly) return given;
    const slot = slotOf(this.#host.hasher, id);
    const right = this.#slots[slot];
    assert(right !== undefined, "every slot has a partition");
    if (right === given || given === 0) return right;
    if (this.#moving.get(slot) === given) return given;
    throw this.wrongPartition(`object "${id}" is in partition ${right}, not ${given}`, right);
  }

  /** Whether this generation has moving slots, which a lagging replica may not know about yet. */
  get isRebalancing(): boolean {
    return this.#moving.size > 0 && this.#spec.shardType !== "Mst";
  }

  /** Whether the object's slot is one of the slots that are moving. */
  isMoving(id: string): boolean {
    return this.isRebalancing && this.#moving.has(slotOf(this.#host.hasher, id));
  }

  /** Why this shard does not serve the object; undefined if it does, as far as known here. */
  refusalAt(shard: Shard, id: string): GrpcFailure | undefined {
    const mark = placesOf(shard)?.markOf(id);
    if (mark === undefined) return undefined;
    const { partition } = shard;
    if (mark.kind === "plain") {
      if (!this.#unslotted.has(partition)) return undefined;
      const slot = slotOf(this.#host.hasher, id);
      return this.#beganAnew(partition, slot) ? undefined : stillMoving(partition);
    }
    return refusalOfMark(mark, partition);
  }

  /** Why this shard does not serve all of these slots; undefined if it does. */
  refusalOfSpans(shard: Shard, spans: readonly SlotSpan[]): GrpcFailure | undefined {
    const ledger = placesOf(shard)?.ledger;
    const { partition } = shard;
    const isUnslotted = this.#unslotted.has(partition);
    if (ledger === undefined || (ledger.isPlain && !isUnslotted)) return undefined;
    for (const { first, last } of spans) {
      for (let slot = first; slot <= last; slot += 1) {
        const mark = ledger.markOf(slot);
        const isAwaited = mark.kind === "plain" && isUnslotted && !this.#beganAnew(partition, slot);
        const refusal = isAwaited ? stillMoving(partition) : refusalOfMark(mark, partition);
        if (refusal !== undefined) return refusal;
      }
    }
    return undefined;
  }

  /**
   * Whether this Basic partition owns the slot by the generation but has no record of the move that
   * brought it, because its store was lost. The slot is then served from an empty state.
   */
  #beganAnew(partition: number, slot: number): boolean {
    return this.#spec.shardType === "Basic" && this.#slots?.[slot] === partition;
  }

  /** A filter for the shard's objects in these slots; undefined if no filtering is needed. */
  filterOf(shard: Shard, spans: readonly SlotSpan[]): ((id: string) => boolean) | undefined {
    const isAll = this.#spec.moves.length === 0 && placesOf(shard)?.ledger.isPlain !== false;
    if (isAll) return undefined;
    const isIn = slotSet(spans);
    return (id) => isIn(slotOf(this.#host.hasher, id));
  }

  /** The slots of each partition in this generation. Undefined if callers choose the partitions. */
  get slotSpans(): readonly (readonly SlotSpan[])[] | undefined {
    if (this.#slots === undefined) return undefined;
    const spans: SlotSpan[][] = this.#owners.map(() => []);
    for (const { first, last, partition } of this.#spec.slots) {
      spans[partition]?.push({ first, last });
    }
    return spans;
  }

  /** The refusal that names the partition which owns an id. */
  wrongPartition(message: string, rightPartition: number): GrpcFailure {
    const generation = this.#spec.generation;
    return refuse("WRONG_PARTITION", message, { rightPartition, generation });
  }

  #ownerFor(partition: number): Owner {
    const [member, ...others] = replicasOf(this.#spec, partition).toSorted(
      (a, b) => Number(this.isInOwnSite(b)) - Number(this.isInOwnSite(a)),
    );
    assert(member !== undefined, "a served generation has been checked");
    const { ordinal } = this.#host;
    const holders = [member, ...others, ...retiringOf(this.#spec, partition)];
    const isHere = ordinal === undefined || holders.some((replica) => replica.ordinal === ordinal);
    if (isRaftPartition(this.#spec, partition)) {
      const shard = this.#convertingShardFor(partition) ?? this.#raftShardFor(partition, isHere);
      if (shard !== undefined) return { kind: "local", shard };
    } else if (isHere) {
      return { kind: "local", shard: this.#shardFor(partition) };
    } else if (this.#spec.shardType === "Mst") {
      this.#shards.delete(partition);
      const number = this.#position * PARTITIONS_MAX + partition;
      this.#mstShards.leave({ partition, number }, () => this.#mstPart(partition));
    }
    return { kind: "remote", member, others, partition };
  }

  /** The Basic shard of a partition whose group this member founds, until it is converted. */
  #convertingShardFor(partition: number): Shard | undefined {
    const { groups, incarnation } = this.#host;
    const isFounder = assignmentOf(this.#spec, partition)?.founders.join() === incarnation;
    // A damaged store may have lost the log of a group, whose state must not be mistaken for that
    // of a Basic shard.
    if (!isFounder || groups.damage !== undefined) return undefined;
    return this.#conversions.basicShardOf({
      name: `${this.name}/${partition}`,
      number: this.#position * PARTITIONS_MAX + partition,
      served: this.#shards.get(partition),
      openBasic: () => this.#shardFor(partition),
      openGroup: () => {
        const shard = this.#raftShardFor(partition, true);
        assert(shard !== undefined, "the founder holds the group that it has just founded");
        return shard;
      },
      route: () => {
        this.#owners = this.#owners.with(partition, this.#ownerFor(partition));
        this.#host.onChange();
      },
    });
  }

  /**
   * A local replica that the generation no longer names stays until its group has removed it,
   * because it may be the leader that performs the membership change. If it has failed, it stays
   * too but is not returned, so that calls go to the other members. A failed replica that is named
   * is replaced once its group does without it.
   */
  #raftShardFor(partition: number, isHere: boolean): RaftShard | undefined {
    const { groups, incarnation, ordinal } = this.#host;
    const self = ordinal === undefined ? incarnation : undefined;
    const settings = raftSettings(this.#spec, partition, self);
    const known = this.#raftShards.get(partition);
    known?.configure(settings);
    if (known?.takesPart === false) {
      this.#raftShards.delete(partition);
      this.#shards.delete(partition);
      known.remove();
    }
    const number = this.#position * PARTITIONS_MAX + partition;
    if (!isHere && !groups.hasReplica(number as GroupId)) return undefined;
    const shard = this.#raftShards.get(partition) ?? this.#openRaft(partition, number, settings);
    return isHere || !shard.hasFailed ? shard : undefined;
  }

  #openRaft(partition: number, number: number, settings: RaftPartition): RaftShard {
    const { groups, hasher, feedBytes, events } = this.#host;
    const shard = openRaftShard(groups, {
      name: `${this.name}/${partition}`,
      partition,
      number,
      gridPosition: this.gridPosition,
      settings,
      feedBytes: feedBytes && feedBytes / this.#spec.partitions.length,
      hasher,
      onChange: () => this.#raftChanged(partition),
    });
    shard.events.setRules(classEvents(this.#spec, events).rules);
    this.#raftShards.set(partition, shard);
    this.#shards.set(partition, shard);
    return shard;
  }

  #raftChanged(partition: number): void {
    const shard = this.#raftShards.get(partition);
    // If the partition was reassigned, a replica that was removed or has failed stops serving it.
    if (shard !== undefined && (!shard.takesPart || shard.hasFailed)) {
      // Defer the change, because this runs inside the group's own notification.
      setImmediate(() => {
        if (this.#isClosed) return;
        this.#owners = this.#owners.with(partition, this.#ownerFor(partition));
        this.#host.onChange();
      });
    }
    this.#host.onChange();
  }

  /** Delivers a message of a slot move between two partitions on this same member. */
  readonly #toOwnShard: ToOwnShard = (partition, payload, answered) => {
    setImmediate(() => {
      try {
        const shard = this.#shards.get(partition);
        if (!(shard instanceof MstShard)) answered(undefined);
        else shard.places.receive(this.#host.incarnation, payload, answered);
      } catch (cause: unknown) {
        // The local replica refused the message; treat that like a remote one that does not answer.
        if (!(cause instanceof GrpcFailure)) throw cause;
        answered(undefined);
      }
    });
  };

  /**
   * Returns the partition's shard, creating it if needed. An existing one adopts the generation.
   */
  #shardFor(partition: number): Shard {
    if (this.#spec.shardType === "Mst") {
      const replica = this.#mstShards.serve(this.#mstPart(partition));
      this.#shards.set(partition, replica);
      return replica;
    }
    const { store, committer, allowExtendedFormat, allowCallFormat } = this.#host;
    const incarnation = historyAt(this.gridPosition, this.#host.incarnation);
    const number = this.#position * PARTITIONS_MAX + partition;
    const parts = { partition, number, incarnation, store, committer, allowExtendedFormat };
    const shard = this.#shards.get(partition) ?? new BasicShard({ ...parts, allowCallFormat });
    if (shard instanceof BasicShard) {
      shard.isPersistent = this.#spec.persistent;
      shard.callFormat.allow(this.#spec.callFormat);
    }
    this.#shards.set(partition, shard);
    return shard;
  }

  #mstPart(partition: number): MstShardPart {
    const { incarnation, peers } = this.#host;
    const of = { partition, self: incarnation };
    const toSelf = this.#toOwnShard;
    const slots =
      this.#slots && groupSlots(peers, this.#spec, { ...of, table: this.#slots, toSelf });
    return {
      partition,
      number: this.#position * PARTITIONS_MAX + partition,
      // Another partition of this member may write to the same object, while its slot moves.
      writer: this.#unslotted.has(partition) ? `${incarnation}.${partition}` : incarnation,
      settings: mstSettings(this.#spec),
      group: { ...replicaGroup(peers, this.#spec, of), slots },
    };
  }
}

function placesOf({ slots, places }: Shard): SlotPlaces | undefined {
  return slots ?? places;
}

/** Maps each slot that callers still look for at its old partition to its target. */
function movingSlots({ moves }: CollectionSpec): ReadonlyMap<number, number> {
  const slots = new Map<number, number>();
  for (const { to, slots: spans, state } of moves) {
    if (state === SlotMoveState.ACTIVATED) continue;
    for (const { first, last } of spans) {
      for (let slot = first; slot <= last; slot += 1) slots.set(slot, to);
    }
  }
  return slots;
}

function slotTableOf(spec: CollectionSpec): SlotTable | undefined {
  if (spec.partitioning !== "Hashed") return undefined;
  const made = makeSlotTable(spec.slots, spec.partitions.length);
  assert(made.kind === "ok", "a served generation has been checked");
  return made.table;
}
