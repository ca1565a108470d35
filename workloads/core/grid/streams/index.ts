// Public face of the streams of calls.
export { ChunkBuffer, LOST_STREAM, pageBytes } from "./chunk-buffer.ts";
export type { ChunkBatch, EmittedItem, StreamEvent } from "./chunk-buffer.ts";
