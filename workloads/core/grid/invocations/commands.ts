// What is asked of a partition about an invocation, and what comes of it, as bytes. Written by one
// release and applied by others: a form once released keeps its number.
import { assert, assertNever } from "#api/base/index.ts";
import type { ByteReader } from "#workloads/core/grid/raft/index.ts";
import { ByteWriter, decodeKind } from "#workloads/core/grid/raft/index.ts";

import type { InvocationHead, InvocationResult, InvocationWork } from "./invocation.ts";
import { readHead, readResult, readWork, writeHead, writeResult, writeWork } from "./invocation.ts";

/** What is asked. Every one but `sweep` names the invocation. */
export type InvocationCommand =
  /**
   * A call with this id has come. With `work` no caller waits for it: it is queued. Else it begins,
   * or begins again if the last attempt has not ended.
   */
  | ({
      readonly kind: "open";
      readonly id: string;
      readonly work: InvocationWork | undefined;
    } & InvocationHead)
  /** A member starts the call that was queued at this time. */
  | { readonly kind: "start"; readonly id: string; readonly atMs: number }
  | {
      readonly kind: "end";
      readonly id: string;
      readonly attempt: number;
      readonly result: InvocationResult;
    }
  /** The outcome of this attempt stays unknown: the next call with the id starts afresh. */
  | { readonly kind: "drop"; readonly id: string; readonly attempt: number }
  /** Forgets what has expired; so does every other command, a few at a time. */
  | { readonly kind: "sweep" };

/** What came of it. */
export type InvocationOutcome =
  /** The function is to be called, and the result to be told with this attempt. */
  | { readonly kind: "begun"; readonly attempt: number }
  /** It will be carried out. */
  | { readonly kind: "queued" }
  /** It is here and was not changed: look at it. */
  | { readonly kind: "known" }
  /** The id belongs to another call. */
  | { readonly kind: "reused" }
  /** It is not there, has ended, or a later attempt has begun: nothing was changed. */
  | { readonly kind: "superseded" }
  | { readonly kind: "done" };

const COMMANDS = ["open", "start", "end", "drop", "sweep"] as const;
const OUTCOMES = ["begun", "queued", "known", "reused", "superseded", "done"] as const;

/** Bytes of a command. */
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

/** The inverse; asserts that it is one: it was in the log. */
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

/** Bytes of an outcome. */
export function encodeInvocationOutcome(outcome: InvocationOutcome): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(OUTCOMES.indexOf(outcome.kind));
  if (outcome.kind === "begun") writer.varint(outcome.attempt);
  return writer.finish();
}

/** The inverse; asserts that it is one. */
export function decodeInvocationOutcome(bytes: Uint8Array): InvocationOutcome {
  return decodeKind(bytes, OUTCOMES, (reader, kind) =>
    kind === "begun" ? { kind, attempt: reader.varint() } : { kind },
  );
}
