import { expect, it } from "@jest/globals";

import { ByteReader, ByteWriter } from "./bytes.ts";

it("values of any size are read as they were written, and large ones are not copied", () => {
  const values = [3, 5000, 0, 4096, 100].map((size, at) => new Uint8Array(size).fill(at + 1));
  const written = (): ByteWriter => {
    const writer = new ByteWriter();
    for (const value of values) writer.bytes(value);
    writer.bytes(values);
    return writer;
  };
  const bytes = written().finish();
  const reader = new ByteReader(bytes);
  for (const value of values) expect(reader.bytes(5000)).toEqual(value);
  expect(Buffer.compare(reader.bytes(10_000), Buffer.concat(values))).toBe(0);
  expect([reader.remaining, reader.failed]).toEqual([0, false]);
  const rope = written().finishRope();
  expect(Buffer.compare(Buffer.concat(rope), bytes)).toBe(0);
  expect(rope.filter((part) => part === values[1])).toHaveLength(2);
});
