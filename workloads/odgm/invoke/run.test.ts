// Tests the lifecycle through the run that the simulation of calls does not reach.
import { expect, it, jest } from "@jest/globals";
import { create } from "@bufbuild/protobuf";

import { CollectionFunctionSchema } from "#api/gen/oaas-admin_pb.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../base/errors.ts";
import { ExclusiveRun } from "./exclusive-run.ts";
import type { CallEnded } from "./function-call.ts";
import type { TurnRequest } from "./turns/request.ts";
import { Turn } from "./turns/turn.ts";

const CONFLICT = refuse("LOCK_CONFLICT", "a cycle");
const ANSWER = Uint8Array.of(1);

/** A waiting run. `passed` is what its queue decides when it gives way. */
function waiting(passed?: GrpcFailure) {
  const events: string[] = [];
  const requests: TurnRequest[] = [];
  const calls: CallEnded[] = [];
  const note = (event: string) => () => void events.push(event);
  const host = {
    turns: { take: (_at: unknown, request: TurnRequest) => (requests.push(request), note("left")) },
    inner: { call: (_job: unknown, done: CallEnded) => (calls.push(done), note("cancelled")) },
    member: { observeInvocation: () => undefined },
    runs: { note: () => undefined },
    events: { recordEnd: (_end: unknown, done: () => void) => done() },
  };
  const issueToken = jest.fn((_object: string, done: (token: object) => void) =>
    done({ term: 1, sequence: calls.length }),
  );
  const fn = create(CollectionFunctionSchema, { name: "f", builtin: "Get" });
  const call = { collection: { name: "p.C" }, shard: { issueToken }, object: "o", headers: {}, fn };
  const job = { call: { request: new Uint8Array(0) }, fn, spec: {} };
  const run = new ExclusiveRun(host as never, call as never, job as never, (result) => {
    events.push(result instanceof Uint8Array ? "answered" : result.code);
  });
  run.start();
  const self = { namespace: "", cls: "", partition: 0, turn: "t", age: "", isDurable: false };
  const options = { self, isReentrant: false, admittedBy: undefined, onOver: note("freed") };
  const giveTurn = () => requests[0]?.begin(new Turn({ ...options, onConflict: () => passed }));
  return { run, events, calls, issueToken, giveTurn };
}

it("frees the object before it answers, and answers once", () => {
  const { run, events, calls, giveTurn } = waiting();
  giveTurn();
  expect(run.withdraw(CONFLICT)).toBe(false);
  calls[0]?.(ANSWER, "decided");
  run.finish(CONFLICT);
  expect(events).toEqual(["freed", "answered"]);
});

it("runs again with a new token after it has given way", () => {
  const { events, calls, issueToken, giveTurn } = waiting();
  giveTurn();
  calls[0]?.(CONFLICT, "undone");
  giveTurn();
  calls[1]?.(ANSWER, "decided");
  expect([events, issueToken.mock.calls.length]).toEqual([["freed", "freed", "answered"], 2]);
});

it("can be withdrawn while it waits for its next turn", () => {
  const { run, events, calls, giveTurn } = waiting();
  giveTurn();
  calls[0]?.(CONFLICT, "undone");
  expect(run.withdraw(refuse("NO_LEADER", "moved"))).toBe(true);
  expect(events).toEqual(["freed", "left", "NO_LEADER"]);
});

it("passes a conflict on if its caller must give way too", () => {
  const { events, calls, giveTurn } = waiting(CONFLICT);
  giveTurn();
  calls[0]?.(CONFLICT, "undone");
  expect(events).toEqual(["freed", "LOCK_CONFLICT"]);
});

it.each([
  { hasTurn: false, wanted: ["left"] },
  { hasTurn: true, wanted: ["cancelled", "freed"] },
])("frees its place without an answer when its caller leaves: %j", ({ hasTurn, wanted }) => {
  const { run, events, giveTurn } = waiting();
  if (hasTurn) giveTurn();
  run.abandon();
  expect(events).toEqual(wanted);
});

it("frees the object if its token cannot be issued", () => {
  const { events, issueToken, giveTurn } = waiting();
  issueToken.mockImplementation((_object, done) => done(refuse("NO_LEADER", "deposed")));
  giveTurn();
  expect(events).toEqual(["freed", "NO_LEADER"]);
});
