// Keeps the generations of a collection, which say which member holds which partition.
//
// Members must never serve two different layouts under one number, or two of them would own the
// same objects. Keeping the layout in the operator or in a Kubernetes object is not enough: a
// restored or recreated object can go back to an older layout while the disks hold data by the
// newer one. So the data pods store the generations themselves, in a Raft group that accepts only
// the successor of its newest one.
//
// If all voters are lost, `adopt` founds a new group from the generation that members serve. That
// group has the same id, so no replica of the old one may be left: it could win an election, or mix
// its log with the new one. A member therefore reports its replica until it is durably deleted, and
// the operator adopts only when no member reports one. A former voter cannot tell lost voters from
// absent ones that still need its vote. So it deletes its replica only when its group has removed
// it, or when the operator says that the voters are lost (`abandon`).
import { assert, errorMessage } from "#api/base/index.ts";
import type { CollectionSpec, RaftStatus } from "#api/gen/oaas-admin_pb.ts";
import type { MetaCommand } from "#workloads/core/grid/meta/index.ts";
import {
  checkSpec,
  checkTransition,
  decodeOutcome,
  encodeCommand,
} from "#workloads/core/grid/meta/index.ts";
import type { MemberId } from "#workloads/core/grid/raft/index.ts";
import { systemKey, type Store } from "#workloads/core/grid/store/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { refuse } from "../base/errors.ts";
import { eraseGroup } from "../raft/erase-group.ts";
import { META_GROUP, type CommandOutcome, type Group } from "../raft/group.ts";
import type { GroupHost } from "../raft/host.ts";
import { raftStatusOf } from "../raft/raft-status.ts";
import type { MetaLog, ProposeOutcome } from "./meta-log.ts";
import { MetaMachine } from "./meta-machine.ts";
import { wantedGroupOf } from "./replicas.ts";
import { contentDigest, decodeSpec, encodeSpec, withGeneration } from "./spec.ts";

/** The dependencies of a meta group. */
export interface MetaGroupOptions {
  readonly host: GroupHost;
  readonly store: Pick<Store, "get" | "commit">;
  readonly collection: string;
  readonly ordinal: number;
  /** The identity that the store was formatted with. */
  readonly identity: string;
  /** Called when the generation, the leader or the members change. */
  readonly onChange: () => void;
}

/** Ordinal of the member that founds the group of a collection without sites. */
const FOUNDER = 0;
/** The time for a founder to become leader, which takes at most two elections. */
const LEADING_MS = 5_000;

/**
 * The meta group of a collection on one member: a Raft group of 1, 3 or 5 voters. The member of
 * ordinal 0 founds it alone, with the first generation; a member that a generation names as voter
 * joins when it is told of that generation, and leaves when the group has removed it. The record
 * that the first releases kept on ordinal 0 is taken over when the group is founded.
 *
 * With sites, ordinal 0 may be gone for good, so the member that the proposer asks is the founder.
 */
export class MetaGroup implements MetaLog {
  readonly #options: MetaGroupOptions;
  readonly #machine: MetaMachine;
  readonly #waiting = new Set<() => void>();
  #group: Group | undefined;
  /** Set by `serve`, and reset by `close`. The member leaves and joins only while it is set. */
  #served: CollectionSpec | undefined;
  /** Proposals run one at a time, so that each is checked against the result of the last. */
  readonly #proposals = new SerialQueue();
  /** Joining, leaving and founding run one at a time, because each has several durable steps. */
  readonly #moves = new SerialQueue();

  constructor(options: MetaGroupOptions) {
    this.#options = options;
    this.#machine = new MetaMachine(() => this.#changed());
  }

  /** Opens the replica that this store holds, if it holds one. */
  async start(): Promise<void> {
    const { store } = this.#options;
    const mark = store.get(this.#markKey);
    if (mark !== undefined) this.#open(mark.value.byteLength > 0);
    else if (store.get(this.#recordKey) !== undefined) await this.#found();
  }

  get generation(): bigint {
    return this.committed?.generation ?? 0n;
  }

  /** A stranded replica's log may end before the generation that shows why it is stranded. */
  get committed(): CollectionSpec | undefined {
    return this.#isStranded ? this.#newest() : this.#machine.committed;
  }

  get status(): RaftStatus | undefined {
    return this.#group && raftStatusOf(this.#group.view());
  }

  /** Notes that this member now serves `spec`, and joins the group if that names it as a voter. */
  serve(spec: CollectionSpec): Promise<void> {
    return this.#moves.run(() => {
      this.#served = spec;
      this.#updateWanted();
      return this.#leaveOrJoin();
    });
  }

  /**
   * Deletes the replica of a former voter, because the operator has found that all voters of the
   * served `generation` are lost. Does nothing if the group has a leader or a newer generation, so
   * a late or repeated call does not harm the group that `adopt` has founded.
   */
  abandon(generation: bigint): Promise<void> {
    return this.#moves.run(async () => {
      if (this.#isStranded && this.generation === generation) await this.#leave();
    });
  }

  propose(expected: bigint, wanted: CollectionSpec): Promise<ProposeOutcome> {
    return this.#proposals.run(async () => {
      if (this.#group === undefined) {
        this.#requireFounder(wanted, wanted.founder === this.#options.identity);
        // Only a proposer that expects no earlier generation may found the group.
        if (expected !== 0n) return { kind: "conflict", current: 0n };
        await this.#found();
      }
      const group = await this.#leading();
      if (group === undefined) return this.#notLeader();
      const { committed: current, generation: newest } = this.#machine;
      if (current !== undefined && contentDigest(current) === contentDigest(wanted)) {
        return { kind: "committed", generation: current.generation };
      }
      if (expected !== newest) return { kind: "conflict", current: newest };
      const problem =
        checkSpec(wanted) ?? (current === undefined ? undefined : checkTransition(current, wanted));
      if (problem !== undefined) return { kind: "refused", problem };
      const generation = expected + 1n;
      const content = encodeSpec(withGeneration(wanted, generation));
      return await this.#log(group, { kind: "next", expected, generation, content });
    });
  }

  adopt(spec: CollectionSpec): Promise<ProposeOutcome> {
    return this.#proposals.run(async () => {
      await this.#moves.run(async () => {
        if (this.#group !== undefined) return;
        this.#requireFounder(spec, true);
        await eraseGroup(this.#options.host, META_GROUP);
        await this.#found();
      });
      const group = await this.#leading();
      if (group === undefined) return this.#notLeader();
      const current = this.#machine.committed;
      const { generation } = spec;
      if (current?.generation === generation && contentDigest(current) === contentDigest(spec)) {
        return { kind: "committed", generation };
      }
      const problem = checkSpec(spec);
      if (problem !== undefined) return { kind: "refused", problem };
      const content = encodeSpec(spec);
      return await this.#log(group, { kind: "adopt", expected: 0n, generation, content });
    });
  }

  /** Stops leaving and joining, and waits for a step in progress. The host closes the replica. */
  close(): Promise<void> {
    this.#served = undefined;
    return this.#moves.drained();
  }

  get #markKey(): Uint8Array {
    return systemKey(`meta-group/${this.#options.collection}`);
  }

  /**
   * The key of the record that stores a log with a single voter, in the format that predates meta
   * groups.
   */
  get #recordKey(): Uint8Array {
    return systemKey(`meta/${this.#options.collection}`);
  }

  /** Records durably whether this replica is a founder, so that a restart reopens it correctly. */
  async #mark(isFounder: boolean): Promise<void> {
    const value = new Uint8Array(isFounder ? 1 : 0);
    await this.#options.store.commit([{ key: this.#markKey, value, index: 0 }]);
  }

  /** Throws NOT_META_VOTER unless this member may found a group for `spec`. */
  #requireFounder(spec: CollectionSpec, mayFoundWithSites: boolean): void {
    const { ordinal } = this.#options;
    if (spec.sites.length === 0 ? ordinal === FOUNDER : mayFoundWithSites) return;
    throw refuse("NOT_META_VOTER", `ordinal ${ordinal} has no vote in the meta group`);
  }

  async #found(): Promise<void> {
    const { store } = this.#options;
    await this.#mark(true);
    this.#open(true);
    const record = store.get(this.#recordKey);
    if (record === undefined) return;
    const group = await this.#leading();
    assert(group !== undefined, "a member that founds a group alone leads it");
    const spec = decodeSpec(record.value);
    const content = encodeSpec(spec);
    const { generation } = spec;
    await this.#log(group, { kind: "adopt", expected: 0n, generation, content });
    await store.commit([{ key: this.#recordKey, value: undefined, index: 0 }]);
  }

  #open(isFounder: boolean): void {
    const { host, collection } = this.#options;
    const { self } = host;
    this.#group = host.open({
      group: META_GROUP,
      name: `meta ${collection}`,
      machine: this.#machine,
      wanted: { generation: 0n, members: [self] },
      founders: isFounder ? [self] : [],
      onChange: () => this.#changed(),
      onApplied: () => this.#wake(),
    });
    this.#changed();
  }

  #changed(): void {
    this.#updateWanted();
    if (this.#group?.takesPart === false) {
      const { log } = this.#options.host.world;
      this.#moves
        .run(() => this.#leaveOrJoin())
        .catch((cause: unknown) => {
          log.error("cannot leave the meta group", { error: errorMessage(cause) });
        });
    }
    this.#wake();
    this.#options.onChange();
  }

  /** The wanted voters are those of the newest generation that is known here. */
  #updateWanted(): void {
    const newest = this.#newest();
    const members = newest === undefined ? [] : votersOf(newest);
    // Until a generation names voters, the group keeps its current members.
    if (newest !== undefined && members.length > 0) {
      this.#group?.setWanted(wantedGroupOf(newest, members));
    }
  }

  #newest(): CollectionSpec | undefined {
    const { committed } = this.#machine;
    const served = this.#served;
    if (committed === undefined || served === undefined) return committed ?? served;
    return served.generation > committed.generation ? served : committed;
  }

  /** Whether the replica is not wanted as a voter, has no leader, and cannot elect itself. */
  get #isStranded(): boolean {
    const { self } = this.#options.host;
    const newest = this.#newest();
    if (this.#group === undefined || newest === undefined) return false;
    const { leader, config } = this.#group.view();
    const isOnlyVoter = [...config.voters, ...config.outgoing].join() === self;
    return leader === undefined && !isOnlyVoter && !votersOf(newest).includes(self);
  }

  /**
   * Deletes a replica that its group does without, and opens one if this member is a voter. A log
   * that is ahead of the served generation stays, because the member would rejoin by the older one.
   */
  async #leaveOrJoin(): Promise<void> {
    const served = this.#served;
    if (served === undefined || served.generation < this.#machine.generation) return;
    if (this.#group?.takesPart === false) await this.#leave();
    if (this.#group !== undefined || !votersOf(served).includes(this.#options.host.self)) return;
    await this.#mark(false);
    this.#open(false);
  }

  async #leave(): Promise<void> {
    const { host, store } = this.#options;
    this.#group?.remove();
    await new Promise<void>((resolve) => host.world.committer.whenDurable(resolve));
    await store.commit([{ key: this.#markKey, value: undefined, index: 0 }]);
    this.#group = undefined;
    this.#options.onChange();
  }

  /** Resolves with the group once this replica leads; undefined if another leads or on timeout. */
  #leading(): Promise<Group | undefined> {
    const group = this.#group;
    assert(group !== undefined, "a replica is open");
    const { self, world } = this.#options.host;
    return new Promise((resolve) => {
      let stop = (): void => undefined;
      const look = (): void => {
        const isElsewhere = group.leader !== undefined && group.leader !== self;
        if (!group.isLeading && !isElsewhere) return;
        end(group.isLeading ? group : undefined);
      };
      const end = (found: Group | undefined): void => {
        stop();
        this.#waiting.delete(look);
        resolve(found);
      };
      this.#waiting.add(look);
      stop = world.timers.schedule(LEADING_MS, () => end(undefined));
      look();
    });
  }

  #notLeader(): ProposeOutcome {
    return { kind: "not-leader", leader: this.#group?.leader ?? "" };
  }

  #log(group: Group, command: MetaCommand): Promise<ProposeOutcome> {
    return new Promise((resolve) => {
      group.propose(encodeCommand(command), (outcome) => resolve(this.#outcomeOf(outcome)));
    });
  }

  #outcomeOf(outcome: CommandOutcome): ProposeOutcome {
    // The outcome is unknown: the proposer checks the generation number again.
    if (outcome.kind === "unknown") return { kind: "not-leader", leader: "" };
    if (outcome.kind === "refused") return { kind: "not-leader", leader: outcome.leader ?? "" };
    return decodeOutcome(outcome.result);
  }

  #wake(): void {
    for (const look of [...this.#waiting]) look();
  }
}

/** The incarnations of the voters, with the preferred leader first. */
function votersOf(spec: CollectionSpec): readonly MemberId[] {
  const incarnations = new Map(spec.members.map(({ id, incarnation }) => [id, incarnation]));
  return spec.metaVoters.flatMap((id) => (incarnations.get(id) ?? []) as MemberId);
}
