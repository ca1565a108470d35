// Each file in testdata is a transcript of one call: its deploys and attempts, and what they did.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { expectGolden } from "#test/support/golden.ts";

import { playTranscript } from "../../testing/transcript.ts";

const TESTDATA = join(import.meta.dirname, "testdata");
const PATIENCE_MS = 60_000;
const files = readdirSync(TESTDATA).filter((name) => name.endsWith(".txt"));

it("the transcripts are all here", () => {
  expect(files.length).toBeGreaterThanOrEqual(20);
});

it.concurrent.each(files)(
  "transcript %s",
  async (name) => {
    const path = join(TESTDATA, name);
    expectGolden(await playTranscript(readFileSync(path, "utf8")), path);
  },
  PATIENCE_MS,
);
