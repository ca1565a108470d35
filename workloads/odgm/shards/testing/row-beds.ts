// One partition of each kind over a real engine in memory, with the store's traffic counted.
import { joined, type Rope } from "#api/base/index.ts";
import { EFFECT_BYTES_MAX } from "#api/workload/oaas/calls/write-limits.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";
import { writeBytes, type ObjectWrite, type Store } from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { memoryEngine } from "#workloads/platform/kv/testing/memory-engine.ts";
import { VirtualTimers } from "#workloads/platform/kv/testing/virtual-timers.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { StagedCall } from "../../invoke/durable/staged.ts";
import { Applier } from "../../raft/applier.ts";
import { encodeCommands } from "../../raft/commands.ts";
import { DEFAULT_GROUP_SETTINGS } from "../../raft/group.ts";
import type { ReplicaStorage } from "../../raft/replica-storage.ts";
import type { Requests } from "../../raft/requests.ts";
import { GroupState } from "../../raft/state.ts";
import { Committer } from "../../storage/committer.ts";
import { BasicShard } from "../basic/basic-shard.ts";
import { timedSource } from "../expiry.ts";
import { listValues, readObject, readValue } from "../objects.ts";
import { encodeCommand } from "../raft/raft-commands.ts";
import { RaftMachine } from "../raft/raft-machine.ts";
import type { RowEdits } from "../row-edits.ts";
import type { ObjectView } from "../shard.ts";

/** The records and bytes that were read from or written to a store. */
export interface Traffic {
  records: number;
  bytes: number;
}

/** A partition under test. */
export interface RowBed {
  /** Grows with every record that is read or written. */
  readonly traffic: Traffic;
  readonly view: ObjectView;
  readonly reader: RecordReader;
  readonly rowEdits: RowEdits;
  /** Resolves when the write is in the store. */
  write(write: ObjectWrite): Promise<void>;
}

/** Creates an empty store that counts its traffic, and its committer. */
export async function countedStore() {
  const engine = await memoryEngine(new VirtualTimers());
  const traffic: Traffic = { records: 0, bytes: 0 };
  const count = (bytes: number): void => {
    traffic.records += 1;
    traffic.bytes += bytes;
  };
  const store: Store = {
    get: (key) => {
      const found = engine.get(key);
      count(found?.value.byteLength ?? 0);
      return found;
    },
    *scan(range, options) {
      for (const item of engine.scan(range, options)) {
        count(item.value.byteLength);
        yield item;
      }
    },
    commit: (writes, options) => {
      for (const write of writes) count(writeBytes(write));
      return engine.commit(writes, options);
    },
    usage: () => engine.usage(),
    close: () => engine.close(),
  };
  const observer = { committed: () => undefined };
  return { traffic, store, committer: new Committer(store, { observer, log: silentLogger }) };
}

/** A Basic shard. */
export async function basicBed(): Promise<RowBed> {
  const { traffic, ...parts } = await countedStore();
  const shard = new BasicShard({ partition: 0, number: 0, incarnation: "i", ...parts });
  const write = (asked: ObjectWrite): Promise<void> =>
    new Promise((resolve) => shard.write(asked, { mayGrow: true, view: false }, () => resolve()));
  return { traffic, view: shard, reader: shard.slots.reader, rowEdits: shard.rowEdits, write };
}

/** A Raft replica's state machine and state, behind the applier that feeds them. */
export interface RaftBed extends RowBed {
  readonly state: GroupState;
  /** Applies one entry. Returns the most records that one turn has read. */
  apply(commands: readonly Rope[], timeMs?: number): Promise<number>;
}

/** With `predicts: false`, the replica prepares no removal, as older releases do. */
export async function raftBed({ predicts = true } = {}): Promise<RaftBed> {
  const { traffic, store, committer } = await countedStore();
  const machine = new RaftMachine();
  const seal = (): Uint8Array => machine.seal();
  const state = new GroupState({ number: 0, store, committer, hasher: xxh3, seal, isVoid: false });
  machine.load(state, new Uint8Array(0));
  const ignore = (): void => undefined;
  const applier = new Applier({
    // The applier uses only the state of a replica's storage.
    storage: { state } as ReplicaStorage,
    requests: { applied: ignore, entryApplied: ignore } as unknown as Requests,
    machine: predicts ? machine : { apply: machine.apply.bind(machine), seal, load: ignore },
    settings: DEFAULT_GROUP_SETTINGS,
    hasher: xxh3,
    leader: undefined,
    matchedIndex: { index: 0, announce: ignore },
    step: ignore,
  });
  const source = timedSource({ state }, machine);
  const view: ObjectView = {
    partition: 0,
    get: (id, omits) => readObject(source, id, omits),
    getValue: (id, key) => readValue(source, id, key),
    listValues: (id, page) => listValues(source, id, page),
  };
  const apply = async (commands: readonly Rope[], timeMs = 1): Promise<number> => {
    const data = encodeCommands({ timeMs, commands: commands.map(joined) });
    applier.add([{ index: state.applied + 1, term: 1, kind: "command", data }]);
    let most = 0;
    while (applier.hasWork) {
      const before = traffic.records;
      applier.apply(() => true);
      most = Math.max(most, traffic.records - before);
    }
    await state.settle();
    return most;
  };
  const write = async (asked: ObjectWrite): Promise<void> => {
    await apply([writeCommand(asked)]);
  };
  return { traffic, view, reader: state, rowEdits: machine.rowEdits, state, write, apply };
}

/** The command of a write without identity or token. */
export function writeCommand(write: ObjectWrite): Rope {
  return encodeCommand({ kind: "write", write, identity: undefined, token: undefined });
}

/** A call that stages its writes to the partition. */
export function stagedOn(bed: RowBed): StagedCall {
  return new StagedCall({ partition: 0, reader: bed.reader }, { bytesMax: EFFECT_BYTES_MAX });
}
