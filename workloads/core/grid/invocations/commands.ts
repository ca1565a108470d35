// The commands that change invocation records, their outcomes, and the encodings of both. One
// release may apply a command that another wrote to the log, so a released kind keeps its number.
import { assert, assertNever } from "#api/base/index.ts";
import type { ByteReader } from "#workloads/core/grid/raft/index.ts";
import { ByteWriter, decodeKind } from "#workloads/core/grid/raft/index.ts";

import type { InvocationHead, InvocationResult, InvocationWork } from "./invocation.ts";
import { readHead, readResult, readWork, writeHead, writeResult, writeWork } from "./invocation.ts";

/** A command for the invocation state machine. All but `sweep` address one invocation by id. */
export type InvocationCommand =
  /**
   * Registers a request with this id. With `work`, the invocation is queued. Without, its first
   * attempt begins, or a new attempt if an earlier synchronous one never ended.
   */
  | ({
      readonly kind: "open";
      readonly id: string;
      readonly work: InvocationWork | undefined;
    } & InvocationHead)
  /** Begins an attempt of a queued invocation. `atMs` is its time in the waiting index. */
  | { readonly kind: "start"; readonly id: string; readonly atMs: number }
  /** Stores the result and ends the invocation, if `attempt` is still its latest attempt. */
  | {
      readonly kind: "end";
      readonly id: string;
      readonly attempt: number;
      readonly result: InvocationResult;
    }
  /**
   * Abandons an attempt that has no result. A synchronous invocation is deleted, so that a retry
   * starts afresh. A queued invocation is left unchanged.
   */
  | { readonly kind: "drop"; readonly id: string; readonly attempt: number }
  /** Deletes a batch of expired records. Every other command does this too, as a side effect. */
  | { readonly kind: "sweep" };

/** The outcome of applying an {@link InvocationCommand}. */
export type InvocationOutcome =
  /** An attempt has begun. The proposer must call the function and report with this number. */
  | { readonly kind: "begun"; readonly attempt: number }
  /** The invocation was stored in the queue, and the leader will start it. */
  | { readonly kind: "queued" }
  /** The same request is already recorded and was left unchanged; `findInvocation` reads it. */
  | { readonly kind: "known" }
  /** The id is already in use for a request with a different fingerprint. */
  | { readonly kind: "reused" }
  /**
   * The command does not apply, for example because the invocation is gone, has ended, or has a
   * later attempt. The invocation was not changed.
   */
  | { readonly kind: "superseded" }
  /** The `end`, `drop` or `sweep` command was applied. */
  | { readonly kind: "done" };

const COMMANDS = ["open", "start", "end", "drop", "sweep"] as const;
const OUTCOMES = ["begun", "queued", "known", "reused", "superseded", "done"] as const;

/** Encodes an invocation command for the log: one byte for its kind, then its fields. */
export function encodeInvocationCommand(command: InvocationCommand): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(COMMANDS.indexOf(command.kind));
  switch (command.kind) {
    case "open":
      writer.text(command.id);
      writer.varint(command.slot);
      writeHead(writer, command);
      writeWork(writer, command.work);
      break;
    case "start":
      writer.text(command.id);
      writer.varint(command.atMs);
      break;
    case "end":
      writer.text(command.id);
      writer.varint(command.attempt);
      writeResult(writer, command.result);
      break;
    case "drop":
      writer.text(command.id);
      writer.varint(command.attempt);
      break;
    case "sweep":
      break;
    default:
      assertNever(command);
  }
  return writer.finish();
}

/** Decodes an invocation command from the log, and asserts that it is well-formed. */
export function decodeInvocationCommand(bytes: Uint8Array): InvocationCommand {
  return decodeKind(bytes, COMMANDS, readCommand);
}

function readCommand(reader: ByteReader, kind: InvocationCommand["kind"]): InvocationCommand {
  if (kind === "sweep") return { kind };
  const id = reader.text(reader.remaining);
  if (kind === "start") return { kind, id, atMs: reader.varint() };
  if (kind === "open") {
    const slot = reader.varint();
    return { kind, id, slot, ...readHead(reader), work: readWork(reader) };
  }
  const attempt = reader.varint();
  if (kind === "drop") return { kind, id, attempt };
  const result = readResult(reader);
  assert(result !== undefined, "an end with a result");
  return { kind, id, attempt, result };
}

/** Encodes an outcome: one byte for its kind, then the attempt number if it is `begun`. */
export function encodeInvocationOutcome(outcome: InvocationOutcome): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(OUTCOMES.indexOf(outcome.kind));
  if (outcome.kind === "begun") writer.varint(outcome.attempt);
  return writer.finish();
}

/** Decodes the outcome of an invocation command, and asserts that it is well-formed. */
export function decodeInvocationOutcome(bytes: Uint8Array): InvocationOutcome {
  return decodeKind(bytes, OUTCOMES, (reader, kind) =>
    kind === "begun" ? { kind, attempt: reader.varint() } : { kind },
  );
}
