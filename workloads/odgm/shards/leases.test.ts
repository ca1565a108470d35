// Leases and the `finish` command on real shards: three Raft replicas in virtual time, and Basic.
import { describe, expect, it, jest } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { ExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import type { InvocationCommand } from "#workloads/core/grid/invocations/index.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { TestGrid } from "../raft/testing/grid.ts";
import { BasicShard } from "./basic/basic-shard.ts";
import type { ObjectLease } from "./invocations.ts";
import { objectReader } from "./objects.ts";
import { CALL_FORMAT_LEVEL } from "./raft/raft-commands.ts";
import { RaftShard } from "./raft/raft-shard.ts";
import { countedStore } from "./testing/row-beds.ts";

const ABC = ["a", "b", "c"] as unknown as readonly MemberId[];
const OPTIONS = { mayGrow: true, view: false };
const HEAD = { fingerprint: "f", slot: 1, fn: "add", object: "o", ttlMs: 3_600_000 };
const result = { kind: "answered" as const, response: Uint8Array.of(1) };
const WRITE = {
  kind: "mutate",
  id: "o",
  sets: [{ key: "n", value: Uint8Array.of(1) }],
  deletes: [],
  create: true,
} as const;
const HOLDER = { kind: "put", key: Uint8Array.of(0, 21, 111), value: Uint8Array.of(1) } as const;
const TAKE = {
  kind: "take",
  id: 1,
  from: 1,
  spans: [{ first: 1, last: 1 }],
  chain: 1,
  part: 1,
  changes: [HOLDER],
} as const;

/** The methods of one object on a leader. */
class Bed {
  readonly shard: BasicShard | RaftShard;
  readonly #settle: () => Promise<void>;
  readonly #heard: string[] = [];

  constructor(shard: Bed["shard"], settle: () => Promise<void>) {
    this.shard = shard;
    this.#settle = settle;
  }

  readonly hear = (outcome?: GrpcFailure | { readonly kind: string }): void => {
    this.#heard.push(
      outcome === undefined ? "ok" : "code" in outcome ? outcome.code : outcome.kind,
    );
  };

  /** Lets all commits end, and returns the outcomes since the last call. */
  async outcomes(): Promise<readonly string[]> {
    await this.#settle();
    return this.#heard.splice(0);
  }

  /** Takes a first lease, because the first lease of a term has to wait. */
  async warm(): Promise<this> {
    this.shard.invocations.lease("o", (lease) =>
      "code" in lease ? this.hear(lease) : lease.release(),
    );
    await this.#settle();
    return this;
  }

  lease(object = "o"): ObjectLease {
    const granted: (ObjectLease | GrpcFailure)[] = [];
    this.shard.invocations.lease(object, (one) => granted.push(one));
    const [lease] = granted;
    assert(lease !== undefined && "token" in lease, "a lease at once");
    return lease;
  }

  finish(
    lease: ObjectLease,
    id?: string,
    writes: readonly ObjectWrite[] = [{ ...WRITE, expectedVersion: versionIn(lease) }],
  ): void {
    const keyed = id === undefined ? undefined : { id, ...HEAD, result };
    const effects = { writes, token: lease.token, depth: 0 };
    this.shard.invocations.run(
      { command: { kind: "finish", keyed }, place: "o", effects },
      this.hear,
    );
    lease.release();
  }

  get version(): number {
    return this.shard.get("o")?.version ?? 0;
  }
}

function versionIn({ reader }: ObjectLease): number {
  return objectReader(reader).record("o")?.version ?? 0;
}

async function basic(isAllowed = true) {
  const { store, committer } = await countedStore();
  const open = () =>
    new BasicShard({ partition: 0, number: 0, incarnation: "i", store, committer });
  const shard = open();
  shard.callFormat.allow(isAllowed ? 2 : 1);
  return { bed: await new Bed(shard, () => committer.drain()).warm(), open };
}

async function raft(hasCallFormat = true, replicas = 3) {
  const grid = new TestGrid(seededRng(1));
  const hosts = ABC.slice(0, replicas).map((self) => grid.start(self).host);
  const shards = hosts.map((host) => {
    const { self } = host;
    return new RaftShard({
      partition: 0,
      number: 1,
      self,
      history: "h",
      settings: {
        wanted: { generation: 1n, members: ABC },
        leaseReads: false,
        callFormat: hasCallFormat ? 2 : 1,
      },
      timers: host.world.timers,
      open: (parts) => host.open({ ...parts, group: 1 as GroupId, name: "p0", founders: ABC }),
      onChange: () => undefined,
    });
  });
  const [shard] = shards;
  assert(shard !== undefined, "a preferred leader");
  const leads = () => grid.time.until(() => shard.lead.kind === "here", "the first one leads");
  await leads();
  const bed = await new Bed(shard, () => grid.time.pass(3_000)).warm();
  return {
    bed,
    shard,
    shards,
    leads,
    hosts,
    isolate: (isCut: boolean) => grid.isolate(shard.view().self, isCut),
  };
}

describe.each([
  ["Basic", basic],
  ["Raft", raft],
] as const)("a lease on %s", (_, make) => {
  it("sees proposed commits, which readers do not, and is confirmed after them", async () => {
    const { bed } = await make();
    for (const id of ["a", undefined, "b"]) bed.finish(bed.lease(), id);
    const last = bed.lease();
    expect([versionIn(last), bed.version, last.isProposed, last.isConfirmed]).toEqual([
      3,
      0,
      true,
      false,
    ]);
    last.confirm((failure) => bed.hear(failure ?? { kind: `at ${bed.version}` }));
    expect((await bed.outcomes()).toSorted()).toEqual(["at 3", "done", "done", "done"]);
    expect([last.isProposed, last.isConfirmed]).toEqual([false, true]);
  });

  it("writes nothing under a used key, a holder or a later lease", async () => {
    const { bed } = await make();
    const old = bed.lease();
    const newer = bed.lease();
    bed.finish(old);
    bed.finish(newer, "a");
    bed.finish(bed.lease(), "a");
    expect(await bed.outcomes()).toEqual(["TOKEN_STALE", "done", "known"]);
    const work = { onObject: true, request: Uint8Array.of(1) };
    const command = {
      kind: "accept",
      id: "h",
      ...HEAD,
      work,
      depth: 0,
      begins: true,
      hold: true,
    } as const;
    bed.shard.invocations.run({ command, place: "o" }, bed.hear);
    bed.finish(bed.lease());
    expect([await bed.outcomes(), bed.version]).toEqual([["begun", "held"], 1]);
  });

  it("makes an earlier token stale, during its run and after it", async () => {
    const { bed } = await make();
    bed.shard.issueToken("o", (token) => {
      assert("term" in token, "a token");
      const lease = bed.lease();
      bed.shard.write(WRITE, { ...OPTIONS, token }, bed.hear);
      bed.finish(lease);
      bed.shard.write(WRITE, { ...OPTIONS, token }, bed.hear);
    });
    expect((await bed.outcomes()).toSorted()).toEqual(["done", "refused", "refused"]);
  });

  it("stays valid while 11,000 other objects are called", async () => {
    const { bed } = await make();
    const slow = bed.lease();
    for (let at = 0; at < 11_000; at += 1) bed.lease(`other-${at}`).release();
    bed.finish(slow);
    expect(await bed.outcomes()).toEqual(["done"]);
  });

  it("is refused while the format is deferred, as are its commands and moved records", async () => {
    const { bed } = await make(false);
    bed.shard.invocations.run({ command: { kind: "finish" }, place: "o" }, bed.hear);
    bed.shard.slots.run(TAKE, bed.hear);
    expect(await bed.outcomes()).toEqual(Array(3).fill("SHARD_NOT_READY"));
    expect(bed.shard.invocations.format.has("leases")).toBe(false);
  });
});

it("a Basic shard keeps a held logged token while 11,000 other objects are called", async () => {
  const { bed } = await basic();
  const write = (token: ExclusiveToken | GrpcFailure): void => {
    assert("term" in token, "a token");
    for (let at = 0; at < 11_000; at += 1) bed.lease(`other-${at}`).release();
    bed.shard.write(WRITE, { ...OPTIONS, token }, bed.hear);
  };
  bed.shard.issueToken("o", write, () => true);
  await bed.outcomes();
  expect(bed.version).toBe(1);
});

it("a Basic shard that has used the format keeps it after a restart", async () => {
  const { bed, open } = await basic();
  bed.shard.slots.run(TAKE, bed.hear);
  expect([await bed.outcomes(), open().invocations.format.has("leases")]).toEqual([["done"], true]);
});

it("a Basic shard starts no alarm whose cancellation awaits its sync", async () => {
  const { bed } = await basic();
  const alarm = (request?: Uint8Array): ObjectWrite => ({
    ...WRITE,
    terms: { later: [{ name: "alarm a", afterMs: 0, request }] },
  });
  const command = { kind: "start", id: "later o alarm a", atMs: 0 } as const;
  bed.shard.write(alarm(Uint8Array.of(1)), OPTIONS, bed.hear);
  await bed.outcomes();
  bed.shard.write(alarm(Uint8Array.of(2)), OPTIONS, () =>
    bed.shard.invocations.run({ command, place: "o" }, bed.hear),
  );
  // The batch of that write is being synced after this turn.
  await new Promise(setImmediate);
  bed.shard.write(alarm(), OPTIONS, bed.hear);
  expect([...(await bed.outcomes()), ...(await bed.outcomes())]).toEqual(["done", "superseded"]);
});

describe("a key that a Raft leader has found unused", () => {
  const id = "k\no";
  const run = (bed: Bed, command: InvocationCommand): void =>
    bed.shard.invocations.run({ command, place: "o" }, bed.hear);
  const work = { onObject: true, request: Uint8Array.of(1) };
  const finish = (bed: Bed): void => bed.finish(bed.lease(), id, []);

  it.each<[string, (bed: Bed) => void, string]>([
    ["a predecessor", finish, "known"],
    ["a seal", (bed) => run(bed, { kind: "seal", id, ...HEAD, result }), "known"],
    ["a queued call", (bed) => run(bed, { kind: "open", id, ...HEAD, work }), "known"],
    [
      "a call under the key alone",
      (bed) => run(bed, { kind: "open", id: "k", ...HEAD, work }),
      "superseded",
    ],
  ])("commits nothing if %s has it, applied or not", async (_, use, outcome) => {
    for (const isApplied of [false, true]) {
      const { bed, shards, hosts } = await raft();
      bed.finish(bed.lease(), "first\no");
      if (isApplied) use(bed);
      await bed.outcomes();
      // Replicas rely on a decision only while they have its entry in memory.
      for (const { world } of hosts) jest.spyOn(world.committer, "writeBehind").mockReturnValue();
      bed.finish(bed.lease());
      await bed.outcomes();
      const { version } = bed;
      if (!isApplied) use(bed);
      bed.finish(bed.lease(), id);
      expect((await bed.outcomes()).at(-1)).toBe(outcome);
      expect(shards.map((shard) => shard.get("o")?.version)).toEqual(Array(3).fill(version));
    }
  });
});

describe("a Raft leader", () => {
  it("takes the format without a replica that it has never heard from", async () => {
    const { bed } = await raft(true, 2);
    bed.finish(bed.lease(), "a");
    expect(await bed.outcomes()).toEqual(["done"]);
  });

  it("commits a keyed call that began before the disks became full", async () => {
    const { bed, shard, hosts } = await raft();
    const lease = bed.lease();
    for (const host of hosts.slice(1)) host.setDisk("full");
    await bed.outcomes();
    bed.finish(lease, "a");
    expect([shard.hasRoom, await bed.outcomes()]).toEqual([false, ["done"]]);
  });

  it("lets the next lease wait for a run that began before a conversion from Basic", async () => {
    const { bed, shard } = await raft();
    const effects = { writes: [WRITE], token: { term: 1, sequence: 1 }, depth: 0 };
    shard.invocations.run({ command: { kind: "finish" }, place: "o", effects }, bed.hear);
    shard.invocations.lease("o", () => bed.hear({ kind: `at ${bed.version}` }));
    expect(await bed.outcomes()).toContain("at 1");
  });

  it("logs one entry for a keyed call, and none for an unkeyed one without writes", async () => {
    const { bed, shard } = await raft();
    const before = shard.appliedIndex;
    bed.finish(bed.lease(), "a");
    await bed.outcomes();
    bed.finish(bed.lease(), undefined, []);
    expect([await bed.outcomes(), shard.appliedIndex - before, shard.view().level]).toEqual([
      ["done"],
      1,
      CALL_FORMAT_LEVEL,
    ]);
  });

  it("commits nothing on a failed predecessor, although the version fits", async () => {
    const { bed } = await raft();
    bed.shard.write(WRITE, OPTIONS, bed.hear);
    bed.finish(bed.lease(), "a");
    bed.finish(bed.lease(), "b");
    bed.lease().confirm(bed.hear);
    expect(await bed.outcomes()).toEqual([
      "done",
      "VERSION_MISMATCH",
      "TOKEN_STALE",
      "TOKEN_STALE",
    ]);
    bed.finish(bed.lease(), "b");
    expect([await bed.outcomes(), bed.version]).toEqual([["done"], 2]);
  });

  it("neither confirms nor commits a lease of a term that it has lost", async () => {
    const { bed, isolate, leads } = await raft();
    isolate(true);
    const lease = bed.lease();
    lease.confirm(bed.hear);
    expect(await bed.outcomes()).toEqual(["NO_LEADER"]);
    isolate(false);
    await leads();
    bed.finish(lease, "a");
    expect([await bed.outcomes(), bed.version]).toEqual([["TOKEN_STALE"], 0]);
  });

  it.each<readonly [string, ObjectWrite]>([
    ["unconditional", WRITE],
    ["timed", { ...WRITE, expectedVersion: 0, terms: { ttlMs: 60_000 } }],
  ])("lets the next lease wait for a write that is %s", async (_, write) => {
    const { bed } = await raft();
    bed.finish(bed.lease(), "a", [write]);
    bed.shard.invocations.lease("o", () => bed.hear({ kind: `at ${bed.version}` }));
    expect(await bed.outcomes()).toContain("at 1");
  });
});
