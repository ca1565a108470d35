import { PassThrough } from "node:stream";

import { expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";

import { BACKLOG_BYTES_MAX, ResourceFeed } from "./feed.ts";

it("bounds the backlog of a stalled reader, and sends it the newest state afterwards", async () => {
  const [kind, filler] = ["Node", "x".repeat(2 ** 16)];
  const nodeAt = (version: number) => ({
    apiVersion: "v1",
    kind,
    metadata: { name: "a" },
    filler,
    version,
  });
  const feed = new ResourceFeed();
  const reader = new PassThrough();
  feed.publish({ type: "list", kind, items: [] });
  feed.stream(reader);
  try {
    for (let version = 1; version <= 200; version++) {
      feed.publish({ type: "put", kind, item: nodeAt(version) });
    }
    expect(reader.writableLength).toBeLessThan(BACKLOG_BYTES_MAX + 2 * filler.length);
    let read = "";
    reader.on("data", (chunk: Buffer) => (read += chunk.toString()));
    const newest = `data: ${JSON.stringify({ type: "list", kind, items: [nodeAt(200)] })}\n\n`;
    await waitUntil(() => read.endsWith(newest), { what: "a new list", deadlineMs: 4000 });
  } finally {
    reader.destroy();
  }
});
