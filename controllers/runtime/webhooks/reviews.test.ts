// Tests the answers to reviews, from the text of the request to the response.
import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { ALARM_V2, alarmAdmission, alarmConversion, alarmV1 } from "../testing/alarms.ts";
import { jsonPatch } from "../testing/json.ts";
import { memoryLogger } from "../testing/memory-logger.ts";
import { pathOf, type Admission, type Step } from "./define.ts";
import { computePatch } from "./documents.ts";
import { routesOf } from "./reviews.ts";

function alarm(cron: string, metadata = {}, more = {}): object {
  return { kind: "Alarm", metadata, spec: { schedule: { cron }, ...more } };
}

function review(
  step: Step,
  object: unknown,
  oldObject: unknown,
  admission: Admission = alarmAdmission,
): unknown {
  const request = { uid: "u", object, oldObject, userInfo: { username: "ann", groups: ["dev"] } };
  const text = JSON.stringify({
    apiVersion: "admission.k8s.io/v1",
    kind: "AdmissionReview",
    request,
  });
  return routesOf([admission], memoryLogger()).get(pathOf(step, ALARM_V2))?.answer(text)?.[
    "response"
  ];
}

describe("admission", () => {
  const deleting = { deletionTimestamp: "set" };
  it.each([
    ["a new object", null, alarm("bad"), false, 0],
    ["a removed finalizer", alarm("bad", { finalizers: ["a"] }), alarm("bad"), true, 0],
    ["a removed owner", alarm("bad", { ownerReferences: [{ uid: "a" }] }), alarm("bad"), true, 0],
    [
      "an annotation and a new default",
      alarm("bad"),
      alarm("bad", { annotations: { a: "" } }, { limit: 3 }),
      true,
      1,
    ],
    ["another bad value", alarm("bad"), alarm("worse", {}, { limit: 3 }), false, 0],
    ["an edit during deletion", alarm("@a", deleting), alarm("bad", deleting), false, 0],
  ])("judges an invalid spec with %s", (_what, old, object, allowed, count) => {
    const warnings = Array.from({ length: count }, () => "spec.schedule.cron: must start with @");
    expect(review("validate", object, old)).toMatchObject({ uid: "u", allowed, warnings });
  });

  it("sets no default when a finalizer is removed", () => {
    expect(review("default", alarm("@a"), null)).toHaveProperty("patchType", "JSONPatch");
    expect(review("default", alarm("@a"), alarm("@a", { finalizers: ["a"] }))).not.toHaveProperty(
      "patch",
    );
  });

  it.each([
    ["an annotation", alarm("bad"), alarm("bad", { annotations: { a: "" } }), true],
    ["a release", alarm("bad", { finalizers: ["a"], labels: { a: "" } }), alarm("bad"), true],
    ["a repair", alarm("bad"), alarm("@a"), true],
    ["another bad value", alarm("bad"), alarm("bad too"), false],
    ["a bad label", alarm("@a"), alarm("@a", { labels: { a: "bad" } }), false],
  ])("judges %s if the functions throw for bad objects", (_what, old, object, allowed) => {
    const admission: Admission = {
      kind: ALARM_V2,
      default(one) {
        if (JSON.stringify(one).includes("bad")) throw new Error("unreadable");
        return one;
      },
      validate(one, context) {
        admission.default?.(one, context);
        return [{ path: "spec", message: "is deprecated", isWarning: true }];
      },
    };
    expect(review("default", object, old, admission)).toMatchObject({ allowed });
    expect(review("validate", object, old, admission)).toMatchObject({ allowed });
  });

  it.each([
    ["a problem", "validate", false],
    ["an exception", "validate", true],
    ["an exception", "default", true],
  ] as const)("keeps %s of %s that depends on the user", (_what, step, throws) => {
    const admission: Admission = {
      kind: ALARM_V2,
      default(one, context) {
        if (throws) admission.validate?.(one, context);
        return one;
      },
      validate(_one, { user }) {
        if (user.groups.includes("admins")) return [];
        if (throws) throw new Error("is for admins");
        return [{ path: "metadata.labels.tier", message: "is for admins" }];
      },
    };
    const [free, gold] = ["free", "gold"].map((tier) => alarm("@a", { labels: { tier } }));
    expect(review(step, gold, free, admission)).toMatchObject({ allowed: false, warnings: [] });
  });

  it("still warns of an old fault if the rule about the user does not apply", () => {
    const admission: Admission = {
      kind: ALARM_V2,
      validate: (one, { user }) => [{ path: "spec", message: "tier" in one ? user.name : "bad" }],
    };
    const labeled = alarm("@a", { labels: { a: "" } });
    expect(review("validate", labeled, alarm("@a"), admission)).toHaveProperty("allowed", true);
  });

  it("passes the user", () => {
    const admission: Admission = {
      kind: ALARM_V2,
      validate: (_object, { user }) => [{ path: user.name, message: user.groups.join() }],
    };
    expect(review("validate", alarm("@a"), null, admission)).toHaveProperty(
      "status.message",
      "ann: dev",
    );
  });

  it.each(["default", "validate"] as const)("refuses the write if %s returns a promise", (step) => {
    const admission = { kind: ALARM_V2, [step]: () => Promise.resolve([]) };
    expect(review(step, alarm("@a"), null, admission)).toMatchObject({
      allowed: false,
      status: { code: 500, message: expect.stringContaining("must return") },
    });
  });

  it("computes a patch that gives the defaulted object", async () => {
    const { map } = fc.letrec<{ map: Record<string, unknown>; value: unknown }>((tie) => ({
      map: fc.dictionary(fc.constantFrom("a", "a/b", "~1", "", "constructor"), tie("value"), {
        noNullPrototype: true,
      }),
      value: fc.oneof(
        { maxDepth: 3 },
        fc.constantFrom(null, 0, "x"),
        tie("map"),
        fc.array(tie("value"), { maxLength: 3 }),
      ),
    }));
    await fc.assert(
      fc.property(map, map, (before, after) => {
        expect(
          jsonPatch(
            before,
            computePatch(before, after).map((one) => ({ ...one })),
          ),
        ).toEqual(after);
      }),
    );
  });
});

describe("conversion", () => {
  function converted(object: string, version = "example.io/v2"): string {
    const request = `{"uid":"u","desiredAPIVersion":"${version}","objects":[${object}]}`;
    const text = `{"apiVersion":"apiextensions.k8s.io/v1","kind":"ConversionReview","request":${request}}`;
    return JSON.stringify(
      routesOf([alarmConversion], memoryLogger()).get("/convert")?.answer(text),
    );
  }

  it.each([
    ["v1", "v2"],
    ["v2", "v1"],
  ])("refuses to lose a field from %s to %s", (from, to) => {
    const answerTo = (burst: unknown): string => {
      const object = { apiVersion: `example.io/${from}`, kind: "Alarm", spec: { burst } };
      return converted(JSON.stringify(object), `example.io/${to}`);
    };
    expect(answerTo(8)).toMatch(/Failure.*would lose \/spec\/burst/);
    expect(answerTo({})).toContain("Success");
  });

  it("does not round an int64", () => {
    const limit = '"limit":9223372036854775807';
    expect(converted(`{"apiVersion":"example.io/v1","kind":"Alarm","spec":{${limit}}}`)).toContain(
      limit,
    );
  });

  it.each([
    ["example.io/v3", "add a spoke for example.io/v3"],
    ["other.io/v2", "no conversion of Alarm"],
  ])("fails for %s", (version, message) => {
    expect(converted(JSON.stringify(alarmV1("a", "@a")), version)).toMatch(
      new RegExp(`Failure.*${message}`),
    );
  });
});
