import { fromBinary } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { RunnerAnswerSchema, RunnerCallSchema } from "#api/gen/oaas-runner_pb.ts";

import {
  decodeRunnerAnswer,
  decodeRunnerCall,
  encodeRunnerAnswer,
  encodeRunnerCall,
} from "./runner-call.ts";

const [ONE, TWO] = [Uint8Array.of(1), Uint8Array.of(2, 2)];

it.each([true, false])("the messages are those of the proto file, with %s", (flag) => {
  const call = { request: ONE, state: TWO, isUnsynced: flag, refusal: "why" };
  const callBytes = Uint8Array.from(encodeRunnerCall(call));
  const wantCall = { request: ONE, state: TWO, unsynced: flag, refusal: "why" };
  expect(fromBinary(RunnerCallSchema, callBytes)).toMatchObject(wantCall);
  expect(decodeRunnerCall(callBytes)).toEqual(call);

  const answer = { response: ONE, write: TWO, isRepeatable: flag, isIsolated: !flag };
  const answerBytes = Uint8Array.from(encodeRunnerAnswer(answer));
  const wantAnswer = { response: ONE, write: TWO, repeatable: flag, isolated: !flag };
  expect(fromBinary(RunnerAnswerSchema, answerBytes)).toMatchObject(wantAnswer);
  expect(decodeRunnerAnswer(answerBytes)).toEqual(answer);
});

it("a truncated message is malformed", () => {
  const truncated = Uint8Array.of(0x0a, 5, 1);
  expect([decodeRunnerCall(truncated), decodeRunnerAnswer(truncated)]).toEqual([
    undefined,
    undefined,
  ]);
});
