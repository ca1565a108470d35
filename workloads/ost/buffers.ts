export { BufferPool } from "#workloads/platform/bytes/index.ts";
