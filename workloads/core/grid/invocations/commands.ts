// The commands that change invocation records, their outcomes, and the encodings of both. One
// release may apply a command that another wrote to the log, so a released kind keeps its number.
import { assert, assertNever } from "#api/base/index.ts";
import {
  CALL_FORMAT,
  FIRST_CALL_FORMAT,
  SECOND_CALL_FORMAT,
} from "#api/workload/oaas/calls/call-format.ts";
import type { OpenWaits, Suspension } from "#api/workload/oaas/calls/workflows.ts";
import { ByteWriter, decodeKind, type ByteReader } from "#workloads/core/grid/raft/index.ts";
import type { LaterCall } from "#workloads/core/grid/store/index.ts";

import { isScopedId } from "./call-ids.ts";
import type { AttemptFailure, LetterTerms, StoredRefusal } from "./details.ts";
import { detailBitsOf, formatOfDetails, readDetails, writeDetails } from "./details.ts";
import {
  isErasureKind,
  readErasure,
  writeErasure,
  type ErasureCommand,
} from "./erasure-commands.ts";
import type { InvocationHead, InvocationResult, InvocationWork } from "./invocation.ts";
import { readHead, readResult, readWork, writeHead, writeResult, writeWork } from "./invocation.ts";
import type { ReceiptChange } from "./receipts.ts";
import type { RecordedStep } from "./steps.ts";

/** The result of a call that has no record yet, with all that its record needs. */
export interface KeyedResult extends InvocationHead {
  readonly id: string;
  readonly result: InvocationResult;
}

/**
 * A command for the invocation state machine. `admittedBy` is the id of the durable call that holds
 * the object, if that holder lets this call run first. `failure` becomes the call's last error, and
 * `letter` also keeps the call as a dead letter.
 */
export type InvocationCommand =
  | ErasureCommand
  /**
   * Registers a request with this id. With `work`, the invocation is queued. Without, its first
   * attempt begins, or a new attempt if an earlier synchronous one never ended.
   */
  | ({
      readonly kind: "open";
      readonly id: string;
      readonly work: InvocationWork | undefined;
      readonly seed?: string | undefined;
    } & InvocationHead)
  /** Begins an attempt of a queued invocation. `atMs` is its time in the waiting index. */
  | {
      readonly kind: "start";
      readonly id: string;
      readonly atMs: number;
      readonly admittedBy?: string | undefined;
    }
  /** Stores the result and ends the invocation, if `attempt` is still its latest attempt. */
  | {
      readonly kind: "end";
      readonly id: string;
      readonly attempt: number;
      readonly result: InvocationResult;
      readonly admittedBy?: string | undefined;
      readonly failure?: AttemptFailure | undefined;
      readonly letter?: LetterTerms | undefined;
    }
  /**
   * Abandons an attempt that has no result. A synchronous invocation is deleted, so that a retry
   * starts afresh. A queued invocation stays, and only stores `failure`.
   */
  | {
      readonly kind: "drop";
      readonly id: string;
      readonly attempt: number;
      readonly failure?: AttemptFailure | undefined;
    }
  /** Deletes a batch of expired records. Every other command does this too, as a side effect. */
  | { readonly kind: "sweep" }
  /**
   * Stores a call of a durable function, and begins an attempt if `begins` is set. The same request
   * becomes durable if it is pending as an ordinary invocation.
   */
  | ({
      readonly kind: "accept";
      readonly id: string;
      readonly work: InvocationWork;
      readonly seed?: string | undefined;
      readonly depth: number;
      readonly begins: boolean;
      readonly hold?: boolean | undefined;
      readonly workflow?: boolean | undefined;
      readonly admittedBy?: string | undefined;
    } & InvocationHead)
  /** Ends the latest attempt of a durable call without a result, and sets the next due time. */
  | {
      readonly kind: "retry";
      readonly id: string;
      readonly attempt: number;
      readonly dueMs: number;
      /** The call could not be attempted, so the time until `dueMs` is added to its retries. */
      readonly isInterrupted?: boolean;
      /** The attempt had no effects. Frees the object, unless an earlier attempt has kept it. */
      readonly releases?: boolean | undefined;
      readonly failure?: AttemptFailure | undefined;
      /** See `Invocation.revision`. */
      readonly revision?: string | undefined;
    }
  /** Ends the latest attempt of a workflow, which is due again when its wait may be over. */
  | {
      readonly kind: "suspend";
      readonly id: string;
      readonly attempt: number;
      readonly suspension: Omit<Suspension, "open">;
      readonly open?: OpenWaits | undefined;
      /** See `Invocation.revision`. */
      readonly revision?: string | undefined;
    }
  /**
   * Records a step of a durable call, if `attempt` is running and is its latest attempt. `send` is
   * queued only if the step is new.
   */
  | ({
      readonly kind: "step";
      readonly id: string;
      readonly attempt: number;
      readonly send?: LaterCall | undefined;
      /** A further record that is stored first, which saves its commit. */
      readonly earlier?: RecordedStep | undefined;
    } & RecordedStep)
  /** Marks the starts of waits for an attempt that goes on running. */
  | {
      readonly kind: "mark";
      readonly id: string;
      readonly attempt: number;
      readonly open?: OpenWaits | undefined;
    }
  /** Has the end of a pending durable call queue `send`, if the call has this owner. */
  | {
      readonly kind: "subscribe";
      readonly id: string;
      readonly owner?: string | undefined;
      readonly send?: LaterCall | undefined;
    }
  /** Stores the notice `name` of an event at `atMs`, for the workflow that was accepted then. */
  | {
      readonly kind: "notice";
      readonly id: string;
      readonly acceptedAtMs: number;
      readonly name: string;
      readonly atMs: number;
    }
  /** Deletes a durable call whose slot another partition serves; otherwise does nothing. */
  | { readonly kind: "forget"; readonly id: string }
  /**
   * Ends a pending call with CALL_CANCELLED, or makes it due now. Applies only if the call still
   * has this due time and this number of attempts.
   */
  | {
      readonly kind: "cancel" | "hasten";
      readonly id: string;
      readonly attempt: number;
      readonly atMs: number;
      /** A refusal that is stored as the result instead of CALL_CANCELLED. */
      readonly refusal?: StoredRefusal | undefined;
      readonly letter?: LetterTerms | undefined;
    }
  /**
   * Replaces the dead letter `id` with its call, due now. The outcome is `reused` if a later call
   * has taken the id of that call. `isDurable` tells a Basic store which format the call needs.
   */
  | { readonly kind: "revive"; readonly id: string; readonly isDurable: boolean }
  /** Commits a method that began without a command. Its key, if it has one, must be unused. */
  | {
      readonly kind: "finish";
      readonly keyed?: KeyedResult | undefined;
      readonly admittedBy?: string | undefined;
    }
  /** Stores a refusal as the result of an unused key, so that its call can never commit. */
  | ({ readonly kind: "seal" } & KeyedResult)
  /** Ends the pause of the partition, or discards a batch of its calls first; see resume.ts. */
  | { readonly kind: "resume"; readonly discards: boolean }
  /** Deletes or postpones up to RECEIPTS_MAX expired receipts of any slots. */
  | { readonly kind: "receipts"; readonly receipts: readonly ReceiptChange[] }
  /** Replaces objects of any slots; `data` is an encoded `ReplaceCommand`. */
  | { readonly kind: "replace"; readonly data: Uint8Array }
  /** Deletes those of these records that a move has left behind. */
  | {
      readonly kind: "discard";
      readonly records: readonly { readonly kind: number; readonly name: string }[];
    };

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
  /** A command without an outcome of its own was applied. */
  | { readonly kind: "done" }
  /** The result of `runReplace`. */
  | { readonly kind: "replaced"; readonly verdicts: Uint8Array }
  /** The step was not recorded, because the call has reached the limits of its steps. */
  | { readonly kind: "steps-full" }
  /** The workflow was not stored, because its object has the most that it may have. */
  | { readonly kind: "workflows-full" }
  /**
   * Another call holds the object. Nothing was changed, except that `accept` has stored its call.
   */
  | { readonly kind: "held" };

const DURABLE_COMMANDS = ["accept", "retry", "step", "forget"] as const;
const STEERING_COMMANDS = ["cancel", "hasten", "revive"] as const;
const CALL_FORMAT_COMMANDS = ["finish", "seal", "receipts", "discard", "suspend"] as const;
const COMMANDS = [
  "open",
  "start",
  "end",
  "drop",
  "sweep",
  ...DURABLE_COMMANDS,
  ...STEERING_COMMANDS,
  ...CALL_FORMAT_COMMANDS,
  "mark",
  "subscribe",
  "notice",
  "replace",
  "resume",
  "erase",
  "release",
  "scrub",
] as const;
const OUTCOMES = [
  "begun",
  "queued",
  "known",
  "reused",
  "superseded",
  "done",
  "steps-full",
  "held",
  "workflows-full",
  "replaced",
] as const;

/** Whether only releases that know durable functions can apply this command. */
export function isDurableCommand({ kind }: InvocationCommand): boolean {
  return DURABLE_COMMANDS.some((durable) => durable === kind);
}

/** Whether only releases that can cancel and retry stored calls can apply this command. */
export function isSteeringCommand({ kind }: InvocationCommand): boolean {
  return STEERING_COMMANDS.some((steering) => steering === kind);
}

/** The oldest call format whose releases can apply this command. */
export function formatOfCommand(command: InvocationCommand): number {
  const number = COMMANDS.indexOf(command.kind);
  if (number > COMMANDS.indexOf("suspend")) return CALL_FORMAT;
  const isSecond =
    number >= COMMANDS.indexOf("finish") || ("id" in command && isScopedId(command.id));
  const least = isSecond ? SECOND_CALL_FORMAT : FIRST_CALL_FORMAT;
  return Math.max(least, formatOfDetails(detailBitsOf(command)));
}

/** Encodes an invocation command for the log: one byte for its kind, then its fields. */
export function encodeInvocationCommand(command: InvocationCommand): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(COMMANDS.indexOf(command.kind));
  if (isErasure(command)) writeErasure(writer, command);
  else writeFields(writer, command);
  if (command.kind === "finish") {
    const { keyed, admittedBy } = command;
    writeDetails(writer, { origin: keyed?.origin, owner: keyed?.owner, admittedBy });
  } else writeDetails(writer, command);
  return writer.finishShortLived();
}

/** Whether the command is one of erasure. */
export function isErasure(command: InvocationCommand): command is ErasureCommand {
  return isErasureKind(command.kind);
}

function writeFields(
  writer: ByteWriter,
  command: Exclude<InvocationCommand, ErasureCommand>,
): void {
  if ("id" in command) writer.text(command.id);
  switch (command.kind) {
    case "open":
    case "accept":
      writeNewCall(writer, command);
      break;
    case "start":
      writer.varint(command.atMs);
      break;
    case "end":
      writer.varint(command.attempt);
      writeResult(writer, command.result);
      break;
    case "notice":
      writer.varint(command.acceptedAtMs);
      writer.varint(command.atMs);
      writer.text(command.name);
      break;
    case "mark":
    case "drop":
    case "suspend":
      writer.varint(command.attempt);
      break;
    case "retry":
      writer.varint(command.attempt);
      writer.varint(command.dueMs);
      writer.byte(command.isInterrupted === true ? 1 : 0);
      break;
    case "step":
      writer.varint(command.attempt);
      writer.text(command.name);
      writer.bytes(command.result);
      break;
    case "cancel":
    case "hasten":
      writer.varint(command.attempt);
      writer.varint(command.atMs);
      break;
    case "resume":
      writer.byte(command.discards ? 1 : 0);
      break;
    case "revive":
      writer.byte(command.isDurable ? 1 : 0);
      break;
    case "finish":
      writer.byte(command.keyed === undefined ? 0 : 1);
      if (command.keyed === undefined) break;
      writer.text(command.keyed.id);
      writeKeyed(writer, command.keyed);
      break;
    case "seal":
      writeKeyed(writer, command);
      break;
    case "replace":
    case "receipts":
    case "discard":
      writeBatch(writer, command);
      break;
    case "subscribe":
    case "forget":
    case "sweep":
      break;
    default:
      assertNever(command);
  }
}

function writeNewCall(
  writer: ByteWriter,
  command: Extract<InvocationCommand, { kind: "accept" | "open" }>,
): void {
  writer.varint(command.slot);
  writeHead(writer, command);
  writeWork(writer, command.work);
  if (command.kind === "open") return;
  writer.varint(command.depth);
  writer.byte(command.begins ? 1 : 0);
}

function writeKeyed(writer: ByteWriter, keyed: KeyedResult): void {
  writer.varint(keyed.slot);
  writeHead(writer, keyed);
  writeResult(writer, keyed.result);
}

function readKeyed(reader: ByteReader): KeyedResult {
  const id = reader.text(reader.remaining);
  const slot = reader.varint();
  const { fingerprint, fn, object, ttlMs } = readHead(reader);
  const result = readResult(reader);
  assert(result !== undefined, "a key with a result");
  return { id, slot, fingerprint, fn, object, ttlMs, result };
}

type BatchCommand = Extract<InvocationCommand, { kind: "receipts" | "discard" | "replace" }>;

function writeBatch(writer: ByteWriter, command: BatchCommand): void {
  if (command.kind === "replace") {
    writer.bytes(command.data);
    return;
  }
  if (command.kind === "discard") {
    for (const { kind, name } of command.records) {
      writer.byte(kind);
      writer.text(name);
    }
    return;
  }
  for (const { id, atMs, untilMs = 0 } of command.receipts) {
    writer.text(id);
    writer.varint(atMs);
    writer.varint(untilMs);
  }
}

function readBatch(reader: ByteReader, kind: BatchCommand["kind"]): BatchCommand {
  if (kind === "replace") return { kind, data: reader.bytes(reader.remaining) };
  const text = (): string => reader.text(reader.remaining);
  const all = <T>(read: () => T): readonly T[] => {
    const items: T[] = [];
    while (reader.remaining > 0 && !reader.failed) items.push(read());
    return items;
  };
  if (kind === "discard")
    return { kind, records: all(() => ({ kind: reader.byte(), name: text() })) };
  const receipts = all(() => {
    const [id, atMs, untilMs] = [text(), reader.varint(), reader.varint()];
    return untilMs === 0 ? { id, atMs } : { id, atMs, untilMs };
  });
  return { kind, receipts };
}

/** Decodes an invocation command from the log, and asserts that it is well-formed. */
export function decodeInvocationCommand(bytes: Uint8Array): InvocationCommand {
  return decodeKind(bytes, COMMANDS, readCommand);
}

function readCommand(reader: ByteReader, kind: InvocationCommand["kind"]): InvocationCommand {
  if (kind === "sweep") return { kind };
  if (kind === "suspend") {
    const [id, attempt] = [reader.text(reader.remaining), reader.varint()];
    const { suspension, open, revision } = readDetails(reader);
    assert(suspension !== undefined, "a suspension with its wait");
    return { kind, id, attempt, suspension, open, revision };
  }
  if (kind !== "finish") return Object.assign(readFields(reader, kind), readDetails(reader));
  const keyed = reader.bool() ? readKeyed(reader) : undefined;
  const { origin, owner, admittedBy } = readDetails(reader);
  return { kind, keyed: keyed && Object.assign(keyed, { origin, owner }), admittedBy };
}

function readFields(
  reader: ByteReader,
  kind: Exclude<InvocationCommand["kind"], "finish" | "suspend" | "sweep">,
): InvocationCommand {
  if (kind === "receipts" || kind === "discard" || kind === "replace")
    return readBatch(reader, kind);
  if (kind === "resume") return { kind, discards: reader.bool() };
  if (isErasureKind(kind)) return readErasure(reader, kind);
  if (kind === "seal") return { kind, ...readKeyed(reader) };
  const id = reader.text(reader.remaining);
  if (kind === "start") return { kind, id, atMs: reader.varint() };
  if (kind === "forget" || kind === "subscribe") return { kind, id };
  if (kind === "notice") {
    const [acceptedAtMs, atMs] = [reader.varint(), reader.varint()];
    return { kind, id, acceptedAtMs, atMs, name: reader.text(reader.remaining) };
  }
  if (kind === "revive") return { kind, id, isDurable: reader.bool() };
  if (kind === "open" || kind === "accept") {
    const head = { id, slot: reader.varint(), ...readHead(reader) };
    const work = readWork(reader);
    if (kind === "open") return { kind, ...head, work };
    assert(work !== undefined, "a durable call with its request");
    return { kind, ...head, work, depth: reader.varint(), begins: reader.bool() };
  }
  const attempt = reader.varint();
  if (kind === "drop" || kind === "mark") return { kind, id, attempt };
  if (kind === "cancel" || kind === "hasten") return { kind, id, attempt, atMs: reader.varint() };
  if (kind === "retry") {
    return { kind, id, attempt, dueMs: reader.varint(), isInterrupted: reader.bool() };
  }
  if (kind === "step") {
    const name = reader.text(reader.remaining);
    return { kind, id, attempt, name, result: reader.bytes(reader.remaining) };
  }
  const result = readResult(reader);
  assert(result !== undefined, "an end with a result");
  return { kind, id, attempt, result };
}

/** Encodes an outcome: one byte for its kind, then its fields. */
export function encodeInvocationOutcome(outcome: InvocationOutcome): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(OUTCOMES.indexOf(outcome.kind));
  if (outcome.kind === "begun") writer.varint(outcome.attempt);
  if (outcome.kind === "replaced") writer.bytes(outcome.verdicts);
  return writer.finish();
}

/** Decodes the outcome of an invocation command, and asserts that it is well-formed. */
export function decodeInvocationOutcome(bytes: Uint8Array): InvocationOutcome {
  return decodeKind(bytes, OUTCOMES, (reader, kind) => {
    if (kind === "replaced") return { kind, verdicts: reader.bytes(reader.remaining) };
    return kind === "begun" ? { kind, attempt: reader.varint() } : { kind };
  });
}
