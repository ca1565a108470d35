import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { frameMessage, MessageReader } from "./message-reader.ts";

describe("MessageReader", () => {
  it("finds the same messages however the stream is cut", async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.uint8Array({ maxLength: 30 }), { maxLength: 6 }),
        fc.array(fc.integer({ min: 1, max: 12 })),
        (bodies, cuts) => {
          const stream = Buffer.concat(bodies.map(frameMessage));
          const reader = new MessageReader(1000);
          const seen: Uint8Array[] = [];
          let at = 0;
          let turn = 0;
          while (at < stream.length) {
            const size = cuts[turn++] ?? stream.length;
            const result = reader.push(stream.subarray(at, at + size));
            if (result.kind === "messages") seen.push(...result.messages);
            at += size;
          }
          expect(seen.map((body) => [...body])).toEqual(bodies.map((body) => [...body]));
          expect(reader.pendingBytes).toBe(0);
        },
      ),
    );
  });

  it("rejects a message over the limit before its bytes arrive, and an unknown flag", () => {
    const reject = (...bytes: number[]) => new MessageReader(10).push(Buffer.from(bytes));
    expect(reject(0, 0, 0, 0, 11)).toEqual({ kind: "reject", reason: "too-large" });
    expect(reject(1, 0, 0, 0, 11)).toEqual({ kind: "reject", reason: "too-large" });
    expect(reject(2, 0, 0, 0, 1)).toEqual({ kind: "reject", reason: "malformed" });
  });

  it("stops after a compressed message, and goes on when it is asked again", () => {
    const [before, after] = [Buffer.from("before"), Buffer.from("after")];
    const compressed = frameMessage(Buffer.from("small"));
    compressed[0] = 1;
    const reader = new MessageReader(10);
    const stream = [frameMessage(before), compressed, frameMessage(after)];
    expect(reader.push(Buffer.concat(stream))).toEqual({
      kind: "compressed",
      messages: [before],
      compressed: Buffer.from("small"),
    });
    expect(reader.push(Buffer.alloc(0))).toEqual({ kind: "messages", messages: [after] });
  });
});
