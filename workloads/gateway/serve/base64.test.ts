import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { base64 } from "./base64.ts";

describe("base64", () => {
  it("accepts only standard base64 with padding", async () => {
    const character = fc.constantFrom(..."AQgw19+/=-_ \n.é\0");
    await fc.assert(
      fc.property(fc.string({ unit: character, maxLength: 12 }), (text) => {
        const isValid = text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text);
        expect(base64.decode(text) !== undefined).toBe(isValid);
      }),
      { numRuns: 5000 },
    );
  });

  it("decodes its own output to the original bytes", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), (bytes) => {
        expect(base64.decode(base64.encode(bytes))).toEqual(Buffer.from(bytes));
      }),
    );
  });
});
