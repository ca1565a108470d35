import { expect, it } from "@jest/globals";

import { DirtyCleaner, type DirtyCleanerParts } from "./dirty-cleaner.ts";

interface FakeLink {
  hasLostWrites: boolean;
}

/** Runs a pass over one replica with one mark. `beforeRun` precedes each request but a flush. */
async function pass(
  events: string[],
  writeEnded: Promise<unknown>,
  beforeRun: (link: FakeLink) => void = () => undefined,
): Promise<void> {
  const note = (event: string) => () => Promise.resolve(void events.push(event));
  const object = {
    dirtyRegions: () => Promise.resolve([3]),
    clean: note("clean"),
    takeCheckpoint: note("checkpoint"),
  };
  const link = {
    hasLostWrites: false,
    flush: note("flush"),
    run(use: (one: typeof object) => unknown): unknown {
      beforeRun(this);
      return use(object);
    },
  };
  const parts = {
    membership: {
      currentLinks: [link],
      spec: { copies: [] },
      options: { time: { nowMs: () => 0 } },
    },
    io: { lock: () => writeEnded.then(() => () => undefined) },
    resync: { isPending: () => false },
    onError: (cause: unknown) => void events.push(String(cause)),
  };
  await new DirtyCleaner(parts as unknown as DirtyCleanerParts).step();
}

it("flushes a slow write before it clears the mark of its region", async () => {
  const events: string[] = [];
  // The write was sent long ago, and is still in flight when the pass begins.
  const write = new Promise((resolve) => setImmediate(resolve)).then(() => events.push("write"));
  await pass(events, write);
  expect(events).toEqual(["write", "flush", "clean", "checkpoint"]);
});

it("keeps the marks of a replica that loses writes while the request waits to be sent", async () => {
  const events: string[] = [];
  await pass(events, Promise.resolve(), (link) => {
    link.hasLostWrites = events.includes("flush");
  });
  expect(events).toContain("flush");
  expect(events).not.toContain("clean");
});
