// Tests which calls are marked, refused, tried and charged.
import { expect, it } from "@jest/globals";

import { Crash_Cause } from "#api/gen/oaas-stream_pb.ts";
import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import { encodePrincipal, principalOf } from "#api/workload/oaas/access/principal.ts";
import { CRASHED_ON_HEADER, SUSPECT_HEADER } from "#api/workload/oaas/calls/suspects.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";

import { GrpcFailure, status, type CallEnd } from "../grpc/index.ts";
import { crashVerdictOf } from "./blame.ts";
import { MARKS_MAX } from "./marks.ts";
import { Suspects } from "./suspects.ts";

const MINUTE_MS = 60_000;
const TIMEOUT_MS = 30_000;
const OK = new Uint8Array(0);
const NAMED = new GrpcFailure(status.UNAVAILABLE, "FUNCTION_UNAVAILABLE", "the process ends", {
  details: { crash: { cause: Crash_Cause.EXITED, isCulprit: true, line: "wallet.ts:7" } },
});

class Bed {
  nowMs = 0;
  readonly suspects = new Suspects({ monotonicMs: () => this.nowMs });

  begin(objectId = "a", argument = "bad", revision = "", user = "eve") {
    const principal = encodePrincipal(principalOf("login", user));
    const fields = { objectId, fnId: "pay", payload: Buffer.from(argument) };
    const request = encoded(ObjectInvocationRequestSchema, fields);
    return this.suspects.begin("url", { request, revision, isMethod: true, principal }, TIMEOUT_MS);
  }

  crash(object?: string, argument?: string) {
    return this.begin(object, argument).judge(NAMED, true).result;
  }

  /** Ends a call without a trailer, and tells whether it was a trial and whether it is named. */
  lose({ code = status.UNAVAILABLE, hasHead = true }: Partial<CallEnd> = {}, ms = 100): string {
    const call = this.begin();
    this.nowMs += ms;
    call.end = { code, hasHead, message: "", trailers: undefined, maybeSent: true };
    const { result } = call.judge(new GrpcFailure(code, "LOST", ""), true);
    if (crashVerdictOf(result) !== "spared") return "charged";
    if (result instanceof GrpcFailure && result.code === "CALL_CRASHED") return "named";
    return call.headers?.[SUSPECT_HEADER] === undefined ? "plain" : "trial";
  }
}

it("a call is spared, charged and given up, with pauses that double up to an hour", () => {
  const bed = new Bed();
  const verdicts = [1, 2, 4, 8, 16, 32, 60, 60].map((minutes) => {
    expect(bed.begin("other", "good").refusal).toBeUndefined();
    const call = bed.begin();
    expect(call.refusal).toBeUndefined();
    const { result } = call.judge(NAMED, true);
    bed.nowMs += minutes * MINUTE_MS - 1;
    bed.suspects.sweep();
    expect(crashVerdictOf(bed.begin().refusal)).toBe(minutes < 4 ? "spared" : "fatal");
    bed.nowMs += 1;
    return crashVerdictOf(result);
  });
  expect(verdicts.slice(0, 3)).toEqual(["spared", "charged", "fatal"]);
});

it("a mark spares other arguments, other code and, until a second crash, other objects", () => {
  const bed = new Bed();
  const message = 'pay on object "a" has made its process exit at wallet.ts:7';
  expect(bed.crash()).toMatchObject({ code: "CALL_CRASHED", message });
  for (const call of [bed.begin("a", "good"), bed.begin("a", "bad", "2"), bed.begin("b")]) {
    expect(call).toMatchObject({ refusal: undefined, headers: undefined });
  }
  bed.crash("b");
  expect(bed.begin("c").refusal?.message).toMatch(/^pay on other objects has made/);
  expect(bed.begin("c", "bad", "", "ann").refusal).toBeUndefined();
});

it("an argument that succeeds between two crashes is not refused on other objects", () => {
  const bed = new Bed();
  bed.crash("a");
  bed.begin("c").judge(OK, true);
  bed.crash("b");
  expect(bed.begin("c").refusal).toBeUndefined();
});

it("one call follows a pause, and its success ends the mark", () => {
  const bed = new Bed();
  bed.crash();
  bed.nowMs += MINUTE_MS;
  const first = bed.begin();
  expect(bed.begin().refusal).toBeDefined();
  first.judge(OK, true);
  expect(bed.begin()).toMatchObject({ refusal: undefined, headers: undefined });
});

it("a success on another revision leaves the mark of the one that has crashed", () => {
  const bed = new Bed();
  bed.begin().judge(NAMED, true, "v1");
  bed.begin().judge(OK, true, "v2");
  expect(bed.begin()).toMatchObject({ refusal: undefined, headers: { [CRASHED_ON_HEADER]: "v1" } });
});

it("two objects with a bad state get no call without an argument refused on others", () => {
  const bed = new Bed();
  for (const object of ["a", "b"]) bed.crash(object, "");
  expect(bed.begin("c", "").refusal).toBeUndefined();
});

it("equal calls that crash at the same time count once", () => {
  const bed = new Bed();
  const calls = [bed.begin(), bed.begin(), bed.begin()];
  bed.nowMs += 1;
  for (const call of calls) expect(crashVerdictOf(call.judge(NAMED, true).result)).toBe("spared");
});

it("a marked call that kills another revision is named there too", () => {
  const bed = new Bed();
  bed.begin().judge(NAMED, true, "v1");
  expect([1, 2, 3, 4].map(() => bed.lose()).join(" ")).toBe("plain plain trial charged");
});

const LATE = { code: status.DEADLINE_EXCEEDED };

it.each([
  ["lost connections", {}, 100, "plain plain trial named"],
  [
    "trials that never began",
    { hasHead: false },
    100,
    "plain plain trial trial trial trial charged",
  ],
  ["timeouts", LATE, TIMEOUT_MS, "plain plain trial named"],
  ["the short deadlines of a caller", LATE, 100, "plain plain plain plain"],
])("the evidence of %s", (_, end, ms, want) => {
  const bed = new Bed();
  expect(
    want
      .split(" ")
      .map(() => bed.lose(end, ms))
      .join(" "),
  ).toBe(want);
});

it("the table is bounded, and reads no request once it is empty again", () => {
  const bed = new Bed();
  for (let count = 0; count <= MARKS_MAX / 2; count += 1) bed.crash("a", String(count));
  expect(bed.begin("a", "0").refusal).toBeUndefined();
  expect(bed.begin("a", "1").refusal).toBeDefined();
  bed.nowMs += 12 * MINUTE_MS;
  bed.suspects.sweep();
  const subject = {
    revision: "",
    isMethod: true,
    get request(): never {
      throw new Error("the request was read");
    },
  };
  expect(bed.suspects.begin("url", subject, 0).judge(OK, true).result).toBe(OK);
});
