import { describe, expect, it } from "@jest/globals";

import { findChanges, type Changes } from "./changes.ts";
import { parseOptions, type Options } from "./options.ts";
import { ALL_STEPS } from "./steps.ts";

const STEPS = ["lint", "types", "unit"];
const parse = (line: string): Options =>
  parseOptions(STEPS, line.match(/\S+/g) ?? [], () => undefined);

describe("the command line", () => {
  it.each([
    { line: "", want: { form: "quick", steps: STEPS, minutes: 20, isList: false } },
    { line: "--only unit,lint", want: { form: "steps", steps: ["lint", "unit"] } },
    { line: "--only=types", want: { form: "steps", steps: ["types"] } },
    { line: "--changed --list", want: { form: "changed", minutes: 40, isList: true } },
    { line: "--changed HEAD~2 --minutes 30", want: { since: "HEAD~2", minutes: 30 } },
    { line: "--all --minutes 5 --fresh", want: { form: "all", minutes: 5, isFresh: true } },
    { line: "--all --shard 2/4", want: { form: "all", shard: { index: 2, count: 4 } } },
    { line: "--all --only unit", want: { form: "all", steps: ["unit"], minutes: Infinity } },
  ])("accepts '$line'", ({ line, want }) => {
    expect(parse(line)).toMatchObject(want);
  });

  it("accepts the names that released versions gave to steps", () => {
    const { steps } = parseOptions(ALL_STEPS, ["--only=data-plane,mutation,mutants"], () => {});
    expect(steps).toEqual([
      "conformance-load",
      "conformance-data",
      "spec-edits",
      "mutants-operators",
    ]);
  });

  it("runs every suite on a cluster for the step e2e", () => {
    expect(parseOptions(ALL_STEPS, ["--only=e2e"], () => {}).steps).toEqual(["e2e-load", "e2e"]);
  });

  it.each([
    ...["--only unit,e2e", "--only", "--only unit lint", "--fast"],
    ...["--all --changed", "--minutes 5", "--changed --minutes soon"],
    ...["--shard 0/4", "--shard 5/4", "--shard 1", "--shard 1.5/2", "--shard 1/1000"],
  ])("refuses '%s'", (line) => {
    expect(() => parse(line)).toThrow(/^error: /);
  });
});

describe("changed files", () => {
  const NOON_MS = Date.UTC(2030, 0, 1, 12);
  const GIT = {
    "rev-parse --show-prefix": "",
    "rev-parse --is-shallow-repository": "false",
    "rev-list -1 --before=2030-01-01T04:00:00.000Z HEAD": "old",
    "rev-parse --verify --quiet v1^{commit}": "tagged",
    "diff --name-only --no-renames -z old --": "a.ts\0b c.ts\0",
    "diff --name-only --no-renames -z tagged --": "d.ts\0",
    "ls-files --others --exclude-standard -z": "new.ts\0",
  };
  const SHALLOW = { ...GIT, "rev-parse --is-shallow-repository": "true" };

  async function find(git: Record<string, string>, since?: string): Promise<Changes["files"]> {
    const changes = await findChanges(since, NOON_MS, {
      run(argv) {
        const stdout = git[argv.slice(1).join(" ")];
        const code = stdout === undefined ? 1 : 0;
        return Promise.resolve({ code, stdout: stdout ?? "", stderr: "" });
      },
    });
    return changes.files;
  }

  it("are those since the revision, by default since the newest commit eight hours old", async () => {
    expect(await find(GIT)).toEqual(["a.ts", "b c.ts", "new.ts"]);
    expect(await find(GIT, "v1")).toEqual(["d.ts", "new.ts"]);
  });

  it("are all files without enough history", async () => {
    const young = { ...GIT, "rev-list -1 --before=2030-01-01T04:00:00.000Z HEAD": "" };
    const found = [find({}), find(young), find(SHALLOW), find(SHALLOW, "v0")];
    expect(new Set(await Promise.all(found))).toEqual(new Set(["everything"]));
  });

  it("cannot be found for a revision that does not exist", async () => {
    await expect(find(GIT, "typo")).rejects.toThrow("git knows no commit typo");
  });
});
