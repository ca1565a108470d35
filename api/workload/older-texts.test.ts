import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { joined } from "#api/base/index.ts";
import { FailureDetailsSchema } from "#api/gen/oaas-stream_pb.ts";
import { NO_PRINCIPAL_MESSAGE } from "#api/workload/oaas/access/principal.ts";
import { EFFECT_TOO_LARGE, LATER_MAX } from "#api/workload/oaas/calls/write-limits.ts";
import { IO_WAITS } from "#api/workload/rawstor/volume/volume-map.ts";
import { NO_ROOM } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { refuse } from "#workloads/odgm/base/errors.ts";
import { stillRunning } from "#workloads/odgm/invoke/durable/method-answers.ts";
import { replayResult, toStoredResult } from "#workloads/odgm/invoke/durable/results.ts";
import { stateAway } from "#workloads/odgm/invoke/runner-call.ts";
import { noTurnInTime } from "#workloads/odgm/invoke/turns/refusals.ts";
import { functionFailure } from "#workloads/platform/functions/failure.ts";
import { failureOf, sentFor } from "#workloads/platform/grpc/failure.ts";
import { type CallEnd, GrpcFailure, lockConflict } from "#workloads/platform/grpc/index.ts";
import { replyFailure } from "#workloads/platform/stream/client.ts";
import { decodeReplies, encodeReplies, failedReply } from "#workloads/platform/stream/codec.ts";
import { needsRollout } from "#workloads/sdk/errors.ts";

import {
  namesInFailure,
  parseDeploymentMessage,
  parseSnapshotFailure,
  parseStoredError,
  parseVolumeTrouble,
  quotedLimitOf,
} from "./older-texts.ts";

const NONE = create(FailureDetailsSchema);
const CYCLE = '"x [release=a:b effects=no]" waits';

/** Failures of this release, each with the message that release 0.2.0 sends and reads. */
const FAILURES: readonly [string, GrpcFailure][] = [
  ["the call must wait for a rollout: why", needsRollout("why")],
  ["the state of its object cannot be reached: why", stateAway(refuse("NO_LEADER", "why"))],
  [
    "the class has rules, and the call has no x-oprc-principal",
    refuse("RULES_PENDING", NO_PRINCIPAL_MESSAGE, { details: { lacksPrincipal: true } }),
  ],
  [
    `${CYCLE} [release=s:p,t:q effects=yes reported]`,
    lockConflict({
      text: CYCLE,
      releases: [
        { turn: "s", admit: "p" },
        { turn: "t", admit: "q" },
      ],
      hasEffects: true,
      isReported: true,
    }),
  ],
  ['the call has waited for "a" until its deadline: why', noTurnInTime("a", ": why")],
  ['the call has waited for "a" until its deadline', noTurnInTime("a")],
  [
    'invocation "k" is stored and continues: repeat the call with this idempotency key',
    stillRunning("k"),
  ],
  [
    "one call writes at most 458752 bytes to its object, and a changed field is written whole: " +
      "keep a large collection in a Table, or spread the rows over several calls",
    refuse("INVALID_REQUEST", EFFECT_TOO_LARGE, { details: { isWriteTooLarge: true } }),
  ],
  [
    "method 99 is not served",
    refuse("UNSUPPORTED", "method 99 is not served", { details: { isUnknownMethod: true } }),
  ],
];

function endOf(failure: GrpcFailure, isOlder: boolean): CallEnd {
  const sent = sentFor(failure);
  const trailers = isOlder ? ["oaas-reason", failure.code] : sent.trailers;
  return { ...sent, trailers, maybeSent: true };
}

function overLink({ status, code, message, details }: GrpcFailure, isOlder: boolean): GrpcFailure {
  const reply = failedReply(1, status, code, message);
  if (!isOlder) reply.details = details;
  const [received = reply] = decodeReplies(joined(encodeReplies([reply])));
  return replyFailure(received);
}

const overGrpc = (failure: GrpcFailure, isOlder: boolean) => failureOf(endOf(failure, isOlder));
const fromFunction = (failure: GrpcFailure, isOlder: boolean) =>
  functionFailure(endOf(failure, isOlder));
const fromGateway = (failure: GrpcFailure, isOlder: boolean) =>
  functionFailure(endOf(failure, isOlder), true);

describe.each([
  { hop: "gRPC", pass: overGrpc, failures: FAILURES },
  { hop: "the link", pass: overLink, failures: FAILURES },
  { hop: "a gateway", pass: fromGateway, failures: FAILURES },
  { hop: "a function's end", pass: fromFunction, failures: FAILURES.slice(0, 4) },
])("through $hop", ({ pass, failures }) => {
  it.each(failures)("details survive a rewording of: %s", (_, { status, code, details }) => {
    const reworded = new GrpcFailure(status, code, "other words", { details });
    expect(details).not.toEqual(NONE);
    expect(pass(reworded, false).details).toEqual(details);
  });

  it.each(failures)("an older release gives the same details with: %s", (text, failure) => {
    const older = new GrpcFailure(failure.status, failure.code, text);
    expect(pass(older, true).details).toEqual(failure.details);
  });

  it.each(failures)("this release gives no details with only: %s", (text, { status, code }) => {
    expect(pass(new GrpcFailure(status, code, text), false).details).toEqual(NONE);
  });
});

it.each(FAILURES)("older releases and stored results still get: %s", (text, failure) => {
  expect(failure.message).toBe(text);
  expect(replayResult(toStoredResult(failure))).toMatchObject({ details: failure.details });
});

it.each(FAILURES)("a function's own status has no details with: %s", (text, { status }) => {
  const own = new GrpcFailure(status, "FUNCTION_STATUS", text);
  expect(fromFunction(own, true).details).toEqual(NONE);
});

it.each(FAILURES.slice(4))("a function cannot state what only members know: %s", (_, failure) => {
  expect(fromFunction(failure, false).details).toEqual(NONE);
  expect(fromFunction(failure, true).details).toEqual(NONE);
});

it("a serialized failure has no details", () => {
  expect(JSON.parse(JSON.stringify(needsRollout("why")))).not.toHaveProperty("details");
});

it("a malformed trailer gives no details", () => {
  const end = endOf(needsRollout("why"), true);
  const trailers = ["oaas-reason", "FUNCTION_UNAVAILABLE", "oaas-details-bin", "////"];
  expect(functionFailure({ ...end, trailers }).details).toEqual(NONE);
});

it("an older member's answer to a seal is recognized", () => {
  const refusalOf = (fn: string) => refuse("NO_FUNCTION", `class p.C has no function "${fn}"`);
  expect(overLink(refusalOf("seal of add"), true).details.isSealIgnored).toBe(true);
  expect(overLink(refusalOf("add"), true).details.isSealIgnored).toBe(false);
});

it.each([EFFECT_TOO_LARGE, `one write queues at most ${LATER_MAX} calls`])(
  "a limit is found in a longer text: %s",
  (limit) => {
    expect(quotedLimitOf(`at 10.0.0.1: ${limit} (cart.ts:3)`)).toBe(limit);
  },
);

const RESERVED = "layer x: 4096 bytes must be reserved, 10 are free";

it.each<[string, (text: string) => unknown, unknown]>([
  ["OKAY: done", parseStoredError, { code: "OKAY", message: "done" }],
  ["no code: here", parseStoredError, { message: "no code: here" }],
  [
    "CALL_CANCELLED: the call ends when the running steps of attempt 12 have ended",
    (why) => parseStoredError(why).cancelledAttempt,
    12,
  ],
  [
    `${NO_ROOM}t1: ${RESERVED}`,
    parseSnapshotFailure,
    { isNoRoom: true, shortage: { target: "t1", neededBytes: 4096 } },
  ],
  [`${NO_ROOM}t1: the disk is full`, parseSnapshotFailure, { isNoRoom: true }],
  [`t1: ${RESERVED}`, parseSnapshotFailure, { isNoRoom: false }],
  ["no room: t1: x", namesInFailure, ["no", "room", "t1", "x"]],
  [`t1: ${RESERVED}`, parseVolumeTrouble, { isNoRoom: true }],
  ["object x: 9 bytes wanted, 1 are free", parseVolumeTrouble, { isNoRoom: true }],
  [`${IO_WAITS}t1 is down`, parseVolumeTrouble, { isNoRoom: false, whyIoWaits: "t1 is down" }],
  ["cart in eu: a: b", parseDeploymentMessage, { name: "cart", environment: "eu", text: "a: b" }],
  ["the spec is invalid: a", parseDeploymentMessage, undefined],
])("the stored text %j is parsed", (text, parse, want) => {
  expect(parse(text)).toEqual(want);
});
