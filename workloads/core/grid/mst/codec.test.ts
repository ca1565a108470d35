import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { decodeMstMessage, encodeMstMessage } from "./codec.ts";
import type { MstMessage } from "./messages.ts";

const time = fc.maxSafeNat();
const header = fc.record({ generation: fc.nat(), ack: time, cut: time, clockMs: time });
const digest = fc
  .uint8Array({ minLength: 16, maxLength: 16 })
  .map((bytes) => String.fromCharCode(...bytes));
const id = fc.string({ unit: "binary", minLength: 1, maxLength: 40 });
const end = fc.option(id, { nil: undefined });
const page = fc.array(fc.tuple(id, digest), { minLength: 1, maxLength: 6 }).chain((items) =>
  fc.record({
    keys: fc.constant(items.map(([key]) => key)),
    digests: fc.constant(items.map(([, value]) => value)),
    children: fc.array(fc.oneof(fc.constant(""), digest), {
      minLength: items.length + 1,
      maxLength: items.length + 1,
    }),
  }),
);
const anyMessage: fc.Arbitrary<MstMessage> = fc.oneof(
  fc.record({ kind: fc.constant("root" as const), pull: fc.nat(), header, digest }),
  fc.record({
    kind: fc.constant("fetch" as const),
    pull: fc.nat(),
    step: fc.nat(),
    header,
    ranges: fc.array(fc.record({ low: end, high: end }), { maxLength: 5 }),
    wants: fc.array(fc.record({ id, offset: fc.nat() }), { maxLength: 5 }),
  }),
  fc.record({
    kind: fc.constant("root-reply" as const),
    pull: fc.nat(),
    header,
    promise: time,
    digest: fc.oneof(fc.constant(""), digest),
    page: fc.option(page, { nil: undefined }),
  }),
  fc.record({
    kind: fc.constant("fetch-reply" as const),
    pull: fc.nat(),
    step: fc.nat(),
    header,
    pages: fc.array(fc.option(page, { nil: undefined }), { maxLength: 4 }),
    objects: fc.array(
      fc.record({
        id,
        digest: fc.oneof(fc.constant(""), digest),
        offset: fc.nat(),
        total: fc.nat(),
        bytes: fc.uint8Array({ maxLength: 50 }),
      }),
      { maxLength: 4 },
    ),
  }),
  fc.record({
    kind: fc.constant("refused" as const),
    pull: fc.nat(),
    header,
    reason: fc.constantFrom("Generation" as const, "Joining" as const),
  }),
);

describe("messages as bytes", () => {
  it("survive a round trip", async () => {
    await fc.assert(
      fc.property(anyMessage, (message) => {
        expect(decodeMstMessage(encodeMstMessage(message))).toEqual(message);
      }),
      { numRuns: 300 },
    );
  });

  it("are rejected when they are truncated inside a field", async () => {
    await fc.assert(
      fc.property(anyMessage, fc.nat(), (message, at) => {
        const bytes = encodeMstMessage(message);
        expect(decodeMstMessage(bytes.subarray(0, -1))).toBeUndefined();
        // A cut between two fields may leave a valid message, which must account for every byte.
        const prefix = bytes.subarray(0, at % bytes.byteLength);
        const short = decodeMstMessage(prefix);
        if (short === undefined) return;
        expect(encodeMstMessage(short).subarray(0, prefix.byteLength)).toEqual(prefix);
      }),
      { numRuns: 300 },
    );
  });

  it("are rejected, or decode to a valid message, when they are garbled", async () => {
    await fc.assert(
      fc.property(anyMessage, fc.nat(), fc.nat(255), (message, at, byte) => {
        const bytes = encodeMstMessage(message).slice();
        bytes[at % bytes.byteLength] = byte;
        const garbled = decodeMstMessage(bytes);
        if (garbled === undefined) return;
        expect(decodeMstMessage(encodeMstMessage(garbled))).toEqual(garbled);
      }),
      { numRuns: 300 },
    );
    expect(decodeMstMessage(new Uint8Array(0))).toBeUndefined();
    expect(decodeMstMessage(new Uint8Array([8, 9]))).toBeUndefined();
  });
});
