import { expect, it } from "@jest/globals";

import { utf8Encode } from "#api/base/index.ts";
import { isEntryValue } from "#api/workload/oaas/classes/entry-values.ts";

import { blobOwnerOf, commitProblem, issueBlobName } from "./files.ts";

const ENTRY = { cls: "album.Profile", partition: 0, id: "anna", key: "picture" };
const ISSUED_MS = Date.UTC(2030, 0, 1);
const HOUR_MS = 3_600_000;
const issuer = {
  owner: blobOwnerOf("history", "issuer"),
  nowMs: ISSUED_MS,
  random: "0f".repeat(16),
};
const NAME = issueBlobName(ENTRY, issuer);

it("names keep their stored form", () => {
  expect(NAME).toBe(
    "f1-81f2ca861828-0070dbd880-2b7bac4de3d54cc983b59b007279689f-0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f",
  );
});

it.each([
  ["class", { cls: "album.Other" }],
  ["partition", { partition: 1 }],
  ["object", { id: "Anna" }],
  ["key", { key: "banner" }],
  ["split of id and key", { id: "annap", key: "icture" }],
])("another %s refuses the name, even if it is stored there", (_what, other) => {
  const now = { nowMs: ISSUED_MS, stored: () => NAME };
  expect(commitProblem({ ...ENTRY, ...other }, NAME, now)).toContain("another object or entry");
});

it.each([
  [0, undefined, true],
  [HOUR_MS, undefined, true],
  [HOUR_MS + 1, undefined, false],
  [HOUR_MS + 1, "another name", false],
  [1000 * HOUR_MS, NAME, true],
  [-60_000, undefined, true],
  [-HOUR_MS, undefined, false],
])("at the age of %d ms, over %s, it passes: %s", (ageMs, stored, passes) => {
  const problem = commitProblem(ENTRY, NAME, { nowMs: ISSUED_MS + ageMs, stored: () => stored });
  expect(problem === undefined).toBe(passes);
});

it.each([
  ["null", true],
  [`"${NAME}"`, true],
  [NAME, false],
  [`"${NAME}" `, false],
  [`"\\u0066${NAME.slice(1)}"`, false],
  [`"../${NAME}"`, false],
  [`"${NAME.replace("f1-", "f2-")}"`, false],
  ['""', false],
])("%s is the value of a File: %s", (text, isValid) => {
  expect(isEntryValue("File", utf8Encode(text))).toBe(isValid);
});
