// The commands of a slot move, their outcomes, and the binary encoding of both. Commands are stored
// in logs and exchanged between releases, so a released kind must keep its number.
import { assertNever } from "#api/base/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";

import type { OutgoingMove, OutgoingState, PartHead } from "./ledger.ts";
import { readSpans, writeSpans } from "./ledger.ts";

/** One change to the target's records. Keys omit the shard prefix, which the target adds. */
export type PartChange =
  /** Deletes all records of the object. */
  | { readonly kind: "wipe"; readonly id: string }
  | { readonly kind: "put"; readonly key: Uint8Array; readonly value: Uint8Array }
  /** Appends to a value that was too large for one part. */
  | { readonly kind: "append"; readonly key: Uint8Array; readonly value: Uint8Array }
  /** Deletes a record other than that of an object itself. It needs feature level 7. */
  | { readonly kind: "remove"; readonly key: Uint8Array }
  /** Replaces the record of an object and keeps its entries. It needs feature level 8. */
  | { readonly kind: "replace"; readonly key: Uint8Array; readonly value: Uint8Array };

/** A command that the source or the target partition of a move applies to its state. */
export type MoveCommand =
  /** At the source: starts a new attempt and assigns its number (`chain`). */
  | ({ readonly kind: "begin" } & Pick<OutgoingMove, "id" | "to" | "spans">)
  /** At the source: stops serving the slots, so that no later write changes them. */
  | { readonly kind: "cut-over"; readonly id: number; readonly chain: number }
  /**
   * At the source: serves the slots again after a cut-over. The target must have accepted a part of
   * the attempt `chain`, so that no earlier attempt can activate it, and that attempt must not have
   * sent `arrive`. It needs feature level 12.
   */
  | { readonly kind: "reopen"; readonly id: number; readonly chain: number }
  /**
   * At the target, after the first part of an attempt: deletes one batch of the calls and events
   * that earlier attempts have left. `start` is a key without its shard prefix, or empty for the
   * first batch. It needs feature level 12.
   */
  | {
      readonly kind: "sweep";
      readonly id: number;
      readonly chain: number;
      readonly start: Uint8Array;
    }
  /** At the source: records that the target now serves the slots. */
  | { readonly kind: "activated"; readonly id: number }
  /** At the source: deletes the next batch of objects that have moved away. */
  | { readonly kind: "clean"; readonly id: number }
  /** At the target: stores one part of the copied records. */
  | ({ readonly kind: "take"; readonly changes: readonly PartChange[] } & PartHead)
  /**
   * At the target: starts serving the slots if all `parts` parts of the attempt were received.
   * `term` is the term of the newest fencing token that the source issued for exclusive calls.
   */
  | {
      readonly kind: "arrive";
      readonly id: number;
      readonly chain: number;
      readonly parts: number;
      readonly term: number;
    };

/** The result of applying a {@link MoveCommand}. */
export type MoveOutcome =
  | { readonly kind: "begun"; readonly chain: number; readonly state: OutgoingState }
  | { readonly kind: "done" }
  /** A `clean` command has not reached the end of the shard and must be repeated. */
  | { readonly kind: "more" }
  /** A `sweep` command has not reached the end. `next` is the start of the next one. */
  | { readonly kind: "swept"; readonly next: Uint8Array }
  /** A newer attempt exists or parts are missing, so the source must start a new attempt. */
  | { readonly kind: "superseded" }
  /** The target serves the slots and needs no more parts. */
  | { readonly kind: "arrived" };

const COMMANDS = [
  "begin",
  "cut-over",
  "activated",
  "clean",
  "take",
  "arrive",
  "reopen",
  "sweep",
] as const satisfies readonly MoveCommand["kind"][];
const OUTCOMES = [
  "begun",
  "done",
  "more",
  "superseded",
  "arrived",
  "swept",
] as const satisfies readonly MoveOutcome["kind"][];
const CHANGES = [
  "wipe",
  "put",
  "append",
  "remove",
  "replace",
] as const satisfies readonly PartChange["kind"][];
const STATES: readonly OutgoingState[] = ["copying", "cut-over", "activated", "cleaned"];

/** True if the command can change which slots a partition serves or holds in transit. */
export function changesPlaces(command: MoveCommand): boolean {
  const { kind } = command;
  if (kind === "take") return command.part === 1;
  return kind === "cut-over" || kind === "reopen" || kind === "arrive" || kind === "activated";
}

/** True if the command updates an object in place, which older releases cannot do. */
export function replacesObject(command: MoveCommand): boolean {
  return command.kind === "take" && command.changes.some(({ kind }) => kind === "replace");
}

/** Encodes a command as one byte for its kind, followed by its fields. */
export function encodeMoveCommand(command: MoveCommand): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(COMMANDS.indexOf(command.kind));
  switch (command.kind) {
    case "begin":
      writer.varint(command.id);
      writer.varint(command.to);
      writeSpans(writer, command.spans);
      break;
    case "cut-over":
    case "reopen":
    case "sweep":
      writer.varint(command.id);
      writer.varint(command.chain);
      if (command.kind === "sweep") writer.bytes(command.start);
      break;
    case "activated":
    case "clean":
      writer.varint(command.id);
      break;
    case "take":
      for (const number of [command.id, command.from]) writer.varint(number);
      writeSpans(writer, command.spans);
      for (const number of [command.chain, command.part]) writer.varint(number);
      writer.varint(command.changes.length);
      for (const change of command.changes) writeChange(writer, change);
      break;
    case "arrive":
      for (const number of [command.id, command.chain, command.parts, command.term]) {
        writer.varint(number);
      }
      break;
    default:
      assertNever(command);
  }
  return writer.finish();
}

function writeChange(writer: ByteWriter, change: PartChange): void {
  writer.byte(CHANGES.indexOf(change.kind));
  if (change.kind === "wipe") {
    writer.text(change.id);
    return;
  }
  writer.bytes(change.key);
  if (change.kind !== "remove") writer.bytes(change.value);
}

/** Decodes a command; undefined if malformed. Its keys and values are views into `bytes`. */
export function decodeMoveCommand(bytes: Uint8Array): MoveCommand | undefined {
  const reader = new ByteReader(bytes);
  const kind = COMMANDS[reader.byte()];
  if (kind === undefined) return undefined;
  const command = readCommand(reader, kind);
  return reader.failed || reader.remaining > 0 ? undefined : command;
}

function readCommand(reader: ByteReader, kind: MoveCommand["kind"]): MoveCommand {
  switch (kind) {
    case "begin": {
      const [id, to] = [reader.varint(), reader.varint()];
      return { kind, id, to, spans: readSpans(reader) };
    }
    case "cut-over":
    case "reopen":
      return { kind, id: reader.varint(), chain: reader.varint() };
    case "sweep": {
      const [id, chain] = [reader.varint(), reader.varint()];
      return { kind, id, chain, start: reader.bytes(reader.remaining) };
    }
    case "activated":
    case "clean":
      return { kind, id: reader.varint() };
    case "take": {
      const [id, from] = [reader.varint(), reader.varint()];
      const spans = readSpans(reader);
      const [chain, part] = [reader.varint(), reader.varint()];
      const changes: PartChange[] = [];
      for (let count = reader.varint(); count > 0 && !reader.failed; count -= 1) {
        changes.push(readChange(reader));
      }
      return { kind, id, from, spans, chain, part, changes };
    }
    case "arrive": {
      const [id, chain] = [reader.varint(), reader.varint()];
      return { kind, id, chain, parts: reader.varint(), term: reader.varint() };
    }
  }
}

function readChange(reader: ByteReader): PartChange {
  const kind = CHANGES[reader.byte()];
  if (kind === undefined) reader.fail();
  if (kind === undefined || kind === "wipe") {
    return { kind: "wipe", id: reader.text(reader.remaining) };
  }
  const key = reader.bytes(reader.remaining);
  if (kind === "remove") return { kind, key };
  return { kind, key, value: reader.bytes(reader.remaining) };
}

/** Encodes an outcome as one byte for its kind, followed by its fields. */
export function encodeMoveOutcome(outcome: MoveOutcome): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(OUTCOMES.indexOf(outcome.kind));
  if (outcome.kind === "begun") {
    writer.varint(outcome.chain);
    writer.byte(STATES.indexOf(outcome.state));
  }
  if (outcome.kind === "swept") writer.bytes(outcome.next);
  return writer.finish();
}

/** Decodes an outcome; undefined if the bytes are malformed. */
export function decodeMoveOutcome(bytes: Uint8Array): MoveOutcome | undefined {
  const reader = new ByteReader(bytes);
  const kind = OUTCOMES[reader.byte()];
  if (kind === undefined) return undefined;
  if (kind === "swept") {
    const next = Uint8Array.from(reader.bytes(reader.remaining));
    return reader.failed || reader.remaining > 0 ? undefined : { kind, next };
  }
  if (kind !== "begun") return reader.failed || reader.remaining > 0 ? undefined : { kind };
  const chain = reader.varint();
  const state = STATES[reader.byte()];
  if (state === undefined || reader.failed || reader.remaining > 0) return undefined;
  return { kind, chain, state };
}
