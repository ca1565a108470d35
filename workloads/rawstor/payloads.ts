// The memory of reads and writes, shared by all volumes of a process. New buffers count as
// external memory, and V8 runs a full garbage collection for every 64 MiB of that.
import { BufferPool } from "#workloads/platform/bytes/index.ts";

/**
 * The results of reads come from this pool, and their owner may give them back. The data of a write
 * may come from it too, and may be given back once the write has succeeded.
 */
export const payloads = new BufferPool();
