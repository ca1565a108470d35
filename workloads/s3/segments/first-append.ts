// Records outside the index that a segment is written. Appends must work without the Kubernetes
// API, so they do not wait for that record.
import { errorMessage, type Logger } from "#api/base/index.ts";

import type { SegmentWriter } from "./port.ts";

const RETRY_MS = 10_000;

/** A writer whose first append starts `record`. Later appends repeat it if it has failed. */
export function recordingFirstAppend(
  writer: SegmentWriter,
  record: () => Promise<void>,
  log: Logger,
): SegmentWriter {
  let dueMs = 0;
  return {
    id: writer.id,
    sizeBytes: writer.sizeBytes,
    get usedBytes() {
      return writer.usedBytes;
    },
    roomFor: (bytes) => writer.roomFor(bytes),
    append: (chunk) => {
      if (performance.now() >= dueMs) {
        dueMs = Infinity;
        record().catch((cause: unknown) => {
          dueMs = performance.now() + RETRY_MS;
          const fields = { volume: writer.id, error: errorMessage(cause) };
          log.warn("a segment is not marked as written yet", fields);
        });
      }
      return writer.append(chunk);
    },
    close: () => writer.close(),
  };
}
