// A Raft partition whose leader has a wrong system clock, in virtual time.
import { expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { GroupId, MemberId, RequestIdentity } from "#workloads/core/grid/raft/index.ts";

import { TestGrid } from "../../raft/testing/grid.ts";
import type { WriteOutcome } from "../shard.ts";
import { RaftShard } from "./raft-shard.ts";

const DAY_MS = 86_400_000;
const ABC = ["a", "b", "c"] as MemberId[] as [MemberId, MemberId, MemberId];
const [A] = ABC;

/** One partition, which `A` leads. */
class Partition {
  readonly grid = new TestGrid(seededRng(1));
  private readonly shards = new Map<MemberId, RaftShard>();
  private readonly members: readonly MemberId[];
  private readonly hasCallFormat: boolean;

  constructor(members: readonly MemberId[], hasCallFormat = true) {
    this.members = members;
    this.hasCallFormat = hasCallFormat;
    for (const id of members) this.start(id, 0);
  }

  /** Starts or restarts the member with a system clock that is `errorMs` ahead. */
  start(id: MemberId, errorMs: number): void {
    const { grid, members, hasCallFormat } = this;
    grid.members.get(id)?.kill();
    grid.clockErrorsMs.set(id, errorMs);
    const { host } = grid.start(id);
    const shard = new RaftShard({
      partition: 0,
      number: 1,
      self: id,
      history: "h",
      settings: {
        wanted: { generation: 1n, members },
        leaseReads: false,
        callFormat: hasCallFormat ? 2 : 1,
      },
      timers: host.world.timers,
      open: (parts) => host.open({ ...parts, group: 1 as GroupId, name: "p0", founders: members }),
      onChange: () => undefined,
    });
    this.shards.set(id, shard);
    host.world.timers.every(1_000, () => void shard.sweep(host.world.clock.nowMs()));
  }

  /** Writes an object at `A` as soon as that member leads. */
  async write(id: string, ttlMs: number): Promise<void> {
    expect(await this.outcomeOf(id, { ttlMs })).toMatchObject({ kind: "done" });
  }

  /** Whether a write of the object is accepted under this idempotency key. */
  async isAccepted(id: string, key: string): Promise<boolean> {
    const outcome = await this.outcomeOf(id, {}, { kind: "key", key, fingerprint: id, slot: 0 });
    return outcome?.kind === "done";
  }

  private async outcomeOf(
    id: string,
    terms: { readonly ttlMs?: number },
    identity?: RequestIdentity,
  ): Promise<WriteOutcome | undefined> {
    const { time } = this.grid;
    const shard = this.shards.get(A);
    assert(shard !== undefined, "A is a member");
    await time.until(() => shard.lead.kind === "here" && shard.view().level >= 4, "A leads");
    let outcome: WriteOutcome | undefined;
    shard.write(
      { kind: "mutate", id, sets: [], deletes: [], create: true, terms },
      { mayGrow: true, view: false, ...(identity && { identity }) },
      (told) => (outcome = told),
    );
    await time.until(() => outcome !== undefined, "the outcome of a write");
    return outcome;
  }

  /** For each replica, whether the object is visible. */
  has(id: string): readonly boolean[] {
    return [...this.shards.values()].map((shard) => shard.get(id) !== undefined);
  }
}

it.each([
  ["steps", DAY_MS],
  ["steps", -DAY_MS],
  ["restarts", DAY_MS],
  ["restarts", -DAY_MS],
])("objects end on time when the leader %s with a clock %d ms ahead", async (how, errorMs) => {
  const partition = new Partition(ABC);
  const { grid } = partition;
  await partition.write("old", DAY_MS / 2);
  if (how === "steps") grid.clockErrorsMs.set(A, errorMs);
  else partition.start(A, errorMs);
  await partition.write("new", 5_000);
  await grid.time.pass(2_000);
  expect(partition.has("new")).toEqual([true, true, true]);
  await grid.time.pass(5_000);
  expect(partition.has("new")).toEqual([false, false, false]);
  expect(partition.has("old")).toEqual([true, true, true]);
});

it("a new leader stamps nothing before it has compared its clock", async () => {
  const partition = new Partition(ABC);
  const { grid } = partition;
  await partition.write("old", DAY_MS / 2);
  // The member with the wrong clock and one peer start together, so they have no majority.
  grid.members.get(ABC[2])?.kill();
  partition.start(A, DAY_MS);
  partition.start(ABC[1], 0);
  await partition.write("new", 5_000);
  expect(partition.has("old").slice(0, 2)).toEqual([true, true]);
});

it.each([
  { hasCallFormat: true, isLeft: false },
  { hasCallFormat: false, isLeft: true },
])("a partition's time is set back if new formats are allowed: %j", async (given) => {
  const partition = new Partition([A], given.hasCallFormat);
  partition.start(A, DAY_MS);
  await partition.write("first", 1_000);
  partition.start(A, 0);
  await partition.grid.time.pass(5_000);
  await partition.write("second", 2_000);
  await partition.grid.time.pass(4_000);
  expect(partition.has("second")).toEqual([given.isLeft]);
});

it("keys expire again after a clock that was ahead is corrected, and none is lost", async () => {
  const partition = new Partition([A]);
  partition.start(A, 30 * DAY_MS);
  await partition.isAccepted("first", "wrong");
  partition.start(A, 0);
  await partition.grid.time.pass(5_000);
  await partition.isAccepted("first", "right");
  expect(await partition.isAccepted("second", "right")).toBe(false);
  partition.start(A, 2 * DAY_MS);
  expect(await partition.isAccepted("second", "right")).toBe(true);
  expect(await partition.isAccepted("second", "wrong")).toBe(false);
});
