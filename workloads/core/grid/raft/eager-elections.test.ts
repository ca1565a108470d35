// Elections that do not wait for a timeout: the messages between members that have lost their
// leader.
import { describe, expect, it } from "@jest/globals";

import { foundingBase, makeConfiguration } from "./index.ts";
import { N1, N2, N3, NO_COMMIT, Solo } from "./testing/solo.ts";

const EAGER = { preVote: true, checkQuorum: true, eagerElections: true };
const heartbeat = { term: 1, commit: 1, round: 1, refetch: undefined };

/** A follower of N2 in term 1 that has not heard from N2 for this many ticks. */
function lost(ticks: number, settings = {}, self = {}): Solo {
  const solo = new Solo({ terms: [1], settings: { ...EAGER, ...settings }, ...self });
  solo.hear(N2, "heartbeat", heartbeat).tick(ticks);
  solo.said();
  return solo;
}

const question = { term: 2, lastIndex: 2, lastTerm: 1 };

describe("a member that asks for pre-votes", () => {
  it("asks silent members again after every missed heartbeat", () => {
    const solo = lost(9, { heartbeatTicks: 3 }).tick();
    const asked = (): readonly string[] => solo.saidOf("pre-vote").map(({ to }) => to);
    expect(asked()).toEqual([N2, N3]);
    solo.hear(N2, "pre-vote-reply", { term: 1, granted: false, ...NO_COMMIT });
    solo.tick(2);
    expect(asked()).toEqual([]);
    solo.tick();
    expect(asked()).toEqual([N3]);
    solo.hear(N3, "pre-vote-reply", { term: 2, granted: true, ...NO_COMMIT });
    expect(solo.status).toMatchObject({ role: "candidate", term: 2 });
  });

  it("asks once in a timeout unless it is eager", () => {
    const solo = lost(10, { eagerElections: false }).tick(9);
    expect(solo.saidOf("pre-vote")).toEqual([]);
  });
});

describe("two members that ask at the same moment", () => {
  it("do not both go on: the one with the smaller name yields, once until there is a leader", () => {
    const solo = lost(10).hear(N3, "pre-vote", question);
    expect(solo.saidOf("pre-vote-reply")).toMatchObject([{ to: N3, granted: true }]);
    expect(solo.status.role).toBe("follower");
    // This reply is too late: the yielding member received the other's request first.
    solo.hear(N3, "pre-vote-reply", { term: 2, granted: true, ...NO_COMMIT });
    expect(solo.status).toMatchObject({ role: "follower", term: 1 });
    solo.tick(10).hear(N3, "pre-vote", question);
    expect(solo.status.role).toBe("pre-candidate");
    solo.hear(N2, "heartbeat", heartbeat).tick(10).hear(N3, "pre-vote", question);
    expect(solo.status.role).toBe("follower");
  });
});

describe("a member whose log is longer than the candidate's", () => {
  const shorter = { term: 2, lastIndex: 1, lastTerm: 1 };
  const roleAfter = (solo: Solo): string => solo.hear(N3, "pre-vote", shorter).status.role;

  it("campaigns itself, if it has lost the leader too", () => {
    // Gives an election timeout of 19 ticks, of which 10 will have passed.
    const random = { random: () => 0.99 };
    const solo = lost(10, {}, random).hear(N3, "pre-vote", shorter);
    expect(solo.said()).toMatchObject([
      { kind: "pre-vote-reply", to: N3, granted: false },
      { kind: "pre-vote", to: N2 },
      { kind: "pre-vote", to: N3 },
    ]);
    expect(roleAfter(lost(9, {}, random))).toBe("follower");
    expect(roleAfter(lost(10, { eagerElections: false }, random))).toBe("follower");
  });

  it("leaves it to others if it may not lead, and votes for them", () => {
    const solo = lost(10, {}, { base: foundingBase(makeConfiguration([N2, N3], [N1])) });
    expect(roleAfter(solo)).toBe("follower");
    solo.hear(N2, "vote", { ...question, transfer: false });
    expect(solo.saidOf("vote-reply")).toMatchObject([{ to: N2, granted: true }]);
  });
});
