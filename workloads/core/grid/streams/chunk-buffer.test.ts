import { expect, it } from "@jest/globals";

import { afterReset, STREAM_BYTES_MAX, type Reset } from "#api/workload/oaas/calls/streams.ts";

import { ChunkBuffer, type EmittedItem, type StreamEvent } from "./index.ts";

function chunk(value: string, step = "model", scope = step): EmittedItem {
  return { kind: "chunk", step, scope, value: JSON.stringify(value), types: "" };
}

function readAll(buffer: ChunkBuffer, cursor = ""): readonly StreamEvent[] {
  const page = buffer.read(cursor);
  const last = page.at(-1);
  return last === undefined ? [] : [...page, ...readAll(buffer, last.cursor)];
}

/** The values that a client shows after these events. */
function shown(events: readonly StreamEvent[]): string {
  let chunks: { step: string; value: string }[] = [];
  for (const { kind, data } of events) {
    if (kind === "chunk") chunks.push(JSON.parse(data) as (typeof chunks)[number]);
    else chunks = kind === "gap" ? [] : afterReset(chunks, JSON.parse(data) as Reset);
  }
  return chunks.map(({ value }) => value).join(" ");
}

it("a step that runs again withdraws its own chunks, and no others", () => {
  const buffer = new ChunkBuffer("b");
  buffer.append({
    run: "1",
    batch: 1,
    items: [chunk("first", "intro"), chunk("do"), chunk("not")],
  });
  buffer.append({ run: "2", batch: 1, items: [chunk("do"), chunk("pay")] });
  expect(shown(readAll(buffer))).toBe("first do pay");
});

it("a failed step withdraws its chunks, and may then emit again in the same run", () => {
  const buffer = new ChunkBuffer("b");
  buffer.append({ run: "1", batch: 1, items: [chunk("half"), { ...chunk(""), kind: "withdraw" }] });
  expect(shown(readAll(buffer))).toBe("");
  buffer.append({ run: "1", batch: 2, items: [chunk("whole")] });
  expect(shown(readAll(buffer))).toBe("whole");
});

it("a workflow keeps the chunks of the code before its recorded steps", () => {
  const buffer = new ChunkBuffer("b");
  buffer.append({
    run: "1",
    batch: 1,
    items: [chunk("asked", "", "$0"), chunk("paying", "", "$1")],
  });
  buffer.append({ run: "2", batch: 1, items: [chunk("paying again", "", "$1")] });
  expect(shown(readAll(buffer))).toBe("asked paying again");
});

it("a repeated batch adds nothing", () => {
  const buffer = new ChunkBuffer("b");
  for (const batch of [1, 1, 2, 1]) buffer.append({ run: "1", batch, items: [chunk(`${batch}`)] });
  expect(shown(readAll(buffer))).toBe("1 2");
});

it.each(["other.1", "b.7", "b.x", "b.-1"])(
  "the cursor %s gets a gap, and then all chunks",
  (cursor) => {
    const buffer = new ChunkBuffer("b");
    buffer.append({ run: "1", batch: 1, items: [chunk("a"), chunk("b")] });
    expect(readAll(buffer, cursor).map(({ kind }) => kind)).toEqual(["gap", "chunk", "chunk"]);
    expect(shown(readAll(buffer, "b.1"))).toBe("b");
  },
);

it("drops the oldest chunks beyond its limit, and tells the readers who missed them", () => {
  const buffer = new ChunkBuffer("b");
  const items = Array.from({ length: 40 }, () => chunk("x".repeat(60_000)));
  buffer.append({ run: "1", batch: 1, items });
  expect(buffer.bytes).toBeLessThanOrEqual(STREAM_BYTES_MAX.call);
  const events = readAll(buffer);
  expect([events[0]?.kind, events.length, events.at(-1)?.cursor]).toEqual(["gap", 18, "b.40"]);
  expect(readAll(buffer, "b.39").map(({ kind }) => kind)).toEqual(["chunk"]);
});
