// Public face of the streams of calls.
export { ChunkBuffer, LOST_STREAM } from "./chunk-buffer.ts";
export type { ChunkBatch, EmittedItem, StreamEvent } from "./chunk-buffer.ts";
