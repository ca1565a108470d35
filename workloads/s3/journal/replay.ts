// Reads a checkpoint and the changes after it, for a recovery or a verification.
//
// The pages of a checkpoint are no snapshot: each shows the index at some time between the
// manifest's start and end. But a record of changes holds final values and no conditions, so it may
// be applied to a state that already includes it. Once the changes up to the end are applied, every
// key has its value of one and the same position.
import type { IndexEffect } from "../index/feed.ts";
import type { JournalContext } from "./context.ts";
import { isLoss, JournalError } from "./errors.ts";
import { decodeRecord, type JournalRecord, type Manifest } from "./records.ts";
import { changesFrom, type JournalVolume } from "./volumes.ts";

/** What to read, and who receives it. */
export interface ReplayOptions {
  readonly manifest: Manifest;
  readonly volumes: readonly JournalVolume[];
  /** Receives the pages and then the changes. The next call waits for the previous one. */
  readonly apply: (effect: IndexEffect) => Promise<void> | void;
  /** The sequence that must be reached, and after which nothing is read. Default: all is read. */
  readonly until?: number;
}

/** How far a replay has come. */
export interface Replayed {
  sequence: number;
  reachedMs: number;
  /** Why later changes may be missing. A record that continues the replay resets it. */
  warning: string | undefined;
}

/** Decodes the records of a volume. One that was never allocated has none. */
export async function* readVolume(
  { segments }: JournalContext,
  { name, id }: JournalVolume,
): AsyncGenerator<JournalRecord> {
  if (id === undefined) return;
  for await (const bytes of segments.readRecords({ name, id })) yield decodeRecord(bytes);
}

/** The manifest with which these records begin; undefined for pages, or if there is no record. */
export async function manifestOf(
  records: AsyncIterable<JournalRecord>,
): Promise<Manifest | undefined> {
  for await (const { header } of records) return header.kind === "manifest" ? header : undefined;
  return undefined;
}

/**
 * Replays up to the first gap. Throws an error for which `isLoss` holds if no consistent state can
 * be reached, and passes other failures on.
 */
export async function replay(context: JournalContext, options: ReplayOptions): Promise<Replayed> {
  const { manifest, volumes, until = Infinity } = options;
  await replayPages(context, options);
  const replayed: Replayed = { sequence: manifest.start, reachedMs: 0, warning: undefined };
  for (const volume of changesFrom(volumes, manifest.changesFrom)) {
    if (replayed.sequence >= until) break;
    try {
      await replayChanges(context, options, volume, replayed);
    } catch (cause: unknown) {
      if (!isLoss(cause)) throw cause;
      replayed.warning ??= cause.message;
    }
  }
  if (replayed.sequence >= (options.until ?? manifest.end)) return replayed;
  throw new JournalError("INCOMPLETE", replayed.warning ?? "a volume of changes is missing");
}

async function replayPages(
  context: JournalContext,
  { manifest, volumes, apply }: ReplayOptions,
): Promise<void> {
  const parts = manifest.parts.map((name) => {
    const volume = volumes.find((one) => one.name === name);
    if (volume !== undefined) return volume;
    throw new JournalError("INCOMPLETE", `the volume ${name} of the checkpoint is missing`);
  });
  let entries = 0;
  for (const part of parts) {
    for await (const page of readVolume(context, part)) {
      entries += page.set.length;
      await apply(page);
    }
  }
  if (entries === manifest.entries) return;
  const text = `the checkpoint has ${entries} of its ${manifest.entries} entries`;
  throw new JournalError("INCOMPLETE", text);
}

async function replayChanges(
  context: JournalContext,
  { manifest, apply, until = Infinity }: ReplayOptions,
  volume: JournalVolume,
  replayed: Replayed,
): Promise<void> {
  for await (const record of readVolume(context, volume)) {
    const { header } = record;
    if (header.kind !== "changes") throw new JournalError("INCOMPLETE", "a record is misplaced");
    if (header.chain !== manifest.chain || header.after > replayed.sequence) {
      replayed.warning ??= `the changes in ${volume.name} follow a gap, and have no checkpoint`;
      return;
    }
    if (header.through > replayed.sequence) {
      await apply(record);
      [replayed.sequence, replayed.warning] = [header.through, undefined];
    }
    replayed.reachedMs = header.reachedMs === 0 ? replayed.reachedMs : header.reachedMs;
    if (replayed.sequence >= until) return;
  }
}
