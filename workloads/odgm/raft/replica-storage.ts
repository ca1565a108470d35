import { errorMessage, type Logger } from "#api/base/index.ts";
import {
  changeConfiguration,
  decodeConfigChange,
  foundingBase,
  joiningBase,
  makeConfiguration,
  membersOf,
  type Configuration,
  type GroupId,
  type HardState,
  type LogIndex,
  type MemberId,
  type Persist,
} from "#workloads/core/grid/raft/index.ts";
import { isDamage, type StoreWrite } from "#workloads/core/grid/store/index.ts";

import type { GroupMachine, GroupOptions } from "./group.ts";
import { stateNumbers } from "./keys.ts";
import { GroupLog, type FoundLog, type StatePlace } from "./log.ts";
import type { GroupWorld } from "./ports.ts";
import type { RemovedLogs } from "./removed-logs.ts";
import { GroupState } from "./state.ts";

/** The failure message of a replica whose data needs a feature level that this release lacks. */
export const NEWER_DATA =
  "a newer release has written this data, and this one cannot read it: install the newer one again";

/** The services of the host that {@link ReplicaStorage} uses. */
export interface ReplicaStorageHost {
  readonly self: MemberId;
  readonly world: Pick<GroupWorld, "store" | "committer" | "hasher">;
  readonly log: Logger;
  readonly removedLogs: RemovedLogs;
  /** Adds writes from outside the state machine, such as log writes, to the open commit batch. */
  commit(writes: readonly StoreWrite[]): void;
}

/**
 * The stored data of one replica: its log, its hard state (term, vote, commit index) and its
 * applied state. This class loads them, installs snapshots, and discards damaged data.
 */
export class ReplicaStorage {
  private readonly host: ReplicaStorageHost;
  private readonly group: GroupId;
  private readonly machine: GroupMachine;
  readonly log: GroupLog;
  /** The newest hard state, which may not be durable yet. Set by `writesOf` and `markSuspect`. */
  hard: HardState;
  /** The applied state. `installSnapshot` and `discard` replace it with a new object. */
  state: GroupState;
  /** The index of the first unreadable log entry, if the log was damaged when it was loaded. */
  readonly damagedAt: LogIndex | undefined;
  /** Why the state was unreadable when it was loaded, if it was. `state` then starts empty. */
  readonly stateDamage: string | undefined;

  /** Loads the replica from the store, or creates it if it is new. Throws STORE_DAMAGED. */
  constructor(
    host: ReplicaStorageHost,
    options: Pick<GroupOptions, "group" | "machine" | "founders">,
  ) {
    this.host = host;
    this.group = options.group;
    this.machine = options.machine;
    const found = host.removedLogs.take(options.group) ?? this.createLog(options.founders);
    this.log = found.log;
    this.hard = found.hard;
    this.damagedAt = found.damagedAt;
    const { state, damage } = this.loadStateOrEmpty();
    this.state = state;
    this.stateDamage = damage;
  }

  private createLog(founders: readonly MemberId[]): FoundLog {
    const isFounder = founders.includes(this.host.self);
    const base = isFounder ? foundingBase(makeConfiguration(founders)) : joiningBase();
    const begun = GroupLog.begin(this.host.world.store, this.group, base);
    this.host.commit(begun.writes);
    this.host.log.info("replica begins", { as: isFounder ? "founder" : "joiner" });
    return begun.found;
  }

  /** Loads the state. If the state is damaged, returns an empty one and the reason. */
  private loadStateOrEmpty(): { readonly state: GroupState; readonly damage: string | undefined } {
    try {
      return { state: this.loadState(), damage: undefined };
    } catch (cause: unknown) {
      if (!isDamage(cause)) throw cause;
      this.log.place = { ...this.log.place, isVoid: true };
      return { state: this.loadState(), damage: errorMessage(cause) };
    }
  }

  private loadState(): GroupState {
    const { store, committer, hasher } = this.host.world;
    const { place } = this.log;
    const state = new GroupState({
      number: stateNumbers(this.group)[place.side],
      isVoid: place.isVoid,
      store,
      committer,
      hasher,
      seal: () => this.machine.seal(),
    });
    this.machine.load(state, state.record().sealed);
    return state;
  }

  /** The group's key prefix that the current state does not use; snapshots are received there. */
  get sparePrefix(): number {
    return stateNumbers(this.group)[this.log.place.side === 0 ? 1 : 0];
  }

  /** True if `config` has another member to recover from, or is empty because it is unknown. */
  hasOtherMember(config: Configuration): boolean {
    const members = membersOf(config);
    return members.length === 0 || members.some((member) => member !== this.host.self);
  }

  /**
   * The configuration after the last intact entry, without its learners, which may have no data
   * yet. The base alone will not do: a group that has grown keeps its founders there until its log
   * is compacted.
   */
  loggedVoters(): Configuration {
    const { log } = this;
    let { config } = log.base();
    for (let index = log.base().index + 1; index <= log.lastIndex(); index += 1) {
      const [entry] = log.entries(index, index, 0) ?? [];
      const change = entry?.kind === "config" ? decodeConfigChange(entry.data) : undefined;
      const result = change && changeConfiguration(config, change);
      if (result !== undefined && result.kind !== "rejected") ({ config } = result);
    }
    return { ...config, learners: [], learnersNext: [] };
  }

  /** Converts a persist request into store writes; `place` is given if it installs a snapshot. */
  writesOf(persist: Persist, place: StatePlace | undefined): readonly StoreWrite[] {
    if (place !== undefined) this.log.place = place;
    if (persist.hard !== undefined) this.hard = persist.hard;
    return this.log.writesOf(persist);
  }

  /** Switches to the snapshot that was just persisted. Returns the old state's key prefix. */
  installSnapshot(): number {
    const before = this.state.number;
    this.state.abandon();
    this.state = this.loadState();
    return before;
  }

  /**
   * Records in the hard state that acknowledged data was lost, so that the replica does not vote
   * until it has caught up. The following `truncateLog` or `discard` persists the mark.
   */
  markSuspect(commit: LogIndex): void {
    const { logEpoch } = this.hard;
    this.hard = { ...this.hard, commit, logEpoch: logEpoch + 1, suspect: true };
  }

  /** Deletes the damaged tail of the log. */
  truncateLog(): void {
    this.host.commit(this.log.truncateWrites(this.hard));
  }

  /** Discards log and state. `isRemoved` also marks the replica as removed from its group. */
  discard(isRemoved: boolean): void {
    const { log, hard, host } = this;
    this.state.abandon();
    host.commit(log.discard(hard, isRemoved));
    if (isRemoved) host.removedLogs.add(this.group, { log, hard, damagedAt: undefined });
    this.state = this.loadState();
  }
}
