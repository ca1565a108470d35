// Long polls over real shards of both kinds, in virtual time.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { afterEach, describe, expect, it, jest } from "@jest/globals";

import { assert, utf8Encode } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import {
  AwaitVersionRequestSchema,
  AwaitVersionResponseSchema,
  Method,
} from "#api/gen/oaas-stream_pb.ts";
import type { MoveCommand } from "#workloads/core/grid/moves/index.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";
import { objectKey, type ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { VirtualTimers } from "#workloads/platform/kv/testing/virtual-timers.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { toFailure } from "../base/errors.ts";
import type { Time } from "../base/timers.ts";
import type { Member } from "../member/member.ts";
import { TestGrid } from "../raft/testing/grid.ts";
import { BasicShard } from "../shards/basic/basic-shard.ts";
import { RaftShard } from "../shards/raft/raft-shard.ts";
import { refusalOfMark } from "../shards/slots.ts";
import { countedStore } from "../shards/testing/row-beds.ts";
import { Committer } from "../storage/committer.ts";
import { LOOK_MS } from "./held-polls.ts";
import { LeaderPolls } from "./leader-polls.ts";
import { VersionPolls } from "./version-polls.ts";

const ABC = ["a", "b", "c"] as MemberId[];
const ALL = [{ first: 0, last: 4095 }];
const POLL_MS = 30_000;
/** Long enough for a write, and shorter than the interval between two periodic checks. */
const SOON_MS = 40;

interface Partition {
  readonly shard: BasicShard | RaftShard;
  readonly time: Time;
  pass(ms: number): Promise<void>;
  /** Stops writes from becoming durable. Returns a function that resumes them, where possible. */
  stall(): () => void;
}

async function basicPartition(): Promise<Partition> {
  const { store } = await countedStore();
  let gate = Promise.resolve();
  const committer = new Committer(
    { ...store, commit: (...commit) => gate.then(() => store.commit(...commit)) },
    { observer: { committed: () => undefined }, log: silentLogger },
  );
  const clock = new VirtualTimers();
  const every = (ms: number, run: () => void): (() => void) => {
    const tick = (): void => {
      stop = clock.schedule(ms, tick);
      run();
    };
    let stop = clock.schedule(ms, tick);
    return () => stop();
  };
  return {
    shard: new BasicShard({ partition: 0, number: 0, incarnation: "i", store, committer }),
    time: { clock, timers: { schedule: clock.schedule, every, endOfTurn: clock.soon } },
    pass: (ms) => clock.pass(ms),
    stall: () => {
      const { promise, resolve } = Promise.withResolvers<void>();
      gate = promise;
      return resolve;
    },
  };
}

async function raftPartition(): Promise<Partition> {
  const grid = new TestGrid(seededRng(1));
  const replicas = ABC.map((self) => {
    const member = grid.start(self);
    const shard = new RaftShard({
      partition: 0,
      number: 1,
      self,
      history: "h",
      settings: { wanted: { generation: 1n, members: ABC }, leaseReads: false },
      timers: member.host.world.timers,
      open: (parts) =>
        member.host.open({ ...parts, group: 1 as GroupId, name: "p0", founders: ABC }),
      onChange: () => undefined,
    });
    return { member, shard };
  });
  const leading = () => replicas.find(({ shard }) => shard.lead.kind === "here");
  await grid.time.until(() => leading()?.shard.slots.mayReplace() === true, "a leader");
  const leader = leading();
  assert(leader !== undefined, "just seen");
  return {
    shard: leader.shard,
    time: leader.member.host.world,
    pass: (ms) => grid.time.pass(ms),
    stall: () => {
      for (const other of replicas) if (other !== leader) other.member.kill();
      return () => undefined;
    },
  };
}

interface Poll {
  answer?: { readonly version: number; readonly stamp: string } | string;
  cancel?: (() => void) | undefined;
}

/** A member with one partition. */
class Bed {
  readonly partition: Partition;
  readonly leader: LeaderPolls;
  readonly polls: VersionPolls;
  readonly spec = { shardType: "Basic", members: [] };
  served: Partition["shard"];

  constructor(partition: Partition, pollsMax?: number) {
    const { shard, time } = partition;
    this.partition = partition;
    this.served = shard;
    const collection = {
      name: "p.C",
      spec: this.spec,
      objectIds: "Folded",
      partitionOf: () => 0,
      ownerOf: () => ({ kind: "local", shard: this.served }),
      refusalAt: (_shard: unknown, id: string) => refusalOfMark(shard.slots.markOf(id), 0),
    };
    const member = { collection: () => collection } as unknown as Member;
    this.leader = new LeaderPolls(member, { idLengthMax: 160, entryKeys: true }, time, pollsMax);
    this.polls = new VersionPolls(this.leader, time);
  }

  async poll(stamp: string, isFromMember = true): Promise<Poll> {
    const asked = create(AwaitVersionRequestSchema, { clsId: "p.C", objectId: "one", stamp });
    const request = toBinary(AwaitVersionRequestSchema, asked);
    const call = { method: Method.AWAIT_VERSION, request, timeoutMs: POLL_MS, headers: {} };
    const poll: Poll = {};
    try {
      poll.cancel = this.polls.answer(
        { ...call, forwarded: false, isFromMember },
        {
          ok: ([response = new Uint8Array(0)]) => {
            const answer = fromBinary(AwaitVersionResponseSchema, response);
            poll.answer = { version: Number(answer.version), stamp: answer.stamp };
          },
          fail: ({ code }) => (poll.answer = code),
        },
      );
    } catch (cause: unknown) {
      poll.answer = toFailure(cause).code;
    }
    await this.partition.pass(SOON_MS);
    return poll;
  }

  async stamp(): Promise<string> {
    const { answer } = await this.poll("");
    assert(typeof answer === "object", "a poll without a stamp is answered at once");
    return answer.stamp;
  }

  /** A poll that waits for the next change. */
  async held(): Promise<Poll> {
    const poll = await this.poll(await this.stamp());
    expect(poll.answer).toBeUndefined();
    return poll;
  }

  async write(write: ObjectWrite): Promise<void> {
    this.partition.shard.write(write, { mayGrow: true, view: false }, () => undefined);
    await this.partition.pass(SOON_MS);
  }

  async move(...commands: readonly MoveCommand[]): Promise<void> {
    for (const command of commands) this.partition.shard.slots.run(command, () => undefined);
    await this.partition.pass(SOON_MS);
  }
}

function set(id: string, text = "1"): Extract<ObjectWrite, { kind: "mutate" }> {
  const sets = [{ key: "v", value: utf8Encode(text) }];
  return { kind: "mutate", id, sets, deletes: [], create: true };
}

afterEach(() => void jest.restoreAllMocks());

describe.each([
  ["Basic", basicPartition],
  ["Raft", raftPartition],
])("a poll at a %s shard", (_kind, open) => {
  it("is answered by a creation, a write and a deletion of its object only", async () => {
    const bed = new Bed(await open());
    const steps = [set("one"), set("one", "2"), { kind: "delete", id: "one" } as const];
    for (const [at, write] of steps.entries()) {
      const poll = await bed.held();
      await bed.write(set("other", String(at)));
      expect(poll.answer).toBeUndefined();
      await bed.write(write);
      expect(poll.answer).toMatchObject({ version: [1, 2, 0][at] });
    }
  });

  it("is not answered by a write that is not durable", async () => {
    const bed = new Bed(await open());
    const poll = await bed.held();
    bed.partition.stall();
    await bed.write(set("one"));
    await bed.partition.pass(2 * LOOK_MS);
    expect(poll.answer).toBeUndefined();
  });

  it("is answered shortly before its deadline if nothing changes", async () => {
    const bed = new Bed(await open());
    const stamp = await bed.stamp();
    const poll = await bed.poll(stamp);
    await bed.partition.pass(POLL_MS - 2_000);
    expect(poll.answer).toBeUndefined();
    await bed.partition.pass(1_500);
    expect(poll.answer).toEqual({ version: 0, stamp });
  });

  it("is answered when the object expires", async () => {
    const bed = new Bed(await open());
    const { shard, time } = bed.partition;
    // A Basic shard reads the system's clock.
    jest.spyOn(Date, "now").mockImplementation(() => time.clock.nowMs());
    await bed.write({ ...set("one"), terms: { ttlMs: 2_000 } });
    const poll = await bed.held();
    await bed.partition.pass(2_000);
    shard.sweep(time.clock.nowMs());
    await bed.partition.pass(SOON_MS);
    expect(poll.answer).toMatchObject({ version: 0 });
  });

  it("notices a restore of other content with the same version", async () => {
    const bed = new Bed(await open());
    const { reader } = bed.partition.shard.slots;
    await bed.write(set("two", "restored"));
    await bed.write(set("one"));
    const value = reader.get(objectKey(reader.number, "two"))?.value ?? new Uint8Array(0);
    const key = objectKey(reader.number, "one").subarray(4);
    const [stamp, poll] = [await bed.stamp(), await bed.held()];
    const move = { id: 9, chain: 1 };
    const changes = [{ kind: "wipe", id: "one" } as const, { kind: "put", key, value } as const];
    await bed.move({ kind: "take", ...move, from: 0, spans: ALL, part: 1, changes });
    expect(poll.answer).toBe("SLOT_MOVING");
    await bed.move({ kind: "arrive", ...move, parts: 1, term: 0 });
    expect((await bed.poll(stamp)).answer).toMatchObject({ version: 1 });
  });

  it("is sent on when its slot moves away, and the mover still hears of writes", async () => {
    const bed = new Bed(await open());
    const heard: string[] = [];
    const poll = await bed.held();
    const objectWritten = (id: string): void => void heard.push(id);
    bed.partition.shard.slots.watch({ objectWritten, recordWritten: () => undefined });
    await bed.move({ kind: "begin", id: 1, to: 1, spans: ALL });
    await bed.write(set("other"));
    expect([heard, poll.answer]).toEqual([["other"], undefined]);
    const chain = bed.partition.shard.slots.ledger.outgoing[0]?.chain ?? 0;
    await bed.move({ kind: "cut-over", id: 1, chain });
    expect(poll.answer).toBe("SLOT_MOVING");
  });
});

it("a write that was on its way to the disk when the poll arrived answers it", async () => {
  const bed = new Bed(await basicPartition());
  const stamp = await bed.stamp();
  const resume = bed.partition.stall();
  await bed.write(set("one"));
  const poll = await bed.poll(stamp);
  expect(poll.answer).toBeUndefined();
  resume();
  await bed.partition.pass(SOON_MS);
  expect(poll.answer).toMatchObject({ version: 1 });
});

it("a leader that loses its majority fails its polls", async () => {
  const bed = new Bed(await raftPartition());
  const poll = await bed.held();
  bed.partition.stall();
  await bed.partition.pass(POLL_MS / 2);
  expect(poll.answer).toBe("NOT_LEADER");
});

it("a shard that is replaced fails its polls", async () => {
  const bed = new Bed(await basicPartition());
  const poll = await bed.held();
  bed.served = (await basicPartition()).shard;
  await bed.partition.pass(LOOK_MS);
  expect(poll.answer).toBe("NOT_LEADER");
});

it("a shard has a listener only while a poll is held", async () => {
  const bed = new Bed(await basicPartition());
  const stamp = await bed.stamp();
  const listening: boolean[] = [];
  bed.partition.shard.listen = (listener) => void listening.push(listener !== undefined);
  (await bed.poll(stamp)).cancel?.();
  expect(listening).toEqual([true, false]);
});

it("a member bounds its polls, and fails them at shutdown", async () => {
  const bed = new Bed(await basicPartition(), 2);
  const [first, second] = [await bed.held(), await bed.held()];
  expect((await bed.poll("")).answer).toBe("OVERLOADED");
  first.cancel?.();
  expect((await bed.poll("")).answer).toMatchObject({ version: 0 });
  bed.leader.close();
  expect([first.answer, second.answer]).toEqual([undefined, "SHUTTING_DOWN"]);
  expect((await bed.poll("")).answer).toBe("SHUTTING_DOWN");
});

it("Mst shards and callers outside the link are refused", async () => {
  const bed = new Bed(await basicPartition());
  expect((await bed.poll("", false)).answer).toBe("UNSUPPORTED");
  bed.spec.shardType = "Mst";
  expect((await bed.poll("")).answer).toBe("UNSUPPORTED");
});
