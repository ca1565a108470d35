// The leader's background work meets a damaged value that no client reads.
import { describe, expect, it } from "@jest/globals";

import { assert, utf8Encode } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { effectiveEvents } from "#api/oaas/v1alpha1/index.ts";
import { isWaitingEvent, readEvents, rulesText } from "#workloads/core/grid/events/index.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";
import { dueKey, type WriteTerms } from "#workloads/core/grid/store/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { Dispatcher } from "../../events/dispatcher.ts";
import { keyBytes, keyText } from "../../raft/keys.ts";
import { TestGrid } from "../../raft/testing/grid.ts";
import { sweepExpired } from "../expiry-sweeper.ts";
import { RaftShard } from "./raft-shard.ts";

const ABC = ["a", "b", "c"] as unknown as readonly MemberId[];
const GROUP = 1 as GroupId;
const POLL_MS = 100;
const RULES = rulesText("things", {
  triggers: [
    { name: "all", source: { key: "v", events: ["Created"] }, target: { function: "hear" } },
  ],
});

/** The key prefix of the expiry index records. */
const DUE = keyText(dueKey(GROUP, 0, "").subarray(0, 6));
const isDue = (key: Uint8Array): boolean => keyText(key).startsWith(DUE);

/** Three members with one partition and its background work. */
class Town {
  readonly grid = new TestGrid(seededRng(1));
  readonly shards = new Map<MemberId, RaftShard>();
  isAway = true;
  readonly heard = new Set<string>();

  constructor() {
    for (const id of ABC) this.start(id);
  }

  private start(id: MemberId): void {
    const { host } = this.grid.start(id);
    const time = host.world;
    const shard = new RaftShard({
      partition: 0,
      number: GROUP,
      self: id,
      history: "h",
      settings: { wanted: { generation: 1n, members: ABC }, leaseReads: false },
      timers: time.timers,
      open: (parts) => host.open({ ...parts, group: GROUP, name: "p0", founders: ABC }),
      onChange: () => undefined,
    });
    this.shards.set(id, shard);
    shard.events.setRules(RULES);
    const dispatcher = new Dispatcher({
      events: shard.events,
      time,
      log: silentLogger,
      policy: () => effectiveEvents({ logging: false }),
      deliver: ({ stored }, _policy, done) => {
        if (!this.isAway) this.heard.add(stored.event.object ?? "");
        time.timers.schedule(1, () => done(this.isAway ? "unreached" : "taken", "away"));
      },
      observer: { eventTried: () => undefined, eventDead: () => assert(false, "given up") },
    });
    time.timers.every(POLL_MS, () => dispatcher.poll());
    const clockGate = { timeFor: () => time.clock.nowMs() };
    sweepExpired({ clockGate, collections: [{ shards: [shard] }] }, time, silentLogger);
  }

  leader(): MemberId | undefined {
    return ABC.find((id) => {
      return this.grid.members.get(id)?.isAlive && this.shards.get(id)?.lead.kind === "here";
    });
  }

  /** Writes an object, and waits until every replica has it. */
  async write(id: string, terms: WriteTerms = {}): Promise<MemberId> {
    const { time } = this.grid;
    const isLed = (): boolean => {
      const leader = this.leader();
      return leader !== undefined && this.shards.get(leader)?.slots.mayMove === true;
    };
    await time.until(isLed, "somebody leads, at the newest level");
    const leader = this.leader();
    assert(leader !== undefined, "somebody leads");
    const sets = [{ key: "v", value: utf8Encode("v") }];
    const write = { kind: "mutate" as const, id, sets, deletes: [], create: true, terms };
    let kind = "";
    this.shards.get(leader)?.write(write, { mayGrow: true, view: false }, (outcome) => {
      kind = outcome.kind;
    });
    await time.until(() => kind === "done", "it is written");
    await time.pass(400);
    return leader;
  }

  /** Keys that a member's disk has. */
  keys(id: MemberId): readonly Uint8Array[] {
    return [...(this.grid.members.get(id)?.disk.values.keys() ?? [])].map(keyBytes);
  }

  /** Damages the value of the first matching key on that member's disk. */
  damage(id: MemberId, isMeant: (key: Uint8Array) => boolean): void {
    const key = this.keys(id).find(isMeant);
    assert(key !== undefined, "there is something to damage");
    this.grid.members.get(id)?.disk.damage(key);
  }

  async whole(): Promise<void> {
    const alive = ABC.filter((id) => this.grid.members.get(id)?.isAlive);
    const isWhole = (): boolean => {
      const views = alive.map((id) => this.shards.get(id)?.view());
      return views.every((view) => view?.standing === "ready" && view.commitIndex > 0);
    };
    await this.grid.time.until(isWhole, "every replica is whole");
  }
}

describe("a leader that meets damage by itself", () => {
  it("in what is due has it mended, and the object ends", async () => {
    const town = new Town();
    const leader = await town.write("o", { ttlMs: 1_000 });
    town.damage(leader, isDue);
    await town.grid.time.pass(10_000);
    await town.whole();
    expect(ABC.flatMap((id) => town.keys(id)).filter(isDue)).toEqual([]);
  });

  it("in an event that waits has it mended, and the event is handed out", async () => {
    const town = new Town();
    const first = await town.write("o");
    const [next, last] = ABC.filter((id) => id !== first);
    assert(next !== undefined && last !== undefined, "there are three");
    town.damage(next, isWaitingEvent);
    // The next leader will read the waiting event.
    for (const id of [first, last]) town.grid.members.get(id)?.host.resign(3_000);
    await town.grid.time.until(() => town.leader() === next, "it leads");
    town.isAway = false;
    await town.grid.time.until(() => town.heard.has("o"), "it is handed out");
  });

  it("while it answers a command has it mended, and nothing of it is lost", async () => {
    const town = new Town();
    const leader = await town.write("o");
    town.damage(leader, isWaitingEvent);
    const shard = town.shards.get(leader);
    const sets = [{ key: "v", value: utf8Encode("v") }];
    const write = { kind: "mutate" as const, id: "p", sets, deletes: [], create: true };
    let hasRead = false;
    shard?.write(write, { mayGrow: true, view: false }, () => {
      if (hasRead) return;
      hasRead = true;
      readEvents(shard.events.reader, undefined, 10);
    });
    await town.grid.time.until(() => hasRead, "it is answered");
    town.isAway = false;
    await town.grid.time.until(() => town.heard.size === 2, "both events are handed out");
    await town.whole();
    expect(ABC.map((id) => town.shards.get(id)?.getValue("p", "v").version)).toEqual([1, 1, 1]);
  });
});
