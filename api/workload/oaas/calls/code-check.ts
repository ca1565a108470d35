// The verdict of a replay without effects, as data pods and `oaas check` read it.
import { fromBinary } from "@bufbuild/protobuf";

import { cutText } from "../../../base/index.ts";
import { RunnerVerdictSchema } from "../../../gen/oaas-runner_pb.ts";

/** The time limit of one replay. */
export const CHECK_MS_MAX = 10_000;
/** A runner is a user's code, and its texts go into status. */
const TEXT_LENGTH_MAX = 500;

/** See oaas.RunnerVerdict. */
export interface Verdict {
  readonly mismatch: string;
  readonly decision: string;
}

/** The mismatch of a call whose method is gone, or is no workflow. */
export function removedWorkflowText(method: string): string {
  return `the class has no workflow "${method}" any more: restore it, or cancel the call`;
}

/** Decodes an oaas.RunnerVerdict. Throws if the bytes are malformed. */
export function decodeVerdict(bytes: Uint8Array): Verdict {
  const { mismatch, decision } = fromBinary(RunnerVerdictSchema, bytes);
  return {
    mismatch: cutText(mismatch, TEXT_LENGTH_MAX),
    decision: cutText(decision, TEXT_LENGTH_MAX),
  };
}
