// Node's base64 codec, with strict decoding.
import type { Base64 } from "#workloads/core/net/rest/index.ts";
import { bufferOf } from "#workloads/platform/bytes/index.ts";

/** Standard base64 with padding. */
export const base64: Base64 = {
  encode: (bytes) => bufferOf(bytes).toString("base64"),
  decode: (text) => {
    if (text.length % 4 !== 0) return undefined;
    const bytes = Buffer.from(text, "base64");
    const padding = text.endsWith("==") ? 2 : text.endsWith("=") ? 1 : 0;
    // Node skips invalid characters and accepts the URL alphabet, so check for both.
    const isWhole = bytes.length === (text.length / 4) * 3 - padding;
    return isWhole && !text.includes("-") && !text.includes("_") ? bytes : undefined;
  },
};
