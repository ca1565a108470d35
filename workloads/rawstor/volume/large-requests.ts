// Splits a request that is too large for one request to a replica.
import { NO_DATA, perform, type BlockOperation, type RequestSink } from "../block-request.ts";

const READ_BYTES_MAX = 1 << 20;
const WRITE_BYTES_MAX = 16 << 20;
const DISCARD_BYTES_MAX = 1 << 30;
/** With snapshots a target copies discarded data, and must do so within a request's timeout. */
const LAYERED_DISCARD_BYTES_MAX = 16 << 20;

/** Whether the operation goes to the replicas as it is. An empty change has no piece at all. */
export function isOnePiece({ kind, lengthBytes }: BlockOperation): boolean {
  if (kind === "read" || kind === "flush") return lengthBytes <= READ_BYTES_MAX;
  const bytesMax = kind === "write" ? WRITE_BYTES_MAX : LAYERED_DISCARD_BYTES_MAX;
  return lengthBytes > 0 && lengthBytes <= bytesMax;
}

/** Performs a read, write or discard of any size. Resolves to the data of a read. */
export async function performInPieces(
  sink: RequestSink,
  { kind, offset, lengthBytes, data, isSync }: BlockOperation,
  hasSnapshots: () => boolean,
): Promise<Uint8Array> {
  const result = kind === "read" ? new Uint8Array(lengthBytes) : NO_DATA;
  const run = async (start: number, bytesMax: number): Promise<void> => {
    const size = Math.min(bytesMax, lengthBytes - start);
    const part = data.subarray(start, start + size);
    const piece = { kind, offset: offset + start, lengthBytes: size, data: part, isSync };
    const read = await perform(sink, piece);
    if (kind === "read") result.set(read, start);
  };
  if (kind === "discard") {
    // Discard the pieces sequentially, so that each piece gets the full request timeout.
    for (let start = 0; start < lengthBytes;) {
      const bytesMax = hasSnapshots() ? LAYERED_DISCARD_BYTES_MAX : DISCARD_BYTES_MAX;
      await run(start, bytesMax);
      start += bytesMax;
    }
    return result;
  }
  const bytesMax = kind === "read" ? READ_BYTES_MAX : WRITE_BYTES_MAX;
  const pieces: Promise<void>[] = [];
  for (let start = 0; start < lengthBytes; start += bytesMax) pieces.push(run(start, bytesMax));
  // Every piece must have ended before the caller may reuse its buffer.
  const failed = (await Promise.allSettled(pieces)).find((one) => one.status === "rejected");
  if (failed !== undefined) throw failed.reason;
  return result;
}
