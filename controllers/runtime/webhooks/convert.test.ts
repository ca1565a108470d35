// Tests which round trips the operator refuses.
import { describe, expect, it } from "@jest/globals";

import { ALARM_V1, ALARM_V2 } from "../testing/alarms.ts";
import { convertWhole } from "./convert.ts";
import type { Spoke } from "./define.ts";
import { parseExactly, type Document } from "./documents.ts";

function toHub(object: Document, functions: Partial<Spoke>): Document {
  const same = (one: unknown): unknown => one;
  const spokes = [{ hub: ALARM_V2, kind: ALARM_V1, toHub: same, fromHub: same, ...functions }];
  const whole = { apiVersion: "example.io/v1", kind: "Alarm", ...object };
  return convertWhole({ hub: ALARM_V2, spokes }, whole, "example.io/v2");
}

describe("a field", () => {
  const trip = (before: unknown, after: unknown) => () =>
    toHub({ spec: { a: before } }, { fromHub: () => ({ spec: { a: after } }) });

  it.each([
    [796, 700],
    [0, null],
    ["1", 1],
    [[1], [1, 1]],
    [{ b: 1 }, "b"],
    [parseExactly("[9007199254740993]"), [9007199254740992]],
  ])("must not change from %j to %j", (before, after) => {
    expect(trip(before, after)).toThrow("it would change /spec/a");
  });

  it.each([
    [undefined, 3],
    [null, { b: 3 }],
    [null, undefined],
    [{}, null],
    [{ b: {} }, undefined],
    [[{ b: 1 }], [{ b: 1, c: 2 }]],
  ])("may change from %j to %j", (before, after) => {
    expect(trip(before, after)).not.toThrow();
  });
});

describe.each(["labels", "annotations"])("one of the %s", (key) => {
  const having = (map: unknown): Document => ({ metadata: { [key]: map } });
  const trip = (there: unknown, back: unknown) => () =>
    toHub(having({ a: "796" }), { toHub: () => having(there), fromHub: () => having(back) });

  it.each([
    ["dropped for the conversion's own", { own: "x" }, {}, "lose"],
    ["dropped with all others", undefined, undefined, "lose"],
    ["moved to a field and rounded", {}, { a: "700" }, "change"],
    ["copied to a field and rounded", { a: "796" }, { a: "700" }, "change"],
  ])("must not be %s", (_what, there, back, verb) => {
    expect(trip(there, back)).toThrow(`it would ${verb} /metadata/${key}/a`);
  });

  it.each([
    ["moved to a field and back", {}, { a: "796" }],
    ["overwritten by the field that it carries", { a: "5" }, {}],
    ["confirmed by the field that it carries", { a: "796" }, {}],
    ["unset with the field that it carries", { a: undefined }, {}],
  ])("may be %s", (_what, there, back) => {
    expect(trip(there, back)).not.toThrow();
  });
});
