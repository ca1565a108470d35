// The requests that a client sends to a shard, and the interpretation of the answers.
import { assertNever, utf8Decode, utf8Encode } from "#api/base/index.ts";
import type { MemberId } from "#workloads/core/grid/raft/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import type { RaftShard } from "#workloads/odgm/shards/raft/raft-shard.ts";
import type { ReadRequest, WriteOutcome } from "#workloads/odgm/shards/shard.ts";

import { mismatchOutput, writtenOutput, type ObjectInput, type ObjectOutput } from "./objects.ts";

/** How an attempt ended. */
export type Reply =
  | { readonly kind: "told"; readonly output: ObjectOutput }
  /** The request was certainly not executed. */
  | { readonly kind: "refused"; readonly leader: MemberId | undefined }
  /** The outcome of the attempt will never be known. */
  | { readonly kind: "lost" }
  | { readonly kind: "doubt" };

/** The error reason which means that a write may have been executed, or may still be. */
const DOUBTFUL = "OUTCOME_UNKNOWN";
/** The error codes after which only an earlier attempt can have taken effect. */
const EXPIRED = new Set(["SESSION_EXPIRED", "REQUEST_SETTLED"]);

/**
 * Reads an object as workloads/odgm/serve/listings.ts does, and reads again if the result may be
 * stale. Calls back with undefined if the read is refused.
 */
export function look(
  shard: RaftShard,
  at: { readonly wish: ReadRequest; readonly id: string },
  done: (
    found: { readonly version: number; readonly value: string | undefined } | undefined,
  ) => void,
): void {
  shard.whenReadable(at.wish, (failure, holds) => {
    if (failure !== undefined) {
      done(undefined);
      return;
    }
    let found;
    try {
      found = shard.getValue(at.id, "v");
    } catch {
      // A read of damaged data is refused, and the damage is repaired.
      done(undefined);
      return;
    }
    if (holds?.() === false) {
      look(shard, at, done);
      return;
    }
    const text = found.value === undefined ? undefined : utf8Decode(found.value);
    done({ version: found.version ?? 0, value: text?.split(" ")[0] });
  });
}

/**
 * Returns the leader that this replica knows, or undefined if it leads itself or knows no leader.
 */
export function leaderOf(shard: RaftShard): MemberId | undefined {
  const { lead } = shard;
  return lead.kind === "elsewhere" ? (lead.incarnation as MemberId) : undefined;
}

/** Builds the write for a request, with every value padded by the given number of bytes. */
export function writeOf(
  { id, input }: { readonly id: string; readonly input: ObjectInput },
  padding: number,
): ObjectWrite {
  if (input.kind === "delete") return { kind: "delete", id };
  const text = input.kind === "read" ? "" : input.value;
  const value = utf8Encode(padding === 0 ? text : `${text} ${"x".repeat(padding)}`);
  const check = input.kind === "cas" ? { expectedVersion: input.expected } : {};
  return { kind: "mutate", id, sets: [{ key: "v", value }], deletes: [], create: true, ...check };
}

/** Converts a write's outcome into the reply for the client. */
export function replyOf(outcome: WriteOutcome, shard: RaftShard): Reply {
  switch (outcome.kind) {
    case "done":
      return { kind: "told", output: writtenOutput(outcome.version) };
    case "version-mismatch":
      return { kind: "told", output: mismatchOutput(outcome.actual) };
    case "refused": {
      const { code } = outcome.failure;
      if (code === DOUBTFUL) return { kind: "doubt" };
      return EXPIRED.has(code) ? { kind: "lost" } : { kind: "refused", leader: leaderOf(shard) };
    }
    case "growth-refused":
    case "crdt-merge":
    case "entry-missing":
    case "condition-failed":
      return { kind: "refused", leader: undefined };
    default:
      return assertNever(outcome);
  }
}
