import { describe, expect, it } from "@jest/globals";

import { planRoster, type Answer, type MemberView, type OwnView, type Roster } from "./roster.ts";

const FOUNDED: Roster = [["a"], ["b"], ["c"]];
const REPLACED: Roster = [["a"], ["b"], ["c", "c2"]];
const FOREIGN: Roster = [["x"], ["y"], ["z"]];

type Given = Partial<OwnView> & { readonly incarnation: string };

/** The step of the member at `position`; undefined stands for a member that does not answer. */
function stepOf(
  position: number,
  members: readonly (Given | undefined)[],
  own = members[position],
) {
  const viewOf = (given: Given | undefined, at: number): MemberView => ({
    node: String(at + 1),
    incarnation: "",
    layout: ["members 1,2,3"],
    settingsDigest: "s",
    roster: [],
    ...given,
  });
  const answers = members.map((given, at): Answer =>
    given === undefined
      ? { kind: "none", node: String(at + 1), why: "down" }
      : { kind: "view", view: viewOf(given, at) },
  );
  const state = { position, isConfirmed: false, isServing: false, replaces: undefined };
  return planRoster({ ...state, ...viewOf(own, position) }, answers);
}

const empty = (incarnation: string, more: Partial<OwnView> = {}): Given => ({
  ...more,
  incarnation,
});
const joined = (incarnation: string, roster = FOUNDED, more: Partial<OwnView> = {}): Given => ({
  isConfirmed: true,
  ...more,
  incarnation,
  roster,
});

describe("founding", () => {
  it("is done by the first member, which serves only once another has the roster", () => {
    const all = [empty("a"), empty("b"), empty("c")];
    expect(stepOf(0, all)).toMatchObject({ kind: "member", roster: FOUNDED, isConfirmed: false });
    expect(stepOf(1, all).kind).toBe("waiting");
    const founder = joined("a", FOUNDED, { isConfirmed: false });
    expect(stepOf(0, all.with(0, founder))).toMatchObject({ isConfirmed: false });
    const adopted = { kind: "member", roster: FOUNDED, isConfirmed: true };
    expect(stepOf(1, [founder, empty("b"), undefined])).toMatchObject(adopted);
    expect(stepOf(0, [founder, joined("b"), undefined])).toMatchObject(adopted);
  });

  it.each([
    { name: "a member is away", third: undefined, want: "waiting" },
    { name: "one member has data", third: joined("c"), want: "lost" },
    { name: "layouts differ", third: empty("c", { layout: ["members 1,3"] }), want: "differs" },
    { name: "routes differ", third: empty("c", { settingsDigest: "t" }), want: "differs" },
  ])("is not done if $name", ({ third, want }) => {
    expect(stepOf(0, [empty("a2"), empty("b2"), third]).kind).toBe(want);
  });

  it("is not done by a second process with the first member's id", () => {
    expect(stepOf(0, [empty("a"), empty("b"), empty("c")], empty("twin"))).toMatchObject({
      kind: "waiting",
      message: expect.stringContaining("another process answers as node 1"),
    });
  });
});

describe("an empty store in place of a member's", () => {
  it.each([undefined, "b", "c"])(
    "is refused with %s named, if that is not the last",
    (replaces) => {
      const members = [joined("a"), joined("b", REPLACED), empty("c3", { replaces })];
      expect(stepOf(2, members)).toMatchObject({
        kind: "lost",
        message: expect.stringContaining("ODGM_REPLACE_STORE=c2"),
      });
    },
  );

  it("replaces the named store once all members answer", () => {
    const own = empty("c2", { replaces: "c" });
    expect(stepOf(2, [joined("a"), undefined, own]).kind).toBe("waiting");
    expect(stepOf(2, [joined("a"), joined("b", FOREIGN), own]).kind).toBe("differs");
    expect(stepOf(2, [joined("a"), joined("b"), own])).toMatchObject({
      roster: REPLACED,
      isConfirmed: false,
    });
  });
});

describe("a member that has joined", () => {
  it("serves while all others are away", () => {
    const step = stepOf(1, [undefined, joined("b"), undefined]);
    expect(step).toMatchObject({ kind: "member", isConfirmed: true });
  });

  it("merges replacements that happened at the same time", () => {
    const members = [
      joined("a"),
      joined("b2", FOUNDED.with(1, ["b", "b2"])),
      joined("c2", REPLACED),
    ];
    expect(stepOf(0, members)).toMatchObject({ roster: [["a"], ["b", "b2"], ["c", "c2"]] });
  });

  it("stops when it hears that its store was replaced", () => {
    const members = [joined("a", REPLACED), undefined, joined("c", FOUNDED, { isServing: true })];
    expect(stepOf(2, members).kind).toBe("foreign");
  });

  it("only warns of other routes, so that they can change member by member", () => {
    const members = [joined("a"), joined("b", FOUNDED, { settingsDigest: "t" }), undefined];
    const warnings = [expect.stringContaining("node 2 has other options")];
    expect(stepOf(0, members)).toMatchObject({ kind: "member", warnings });
  });

  it.each([
    { isServing: false, second: joined("b"), want: "member" },
    { isServing: false, second: undefined, want: "foreign" },
    { isServing: true, second: undefined, want: "member" },
    { isServing: true, second: joined("y", FOREIGN), want: "foreign" },
  ])("beside a foreign store follows the majority: %j", ({ isServing, second, want }) => {
    const members = [joined("a", FOUNDED, { isServing }), second, joined("z", FOREIGN)];
    expect(stepOf(0, members).kind).toBe(want);
  });
});
