import { createHash } from "node:crypto";
import { gzipSync } from "node:zlib";

import { expect, it } from "@jest/globals";

import { BUNDLE_BYTES_MAX, BUNDLE_MODULE_BYTES_MAX } from "#api/workload/oaas/classes/bundle.ts";

import { computeModuleDigest } from "./bundle-digest.ts";

const MODULE = "export default class {}";

it("the digest is that of the uncompressed module", async () => {
  const sha256 = createHash("sha256").update(MODULE).digest("hex");
  expect(await computeModuleDigest(gzipSync(MODULE))).toEqual({ kind: "ok", sha256 });
});

it.each([
  ["is not gzip", Buffer.from(MODULE)],
  ["is cut short", gzipSync(MODULE).subarray(0, -4)],
])("data that %s is invalid", async (_name, data) => {
  expect(await computeModuleDigest(data)).toEqual({
    kind: "invalid",
    message: expect.stringContaining("cannot be decompressed"),
  });
});

it("decompression stops at the limit, although the parts would expand to gigabytes", async () => {
  const member = gzipSync(Buffer.alloc(1024 * 1024));
  const count = Math.floor(BUNDLE_BYTES_MAX / member.length) - 1;
  // A reader that went on to the end would report the truncated last member instead.
  const members = [...Array.from({ length: count }, () => member), member.subarray(0, 100)];
  expect(await computeModuleDigest(Buffer.concat(members))).toEqual({
    kind: "invalid",
    message: `the parts expand to more than ${BUNDLE_MODULE_BYTES_MAX} bytes`,
  });
}, 30_000);
