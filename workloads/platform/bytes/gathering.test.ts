import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { Gathering } from "./gathering.ts";

describe("Gathering", () => {
  it("puts together what was cut anywhere, and leaves the pieces as they are", async () => {
    await fc.assert(
      fc.property(fc.array(fc.uint8Array({ maxLength: 40 })), fc.nat(100), (given, more) => {
        // The pieces are views of one buffer, as they are when they come from a socket.
        const source = Buffer.concat(given);
        const before = Buffer.from(source);
        const gathering = new Gathering();
        let at = 0;
        for (const { length } of given) {
          gathering.add(source.subarray(at, at + length), source.length + more);
          at += length;
        }
        expect(gathering.size).toBe(source.length);
        expect(gathering.take()).toEqual(before);
        expect(source).toEqual(before);
        expect(gathering.take()).toHaveLength(0);
      }),
    );
  });

  it("does not copy a single piece", () => {
    const gathering = new Gathering();
    const piece = Buffer.from("abc");
    gathering.add(piece, 1000);
    expect(gathering.take().buffer).toBe(piece.buffer);
  });

  it("keeps nothing of the memory that several pieces came in", () => {
    const source = Buffer.alloc(10_000, "abc");
    const before = Buffer.from(source);
    const gathering = new Gathering();
    for (let at = 0; at < source.length; at += 1) {
      gathering.add(source.subarray(at, at + 1), source.length);
    }
    source.fill(0);
    expect(gathering.take()).toEqual(before);
  });
});
