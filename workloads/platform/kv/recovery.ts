// Reads the log at startup. From the checkpoint's position on, frames must have consecutive
// sequence numbers. A break in the sequence is either the end of the log or data loss. Later frames
// record how far the log was durable, and only a break at or above all those positions is a
// harmless torn tail.
import {
  decodeSegmentHeader,
  FRAME_MAGIC,
  placeOfPosition,
  positionOf,
  readFrame,
  readMark,
  SEGMENT_HEADER_BYTES,
  StoreError,
  type Disk,
  type Frame,
  type FrameMark,
  type LogIdentity,
  type LogRecord,
} from "#workloads/core/grid/store/index.ts";

import { bufferOf } from "../bytes/index.ts";
import { segmentName, segmentNumber, type Segment } from "./segment-log.ts";

const MAGIC = Buffer.alloc(4);
MAGIC.writeUInt32BE(FRAME_MAGIC);

/** The checkpoint's record of its position in the log. */
export interface LogMark extends FrameMark {
  readonly storeId: Uint8Array;
}

/** The result of reading the log. */
export interface ReadLog {
  /** Segments from the first that is needed; the log ends in the last. */
  readonly segments: readonly Segment[];
  /** The position after the last frame of the unbroken sequence. */
  readonly end: Omit<FrameMark, "synced">;
  /**
   * The segments and frames after `end`, which were never completely durable. Bytes of a torn frame
   * or of a reused segment may also follow, but cannot be mistaken for frames of this log.
   */
  readonly tail: { readonly segments: readonly Segment[]; readonly hasFrames: boolean };
  /** The segments that the log no longer needs. */
  readonly older: readonly Segment[];
  /** If acknowledged frames are missing, a message that describes where and why. */
  readonly damage: string | undefined;
}

/** Numbers of the segments in the folder, ascending. */
export async function listSegments(disk: Disk): Promise<readonly number[]> {
  const numbers = (await disk.names()).flatMap((name) => segmentNumber(name) ?? []);
  return numbers.sort((a, b) => a - b);
}

/**
 * Reads everything after the mark and hands the records of every whole frame to `apply`, in order,
 * those beyond a damage included. Changes nothing. Throws STORE_REFUSED for the log of another
 * store or of a newer program.
 */
export async function readLog(
  from: { readonly disk: Disk; readonly identity: LogIdentity; readonly turn: () => Promise<void> },
  mark: LogMark,
  apply: (records: readonly LogRecord[]) => void,
): Promise<ReadLog> {
  const reader = new LogReader(from.identity, mark, apply);
  const { number: first } = placeOfPosition(mark.position);
  const older: Segment[] = [];
  for (const number of await listSegments(from.disk)) {
    const file = await from.disk.open(segmentName(number));
    if (number < first) {
      older.push({ number, file });
      continue;
    }
    const bytes = await file.read(0, file.size);
    reader.read({ number, file }, bytes);
    await from.turn();
  }
  return { ...reader.finish(), older };
}

class LogReader {
  readonly #identity: LogIdentity;
  readonly #apply: (records: readonly LogRecord[]) => void;
  readonly #first: { readonly number: number; readonly offset: number };
  readonly #segments: Segment[] = [];
  /**
   * The frames after the gap. They are applied if they were acknowledged, and dropped if they
   * belong to a torn tail.
   */
  readonly #beyond: Frame[] = [];
  /** The highest position that any mark declares durable. */
  #synced: number;
  /** The position after the last frame of the unbroken sequence. */
  #stop: Omit<FrameMark, "synced">;
  /** The position after the last readable frame, even beyond a gap. */
  #end: Omit<FrameMark, "synced">;

  constructor(
    identity: LogIdentity,
    mark: LogMark,
    apply: (records: readonly LogRecord[]) => void,
  ) {
    this.#identity = identity;
    this.#apply = apply;
    this.#synced = mark.synced;
    this.#stop = { position: mark.position, sequence: mark.sequence };
    this.#end = this.#stop;
    this.#first = placeOfPosition(mark.position);
  }

  read(segment: Segment, bytes: Uint8Array): void {
    this.#segments.push(segment);
    const { number } = segment;
    this.#checkHeader(number, bytes);
    const isFirst = number === this.#first.number;
    let offset: number | undefined = isFirst ? this.#first.offset : SEGMENT_HEADER_BYTES;
    let follows = true;
    while (offset !== undefined) {
      const found = readFrame(this.#identity, bytes, { number, offset });
      if (found.kind === "frame") {
        this.#take(found.frame, number, follows);
        offset = found.frame.endOffset;
      } else {
        offset = this.#nextMark(bytes, { number, offset });
        follows = false;
      }
    }
  }

  finish(): Omit<ReadLog, "older"> {
    const stop = this.#stop;
    const { number } = placeOfPosition(stop.position);
    const damage = this.#damageAt(stop.position);
    if (damage !== undefined) for (const { records } of this.#beyond) this.#apply(records);
    return {
      segments: this.#segments.filter((segment) => segment.number <= number),
      end: damage === undefined ? stop : this.#end,
      tail: {
        segments: this.#segments.filter((segment) => segment.number > number),
        hasFrames: this.#beyond.length > 0,
      },
      damage,
    };
  }

  #damageAt(stop: number): string | undefined {
    if (this.#segments[0]?.number !== this.#first.number) {
      return `the log's ${segmentName(this.#first.number)} is missing`;
    }
    if (this.#synced <= stop) return undefined;
    const places = `${placeText(stop)} and was durable up to ${placeText(this.#synced)}`;
    return `the log is damaged at ${places}`;
  }

  /** Refuses a foreign or newer segment. The frames decide whether a bad header is damage. */
  #checkHeader(number: number, bytes: Uint8Array): void {
    const header = decodeSegmentHeader(this.#identity.crc32, bytes);
    const name = segmentName(number);
    if (header.kind === "newer") {
      const text = `${name} is of log version ${header.version}, newer than this program`;
      throw new StoreError("STORE_REFUSED", text);
    }
    if (header.kind === "bad") return;
    // A wrong number only means that a reused segment lost its new header; the frames decide.
    if (header.storeId.every((byte, at) => byte === this.#identity.storeId[at])) return;
    throw new StoreError("STORE_REFUSED", `${name} belongs to the log of another store`);
  }

  #take(frame: Frame, number: number, follows: boolean): void {
    this.#synced = Math.max(this.#synced, frame.synced);
    const position = positionOf(number, frame.endOffset);
    this.#end = { position, sequence: frame.sequence + 1 };
    if (follows && frame.sequence === this.#stop.sequence && this.#beyond.length === 0) {
      this.#stop = this.#end;
      this.#apply(frame.records);
    } else this.#beyond.push(frame);
  }

  /** Finds the next intact frame header. Its synced position counts even if the body is damaged. */
  #nextMark(
    bytes: Uint8Array,
    from: { readonly number: number; readonly offset: number },
  ): number | undefined {
    const all = bufferOf(bytes);
    for (let at = from.offset + 8; ; at += 1) {
      at = all.indexOf(MAGIC, at);
      if (at < 0) return undefined;
      const mark =
        at % 8 === 0 ? readMark(this.#identity, bytes, { ...from, offset: at }) : undefined;
      if (mark === undefined) continue;
      this.#synced = Math.max(this.#synced, mark.synced);
      return at;
    }
  }
}

function placeText(position: number): string {
  const { number, offset } = placeOfPosition(position);
  return `${segmentName(number)}:${offset}`;
}
