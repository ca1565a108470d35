// Which code continues a call, and what counts as an edit.
import { describe, expect, it } from "@jest/globals";

import type { AttemptTerms } from "#api/workload/oaas/calls/attempts.ts";
import { renderStart } from "#api/workload/oaas/calls/marks.ts";
import type { CodeVersion } from "#api/workload/oaas/calls/step-records.ts";

import { sleep } from "../../api/waits.ts";
import { ScriptedCall } from "../../testing/scripted-call.ts";
import { isSameCode } from "./code-versions.ts";

const SEEDED: AttemptTerms = { holds: true, hasScopedKeys: true, seed: "seed" };
const FIRST = { revision: "1", codeHash: "a" };
const RESIZED = { revision: "2", codeHash: "a" };
const EDITED = { revision: "3", codeHash: "b" };

it.each<[string, CodeVersion, CodeVersion, boolean]>([
  ["other pods with one hash", FIRST, RESIZED, true],
  ["two hashes", FIRST, EDITED, false],
  ["an older record of the revision", { revision: "1" }, FIRST, true],
  ["an older record of another revision", { revision: "1" }, RESIZED, false],
  ["unknown code", {}, {}, false],
])("compares %s", (_, one, other, want) => {
  expect([isSameCode(one, other), isSameCode(other, one)]).toEqual([want, want]);
});

describe.each([
  ["a durable method", { durable: true }, undefined],
  ["a workflow", { workflow: true }, { secret: "s" }],
])("%s in a rollout", (_, options, workflow) => {
  /** Each attempt that runs records one more step, and fails. */
  function open(): (code: CodeVersion, serving?: string[]) => Promise<string> {
    let steps = 0;
    const job = new ScriptedCall(options, async ({ step }) => {
      steps += 1;
      for (let at = 0; at < steps; at += 1) await step(`step ${at}`, () => at);
      throw new Error("has run");
    });
    return async (code, serving) => {
      job.terms = { ...SEEDED, workflow, serving };
      return String((await job.attempt(code)).error);
    };
  }

  it.each<[string, CodeVersion, string[] | undefined, string]>([
    ["stays on its code", EDITED, ["1", "3"], "revision 1 has begun it"],
    ["runs on its code", FIRST, ["1", "3"], "has run"],
    ["moves to other pods with its code", RESIZED, ["1", "2"], "has run"],
    ["moves once its code has gone", EDITED, ["2", "3"], "has run"],
    ["moves if the member names no revisions", EDITED, undefined, "has run"],
  ])("%s", async (_name, code, serving, want) => {
    const run = open();
    await run(FIRST);
    expect(await run(code, serving)).toContain(want);
  });

  it("belongs to the later of two versions that have both recorded steps", async () => {
    const run = open();
    await run(FIRST);
    await run(EDITED);
    expect(await run(FIRST, ["1", "3"])).toContain("revision 3 has begun it");
    expect(await run(EDITED, ["1", "3"])).toContain("has run");
  });
});

it.each([
  ["goes on after a new memory limit", RESIZED, undefined],
  ["is parked after an edit", EDITED, true],
])("a workflow that skips an ended sleep %s", async (_, code, isCodeChanged) => {
  const job = new ScriptedCall({ workflow: true }, async ({ step, attempt }) => {
    if (attempt === 1) await sleep("due", { after: 1 });
    await step("mail", () => null);
  });
  const news = { nowMs: 1, notices: 0, mustAsk: false };
  job.terms = { ...SEEDED, workflow: { secret: "s", news } };
  const { starts = [], revision = "" } = (await job.attempt(FIRST)).report?.suspension?.open ?? {};
  for (const { name, result } of starts.map((start) => renderStart(start, revision, 1))) {
    job.records.set(name, result);
  }
  const wait = { kind: "sleep", name: "due", isOver: true } as const;
  job.terms = { ...SEEDED, workflow: { secret: "s", wait, news: { ...news, nowMs: 9 } } };
  const { report } = await job.attempt(code);
  expect([report?.isCodeChanged, job.records.has("mail")]).toEqual([isCodeChanged, !isCodeChanged]);
});

it("a changed variable does not repeat a nested call with another argument", async () => {
  let price = 5;
  const job = new ScriptedCall({ durable: true }, ({ call }) => call("pay", price));
  job.terms = SEEDED;
  await job.attempt(FIRST);
  price = 6;
  expect((await job.attempt(RESIZED)).report?.isCodeChanged).toBe(true);
  expect(job.requests).toEqual(["pay", "commit"]);
});

it("a dry run shows what an acceptance would run after a variable has changed", async () => {
  let name = "mail";
  const job = new ScriptedCall({ workflow: true }, async ({ step }) => {
    await step(name, () => null);
    throw new Error("cut off");
  });
  job.terms = { ...SEEDED, workflow: { secret: "s" } };
  await job.attempt(FIRST);
  name = "email";
  job.terms = { ...job.terms, acceptsCode: true, isCheck: true };
  expect((await job.attempt(RESIZED)).report?.decision).toContain('runs step "email" now');
});
