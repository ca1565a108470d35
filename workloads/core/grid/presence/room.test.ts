import { expect, it } from "@jest/globals";

import { PRESENCE_MAX } from "#api/workload/oaas/calls/presence-limits.ts";

import { leftChangeOf, PresenceRoom, type PresenceChange, type PresenceRequest } from "./index.ts";

function change(member: string, json: string, connection = 1, kind = "state"): PresenceChange {
  return { kind, member, connection, json };
}

function open() {
  const room = new PresenceRoom("r");
  let sequence = 0;
  const send = (
    gateway: string,
    changes: PresenceChange[],
    more: Partial<PresenceRequest> = {},
  ) => {
    const request = { gateway, sequence: (sequence += 1), room: "r", position: 0, isWhole: false };
    return room.apply({ ...request, changes, ...more }, 0, false);
  };
  const texts = (of: string): string[] =>
    room.newsAfter({ room: of, position: 0 }).changes.map(({ json }) => json);
  send("g1", [], { isWhole: true });
  send("g2", [], { isWhole: true });
  return { room, send, states: () => texts(""), log: () => texts("r") };
}

it("wants all members of a gateway that it does not know, or that comes from another room", () => {
  const { send, states } = open();
  expect(send("g3", [change("a", "1")])).toBeUndefined();
  expect(send("g1", [change("a", "1")], { room: "other" })).toBeUndefined();
  expect(states()).toEqual([]);
});

it("ignores a repeated request", () => {
  const { send, log } = open();
  const changes = [change("a", "1"), change("a", "hello", 1, "broadcast")];
  for (const _ of [1, 2]) send("g1", changes, { sequence: 9 });
  expect(log()).toEqual(["1", "hello"]);
});

it("removes the members that a gateway no longer announces", () => {
  const { send, states } = open();
  send("g1", [change("a", "a"), change("b", "b")]);
  send("g2", [change("c", "c")]);
  send("g1", [change("b", "b")], { isWhole: true });
  expect(states()).toEqual(["b", "c"]);
});

it("ignores the former connection of a member", () => {
  const { send, states, log } = open();
  send("g1", [change("a", "old", 1)]);
  send("g2", [change("a", "new", 2)]);
  send("g1", [change("a", "old", 1), leftChangeOf("a", 1)], { isWhole: true });
  expect([states(), log()]).toEqual([["new"], ["old", "new"]]);
});

it("refuses the member after the last", () => {
  const { send } = open();
  const members = Array.from({ length: PRESENCE_MAX.members + 1 }, (_, at) => change(`${at}`, "1"));
  expect(send("g1", members)).toEqual([`${PRESENCE_MAX.members}`]);
});

it("keeps a bounded log for a gateway that is behind, and none for those that are not", () => {
  const { room, send } = open();
  send("g1", [change("a", "1")]);
  send("g1", Array<PresenceChange>(1_000).fill(change("a", "x".repeat(4_000), 1, "broadcast")));
  expect(room.logBytes).toBeLessThanOrEqual(1024 * 1024);
  const { isWhole, position } = room.newsAfter({ room: "r", position: 0 });
  for (const gateway of ["g1", "g2"]) send(gateway, [], { position });
  expect([isWhole, room.logBytes]).toEqual([true, 0]);
});
