// The published port of etcd's Raft core. It brings over 200 packages, so it is installed into the
// caches folder on first use. The types describe the parts that the comparison uses.
import { createRequire } from "node:module";
import { join } from "node:path";

import { ensureLockedPackages } from "#test/support/locked-packages.ts";

/** The members of a group. */
export interface TheirConfiguration {
  readonly voters: readonly string[];
  readonly learners: readonly string[];
}

interface Entry {
  readonly index: number;
  readonly term: number;
  readonly type: number;
  readonly data: string | null;
}

interface Snapshot {
  readonly metadata: { index: number; term: number; confState: TheirConfiguration };
  isEmptySnap(): boolean;
}

/** A message between members. */
export interface TheirMessage {
  readonly type: number;
  readonly to: string;
  snapshot: Snapshot;
}

interface Ready {
  readonly hardState: { isEmptyHardState(): boolean };
  readonly snapshot: Snapshot;
  readonly entries: readonly Entry[];
  readonly committedEntries: readonly Entry[];
  readonly messages: readonly TheirMessage[];
}

/** The log of a member, in memory. */
export interface TheirStorage {
  readonly snapshot: Snapshot;
  readonly ents: readonly Entry[];
  SetHardState(state: Ready["hardState"]): void;
  ApplySnapshot(snapshot: Snapshot): void;
  Append(entries: readonly Entry[]): void;
  CreateSnapshot(index: number, members: TheirConfiguration | null, data: string): void;
  Compact(index: number): void;
}

/** One member of the reference implementation. */
export interface TheirNode {
  readonly raft: {
    randomizedElectionTimeout: number;
    readonly state: number;
    readonly term: number;
    readonly vote: string;
    readonly lead: string;
    readonly raftLog: { readonly applied: number; readonly committed: number };
    Step(message: TheirMessage): void;
  };
  hasReady(): boolean;
  ready(): Ready;
  advance(ready: Ready): void;
  applyConfChange(change: object): TheirConfiguration;
  tick(): void;
  campaign(): void;
  propose(data: string): void;
  transferLeader(to: string): void;
  step(message: TheirMessage): void;
  reportSnapshot(to: string, status: number): void;
}

type Class<Instance> = new (fields: object) => Instance;

interface Modules {
  logger: { discardLogger: object; setLogger(logger: object): void };
  node: { SnapshotStatus: { SnapshotFinish: number } };
  raft: { RaftConfig: Class<object>; ReadOnlyOption: { ReadOnlySafe: number } };
  rawnode: { RawNode: { NewRawNode(config: object): TheirNode } };
  storage: { MemoryStorage: Class<TheirStorage> };
  "raftpb/raft.pb": {
    ConfChange: Class<object>;
    ConfState: Class<TheirConfiguration>;
    Entry: Class<Entry>;
    Message: Class<TheirMessage>;
    Snapshot: Class<Snapshot>;
    ConfChangeType: { ConfChangeAddLearnerNode: number; ConfChangeRemoveNode: number };
    EntryType: { EntryConfChange: number };
    MessageType: { MsgProp: number; MsgSnap: number };
  };
}

const PEER = join(import.meta.dirname, "peer");

/** Installs the port if necessary, and returns a function that loads its modules. */
export async function installPort(): Promise<
  <Name extends keyof Modules>(name: Name) => Modules[Name]
> {
  const folder = await ensureLockedPackages("raft-peer", PEER);
  const require = createRequire(join(folder, "package.json"));
  return (name) => require(`@coaty/consensus.raft/ported/${name}`) as Modules[typeof name];
}
