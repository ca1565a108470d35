// Reads the frames of a volume of records without a lease. A frame proves itself by its hashes, so
// any copy may supply it. The end does not, because a stale copy looks like a shorter volume. It is
// accepted only from the current copies of a map that was just loaded, and if no frame follows.
//
// A target reads a torn frame without an error, but reports a block that has decayed. So damage is
// told from a torn write even in the last frame.
import { errorMessage } from "#api/base/index.ts";
import { isSealed } from "#api/workload/rawstor/volume/immutable-volume.ts";

import { RawstorError } from "../errors.ts";
import { isDamage, salvage } from "../volume/salvage.ts";
import { CHUNK_ALIGN_BYTES, isIntact, type StoredChunk } from "./chunk-codec.ts";
import type { LocatedVolume } from "./chunk-reader.ts";
import { CopyWindow, WINDOW_BYTES } from "./copy-window.ts";
import { decodeFrameHeader, FRAME_HEADER_BYTES, frameBytesOf } from "./record-frame.ts";

/** An intact frame. `stored` is a view of a larger buffer. */
export interface Frame {
  readonly place: StoredChunk;
  readonly stored: Uint8Array;
}

type Source = Pick<CopyWindow, "read">;
/** What a source has at an offset. A torn frame is absent. */
type Finding = Frame | "absent" | "damaged";

/**
 * Yields every frame that was durable when the call began, the first block included. It holds at
 * most WINDOW_BYTES for each copy. Throws RAWSTOR_NOT_FOUND, RAWSTOR_DAMAGED, RAWSTOR_UNREACHABLE,
 * RAWSTOR_KEY for a newer format, or as `locate` and the targets do.
 */
export async function* readFrames(
  volumeId: string,
  locate: () => Promise<LocatedVolume | undefined>,
): AsyncGenerator<Frame> {
  let offset = 0;
  /** An offset at which a frame was absent although a later one exists. */
  let gapOffset: number | undefined;
  for (;;) {
    const volume = await locate();
    if (volume === undefined) throw new RawstorError("RAWSTOR_NOT_FOUND", `no volume ${volumeId}`);
    const copies = new Copies(volumeId, volume);
    try {
      // The writer may have filled a gap meanwhile, so only a second look proves damage.
      let frame = await copies.search(offset, offset === gapOffset);
      if (frame === undefined && !(await copies.hasFrameAfter(offset))) return;
      if (frame === undefined) gapOffset = offset;
      while (frame !== undefined) {
        yield frame;
        offset += frameBytesOf(frame.place);
        frame = await copies.next(offset);
      }
    } finally {
      copies.close();
    }
  }
}

/** The copies of one version of the map. */
class Copies {
  readonly #volumeId: string;
  readonly #spec: LocatedVolume["spec"];
  readonly #all: readonly CopyWindow[];
  readonly #current: readonly CopyWindow[];
  /** The sources that have failed for another reason than damage. `#ask` adds them. */
  readonly #silent = new Map<Source, unknown>();
  /** The source of the last frame, which `#ask` sets. */
  #serving: Source | undefined;

  constructor(volumeId: string, volume: LocatedVolume) {
    this.#volumeId = volumeId;
    this.#spec = volume.spec;
    this.#all = volume.spec.copies.map((copy) => new CopyWindow(volumeId, volume, copy));
    this.#current = this.#all.filter(({ copy }) => copy.state === "Current");
  }

  /** The frame at `offset`, if the source of the last frame has it too. */
  async next(offset: number): Promise<Frame | undefined> {
    const found = this.#serving && (await this.#ask(this.#serving, offset));
    return typeof found === "object" ? found : undefined;
  }

  /** The frame at `offset` from any copy, or undefined if none was acknowledged there. */
  async search(offset: number, mustExist: boolean): Promise<Frame | undefined> {
    const findings: (Finding | undefined)[] = [];
    for (const copy of this.#current) {
      const found = await this.#ask(copy, offset);
      if (typeof found === "object") return found;
      findings.push(found);
    }
    // mds may answer from a cache, in which a copy that the writer has left out is still current.
    // Each record is on `minCopies` copies, and after the seal no writer leaves a copy out.
    const unknown = findings.filter((found) => found !== "absent").length;
    const isCertain = isSealed(this.#spec) || unknown < this.#spec.policy.minCopies;
    if (!mustExist && findings.includes("absent") && isCertain) return undefined;
    const damaged = this.#current.filter((_, at) => findings[at] === "damaged");
    const others = this.#all.filter((copy) => !this.#current.includes(copy));
    for (const source of [...(damaged.length > 1 ? [joined(damaged)] : []), ...others]) {
      const found = await this.#ask(source, offset);
      if (typeof found === "object") return found;
    }
    throw this.#errorAt(offset, others);
  }

  /** Whether a frame begins in a readable block between `offset` and the end of the volume. */
  async hasFrameAfter(offset: number): Promise<boolean> {
    const { sizeBytes } = this.#spec;
    const sources = this.#current.filter((copy) => !this.#silent.has(copy));
    for (let at = offset + CHUNK_ALIGN_BYTES; at < sizeBytes; at += WINDOW_BYTES) {
      const lengthBytes = Math.min(WINDOW_BYTES, sizeBytes - at);
      const runs = await salvage(sources, { offset: at, lengthBytes });
      if (runs.some((run) => hasHeader(this.#volumeId, run.offset, run.data))) return true;
    }
    return false;
  }

  close(): void {
    for (const copy of this.#all) copy.close();
  }

  /** Returns undefined if the source does not answer. */
  async #ask(source: Source, offset: number): Promise<Finding | undefined> {
    if (offset >= this.#spec.sizeBytes) return "absent";
    try {
      const block = await source.read(offset, CHUNK_ALIGN_BYTES);
      const place = decodeFrameHeader(this.#volumeId, offset, block);
      if (place === undefined) return "absent";
      const blocks = await source.read(offset, frameBytesOf(place));
      const stored = blocks.subarray(FRAME_HEADER_BYTES, FRAME_HEADER_BYTES + place.storedBytes);
      if (!isIntact(stored, place)) return "absent";
      this.#serving = source;
      return { place, stored };
    } catch (cause: unknown) {
      if (isDamage(cause)) return "damaged";
      if (!(cause instanceof RawstorError) || cause.code === "RAWSTOR_KEY") throw cause;
      this.#silent.set(source, cause);
      return undefined;
    }
  }

  #errorAt(offset: number, outOfDate: readonly Source[]): RawstorError {
    const record = `the record at ${String(offset)}`;
    const reasons = [...this.#silent]
      .filter(([source]) => !outOfDate.includes(source))
      .map(([, cause]) => errorMessage(cause));
    if (reasons.length === 0) {
      return new RawstorError("RAWSTOR_DAMAGED", `${record} is damaged on every copy`);
    }
    const message = `too few current copies answer for ${record}: ${reasons.join("; ")}`;
    return new RawstorError("RAWSTOR_UNREACHABLE", message);
  }
}

/** A source that takes each block from a copy on which it is intact. */
function joined(copies: readonly Source[]): Source {
  return {
    read: async (offset, lengthBytes) => {
      const runs = await salvage(copies, { offset, lengthBytes });
      const blocks = Buffer.concat(runs.flatMap(({ data }) => data ?? []));
      if (blocks.byteLength === lengthBytes) return blocks;
      throw new RawstorError("RAWSTOR_DAMAGED", "a block is damaged on every copy");
    },
  };
}

function hasHeader(volumeId: string, offset: number, blocks: Uint8Array | undefined): boolean {
  if (blocks === undefined) return false;
  for (let at = 0; at < blocks.byteLength; at += CHUNK_ALIGN_BYTES) {
    if (decodeFrameHeader(volumeId, offset + at, blocks.subarray(at)) !== undefined) return true;
  }
  return false;
}
