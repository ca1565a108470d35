import { expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { FrameReader } from "./frame-reader.ts";
import { Flag, FrameType } from "./protocol.ts";
import { concat, frame } from "./testing/frames.ts";

/** The frames that the reader delivers, with each stream's data joined and its ends counted. */
function heard(chunks: readonly Uint8Array[]): readonly string[] {
  const reader = new FrameReader(1000);
  const seen: string[] = [];
  const ends = new Map<number, number>();
  const data = new Map<number, string>();
  for (const chunk of chunks) {
    const take = (type: number, flags: number, id: number, payload: Uint8Array): void => {
      if (type !== FrameType.data) {
        seen.push(`${type} ${flags} ${id} ${String(payload)}`);
        return;
      }
      data.set(id, (data.get(id) ?? "") + Buffer.from(payload).toString("hex"));
      if ((flags & Flag.endStream) !== 0) ends.set(id, (data.get(id) ?? "").length);
    };
    expect(reader.push(chunk, take, () => true)).toBe("ok");
  }
  return [...seen, ...[...data].map(([id, bytes]) => `${id} ${bytes} ends ${ends.get(id)}`)];
}

it("finds the same however the stream is cut, and an end only behind all data", async () => {
  const stream = concat([
    frame(FrameType.ping, Flag.none, 0, [1, 2, 3, 4, 5, 6, 7, 8]),
    frame(FrameType.data, Flag.none, 1, [10, 11, 12, 13, 14, 15]),
    frame(FrameType.data, Flag.padded, 3, [1, 20, 21, 0]),
    frame(FrameType.data, Flag.endStream, 1, [16, 17, 18, 19]),
    frame(FrameType.data, Flag.endStream, 3, []),
    frame(FrameType.ping, Flag.ack, 0, [8, 7, 6, 5, 4, 3, 2, 1]),
  ]);
  const whole = heard([stream]);
  expect(whole).toContain(
    `1 ${Buffer.of(10, 11, 12, 13, 14, 15, 16, 17, 18, 19).toString("hex")} ends 20`,
  );
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: 12 })), (sizes) => {
      const chunks: Uint8Array[] = [];
      let at = 0;
      for (const size of [...sizes, stream.length]) {
        chunks.push(stream.subarray(at, at + size));
        at += size;
      }
      expect(heard(chunks)).toEqual(whole);
    }),
  );
});

it("hands over data before its frame is whole", () => {
  const reader = new FrameReader(1000);
  const parts: number[] = [];
  const bytes = frame(FrameType.data, Flag.none, 1, new Array<number>(100).fill(7));
  const take = (_type: number, _flags: number, _id: number, payload: Uint8Array): void =>
    void parts.push(payload.length);
  for (const [from, to] of [
    [0, 9],
    [9, 40],
    [40, 109],
  ]) {
    reader.push(bytes.subarray(from, to), take, () => true);
  }
  expect(parts).toEqual([31, 69]);
});
