import { Readable } from "node:stream";
import { text } from "node:stream/consumers";

import { expect, it } from "@jest/globals";

import { FormReader } from "./form-reader.ts";

const TYPE = "multipart/form-data; boundary=edge";
const END = "--edge--\r\n";
const part = (name: string, value: string): string =>
  `--edge\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`;

async function read(body: string, size = 1000, type = TYPE) {
  const bytes = Buffer.from(body);
  const length = Math.ceil(bytes.length / size);
  const pieces = Array.from({ length }, (_, at) => bytes.subarray(at * size, (at + 1) * size));
  const reader = new FormReader(type, Readable.from(pieces));
  const { fields } = await reader.head();
  const before = Object.fromEntries(fields);
  return { before, file: await text(reader.file()) };
}

it.each(["", "\r", "\r\n--edg\r\r\n-\r\n--ed ü--edge\r\n"])(
  "reads %j in pieces of any size",
  async (file) => {
    const fields = part("Key", "ü") + part("a", "1") + part("a", "2") + part("empty", "");
    for (const after of ["", part("late", "x")]) {
      const body = fields + part("file", file) + after + END;
      for (let size = 1; size <= body.length; size += 1) {
        expect(await read(body, size)).toEqual({ before: { key: "ü", a: "1,2", empty: "" }, file });
      }
    }
  },
);

it("refuses a form that ends early, wherever that is", async () => {
  const body = part("key", "k") + part("file", "text") + part("late", "x") + END.trim();
  for (let end = 0; end < body.length; end += 1) {
    await expect(read(body.slice(0, end))).rejects.toMatchObject({ code: "MalformedPOSTRequest" });
  }
});

it.each([
  ["exactly one field named file", part("key", "k"), TYPE],
  ["exactly one field named file", part("file", "a") + part("file", "b"), TYPE],
  ["only one field key", part("key", "a") + part("KEY", "b") + part("file", ""), TYPE],
  ["20480 bytes after", part("file", "") + part("late", "x".repeat(30_000)), TYPE],
  ["with a boundary", part("file", ""), "multipart/form-data; a=b"],
  ["multipart/form-data", "", "application/x-www-form-urlencoded"],
])("refuses with %s", async (want, parts, type) => {
  await expect(read(parts + END, 1000, type)).rejects.toThrow(want);
});

it("takes no more from the client than its caller has asked for", async () => {
  let taken = 0;
  async function* endless(): AsyncGenerator<Uint8Array> {
    yield await Promise.resolve(Buffer.from(part("file", "")));
    for (;;) {
      taken += 100_000;
      yield Buffer.alloc(100_000);
    }
  }
  const reader = new FormReader(TYPE, endless());
  await reader.head();
  let yielded = 0;
  for await (const piece of reader.file()) if ((yielded += piece.length) >= 1_000_000) break;
  expect(taken).toBe(1_000_000);
});
