// The converter as npm starts it: in the root of the repository, with the caller's folder in
// INIT_CWD.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, expect, it } from "@jest/globals";

const root = join(import.meta.dirname, "..", "..", "..");
const folder = mkdtempSync(join(tmpdir(), "convert-"));

afterAll(() => rmSync(folder, { recursive: true }));

function convertFile(text: string) {
  writeFileSync(join(folder, "package.yaml"), text);
  const env = { ...process.env, INIT_CWD: folder };
  const args = ["hack/convert/main.ts", "package.yaml"];
  return spawnSync(process.execPath, args, { cwd: root, env, encoding: "utf8" });
}

it("reads a relative path from the caller's folder", () => {
  expect(convertFile("name: p\n")).toMatchObject({
    status: 0,
    stdout: expect.stringContaining("kind: OPackage"),
  });
}, 60_000);

it("refuses what the operator would refuse as invalid", () => {
  const macro = "{steps: [{as: a, function: f, dependsOn: [missing]}]}";
  expect(
    convertFile(`name: p\nfunctions: [{name: m, type: MACRO, macro: ${macro}}]`),
  ).toMatchObject({
    status: 1,
    stdout: "",
    stderr: expect.stringMatching(/^OPackage p: refused: spec\.functions\[0\]\.macro\..*\n$/),
  });
}, 60_000);
