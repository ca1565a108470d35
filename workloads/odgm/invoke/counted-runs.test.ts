import { create } from "@bufbuild/protobuf";
import { beforeEach, expect, it } from "@jest/globals";
import { Registry } from "prom-client";

import { Crash_Cause, CrashSchema } from "#api/gen/oaas-stream_pb.ts";
import {
  InvocationResponseSchema,
  ObjectInvocationRequestSchema,
  ResponseStatus,
} from "#api/gen/oprc-invoke_pb.ts";
import { REPORT_HEADER } from "#api/workload/oaas/calls/attempts.ts";
import { ORIGIN_HEADER, OWNER_HEADER } from "#api/workload/oaas/calls/owners.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import { GrpcFailure, status } from "#workloads/platform/index.ts";
import { FunctionRuns } from "#workloads/platform/metrics/index.ts";

import { refuse } from "../base/errors.ts";
import { CountedRuns, type CountedJob } from "./counted-runs.ts";
import { stateAway, systemError } from "./runner-call.ts";

const request = encoded(ObjectInvocationRequestSchema, { objectId: "anna" });
const jobOf = (headers: Record<string, string>, stored?: CountedJob["stored"]): CountedJob => ({
  call: { request, headers },
  fn: { name: "pay" },
  spec: { collection: "shop.Order" },
  stored,
});
const DIRECT = jobOf({});
const SEND = jobOf({ [ORIGIN_HEADER]: "ordered", [OWNER_HEADER]: "send 1" });
const workflowOf = (count?: number): CountedJob =>
  jobOf(
    { [OWNER_HEADER]: "workflow 1" },
    {
      work: { onObject: true, request },
      workflow: true,
      durable: { acceptedAtMs: 0, depth: 0, interruptedMs: 0 },
      lastError: count === undefined ? undefined : { why: "no", report: "", atMs: 0, count },
    },
  );

const answer = (code: ResponseStatus) => encoded(InvocationResponseSchema, { status: code });
const OK = answer(ResponseStatus.OKAY);
const THROWN = systemError("secret");
const PARKED = systemError("", { [REPORT_HEADER]: '{"isCodeChanged":true}' });
const DOWN = refuse("FUNCTION_UNAVAILABLE", "no pod");
const MARKED = refuse("CALL_CRASHED", "", { details: { crash: { isHeldBack: true } } });
const crashed = (isCulprit: boolean): GrpcFailure => {
  const crash = create(CrashSchema, { isCulprit, cause: Crash_Cause.BLOCKED, line: "order.ts:7" });
  return refuse("FUNCTION_UNAVAILABLE", "", { details: { crash } });
};

let nowMs: number;
let registry: Registry;
let runs: FunctionRuns;
let counted: CountedRuns;
beforeEach(() => {
  const clock = { monotonicMs: () => nowMs };
  nowMs = 0;
  registry = new Registry();
  runs = new FunctionRuns(registry, clock);
  counted = new CountedRuns(runs, "team", clock);
});

function note(job: CountedJob, result: Uint8Array | GrpcFailure, revision = "v1"): void {
  counted.note(job, {
    result,
    maybeSent: result !== DOWN && result !== MARKED,
    revision,
    milliseconds: 500,
  });
}

const tallies = (): string[] =>
  runs.recent().map((one) => `${one.revision} ${one.failed}/${one.runs} ${one.code}`.trim());
const scrape = async (): Promise<string[]> =>
  (await registry.metrics()).split("\n").filter((line) => line.startsWith("oaas"));

it.each([
  ["an exception", SEND, THROWN, "v1 1/1 SYSTEM_ERROR"],
  ["an OaaSError", SEND, answer(ResponseStatus.APP_ERROR), "v1 0/1"],
  ["a client's bad argument", DIRECT, answer(ResponseStatus.INVALID_REQUEST), "v1 0/1"],
  ["a send's bad argument", SEND, answer(ResponseStatus.INVALID_REQUEST), "v1 1/1 INVALID_REQUEST"],
  ["parking", workflowOf(), PARKED, "v1 1/1 CODE_CHANGED"],
  ["a send that is refused after a crash", SEND, MARKED, "v1 1/1 CALL_CRASHED"],
  ["a client that repeats a crashing call", DIRECT, MARKED, ""],
  [
    "an invented reason",
    DIRECT,
    new GrpcFailure(status.INTERNAL, "secret", ""),
    "v1 1/1 FUNCTION_STATUS",
  ],
  ["a bystander", SEND, crashed(false), ""],
  ["a lost partition", DIRECT, stateAway(DOWN), ""],
  ["an unsent call", SEND, DOWN, ""],
])("counts %s", (_name, job, result, want) => {
  note(job, result);
  expect(tallies().join()).toBe(want);
});

it.each([
  ["an uncharged attempt", 0, true],
  ["one that an earlier leader has counted", 1, false],
])("shows a canary a failure after %s", async (_name, count, isShown) => {
  note(workflowOf(count), THROWN);
  expect((await scrape()).length > 0).toBe(isShown);
});

it("keeps a call that goes on failing as one recent failure", () => {
  for (; nowMs < 900_000; nowMs += 20_000) {
    note(SEND, THROWN);
    expect(tallies()).toEqual(["v1 1/1 SYSTEM_ERROR"]);
  }
});

it("does not hold an old bad call against a canary, but names its crash", async () => {
  note(SEND, THROWN);
  note(SEND, crashed(true), "v2");
  expect(tallies()).toEqual(["v1 0/0", "v2 1/1 CALL_CRASHED"]);
  expect((await scrape()).join("\n")).not.toMatch(/runs_total.*"v2"/);
  expect(runs.recent()[1]?.crash).toEqual({ object: "anna", cause: "blocked", line: "order.ts:7" });
});

it("counts a workflow's failure again after it has reached a wait", () => {
  note(workflowOf(), THROWN);
  note(workflowOf(1), OK);
  note(workflowOf(), PARKED, "v2");
  expect(tallies()).toEqual(["v1 1/2 SYSTEM_ERROR", "v2 1/1 CODE_CHANGED"]);
});

it("begins a series at 0, and forgets failures and then versions", async () => {
  const values = async () => (await scrape()).map((line) => line.split(" ").at(-1)).join();
  note(DIRECT, crashed(true));
  expect([await values(), await values()]).toEqual(["0,0,0,1", "0,1,0.5,1"]);
  expect(await scrape()).toContain(
    'oaas_function_runs_total{namespace="team",class="shop.Order",function="pay",' +
      'revision="v1",kind="direct",outcome="failed"} 1',
  );
  nowMs = 300_000;
  note(DIRECT, OK);
  expect(tallies()).toEqual(["v1 0/1"]);
  nowMs = 600_000;
  expect(await values()).toBe("1,1,1");
  nowMs = 900_000;
  expect(await scrape()).toEqual([]);
});

it("bounds the revisions that a function can name", () => {
  for (; nowMs < 100; nowMs += 1) note(DIRECT, OK, `v${nowMs}`);
  note(DIRECT, OK, "x".repeat(64));
  expect(
    runs
      .recent()
      .map(({ revision }) => revision)
      .join(),
  ).toBe("v93,v94,v95,v96,v97,v98,v99,");
});

it("shows a delay for as long as background work does not reach its function", () => {
  for (; nowMs < 600_000; nowMs += 30_000) note(SEND, DOWN);
  expect(counted.delays()).toEqual([{ cls: "shop.Order", fn: "pay", delayMs: 600_000 }]);
  note(SEND, THROWN);
  note(DIRECT, DOWN);
  expect(counted.delays()).toEqual([]);
});
