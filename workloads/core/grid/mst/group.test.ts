import { describe, expect, it } from "@jest/globals";

import { applyMergeWrite, encodeObject, STAMP_EPOCH_MS, timeOfMs } from "../merge/index.ts";
import { wordDocuments } from "../merge/testing/replicas.ts";
import type { MergeEffect } from "./effects.ts";
import { HybridClock } from "./hlc.ts";
import { MstReplica } from "./replica.ts";
import { chaos } from "./testing/chaos.ts";
import { Group, shaDigest } from "./testing/group.ts";

function expectConverged(group: Group, seed: number): void {
  const want = [...group.idealView()];
  const roots = new Set<string>();
  for (const [node, { replica }] of group.members) {
    expect({ seed, node, view: [...group.view(node)] }).toEqual({ seed, node, view: want });
    roots.add(replica.root);
  }
  expect(roots.size).toBe(1);
}

describe("a group of three", () => {
  it("converges to the join of all acknowledged writes, from any interleaving", () => {
    for (let seed = 1; seed <= 25; seed += 1) {
      const group = new Group(seed, { cutStepMs: 1_000 });
      for (const node of ["a", "b", "c"]) group.add(node, { joined: true });
      group.announce();
      chaos(group, 400);
      group.settle();
      expectConverged(group, seed);
    }
  });

  it("brings nothing back while tombstones are purged again and again", () => {
    let purged = 0;
    for (let seed = 1; seed <= 15; seed += 1) {
      const group = new Group(seed, { cutStepMs: 1 });
      for (const node of ["a", "b", "c"]) group.add(node, { joined: true });
      group.announce();
      for (let phase = 0; phase < 3; phase += 1) {
        chaos(group, 150);
        group.settle(2);
      }
      group.settle();
      expectConverged(group, seed);
      expect(group.resyncs).toBe(0);
      for (const { replica } of group.members.values()) if (replica.mark.cut > 0) purged += 1;
    }
    expect(purged).toBe(45);
  });

  it("agrees on expired data, and never resurrects it", () => {
    for (let seed = 1; seed <= 15; seed += 1) {
      const group = new Group(seed, { cutStepMs: 1 });
      for (const node of ["a", "b", "c"]) group.add(node, { joined: true });
      group.announce();
      for (let phase = 0; phase < 3; phase += 1) {
        chaos(group, 150, true);
        group.settle(2);
        const views = [...group.members.keys()].map((node) => [...group.view(node)]);
        expect({ seed, phase, view: views[1] }).toEqual({ seed, phase, view: views[0] });
        expect(views[2]).toEqual(views[0]);
      }
      group.settle();
      for (const { disk } of group.members.values())
        expect({ seed, left: disk.size }).toEqual({ seed, left: 0 });
    }
  });

  it("keeps nothing of an expired object", () => {
    const group = new Group(7, { cutStepMs: 1 });
    for (const node of ["a", "b", "c"]) group.add(node, { joined: true });
    group.announce();
    const sets = [{ key: "k", kind: "register" as const, value: new Uint8Array(1) }];
    group.write("a", "o", { kind: "mutate", sets, deletes: [], create: true, ttlMs: 30_000 });
    group.settle(1);
    expect(group.view("b").size).toBe(1);
    group.settle();
    for (const { replica, disk } of group.members.values()) {
      expect([replica.count, disk.size]).toEqual([0, 0]);
    }
  });

  it("purges a deleted object once all members know of the deletion", () => {
    const group = new Group(7, { cutStepMs: 1 });
    for (const node of ["a", "b", "c"]) group.add(node, { joined: true });
    group.announce();
    group.write("a", "o", { kind: "add", key: "k", amount: 1 });
    group.settle(2);
    group.write("b", "o", { kind: "delete" });
    group.commit("b");
    expect(group.members.get("b")?.replica.count).toBe(1);
    group.settle();
    for (const { replica, disk } of group.members.values()) {
      expect([replica.count, disk.size]).toEqual([0, 0]);
    }
  });
});

describe("members that come and go", () => {
  it("lose nothing and bring nothing back", () => {
    for (let seed = 1; seed <= 15; seed += 1) {
      const group = new Group(seed, { cutStepMs: 1 });
      for (const node of ["a", "b", "c"]) group.add(node, { joined: true });
      group.announce();
      for (let round = 0; round < 3; round += 1) {
        chaos(group, 150);
        const [oldest] = [...group.members.keys()];
        // A planned removal: the others first pull all data of the leaving member.
        group.settle(2);
        if (oldest !== undefined) group.members.delete(oldest);
        group.add(`new-${round}`, { joined: false });
        group.announce();
        chaos(group, 150);
      }
      group.settle();
      expectConverged(group, seed);
    }
  });

  it("serve only after they have pulled from every member", () => {
    const group = new Group(1, { cutStepMs: 1_000 });
    for (const node of ["a", "b"]) group.add(node, { joined: true });
    group.announce();
    group.write("a", "o", { kind: "add", key: "k", amount: 1 });
    group.commit("a");
    group.add("c", { joined: false });
    group.announce();
    const newcomer = group.members.get("c");
    group.isCalm = true;
    group.pull("c", "a");
    while (group.flights.length > 0) group.deliver();
    expect(newcomer?.replica.mark.joined).toBe(false);
    expect(group.write("c", "o", { kind: "add", key: "k", amount: 1 })).toBe(false);
    group.pull("c", "b");
    while (group.flights.length > 0) group.deliver();
    expect(newcomer?.replica.mark.joined).toBe(true);
  });

  it("join two at a time", () => {
    const group = new Group(3, { cutStepMs: 1_000 });
    group.add("a", { joined: true });
    group.announce();
    group.write("a", "o", { kind: "add", key: "k", amount: 1 });
    group.commit("a");
    for (const node of ["b", "c"]) group.add(node, { joined: false });
    group.announce();
    group.settle(2);
    for (const { replica } of group.members.values()) expect(replica.mark.joined).toBe(true);
    expectConverged(group, 3);
  });

  it("begin again when they missed tombstones that are gone", () => {
    const group = new Group(5, { cutStepMs: 1 });
    for (const node of ["a", "b", "c"]) group.add(node, { joined: true });
    group.announce();
    group.write("a", "o", { kind: "add", key: "k", amount: 1 });
    group.settle(2);
    const away = group.members.get("c");
    group.members.delete("c");
    group.announce();
    group.write("a", "o", { kind: "delete" });
    group.settle();
    expect(group.idealView().size).toBe(0);
    if (away !== undefined) group.members.set("c", away);
    group.announce();
    group.settle();
    expect(group.resyncs).toBe(1);
    expectConverged(group, 5);
  });
});

describe("a pull that a new generation has ended", () => {
  it("does not advance the next pull, although its objects become durable", () => {
    const now = { wallMs: STAMP_EPOCH_MS + 1_000_000, monotonicMs: 0 };
    const objects = new Map<string, Uint8Array>();
    const member = (node: string): MstReplica =>
      new MstReplica({
        clock: new HybridClock({ node, highWater: timeOfMs(now.wallMs + 1_000) }),
        digest: shaDigest,
        documents: wordDocuments,
        bytesOf: (id) => objects.get(id),
        mark: { ack: 0, cut: 0, joined: true },
      });
    const [a, b] = [member("a"), member("b")];
    const stamp = { time: 5, node: "b" };
    const write = { kind: "mutate" as const, sets: [], deletes: [], create: true };
    const written = applyMergeWrite(undefined, write, stamp, wordDocuments);
    if (written.kind !== "written") throw new Error(written.kind);
    objects.set("o", encodeObject(written.state));
    b.applied("o", written.state);
    /** Runs a pull until member a is asked to store the object. */
    const pull = (generation: number): MergeEffect => {
      for (const each of [a, b]) each.setGeneration(generation, ["a", "b"]);
      let effects = a.pull("b", now);
      for (;;) {
        const merge = effects.find((effect) => effect.kind === "merge");
        if (merge !== undefined) return merge;
        const asked = effects.find((effect) => effect.kind === "send");
        const answer = asked && b.receive("a", asked.message, now)[0];
        if (answer?.kind !== "send") throw new Error("no answer");
        effects = a.receive("b", answer.message, now);
      }
    };
    const [first, second] = [pull(1), pull(2)];
    expect([a.merged(first, now), a.hasFrom("b", 5)]).toEqual([[], false]);
    a.merged(second, now);
    expect(a.hasFrom("b", 5)).toBe(true);
  });
});

describe("the members that a replica has not heard from", () => {
  function pair(): {
    readonly group: Group;
    readonly unheard: () => readonly (readonly string[])[];
  } {
    const group = new Group(1, { cutStepMs: 1_000_000 });
    for (const node of ["a", "b"]) group.add(node, { joined: true });
    group.announce();
    group.isCalm = true;
    return {
      group,
      unheard: () => [...group.members.values()].map(({ replica }) => replica.unheard),
    };
  }

  function pull(group: Group, to: string, from: string): void {
    group.pull(to, from);
    while (group.flights.length > 0) group.deliver();
  }

  it("are all others at the start, until a pull is complete", () => {
    const { group, unheard } = pair();
    expect(unheard()).toEqual([["b"], ["a"]]);
    pull(group, "a", "b");
    expect(unheard()).toEqual([[], ["a"]]);
    pull(group, "b", "a");
    expect(unheard()).toEqual([[], []]);
  });

  it("include one that no longer answers", () => {
    const { group, unheard } = pair();
    for (const [to, from] of [
      ["a", "b"],
      ["b", "a"],
    ] as const) {
      pull(group, to, from);
    }
    group.pull("a", "b");
    group.flights = [];
    group.tick(10_001);
    expect(unheard()).toEqual([["b"], []]);
    pull(group, "a", "b");
    expect(unheard()).toEqual([[], []]);
  });

  it("include a restarted one, which alone may hold its last acknowledged writes", () => {
    const { group, unheard } = pair();
    group.settle(3);
    group.write("b", "o", { kind: "add", key: "k", amount: 1 });
    group.commit("b");
    group.restart("b");
    group.isCalm = true;
    expect(unheard()).toEqual([[], ["a"]]);
    pull(group, "b", "a");
    expect(unheard()).toEqual([["b"], []]);
    expect(group.view("a").size).toBe(0);
    pull(group, "a", "b");
    expect(unheard()).toEqual([[], []]);
    expect(group.view("a").size).toBe(1);
  });

  it("include a newcomer, but no member that has left", () => {
    const { group, unheard } = pair();
    group.settle(2);
    group.members.delete("b");
    group.add("c", { joined: false });
    group.announce();
    expect(unheard()).toEqual([["c"], ["a"]]);
  });
});

describe("clocks", () => {
  it("that are wrong within the bound change nothing", () => {
    for (let seed = 1; seed <= 8; seed += 1) {
      const group = new Group(seed, { cutStepMs: 100 });
      for (const [at, node] of ["a", "b", "c"].entries()) {
        group.add(node, { joined: true, clockOffsetMs: (at - 1) * 2_000 });
      }
      group.announce();
      chaos(group, 300);
      group.settle();
      expectConverged(group, seed);
    }
  });

  it("of a new member that runs behind never stamp below the others' acks", () => {
    const group = new Group(3, { cutStepMs: 1 });
    for (const node of ["a", "b"]) group.add(node, { joined: true });
    group.announce();
    group.write("a", "o", { kind: "add", key: "k", amount: 1 });
    group.settle(2);
    group.add("behind", { joined: false, clockOffsetMs: -2_000 });
    group.announce();
    group.isCalm = true;
    for (const from of ["a", "b"]) {
      group.pull("behind", from);
      while (group.flights.length > 0) group.deliver();
    }
    expect(group.write("behind", "o", { kind: "delete" })).toBe(true);
    group.settle();
    expect(group.idealView().size).toBe(0);
    expectConverged(group, 3);
  });

  it("that are far off stop a member's writes, not its merging", () => {
    const group = new Group(9, { cutStepMs: 1_000 });
    for (const node of ["a", "b"]) group.add(node, { joined: true });
    group.add("late", { joined: true, clockOffsetMs: -60_000 });
    group.announce();
    group.write("a", "o", { kind: "add", key: "k", amount: 1 });
    group.settle(2);
    expect(group.write("late", "o", { kind: "add", key: "k", amount: 1 })).toBe(false);
    expect(group.write("a", "o", { kind: "add", key: "k", amount: 1 })).toBe(true);
    group.settle(2);
    expectConverged(group, 9);
  });

  it("of a member that is switched off stop no writes", () => {
    const group = new Group(9, { cutStepMs: 1_000 });
    group.add("a", { joined: true });
    group.add("late", { joined: true, clockOffsetMs: -60_000 });
    group.announce();
    group.settle(1);
    expect(group.write("a", "o", { kind: "add", key: "k", amount: 1 })).toBe(false);
    group.members.delete("late");
    group.pull("a", "late");
    group.tick(20_000);
    expect(group.write("a", "o", { kind: "add", key: "k", amount: 1 })).toBe(true);
  });
});

describe("the cost of a pull", () => {
  function filled(count: number): Group {
    const group = new Group(1, { cutStepMs: 1_000_000 });
    for (const node of ["a", "b"]) group.add(node, { joined: true });
    group.announce();
    for (let at = 0; at < count; at += 1) {
      group.write("a", `object-${at}`, { kind: "add", key: "k", amount: 1 });
    }
    group.settle(1);
    return group;
  }

  function cost(group: Group): { readonly messages: number; readonly bytes: number } {
    const before = { messages: group.messages, bytes: group.bytes };
    group.isCalm = true;
    group.pull("b", "a");
    while (group.flights.length > 0) group.deliver();
    return { messages: group.messages - before.messages, bytes: group.bytes - before.bytes };
  }

  it("is one exchange of roots when nothing differs", () => {
    const group = filled(2_000);
    expect(cost(group)).toEqual({ messages: 2, bytes: 120 });
  });

  it("grows with the difference and hardly with the size of the data", () => {
    const costs = [400, 4_000].map((count) => {
      const group = filled(count);
      for (let at = 0; at < 10; at += 1) {
        group.write("a", `object-${at * 37}`, { kind: "add", key: "k", amount: 1 });
      }
      group.commit("a");
      return cost(group).bytes;
    });
    const [small = 0, large = 0] = costs;
    expect(large).toBeLessThan(3 * small);
  });

  it("moves objects that are larger than a frame in pieces", () => {
    const group = new Group(1, { cutStepMs: 1_000 });
    for (const node of ["a", "b"]) group.add(node, { joined: true });
    group.announce();
    const value = new Uint8Array(700_000).fill(65);
    const sets = [{ key: "k", kind: "register" as const, value }];
    group.write("a", "big", { kind: "mutate", sets, deletes: [], create: false });
    group.write("a", "small", { kind: "add", key: "k", amount: 1 });
    group.settle(1);
    expect(group.members.get("b")?.disk.get("big")).toEqual(
      group.members.get("a")?.disk.get("big"),
    );
    expect(group.members.get("b")?.replica.root).toBe(group.members.get("a")?.replica.root);
  });
});
