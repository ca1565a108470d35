// The basic types of the Raft core: members, groups, entries and a replica's durable state. Terms
// and indexes are plain numbers below 2^53, and the codec refuses larger ones. Encodings are in
// codec.ts, and the protocol is in group.ts.
import type { Brand } from "#api/base/index.ts";

/**
 * One member, the same in every group it takes part in: environment, ordinal and incarnation in one
 * opaque string. A pod whose disk was replaced is another member, because the votes and entries on
 * its old disk are gone. At most {@link MEMBER_ID_BYTES_MAX} bytes of UTF-8; order is that of
 * strings.
 */
export type MemberId = Brand<string, "MemberId">;
/** Longest {@link MemberId}, in bytes of UTF-8. */
export const MEMBER_ID_BYTES_MAX = 255;

/** Names a group within one environment: an unsigned 32-bit number, the shard's key prefix. */
export type GroupId = Brand<number, "GroupId">;

/** A Raft term. It is 0 before the first election and always below 2^53. */
export type Term = number;
/**
 * A position in the log, below 2^53. The first entry has index 1, and 0 is the position before it.
 */
export type LogIndex = number;

/**
 * The purpose of an entry. `command` belongs to the application, the rest to the core: `empty`
 * opens a term, `config` changes the members, `level` raises the feature level, `digest` carries
 * the digest of the leader's applied state. All kinds are handed out for applying, because the
 * applied index counts them; the application skips what is not its own.
 */
export type EntryKind = "command" | "empty" | "config" | "level" | "digest";

/** One entry of the log. `data` is never modified once the entry exists. */
export interface Entry {
  readonly index: LogIndex;
  readonly term: Term;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/** Bytes that every entry counts for in limits, in addition to its data. */
export const ENTRY_OVERHEAD_BYTES = 16;

/** Returns the size with which an entry counts towards all byte limits. */
export function entryBytes(entry: Entry): number {
  return entry.data.byteLength + ENTRY_OVERHEAD_BYTES;
}

/** Returns the total size with which these entries count towards byte limits. */
export function entriesBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entryBytes(entry);
  return bytes;
}

/**
 * The state that must survive a restart in addition to the log. `commit` is a hint and may lag,
 * because it is only written along with other changes. `logEpoch` counts how often this member lost
 * part of its log; every acknowledgement carries it, so that a leader never counts one for lost
 * entries. While `suspect`, the member neither votes nor leads.
 */
export interface HardState {
  readonly term: Term;
  readonly vote: MemberId | undefined;
  readonly commit: LogIndex;
  readonly logEpoch: number;
  readonly suspect: boolean;
}

/** The hard state of a new member. */
export const EMPTY_HARD_STATE: HardState = {
  term: 0,
  vote: undefined,
  commit: 0,
  logEpoch: 0,
  suspect: false,
};

/**
 * The members of a group; every list sorted, without repetition. In a joint configuration
 * `outgoing` is not empty and a decision needs a majority of `voters` and one of `outgoing`.
 * `learnersNext` are outgoing voters that become learners when the joint configuration is left;
 * with `autoLeave` the leader leaves it by itself.
 */
export interface Configuration {
  readonly voters: readonly MemberId[];
  readonly outgoing: readonly MemberId[];
  readonly learners: readonly MemberId[];
  readonly learnersNext: readonly MemberId[];
  readonly autoLeave: boolean;
}

/**
 * The state of the log at its beginning or at a snapshot: the last entry that is covered, and what
 * the configuration and feature level were after it.
 */
export interface LogBase {
  readonly index: LogIndex;
  readonly term: Term;
  readonly config: Configuration;
  readonly level: number;
}

/** Identifies a snapshot's bytes. Opaque to the core, and at most 255 bytes of UTF-8. */
export type SnapshotHandle = Brand<string, "SnapshotHandle">;

/** A snapshot: its position in the log, and the handle by which the driver finds its data. */
export interface Snapshot {
  readonly base: LogBase;
  readonly handle: SnapshotHandle;
}

/**
 * The feature level of this release: the highest level whose entry types, commands and apply rules
 * it supports. The levels add these features. 2: digests of the state. 3: the commands of slot
 * moves. 4: events, invocations, and writes with the terms of their class. 5: events that move with
 * their slots. 6: calls that writes queue. 7: restores that discard objects and calls. 8: calls of
 * durable functions, and moves that update large objects in place. 9: writes with conditions on
 * entries. 10: cancelling and retrying calls. 11: call format 2 (leases, holders and receipts). 12:
 * moves that mirror calls, setting the time of a partition back, purging tombstones and tokens, and
 * idempotency keys that are read from the store.
 */
export const FEATURE_LEVEL = 13;
/** Level that every group starts with. */
export const FEATURE_LEVEL_FIRST = 1;
/** The level from which an entry of this kind may be proposed. */
export const ENTRY_KIND_LEVELS: Readonly<Record<EntryKind, number>> = {
  command: 1,
  empty: 1,
  config: 1,
  level: 1,
  digest: 2,
};

/** After this many entries every replica takes the digest of its state. */
export const DIGEST_INTERVAL_ENTRIES = 10_000;

const NOBODY: Configuration = {
  voters: [],
  outgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
};

/** A configuration of voters, and learners if given, in any order. */
export function makeConfiguration(
  voters: readonly MemberId[],
  learners: readonly MemberId[] = [],
): Configuration {
  return { ...NOBODY, voters: [...voters].sort(), learners: [...learners].sort() };
}

/**
 * The start of the log of a member that joins an existing group: it knows no peers and waits for
 * the leader's snapshot.
 */
export function joiningBase(): LogBase {
  return { index: 0, term: 0, config: NOBODY, level: FEATURE_LEVEL_FIRST };
}

/**
 * Returns the log base of a founding member. All founders must be given the same configuration. The
 * log begins after index 1, so that a member that joins later cannot receive the entries without
 * the configuration that they depend on.
 */
export function foundingBase(config: Configuration, level = FEATURE_LEVEL_FIRST): LogBase {
  return { index: 1, term: 0, config, level };
}
