import { expect, it } from "@jest/globals";

import type { RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import { changeMap } from "./volume-map.ts";

const MAP: RawstorMapSpec = {
  sizeBytes: 4096,
  epoch: 5,
  policy: { copies: 1, minCopies: 1, failureDomain: "Host" },
  copies: [{ target: "a", address: "a:1", state: "Current" }],
  encryption: { cipher: "Aes256Xts", wrappedKey: "second.check", keyGeneration: 1 },
  passphraseChange: { id: "june" },
};

it.each([
  ["a later wrapping", "third.check", 2, "changed"],
  ["the wrapping of a slower mds", "rival.check", 1, "same"],
  ["another data key", "third.other", 2, "same"],
])("the outcome of %s", (_name, wrappedKey, keyGeneration, kind) => {
  expect(changeMap(MAP, { kind: "rewrap", wrappedKey, keyGeneration }).kind).toBe(kind);
});

it("a late report neither answers the next request nor reopens a finished one", () => {
  const report = { kind: "report-passphrase", message: "late" } as const;
  expect(changeMap(MAP, { ...report, id: "may", done: true }).kind).toBe("same");
  const finished = { ...MAP, passphraseChange: { id: "june", done: true } };
  expect(changeMap(finished, { ...report, id: "june", done: false }).kind).toBe("same");
});
