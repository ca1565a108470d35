// Code that both implementations of Segments share: the writer on top of the client library's
// appender, the checks of arguments, and the translation of errors.
import { assert, errorMessage } from "#api/base/index.ts";
import { RawstorError, type RawstorErrorCode } from "#workloads/rawstor/errors.ts";
import type { Appender } from "#workloads/rawstor/immutable/appender.ts";

import type { SegmentErrorCode, SegmentWriter } from "./port.ts";
import { MAX_CHUNK_BYTES, SEGMENT_NAME, SegmentError } from "./port.ts";

const CODES: Partial<Record<RawstorErrorCode, SegmentErrorCode>> = {
  RAWSTOR_NO_SPACE: "FULL",
  RAWSTOR_FENCED: "SEALED",
  RAWSTOR_CLOSED: "SEALED",
  RAWSTOR_NOT_FOUND: "NOT_FOUND",
  RAWSTOR_DAMAGED: "DAMAGED",
  RAWSTOR_KEY: "KEY",
};

const CODES_OF_CALLS = {
  append: ["FULL", "SEALED"],
  read: ["NOT_FOUND", "DAMAGED", "KEY"],
  create: [],
  seal: [],
  remove: [],
  list: [],
} satisfies Record<string, readonly SegmentErrorCode[]>;

/**
 * Runs a call of the Segments interface. A failure without one of that call's error codes becomes
 * UNAVAILABLE.
 */
export async function translated<T>(
  call: keyof typeof CODES_OF_CALLS,
  name: string,
  run: () => Promise<T>,
): Promise<T> {
  try {
    return await run();
  } catch (cause: unknown) {
    throw segmentErrorOf(call, name, cause);
  }
}

/** The error that {@link translated} throws for a failure. */
export function segmentErrorOf(
  call: keyof typeof CODES_OF_CALLS,
  name: string,
  cause: unknown,
): SegmentError {
  if (cause instanceof SegmentError) return cause;
  const found = cause instanceof RawstorError ? CODES[cause.code] : undefined;
  const allowed: readonly SegmentErrorCode[] = CODES_OF_CALLS[call];
  const code = allowed.find((one) => one === found) ?? "UNAVAILABLE";
  return new SegmentError(code, `${call} ${name}: ${errorMessage(cause)}`, cause);
}

/** A name becomes part of a path, in a folder or in the Kubernetes API. */
export function assertName(name: string): void {
  assert(SEGMENT_NAME.test(name), "the name of a segment is a DNS label");
}

/** Checks the size of a new segment. */
export function assertSize(sizeBytes: number): void {
  assert(sizeBytes > 0 && sizeBytes % 2 ** 20 === 0, "a segment has a multiple of 1 MiB");
}

/** The writers of one process that are not closed. */
export class Writers {
  readonly #open = new Set<SegmentWriter>();
  #isClosed = false;

  /** The writer of a new segment. After `close` it closes the appender and throws UNAVAILABLE. */
  async add(name: string, id: string, appender: Appender): Promise<SegmentWriter> {
    if (this.#isClosed) {
      await appender.close();
      throw new SegmentError("UNAVAILABLE", `create ${name}: the segments are closed`);
    }
    const writer: SegmentWriter = {
      id,
      sizeBytes: appender.sizeBytes,
      get usedBytes() {
        return appender.usedBytes;
      },
      roomFor: (bytes) => appender.roomFor(bytes),
      append: (chunk) => {
        const { byteLength } = chunk;
        assert(byteLength > 0 && byteLength <= MAX_CHUNK_BYTES, "a chunk has 1 byte to 1 MiB");
        return translated("append", name, () => appender.append(chunk, { sliceTable: true }));
      },
      close: async () => {
        await appender.close();
        this.#open.delete(writer);
      },
    };
    this.#open.add(writer);
    return writer;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#open].map((writer) => writer.close()));
  }
}
