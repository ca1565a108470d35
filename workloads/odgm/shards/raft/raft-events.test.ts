// Tests which trigger rules apply to the writes of a Raft partition, on three members under one
// virtual clock with changing leaders.
import { create, toBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { assert, utf8Encode } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { ObjectEventSchema } from "#api/gen/oprc-data_pb.ts";
import { readEvents, rulesText } from "#workloads/core/grid/events/index.ts";
import { FEATURE_LEVEL, type GroupId, type MemberId } from "#workloads/core/grid/raft/index.ts";

import { DEFAULT_GROUP_SETTINGS, type CommandOutcome, type GroupReader } from "../../raft/group.ts";
import { TestGrid } from "../../raft/testing/grid.ts";
import type { WriteOutcome } from "../shard.ts";
import { MachineEvents, RaftEvents, type EventsGroup } from "./raft-events.ts";
import { CONDITIONS_LEVEL, DURABLE_LEVEL } from "./raft-commands.ts";
import { RaftShard } from "./raft-shard.ts";

const ABC = ["a", "b", "c"] as MemberId[] as [MemberId, MemberId, MemberId];

function callsOf(target: string): string {
  const source = { key: "v", events: ["Created", "Updated"] as const };
  return rulesText("things", {
    triggers: [{ name: "all", source, target: { function: target } }],
  });
}

/** Triggers of an object that call `hear`. */
const TRIGGERS = toBinary(
  ObjectEventSchema,
  create(ObjectEventSchema, {
    dataTrigger: {
      v: {
        onCreate: [{ clsId: "things", fnId: "hear" }],
        onUpdate: [{ clsId: "things", fnId: "hear" }],
      },
    },
  }),
);

/** The feature level that groups reach by themselves. */
const LEVEL = DEFAULT_GROUP_SETTINGS.raft.levelUnasked ?? 0;

/** One partition on three members. */
class Town {
  readonly grid = new TestGrid(seededRng(1));
  readonly shards = new Map<MemberId, RaftShard>();

  /** `supports` is the feature level of the third member's release. */
  constructor(supports = FEATURE_LEVEL) {
    for (const id of ABC) this.start(id, id === ABC[2] ? supports : FEATURE_LEVEL);
  }

  private start(id: MemberId, supports: number): void {
    const settings = { raft: { ...DEFAULT_GROUP_SETTINGS.raft, supports } };
    const { host } = this.grid.start(id);
    const shard = new RaftShard({
      partition: 0,
      number: 1,
      self: id,
      history: "h",
      settings: { wanted: { generation: 1n, members: ABC }, leaseReads: false },
      timers: host.world.timers,
      open: (parts) =>
        host.open({ ...parts, group: 1 as GroupId, name: "p0", founders: ABC, settings }),
      onChange: () => undefined,
    });
    this.shards.set(id, shard);
  }

  /** Sets these trigger rules on every member, as a new generation does. */
  setRules(rules: string): void {
    for (const { events } of this.shards.values()) events.setRules(rules);
  }

  kill(id: MemberId): void {
    this.grid.members.get(id)?.kill();
    this.shards.delete(id);
  }

  /** Returns the leader's shard as soon as it accepts writes. */
  async led(): Promise<RaftShard> {
    const leading = (): RaftShard | undefined =>
      [...this.shards.values()].find(({ lead }) => lead.kind === "here");
    await this.grid.time.until(() => leading() !== undefined, "somebody leads");
    const shard = leading();
    assert(shard !== undefined, "just seen");
    return shard;
  }

  /** Returns the leader, once every member knows the feature level that events need. */
  async settled(): Promise<RaftShard> {
    const shards = [...this.shards.values()];
    const isSo = (): boolean => shards.every((shard) => shard.view().level === LEVEL);
    await this.grid.time.until(isSo, "everybody knows the level");
    return this.led();
  }

  async write(shard: RaftShard, event?: Uint8Array): Promise<WriteOutcome | undefined> {
    let outcome: WriteOutcome | undefined;
    const sets = [{ key: "v", value: utf8Encode("1") }];
    const asked = { kind: "mutate" as const, id: "one", sets, deletes: [], create: true };
    shard.write({ ...asked, event }, { mayGrow: true, view: false }, (told) => (outcome = told));
    await this.grid.time.until(() => outcome !== undefined, "the outcome of a write");
    return outcome;
  }
}

/** The functions that the events of a shard call. */
function called({ events }: RaftShard): readonly string[] {
  return readEvents(events.reader, undefined, 100).map(({ event }) => event.target.fn);
}

it.each([
  [DURABLE_LEVEL - 1, { code: "SHARD_NOT_READY" }],
  [DURABLE_LEVEL, { kind: "queued" }],
])("with a replica of level %d, a durable call meets %j", async (supports, want) => {
  const town = new Town(supports);
  const shard = await town.settled();
  const work = { onObject: true, request: new Uint8Array(0) };
  const head = { id: "a", fingerprint: "f", slot: 0, fn: "pay", object: "one", ttlMs: 1_000 };
  const command = { kind: "accept" as const, ...head, work, depth: 0, begins: false };
  const outcomes: unknown[] = [];
  for (let tries = 0; tries < 2; tries += 1) {
    shard.invocations.run({ command, place: "one" }, (outcome) => outcomes.push(outcome));
    await town.grid.time.pass(1_000);
  }
  expect(outcomes).toMatchObject([{ code: "SHARD_NOT_READY" }, want]);
});

it("a migration for an index fires no trigger", async () => {
  const town = new Town();
  town.setRules(callsOf("hear"));
  const shard = await town.settled();
  for (const isSilent of [true, false]) {
    const sets = [{ key: "v", value: utf8Encode(String(isSilent)) }];
    const write = { kind: "mutate" as const, id: "one", sets, deletes: [], create: true };
    shard.write({ ...write, terms: { isSilent } }, { mayGrow: true, view: false }, () => undefined);
    await town.grid.time.pass(1_000);
    expect(called(shard)).toEqual(isSilent ? [] : ["hear"]);
  }
});

describe("conditions on entries", () => {
  /** Sets "v" to `text` if it is `expected`. */
  async function swap(
    { town, shard }: { readonly town: Town; readonly shard: RaftShard },
    [expected, text]: readonly [string | undefined, string],
    sequence?: number,
  ): Promise<WriteOutcome | undefined> {
    const value = expected === undefined ? undefined : utf8Encode(expected);
    const terms = {
      conditions: [
        { key: "other", value: undefined },
        { key: "v", value },
      ],
    };
    const sets = [{ key: "v", value: utf8Encode(text) }];
    const write = { kind: "mutate" as const, id: "one", sets, deletes: [], create: false, terms };
    const identity =
      sequence === undefined
        ? undefined
        : { kind: "session" as const, session: "s", sequence, settledBelow: 1 };
    let outcome: WriteOutcome | undefined;
    shard.write(write, { mayGrow: true, view: false, identity }, (told) => (outcome = told));
    await town.grid.time.pass(1_000);
    return outcome;
  }

  const NOT_READY = { kind: "refused", failure: { code: "SHARD_NOT_READY" } };
  const FAILED = { kind: "condition-failed", key: "v" };

  it("are never logged while a replica is of an older release", async () => {
    const town = new Town(CONDITIONS_LEVEL - 1);
    const at = { town, shard: await town.settled() };
    for (let tries = 0; tries < 3; tries += 1) {
      expect(await swap(at, [undefined, "1"])).toMatchObject(NOT_READY);
    }
    for (const shard of town.shards.values()) expect(shard.get("one")).toBeUndefined();
  });

  it("are decided alike on all replicas, and once, also by the next leader", async () => {
    const town = new Town();
    const at = { town, shard: await town.settled() };
    expect(await swap(at, [undefined, "first use"])).toMatchObject(NOT_READY);
    at.shard.openSession("s", () => undefined);
    expect(await swap(at, ["", "1"], 1)).toEqual(FAILED);
    expect(await swap(at, [undefined, ""], 2)).toMatchObject({ kind: "done", repeated: false });
    expect(await swap(at, [undefined, "2"], 3)).toEqual(FAILED);
    for (const [id, shard] of town.shards) if (shard === at.shard) town.kill(id);
    const next = { town, shard: await town.led() };
    await town.grid.time.pass(1_000);
    // The condition of the first write holds by now, and that of the second no longer does.
    expect(await swap(next, ["", "1"], 1)).toEqual(FAILED);
    expect(await swap(next, [undefined, ""], 2)).toMatchObject({ kind: "done", repeated: true });
    expect(await swap(next, ["", "3"], 4)).toMatchObject({ kind: "done", version: 2 });
    for (const shard of town.shards.values()) {
      expect([...(shard.getValue("one", "v").value ?? [])]).toEqual([...utf8Encode("3")]);
    }
  });
});

it("an object expires while slots are incoming, and is removed after they arrive", async () => {
  const town = new Town();
  const shard = await town.settled();
  const { time } = town.grid;
  const run = async (start: (done: () => void) => void): Promise<void> => {
    let isDone = false;
    start(() => (isDone = true));
    await time.until(() => isDone, "the outcome of a command");
  };
  const options = { mayGrow: true, view: false };
  const move = { id: 1, chain: 1 };
  const part = { ...move, from: 1, spans: [{ first: 0, last: 0 }], part: 1, changes: [] };
  const write = { kind: "mutate", id: "two", sets: [], deletes: [], create: true } as const;
  await run((done) => shard.write({ ...write, terms: { ttlMs: 5_000 } }, options, done));
  await run((done) => shard.slots.run({ kind: "take", ...part }, done));
  expect(shard.get("two")).toBeDefined();

  const sweepUntil = (isSo: () => boolean, what: string) =>
    time.until(() => {
      shard.sweep(town.grid.members.get(shard.view().self)?.host.world.clock.nowMs() ?? 0);
      return isSo();
    }, what);
  await sweepUntil(() => shard.get("two") === undefined, "the object is hidden");
  expect(shard.objects).toBe(1);
  await run((done) => shard.slots.run({ kind: "arrive", ...move, parts: 1, term: 0 }, done));
  await sweepUntil(() => shard.objects === 0, "the object is removed");
});

describe("a write to a Raft partition", () => {
  it("is judged by the rules that its leader knows, also by one that was just elected", async () => {
    const town = new Town();
    const first = await town.settled();
    town.kill(first.view().self);
    town.setRules(callsOf("hear"));

    const next = await town.led();
    expect(next.events.isDeliverer).toBe(false);
    expect(await town.write(next)).toMatchObject({ kind: "done" });
    expect(called(next)).toEqual(["hear"]);
  });

  it.each([
    ["class", callsOf("hear"), undefined],
    ["object", rulesText("things", {}), TRIGGERS],
  ])("waits for the level of a new group to fire a trigger of its %s", async (_, rules, own) => {
    const town = new Town();
    town.setRules(rules);
    const first = await town.led();
    expect(first.view().level).toBe(1);
    expect(await town.write(first, own)).toMatchObject({ kind: "done" });
    expect(called(first)).toEqual(["hear"]);
  });

  it("is refused if it has triggers and a member of an older release holds the level", async () => {
    const town = new Town(3);
    town.setRules(rulesText("things", {}));
    const leader = await town.led();
    const refused = { kind: "refused", failure: { code: "SHARD_NOT_READY" } };
    expect(await town.write(leader, TRIGGERS)).toMatchObject(refused);
    expect(leader.get("one")).toBeUndefined();

    // Triggers are stored while events are switched off, and apply to later writes.
    town.setRules("");
    expect(await town.write(leader, TRIGGERS)).toMatchObject({ kind: "done" });
    town.setRules(rulesText("things", {}));
    expect(await town.write(leader)).toMatchObject(refused);
  });

  it("stores function triggers that count before the group has logged its rules", async () => {
    const town = new Town();
    const leader = await town.led();
    const funcTrigger = { pay: { onComplete: [{ clsId: "things", fnId: "hear" }] } };
    const triggers = toBinary(ObjectEventSchema, create(ObjectEventSchema, { funcTrigger }));
    expect(await town.write(leader, triggers)).toMatchObject({ kind: "done" });
    expect(leader.events.hasEndTrigger("pay", "one")).toBe(false);

    town.setRules(rulesText("things", {}));
    expect(leader.events.hasEndTrigger("pay", "one")).toBe(true);
    expect(leader.events.hasEndTrigger("other", "one")).toBe(false);
  });

  it("that waits for the level is refused when its shard closes", async () => {
    const town = new Town();
    town.setRules(callsOf("hear"));
    const first = await town.led();
    const outcome = town.write(first);
    first.close();
    expect(await outcome).toMatchObject({ failure: { code: "SHUTTING_DOWN" } });
  });

  it("is taken at once if it can call nothing", async () => {
    const town = new Town();
    town.setRules(rulesText("things", {}));
    expect(await town.write(await town.led())).toMatchObject({ kind: "done" });
  });
});

/** A leader whose proposals have the outcomes that the test chooses. */
class ScriptedLog {
  term = 1;
  /** The callbacks of the proposals, which the test calls with their outcomes. */
  readonly proposed: ((outcome: CommandOutcome) => void)[] = [];
  readonly events: RaftEvents;

  constructor() {
    const state: GroupReader = { number: 1, get: () => undefined, scan: () => [] };
    const group: EventsGroup = {
      isLeading: true,
      level: FEATURE_LEVEL,
      state,
      stateDamaged: () => undefined,
      view: () => ({ role: "leader", term: this.term }),
      propose: (_data, done) => void this.proposed.push(done),
    };
    const timers = { schedule: () => () => undefined };
    this.events = new RaftEvents(group, new MachineEvents(() => true), timers, () => {
      throw new Error("nobody asked");
    });
    this.events.setRules(callsOf("hear"));
  }

  /** Proposes a write, and returns a list that receives its outcome. */
  write(): CommandOutcome[] {
    const told: CommandOutcome[] = [];
    this.events.propose([new Uint8Array(1)], 0, (outcome) => told.push(outcome));
    return told;
  }
}

describe("rules of events", () => {
  it("are proposed once in every term until they are in force", () => {
    const log = new ScriptedLog();
    log.write();
    expect(log.proposed).toHaveLength(1);
    // The leader was deposed and re-elected unnoticed, so its earlier entries may be gone.
    log.term = 3;
    log.write();
    expect(log.proposed).toHaveLength(2);
    log.proposed[0]?.({ kind: "unknown" });
    log.write();
    expect(log.proposed).toHaveLength(2);
    log.proposed[1]?.({ kind: "unknown" });
    log.write();
    expect(log.proposed).toHaveLength(3);
  });

  it("that a full log refuses keep back the writes behind them, which would call nothing", () => {
    const log = new ScriptedLog();
    const first = log.write();
    const refused = { kind: "refused", reason: "overloaded", leader: undefined } as const;
    log.proposed[0]?.(refused);
    expect(first).toEqual([refused]);
    expect(log.proposed).toHaveLength(1);

    const next = log.write();
    const applied = { kind: "applied", index: 7, result: new Uint8Array(0) } as const;
    log.proposed[1]?.(applied);
    expect(next).toEqual([]);
    log.proposed[2]?.(applied);
    expect(next).toEqual([applied]);
  });

  it("whose proposal has an unknown outcome leave no doubt about later writes", () => {
    const log = new ScriptedLog();
    const told = log.write();
    log.proposed[0]?.({ kind: "unknown" });
    expect(told).toMatchObject([{ kind: "refused", reason: "no-leader" }]);
  });
});
