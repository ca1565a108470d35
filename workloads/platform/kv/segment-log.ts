import { assert, errorMessage } from "#api/base/index.ts";
import {
  encodeFrame,
  encodeSegmentHeader,
  frameBytes,
  placeOfPosition,
  positionOf,
  SEGMENT_HEADER_BYTES,
  type Disk,
  type DiskFile,
  type FrameMark,
  type LogIdentity,
  type LogRecord,
  type StoreWrite,
  type Timers,
} from "#workloads/core/grid/store/index.ts";

/** A file of the log. */
export interface Segment {
  readonly number: number;
  readonly file: DiskFile;
}

/** The dependencies and settings of a log. */
export interface LogContext {
  readonly disk: Disk;
  readonly identity: LogIdentity;
  readonly timers: Timers;
  /** The segment size. A frame that would exceed it starts a new segment. */
  readonly segmentBytes: number;
  /** Called when the disk is full. Tries to free space and returns whether it did. */
  readonly freeSpace: () => Promise<boolean>;
}

/** How long a log waits for disk space before it checks again. */
const SPACE_RETRY_MS = 500;

/**
 * The log of a store: frames appended to segment files, made durable by one sync for everything
 * that was appended before. Room is reserved a segment ahead; while there is none, appends wait.
 *
 * One append or sync at a time.
 */
export class SegmentLog {
  readonly #context: LogContext;
  readonly #segments: Segment[];
  #offset: number;
  #sequence: number;
  #synced: number;
  /** The synced position recorded in the newest frame; may lag `#synced`. */
  #marked: number;
  #prepared: Promise<Segment | undefined> | undefined;
  /** An obsolete segment, kept to become the next one; see {@link reuseSegment}. */
  #spare: Segment | undefined;
  #onFailure: (cause: unknown) => void = () => undefined;
  #waiting = 0;

  /** `end` is the position where the last of the segments ends; everything in them is durable. */
  constructor(context: LogContext, segments: readonly Segment[], end: Omit<FrameMark, "synced">) {
    this.#context = context;
    this.#segments = [...segments];
    this.#offset = placeOfPosition(end.position).offset;
    this.#sequence = end.sequence;
    this.#synced = end.position;
    this.#marked = end.position;
    assert(
      this.#current.number === placeOfPosition(end.position).number,
      "a log ends in a segment",
    );
  }

  /**
   * Registers a callback for the failure to create the next segment, which can happen while no
   * write is running.
   */
  whenFailed(callback: (cause: unknown) => void): void {
    this.#onFailure = callback;
  }

  /** Position after the last frame. */
  get end(): number {
    return positionOf(this.#current.number, this.#offset);
  }

  /** Everything below this position is durable. */
  get synced(): number {
    return this.#synced;
  }

  /** The sequence number of the next frame. */
  get sequence(): number {
    return this.#sequence;
  }

  /** Whether the newest frame records the current synced position. */
  get isMarked(): boolean {
    return this.#marked >= this.#synced;
  }

  get waitsForSpace(): boolean {
    return this.#waiting > 0;
  }

  /** The total size of the segment files. */
  get fileBytes(): number {
    return this.#segments.reduce((sum, { file }) => sum + file.size, 0);
  }

  /** Bytes of frames between a position and the end. */
  bytesSince(position: number): number {
    const from = placeOfPosition(position);
    let bytes = this.#offset;
    for (const { number, file } of this.#segments) {
      if (number === this.#current.number) bytes -= number === from.number ? from.offset : 0;
      else if (number > from.number) bytes += file.size;
      else if (number === from.number) bytes += Math.max(0, file.size - from.offset);
    }
    return bytes;
  }

  /** Appends one frame. It is durable after the next {@link sync}. */
  async append(writes: readonly StoreWrite[]): Promise<readonly LogRecord[]> {
    const size = frameBytes(writes);
    if (this.#offset > SEGMENT_HEADER_BYTES && this.#offset + size > this.#context.segmentBytes) {
      await this.#rotate();
    }
    const mark = { sequence: this.#sequence, position: this.end, synced: this.#synced };
    const { bytes, records } = encodeFrame(this.#context.identity, mark, writes);
    const { file } = this.#current;
    await this.withSpace(() => file.write(this.#offset, bytes));
    this.#offset += bytes.byteLength;
    this.#sequence += 1;
    this.#marked = mark.synced;
    if (this.#offset > this.#context.segmentBytes / 2) this.#prepare();
    return records;
  }

  /** Makes all earlier appends durable. It must not be called again after a failure. */
  async sync(isInline = false): Promise<void> {
    const { end } = this;
    if (end === this.#synced) return;
    const { file } = this.#current;
    if (isInline && file.syncInline !== undefined) file.syncInline();
    else await file.sync();
    this.#synced = end;
  }

  /** Releases the segments that end below this position. */
  async trim(position: number): Promise<void> {
    const { number } = placeOfPosition(position);
    while ((this.#segments[0]?.number ?? number) < number) {
      const segment = this.#segments.shift();
      if (segment !== undefined) await this.letGo(segment);
    }
  }

  /** Keeps an obsolete segment as the spare, or removes it. */
  async letGo(segment: Segment): Promise<void> {
    const isWhole = segment.file.size === this.#context.segmentBytes;
    if (isWhole && this.#spare === undefined) this.#spare = segment;
    else await removeSegment(this.#context.disk, segment);
  }

  /** Runs `write`, and retries it while the disk is full. Other failures are thrown. */
  async withSpace<T>(write: () => Promise<T>): Promise<T> {
    for (let isFirst = true; ; isFirst = false) {
      try {
        return await write();
      } catch (cause: unknown) {
        if (!isNoSpace(cause)) throw cause;
      }
      if (isFirst && (await this.#context.freeSpace())) continue;
      this.#waiting += 1;
      await this.#pause();
      this.#waiting -= 1;
    }
  }

  async close(): Promise<void> {
    const prepared = await this.#prepared?.catch(() => undefined);
    for (const { file } of this.#segments) file.close();
    this.#spare?.file.close();
    prepared?.file.close();
  }

  get #current(): Segment {
    const last = this.#segments.at(-1);
    assert(last !== undefined, "a log has a segment");
    return last;
  }

  async #rotate(): Promise<void> {
    await this.sync();
    const number = this.#current.number + 1;
    const ahead = await this.#prepared;
    this.#prepared = undefined;
    const next = ahead ?? (await this.withSpace(() => this.#make(number)));
    this.#segments.push(next);
    this.#offset = SEGMENT_HEADER_BYTES;
  }

  /** Preallocates the next segment. If the disk is full, the rotation waits for space instead. */
  #prepare(): void {
    this.#prepared ??= this.#make(this.#current.number + 1).catch((cause: unknown) => {
      if (isNoSpace(cause)) return undefined;
      this.#onFailure(cause);
      return Promise.reject(cause instanceof Error ? cause : new Error(errorMessage(cause)));
    });
    // The failure was already reported; a rotation in the meantime sees it, too.
    this.#prepared.catch(() => undefined);
  }

  #make(number: number): Promise<Segment> {
    const spare = this.#spare;
    this.#spare = undefined;
    if (spare === undefined) return createSegment(this.#context, number);
    return reuseSegment(this.#context, spare, number);
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => {
      this.#context.timers.schedule(SPACE_RETRY_MS, resolve);
    });
  }
}

/** Name of a segment's file. */
export function segmentName(number: number): string {
  return `${number.toString(16).padStart(8, "0")}.seg`;
}

/** Parses the number in a segment's file name; undefined for any other name. */
export function segmentNumber(name: string): number | undefined {
  const digits = /^([0-9a-f]{8})\.seg$/.exec(name)?.[1];
  return digits === undefined ? undefined : Number.parseInt(digits, 16);
}

/** Creates an empty segment. The segment and its name are durable when this resolves. */
export async function createSegment(
  context: Pick<LogContext, "disk" | "identity" | "segmentBytes">,
  number: number,
): Promise<Segment> {
  const { disk, identity, segmentBytes } = context;
  const file = await disk.create(segmentName(number), segmentBytes);
  await file.write(0, encodeSegmentHeader(identity, number));
  await file.sync();
  await disk.syncNames();
  return { number, file };
}

/**
 * Reuses an old segment under a new number. Blocks that were written before sync faster, because
 * the file system has no metadata to update. The old frames cannot be mistaken for new ones,
 * because every frame records its position.
 */
export async function reuseSegment(
  { disk, identity }: Pick<LogContext, "disk" | "identity">,
  segment: Segment,
  number: number,
): Promise<Segment> {
  const { file } = segment;
  // Overwriting the header before the rename is safe: the old segment is never read again.
  await file.write(0, encodeSegmentHeader(identity, number));
  await file.sync();
  await disk.rename(segmentName(segment.number), segmentName(number));
  await disk.syncNames();
  return { number, file };
}

/** Removes a segment, which may reappear after a crash. */
export async function removeSegment(disk: Disk, segment: Segment): Promise<void> {
  segment.file.close();
  await disk.remove(segmentName(segment.number));
}

/** Whether the error means that the disk is full. */
export function isNoSpace(cause: unknown): boolean {
  return cause instanceof Error && "code" in cause && cause.code === "FILES_NO_SPACE";
}
