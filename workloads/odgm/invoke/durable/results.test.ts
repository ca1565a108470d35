import { expect, it } from "@jest/globals";

import { WireWriter } from "#workloads/core/net/protobuf/index.ts";

import { invocationFingerprint } from "./results.ts";

const request = (partition = 3) =>
  new WireWriter().varint(1, partition).text(3, "shop.Cart").text(4, "add");

// Stored results have these values, so a change would refuse their retries after an upgrade.
it.each([
  ["a class", request(), "cad908ec28a49525d44957d9e97afa3c"],
  ["another partition", request(4), "cad908ec28a49525d44957d9e97afa3c"],
  ["an empty object id", request().text(7, ""), "97d6f0a8707cf751682a5de86f5a7bca"],
  ["an argument", request().text(7, "ü1").text(6, "[1]"), "011f141388463d4599e681f3c97643f7"],
])("the fingerprint of a call with %s stays the same", (_, fields, fingerprint) => {
  expect(invocationFingerprint(2, fields.finish())).toBe(fingerprint);
});
