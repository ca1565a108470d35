// Each file in testdata is a transcript of commands with their expected effects.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";

import { expectGolden } from "#test/support/golden.ts";

import { playScenario } from "./testing/interaction.ts";

const TESTDATA = join(import.meta.dirname, "testdata");
const files = readdirSync(TESTDATA).filter((name) => name.endsWith(".txt"));

describe("transcripts", () => {
  it("are all here", () => {
    // The folder has 27 scenarios from etcd-io/raft, plus this project's own.
    expect(files.length).toBeGreaterThanOrEqual(33);
  });

  it.each(files)("%s", (name) => {
    const path = join(TESTDATA, name);
    expectGolden(playScenario(readFileSync(path, "utf8")), path);
  });
});
