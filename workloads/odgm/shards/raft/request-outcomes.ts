import { assertNever } from "#api/base/index.ts";
import type { RequestOutcome } from "#workloads/core/grid/raft/index.ts";

import { decodeOutcome, type PartitionOutcome } from "./raft-commands.ts";

/** The outcome of a write with a session or an idempotency key, which may be a repetition. */
export function outcomeOf(outcome: RequestOutcome): PartitionOutcome {
  switch (outcome.kind) {
    case "executed":
      return decodeOutcome(outcome.result);
    case "repeated": {
      const then = decodeOutcome(outcome.result);
      return then.kind === "done" ? { ...then, repeated: true } : then;
    }
    case "expired":
      return { kind: "session-expired" };
    case "settled":
      return { kind: "request-settled" };
    case "mismatch":
      return { kind: "key-reused" };
    case "full":
      return { kind: "window-full" };
    default:
      return assertNever(outcome);
  }
}
