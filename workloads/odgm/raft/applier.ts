// Runs the state machine over the committed entries of one replica.
//
// Applying every entry as soon as it commits would be simplest. But a replica that catches up has
// thousands of entries waiting, and one entry can remove an object with 100,000 records. The thread
// would send no heartbeat meanwhile, and every group that this member leads would elect another
// leader.
//
// So entries are applied in slices with a time budget, and a large removal is read in steps before
// its entry is applied (removal.ts). The state is written behind, so the log is compacted only up
// to the entry whose state is known to be on disk.
import { assert, type Hasher } from "#api/base/index.ts";
import type { Entry, LogIndex, MemberId, RaftNode } from "#workloads/core/grid/raft/index.ts";

import { decodeCommands } from "./commands.ts";
import type { GroupMachine, GroupSettings } from "./group.ts";
import type { MatchedIndex } from "./matched-index.ts";
import type { ReplicaStorage } from "./replica-storage.ts";
import type { Requests } from "./requests.ts";

/** The share of the log's limits that a compaction keeps. */
const KEPT_SHARE = 0.25;
/** How long `trim` waits for a member that lags, which then needs a snapshot. */
const TRIM_WAIT_MS = 300_000;

type Commands = NonNullable<ReturnType<typeof decodeCommands>>;
const NO_COMMANDS: Commands = { timeMs: 0, commands: [] };

/** The parts of a replica that the applier needs. */
export interface ApplierReplica {
  readonly storage: ReplicaStorage;
  readonly requests: Requests;
  readonly machine: GroupMachine;
  readonly settings: GroupSettings;
  readonly hasher: Hasher;
  readonly leader: MemberId | undefined;
  readonly matchedIndex: Pick<MatchedIndex, "index" | "announce">;
  step(input: Parameters<RaftNode["step"]>[1]): void;
}

/**
 * Applies committed entries to the state in slices, so that a long queue delays neither other
 * writes nor messages. It also takes the digests that replicas compare, and compacts the log behind
 * the durable state.
 */
export class Applier {
  private readonly replica: ApplierReplica;
  private compactedTo: LogIndex = 0;
  private waiting: readonly Entry[] = [];
  private next = 0;
  /** The compaction that `trim` works towards. It sets and resets this. */
  private trimming: { readonly index: LogIndex; readonly byMs: number } | undefined;

  constructor(replica: ApplierReplica) {
    this.replica = replica;
  }

  /** Forgets the queue and the last compaction, because the core has been closed. */
  reset(): void {
    this.compactedTo = 0;
    this.trimming = undefined;
    this.drop();
  }

  /** Drops the waiting entries, because another state replaces this one. */
  drop(): void {
    this.waiting = [];
    this.next = 0;
  }

  /**
   * Appends committed entries to those that wait. The Raft core limits their total size in bytes.
   */
  add(entries: readonly Entry[]): void {
    const left = this.waiting.slice(this.next);
    this.waiting = left.length === 0 ? entries : [...left, ...entries];
    this.next = 0;
  }

  get hasWork(): boolean {
    return this.next < this.waiting.length;
  }

  /**
   * Applies entries in order until none is left or `isOver` says so after one, and notifies their
   * proposers. An entry that removes many records takes several calls. Throws STORE_DAMAGED if the
   * state cannot be read, and any error of the machine; the state is unusable after either.
   */
  apply(isOver: () => boolean): void {
    for (
      let entry = this.waiting[this.next];
      entry !== undefined;
      entry = this.waiting[this.next]
    ) {
      const batch = entry.kind === "command" ? decodeCommands(entry.data) : NO_COMMANDS;
      assert(batch !== undefined, `the commands of entry ${entry.index} can be read`);
      if (!this.prepare(batch)) break;
      this.next += 1;
      this.applyEntry(entry, batch);
      if (isOver()) break;
    }
    const { state } = this.replica.storage;
    state.endTurn();
    this.replica.step({ kind: "applied", index: state.applied });
  }

  /** Reads a part of the records that the commands will remove. False if it needs another turn. */
  private prepare({ commands, timeMs }: Commands): boolean {
    const { machine, storage } = this.replica;
    const { state } = storage;
    if (!state.isPreparing) {
      const ranges = commands.flatMap(
        (data, position) => machine.removedBy?.({ data, position, timeMs }, state) ?? [],
      );
      if (ranges.length === 0) return true;
      state.expectRemovals(ranges);
    }
    return state.prepareSome();
  }

  private applyEntry({ index, term }: Entry, batch: Commands): void {
    const { machine, requests, settings, storage } = this.replica;
    const { state } = storage;
    state.begin(index);
    for (const [position, data] of batch.commands.entries()) {
      const command = { index, term, position, timeMs: batch.timeMs, data };
      requests.applied(command, machine.apply(command, state));
    }
    requests.entryApplied(index, this.replica.leader);
    if (index % settings.digestEntries === 0) this.takeDigest(index);
  }

  private takeDigest(index: LogIndex): void {
    const { hasher, machine, storage } = this.replica;
    const digest = new Uint8Array(8);
    const all = storage.state.digest ^ hasher(machine.seal());
    new DataView(digest.buffer).setBigUint64(0, all);
    this.replica.step({ kind: "digest", index, digest });
  }

  /**
   * Compacts the log behind the durable state. Entries that every member has are removed early,
   * before the store moves them to its checkpoint. A long log is compacted even if a member still
   * needs it.
   */
  compactIfDue(): void {
    const { settings, storage } = this.replica;
    const { log, state } = storage;
    const { logEntriesMax, logBytesMax, heldBytesMax } = settings;
    const first = log.base().index;
    const count = log.lastIndex() - first;
    const perEntry = log.bytes / Math.max(1, count);
    const cutAt = Math.max(first, this.compactedTo);
    if ((state.durableIndex - cutAt) * perEntry > heldBytesMax) {
      const held = Math.min(state.durableIndex, this.replica.matchedIndex.index);
      if ((held - cutAt) * perEntry > heldBytesMax) {
        this.compact(held);
        this.replica.matchedIndex.announce(held);
        return;
      }
    }
    if (count <= logEntriesMax && log.bytes <= logBytesMax) return;
    const kept = Math.min(logEntriesMax, logBytesMax / Math.max(1, perEntry)) * KEPT_SHARE;
    const index = Math.min(state.durableIndex, log.lastIndex() - Math.floor(kept));
    // A compaction shows in the log only once it is durable, so do not repeat a recent one.
    if (index <= Math.max(first, this.compactedTo + kept / 2)) return;
    this.compact(index);
  }

  /** Works towards a log without the entries up to `wanted`, however short it is. */
  trim(wanted: LogIndex, monotonicMs: number): void {
    const { storage, matchedIndex } = this.replica;
    const first = storage.log.base().index;
    if ((this.trimming?.index ?? 0) <= first) this.trimming = undefined;
    if (wanted <= first) return;
    const { index, byMs } = (this.trimming ??= { index: wanted, byMs: monotonicMs + TRIM_WAIT_MS });
    // An entry that changes no record is not sealed by itself.
    if (index > storage.state.durableIndex) void storage.state.settle();
    const isMatched = matchedIndex.index >= index;
    if (index > storage.state.durableIndex || (!isMatched && monotonicMs < byMs)) return;
    if (isMatched) matchedIndex.announce(index);
    this.compact(Math.max(index, this.compactedTo));
  }

  private compact(index: LogIndex): void {
    this.compactedTo = index;
    this.replica.step({ kind: "compact", index });
  }
}
