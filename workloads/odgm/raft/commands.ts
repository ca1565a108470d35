// The data of an entry of kind command: all commands that were proposed for the group in one turn,
// and the wall clock of their proposer. One entry for many commands costs one record of the log
// and one decision of the group.
//
//   | version u8 | time varint | count varint | { bytes } |
import type { Rope } from "#api/base/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";

/** The maximum size of one command's data, in bytes. */
export const COMMAND_BYTES_MAX = 1 << 20;

const VERSION = 1;
/** Estimated bytes for the version, time and count, and for a typical command. */
const HEAD_BYTES = 20;
const COMMAND_BYTES = 192;

/** The content of one log entry: a time and a batch of commands. */
export interface CommandBatch {
  readonly timeMs: number;
  readonly commands: readonly Uint8Array[];
}

/**
 * Encodes such an entry into a single array, because the entry stays in memory and is sent to other
 * members from there.
 */
export function encodeCommands(batch: {
  readonly timeMs: number;
  readonly commands: readonly (Uint8Array | Rope)[];
}): Uint8Array {
  const writer = new ByteWriter(HEAD_BYTES + batch.commands.length * COMMAND_BYTES);
  writer.byte(VERSION);
  writer.varint(Math.max(0, Math.floor(batch.timeMs)));
  writer.varint(batch.commands.length);
  for (const command of batch.commands) writer.bytes(command);
  return writer.finish();
}

/** Decodes exactly one batch, or returns undefined. The commands are views into `data`. */
export function decodeCommands(data: Uint8Array): CommandBatch | undefined {
  const reader = new ByteReader(data);
  if (reader.byte() !== VERSION) return undefined;
  const timeMs = reader.varint();
  const commands: Uint8Array[] = [];
  for (let count = reader.varint(); count > 0 && !reader.failed; count -= 1) {
    commands.push(reader.bytes(reader.remaining));
  }
  return reader.failed || reader.remaining > 0 ? undefined : { timeMs, commands };
}
