import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { ValDataSchema } from "#api/gen/oprc-data_pb.ts";

import { decodeBatch, decodeValData, renderJson, type Base64 } from "./json.ts";

const base64: Base64 = {
  encode: (bytes) => Buffer.from(bytes).toString("base64"),
  decode: (text) => {
    const bytes = Buffer.from(text, "base64");
    return bytes.toString("base64") === text ? new Uint8Array(bytes) : undefined;
  },
};

function message(result: { kind: string; message?: string }): string {
  return result.kind === "invalid" ? (result.message ?? "") : "accepted";
}

describe("u64", () => {
  it("keeps all digits on the way out", () => {
    expect(renderJson({ version: 18_446_744_073_709_551_615n })).toBe(
      '{"version":18446744073709551615}',
    );
  });

  it("is refused rather than rounded on the way in, and exact as a string", () => {
    const over = '{"expected_object_version":9007199254740993}';
    expect(message(decodeBatch(over, base64))).toContain("written as a string");
    const exact = decodeBatch('{"expected_object_version":"9007199254740993"}', base64);
    expect(exact.kind === "ok" && exact.value.expectedObjectVersion).toBe(9_007_199_254_740_993n);
  });
});

describe("decodeValData", () => {
  it("reads data and type", () => {
    const result = decodeValData('{"data":"aGk=","type":0}', base64);
    const want = create(ValDataSchema, { data: new TextEncoder().encode("hi"), type: 0 });
    expect(result).toEqual({ kind: "ok", value: want });
  });
});
