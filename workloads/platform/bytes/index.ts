// The public exports for handling the bytes that arrive on a socket.
export { ByteBudget } from "./budget.ts";
export { BufferPool } from "./buffer-pool.ts";
export { bufferOf, compacted, Gathering } from "./gathering.ts";
export { RequestBody } from "./request-body.ts";
export type { BodyResult } from "./request-body.ts";
