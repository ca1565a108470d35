import { expect, it } from "@jest/globals";

import { parseAttemptTerms, renderAttemptTerms } from "./attempts.ts";
import { decodeDecisions, fittingDecisions, flagOf, problemOfDecisions } from "./decisions.ts";

const DECISIONS = ["skip pay#1", "same charge, card=grüß"];

it.each([{}, { seed: "s" }, { rawId: "r" }, { seed: "s", rawId: "r" }])(
  "the terms %j carry decisions, without the flag on which an older runner would guess",
  (more) => {
    const terms = { holds: true, hasScopedKeys: true, acceptsCode: true, decisions: DECISIONS };
    const text = renderAttemptTerms({ ...terms, ...more });
    expect(text).toMatch(/^hk:[ -~]*$/);
    expect(parseAttemptTerms(text)).toMatchObject({ ...terms, ...more });
  },
);

it.each([
  [DECISIONS, undefined],
  [["same pay#1"], expect.stringContaining("NEW=OLD")],
  [["run "], expect.stringContaining("run TASK")],
  [["drop pay"], expect.stringContaining("skip TASK")],
  [Array.from({ length: 200 }, () => "run pay#1"), expect.stringContaining("without #N")],
])("checks decisions (%#)", (decisions, problem) => {
  expect(problemOfDecisions(decisions)).toEqual(problem);
});

it("does not decode a broken escape", () => {
  expect(decodeDecisions("run%2")).toBeUndefined();
});

it.each([
  ["same pay#1=s/pay#2", "--same pay#1=s/pay#2"],
  ["run Anna's $tep", `--run 'Anna'\\''s $tep'`],
])("prints %s for a shell", (decision, flag) => {
  expect(flagOf(decision)).toBe(flag);
});

it.each([
  ["run pay#2", true],
  ["run pay", true],
  ["run pay#3", false],
  ["run mail", false],
  ["skip mail", true],
  ["skip email", false],
  ["same email=mail", true],
  ["same mail=email", false],
  ["same pay=pay", true],
  ["same a=b=c=d", true],
])("%j fits a call: %s", (decision, fits) => {
  const [asked, recorded] = [
    ["pay#1", "pay#2", "email", "a=b"],
    ["pay#1", "mail", "c=d"],
  ];
  expect(fittingDecisions([decision], asked, recorded)).toEqual(fits ? [decision] : []);
});
