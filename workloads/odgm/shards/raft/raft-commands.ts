// Encodes the commands that a Raft partition logs, and their outcomes. One release writes them and
// others apply them, so a released form keeps its number.
//
//   command  | kind u8 | ... |
//   outcome  | kind u8 | ... |    also what a session or key remembers
import { assert, assertNever, type Rope } from "#api/base/index.ts";
import {
  CALL_FORMAT,
  FIRST_CALL_FORMAT,
  SECOND_CALL_FORMAT,
} from "#api/workload/oaas/calls/call-format.ts";
import type { ExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import type { OutboxCommand } from "#workloads/core/grid/events/index.ts";
import { decodeOutboxCommand, encodeOutboxCommand } from "#workloads/core/grid/events/index.ts";
import type { ErasedReason, InvocationOutcome } from "#workloads/core/grid/invocations/index.ts";
import {
  decodeInvocationCommand,
  decodeInvocationOutcome,
  encodeInvocationCommand,
  encodeInvocationOutcome,
  isDurableCommand,
  isSteeringCommand,
} from "#workloads/core/grid/invocations/index.ts";
import type { ByteReader, RequestIdentity } from "#workloads/core/grid/raft/index.ts";
import type { MoveCommand, MoveOutcome } from "#workloads/core/grid/moves/index.ts";
import {
  decodeMoveCommand,
  decodeMoveOutcome,
  encodeMoveCommand,
  encodeMoveOutcome,
} from "#workloads/core/grid/moves/index.ts";
import { ByteWriter, decodeKind } from "#workloads/core/grid/raft/index.ts";
import type { Entry, ObjectWrite, WriteTerms } from "#workloads/core/grid/store/index.ts";

import { formatOfProposal, isErasing } from "../erasure.ts";
import type { InvocationProposal } from "../invocations.ts";
import type { PurgeBatch } from "../purge.ts";
import { encodePurge, encodeTexts, readPurge, readTexts } from "./purge-command.ts";
import { encodeTerms, readTerms } from "./write-terms.ts";

/** A write with its identity and options. */
export interface WriteCommand {
  readonly kind: "write";
  readonly write: ObjectWrite;
  readonly identity: RequestIdentity | undefined;
  readonly token: ExclusiveToken | undefined;
}

/** The conditions of a commit under a lease. They replace the check of its token. */
export interface LeaseFence {
  /** The Raft term in which the lease was taken. The entry must have this term. */
  readonly term: number;
  /** The object's token after the predecessors. Each commit under a lease advances it. */
  readonly after: ExclusiveToken;
  /** The leader's applied index when it found no record of the key; see decided-keys.ts. */
  readonly unusedAt?: number | undefined;
}

/** An invocation command as it is logged. */
export interface LoggedProposal extends InvocationProposal {
  readonly fence?: LeaseFence | undefined;
}

/** A command that is proposed to a partition. */
export type PartitionCommand =
  | WriteCommand
  | ({ readonly kind: "invocation" } & LoggedProposal)
  | { readonly kind: "open-session" | "close-session"; readonly session: string }
  /** A new token for an exclusive call of this object. */
  | { readonly kind: "token"; readonly id: string }
  /** A step of a slot move. */
  | { readonly kind: "move"; readonly command: MoveCommand }
  /**
   * Sets the times of objects, sessions and keys back to the time of this command. Implies
   * `store-keys`.
   */
  | { readonly kind: "rewind" }
  /** Idempotency keys are read from the store from now on. */
  | { readonly kind: "store-keys" }
  /** Tombstones and tokens are replaced by floors, and expired keys are removed. */
  | { readonly kind: "purge"; readonly batch: PurgeBatch }
  /** One step towards the indexes with these contents. */
  | { readonly kind: "index"; readonly wanted: readonly string[] }
  /** Advances the partition's time, and removes up to `limit` expired objects. */
  | { readonly kind: "expire"; readonly limit: number };

/** The outcome of a command. */
export type PartitionOutcome =
  | { readonly kind: "done"; readonly version: number; readonly repeated: boolean }
  | { readonly kind: "version-mismatch"; readonly expected: number; readonly actual: number }
  | { readonly kind: "crdt-merge" | "entry-missing" | "condition-failed"; readonly key: string }
  | { readonly kind: "token"; readonly token: ExclusiveToken }
  /** Not executed, because the object's slot has moved to `partition`. */
  | { readonly kind: "moved"; readonly partition: number }
  /** Not executed, because the object's slot is still arriving here. */
  | { readonly kind: "moving" }
  | { readonly kind: "move"; readonly outcome: MoveOutcome }
  | { readonly kind: "invocation"; readonly outcome: InvocationOutcome }
  | { readonly kind: "expired" }
  /** Not executed; {@link RequestOutcome} explains the reasons. */
  | {
      readonly kind:
        | "session-expired"
        | "request-settled"
        | "key-reused"
        | "window-full"
        | ErasedReason
        | "token-stale";
    };

/** The feature level required for purges and for the part of a move with the version floor. */
export const PURGE_LEVEL = 12;

/**
 * The feature level from which each kind of command may be proposed, so that a release that cannot
 * read it never finds it in its log. Its effects on the state are safe too, because a member below
 * the group's level takes no snapshots.
 */
export const COMMAND_LEVELS: Readonly<Record<PartitionCommand["kind"], number>> = {
  write: 1,
  "open-session": 1,
  "close-session": 1,
  token: 1,
  move: 5,
  invocation: 4,
  expire: 4,
  rewind: 12,
  purge: PURGE_LEVEL,
  "store-keys": PURGE_LEVEL,
  index: 12,
};

/** The feature level that a write with terms needs; see {@link COMMAND_LEVELS}. */
const TERMS_LEVEL = 4;

/** The feature level that a write which queues calls needs; see {@link COMMAND_LEVELS}. */
const LATER_LEVEL = 6;

/** The feature level required for the parts of a restore that discard objects or carry calls. */
export const REPLACE_LEVEL = 7;

/** The feature level required for the commands and records of durable calls. */
export const DURABLE_LEVEL = 8;

/** The feature level required for the parts of a move that update a large object in place. */
export const IN_PLACE_LEVEL = 8;

/** The feature level required for a write with conditions on entries. */
export const CONDITIONS_LEVEL = 9;

/** The feature level required for the commands that cancel and retry calls and events. */
export const STEERING_LEVEL = 10;

/** The feature level required for leases and for the commands and records of call format 2. */
export const CALL_FORMAT_LEVEL = 11;

/** The feature level required for moves that mirror calls, with their `sweep` and `reopen`. */
export const MIRROR_LEVEL = 12;

/** The feature level required for the commands and records of call format 3. */
const THIRD_FORMAT_LEVEL = 13;

/** The feature level with which a group records that it uses this call format. */
export function levelOfFormat(format: number): number {
  if (format > SECOND_CALL_FORMAT) return THIRD_FORMAT_LEVEL;
  return format > FIRST_CALL_FORMAT ? CALL_FORMAT_LEVEL : 0;
}

/** The call format to which a feature level belongs. */
export function formatOfLevel(level: number): number {
  if (level >= THIRD_FORMAT_LEVEL) return CALL_FORMAT;
  return level >= CALL_FORMAT_LEVEL ? SECOND_CALL_FORMAT : FIRST_CALL_FORMAT;
}

/** The feature level that this proposal and its effects need; see {@link COMMAND_LEVELS}. */
export function levelOfProposal(proposal: InvocationProposal): number {
  const { command, effects, outbox = [] } = proposal;
  const format = formatOfProposal(proposal);
  if (format > FIRST_CALL_FORMAT) return levelOfFormat(format);
  if (isSteeringCommand(command)) return STEERING_LEVEL;
  if (isDurableCommand(command) || outbox.length > 0) return DURABLE_LEVEL;
  return Math.max(COMMAND_LEVELS.invocation, ...(effects?.writes ?? []).map(levelOf));
}

/** The feature level that this write needs; see {@link COMMAND_LEVELS}. */
export function levelOf(write: ObjectWrite): number {
  const terms = termsOf(write);
  if (terms === undefined) return COMMAND_LEVELS.write;
  if (terms.conditions !== undefined) return CONDITIONS_LEVEL;
  return terms.later === undefined ? TERMS_LEVEL : LATER_LEVEL;
}

/** A write with terms has its own command number, and its terms are encoded before the write. */
const TERMED = "termed-write";
const COMMANDS = [
  "write",
  "open-session",
  "close-session",
  "token",
  "move",
  "invocation",
  TERMED,
  "expire",
  "rewind",
  "purge",
  "store-keys",
  "index",
] as const;
const OUTCOMES = [
  "done",
  "version-mismatch",
  "crdt-merge",
  "token",
  "session-expired",
  "request-settled",
  "key-reused",
  "window-full",
  "token-stale",
  "moved",
  "moving",
  "move",
  "entry-missing",
  "invocation",
  "expired",
  "condition-failed",
  "ERASED",
  "RESULT_ERASED",
] as const;

const HAS_EFFECTS = 1;
const HAS_OUTBOX = 2;
const HAS_FENCE = 4;
/** The sequence that no token has. */
const NO_TOKEN = 0;

const MUTATES = 1;
const HAS_VERSION = 2;
const HAS_EVENT = 4;
const CREATES = 8;
/** The same bit in a deletion. */
const ERASES = 8;
const REFUSES_CRDT = 16;
const IN_SESSION = 32;
const HAS_KEY = 64;
const HAS_TOKEN = 128;

/** Encodes a command. Large values are referenced, not copied. */
export function encodeCommand(command: PartitionCommand): Rope {
  const writer = new ByteWriter();
  const terms = command.kind === "write" ? termsOf(command.write) : undefined;
  writer.byte(terms === undefined ? COMMANDS.indexOf(command.kind) : COMMANDS.indexOf(TERMED));
  if (terms !== undefined) encodeTerms(writer, terms);
  switch (command.kind) {
    case "write":
      encodeWrite(writer, command);
      break;
    case "open-session":
    case "close-session":
      writer.text(command.session);
      break;
    case "rewind":
    case "store-keys":
      break;
    case "token":
      writer.text(command.id);
      break;
    case "move":
      writer.bytes(encodeMoveCommand(command.command));
      break;
    case "invocation":
      encodeAsk(writer, command);
      break;
    case "expire":
      writer.varint(command.limit);
      break;
    case "purge":
      encodePurge(writer, command.batch);
      break;
    case "index":
      encodeTexts(writer, command.wanted);
      break;
    default:
      assertNever(command);
  }
  return writer.finishRope();
}

/**
 * Decodes a command, whose values are views into the bytes. The bytes come from the log, so they
 * are asserted to be valid.
 */
export function decodeCommand(bytes: Uint8Array): PartitionCommand {
  return decodeKind(bytes, COMMANDS, readCommand);
}

/** Whether the bytes are a write that sets or deletes single entries. Decodes nothing. */
export function isMutationCommand(bytes: Uint8Array): boolean {
  const kind = COMMANDS[bytes[0] ?? 0];
  return kind === TERMED || (kind === "write" && ((bytes[1] ?? 0) & MUTATES) > 0);
}

function readCommand(reader: ByteReader, kind: (typeof COMMANDS)[number]): PartitionCommand {
  switch (kind) {
    case "write":
      return decodeWrite(reader, undefined);
    case TERMED:
      return decodeWrite(reader, readTerms(reader));
    case "expire":
      return { kind, limit: reader.varint() };
    case "purge":
      return { kind, batch: readPurge(reader) };
    case "index":
      return { kind, wanted: readTexts(reader) };
    case "open-session":
    case "close-session":
      return { kind, session: readText(reader) };
    case "rewind":
    case "store-keys":
      return { kind };
    case "token":
      return { kind, id: readText(reader) };
    case "move": {
      const command = decodeMoveCommand(reader.bytes(reader.remaining));
      assert(command !== undefined, "a move that this release knows");
      return { kind, command };
    }
    case "invocation":
      return decodeAsk(reader);
  }
}

/** The terms of a write that has some. */
export function termsOf(write: ObjectWrite): WriteTerms | undefined {
  return write.kind === "mutate" ? write.terms : undefined;
}

function encodeAsk(writer: ByteWriter, ask: LoggedProposal): void {
  const { command, place, effects, fence, outbox = [] } = ask;
  writer.bytes(encodeInvocationCommand(command));
  writer.text(place);
  writer.byte(
    (effects === undefined ? 0 : HAS_EFFECTS) |
      (outbox.length === 0 ? 0 : HAS_OUTBOX) |
      (fence === undefined ? 0 : HAS_FENCE),
  );
  if (outbox.length > 0) writer.varint(outbox.length);
  for (const one of outbox) writer.bytes(encodeOutboxCommand(one));
  if (effects === undefined) return;
  const { writes, token, depth } = effects;
  // No release reads the token of a fenced command, so its place can carry `unusedAt`.
  const { unusedAt } = fence ?? {};
  encodeToken(writer, unusedAt === undefined ? token : { term: unusedAt, sequence: NO_TOKEN });
  writer.varint(depth);
  writer.varint(writes.length);
  for (const write of writes) {
    const terms = termsOf(write);
    writer.byte(terms === undefined ? 0 : 1);
    if (terms !== undefined) encodeTerms(writer, terms);
    encodeWrite(writer, { kind: "write", write, identity: undefined, token: undefined });
  }
  if (fence === undefined) return;
  writer.varint(fence.term);
  encodeToken(writer, fence.after);
}

function decodeAsk(reader: ByteReader): PartitionCommand {
  const kind = "invocation";
  const command = decodeInvocationCommand(reader.bytes(reader.remaining));
  const place = readText(reader);
  const flags = reader.byte();
  const outbox = (flags & HAS_OUTBOX) > 0 ? readOutbox(reader) : undefined;
  if ((flags & HAS_EFFECTS) === 0) return { kind, command, place, outbox };
  const token = readToken(reader);
  const depth = reader.varint();
  const writes: ObjectWrite[] = [];
  for (let count = reader.varint(); count > 0 && !reader.failed; count -= 1) {
    const terms = reader.bool() ? readTerms(reader) : undefined;
    writes.push(decodeWrite(reader, terms).write);
  }
  const fence = (flags & HAS_FENCE) > 0 ? readFence(reader, token) : undefined;
  return { kind, command, place, effects: { writes, token, depth }, fence, outbox };
}

function readFence(reader: ByteReader, token: ExclusiveToken): LeaseFence {
  const unusedAt = token.sequence === NO_TOKEN ? token.term : undefined;
  return { term: reader.varint(), after: readToken(reader), unusedAt };
}

function readOutbox(reader: ByteReader): readonly OutboxCommand[] {
  const commands: OutboxCommand[] = [];
  for (let count = reader.varint(); count > 0 && !reader.failed; count -= 1) {
    const command = decodeOutboxCommand(reader.bytes(reader.remaining));
    assert(command !== undefined, "a command of events that this release knows");
    commands.push(command);
  }
  return commands;
}

function encodeWrite(writer: ByteWriter, command: WriteCommand): void {
  const { write, identity, token } = command;
  const isMutation = write.kind === "mutate";
  writer.byte(
    (isMutation ? MUTATES : 0) |
      (write.expectedVersion === undefined ? 0 : HAS_VERSION) |
      (isMutation && write.event !== undefined ? HAS_EVENT : 0) |
      (isMutation && write.create ? CREATES : 0) |
      (isErasing(write) ? ERASES : 0) |
      (isMutation && write.refuseCrdtMerge === true ? REFUSES_CRDT : 0) |
      (identity?.kind === "session" ? IN_SESSION : 0) |
      (identity?.kind === "key" ? HAS_KEY : 0) |
      (token === undefined ? 0 : HAS_TOKEN),
  );
  writer.text(write.id);
  if (write.expectedVersion !== undefined) writer.varint(write.expectedVersion);
  if (isMutation) {
    writer.varint(write.sets.length);
    for (const { key, value } of write.sets) {
      writer.text(key);
      writer.bytes(value);
    }
    writer.varint(write.deletes.length);
    for (const key of write.deletes) writer.text(key);
    if (write.event !== undefined) writer.bytes(write.event);
  }
  if (identity !== undefined) encodeIdentity(writer, identity);
  if (token !== undefined) encodeToken(writer, token);
}

function decodeWrite(reader: ByteReader, terms: WriteTerms | undefined): WriteCommand {
  const flags = reader.byte();
  const id = readText(reader);
  const expectedVersion = (flags & HAS_VERSION) > 0 ? reader.varint() : undefined;
  const write: Draft<ObjectWrite> =
    (flags & MUTATES) > 0
      ? readMutation(reader, flags, id)
      : { kind: "delete", id, ...((flags & ERASES) > 0 && { erases: true }) };
  if (expectedVersion !== undefined) write.expectedVersion = expectedVersion;
  if (terms !== undefined && write.kind === "mutate") write.terms = terms;
  const identity = (flags & (IN_SESSION | HAS_KEY)) > 0 ? readIdentity(reader, flags) : undefined;
  const token = (flags & HAS_TOKEN) > 0 ? readToken(reader) : undefined;
  return { kind: "write", write, identity, token };
}

/** A write that is being decoded. Spreading its optional fields would cost more than the rest. */
type Draft<Write> = { -readonly [Name in keyof Write]: Write[Name] };

function readMutation(reader: ByteReader, flags: number, id: string): Draft<ObjectWrite> {
  const sets: Entry[] = [];
  for (let count = reader.varint(); count > 0 && !reader.failed; count -= 1) {
    const key = readText(reader);
    sets.push({ key, value: reader.bytes(reader.remaining) });
  }
  const deletes: string[] = [];
  for (let count = reader.varint(); count > 0 && !reader.failed; count -= 1) {
    deletes.push(readText(reader));
  }
  const create = (flags & CREATES) > 0;
  const write: Draft<ObjectWrite> = { kind: "mutate", id, sets, deletes, create };
  if ((flags & HAS_EVENT) > 0) write.event = reader.bytes(reader.remaining);
  if ((flags & REFUSES_CRDT) > 0) write.refuseCrdtMerge = true;
  return write;
}

function encodeIdentity(writer: ByteWriter, identity: RequestIdentity): void {
  if (identity.kind === "session") {
    writer.text(identity.session);
    writer.varint(identity.sequence);
    writer.varint(identity.settledBelow);
  } else {
    writer.text(identity.key);
    writer.text(identity.fingerprint);
    writer.varint(identity.slot);
  }
}

function readIdentity(reader: ByteReader, flags: number): RequestIdentity {
  if ((flags & IN_SESSION) > 0) {
    const session = readText(reader);
    const sequence = reader.varint();
    return { kind: "session", session, sequence, settledBelow: reader.varint() };
  }
  const key = readText(reader);
  const fingerprint = readText(reader);
  return { kind: "key", key, fingerprint, slot: reader.varint() };
}

/** Encodes an exclusive token. */
export function encodeToken(writer: ByteWriter, token: ExclusiveToken): void {
  writer.varint(token.term);
  writer.varint(token.sequence);
}

/** Decodes an exclusive token. */
export function readToken(reader: ByteReader): ExclusiveToken {
  const term = reader.varint();
  return { term, sequence: reader.varint() };
}

/** Encodes the outcome of a command. */
export function encodeOutcome(outcome: PartitionOutcome): Uint8Array {
  return outcome.kind === "invocation" && outcome.outcome.kind === "done"
    ? CALL_DONE_BYTES
    : encodeAnyOutcome(outcome);
}

/** The outcome of nearly every command of a call. */
const CALL_DONE: PartitionOutcome = { kind: "invocation", outcome: { kind: "done" } };
const CALL_DONE_BYTES = encodeAnyOutcome(CALL_DONE).slice();

function encodeAnyOutcome(outcome: PartitionOutcome): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(OUTCOMES.indexOf(outcome.kind));
  switch (outcome.kind) {
    case "done":
      writer.varint(outcome.version);
      writer.byte(outcome.repeated ? 1 : 0);
      break;
    case "version-mismatch":
      writer.varint(outcome.expected);
      writer.varint(outcome.actual);
      break;
    case "crdt-merge":
    case "entry-missing":
    case "condition-failed":
      writer.text(outcome.key);
      break;
    case "token":
      encodeToken(writer, outcome.token);
      break;
    case "moved":
      writer.varint(outcome.partition);
      break;
    case "move":
      writer.bytes(encodeMoveOutcome(outcome.outcome));
      break;
    case "invocation":
      writer.bytes(encodeInvocationOutcome(outcome.outcome));
      // No session remembers this kind.
      return writer.finishShortLived();
    case "moving":
    case "expired":
    case "session-expired":
    case "request-settled":
    case "key-reused":
    case "window-full":
    case "ERASED":
    case "RESULT_ERASED":
    case "token-stale":
      break;
    default:
      assertNever(outcome);
  }
  return writer.finish();
}

/** Decodes an outcome. Asserts that it is valid, because this program has encoded it. */
export function decodeOutcome(bytes: Uint8Array): PartitionOutcome {
  return bytes === CALL_DONE_BYTES ? CALL_DONE : decodeKind(bytes, OUTCOMES, readOutcome);
}

function readOutcome(reader: ByteReader, kind: PartitionOutcome["kind"]): PartitionOutcome {
  switch (kind) {
    case "done": {
      const version = reader.varint();
      return { kind, version, repeated: reader.bool() };
    }
    case "version-mismatch": {
      const expected = reader.varint();
      return { kind, expected, actual: reader.varint() };
    }
    case "crdt-merge":
    case "entry-missing":
    case "condition-failed":
      return { kind, key: readText(reader) };
    case "token":
      return { kind, token: readToken(reader) };
    case "moved":
      return { kind, partition: reader.varint() };
    case "move": {
      const moved = decodeMoveOutcome(reader.bytes(reader.remaining));
      assert(moved !== undefined, "an outcome of a move that this release knows");
      return { kind, outcome: moved };
    }
    case "invocation":
      return { kind, outcome: decodeInvocationOutcome(reader.bytes(reader.remaining)) };
    case "moving":
    case "expired":
    case "session-expired":
    case "request-settled":
    case "key-reused":
    case "window-full":
    case "ERASED":
    case "RESULT_ERASED":
    case "token-stale":
      return { kind };
  }
}

function readText(reader: ByteReader): string {
  return reader.text(reader.remaining);
}
