// The waits that TestWorld never has: those of older calls, and children that announce nothing.
import { describe, expect, it } from "@jest/globals";

import { parseAttemptReport, REPORT_HEADER } from "#api/workload/oaas/calls/attempts.ts";
import type { WorkflowTerms } from "#api/workload/oaas/calls/workflows.ts";

import { interrupt, OaaSObject, remote, sleep, TestWorld } from "../../index.ts";
import { expose } from "../../testing/expose.ts";
import { classHandlers } from "../host.ts";
import { reportStored } from "./stored-calls.ts";

/** A world whose nested calls go on for ever, on an older release. */
class OlderWorld extends TestWorld {
  override async invoke(): Promise<unknown> {
    return await (reportStored(false) ?? new Promise(() => undefined));
  }
}

/** Makes one attempt, and returns the wait at which it suspends. */
async function attempt(body: () => Promise<unknown>, given: Omit<WorkflowTerms, "secret"> = {}) {
  class Item extends OaaSObject {
    run(): Promise<unknown> {
      return body();
    }
  }
  expose(Item, { run: { workflow: true } });
  const workflow = { ...given, secret: "secret" };
  const answer = await classHandlers(Item, new OlderWorld({}))["run"]?.({
    class: "t.Item",
    function: "run",
    partition: 0,
    object: "a",
    id: "key",
    durable: { acceptedAtMs: 1, attempt: 1 },
    terms: { holds: true, hasScopedKeys: true, workflow, seed: given.news && "seed" },
    options: {},
    payload: Buffer.from("null"),
    signal: new AbortController().signal,
    remainingMs: 60_000,
  });
  return parseAttemptReport(answer?.headers?.[REPORT_HEADER])?.suspension;
}

const nap = (name: string) => sleep(name, { after: 5 });
const child = () => remote<{ run(): void }>("t.Item", "b").run();

describe("a workflow that was accepted before call format 3", () => {
  it.each([
    [false, "one"],
    [true, "two"],
  ])("whose wait is over: %s suspends at %s, without marks", async (isOver, name) => {
    const wait = { kind: "sleep" as const, name: "one", isOver };
    const suspension = await attempt(() => nap("one").then(() => nap("two")), { wait });
    expect(suspension).toEqual({ kind: "sleep", name, atMs: 0, afterMs: 5, version: 0 });
  });

  it.each<[string, () => Promise<unknown>]>([
    ["overlaps with a step", () => Promise.all([nap("one"), nap("two")])],
    ["overlaps with a step", () => Promise.race([nap("limit"), child()])],
    ["interrupt needs call format 3", () => interrupt(Promise.resolve())],
  ])("is refused: %s", async (message, body) => {
    await expect(attempt(body)).rejects.toThrow(message);
  });
});

it("a workflow polls a child that promises no notice", async () => {
  const suspension = await attempt(child, { news: { nowMs: 1, notices: 0, mustAsk: true } });
  expect(suspension).toMatchObject({ afterMs: 1_000, open: { starts: [{ isPolled: true }] } });
});
