import { expect, it } from "@jest/globals";

import { renderModulePages } from "./modules.ts";

async function pageOf(file: string): Promise<string | undefined> {
  const entry = `hack/gen/reference/testdata/${file}`;
  const [page] = await renderModulePages([{ name: "m", entry, introduction: "" }], []);
  return page;
}

it("gives each export and public member a heading of its own, and links types to them", async () => {
  const page = await pageOf("documented.ts");
  expect(page?.match(/^#+ .*/gm)).toEqual([
    "# The module m",
    "## class Bucket",
    "### Bucket.last",
    "### Bucket.clear()",
    "## function upload",
    "## interface Upload",
  ]);
  expect(page).toContain("> **last**: [`Upload`](#interface-upload)\n");
  expect(page).toContain("The settings of [upload](#function-upload).");
  expect(page).toContain("| `size?` | `string` \\| `number` | The size in bytes, or its text. |");
  expect(page).toContain("```ts\nupload({ size: 1 });\n```");
}, 60_000);

it("names every export and member without a description, and every broken link", async () => {
  const problems = [
    "bare has no description",
    "Settings links to hidden, which is not exported",
    "Settings.size has no description",
  ].map((problem) => `hack/gen/reference/testdata/undocumented.ts: ${problem}`);
  await expect(pageOf("undocumented.ts")).rejects.toThrow(new Error(problems.join("\n")));
}, 60_000);
