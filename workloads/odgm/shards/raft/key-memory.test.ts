// A Raft replica keeps up to a million idempotency keys in a heap of about 256 MiB.
import { once } from "node:events";
import { Worker } from "node:worker_threads";

import { expect, it } from "@jest/globals";

// The test uses a worker, which has its own heap. The main heap holds earlier test files, which may
// be freed at any time.
it("keeps an idempotency key in less than 256 bytes", async () => {
  const worker = new Worker(new URL("testing/key-memory.ts", import.meta.url));
  const [measured] = (await once(worker, "message")) as [{ objects: number; bytesPerKey: number }];
  await worker.terminate();
  expect(measured.objects).toBe(0);
  expect(measured.bytesPerKey).toBeGreaterThan(36);
  expect(measured.bytesPerKey).toBeLessThan(256);
});
