import { expect, it } from "@jest/globals";

import type { DirtyCleanerParts } from "./dirty-cleaner.ts";
import { DirtyCleaner } from "./dirty-cleaner.ts";

it("flushes a slow write before it clears the mark of its region", async () => {
  const events: string[] = [];
  // The write was sent long ago, and is still in flight when the pass begins.
  const write = new Promise((resolve) => setImmediate(resolve)).then(() => events.push("write"));
  const note = (event: string) => () => Promise.resolve(void events.push(event));
  const object = {
    dirtyRegions: () => Promise.resolve([3]),
    clean: note("clean"),
    takeCheckpoint: note("checkpoint"),
  };
  const link = { run: (use: (one: typeof object) => unknown) => use(object), flush: note("flush") };
  const parts = {
    membership: {
      currentLinks: [link],
      spec: { copies: [] },
      options: { time: { nowMs: () => 0 } },
    },
    io: { lock: () => write.then(() => () => undefined) },
    resync: { isPending: () => false },
    onError: (cause: unknown) => void events.push(String(cause)),
  };
  await new DirtyCleaner(parts as unknown as DirtyCleanerParts).step();
  expect(events).toEqual(["write", "flush", "clean", "checkpoint"]);
});
