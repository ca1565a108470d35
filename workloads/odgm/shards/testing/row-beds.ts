// One partition of each kind over a real engine in memory, with the store's traffic counted.
import { joined } from "#api/base/index.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";
import type { ObjectWrite, Store } from "#workloads/core/grid/store/index.ts";
import { writeBytes } from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { memoryEngine } from "#workloads/platform/kv/testing/memory-engine.ts";
import { VirtualTimers } from "#workloads/platform/kv/testing/virtual-timers.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { StagedCall } from "../../invoke/durable/staged.ts";
import { GroupState } from "../../raft/state.ts";
import { Committer } from "../../storage/committer.ts";
import { BasicShard } from "../basic/basic-shard.ts";
import { timedSource } from "../expiry.ts";
import { listValues, readObject, readValue } from "../objects.ts";
import type { PartitionCommand } from "../raft/raft-commands.ts";
import { encodeCommand } from "../raft/raft-commands.ts";
import { RaftMachine } from "../raft/raft-machine.ts";
import type { ObjectView } from "../shard.ts";

/** What went to and from a store. */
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
  /** Resolves when the write is in the store. */
  write(write: ObjectWrite): Promise<void>;
}

/** An empty store that counts, and its committer. */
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
  return { traffic, view: shard, reader: shard.slots.reader, write };
}

/** The state machine of a Raft replica over its state, which keeps the digest. */
export async function raftBed(): Promise<RowBed> {
  const { traffic, store, committer } = await countedStore();
  const machine = new RaftMachine();
  const seal = (): Uint8Array => machine.seal();
  const state = new GroupState({ number: 0, store, committer, hasher: xxh3, seal, isVoid: false });
  machine.load(state, new Uint8Array(0));
  const source = timedSource({ state }, machine);
  const view: ObjectView = {
    partition: 0,
    get: (id, omits) => readObject(source, id, omits),
    getValue: (id, key) => readValue(source, id, key),
    listValues: (id, page) => listValues(source, id, page),
  };
  const apply = (command: PartitionCommand): Promise<void> => {
    const index = state.applied + 1;
    state.begin(index);
    const data = joined(encodeCommand(command));
    machine.apply({ index, term: 1, position: 0, timeMs: index, data }, state);
    return state.settle();
  };
  const write = (asked: ObjectWrite): Promise<void> =>
    apply({ kind: "write", write: asked, identity: undefined, token: undefined });
  return { traffic, view, reader: state, write };
}

/** A call that stages its writes to this object of the partition. */
export function stagedOn(bed: RowBed, object: string): StagedCall {
  return new StagedCall({ partition: 0, reader: bed.reader, object });
}
