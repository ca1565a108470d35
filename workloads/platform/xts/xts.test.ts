import { createCipheriv, randomBytes } from "node:crypto";

import { describe, expect, it } from "@jest/globals";

import { XTS_BLOCK_BYTES, XtsCipher } from "./index.ts";

function reference(key: Buffer, block: number, data: Buffer): Buffer {
  const tweak = Buffer.alloc(16);
  tweak.writeBigUInt64LE(BigInt(block));
  return createCipheriv("aes-256-xts", key, tweak).update(data);
}

describe("XtsCipher", () => {
  it.each([0, 255, 2 ** 32 - 2, 2 ** 35])("agrees with node:crypto from block %d", (first) => {
    const key = randomBytes(64);
    // The view begins at an odd address.
    const plain = randomBytes(3 * XTS_BLOCK_BYTES + 1).subarray(1);
    const want = [0, 1, 2].map((at) =>
      reference(key, first + at, plain.subarray(at * XTS_BLOCK_BYTES, (at + 1) * XTS_BLOCK_BYTES)),
    );
    const cipher = new XtsCipher(key);
    const data = Buffer.alloc(plain.length);
    cipher.encrypt(first, plain, data);
    expect(data.equals(Buffer.concat(want))).toBe(true);
    cipher.decrypt(first, data, data);
    expect(data.equals(plain)).toBe(true);
    cipher.close();
  });

  it("refuses a part of a block, a short output, and use after close", () => {
    const cipher = new XtsCipher(randomBytes(64));
    const block = Buffer.alloc(XTS_BLOCK_BYTES);
    expect(() => cipher.encrypt(0, block.subarray(512), block.subarray(512))).toThrow("whole");
    expect(() => cipher.encrypt(0, block, Buffer.alloc(16))).toThrow("whole");
    cipher.close();
    cipher.close();
    expect(() => cipher.decrypt(0, block, block)).toThrow("open");
  });
});
